"""Short-lived alerts may come without end, so what is remembered of them has a limit."""

from amfast.dispatch import blips
from amfast.dispatch.blips import Blips, EndedGroups
from amfast.model.timestamp import NS
from tests.support.nodes import Nodes
from tests.unit.notify.test_min_age import A, got
from tests.unit.oncall.test_pages_in_trouble import FALLBACK, ONLY_PAGER

HOUR_NS = 3600 * NS


def test_a_group_forgets_its_oldest_blips_beyond_the_limit(monkeypatch):
    monkeypatch.setattr(blips, "REMEMBERED", 3)
    with Nodes(ONLY_PAGER.replace('/"', '/", send_resolved: false'), 1, "pager lead sms", FALLBACK) as nodes:
        nodes.post(A)
        pages = []
        for number, hosts in enumerate(["old", "x y new", "old new", "old", "new"]):
            alerts = [{**A, "host": host} for host in hosts.split()]
            nodes.until(400 + 300 * number)
            nodes.post(*alerts)
            nodes.pass_s(60)
            nodes.post(*alerts, ends_in_s=0, began_s=60)
            pages.append(len(got(nodes, "pager")))
        assert pages == [1, 1, 1, 1, 2]


def test_a_route_forgets_the_groups_that_have_ended_first_or_too_long_ago(monkeypatch):
    monkeypatch.setattr(blips, "REMEMBERED", 2)
    ended = EndedGroups()
    for key in "abc":
        ended.keep(key, Blips({1: 0}), 0)
    assert list(ended) == ["b", "c"]
    ended.keep("d", Blips({1: 3 * HOUR_NS}), 3 * HOUR_NS)
    assert list(ended) == ["d"]

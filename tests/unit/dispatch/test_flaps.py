"""Short-lived alerts may come without end, so what is remembered of them has a limit."""

from collections import Counter

import pytest

from amfast.dispatch import flaps
from amfast.dispatch.flaps import EndedGroups, Flaps
from amfast.model.timestamp import NS
from tests.support.escalation import CONFIG, EXTRA, ONLY_PAGER, A, got
from tests.support.nodes import Nodes

HOUR_NS = 3600 * NS


def test_a_group_forgets_its_oldest_flaps_beyond_the_limit(monkeypatch):
    monkeypatch.setattr(flaps, "REMEMBERED", 3)
    config = CONFIG.replace("7m", "5m").replace('/"', '/", send_resolved: false')
    with Nodes(config, 1, "pager lead sms", EXTRA) as nodes:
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
    monkeypatch.setattr(flaps, "REMEMBERED", 2)
    ended = EndedGroups()
    for key in "abc":
        ended.keep(key, Flaps({1: 0}), 0)
    assert list(ended) == ["b", "c"]
    ended.keep("d", Flaps({1: 3 * HOUR_NS}), 3 * HOUR_NS)
    assert list(ended) == ["d"]


def test_many_alerts_that_flap_page_in_a_short_burst_and_then_once_more_in_each_interval():
    with Nodes(CONFIG.replace("7m", "5m"), 1, "pager lead sms", EXTRA) as nodes:
        nodes.post(A)
        nodes.until(370)
        for _ in range(8):
            for host in "uvwxyz":
                nodes.post({**A, "host": host}, ends_in_s=40)
                nodes.pass_s(45)
            nodes.pass_s(30)
        per_interval = Counter((second - 60) // 300 for second, _, _ in got(nodes, "pager"))
        assert max(per_interval.values()) == flaps.CATCHES_IN_A_ROW
        assert sorted(per_interval.values())[-2] == 2
        assert (
            len({alert for sent in nodes.notified if sent.receiver == "pager" for alert in sent.firing}) == 7
        )


@pytest.mark.parametrize("hosts", ["u", "uvwxyz"])
def test_acknowledged_alerts_that_flap_are_heard_of_but_no_more_often_than_once_an_interval(hosts):
    with Nodes(ONLY_PAGER, 1, "pager lead sms", "") as nodes:
        nodes.post(*({**A, "host": host} for host in hosts), ends_in_s=200)
        nodes.post(A)
        nodes.until(100)
        nodes.request("POST", "/acknowledgements?filter=alertname%3DDown", {"createdBy": "ada"})
        for number in range(12):
            for position, host in enumerate(hosts):
                nodes.until(370 + 300 * number + 45 * position)
                nodes.post({**A, "host": host}, ends_in_s=40)
        later = [fires for second, fires, _ in got(nodes, "pager") if second > 400]
        assert len(later) <= 12
        assert later.count(2) >= 4

"""The log and the health check name a silence that only excludes, and the cluster counts as well all the same."""

import logging
from copy import replace

import pytest

from amfast.model.silence import ACKNOWLEDGED, NAMED, MatcherSpec, Silence
from amfast.model.timestamp import NS
from amfast.mute.excluding_silences import LOGGED_MAX, NAMED_MAX
from amfast.mute.stored_silences import record_of
from tests.support.health_check import CONFIG, health_check
from tests.support.nodes import Nodes

NOT_DB1 = (MatcherSpec(2, "instance", "db1"),)
DB1 = (MatcherSpec(0, "instance", "db1"),)


@pytest.fixture(autouse=True)
def _with_log(caplog):
    caplog.set_level(logging.WARNING, "amfast")


def warnings(nodes, node=0):
    answer = health_check(nodes, node)
    assert answer.verdict == "ok"
    return [warning.text for warning in answer.warnings]


def logged(caplog):
    return [record.attrs for record in caplog.records if "only exclude" in record.msg]


def gossip(nodes, *changes):
    """Have the node merge a silence for each change of one that excludes db1, as if a peer had sent them."""
    now_ns = nodes.nodes[0].now_ns()
    usual = Silence("one", (NOT_DB1,), now_ns, now_ns + 3600 * NS, now_ns, "me", "downtime", {})
    data = b"".join(record_of(replace(usual, **change), now_ns + 7200 * NS).data for change in changes)

    async def merge():
        nodes.nodes[0].app.silences.merge(data)

    nodes._within(0, merge())
    nodes.pass_s(2)


@pytest.mark.parametrize(
    ("matchers", "is_named"),
    [
        ('instance!="db1"', True),
        ('instance!~"db.*"', True),
        ('env!~"prod|"', True),
        ('instance!="db1" alertname!="Disk"', True),
        ('instance!="db1" team=~".*"', True),
        ('instance!="db1" team=""', True),
        ('instance!="db1" alertname=~".+"', True),
        ('instance!="db1" job!=""', True),
        ('instance!~"(db[0-9]{1,30}){1,30}"', True),
        ('instance="db1"', False),
        ('instance!="db1" alertname="Disk"', False),
        ('instance!="db1" alertname=~"Disk.*"', False),
        ('instance!="db1" maintenance=~".+"', False),
        ('instance!=""', True),
        ('maintenance!=""', False),
        ('alertname=~".+"', False),
        ('instance!~".*"', False),
    ],
)
def test_a_silence_is_named_if_it_excludes_and_nothing_narrows_it(caplog, matchers, is_named):
    with Nodes(CONFIG) as nodes:
        silence_id = nodes.silence(*matchers.split(), for_s=3600)
        nodes.pass_s(2)
        shown = "{" + ", ".join(matchers.split()) + "}"
        assert [silence_id in text and shown in text for text in warnings(nodes)] == [True] * is_named
        assert logged(caplog) == [{"silence_id": silence_id, "matchers": shown}] * is_named


def test_each_member_names_it_once_until_it_is_expired(caplog):
    with Nodes(CONFIG, 2) as nodes:
        silence_id = nodes.silence("instance!=db1", for_s=3600)
        nodes.pass_s(200)
        nodes.silence("instance=db2", for_s=3600)
        nodes.pass_s(5)
        assert len(logged(caplog)) == 2
        for node in (0, 1):
            (text,) = warnings(nodes, node)
            assert text.startswith(f"the silence {silence_id} only excludes")
        nodes.expire(silence_id, node=1)
        nodes.pass_s(2)
        assert warnings(nodes, 0) == warnings(nodes, 1) == []
        assert len(logged(caplog)) == 2


def test_one_from_disk_is_named_before_its_start_and_until_its_end(caplog):
    with Nodes(CONFIG) as nodes:
        nodes.expire(nodes.silence("instance!=db2", for_s=600))
        nodes.silence("instance!=db1", from_s=600, for_s=600)
        nodes.pass_s(2)
        caplog.clear()
        nodes.restart(0)
        nodes.pass_s(60)
        assert ["will mute" in text for text in warnings(nodes)] == [True]
        nodes.pass_s(600)
        assert ["mutes" in text for text in warnings(nodes)] == [True]
        nodes.pass_s(600)
        assert warnings(nodes) == []
        assert len(logged(caplog)) == 1


def test_an_edit_is_not_logged_again_and_other_matchers_end_the_warning(caplog):
    with Nodes(CONFIG) as nodes:
        gossip(nodes, {})
        gossip(nodes, {"comment": "longer"})
        assert len(warnings(nodes)) == len(logged(caplog)) == 1
        gossip(nodes, {"matcher_sets": (DB1 + NOT_DB1,)})
        assert warnings(nodes) == []


@pytest.mark.parametrize(
    ("change", "is_named"),
    [
        ({"matcher_sets": (DB1, NOT_DB1)}, True),
        ({"matcher_sets": ((MatcherSpec(2, "instance", "db1" * 10_000),),), "id": "x" * 1000}, True),
        ({"matcher_sets": ((MatcherSpec(3, "instance", "("),),)}, False),
        ({"annotations": {ACKNOWLEDGED: "2026-01-01T00:00:00Z", NAMED: "0123456789abcdef"}}, False),
    ],
)
def test_a_silence_of_a_peer_is_judged_by_what_it_mutes_and_shown_in_short(caplog, change, is_named):
    with Nodes(CONFIG) as nodes:
        gossip(nodes, change)
        assert [len(text) < 400 for text in warnings(nodes)] == [True] * is_named
        assert [len(str(attrs)) < 400 for attrs in logged(caplog)] == [True] * is_named


def test_thousands_fill_neither_the_log_nor_the_health_check(caplog):
    with Nodes(CONFIG) as nodes:
        for first in range(0, 2000, 200):
            gossip(nodes, *({"id": str(number)} for number in range(first, first + 200)))
        nodes.pass_s(120)
        assert warnings(nodes)[NAMED_MAX:] == [f"further silences that only exclude: {2000 - NAMED_MAX}"]
        assert logged(caplog)[LOGGED_MAX:] == [{"count": 2000 - LOGGED_MAX}]
        gossip(nodes, {"id": "later"})
        assert logged(caplog)[-1]["silence_id"] == "later"

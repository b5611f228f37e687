"""A mute that has covered only a part of a firing is not passed off as the whole reason."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.nodes import Nodes
from tests.unit.read_side.explain.questions import CONFIG, EXTRA, PAGE, SLOW, fire, said

RACK = {"alertname": "RackDown"}
BETWEEN_FLUSHES = "the rest of its time fell between the chances of its group to notify, which come every 5m."


@pytest.fixture(params=[1, 2], ids=["alone", "cluster"])
def nodes(tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[Nodes]:
    with Nodes(CONFIG, request.param, "chat pager lead", EXTRA).with_histories(tmp_path) as nodes:
        yield nodes


def text(nodes: Nodes) -> str:
    nodes.pass_s(3000)
    return " ".join(said(nodes, "filter=instance=a"))


def test_an_inhibition_that_the_only_flush_has_found_is_the_reason(nodes: Nodes) -> None:
    nodes.post(RACK, ends_in_s=60)
    fire(nodes, PAGE, 270)
    assert "that it fired: it was inhibited by RackDown." in text(nodes)


def test_an_alert_that_outlasts_its_silence_waits_for_the_next_flush(nodes: Nodes) -> None:
    nodes.silence("instance=a", for_s=60)
    fire(nodes, PAGE, 270)
    assert f"(node drain) until 08:01:30Z, and {BETWEEN_FLUSHES}" in text(nodes)


def test_an_alert_that_joins_a_group_before_its_silence_waits_for_the_next_flush(nodes: Nodes) -> None:
    nodes.post(PAGE | {"instance": "b"})
    nodes.pass_s(60)
    nodes.silence("instance=a", from_s=120, for_s=3600)
    fire(nodes, PAGE, 900)
    assert f"(node drain) from 08:03:30Z, and {BETWEEN_FLUSHES}" in text(nodes)


def test_a_source_that_comes_back_between_two_flushes_goes_on_inhibiting(nodes: Nodes) -> None:
    nodes.post(PAGE, ends_in_s=900)
    fire(nodes, RACK, 60)
    nodes.pass_s(60)
    nodes.post(RACK, ends_in_s=2000)
    assert "Nobody was notified that it fired: it was inhibited by RackDown." in text(nodes)


@pytest.mark.parametrize("for_s", [270, 900])
def test_a_second_source_goes_on_inhibiting(nodes: Nodes, for_s: int) -> None:
    nodes.post(PAGE, ends_in_s=for_s)
    nodes.post(RACK | {"rack": "1"}, ends_in_s=120)
    nodes.pass_s(100)
    nodes.post(RACK | {"rack": "2"}, ends_in_s=2000)
    assert "Nobody was notified that it fired: it was inhibited by RackDown." in text(nodes)


def test_a_short_inhibition_is_not_the_only_cause_of_a_page_that_a_failure_has_delayed(nodes: Nodes) -> None:
    nodes.post(RACK, ends_in_s=60)
    nodes.receivers["pager"].mode = "fails"
    nodes.post(PAGE, ends_in_s=2000)
    nodes.pass_s(1200)
    nodes.receivers["pager"].mode = "well"
    assert "RackDown from 08:00:30Z and an attempt failed (unexpected status code 503)." in text(nodes)


def test_the_time_after_a_silence_may_be_too_short_for_an_escalation(nodes: Nodes) -> None:
    nodes.pass_s(3600)
    nodes.silence("instance=a", for_s=600)
    fire(nodes, SLOW | {"instance": "a"}, 1200)
    assert "until 09:10:30Z, and its escalation was not due yet" in text(nodes)


def test_a_silence_that_takes_over_between_two_flushes_is_named(nodes: Nodes) -> None:
    nodes.silence("alertname=HostDown", for_s=120)
    nodes.silence("instance=a", from_s=100, for_s=600)
    fire(nodes, PAGE, 270)
    assert "that it fired: it was silenced by ops@example.org (node drain)." in text(nodes)


def test_an_inhibition_whose_rule_was_removed_does_not_last_beyond_the_page(nodes: Nodes) -> None:
    nodes.post(RACK, PAGE, ends_in_s=2000)
    nodes.pass_s(400)
    nodes.config = CONFIG.replace("alertname=RackDown", "alertname=Other")
    nodes.reload()
    assert "it was inhibited by RackDown from 08:00:30Z." in text(nodes)


def test_a_silence_that_the_node_has_forgotten_is_not_said_to_have_lasted(tmp_path: Path) -> None:
    with Nodes(CONFIG, 1, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.silence("instance=a", for_s=60)
        fire(nodes, PAGE, 270)
        nodes.restart(0)
        nodes.crash(0)
        nodes.pass_s(6 * 86_400)
        nodes.start(0)
        assert "(node drain) until a time that the node no longer knows." in text(nodes)


def test_an_inhibition_does_not_begin_with_a_source_of_another_name(tmp_path: Path) -> None:
    config = CONFIG.replace("alertname=RackDown", "alertname=~.*Full")
    with Nodes(config, 1, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.post({"alertname": "DiskFull"}, ends_in_s=200)
        nodes.pass_s(100)
        nodes.post({"alertname": "MemoryFull"}, ends_in_s=400)
        nodes.post(PAGE, ends_in_s=2000)
        assert "it was inhibited by MemoryFull from 08:02:10Z." in text(nodes)


def test_a_short_relapse_is_explained_with_the_inhibition_of_the_firing_before(nodes: Nodes) -> None:
    nodes.post(RACK, ends_in_s=2000)
    nodes.post(PAGE | {"instance": "b"}, ends_in_s=2000)
    fire(nodes, PAGE, 400)
    nodes.pass_s(20)
    fire(nodes, PAGE, 60)
    assert "are sent every 5m. It had fired before, from 08:00:30Z on, and was inhibited by RackDown" in text(
        nodes
    )


def test_an_expired_silence_is_named_although_every_flush_has_found_an_inhibition_first(nodes: Nodes) -> None:
    nodes.silence("instance=a", for_s=7200)
    nodes.silence("instance=b", for_s=7100)
    nodes.post(PAGE, {"alertname": "RackDown"})
    nodes.pass_s(3600)
    nodes.post(PAGE, began_s=3600, ends_in_s=0)
    nodes.pass_s(3 * 3600)
    assert "it was inhibited by RackDown and silenced by ops@example.org (node drain)." in text(nodes)


def test_a_short_silence_is_not_the_reason_for_a_long_relapse_without_send_resolved(nodes: Nodes) -> None:
    chatter = {"alertname": "Slow", "instance": "a"}
    nodes.post(chatter, chatter | {"instance": "b"})
    nodes.pass_s(570)
    nodes.silence("instance=a", for_s=600)
    nodes.pass_s(30)
    nodes.post(chatter, began_s=600, ends_in_s=0)
    nodes.pass_s(60)
    nodes.post(chatter)
    nodes.pass_s(6000)
    nodes.post(chatter, began_s=6000, ends_in_s=0)
    nodes.pass_s(600)
    nodes.post(chatter | {"instance": "c"})
    nodes.pass_s(3000)
    assert "the node still took the alert for notified; besides, it was silenced" in text(nodes)

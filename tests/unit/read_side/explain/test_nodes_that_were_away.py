"""Explain claims nothing that a stop, a kill or a replacement of a node may have hidden."""

import json
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.support.nodes import Nodes
from tests.unit.read_side.explain.questions import CONFIG, PAGE, fire, text


@pytest.fixture
def nodes(tmp_path: Path) -> Iterator[Nodes]:
    with Nodes(CONFIG, 1, "chat pager lead").with_histories(tmp_path) as nodes:
        yield nodes


def kill_just_after_a_resolution(nodes: Nodes) -> None:
    """The history has the end by then, while the file of alerts still has the alert as firing."""
    nodes.post(PAGE, ends_in_s=600)
    nodes.until(470)
    nodes.post(PAGE, ends_in_s=0, began_s=440)
    nodes.pass_s(8)
    nodes.crash(0)
    nodes.start(0)


def changes(nodes: Nodes) -> list[str]:
    return [entry["event"] for entry in nodes.get("history?event=fired&event=ended")["entries"]]


@pytest.mark.parametrize(("comes_back", "after_s"), [(Nodes.restart, 230), (Nodes.replace, 260)])
def test_a_node_that_comes_back_does_not_take_an_expiry_for_a_resolution(
    tmp_path: Path, comes_back: Callable[[Nodes, int], None], after_s: int
) -> None:
    with Nodes(CONFIG, 2, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.post(PAGE, ends_in_s=240)
        nodes.pass_s(after_s)
        comes_back(nodes, 0)
        for _ in range(12):
            nodes.pass_s(30)
            assert "has resolved it since" not in text(nodes)


def test_a_replaced_node_does_not_date_an_old_alert_by_the_start_of_its_record(nodes: Nodes) -> None:
    nodes.post(PAGE)
    nodes.pass_s(3600)
    nodes.replace(0)
    nodes.post(PAGE, began_s=3601)
    nodes.pass_s(600)
    nodes.post(PAGE, began_s=4201, ends_in_s=0)
    nodes.pass_s(4000)
    assert "Earlier notifications may be missing here: the history begins only at 09:00:3" in text(nodes)
    assert "It arrived" not in text(nodes)


def test_a_resolution_right_after_a_start_is_recorded(nodes: Nodes) -> None:
    nodes.post(PAGE)
    nodes.pass_s(600)
    nodes.crash(0)
    nodes.loop.at(nodes.loop.now_us, nodes.nodes[0].start)
    nodes.pass_s(0.3)
    nodes.post(PAGE, began_s=600, ends_in_s=0)
    nodes.pass_s(60)
    assert [entry["event"] for entry in nodes.get("history?event=fired&event=ended")["entries"]] == [
        "ended",
        "fired",
    ]


@pytest.mark.parametrize(("count", "is_repeated"), [(1, False), (3, True)])
def test_an_alert_that_resolved_just_before_a_kill_does_not_fire_again_in_the_history(
    tmp_path: Path, count: int, is_repeated: bool
) -> None:
    with Nodes(CONFIG, count, "chat pager lead").with_histories(tmp_path) as nodes:
        kill_just_after_a_resolution(nodes)
        nodes.until(530)
        if is_repeated:
            nodes.post(PAGE, ends_in_s=-60, began_s=500)
        nodes.pass_s(800)
        assert changes(nodes) == ["ended", "fired"]


def test_an_alert_that_began_just_before_a_kill_fires_once_in_the_history(nodes: Nodes) -> None:
    nodes.until(130)
    nodes.post(PAGE, ends_in_s=240)
    nodes.pass_s(15)
    nodes.crash(0)
    nodes.start(0)
    nodes.until(190)
    nodes.post(PAGE, began_s=60)
    nodes.pass_s(60)
    assert changes(nodes) == ["fired"]


def test_a_page_is_not_denied_that_a_replaced_node_may_have_sent_without_an_answer(tmp_path: Path) -> None:
    with Nodes(CONFIG, 3, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.receivers["pager"].mode = "swallows"
        fire(nodes, PAGE, 40)
        nodes.pass_s(1800)
        nodes.replace(0)
        nodes.pass_s(300)
        assert (
            "is not known whether anybody was notified that it fired: node0 has a record only from"
            in text(nodes)
        )
        assert list(nodes.get("history?event=failed&since=1h", 1)["coverage"]["newcomers"]) == ["node0"]
        assert "newcomers" not in nodes.get("history?event=failed&since=1m", 1)["coverage"]


def test_a_node_in_its_start_delay_is_not_well_and_says_when_it_will_send() -> None:
    with Nodes(CONFIG, 1, "chat pager lead", start_delay_s=600) as nodes:
        assert [finding["kind"] for finding in nodes.get("cluster")["unknown"]] == ["settling"]
        assert "the node sends nothing before 08:10:00Z" in text(nodes)
        nodes.pass_s(600)
        assert nodes.get("cluster")["health"] == "ok"
        assert "start-delay" not in text(nodes)


def test_a_later_node_does_not_deny_a_page_for_whose_answer_the_first_one_waits() -> None:
    with Nodes(CONFIG, 3, "chat pager lead") as nodes:
        nodes.receivers["pager"].mode = "hangs"
        nodes.post(PAGE)
        nodes.pass_s(42)
        sentences = nodes.get("explain?filter=instance=a", 2)["alerts"][0]["sentences"]
        assert sentences[0].startswith("It is not known whether pager/webhook[0] has been notified")


def test_a_firing_is_the_last_one_only_as_far_as_there_is_a_record(nodes: Nodes) -> None:
    fire(nodes, PAGE, 400)
    nodes.pass_s(4000)
    assert "A later firing" not in text(nodes)
    nodes.crash(0)
    nodes.pass_s(1200)
    nodes.start(0)
    nodes.pass_s(60)
    assert "A later firing may be missing: the history has no record from 09:1" in text(nodes)


def test_a_node_that_has_missed_a_resolution_does_not_make_an_expiry_of_it(tmp_path: Path) -> None:
    with Nodes(CONFIG, 2, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.post(PAGE, ends_in_s=700)
        nodes.until(630)
        nodes.crash(0)
        nodes.until(690)
        nodes.post(PAGE, ends_in_s=0, began_s=660, only=1)
        nodes.until(1700)
        nodes.restart(1)
        nodes.until(1800)
        nodes.start(0)
        nodes.pass_s(4000)
        assert "to 08:11:30Z, when its sender resolved it" in text(nodes)


def test_an_alert_that_came_back_just_before_a_kill_has_no_third_firing(nodes: Nodes) -> None:
    nodes.post(PAGE, ends_in_s=240)
    nodes.pass_s(35)
    nodes.post(PAGE, ends_in_s=0, began_s=35)
    nodes.pass_s(10)
    nodes.post(PAGE, ends_in_s=240)
    nodes.pass_s(10)
    nodes.crash(0)
    nodes.pass_s(100)
    nodes.start(0)
    nodes.pass_s(30)
    assert changes(nodes) == ["fired", "ended", "fired"]


def test_an_alert_that_is_restored_as_firing_has_the_end_that_the_history_knows(nodes: Nodes) -> None:
    nodes.post(PAGE, ends_in_s=240)
    nodes.pass_s(35)
    nodes.post(PAGE, ends_in_s=0, began_s=35)
    nodes.pass_s(10)
    nodes.crash(0)
    nodes.start(0)
    nodes.pass_s(5)
    assert "The history has its end at 08:01:05Z" in text(nodes)


def test_a_later_node_does_not_deny_the_page_of_a_short_alert_for_whose_answer_the_first_waits(
    tmp_path: Path,
) -> None:
    with Nodes(CONFIG, 3, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.receivers["pager"].mode = "swallows"
        fire(nodes, PAGE, 40)
        for _ in range(8):
            nodes.pass_s(30)
            for node in range(3):
                assert "Nobody" not in str(
                    nodes.get("explain?filter=instance=a", node)["alerts"][0]["sentences"]
                )


def test_a_page_that_is_late_for_a_stop_of_the_only_node_names_the_gap(nodes: Nodes) -> None:
    nodes.post(PAGE)
    nodes.pass_s(15)
    nodes.crash(0)
    nodes.pass_s(1800)
    nodes.start(0)
    nodes.post(PAGE, began_s=1815, ends_in_s=600)
    nodes.pass_s(3000)
    assert "Earlier notifications may be missing here: the history has no record from" in text(nodes)


def test_a_firing_that_was_no_news_is_not_denied_while_a_member_cannot_be_asked(tmp_path: Path) -> None:
    config = CONFIG.replace('"http://pager/"', '"http://pager/", send_resolved: false')
    with Nodes(config, 3, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.post(PAGE | {"instance": "b"})
        nodes.post(PAGE)
        nodes.pass_s(500)
        nodes.cut_off(1)
        nodes.pass_s(1300)
        nodes.post(PAGE, ends_in_s=0, began_s=1800)
        nodes.pass_s(200)
        fire(nodes, PAGE, 600)
        nodes.pass_s(90)
        assert "node1 could not be asked" in text(nodes)


def test_a_resolution_that_a_node_has_sent_while_it_was_cut_off_for_over_an_hour_is_named(
    tmp_path: Path,
) -> None:
    with Nodes(CONFIG, 3, "chat pager lead").with_histories(tmp_path) as nodes:
        for minute in range(90):
            if minute == 3:
                heal = nodes.cut_off(0)
            elif minute == 78:
                heal()
            for node in (1, 2) if 3 <= minute < 78 else (0, 1, 2):
                nodes.post(PAGE, only=node, ends_in_s=240, began_s=60 * minute)
            nodes.pass_s(60)
        assert [len(notification.resolved) for notification in nodes.notified] == [0, 1, 0]
        false_resolution = "got a resolution from node0 at 09:06:30Z, but the alert fired on."
        assert false_resolution in text(nodes)
        nodes.post(PAGE, ends_in_s=0, began_s=5400)
        nodes.pass_s(3000)
        assert false_resolution in text(nodes)


def test_a_replaced_node_and_its_peer_name_what_the_other_notifies_earlier(
    tmp_path: Path,
) -> None:
    routes = "receiver: pager, continue: true}\n  - {matchers: [severity=page], receiver: lead}"
    config, extra = CONFIG.replace("receiver: pager}", routes), "receivers: {lead: {min_age: 10m}}"
    with Nodes(config, 2, "chat pager lead", extra).with_histories(tmp_path) as nodes:
        nodes.post(PAGE | {"instance": "older"})
        nodes.pass_s(20)
        nodes.post(PAGE)
        nodes.pass_s(47)
        nodes.replace(0)
        nodes.pass_s(12)
        nodes.post(PAGE, began_s=60)
        nodes.pass_s(20)
        assert "node1 expects to notify lead earlier, at 08:11:00Z" in text(nodes)
        of_peer = str(nodes.get("explain?filter=instance=a", 1)["alerts"][0]["sentences"])
        assert "lead earlier" not in of_peer
        assert "node0 expects to notify pager earlier, at 2027-01-15T12:01:50Z" in of_peer
        nodes.until(11 * 60 + 20)
        assert [len(one.firing) for one in nodes.notified if one.receiver == "lead"] == [1, 2]


@pytest.mark.parametrize("is_resolved", [True, False], ids=["resolved", "expired"])
def test_a_relapse_is_a_firing_of_its_own_after_a_kill_has_brought_back_the_old_one(
    nodes: Nodes, is_resolved: bool
) -> None:
    kill_just_after_a_resolution(nodes)
    nodes.pass_s(50)
    nodes.post(PAGE, ends_in_s=240)
    nodes.pass_s(200)
    if is_resolved:
        nodes.post(PAGE, began_s=200, ends_in_s=0)
    nodes.pass_s(3000)
    assert changes(nodes) == ["ended", "fired", "ended", "fired"]
    assert "It last fired from 08:08:49Z" in text(nodes)


def test_a_new_node_does_not_list_again_what_has_been_muted_for_hours(tmp_path: Path) -> None:
    with Nodes(CONFIG, 2, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.silence("instance=a", for_s=20_000)
        nodes.post(PAGE | {"alertname": "Disk"}, PAGE | {"instance": "b"}, {"alertname": "RackDown"})
        nodes.pass_s(4000)
        nodes.replace(1)
        nodes.pass_s(700)
        entries = nodes.get("history?event=silenced&event=inhibited")["entries"]
        assert sorted((entry["event"], entry["total"]) for entry in entries) == [
            ("inhibited", 1),
            ("silenced", 1),
        ]


def test_a_member_that_has_gone_for_good_is_named_as_its_failed_attempts_are_missing(tmp_path: Path) -> None:
    with Nodes(CONFIG, 2, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.pass_s(600)
        nodes.restart(1)
        nodes.pass_s(600)
        assert "departed" not in nodes.get("history?event=failed&since=1h")["coverage"]
        nodes.crash(1)
        nodes.pass_s(4000)
        nodes.restart(0)
        assert list(nodes.get("history?event=failed&since=2h")["coverage"]["departed"]) == ["node1"]
        assert "departed" not in nodes.get("history?event=failed&since=1h")["coverage"]


def test_an_alert_that_each_node_has_given_its_own_start_fires_once_over_restarts(tmp_path: Path) -> None:
    with Nodes(CONFIG, 2, "chat pager lead").with_histories(tmp_path) as nodes:
        for minute in range(12):
            for node in nodes.nodes:
                nodes.loop.at(nodes.loop.now_us, node.post, json.dumps([{"labels": PAGE}]).encode())
                nodes.pass_s(0.001)
            nodes.pass_s(17)
            if minute in (4, 8):
                nodes.restart(0)
            nodes.pass_s(43)
        assert changes(nodes) == ["fired"]


def test_a_page_that_a_node_has_missed_is_known_also_beside_an_alert_that_it_has(tmp_path: Path) -> None:
    with Nodes(CONFIG, 2, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.crash(0)
        nodes.pass_s(60)
        nodes.post(PAGE, ends_in_s=60, only=1)
        nodes.pass_s(400)
        nodes.start(0)
        nodes.pass_s(30)
        nodes.post(PAGE | {"instance": "b"})
        _, missed = nodes.get("explain?filter=alertname=HostDown")["alerts"]
        assert "pager/webhook[0] was notified at 2027-01-15T08:02:00Z that it fired." in missed["sentences"]

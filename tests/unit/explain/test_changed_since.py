"""Explain goes by what really happened when a silence, an integration or an end has changed since it was recorded."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.support.nodes import Nodes
from tests.unit.explain.test_explain_past import CONFIG, EXTRA, PAGE, SLOW, fire, said

OTHER, THIRD = PAGE | {"instance": "b"}, PAGE | {"instance": "c"}


@pytest.fixture
def nodes(tmp_path: Path) -> Iterator[Nodes]:
    with Nodes(CONFIG, 1, "chat pager lead").with_histories(tmp_path) as nodes:
        yield nodes


def text(nodes: Nodes) -> str:
    return " ".join(said(nodes, "filter=instance=a"))


@pytest.mark.parametrize("end", ["08:30:00Z", "14:00:00Z"])
def test_a_silence_has_the_end_that_it_was_given_last(nodes: Nodes, end: str) -> None:
    silence_id = nodes.silence("instance=a", for_s=3600)
    nodes.post(PAGE)
    nodes.pass_s(600)
    nodes.request("POST", "/silences", nodes.get(f"silence/{silence_id}") | {"endsAt": f"2027-01-15T{end}"})
    nodes.pass_s(23_000)
    assert f"from 08:00:30Z until {end}." in text(nodes)


def test_a_silence_that_the_node_has_forgotten_has_no_end(nodes: Nodes) -> None:
    nodes.silence("instance=a", for_s=3600)
    fire(nodes, PAGE, 4000)
    nodes.pass_s(600)
    nodes.crash(0)
    nodes.pass_s(6 * 86_400)
    nodes.start(0)
    nodes.pass_s(1000)
    assert "(node drain) from 08:00:30Z." in text(nodes)


def relapse_within_an_outage(nodes: Nodes) -> None:
    """The message after the outage leaves the alert out, as the pager has its earlier resolution."""
    nodes.post(OTHER)
    fire(nodes, PAGE, 100)
    nodes.pass_s(300)
    nodes.receivers["pager"].mode = "fails"
    fire(nodes, PAGE, 100)
    nodes.post(THIRD)
    nodes.pass_s(700)
    nodes.receivers["pager"].mode = "well"
    nodes.pass_s(320)


def test_a_resolution_that_a_message_has_left_out_is_not_said_to_be_notified(nodes: Nodes) -> None:
    relapse_within_an_outage(nodes)
    assert "; pager/webhook[0] was notified at" not in text(nodes)


def test_a_resolution_that_a_silence_has_kept_back_is_no_attempt_without_an_answer(nodes: Nodes) -> None:
    nodes.post(OTHER)
    nodes.post(PAGE)
    nodes.pass_s(200)
    nodes.silence("instance=a", for_s=7200)
    nodes.pass_s(400)
    nodes.post(PAGE, ends_in_s=0, began_s=600)
    nodes.post(THIRD)
    nodes.pass_s(900)
    nodes.post(PAGE)
    nodes.pass_s(100)
    assert "without an answer" not in text(nodes)


def test_an_integration_in_the_place_of_another_is_not_assured_of_its_notification(nodes: Nodes) -> None:
    nodes.post(PAGE)
    nodes.pass_s(100)
    nodes.reload()
    assert "changed or moved" not in text(nodes)
    nodes.config = CONFIG.replace(
        '[{url: "http://pager/"}]', '[{url: "http://lead/"}, {url: "http://pager/"}]'
    )
    nodes.reload()
    nodes.pass_s(400)
    first, second = said(nodes, "filter=instance=a")
    assert "this integration was changed or moved since" in first
    assert "changed or moved" not in second


def test_a_resolution_that_comes_after_the_expiry_is_named(nodes: Nodes) -> None:
    nodes.post(PAGE, ends_in_s=240)
    nodes.pass_s(400)
    nodes.post(PAGE, ends_in_s=-100, began_s=400)
    nodes.pass_s(5)
    assert "Its sender has resolved it since." in text(nodes)
    assert "the problem may" not in text(nodes)


@pytest.mark.parametrize("comes_back", [Nodes.restart, Nodes.replace])
@pytest.mark.parametrize("after_s", [230, 260])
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


def test_a_silence_that_was_over_before_the_alert_is_not_passed_off_as_the_whole_reason(nodes: Nodes) -> None:
    nodes.silence("instance=a", for_s=60)
    fire(nodes, PAGE, 280)
    nodes.pass_s(4000)
    assert "it was silenced by ops@example.org (node drain) until 08:01:30Z." in text(nodes)


def test_a_message_of_changes_is_not_promised_for_a_relapse_that_is_no_news(tmp_path: Path) -> None:
    alert = {"alertname": "HostDown", "instance": "a"}
    extra = "receivers: {chat: {only_changes: true}}"
    with Nodes(CONFIG, 1, "chat pager lead", extra).with_histories(tmp_path) as nodes:
        nodes.post(alert | {"instance": "b"})
        fire(nodes, alert, 600)
        nodes.pass_s(1500)
        nodes.post(alert)
        nodes.post(alert | {"instance": "c"})
        assert text(nodes).endswith("lists only what has changed in its group.")


def test_a_peer_does_not_record_a_resolution_that_a_message_has_left_out(tmp_path: Path) -> None:
    with Nodes(CONFIG, 2, "chat pager lead").with_histories(tmp_path) as nodes:
        relapse_within_an_outage(nodes)
        last = nodes.notified[-1]
        nodes.crash(last.node)
        nodes.pass_s(60)
        (entry,) = nodes.get("history?event=notified&limit=1", 1 - last.node)["entries"]
        assert entry["resolved"] == len(last.resolved) == 0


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


def test_a_silence_that_came_an_hour_later_is_not_the_reason_of_a_missed_relapse(nodes: Nodes) -> None:
    alert = {"alertname": "HostDown", "instance": "a"}
    nodes.post(alert | {"instance": "b"}, ends_in_s=9000)
    fire(nodes, alert, 600)
    nodes.pass_s(1500)
    nodes.silence("instance=a", from_s=3600, for_s=3600)
    fire(nodes, alert, 4200)
    nodes.pass_s(40_000)
    assert "most likely, without send_resolved" in text(nodes)
    assert "besides, it was silenced by ops@example.org (node drain) from 09:35:3" in text(nodes)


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


def changes(nodes: Nodes) -> list[str]:
    return [entry["event"] for entry in nodes.get("history?event=fired&event=ended")["entries"]]


@pytest.mark.parametrize("count", [1, 3])
@pytest.mark.parametrize("is_repeated", [False, True])
def test_an_alert_that_resolved_just_before_a_kill_does_not_fire_again_in_the_history(
    tmp_path: Path, count: int, is_repeated: bool
) -> None:
    with Nodes(CONFIG, count, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.post(PAGE, ends_in_s=600)
        nodes.until(470)
        nodes.post(PAGE, ends_in_s=0, began_s=440)
        nodes.pass_s(8)
        nodes.crash(0)
        nodes.start(0)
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
        assert "this node sends nothing before 08:10:00Z" in text(nodes)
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


def test_an_integration_that_has_moved_is_not_denied_the_page_of_an_alert_that_is_over(nodes: Nodes) -> None:
    fire(nodes, PAGE, 400)
    nodes.pass_s(4000)
    nodes.config = CONFIG.replace(
        '[{url: "http://pager/"}]', '[{url: "http://lead/"}, {url: "http://pager/"}]'
    )
    nodes.reload()
    assert "that it fired (this integration was changed or moved since" in text(nodes)
    assert "It is not known whether pager/webhook[1] was notified" in text(nodes)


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


@pytest.mark.parametrize("is_reloaded", [True, False])
def test_a_change_of_an_integration_is_known_after_a_restart(nodes: Nodes, is_reloaded: bool) -> None:
    nodes.post(PAGE)
    nodes.pass_s(100)
    nodes.restart(0)
    assert "changed or moved" not in text(nodes)
    nodes.config = CONFIG.replace("http://pager/", "http://lead/")
    if is_reloaded:
        nodes.reload()
    for _ in range(2):
        nodes.restart(0)
        assert "this integration was changed or moved since" in text(nodes)
    nodes.pass_s(5 * 3600)
    nodes.restart(0)
    assert not any("changed or moved" in sentence for sentence in said(nodes, "filter=instance=a")[:1])


@pytest.mark.parametrize(
    ("mode", "reason"),
    [
        ("fails", "webhook[0] failed (unexpected status code 503), which pager no longer has"),
        ("well", "this integration was added or changed after the alert's end"),
    ],
)
def test_an_integration_that_has_replaced_one_of_another_kind_has_a_reason(
    nodes: Nodes, mode: str, reason: str
) -> None:
    nodes.receivers["pager"].mode = mode
    fire(nodes, PAGE, 400)
    nodes.pass_s(4000)
    nodes.config = CONFIG.replace(
        'webhook_configs: [{url: "http://pager/"}]', 'discord_configs: [{webhook_url: "http://pager/"}]'
    )
    nodes.reload()
    assert f"notified that it fired: {reason}." in text(nodes)


@pytest.mark.parametrize("wait_s", [10, 4000])
def test_a_resolution_that_one_of_two_senders_repeats_does_not_end_a_firing_before_it_came(
    nodes: Nodes, wait_s: int
) -> None:
    nodes.post(PAGE)
    nodes.pass_s(600)
    for minute in range(3):
        nodes.post(PAGE, ends_in_s=-60 * minute, began_s=600 + 60 * minute)
        nodes.pass_s(25)
        if minute < 2:
            nodes.post(PAGE, ends_in_s=240, began_s=600 + 60 * minute)
            nodes.pass_s(35)
    nodes.pass_s(wait_s)
    assert "08:12:30Z" in text(nodes)
    assert "08:10:30Z" not in text(nodes)


@pytest.mark.parametrize("is_changed", [True, False])
def test_nodes_that_are_replaced_learn_of_a_change_from_their_members(
    tmp_path: Path, is_changed: bool
) -> None:
    with Nodes(CONFIG, 3, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.post(PAGE)
        nodes.pass_s(100)
        nodes.config = CONFIG.replace("http://pager/", "http://lead/" if is_changed else "http://pager/")
        for node in range(3):
            nodes.replace(node)
            nodes.pass_s(20)
            nodes.post(PAGE, began_s=nodes.now_s - 30)
        for node in range(3):
            sentences = nodes.get("explain?filter=instance=a", node)["alerts"][0]["sentences"]
            assert ("changed or moved" in sentences[0]) == is_changed


def test_an_attempt_of_an_integration_that_is_gone_may_have_arrived(nodes: Nodes) -> None:
    nodes.receivers["pager"].mode = "hangs"
    fire(nodes, PAGE, 400)
    nodes.pass_s(4000)
    nodes.config = CONFIG.replace(
        'webhook_configs: [{url: "http://pager/"}]', 'discord_configs: [{webhook_url: "http://pager/"}]'
    )
    nodes.reload()
    assert "Nobody" not in text(nodes)
    assert "may have arrived" in text(nodes)


@pytest.mark.parametrize(
    ("others_s", "reason"),
    [(5, ", less than the group_wait of 30s."), (60, ", and changes of its group are sent every")],
)
def test_group_wait_is_blamed_only_before_the_first_flush_of_the_group(
    nodes: Nodes, others_s: int, reason: str
) -> None:
    nodes.post(OTHER)
    nodes.pass_s(others_s)
    fire(nodes, PAGE, 10)
    nodes.pass_s(3000)
    assert f"it fired for only 10s{reason}" in text(nodes)


@pytest.mark.parametrize("wait", ["30s", "1h"])
def test_a_reason_from_the_waiting_times_names_a_reload_within_the_firing(nodes: Nodes, wait: str) -> None:
    nodes.post(PAGE)
    nodes.pass_s(5)
    nodes.config = CONFIG.replace("group_wait: 30s", f"group_wait: {wait}")
    nodes.reload()
    fire(nodes, PAGE, 5)
    nodes.pass_s(4000)
    assert ("(by its route before the reload at 08:00:35Z," in text(nodes)) == (wait == "1h")


def test_the_oldest_page_that_explain_has_read_is_not_passed_off_as_the_first(
    nodes: Nodes, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("amfast.explain.evidence._SHARED_SIZE", 3)
    monkeypatch.setattr("amfast.explain.evidence._OWN_SIZE", 3)
    fire(nodes, PAGE, 50_000)
    nodes.pass_s(4000)
    assert "Earlier notifications may be missing here: the history has more entries" in text(nodes)


@pytest.mark.parametrize("mode", ["hangs", "fails"])
def test_a_failure_of_the_service_is_no_wait_in_line(nodes: Nodes, mode: str) -> None:
    nodes.receivers["pager"].mode = mode
    nodes.post(PAGE)
    nodes.pass_s(700)
    nodes.receivers["pager"].mode = "well"
    nodes.pass_s(700)
    assert "an attempt failed" in text(nodes)
    assert "in line" not in text(nodes)


def test_the_time_until_a_reload_has_mended_an_integration_is_no_wait_in_line(nodes: Nodes) -> None:
    nodes.receivers["pager"].mode = "fails"
    nodes.post(PAGE)
    nodes.pass_s(100)
    nodes.config = CONFIG.replace("http://pager/", "http://lead/")
    nodes.reload()
    nodes.pass_s(100)
    assert "an attempt failed" in text(nodes)
    assert "in line" not in text(nodes)


def test_an_expiry_is_named_after_the_alert_has_come_back(nodes: Nodes) -> None:
    nodes.post(PAGE, ends_in_s=240)
    nodes.pass_s(1800)
    nodes.post(PAGE, began_s=1800)
    nodes.pass_s(100)
    assert "It had expired at 08:04:30Z because nobody repeated it" in text(nodes)
    nodes.post(PAGE, ends_in_s=0, began_s=1900)
    nodes.pass_s(4000)
    assert text(nodes).count("It had expired at 08:04:30Z") == 1


def test_an_inhibition_that_another_group_has_found_does_not_hide_the_group_interval(tmp_path: Path) -> None:
    routes = "  - {matchers: [severity=page], receiver: lead, group_by: [instance], continue: true}\n"
    config = CONFIG.replace("  routes:\n", f"  routes:\n{routes}")
    with Nodes(config, 1, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.post(OTHER)
        nodes.pass_s(45)
        nodes.post({"alertname": "RackDown"}, ends_in_s=40)
        fire(nodes, PAGE, 240)
        nodes.pass_s(3000)
        assert (
            "only 4m, and changes of its group are sent every 5m, and it was inhibited by RackDown."
            in text(nodes)
        )


def test_a_time_interval_does_not_hide_that_an_escalation_was_never_due(tmp_path: Path) -> None:
    with Nodes(CONFIG, 1, "chat pager lead", EXTRA).with_histories(tmp_path) as nodes:
        nodes.pass_s(780)
        fire(nodes, SLOW | {"instance": "a"}, 600)
        nodes.pass_s(4000)
        assert "less than the min_age of 15m, and the time interval morning muted its route." in text(nodes)


def test_an_earlier_firing_that_arrived_late_has_the_start_that_its_sender_gave(nodes: Nodes) -> None:
    nodes.post({"alertname": "RackDown"}, ends_in_s=100)
    nodes.post(PAGE, began_s=3600, ends_in_s=90)
    nodes.pass_s(150)
    fire(nodes, PAGE, 10)
    nodes.pass_s(4000)
    assert "It had fired before, from 07:00:30Z on, and was inhibited" in text(nodes)


def test_no_wait_of_the_route_is_blamed_for_an_integration_that_was_added_later(nodes: Nodes) -> None:
    nodes.receivers["pager"].mode = "fails"
    fire(nodes, PAGE, 200)
    nodes.pass_s(4000)
    nodes.config = CONFIG.replace('{url: "http://pager/"}', '{url: "http://pager/"}, {url: "http://lead/"}')
    nodes.reload()
    assert "webhook[1] was not notified that it fired: this integration was added or changed" in text(nodes)


def test_a_short_silence_within_a_long_one_of_the_same_words_does_not_end_the_mute(nodes: Nodes) -> None:
    nodes.silence("instance=a", for_s=3600)
    nodes.pass_s(60)
    nodes.silence("alertname=HostDown", for_s=600)
    fire(nodes, PAGE, 1800)
    nodes.pass_s(4000)
    assert "it was silenced by ops@example.org (node drain)." in text(nodes)

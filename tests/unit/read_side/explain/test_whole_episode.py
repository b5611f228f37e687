"""Explain tells the whole episode: earlier pages, what came between them, and attempts that may have arrived."""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.nodes import Nodes
from tests.unit.read_side.explain.questions import (
    CONFIG,
    EXTRA,
    NOBODY,
    PAGE,
    PAGED,
    SLOW,
    fire,
    of_notifications,
    said,
)


@pytest.fixture
def nodes(tmp_path: Path) -> Iterator[Nodes]:
    with Nodes(CONFIG, 1, "chat pager lead").with_histories(tmp_path) as nodes:
        yield nodes


def come_back_with_the_old_start(nodes: Nodes) -> None:
    """The alert is notified, expires, and returns just after a flush of its group."""
    nodes.post(PAGE | {"instance": "other"})
    nodes.post(PAGE, ends_in_s=240)
    nodes.until(1570)
    nodes.post(PAGE, began_s=1540)


def test_an_alert_that_expired_and_came_back_is_not_said_to_be_unnotified(nodes: Nodes) -> None:
    come_back_with_the_old_start(nodes)
    assert said(nodes, "filter=instance=a")[0].startswith(
        "pager/webhook[0] was notified at 08:01:00Z, before the alert ended and came back; now changes of the group"
    )


def test_an_alert_that_came_back_for_a_moment_has_the_interval_as_its_reason(nodes: Nodes) -> None:
    come_back_with_the_old_start(nodes)
    nodes.pass_s(60)
    nodes.post(PAGE, ends_in_s=0, began_s=1600)
    nodes.pass_s(600)
    assert of_notifications(nodes, "filter=instance=a") == [
        f"{PAGED}, but not of its last firing: it came and went between two chances of its group to notify, "
        "which come every 5m."
    ]


@pytest.mark.parametrize(
    ("restarts", "siblings"),
    [(False, []), (False, [PAGE | {"instance": "b"}]), (True, [PAGE | {"instance": "b"}])],
    ids=["running, alone", "running, another is delivered", "restarted, another is delivered"],
)
def test_a_silence_does_not_turn_an_attempt_without_an_answer_into_a_page(
    nodes: Nodes, siblings: list[dict[str, str]], restarts: bool
) -> None:
    nodes.receivers["pager"].mode, working = "hangs", nodes.receivers["pager"].mode
    nodes.post(PAGE, *siblings)
    nodes.pass_s(100)
    nodes.silence('instance="a"', for_s=900)
    nodes.pass_s(300)
    nodes.receivers["pager"].mode = working
    if restarts:
        nodes.restart(0)
    nodes.pass_s(610)
    (group,) = nodes.get("alerts/groups/summary?incidents=true")["groups"]
    assert group["receivers"][0].get("unknown") == 1
    _, (made,) = nodes.request("POST", "/acknowledgements?filter=instance%3Da", {"createdBy": "ada"})
    assert made["notNotified"]["alerts"] == 1


def test_a_firing_alert_is_not_denied_after_an_attempt_that_got_no_answer(nodes: Nodes) -> None:
    nodes.receivers["pager"].mode = "hangs"
    nodes.post(PAGE)
    nodes.pass_s(100)
    assert said(nodes)[0].startswith("It is not known whether pager/webhook[0] has been notified: it has not")
    nodes.receivers["pager"].mode = "fails"
    nodes.pass_s(400)
    assert said(nodes)[0].endswith(", but an attempt without an answer may have arrived.")


def test_a_last_blip_does_not_hide_the_silence_that_held_for_hours_before_it(nodes: Nodes) -> None:
    nodes.silence("instance=a", for_s=8500)
    fire(nodes, PAGE, 8400)
    nodes.pass_s(200)
    fire(nodes, PAGE, 10)
    nodes.pass_s(600)
    nodes.freeze_s(6500)
    nodes.pass_s(1900)
    assert (
        "It had fired before, from 08:00:30Z on, and was silenced by ops@example.org (node drain) then."
        in said(nodes)
    )


def test_a_fallback_that_has_failed_too_is_named_the_next_morning(tmp_path: Path) -> None:
    extra = "receivers: {pager: {fallback: chat, fallback_after: 1m}}"
    with Nodes(CONFIG, 1, "chat pager lead", extra).with_histories(tmp_path) as nodes:
        nodes.receivers["pager"].mode = nodes.receivers["chat"].mode = "fails"
        fire(nodes, PAGE, 900)
        nodes.pass_s(9000)
        assert "The fallback chat/webhook[0] failed as well (unexpected status code 503)." in said(nodes)


def test_a_blip_long_after_a_page_does_not_hide_that_page(nodes: Nodes) -> None:
    fire(nodes, PAGE, 2400)
    nodes.pass_s(1500)
    fire(nodes, PAGE, 10)
    nodes.pass_s(9000)
    assert (
        "It had an earlier episode, until 08:40:30Z, in which pager/webhook[0] was notified at 08:01:00Z."
        in said(nodes)
    )


def test_a_resolution_that_was_given_up_is_named(nodes: Nodes) -> None:
    nodes.post(PAGE)
    nodes.pass_s(200)
    nodes.receivers["pager"].mode = "refuses"
    nodes.post(PAGE, ends_in_s=0, began_s=200)
    nodes.pass_s(100_000)
    assert any(
        sentence.startswith("No resolution to pager/webhook[0] is recorded") for sentence in said(nodes)
    )


def test_an_alert_that_comes_back_after_a_long_gap_is_young_again(tmp_path: Path) -> None:
    config = CONFIG.replace("receiver: lead, mute_time_intervals: [morning]", "receiver: lead")
    with Nodes(config, 1, "chat pager lead", EXTRA).with_histories(tmp_path) as nodes:
        nodes.post(SLOW, ends_in_s=240)
        nodes.until(3030)
        nodes.post(SLOW, began_s=3000)
        nodes.pass_s(480)
        nodes.post(SLOW, ends_in_s=0, began_s=3480)
        nodes.pass_s(9000)
        assert of_notifications(nodes)[0].endswith("its episode was shorter than the min_age of 15m.")


@pytest.mark.parametrize("has_history", [True, False])
def test_a_message_of_changes_is_no_notification_of_the_other_alerts(
    tmp_path: Path, has_history: bool
) -> None:
    nodes = Nodes(CONFIG, 2, "chat pager lead", "receivers: {pager: {only_changes: true}}")
    with nodes.with_histories(tmp_path) if has_history else nodes:
        nodes.post(PAGE)
        nodes.pass_s(100)
        nodes.post(PAGE | {"instance": "b"})
        nodes.pass_s(300)
        of_a, of_b = (said(nodes, f"filter=instance={name}")[0] for name in "ab")
        if not has_history:
            assert "in a message that listed only what had changed" in of_a
            return
        assert of_a.startswith("pager/webhook[0] was notified at 08:01:00Z")
        assert of_b.startswith("pager/webhook[0] was notified at 08:06:00Z")
        nodes.crash(0)
        nodes.pass_s(100)
        entries = nodes.get("history?event=notified", 1)["entries"]
        assert [[alert["labels"]["instance"] for alert in entry["alerts"]] for entry in entries] == [
            ["b"],
            ["a"],
        ]


def test_an_alert_from_a_sender_whose_clock_is_behind_has_never_fired_here(nodes: Nodes) -> None:
    nodes.until(3000)
    nodes.post(PAGE, ends_in_s=-120, began_s=500)
    nodes.pass_s(5)
    assert of_notifications(nodes) == [
        f"{NOBODY}it was over already whenever it arrived, as after a break in the network or by a slow clock."
    ]


def test_an_alert_that_expired_while_the_node_was_down_may_have_been_resolved(nodes: Nodes) -> None:
    nodes.post(PAGE, ends_in_s=600)
    nodes.pass_s(400)
    nodes.crash(0)
    nodes.pass_s(1200)
    nodes.start(0)
    nodes.pass_s(600)
    assert any(
        sentence.startswith("It expired, so the problem may go on, or its resolution")
        for sentence in said(nodes)
    )


def test_an_attempt_that_hangs_is_recorded_although_a_peer_delivers(tmp_path: Path) -> None:
    with Nodes(CONFIG, 2, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.receivers["pager"].mode = "hangs"
        nodes.post(PAGE)
        nodes.pass_s(35)
        nodes.receivers["pager"].mode = "well"
        nodes.pass_s(900)
        (failed,) = nodes.get("history?event=failed")["entries"]
        assert (failed["node"], failed["mayHaveArrived"]) == ("node0", True)


def test_a_peer_does_not_claim_to_know_which_of_many_changes_were_listed(tmp_path: Path) -> None:
    extra = "receivers: {pager: {only_changes: true}}"
    with Nodes(CONFIG, 2, "chat pager lead", extra).with_histories(tmp_path) as nodes:
        nodes.post(PAGE)
        nodes.pass_s(100)
        for number in range(65):
            nodes.post(PAGE | {"instance": str(number)})
        nodes.pass_s(300)
        assert said(nodes, "filter=instance=a")[0].startswith("pager/webhook[0] was notified at 08:01:00Z")
        assert said(nodes, "filter=instance=7")[0].startswith("pager/webhook[0] was notified at 08:06:00Z")
        assert nodes.get("history?event=notified&filter=instance=a")["entries"][0]["onlyChanges"]


def test_an_attempt_of_an_earlier_episode_may_have_arrived(nodes: Nodes) -> None:
    nodes.receivers["pager"].mode = "hangs"
    fire(nodes, PAGE, 600)
    nodes.pass_s(3000)
    fire(nodes, PAGE, 10)
    nodes.pass_s(1000)
    (earlier,) = [sentence for sentence in said(nodes) if "earlier episode" in sentence]
    assert earlier.endswith("and an attempt without an answer may have arrived.")


def test_a_blip_does_not_hide_an_earlier_page_that_was_lost(nodes: Nodes) -> None:
    nodes.receivers["pager"].mode = "fails"
    fire(nodes, PAGE, 2400)
    for _ in range(2):
        nodes.pass_s(1500)
        fire(nodes, PAGE, 10)
    nodes.pass_s(9000)
    assert (
        "It had an earlier episode, until 08:40:30Z, in which pager/webhook[0] failed (unexpected status code 503)."
        in said(nodes)
    )


def test_the_silence_that_made_a_page_late_is_named(nodes: Nodes) -> None:
    nodes.silence("instance=a", for_s=7200)
    fire(nodes, PAGE, 8000)
    nodes.pass_s(9000)
    assert (
        "Before the alert reached pager/webhook[0], it was silenced by ops@example.org (node drain) from 08:00:30Z "
        "until 10:00:30Z." in said(nodes)
    )


def test_the_time_interval_that_made_a_page_late_is_named(nodes: Nodes) -> None:
    fire(nodes, {"alertname": "HostDown", "team": "day"}, 2000)
    nodes.pass_s(9000)
    assert "Before the alert reached pager/webhook[0], the time interval morning muted its route." in said(
        nodes
    )


@pytest.mark.parametrize("later_s", [60, 7200, 40_000])
def test_a_relapse_is_no_news_to_an_integration_without_resolutions(nodes: Nodes, later_s: int) -> None:
    alert = {"alertname": "HostDown", "instance": "a"}
    nodes.post(alert | {"instance": "other"}, ends_in_s=9000)
    fire(nodes, alert, 600)
    nodes.pass_s(200)
    nodes.post(alert)
    nodes.pass_s(900)
    no_news = "without send_resolved, the node still took the alert for notified"
    assert f"of an earlier firing ({no_news})" in said(nodes, "filter=instance=a")[0]
    nodes.post(alert, ends_in_s=0, began_s=900)
    nodes.pass_s(later_s)
    assert of_notifications(nodes, "filter=instance=a")[0].endswith(f"but not of its last firing: {no_news}.")


def test_a_fallback_that_is_not_needed_any_more_has_no_next_attempt(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def refuse(*_: object) -> int:
        return 401

    extra = "receivers: {pager: {fallback: chat, fallback_after: 1m}}"
    with Nodes(CONFIG, 1, "chat pager lead", extra).with_histories(tmp_path) as nodes:
        nodes.receivers["pager"].mode = "fails"
        monkeypatch.setattr(nodes.receivers["chat"], "take", refuse)
        nodes.post(PAGE)
        nodes.pass_s(200)
        nodes.receivers["pager"].mode = "well"
        nodes.pass_s(3000)
        assert not any("next attempt" in sentence for sentence in said(nodes))
        assert nodes.get("receivers")[0]["integrations"][0]["nextNotifyAttempt"] is None


def test_a_coming_message_of_changes_is_not_promised_for_the_other_alerts() -> None:
    with Nodes(CONFIG, 1, "chat pager lead", "receivers: {pager: {only_changes: true}}") as nodes:
        nodes.post(PAGE)
        nodes.pass_s(100)
        nodes.post(PAGE | {"instance": "b"})
        assert said(nodes, "filter=instance=a")[0].endswith("lists only what has changed in its group.")


def test_an_alert_that_is_old_enough_to_escalate_can_still_end_between_two_flushes(tmp_path: Path) -> None:
    config = CONFIG.replace("receiver: lead, mute_time_intervals: [morning]", "receiver: lead")
    with Nodes(config, 1, "chat pager lead", EXTRA).with_histories(tmp_path) as nodes:
        nodes.post(SLOW | {"instance": "other"})
        nodes.pass_s(60)
        fire(nodes, SLOW | {"instance": "a"}, 960)
        nodes.pass_s(900)
        assert "may wait for the next flush" in of_notifications(nodes, "filter=instance=a")[0]


def test_a_route_that_is_taken_away_before_its_first_flush_is_the_reason(nodes: Nodes) -> None:
    nodes.post(PAGE)
    nodes.pass_s(10)
    nodes.config = CONFIG.replace("[severity=page]", "[severity=other]")
    nodes.reload()
    nodes.pass_s(900)
    nodes.post(PAGE, ends_in_s=0, began_s=910)
    nodes.pass_s(900)
    assert any(sentence.endswith("which a reload has taken away.") for sentence in of_notifications(nodes))


def test_a_quick_restart_does_not_make_a_dead_sender_look_like_a_recovery(nodes: Nodes) -> None:
    nodes.post(PAGE, ends_in_s=600)
    nodes.pass_s(400)
    nodes.restart(0)
    nodes.pass_s(9000)
    assert any(sentence.startswith("It expired because nobody repeated it.") for sentence in said(nodes))


def test_the_first_page_and_the_start_of_an_episode_are_named_after_a_second_page(nodes: Nodes) -> None:
    fire(nodes, PAGE, 200)
    nodes.pass_s(200)
    fire(nodes, PAGE, 600)
    nodes.pass_s(9000)
    assert (
        "pager/webhook[0] was notified already at 08:01:00Z, before the alert ended and came back."
        in said(nodes)
    )
    assert "It had fired already at 08:00:30Z, within the same episode." in said(nodes)


def test_a_failure_is_the_reason_of_a_relapse_rather_than_that_it_was_no_news(nodes: Nodes) -> None:
    alert = {"alertname": "HostDown", "instance": "a"}
    nodes.post(alert | {"instance": "other"})
    fire(nodes, alert, 600)
    nodes.pass_s(200)
    nodes.receivers["chat"].mode = "fails"
    nodes.post(alert | {"instance": "third"})
    fire(nodes, alert, 900)
    nodes.pass_s(60)
    (sentence,) = of_notifications(nodes, "filter=instance=a")
    assert sentence.endswith("last firing: chat/webhook[0] failed (unexpected status code 503).")


def test_a_silenced_blip_does_not_hide_the_outage_before_it(nodes: Nodes) -> None:
    fire(nodes, PAGE, 2400)
    nodes.pass_s(1500)
    nodes.silence("instance=a", for_s=100)
    fire(nodes, PAGE, 60)
    nodes.pass_s(1500)
    fire(nodes, PAGE, 10)
    nodes.pass_s(9000)
    assert any(
        "until 08:40:30Z, in which pager/webhook[0] was notified" in sentence for sentence in said(nodes)
    )


def test_an_earlier_episode_within_a_time_interval_is_named(nodes: Nodes) -> None:
    alert = {"alertname": "HostDown", "team": "day"}
    fire(nodes, alert, 600)
    nodes.pass_s(1000)
    fire(nodes, alert, 10)
    nodes.pass_s(9000)
    assert any(
        sentence.endswith("in which the time interval morning muted its route.") for sentence in said(nodes)
    )


def test_without_a_history_a_log_of_changes_proves_nothing_of_an_alert_that_it_has_dropped() -> None:
    with Nodes(CONFIG, 1, "chat pager lead", "receivers: {pager: {only_changes: true}}") as nodes:
        nodes.post(PAGE)
        nodes.pass_s(100)
        fire(nodes, PAGE | {"instance": "b"}, 600)
        nodes.pass_s(300)
        nodes.post(PAGE | {"instance": "c"})
        for _ in range(7):
            nodes.post(PAGE | {"instance": "b"}, ends_in_s=130 + 600 - nodes.now_s, began_s=nodes.now_s - 130)
            nodes.pass_s(60)
        assert not any(sentence.startswith(NOBODY) for sentence in said(nodes, "filter=instance=b"))


@pytest.mark.parametrize("more", ["", "&at=2027-01-16T03:00:00Z"])
def test_no_page_is_promised_without_a_word_of_a_failing_pager(nodes: Nodes, more: str) -> None:
    nodes.receivers["pager"].mode = "fails"
    fire(nodes, PAGE, 600)
    nodes.pass_s(900)
    failing = "pager/webhook[0] has been failing since 08:01:00Z: unexpected status code 503."
    assert failing in said(nodes, f"filter=alertname=Other&filter=severity=page{more}")


def test_a_silence_during_earlier_flapping_has_made_the_first_page_late(nodes: Nodes) -> None:
    nodes.silence("instance=a", for_s=1000)
    fire(nodes, PAGE, 900)
    nodes.pass_s(200)
    fire(nodes, PAGE, 900)
    nodes.pass_s(9000)
    assert (
        "Before the alert reached pager/webhook[0], it was silenced by ops@example.org (node drain) from 08:00:30Z "
        "until 08:17:10Z." in said(nodes)
    )


def test_a_muted_route_for_other_hours_has_not_made_a_page_late(tmp_path: Path) -> None:
    muted = "  - {matchers: [severity=page], receiver: pager, group_by: [instance],"
    muted += " mute_time_intervals: [morning], continue: true}\n"
    config = CONFIG.replace("  routes:\n", "  routes:\n" + muted)
    with Nodes(config, 1, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.post(PAGE | {"instance": "other"})
        nodes.pass_s(60)
        fire(nodes, PAGE, 500)
        nodes.pass_s(9000)
        assert not any(sentence.startswith("Before") for sentence in said(nodes, "filter=instance=a"))


def test_a_failed_message_without_resolutions_has_none_in_its_entry(nodes: Nodes) -> None:
    nodes.post({"alertname": "HostDown", "instance": "other"})
    fire(nodes, {"alertname": "HostDown", "instance": "a"}, 100)
    nodes.receivers["chat"].mode = "fails"
    nodes.post({"alertname": "HostDown", "instance": "third"})
    nodes.pass_s(300)
    assert {entry["resolved"] for entry in nodes.get("history?event=failed")["entries"]} == {0}


def test_an_alert_that_flaps_for_an_hour_has_its_first_page_and_the_silence_before_that(nodes: Nodes) -> None:
    nodes.silence("instance=a", for_s=1000)
    for _ in range(6):
        fire(nodes, PAGE, 310)
        nodes.pass_s(290)
    fire(nodes, PAGE, 10)
    nodes.pass_s(9000)
    first = nodes.get("history?event=notified")["entries"][-1]["at"][11:19]
    assert (
        f"pager/webhook[0] was notified already at {first}Z, before the alert ended and came back."
        in said(nodes)
    )
    assert any(
        sentence.startswith("Before the alert reached pager/webhook[0] that time, it was silenced")
        for sentence in said(nodes)
    )


def test_the_failure_of_its_own_group_is_named_for_another_time_and_for_the_fallback(tmp_path: Path) -> None:
    extra = "receivers: {pager: {fallback: chat, fallback_after: 2m}}"
    with Nodes(CONFIG, 1, "chat pager lead", extra).with_histories(tmp_path) as nodes:
        nodes.receivers["pager"].mode = nodes.receivers["chat"].mode = "fails"
        nodes.post({"alertname": "Other"})
        nodes.pass_s(60)
        nodes.post(PAGE)
        nodes.pass_s(60)
        assert any(sentence.startswith("chat/webhook[0] has been failing") for sentence in said(nodes))
        later = said(nodes, "filter=alertname=HostDown&at=2027-01-16T03:00:00Z")
        assert any(sentence.startswith("pager/webhook[0] has been failing") for sentence in later)


def test_an_expiry_between_two_pages_with_one_start_is_not_left_out(nodes: Nodes) -> None:
    nodes.post(PAGE, ends_in_s=240)
    nodes.pass_s(530)
    nodes.post(PAGE, began_s=530)
    nodes.pass_s(600)
    nodes.post(PAGE, ends_in_s=0, began_s=1130)
    nodes.pass_s(9000)
    assert of_notifications(nodes) == ["pager/webhook[0] was notified at 08:09:20Z that it fired."]
    assert (
        "pager/webhook[0] was notified already at 08:01:00Z, before the alert ended and came back."
        in said(nodes)
    )


def test_a_short_silence_does_not_hide_that_a_relapse_was_no_news(nodes: Nodes) -> None:
    alert = {"alertname": "HostDown", "instance": "a"}
    nodes.post(alert | {"instance": "other"})
    fire(nodes, alert, 600)
    nodes.pass_s(200)
    nodes.silence("instance=a", from_s=600, for_s=400)
    fire(nodes, alert, 3000)
    nodes.pass_s(60)
    assert "for notified; besides, it was silenced" in of_notifications(nodes, "filter=instance=a")[0]


def test_a_last_blip_does_not_hide_the_failure_that_made_the_page_late(nodes: Nodes) -> None:
    nodes.receivers["pager"].mode = "fails"
    nodes.post(PAGE)
    nodes.pass_s(1400)
    nodes.receivers["pager"].mode = "well"
    nodes.pass_s(400)
    nodes.post(PAGE, ends_in_s=0, began_s=1800)
    nodes.pass_s(30)
    fire(nodes, PAGE, 10)
    nodes.pass_s(9000)
    assert ", an attempt failed (unexpected status code 503)." in " ".join(said(nodes))


def test_without_a_history_a_repeated_resolution_does_not_deny_the_page() -> None:
    with Nodes(CONFIG, 1, "chat pager lead") as nodes:
        fire(nodes, PAGE, 400)
        nodes.pass_s(400)
        nodes.post(PAGE | {"instance": "b"})
        nodes.pass_s(60)
        nodes.post(PAGE, ends_in_s=-460, began_s=860)
        nodes.pass_s(5)
        assert not any(sentence.startswith(NOBODY) for sentence in said(nodes, "filter=instance=a"))


def test_the_silence_under_which_a_paged_alert_goes_on_flapping_is_named(nodes: Nodes) -> None:
    fire(nodes, PAGE, 200)
    nodes.silence("instance=a", for_s=20_000)
    for _ in range(5):
        nodes.pass_s(30)
        fire(nodes, PAGE, 700)
    nodes.pass_s(9000)
    assert any(
        sentence.startswith("After the alert had reached pager/webhook[0], it was silenced by ops")
        for sentence in said(nodes)
    )


def test_the_silence_between_two_pages_of_an_episode_is_named(nodes: Nodes) -> None:
    fire(nodes, PAGE, 200)
    nodes.pass_s(200)
    nodes.silence("instance=a", for_s=7200)
    fire(nodes, PAGE, 8000)
    nodes.pass_s(9000)
    assert any(
        sentence.startswith("Between the two times that the alert reached pager/webhook[0], it was silenced")
        for sentence in said(nodes)
    )


def test_an_episode_that_was_mostly_silenced_is_too_young_to_escalate(tmp_path: Path) -> None:
    config = CONFIG.replace("receiver: lead, mute_time_intervals: [morning]", "receiver: lead")
    with Nodes(config, 1, "chat pager lead", EXTRA).with_histories(tmp_path) as nodes:
        nodes.silence("team=slow", for_s=7200)
        fire(nodes, SLOW, 7150)
        nodes.pass_s(100)
        fire(nodes, SLOW, 420)
        nodes.pass_s(9000)
        assert of_notifications(nodes)[0].startswith(
            f"{NOBODY}its escalation was not due yet (muted time does not"
        )
        assert any("was silenced by ops" in sentence for sentence in said(nodes))


def test_a_short_silence_long_ago_is_not_blamed_for_a_missed_escalation(tmp_path: Path) -> None:
    config = CONFIG.replace("receiver: lead, mute_time_intervals: [morning]", "receiver: lead")
    with Nodes(config, 1, "chat pager lead", EXTRA).with_histories(tmp_path) as nodes:
        nodes.silence("team=slow", for_s=300)
        fire(nodes, SLOW, 7000)
        nodes.pass_s(200)
        fire(nodes, SLOW, 10)
        nodes.pass_s(9000)
        assert not any("did not count for the min_age" in sentence for sentence in said(nodes))


def test_the_entries_of_other_alerts_do_not_hide_the_page_before_a_blip(nodes: Nodes) -> None:
    nodes.post(PAGE)
    nodes.pass_s(60)
    for number in range(60):
        fire(nodes, {"alertname": "HostDown", "instance": str(number)}, 4)
        nodes.pass_s(4)
    nodes.post(PAGE, ends_in_s=0, began_s=540)
    nodes.pass_s(70)
    fire(nodes, PAGE, 10)
    nodes.pass_s(2400)
    (alert,) = nodes.get("explain?filter=alertname=HostDown&limit=1")["alerts"]
    assert alert["labels"] == PAGE
    assert any(sentence.startswith("pager/webhook[0] was notified at") for sentence in alert["sentences"])
    assert not any(sentence.startswith(NOBODY) for sentence in alert["sentences"])


def test_a_second_silence_with_the_same_words_is_named_too(nodes: Nodes) -> None:
    nodes.silence("instance=a", for_s=200)
    fire(nodes, PAGE, 600)
    nodes.silence("instance=a", for_s=20_000)
    nodes.pass_s(30)
    fire(nodes, PAGE, 3000)
    nodes.pass_s(9000)
    assert any("from 08:10:30Z until" in sentence for sentence in said(nodes))


@pytest.mark.parametrize("asked_after_s", [3700, 30_000])
def test_the_silence_that_made_a_page_late_is_named_while_the_alert_fires(
    nodes: Nodes, asked_after_s: int
) -> None:
    nodes.silence("instance=a", for_s=3600)
    nodes.post(PAGE, ends_in_s=90_000)
    nodes.pass_s(asked_after_s)
    assert (
        "Before the alert reached pager/webhook[0] at 09:01:00Z, it was silenced by ops@example.org (node drain) "
        "from 08:00:30Z until 09:00:30Z." in said(nodes)
    )


def test_the_failure_that_made_a_page_late_is_named_while_the_alert_fires(nodes: Nodes) -> None:
    nodes.receivers["pager"].mode = "fails"
    nodes.post(PAGE, ends_in_s=90_000)
    nodes.pass_s(900)
    nodes.receivers["pager"].mode = "well"
    nodes.pass_s(900)
    assert any(
        sentence.startswith("Before the alert reached pager/webhook[0] at")
        and sentence.endswith("an attempt failed (unexpected status code 503).")
        for sentence in said(nodes)
    )


def test_a_repeat_is_not_taken_for_a_late_page(nodes: Nodes) -> None:
    nodes.post(PAGE, ends_in_s=90_000)
    nodes.pass_s(600)
    nodes.silence("instance=a", for_s=600)
    nodes.pass_s(30_000)
    assert len(said(nodes)) == 1


def test_a_silence_that_was_over_when_the_page_was_due_is_not_named(tmp_path: Path) -> None:
    quick = "  - {matchers: [severity=page], receiver: chat, group_wait: 1s, continue: true}\n"
    config = CONFIG.replace("  routes:\n", "  routes:\n" + quick)
    with Nodes(config, 1, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.silence("instance=a", for_s=10)
        fire(nodes, PAGE, 900)
        nodes.pass_s(9000)
        before = [sentence for sentence in said(nodes) if sentence.startswith("Before")]
        assert [sentence.split()[4].rstrip(",") for sentence in before] == ["chat/webhook[0]"]


def test_the_start_of_an_episode_is_said_once(nodes: Nodes) -> None:
    nodes.silence("instance=a", for_s=8500)
    fire(nodes, PAGE, 8400)
    nodes.pass_s(200)
    fire(nodes, PAGE, 10)
    nodes.pass_s(9000)
    assert sum(sentence.startswith("It had fired") for sentence in said(nodes)) == 1


def test_a_failure_is_still_named_after_the_receiver_has_lost_its_integrations(nodes: Nodes) -> None:
    nodes.receivers["pager"].mode = "fails"
    fire(nodes, PAGE, 120)
    nodes.pass_s(600)
    nodes.config = re.sub(r"name: pager,.*", "name: pager}", CONFIG)
    nodes.reload()
    nodes.pass_s(2500)
    assert (
        "pager was not notified that it fired: pager/webhook[0] failed (unexpected status code 503)."
        in said(nodes)
    )


def test_a_restart_does_not_turn_the_failure_of_pagerduty_into_a_wait_in_line(tmp_path: Path) -> None:
    pager = "{name: pager, pagerduty_configs: [{url: 'http://pager/', routing_key: key}]}"
    config = f"route: {{receiver: pager}}\nreceivers: [{pager}]"
    with Nodes(config, 1, "pager").with_histories(tmp_path) as nodes:
        nodes.receivers["pager"].mode = "fails"
        fire(nodes, PAGE, 100)
        nodes.restart(0)
        nodes.pass_s(600)
        errors = [entry["error"] for entry in nodes.get("history?event=failed")["entries"]]
        assert errors[0].startswith("never arrived")
        assert all("503" in error for error in errors), errors


@pytest.mark.parametrize("query", ["", "&at=2027-02-01T00:00:00Z"])
def test_a_silence_for_a_thousand_years_is_explained(nodes: Nodes, query: str) -> None:
    nodes.silence("instance=a", for_s=1000 * 365 * 86400)
    nodes.post(PAGE)
    nodes.pass_s(60)
    assert any(
        sentence.startswith("Silenced until 3026") for sentence in said(nodes, f"filter=instance=a{query}")
    )


def test_a_saved_alert_whose_end_has_passed_in_a_downtime_is_said_to_wait_for_its_sender(
    nodes: Nodes,
) -> None:
    nodes.pass_s(90)
    nodes.post(PAGE, ends_in_s=240)
    nodes.pass_s(20)
    nodes.crash(0)
    nodes.pass_s(900)
    nodes.start(0)
    nodes.pass_s(60)
    assert "pager/webhook[0] will be notified that it fires only if its sender repeats it." in said(nodes)
    nodes.pass_s(600)
    assert not nodes.notified


@pytest.mark.parametrize(("matchers", "asked_at_s"), [("instance=a", 1800), ("instance=~a|b", 7200)])
def test_of_two_routes_to_a_receiver_the_one_that_was_open_gives_the_reason(
    tmp_path: Path, matchers: str, asked_at_s: int
) -> None:
    config = f"""
    route:
      receiver: pager
      routes:
      - {{matchers: [instance=a], continue: true, active_time_intervals: [office]}}
      - {{matchers: ['{matchers}'], group_wait: 10m, mute_time_intervals: [office]}}
    receivers: [{{name: pager, webhook_configs: [{{url: 'http://pager/'}}]}}]
    time_intervals: [{{name: office, time_intervals: [{{times: [{{start_time: '08:00', end_time: '09:00'}}]}}]}}]
    """
    with Nodes(config, 1, "pager").with_histories(tmp_path) as nodes:
        fire(nodes, PAGE, 15)
        nodes.until(asked_at_s)
        assert of_notifications(nodes)[0].endswith("it fired for only 15s, less than the group_wait of 30s.")


def test_an_alert_that_began_before_the_history_is_not_taken_to_have_had_no_earlier_page(
    nodes: Nodes,
) -> None:
    nodes.post(PAGE, began_s=1800)
    nodes.pass_s(60)
    assert said(nodes)[0].startswith(
        "It is not known whether pager/webhook[0] has been notified: the history begins"
    )
    nodes.pass_s(900)
    assert said(nodes)[-1].startswith("Earlier notifications may be missing here")


def test_a_silence_after_the_end_is_not_named_if_the_receiver_gets_no_resolutions(nodes: Nodes) -> None:
    fire(nodes, {"alertname": "HostDown", "instance": "a"}, 120)
    nodes.pass_s(30)
    nodes.silence("instance=a", for_s=3600)
    _page, end = said(nodes)
    assert end.startswith("Resolved by its sender")


def test_a_group_that_only_holds_a_resolution_back_makes_a_new_alert_wait_for_group_wait(
    tmp_path: Path,
) -> None:
    config = CONFIG.replace("group_wait: 30s", "group_wait: 5m").replace(
        "group_interval: 5m", "group_interval: 1m"
    )
    with Nodes(config, 1, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.post(PAGE | {"instance": "b"})
        nodes.pass_s(400)
        nodes.silence("instance=b", for_s=7200)
        nodes.post(PAGE | {"instance": "b"}, ends_in_s=0, began_s=400)
        nodes.pass_s(1800)
        nodes.post(PAGE)
        nodes.pass_s(100)
        assert "the group waits until" in said(nodes, "filter=instance=a")[0]
        nodes.post(PAGE, ends_in_s=0, began_s=100)
        nodes.pass_s(600)
        assert of_notifications(nodes, "filter=instance=a")[0].endswith("less than the group_wait of 5m.")


def test_a_new_node_invents_no_resolution_after_send_resolved_was_switched_on(tmp_path: Path) -> None:
    with Nodes(CONFIG, 2, "chat pager lead").with_histories(tmp_path) as nodes:
        fire(nodes, {"alertname": "HostDown", "instance": "a"}, 100)
        nodes.pass_s(900)
        nodes.config = CONFIG.replace("send_resolved: false", "send_resolved: true")
        nodes.reload()
        nodes.replace(1)
        nodes.pass_s(3600)
        assert len(nodes.notified) == len(nodes.get("history?event=notified", 1)["entries"]) == 1
        assert not any("such an alert has ended" in sentence for sentence in said(nodes))


def test_min_age_is_not_the_reason_for_a_relapse_whose_episode_was_old_enough(tmp_path: Path) -> None:
    config = "route: {receiver: lead}\nreceivers: [{name: lead, webhook_configs: [{url: 'http://lead/'}]}]"
    with Nodes(config, 1, "lead", "receivers: {lead: {min_age: 10m}}").with_histories(tmp_path) as nodes:
        nodes.until(150)
        nodes.post(PAGE | {"instance": "b"})
        nodes.until(190)
        fire(nodes, PAGE, 400)
        nodes.until(830)
        nodes.post(PAGE)
        nodes.pass_s(15)
        nodes.silence("instance=a", for_s=600)
        nodes.pass_s(10)
        nodes.post(PAGE, ends_in_s=0, began_s=25)
        nodes.until(3000)
        assert (
            "fell between the chances of its group to notify"
            in of_notifications(nodes, "filter=instance=a")[0]
        )


def test_a_silence_that_came_soon_after_a_relapse_is_not_the_only_reason(tmp_path: Path) -> None:
    lead = "  - {matchers: [severity=page], receiver: lead, continue: true}\n"
    config = CONFIG.replace("  routes:\n", "  routes:\n" + lead)
    with Nodes(config, 1, "chat pager lead", EXTRA).with_histories(tmp_path) as nodes:
        nodes.post(PAGE | {"instance": "b"})
        fire(nodes, PAGE, 800)
        nodes.until(1000)
        nodes.post(PAGE)
        nodes.pass_s(20)
        nodes.silence("instance=a", for_s=600)
        nodes.pass_s(40)
        nodes.post(PAGE, ends_in_s=0, began_s=60)
        nodes.until(3000)
        assert of_notifications(nodes, "filter=instance=a")[0].endswith(
            "from 08:17:00Z, and the rest of its time fell between the chances of its group to notify, "
            "which come every 5m."
        )

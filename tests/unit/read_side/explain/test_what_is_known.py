"""Explain says "nobody" only where there is a record, and otherwise what is not known and why."""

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
    answer,
    fire,
    of_notifications,
    said,
)

NOT_KNOWN = "It is not known whether anybody was notified that it fired: "


@pytest.fixture
def nodes(tmp_path: Path) -> Iterator[Nodes]:
    with Nodes(CONFIG, 1, "chat pager lead").with_histories(tmp_path) as nodes:
        yield nodes


# Flapping


def test_an_alert_that_pauses_between_two_flushes_stays_open_at_its_receiver(nodes: Nodes) -> None:
    fire(nodes, PAGE, 60)
    nodes.pass_s(20)
    fire(nodes, PAGE, 600)
    nodes.pass_s(400)
    assert of_notifications(nodes) == [f"{PAGED}, and got no resolution before it fired again."]


def test_of_an_alert_that_flaps_for_hours_the_last_page_is_named_and_not_the_first(nodes: Nodes) -> None:
    for _ in range(3):
        fire(nodes, PAGE, 310)
        nodes.pass_s(290)
    fire(nodes, PAGE, 60)
    nodes.pass_s(20)
    fire(nodes, PAGE, 20)
    nodes.pass_s(400)
    last_page = nodes.get("history?event=notified&limit=2")["entries"][1]
    assert (last_page["firing"], last_page["at"][11:19]) == (1, "08:31:00")
    assert of_notifications(nodes)[0].startswith("pager/webhook[0] was notified at 08:31:00Z that it fired")


def test_a_silence_that_held_all_the_time_is_the_reason_although_no_flush_saw_the_alert_fire(
    nodes: Nodes,
) -> None:
    nodes.post(PAGE | {"instance": "other"})
    nodes.pass_s(60)
    nodes.silence("instance=a", for_s=9000)
    fire(nodes, PAGE, 100)
    nodes.pass_s(600)
    assert of_notifications(nodes, "filter=instance=a") == [
        f"{NOBODY}it was silenced by ops@example.org (node drain)."
    ]


def test_without_a_history_a_short_relapse_does_not_deny_the_first_page() -> None:
    with Nodes(CONFIG, 1, "chat pager lead") as nodes:
        fire(nodes, PAGE, 320)
        nodes.pass_s(30)
        fire(nodes, PAGE, 10)
        (sentence,) = of_notifications(nodes)
        assert sentence.startswith(f"{NOT_KNOWN}the history is switched off.")
        assert answer(nodes)["coverage"] is None


def test_of_a_relapse_that_waits_only_this_firing_is_denied(nodes: Nodes) -> None:
    fire(nodes, PAGE, 320)
    nodes.pass_s(30)
    nodes.post(PAGE)
    assert said(nodes)[0].startswith("Nobody has been notified of this firing yet: ")


def test_alerts_that_share_its_labels_do_not_push_its_notification_off_the_page(nodes: Nodes) -> None:
    fire(nodes, PAGE, 60)
    for _ in range(60):
        fire(nodes, PAGE | {"disk": "1"}, 3)
        nodes.pass_s(3)
    query = "&".join(f"filter={name}={value}" for name, value in PAGE.items())
    assert of_notifications(nodes, query) == [f"{PAGED}."]


# Holes in the record


def test_a_replaced_node_does_not_know_what_its_predecessor_has_notified(nodes: Nodes) -> None:
    nodes.post(PAGE)
    nodes.pass_s(90)
    nodes.replace(0)
    nodes.post(PAGE, began_s=91)
    begins = "the history begins only at 08:02:00Z."
    assert said(nodes)[0].startswith(f"It is not known whether pager/webhook[0] has been notified: {begins}")
    nodes.pass_s(2)
    nodes.post(PAGE, began_s=93, ends_in_s=0)
    assert of_notifications(nodes) == [NOT_KNOWN + begins]
    assert answer(nodes)["coverage"]["since"].startswith("2027-01-15T08:02:00")


def test_a_folder_with_a_log_but_without_a_history_does_not_deny_the_page(
    nodes: Nodes, tmp_path: Path
) -> None:
    """Alertmanager leaves such a folder."""
    nodes.post(PAGE)
    nodes.pass_s(90)
    nodes.nodes[0].history_folder = tmp_path
    nodes.restart(0)
    nodes.post(PAGE, began_s=91)
    nodes.pass_s(60)
    nodes.post(PAGE, began_s=151, ends_in_s=0)
    nodes.pass_s(400)
    assert [bool(notification.firing) for notification in nodes.notified] == [True, False]
    assert of_notifications(nodes) == [f"{NOT_KNOWN}the history begins only at 08:02:00Z."]


def test_a_page_just_before_a_kill_is_not_denied(nodes: Nodes) -> None:
    nodes.post(PAGE)
    nodes.pass_s(26)
    nodes.get("history")  # This writes what has happened, so that the next write is not due before the kill.
    nodes.pass_s(4.5)
    nodes.crash(0)
    nodes.start(0)
    nodes.post(PAGE, began_s=31.5, ends_in_s=0)
    nodes.pass_s(400)
    assert nodes.notified[0].firing
    (sentence,) = of_notifications(nodes)
    assert sentence.startswith(
        f"{NOT_KNOWN}the history has no record from 08:00:30Z to 08:01:00Z (the node was killed"
    )


def test_a_page_just_before_a_kill_is_not_denied_if_the_sender_names_a_new_start(nodes: Nodes) -> None:
    nodes.pass_s(400)
    nodes.post(PAGE)
    nodes.pass_s(30.5)
    nodes.crash(0)
    nodes.start(0)
    nodes.pass_s(10)
    fire(nodes, PAGE, 200)
    nodes.pass_s(600)
    assert [len(notification.firing) for notification in nodes.notified] == [1, 0]
    assert not any(sentence.startswith(NOBODY) for sentence in said(nodes))


def test_a_kill_before_the_episode_leaves_no_doubt(nodes: Nodes) -> None:
    nodes.crash(0)
    nodes.start(0)
    nodes.pass_s(30)
    fire(nodes, PAGE, 10)
    nodes.pass_s(2000)
    assert of_notifications(nodes)[0].startswith("Nobody was notified that it fired: it fired for only 10s")


def test_a_member_that_cannot_be_asked_may_have_notified(tmp_path: Path) -> None:
    with Nodes(CONFIG, 2, "chat pager lead").with_histories(tmp_path) as nodes:
        fire(nodes, PAGE, 10)
        nodes.pass_s(100)
        assert of_notifications(nodes)[0].startswith("Nobody was notified")
        nodes.crash(1)
        nodes.pass_s(60)
        reason = "No notification is recorded: it fired for only 10s, less than the group_wait of 30s."
        assert of_notifications(nodes) == [f"{NOT_KNOWN}node1 could not be asked. {reason}"]
        assert answer(nodes)["coverage"]["unasked"] == ["node1"]


def test_an_attempt_without_an_answer_is_no_notification(nodes: Nodes) -> None:
    nodes.receivers["pager"].mode = "hangs"
    nodes.post(PAGE)
    nodes.pass_s(200)
    nodes.request("POST", "/acknowledgements?filter=instance=a", {"createdBy": "ada"})
    nodes.pass_s(700)
    assert not any("was notified" in sentence for sentence in said(nodes))


# Reasons


def test_a_silence_of_an_earlier_firing_is_not_blamed(nodes: Nodes) -> None:
    silence_id = nodes.silence("instance=a", for_s=10_000)
    fire(nodes, PAGE, 100)
    nodes.expire(silence_id)
    nodes.pass_s(30)
    fire(nodes, PAGE, 60)
    assert "silenced" not in of_notifications(nodes)[0]


@pytest.mark.parametrize("later_s", [100, 4000], ids=["stored", "forgotten"])
@pytest.mark.parametrize("ended_by", ["sender", "expiry"])
def test_a_resolution_is_told_from_an_expiry(nodes: Nodes, ended_by: str, later_s: int) -> None:
    nodes.post(PAGE, ends_in_s=240)
    nodes.pass_s(200)
    if ended_by == "sender":
        nodes.post(PAGE, began_s=200, ends_in_s=0)
    nodes.pass_s(later_s)
    text = " ".join(said(nodes))
    assert answer(nodes)["endedBy"] == ended_by
    assert ("expired because nobody repeated it" in text) == (ended_by == "expiry"), text


def test_the_next_notification_has_the_reason_for_which_it_will_be_sent(nodes: Nodes) -> None:
    nodes.post(PAGE, PAGE | {"instance": "b"})
    nodes.pass_s(60)
    nodes.post(PAGE | {"instance": "b"}, ends_in_s=0)
    assert said(nodes, "filter=instance=a")[0].endswith("08:06:00Z, with the resolution of another alert.")
    nodes.pass_s(300)
    nodes.request("POST", "/acknowledgements?filter=instance=a", {"createdBy": "ada", "atMost": "1h"})
    assert said(nodes, "filter=instance=a")[1].endswith(", as its acknowledgement is over then.")


@pytest.mark.parametrize(("max_alerts", "is_cut"), [(1, True), (2, False)])
def test_a_cut_message_may_only_have_counted_the_alert(tmp_path: Path, max_alerts: int, is_cut: bool) -> None:
    config = CONFIG.replace('"http://pager/"', f'"http://pager/", max_alerts: {max_alerts}')
    with Nodes(config, 1, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.post(PAGE, PAGE | {"instance": "b"})
        nodes.pass_s(60)
        cut = (
            "was notified of its group at 08:01:00Z in a cut message, which may only have counted this alert"
        )
        assert (cut in said(nodes, "filter=instance=b")[0]) == is_cut
        nodes.post(PAGE, PAGE | {"instance": "b"}, ends_in_s=0)
        nodes.pass_s(4000)
        assert (cut in said(nodes, "filter=instance=b")[0]) == is_cut


# The configuration changes


def reload_with(nodes: Nodes, old: str, new: str) -> None:
    assert old in nodes.config
    nodes.config = nodes.config.replace(old, new)
    nodes.reload()
    nodes.pass_s(5)


def test_a_wait_is_that_of_the_route_which_took_the_alert(nodes: Nodes) -> None:
    reload_with(nodes, "group_wait: 30s", "group_wait: 5m")
    fire(nodes, PAGE, 120)
    nodes.pass_s(600)
    reload_with(nodes, "group_wait: 5m", "group_wait: 30s")
    assert of_notifications(nodes) == [f"{NOBODY}it fired for only 2m, less than the group_wait of 5m."]


def test_an_alert_that_went_to_another_receiver_is_not_explained_by_the_mended_route(nodes: Nodes) -> None:
    reload_with(nodes, "receivers:\n", "receivers:\n- {name: 'null'}\n")
    reload_with(nodes, "[severity=page], receiver: pager", "[severity=page], receiver: 'null'")
    fire(nodes, PAGE, 20)
    nodes.pass_s(600)
    reload_with(nodes, "receiver: 'null'", "receiver: pager")
    assert of_notifications(nodes) == [f"{NOBODY}when it began to fire, it went only to null."]


def test_the_error_of_a_receiver_that_the_route_has_left_since_is_still_named(nodes: Nodes) -> None:
    nodes.receivers["pager"].mode = "fails"
    fire(nodes, PAGE, 100)
    nodes.pass_s(4000)
    reload_with(nodes, "[severity=page], receiver: pager", "[severity=page], receiver: chat")
    assert of_notifications(nodes) == [
        "pager was not notified that it fired: pager/webhook[0] failed (unexpected status code 503).",
        "chat/webhook[0] was not notified that it fired: when it began to fire, it went only to pager.",
    ]


def test_a_receiver_that_had_no_integrations_then_is_the_reason(nodes: Nodes) -> None:
    whole = '{name: pager, webhook_configs: [{url: "http://pager/"}]}'
    reload_with(nodes, whole, "{name: pager}")
    fire(nodes, PAGE, 100)
    nodes.pass_s(600)
    reload_with(nodes, "{name: pager}", whole)
    assert of_notifications(nodes) == [f"{NOBODY}when it began to fire, pager had no integrations."]


def test_a_time_interval_that_was_removed_since_is_named_also_for_a_later_alert_of_the_group(
    nodes: Nodes,
) -> None:
    first, later = ({"alertname": "HostDown", "team": "day", "instance": name} for name in "ab")
    nodes.post(first)
    nodes.pass_s(100)
    fire(nodes, later, 300)
    nodes.pass_s(10)
    reload_with(nodes, "receiver: pager, mute_time_intervals: [morning]", "receiver: pager")
    assert of_notifications(nodes, "filter=instance=b") == [
        f"{NOBODY}the time interval morning muted its route."
    ]


def test_without_a_record_of_its_routes_a_wait_of_a_later_configuration_is_not_given_as_a_fact(
    nodes: Nodes, monkeypatch: pytest.MonkeyPatch
) -> None:
    fire(nodes, PAGE, 10)
    nodes.pass_s(100)
    reload_with(nodes, "group_wait: 30s", "group_wait: 20s")
    # An earlier version has written alerts without their routes.
    monkeypatch.setattr(
        "amfast.history.descriptions._detail",
        lambda line, **_: line.partition(b',"routes":')[0].decode() + "}",
    )
    assert "it fired for only 10s, less than the group_wait of 30s" in of_notifications(nodes)[0]


# Attempts and ends


def test_an_attempt_without_an_answer_is_no_proof_that_nobody_was_notified(nodes: Nodes) -> None:
    nodes.receivers["chat"].mode = "hangs"
    fire(nodes, {"alertname": "HostDown"}, 100)
    nodes.pass_s(1000)
    (sentence,) = of_notifications(nodes)
    assert sentence.startswith(f"{NOT_KNOWN}an attempt without an answer may have arrived.")
    assert nodes.get("history?event=failed")["entries"][-1]["mayHaveArrived"]


def test_a_fallback_that_has_not_answered_may_have_been_notified(tmp_path: Path) -> None:
    extra = "receivers: {pager: {fallback: chat, fallback_after: 30s}}"
    with Nodes(CONFIG, 1, "chat pager lead", extra).with_histories(tmp_path) as nodes:
        nodes.receivers["pager"].mode, nodes.receivers["chat"].mode = "fails", "hangs"
        fire(nodes, PAGE, 400)
        nodes.pass_s(1000)
        assert of_notifications(nodes)[0].startswith("pager/webhook[0] was not notified that it fired: ")


def test_a_page_is_not_denied_after_its_entry_of_the_log_has_expired_while_the_repeats_fail(
    nodes: Nodes,
) -> None:
    nodes.post(PAGE)
    nodes.pass_s(600)
    nodes.receivers["pager"].mode = "refuses"
    nodes.freeze_s(14_000)
    nodes.pass_s(1000)
    nodes.freeze_s(23_000)
    nodes.pass_s(2000)
    assert said(nodes)[0].startswith(
        "pager/webhook[0] was notified at 08:01:00Z; the next notification has not"
    )


def test_a_page_is_not_denied_when_the_message_after_a_silence_fails(nodes: Nodes) -> None:
    nodes.post(PAGE)
    nodes.pass_s(100)
    nodes.silence("instance=a", for_s=600)
    nodes.post(PAGE | {"instance": "b"})
    nodes.pass_s(600)
    nodes.receivers["pager"].mode = "fails"
    nodes.pass_s(400)
    assert said(nodes, "filter=instance=a")[0].startswith(
        "pager/webhook[0] was notified at 08:01:00Z; the next"
    )


def test_an_inhibition_rule_that_came_after_the_end_is_no_reason(nodes: Nodes) -> None:
    nodes.post({"alertname": "Outage"}, PAGE | {"instance": "other"})
    nodes.pass_s(60)
    fire(nodes, PAGE, 100)
    reload_with(nodes, "[alertname=RackDown]", "[alertname=Outage]")
    nodes.pass_s(600)
    assert "inhibited" not in of_notifications(nodes, "filter=instance=a")[0]


def test_a_silence_that_came_after_the_end_leaves_the_wait_as_the_reason(nodes: Nodes) -> None:
    nodes.post(PAGE | {"instance": "other"})
    nodes.pass_s(60)
    fire(nodes, PAGE, 100)
    nodes.pass_s(60)
    nodes.silence("instance=a", for_s=9000)
    nodes.pass_s(600)
    assert of_notifications(nodes, "filter=instance=a") == [
        f"{NOBODY}it fired for only 1m40s, and changes of its group are sent every 5m."
    ]


def test_a_last_blip_does_not_hide_that_the_pager_failed_earlier_in_the_episode(nodes: Nodes) -> None:
    nodes.receivers["pager"].mode = "fails"
    fire(nodes, PAGE, 2400)
    nodes.pass_s(100)
    fire(nodes, PAGE, 15)
    nodes.pass_s(9000)
    assert "failed (unexpected status code 503)" in of_notifications(nodes)[0]


def test_an_alert_that_has_come_back_with_its_old_start_does_not_seem_to_be_notified_late(
    nodes: Nodes,
) -> None:
    nodes.post(PAGE, ends_in_s=100)
    nodes.pass_s(1000)
    nodes.post(PAGE, began_s=1000, ends_in_s=100)
    nodes.pass_s(9000)
    assert "It arrived, or came back, only at 08:17:10Z." in said(nodes)


def test_a_page_does_not_hide_that_the_pager_failed_earlier_in_the_episode(nodes: Nodes) -> None:
    nodes.receivers["pager"].mode = "fails"
    fire(nodes, PAGE, 2400)
    nodes.pass_s(100)
    nodes.post(PAGE, ends_in_s=1000)
    nodes.receivers["pager"].mode = "well"
    nodes.pass_s(9000)
    assert ", an attempt failed (unexpected status code 503)." in " ".join(said(nodes))


def test_a_late_page_names_the_failure_that_held_it_up(nodes: Nodes) -> None:
    nodes.receivers["pager"].mode = "fails"
    nodes.post(PAGE, ends_in_s=3000)
    nodes.pass_s(2400)
    nodes.receivers["pager"].mode = "well"
    nodes.pass_s(9000)
    assert (
        "Before the alert reached pager/webhook[0], an attempt failed (unexpected status code 503)."
        in said(nodes)
    )


def test_a_page_is_not_denied_when_a_muted_alert_comes_back_with_the_same_start(nodes: Nodes) -> None:
    nodes.post(PAGE, ends_in_s=200)
    nodes.pass_s(100)
    nodes.silence("instance=a", for_s=9000)
    nodes.pass_s(1100)
    nodes.post(PAGE, began_s=1200, ends_in_s=600)
    nodes.pass_s(9000)
    (sentence,) = of_notifications(nodes)
    assert sentence.startswith(PAGED)


def test_a_page_from_before_both_nodes_were_replaced_is_still_named_when_the_alert_is_over(
    tmp_path: Path,
) -> None:
    with Nodes(CONFIG, 2, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.post(PAGE)
        for index in range(2):
            nodes.pass_s(1200)
            nodes.nodes[index].history_folder = tmp_path / f"new-{index}"
            nodes.nodes[index].history_folder.mkdir()
            nodes.replace(index)
        nodes.pass_s(600)
        nodes.post(PAGE, ends_in_s=0, began_s=nodes.now_s - 30)
        nodes.pass_s(600)
        nodes.freeze_s(6500)
        nodes.pass_s(1900)
        assert of_notifications(nodes) == [f"{PAGED}."]


def test_a_short_failure_does_not_hide_the_silence_that_followed_it(nodes: Nodes) -> None:
    nodes.receivers["pager"].mode = "fails"
    nodes.silence("instance=a", from_s=40, for_s=9000)
    fire(nodes, PAGE, 3000)
    nodes.pass_s(600)
    assert "failed (unexpected status code 503), and it was silenced by ops" in of_notifications(nodes)[0]


def test_a_short_silence_does_not_hide_that_an_alert_was_too_young_to_escalate(tmp_path: Path) -> None:
    config = CONFIG.replace("receiver: lead, mute_time_intervals: [morning]", "receiver: lead")
    with Nodes(config, 1, "chat pager lead", EXTRA).with_histories(tmp_path) as nodes:
        nodes.silence("team=slow", for_s=60)
        fire(nodes, SLOW, 600)
        nodes.pass_s(600)
        assert "less than the min_age of 15m, and it was silenced by ops" in of_notifications(nodes)[0]


def test_a_node_that_was_away_when_an_alert_was_resolved_names_the_time_that_the_others_saw(
    tmp_path: Path,
) -> None:
    with Nodes(CONFIG, 3, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.post(PAGE)
        nodes.until(400)
        nodes.crash(1)
        nodes.until(420)
        for node in (0, 2):
            nodes.post(PAGE, ends_in_s=0, began_s=390, only=node)
        nodes.until(1900)
        nodes.start(1)
        nodes.until(2000)
        (alert,) = nodes.get("explain?filter=alertname=HostDown", 1)["alerts"]
        assert "08:07:00" in alert["sentences"][1]


def test_without_a_history_a_page_that_got_no_answer_is_not_denied() -> None:
    with Nodes(CONFIG, 1, "chat pager lead") as nodes:
        nodes.receivers["pager"].mode = "hangs"
        fire(nodes, PAGE, 400)
        nodes.pass_s(560)
        assert (
            "It is not known whether anybody was notified that it fired: the history is switched off."
            in said(nodes)
        )

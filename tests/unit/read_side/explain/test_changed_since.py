"""Explain goes by what really happened when a silence, a message or an end differs from what was first recorded."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.nodes import Nodes
from tests.unit.read_side.explain.questions import CONFIG, OTHER, PAGE, THIRD, fire, text


@pytest.fixture
def nodes(tmp_path: Path) -> Iterator[Nodes]:
    with Nodes(CONFIG, 1, "chat pager lead").with_histories(tmp_path) as nodes:
        yield nodes


@pytest.mark.parametrize("end", ["08:30:00Z", "14:00:00Z"])
def test_a_silence_has_the_end_that_it_was_given_last(nodes: Nodes, end: str) -> None:
    silence_id = nodes.silence("instance=a", for_s=3600)
    nodes.post(PAGE)
    nodes.pass_s(600)
    nodes.request("POST", "/silences", nodes.get(f"silence/{silence_id}") | {"endsAt": f"2027-01-15T{end}"})
    nodes.pass_s(1500)
    nodes.freeze_s(19_600)
    nodes.pass_s(1900)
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


def test_a_resolution_that_comes_after_the_expiry_is_named(nodes: Nodes) -> None:
    nodes.post(PAGE, ends_in_s=240)
    nodes.pass_s(400)
    nodes.post(PAGE, ends_in_s=-100, began_s=400)
    nodes.pass_s(5)
    assert "Its sender has resolved it since." in text(nodes)
    assert "the problem may" not in text(nodes)
    assert "Expired at 08:04:30Z" in text(nodes)


def test_a_message_of_changes_is_not_promised_for_a_relapse_that_is_no_news(tmp_path: Path) -> None:
    alert = {"alertname": "HostDown", "instance": "a"}
    extra = "receivers: {chat: {only_changes: true}}"
    with Nodes(CONFIG, 1, "chat pager lead", extra).with_histories(tmp_path) as nodes:
        nodes.post(alert | {"instance": "b"})
        fire(nodes, alert, 600)
        nodes.pass_s(200)
        nodes.post(alert)
        nodes.post(alert | {"instance": "c"})
        assert "lists only what has changed in its group." in text(nodes)


def test_a_peer_does_not_record_a_resolution_that_a_message_has_left_out(tmp_path: Path) -> None:
    with Nodes(CONFIG, 2, "chat pager lead").with_histories(tmp_path) as nodes:
        relapse_within_an_outage(nodes)
        last = nodes.notified[-1]
        nodes.crash(last.node)
        nodes.pass_s(60)
        (entry,) = nodes.get("history?event=notified&limit=1", 1 - last.node)["entries"]
        assert entry["resolved"] == len(last.resolved) == 0


def test_a_silence_that_came_an_hour_later_is_not_the_reason_of_a_missed_relapse(nodes: Nodes) -> None:
    alert = {"alertname": "HostDown", "instance": "a"}
    nodes.post(alert | {"instance": "b"}, ends_in_s=9000)
    fire(nodes, alert, 600)
    nodes.pass_s(200)
    nodes.silence("instance=a", from_s=3600, for_s=3600)
    fire(nodes, alert, 4200)
    nodes.pass_s(4000)
    nodes.freeze_s(34_000)
    nodes.pass_s(2000)
    assert "of its last firing: without send_resolved" in text(nodes)
    assert "besides, it was silenced by ops@example.org (node drain) from 09:13:5" in text(nodes)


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


def test_the_oldest_page_that_explain_has_read_is_not_passed_off_as_the_first(
    nodes: Nodes, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("amfast.read_side.explain.evidence._SHARED_SIZE", 3)
    monkeypatch.setattr("amfast.read_side.explain.evidence._OWN_SIZE", 3)
    fire(nodes, PAGE, 50_000)
    nodes.pass_s(4000)
    assert "Earlier notifications may be missing here: the history has more entries" in text(nodes)


def test_an_expiry_is_named_after_the_alert_has_come_back(nodes: Nodes) -> None:
    nodes.post(PAGE, ends_in_s=240)
    nodes.pass_s(1800)
    nodes.post(PAGE, began_s=1800)
    nodes.pass_s(100)
    assert "It had expired at 08:04:30Z because nobody repeated it" in text(nodes)
    nodes.post(PAGE, ends_in_s=0, began_s=1900)
    nodes.pass_s(4000)
    assert text(nodes).count("It had expired at 08:04:30Z") == 1


def test_an_earlier_firing_that_arrived_late_has_the_start_that_its_sender_gave(nodes: Nodes) -> None:
    nodes.post({"alertname": "RackDown"}, ends_in_s=100)
    nodes.post(PAGE, began_s=3600, ends_in_s=90)
    nodes.pass_s(150)
    fire(nodes, PAGE, 10)
    nodes.pass_s(4000)
    assert "It had fired before, from 07:00:30Z on, and was inhibited" in text(nodes)


def test_a_short_silence_within_a_long_one_of_the_same_words_does_not_end_the_mute(nodes: Nodes) -> None:
    nodes.silence("instance=a", for_s=3600)
    nodes.pass_s(60)
    nodes.silence("alertname=HostDown", for_s=600)
    fire(nodes, PAGE, 1800)
    nodes.pass_s(4000)
    assert "it was silenced by ops@example.org (node drain)." in text(nodes)


def test_a_resolution_is_still_named_after_a_later_message_of_its_group(nodes: Nodes) -> None:
    nodes.post(OTHER)
    fire(nodes, PAGE, 100)
    nodes.pass_s(300)
    nodes.post(THIRD)
    nodes.pass_s(300)
    assert "Resolved by its sender at 08:02:10Z; pager/webhook[0] was notified at 08:06:00Z." in text(nodes)


def test_a_receiver_that_was_replaced_before_its_resolution_is_said_to_lack_it(nodes: Nodes) -> None:
    nodes.post(PAGE)
    nodes.pass_s(100)
    nodes.post(PAGE, ends_in_s=0, began_s=100)
    nodes.config = CONFIG.replace("receiver: pager", "receiver: duty").replace("name: pager", "name: duty")
    nodes.config = nodes.config.replace("http://pager/", "http://lead/")
    nodes.reload()
    nodes.pass_s(4000)
    assert "No resolution to pager/webhook[0] is recorded." in text(nodes)


def test_the_answer_says_so_if_it_has_not_looked_at_all_blips_since_a_page(nodes: Nodes) -> None:
    for fires_s in (100, *[5] * 22):
        nodes.post(PAGE)
        nodes.pass_s(fires_s)
        nodes.post(PAGE, ends_in_s=0, began_s=fires_s)
        nodes.pass_s(700)
    assert "only the latest were looked at" in text(nodes)


def test_an_alert_that_ends_in_a_wait_which_a_reload_has_begun_anew_has_that_reason(nodes: Nodes) -> None:
    nodes.pass_s(400)
    nodes.post(PAGE)
    nodes.pass_s(17)
    nodes.config = CONFIG.replace("group_wait: 30s", "group_wait: 30s\n  repeat_interval: 20m")
    nodes.reload()
    nodes.pass_s(17)
    nodes.post(PAGE, ends_in_s=0, began_s=35)
    nodes.pass_s(600)
    assert not nodes.notified
    assert "it ended while its group waited for the group_wait of 30s." in text(nodes)

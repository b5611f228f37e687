"""Explain tells the whole story of a firing, and puts each page to the firing that it belongs to."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.nodes import Nodes
from tests.unit.read_side.explain.questions import CONFIG, EXTRA, PAGE, fire, said, text


@pytest.fixture
def nodes(tmp_path: Path) -> Iterator[Nodes]:
    with Nodes(CONFIG, 1, "chat pager lead").with_histories(tmp_path) as nodes:
        yield nodes


def test_the_page_of_an_episode_whose_resolution_has_failed_is_not_that_of_the_next(nodes: Nodes) -> None:
    nodes.post(PAGE)
    nodes.pass_s(600)
    nodes.receivers["pager"].mode = "fails"
    nodes.post(PAGE, began_s=600, ends_in_s=0)
    nodes.pass_s(3600)
    nodes.post(PAGE)
    nodes.pass_s(900)
    assert "at 08:01:00Z of an earlier firing; that of this firing has not arrived yet: it fails" in text(
        nodes
    )
    nodes.post(PAGE, began_s=900, ends_in_s=0)
    nodes.pass_s(600)
    assert "Nobody was notified that it fired: pager/webhook[0] failed" in text(nodes)


def test_a_silence_that_has_just_ended_is_named_beside_the_wait_for_the_flush(nodes: Nodes) -> None:
    nodes.silence("instance=a", for_s=7300)
    nodes.post(PAGE)
    nodes.pass_s(7200)
    assert "While it has fired" not in text(nodes)
    nodes.pass_s(200)
    assert "While it has fired, it was silenced by ops@example.org (node drain) from 08:00:30Z" in text(nodes)


def test_a_failure_that_has_passed_is_named_for_an_alert_that_was_silenced_since(nodes: Nodes) -> None:
    nodes.receivers["pager"].mode = "fails"
    nodes.post(PAGE)
    nodes.pass_s(900)
    assert "While it has fired" not in text(nodes)
    nodes.silence("instance=a", for_s=3600)
    nodes.pass_s(300)
    nodes.receivers["pager"].mode = "well"
    nodes.post(PAGE | {"instance": "b"})
    nodes.pass_s(300)
    assert "While it has fired, pager/webhook[0] failed (unexpected status code 503)." in text(nodes)


def test_a_page_is_still_named_when_a_reload_has_routed_the_alert_elsewhere(nodes: Nodes) -> None:
    nodes.post(PAGE)
    nodes.pass_s(600)
    nodes.config = CONFIG.replace("[severity=page], receiver: pager", "[severity=page], receiver: chat")
    nodes.reload()
    nodes.pass_s(5)
    assert "Under an earlier configuration, pager/webhook[0] was notified at 08:01:00Z." in text(nodes)


def test_an_alert_that_only_the_hanging_attempt_of_a_peer_has_is_not_denied(tmp_path: Path) -> None:
    with Nodes(CONFIG, 2, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.receivers["pager"].mode = "hangs"
        nodes.post(PAGE | {"instance": "b"})
        nodes.pass_s(35)
        nodes.post(PAGE)
        nodes.pass_s(30)
        assert "It is not known whether pager/webhook[0] has been notified" in text(nodes)


def test_a_page_is_known_of_an_alert_that_was_resolved_before_the_next_scan(nodes: Nodes) -> None:
    nodes.pass_s(600.1)
    for number in range(3):  # The scan of each second cannot come between both reports of all.
        alert = PAGE | {"alertname": f"Job{number}"}
        nodes.post(alert, began_s=120)
        nodes.pass_s(0.2)
        nodes.post(alert, began_s=120.2, ends_in_s=0)
    nodes.pass_s(3600)
    for number in range(3):
        assert "that it fired." in " ".join(said(nodes, f"filter=alertname=Job{number}"))
    assert nodes.get("history/counts?steps=1")["fired"] == [3]


def test_a_page_that_lacked_a_route_is_not_put_down_to_a_short_silence_alone(nodes: Nodes) -> None:
    nodes.config = CONFIG.replace("[severity=page], receiver: pager", "[severity=pgae], receiver: pager")
    nodes.reload()
    nodes.silence("instance=a", for_s=300)
    nodes.post(PAGE)
    nodes.pass_s(7200)
    nodes.config = CONFIG
    nodes.reload()
    nodes.pass_s(60)
    assert (
        "The alert reached pager/webhook[0] at 10:00:30Z only after a change of the configuration: "
        "when the alert began, no route led it to that receiver. "
        "Before the alert reached pager/webhook[0] at 10:00:30Z, it was silenced by ops@example.org"
    ) in text(nodes)


def test_a_late_page_is_put_down_to_a_receiver_that_had_no_integrations(nodes: Nodes) -> None:
    nodes.config = CONFIG.replace(', webhook_configs: [{url: "http://pager/"}]', "")
    nodes.reload()
    nodes.post(PAGE)
    nodes.pass_s(7200)
    nodes.config = CONFIG
    nodes.reload()
    nodes.pass_s(600)
    nodes.post(PAGE, began_s=7800, ends_in_s=0)
    nodes.pass_s(3600)
    assert (
        "The alert reached pager/webhook[0] only after a change of the configuration: "
        "when the alert began, that receiver had no integrations."
    ) in text(nodes)


def test_a_resolution_that_a_reload_has_dropped_is_missed_afterwards(nodes: Nodes) -> None:
    nodes.post(PAGE)
    nodes.pass_s(400)
    nodes.post(PAGE, began_s=400, ends_in_s=0)
    nodes.config = CONFIG.replace("[severity=page]", "['severity=~page|critical']")
    nodes.config = nodes.config.replace("http://pager/", "http://lead/")
    nodes.reload()
    nodes.pass_s(3600)
    assert len(nodes.notified) == 1
    assert "No resolution to pager/webhook[0] is recorded." in text(nodes)


@pytest.mark.parametrize("is_inhibited", [False, True])
def test_the_last_repeat_of_a_slower_prometheus_is_no_firing_of_its_own(
    nodes: Nodes, is_inhibited: bool
) -> None:
    alert = {"alertname": "HostDown", "instance": "a"}
    nodes.post(alert, *[{"alertname": "RackDown"}] * is_inhibited)
    nodes.pass_s(130)
    nodes.post(alert, began_s=130, ends_in_s=0)
    nodes.pass_s(12)
    nodes.post(alert, began_s=120)
    nodes.pass_s(10)
    nodes.post(alert, began_s=130, ends_in_s=0)
    nodes.pass_s(3600)
    expected = "it was inhibited by RackDown." if is_inhibited else "was notified at 08:01:00Z that it fired."
    assert "It last fired from 08:00:30Z to 08:03:02Z" in text(nodes)
    assert expected in text(nodes)


@pytest.fixture
def escalating(tmp_path: Path) -> Iterator[Nodes]:
    routes = "receiver: pager, continue: true}\n  - {matchers: [severity=page], receiver: lead}"
    config = CONFIG.replace("receiver: pager}", routes)
    with Nodes(config, 1, "chat pager lead", EXTRA).with_histories(tmp_path) as nodes:
        nodes.post(PAGE)
        nodes.pass_s(360)
        yield nodes


def test_a_silence_between_two_flushes_is_named_if_it_has_prevented_an_escalation(escalating: Nodes) -> None:
    escalating.silence("instance=a", for_s=240)
    escalating.pass_s(720)
    escalating.post(PAGE, began_s=1080, ends_in_s=0)
    escalating.pass_s(3600)
    assert "until 08:10:30Z, and its escalation was not due yet" in text(escalating)


def test_an_acknowledgement_is_named_although_every_flush_has_found_an_inhibition_first(
    escalating: Nodes,
) -> None:
    escalating.request("POST", "/acknowledgements?filter=instance=a", {"createdBy": "ada"})
    escalating.post({"alertname": "RackDown"})
    escalating.pass_s(840)
    escalating.post(PAGE, began_s=1200, ends_in_s=0)
    escalating.pass_s(3600)
    assert "acknowledged by ada" in text(escalating)


def test_the_group_interval_is_not_blamed_for_a_first_flush_that_a_reload_has_put_off(nodes: Nodes) -> None:
    nodes.pass_s(400)  # Nearer to the beginning of the history, it might have been notified before that.
    nodes.post(PAGE)
    nodes.pass_s(10)
    nodes.config = CONFIG.replace("group_wait: 30s", "group_wait: 5m")
    nodes.reload()
    nodes.pass_s(50)
    nodes.post(PAGE, began_s=60, ends_in_s=0)
    nodes.pass_s(3600)
    assert "it fired for only 1m, less than the group_wait of 5m." in text(nodes)


def test_the_page_of_an_alert_whose_start_lay_ahead_is_not_put_to_an_earlier_firing(nodes: Nodes) -> None:
    for _ in range(3):
        nodes.post(PAGE, began_s=-300, ends_in_s=300)  # That is how a report with only an end is taken.
        nodes.pass_s(200)
    assert "pager/webhook[0] was notified at 08:01:00Z; this repeats" in text(nodes)


def test_an_inhibition_begins_with_the_reload_that_has_added_its_rule(tmp_path: Path) -> None:
    without_rule = CONFIG.replace("alertname=RackDown", "alertname=Other")
    with Nodes(without_rule, 1, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.receivers["pager"].mode = "fails"
        nodes.post(PAGE, {"alertname": "RackDown"})
        nodes.pass_s(1800)
        nodes.config = CONFIG
        nodes.reload()
        nodes.pass_s(900)
        nodes.post(PAGE, began_s=2700, ends_in_s=0)
        nodes.pass_s(3000)
        assert "inhibited by RackDown from 08:30:30Z" in text(nodes)


def test_a_late_resolution_is_not_denied_once_the_node_has_dropped_the_alert(nodes: Nodes) -> None:
    nodes.post(PAGE, ends_in_s=240)
    nodes.pass_s(420)
    nodes.post(PAGE, began_s=420, ends_in_s=-200)
    assert "Its sender has resolved it since." in text(nodes)
    nodes.pass_s(4000)
    assert "so the problem may go on. The history would not show a later one." in text(nodes)


@pytest.mark.parametrize(("extra", "lasts_s"), [("", 1700), ("receivers: {pager: {min_age: 15m}}", 1500)])
def test_a_time_interval_that_has_ended_too_late_for_a_notification_is_the_reason(
    tmp_path: Path, extra: str, lasts_s: int
) -> None:
    config = CONFIG.replace("group_interval: 5m", "group_interval: 30m")
    alert = {"alertname": "HostDown", "instance": "a", "team": "day"}
    with Nodes(config, 1, "chat pager lead", extra).with_histories(tmp_path) as nodes:
        nodes.post(alert)
        nodes.pass_s(lasts_s)
        nodes.post(alert, began_s=lasts_s, ends_in_s=0)
        nodes.pass_s(4000)
        assert "that it fired: the time interval morning muted its route." in text(nodes)


@pytest.mark.parametrize("kind", ["inhibited", "silenced", "muted"])
def test_a_mute_after_the_end_of_a_blip_is_neither_named_nor_counted(nodes: Nodes, kind: str) -> None:
    alert = {"alertname": "HostDown", "instance": "a", "team": "day"}
    nodes.until(2680 if kind == "muted" else 1000)
    fire(nodes, alert, 10)
    nodes.pass_s(5)
    if kind == "inhibited":
        nodes.post({"alertname": "RackDown"})
    elif kind == "silenced":
        nodes.silence("instance=a", for_s=3600)
    nodes.pass_s(60)
    reason, end = said(nodes, "filter=instance=a")
    assert reason.endswith("it fired for only 10s, less than the group_wait of 30s.")
    assert end.startswith("Resolved by its sender")
    assert [entry["over"] for entry in nodes.get(f"history?event={kind}")["entries"]] == [True]
    assert nodes.get("history/counts?steps=1")["muted"] == [0]


def test_an_attempt_without_an_answer_in_an_earlier_episode_is_no_notification(nodes: Nodes) -> None:
    nodes.receivers["pager"].mode = "hangs"
    fire(nodes, PAGE, 400)
    nodes.pass_s(900)
    nodes.silence("instance=a", for_s=1200)
    nodes.post(PAGE)
    nodes.pass_s(500)
    assert "(node drain). pager/webhook[0] is notified at 08:42:40Z, if the alert fires then." in text(nodes)

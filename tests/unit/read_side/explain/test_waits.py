"""Explain names a wait as a reason only if it has held the alert back."""

from pathlib import Path

import pytest

from tests.support.nodes import Nodes
from tests.unit.read_side.explain.questions import CONFIG, EXTRA, OTHER, PAGE, SLOW, fire, text


def test_a_silence_that_was_over_before_the_alert_is_not_passed_off_as_the_whole_reason(nodes: Nodes) -> None:
    nodes.silence("instance=a", for_s=60)
    fire(nodes, PAGE, 280)
    nodes.pass_s(4000)
    assert (
        "it was silenced by ops@example.org (node drain) until 08:01:30Z, and the rest of its time"
        in text(nodes)
    )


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
def test_the_reason_has_the_wait_that_held_after_a_reload_within_the_firing(nodes: Nodes, wait: str) -> None:
    nodes.post(PAGE)
    nodes.pass_s(5)
    nodes.config = CONFIG.replace("group_wait: 30s", f"group_wait: {wait}")
    nodes.reload()
    fire(nodes, PAGE, 5)
    nodes.pass_s(4000)
    assert f"less than the group_wait of {wait}." in text(nodes)


@pytest.mark.parametrize("mode", ["hangs", "fails"])
def test_a_failure_of_the_service_is_no_wait_in_line(nodes: Nodes, mode: str) -> None:
    nodes.receivers["pager"].mode = mode
    nodes.post(PAGE)
    nodes.pass_s(700)
    nodes.receivers["pager"].mode = "well"
    nodes.pass_s(700)
    assert "an attempt failed" in text(nodes)
    assert "in line" not in text(nodes)


def test_an_inhibition_that_another_group_has_found_does_not_hide_the_group_interval(tmp_path: Path) -> None:
    routes = "  - {matchers: [severity=page], receiver: lead, group_by: [instance], continue: true}\n"
    config = CONFIG.replace("  routes:\n", f"  routes:\n{routes}")
    with Nodes(config, 1, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.post(OTHER)
        nodes.pass_s(45)
        nodes.post({"alertname": "RackDown"}, ends_in_s=40)
        fire(nodes, PAGE, 240)
        nodes.pass_s(3000)
        assert "changes of its group are sent every 5m, and it was inhibited by RackDown" in text(nodes)


def test_a_time_interval_does_not_hide_that_an_escalation_was_never_due(tmp_path: Path) -> None:
    with Nodes(CONFIG, 1, "chat pager lead", EXTRA).with_histories(tmp_path) as nodes:
        nodes.pass_s(780)
        fire(nodes, SLOW | {"instance": "a"}, 600)
        nodes.pass_s(4000)
        assert "less than the min_age of 15m, and the time interval morning muted its route." in text(nodes)


def test_a_forecast_that_stops_says_how_far_it_has_looked(nodes: Nodes) -> None:
    nodes.silence("instance=a", for_s=7 * 86_400)
    nodes.post(PAGE, OTHER, ends_in_s=10**6)
    nodes.pass_s(1200)
    assert "; the node has not looked further." in text(nodes)


def test_the_time_of_a_fallback_is_no_wait_in_line(tmp_path: Path) -> None:
    extra = "receivers: {pager: {fallback: lead, fallback_after: 2m}}"
    with Nodes(CONFIG, 1, "chat pager lead", extra).with_histories(tmp_path) as nodes:
        nodes.receivers["pager"].mode = "fails"
        fire(nodes, PAGE, 50)
        nodes.pass_s(40)
        fire(nodes, PAGE, 400)
        nodes.pass_s(900)
        assert "lead/webhook[0] was notified" in text(nodes)
        assert "in line" not in text(nodes)


def test_no_time_is_promised_for_the_return_of_an_alert_that_would_be_no_news(nodes: Nodes) -> None:
    chat = {"alertname": "HostDown", "instance": "a"}
    nodes.post(chat | {"instance": "b"})
    fire(nodes, chat, 1760)
    nodes.pass_s(100)
    nodes.loop.at(nodes.loop.now_us, nodes.nodes[0].process.spawn, nodes.nodes[0].app.store.collect_garbage())
    nodes.pass_s(1)
    assert "One may reach chat/webhook[0] only with the next change or repeat of its group" in text(nodes)
    assert "One would be sent" not in text(nodes)
    nodes.post(chat)
    nodes.pass_s(900)
    assert len(nodes.notified) == 1


def test_the_next_flush_is_promised_for_the_return_of_an_alert_whose_episode_has_ended(nodes: Nodes) -> None:
    chat = {"alertname": "HostDown", "instance": "a"}
    nodes.post(chat | {"instance": "b"})
    fire(nodes, chat, 100)
    nodes.pass_s(3600)
    assert "One would be sent to chat at" in text(nodes)
    nodes.post(chat)
    nodes.pass_s(300)
    assert len(nodes.notified) == 2


def test_a_short_new_episode_without_resolutions_is_put_down_to_the_group_interval(nodes: Nodes) -> None:
    chat = {"alertname": "HostDown", "instance": "a"}
    nodes.post(chat | {"instance": "b"})
    fire(nodes, chat, 100)
    nodes.pass_s(1200)
    fire(nodes, chat, 100)
    nodes.pass_s(600)
    assert "changes of its group are sent every 5m" in text(nodes)
    assert "still took the alert for notified" not in text(nodes)


@pytest.mark.usefixtures("without_sharing")
def test_a_page_after_the_peer_wait_is_blamed_neither_on_the_service_nor_on_its_line(tmp_path: Path) -> None:
    config = "route: {receiver: page}\nreceivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}]"
    with Nodes(config, 3).with_histories(tmp_path) as nodes:
        last = max(nodes.nodes, key=lambda node: node.app._peer.position())
        nodes.post(PAGE, ends_in_s=40, only=last.index)
        nodes.pass_s(4000)
        assert "that it fired. It had ended by then." in text(nodes)
        assert "Before the alert reached page/webhook[0]" not in text(nodes)


def test_an_alert_that_goes_to_nobody_is_said_to_have_expired(tmp_path: Path) -> None:
    with Nodes("route: {receiver: nobody}\nreceivers: [{name: nobody}]").with_histories(tmp_path) as nodes:
        nodes.post(PAGE, ends_in_s=40)
        nodes.pass_s(60)
        assert text(nodes).startswith("Expired at 08:01:10Z. It goes to nobody")


@pytest.mark.parametrize("has_other", [False, True])
def test_a_short_relapse_without_resolutions_is_not_put_down_to_the_group_interval_alone(
    nodes: Nodes, has_other: bool
) -> None:
    alert = {"alertname": "HostDown", "instance": "a"}
    if has_other:
        nodes.post(alert | {"instance": "b"})
    fire(nodes, alert, 60)
    nodes.pass_s(180)
    fire(nodes, alert, 200)
    nodes.pass_s(5000)
    assert "without send_resolved, the node still took the alert for notified." in text(nodes)

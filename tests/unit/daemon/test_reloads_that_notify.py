"""What a new configuration makes due is sent at the reload or the restart. Alertmanager 0.33.1 does that too."""

import pytest

from tests.support.nodes import Nodes

CONFIG = """
route:
  receiver: page
  group_by: [alertname]
  group_wait: 1s
  routes: [{matchers: [team=db], mute_time_intervals: [day]}]
receivers:
- {name: page, webhook_configs: [{url: 'http://page/'}]}
- {name: other, webhook_configs: [{url: 'http://page/other'}]}
time_intervals: [{name: day, time_intervals: [{times: [{start_time: '00:00', end_time: '24:00'}]}]}]
inhibit_rules: [{source_matchers: [alertname=Switch], target_matchers: [alertname=Host]}]
"""
ALERTS = {"alertname": "Switch"}, {"alertname": "Host"}, {"alertname": "Backup", "team": "db"}
each_change = pytest.mark.parametrize(
    ("old", "new", "alertname"),
    [
        ("alertname=Host", "alertname=Other", "Host"),
        ("24:00", "00:01", "Backup"),
        (", mute_time_intervals: [day]", "", "Backup"),
        ("page/'}", "page/'}, {url: 'http://page/second'}", "Switch"),
        ("receiver: page", "receiver: other", "Switch"),
    ],
    ids=[
        "a rule goes",
        "an interval shrinks",
        "a route loses its interval",
        "an integration comes",
        "another receiver",
    ],
)


@pytest.mark.parametrize("size", [1, 3])
@each_change
def test_what_a_reload_makes_due_does_not_wait_for_group_interval(old, new, alertname, size):
    with Nodes(CONFIG, size) as nodes:
        nodes.post(*ALERTS)
        nodes.pass_s(50)
        assert len(nodes.notified) == 1
        nodes.config = CONFIG.replace(old, new)
        nodes.reload()
        for wait_s in (2, 50):
            nodes.pass_s(wait_s)
            (sent,) = nodes.notified[1:]
            assert alertname in sent.group


@pytest.mark.parametrize("size", [1, 3])
def test_a_corrected_destination_is_notified_at_the_reload(size):
    with Nodes(CONFIG, size, "page right") as nodes:
        nodes.post({"alertname": "Switch"})
        nodes.pass_s(50)
        nodes.config = CONFIG.replace("http://page/'", "http://right/'")
        nodes.reload()
        for wait_s in (2, 600):
            nodes.pass_s(wait_s)
            assert len(nodes.notified) == 2


@pytest.mark.parametrize("size", [1, 3])
@pytest.mark.parametrize(
    ("changed", "flushes_s"),
    [("nothing", (301, 601)), ("config", (100, 400)), ("extra", (100, 400)), ("template", (100, 400))],
)
def test_a_reload_that_changes_any_file_flushes_and_begins_the_interval_anew(
    changed, flushes_s, size, tmp_path
):
    template = tmp_path / "texts.tmpl"
    template.write_text('{{ define "title" }}old{{ end }}')
    with Nodes(f"{CONFIG}templates: [{template}]\n", size) as nodes:
        began_s = nodes.now_s
        nodes.post({"alertname": "Switch"})
        nodes.pass_s(50)
        nodes.post({"alertname": "Switch", "port": "2"})
        nodes.until(began_s + 100)
        if changed == "template":
            template.write_text('{{ define "title" }}new{{ end }}')
        elif changed != "nothing":
            setattr(nodes, changed, getattr(nodes, changed) + "# A comment.")
        nodes.reload()
        nodes.until(began_s + flushes_s[0] + 2)
        assert len(nodes.notified) == 2
        nodes.post({"alertname": "Switch", "port": "3"})
        nodes.until(began_s + flushes_s[1] - 2)
        assert len(nodes.notified) == 2
        for wait_s in (4, 600):
            nodes.pass_s(wait_s)
            assert len(nodes.notified) == 3


def test_a_reload_with_other_files_neither_shortens_nor_prolongs_group_wait():
    with Nodes(CONFIG.replace("group_wait: 1s", "group_wait: 30s"), 1) as nodes:
        nodes.post({"alertname": "Switch"})
        nodes.pass_s(20)
        nodes.config += "# A comment."
        nodes.reload()
        nodes.pass_s(9)
        assert not nodes.notified
        nodes.pass_s(2)
        assert len(nodes.notified) == 1


def test_a_group_that_has_not_been_flushed_since_a_restart_is_flushed_at_the_reload_too():
    with Nodes(CONFIG, 1) as nodes:
        alerts = {"alertname": "Switch"}, {"alertname": "Host"}
        nodes.post(*alerts)
        nodes.pass_s(10)
        nodes.loop.at(nodes.loop.now_us, nodes.nodes[0].stop, lambda: None)
        nodes.pass_s(3)
        nodes.start(0)
        nodes.post(*alerts)
        nodes.pass_s(30)
        assert len(nodes.notified) == 1
        nodes.config = CONFIG.replace("alertname=Host", "alertname=Other")
        nodes.reload()
        nodes.pass_s(2)
        assert "Host" in nodes.notified[-1].group


@pytest.mark.parametrize("order", [[0], [0, 1, 2], [2, 1, 0]], ids=str)
@each_change
def test_what_a_restart_with_other_files_makes_due_is_sent_once_and_soon(old, new, alertname, order):
    with Nodes(CONFIG, len(order)) as nodes:
        nodes.post(*ALERTS)
        nodes.pass_s(50)
        nodes.config = CONFIG.replace(old, new)
        for index in order:
            nodes.restart(index)
            nodes.pass_s(20)
        for wait_s in (0, 600):
            nodes.pass_s(wait_s)
            (sent,) = nodes.notified[1:]
            assert alertname in sent.group


@pytest.mark.parametrize("is_reloaded_before", [False, True])
def test_a_restart_with_the_same_files_brings_no_notification_forward(is_reloaded_before):
    with Nodes(CONFIG, 1) as nodes:
        if is_reloaded_before:
            nodes.config += "# A comment."
            nodes.reload()
        nodes.post({"alertname": "Switch"})
        nodes.pass_s(10)
        nodes.post({"alertname": "Switch", "port": "2"})
        nodes.restart(0)
        nodes.pass_s(280)
        assert len(nodes.notified) == 1
        nodes.pass_s(20)
        assert len(nodes.notified) == 2


@pytest.mark.parametrize("order", [[0], [0, 1, 2], [2, 1, 0]], ids=str)
def test_the_first_alert_that_joins_a_group_after_a_short_restart_waits_only_for_group_wait(order):
    with Nodes(CONFIG, len(order)) as nodes:
        nodes.post({"alertname": "Switch"})
        nodes.pass_s(50)
        for index in order:
            nodes.restart(index)
            nodes.pass_s(20)
        nodes.post({"alertname": "Switch"}, {"alertname": "Switch", "port": "2"})
        for wait_s in (2, 50):
            nodes.pass_s(wait_s)
            assert len(nodes.notified) == 2
        nodes.post({"alertname": "Switch", "port": "3"})
        nodes.pass_s(50)
        assert len(nodes.notified) == 2


def test_a_restart_with_other_files_keeps_the_group_wait_of_young_alerts_only():
    config = CONFIG.replace("group_wait: 1s", "group_wait: 5m")
    with Nodes(config, 1) as nodes:
        nodes.post(*ALERTS)
        nodes.pass_s(320)
        nodes.post({"alertname": "Young"})
        nodes.config = config.replace("alertname=Host", "alertname=Other")
        nodes.restart(0)
        for wait_s in (20, 250):
            nodes.pass_s(wait_s)
            (sent,) = nodes.notified[1:]
            assert "Host" in sent.group


def test_a_second_restart_does_not_lose_the_flush_that_the_first_one_owes():
    with Nodes(CONFIG, 3) as nodes:
        nodes.post(*ALERTS)
        nodes.pass_s(50)
        nodes.config = CONFIG.replace("alertname=Host", "alertname=Other")
        nodes.restart(2)
        nodes.pass_s(3)
        nodes.restart(2)
        assert len(nodes.notified) == 1
        nodes.pass_s(60)
        assert "Host" in nodes.notified[-1].group


@pytest.mark.parametrize("began_s", [0, 60])
@pytest.mark.parametrize("change", ["", "# A comment."])
def test_the_flush_for_other_files_does_not_delay_a_new_alert_after_a_long_stop(change, began_s):
    with Nodes(CONFIG, 1) as nodes:
        nodes.post({"alertname": "Switch"})
        nodes.pass_s(10)
        nodes.loop.at(nodes.loop.now_us, nodes.nodes[0].stop, lambda: None)
        nodes.pass_s(90)
        nodes.config += change
        nodes.start(0)
        nodes.pass_s(30)
        nodes.post({"alertname": "Switch", "port": "2"}, began_s=began_s)
        nodes.pass_s(3)
        assert len(nodes.notified) == 2


@pytest.mark.parametrize("is_restart", [False, True])
@pytest.mark.parametrize("extra", ["", "receivers: {page: {min_age: 10s}}"], ids=["goes", "shrinks"])
def test_an_alert_that_is_old_enough_for_the_new_min_age_is_sent_at_once(extra, is_restart):
    with Nodes(CONFIG, 1, extra="receivers: {page: {min_age: 1h}}") as nodes:
        nodes.post({"alertname": "Switch"})
        nodes.pass_s(50)
        assert not nodes.notified
        nodes.extra = extra
        if is_restart:
            nodes.restart(0)
        else:
            nodes.reload()
        nodes.pass_s(15)
        assert len(nodes.notified) == 1


@pytest.mark.parametrize("is_restarted_before", [False, True])
def test_an_alert_that_a_reload_moves_into_an_existing_group_is_sent_at_once(is_restarted_before):
    config = CONFIG.replace("mute_time_intervals: [day]", "receiver: other")
    with Nodes(config, 1) as nodes:
        nodes.post({"alertname": "Backup"}, {"alertname": "Backup", "team": "db"})
        nodes.pass_s(50)
        if is_restarted_before:
            nodes.restart(0)
            nodes.pass_s(20)
        assert len(nodes.notified) == 2
        nodes.config = config.replace("team=db", "team=web")
        nodes.reload()
        nodes.pass_s(2)
        assert len(nodes.notified) == 3


@pytest.mark.parametrize("is_sent_again", [True, False])
@pytest.mark.parametrize(
    ("interval", "stop_s"), [("4h", 130), ("2m", 298)], ids=["by a shorter interval", "during the stop"]
)
def test_a_repeat_that_is_due_at_a_start_waits_only_for_the_sender(interval, stop_s, is_sent_again):
    config = CONFIG.replace("group_wait: 1s", "group_wait: 1s\n  repeat_interval: INTERVAL")
    with Nodes(config.replace("INTERVAL", interval), 1) as nodes:
        for began_s in (0, stop_s / 2):
            nodes.post({"alertname": "Switch"}, ends_in_s=240, began_s=began_s)
            nodes.pass_s(stop_s / 2)
        nodes.config = config.replace("INTERVAL", "2m")
        nodes.restart(0)
        nodes.pass_s(30)
        assert len(nodes.notified) == 1
        if is_sent_again:
            nodes.post({"alertname": "Switch"}, ends_in_s=240, began_s=stop_s + 31)
        nodes.pass_s(11)
        assert len(nodes.notified) == 1 + is_sent_again


@pytest.mark.parametrize("is_resolution_repeated", [False, True])
def test_the_group_that_a_reload_makes_of_an_old_resolution_does_not_delay_the_next_outage(
    is_resolution_repeated,
):
    with Nodes(CONFIG, 2) as nodes:
        nodes.post({"alertname": "Switch"})
        nodes.pass_s(50)
        nodes.post({"alertname": "Switch"}, ends_in_s=0, began_s=50)
        nodes.pass_s(300)
        assert len(nodes.notified) == 2
        nodes.reload()
        nodes.pass_s(3)
        # The second node flushes that group for as long as its peer wait lasts.
        nodes.nodes[0].crash()
        if is_resolution_repeated:
            nodes.post({"alertname": "Switch"}, ends_in_s=-303, began_s=353)
            nodes.pass_s(30)
        nodes.post({"alertname": "Switch"})
        nodes.pass_s(40)
        assert len(nodes.notified) == 3

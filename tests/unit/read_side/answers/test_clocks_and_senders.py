"""The log, the health check and explain name wrong clocks and senders of invalid alerts."""

import logging

import pytest

from amfast.alerts.senders import SENDERS_MAX
from amfast.model.timestamp import NS, Time, format_nano
from amfast.programs.virtual.loop import START_NS
from tests.support.health_check import CONFIG, health_check
from tests.support.nodes import Nodes

DOWN = {"alertname": "Down"}


@pytest.fixture(autouse=True)
def _with_log(caplog):
    caplog.set_level(logging.WARNING, "amfast")


def warnings(nodes, node=0):
    answer = health_check(nodes, node)
    assert answer.verdict == "ok"
    return "\n".join(warning.text for warning in answer.warnings)


def report(nodes, starts_s, ends_s, url="http://me:secret@prom-1:9090/graph"):
    alert = {"labels": DOWN, "generatorURL": url}
    for field, at_s in (("startsAt", starts_s), ("endsAt", ends_s)):
        if at_s is not None:
            alert[field] = format_nano(Time(START_NS + round(at_s * NS)))
    assert nodes.request("POST", "/alerts", [alert])[0] == 200


@pytest.mark.parametrize(
    ("wrong_s", "effect"),
    [
        (-600, "arrive as ended"),
        (-245, "arrive as ended"),
        (-240, "arrive as ended"),
        (-200, "or its endsAt is too near: its firing alerts run out between"),
        (600, "start in the future"),
    ],
)
def test_a_sender_with_a_wrong_clock_is_named_until_that_is_over(caplog, wrong_s, effect):
    with Nodes(CONFIG) as nodes:
        for _ in range(4):
            report(nodes, wrong_s, nodes.now_s + wrong_s + 240)
            nodes.pass_s(60)
        for text in (warnings(nodes), str(nodes.explain("alertname=Down"))):
            assert "the clock of prom-1:9090 seems" in text
            assert effect in text
            assert "Resolved by its sender" not in text
        assert "The clock of a sender" in caplog.text
        nodes.pass_s(300 + max(wrong_s, 0))
        assert warnings(nodes) == ""


@pytest.mark.parametrize("lifetime_s", [240, 1200])
def test_a_sender_that_is_ahead_is_named_after_the_start_of_its_alert_until_its_clock_is_set(lifetime_s):
    with Nodes(CONFIG) as nodes:
        starts_s = nodes.now_s + 600
        for _ in range(20):
            report(nodes, starts_s, nodes.now_s + 600 + lifetime_s)
            nodes.pass_s(60)
        assert "seems to be ahead" in warnings(nodes)
        for _ in range(11):
            report(nodes, starts_s, nodes.now_s + lifetime_s)
            nodes.pass_s(60)
        assert warnings(nodes) == ""


@pytest.mark.parametrize("sound_start_s", [-900, -1500])
def test_of_two_replicas_only_the_one_that_is_behind_is_named(sound_start_s):
    with Nodes(CONFIG) as nodes:
        for _ in range(3):
            report(nodes, sound_start_s, nodes.now_s + 240, "http://prom-2/graph")
            report(nodes, -1500, nodes.now_s - 360)
            nodes.pass_s(60)
        assert ["prom-1" in line for line in warnings(nodes).splitlines()] == [True]


SOUND = {
    "repeated resolutions of replicas": lambda _: [(-900, -300), (-890, -280), (-880, -260), (-100, -50)],
    "a script that resolves at each run": lambda now_s: [(0, now_s - 1, "")],
    "past events": lambda now_s: [(now_s - 90, now_s - 60)],
    "an end without a start": lambda now_s: [(None, now_s + 3600)],
    "a near end without a start": lambda now_s: [(None, now_s + 30)],
    "a past end without a start": lambda now_s: [(None, now_s - 600)],
    "neither start nor end": lambda _: [(None, None)],
    "an alert that flaps and keeps its start": lambda now_s: [(-900, now_s + 240), (-900, now_s - 2)],
    "replicas that have seen one start and three ends": lambda _: [
        (-900, -300 + 15 * replica, f"http://prom-{replica}/graph") for replica in range(3)
    ],
    "a clock a little behind": lambda now_s: [(-100, now_s + 140)],
    "a clock a little ahead": lambda now_s: [(130, now_s + 340)],
}


@pytest.mark.parametrize("sender", SOUND)
def test_a_sound_sender_is_not_named(caplog, sender):
    with Nodes(CONFIG) as nodes:
        for _ in range(6):
            for fields in SOUND[sender](nodes.now_s):
                report(nodes, *fields)
            nodes.pass_s(60)
        assert warnings(nodes) == ""
    assert "clock of" not in caplog.text


def test_repeats_are_not_judged_and_of_a_storm_of_resolutions_only_one_is():
    alerts, judged = [{"i": str(number)} for number in range(20)], []
    with Nodes(CONFIG) as nodes:
        nodes.nodes[0].app.store._parser.on_untimely = lambda alert, *_: judged.append(alert.labels)
        for ends_in_s in (240, 240, 240, -5, -15, -25):
            nodes.post(*alerts, ends_in_s=ends_in_s, began_s=nodes.now_s)
            nodes.pass_s(10)
    assert len(judged) == 1


@pytest.mark.parametrize("is_from_start", [False, True])
@pytest.mark.parametrize(("wrong_s", "ahead", "behind"), [(600, "node1", "node0"), (-600, "node0", "node1")])
def test_a_member_with_a_wrong_clock_is_logged_unasked_and_is_a_warning(
    caplog, is_from_start, wrong_s, ahead, behind
):
    nodes = Nodes(CONFIG, 2)
    wall = nodes.nodes[1].wall
    wall.wrong_ns = wrong_s * NS if is_from_start else 0
    with nodes:
        wall.wrong_ns = wrong_s * NS
        nodes.pass_s(60)
        assert "The clocks of two members differ" in caplog.text
        for node in (0, 1, 0):
            assert f"the clock of {ahead} is 10m ahead of that of {behind}" in warnings(nodes, node)
        assert caplog.text.count("The clocks of two members differ") == 2
        wall.wrong_ns = 119 * NS
        assert warnings(nodes) == ""


@pytest.mark.parametrize(
    ("body", "reason"),
    [
        ([{"labels": DOWN, "startsAt": "2100-01-01T00:00:00Z"}], "start time must be before end time"),
        ([{"labels": DOWN}, {"labels": {}}], "at least one label pair"),
        ([{"labels": DOWN, "generatorURL": "no url"}], "generatorURL"),
        ([{"labels": {"port": 80}}], "cannot unmarshal number"),
        ([{}], "has no labels"),
    ],
)
def test_invalid_alerts_are_logged_once_a_minute_and_are_a_warning_at_every_member(caplog, body, reason):
    with Nodes(CONFIG, 2) as nodes:
        for _ in range(10):
            assert nodes.request("POST", "/alerts", body)[0] in (400, 422)
            nodes.pass_s(10)
        lines = [record for record in caplog.records if record.msg == "Failed to validate alerts"]
        assert [reason in line.attrs["err"] for line in lines] == [True, True]
        assert reason in warnings(nodes, 1)
        nodes.pass_s(300)
        assert warnings(nodes) == ""


def test_many_senders_of_invalid_alerts_fill_neither_the_log_nor_the_health_check(caplog):
    with Nodes(CONFIG) as nodes:
        for number in range(100):
            nodes.nodes[0].app.store.note_invalid(f"192.0.2.{number}", "an alert has no labels")
        assert caplog.text.count("Failed to validate") == len(health_check(nodes).warnings) == SENDERS_MAX

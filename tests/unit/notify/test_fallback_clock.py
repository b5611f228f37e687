"""The time until the fallback belongs to the integration, and what never arrived goes there even if it has ended."""

import pytest

from amfast._ext.codec.pb import EntryFields, encode_entry
from amfast.programs.virtual.loop import START_NS
from tests.support.fallbacks import (
    CONFIG,
    DOWN,
    EXTRA,
    OTHER,
    REFUSED,
    A,
    fail_once,
    fail_only_a,
    pager_down,
    regroup,
)
from tests.support.nodes import SETTLED_S, Nodes
from tests.support.services.base import as_text
from tests.support.services.hook import Hook
from tests.support.services.hosts import HANGS
from tests.unit.notify.nflog_files import gossip, stop

PAUSE = as_text(429, "", {"Retry-After": "86400"})


def merge_entry(
    nodes: Nodes, group: str, receiver: str, at_s: int, firing=(1,), resolved=(), **texts: str
) -> None:
    """Have the stopped second node pass on a log entry in Alertmanager's format."""
    data = b""
    for name, text in texts.items():
        named = b"\x0a%c%b\x12%c\x0a%c%b" % (
            len(name),
            name.encode(),
            len(text) + 2,
            len(text),
            text.encode(),
        )
        data += b"\x42%c%b" % (len(named), named)
    at_ns = START_NS + (SETTLED_S + at_s) * 10**9
    entry = EntryFields(group.encode(), receiver, "webhook", 0, at_ns, firing, resolved, data, b"", 0)
    gossip(nodes, encode_entry(entry, at_ns + 86_400 * 10**9))


def firing_s(hook: Hook, name: str) -> list[int]:
    """When a service was told that an alert fires."""
    return [round(arrival.at_s) for arrival in hook.arrived if arrival.text == f"firing {name}"]


@pytest.mark.parametrize(
    ("trouble", "interval", "size"),
    [
        ("fails", "10s", 1),
        ("fails", "5m", 1),
        ("hangs", "10s", 3),
        ("hangs", "5m", 1),
        ("asks for a pause", "10s", 1),
        ("asks for a pause", "5m", 3),
    ],
)
def test_an_alert_that_never_fires_as_long_as_fallback_after_reaches_the_fallback_as_firing(
    trouble: str, interval: str, size: int
) -> None:
    with pager_down(size, interval) as (nodes, pager, sms):
        if trouble == "hangs":
            nodes.hosts["pager"].respond(HANGS)
        elif trouble == "asks for a pause":
            pager.outage = PAUSE
        for _ in range(3):
            nodes.post(A)
            nodes.pass_s(100)
            nodes.post(A, ends_in_s=0)
            nodes.pass_s(100)
        assert 120 <= firing_s(sms, "a")[0] < 700
        nodes.pass_s(310)
        assert sms.texts[-1] == "resolved a"


@pytest.mark.parametrize(
    ("fires_s", "interval_s", "size"),
    [(10, 5, 1), (70, 5, 1), (10, 45, 1), (70, 45, 3), (10, 300, 3), (70, 300, 1)],
)
def test_the_fallback_gets_an_alert_that_never_arrived_together_with_those_that_fire_on(
    fires_s: int, interval_s: int, size: int
) -> None:
    with pager_down(size, f"{interval_s}s") as (nodes, pager, sms):
        pager.outage = None
        nodes.post(A)
        nodes.pass_s(interval_s - 1)
        pager.outage = DOWN
        nodes.post({"i": "b"})
        nodes.pass_s(fires_s)
        nodes.post({"i": "b"}, ends_in_s=0)
        nodes.pass_s(180 + interval_s)
        assert sms.texts == ["firing b a", "firing a b"]
        assert sms.arrived[0].at_s == pytest.approx(interval_s + 120, abs=2)


@pytest.mark.parametrize("size", [1, 3])
def test_the_fallback_gets_an_alert_that_never_arrived_together_with_one_that_follows_it(size: int) -> None:
    with pager_down(size, "20s") as (nodes, _, sms):
        fail_once(nodes, 70)
        nodes.post({"i": "b"})
        nodes.pass_s(200)
        assert sms.texts == ["firing b a", "firing a b"]


def test_a_resolution_and_a_new_alert_of_one_flush_reach_the_fallback_in_one_message() -> None:
    with pager_down() as (nodes, _, sms):
        nodes.post(A)
        nodes.pass_s(200)
        nodes.post(A, ends_in_s=0)
        nodes.post({**A, "i": "b"})
        nodes.pass_s(200)
        assert [round(arrival.at_s, -1) for arrival in sms.arrived] == [120, 300]


@pytest.mark.parametrize(("size", "at_s"), [(1, 120), (3, 135)])
def test_the_failure_of_one_group_counts_for_the_next(size: int, at_s: int) -> None:
    with pager_down(size) as (nodes, _, sms):
        fail_once(nodes, 100)
        nodes.post(OTHER)
        nodes.pass_s(200)
        assert firing_s(sms, "b") == [at_s]


def test_a_restart_does_not_stop_the_clock_and_the_reason_names_its_whole_time() -> None:
    with pager_down() as (nodes, _, sms):
        fail_once(nodes, 600)
        nodes.restart(0)
        nodes.pass_s(10)  # The node settles.
        nodes.post(OTHER)
        nodes.pass_s(2)
        assert sms.texts == ["firing a", "resolved a", "firing b"]
        assert "has failed for 10m" in sms.arrived[2].message["routeLabels"]["amfast_fallback_reason"]


@pytest.mark.parametrize(("answer_s", "size"), [(0.1, 1), (9, 1), (9, 3)])
def test_a_service_that_has_recovered_unnoticed_gets_new_alerts_and_the_fallback_does_not(
    answer_s: float, size: int
) -> None:
    with pager_down(size) as (nodes, pager, sms):
        fail_once(nodes, 900)
        pager.outage, nodes.hosts["pager"].latency_s = None, answer_s
        nodes.post(*[{"i": "b", "g": str(number)} for number in range(20)])
        nodes.pass_s(200)
        assert (pager.texts, sms.texts) == (["firing b"] * 20, ["firing a", "resolved a"])


def test_under_an_old_clock_every_node_still_has_its_attempt() -> None:
    with pager_down(3) as (nodes, pager, sms):
        fail_once(nodes, 600)
        pager.outage = None
        nodes.hosts["pager"].respond(DOWN)
        nodes.hosts["pager"].respond(None, node=2)
        nodes.post(OTHER)
        nodes.pass_s(200)
        assert (pager.texts, sms.texts) == (["firing b"], ["firing a", "resolved a"])


@pytest.mark.parametrize("whose", ["its own", "another node's"])
def test_a_success_for_any_group_stops_the_clock(whose: str) -> None:
    with pager_down(2) as (nodes, pager, sms):
        fail_once(nodes, 400)
        pager.outage = None
        nodes.hosts["pager"].respond(DOWN)
        nodes.hosts["pager"].respond(None, node=0 if whose == "its own" else 1)
        nodes.post({"i": "c", "g": "third"})
        nodes.pass_s(150)
        pager.outage = DOWN
        nodes.restart(0)
        nodes.until_elapsed(600)
        nodes.post(OTHER)
        nodes.pass_s(200)
        assert firing_s(sms, "b") == [720]


@pytest.mark.parametrize(
    ("send_resolved", "firing", "written_s", "at_s"),
    [
        pytest.param("true", (1,), 400, 720, id="a notification"),
        pytest.param("true", (), 400, 720, id="a resolution"),
        pytest.param("false", (), 400, 600, id="a resolution that was only logged"),
        pytest.param("true", (1,), -60, 600, id="a notification from before the failure"),
    ],
)
def test_the_entry_of_a_member_that_knows_no_such_clock_stops_it_if_it_shows_a_later_success(
    send_resolved: str, firing: tuple[int, ...], written_s: int, at_s: int
) -> None:
    config = CONFIG.replace("'http://pager/'", f"'http://pager/', send_resolved: {send_resolved}")
    with pager_down(2, config=config) as (nodes, _, sms):
        stop(nodes, 1)
        fail_once(nodes, 400)
        merge_entry(nodes, '{}:{g="third"}', "pager", written_s, firing, (2,))
        nodes.until_elapsed(600)
        nodes.post(OTHER)
        nodes.pass_s(200)
        assert firing_s(sms, "b") == [pytest.approx(at_s, abs=1)]


@pytest.mark.parametrize(
    ("state", "interval", "size"),
    [("firing", "10s", 1), ("firing", "5m", 3), ("resolved", "10s", 1), ("resolved", "5m", 1)],
)
def test_a_message_that_fails_while_others_arrive_reaches_the_fallback_alone(
    state: str, interval: str, size: int
) -> None:
    with pager_down(size, interval) as (nodes, pager, sms):
        fail_only_a(nodes)
        nodes.post(A)
        for number in range(4):
            nodes.post({"i": "b", "g": str(number)})
            nodes.pass_s(45)
            if number == 0 and state == "resolved":
                nodes.post(A, ends_in_s=0)
        assert pager.texts == ["firing b"] * 4
        assert firing_s(sms, "a") == [120]
        assert sms.texts[1:] == ["resolved a"] * (state == "resolved")


def test_the_refusal_of_one_message_does_not_shorten_the_time_of_another() -> None:
    with pager_down() as (nodes, pager, sms):
        pager.outage = REFUSED
        fail_once(nodes, 600)
        pager.outage = DOWN
        nodes.post(OTHER)
        nodes.pass_s(200)
        assert firing_s(sms, "b") == [720]


@pytest.mark.parametrize(("interval", "size"), [("10s", 1), ("5m", 1), ("5m", 3)])
def test_an_alert_that_ends_behind_a_long_pause_reaches_the_fallback_once(interval: str, size: int) -> None:
    with pager_down(size, interval) as (nodes, pager, sms):
        pager.outage = PAUSE
        nodes.post(OTHER)
        nodes.pass_s(1)
        fail_once(nodes, 700)
        assert sorted(sms.texts) == ["firing a", "firing b", "resolved a"]


def test_a_failure_that_an_earlier_version_has_logged_for_a_group_goes_on_counting() -> None:
    with pager_down(2) as (nodes, _, sms):
        stop(nodes, 1)
        since_ns = START_NS + (SETTLED_S - 100) * 10**9
        merge_entry(nodes, "{}:{}", "pager (failing)", 0, since=str(since_ns), after="")
        nodes.post(A)
        nodes.pass_s(200)
        assert firing_s(sms, "a") == [20]


@pytest.mark.parametrize(
    ("trouble", "fires_s", "interval", "size"),
    [
        ("fails", 20, "1m", 1),
        ("fails", 100, "5m", 1),
        ("fails", 20, "15m", 3),
        ("fails", 100, "1m", 3),
        ("hangs", 100, "1m", 1),
        ("hangs", 20, "15m", 1),
        ("hangs", 20, "5m", 3),
        ("hangs", 100, "15m", 3),
    ],
)
def test_an_alert_that_has_ended_reaches_the_fallback_on_time_and_so_does_its_next_episode(
    trouble: str, fires_s: int, interval: str, size: int
) -> None:
    with pager_down(size, interval) as (nodes, _, sms):
        if trouble == "hangs":
            nodes.hosts["pager"].respond(HANGS)
        nodes.post(A)
        nodes.pass_s(fires_s)
        nodes.post(A, ends_in_s=0)
        nodes.pass_s(200 - fires_s)
        assert [(arrival.text, round(arrival.at_s)) for arrival in sms.arrived] == [
            ("firing a", 120),
            ("resolved a", 120),
        ]
        nodes.post(A)
        nodes.pass_s(100)
        assert sms.texts == ["firing a", "resolved a", "firing a"]


def test_an_alert_whose_slow_attempt_succeeds_in_time_does_not_reach_the_fallback() -> None:
    with pager_down(interval="5m") as (nodes, pager, sms):
        pager.outage, nodes.hosts["pager"].latency_s = None, 60
        fail_once(nodes, 1000)
        assert (pager.texts, sms.texts) == (["firing a", "resolved a"], [])


@pytest.mark.parametrize(("state", "size"), [("firing", 1), ("resolved", 1), ("resolved", 3)])
def test_a_new_alert_behind_a_resolution_that_hangs_reaches_the_fallback_on_time(
    state: str, size: int
) -> None:
    with pager_down(size, "15m") as (nodes, pager, sms):
        pager.outage = None
        nodes.post(A)
        nodes.pass_s(100)
        nodes.hosts["pager"].respond(HANGS)
        nodes.post(A, ends_in_s=0)
        nodes.pass_s(860)
        nodes.post({**A, "i": "b"})
        nodes.pass_s(45)
        if state == "resolved":
            nodes.post({**A, "i": "b"}, ends_in_s=0)
        nodes.pass_s(75)
        assert sms.texts == (["firing b a", "resolved b"] if state == "resolved" else ["firing a b"])


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("fires_s", [60, 200])
def test_an_alert_that_ends_while_both_are_down_reaches_the_fallback_when_that_is_back(
    fires_s: int, restarts: bool
) -> None:
    with Nodes(CONFIG, 1, "pager sms third", EXTRA) as nodes:
        nodes.receivers["pager"].mode = nodes.receivers["sms"].mode = "fails"
        nodes.post({"alertname": "Down"})
        nodes.pass_s(fires_s)
        nodes.post({"alertname": "Down"}, ends_in_s=0)
        nodes.until(500)
        if restarts:
            nodes.restart(0)
        nodes.until(900)
        nodes.receivers["sms"].mode = "well"
        nodes.until(1600)
        assert [(message.receiver, len(message.resolved)) for message in nodes.notified] == [
            ("sms", 0),
            ("sms", 1),
        ]


def test_the_fallback_of_a_paced_receiver_gets_two_ends_in_one_message() -> None:
    config = CONFIG.replace("5m", "20s")
    extra = "receivers: {pager: {pace: 1/1h, fallback: sms, fallback_after: 20s}}"
    with Nodes(config, 1, "pager sms", extra) as nodes:
        nodes.post(OTHER)
        nodes.pass_s(3)
        nodes.post(A, {"i": "b"})
        for alert in (A, {"i": "b"}):
            nodes.pass_s(15)
            nodes.post(alert, ends_in_s=0)
        nodes.pass_s(200)
        resolutions = [sent for sent in nodes.notified if sent.receiver == "sms" and not sent.firing]
        assert len(resolutions) == 1


@pytest.mark.parametrize("size", [1, 3])
def test_the_fallback_gets_the_resolution_after_a_reload_has_renamed_the_group(size: int) -> None:
    with pager_down(size) as (nodes, pager, sms):
        nodes.post(A)
        nodes.pass_s(200)
        pager.outage = None
        nodes.pass_s(100)
        regroup(nodes)
        nodes.pass_s(400)
        nodes.post(A, ends_in_s=0)
        nodes.pass_s(400)
        assert sms.texts == ["firing a", "resolved a"]


@pytest.mark.parametrize(("reload_s", "size"), [(21, 1), (90, 1), (21, 3)])
def test_what_never_arrived_reaches_the_fallback_after_a_reload_has_renamed_the_group(reload_s, size) -> None:
    with pager_down(size) as (nodes, _, sms):
        fail_once(nodes, reload_s)
        regroup(nodes)
        nodes.pass_s(500)
        assert sms.texts == ["firing a", "resolved a"]

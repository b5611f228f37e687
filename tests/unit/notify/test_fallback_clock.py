"""The time until the fallback belongs to the integration, and what never arrived goes there even if it has ended."""

import pytest

from amfast.notify.log.nflog import NotificationLog
from amfast.notify.log.receiver_data import with_texts
from tests.support.fallbacks import (
    CONFIG,
    DOWN,
    EXTRA,
    OTHER,
    REFUSED,
    A,
    Site,
    choosy_pager,
    fail_once,
    regroup,
)
from tests.support.nodes import Nodes
from tests.support.services.base import as_text
from tests.support.small_cluster import Hook
from tests.support.states import marshalled
from tests.support.virtual import VirtualClock, run_virtual

PAUSE = as_text(429, "", {"Retry-After": "86400"})
DAY_S = 86_400


def firing_s(hook: Hook, name: str) -> list[int]:
    """When a service was told that an alert fires."""
    return [round(arrival.at_s) for arrival in hook.arrived if arrival.text == f"firing {name}"]


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize("interval", ["10s", "5m"])
@pytest.mark.parametrize("trouble", ["fails", "hangs", "asks for a pause"])
def test_an_alert_that_never_fires_as_long_as_fallback_after_reaches_the_fallback_as_firing(
    trouble: str, interval: str, nodes: int
) -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock, nodes, interval) as site:
            if trouble == "hangs":
                site.latency_s[site.pager] = 10**6
            elif trouble == "asks for a pause":
                site.pager.outage = PAUSE
            for _ in range(6):
                site.post(A)
                await clock.sleep(100)
                site.post(A, is_resolved=True)
                await clock.sleep(100)
            assert 120 <= firing_s(site.sms, "a")[0] < 700
            await clock.sleep(700)
            assert site.sms.texts[-1] == "resolved a"

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize("interval_s", [5, 45, 300])
@pytest.mark.parametrize("fires_s", [10, 70])
def test_the_fallback_gets_an_alert_that_never_arrived_together_with_those_that_fire_on(
    fires_s: int, interval_s: int, nodes: int
) -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock, nodes, f"{interval_s}s") as site:
            site.pager.outage = None
            site.post(A)
            await clock.sleep(899)
            site.pager.outage = DOWN
            site.post({"i": "b"})
            await clock.sleep(fires_s)
            site.post({"i": "b"}, is_resolved=True)
            await clock.sleep(500)
            assert site.sms.texts == ["firing b a", "firing a b"]
            assert site.sms.arrived[0].at_s == pytest.approx(1020, abs=2)

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 3])
def test_the_fallback_gets_an_alert_that_never_arrived_together_with_one_that_follows_it(nodes: int) -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock, nodes, "20s") as site:
            await fail_once(site, 70)
            site.post({"i": "b"})
            await clock.sleep(500)
            assert site.sms.texts == ["firing b a", "firing a b"]

    run_virtual(main)


def test_a_resolution_and_a_new_alert_of_one_flush_reach_the_fallback_in_one_message() -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock) as site:
            site.post(A)
            await clock.sleep(200)
            site.post(A, is_resolved=True)
            site.post({**A, "i": "b"})
            await clock.sleep(200)
            assert [round(arrival.at_s, -1) for arrival in site.sms.arrived] == [120, 300]

    run_virtual(main)


@pytest.mark.parametrize(("nodes", "at_s"), [(1, 120), (3, 135)])
def test_the_failure_of_one_group_counts_for_the_next(nodes: int, at_s: int) -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock, nodes) as site:
            await fail_once(site, 100)
            site.post(OTHER)
            await clock.sleep(200)
            assert firing_s(site.sms, "b") == [at_s]

    run_virtual(main)


def test_a_restart_does_not_stop_the_clock_and_the_reason_names_its_whole_time() -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock) as site:
            await fail_once(site, 600)
            await site.restart(0)
            site.post(OTHER)
            await clock.sleep(2)
            assert site.sms.texts == ["firing a", "resolved a", "firing b"]
            assert (
                "has failed for 10m" in site.sms.arrived[2].message["routeLabels"]["amfast_fallback_reason"]
            )

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize("answer_s", [0.1, 9])
def test_a_service_that_has_recovered_unnoticed_gets_new_alerts_and_the_fallback_does_not(
    answer_s: float, nodes: int
) -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock, nodes) as site:
            await fail_once(site, 3 * DAY_S)
            site.pager.outage, site.latency_s[site.pager] = None, answer_s
            site.post(*[{"i": "b", "g": str(number)} for number in range(20)])
            await clock.sleep(200)
            assert (site.pager.texts, site.sms.texts) == (["firing b"] * 20, ["firing a", "resolved a"])

    run_virtual(main)


def test_under_an_old_clock_every_node_still_has_its_attempt() -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock, 3) as site:
            await fail_once(site, DAY_S)
            reached = site.nodes[2].services["pager"] = Hook()
            site.post(OTHER)
            await clock.sleep(200)
            assert (reached.texts, site.sms.texts) == (["firing b"], ["firing a", "resolved a"])

    run_virtual(main)


@pytest.mark.parametrize("whose", ["its own", "another node's"])
def test_a_success_for_any_group_stops_the_clock(whose: str) -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock, 2) as site:
            await fail_once(site, 400)
            node = site.nodes[whose != "its own"]
            node.services["pager"] = Hook()
            node.post({"i": "c", "g": "third"})
            await clock.sleep(200)
            node.services["pager"] = site.pager
            await site.restart(0)
            site.post(OTHER)
            await clock.sleep(200)
            assert firing_s(site.sms, "b") == [720]

    run_virtual(main)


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
    async def main(clock: VirtualClock) -> None:
        config = CONFIG.replace("'http://pager/'", f"'http://pager/', send_resolved: {send_resolved}")
        async with Site(clock, config=config) as site:
            await fail_once(site, 400)
            member = NotificationLog(clock=clock, retention_ns=DAY_S * 10**9)
            clock.skew_ns += (written_s - 400) * 10**9
            member.record((b'{}:{g="third"}', "pager", "webhook", 0), firing, (2,), DAY_S * 10**9)
            clock.skew_ns -= (written_s - 400) * 10**9
            site.gossip(marshalled(member))
            await clock.sleep(200)
            site.post(OTHER)
            await clock.sleep(200)
            assert firing_s(site.sms, "b") == [pytest.approx(at_s, abs=1)]

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize("interval", ["10s", "5m"])
@pytest.mark.parametrize("state", ["firing", "resolved"])
def test_a_message_that_fails_while_others_arrive_reaches_the_fallback_alone(
    state: str, interval: str, nodes: int
) -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock, nodes, interval) as site:
            pager = choosy_pager(site)
            site.post(A)
            for number in range(8):
                site.post({"i": "b", "g": str(number)})
                await clock.sleep(45)
                if number == 0 and state == "resolved":
                    site.post(A, is_resolved=True)
            assert pager.texts == ["firing b"] * 8
            assert firing_s(site.sms, "a") == [120]
            assert site.sms.texts[1:] == ["resolved a"] * (state == "resolved")

    run_virtual(main)


def test_the_refusal_of_one_message_does_not_shorten_the_time_of_another() -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock) as site:
            site.pager.outage = REFUSED
            await fail_once(site, 600)
            site.pager.outage = DOWN
            site.post(OTHER)
            await clock.sleep(200)
            assert firing_s(site.sms, "b") == [720]

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize("interval", ["10s", "5m"])
def test_an_alert_that_ends_behind_a_long_pause_reaches_the_fallback_once(interval: str, nodes: int) -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock, nodes, interval) as site:
            site.pager.outage = PAUSE
            site.post(OTHER)
            await clock.sleep(1)
            await fail_once(site, 1500)
            assert sorted(site.sms.texts) == ["firing a", "firing b", "resolved a"]

    run_virtual(main)


def test_a_failure_that_an_earlier_version_has_logged_for_a_group_goes_on_counting() -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock) as site:
            texts = with_texts(b"", {"since": str(clock.now_ns() - 100 * 10**9), "after": ""})
            site.nodes[0].nflog.record((b"{}:{}", "pager (failing)", "webhook", 0), (1,), (), 10**14, texts)
            site.post(A)
            await clock.sleep(200)
            assert firing_s(site.sms, "a") == [20]

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize("interval", ["1m", "5m", "15m"])
@pytest.mark.parametrize("fires_s", [20, 100])
@pytest.mark.parametrize("trouble", ["fails", "hangs"])
def test_an_alert_that_has_ended_reaches_the_fallback_on_time_and_so_does_its_next_episode(
    trouble: str, fires_s: int, interval: str, nodes: int
) -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock, nodes, interval) as site:
            if trouble == "hangs":
                site.latency_s[site.pager] = 10**6
            site.post(A)
            await clock.sleep(fires_s)
            site.post(A, is_resolved=True)
            await clock.sleep(200 - fires_s)
            assert [(arrival.text, round(arrival.at_s)) for arrival in site.sms.arrived] == [
                ("firing a", 120),
                ("resolved a", 120),
            ]
            site.post(A)
            await clock.sleep(100)
            assert site.sms.texts == ["firing a", "resolved a", "firing a"]

    run_virtual(main)


def test_an_alert_whose_slow_attempt_succeeds_in_time_does_not_reach_the_fallback() -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock, interval="5m") as site:
            site.pager.outage, site.latency_s[site.pager] = None, 60
            await fail_once(site, 1000)
            assert (site.pager.texts, site.sms.texts) == (["firing a", "resolved a"], [])

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize("state", ["firing", "resolved"])
def test_a_new_alert_behind_a_resolution_that_hangs_reaches_the_fallback_on_time(
    state: str, nodes: int
) -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock, nodes, "15m") as site:
            site.pager.outage = None
            site.post(A)
            await clock.sleep(100)
            site.latency_s[site.pager] = 10**6
            site.post(A, is_resolved=True)
            await clock.sleep(860)
            site.post({**A, "i": "b"})
            await clock.sleep(45)
            if state == "resolved":
                site.post({**A, "i": "b"}, is_resolved=True)
            await clock.sleep(75)
            assert site.sms.texts == (["firing b a", "resolved b"] if state == "resolved" else ["firing a b"])

    run_virtual(main)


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


@pytest.mark.parametrize("nodes", [1, 3])
def test_the_fallback_gets_the_resolution_after_a_reload_has_renamed_the_group(nodes: int) -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock, nodes) as site:
            site.post(A)
            await clock.sleep(200)
            site.pager.outage = None
            await clock.sleep(100)
            await regroup(site)
            await clock.sleep(700)
            site.post(A, is_resolved=True)
            await clock.sleep(700)
            assert site.sms.texts == ["firing a", "resolved a"]

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize("reload_s", [21, 90])
def test_what_never_arrived_reaches_the_fallback_after_a_reload_has_renamed_the_group(
    reload_s, nodes
) -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock, nodes) as site:
            await fail_once(site, reload_s)
            await regroup(site)
            await clock.sleep(900)
            assert site.sms.texts == ["firing a", "resolved a"]

    run_virtual(main)

"""When an integration keeps failing or refuses, the receiver that ``amfast.yml`` names is notified."""

import asyncio
import gc
from collections.abc import Mapping

import pytest
from aiosmtplib import SMTPResponseException

from amfast.config.addresses import HostPort
from amfast.config.load import loads
from amfast.config.receivers import BUILT
from amfast.dispatch.flush import Flush
from amfast.events import Delivered
from amfast.model.errors import ConfigError
from amfast.model.notification import NotifyError
from amfast.notify.sending.outgoing import Outgoing
from amfast.receivers.mail.client import Mail
from amfast.receivers.mail.errors import refusal
from tests.support.every_kind import entry
from tests.support.fallbacks import CONFIG, DOWN, EXTRA, REFUSED, ROBOTS, A, B, Everything, Site
from tests.support.services.base import Rate, as_text
from tests.support.small_cluster import Hook
from tests.support.virtual import VirtualClock, run_virtual


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize("interval", ["10s", "45s", "2m", "5m"])
def test_the_fallback_is_notified_once_with_the_reason_and_later_of_the_resolution(
    nodes: int, interval: str
) -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock, nodes, interval) as site:
            site.post(A)
            await clock.sleep(400)
            assert site.sms.texts == ["firing a"]
            assert 120 <= site.sms.arrived[0].at_s < 121
            assert site.sms.arrived[0].message["receiver"] == "sms"
            assert site.reason.startswith("Notifying pager/webhook[0] has failed for 2m")
            assert site.reason.endswith(": unexpected status code 503: maintenance")
            site.post(A, is_resolved=True)
            await clock.sleep(700)
            assert (site.sms.texts, site.third.texts) == (["firing a", "resolved a"], [])
            assert [node.metric("alertmanager_dispatcher_aggregation_groups") for node in site.nodes] == [
                0
            ] * nodes

    run_virtual(main)


@pytest.mark.parametrize(("nodes", "at_s"), [(1, 0), (3, 35)])
def test_a_refusal_for_good_reaches_the_fallback_as_soon_as_every_node_has_had_its_turn(
    nodes: int, at_s: int
) -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock, nodes) as site:
            site.pager.outage = REFUSED
            site.post(A)
            await clock.sleep(700)
            assert [(one.text, round(one.at_s)) for one in site.sms.arrived] == [("firing a", at_s)]
            assert site.reason.startswith(
                "Notifying pager/webhook[0] was refused: unexpected status code 403"
            )

    run_virtual(main)


@pytest.mark.parametrize("outage", [DOWN, REFUSED])
def test_the_success_of_another_node_prevents_it(outage) -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock, 3) as site:
            site.pager.outage = outage
            reached = site.nodes[2].services["pager"] = Hook()
            site.post(A)
            await clock.sleep(700)
            assert (reached.texts, site.sms.texts) == (["firing a"], [])

    run_virtual(main)


@pytest.mark.parametrize("interval", ["10s", "5m"])
@pytest.mark.parametrize("trouble", ["hangs", "asks for a pause"])
def test_an_integration_that_hangs_or_asks_for_a_long_pause_fails_too(trouble: str, interval: str) -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock, interval=interval) as site:
            site.pager.outage = as_text(429, "", {"Retry-After": "86400"})
            if trouble == "hangs":
                site.latency_s[site.pager] = 10**6
            site.post(A)
            await clock.sleep(1)
            site.post({"i": "b", "g": "other"})
            await clock.sleep(130)
            assert sorted(site.sms.texts) == ["firing a", "firing b"]
            assert site.sms.arrived[0].at_s >= 120

    run_virtual(main)


def test_what_has_waited_for_its_turn_as_long_as_fallback_after_goes_to_the_fallback_too() -> None:
    class Slow(Hook):
        rates = (Rate(1, 1.0),)

        def answer(self, _call):
            self.keep_rate("channel")
            self.arrive("channel", [], None)
            return as_text(200, "ok")

    async def main(clock: VirtualClock) -> None:
        config = CONFIG.replace(
            "webhook_configs: [{url: 'http://pager/'", "slack_configs: [{api_url: 'http://pager/'"
        )
        async with Site(clock, 2, config=config) as site:
            slack = Slow(lambda: clock.elapsed_s)
            for node in site.nodes:
                node.services["pager"] = slack
            site.post(*[{"i": "a", "g": str(number), "alertname": "Down"} for number in range(130)])
            await clock.sleep(160)
            late = [arrival for arrival in slack.arrived if arrival.at_s > 120.1]
            assert len(slack.arrived) == 131, "one is the notice of the storm"
            assert 0 < len(late) == len(site.sms.arrived)
            assert site.reason.endswith("for 2m: it waits for the rate limit of the service")

    run_virtual(main)


def test_the_time_counts_across_a_restart_and_so_does_the_notification() -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock) as site:
            for _ in range(4):
                site.post(A)
                await clock.sleep(50)
                await site.restart(0)
            site.post(A, is_resolved=True)
            await clock.sleep(1)
            assert (site.sms.texts, round(site.sms.arrived[0].at_s)) == (["firing a", "resolved a"], 120)

    run_virtual(main)


def test_after_a_long_stop_the_first_is_tried_before_the_fallback() -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock) as site:
            site.post(A)
            await clock.sleep(10)
            await site.restart(0)
            await clock.sleep(600)
            site.pager.outage = None
            site.post(A)
            await clock.sleep(200)
            assert (site.pager.texts, site.sms.texts) == (["firing a"], [])

    run_virtual(main)


def test_the_next_node_notifies_the_fallback_when_the_first_has_ended() -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock, 3) as site:
            site.post(A)
            await clock.sleep(100)
            await site.nodes[0].coordinator.halt()
            await clock.sleep(300)
            assert [round(one.at_s) for one in site.sms.arrived] == [138]

    run_virtual(main)


def test_nodes_that_reload_together_notify_the_fallback_once() -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock, 3) as site:
            site.post(A)
            await clock.sleep(200)
            site.post(B)
            site.latency_s[site.pager] = 10**6
            await asyncio.gather(*[node.coordinator.reload() for node in site.nodes])
            await clock.sleep(60)
            assert site.sms.texts == ["firing a", "firing a b"]

    run_virtual(main)


def test_failing_and_waiting_leave_no_cycles_of_references() -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock, interval="30s") as site:
            site.post(*[{"i": "a", "g": str(number)} for number in range(5)])
            await clock.sleep(1)
            gc.collect()
            for outage in (DOWN, REFUSED, as_text(429, "", {"Retry-After": "40"}), None):
                site.pager.outage = outage
                await clock.sleep(90)
            gc.set_debug(gc.DEBUG_SAVEALL)
            gc.collect()
            assert [one for one in gc.garbage if isinstance(one, Outgoing | Flush | NotifyError)] == []

    gc.disable()
    try:
        run_virtual(main)
    finally:
        gc.set_debug(0)
        gc.garbage.clear()
        gc.enable()


def test_the_first_is_still_tried_and_once_it_is_well_the_fallback_gets_only_its_resolutions() -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock) as site:
            site.post(A)
            await clock.sleep(150)
            site.pager.outage = None
            await clock.sleep(200)
            site.post(B)
            await clock.sleep(4 * 3600)
            site.nodes[0].nflog.collect_garbage()
            await clock.sleep(2 * 3600)
            site.nodes[0].nflog.collect_garbage()
            site.post(A, is_resolved=True)
            await clock.sleep(300)
            site.post(B, is_resolved=True)
            await clock.sleep(300)
            assert site.pager.texts[:2] + site.pager.texts[-1:] == ["firing a", "firing a b", "resolved b"]
            assert site.sms.texts == ["firing a", "resolved a"]

    run_virtual(main)


def test_while_the_first_fails_the_fallback_gets_new_alerts_at_once_and_repeats() -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock) as site:
            site.post(A)
            await clock.sleep(200)
            site.post(B)
            await clock.sleep(4100)
            assert [(one.text, one.at_s // 10 * 10) for one in site.sms.arrived] == [
                ("firing a", 120),
                ("firing a b", 300),
                ("firing a b", 4200),
            ]

    run_virtual(main)


@pytest.mark.parametrize(("ends_by", "at_s"), [("success", 715), ("resolution", 595)])
def test_a_later_failure_is_counted_from_its_own_start_only_after_a_success(ends_by: str, at_s: int) -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock, interval="30s") as site:
            site.post(A)
            await clock.sleep(20)
            if ends_by == "success":
                site.pager.outage = None
            else:
                site.post(A, is_resolved=True)
            await clock.sleep(575)
            site.pager.outage = DOWN
            site.post(B)
            await clock.sleep(200)
            (arrival,) = (arrival for arrival in site.sms.arrived if "b" in arrival.text.split())
            assert at_s <= arrival.at_s < at_s + 6

    run_virtual(main)


def test_an_alert_that_is_muted_meanwhile_does_not_reach_the_fallback() -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock) as site:
            site.post(A, B)
            await clock.sleep(60)
            site.post({"i": "source"})
            await clock.sleep(100)
            assert site.sms.texts == ["firing b source"]

    run_virtual(main)


def test_a_resolution_while_muted_reaches_the_fallback_after_the_mute() -> None:
    extra = EXTRA.replace("{fallback:", "{resolve_while_muted: false, fallback:")

    async def main(clock: VirtualClock) -> None:
        async with Site(clock, interval="1m", extra=extra) as site:
            site.post(A)
            await clock.sleep(130)
            site.pager.outage = None
            for labels, is_resolved in (({"i": "source", "g": "x"}, False), (A, True)):
                site.post(labels, is_resolved=is_resolved)
                await clock.sleep(130)
            assert site.sms.texts == ["firing a"]
            site.post({"i": "source", "g": "x"}, is_resolved=True)
            await clock.sleep(130)
            assert site.sms.texts == ["firing a", "resolved a"]

    run_virtual(main)


def test_two_failing_integrations_make_one_notification_and_a_failing_fallback_is_the_last() -> None:
    async def main(clock: VirtualClock) -> None:
        config = CONFIG.replace("{url: 'http://pager/'}", "{url: 'http://pager/1'}, {url: 'http://pager/2'}")
        async with Site(clock, config=config) as site:
            site.sms.outage = REFUSED
            site.post(A)
            await clock.sleep(200)
            site.sms.outage = None
            await clock.sleep(500)
            assert (site.sms.texts, site.third.texts) == (["firing a"], [])

    run_virtual(main)


def test_the_history_has_the_notification_under_the_fallback_and_says_for_whom() -> None:
    async def main(clock: VirtualClock) -> None:
        async with Site(clock) as site:
            site.post(A)
            await clock.sleep(130)
            assert [
                (one.group.receiver, one.reason) for one in site.history if isinstance(one, Delivered)
            ] == [("sms", "first notification, as the fallback of pager")]

    run_virtual(main)


@pytest.mark.parametrize("kind", ["email", "telegram"])
def test_a_refusal_for_good_is_not_waited_out_although_its_kind_retries_it(kind: str) -> None:
    class Refusing:
        async def send(self, _config: object, _mail: Mail) -> Mapping[str, NotifyError]:
            raise refusal(HostPort("mail", "25"), "the mail", SMTPResponseException(550, "no such user"))

    async def main(clock: VirtualClock) -> None:
        own = f"{kind}_configs: [{{{entry(kind, 1, '').replace('127.0.0.1', 'pager')}}}]"
        site = Site(
            clock,
            config=CONFIG.replace("webhook_configs: [{url: 'http://pager/'}]", own),
        )
        site.mail, site.pager.outage = Refusing(), REFUSED
        async with site:
            site.post(A)
            await clock.sleep(10)
            assert site.reason.startswith(f"Notifying pager/{kind}[0] was refused")

    run_virtual(main)


@pytest.mark.parametrize("kind", dict.fromkeys((*BUILT, *ROBOTS)))
def test_every_kind_shows_the_reason_with_its_default_texts(kind: str) -> None:
    async def main(clock: VirtualClock) -> None:
        everything, own, extra = Everything(), "", f"{kind}_configs: [{{url: 'http://robot/'}}]"
        if kind not in ROBOTS:
            keys = "token: t0k3n, user_key: us3r" if kind == "pushover" else entry(kind, 1, "")
            own, extra = f"{kind}_configs: [{{{keys}}}]", ""
        site = Site(clock, config=CONFIG.replace("webhook_configs: [{url: 'http://sms/'}]", own))
        site.mail, site.extra = everything, f"receivers: {{pager: {{fallback: sms}}, sms: {{{extra}}}}}"
        async with site:
            site.nodes[0].request = everything.request
            site.post(A)
            await clock.sleep(1)
        assert "pager/webhook[0] was refused: unexpected status code 403: wrong key" in everything.text
        assert "receiver=sms" not in everything.text, "a link must lead to the alerts"

    run_virtual(main)


@pytest.mark.parametrize(
    ("keys", "error"),
    [
        ("fallback: pager", "receivers.pager.fallback: must name another receiver"),
        ("fallback_after: 1m", "receivers.pager.fallback_after: has no effect without fallback"),
        ("fallback: sms, fallback_after: 0s", "receivers.pager.fallback_after: must be more than 0s"),
    ],
)
def test_a_fallback_that_makes_no_sense_is_refused(keys: str, error: str) -> None:
    with pytest.raises(ConfigError, match=error):
        loads(CONFIG, "am.yml", extra=f"receivers: {{pager: {{{keys}}}}}")


@pytest.mark.parametrize(
    ("name", "warning"), [("gone", "no receiver named 'gone'"), ("none", "notifies nobody")]
)
def test_a_fallback_that_notifies_nobody_is_a_warning(name: str, warning: str) -> None:
    first = CONFIG.replace("receivers:\n", "receivers:\n- {name: none}\n")
    (found,) = loads(
        first, "am.yml", extra=f"receivers: {{pager: {{fallback: {name}, fallback_after: 1m}}}}"
    ).warnings
    assert warning in found


@pytest.mark.parametrize(
    ("routes", "extra", "keys"),
    [
        ("[{receiver: pager}]", "", ["{}/{}:{}"]),
        ("[{receiver: pager, continue: true}, {receiver: sms, matchers: [i=b]}]", "", ["{}/{}:{}"]),
        (
            "[{receiver: pager, continue: true}, {receiver: sms}]",
            "",
            ["{}/{}:{}", "{}/{}:{} (fallback of pager)"],
        ),
        (
            "[{receiver: pager, continue: true}, {receiver: third}]",
            ", third: {fallback: sms}",
            ["{}/{}:{} (fallback of pager)", "{}/{}:{} (fallback of third)"],
        ),
    ],
)
def test_a_fallback_that_gets_a_group_in_two_ways_has_two_keys_so_that_one_end_closes_no_other(
    routes, extra, keys
):
    async def main(clock: VirtualClock) -> None:
        site = Site(clock, config=CONFIG.replace("1h}", f"1h, routes: {routes}}}"))
        site.extra, site.third.outage = f"receivers: {{pager: {{fallback: sms}}{extra}}}", DOWN
        async with site:
            site.post(A)
            await clock.sleep(900)
            assert sorted(one.message["groupKey"] for one in site.sms.arrived) == keys

    run_virtual(main)


@pytest.mark.parametrize("is_added", [True, False])
def test_the_resolution_has_the_key_of_the_firing_although_a_reload_changes_the_other_way(is_added):
    async def main(clock: VirtualClock) -> None:
        one_way = CONFIG.replace("1h}", "1h, routes: [{receiver: pager}]}")
        two_ways = one_way.replace("pager}]", "pager}, {receiver: sms}]")
        async with Site(clock, config=one_way if is_added else two_ways) as site:
            site.post(A)
            await clock.sleep(200)
            site.config = two_ways if is_added else one_way
            await site.nodes[0].coordinator.apply(site.load())
            site.post(A, is_resolved=True)
            await clock.sleep(700)
            assert site.sms.texts == ["firing a", "resolved a"]
            assert len({one.message["groupKey"] for one in site.sms.arrived}) == 1

    run_virtual(main)

"""What the API shows of sending: by whole groups on virtual time, over retries, flushes and reloads."""

import asyncio
from collections import deque
from typing import Any

import pytest

from amfast.client.answers import Answer
from amfast.model.notification import NotifyError
from amfast.model.pace import Pace
from amfast.model.timestamp import Time
from amfast.notify.health.attempts import FAILING_MAX, Attempt, Attempts
from amfast.read_side.answers.status import StatusQueries
from amfast.web.ports import IntegrationStatus
from tests.support.alert_side import post
from tests.support.alerts import alert
from tests.support.coordinated_node import CoordinatedNode, Sink
from tests.support.one_integration import DOWN, DROPPED, A, Late, OneIntegration, too_many
from tests.support.pipelines import FakeIntegration, PipelineNode
from tests.support.virtual import START_NS, VirtualClock, run_virtual

CONFIG = """
route: {receiver: r, group_by: [a], group_wait: 5s, group_interval: 60s, repeat_interval: 1h}
receivers:
- name: r
  webhook_configs: [{url: 'http://h/1'}]
- name: unused
  webhook_configs: [{url: 'http://h/1'}, {url: 'http://h/2', send_resolved: false}]
"""

REFUSED = "unexpected status code 400 (see url, payload and max_alerts)"


class Server(Sink):
    """Answers 200, or for a group the given statuses one after the other; 0 is no answer at all."""

    def __init__(self, clock: VirtualClock) -> None:
        super().__init__()
        self.clock = clock
        self.answers: dict[str, deque[int]] = {}
        self.asked_at_s: list[float] = []

    async def request(self, _method: str, _url: str, *, body: bytes, **_: object) -> Answer:
        self.asked_at_s.append(self.clock.elapsed_s)
        await self.clock.sleep(0.25)
        left = next((left for group, left in self.answers.items() if f'"a":"{group}"'.encode() in body), None)
        status = left.popleft() if left else 200
        if not status:
            await self.clock.sleep(1000)
        return Answer(status, b"", {})


class Shown:
    """A node, what its server answers, and what its API shows."""

    def __init__(self, clock: VirtualClock) -> None:
        self.clock = clock
        self.server = Server(clock)
        self.node = CoordinatedNode(clock, http=self.server)
        self.queries = StatusQueries(self.node.running, None, Time(0))

    def fire(self, group: str, *answers: int, **labels: str) -> None:
        self.server.answers[group] = deque(answers)
        post(self.node.store, alert(ends=6000, a=group, **labels))

    def one(self) -> IntegrationStatus:
        (one,) = self.queries.integrations()["r"]
        return one

    def times(self) -> tuple[float | None, float | None, str, float | None]:
        """Last attempt, its duration, error and next attempt, in seconds since the start."""
        one = self.one()

        def seconds(ns: int | None) -> float | None:
            return None if ns is None else (ns - START_NS) / 1e9

        took_s = None if one.took_ns is None else one.took_ns / 1e9
        return seconds(one.attempted_at_ns), took_s, one.error, seconds(one.next_at_ns)


def run(main: Any, config: str = CONFIG) -> None:
    async def context(clock: VirtualClock) -> None:
        shown = Shown(clock)
        await shown.node.reload(config)
        await main(shown)
        await shown.node.running.stop()

    run_virtual(context)


def test_all_configured_integrations_are_shown_even_if_they_have_never_sent() -> None:
    async def main(shown: Shown) -> None:
        assert shown.one() == IntegrationStatus("webhook", 0, send_resolved=True)
        assert list(shown.queries.integrations()["unused"]) == [
            IntegrationStatus("webhook", 0, send_resolved=True),
            IntegrationStatus("webhook", 1, send_resolved=False),
        ]

    run(main)


def test_an_attempt_that_fails_says_why_and_when_the_next_one_comes_until_one_works() -> None:
    async def main(shown: Shown) -> None:
        shown.fire("x", 503)
        await shown.clock.sleep(5.1)
        assert shown.times() == (5, None, "", None), "it has begun"
        await shown.clock.sleep(0.2)
        began_s, took_s, error, next_s = shown.times()
        assert (began_s, took_s, error) == (5, 0.25, "unexpected status code 503")
        await shown.clock.sleep(1)
        assert next_s == pytest.approx(shown.server.asked_at_s[1])
        assert shown.times() == (next_s, 0.25, "", None)

    run(main)


def test_a_notification_that_was_given_up_is_retried_with_the_next_flush() -> None:
    async def main(shown: Shown) -> None:
        shown.fire("x", 400)
        await shown.clock.sleep(6)
        assert shown.times() == (5, 0.25, REFUSED, 65)
        await shown.clock.sleep(59.1)
        assert shown.times() == (65, None, REFUSED, None), "it is tried just now"
        await shown.clock.sleep(1)
        assert shown.times() == (65, 0.25, "", None)

    run(main)


def test_a_later_peer_retries_after_its_peer_wait() -> None:
    async def main(clock: VirtualClock) -> None:
        webhook = FakeIntegration(clock)
        webhook.failures = [NotifyError("no", retry=False)]
        node = PipelineNode(clock, webhook, wait_s=15)
        with pytest.raises(NotifyError):
            await node.flush(alert(i="1"), timeout_s=60, later=(alert(i="1"),))
        shown = node.pipeline.deliveries[0].attempts.overdue(clock.monotonic_us())
        assert shown is not None
        assert shown.next_us == clock.us_at(75)

    run_virtual(main)


@pytest.mark.parametrize(("has_pauses", "next_s"), [(True, 400), (False, 300)])
def test_only_a_documented_pause_puts_the_next_attempt_off_beyond_the_next_flush(has_pauses, next_s) -> None:
    with OneIntegration(pace=Pace(has_pauses=has_pauses)) as node:
        node.answer(too_many(400))
        node.flush(A, until_s=60)
        assert node.delivery.attempts.last.next_us == node.clock.us_at(next_s)


def test_a_retry_after_beyond_the_end_of_a_flush_is_left_to_the_next_flush() -> None:
    async def main(clock: VirtualClock) -> None:
        webhook = FakeIntegration(clock)
        webhook.failures = [NotifyError("too many", retry=True, after_s=600)]
        node = PipelineNode(clock, webhook)
        flushing = asyncio.ensure_future(node.flush(alert(i="1"), timeout_s=60))
        await clock.sleep(1)
        shown = node.pipeline.deliveries[0].attempts.overdue(clock.monotonic_us())
        assert shown is not None
        assert (shown.error, shown.next_us) == ("too many", clock.us_at(60))
        flushing.cancel()

    run_virtual(main)


def test_a_notification_queued_for_a_dead_destination_shows_no_attempt() -> None:
    async def main(clock: VirtualClock) -> None:
        node = PipelineNode(clock, FakeIntegration(clock))
        node.jam()
        with pytest.raises(TimeoutError):
            await node.flush(alert(i="1"))
        assert node.pipeline.deliveries[0].attempts.last is None

    run_virtual(main)


def test_what_works_for_another_group_hides_no_failure_that_goes_on() -> None:
    async def main(shown: Shown) -> None:
        shown.fire("x", 400, 400)
        await shown.clock.sleep(10)
        shown.fire("y")
        await shown.clock.sleep(6)
        assert len(shown.server.asked_at_s) == 2
        assert shown.times() == (5, 0.25, REFUSED, 65)
        await shown.clock.sleep(60)
        assert shown.times() == (65, 0.25, REFUSED, 125)
        await shown.clock.sleep(60)
        assert shown.times() == (125, 0.25, "", None)

    run(main)


@pytest.mark.parametrize("is_muted", [False, True])
def test_any_success_ends_a_failure_whose_group_has_nothing_left_to_send(*, is_muted: bool) -> None:
    async def main(shown: Shown) -> None:
        shown.fire("x", *[400] * 9, s="warning")
        await shown.clock.sleep(10)
        shown.fire("y")
        await shown.clock.sleep(6)
        assert shown.one().error
        if is_muted:
            post(shown.node.store, alert(ends=6000, a="z", s="critical"))
        else:
            post(shown.node.store, alert(ends=0, a="x", s="warning"))
        await shown.clock.sleep(300 if is_muted else 60)
        assert (bool(shown.one().error), shown.one().next_at_ns) == (True, None)
        shown.fire("w")
        await shown.clock.sleep(10)
        assert shown.times()[1:] == (0.25, "", None)

    run(main, CONFIG + "inhibit_rules: [{source_match: {s: critical}, target_match: {s: warning}}]")


def test_no_answer_until_the_flush_is_over_is_a_failure_in_the_words_of_the_log(
    caplog: pytest.LogCaptureFixture,
) -> None:
    async def main(shown: Shown) -> None:
        shown.fire("x", 0)
        await shown.clock.sleep(14)
        assert shown.times() == (5, None, "", None)
        await shown.clock.sleep(46)
        assert shown.times() == (5, None, "no answer", None)
        await shown.clock.sleep(5.1)
        assert shown.times()[:3] == (65, None, "no answer"), "the next flush has begun"
        assert [vars(one)["attrs"]["err"] for one in caplog.records if "cut off" in one.message] == [
            "no answer"
        ]

    run(main)


def test_a_reload_forgets_only_what_was_known_of_integrations_that_it_changes() -> None:
    def config(*urls: str) -> str:
        webhooks = ", ".join(f"{{url: 'http://h/{url}'}}" for url in urls)
        return CONFIG.replace("{url: 'http://h/1'}]\n- name: unused", f"{webhooks}]\n- name: unused")

    async def main(shown: Shown) -> None:
        shown.fire("x", *[400] * 9)
        await shown.clock.sleep(6)
        await shown.node.reload(config("new", "2", "1", "1"))
        errors = [bool(one.error) for one in shown.queries.integrations()["r"]]
        assert errors == [False, True, True, False]

    run(main, config("1", "2"))


def test_however_many_groups_fail_few_are_remembered() -> None:
    attempts = Attempts()
    for number in range(1000):
        attempt = Attempt()
        attempts.begin(str(number), attempt, number)
        attempts.fail(str(number), attempt, f"no {number}", None)
    assert len(attempts._failing) == FAILING_MAX
    shown = attempts.overdue(1000)
    assert shown is not None
    assert shown.error == "no 999"


def test_a_defect_of_an_integration_counts_as_a_failure_and_shows_no_detail() -> None:
    async def main(shown: Shown) -> None:
        shown.fire("x")
        shown.server.answers["x"] = deque(["secret"])  # type: ignore[list-item]
        await shown.clock.sleep(6)
        assert shown.one().error == "a defect of amfast (TypeError), see the log"
        assert shown.node.value("notifications_failed_total", "webhook", "other") == 1
        assert shown.node.value("notification_requests_failed_total", "webhook") == 1

    run(main)


@pytest.mark.parametrize("status", [400, 500])
def test_the_error_of_one_message_stays_on_show_however_many_others_arrive(status: int) -> None:
    async def main(shown: Shown) -> None:
        shown.fire("bad", *[status] * 100)
        await shown.clock.sleep(4)
        for number in range(30):
            shown.fire(f"good{number}")
            await shown.clock.sleep(5)
            # Until the retry after the first success, the error may have been that of an outage.
            assert number < 3 or str(status) in shown.one().error

    run(main)


@pytest.mark.parametrize(
    ("kind", "error", "retry_s"),
    [
        ("webhook", DROPPED, 2),
        ("webhook", DOWN, 2),
        ("pagerduty", too_many(0), 2),
        ("webhook", too_many(10), 12),
    ],
)
def test_a_back_off_runs_while_its_attempt_does_as_in_alertmanager_but_a_named_time_after_it(
    kind, error, retry_s
):
    with OneIntegration(kind) as node:
        node.answer(Late(2, error), None)
        node.flush(A, until_s=20)
        assert node.tried_s == pytest.approx([0, retry_s], abs=0.05)

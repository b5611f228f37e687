"""The notification pipeline on virtual time: order of waiting, dedup between nodes, retries."""

import asyncio
import logging
from contextlib import suppress

import pytest
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter

from amfast.model.notification import ANSWER_S, Notification, NotifyError
from amfast.notify.queue.traffic import DEAD_AFTER, DEAD_SPACING_US, UNDER_WAY_MIN
from amfast.notify.traced import TracedPipeline
from amfast.telemetry.tracing.tracer import OtelTracer
from tests.support.alerts import alert
from tests.support.pipelines import FakeIntegration, PipelineNode
from tests.support.states import marshalled
from tests.support.virtual import VirtualClock, run_virtual


def test_an_attempt_without_a_limit_of_its_own_gets_what_is_left_of_its_flush() -> None:
    class Slow(FakeIntegration):
        async def notify(self, notification: Notification) -> None:
            limits.append(ANSWER_S.get())
            await self.clock.sleep(147)
            await super().notify(notification)

    limits: list[float] = []

    async def main(clock: VirtualClock) -> None:
        webhook = Slow(clock)
        webhook.failures = [NotifyError("no answer", retry=True) for _ in range(5)]
        with pytest.raises(TimeoutError):
            await PipelineNode(clock, webhook).flush(alert(i="1"), timeout_s=300)

    run_virtual(main)
    assert limits == [300, pytest.approx(153, abs=1), 10], (
        "who is slow but alive must not be cut off for ever"
    )


def test_the_same_state_is_notified_once() -> None:
    async def main(clock: VirtualClock) -> None:
        webhook = FakeIntegration(clock)
        node = PipelineNode(clock, webhook)
        await node.flush(alert(i="1"))
        await node.flush(alert(i="1"))
        await node.flush(alert(i="1"), alert(i="2"))
        await node.flush(alert(i="1"), alert(i="2", ends=0))
        await node.flush(alert(i="1", ends=0), alert(i="2", ends=0))
        await node.flush(alert(i="1", ends=0), alert(i="2", ends=0))
        assert [(reason, names) for _, reason, names in webhook.sent] == [
            ("first notification", ["1"]),
            ("new alerts added", ["1", "2"]),
            ("some alerts resolved", ["1", "2"]),
            ("all alerts resolved", ["1", "2"]),
        ]

    run_virtual(main)


def test_a_lasting_state_is_repeated_after_the_repeat_interval() -> None:
    async def main(clock: VirtualClock) -> None:
        webhook = FakeIntegration(clock)
        node = PipelineNode(clock, webhook)
        for _ in range(5):
            await node.flush(alert(i="1"), repeat_ns=25 * 10**9)
            await clock.sleep(10)
        assert [(at, reason) for at, reason, _ in webhook.sent] == [
            (0, "first notification"),
            (30, "repeat interval elapsed"),
        ]

    run_virtual(main)


def test_the_next_peer_stays_quiet_when_it_learns_of_the_notification_in_time() -> None:
    async def main(clock: VirtualClock) -> None:
        first_hook, second_hook = FakeIntegration(clock), FakeIntegration(clock)
        first, second = PipelineNode(clock, first_hook), PipelineNode(clock, second_hook, wait_s=15)
        first.nflog.on_change = second.nflog.merge
        await asyncio.gather(first.flush(alert(i="1")), second.flush(alert(i="1")))
        assert (len(first_hook.sent), len(second_hook.sent)) == (1, 0)

    run_virtual(main)


def test_the_resolution_of_one_alert_does_not_hide_that_of_another_which_a_peer_notified_as_firing() -> None:
    async def main(clock: VirtualClock) -> None:
        webhook = FakeIntegration(clock)
        first, second = PipelineNode(clock, webhook), PipelineNode(clock, webhook)
        first.nflog.on_change, second.nflog.on_change = second.nflog.merge, first.nflog.merge
        await second.flush(alert(i="1"), alert(i="2", ends=0))
        await first.flush(alert(i="2", ends=0))
        await second.flush(alert(i="1", ends=0))
        assert [(reason, names) for _, reason, names in webhook.sent] == [
            ("first notification", ["1", "2"]),
            ("all alerts resolved", ["1"]),
        ]

    run_virtual(main)


@pytest.mark.parametrize("failures", [0, 5])
def test_a_delivery_after_retries_is_no_collision(failures: int) -> None:
    async def main(clock: VirtualClock) -> None:
        webhook = FakeIntegration(clock)
        webhook.failures = [NotifyError("down", retry=True)] * failures
        here, there = PipelineNode(clock, webhook), PipelineNode(clock, FakeIntegration(clock))
        await here.flush(alert(i="1"))
        clock.skew_ns = 10**8
        await there.flush(alert(i="1"))
        here.nflog.merge(marshalled(there.nflog))
        assert here.nflog.take_collision("{}:{}") is not bool(failures)

    run_virtual(main)


def test_a_retry_waits_as_long_as_the_server_asks() -> None:
    async def main(clock: VirtualClock) -> None:
        webhook = FakeIntegration(clock)
        webhook.failures = [NotifyError("too many", retry=True, reason="rateLimited", after_s=40)]
        await PipelineNode(clock, webhook).flush(alert(i="1"), later=(alert(i="1"),))
        assert [at for at, _, _ in webhook.sent] == [40]

    run_virtual(main)


def test_the_next_peer_notifies_after_its_wait_when_no_entry_arrives() -> None:
    async def main(clock: VirtualClock) -> None:
        webhook = FakeIntegration(clock)
        await PipelineNode(clock, webhook, wait_s=15).flush(alert(i="1"), later=(alert(i="1"),))
        assert [at for at, _, _ in webhook.sent] == [16.5]

    run_virtual(main)


def test_a_resolution_is_notified_though_a_peer_without_the_alert_notified_that_all_is_resolved() -> None:
    async def main(clock: VirtualClock) -> None:
        webhook = FakeIntegration(clock)
        old, new = PipelineNode(clock, webhook), PipelineNode(clock, webhook)
        old.nflog.on_change, new.nflog.on_change = new.nflog.merge, old.nflog.merge
        await old.flush(alert(i="1"), alert(i="2"))
        await new.flush(alert(i="1", ends=0))
        await old.flush(alert(i="1", ends=0), alert(i="2", ends=0))
        await new.flush(alert(i="1", ends=0), alert(i="2", ends=0))
        assert [names for _, _, names in webhook.sent] == [["1", "2"], ["1"], ["1", "2"]]

    run_virtual(main)


def test_the_resolution_of_an_alert_that_was_notified_and_then_muted_is_notified_after_the_mute() -> None:
    async def main(clock: VirtualClock) -> None:
        webhook = FakeIntegration(clock)
        node = PipelineNode(clock, webhook)
        await node.flush(alert(i="1"), alert(i="2"))
        node.muted = {"2"}
        await node.flush(alert(i="1", ends=0), alert(i="2"))
        await node.flush(alert(i="1", ends=0), alert(i="2"))
        await node.flush(alert(i="2", ends=0))
        assert [names for _, _, names in webhook.sent] == [["1", "2"], ["1"]]
        node.muted = set()
        await node.flush(alert(i="2", ends=0))
        await node.flush(alert(i="2", ends=0))
        assert [(reason, names) for _, reason, names in webhook.sent[2:]] == [("all alerts resolved", ["2"])]

    run_virtual(main)


def test_a_node_notifies_what_was_due_and_what_has_joined_during_its_peer_wait() -> None:
    async def main(clock: VirtualClock) -> None:
        webhook = FakeIntegration(clock)
        node = PipelineNode(clock, webhook, wait_s=15)
        await node.flush(alert(i="1"), later=(alert(i="1", ends=5),))
        assert webhook.sent.pop() == (16.5, "first notification", ["1"])
        await node.flush(alert(i="1", ends=5))
        assert webhook.sent.pop() == (33, "all alerts resolved", ["1"])
        await node.flush(alert(i="1"), later=(alert(i="1"), alert(i="2")))
        node.muted = {"1"}
        await node.flush(alert(i="1"), alert(i="3"), later=(alert(i="1"), alert(i="3")))
        assert [names for _, _, names in webhook.sent] == [["1", "2"], ["3"]]

    run_virtual(main)


def test_what_is_muted_is_counted_once_a_flush_also_if_it_looks_again() -> None:
    async def main(clock: VirtualClock) -> None:
        webhook, three = FakeIntegration(clock), alert(i="3")
        node = PipelineNode(clock, webhook, FakeIntegration(clock, index=1), wait_s=15)
        node.muted, node.inhibited = {"2"}, {three.fingerprint: "3"}
        alerts = (alert(i="1"), alert(i="2"), three)
        await node.flush(*alerts, later=alerts)
        assert [names for _, _, names in webhook.sent] == [["1"]]
        assert node.count("notifications_suppressed_total", "silence") == 1
        assert node.count("notifications_suppressed_total", "inhibition") == 1
        await node.flush(*alerts, later=alerts)
        assert node.count("notifications_suppressed_total", "silence") == 2

    run_virtual(main)


def test_of_two_nodes_whose_waits_end_together_the_first_in_the_order_notifies() -> None:
    async def main(clock: VirtualClock) -> None:
        second_hook, third_hook = FakeIntegration(clock), FakeIntegration(clock)
        second, third = (
            PipelineNode(clock, second_hook, wait_s=15),
            PipelineNode(clock, third_hook, wait_s=30),
        )
        second.nflog.on_change = third.nflog.merge
        flushing = asyncio.ensure_future(third.flush(alert(i="1"), later=(alert(i="1"),)))
        await clock.sleep(15)  # out of step by just so much that both waits end at 30
        await second.flush(alert(i="1"), later=(alert(i="1"),))
        await flushing
        assert (len(second_hook.sent), len(third_hook.sent)) == (1, 0)

    run_virtual(main)


def test_a_node_that_finds_everything_notified_after_its_wait_does_not_take_the_alerts_anew() -> None:
    async def main(clock: VirtualClock) -> None:
        first_hook, second_hook = FakeIntegration(clock), FakeIntegration(clock)
        first, second = PipelineNode(clock, first_hook), PipelineNode(clock, second_hook, wait_s=15)
        first.nflog.on_change = second.nflog.merge
        await asyncio.gather(first.flush(alert(i="1")), second.flush(alert(i="1"), later=None))
        assert second_hook.sent == []

    run_virtual(main)


def test_no_attempt_follows_once_a_peer_has_notified_the_same() -> None:
    async def main(clock: VirtualClock) -> None:
        first_hook, second_hook = FakeIntegration(clock), FakeIntegration(clock)
        first, second = PipelineNode(clock, first_hook), PipelineNode(clock, second_hook)
        second.nflog.on_change = first.nflog.merge
        first_hook.failures = [NotifyError("busy", retry=True) for _ in range(100)]
        flushing = asyncio.ensure_future(first.flush(alert(i="1"), later=(alert(i="1"),)))
        await clock.sleep(5)
        await second.flush(alert(i="1"))
        await flushing
        assert (len(first_hook.sent), len(second_hook.sent)) == (0, 1)

    run_virtual(main)


def test_a_node_that_a_peer_overtakes_notifies_what_is_left() -> None:
    async def main(clock: VirtualClock) -> None:
        first_hook, second_hook = FakeIntegration(clock), FakeIntegration(clock)
        first, second = PipelineNode(clock, first_hook), PipelineNode(clock, second_hook)
        second.nflog.on_change = first.nflog.merge
        first_hook.failures = [NotifyError("busy", retry=True) for _ in range(8)]
        both = alert(i="1"), alert(i="2")
        flushing = asyncio.ensure_future(first.flush(*both, later=both))
        await clock.sleep(5)
        await second.flush(alert(i="1"))
        await flushing
        assert [(reason, names) for _, reason, names in first_hook.sent] == [("new alerts added", ["1", "2"])]

    run_virtual(main)


def test_silenced_alerts_are_left_out_and_a_group_of_only_those_notifies_nobody() -> None:
    async def main(clock: VirtualClock) -> None:
        webhook = FakeIntegration(clock)
        node = PipelineNode(clock, webhook)
        node.muted = {"1"}
        await node.flush(alert(i="1"))
        assert webhook.sent == []
        await node.flush(alert(i="1"), alert(i="2"))
        assert webhook.sent[0][2] == ["2"]
        assert node.count("notifications_suppressed_total", "silence") == 2

    run_virtual(main)


def test_a_retryable_failure_is_tried_again_with_growing_pauses() -> None:
    async def main(clock: VirtualClock) -> None:
        webhook = FakeIntegration(clock)
        webhook.failures = [NotifyError("busy", retry=True, reason="serverError") for _ in range(6)]
        node = PipelineNode(clock, webhook)
        await node.flush(alert(i="1"))
        gaps = [after - before for before, after in zip(webhook.attempts, webhook.attempts[1:], strict=False)]
        for step, gap in enumerate(gaps):
            assert 0.25 * 1.5**step <= gap <= 0.75 * 1.5**step
        assert len(webhook.sent) == 1
        assert node.count("notification_requests_total", "webhook") == 7
        assert node.count("notification_requests_failed_total", "webhook") == 6
        (latency,) = (one for one in node.counts.metrics() if one.name.endswith("latency_seconds"))
        assert sum(dict(latency.samples)["webhook",].counts) == 7  # type: ignore[union-attr]
        assert node.count("notifications_total", "webhook") == 1
        assert node.count("notifications_failed_total", "webhook", "serverError") == 0

    run_virtual(main)


def test_a_failure_is_logged_if_it_differs_from_the_last_and_so_is_the_final_success(
    caplog: pytest.LogCaptureFixture,
) -> None:
    caplog.set_level(logging.INFO)

    async def main(clock: VirtualClock) -> None:
        webhook = FakeIntegration(clock)
        webhook.failures = [
            NotifyError(text, retry=True) for text in ("refused", "refused", "503", "refused")
        ]
        await PipelineNode(clock, webhook).flush(alert(i="1"))
        assert len(webhook.sent) == 1

    run_virtual(main)
    errors = [vars(record)["attrs"]["err"] for record in caplog.records if "trying again" in record.msg]
    assert errors == ["refused", "503", "refused"]
    assert [vars(record)["attrs"]["attempts"] for record in caplog.records if record.msg == "Notified"] == [5]


def test_a_receiver_that_answers_is_notified_at_once_however_often() -> None:
    async def main(clock: VirtualClock) -> None:
        webhook = FakeIntegration(clock)
        node = PipelineNode(clock, webhook)
        for number in range(2 * UNDER_WAY_MIN):
            await node.flush(alert(i=str(number)))
        assert [at for at, _, _ in webhook.sent] == [0] * 2 * UNDER_WAY_MIN
        assert node.context.outbox.traffic.under_way == 0

    run_virtual(main)


def test_many_groups_try_a_dead_receiver_again_so_many_times_a_second() -> None:
    async def main(clock: VirtualClock) -> None:
        webhook = FakeIntegration(clock)
        webhook.failures = [NotifyError("refused", retry=True)] * 5000
        node = PipelineNode(clock, webhook)
        flushes = [asyncio.ensure_future(node.flush(alert(i="1"))) for _ in range(500)]
        await clock.sleep(4)
        for flush in flushes:
            flush.cancel()
        await asyncio.gather(*flushes, return_exceptions=True)
        assert len(webhook.attempts) <= DEAD_AFTER + 4e6 / DEAD_SPACING_US + 1

    run_virtual(main)


def test_what_waits_for_a_dead_receiver_is_cut_off_by_the_deadline_and_counted() -> None:
    async def main(clock: VirtualClock) -> None:
        webhook = FakeIntegration(clock)
        node = PipelineNode(clock, webhook)
        node.jam()
        with pytest.raises(TimeoutError):
            await node.flush(alert(i="1"))
        assert webhook.attempts == []
        assert node.count("notification_requests_total", "webhook") == 0
        assert node.count("notifications_failed_total", "webhook", "contextDeadlineExceeded") == 1

    run_virtual(main)


def test_a_notification_queued_for_a_dead_receiver_is_dropped_once_a_peer_has_delivered_it() -> None:
    async def main(clock: VirtualClock) -> None:
        webhook, other = FakeIntegration(clock), FakeIntegration(clock)
        node, peer = PipelineNode(clock, webhook), PipelineNode(clock, other)
        node.jam()
        waiting = asyncio.ensure_future(node.flush(alert(i="1"), later=(alert(i="1"),)))
        await clock.sleep(1)
        await peer.flush(alert(i="1"))
        node.nflog.merge(marshalled(peer.nflog))
        await waiting
        assert (len(other.sent), webhook.attempts) == (1, [])

    run_virtual(main)


def test_a_permanent_failure_is_logged_while_another_integration_is_still_retrying(
    caplog: pytest.LogCaptureFixture,
) -> None:
    """The other integration may be cut off in the end, and with it the flush."""

    async def main(clock: VirtualClock) -> None:
        slack, mail = FakeIntegration(clock), FakeIntegration(clock, index=1)
        slack.failures = [NotifyError("channel_not_found", retry=False)]
        mail.failures = [NotifyError("refused", retry=True)] * 100
        flush = asyncio.create_task(PipelineNode(clock, slack, mail).flush(alert(i="1")))
        await clock.sleep(20)
        flush.cancel()
        with suppress(asyncio.CancelledError):
            await flush

    run_virtual(main)
    (failed,) = (vars(one)["attrs"] for one in caplog.records if one.levelno == logging.ERROR)
    assert (failed["integration"], failed["err"]) == ("webhook[0]", "channel_not_found")


def test_a_permanent_failure_ends_the_flush_and_nothing_is_logged_as_sent() -> None:
    async def main(clock: VirtualClock) -> None:
        webhook = FakeIntegration(clock)
        webhook.failures = [NotifyError("bad request", retry=False, reason="clientError")]
        node = PipelineNode(clock, webhook)
        with pytest.raises(NotifyError, match=r"team/webhook\[0\]: bad request"):
            await node.flush(alert(i="1"))
        assert node.count("notifications_failed_total", "webhook", "clientError") == 1
        await node.flush(alert(i="1"))
        assert len(webhook.sent) == 1

    run_virtual(main)


def test_a_traced_flush_mutes_notifies_and_fails_as_any_other() -> None:
    exporter = InMemorySpanExporter()

    async def main(clock: VirtualClock) -> None:
        webhook = FakeIntegration(clock)
        webhook.failures = [NotifyError("refused", retry=False), NotifyError("busy", retry=True)]
        node = PipelineNode(clock, webhook)
        node.pipeline = TracedPipeline(node.pipeline.stages, [webhook], node.context)
        tracer = node.context.tracing.tracer = OtelTracer(exporter, 1.0)
        node.muted = {"2"}
        await node.flush(alert(i="2"))
        with pytest.raises(NotifyError, match="refused"):
            await node.flush(alert(i="1"), alert(i="2"))
        await node.flush(alert(i="1"), alert(i="2"))
        await node.flush(alert(i="1"), alert(i="2"))
        tracer.close()
        assert [names for _, _, names in webhook.sent] == [["1"]]

    run_virtual(main)
    spans = exporter.get_finished_spans()
    attempts = [span.status.description for span in spans if span.name == "notify.Integration.Notify"]
    assert attempts == ["refused", "busy", None]
    flushes = [span.status.is_ok for span in spans if span.name == "dispatch.AggregationGroup.flush"]
    assert flushes == [True, False, True, True]


@pytest.mark.parametrize(("failing", "reason"), [(True, "serverError"), (False, "contextDeadlineExceeded")])
def test_a_flush_that_runs_out_of_time_says_why(*, failing: bool, reason: str) -> None:
    async def main(clock: VirtualClock) -> None:
        webhook = FakeIntegration(clock)
        node = PipelineNode(clock, webhook)
        if failing:
            webhook.failures = [NotifyError("busy", retry=True, reason="serverError") for _ in range(100)]
        else:
            webhook.notify = lambda _notification: clock.sleep(1000)  # type: ignore[method-assign]
        with pytest.raises(TimeoutError):
            await node.flush(alert(i="1"), timeout_s=10)
        assert node.count("notifications_failed_total", "webhook", reason) == 1
        attempts = node.count("notification_requests_total", "webhook")
        assert node.count("notification_requests_failed_total", "webhook") == attempts, (
            "one that was cut off has failed"
        )

    run_virtual(main)


def test_one_failing_integration_stops_no_other_and_is_tried_alone_next_time() -> None:
    async def main(clock: VirtualClock) -> None:
        bad, good = FakeIntegration(clock, index=0), FakeIntegration(clock, index=1)
        bad.failures = [NotifyError("no", retry=False)]
        node = PipelineNode(clock, bad, good)
        with pytest.raises(NotifyError):
            await node.flush(alert(i="1"))
        await node.flush(alert(i="1"))
        assert (len(bad.sent), len(good.sent)) == (1, 1)

    run_virtual(main)


def test_without_send_resolved_the_resolution_is_logged_but_not_sent() -> None:
    async def main(clock: VirtualClock) -> None:
        webhook = FakeIntegration(clock, send_resolved=False)
        node = PipelineNode(clock, webhook)
        await node.flush(alert(i="1"), alert(i="2"))
        await node.flush(alert(i="1", ends=0), alert(i="2"), alert(i="3"))
        await node.flush(alert(i="1", ends=0), alert(i="2", ends=0), alert(i="3", ends=0))
        assert [names for _, _, names in webhook.sent] == [["1", "2"], ["2", "3"]]
        assert node.count("notifications_total", "webhook") == 3

    run_virtual(main)


def test_an_inhibited_alert_is_not_notified_and_not_counted_as_silenced_too() -> None:
    async def main(clock: VirtualClock) -> None:
        webhook = FakeIntegration(clock)
        node = PipelineNode(clock, webhook)
        alerts = [alert(i=name) for name in "123"]
        node.inhibited = {one.fingerprint: one.labels["i"] for one in alerts[:2]}
        node.muted = {"2", "3"}
        await node.flush(*alerts)
        assert webhook.sent == []
        assert node.count("notifications_suppressed_total", "inhibition") == 2
        assert node.count("notifications_suppressed_total", "silence") == 1
        node.inhibited = {}
        await node.flush(*alerts)
        assert [names for _, _, names in webhook.sent] == [["1"]]

    run_virtual(main)


def test_nothing_is_notified_before_the_cluster_has_settled_and_then_the_alerts_of_that_time() -> None:
    async def main(clock: VirtualClock) -> None:
        webhook = FakeIntegration(clock)
        node = PipelineNode(clock, webhook)
        node.settled.clear()
        clock.call_later(10, node.settled.set)
        await node.flush(alert(i="1"), later=(alert(i="1"), alert(i="2")))
        assert webhook.sent == [(10, "first notification", ["1", "2"])]

    run_virtual(main)


class SlowKeeper:
    """Has everything on disk after ten seconds."""

    def __init__(self, clock: VirtualClock) -> None:
        self.clock = clock
        self.records: list[bytes] = []

    def add(self, record: bytes) -> None:
        self.records.append(record)

    async def wait_written(self) -> None:
        await self.clock.sleep(10)


def test_a_notified_resolution_is_on_disk_before_the_group_forgets_it_and_gossip_does_not_wait() -> None:
    async def main(clock: VirtualClock) -> None:
        node = PipelineNode(clock, FakeIntegration(clock))
        persistence = node.nflog.persistence = SlowKeeper(clock)
        gossiped: list[float] = []
        node.nflog.on_change = lambda _record: gossiped.append(clock.elapsed_s)
        await node.flush(alert(i="1"))
        assert (clock.elapsed_s, gossiped, len(persistence.records)) == (0, [0], 1), "nothing is forgotten"
        over = alert(i="1", starts=-2, ends=-1)
        await node.flush(over)
        assert (clock.elapsed_s, gossiped, len(persistence.records)) == (10, [0, 0], 2)
        await node.flush(over)
        assert clock.elapsed_s == 10, "nothing was notified, so there is nothing to wait for"

    run_virtual(main)

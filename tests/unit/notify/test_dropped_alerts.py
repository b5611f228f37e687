"""What a pipeline does about the alerts that its stages drop."""

from copy import replace

import pytest
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter

from amfast.dispatch.flush import DetachedGroup, Flush, finished
from amfast.model.flush_alerts import Alerts
from amfast.model.notification import NotifyError
from amfast.mute.intervals import IntervalsByName
from amfast.notify.pipeline import Pipeline
from amfast.notify.sending.delivery import DeliveryTarget
from amfast.notify.sending.fallback import FallbackSettings
from amfast.notify.traced import TracedPipeline
from amfast.notify.view.stages import Muters, build_stages
from amfast.telemetry.tracing.tracer import OtelTracer
from tests.models.flush_alerts import PlainAlerts
from tests.support.alerts import alert, at
from tests.support.deliveries import hashes
from tests.support.flushes import HOUR_NS, flush_at, with_fields
from tests.support.nodes import Nodes
from tests.support.pipelines import FakeIntegration, MutedIf, PipelineNode
from tests.support.virtual import VirtualClock, run_virtual


def test_a_flush_whose_alerts_are_all_silenced_does_not_wait_for_the_peers():
    async def main(clock: VirtualClock) -> None:
        node = PipelineNode(clock, FakeIntegration(clock), wait_s=15)
        node.muted = {"a"}
        await node.flush(alert(i="a"))
        assert clock.elapsed_s == 0

    run_virtual(main)


def test_a_receiver_with_a_min_age_may_have_no_integrations():
    async def main(clock: VirtualClock) -> None:
        muters = Muters(MutedIf(lambda *_: False), MutedIf(lambda *_: False), IntervalsByName(()))
        pipeline = Pipeline(build_stages(muters), [], PipelineNode(clock).context, min_age_ns=HOUR_NS)
        assert not await pipeline(flush_at(at(0).ns), PlainAlerts((alert(i="a"),), at(0).ns))

    run_virtual(main)


class JoinedByB(DetachedGroup):
    """A group of ``a`` that ``b`` joins just after the flush has begun."""

    async def renew(self, flush: Flush, _alerts: Alerts) -> tuple[Flush, Alerts]:
        both = alert(i="a"), alert(i="b", starts=0.1)
        return with_fields(flush, first_now_ns=at(0).ns), PlainAlerts(both, flush.now_ns)


@pytest.mark.parametrize(("has_fallback", "expected"), [(False, "a"), (True, "ab")])
def test_an_alert_that_has_joined_the_retries_counts_as_stopped_by_a_mute_only_with_a_fallback(
    has_fallback, expected
):
    stopped = set()

    async def main(clock: VirtualClock) -> None:
        pager = FakeIntegration(clock)
        pager.failures = [NotifyError("down", retry=True) for _ in range(100)]
        node = PipelineNode(clock)
        context = replace(node.context, on_stopped=lambda _flush, alerts: stopped.update(alerts))
        fallback = FallbackSettings("team", "sms", HOUR_NS, [DeliveryTarget(FakeIntegration(clock))])
        pipeline = Pipeline(node.pipeline.stages, [pager], context, fallback if has_fallback else None)
        clock.call_later(20, lambda: node.muted.update("ab"))
        flush = flush_at(at(0).ns, group=JoinedByB(), deadline_us=clock.us_at(300), next_us=clock.us_at(300))
        await finished(await pipeline(flush, PlainAlerts((alert(i="a"),), flush.now_ns)))

    run_virtual(main)
    assert stopped == hashes(expected)


def test_a_trace_shows_which_stage_has_dropped_alerts_and_which_flush_had_news():
    exporter = InMemorySpanExporter()

    async def main(clock: VirtualClock) -> None:
        node = PipelineNode(clock)
        node.pipeline = TracedPipeline(node.pipeline.stages, [FakeIntegration(clock)], node.context)
        tracer = node.context.tracing.tracer = OtelTracer(exporter, 1.0)
        await node.flush(alert(i="a"))
        node.muted = {"b"}
        await node.flush(alert(i="a"), alert(i="b"))
        tracer.close()

    run_virtual(main)
    spans = exporter.get_finished_spans()
    (dropping,) = (span.attributes for span in spans if "alerting.suppressed.reason" in span.attributes)
    assert (dropping["alerting.suppressed.reason"], dropping["alerting.alerts.muted.count"]) == ("silence", 1)
    assert [len(span.events) for span in spans if span.name == "notify.DedupStage.Exec"] == [1, 0]


def test_a_min_age_holds_a_young_alert_back_although_no_other_stage_has_anything_to_do():
    config = """
    route: {receiver: page, group_wait: 1s, group_interval: 10s}
    receivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}]
    """
    with Nodes(config, extra="receivers: {page: {min_age: 1m}}") as nodes:
        nodes.post({"alertname": "Down"})
        nodes.pass_s(55)
        assert nodes.notified == []
        nodes.pass_s(30)
        assert len(nodes.notified) == 1

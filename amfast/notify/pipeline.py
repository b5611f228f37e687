"""The pipeline of one receiver: it runs the stages on a flush, and offers the result to each integration."""

from collections.abc import Awaitable, Iterator, Mapping, Sequence
from functools import partial, reduce
from itertools import filterfalse
from typing import ClassVar, Final

from amfast._ext.codec.pb import EntryFields
from amfast.dispatch.flush import Flush, FlushPipeline
from amfast.model.duration import format_duration
from amfast.model.flush_alerts import Alerts, only
from amfast.model.labels import Labels
from amfast.model.notification import Integration
from amfast.model.pace import Destination
from amfast.notify.acknowledgements import AcknowledgementStage
from amfast.notify.decision.case import Extension, View
from amfast.notify.decision.rules import has_muted_changes
from amfast.notify.decision.terms import listed_ago_ns, repeat_after_ns
from amfast.notify.escalation.stage import MinAgeStage
from amfast.notify.log.log_keys import IntegrationName
from amfast.notify.log.record import NO_HASHES, Hashes, united
from amfast.notify.sending.delivery import Delivery, DeliveryTarget
from amfast.notify.sending.delivery_context import DeliveryContext
from amfast.notify.sending.reconciler import Reconciler, reconciler_of
from amfast.notify.stages.mutes import InhibitStage, SilenceStage, TimeActiveStage, TimeMuteStage
from amfast.notify.stages.resolve_while_muted import ResolveWhileMutedStage
from amfast.notify.stages.stage import Muters, Stage, StageSetup
from amfast.notify.stages.timeouts import TimeoutStage
from amfast.notify.stages.trust import TrustStage
from amfast.notify.unannounced import Announced, Departures
from amfast.runtime.slices import in_steps

STAGES: Final[list[type[Stage]]] = [
    InhibitStage,
    TimeActiveStage,
    TimeMuteStage,
    AcknowledgementStage,
    SilenceStage,
    MinAgeStage,
    ResolveWhileMutedStage,
    TrustStage,  # It follows all that add muted alerts to a notification, as those may be unconfirmed too.
    TimeoutStage,
]
"""The daemon, explain, replay and the simulator all run these. Their extensions take part in the same order."""
_WAIT_AFTER_SETTLING: Final = 1 / 3
"""The part of its peer wait that a flush has left at least, if it has waited for the cluster to settle.

All nodes settle within two seconds of each other, counted from the same last join. With no wait left, they would
notify together.
"""


class Pipeline:
    """See :class:`amfast.dispatch.flush.FlushPipeline`."""

    _delivery_class: ClassVar[type[Delivery]] = Delivery

    def __init__(
        self,
        muters: Muters,
        integrations: Sequence[Integration | DeliveryTarget],
        context: DeliveryContext,
        min_age_ns: int = 0,
    ) -> None:
        self.muters, self.context, self.min_age_ns = muters, context, min_age_ns
        targets = (
            each if isinstance(each, DeliveryTarget) else DeliveryTarget(each) for each in integrations
        )
        self.deliveries = tuple(self._delivery_class(target, context) for target in targets)
        self.has_receivers = bool(integrations)
        self.all_deliveries = self.deliveries
        """The deliveries that keep records of the receiver's groups. A subclass may add those of another receiver."""
        self.extensions: tuple[Extension, ...] = ()
        """Every view begins with these."""
        self._add_deliveries()
        setup = StageSetup(muters, context, self.deliveries, self.all_deliveries, min_age_ns)
        self.stages = [stage(setup) for stage in STAGES if stage.is_needed(setup)]

    def _add_deliveries(self) -> None:
        """Add to :attr:`all_deliveries` and :attr:`extensions`, before the stages are built."""

    @property
    def recorded_settings(self) -> dict[str, object]:
        settings: dict[str, object] = {"minAge": format_duration(self.min_age_ns)} if self.min_age_ns else {}
        return settings if self.has_receivers else {**settings, "hasIntegrations": False}

    # The flush

    async def __call__(self, flush: Flush) -> None:
        context = self.context
        least_wait_us = 0
        if context.cluster is not None and not context.cluster.is_settled:
            # The position among the peers means nothing before the cluster has settled.
            await context.cluster.wait_settled()
            least_wait_us = int(context.cluster_wait_s() * _WAIT_AFTER_SETTLING * 1e6)
            before, flush = flush.alerts, await flush.group.renew(flush)
            for delivery in self.deliveries:
                delivery.note_wait(View(flush, flush.alerts, keeps_ended=not self.min_age_ns), before)
        departures = self._departures(flush)
        if departures is not None:
            await in_steps(departures.find_causes(flush.alerts, flush.now_ns), context.clock.pause)
        view = await self.run_stages(flush, is_counted=True)
        if departures is not None:
            view.after_peer_wait = partial(departures.record, view, context.recording)
        if self.deliveries:
            self._hand_over(view, least_wait_us)
        if not any(consumer.is_in_peer_wait for consumer in flush.group.consumers):
            view.end_peer_wait()
        self.conclude(view)

    async def run_stages(self, flush: Flush, *, is_counted: bool = False) -> View:
        view = self._new_view(flush)
        count = len(flush.alerts)
        for stage in self.stages:
            if count or stage.runs_without_alerts:
                await self._run_stage(stage, view)
                if stage.reason and (dropped := count - len(view.alerts)):
                    count -= dropped
                    if is_counted:
                        self.context.counts.suppressed[stage.reason] += dropped
        if self.deliveries and count < len(flush.alerts):
            has_passed = frozenset(view.alerts.hashes).__contains__
            view.muted = tuple(filterfalse(has_passed, flush.alerts.hashes))
            view.muted_resolved = tuple(filterfalse(has_passed, flush.alerts.resolved))
        return view

    def _new_view(self, flush: Flush) -> View:
        return View(flush, flush.alerts, self.extensions)

    def _run_stage(self, stage: Stage, view: View) -> Awaitable[None]:
        return stage.run(view)

    def _hand_over(self, view: View, least_wait_us: int) -> int:
        """Offer a view to each integration, and return the monotonic time at which the peer wait ends.

        On the first node, an integration that has nothing due needs no reconciler.
        """
        context, flush = self.context, view.flush
        if flush.number == 1:
            for delivery in self.all_deliveries:
                context.outbox.inheritance.take_undelivered(delivery.key(flush), view)
        if view.muted:
            self._report_stopped(view, self._undelivered(flush))
        wait_us = int(context.cluster_wait_s() * 1e6)
        # The peers that come before this node get their time to notify, if there may be anything to notify.
        if (
            wait_us
            and not view.alerts
            and not any(has_muted_changes(each.case(view)) for each in self.all_deliveries)
        ):
            wait_us = 0
        now_us = context.clock.monotonic_us()
        start_us = max((flush.began_us or now_us) + wait_us, now_us + least_wait_us) if wait_us else now_us
        for delivery in self.deliveries:
            reconciler = reconciler_of(flush.group, delivery) if flush.group.consumers else None
            if wait_us and not view.is_left_to_sibling:
                (reconciler or Reconciler(self, delivery, flush.group)).offer(view, start_us)
            elif reconciler is not None:
                reconciler.start(view)
            elif (view.alerts or not view.is_left_to_sibling) and (due := delivery.begin(view)) is not None:
                Reconciler(self, delivery, flush.group).start(view, due)
        return start_us

    # What the reconcilers ask

    async def renew(self, before: View) -> View:
        """The view as it would be if its flush began now. Its muted alerts are not counted twice."""
        view = await self.run_stages(await before.flush.group.renew(before.flush))
        view.trace = before.trace
        if view.muted != before.muted:
            self._report_stopped(view, self._retried(before.alerts, view.flush))
        return view

    def on_progress(self, reconciler: Reconciler) -> None:
        """A reconciler has queued, replaced or ended its notification."""

    def conclude(self, view: View) -> None:
        """Let the group drop the resolved alerts of a flush that no record needs, once all reconcilers are past it."""
        flush = view.flush
        for consumer in flush.group.consumers:
            if consumer.flush_number <= flush.number:
                return
        retained = NO_HASHES
        if self.deliveries and (resolved := flush.alerts.resolved):
            retained = reduce(united, [each.retained(flush) for each in self.all_deliveries], view.retained)
            if view.unconfirmed or view.is_left_to_sibling:
                # With one route for the day and one for the night, the active one has yet to notify these resolutions.
                known = NO_HASHES.union(*[each.record(flush).notified_or_due for each in self.all_deliveries])
                retained |= known if view.is_left_to_sibling else known & view.unconfirmed
            retained = retained and retained.intersection(resolved)
        flush.group.conclude(flush, retained)

    # The history, and mutes that interrupt a notification

    def _departures(self, flush: Flush) -> Departures | None:
        """What finds out for the history why alerts have ended unannounced; None if none can have."""
        if not (flush.group_info and self.deliveries and (resolved := flush.alerts.resolved)):
            return None
        before = self._announced(flush)
        if (
            all(announced.covers(resolved) for announced in before)
            or (waits := flush.group.waits(flush)) is None
        ):
            return None
        return Departures(waits, before, partial(self._announced, flush))

    def _announced(self, flush: Flush) -> list[Announced]:
        announced = []
        for delivery in self.deliveries:
            record = delivery.record(flush)
            announced.append(
                Announced(record.notified_or_due, record.at_ns, record.firing, delivery.role.send_resolved)
            )
        return announced

    def _retried(self, alerts: Alerts, flush: Flush, /) -> Hashes:
        """The alerts that Alertmanager would be retrying. One that has joined since waits for the next flush there."""
        return frozenset(alerts.hashes[position] for position in alerts.begun_before(flush.first_now_ns + 1))

    def _undelivered(self, flush: Flush) -> Hashes:
        """The new alerts of the notifications that an extra flush is about to replace."""
        if not flush.only_for:
            return NO_HASHES
        outgoing = (each.outgoing for each in flush.group.consumers if isinstance(each, Reconciler))
        return NO_HASHES.union(
            *[each.due.newly_firing() | each.due.reminders for each in outgoing if each is not None]
        )

    def _report_stopped(self, view: View, undelivered: Hashes) -> None:
        """See :attr:`amfast.notify.sending.delivery_context.DeliveryContext.on_stopped`."""
        if (on_stopped := self.context.on_stopped) is not None and (
            hashes := undelivered.intersection(view.muted)
        ):
            stopped = only(view.flush.alerts, hashes)
            on_stopped(
                view.flush,
                {each: stopped.labels_at(position) for position, each in enumerate(stopped.hashes)},
            )

    # What groups and readers ask

    def destinations(self, receiver: str) -> Iterator[tuple[IntegrationName, tuple[Destination, bool]]]:
        """See :attr:`amfast.notify.queue.queues.Queues.integrations`."""
        for delivery in self.all_deliveries:
            if isinstance(delivery.destination, Destination):
                integration = delivery.integration
                yield (
                    (delivery.logged_as or receiver, integration.kind, integration.index),
                    (delivery.destination, integration.send_resolved),
                )

    def wants_flap(self, _group_key: str, labels: Labels, /, *, is_rested: bool) -> bool:
        # An acknowledgement has to keep the last message true, but must not page more often than the alerts did before.
        return self.context.can_escalate(labels) or (is_rested and self.context.is_on_call(labels))

    def wants_flush_at_start(self, _group_key: str, /) -> bool:
        return False

    def on_peer_entry(self, entry: EntryFields) -> None:
        """A peer has notified one of the receiver's integrations."""

    def notified_ns(self, group_key: str, receiver: str) -> int:
        entries = (
            self.context.nflog.peek(delivery.key_of(group_key, receiver)) for delivery in self.deliveries
        )
        return max((entry.timestamp_ns for entry in entries if entry is not None), default=0)

    async def next_change_ns(self, flush: Flush, alerts: Alerts) -> int | None:
        """The first time after a flush at which another one may notify although no alert has changed; None for never.

        This is the one place that says which flushes explain and replay may skip. The daemon skips none.
        """
        times = [await stage.next_change_ns(flush, alerts) for stage in self.stages]
        for case in (delivery.case(View(flush, alerts)) for delivery in self.deliveries):
            left_ns = repeat_after_ns(case) - listed_ago_ns(case)
            if case.record.entry is not None and left_ns >= 0:
                times.append(flush.now_ns + left_ns + 1)
        return min((time for time in times if time is not None), default=None)


def min_age_of(pipeline: FlushPipeline) -> int:
    return pipeline.min_age_ns if isinstance(pipeline, Pipeline) else 0


def min_ages_ns(pipelines: Mapping[str, FlushPipeline]) -> dict[str, int]:
    """The ``min_age`` of each receiver that has one, and 0 for the others that have integrations."""
    return {
        name: min_age_of(each) for name, each in pipelines.items() if each.has_receivers or min_age_of(each)
    }

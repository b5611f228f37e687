"""The pipeline of one receiver: the stages one after the other, then all integrations side by side."""

from collections.abc import Awaitable, Callable, Iterator, Sequence
from copy import replace
from functools import partial, reduce
from itertools import filterfalse
from typing import ClassVar, Final

from amfast.dispatch.flush import (
    STAGGER,
    Background,
    FinishFlush,
    Flush,
    Outcome,
    Staged,
    YoungAlerts,
    spacing_ns,
)
from amfast.model.flush_alerts import Alerts
from amfast.model.labels import Labels
from amfast.model.news import only
from amfast.model.notification import Integration
from amfast.model.pace import Destination
from amfast.notify.decision.rules import has_muted_news, news_again
from amfast.notify.decision.terms import listed_ago_ns, repeat_after_ns
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.log.log_keys import IntegrationName
from amfast.notify.log.record import NO_HASHES, latest, united
from amfast.notify.sending.delivery import Delivery, DeliveryTarget, FinishDelivery
from amfast.notify.sending.fallback import Fallback, FallbackSettings
from amfast.notify.sending.side_by_side import SideBySide, combined
from amfast.notify.unannounced import Announced, Departures
from amfast.notify.view.stages import Stage
from amfast.runtime.slices import completed, exhaust, in_steps

Step = Callable[[Flush, Alerts], Awaitable[Alerts]]
_Conclude = Callable[[Flush, Alerts], frozenset[int]]

_WAIT_AFTER_SETTLING: Final = 1 / 3
"""The part of its peer wait that a flush has left at least, if it has waited for the cluster to settle.

All nodes settle within two seconds of each other, counted from the same last join. With no wait left, they would
notify together.
"""


class Pipeline:
    """See :class:`amfast.dispatch.flush.FlushPipeline`."""

    _delivery_class: ClassVar[type[Delivery]] = Delivery
    _skips_idle_stages: ClassVar[bool] = True

    def __init__(
        self,
        stages: Sequence[Stage],
        integrations: Sequence[Integration | DeliveryTarget],
        context: DeliveryContext,
        fallback: FallbackSettings | None = None,
        min_age_ns: int = 0,
    ) -> None:
        self.stages = stages = list(
            filter(None, (stage.in_pipeline(context, min_age_ns) for stage in stages))
        )
        delivery_class = self._delivery_class
        self.context = context
        self._steps = [(stage, self._step(stage)) for stage in stages]
        deliveries = []
        for integration in integrations:
            target = integration if isinstance(integration, DeliveryTarget) else DeliveryTarget(integration)
            deliveries.append(delivery_class(target, context))
        self.deliveries = tuple(deliveries)
        self.fallback: Fallback | None = None
        self._all_deliveries = self.deliveries
        """The deliveries of the receiver, and then those of its fallback."""
        if fallback is not None:
            self.fallback = Fallback(fallback, self.deliveries, context, delivery_class)
            self._all_deliveries += self.fallback.deliveries
        self._resolves_while_muted = any(each.role.resolves_while_muted for each in self._all_deliveries)
        self.has_receivers = bool(integrations)
        self.min_age_ns = min_age_ns
        self._stages_without_hours = [stage for stage in stages if not stage.is_by_route_hours]
        self.has_short_way = self._skips_idle_stages and not any(stage.needs_background for stage in stages)

    @property
    def all_deliveries(self) -> Sequence[Delivery]:
        return self._all_deliveries

    async def __call__(self, flush: Flush, alerts: Alerts) -> Outcome:
        """Run one flush."""
        context = self.context
        context.counts.long_flushes += 1
        least_wait_s = 0.0
        if context.cluster is not None and not context.cluster.is_settled:
            # The position among the peers means nothing before the cluster has settled.
            await context.cluster.wait_settled()
            least_wait_s = context.cluster_wait_s() * _WAIT_AFTER_SETTLING
            flush, alerts = await self._after_settling(flush, alerts)
        if (departures := self._departures(flush, alerts)) is not None:
            await in_steps(departures.sorting_out(alerts, flush.now_ns), context.clock.pause)
        flush, alerts = await self._run_stages(flush, alerts, is_counted=True)
        staged = self._staged(flush, alerts, departures)
        return await self._to_end(partial(staged.finish, context.clock, least_wait_s), flush, staged.end)

    async def _to_end(self, finish: FinishFlush, flush: Flush, end: Callable[[], None] | None) -> Outcome:
        """Do the rest of a flush on the long way. ``end`` is :attr:`amfast.dispatch.flush.Staged.end`."""
        unconfirmed = flush.unusual.unconfirmed
        outcome: Outcome = NO_HASHES
        try:
            outcome = await finish()
        finally:
            if end is not None and isinstance(outcome, frozenset):
                end()
        if not isinstance(outcome, frozenset):
            return partial(self._to_end, outcome, flush, end) if end is not None or unconfirmed else outcome
        return united(outcome, unconfirmed & self._told_or_owed(flush)) if unconfirmed else outcome

    def stage_at_once(self, flush: Flush, alerts: Alerts) -> Staged | None:
        context = self.context
        if context.cluster is not None and not context.cluster.is_settled:
            return None
        if self.fallback is not None:
            flush = self.fallback.annotate(flush)
        passed = alerts
        drops = []
        for stage in self.stages if flush.has_hours else self._stages_without_hours:
            if (outcome := stage.at_once(flush, passed)) is None:
                return None
            flush, left = outcome
            if left is not passed and (dropped := len(passed) - len(left)):
                drops.append((stage.reason, dropped))
                flush = replace(flush, is_quiet_time=True) if stage.is_by_time else flush
                if not (passed := left):
                    break
        if drops:
            flush = self._note_drops(flush, alerts, passed, drops, is_counted=True)
        if (departures := self._departures(flush, alerts)) is not None:
            exhaust(departures.sorting_out(alerts, flush.now_ns))
        context.counts.short_flushes += 1
        return self._staged(flush, passed, departures)

    def _departures(self, flush: Flush, alerts: Alerts) -> Departures | None:
        """What finds out for the history why alerts have ended unannounced; None if none can have."""
        if not (flush.group_info and self.deliveries and (resolved := alerts.resolved)):
            return None
        before = self._announced(flush)
        if all(announced.covers(resolved) for announced in before) or (waits := flush.group.waits()) is None:
            return None
        return Departures(waits, before, partial(self._announced, flush))

    def _announced(self, flush: Flush) -> list[Announced]:
        announced = []
        for delivery in self.deliveries:
            record = delivery.record(flush)
            announced.append(
                Announced(record.told_or_owed, record.at_ns, record.firing, delivery.role.send_resolved)
            )
        return announced

    def _staged(self, flush: Flush, alerts: Alerts, departures: Departures | None) -> Staged:
        """Say what is left to do with the alerts that have passed the stages."""
        context = self.context
        unusual = flush.unusual
        end = None if departures is None else partial(departures.record, flush, context.recording)
        if flush.number == 1:
            for delivery in self._all_deliveries:
                context.outbox.inheritance.take_debts(delivery.key(flush), flush, alerts)
        if flush.muted and (unusual.only_for or self.fallback is not None):
            owed = self._on_their_way(flush) if unusual.only_for else self.never_arrived(flush.group_key)
            self._report_stopped(flush, owed)
        if not alerts and flush.is_off_duty:
            return Staged(flush, 0.0, partial(self._in_place_of_earlier, self._stand_by, flush, alerts), end)
        if unusual.acknowledged is not None:
            self._inherit_acknowledged(flush)
        if not self.deliveries or not (
            alerts or any(has_muted_news(delivery.case(flush, alerts)) for delivery in self._all_deliveries)
        ):
            return Staged(flush, 0.0, partial(self._in_place_of_earlier, self._pass_over, flush, alerts), end)
        # The peers that come before this node get their time to notify.
        wait_s = context.cluster_wait_s()
        return Staged(flush, wait_s, partial(self._deliver, flush, alerts, wait_s * STAGGER), end)

    def _deliver(self, flush: Flush, alerts: Alerts, stagger_s: float) -> Outcome:
        """See :attr:`amfast.dispatch.flush.Staged.deliver`."""
        if self.fallback is not None:
            runs = self.fallback.begin(flush, alerts, self._renew, stagger_s)
            return runs if isinstance(runs, frozenset) else partial(_combining, runs)
        pending = NO_HASHES
        finishes = []
        for delivery in self.deliveries:
            if not isinstance(finish := delivery.begin(flush, alerts), frozenset):
                finishes.append(finish)
            elif finish:
                pending = united(pending, finish)
        if len(finishes) == 1 and not pending:
            return partial(finishes[0], self._renew, stagger_s, None)
        if not finishes:
            return pending
        return SideBySide([partial(self._deliver_in_task, finish, stagger_s) for finish in finishes], pending)

    async def _after_settling(self, flush: Flush, before: Alerts) -> tuple[Flush, Alerts]:
        """Take the alerts anew. Those that have ended while the cluster settled stay due."""
        flush, alerts = await flush.group.renew(flush, before)
        for delivery in self.deliveries:
            delivery.note_wait(flush, before, alerts)
        return flush, alerts

    def _inherit_acknowledged(self, flush: Flush) -> None:
        """At a group's first flush, take over what was notified of its acknowledged alerts under another key."""
        if flush.number == 1 and flush.unusual.acknowledged is not None:
            for delivery in self._all_deliveries:
                if delivery.role.send_resolved:
                    self.context.outbox.inheritance.take_heard(
                        delivery.key(flush), flush, flush.unusual.acknowledged.hashes
                    )

    def _in_place_of_earlier(self, conclude: _Conclude, flush: Flush, alerts: Alerts) -> Outcome:
        """Conclude a flush that sends nothing, once earlier flushes have ceased to deliver."""
        for delivery in self._all_deliveries:
            if delivery.outgoing(delivery.key(flush)) is not None:
                return partial(self._take_over, conclude, flush, alerts)
        return conclude(flush, alerts)

    async def _take_over(self, conclude: _Conclude, flush: Flush, alerts: Alerts) -> frozenset[int]:
        for delivery in self._all_deliveries:
            await delivery.take_over(flush)
        return conclude(flush, alerts)

    def _pass_over(self, flush: Flush, alerts: Alerts) -> frozenset[int]:
        """Take in a flush that is news to nobody, and give the alerts whose resolution is pending."""
        if self.fallback is not None:
            for delivery in self.deliveries:
                self.fallback.forget(delivery, flush, alerts)
        return reduce(united, [each.pass_over(flush, alerts) for each in self._all_deliveries], NO_HASHES)

    def _stand_by(self, flush: Flush, _alerts: Alerts) -> frozenset[int]:
        """Leave the log and all that is owed to the twin on duty, and keep the alerts whose end it has yet to notify.

        With one route for the day and one for the night, the night's group would else take the day's alerts for muted.
        """
        return self._told_or_owed(flush)

    def _told_or_owed(self, flush: Flush) -> frozenset[int]:
        return reduce(united, [each.record(flush).told_or_owed for each in self._all_deliveries], NO_HASHES)

    def destinations(self, receiver: str) -> Iterator[tuple[IntegrationName, tuple[Destination, bool]]]:
        """See :meth:`amfast.notify.sending.outbox.Outbox.on_reload`."""
        for delivery in self._all_deliveries:
            if isinstance(delivery.destination, Destination):
                integration = delivery.integration
                yield (
                    (delivery.logged_as or receiver, integration.kind, integration.index),
                    (delivery.destination, integration.send_resolved),
                )

    def wants_blip(self, group_key: str, labels: Labels, *, is_rested: bool) -> bool:
        if self.context.can_escalate(labels) or (self.fallback and self.fallback.stands_in(group_key)):
            return True
        # An acknowledgement has to keep the last message true, but must not page more often than the alerts did before.
        return is_rested and self.context.is_on_call(labels)

    def never_arrived(self, group_key: str) -> frozenset[int]:
        if self.fallback is None:
            return frozenset()
        return self.fallback.never_arrived(group_key)

    def notified_ns(self, group_key: str, receiver: str) -> int:
        entries = (
            self.context.nflog.peek(delivery.key_of(group_key, receiver)) for delivery in self.deliveries
        )
        return max((entry.timestamp_ns for entry in entries if entry is not None), default=0)

    def last_message_ns(self, group_key: str, receiver: str) -> int:
        """The wall time at which an integration or the fallback has last got a firing alert of a group; 0 if none."""
        entries = (
            self.context.nflog.peek(delivery.key_of(group_key, receiver)) for delivery in self._all_deliveries
        )
        return max((entry.timestamp_ns for entry in entries if entry is not None and entry.firing), default=0)

    async def next_change_ns(self, flush: Flush, alerts: Alerts) -> int | None:
        """The first time after a flush at which another one may notify although no alert has changed; None for never.

        This is the one place that says which flushes explain and replay may skip. The daemon skips none.
        """
        times = [await stage.next_change_ns(flush, alerts) for stage in self.stages]
        for case in (delivery.case(flush, alerts) for delivery in self.deliveries):
            left_ns = repeat_after_ns(case) - listed_ago_ns(case)
            if case.record.entry is not None and left_ns >= 0:
                times.append(flush.now_ns + left_ns + 1)
        return min((time for time in times if time is not None), default=None)

    async def _run_stages(self, flush: Flush, alerts: Alerts, *, is_counted: bool) -> tuple[Flush, Alerts]:
        """Give the alerts that pass all stages, and the flush with the hashes of the others."""
        passed = alerts
        count = len(alerts)
        drops = []
        flush = flush if self.fallback is None else self.fallback.annotate(flush)
        for stage, step in self._steps:
            if stage.is_idle(flush, passed) and self._skips_idle_stages:
                continue
            if stage.needs_background and self.deliveries:
                flush = replace(
                    flush, unusual=replace(flush.unusual, background=self._background(flush, alerts))
                )
            elif not count:
                continue
            if self.deliveries:
                flush = await stage.annotate(flush, passed)
            before, passed = passed, await step(flush, passed)
            if stage.is_by_age and self.deliveries and (held := len(before.firing) - len(passed.firing)):
                young = YoungAlerts(held, self.min_age_ns + spacing_ns(self.min_age_ns))
                flush = replace(flush, unusual=replace(flush.unusual, young=young))
            if dropped := count - len(passed):
                count -= dropped
                drops.append((stage.reason, dropped))
                flush = replace(flush, is_quiet_time=True) if stage.is_by_time else flush
        if drops:
            flush = self._note_drops(flush, alerts, passed, drops, is_counted=is_counted)
        return flush, passed

    def _note_drops(
        self,
        flush: Flush,
        alerts: Alerts,
        passed: Alerts,
        drops: Sequence[tuple[str, int]],
        *,
        is_counted: bool,
    ) -> Flush:
        """Give the flush with the alerts that have not passed. ``drops`` says how many there are for each reason."""
        if is_counted:
            for reason, dropped in drops:
                self.context.counts.suppressed[reason] += dropped
        if not self.deliveries:
            return flush
        if self._resolves_while_muted and not alerts.firing:
            flush = self._note_end_under_mute(flush, alerts)
        has_passed = frozenset(passed.hashes).__contains__
        return replace(
            flush,
            muted=tuple(filterfalse(has_passed, alerts.hashes)),
            muted_among=alerts,
            muted_resolved=tuple(filterfalse(has_passed, alerts.resolved)),
        )

    def _note_end_under_mute(self, flush: Flush, alerts: Alerts) -> Flush:
        """The stages after the inhibition do not see the alerts that it has dropped, so they are asked here."""
        is_quiet = any(stage.is_quiet(flush) for stage in self.stages)
        if is_quiet and not flush.is_quiet_time and len(flush.shifts) > 1:
            return flush  # Nobody has looked whether a twin is on duty, which may have other alerts.
        run_out = self.context.run_out
        if run_out is not None and completed(run_out.finding(alerts, self.context.clock)):
            return flush
        unusual = replace(flush.unusual, is_over_under_mute=True, is_over_in_quiet_time=is_quiet)
        return replace(flush, unusual=unusual)

    def _background(self, flush: Flush, alerts: Alerts) -> Background:
        cases = [delivery.case(flush, alerts) for delivery in self.deliveries]
        logged = frozenset[int]().union(*[frozenset(case.record.firing) - news_again(case) for case in cases])
        recovered_ns = latest(
            *[case.record.recovered_ns(alerts.firing) for case in cases if case.role.send_resolved]
        )
        called_ns = self.last_message_ns(flush.group_key, flush.receiver)
        return Background(alerts, self._told_or_owed(flush), logged, called_ns, recovered_ns)

    def _step(self, stage: Stage) -> Step:
        return stage.__call__

    async def _deliver_in_task(self, finish: FinishDelivery, stagger_s: float) -> Outcome:
        await self.context.clock.pause()  # A new task would otherwise overtake the flushes that wait.
        return await finish(self._renew, stagger_s, None)

    async def _renew(self, flush: Flush, alerts: Alerts) -> tuple[Flush, Alerts]:
        """The flush as it would reach the deliveries if it began now. Its muted alerts are not counted twice."""
        muted_before = flush.muted
        flush, passed = await self._run_stages(*await flush.group.renew(flush, alerts), is_counted=False)
        self._inherit_acknowledged(flush)
        if flush.muted != muted_before:
            # A message may list acknowledged alerts, which had not passed the stages before either.
            owed = frozenset(alerts.hashes).difference(muted_before)
            if self.fallback is None:
                # An alert that has joined the retries would wait for the next flush in Alertmanager too.
                owed &= {
                    alerts.hashes[position]
                    for position in alerts.begun_before(flush.unusual.first_now_ns + 1)
                }
            self._report_stopped(flush, owed)
        return flush, passed

    def _on_their_way(self, flush: Flush) -> frozenset[int]:
        """The new alerts of the notifications that a flush is about to take over."""
        outgoing = (delivery.outgoing(delivery.key(flush)) for delivery in self._all_deliveries)
        dues = [notification.due for notification in outgoing if notification is not None]
        return frozenset[int]().union(*[due.newly_firing() | due.reminders for due in dues])

    def _report_stopped(self, flush: Flush, owed: frozenset[int]) -> None:
        """See :attr:`amfast.notify.delivery_context.DeliveryContext.on_stopped`."""
        if not owed:
            return
        on_stopped = self.context.on_stopped
        hashes = owed.intersection(flush.muted)
        if on_stopped is None or flush.muted_among is None or not hashes:
            return
        if stopped := only(flush.muted_among, hashes):
            on_stopped(
                flush,
                {
                    alert_hash: stopped.labels_at(position)
                    for position, alert_hash in enumerate(stopped.hashes)
                },
            )


async def _combining(
    runs: Callable[[], Awaitable[Sequence[frozenset[int] | BaseException]]],
) -> frozenset[int]:
    return combined(await runs())

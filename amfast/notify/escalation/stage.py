"""The stage that escalates: it holds alerts back from a receiver until they have reached its ``min_age``."""

from collections.abc import Iterable, Iterator, Mapping
from copy import replace
from typing import Final, NamedTuple

from amfast.dispatch.flush import MARGIN_US, Flush
from amfast.model.duration import format_duration
from amfast.model.episode import QUIET_S
from amfast.model.flush_alerts import Alerts, only
from amfast.model.mutes_found import NO_MUTES
from amfast.model.notification import ESCALATION_LABEL, Notification
from amfast.model.span import Span
from amfast.model.timestamp import NS
from amfast.notify.decision import terms
from amfast.notify.decision.case import Case, Draft, Due, Extension, Settled, View
from amfast.notify.decision.rules import new_again
from amfast.notify.escalation import ages
from amfast.notify.escalation.active_hours import AgePauses
from amfast.notify.escalation.ages import AgeSample
from amfast.notify.escalation.group import (
    NO_ESCALATION,
    Escalation,
    call_gap_ns,
    escalation_of,
    primaries_of,
    spacing_ns,
)
from amfast.notify.log.facts import ALERTS_MAX
from amfast.notify.log.log_keys import key_of_ages
from amfast.notify.log.record import NO_HASHES, Hashes, Times, latest
from amfast.notify.sending.delivery import last_firing_ns
from amfast.notify.stages.stage import Stage, StageSetup
from amfast.runtime.slices import STEP_ITEMS, batches

_SILENCES_KNOWN_NS: Final = 1800 * NS
"""A node remembers all silences of this period, so it can detect a sample that wrongly says "muted"."""
_HAND_OVER_NS: Final = NS
"""When a route becomes active, its sibling's last notification gets this long to finish, to avoid a duplicate."""


class Background(NamedTuple):
    """What the receiver's integrations and its fallback know of a group. Alerts are named by hash."""

    alerts: Alerts
    """All alerts of the flush."""
    notified: Hashes
    """The alerts that some integration was notified of as firing, or that are undelivered."""
    logged: Hashes
    """The alerts that the last notification of some integration had as firing."""
    recovered_ns: Times
    """For the firing alerts whose last notification to some integration was a resolution, its time."""


class _Escalating(Extension):
    """``young_max_ns`` is 0, or the time within which an alert that was held back escalates if it goes on firing."""

    def __init__(self, young_max_ns: int) -> None:
        self._young_max_ns = young_max_ns

    def select(self, case: Case) -> Case:
        """An integration gets no resolution of an alert that has escalated only to another integration."""
        return case.without(
            frozenset(case.alerts.resolved).difference(case.record.notified_or_due, case.record.resolved)
        )

    def holds_resolution(self, draft: Draft) -> bool:
        """Short alerts may follow each other all day, and an escalation that joins an open incident pages nobody."""
        case = draft.case
        ends_ns = terms.ends_ns(case.alerts, case.record.notified.intersection(draft.resolved))
        return (
            bool(self._young_max_ns)
            and case.flush.now_ns < max(ends_ns.values(), default=0) + self._young_max_ns
        )

    def annotate(self, notification: Notification, due: Due) -> None:
        notification.must_be_noticed |= bool(due.newly_firing())

    def on_delivered(self, settled: Settled, due: Due) -> Settled:
        """After a crash the group may lack a notified alert. Its resolution would count as never notified."""
        if not due.case.role.send_resolved:
            return settled
        absent = frozenset(due.case.record.firing).difference(due.firing, due.resolved)
        return settled._replace(record=settled.record.with_pending(absent))


class MinAgeStage(Stage):
    """Drops the alerts that are too young, and the resolutions of those that were never notified.

    An extra flush notifies an alert when it is old enough. Beside an alert that has escalated, the stage asks for that
    flush only when the last notification is ``call_gap_ns`` old, or a spreading outage would page for each host.
    The gap holds no alert back from a flush that comes sooner, as a regular one may.
    """

    span_name = "notify.MinAgeStage.Exec"
    reason = "min_age"
    runs_without_alerts = True

    def __init__(self, setup: StageSetup) -> None:
        super().__init__(setup)
        self._min_age_ns = setup.min_age_ns
        self._built_ns = setup.context.clock.now_ns()
        """The start or the last reload. The node may have forgotten the inhibitions that ended before it."""

    @classmethod
    def is_needed(cls, setup: StageSetup) -> bool:
        return bool(setup.deliveries and setup.min_age_ns)

    async def run(self, view: View) -> None:
        labels = {**view.flush.route_labels, ESCALATION_LABEL: format_duration(self._min_age_ns)}
        view.flush = replace(view.flush, route_labels=dict(sorted(labels.items())))
        view.is_escalation = True
        view.keeps_ended = False  # An alert that has resolved need not escalate.
        background, firing = self._background(view), len(view.alerts.firing)
        if view.alerts or not view.is_quiet_time or not await self._await_active_hours(view, background):
            view.alerts = await self._old_enough(view, background)
        has_young = len(view.alerts.firing) < firing
        view.extend(_Escalating(self._min_age_ns + spacing_ns(self._min_age_ns) if has_young else 0))

    def _background(self, view: View) -> Background:
        flush, setup = view.flush, self._setup
        cases = [replace(delivery.case(view), alerts=flush.alerts) for delivery in setup.deliveries]
        notified = NO_HASHES.union(
            *[delivery.record(flush).notified_or_due for delivery in setup.all_deliveries]
        )
        logged = NO_HASHES.union(*[frozenset(case.record.firing) - new_again(case) for case in cases])
        recovered_ns = latest(
            *[case.record.recovered_ns(case.alerts.firing) for case in cases if case.role.send_resolved]
        )
        return Background(flush.alerts, notified, logged, recovered_ns)

    async def _old_enough(self, view: View, background: Background) -> Alerts:
        flush, alerts = view.flush, view.alerts
        samples = await self._samples(flush, background, alerts)
        now_ns = flush.now_ns
        downtimes = self._context.restored.downtimes
        due_ns = {
            alert_hash: now_ns + self._min_age_ns - samples[alert_hash].advanced(now_ns, downtimes)
            for alert_hash in alerts.firing
            if alert_hash in samples
        }
        is_escalated = not background.notified.isdisjoint(alerts.firing)
        if due_ns and (flush.active_time_intervals or flush.mute_time_intervals):
            due_ns |= await self._after_swap_ns(flush, alerts, due_ns)
        if due_ns and not is_escalated:
            old_enough = {alert_hash for alert_hash, at_ns in due_ns.items() if at_ns <= now_ns}
            # If one alert escalates anyway, the others must not wait for the next flush. So all wait, or none.
            if (
                old_enough
                and (spared_ns := await self._spared_until_ns(flush, alerts, old_enough)).keys() == old_enough
            ):
                due_ns |= spared_ns
            due_ns = _with_followers(due_ns, spacing_ns(self._min_age_ns))
        elif flush.is_extra and (further := due_ns.keys() - background.notified):
            further_ns = {alert_hash: due_ns[alert_hash] for alert_hash in further}
            due_ns |= _with_followers(further_ns, spacing_ns(self._min_age_ns))
        young = {alert_hash: at_ns for alert_hash, at_ns in due_ns.items() if at_ns > flush.now_ns}
        has_passed = len(young) < len(alerts.firing)
        before = escalation_of(flush.group)
        # An acknowledged alert leaves the group in each gap, and is remembered while anything is acknowledged.
        acknowledged = view.acknowledged and view.acknowledged | before.acknowledged.difference(alerts.hashes)
        passed_ns = flush.now_ns if has_passed else before.passed_ns
        is_first = not has_passed and background.notified.isdisjoint(background.alerts.firing)
        watch_ns = self._watch_ns(samples)
        escalation = Escalation(
            flushed_ns=now_ns,
            has_begun=has_passed,
            has_young=bool(young),
            passed_ns=passed_ns,
            acknowledged=acknowledged,
            watch_ns=watch_ns if is_first else 0,
            in_gap=self._in_gap(flush, alerts, samples) if has_passed else NO_ESCALATION.in_gap,
            further_watch_ns=0 if is_first else watch_ns,
        )
        _remember(flush, escalation)
        if young:
            next_ns = min(young.values())
            is_call = len(young) < len(due_ns)
            if is_call or is_escalated:
                # The clock of the peer that has sent the last message may be ahead.
                last_ns = last_firing_ns(self._setup.all_deliveries, flush.group_key, flush.receiver)
                called_ns = now_ns if is_call else min(last_ns, now_ns)
                next_ns = max(next_ns, called_ns + call_gap_ns(self._min_age_ns, flush.interval_us))
            self._flush_at(flush, next_ns)
        held = young.keys() | (frozenset(alerts.resolved) - background.notified)
        return only(alerts, frozenset(alerts.hashes) - held) if held else alerts

    async def next_change_ns(self, flush: Flush, _alerts: Alerts) -> int | None:
        """A regular flush takes the alerts that have become old enough."""
        return flush.now_ns if escalation_of(flush.group).has_young else None

    async def _after_swap_ns(self, flush: Flush, alerts: Alerts, due_ns: Mapping[int, int]) -> dict[int, int]:
        """The new due times of the alerts that have escalated to an alternate, if a primary receiver was swapped."""
        pauses = AgePauses(self._muters.intervals, flush, flush.now_ns - self._min_age_ns)
        episodes = {}
        change_ns = 0
        for positions in batches(range(len(alerts))):
            for position in positions:
                alert_hash = alerts.hashes[position]
                swapped_ns = pauses.swapped_ns(alerts, position)
                if alert_hash in due_ns and due_ns[alert_hash] < swapped_ns:
                    episodes[alert_hash] = alerts.labels_at(position), alerts.episodes_ns(position, 1)[0]
                    change_ns = swapped_ns
            await self._context.clock.pause()
        if not episodes or (elsewhere := self._context.notified_elsewhere) is None:
            return {}
        return dict.fromkeys(await elsewhere.handed_over(episodes, change_ns), change_ns + self._min_age_ns)

    async def _spared_until_ns(self, flush: Flush, alerts: Alerts, old: set[int]) -> dict[int, int]:
        """For the ``old`` alerts that no primary receiver knows: when their current firing reaches ``group_wait``.

        These alerts flap too briefly for the primary routes to notify them, so nobody could have acknowledged them.
        """
        aged = only(alerts, frozenset(old))
        flaps = {}
        ends_ns = {}
        times_ns = zip(aged.episodes_ns(0, len(aged)), aged.starts_ns(0, len(aged)), strict=True)
        for position, (began_ns, starts_ns) in enumerate(times_ns):
            if began_ns < starts_ns <= flush.now_ns and (primaries := primaries_of(flush, aged, position)):
                labels = aged.labels_at(position)
                alert_hash = aged.hashes[position]
                ends_ns[alert_hash] = starts_ns + primaries.group_wait_ns
                if flush.now_ns < ends_ns[alert_hash]:
                    flaps[alert_hash] = labels, began_ns
                await self._context.clock.pause()
        elsewhere = self._context.notified_elsewhere
        if not flaps or not elsewhere:
            return {}
        return {alert_hash: ends_ns[alert_hash] for alert_hash in await elsewhere.unpaged(flaps)}

    async def _await_active_hours(self, view: View, background: Background) -> bool:
        """While the route is inactive, track the alerts that age under another route. False if there are none.

        The group is flushed when its time intervals next change, as an alert may be due by then.
        """
        flush = view.flush
        if view.has_active_sibling:
            _remember(flush, NO_ESCALATION)  # The sibling route keeps the samples, under the same key.
        elif ageing := await self._ageing(flush, background.alerts):
            for muter in (self._muters.inhibitions, self._muters.silences):
                ageing = ageing.without(
                    (await muter.muted(ageing, flush.now_ns, NO_MUTES, is_recorded=False)).positions
                )
            await self._samples(flush, background, ageing)
            _remember(flush, Escalation(flush.now_ns))
        else:
            return False
        names = flush.active_time_intervals + flush.mute_time_intervals
        if (change_ns := self._muters.intervals.next_change_ns(names, flush.now_ns)) is not None:
            hand_over_ns = _HAND_OVER_NS if background.notified else 0
            self._flush_at(flush, change_ns + hand_over_ns)
        return True

    async def _ageing(self, flush: Flush, alerts: Alerts) -> Alerts:
        """The alerts whose ageing no time interval pauses now."""
        pauses = AgePauses(self._muters.intervals, flush, flush.now_ns)
        stopped = []
        for positions in batches(range(len(alerts))):
            stopped += [position for position in positions if pauses.of(alerts, position)]
            await self._context.clock.pause()
        return alerts.without(stopped)

    def _in_gap(self, flush: Flush, alerts: Alerts, samples: Mapping[int, AgeSample]) -> Mapping[int, int]:
        """See :attr:`amfast.notify.escalation.group.Escalation.in_gap`. The group drops such alerts meanwhile."""
        now_ns = flush.now_ns
        before = escalation_of(flush.group).in_gap
        in_gap = {
            alert_hash: before[alert_hash]
            for alert_hash in before.keys() - alerts.firing
            if now_ns - before[alert_hash] < QUIET_S * NS
        }
        return in_gap | dict.fromkeys(samples.keys() & alerts.resolved, now_ns)

    def _watch_ns(self, samples: Mapping[int, AgeSample]) -> int:
        """See :attr:`amfast.notify.escalation.group.Escalation.watch_ns`."""
        oldest_ns = max((sample.age_ns for sample in samples.values() if sample.is_muted), default=None)
        if oldest_ns is None:
            return 0
        return max(self._min_age_ns - oldest_ns, spacing_ns(self._min_age_ns), NS)

    def _flush_at(self, flush: Flush, wall_ns: int) -> None:
        clock = self._context.clock
        flush.group.flush_by(clock.monotonic_us() + (wall_ns - clock.now_ns()) // 1000 + MARGIN_US)

    async def _samples(self, flush: Flush, background: Background, unmuted: Alerts) -> dict[int, AgeSample]:
        """The age of each alert. This also saves the samples that mutes have changed.

        Resolved alerts are included, because an episode may consist of flaps that no flush sees firing. Escalated
        alerts are left out, or the receiver could be notified that the whole group is resolved.
        """
        nflog = self._context.nflog
        downtimes = self._context.restored.downtimes
        now_ns = flush.now_ns
        key = key_of_ages(flush.group_key, flush.receiver)
        saved = ages.read_samples(nflog, key)
        alerts = background.alerts
        known_since_ns = max(self._built_ns, now_ns - _SILENCES_KNOWN_NS)
        earlier = await self._earlier_samples(flush, background, saved, known_since_ns)
        since_ns = min((sample.at_ns for sample in earlier.values()), default=now_ns)
        since_ns = min(since_ns, known_since_ns) if saved else since_ns
        muters = self._muters
        pauses = AgePauses(muters.intervals, flush, since_ns)
        if earlier:
            inhibited = await muters.inhibitions.muted_spans(alerts, since_ns, now_ns)
            silenced = await muters.silences.muted_spans(alerts, since_ns, now_ns)
        else:
            inhibited, silenced = {}, {}
        unmuted_hashes = frozenset(unmuted.hashes)
        # An alert whose sample does not fit into the fact ages while it is muted, too.
        capacity = ALERTS_MAX - len(saved)
        has_peers = bool(self._context.last_peer_wait_s())
        samples: dict[int, AgeSample] = {}
        changed: dict[int, AgeSample] = {}
        for positions in batches(list(earlier)):
            for position in positions:
                alert_hash = alerts.hashes[position]
                before = earlier[position]
                is_muted = alert_hash not in unmuted_hashes
                mutes = [
                    *_not_before(pauses.of(alerts, position), muters.intervals_since_ns),
                    *_not_before(inhibited.get(position, ()), muters.inhibitions_since_ns),
                    *silenced.get(position, ()),
                ]
                if before.is_muted and saved[alert_hash].is_contradicted(mutes, known_since_ns):
                    before = saved[alert_hash]._replace(is_muted=False)
                # The peers adopt the sample of a muted alert, and have counted the time in which this node was down.
                stops_for_peers = has_peers and is_muted and not before.is_muted
                not_counted = () if stops_for_peers else downtimes
                sample = samples[alert_hash] = before.after_mutes(
                    mutes, now_ns, not_counted, is_muted=is_muted
                )
                if sample is not earlier[position] and (alert_hash in saved or capacity > 0):
                    changed[alert_hash] = sample
                    capacity -= alert_hash not in saved
            await self._context.clock.pause()
        if resolved := changed.keys() & alerts.resolved:
            # A peer may have the next episode already, and would apply a sample from now to that episode.
            for alert_hash in await self._ended_by(only(alerts, resolved), now_ns - QUIET_S * NS):
                del changed[alert_hash]
        if changed or (saved and ages.are_expiring(nflog, key, now_ns)):
            ages.write_samples(nflog, key, ages.still_needed(saved, alerts.hashes, now_ns) | changed)
        return samples

    async def _ended_by(self, resolved: Alerts, time_ns: int) -> list[int]:
        """The hashes of the resolved alerts that had ended by a time."""
        over = []
        for position, alert in enumerate(resolved):
            if alert.ends_at.ns <= time_ns:
                over.append(resolved.hashes[position])
            if position % STEP_ITEMS == 0:
                await self._context.clock.pause()
        return over

    async def _earlier_samples(
        self, flush: Flush, background: Background, saved: Mapping[int, AgeSample], known_since_ns: int
    ) -> dict[int, AgeSample]:
        """By the position of each alert that has yet to escalate, what was known of its age before this flush."""
        alerts = background.alerts
        downtimes = self._context.restored.downtimes
        if not (flushed_ns := escalation_of(flush.group).flushed_ns) and downtimes:
            # The last process has flushed within an interval before its end.
            flushed_ns = downtimes[-1][0] - flush.interval_us * 1000
        earlier = {}
        for start in range(0, len(alerts), STEP_ITEMS):
            for position, began_ns in enumerate(alerts.episodes_ns(start, STEP_ITEMS), start):
                if not began_ns or _is_escalated(background, alerts.hashes[position], began_ns):
                    continue
                sample = saved.get(alerts.hashes[position])
                if sample is None or sample.at_ns < began_ns:
                    sample = AgeSample(began_ns)
                elif sample.is_muted:
                    # A flush that had the alert would have noted an earlier end of the mute. That is also the best
                    # guess if the node may have forgotten a mute since the sample.
                    was_flushed = alerts.starts_ns(position, 1)[0] <= flushed_ns
                    if was_flushed or sample.at_ns <= known_since_ns:
                        sample = AgeSample(max(sample.at_ns, flushed_ns), sample.age_ns, is_muted=True)
                earlier[position] = sample
            await self._context.clock.pause()
        return earlier


def _remember(flush: Flush, escalation: Escalation) -> None:
    flush.group.stage_state = {**flush.group.stage_state, Escalation: escalation}


def _not_before(mutes: Iterable[Span], since_ns: int) -> Iterator[Span]:
    """Clip mutes to the time since their configuration became active. The sample covers what muted an alert before."""
    return (Span(max(mute.since_ns, since_ns), mute.until_ns) for mute in mutes if mute.until_ns > since_ns)


def _is_escalated(background: Background, alert_hash: int, began_ns: int) -> bool:
    """Whether the alert's current episode has escalated, perhaps through a peer that did not know of a mute.

    A resolution that was sent to one integration outweighs the old entry of another that has failed since.
    """
    recovered_ns = background.recovered_ns.get(alert_hash)
    if recovered_ns is None:
        return alert_hash in background.logged
    return recovered_ns > began_ns


def _with_followers(due_ns: Mapping[int, int], within_ns: int) -> dict[int, int]:
    """Have the first alert wait for those that follow it closely, so that one failure makes one notification."""
    latest_ns = min(due_ns.values()) + within_ns
    together_ns = max(at_ns for at_ns in due_ns.values() if at_ns <= latest_ns)
    return {alert_hash: max(at_ns, together_ns) for alert_hash, at_ns in due_ns.items()}

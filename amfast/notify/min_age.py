"""The stage that escalates: it holds alerts back from a receiver until they have reached its ``min_age``."""

from __future__ import annotations

from collections.abc import Mapping

from amfast.dispatch.flush import MARGIN_US, Background, Escalation, Flush, spacing_ns
from amfast.model.duration import format_duration
from amfast.model.flush_alerts import Alerts
from amfast.model.news import only
from amfast.model.notification import ESCALATION_LABEL
from amfast.notify import ages
from amfast.notify.ages import Reading
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.stage import Stage
from amfast.runtime.slices import STEP_ITEMS


class MinAge(Stage):
    """Drops the alerts that are too young, and the resolutions of those that were never notified.

    The first alert of a group is notified when it is old enough, by a flush out of turn. Further ones wait for the
    regular flushes, or a spreading outage would call the receiver for each host.
    """

    span_name = "notify.MinAgeStage.Exec"
    reason = "min_age"
    needs_background = True
    _context: DeliveryContext
    _min_age_ns: int

    def in_pipeline(self, context: DeliveryContext, min_age_ns: int) -> Stage | None:
        if not min_age_ns:
            return None
        stage = MinAge(self._muters)
        stage._context, stage._min_age_ns = context, min_age_ns
        return stage

    async def annotate(self, flush: Flush, _alerts: Alerts) -> Flush:
        labels = {**flush.route_labels, ESCALATION_LABEL: format_duration(self._min_age_ns)}
        return flush._replace(route_labels=dict(sorted(labels.items())))

    async def __call__(self, flush: Flush, alerts: Alerts) -> Alerts:
        if (background := flush.background) is None:  # The receiver has no integrations.
            return alerts
        due_ns = await self._due_times(flush, background, alerts)
        is_escalated = not background.notified.isdisjoint(alerts.firing)
        if due_ns and not is_escalated:
            due_ns = _with_followers(due_ns, spacing_ns(self._min_age_ns))
        young = {alert_hash: at_ns for alert_hash, at_ns in due_ns.items() if at_ns > flush.now_ns}
        has_passed = len(young) < len(alerts.firing)
        before = flush.group.escalation
        # An acknowledged alert leaves the group in each gap, and is remembered while anything is acknowledged.
        acknowledged = frozenset[int]()
        if flush.acknowledged is not None and flush.acknowledged.hashes:
            acknowledged = flush.acknowledged.hashes | before.acknowledged.difference(alerts.hashes)
        passed_ns = flush.now_ns if has_passed else before.passed_ns
        flush.group.escalation = Escalation(flush.now_ns, has_passed, bool(young), passed_ns, acknowledged)
        if young and not has_passed:
            self._flush_at(flush, min(young.values()))
        elif young and is_escalated and not background.have_all_logged:
            # Some integration has not got the first escalation yet, so the others have to make up for it.
            self._flush_at(flush, min(young.values()) + self._min_age_ns)
        held = young.keys() | (frozenset(alerts.resolved) - background.notified)
        return only(alerts, frozenset(alerts.hashes) - held) if held else alerts

    async def next_change_ns(self, flush: Flush, _alerts: Alerts) -> int | None:
        """A regular flush takes the alerts that have become old enough, and sees when a mute has begun."""
        return flush.now_ns if flush.group.escalation.has_young else None

    def _flush_at(self, flush: Flush, wall_ns: int) -> None:
        clock = self._context.clock
        flush.group.flush_by(clock.monotonic_us() + (wall_ns - clock.now_ns()) // 1000 + MARGIN_US)

    async def _due_times(self, flush: Flush, background: Background, unmuted: Alerts) -> dict[int, int]:
        """When each unmuted firing alert is old enough. This also notes the mutes that have begun or ended.

        It notes them for resolved alerts too, because an incident may be made of blips that no flush sees firing.
        What has escalated is left out, or the receiver could be notified that the whole group is resolved.
        """
        nflog, downtimes, now_ns = self._context.nflog, self._context.restored.downtimes, flush.now_ns
        key = ages.key_of_readings(flush.group_key, flush.receiver)
        saved, alerts = ages.read_readings(nflog, key), background.alerts
        audible = frozenset(unmuted.hashes)
        room = ages.READINGS_MAX - len(saved)
        due_ns: dict[int, int] = {}
        changed: dict[int, Reading] = {}
        newly_muted: dict[int, Reading] = {}
        for start in range(0, len(alerts), STEP_ITEMS):
            hashes = alerts.hashes[start : start + STEP_ITEMS]
            for alert_hash, began_ns in zip(hashes, alerts.incidents_ns(start, STEP_ITEMS), strict=True):
                if not began_ns or _is_escalated(background, alert_hash, began_ns):
                    continue
                reading = saved.get(alert_hash)
                if reading is None or reading.at_ns < began_ns:
                    reading = Reading(began_ns)
                if alert_hash in audible:
                    if reading.is_muted:
                        reading = changed[alert_hash] = Reading(now_ns, reading.age_ns)
                    due_ns[alert_hash] = now_ns + self._min_age_ns - reading.advanced(now_ns, downtimes)
                elif not reading.is_muted and (alert_hash in saved or len(newly_muted) < room):
                    newly_muted[alert_hash] = reading
            await self._context.clock.pause()
        if newly_muted:
            changed |= await self._stopped(flush, only(alerts, newly_muted), newly_muted)
        if changed or (saved and ages.are_expiring(nflog, key, now_ns)):
            ages.write_readings(nflog, key, ages.still_needed(saved, alerts.hashes, now_ns) | changed)
        return {alert_hash: due_ns[alert_hash] for alert_hash in unmuted.firing if alert_hash in due_ns}

    async def _stopped(
        self, flush: Flush, alerts: Alerts, readings: Mapping[int, Reading]
    ) -> dict[int, Reading]:
        """The readings of alerts that were muted since the last flush.

        A silence says when it began. Of any other mute the node knows only that it began between the two flushes.
        """
        downtimes, now_ns = self._context.restored.downtimes, flush.now_ns
        # The last process would have noted an earlier mute.
        flushed_ns = flush.group.escalation.flushed_ns or (downtimes[-1][0] if downtimes else 0)
        silenced_ns = await self._muters.silences.muted_since_ns(alerts, now_ns)
        # The peers take over these readings, and for them the time has counted in which this node was down.
        not_counted = () if self._context.last_peer_wait_s() else downtimes
        stopped = {}
        for position, starts_ns in enumerate(alerts.starts_ns(0, len(alerts))):
            reading = readings[alert_hash := alerts.hashes[position]]
            if flushed_ns >= reading.at_ns:
                until_ns = (flushed_ns + now_ns) // 2
            else:
                # The group is new, and earlier ones would have noted a mute before the alert began to fire again.
                until_ns = min(max(reading.at_ns, starts_ns), now_ns)
            until_ns = silenced_ns.get(position, until_ns)
            stopped[alert_hash] = Reading(now_ns, reading.advanced(until_ns, not_counted), is_muted=True)
        return stopped


def _is_escalated(background: Background, alert_hash: int, began_ns: int) -> bool:
    """Whether the receiver has got the alert's present incident, perhaps from a peer that did not know of a mute.

    The resolution that one integration has got says more than the old entry of another that has failed since.
    """
    recovered_ns = background.recovered_ns.get(alert_hash)
    return alert_hash in background.logged if recovered_ns is None else recovered_ns > began_ns


def _with_followers(due_ns: Mapping[int, int], within_ns: int) -> dict[int, int]:
    """Have the first alert wait for those that follow it closely, so that one failure makes one notification."""
    latest_ns = min(due_ns.values()) + within_ns
    together_ns = max(at_ns for at_ns in due_ns.values() if at_ns <= latest_ns)
    return {alert_hash: max(at_ns, together_ns) for alert_hash, at_ns in due_ns.items()}

"""Tells for the row of an incident who was notified, what has not arrived, and when it escalates.

The row's own alerts are looked up in the notification log. So all nodes tell the same, whichever has notified, and a
lead who was called for one team's alert does not make another team's row escalated.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Generator, Mapping
from dataclasses import dataclass, field
from enum import IntEnum
from typing import Final, NamedTuple

from amfast._ext.listing.summary import SummaryWriter
from amfast.dispatch.dispatcher import Dispatcher
from amfast.dispatch.group import Group
from amfast.dispatch.route import Route
from amfast.model.duration import format_duration
from amfast.model.timestamp import Time, format_ms
from amfast.notify.health.failing import failing
from amfast.notify.health.failure_log import error_before_end, logged_outage
from amfast.notify.last_words import last_words
from amfast.notify.log.log_keys import key_of_integration
from amfast.notify.log.writer import writer_of
from amfast.notify.pipeline import Pipeline
from amfast.notify.sending.delivery import Delivery
from amfast.queries.group_delivery import ActiveAlerts, GroupDeliveries, as_undelivered, why_late
from amfast.queries.incident_rows import IncidentRow
from amfast.runtime.clock import Clock

_GROUPS_NAMED: Final = 10
_FORECASTS_MAX: Final = 4
"""If a lead has many groups for one row, only those with the oldest alerts are forecast."""


class IncidentStage(IntEnum):
    """What needs a person most comes first."""

    UNDELIVERED = 0
    ESCALATED = 1
    UNACKNOWLEDGED = 2
    ACKNOWLEDGED = 3
    QUIET = 4


class _RowAlerts(NamedTuple):
    """Some alerts of a row: by hash, when the incident of each began."""

    active: dict[int, int]
    acknowledged: dict[int, int]


@dataclass(slots=True)
class _ReceiverStory:
    """What one receiver has got of a row."""

    pipeline: Pipeline
    groups: dict[Group, _RowAlerts] = field(default_factory=dict)
    notified: set[int] = field(default_factory=set)
    notified_ns: int = 0
    earlier: set[int] = field(default_factory=set)
    """The acknowledged or escalated alerts that it has got at a time which the log no longer has."""
    fallback_ns: int = 0
    undelivered: dict[Delivery, str] = field(default_factory=dict)
    unsent: Counter[str] = field(default_factory=Counter)
    """By integration, how many alerts were acknowledged before it had got them."""

    def active(self) -> set[int]:
        return set[int]().union(*(alerts.active for alerts in self.groups.values()))


class Stories:
    """Serves one summary. A step of its generators that is a function has to be called and awaited."""

    def __init__(
        self, summary: SummaryWriter, dispatcher: Dispatcher | None, deliveries: GroupDeliveries
    ) -> None:
        self._summary = summary
        self._loaded_us = dispatcher.loaded_us if dispatcher else 0
        self._deliveries = deliveries
        pipelines = dispatcher.pipelines() if dispatcher else {}
        self._pipelines = {
            receiver: pipeline
            for receiver, pipeline in pipelines.items()
            if isinstance(pipeline, Pipeline) and pipeline.deliveries
        }
        self._errors: dict[Delivery, tuple[str, str]] = {}
        """Each error, with the key of the group that has got it if that is known."""
        self._stories_by_row: dict[Group, dict[str, _ReceiverStory]] = {}

    def pipeline_of(self, route: Route) -> Pipeline | None:
        """A receiver without integrations has none."""
        return self._pipelines.get(route.options.receiver)

    def stage_at_worst(self, row: IncidentRow) -> IncidentStage:
        """Judge a row with active alerts by its groups alone, whose troubles may concern other rows."""
        stage = IncidentStage.UNACKNOWLEDGED
        for groups in row.spots.values():
            for group in groups:
                if (pipeline := self._pipelines.get(group.rows.receiver)) is None:
                    continue
                if group.is_flushing or group.has_failed:
                    for delivery in pipeline.deliveries:
                        if self._error(pipeline, group, delivery) or why_late(pipeline, group, delivery):
                            return IncidentStage.UNDELIVERED
                if not pipeline.min_age_ns:
                    continue
                for delivery in pipeline.deliveries:
                    entry = pipeline.context.nflog.peek(delivery.key_of(group.key, group.rows.receiver))
                    if entry is not None and (entry.firing or entry.resolved):
                        stage = IncidentStage.ESCALATED
        return stage

    def stage(self, row: IncidentRow) -> Generator[None, None, IncidentStage]:
        """Judge a row with active alerts."""
        stories = (yield from self._stories(row)).values()
        if any(story.undelivered for story in stories):
            return IncidentStage.UNDELIVERED
        if any(
            story.pipeline.min_age_ns and (story.notified | story.earlier) & story.active()
            for story in stories
        ):
            return IncidentStage.ESCALATED
        return IncidentStage.UNACKNOWLEDGED

    def receivers(self, row: IncidentRow) -> Generator[object, None, list[dict[str, object]]]:
        """The field ``receivers`` of a row (docs/api.md, Incidents)."""
        receivers = []
        for name, story in (yield from self._stories(row)).items():
            pipeline = story.pipeline
            fields: dict[str, object] = {
                "name": name,
                "groups": sorted(group.id for group in story.groups)[:_GROUPS_NAMED],
                "notifiedAt": _written(story.notified_ns),
                "notifiedEarlier": bool(story.earlier) and not story.notified_ns,
                "lacks": len(story.active() - story.notified),
                "unsent": dict(story.unsent),
                "undelivered": [as_undelivered(*failure) for failure in story.undelivered.items()],
            }
            if pipeline.fallback is not None and story.fallback_ns:
                fallback = pipeline.fallback.settings.receiver
                fields["fallback"] = {"name": fallback, "notifiedAt": _written(story.fallback_ns)}
            if pipeline.min_age_ns:
                fields["minAge"] = format_duration(pipeline.min_age_ns)
                fields["escalatesAt"] = _written((yield from self._escalation_ns(story)))
            if all(mutes := [group.rows.muted_by for group in story.groups]):
                fields["mutedBy"] = sorted(set[str]().union(*mutes))
            receivers.append({key: value for key, value in fields.items() if value})
        return receivers

    def _stories(self, row: IncidentRow) -> Generator[None, None, dict[str, _ReceiverStory]]:
        if row.group in self._stories_by_row:
            return self._stories_by_row[row.group]
        stories = self._stories_by_row[row.group] = {}
        for group, alerts in (yield from self._alerts_by_group(row)).items():
            if (pipeline := self.pipeline_of(group.route)) is not None:
                self._add(stories.setdefault(group.rows.receiver, _ReceiverStory(pipeline)), group, alerts)
                yield
        return stories

    def _alerts_by_group(self, row: IncidentRow) -> Generator[None, None, dict[Group, _RowAlerts]]:
        by_spot = {spot: _RowAlerts({}, {}) for spot in row.spots}
        while not (self._summary.begin() and self._summary.collect(row.group.rows, by_spot)):
            yield
        by_group: dict[Group, _RowAlerts] = defaultdict(lambda: _RowAlerts({}, {}))
        # Each node finds the spots in another order, which must not change the order of the receivers.
        for spot, groups in sorted(row.spots.items(), key=lambda pair: (-len(pair[1]), pair[1][0].route.id)):
            for group in groups:
                by_group[group].active.update(by_spot[spot].active)
                by_group[group].acknowledged.update(by_spot[spot].acknowledged)
            yield
        return by_group

    def _add(self, story: _ReceiverStory, group: Group, alerts: _RowAlerts) -> None:
        pipeline = story.pipeline
        began_ns = alerts.active | alerts.acknowledged
        may_be_unlisted = began_ns if pipeline.min_age_ns else alerts.acknowledged
        story.groups[group] = alerts
        for delivery in pipeline.deliveries:
            notified, at_ns = _notified(pipeline, group, delivery, began_ns)
            story.notified |= notified
            if unlisted := may_be_unlisted.keys() - notified:
                self._add_unlisted(story, group, delivery, {hashed: began_ns[hashed] for hashed in unlisted})
            story.notified_ns = max(story.notified_ns, at_ns)
            if alerts.active and (reason := self._why_late(pipeline, group, delivery, alerts, notified)):
                story.undelivered[delivery] = reason
        if pipeline.fallback:
            for delivery in pipeline.fallback.deliveries:
                story.fallback_ns = max(story.fallback_ns, _notified(pipeline, group, delivery, began_ns)[1])

    def _add_unlisted(
        self, story: _ReceiverStory, group: Group, delivery: Delivery, began_ns: Mapping[int, int]
    ) -> None:
        """Sort the alerts that an integration's entry lacks into those sent earlier and those never sent."""
        pipeline = story.pipeline
        integration = delivery.integration
        receiver = group.rows.receiver
        entry = pipeline.context.nflog.peek(delivery.key_of(group.key, receiver))
        # An alert that the entry has as firing is only unlisted if that was an earlier incident.
        firing = () if entry is None else entry.firing
        earlier = last_words(delivery, group.key, receiver, began_ns).keys() - firing
        story.earlier |= earlier
        if pipeline.min_age_ns:
            return
        since_ns = self._unsent_since_ns(pipeline, group, delivery)
        if unsent := [hashed for hashed in began_ns.keys() - earlier if began_ns[hashed] > since_ns]:
            story.unsent[f"{integration.kind}[{integration.index}]"] += len(unsent)

    def _unsent_since_ns(self, pipeline: Pipeline, group: Group, delivery: Delivery) -> int:
        """The time since which an integration has certainly got nothing of a group."""
        context = pipeline.context
        key = delivery.key_of(group.key, group.rows.receiver)
        if (entry := context.nflog.peek(key)) is not None:
            return entry.timestamp_ns
        # An entry may have been written under another key before a reload, or have expired after the repeat interval.
        known_for_ns = (context.clock.monotonic_us() - self._loaded_us) * 1000
        since_ns = context.clock.now_ns() - min(known_for_ns, group.route.options.repeat_interval_ns)
        outage = logged_outage(context.nflog, key)
        return since_ns if outage is None else min(since_ns, outage.since_ns)

    def _why_late(
        self, pipeline: Pipeline, group: Group, delivery: Delivery, alerts: _RowAlerts, notified: set[int]
    ) -> str:
        """Say why an integration lacks what is due for a row; empty if nothing is late."""
        if group.flushed_us is None or not (group.is_flushing or group.has_failed):
            return ""
        reason = why_late(pipeline, group, delivery)
        clock = pipeline.context.clock
        lacking_ns = min(map(alerts.active.__getitem__, alerts.active.keys() - notified), default=None)
        flushed_ns = _flushed_ns(clock, group.flushed_us)
        if lacking_ns is None:
            nflog = pipeline.context.nflog
            key = delivery.key_of(group.key, group.rows.receiver)
            entry = nflog.peek(key)
            outage = logged_outage(nflog, key)
            sent_ns = 0 if entry is None else entry.timestamp_ns
            if not group.rows.muted_by and flushed_ns - sent_ns > group.route.options.repeat_interval_ns:
                return reason or self._error(pipeline, group, delivery)
            # What else fails, such as the page at a deadline, may be about the alerts of another row.
            if self._is_shared(group, alerts):
                return ""
            has_peer_failed = (
                outage is not None and outage.group_key == group.key and outage.since_ns > sent_ns
            )
            if has_peer_failed and not reason:
                reason = self._error(pipeline, group, delivery)
            return reason
        due_ns = lacking_ns + pipeline.min_age_ns
        if reason:
            return reason if due_ns <= clock.now_ns() else ""
        # A node that still waits for its turn knows from the log that its peer has failed.
        is_held = group.rows.muted_by or (pipeline.min_age_ns and not group.escalation.has_begun)
        is_due = not is_held and due_ns <= flushed_ns
        return self._error(pipeline, group, delivery) if is_due else ""

    def _is_shared(self, group: Group, alerts: _RowAlerts) -> bool:
        """Whether a group has active alerts besides these."""
        tally = self._summary.of_group(group.rows)
        return bool(tally and tally[0][0] > len(alerts.active))

    def _error(self, pipeline: Pipeline, group: Group, delivery: Delivery) -> str:
        """The error of an integration that is failing at any node."""
        if delivery not in self._errors:
            context = pipeline.context
            name = delivery.key_of("", group.rows.receiver)[1:]
            failure = failing(context.nflog, name, delivery.attempts, context.clock)
            error = failure.error if failure else ""
            outage = logged_outage(context.nflog, key_of_integration(name))
            failed_group = ""
            if outage and outage.error == error:
                failed_group = outage.group_key
            self._errors[delivery] = error, failed_group
        error, group_key = self._errors[delivery]
        if not error:
            return _error_of_peer(pipeline, group, delivery)
        if group_key != group.key:
            return f"it has failed for another group: {error}"
        return error

    def _escalation_ns(self, story: _ReceiverStory) -> Generator[object, None, int | None]:
        """Forecast when a lead gets the first of the active alerts that it lacks."""
        if story.undelivered:
            return None
        oldest: dict[Group, tuple[int, int]] = {}
        for group, alerts in story.groups.items():
            if lacking := alerts.active.keys() - story.notified:
                alert_hash = min(lacking, key=alerts.active.__getitem__)
                oldest[group] = alerts.active[alert_hash], alert_hash
            yield None
        times_ns = []
        for group in sorted(oldest, key=oldest.__getitem__)[:_FORECASTS_MAX]:
            began_ns, alert_hash = oldest[group]
            active = ActiveAlerts(len(story.groups[group].active), began_ns)
            # After a mute the oldest alert need not be the first, so the whole group is asked where that is possible.
            is_whole = not story.notified and active.number == len(group.rows)
            asked_hash = None if is_whole else alert_hash
            times_ns.append(
                (yield from self._deliveries.escalation_ns(story.pipeline, group, active, asked_hash))
            )
        return min(filter(None, times_ns), default=None)


def _error_of_peer(pipeline: Pipeline, group: Group, delivery: Delivery) -> str:
    """The error that a peer has got for the present flush, although the integration takes other groups."""
    if group.flushed_us is None:
        return ""
    nflog, clock = pipeline.context.nflog, pipeline.context.clock
    key = delivery.key_of(group.key, group.rows.receiver)
    entry = nflog.peek(key)
    # The peer's flush may have begun up to one interval before this node's.
    earliest_ns = _flushed_ns(clock, group.flushed_us) - group.route.options.group_interval_ns
    sent_ns = 0 if entry is None else entry.timestamp_ns
    return error_before_end(nflog, key, max(earliest_ns, sent_ns))


def _flushed_ns(clock: Clock, flushed_us: int) -> int:
    return clock.now_ns() - (clock.monotonic_us() - flushed_us) * 1000


def _notified(
    pipeline: Pipeline, group: Group, delivery: Delivery, began_ns: Mapping[int, int]
) -> tuple[set[int], int]:
    """Those of the alerts whose present incidents an integration has got, and when it last has; 0 if never."""
    context = pipeline.context
    key = delivery.key_of(group.key, group.rows.receiver)
    if not began_ns or (entry := context.nflog.peek(key)) is None:
        return set(), 0
    notified = began_ns.keys() & entry.firing
    if max(map(began_ns.__getitem__, notified), default=0) > entry.timestamp_ns:
        notified = {
            alert_hash
            for alert_hash in notified
            if not context.restored.is_new_incident(
                began_ns[alert_hash], 0, entry.timestamp_ns, context.started_ns
            )
        }
    at_ns = writer_of(entry).at_ns if notified else 0
    return notified, at_ns


def _written(time_ns: int | None) -> str:
    return format_ms(Time(time_ns)) if time_ns else ""

"""Tells for the row of a problem who was notified, what has not arrived, and when it escalates.

The row's own alerts are looked up in the notification log. So all nodes tell the same, whichever has notified, and an
escalation receiver that was called for one team's alert does not make another team's row escalated.

The alerts of a large row are read a portion at a time, and only numbers are kept of each portion.
"""

from collections import Counter, defaultdict
from collections.abc import Generator, Mapping
from enum import IntEnum
from typing import Final, NamedTuple

from msgspec import Struct, field

from amfast._ext.alerts.grouping import GroupRows
from amfast._ext.listing.summary import SummaryWriter
from amfast.dispatch.dispatcher import Dispatcher
from amfast.dispatch.group import Group
from amfast.dispatch.route import Route
from amfast.model.duration import format_duration
from amfast.model.timestamp import NS, Time, format_ms
from amfast.notify.reading.readers import IntegrationReader, ReceiverReader, starts_after
from amfast.notify.reading.receipts import Receipt
from amfast.read_side.queries.group_delivery import ActiveAlerts, GroupDeliveries, as_undelivered
from amfast.read_side.queries.problem_rows import ProblemRow
from amfast.runtime.clock import wall_ns

_GROUPS_NAMED: Final = 10
_FORECASTS_MAX: Final = 4
"""If an escalation receiver has many groups for one row, only those with the oldest alerts are forecast."""
_PORTIONS: Final = 16
"""A row has at most so many portions, because each goes through the log's entries of its groups."""
_REACHED_NS: Final = 300 * NS
"""A sender repeats an alert within this time, so an older one reaches a new node by then."""
_STARTS_READ_MAX: Final = 10_000
"""To read the starts of a larger group takes more memory than a flooded node has to spare."""


class ProblemStage(IntEnum):
    """What needs a person most comes first."""

    UNDELIVERED = 0
    ESCALATED = 1
    UNACKNOWLEDGED = 2
    ACKNOWLEDGED = 3
    QUIET = 4


class _RowAlerts(NamedTuple):
    """Some alerts of a row: by hash, when the episode of each began."""

    active: dict[int, int]
    acknowledged: dict[int, int]


_BySpot = dict[tuple[GroupRows, ...], _RowAlerts]


class _GroupStory(Struct):
    """The active alerts of a row that are in one group."""

    active: int = 0
    lacking_ns: dict[IntegrationReader, int] = field(default_factory=dict)
    """When the oldest began that the last message of an integration has not had."""
    oldest_lacking: tuple[int, int] | None = None
    """When the oldest began of which an escalation receiver was not notified, and its hash."""


class _ReceiverStory(Struct):
    """What one receiver has got of a row."""

    receiver: ReceiverReader
    groups: dict[Group, _GroupStory] = field(default_factory=lambda: defaultdict(_GroupStory))
    notified_ns: int = 0
    has_earlier: bool = False
    """Whether it has got some alerts at a time which the log no longer has."""
    has_active: bool = False
    """Whether it has ever got one of the active alerts."""
    lacks: int = 0
    unknown: int = 0
    """Of so many active alerts the log does not show whether it has got them."""
    fallback_ns: int = 0
    undelivered: dict[IntegrationReader, str] = field(default_factory=dict)
    queued: set[str] = field(default_factory=set)
    """The names of the integrations whose message waits for a rate limit."""
    unsent: Counter[str] = field(default_factory=Counter)
    """By integration, how many alerts were acknowledged before it had got them."""


class _Got(NamedTuple):
    """What one receiver has got of a portion of a row."""

    notified: set[int]
    earlier: set[int]
    """The alerts that it has got at a time which the log no longer has."""
    left_out: set[int]
    """Those of them whose last word is that they fire."""
    unknown: set[int]
    """The active alerts that it may have got in a message which the log no longer has, or which got no answer."""


class Stories:
    """Serves one summary. A step of its generators that is a function has to be called and awaited."""

    def __init__(
        self, summary: SummaryWriter, dispatcher: Dispatcher | None, deliveries: GroupDeliveries
    ) -> None:
        self._summary = summary
        self._loaded_us = dispatcher.loaded_us if dispatcher else 0
        self._deliveries = deliveries
        self._clock = deliveries.clock
        self._pipelines = dispatcher.pipelines() if dispatcher else {}
        self._receivers: dict[str, ReceiverReader] = {}
        self._starts_ns: dict[tuple[Group, int | None], dict[int, int]] = {}
        self._stories_by_row: dict[Group, dict[str, _ReceiverStory]] = {}

    def receiver_of(self, route: Route) -> ReceiverReader | None:
        """None for a receiver without integrations."""
        name = route.options.receiver
        if (receiver := self._receivers.get(name)) is None and name in self._pipelines:
            receiver = self._receivers[name] = ReceiverReader(self._pipelines[name], name)
        return receiver if receiver and receiver.integrations else None

    def stage_at_worst(self, row: ProblemRow) -> ProblemStage:
        """Judge a row with active alerts by its groups alone, whose troubles may concern other rows."""
        stage = ProblemStage.UNACKNOWLEDGED
        for groups in row.spots.values():
            for group in groups:
                if (receiver := self.receiver_of(group.route)) is None:
                    continue
                is_in_flight = group.is_flushing or group.has_failed
                for integration in receiver.integrations:
                    if is_in_flight and (integration.error(group) or integration.why_late(group)):
                        return ProblemStage.UNDELIVERED
                    if receiver.min_age_ns and integration.has_any(group.key, or_resolved=True):
                        stage = ProblemStage.ESCALATED
        return stage

    def nothing_since_ns(self, integration: IntegrationReader, group: Group) -> int:
        """Since when an integration has surely got nothing of a group."""
        repeat_ns = group.route.options.repeat_interval_ns
        return integration.nothing_since_ns(group.key, repeat_ns, wall_ns(self._clock, self._loaded_us))

    def stage(self, row: ProblemRow) -> Generator[None, None, ProblemStage]:
        """Judge a row with active alerts."""
        stories = (yield from self._stories(row)).values()
        if any(story.undelivered for story in stories):
            return ProblemStage.UNDELIVERED
        if any(story.receiver.min_age_ns and story.has_active for story in stories):
            return ProblemStage.ESCALATED
        return ProblemStage.UNACKNOWLEDGED

    def receivers(self, row: ProblemRow) -> Generator[object, None, list[dict[str, object]]]:
        """The field ``receivers`` of a row (web/openapi.yml, GroupSummary)."""
        receivers = []
        for name, story in (yield from self._stories(row)).items():
            receiver = story.receiver
            fields: dict[str, object] = {
                "name": name,
                "groups": sorted(group.id for group in story.groups)[:_GROUPS_NAMED],
                "notifiedAt": _written(story.notified_ns),
                "notifiedEarlier": story.has_earlier and not story.notified_ns,
                "lacks": story.lacks,
                "unknown": story.unknown,
                "unsent": dict(story.unsent),
                "undelivered": [as_undelivered(*failure) for failure in story.undelivered.items()],
                "queued": sorted(story.queued),
            }
            if story.fallback_ns:
                fields["fallback"] = {"name": receiver.fallback, "notifiedAt": _written(story.fallback_ns)}
            if receiver.min_age_ns:
                fields["minAge"] = format_duration(receiver.min_age_ns)
                fields["escalatesAt"] = _written((yield from self._escalation_ns(story)))
            if all(mutes := [group.rows.muted_by for group in story.groups]):
                fields["mutedBy"] = sorted(set[str]().union(*mutes))
            receivers.append({key: value for key, value in fields.items() if value})
        return receivers

    def _stories(self, row: ProblemRow) -> Generator[None, None, dict[str, _ReceiverStory]]:
        if row.group in self._stories_by_row:
            return self._stories_by_row[row.group]
        stories = self._stories_by_row[row.group] = {}
        is_read = False
        while not is_read:
            by_spot, is_read = yield from self._next_portion(row)
            by_receiver: dict[ReceiverReader, dict[Group, _RowAlerts]] = defaultdict(dict)
            for group, alerts in (yield from _by_group(row, by_spot)).items():
                if (receiver := self.receiver_of(group.route)) is not None:
                    by_receiver[receiver][group] = alerts
            for receiver, by_group in by_receiver.items():
                story = stories.setdefault(receiver.name, _ReceiverStory(receiver))
                yield from self._add_portion(story, by_group)
        for story in stories.values():
            for group, of_group in story.groups.items():
                self._add_troubles(story, group, of_group)
                yield
        return stories

    def _next_portion(self, row: ProblemRow) -> Generator[None, None, tuple[_BySpot, bool]]:
        """Read further alerts of a row. Also returns whether they are the last."""
        by_spot = {spot: _RowAlerts({}, {}) for spot in row.spots}
        size = len(row.group.rows) // _PORTIONS
        while not (self._summary.begin() and self._summary.collect(row.group.rows, by_spot)):
            yield
            if sum(len(alerts.active) + len(alerts.acknowledged) for alerts in by_spot.values()) > size:
                return by_spot, False
        return by_spot, True

    def _add_portion(self, story: _ReceiverStory, by_group: Mapping[Group, _RowAlerts]) -> Generator[None]:
        got = _Got(set(), set(), set(), set())
        for group, alerts in by_group.items():
            yield from self._add(story, group, alerts, got)
            yield
        active = set[int]().union(*(alerts.active for alerts in by_group.values()))
        unrecorded = active.difference(got.notified, got.left_out)
        story.lacks += len(unrecorded - got.unknown)
        story.unknown += len(unrecorded & got.unknown)
        story.has_earlier |= bool(got.earlier)
        story.has_active |= not (active.isdisjoint(got.notified) and active.isdisjoint(got.earlier))
        for group, alerts in by_group.items() if story.receiver.min_age_ns else ():
            of_group = story.groups[group]
            if lacking := alerts.active.keys() - got.notified:
                alert_hash = min(lacking, key=alerts.active.__getitem__)
                oldest = alerts.active[alert_hash], alert_hash
                of_group.oldest_lacking = min(oldest, of_group.oldest_lacking or oldest)
            yield

    def _add(self, story: _ReceiverStory, group: Group, alerts: _RowAlerts, got: _Got) -> Generator[None]:
        receiver = story.receiver
        began_ns = alerts.active | alerts.acknowledged if alerts.acknowledged else alerts.active
        of_group = story.groups[group]
        of_group.active += len(alerts.active)
        if not began_ns:
            return
        for integration in receiver.integrations:
            notified = frozenset[int]()
            unsent, unrecorded = set(alerts.acknowledged), set(alerts.active)
            for receipt in integration.shown_receipts(group.key, began_ns):
                told = yield from self._told(integration, group, receipt, began_ns)
                unsent -= told
                got.unknown.update(
                    () if receipt.is_sure else receipt.alerts - integration.undelivered(group.key)
                )
                unrecorded.difference_update(receipt.alerts if receipt.at_ns else ())
                if not receipt.fires:
                    got.earlier.update(
                        told if receiver.min_age_ns else told.intersection(alerts.acknowledged)
                    )
                elif receipt.message is None:
                    got.earlier.update(told)
                    got.left_out.update(told)
                elif told:
                    notified |= told
                    got.notified.update(told)
                    story.notified_ns = max(story.notified_ns, receipt.message.at_ns)
            if unsent and not receiver.min_age_ns:
                since_ns = self.nothing_since_ns(integration, group)
                unsent = yield from self._begun_after(since_ns, integration, group, unsent, began_ns)
                story.unsent.update(integration.name for _ in unsent)
            if unrecorded:
                got.unknown.update((yield from self._unknown(integration, group, unrecorded, began_ns)))
            if lacking := alerts.active.keys() - notified:
                oldest_ns = min(map(alerts.active.__getitem__, lacking))
                of_group.lacking_ns[integration] = min(
                    oldest_ns, of_group.lacking_ns.get(integration, oldest_ns)
                )
        yield from self._add_fallback(story, group, began_ns)

    def _unknown(
        self, integration: IntegrationReader, group: Group, unrecorded: set[int], began_ns: Mapping[int, int]
    ) -> Generator[None, None, set[int]]:
        """Those alerts without a receipt that a message may have had all the same."""
        since_ns = self.nothing_since_ns(integration, group)
        if integration.logged_ns(group.key):
            # The last message may have left out a muted alert, which the one before it had.
            since_ns -= group.route.options.group_interval_ns
        unowed = unrecorded - integration.undelivered(group.key)
        return unowed - (yield from self._begun_after(since_ns, integration, group, unowed, began_ns))

    def _begun_after(
        self,
        since_ns: int,
        integration: IntegrationReader,
        group: Group,
        hashes: set[int],
        began_ns: Mapping[int, int],
    ) -> Generator[None, None, set[int]]:
        """The alerts that have surely begun after a time. A new node takes an old alert for a new episode."""
        later = {hashed for hashed in hashes if began_ns[hashed] > since_ns}
        if at_start := {
            hashed for hashed in later if began_ns[hashed] < integration.started_ns + _REACHED_NS
        }:
            if len(group.rows) > _STARTS_READ_MAX:
                return later - at_start
            if (group, since_ns) not in self._starts_ns:
                self._starts_ns[group, since_ns] = yield from starts_after(
                    group, since_ns, self._clock.now_ns()
                )
            later -= at_start.difference(self._starts_ns[group, since_ns])
        return later

    def _add_troubles(self, story: _ReceiverStory, group: Group, alerts: _GroupStory) -> None:
        for integration in story.receiver.integrations:
            if integration.is_queued(group):
                if integration in alerts.lacking_ns or not self._is_shared(group, alerts):
                    story.queued.add(integration.name)
            elif alerts.active and (reason := self._why_late(story.receiver, group, integration, alerts)):
                story.undelivered[integration] = reason

    def _add_fallback(
        self, story: _ReceiverStory, group: Group, began_ns: Mapping[int, int]
    ) -> Generator[None]:
        for stand_in in story.receiver.fallbacks:
            for receipt in stand_in.shown_receipts(group.key, began_ns):
                message = receipt.message
                if receipt.fires and message and (yield from self._told(stand_in, group, receipt, began_ns)):
                    story.fallback_ns = max(story.fallback_ns, message.at_ns)

    def _told(
        self, integration: IntegrationReader, group: Group, receipt: Receipt, began_ns: Mapping[int, int]
    ) -> Generator[None, None, frozenset[int]]:
        """The summary lacks the senders' starts, so they are read in the rare case that they matter."""
        if receipt.is_sure and not receipt.is_before(began_ns):
            return receipt.alerts
        key = group, receipt.at_ns
        if receipt.fires and receipt.at_ns and key not in self._starts_ns:
            self._starts_ns[key] = yield from starts_after(group, receipt.at_ns, self._clock.now_ns())
        return integration.notified(receipt, began_ns, self._starts_ns.get(key, {}))

    def _why_late(
        self,
        receiver: ReceiverReader,
        group: Group,
        integration: IntegrationReader,
        alerts: _GroupStory,
    ) -> str:
        """Say why an integration lacks what is due for a row; empty if nothing is late."""
        if group.flushed_us is None or not (group.is_flushing or group.has_failed):
            return ""
        reason = integration.why_late(group)
        lacking_ns = alerts.lacking_ns.get(integration)
        flushed_ns = wall_ns(self._clock, group.flushed_us)
        if lacking_ns is None:
            sent_ns = integration.logged_ns(group.key)
            if not group.rows.muted_by and flushed_ns - sent_ns > group.route.options.repeat_interval_ns:
                return reason or integration.error(group)
            # What else fails, such as the page at a deadline, may be about the alerts of another row.
            if self._is_shared(group, alerts):
                return ""
            if not reason and integration.began_to_fail_with(group.key):
                reason = integration.error(group)
            return reason
        due_ns = lacking_ns + receiver.min_age_ns
        if reason:
            return reason if due_ns <= self._clock.now_ns() else ""
        # A node that still waits for its turn knows from the log that its peer has failed.
        is_held = group.rows.muted_by or (receiver.min_age_ns and not receiver.escalation(group).has_begun)
        is_due = not is_held and due_ns <= flushed_ns
        return integration.error(group) if is_due else ""

    def _is_shared(self, group: Group, alerts: _GroupStory) -> bool:
        """Whether a group has active alerts besides these."""
        tally = self._summary.of_group(group.rows)
        return bool(tally and tally[0][0] > alerts.active)

    def _escalation_ns(self, story: _ReceiverStory) -> Generator[object, None, int | None]:
        """Forecast when an escalation receiver gets the first of the active alerts that it lacks."""
        if story.undelivered:
            return None
        oldest = {
            group: alerts.oldest_lacking for group, alerts in story.groups.items() if alerts.oldest_lacking
        }
        times_ns = []
        for group in sorted(oldest, key=oldest.__getitem__)[:_FORECASTS_MAX]:
            began_ns, alert_hash = oldest[group]
            active = ActiveAlerts(story.groups[group].active, began_ns)
            # After a mute the oldest alert need not be the first, so the whole group is asked where that is possible.
            is_whole = not story.notified_ns and active.number == len(group.rows)
            asked_hash = None if is_whole else alert_hash
            times_ns.append(
                (yield from self._deliveries.escalation_ns(story.receiver, group, active, asked_hash))
            )
        return min(filter(None, times_ns), default=None)


def _by_group(row: ProblemRow, by_spot: _BySpot) -> Generator[None, None, dict[Group, _RowAlerts]]:
    if len(by_spot) == 1:
        ((spot, alerts),) = by_spot.items()
        return dict.fromkeys(row.spots[spot], alerts)
    by_group: dict[Group, _RowAlerts] = defaultdict(lambda: _RowAlerts({}, {}))
    # Each node finds the spots in another order, which must not change the order of the receivers.
    for spot, groups in sorted(row.spots.items(), key=lambda pair: (-len(pair[1]), pair[1][0].route.id)):
        for group in groups:
            by_group[group].active.update(by_spot[spot].active)
            by_group[group].acknowledged.update(by_spot[spot].acknowledged)
        yield
    return by_group


def _written(time_ns: int | None) -> str:
    return format_ms(Time(time_ns)) if time_ns else ""

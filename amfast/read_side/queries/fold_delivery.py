"""Counts the groups of a fold by how far their notifications are.

Only the fold's own alerts count. Say a channel has got ten groups of warnings, and a critical alert of the same name
joins each. Until the next flush the warnings' fold is notified, and that of the critical alerts is not.
"""

from collections import Counter, defaultdict
from collections.abc import Generator, Iterable, Mapping, Sequence
from typing import Final

from amfast._ext.alerts.grouping import GroupRows
from amfast._ext.containers.hash_table import HashTable
from amfast.dispatch.group import Group
from amfast.notify.reading.readers import IntegrationReader, ReceiverReader
from amfast.read_side.queries.group_delivery import as_undelivered
from amfast.read_side.queries.problem_rows import ProblemRow
from amfast.read_side.queries.problem_stories import ProblemStage, Stories
from amfast.runtime.slices import STEP_ITEMS

SpotAlerts = tuple[Sequence[int], Mapping[int, int]]
"""The hashes of some active alerts, and those of acknowledged ones with the times at which their episodes began."""
_STATES: Final = ("undelivered", "queued", "waiting", "notified", "acknowledged")
"""A row is in the first of these states that any of its alerts is in, at any integration."""
_UNDELIVERED, _QUEUED, _WAITING, _NOTIFIED, _ACKNOWLEDGED = range(len(_STATES))
_FAILURES_SHOWN: Final = 3
_ALERTS_AN_ITEM: Final = 50
"""Looking up this many alerts in the log takes as long as judging one small group."""


class FoldDelivery:
    """What the receivers have got of one fold."""

    def __init__(self, stories: Stories) -> None:
        self._stories = stories
        self._rows = [0] * len(_STATES)
        self._escalated = 0
        self._is_row_escalated = False
        self._failures: dict[str, str] = {}
        self._by_receiver: dict[tuple[ReceiverReader, str], int] = defaultdict(int)
        """How many rows are in each state at each receiver. A pager may have them all while a channel has one."""
        self._of_row: set[tuple[ReceiverReader, str]] = set()
        self._unrouted = 0
        self._unsent: Counter[str] = Counter()
        self._told_of_large: dict[tuple[IntegrationReader, Group], HashTable] = {}
        """A large group may have a spot in thousands of rows, each of which would copy its entry of the log."""

    @property
    def stage(self) -> ProblemStage:
        if self._rows[_UNDELIVERED]:
            return ProblemStage.UNDELIVERED
        if self._escalated:
            return ProblemStage.ESCALATED
        if any(self._rows[:_ACKNOWLEDGED]):
            return ProblemStage.UNACKNOWLEDGED
        return ProblemStage.ACKNOWLEDGED if self._rows[_ACKNOWLEDGED] else ProblemStage.QUIET

    def fields(self) -> dict[str, object]:
        """See web/openapi.yml, Fold."""
        failures = sorted(self._failures.items())[:_FAILURES_SHOWN]
        receivers: dict[str, dict[str, object]] = {}
        for (receiver, word), count in self._by_receiver.items():
            fallback = {"fallback": receiver.fallback} if receiver.fallback else {}
            receivers.setdefault(receiver.name, {"name": receiver.name, **fallback})[word] = count
        return {
            **dict(zip(_STATES, self._rows, strict=True)),
            "escalated": self._escalated,
            "failures": [{"integration": name, "reason": reason} for name, reason in failures],
            "receivers": [receivers[name] for name in sorted(receivers)],
            "unrouted": self._unrouted,
            "unsent": dict(sorted(self._unsent.items())),
        }

    def add(
        self, rows: Iterable[ProblemRow], by_spot: Mapping[tuple[GroupRows, ...], SpotAlerts]
    ) -> Generator[None]:
        """Count rows, in steps. ``by_spot`` has the fold's alerts."""
        work = 0
        for row in rows:
            state, self._is_row_escalated = _ACKNOWLEDGED, False
            self._of_row.clear()
            for spot, groups in row.spots.items():
                if (alerts := by_spot.get(spot)) is not None:
                    state = min(state, self._state_of_spot(groups, alerts))
                    work += 1 + len(alerts[0]) // _ALERTS_AN_ITEM
                if work >= STEP_ITEMS:
                    work = 0
                    yield
            self._rows[state] += 1
            self._escalated += self._is_row_escalated
            self._unrouted += state == _WAITING and not self._of_row
            for receiver_and_word in self._of_row:
                self._by_receiver[receiver_and_word] += 1

    def _state_of_spot(self, groups: Sequence[Group], alerts: SpotAlerts) -> int:
        active, _ = alerts
        state = _ACKNOWLEDGED
        for group in groups:
            if (receiver := self._stories.receiver_of(group.route)) is None:
                continue
            at_receiver = _ACKNOWLEDGED
            for integration in receiver.integrations:
                at_receiver = min(at_receiver, self._state_at(receiver, integration, group, alerts))
            state = min(state, at_receiver)
            if not active:
                continue
            if at_receiver < _ACKNOWLEDGED:
                self._of_row.add((receiver, _STATES[at_receiver]))
            else:
                self._of_row.add((receiver, "muted" if group.rows.muted_by else "toEscalate"))
            if any(self._told(stand_in, group).has_any(active) for stand_in in receiver.fallbacks):
                self._of_row.add((receiver, "atFallback"))
        # If no receiver has a say on active alerts, nobody was notified of them.
        return _WAITING if active and state == _ACKNOWLEDGED else state

    def _told(self, integration: IntegrationReader, group: Group) -> HashTable:
        if (told := self._told_of_large.get((integration, group))) is None:
            told = integration.notified_as_firing(group.key)
            if len(told) > STEP_ITEMS:
                self._told_of_large[integration, group] = told
        return told

    def _state_at(
        self, receiver: ReceiverReader, integration: IntegrationReader, group: Group, alerts: SpotAlerts
    ) -> int:
        """The state of some alerts at one integration; ``_ACKNOWLEDGED`` if it has no say on them."""
        active, acknowledged = alerts
        told = self._told(integration, group)
        if acknowledged and not receiver.min_age_ns and not told.has_all(acknowledged):
            since_ns = self._stories.nothing_since_ns(integration, group)
            lacking_ns = (began_ns for hashed, began_ns in acknowledged.items() if hashed not in told)
            if unsent := sum(began_ns > since_ns for began_ns in lacking_ns):
                self._unsent[f"{receiver.name}/{integration.name}"] += unsent
        if not active:
            return _ACKNOWLEDGED
        if receiver.min_age_ns and told.has_any(active):
            self._is_row_escalated = True
        has_all = told.has_all(active)
        # If the group has further alerts, a message that waits or fails is probably about those.
        if has_all and (len(active) < len(group.rows) or not (group.is_flushing or group.has_failed)):
            return _NOTIFIED
        return self._state_of_message(receiver, integration, group, has_all=has_all)

    def _state_of_message(
        self, receiver: ReceiverReader, integration: IntegrationReader, group: Group, *, has_all: bool
    ) -> int:
        """The state of alerts that an integration lacks, or that it ``has_all`` while their repeat is on its way."""
        # An escalation receiver, and a receiver in its quiet time, lack alerts as they should.
        is_due = not (has_all or receiver.min_age_ns or group.rows.muted_by)
        if group.is_flushing or group.has_failed:
            if not has_all and integration.is_queued(group):
                return _QUEUED
            if reason := integration.why_late(group) or (is_due and integration.error(group)):
                name = f"{receiver.name}/{integration.name}"
                self._failures.setdefault(name, as_undelivered(integration, reason)["reason"])
                return _UNDELIVERED
        if has_all:
            return _NOTIFIED
        return _WAITING if is_due else _ACKNOWLEDGED

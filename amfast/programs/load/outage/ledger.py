"""Notes what was sent and what was notified, and judges the one by the other.

Where a correct Alertmanager has a choice, because two things happened at about the same time, either result is right.
All times are seconds of one monotonic clock, and what has not happened has the time ``inf``.
"""

import json
from array import array
from collections import Counter
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import dataclass
from math import inf
from typing import Any, Final

from amfast.programs.load.outage.alerts import NumberedAlerts, silenced
from amfast.programs.load.outage.scenario import OutageScenario

FAULTS: Final = ("missing", "late", "duplicate", "wrong")
_EXAMPLES_MAX: Final = 3
_RACE_S: Final = 1.0
"""A node may answer a request so long before its groups and its inhibition know of the alerts."""


class ChangeTimes:
    """The times of one change of each alert: of its beginning, or of its end."""

    def __init__(self, status: str, alerts: int, groups_max: int) -> None:
        self.status = status
        self.sent_s = array("d", [inf]) * alerts
        """No node knew of the change before."""
        self.known_s = array("d", [inf]) * alerts
        """Every node knew of it afterwards."""
        self.notified_s = [array("d", [inf]) * alerts for _ in range(groups_max)]
        """The times for the first group of each alert, for its second, and so on."""

    def sent(self, numbers: range, at_s: float) -> None:
        self.sent_s[numbers.start : numbers.stop] = array("d", [at_s]) * len(numbers)

    def answered(self, numbers: range, at_s: float) -> None:
        self.known_s[numbers.start : numbers.stop] = array("d", [at_s + _RACE_S]) * len(numbers)


@dataclass(slots=True)
class Faults:
    """How often each of ``FAULTS`` occurred, and the first cases."""

    counts: Counter[str]
    examples: list[str]
    allowed: tuple[str, ...]

    @property
    def failures(self) -> list[str]:
        return [
            f"{self.counts[fault]:,} {fault}{'s' if fault == 'duplicate' and self.counts[fault] > 1 else ''}"
            for fault in FAULTS
            if self.counts[fault] and fault not in self.allowed
        ]

    def add(self, fault: str, example: str) -> None:
        self.counts[fault] += 1
        if self.counts[fault] <= _EXAMPLES_MAX:
            self.examples.append(f"{fault}: {example}")


@dataclass(frozen=True, slots=True)
class OutageVerdict:
    """What the receiver has seen up to a moment."""

    notifications: int
    faults: Faults
    awaited: int
    """Changes that were not notified, and still have time."""
    delays_s: dict[str, list[float]]
    """The sorted delays from a change to its first notification, for ``firing`` and ``resolved``."""
    first_delays_s: list[float]
    """Those of the firing alerts that were there before the first flush. They wait for ``group_wait``."""
    later_delays_s: list[float]
    """Those of the other firing alerts, which may have to wait for ``group_interval``."""


class Ledger:
    """The record of one outage, which began at ``began_s`` in a cluster of ``members``."""

    def __init__(
        self, scenario: OutageScenario, alerts: NumberedAlerts, members: int, began_s: float
    ) -> None:
        self.begins = ChangeTimes("firing", scenario.all_alerts, alerts.groups_max)
        self.ends = ChangeTimes("resolved", scenario.all_alerts, alerts.groups_max)
        self.notifications = 0
        allowed_faults = ("duplicate",) if scenario.allow_copies else ()
        self.faults = Faults(Counter(), [], allowed_faults)
        """Duplicate and wrong notifications. Only ``verdict`` knows what is missing or late."""
        self.last_news_s = began_s
        self.began_s = began_s
        self._scenario = scenario
        self._alerts = alerts
        self._first_flush_s = began_s + scenario.group_wait_s
        # A node that waits for its turn may notify what was true before the wait.
        self._age_max_s = scenario.followers_s(members) + scenario.tolerance_s
        self._silenced = silenced(scenario.silences)
        self._digests: set[int] = set()

    def read(self, body: bytes, at_s: float) -> None:
        """Note a request to the webhook. Those of other runs are left out."""
        try:
            self._read(json.loads(body), at_s)
        except ValueError, LookupError, TypeError, AttributeError:
            self.faults.add("wrong", f"this is no notification of the alerts that were sent: {body[:60]!r}")

    def _read(self, message: dict[str, Any], at_s: float) -> None:
        statuses: dict[int, str] = {}
        groups: set[Hashable] | None = None
        mistake = ""
        for alert in message["alerts"]:
            number = self._alerts.number(alert["labels"])
            if number is None:
                continue
            changes = {"firing": self.begins, "resolved": self.ends}[alert["status"]]
            statuses[number] = changes.status
            places = self._alerts.places(number, message)
            its_groups = set(map(self._alerts.groups(number).__getitem__, places))
            groups = its_groups if groups is None else groups & its_groups
            has_sent_labels = alert["labels"] == self._alerts.labels(number)
            if not has_sent_labels or alert["annotations"] != self._alerts.annotations(number):
                mistake = f"{self._name(number, changes)} has other labels or annotations than were sent"
            elif objection := self._objection(number, changes, at_s):
                mistake = f"{self._name(number, changes)} {objection}"
            else:
                self._note(number, changes, places, at_s)
        if groups is None:
            return
        self.notifications += 1
        group = f"the group of {self._alerts.name(min(statuses))}"
        group_objection = _group_objection(message, groups, statuses)
        if objection := group_objection or self._all_clear_objection(groups, statuses, at_s):
            mistake = f"{group} {objection}"
        if mistake:
            self.faults.add("wrong", f"{mistake}, at {at_s - self.began_s:.1f} s")
        digest = hash((message.get("receiver"), message.get("groupKey"), frozenset(statuses.items())))
        if digest in self._digests:
            self.faults.add("duplicate", f"{group} came again at {at_s - self.began_s:.1f} s")
        self._digests.add(digest)

    def _note(self, number: int, changes: ChangeTimes, places: list[int], at_s: float) -> None:
        for place in places:
            if at_s < changes.notified_s[place][number]:
                changes.notified_s[place][number] = self.last_news_s = at_s

    def _objection(self, number: int, changes: ChangeTimes, at_s: float) -> str:
        """Why no correct node could have notified this; empty if one could."""
        if at_s < changes.sent_s[number]:
            return "was not sent"
        if number in self._silenced:
            return "is silenced"
        earliest_flush_s = max(changes.sent_s[number], self._first_flush_s, at_s - self._age_max_s)
        if changes is self.begins and self.ends.known_s[number] < earliest_flush_s:
            return "has ended long ago"
        for source in self._sources_of(number):
            if self.begins.known_s[source] < earliest_flush_s and at_s < self.ends.sent_s[source]:
                return "is inhibited"
        return ""

    def _all_clear_objection(self, groups: set[Hashable], statuses: dict[int, str], at_s: float) -> str:
        """Why a notification must not have resolved its whole group; empty if it may, or has not."""
        if "firing" in statuses.values() or len(groups) > 1:
            return ""
        [group] = groups
        earliest_flush_s = max(map(self.ends.sent_s.__getitem__, statuses))
        for number in self._alerts.members(group, self._scenario.all_alerts):
            notified_s = self.begins.notified_s[self._alerts.groups(number).index(group)][number]
            was_known = max(self.begins.known_s[number], notified_s) < earliest_flush_s
            if was_known and at_s < self.ends.sent_s[number] and not self._sources_of(number):
                return f"is resolved in spite of {self._name(number, self.begins)}"
        return ""

    def verdict(self, now_s: float, all_due_s: float = inf) -> OutageVerdict:
        """Judge all changes. None has more time than until ``all_due_s``."""
        faults = Faults(self.faults.counts.copy(), self.faults.examples.copy(), self.faults.allowed)
        first_s, later_s, resolved_s = list[float](), list[float](), list[float]()
        awaited = 0
        for number, changes, notified_s, since_s, is_first in self._owed():
            within_s = self._scenario.first_within_s if is_first else self._scenario.change_within_s
            due_s = min(since_s + within_s, all_due_s)
            if notified_s < inf:
                delays_s = resolved_s if changes is self.ends else first_s if is_first else later_s
                delays_s.append(max(0.0, notified_s - since_s))
                if notified_s > due_s:
                    faults.add("late", f"{self._name(number, changes)}, by {notified_s - due_s:.2f} s")
            elif now_s >= due_s:
                faults.add("missing", f"{self._name(number, changes)}, due at {due_s - self.began_s:.1f} s")
            else:
                awaited += 1
        by_status = {"firing": sorted(first_s + later_s), "resolved": sorted(resolved_s)}
        return OutageVerdict(self.notifications, faults, awaited, by_status, sorted(first_s), sorted(later_s))

    def _owed(self) -> Iterator[tuple[int, ChangeTimes, float, float, bool]]:
        """Each change that a group must notify, when it has, since when it had to, and whether at its first flush."""
        begins = self.begins
        ends = self.ends
        scenario = self._scenario
        first_within_s = scenario.first_within_s
        change_within_s = scenario.change_within_s
        for number, sent_s in enumerate(begins.sent_s):
            if sent_s == inf or number in self._silenced:
                continue
            since_s = sent_s
            until_s = ends.sent_s[number]
            is_first = begins.known_s[number] < self._first_flush_s
            within_s = first_within_s if is_first else change_within_s
            muted_later = False
            for source in self._sources_of(number):  # They are in the order in which they begin.
                if begins.sent_s[source] == inf or ends.known_s[source] < since_s:
                    continue
                if begins.sent_s[source] > since_s + within_s:
                    muted_later = True
                    break
                since_s = ends.known_s[source]
                within_s = change_within_s
                is_first = False
            if since_s >= until_s:
                continue
            had_time = since_s + within_s <= until_s
            # A node may forget that it has notified an alert that was muted since, and then owes no resolution.
            owes_end = until_s < inf and not muted_later and (had_time or since_s == sent_s)
            for place in range(len(self._alerts.groups(number))):
                notified_s = begins.notified_s[place][number]
                if had_time or notified_s <= since_s + within_s:
                    yield number, begins, notified_s, since_s, is_first
                if owes_end and notified_s < inf:
                    yield number, ends, ends.notified_s[place][number], until_s, False

    def _sources_of(self, number: int) -> Sequence[int]:
        return self._alerts.sources(number, self._scenario.all_alerts)

    def _name(self, number: int, changes: ChangeTimes) -> str:
        return f"{self._alerts.name(number)} ({changes.status})"


def _group_objection(message: dict[str, Any], groups: set[Hashable], statuses: dict[int, str]) -> str:
    """What is wrong with a notification as a whole; empty if nothing is."""
    if not groups:
        return "is grouped in another way"
    if len(statuses) != len(message["alerts"]):
        return "has an alert twice, or one that was not sent"
    if (message["status"] == "firing") != ("firing" in statuses.values()):
        return "has another status than its alerts"
    return ""

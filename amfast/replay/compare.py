"""Compares two replays: which receivers would be notified of more alerts, of fewer, or at another time."""

from __future__ import annotations

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Final, Literal, NamedTuple

from amfast._ext.alerts.fingerprint import alert_hash
from amfast.model.labels import Labels
from amfast.replay.node import RecordedNotification
from amfast.replay.past import Past

Kind = Literal["less", "more", "later", "earlier"]
KINDS: Final[tuple[Kind, ...]] = ("less", "more", "later", "earlier")
TOLERANCE_NS: Final = 1_000_000_000

Firing = tuple[int, int]
"""An alert by its hash, and how often it had fired before."""


class Case(NamedTuple):
    """One firing of an alert, and when the receiver would be notified of it before and after; None for never."""

    labels: Labels
    fired_ns: int
    before_ns: int | None
    after_ns: int | None


@dataclass(slots=True)
class Difference:
    """What changes for one integration of a receiver."""

    whom: str
    notifications: tuple[int, int]
    """The number of notifications, before and after."""
    alerts: tuple[int, int]
    """How many firings of alerts the integration is notified of, before and after."""
    cases: Mapping[Kind, Sequence[Case]]
    """The alerts that are notified differently, in the order in which they fired."""

    @property
    def is_one(self) -> bool:
        """Whether anything changes."""
        return bool(self.cases) or self.notifications[0] != self.notifications[1]


class _Firings:
    """The times at which each alert began to fire."""

    def __init__(self, past: Past) -> None:
        self.labels: dict[int, Labels] = {}
        self.times_ns: dict[int, list[int]] = defaultdict(list)
        for change in past.changes:
            if change.ends_ns is None:
                its_hash = alert_hash(change.labels)
                self.labels[its_hash] = change.labels
                self.times_ns[its_hash].append(change.at_ns)

    def first_notified(self, notifications: Iterable[RecordedNotification]) -> dict[Firing, int]:
        """When one integration is first notified of an alert, for each time that the alert fires."""
        notified_ns: dict[Firing, int] = {}
        known: dict[str, frozenset[int]] = {}
        """The firing alerts of the last notification, by group."""
        for one in notifications:
            firing = frozenset(one.firing)
            for its_hash in firing.difference(known.get(one.group, ())):
                count = bisect_right(self.times_ns[its_hash], one.at_ns)
                notified_ns.setdefault((its_hash, count), one.at_ns)
            known[one.group] = firing
        return notified_ns


def compare(
    past: Past, before: Sequence[RecordedNotification], after: Sequence[RecordedNotification]
) -> list[Difference]:
    """The differences for each integration by name, also where nothing changes."""
    firings = _Firings(past)
    notifications = _by_whom(before), _by_whom(after)
    return [
        _difference(firings, whom, notifications[0].get(whom, []), notifications[1].get(whom, []))
        for whom in sorted({*notifications[0], *notifications[1]})
    ]


def _by_whom(notifications: Iterable[RecordedNotification]) -> Mapping[str, list[RecordedNotification]]:
    found: dict[str, list[RecordedNotification]] = defaultdict(list)
    for one in notifications:
        found[one.whom].append(one)
    return found


def _difference(
    firings: _Firings, whom: str, before: list[RecordedNotification], after: list[RecordedNotification]
) -> Difference:
    first_before, first_after = firings.first_notified(before), firings.first_notified(after)
    cases: dict[Kind, list[Case]] = {kind: [] for kind in KINDS}
    for firing in {*first_before, *first_after}:
        its_hash, count = firing
        before_ns, after_ns = first_before.get(firing), first_after.get(firing)
        kind = _kind(before_ns, after_ns)
        if kind is not None:
            fired_ns = firings.times_ns[its_hash][max(count - 1, 0)]
            cases[kind].append(Case(firings.labels[its_hash], fired_ns, before_ns, after_ns))
    return Difference(
        whom,
        (len(before), len(after)),
        (len(first_before), len(first_after)),
        {kind: sorted(found, key=_order) for kind, found in cases.items() if found},
    )


def _order(case: Case) -> tuple[int, str]:
    return case.fired_ns, str(case.labels)


def _kind(before_ns: int | None, after_ns: int | None) -> Kind | None:
    if before_ns is None:
        return "more"
    if after_ns is None:
        return "less"
    if abs(after_ns - before_ns) <= TOLERANCE_NS:
        return None
    return "later" if after_ns > before_ns else "earlier"

"""Skips flushes that would notify of nothing, which are nearly all flushes of a day."""

from __future__ import annotations

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import dataclass, field
from heapq import heappop, heapreplace
from typing import Final

from amfast._ext.flush_timers import Appointment
from amfast.config.types import InhibitRule
from amfast.dispatch.flush_timers import EARLY_US, Due, FlushTimers
from amfast.dispatch.group import Group
from amfast.dispatch.route import Route
from amfast.matching.matcher_index import MatcherIndex
from amfast.model.labels import Labels, label_values
from amfast.runtime.clock import Clock

Key = tuple[Route, tuple[str, ...]]
"""A group: its route, and the values that it is grouped by."""
Holding = Callable[[tuple[str, ...], int], tuple[str, ...]]


@dataclass(slots=True, eq=False)
class GroupState:
    """What is known of a group and of its last flush."""

    flushed_ns: int = 0
    """When the group was last flushed; 0 if an alert has changed since."""
    intervals: tuple[str, ...] = ()
    """The time intervals that muted the group then."""
    bounds_ns: list[int] = field(default_factory=list)
    """When silences that match its alerts begin and end, in order."""
    group: Group | None = None
    """The group; None before the first flush."""


LONG_NS: Final = 10 * 365 * 24 * 3600 * 10**9
"""The pause of a group to which nothing is going to happen."""


class IdleCheck:
    """Says whether a flush can be skipped.

    It can if since the last one no alert has changed, the same is muted, and nothing is to be repeated. When an alert
    changes that inhibits others, the groups of those others are looked at again.
    """

    def __init__(
        self,
        rules: Sequence[InhibitRule],
        holding: Holding,
        bounds_of: Callable[[Labels], Sequence[int]],
        to_ns: Callable[[int], int],
    ) -> None:
        self._rules = rules
        self._sources: MatcherIndex[int] = MatcherIndex()
        self._targets: MatcherIndex[int] = MatcherIndex()
        for number, rule in enumerate(rules):
            self._sources.add(number, rule.source)
            self._targets.add(number, rule.target)
        self._inhibited: dict[tuple[int, tuple[str, ...]], set[Key]] = defaultdict(set)
        """Groups with alerts that a rule can inhibit, by the rule's number and the values of its ``equal`` labels."""
        self._holding = holding
        self._bounds_of = bounds_of
        self._to_ns = to_ns
        self._seen: dict[Key, GroupState] = {}
        self._told_ns: dict[tuple[str, str], int] = {}
        """When a group was last notified of, by its receiver and its key."""
        self._flushing: dict[tuple[str, str], Group] = {}
        """The groups that are being flushed, by receiver and key."""

    def changed(self, keys: Collection[Key], labels: Labels) -> Iterator[Group]:
        """An alert of these groups has changed. Gives all groups that need a flush."""
        targets = [
            (number, label_values(labels, self._rules[number].equal))
            for number in self._targets.matching(labels)
        ]
        for key in keys:
            self._add(key, labels)
            for target in targets:
                self._inhibited[target].add(key)
        affected = {*keys}
        for number in self._sources.matching(labels):
            affected |= self._inhibited.get((number, label_values(labels, self._rules[number].equal)), set())
        for key in affected:
            seen = self._seen[key]
            seen.flushed_ns = 0
            if seen.group is not None:
                yield seen.group

    def _add(self, key: Key, labels: Labels) -> None:
        seen = self._seen.get(key)
        if seen is None:
            seen = self._seen[key] = GroupState()
        if bounds := self._bounds_of(labels):
            seen.bounds_ns = sorted({*seen.bounds_ns, *bounds})

    def flushed(self, group: Group, at_us: int) -> None:
        """A group begins to flush."""
        self._flushing[group.members.receiver, group.key] = group
        at_ns, seen = self._to_ns(at_us), self._seen[group.route, group.values]
        seen.intervals, seen.flushed_ns, seen.group = self._muting(group, at_ns), at_ns, group

    def told(self, receiver: str, key: str, at_ns: int) -> Group:
        """A flush has notified. Gives its group."""
        self._told_ns[receiver, key] = at_ns
        return self._flushing[receiver, key]

    def is_in_vain(self, group: Group, due_us: int) -> bool:
        """Whether the flush at a time would notify of nothing, if no alert changes until then."""
        at_ns, seen = self._to_ns(due_us), self._seen[group.route, group.values]
        since_ns = seen.flushed_ns
        return (
            since_ns > 0
            and not self._is_to_be_repeated(group, since_ns, at_ns)
            and bisect_right(seen.bounds_ns, since_ns) == bisect_right(seen.bounds_ns, at_ns)
            and self._muting(group, at_ns) == seen.intervals
        )

    def next_us(self, group: Group, due_us: int) -> int:
        """The next time in the group's rhythm at which a flush may notify, after one that would not.

        Silences, repeats and time intervals decide. Only time intervals have to be evaluated for each flush.
        """
        seen, route = self._seen[group.route, group.values], group.route
        period_us = route.options.group_interval_ns // 1000
        if route.mute_time_intervals or route.active_time_intervals:
            return due_us + period_us
        at_ns = self._to_ns(due_us)
        coming = [bound_ns for bound_ns in seen.bounds_ns if bound_ns > at_ns]
        told_ns = self._told_ns.get((group.members.receiver, group.key))
        if told_ns is not None and (repeat_ns := told_ns + route.options.repeat_interval_ns) >= at_ns:
            coming.append(repeat_ns)
        wait_ns = min(coming) - at_ns if coming else LONG_NS
        return due_us + max(-(-wait_ns // (period_us * 1000)), 1) * period_us

    def _muting(self, group: Group, at_ns: int) -> tuple[str, ...]:
        """The time intervals that mute the group."""
        names = (*group.route.mute_time_intervals, *group.route.active_time_intervals)
        return self._holding(names, at_ns) if names else ()

    def _is_to_be_repeated(self, group: Group, since_ns: int, at_ns: int) -> bool:
        told_ns = self._told_ns.get((group.members.receiver, group.key))
        if told_ns is None:
            return False
        repeat_ns = told_ns + group.route.options.repeat_interval_ns
        return since_ns <= repeat_ns < at_ns


class SkippingFlushTimers(FlushTimers):
    """Flushes only groups that have a reason for it. The others keep their rhythm."""

    def __init__(self, clock: Clock, rest: IdleCheck) -> None:
        super().__init__(clock, spacing_us=0)
        self._rest = rest
        self._quiet_until_us = 0

    def nothing_until(self, time_us: int) -> None:
        """No alert changes before this monotonic time."""
        self._quiet_until_us = time_us
        if self._heap:
            self._set_timer(self._heap[0].due_us)

    def wake(self, group: Group) -> None:
        """Flush a group at its next regular time, even if that was to be skipped."""
        period_us, now_us = group.route.options.group_interval_ns // 1000, self._clock.monotonic_us()
        if group.due_us is not None and group.due_us - now_us > period_us:
            self.put(now_us + (group.due_us - now_us) % period_us, group)

    def put(self, due_us: int, who: Due) -> None:
        """See :class:`FlushTimers`. A group that begins to flush puts itself back."""
        now_us = self._clock.monotonic_us()
        if isinstance(who, Group) and who.due_us is not None and who.due_us <= now_us + EARLY_US:
            self._rest.flushed(who, now_us)
        super().put(due_us, who)

    def _set_timer(self, _due_us: int) -> None:
        heap = self._heap
        while heap[0].due_us < self._quiet_until_us:
            first = heap[0]
            who, due_us = first.who, first.due_us
            if who.due_us != due_us or not isinstance(who, Group):
                heappop(heap)
                if not heap:
                    return
            elif self._rest.is_in_vain(who, due_us):
                who.due_us = next_us = self._rest.next_us(who, due_us)
                heapreplace(heap, Appointment(next_us, first.number, who))
            else:
                break
        if self._timer is None or heap[0].due_us != self._timer_us:
            super()._set_timer(heap[0].due_us)

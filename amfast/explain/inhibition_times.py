"""Finds when the inhibitions of a page of the history have begun and ended.

An entry names one source, such as ``RackDown{rack="7"}``. The sentences name it only as RackDown, and another alert of
that name may have taken over before the next flush. So the course of all these alerts is read together.
"""

from __future__ import annotations

import asyncio
import json
from collections.abc import Awaitable, Callable, Iterator, Sequence
from contextlib import suppress
from itertools import zip_longest
from typing import Any, Final, NamedTuple

from amfast.config.types import InhibitRule
from amfast.history.query import HistoryQuery, NoHistory, TooMuch
from amfast.matching.budget import Budget, OverBudgetError
from amfast.matching.matcher import Matcher, MatchType
from amfast.model.entry_kinds import CHANGES
from amfast.model.labels import Labels, make_labels
from amfast.model.members import NONSENSE
from amfast.model.timestamp import NS, parse_rfc3339

AskHistory = Callable[[HistoryQuery], Awaitable[bytes]]

_SOURCES_MAX: Final = 100
_SEARCHES_MAX: Final = 10
"""One request searches the history so often, for the sources of the latest entries."""
_PAGE_SIZE: Final = 1000
_MOMENT_NS: Final = 2 * NS


class SourceChange(NamedTuple):
    """A moment at which the first of some sources began to fire, or the last one ended."""

    at_ns: int
    is_end: bool


class _Kin(NamedTuple):
    """Selects the alerts that inhibit in the way of one source."""

    matchers: tuple[Matcher, ...]
    unless: tuple[Matcher, ...] | None = None
    """An alert on both sides of a rule is not inhibited by those that are on both sides too."""


class SourceCourses:
    """The courses of the sources that one request has looked up."""

    def __init__(self, ask: AskHistory, rules: Sequence[InhibitRule]) -> None:
        self._ask = ask
        self._rules = rules
        self._kin: dict[str, _Kin] = {}
        self._courses: dict[_Kin | None, Sequence[SourceChange]] = {}
        self.without_rule: set[str] = set()
        """The fingerprints of the sources for whose inhibition no present rule was found."""

    def course_of(self, fingerprint: str) -> Sequence[SourceChange]:
        """The latest changes of a source, from a start on and the earliest first; none if they are not known."""
        return self._courses.get(self._kin.get(fingerprint), ())

    async def look_up(self, entries: Sequence[Any]) -> None:
        """Read the courses of the sources that some entries name."""
        inhibitions = (entry for entry in entries if entry["event"] == "inhibited" and entry["alerts"])
        by_source = {entry["by"]["fingerprint"]: entry for entry in inhibitions if entry["by"]["labels"]}
        new = [source for source in by_source if source not in self._kin][:_SOURCES_MAX]
        self._kin |= {source: self._kin_of(by_source[source]) for source in new}
        unread = [kin for kin in dict.fromkeys(self._kin.values()) if kin not in self._courses]
        unread = unread[: _SEARCHES_MAX - len(self._courses)]
        self._courses |= dict(zip(unread, await asyncio.gather(*map(self._read, unread)), strict=True))

    def _kin_of(self, entry: Any) -> _Kin:  # noqa: ANN401 - JSON
        """Select the alerts that have the name of an entry's source and inhibit the same, or else only that one."""
        source, target = make_labels(entry["by"]["labels"]), make_labels(entry["alerts"][0]["labels"])
        budget = Budget()
        rules = self._rules if "alertname" in source else ()
        with suppress(OverBudgetError):
            for rule in rules:
                if (
                    rule.name == entry["by"]["rule"]
                    and all(source.get(name) == target.get(name) for name in rule.equal)
                    and _fulfils(source, rule.source, budget)
                    and _fulfils(target, rule.target, budget)
                ):
                    same = (
                        Matcher(MatchType.EQUAL, name, source.get(name, ""))
                        for name in ("alertname", *rule.equal)
                    )
                    unless = rule.target if _fulfils(target, rule.source, budget) else None
                    return _Kin((*same, *rule.source), unless)
        self.without_rule.add(entry["by"]["fingerprint"])
        return _Kin(tuple(Matcher(MatchType.EQUAL, *label) for label in source.items()))

    async def _read(self, kin: _Kin) -> Sequence[SourceChange]:
        try:
            query = HistoryQuery(kin.matchers, kinds=CHANGES, limit=_PAGE_SIZE, alerts=_PAGE_SIZE)
            entries = json.loads(await self._ask(query))["entries"]
            if kin.unless is not None:
                budget = Budget()
                for entry in entries:
                    entry["alerts"] = [
                        alert
                        for alert in entry["alerts"]
                        if not _fulfils(alert["labels"], kin.unless, budget)
                    ]
            return list(_course([entry for entry in entries if entry["alerts"]]))
        except (NoHistory, TooMuch, OverBudgetError, *NONSENSE):
            return ()


def _fulfils(labels: Labels, matchers: Sequence[Matcher], budget: Budget) -> bool:
    return all(matcher.matches_labels(labels, budget) for matcher in matchers)


def _course(entries: Sequence[Any]) -> Iterator[SourceChange]:
    """The changes in entries that come the latest first."""
    firing: set[str] = set()
    for entry in reversed(entries):
        fingerprints = {alert["fingerprint"] for alert in entry["alerts"]}
        if entry["event"] == "fired":
            if not firing:
                yield SourceChange(parse_rfc3339(entry["at"]).ns, is_end=False)
            firing |= fingerprints
        elif firing:
            firing -= fingerprints
            if not firing:
                ends_ns = max(parse_rfc3339(alert["endsAt"]).ns for alert in entry["alerts"])
                yield SourceChange(ends_ns, is_end=True)


class Inhibition(NamedTuple):
    """When alerts of one name have inhibited, around the flush that has found it."""

    began_ns: int = 0
    """The entry has an earlier start if an alert of another name has inhibited before."""
    ends_ns: int | None = None
    """None if it has not ended, or that is not known."""
    has_pauses: bool = False


def inhibition_from(
    course: Sequence[SourceChange], found_ns: int, interval_ns: int, next_ns: int
) -> Inhibition:
    """Follow an inhibition up to the next entry of the inhibited alert, which is at ``next_ns``.

    A source may end and come back between two flushes, which leaves no such entry. So the inhibition goes on over a
    pause that is shorter than the interval.
    """
    starts = [index for index, change in enumerate(course) if not change.is_end and change.at_ns <= found_ns]
    if not starts:
        return Inhibition()
    began_ns = course[starts[-1]].at_ns
    later = course[starts[-1] + 1 :]
    has_pauses = False
    for end, start in zip_longest(later[::2], later[1::2]):
        if start is None or start.at_ns >= min(end.at_ns + interval_ns, next_ns):
            return Inhibition(began_ns, end.at_ns, has_pauses)
        has_pauses |= start.at_ns > end.at_ns + _MOMENT_NS
    return Inhibition(began_ns, None, has_pauses)

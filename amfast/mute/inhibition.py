"""Says which alerts are held back because others fire (docs/alertmanager/notify.md, Inhibition).

Alerts find their sources by the rules whose sides they are on and the values of their equal labels. So an alert costs
what its own labels cost, however many rules and sources there are. Sources that have ended stop inhibiting by time
alone, as every question looks at the end of the source that it finds.

Whoever remembers answers need not ask again for every alert when a source comes or goes. It can note the versions of
the :class:`Targets` that an answer is about, or be told of the alerts that are concerned
(:attr:`Inhibitor.on_changed`).

Large expressions may take long to be searched for in large labels, and thousands of rules to be tried. Then
LongSearchError comes in place of an answer; for ten seconds at most where it is about another alert.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Collection, Generator, Iterable, Sequence
from functools import partial
from itertools import islice
from operator import attrgetter
from typing import Any, Final

from amfast._ext.containers.large import LargeDict
from amfast.config.types import InhibitRule
from amfast.matching.matcher_index import MatcherIndex
from amfast.matching.regex_threads import WAIT_MAX_S, LongSearchError
from amfast.matching.unfinished import AT_ONCE, Steps, Unfinished, everything_matching, matching_of_few
from amfast.model.labels import Labels, label_key
from amfast.mute.inhibition_shelves import NOTHING, Equal, Found, Source, SourceAlert, Sources, Targets
from amfast.mute.rule_sides import NO_RULE, RuleSides, Side, first_between
from amfast.mute.source_ends import SourceEnds
from amfast.runtime.clock import Clock
from amfast.runtime.slices import LET_GO_AT_ONCE, batches, emptying

COMPARED_MAX: Final = 16
"""When a source has ended, the one that ends last is looked for among so many that agree in the equal labels."""
REMEMBERED_MAX: Final = 200_000
"""The rules of so many label sets are remembered. Beyond it they are worked out anew, which is slower but bounded."""
LETTERS_AT_ONCE: Final = 50_000
"""Of the labels of an alert that is looked at when it is heard of."""
EQUALS_AT_ONCE: Final = 64
"""Lists of equal labels that are looked at in a step of what takes long."""

_end_ns = attrgetter("end_ns")


def _at_once(work: Callable[[], object]) -> object:
    return work()


Verdict = tuple[InhibitRule, SourceAlert]
"""The rule by which an alert is inhibited, and the alert that inhibits it."""


class Inhibitor:
    """The inhibition rules and the alerts that fire on their source sides."""

    def __init__(
        self,
        rules: Sequence[InhibitRule],
        clock: Clock,
        on_forgotten: Callable[[Any], object] = id,
        later: Callable[[Callable[[], object]], object] = _at_once,
    ) -> None:
        """``on_forgotten`` gets each alert that is no source because it has ended.

        Whoever reports must then tell of it when it is next said to fire, whatever was known of it: that it has ended
        may have been an error of the clock.

        ``later`` has work done in a turn of its own, again for each LongSearchError that it raises.
        """
        self._clock = clock
        self._on_forgotten = on_forgotten
        self._later = later
        self._rules = rules
        self._sides = RuleSides(rules)
        self._equals = [Equal(names) for names in self._sides.equals]
        self._sources: LargeDict[int, Source] = LargeDict()
        self._undecided: dict[int, SourceAlert] = {}
        """Alerts of which it takes long to find out whether they are sources, by their keys."""
        self._waits_until_us = 0
        """Then the undecided ones count as no sources until they are found to be some, or nobody would be notified."""
        self._hearing: Unfinished[None] = Unfinished()
        self._asking: Unfinished[tuple[Targets, ...]] = Unfinished()
        self._ends = SourceEnds(self._sources)
        self._heard = 0
        """How many sources ever came."""
        self._known: LargeDict[int, tuple[Targets, ...]] = LargeDict()
        """What was found out of alerts as targets, by their keys."""
        self._leaving: list[LargeDict[Any, Any]] = []
        """The same, no longer needed."""
        self.on_changed: Callable[[Collection[int]], object] = len
        """Gets the rows, as given to :meth:`verdict`, for which another answer may be true from now on.

        Each is named once; to hear of it again, ask again. When sources end by themselves, it is called by
        :meth:`expire`.
        """
        self.version = 0
        """Grows whenever an answer may have changed, also by the passing of time once :meth:`expire` has seen it."""
        self.forgotten = 0
        """Grows whenever it is forgotten who asked, so that ``on_changed`` will not name them."""

    @property
    def sources(self) -> MatcherIndex[int]:
        """The sources of the rules by what they need."""
        return self._sides.by_source

    @property
    def targets(self) -> MatcherIndex[int]:
        """The targets of the rules by what they need."""
        return self._sides.by_target

    def can_inhibit(self, labels: Labels) -> bool:
        """Whether there is a rule that holds back alerts with these labels, once one fires on its other side.

        Also true if it takes long to find out.
        """
        try:
            return matching_of_few(self._sides.by_target, labels, AT_ONCE) != []
        except LongSearchError:
            return True

    # Hearing

    def observe(self, alert: SourceAlert) -> None:
        """Hear of an alert that came to fire, has ended, or ends earlier than it was said to before."""
        key, end_ns = alert.key, alert.ends_at_ns
        was_undecided = self._undecided.pop(key, None) is not None
        if was_undecided:  # all that was found out is of what was said before
            self._hearing.forget(key)
            if key in self._sources:
                self._forget(key)
        source = self._sources.get(key)
        now_ns = self._clock.now_ns()
        if source is None:
            try:
                self._look_at(alert)
            except LongSearchError:
                if not self._undecided and not was_undecided:
                    self._waits_until_us = self._clock.monotonic_us() + int(WAIT_MAX_S * 1e6)
                self._undecided[key] = alert
                self._later(partial(self._decide, alert))
            return
        source.alert = alert
        if end_ns <= now_ns:
            self._forget(key)
            return
        for sources in source.places:
            self._changed(sources)
        if end_ns < source.queued_ns:  # a later end is seen when the queue comes to the earlier one
            source.queued_ns = end_ns
            self._ends.add(source)

    def _look_at(self, alert: SourceAlert, letters: int = LETTERS_AT_ONCE) -> None:
        """See whether an alert is a source, and of which rules.

        Raises LongSearchError where that takes long, as with more letters in its labels.
        """
        labels = alert.labels
        if sum(map(len, labels.values())) > letters:
            raise LongSearchError
        if alert.key in self._hearing or matching_of_few(self._sides.by_source, labels, AT_ONCE) != []:
            self._hearing.answer(alert.key, partial(self._take_in, alert, labels))

    def _decide(self, alert: SourceAlert) -> None:
        """See whether an undecided alert is a source, unless it was said to be another one since."""
        if self._undecided.get(alert.key) is alert:
            self._look_at(alert, sys.maxsize)
            del self._undecided[alert.key]

    def _take_in(self, alert: SourceAlert, labels: Labels) -> Steps[None]:
        as_source = yield from everything_matching(self._sides.by_source, labels)
        if not as_source:
            return
        as_target = yield from everything_matching(self._sides.by_target, labels)
        if alert.ends_at_ns <= self._clock.now_ns():
            self._on_forgotten(alert)
            return
        if alert.key in self._sources:  # from a look that was given up
            self._forget(alert.key)
        self._heard += 1
        source = self._sources[alert.key] = Source(alert, self._heard)
        self._ends.add(source)
        for count, (number, side) in enumerate(self._sides.sides(as_source, as_target).as_source):
            if count and count % EQUALS_AT_ONCE == 0:
                yield False
                if self._sources.get(alert.key) is not source:
                    return  # it has ended meanwhile
            sources = self._equals[number].sources_like(labels, side)
            if sources.add(source):
                self._changed(sources)

    def _forget(self, key: int) -> None:
        source = self._sources.pop(key)
        if source is None:
            return
        self._on_forgotten(source.alert)
        for sources in source.places:
            if sources.remove(source):
                self._changed(sources)

    def _changed(self, sources: Sources) -> None:
        """Note that other sources there inhibit than before."""
        self.version += 1
        rows: set[int] = set()
        for targets in sources.equal.concerned(sources):
            targets.version += 1
            targets.found = None
            some, targets.rows = targets.rows, None
            if some:
                rows, some = (rows, some) if len(rows) > len(some) else (some, rows)
                rows |= some
        if rows:
            self.on_changed(rows)

    # Asking

    def inhibiting(
        self, labels: Labels, key: int | None = None, now_ns: int | None = None
    ) -> tuple[str, ...]:
        """The fingerprint of an alert that inhibits one with these labels now, in hexadecimal, or nothing.

        Of several, it is the one that ends last, of the first rule that has any. ``key`` is a number that no
        other labels have, and ``now_ns`` the present, for who has them at hand.
        """
        found = self.verdict(labels, key, now_ns)
        return () if found is None else (f"{found[1].fingerprint:016x}",)

    def verdict(
        self, labels: Labels, key: int | None = None, now_ns: int | None = None, row: int | None = None
    ) -> Verdict | None:
        """As :meth:`inhibiting`, but gives the rule and the alert itself. :attr:`on_changed` will name ``row``."""
        if self._undecided and self._clock.monotonic_us() < self._waits_until_us:
            raise LongSearchError
        if not self._sources and row is None:
            return None
        its = self._look_up(labels, key)
        if not its:
            return None
        found = self._find(its, self._clock.now_ns() if now_ns is None else now_ns)
        if row is not None:  # only now, as what was found to have ended may have concerned any of them
            for targets in its:
                if targets.rows is None:
                    targets.rows = set()
                targets.rows.add(row)
        return found

    def verdicts(
        self, labels_at: Callable[[int], Labels], asked: Sequence[tuple[int, int]], now_ns: int
    ) -> list[Verdict | None]:
        """As :meth:`verdict`, of each of many alerts that are named by places and keys.

        The labels are needed only of those that nobody has asked about before.
        """
        if self._undecided and self._clock.monotonic_us() < self._waits_until_us:
            raise LongSearchError
        known = self._known.get
        found: list[Verdict | None] = []
        for place, key in asked:
            its = known(key)
            if its is None:
                its = self._look_up(labels_at(place), key)
            found.append(self._find(its, now_ns) if its else None)
        return found

    def _find(self, its: tuple[Targets, ...], now_ns: int) -> Verdict | None:
        """The source that ends last, of the first rule that has any."""
        first, source = NOTHING
        for targets in its:
            found = targets.found
            if found is None or (found[1] is not None and found[1].end_ns <= now_ns):
                found = targets.found = self._firing_against(targets, now_ns)
            if found[0] < first:
                first, source = found
        return None if source is None else (self._rules[first], source.alert)

    def _firing_against(self, targets: Targets, now_ns: int) -> Found:
        """The same of the sources that agree in some equal labels."""
        shelf = targets.equal.sources.get(targets.equal_values)
        if shelf is None:
            return NOTHING
        for last, some in shelf.in_turn(targets.side.rules):
            first, found = NOTHING
            for sources in some:
                rule = first_between(sources.side, targets.side)
                if rule == NO_RULE or rule > min(first, last):
                    continue
                source = self._firing(sources, now_ns)
                if source is not None and (rule < first or source.is_after(found)):
                    first, found = rule, source
            if found is not None:
                return first, found
        return NOTHING

    def _look_up(self, labels: Labels, key: int | None) -> tuple[Targets, ...]:
        """What is the same for other targets. That does not depend on time."""
        if key is None:
            key = label_key(labels)
        found = self._known.get(key)
        if found is not None:
            return found
        sides = None if key in self._asking else self._few_sides(labels)
        if sides is None:
            found = self._asking.answer(key, partial(self._find_out, labels))
        else:
            found = tuple([self._equals[number].targets_like(labels, side) for number, side in sides])
        if len(self._known) >= REMEMBERED_MAX:
            self._leaving = [self._known]  # only the last, or there would be no bound
            self._known = LargeDict()
        self._known[key] = found
        return found

    def _few_sides(self, labels: Labels) -> tuple[tuple[int, Side], ...] | None:
        """Where an alert is as a target; None if that, or to do something for each, takes more than a step."""
        as_target = matching_of_few(self._sides.by_target, labels, AT_ONCE)
        if not as_target:
            return None if as_target is None else ()
        as_source = matching_of_few(self._sides.by_source, labels, AT_ONCE)
        if as_source is None:
            return None
        found = self._sides.sides(as_source, as_target).as_target
        return found if len(found) <= EQUALS_AT_ONCE else None

    def _find_out(self, labels: Labels) -> Steps[tuple[Targets, ...]]:
        """The same, a step at a time."""
        as_target = yield from everything_matching(self._sides.by_target, labels)
        if not as_target:
            return ()
        as_source = yield from everything_matching(self._sides.by_source, labels)
        found: list[Targets] = []
        for some in batches(self._sides.sides(as_source, as_target).as_target, EQUALS_AT_ONCE):
            found += [self._equals[number].targets_like(labels, side) for number, side in some]
            yield False
        return tuple(found)

    def _firing(self, sources: Sources, now_ns: int) -> Source | None:
        """Find the source that ends last. Those that are found to have ended are forgotten."""
        while sources:
            latest = sources.latest
            if latest is None:
                latest = sources.latest = max(islice(reversed(sources.values()), COMPARED_MAX), key=_end_ns)
            if latest.end_ns > now_ns:
                return latest
            self._forget(latest.key)
        return None

    # The passing of time

    def steady_until_ns(self) -> int:
        """A time before which no answer changes by the passing of time alone. It may be too early, and even past."""
        self.expire()
        return self._ends.next_ns

    def expire(self) -> bool:
        """Forget sources that have ended; False when there are more than a slice of them."""
        return self._ends.expire(self._clock.now_ns(), self._forget)

    def collect_garbage(self) -> Generator[None, None, None]:
        """Forget sources that have ended and label sets that nobody asks about, a slice at a time."""
        self.forgotten += 1
        self._asking.forget_all()  # as part of the answers are objects that are not told of changes from now on
        for some in self._forget_targets():
            yield from emptying(some)
        yield from self._ends.tidy()
        while not self.expire():
            yield

    def forget_alerts(self, keys: Iterable[int]) -> None:
        """Forget which rules have the alerts with these keys as targets."""
        for key in keys:
            self._known.pop(key)

    def _forget_targets(self) -> list[LargeDict[Any, Any]]:
        """Begin anew with those who ask. Returns what is to be let go of."""
        leaving = [*self._leaving, self._known, *[equal.targets for equal in self._equals]]
        self._leaving, self._known = [], LargeDict()
        for equal in self._equals:
            equal.targets = LargeDict()
        return leaving

    def let_go(self) -> Generator[None, None, None]:
        """Forget everything, a slice at each step, when other rules are in force."""
        sources, self._sources = self._sources, LargeDict()
        self._ends = SourceEnds(self._sources)
        leaving = [sources, *self._forget_targets(), *[equal.sources for equal in self._equals]]
        for equal in self._equals:
            equal.sources = LargeDict()
        for part in sources.parts:
            for some in batches(list(part.values()), LET_GO_AT_ONCE):
                for source in some:
                    source.places.clear()  # or it would be part of a circle of references
                yield
        for one in leaving:
            yield from emptying(one)

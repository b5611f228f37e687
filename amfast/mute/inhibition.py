"""Decides which alerts are held back because others fire (docs/development/alertmanager/notify.md, Inhibition).

Alerts find their sources by the rules whose sides they are on and the values of their equal labels. So an alert costs
what its own labels cost, however many rules and sources there are. Sources that have ended stop inhibiting by time
alone, as every question looks at the end of the source that it finds.

A caller that caches answers need not ask again for every alert when a source comes or goes:
:attr:`Inhibitor.on_changed` names the alerts that are concerned.

It may take a long search to find out whether an alert is a source. That runs in the background, and until it is over
"not inhibited" is not known of any target.
"""

from collections.abc import Awaitable, Callable, Collection, Generator, Iterable, Sequence
from functools import partial
from itertools import islice
from operator import attrgetter
from typing import Any, Final, Protocol

from amfast._ext.containers.hash_table import HashTable
from amfast._ext.containers.large import LargeDict
from amfast.config.types import InhibitRule
from amfast.matching.budget import Budget, OverBudgetError
from amfast.matching.matcher_index import MatcherIndex
from amfast.matching.search_thread import FLUSH_WAIT_US, SearchThread, wait_until
from amfast.memory import FEW_TARGETS
from amfast.model.alert import NEVER_NS
from amfast.model.flush_alerts import Alerts, Cohort
from amfast.model.labels import Labels, label_key, label_values
from amfast.model.span import Span
from amfast.mute.inhibition_buckets import (
    NOTHING,
    Cause,
    Equal,
    InhibitionSource,
    InhibitionSources,
    SourceAlert,
    Targets,
)
from amfast.mute.rule_sides import NO_RULE, RuleSides, Sides, first_between
from amfast.mute.source_ends import SourceEnds
from amfast.runtime.clock import Clock
from amfast.runtime.gate import Gate
from amfast.runtime.slices import STEP_ITEMS, batches, emptying

COMPARED_MAX: Final = 16
"""When a source has ended, the one that ends last is looked for among so many that agree in the equal labels."""
REMEMBERED_MAX: Final = 200_000
"""The rules of so many label sets are remembered. Beyond it they are worked out anew, which is slower but bounded."""

_OLD_KEYS: Final = 1 << 65
"""Keys have 64 bits and a sign. With this added, a key stands for its alert as one that began before the start."""

_end_ns = attrgetter("end_ns")
_ran_out = attrgetter("ran_out")


Verdict = tuple[InhibitRule, SourceAlert]
"""The rule by which an alert is inhibited, and the alert that inhibits it."""


class UnconfirmedSources(Protocol):
    """See :class:`amfast.alerts.unconfirmed.UnconfirmedAlerts`."""

    @property
    def given_end_ns(self) -> Callable[[Any], int]: ...

    @property
    def gap_of(self) -> Callable[[Any], object]: ...

    @property
    def is_from_disk(self) -> Callable[[Any], bool]: ...

    @property
    def started_ns(self) -> int: ...


class Inhibitor:
    """The inhibition rules and the alerts that fire on their source sides."""

    def __init__(
        self,
        rules: Sequence[InhibitRule],
        clock: Clock,
        on_forgotten: Callable[[Any], object] = id,
        later: Callable[[Callable[[], Awaitable[object]]], object] | None = None,
        unconfirmed: UnconfirmedSources | None = None,
    ) -> None:
        """``on_forgotten`` gets each alert that is no source because it has ended.

        The caller must then report it again when it is next posted as firing, because the clock may have been wrong.

        ``later`` runs work in the background. Without it, :meth:`observe` blocks for as long as its searches take.
        """
        self._clock = clock
        self._on_forgotten = on_forgotten
        self._later = later
        self._unconfirmed = unconfirmed
        self._end_of = attrgetter("ends_at_ns") if unconfirmed is None else unconfirmed.given_end_ns
        self.rules = rules
        self._sides = RuleSides(rules)
        self.tested = self._sides.tested
        self._equals = [Equal(names) for names in self._sides.equals]
        self._sources: LargeDict[int, InhibitionSource] = LargeDict()
        self._undecided: dict[int, SourceAlert] = {}
        """It is still being found out whether these alerts are sources."""
        self._all_decided = Gate()
        self._undecided_until_us = 0
        """No flush waits for undecided alerts beyond this time, or a stream of them would delay every flush."""
        self._thread = SearchThread(clock)
        self._ends = SourceEnds(self._sources)
        self._arrivals = 0
        """Counts the sources that ever came."""
        self._from_disk: set[int] = set()
        """The keys of the sources that only a disk knows."""
        self.old_before_ns = 0
        """Alerts that began before this time are asked about with :meth:`key_for`; 0 if no source came from disk."""
        self._known: LargeDict[int, tuple[Targets, ...]] = LargeDict()
        """The targets that each alert belongs to, by its key."""
        self._looked_up = 0
        self._was_memory_short = False
        self._leaving: list[LargeDict[Any, Any]] = []
        """These caches are no longer needed, and wait to be emptied."""
        self.on_changed: Callable[[Collection[int]], object] = len
        """Gets the rows, as given to :meth:`verdict`, for which another answer may be true from now on.

        A row is named once for each time that it was asked about. For sources that end by themselves, the call comes
        from :meth:`expire`.
        """
        self.is_memory_short: Callable[[], bool] = bool
        self.version = 0
        """Grows whenever an answer may have changed, also by the passing of time once :meth:`expire` has seen it."""
        self.forgotten = 0
        """Grows whenever the rows that were asked about are forgotten, so that ``on_changed`` will not name them."""

    @property
    def sources(self) -> MatcherIndex[int]:
        """The index of the rules' source matchers."""
        return self._sides.by_source

    @property
    def targets(self) -> MatcherIndex[int]:
        """The index of the rules' target matchers."""
        return self._sides.by_target

    def can_inhibit(self, labels: Labels) -> bool:
        """Whether there is a rule that holds back alerts with these labels, once one fires on its other side.

        In doubt there is one.
        """
        try:
            return bool(self._sides.by_target.matching(labels, Budget()))
        except OverBudgetError:
            return True

    # Sources

    def observe(self, alert: SourceAlert) -> None:
        """Take note of an alert that has begun to fire, is resolved, or has an earlier end than before."""
        key = alert.key
        if key in self._undecided:
            self._undecided[key] = alert
            return
        source, end_ns = self._sources.get(key), self._end_of(alert)
        has_ended = end_ns <= self._clock.now_ns()
        if source is None:
            if has_ended and not self._has_run_out(alert):
                self._on_forgotten(alert)  # It inhibits nothing, whatever its labels are.
            else:
                self._examine(alert)
            return
        source.alert = alert
        if has_ended:
            self._forget(key)
            return
        if key in self._from_disk:
            self._refile_if_heard(source)
        for sources in source.filed_in:
            self._changed(sources)
        if end_ns < source.queued_ns:  # A later end is seen when the queue comes to the earlier one.
            source.queued_ns = end_ns
            self._ends.add(source)

    def _examine(self, alert: SourceAlert) -> None:
        """Add an alert if it is a source, now or after a search."""
        labels = alert.labels
        try:
            sides = self._sides.of_source(labels, None if self._later is None else Budget())
        except OverBudgetError:
            assert self._later is not None  # noqa: S101 - or there was no budget
            if not self._undecided:
                self._undecided_until_us = self._clock.monotonic_us() + FLUSH_WAIT_US
                self._all_decided.clear()
            self._undecided[alert.key] = alert
            self._later(partial(self._decide, alert.key))
        else:
            self._add_source(alert, labels, sides)

    async def _decide(self, key: int) -> None:
        try:
            if key in self._undecided:
                labels = self._undecided[key].labels
                sides = await self._sides.select_in_steps(labels, self._clock.pause, is_source=True)
                decided_sides = await self._thread.run(sides) if callable(sides) else sides
                if key in self._undecided:  # Otherwise other rules are in force by now.
                    self._add_source(self._undecided[key], labels, decided_sides)
        finally:
            self._undecided.pop(key, None)
            if not self._undecided:
                self._all_decided.set()

    def _add_source(self, alert: SourceAlert, labels: Labels, sides: Sides) -> None:
        if not sides.as_source:
            return
        if self._end_of(alert) <= (now_ns := self._clock.now_ns()):
            self._on_forgotten(alert)
            if self._has_run_out(alert):
                for number, side in sides.as_source:
                    equal = self._equals[number]
                    equal.ran_out.setdefault(label_values(labels, equal.names), {})[alert.key] = side, alert
            return
        self._arrivals += 1
        source = self._sources[alert.key] = InhibitionSource(alert, self._arrivals, self._end_of)
        self._ends.add(source)
        is_from_disk = False
        if self._unconfirmed is not None and (is_from_disk := self._unconfirmed.is_from_disk(alert)):
            self._from_disk.add(alert.key)
            self.old_before_ns = self._unconfirmed.started_ns
            self._on_forgotten(alert)  # The next report of it is then observed.
        for number, side in sides.as_source:
            filed_side = side._replace(is_of_last_process=True) if is_from_disk else side
            sources = self._equals[number].sources_like(labels, filed_side)
            if sources.add(source, now_ns):
                self._changed(sources)

    def _refile_if_heard(self, source: InhibitionSource) -> None:
        """Let a source from disk inhibit all its targets, if a running node has had a report of it by now."""
        if self._unconfirmed is None or self._unconfirmed.is_from_disk(source.alert):
            self._on_forgotten(source.alert)
            return
        self._from_disk.remove(source.key)
        before, source.filed_in = source.filed_in, []
        labels, now_ns = source.alert.labels, self._clock.now_ns()
        for saved in before:
            heard = saved.equal.sources_like(labels, saved.side._replace(is_of_last_process=False))
            heard.add(source, now_ns)
            saved.remove(source, now_ns)
            self._changed(heard)

    def _forget(self, key: int) -> None:
        source = self._sources.pop(key)
        if source is None:
            return
        self._from_disk.discard(key)
        self._on_forgotten(source.alert)
        has_run_out = self._has_run_out(source.alert)
        for sources in source.filed_in:
            if has_run_out:
                side = sources.side._replace(is_of_last_process=False)
                sources.equal.ran_out.setdefault(sources.equal_values, {})[key] = side, source.alert
            if sources.remove(source, source.end_ns):
                self._changed(sources)

    def _changed(self, sources: InhibitionSources) -> None:
        """Drop the verdicts of the targets that these sources may inhibit, and report their rows."""
        self.version += 1
        rows: HashTable | None = None
        for targets in sources.equal.concerned(sources):
            targets.version += 1
            targets.cause = None
            asked_rows, targets.rows = targets.rows, None
            if asked_rows:
                # The smaller set is added to the larger one.
                if rows is None or len(rows) <= len(asked_rows):
                    rows, asked_rows = asked_rows, rows
                rows.update(asked_rows or ())
        if rows:
            self.on_changed(rows)

    # Sources that have run out unconfirmed

    def _has_run_out(self, alert: SourceAlert) -> bool:
        is_unconfirmed = self._unconfirmed is not None and self._unconfirmed.gap_of(alert) is not None
        return is_unconfirmed and self._end_of(alert) <= self._clock.now_ns()

    @property
    def has_unconfirmed_sources(self) -> bool:
        """False if :meth:`may_still_inhibit` is false for all labels."""
        return any(map(_ran_out, self._equals))

    def may_still_inhibit(self, labels: Labels) -> bool:
        """Whether a source that has run out unconfirmed would inhibit an alert. In doubt there is none."""
        try:
            sides = self._sides.of_target(labels, Budget())
        except OverBudgetError:
            return False
        for number, target_side in sides.as_target:
            equal = self._equals[number]
            sources = equal.ran_out.get(label_values(labels, equal.names), {})
            for key, (side, alert) in list(islice(sources.items(), STEP_ITEMS)):
                if first_between(side, target_side) != NO_RULE:
                    if self._has_run_out(alert):
                        return True
                    del sources[key]
        return False

    def _forget_confirmed(self) -> Generator[None]:
        for equal in self._equals:
            for values, sources in list(equal.ran_out.items()):
                for batch in batches(list(sources.items())):
                    for key, (_, alert) in batch:
                        if not self._has_run_out(alert):
                            sources.pop(key, None)
                    yield
                if not sources:
                    equal.ran_out.pop(values, None)

    # Asking

    def key_for(self, key: int, began_ns: int) -> int:
        """The key with which to ask about an alert. With its own key, it counts as new.

        ``began_ns`` is the later one of its start and that of its episode, as a sender may name any start.
        """
        return key + _OLD_KEYS if began_ns < self.old_before_ns else key

    def cohorts(self, alerts: Alerts, start: int, count: int, marks: int) -> list[tuple[int, Cohort]]:
        """The cohorts among some alerts of a flush, each with the key with which to ask for all its alerts."""
        cohorts = alerts.cohorts(start, count, marks, self.tested)
        if not (cohorts and (old_before_ns := self.old_before_ns)):
            return [(cohort[0][1], cohort) for cohort in cohorts]
        parts = []
        for cohort in cohorts:
            old: Cohort = []
            new: Cohort = []
            for member in cohort:
                position, _, starts_ns = member
                is_old = (
                    starts_ns < old_before_ns and alerts.stored_at(position).episode_began_ns < old_before_ns
                )
                (old if is_old else new).append(member)
            parts += [(part[0][1] + offset, part) for part, offset in ((old, _OLD_KEYS), (new, 0)) if part]
        return parts

    def inhibiting(
        self, labels: Labels, key: int | None = None, now_ns: int | None = None
    ) -> tuple[str, ...]:
        """The fingerprint of an alert that inhibits one with these labels now, in hexadecimal, or nothing.

        Of several, it is the one that ends last, of the first rule that has any. ``key`` is a number that no
        other labels have, and ``now_ns`` the present, if the caller has them.
        """
        verdict = self.verdict(labels, key, now_ns)
        return () if verdict is None else (f"{verdict[1].fingerprint:016x}",)

    def verdict(
        self,
        labels: Labels,
        key: int | None = None,
        now_ns: int | None = None,
        row: int | None = None,
        budget: Budget | None = None,
    ) -> Verdict | None:
        """As :meth:`inhibiting`, but gives the rule and the alert itself. :attr:`on_changed` will name ``row``.

        With a budget it also raises OverBudgetError if an undecided alert may inhibit this one. Without a budget it
        goes by the sources that are known.
        """
        if not self._sources and not self._undecided and row is None:
            return None
        if key is None:
            key = label_key(labels)
        target_sets = self._known.get(key)
        if target_sets is None:
            # A row keeps its verdict. Its targets only speed up the next one, at a hundred bytes for each alert.
            find = self._targets_of if row is not None and self._was_memory_short else self._keep_targets
            target_sets = find(labels, key, self._sides.of_target(labels, budget))
        if not target_sets:
            return None
        if now_ns is None:
            now_ns = self._clock.now_ns()
        verdict = self._find(target_sets, now_ns)
        if verdict is None and self._undecided and budget is not None:
            raise OverBudgetError
        # The row is noted only after the search, which drops the noted rows when it meets a source that has ended.
        if row is not None:
            for targets in target_sets:
                if targets.rows is None:
                    targets.rows = HashTable()
                targets.rows.add(row)
        return verdict

    def known(self, key: int, now_ns: int) -> tuple[Verdict | None, bool]:
        """The verdict on an alert that was asked about before, and whether it is known without the labels."""
        target_sets = self._known.get(key)
        if target_sets is None:
            return None, False
        if not target_sets:
            return None, True  # The alert is the target of no rule.
        verdict = self._find(target_sets, now_ns)
        return verdict, verdict is not None or not self._undecided

    async def search(
        self, labels: Labels, key: int, deadline_us: int | None = None, now_ns: int | None = None
    ) -> tuple[Verdict | None, bool]:
        """Do as :meth:`verdict` does without holding the event loop, and report whether the verdict is known.

        It is unknown if a long search is not over by the monotonic deadline.
        """
        has_waited = False
        while True:
            at_ns = self._clock.now_ns() if now_ns is None else now_ns
            verdict, is_known = self.known(key, at_ns)
            if is_known:
                return verdict, True
            if self._known.get(key) is None:
                sides = await self._sides.select_in_steps(labels, self._clock.pause, is_source=False)
                keep = partial(self._keep_targets, labels, key)
                if not callable(sides):
                    keep(sides)
                elif not await self._thread.run_until(deadline_us, key, sides, keep):
                    return None, False
            elif has_waited:
                return None, False
            else:
                until_us = None
                if deadline_us is not None:
                    until_us = min(deadline_us, self._undecided_until_us)
                await wait_until(until_us, self._all_decided, self._clock)
                has_waited = until_us is not None and self._clock.monotonic_us() >= until_us

    @property
    def has_spans(self) -> bool:
        """Whether any source fires, or is remembered to have fired."""
        return bool(self._sources) or any(equal.ended for equal in self._equals)

    def spans(self, key: int, now_ns: int) -> list[Span]:
        """When an alert that was asked about before was inhibited. An inhibition that holds now has no end."""
        spans = []
        for targets in self._known.get(key) or ():
            bucket = targets.equal.sources.get(targets.equal_values)
            concerned = () if bucket is None else list(bucket.concerned(targets.side.rules))
            for sources in concerned:
                is_by_rule = first_between(sources.side, targets.side) != NO_RULE
                if is_by_rule and self._firing(sources, now_ns) is not None:
                    spans.append(Span(sources.since_ns, NEVER_NS))
            ended = targets.equal.ended.get(targets.equal_values, ())
            spans += [span for side, span in ended if first_between(side, targets.side) != NO_RULE]
        return spans

    def _find(self, target_sets: tuple[Targets, ...], now_ns: int) -> Verdict | None:
        """The source that ends last, of the first rule that has any."""
        first_rule, source = NOTHING
        for targets in target_sets:
            cause = targets.cause
            # The cause is looked for if it is not cached, or if its source has ended since.
            if cause is None or (cause[1] is not None and cause[1].end_ns <= now_ns):
                cause = targets.cause = self._firing_against(targets, now_ns)
            if cause[0] < first_rule:
                first_rule, source = cause
        return None if source is None else (self.rules[first_rule], source.alert)

    def _firing_against(self, targets: Targets, now_ns: int) -> Cause:
        """Find the first rule and its source for targets that agree in some equal labels."""
        bucket = targets.equal.sources.get(targets.equal_values)
        if bucket is None:
            return NOTHING
        for last_rule, batch in bucket.in_rule_order(targets.side.rules):
            first_rule, best_source = NOTHING
            for sources in batch:
                rule = first_between(sources.side, targets.side)
                if rule == NO_RULE or rule > min(first_rule, last_rule):
                    continue
                source = self._firing(sources, now_ns)
                if source is not None and (rule < first_rule or source.is_after(best_source)):
                    first_rule = rule
                    best_source = source
            if best_source is not None:
                return first_rule, best_source
        return NOTHING

    def _keep_targets(self, labels: Labels, key: int, sides: Sides) -> tuple[Targets, ...]:
        """Cache which other targets an alert shares its verdicts with. That does not depend on time."""
        target_sets = self._targets_of(labels, key, sides)
        if len(self._known) >= REMEMBERED_MAX:
            self._leaving = [self._known]  # Only the last one is kept, or there would be no bound.
            self._known = LargeDict()
        self._known[key] = target_sets
        return target_sets

    def _targets_of(self, labels: Labels, key: int, sides: Sides) -> tuple[Targets, ...]:
        if self._looked_up % FEW_TARGETS == 0:
            self._was_memory_short = self.is_memory_short()
            if self._was_memory_short and self._has_many_targets():
                self.forgotten += 1
                self._forget_targets()
        self._looked_up += 1
        as_target = sides.as_target
        if key > _OLD_KEYS // 2:
            as_target = tuple(
                [(number, side._replace(is_of_last_process=True)) for number, side in as_target]
            )
        return tuple([self._equals[number].targets_like(labels, side) for number, side in as_target])

    def _has_many_targets(self) -> bool:
        return sum(len(equal.targets) for equal in self._equals) >= FEW_TARGETS

    def _firing(self, sources: InhibitionSources, now_ns: int) -> InhibitionSource | None:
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
        """Forget sources that have ended; the result is False if there are more than one call handles."""
        return self._ends.expire(self._clock.now_ns(), self._forget)

    def collect_garbage(self) -> Generator[None]:
        """Forget sources that have ended and label sets that nobody asks about, in steps."""
        self.forgotten += 1
        for cache in self._forget_targets():
            yield from emptying(cache)
        yield from self._forget_confirmed()
        yield from self._ends.tidy()
        while not self.expire():
            yield

    def forget_alerts(self, keys: Iterable[int]) -> None:
        """Forget which rules have the alerts with these keys as targets."""
        for key in keys:
            self._known.pop(key)
            if self.old_before_ns:
                self._known.pop(key + _OLD_KEYS)

    def _forget_targets(self) -> list[LargeDict[Any, Any]]:
        """Replace the caches of targets by empty ones, and return the old ones."""
        leaving = [*self._leaving, self._known, *[equal.targets for equal in self._equals]]
        self._leaving = []
        self._known = LargeDict()
        for equal in self._equals:
            equal.targets = LargeDict()
        return leaving

    def let_go(self) -> Generator[None]:
        """Forget everything, in steps, when other rules are in force."""
        self._undecided.clear()
        self._from_disk.clear()
        self._all_decided.set()
        sources, self._sources = self._sources, LargeDict()
        self._ends = SourceEnds(self._sources)
        leaving = [sources, *self._forget_targets(), *[equal.sources for equal in self._equals]]
        for equal in self._equals:
            equal.sources = LargeDict()
            equal.ran_out = {}
        for part in sources.parts:
            for batch in batches(list(part.values())):
                for source in batch:
                    source.filed_in.clear()  # It would otherwise be part of a cycle of references.
                yield
        for cache in leaving:
            yield from emptying(cache)

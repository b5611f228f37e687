"""Finds on which sides of the inhibition rules an alert is, and which rule applies between two alerts.

Rules with the same equal labels are looked at together. Sets of them are the bits of a number, the first rule the
lowest. So an alert that thousands of rules concern costs little more than one that a single rule does.
"""

import sys
from collections.abc import Awaitable, Callable, Iterable, Sequence
from typing import Final, NamedTuple

from amfast._ext.containers.bits import with_bits
from amfast.config.types import InhibitRule
from amfast.matching.budget import Budget
from amfast.matching.matcher import Matcher
from amfast.matching.matcher_index import MatcherIndex
from amfast.model.flush_alerts import TestedLabels
from amfast.model.labels import Labels

NO_RULE: Final = sys.maxsize
"""Stands after every rule."""
REMEMBERED_MAX: Final = 10_000
"""So many combinations of sides are remembered."""
_BUCKET_STEPS: Final = 300
"""Finding the bucket of an alert for one list of equal labels takes as long as this many steps of a search."""


class Side(NamedTuple):
    """One side of some rules, on which an alert is."""

    rules: int
    two_sided: int
    """The alert is on both sides of these rules."""
    is_of_last_process: bool = False
    """For a source: only a disk knows it. For a target: it began before the start."""


class Sides(NamedTuple):
    """Where an alert is. The numbers are those of equal labels, in the order of :attr:`RuleSides.equals`."""

    as_source: tuple[tuple[int, Side], ...]
    as_target: tuple[tuple[int, Side], ...]


NO_SIDES: Final = Sides((), ())


def first_between(source: Side, target: Side) -> int:
    """The first rule by which such sources inhibit such targets if they agree; ``NO_RULE`` if none does.

    No rule applies between alerts that are on both of its sides. A source that only a disk knows may have ended with
    the machine that rebooted, and Alertmanager would have forgotten it. So it mutes nothing that has begun since.
    """
    if source.is_of_last_process and not target.is_of_last_process:
        return NO_RULE
    rules = source.rules & target.rules & ~(source.two_sided & target.two_sided)
    return (rules & -rules).bit_length() - 1 if rules else NO_RULE


def _tested_by(sides: Iterable[Sequence[Matcher]]) -> TestedLabels:
    """What matchers look at. To ``severity=info``, any other severity is the same as none."""
    tested: TestedLabels = {}
    for matchers in sides:
        for matcher in matchers:
            if matcher.pattern is not None or not matcher.value:
                tested[matcher.name] = None
            elif (values := tested.setdefault(matcher.name, set())) is not None:
                values.add(matcher.value)
    return tested


class RuleSides:
    """The sides of all rules. Sides with the same matchers are tried once."""

    def __init__(self, rules: Sequence[InhibitRule]) -> None:
        sources: dict[tuple[Matcher, ...], list[int]] = {}
        targets: dict[tuple[Matcher, ...], list[int]] = {}
        equals: dict[tuple[str, ...], list[int]] = {}
        for number, rule in enumerate(rules):
            sources.setdefault(rule.source, []).append(number)
            targets.setdefault(rule.target, []).append(number)
            equals.setdefault(tuple(rule.equal), []).append(number)
        self.by_source: MatcherIndex[int] = MatcherIndex()
        self.by_target: MatcherIndex[int] = MatcherIndex()
        for side, matchers in enumerate(sources):
            self.by_source.add(side, matchers)
        for side, matchers in enumerate(targets):
            self.by_target.add(side, matchers)
        self.equals = tuple(equals)
        """The equal labels that there are."""
        self.tested = _tested_by([*sources, *targets]) | {name: None for names in equals for name in names}
        """Alerts that agree in these labels get the same verdict."""
        self._count = len(rules)
        self._of_equals = [with_bits(numbers, self._count) for numbers in equals.values()]
        self._of_sources = list(sources.values())
        self._of_targets = list(targets.values())
        self._cached_sides: dict[tuple[int, int], Sides] = {}

    def of_source(self, labels: Labels, budget: Budget | None) -> Sides:
        """The sides that an alert is on, or none if it is the source of no rule."""
        sources = self.by_source.matching(labels, budget)
        if not sources:
            return NO_SIDES
        return self._charged(sources, self.by_target.matching(labels, budget), budget)

    def of_target(self, labels: Labels, budget: Budget | None) -> Sides:
        """The sides that an alert is on, or none if it is the target of no rule."""
        targets = self.by_target.matching(labels, budget)
        if not targets:
            return NO_SIDES
        return self._charged(self.by_source.matching(labels, budget), targets, budget)

    def _charged(self, sources: list[int], targets: list[int], budget: Budget | None) -> Sides:
        sides = self._sides(sources, targets)
        if budget is not None:
            budget.spend(_BUCKET_STEPS * max(len(sides.as_source), len(sides.as_target)))
        return sides

    async def select_in_steps(
        self, labels: Labels, pause: Callable[[], Awaitable[None]], *, is_source: bool
    ) -> Sides | Callable[[], Sides]:
        """Do as :meth:`of_source` or :meth:`of_target` does, with pauses. Long searches are left to a function."""
        if is_source:
            first_index, second_index = self.by_source, self.by_target
        else:
            first_index, second_index = self.by_target, self.by_source
        first = await first_index.select_in_steps(first_index.candidates(labels), labels, pause)
        if not first.matched and not first.undecided:
            return NO_SIDES
        second = await second_index.select_in_steps(second_index.candidates(labels), labels, pause)

        def finish() -> Sides:
            if not (matching := first.finish()):
                return NO_SIDES
            if is_source:
                return self._sides(matching, second.finish())
            return self._sides(second.finish(), matching)

        needs_thread = first.undecided or second.undecided
        return finish if needs_thread else finish()

    def _sides(self, sources: list[int], targets: list[int]) -> Sides:
        """Where an alert is that matches these sources and targets, as the indexes name them."""
        cache_key = with_bits(sources, self._count), with_bits(targets, self._count)
        sides = self._cached_sides.get(cache_key)
        if sides is None:
            if len(self._cached_sides) >= REMEMBERED_MAX:
                self._cached_sides.clear()
            sides = self._cached_sides[cache_key] = self._find_out(sources, targets)
        return sides

    def _find_out(self, sources: list[int], targets: list[int]) -> Sides:
        as_source = with_bits([rule for side in sources for rule in self._of_sources[side]], self._count)
        as_target = with_bits([rule for side in targets for rule in self._of_targets[side]], self._count)
        both = as_source & as_target
        source_sides, target_sides = [], []
        for number, rules in enumerate(self._of_equals):
            if as_source & rules:
                source_sides.append((number, Side(as_source & rules, both & rules)))
            if as_target & rules:
                target_sides.append((number, Side(as_target & rules, both & rules)))
        return Sides(tuple(source_sides), tuple(target_sides))

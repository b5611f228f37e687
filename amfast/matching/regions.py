"""Sets of alerts as decision diagrams, so that what holds for all label sets can be computed and need not be tried.

The values of a label fall into few classes: each value that a matcher names, and all others. A *region* asks for one
label after the other, and leads each class to the rest of the region. ``team=db, env!=dev`` has two steps: the class
"db" leads on to ``env``, where all classes but "dev" lead to :data:`ALL`. Equal regions have the same number.

An expression such as ``db[0-9]+`` may or may not match those other values, so it is a step of its own with two answers.
A region can therefore hold alerts that do not exist, but it never lacks one that does.
"""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable
from operator import and_, or_, xor
from typing import Final, NamedTuple

from amfast.matching.matcher import Matcher, MatchType
from amfast.matching.regex import literals_of
from amfast.matching.samples import ANY_VALUE, spelled_out
from amfast.model.labels import Labels

Region = int
NONE: Final = 0
ALL: Final = 1
WORK_MAX: Final = 3_000_000
"""So many pairs of branches are looked at in a few seconds."""
STEPS_MAX: Final = 400
"""Each step is one level of recursion."""
_MATCHES: Final = 0b10
_Branches = tuple[tuple[int, Region], ...]
"""Each branch has its classes as bits, and the region to which they lead."""


class TooIntricateError(Exception):
    """The matchers have too many labels and expressions, or combine in too many ways."""


class _Step(NamedTuple):
    """Asks for the value of a label, or whether an expression matches a value that no matcher names."""

    name: str
    values: tuple[str, ...] = ()
    """One value for each class, the plainest first. The class of all other values comes after these."""
    pattern: Matcher | None = None

    @property
    def all_classes(self) -> int:
        return 0b11 if self.pattern else (2 << len(self.values)) - 1


class Regions:
    """The regions that some matchers can describe. All methods raise TooIntricateError."""

    def __init__(self, matchers: Iterable[Matcher]) -> None:
        self._steps = _steps_for(list(dict.fromkeys(map(_positive, matchers))))
        if len(self._steps) > STEPS_MAX:
            raise TooIntricateError
        self._levels = {step.pattern or step.name: level for level, step in enumerate(self._steps)}
        """The position of each step, by its expression or else by its label."""
        self._classes = {
            step.name: {value: 1 << index for index, value in enumerate(step.values)}
            for step in self._steps
            if step.values
        }
        self._regions: list[tuple[int, _Branches]] = [(len(self._steps), ())] * 2
        self._numbers: dict[tuple[int, _Branches], Region] = {}
        self._combined: dict[tuple[object, Region, Region], Region] = {}
        self._matched: dict[Matcher, Region] = {}
        self._work = 0
        self._with_named_values: Region | None = None

    def of(self, matchers: Iterable[Matcher]) -> Region:
        """The alerts that fulfil all of some matchers, which must be among those given at the beginning."""
        region = ALL
        for matcher in matchers:
            if (positive := _positive(matcher)) not in self._matched:
                self._matched[positive] = self._of_positive(positive)
            combine = self.without if matcher.negative else self.both
            region = combine(region, self._matched[positive])
        return region

    def only(self, labels: Labels) -> Region:
        """The region of an alert that :meth:`example` has given."""
        region = ALL
        for level, step in reversed(list(enumerate(self._steps))):
            if step.values:
                region = self._choice(level, self._classes[step.name][labels.get(step.name, "")], region)
        return region

    def both(self, first: Region, second: Region) -> Region:
        return self._combine(and_, first, second)

    def either(self, first: Region, second: Region) -> Region:
        return self._combine(or_, first, second)

    def without(self, first: Region, second: Region) -> Region:
        return self._combine(and_, first, self._combine(xor, ALL, second))

    def by_labels(self, region: Region, names: Collection[str]) -> Region:
        """All alerts that have the same values of these labels as one of the region."""
        widened_parts = {NONE: NONE, ALL: ALL}

        def widened(part: Region) -> Region:
            if part not in widened_parts:
                level, branches = self._regions[part]
                below = [(classes, widened(rest)) for classes, rest in branches]
                if self._steps[level].name in names:
                    widened_parts[part] = self._region(level, below)
                else:
                    widened_parts[part] = self._any(below)
            return widened_parts[part]

        return widened(region)

    def example(self, region: Region) -> Labels | None:
        """The plainest alert of a region that is known to exist, or None."""
        if (region := self.both(region, self._named_values())) == NONE:
            return None
        labels = {"alertname": ANY_VALUE}
        for step, bit in self._plainest_way(region):
            labels[step.name] = step.values[bit.bit_length() - 1]
        return {name: value for name, value in sorted(labels.items()) if value}

    def open_patterns(self, region: Region) -> list[Matcher]:
        """The expressions on which it depends whether a region without an example has any alert."""
        return [step.pattern for step, _ in self._plainest_way(region) if step.pattern]

    def _plainest_way(self, region: Region) -> Iterable[tuple[_Step, int]]:
        while region > ALL:
            level, branches = self._regions[region]
            # ``classes & -classes`` is the lowest bit, which stands for the plainest value.
            bit, region = min((classes & -classes, rest) for classes, rest in branches if rest != NONE)
            yield self._steps[level], bit

    def _named_values(self) -> Region:
        """The alerts whose values all stand in the steps."""
        if self._with_named_values is None:
            self._with_named_values = ALL
            for level, step in reversed(list(enumerate(self._steps))):
                if step.values:
                    self._with_named_values = self._choice(
                        level, step.all_classes >> 1, self._with_named_values
                    )
        return self._with_named_values

    def _of_positive(self, matcher: Matcher) -> Region:
        level = self._levels[matcher.name]
        classes = self._classes[matcher.name]
        listed = _listed(matcher)
        values = filter(matcher.matches, classes) if listed is None else listed
        region = self._choice(level, sum(classes.get(value, 0) for value in values), ALL)
        if listed is not None:
            return region
        self._spend(len(classes))
        matching = ALL
        if matcher in self._levels:
            matching = self._choice(self._levels[matcher], _MATCHES, ALL)
        return self.either(region, self._choice(level, 1 << len(classes), matching))

    def _choice(self, level: int, classes: int, rest: Region) -> Region:
        return self._region(level, [(classes, rest), (self._steps[level].all_classes ^ classes, NONE)])

    def _any(self, branches: Iterable[tuple[int, Region]]) -> Region:
        region = NONE
        for _, rest in branches:
            region = self.either(region, rest)
        return region

    def _region(self, level: int, branches: Iterable[tuple[int, Region]]) -> Region:
        """The number of a region. A step whose classes all lead to the same rest is left out."""
        joined: dict[Region, int] = defaultdict(int)
        for classes, rest in branches:
            if classes:
                joined[rest] |= classes
        if len(joined) == 1:
            return next(iter(joined))
        shape = level, tuple((joined[rest], rest) for rest in sorted(joined))
        if shape not in self._numbers:
            self._numbers[shape] = len(self._regions)
            self._regions.append(shape)
        return self._numbers[shape]

    def _combine(self, operation: Callable[[int, int], int], first: Region, second: Region) -> Region:
        first, second = min(first, second), max(first, second)
        if second <= ALL:
            return operation(first, second)
        if first == NONE or (first == ALL and operation is not xor):
            # With such a constant, the result is either the other region or the constant itself.
            depends_on_second = operation(first, ALL) != operation(first, NONE)
            return second if depends_on_second else first
        if (key := (operation, first, second)) not in self._combined:
            level = min(self._regions[first][0], self._regions[second][0])
            first_branches, second_branches = self._branches(first, level), self._branches(second, level)
            self._spend(len(first_branches) * len(second_branches))
            branches = []
            for classes, rest in first_branches:
                for other_classes, other_rest in second_branches:
                    if shared := classes & other_classes:
                        branches.append((shared, self._combine(operation, rest, other_rest)))
            self._combined[key] = self._region(level, branches)
        return self._combined[key]

    def _branches(self, region: Region, level: int) -> _Branches:
        top_level, branches = self._regions[region]
        if top_level == level:
            return branches
        return ((self._steps[level].all_classes, region),)

    def _spend(self, work: int) -> None:
        self._work += work
        if self._work > WORK_MAX:
            raise TooIntricateError


def _positive(matcher: Matcher) -> Matcher:
    if not matcher.negative:
        return matcher
    match_type = MatchType.REGEXP if matcher.pattern else MatchType.EQUAL
    return Matcher(match_type, matcher.name, matcher.value)


def _listed(matcher: Matcher) -> tuple[str, ...] | None:
    return literals_of(matcher.value) if matcher.pattern else (matcher.value,)


def _steps_for(matchers: Collection[Matcher]) -> list[_Step]:
    """The steps in the order of the matchers, so that those of one route are neighbours and regions stay small."""
    values: dict[str, list[str]] = defaultdict(lambda: [""], alertname=[ANY_VALUE])
    for matcher in matchers:
        values[matcher.name] += spelled_out(matcher)
    steps: dict[object, _Step] = {}
    for matcher in matchers:
        if (name := matcher.name) not in steps:
            named = dict.fromkeys((*values[name], ANY_VALUE))
            steps[name] = _Step(name, tuple(value for value in named if value or name != "alertname"))
        if _listed(matcher) is None and matcher.value not in (".*", ".+"):
            steps[matcher] = _Step(name, pattern=matcher)
    return list(steps.values())

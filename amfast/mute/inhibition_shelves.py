"""Keeps the sources and targets of inhibition rules where those find each other that agree in the equal labels.

Alerts that agree and are on the same sides of all rules are kept together, as what holds for one holds for all.
"""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import Callable, Collection, Iterator
from typing import Final, Generic, Protocol, TypeVar

from amfast._ext.containers.bits import bits_of, with_bits
from amfast._ext.containers.large import LargeDict
from amfast.model.labels import Labels, label_values
from amfast.mute.rule_sides import NO_RULE, Side

CROWD: Final = 64
"""Things on a shelf that are looked through one by one. More are found by their rules."""

Values = tuple[str, ...]
"""The values that an alert has for the equal labels of a rule. A label that is not there has the empty value."""


class SourceAlert(Protocol):
    """An alert as the rules see it. Its end may move on by itself; it is reported when it comes nearer."""

    @property
    def key(self) -> int:
        """A number that no other label set has."""
        ...

    @property
    def fingerprint(self) -> int:
        """The number by which others know the alert. Another alert may have the same."""
        ...

    @property
    def labels(self) -> Labels: ...

    @property
    def ends_at_ns(self) -> int: ...


class Source:
    """An alert that may inhibit, and where it is filed."""

    __slots__ = ("alert", "key", "number", "places", "queued_ns")

    def __init__(self, alert: SourceAlert, number: int) -> None:
        self.alert = alert
        self.key = alert.key
        self.number = number
        """Those that came later have a larger one."""
        self.queued_ns = alert.ends_at_ns
        """Its time in the queue of ends, which is never after its end. Other entries of it do not count."""
        self.places: list[Sources] = []

    @property
    def end_ns(self) -> int:
        return self.alert.ends_at_ns

    def is_after(self, other: Source | None) -> bool:
        """Whether this one is named rather than the other, if both inhibit by the same rule."""
        return other is None or (other.end_ns, other.number) < (self.end_ns, self.number)


class Sources(OrderedDict[int, Source]):
    """Sources that inhibit the same targets, by their keys, in the order they came."""

    __slots__ = ("equal", "equal_values", "latest", "side")

    def __init__(self, equal: Equal, equal_values: Values, side: Side) -> None:
        super().__init__()
        self.equal = equal
        self.equal_values = equal_values
        self.side = side
        self.latest: Source | None = None
        """The source that ends last, by what was reported of each. Alertmanager names the same one."""

    def add(self, source: Source) -> bool:
        """Add a source, and say whether it is the latest."""
        self[source.key] = source
        source.places.append(self)
        if source.is_after(self.latest):
            self.latest = source
        return self.latest is source

    def remove(self, source: Source) -> bool:
        """Take out a source, and say whether it was the latest."""
        del self[source.key]
        was_latest = self.latest is source
        if was_latest:
            self.latest = None
        if not self:
            self.equal.remove(self)
        return was_latest


class Targets:
    """Alerts that somebody asked about, and that the same sources inhibit."""

    __slots__ = ("equal", "equal_values", "found", "rows", "side", "version")

    def __init__(self, equal: Equal, equal_values: Values, side: Side) -> None:
        self.equal = equal
        self.equal_values = equal_values
        self.side = side
        self.found: Found | None = None
        """What inhibits them. None if that is to be found out."""
        self.version = 0
        """Grows when they may be inhibited otherwise than before."""
        self.rows: set[int] | None = None
        """The rows of those who have asked since then."""


Found = tuple[int, Source | None]
"""The number of a rule and a source."""
NOTHING: Final[Found] = (NO_RULE, None)


class _Sided(Protocol):
    @property
    def side(self) -> Side: ...


T = TypeVar("T", bound=_Sided)


class Shelf(Generic[T]):
    """Everything that agrees in the equal labels, by the rules on whose sides it is."""

    __slots__ = ("_by_rule", "_rules", "by_side")

    def __init__(self) -> None:
        self.by_side: dict[Side, T] = {}
        self._by_rule: dict[int, dict[Side, T]] | None = None
        self._rules = 0
        """Those by which something is filed."""

    def add(self, thing: T) -> None:
        """Add what is on a side of its own."""
        self.by_side[thing.side] = thing
        if self._by_rule is not None:
            self._file(self._by_rule, thing)
        elif len(self.by_side) > CROWD:
            self._by_rule = {}
            for one in self.by_side.values():
                self._file(self._by_rule, one)

    def _file(self, by_rule: dict[int, dict[Side, T]], thing: T) -> None:
        for rule in bits_of(thing.side.rules):
            by_rule.setdefault(rule, {})[thing.side] = thing
        self._rules |= thing.side.rules

    def remove(self, thing: T) -> None:
        """Take it out again."""
        del self.by_side[thing.side]
        if self._by_rule is None:
            return
        gone = []
        for rule in bits_of(thing.side.rules):
            its = self._by_rule[rule]
            del its[thing.side]
            if not its:
                del self._by_rule[rule]
                gone.append(rule)
        self._rules ^= with_bits(gone, self._rules.bit_length())

    def in_turn(self, rules: int) -> Iterator[tuple[int, Collection[T]]]:
        """What is on a side of these rules, with the last rule for which to look at it now; others may come later."""
        if self._by_rule is None:
            yield NO_RULE, list(self.by_side.values())
            return
        for rule in bits_of(rules & self._rules):
            its = self._by_rule.get(rule)  # what is looked at may be removed
            if its is not None:
                yield rule, list(its.values())

    def concerned(self, rules: int) -> Collection[T]:
        """What is on a side of any of these rules."""
        if self._by_rule is not None:
            found: dict[Side, T] = {}
            seen = 0
            for rule in bits_of(rules & self._rules):
                its = self._by_rule[rule]
                seen += len(its)
                if seen > len(self.by_side):
                    break  # it is quicker to look at everything
                found.update(its)
            else:
                return found.values()
        return [thing for thing in self.by_side.values() if thing.side.rules & rules]


class Equal:
    """The rules with the same equal labels, and the shelves by the values of these."""

    __slots__ = ("names", "sources", "targets")

    def __init__(self, names: tuple[str, ...]) -> None:
        self.names = names
        self.sources: LargeDict[Values, Shelf[Sources]] = LargeDict()
        self.targets: LargeDict[Values, Shelf[Targets]] = LargeDict()

    def sources_like(self, labels: Labels, side: Side) -> Sources:
        """Where a source with these labels belongs."""
        return self._like(self.sources, Sources, labels, side)

    def targets_like(self, labels: Labels, side: Side) -> Targets:
        """Where a target with these labels belongs."""
        return self._like(self.targets, Targets, labels, side)

    def _like(
        self,
        shelves: LargeDict[Values, Shelf[T]],
        make: Callable[[Equal, Values, Side], T],
        labels: Labels,
        side: Side,
    ) -> T:
        values = label_values(labels, self.names)
        shelf = shelves.get(values)
        if shelf is None:
            shelves[values] = shelf = Shelf()
        found = shelf.by_side.get(side)
        if found is None:
            found = make(self, values, side)
            shelf.add(found)
        return found

    def remove(self, sources: Sources) -> None:
        """Let go of a place where there are no sources any more."""
        shelf = self.sources.get(sources.equal_values)
        if shelf is not None:
            shelf.remove(sources)
            if not shelf.by_side:
                self.sources.pop(sources.equal_values)

    def concerned(self, sources: Sources) -> Collection[Targets]:
        """Those that such sources may inhibit."""
        shelf = self.targets.get(sources.equal_values)
        return () if shelf is None else shelf.concerned(sources.side.rules)

"""Keeps the sources and targets of inhibition rules in buckets, by the values of their equal labels.

Alerts that agree and are on the same sides of all rules are kept together, as what holds for one holds for all.
"""

from collections import OrderedDict
from collections.abc import Callable, Collection, Iterator
from typing import Final, Protocol

from amfast._ext.containers.bits import bits_of, with_bits
from amfast._ext.containers.hash_table import HashTable
from amfast._ext.containers.large import LargeDict
from amfast.model.alert import NEVER_NS
from amfast.model.labels import Labels, label_values
from amfast.model.span import Span
from amfast.mute.rule_sides import NO_RULE, Side

SCANNED_MAX: Final = 64
"""Up to this many entries of a bucket are scanned. More are indexed by their rules."""
ENDED_BUCKETS_MAX: Final = 5000
ENDED_SPANS_MAX: Final = 16
"""Inhibitions that have ended are remembered for this many buckets, and this many for each."""

Values = tuple[str, ...]
"""The values that an alert has for the equal labels of a rule. A label that is not there has the empty value."""


class SourceAlert(Protocol):
    """An alert as the rules see it. Its end may move on by itself; an earlier end is reported."""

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
    def starts_at_ns(self) -> int: ...

    @property
    def episode_began_ns(self) -> int: ...

    @property
    def ends_at_ns(self) -> int: ...


class InhibitionSource:
    """An alert that may inhibit, and where it is filed."""

    __slots__ = ("alert", "end_of", "filed_in", "key", "number", "queued_ns")

    def __init__(self, alert: SourceAlert, number: int, end_of: Callable[[SourceAlert], int]) -> None:
        self.alert = alert
        self.end_of = end_of
        self.key = alert.key
        self.number = number
        """A source that came later has a larger number."""
        self.queued_ns = end_of(alert)
        """Its time in the queue of ends, which is never after its end. Other entries of it do not count."""
        self.filed_in: list[InhibitionSources] = []

    @property
    def end_ns(self) -> int:
        return self.end_of(self.alert)

    def is_after(self, other: InhibitionSource | None) -> bool:
        """Whether this one is named rather than the other, if both inhibit by the same rule."""
        return other is None or (other.end_ns, other.number) < (self.end_ns, self.number)


class InhibitionSources(OrderedDict[int, InhibitionSource]):
    """Sources that inhibit the same targets, by their keys, in the order they came."""

    __slots__ = ("equal", "equal_values", "latest", "side", "since_ns", "until_ns")

    def __init__(self, equal: Equal, equal_values: Values, side: Side) -> None:
        super().__init__()
        self.equal = equal
        self.equal_values = equal_values
        self.side = side
        self.latest: InhibitionSource | None = None
        """The source that ends last, by what was reported of each. Alertmanager names the same one."""
        self.since_ns = NEVER_NS
        """When the first source began to fire."""
        self.until_ns = 0
        """The latest end among the sources that have gone."""

    def add(self, source: InhibitionSource, now_ns: int) -> bool:
        """Add a source, and return whether it is the latest."""
        self[source.key] = source
        source.filed_in.append(self)
        # The sender's start is believed only within the episode, as it may be much older. An alert that is posted
        # with nothing but an end has that as its start, and inhibits at once all the same.
        began_ns = max(source.alert.starts_at_ns, source.alert.episode_began_ns)
        self.since_ns = min(self.since_ns, began_ns, now_ns)
        if source.is_after(self.latest):
            self.latest = source
        return self.latest is source

    def remove(self, source: InhibitionSource, until_ns: int) -> bool:
        """Take out a source that has counted here until a time, and return whether it was the latest."""
        del self[source.key]
        self.until_ns = max(self.until_ns, until_ns)
        was_latest = self.latest is source
        if was_latest:
            self.latest = None
        if not self:
            self.equal.remove(self)
        return was_latest


class Targets:
    """Alerts that were asked about, and that the same sources inhibit."""

    __slots__ = ("cause", "equal", "equal_values", "rows", "side", "version")

    def __init__(self, equal: Equal, equal_values: Values, side: Side) -> None:
        self.equal = equal
        self.equal_values = equal_values
        self.side = side
        self.cause: Cause | None = None
        """What inhibits them. None if that is to be found out."""
        self.version = 0
        """Grows when they may be inhibited otherwise than before."""
        self.rows: HashTable | None = None
        """These rows were asked about since the last change."""


Cause = tuple[int, InhibitionSource | None]
"""The number of a rule and a source."""
NOTHING: Final[Cause] = (NO_RULE, None)


class _Sided(Protocol):
    @property
    def side(self) -> Side: ...


class InhibitionBucket[T: _Sided]:
    """Everything that agrees in the equal labels, by the rules on whose sides it is."""

    __slots__ = ("_by_rule", "_rules", "by_side")

    def __init__(self) -> None:
        self.by_side: dict[Side, T] = {}
        self._by_rule: dict[int, dict[Side, T]] | None = None
        self._rules = 0
        """Entries are filed under these rules."""

    def add(self, entry: T) -> None:
        """Add an entry whose side no other has."""
        self.by_side[entry.side] = entry
        if self._by_rule is not None:
            self._file(self._by_rule, entry)
        elif len(self.by_side) > SCANNED_MAX:
            self._by_rule = {}
            for filed in self.by_side.values():
                self._file(self._by_rule, filed)

    def _file(self, by_rule: dict[int, dict[Side, T]], entry: T) -> None:
        for rule in bits_of(entry.side.rules):
            by_rule.setdefault(rule, {})[entry.side] = entry
        self._rules |= entry.side.rules

    def remove(self, entry: T) -> None:
        """Take out an entry."""
        del self.by_side[entry.side]
        if self._by_rule is None:
            return
        unused_rules = []
        for rule in bits_of(entry.side.rules):
            entries = self._by_rule[rule]
            del entries[entry.side]
            if not entries:
                del self._by_rule[rule]
                unused_rules.append(rule)
        self._rules ^= with_bits(unused_rules, self._rules.bit_length())

    def in_rule_order(self, rules: int) -> Iterator[tuple[int, Collection[T]]]:
        """Give the entries on a side of these rules, in batches, each with the last rule that it may be used for."""
        if self._by_rule is None:
            yield NO_RULE, list(self.by_side.values())
            return
        for rule in bits_of(rules & self._rules):
            entries = self._by_rule.get(rule)  # The caller may have removed entries meanwhile.
            if entries is not None:
                yield rule, list(entries.values())

    def concerned(self, rules: int) -> Collection[T]:
        """The entries on a side of any of these rules."""
        if self._by_rule is not None:
            concerned: dict[Side, T] = {}
            seen = 0
            for rule in bits_of(rules & self._rules):
                entries = self._by_rule[rule]
                seen += len(entries)
                if seen > len(self.by_side):
                    break  # It is quicker to look at everything.
                concerned.update(entries)
            else:
                return concerned.values()
        return [entry for entry in self.by_side.values() if entry.side.rules & rules]


class Equal:
    """The rules with the same equal labels, and the buckets by the values of these."""

    __slots__ = ("ended", "names", "ran_out", "sources", "targets")

    def __init__(self, names: tuple[str, ...]) -> None:
        self.names = names
        self.sources: LargeDict[Values, InhibitionBucket[InhibitionSources]] = LargeDict()
        self.targets: LargeDict[Values, InhibitionBucket[Targets]] = LargeDict()
        self.ended: dict[Values, tuple[tuple[Side, Span], ...]] = {}
        """When sources fired that have all ended since. The age for an escalation leaves those times out."""
        self.ran_out: dict[Values, dict[int, tuple[Side, SourceAlert]]] = {}
        """By their keys, the sources that were unconfirmed when they ended. They inhibit nothing."""

    def sources_like(self, labels: Labels, side: Side) -> InhibitionSources:
        """Where a source with these labels belongs."""
        return self._like(self.sources, InhibitionSources, labels, side)

    def targets_like(self, labels: Labels, side: Side) -> Targets:
        """Where a target with these labels belongs."""
        return self._like(self.targets, Targets, labels, side)

    def _like[T: _Sided](
        self,
        buckets: LargeDict[Values, InhibitionBucket[T]],
        make: Callable[[Equal, Values, Side], T],
        labels: Labels,
        side: Side,
    ) -> T:
        values = label_values(labels, self.names)
        bucket = buckets.get(values)
        if bucket is None:
            buckets[values] = bucket = InhibitionBucket()
        entry = bucket.by_side.get(side)
        if entry is None:
            entry = make(self, values, side)
            bucket.add(entry)
        return entry

    def remove(self, sources: InhibitionSources) -> None:
        """Drop a set of sources that has become empty, and remember when they fired."""
        if len(self.ended) >= ENDED_BUCKETS_MAX and sources.equal_values not in self.ended:
            self.ended.clear()
        earlier = self.ended.get(sources.equal_values, ())[1 - ENDED_SPANS_MAX :]
        span = Span(sources.since_ns, sources.until_ns)
        self.ended[sources.equal_values] = (*earlier, (sources.side, span))
        bucket = self.sources.get(sources.equal_values)
        if bucket is not None:
            bucket.remove(sources)
            if not bucket.by_side:
                self.sources.pop(sources.equal_values)

    def concerned(self, sources: InhibitionSources) -> Collection[Targets]:
        """The targets that such sources may inhibit."""
        bucket = self.targets.get(sources.equal_values)
        return () if bucket is None else bucket.concerned(sources.side.rules)

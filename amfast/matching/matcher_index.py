"""Finds the lists of matchers that labels fulfil, among thousands: those of silences, inhibition rules or routes.

A list is filed under what one of its matchers needs: a label with a certain value, or with a value that matches a
pattern. The index only proposes candidates. Whether a candidate matches is always decided by its matchers.
"""

from collections.abc import Awaitable, Callable, Hashable, Iterable, Sequence
from typing import Final

from msgspec import Struct

from amfast.matching.budget import QUICK_STEPS, Budget, OverBudgetError
from amfast.matching.matcher import Matcher, MatchType
from amfast.matching.pattern_set import PatternSet
from amfast.matching.regex import Pattern, PatternError, literals_of
from amfast.model.labels import Labels

Pair = tuple[str, str]
"""The name and the value of a label."""
Key = tuple[str, str | Pattern]
"""A label pair, or the name of a label and a pattern that its value matches."""
Needs = tuple[tuple[Key, ...], ...]
"""For each matcher of a list that needs a label, the keys of which an alert must have one."""
MatcherSets = Sequence[Sequence[Matcher]]
"""Lists of matchers, of which labels must fulfil one altogether."""

BUCKET_MAX: Final = 8
"""Where more items share a key, they are filed again by what else they need."""
PATTERN_BUCKET_MAX: Final = 3
"""Items that also need a pattern are filed again sooner, as trying more of them takes longer than their union."""
DEPTH_MAX: Final = 4
CHANGES_KEPT: Final = 2048
PAIR_CHARS_MAX: Final = 256
"""A longer value is not searched on its own, but only when the whole alert is matched."""
_MATCHER_STEPS: Final = 15
"""Trying a matcher takes as long as this many steps of a search."""
_LOAD_STEPS: Final = 2000
_ITEM_STEPS: Final = QUICK_STEPS // 5
"""This is the budget of one item or pair where the event loop goes through many."""
_UNION_STEPS: Final = 10 * QUICK_STEPS
"""Beyond this many steps, the patterns of a union are tried one by one even where there is time."""


def needs_of(matchers: Iterable[Matcher]) -> Needs:
    """What labels need to fulfil a list of matchers."""
    needs: list[tuple[Key, ...]] = []
    for matcher in matchers:
        if matcher.type is MatchType.EQUAL and matcher.value:
            needs.append(((matcher.name, matcher.value),))
        elif matcher.type is MatchType.REGEXP and (values := filed_by(matcher.value)):
            needs.append(tuple([(matcher.name, value) for value in values]))
    return tuple(needs)


def filed_by(text: str) -> tuple[str | Pattern, ...] | None:
    """The few values that an expression matches, or else its pattern. None if it is invalid or needs no label."""
    literals = literals_of(text)
    if literals is not None:
        return None if "" in literals else literals
    try:
        pattern = Pattern(text)
    except PatternError:
        return None
    return None if pattern.matches("") else (pattern,)


def fulfils_any(sets: MatcherSets, labels: Labels, budget: Budget | None = None) -> bool:
    """Whether labels fulfil all matchers of at least one list."""
    for matchers in sets:
        if budget is not None:
            budget.spend(_MATCHER_STEPS * len(matchers))
        for matcher in matchers:
            if not matcher.matches_labels(labels, budget):
                break
        else:
            return True
    return False


def may_match(pattern: Pattern, value: str) -> bool:
    """Whether a value matches, or takes too long to be searched on its own."""
    try:
        return len(value) > PAIR_CHARS_MAX or pattern.matches(value, Budget(_ITEM_STEPS))
    except OverBudgetError:
        return True


class Selection[T: Hashable](Struct, frozen=True):
    """The items that are known to match some labels, and those that take long to decide."""

    labels: Labels
    matched: list[T]
    undecided: list[tuple[T, MatcherSets]]

    def finish(self) -> list[T]:
        """Give all items that match. A thread may call this, as it does not touch the index."""
        return self.matched + [item for item, sets in self.undecided if fulfils_any(sets, self.labels)]


def _is_value(need: tuple[Key, ...]) -> bool:
    """Whether a need is for one of some values, and not for a pattern."""
    return isinstance(need[0][1], str)


def _bucket_max(usable: Needs, chosen: tuple[Key, ...]) -> int:
    """How many items a bucket may hold, by the needs of the one that comes to it."""
    has_other_pattern = any(need is not chosen and not _is_value(need) for need in usable)
    return PATTERN_BUCKET_MAX if has_other_pattern and len(chosen) == 1 else BUCKET_MAX


class _Node[T: Hashable]:
    """Items by the keys that they need. A bucket is a tuple of a few items, or a node of its own."""

    __slots__ = ("always", "buckets", "items", "path", "patterns")

    def __init__(self, path: tuple[Key, ...] = ()) -> None:
        self.path = path
        """Alerts come to this node by these keys."""
        self.buckets: dict[str, dict[str | Pattern, tuple[T, ...] | _Node[T]]] = {}
        self.patterns: dict[str, PatternSet] = {}
        """The patterns among the keys of the buckets, by the name of their label."""
        self.always: dict[T, None] = {}
        """These items need nothing further."""
        self.items: set[T] = set()
        """All items at or below an inner node."""

    def bucket(self, key: Key) -> tuple[T, ...] | _Node[T]:
        by_value = self.buckets.get(key[0])
        return () if by_value is None else by_value.get(key[1], ())

    def usable(self, needs: Needs) -> Needs:
        """The needs by which this node can file. Lists of values would multiply if inner nodes used them."""
        if not self.path:
            return needs
        if len(self.path) >= DEPTH_MAX:
            return ()
        return tuple([keys for keys in needs if len(keys) == 1 and keys[0] not in self.path])

    def best(self, usable: Needs) -> tuple[Key, ...]:
        """The need under which to file an item.

        A value goes before a pattern. Items that share a value are told apart one node deeper, but any number of
        different patterns may match one alert. It is the first value and not the rarest, so that such items stay in
        one union. Rarity decides where no deeper node would help: at the last level, and beside a list of values.
        """
        values = [keys for keys in usable if _is_value(keys)]
        can_go_deeper = len(self.path) + 1 < DEPTH_MAX and all(len(keys) == 1 for keys in values)
        if can_go_deeper and 0 < len(values) < len(usable):
            return min(values, key=lambda keys: keys[0][0] == "alertname")
        return min(usable, key=self.rank)

    def rank(self, keys: tuple[Key, ...]) -> tuple[int, int, bool, bool]:
        """Sorts first the need that the fewest items share, and then the one that the fewest alerts may have."""
        sharing = 0
        for bucket in map(self.bucket, keys):
            items = bucket.items if isinstance(bucket, _Node) else bucket
            sharing = max(sharing, len(items))
        name, value = keys[0]
        if isinstance(value, Pattern) and name in self.patterns:
            sharing += self.patterns[name].overlapping(value)
        return sharing, len(keys), isinstance(value, Pattern), name == "alertname"

    def collect(self, candidates: list[T], labels: Labels, budget: Budget | None) -> None:
        """Add the items that may match. Only an index without patterns may go without a budget."""
        candidates += self.always
        # Only names that both have matter, so the smaller of the two is walked.
        names = self.buckets if len(self.buckets) < len(labels) else labels
        for name in names:
            if name in labels and (by_value := self.buckets.get(name)) is not None:
                keys: list[str | Pattern] = [labels[name]]
                if budget is not None and name in self.patterns:
                    keys += self.patterns[name].candidates(labels[name], budget)
                for key in keys:
                    bucket = by_value.get(key)
                    if isinstance(bucket, tuple):
                        candidates += bucket
                    elif bucket is not None:
                        bucket.collect(candidates, labels, budget)


class MatcherIndex[T: Hashable]:
    """Items with lists of matchers. A look-up's cost grows with the labels and near matches, not with the items."""

    def __init__(self, load: Callable[[T], MatcherSets] | None = None) -> None:
        """``load`` gives the matchers of an item that came by :meth:`file`, when they are first needed."""
        self._load = load
        self._root: _Node[T] = _Node()
        self._needs: dict[T, tuple[Needs, ...]] = {}
        self._sets: dict[T, MatcherSets] = {}
        self._changed: list[Key] = []
        self._pattern_keys = 0
        """So many buckets of all nodes have a pattern as their key."""
        self.patterns = self._root.patterns
        """The patterns by which alerts without a needed pair may match, by the name of their label."""
        self.changes = 0
        """Counts the keys that came to be needed, and those that no longer are."""
        self.tried = 0
        """Counts how often the matchers of an item were tried."""

    def __contains__(self, item: T) -> bool:
        return item in self._needs

    def add(self, item: T, matchers: Sequence[Matcher]) -> None:
        """File an item under a list of matchers, beside the lists that it has."""
        self._sets[item] = (*self._sets.get(item, ()), matchers)
        self.file(item, needs_of(matchers))

    def file(self, item: T, needs: Needs) -> None:
        """File an item by what one of its lists needs, without its matchers. Most silences never need them."""
        self._needs[item] = (*self._needs.get(item, ()), needs)
        self._file(self._root, item, needs)

    def _file(self, node: _Node[T], item: T, needs: Needs) -> None:
        usable = node.usable(needs)
        if node.path:
            node.items.add(item)
        if not usable:
            node.always[item] = None
            return
        need = usable[0] if len(usable) == 1 else node.best(usable)
        for key in need:
            name, value = key
            by_value = node.buckets.setdefault(name, {})
            bucket = by_value.get(value, ())
            if not bucket:
                self._note_key(node, key, is_new=True)
            if isinstance(bucket, _Node):
                self._file(bucket, item, needs)
            elif item in bucket:
                continue
            elif len(bucket) < PATTERN_BUCKET_MAX or len(bucket) < _bucket_max(usable, need):
                by_value[value] = (*bucket, item)
            else:
                inner = by_value[value] = _Node((*node.path, key))
                for refiled in (*bucket, item):
                    for refiled_needs in self._needs[refiled]:
                        self._file(inner, refiled, refiled_needs)

    def unload(self, item: T) -> None:
        """Free the matchers of an item, which stays filed. ``load`` has to give them when they are needed again."""
        if self._sets.get(item):  # Those that could not be loaded are not tried again.
            for matchers in self._sets.pop(item):
                for matcher in matchers:
                    if matcher.pattern is not None:
                        matcher.pattern.rest()

    def remove(self, item: T) -> None:
        """Take out an item with all its lists, if it is there."""
        self._sets.pop(item, None)
        self._remove(self._root, item, self._needs.pop(item, ()))

    def _remove(self, node: _Node[T], item: T, all_needs: Sequence[Needs]) -> None:
        node.always.pop(item, None)
        node.items.discard(item)
        for key in {key for needs in all_needs for keys in node.usable(needs) for key in keys}:
            name, value = key
            bucket = node.bucket(key)
            items = bucket.items if isinstance(bucket, _Node) else bucket
            if item not in items:
                continue
            if isinstance(bucket, _Node):
                self._remove(bucket, item, all_needs)
                is_empty = not bucket.items
            else:
                node.buckets[name][value] = tuple([filed for filed in bucket if filed != item])
                is_empty = len(bucket) == 1
            if is_empty:
                del node.buckets[name][value]
                if not node.buckets[name]:
                    del node.buckets[name]
                self._note_key(node, key, is_new=False)

    def _note_key(self, node: _Node[T], key: Key, *, is_new: bool) -> None:
        """Keep the patterns and the log of changes up to date when a bucket comes or goes."""
        name, value = key
        if isinstance(value, Pattern):
            self._pattern_keys += 1 if is_new else -1
            if name not in node.patterns:
                node.patterns[name] = PatternSet()
            if is_new:
                node.patterns[name].add(value)
            else:
                node.patterns[name].remove(value)
                if not node.patterns[name]:
                    del node.patterns[name]
        if node is self._root:
            self.changes += 1
            self._changed.append(key)
            if len(self._changed) > 2 * CHANGES_KEPT:
                del self._changed[:CHANGES_KEPT]

    # Matching

    def candidates(self, labels: Labels, budget: Budget | None = None) -> list[T]:
        """All items that match, and perhaps others, in no order. An item with several lists may come twice.

        This takes a few milliseconds at most, and never raises OverBudgetError.
        """
        if budget is None and self._pattern_keys:
            budget = Budget(_UNION_STEPS)
        candidates: list[T] = []
        self._root.collect(candidates, labels, budget)
        return candidates

    def matching(self, labels: Labels, budget: Budget | None = None) -> list[T]:
        """The :meth:`candidates` that match."""
        return self.select(self.candidates(labels, budget), labels, budget)

    def select(self, items: Sequence[T], labels: Labels, budget: Budget | None = None) -> list[T]:
        """Those of some items that match."""
        matched = []
        for item in items:
            sets = self._sets.get(item)
            if sets is None:
                if budget is not None:
                    budget.spend(_LOAD_STEPS)
                sets = self._sets_of(item)
            self.tried += 1
            if fulfils_any(sets, labels, budget):
                matched.append(item)
        return matched

    async def select_in_steps(
        self, items: Sequence[T], labels: Labels, pause: Callable[[], Awaitable[None]]
    ) -> Selection[T]:
        """Try any number of items with pauses between them, and set aside those that need a long search."""
        selection: Selection[T] = Selection(labels, [], [])
        for item in items:
            await pause()
            sets = self._sets_of(item)
            self.tried += 1
            try:
                if fulfils_any(sets, labels, Budget(_ITEM_STEPS)):
                    selection.matched.append(item)
            except OverBudgetError:
                selection.undecided.append((item, sets))
        return selection

    def _sets_of(self, item: T) -> MatcherSets:
        """The matchers of an item. An item that is not there has none."""
        sets = self._sets.get(item)
        if sets is None:
            if self._load is None or item not in self._needs:
                return ()
            sets = self._sets[item] = self._load(item)
        return sets

    # What alerts need to match anything

    @property
    def tries_always(self) -> bool:
        """Whether some items may match whatever the labels are."""
        return bool(self._root.always)

    def needed_pairs(self) -> frozenset[Pair]:
        """An alert needs one of these pairs, or one for which :meth:`may_match`, unless :attr:`tries_always`."""
        buckets = self._root.buckets
        return frozenset(
            [(name, value) for name in buckets for value in buckets[name] if isinstance(value, str)]
        )

    def may_match(self, name: str, value: str) -> bool:
        """Whether a pair may match a pattern by which an item is filed. In doubt it may."""
        patterns = self.patterns.get(name)
        if patterns is None:
            return False
        budget = Budget(_ITEM_STEPS)
        try:
            return len(value) > PAIR_CHARS_MAX or any(
                pattern.matches(value, budget) for pattern in patterns.candidates(value, budget)
            )
        except OverBudgetError:
            return True

    def forget_changes(self) -> None:
        """Empty the log of changes, which keeps the patterns of removed items alive."""
        self._changed.clear()

    def changed_since(self, changes: int) -> tuple[list[Key], set[Key]] | None:
        """The keys that came and those that went since :attr:`changes` had a value. None if that is too long ago."""
        count = self.changes - changes
        if count > len(self._changed):
            return None
        keys = set(self._changed[len(self._changed) - count :])
        came = [key for key in keys if self._root.bucket(key)]
        return came, keys.difference(came)

r"""Proposes which of many patterns may match a value. The patterns themselves decide.

Many patterns are compiled into one expression, their union, in which each alternative ends with ``\z`` and a
character of its own. One search of the value then shows which of these characters could follow its end. So the index
has no syntax or semantics of its own. Where a union cannot answer quickly, all its patterns are candidates.
"""

from contextlib import suppress
from typing import Final

from amfast._ext.matching.regex_search import Regex
from amfast.matching.budget import Budget
from amfast.matching.regex import Pattern

SHARD_PATTERNS: Final = 1024
SHARD_COST: Final = 65_536
"""A union of this cost is compiled in a millisecond. A new pattern has only the last union compiled again."""
PATTERN_COST_MAX: Final = SHARD_COST // 8
"""A pattern that costs more to compile is in no union, and is always a candidate."""
_ALTERNATIVES_MAX: Final = 16
_FIRST_TAG: Final = 0xF0000


def _alternatives_of(pattern: Pattern) -> set[str]:
    """The first texts between the bars of a pattern, if it has any. This is no parser, and only serves a guess."""
    if "|" not in pattern.text:
        return set()
    texts = pattern.text.split("|", _ALTERNATIVES_MAX)[:_ALTERNATIVES_MAX]
    return {text.lstrip("^(?:").rstrip(")$") for text in texts}


class _Shard:
    """Some patterns and their union. A removed pattern leaves a gap, so that the union stays usable."""

    __slots__ = ("cost", "count", "is_compiled", "patterns", "union")

    def __init__(self) -> None:
        self.patterns: list[Pattern | None] = []
        self.count = self.cost = 0
        self.union: Regex | None = None
        self.is_compiled = False

    def compile(self) -> None:
        tagged = enumerate(self.patterns, _FIRST_TAG)
        alternatives = "|".join([f"(?:{pattern.text})\\z{chr(tag)}" for tag, pattern in tagged if pattern])
        union = None
        with suppress(ValueError):  # A pattern may be nested so deeply that no further group fits around it.
            union = Regex(f"^(?:{alternatives})".encode())
        self.union = union
        self.is_compiled = True

    def candidates(self, value: str, budget: Budget) -> list[Pattern]:
        if not self.is_compiled:
            self.compile()
        tags = None
        if self.union is not None and budget.left > 0:
            tags = self.union.expected_after_end(value, budget.left)
            budget.left -= self.union.last_cost
        if tags is None:
            return [pattern for pattern in self.patterns if pattern]
        # A pattern that ends like an alternative of the union can name any character, even twice.
        slots = {tag - _FIRST_TAG for tag in tags if 0 <= tag - _FIRST_TAG < len(self.patterns)}
        return [pattern for slot in slots if (pattern := self.patterns[slot])]


class PatternSet:
    """Valid patterns, each as often as it was added."""

    __slots__ = ("_alternatives", "_always", "_counts", "_shards", "_slots", "unions")

    def __init__(self) -> None:
        self._counts: dict[Pattern, int] = {}
        self._alternatives: dict[str, int] = {}
        """How many of the patterns have each alternative."""
        self._always: dict[Pattern, None] = {}
        self._shards: list[_Shard] = []
        self._slots: dict[Pattern, tuple[_Shard, int]] = {}
        self.unions: tuple[Regex, ...] | None = None
        """The compiled unions, if they cover all patterns. A ``Prefilter`` searches them itself."""

    def __len__(self) -> int:
        return len(self._counts)

    def add(self, pattern: Pattern) -> None:
        count = self._counts[pattern] = self._counts.get(pattern, 0) + 1
        if count > 1:
            return
        self.unions = None
        self._count_alternatives(pattern, 1)
        if pattern.is_whole and pattern.compile_cost <= PATTERN_COST_MAX:
            self._append(pattern)
        else:
            self._always[pattern] = None

    def _append(self, pattern: Pattern) -> None:
        last = self._shards[-1] if self._shards else None
        if last is None or len(last.patterns) >= SHARD_PATTERNS or last.cost >= SHARD_COST:
            if last is not None and not last.is_compiled:
                last.compile()  # Otherwise the next search would have to compile any number of unions.
            last = _Shard()
            self._shards.append(last)
        self._slots[pattern] = last, len(last.patterns)
        last.patterns.append(pattern)
        last.count += 1
        last.cost += pattern.compile_cost
        last.is_compiled = False

    def remove(self, pattern: Pattern) -> None:
        """Undo one :meth:`add`. Raises KeyError."""
        count = self._counts.pop(pattern) - 1
        if count:
            self._counts[pattern] = count
            return
        self.unions = None
        self._count_alternatives(pattern, -1)
        if pattern in self._always:
            del self._always[pattern]
            return
        shard, slot = self._slots.pop(pattern)
        shard.patterns[slot] = None
        shard.count -= 1
        if 2 * shard.count < len(shard.patterns):
            self._shards.remove(shard)
            for remaining in filter(None, shard.patterns):
                self._append(remaining)

    def _count_alternatives(self, pattern: Pattern, change: int) -> None:
        for text in _alternatives_of(pattern):
            if count := self._alternatives.pop(text, 0) + change:
                self._alternatives[text] = count

    def overlapping(self, pattern: Pattern) -> int:
        """Guess how many other patterns match the same values, as ``eu-.*|a`` and ``eu-.*|b`` do."""
        counts = [self._alternatives.get(text, 0) for text in _alternatives_of(pattern)]
        return max(counts) - (pattern in self._counts) if counts else 0

    def candidates(self, value: str, budget: Budget) -> list[Pattern]:
        """All patterns that match a value, and perhaps others, in no order. A spent budget only adds candidates."""
        candidates = list(self._always)
        for shard in self._shards:
            candidates += shard.candidates(value, budget)
        if self.unions is None and not self._always:
            unions = tuple([shard.union for shard in self._shards if shard.union is not None])
            self.unions = unions if len(unions) == len(self._shards) else None
        return candidates

"""Finds which values of a label are all the same to the routing tree.

To a route for ``instance=~"db.*"`` there are two kinds of instances. So only two alerts need routing, and not each.
"""

from typing import Final

from amfast._ext.matching.pair_cache import Prefilter
from amfast.dispatch.route import Route
from amfast.matching.budget import Budget, OverBudgetError
from amfast.matching.matcher_index import PAIR_CHARS_MAX, Key, filed_by
from amfast.matching.pattern_set import PatternSet
from amfast.matching.regex import Pattern

KINDS_MAX: Final = 250
"""Beyond this many kinds, each value is a kind of its own."""


class ValueKinds:
    """The kinds of values of one tree. Making them may take long, as making the tree does."""

    def __init__(self, root: Route) -> None:
        self.names = root.label_names()
        """These labels decide where an alert goes. None stands for all labels."""
        keys = {} if self.names is None else _keys(root)
        self.tested = frozenset(name for name, _ in keys)
        """The values of these labels have kinds."""
        self._literals: dict[str, set[str]] = {name: set() for name in self.tested}
        self._patterns: dict[str, PatternSet] = {}
        for name, value in keys:
            if isinstance(value, str):
                self._literals[name].add(value)
            else:
                self._patterns.setdefault(name, PatternSet()).add(value)
        self._kinds: dict[tuple[str, frozenset[Pattern]], int] = {}
        self.prefilter = Prefilter(self._patterns, self._literals)
        """It recognizes most values of kind 0."""

    def of(self, name: str, value: str) -> int | None:
        """The kind of a value: 0 if it is as good as none, None if no other value is known to be like it."""
        if len(value) > PAIR_CHARS_MAX or value in self._literals[name]:
            return None
        budget = Budget()
        candidates = self._patterns[name].candidates(value, budget) if name in self._patterns else []
        try:
            matching = frozenset([pattern for pattern in candidates if pattern.matches(value, budget)])
        except OverBudgetError:
            return None
        if not matching:
            return 0
        kind = self._kinds.get((name, matching))
        if kind is None and len(self._kinds) < KINDS_MAX:
            kind = self._kinds[name, matching] = len(self._kinds) + 1
        return kind


def _keys(root: Route) -> dict[Key, None]:
    """The values and patterns of all matchers, but for labels that group alerts or whose absence a matcher accepts."""
    keys: dict[Key, None] = {}
    names_without_kinds = {name for route in root.walk() for name in route.options.group_by}
    for route in root.walk():
        for matcher in route.matchers:
            values = (matcher.value,) if matcher.pattern is None else filed_by(matcher.value)
            if values is None or "" in values:
                names_without_kinds.add(matcher.name)
            else:
                keys.update({(matcher.name, literal_or_pattern): None for literal_or_pattern in values})
    return {key: None for key in keys if key[0] not in names_without_kinds}

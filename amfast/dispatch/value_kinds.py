"""Which values of a label are all the same to the routing tree.

To a route for ``instance=~"db.*"`` there are two kinds of instances. So the tree is asked about two alerts, and not
about each.
"""

from __future__ import annotations

from typing import Final

from amfast._ext.matching.pair_tests import Sieve
from amfast.dispatch.route import Route
from amfast.matching.matcher_conditions import Index, Need, filed_by
from amfast.matching.regex import Pattern

KINDS_MAX: Final = 250
"""Values of further kinds are each one of its own."""
CHARS_MAX: Final = 256
"""So is a longer value, which may take long to search."""


class ValueKinds:
    """Those of one tree. It may take long to make, as the tree does."""

    def __init__(self, root: Route) -> None:
        self.names = root.label_names()
        """See :meth:`Route.label_names`."""
        needs = {} if self.names is None else _needs(root)
        self.tested = frozenset(name for name, _ in needs)
        """Those of them whose values have kinds."""
        self._named: dict[str, set[bytes]] = {name: set() for name in self.tested}
        self._patterns: Index[int] = Index()
        for number, (name, wanted) in enumerate(needs):
            if isinstance(wanted, str):
                self._named[name].add(wanted.encode("utf-8", "surrogatepass"))
            else:
                self._patterns.file([number], [(((name, wanted),),)])
        self._kinds: dict[tuple[str, tuple[Pattern, ...]], int] = {}
        """By the name and the patterns that match."""
        self.sieve = Sieve(self._patterns.finders, self._named)
        """Knows most values of kind 0."""

    def of(self, name: str, value: str) -> int | None:
        """The kind of a value: 0 if it is as good as none, None if no other value is known to be like it."""
        if len(value) > CHARS_MAX or value.encode() in self._named[name]:
            return None
        found = self._patterns.patterns_of(name, value)
        if not found:
            return 0
        for pattern in found:
            if not (pattern.is_plain or pattern.soon(value)):
                return None  # it takes long to find out
        kind = self._kinds.get((name, found))
        if kind is None and len(self._kinds) < KINDS_MAX:
            kind = self._kinds[name, found] = len(self._kinds) + 1
        return kind


def _needs(root: Route) -> dict[Need, None]:
    """The values and patterns of all matchers, of labels by which nothing is grouped and no matcher asks for none."""
    needs: dict[Need, None] = {}
    whole = {name for route in root.walk() for name in route.options.group_by}
    for route in root.walk():
        for matcher in route.matchers:
            values = (matcher.value,) if matcher.pattern is None else filed_by(matcher.value)
            if values is None or "" in values:
                whole.add(matcher.name)
            else:
                needs.update({(matcher.name, one): None for one in values})
    return {pair: None for pair in needs if pair[0] not in whole}

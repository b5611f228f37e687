"""Caches where alerts go, for all alerts that are the same to the routing tree."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Final

from amfast.dispatch.route import Route
from amfast.dispatch.value_kinds import ValueKinds
from amfast.matching.budget import Budget
from amfast.matching.regex import literals_of
from amfast.model.json_text import receivers_json
from amfast.model.labels import Labels

REMEMBERED: Final = 1000
LETTERS_REMEMBERED: Final = 1000
"""A cache key with more letters is kept as its hash, which no sender can make collide in this process."""


@dataclass(frozen=True, slots=True)
class RoutedTo:
    """The routes that take an alert, with the names of their receivers in the same order."""

    routes: tuple[Route, ...]
    receivers: tuple[str, ...]
    receivers_json: bytes


class Destinations:
    """Answers as :meth:`Route.match` does.

    A matcher that asks for given values, such as ``team=~"a|b"``, sees no difference between the values it does not
    ask for. So a tree with a route for one alert name in fifty still sends most of them one way.
    """

    def __init__(self, root: Route) -> None:
        self._root = root
        self._asked = _asked(root)
        self._known: dict[tuple[str | None, ...] | int, RoutedTo] = {}
        self._by_routes: dict[tuple[Route, ...], RoutedTo] = {}
        """Where there is a group for each alert, each is asked about, and most go the same way."""
        self.kinds = ValueKinds(root)

    def of(self, labels: Labels, budget: Budget | None = None) -> RoutedTo:
        """Where an alert with these labels goes. A thread may call this, without a budget."""
        key = self._cache_key(labels)
        found = self._known.get(key)
        if found is None:
            found = self._find(labels, budget)
            if len(self._known) >= REMEMBERED:
                self._known.clear()
            self._known[key] = found
        return found

    def _cache_key(self, labels: Labels) -> tuple[str | None, ...] | int:
        """Each name that matchers use, and its value if one may single it out."""
        key: list[str | None] = []
        letters = 0
        for name, value in labels.items():
            if value and name in self._asked:
                values = self._asked[name]
                kept = value if values is None or value in values else None
                key += name, kept
                letters += len(name) + len(kept or "")
        return tuple(key) if letters <= LETTERS_REMEMBERED else hash(tuple(key))

    def _find(self, labels: Labels, budget: Budget | None) -> RoutedTo:
        routes = tuple(self._root.match(labels, budget))
        found = self._by_routes.get(routes)
        if found is None:
            if len(self._by_routes) >= REMEMBERED:
                self._by_routes.clear()
            found = self._by_routes[routes] = _destination(routes)
        return found


def _destination(routes: tuple[Route, ...]) -> RoutedTo:
    names = tuple([route.options.receiver for route in routes])  # a generator takes twice as long
    return RoutedTo(routes, names, receivers_json(names))


def _asked(root: Route) -> dict[str, frozenset[str] | None]:
    """By name of a label the values that matchers ask for, None where one may see a difference between any two."""
    asked: dict[str, set[str] | None] = {}
    for route in root.walk():
        for matcher in route.matchers:
            known = asked.setdefault(matcher.name, set())
            values = (matcher.value,) if matcher.pattern is None else literals_of(matcher.value)
            if values is None:
                asked[matcher.name] = None
            elif known is not None:
                known.update(values)
    return {name: None if known is None else frozenset(known) for name, known in asked.items()}

"""Caches the routes of alerts that are the same to the routing tree."""

from typing import Final

from msgspec import Struct

from amfast.dispatch.route import Route
from amfast.dispatch.value_kinds import ValueKinds
from amfast.matching.budget import Budget
from amfast.matching.regex import literals_of
from amfast.model.json_text import receivers_json
from amfast.model.labels import Labels

REMEMBERED: Final = 1000
LETTERS_REMEMBERED: Final = 1000
"""A cache key with more characters is kept as its hash, which no sender can make collide in this process."""


class RoutedTo(Struct, frozen=True):
    """The routes that take an alert, with the names of their receivers in the same order."""

    routes: tuple[Route, ...]
    receivers: tuple[str, ...]
    receivers_json: bytes


class RouteCache:
    """Answers as :meth:`Route.match` does.

    A matcher that asks for given values, such as ``team=~"a|b"``, sees no difference between the values it does not
    ask for. So a tree with a route for one alert name in fifty still sends most of them one way.
    """

    def __init__(self, root: Route) -> None:
        self._root = root
        self._asked_values = _asked_values(root)
        self._by_cache_key: dict[tuple[str | None, ...] | int, RoutedTo] = {}
        self._by_routes: dict[tuple[Route, ...], RoutedTo] = {}
        """With a group for each alert, every alert is routed, and most share their routes."""
        self.kinds = ValueKinds(root)

    def of(self, labels: Labels, budget: Budget | None = None) -> RoutedTo:
        """Where an alert with these labels goes. A thread may call this, without a budget."""
        key = self._cache_key(labels)
        routed_to = self._by_cache_key.get(key)
        if routed_to is None:
            routed_to = self._find(labels, budget)
            if len(self._by_cache_key) >= REMEMBERED:
                self._by_cache_key.clear()
            self._by_cache_key[key] = routed_to
        return routed_to

    def _cache_key(self, labels: Labels) -> tuple[str | None, ...] | int:
        """Each name that matchers use, and its value if one may single it out."""
        key: list[str | None] = []
        letters = 0
        for name, value in labels.items():
            if value and name in self._asked_values:
                values = self._asked_values[name]
                is_distinct = values is None or value in values
                asked_value = value if is_distinct else None
                key += name, asked_value
                letters += len(name) + len(asked_value or "")
        return tuple(key) if letters <= LETTERS_REMEMBERED else hash(tuple(key))

    def _find(self, labels: Labels, budget: Budget | None) -> RoutedTo:
        routes = tuple(self._root.match(labels, budget))
        routed_to = self._by_routes.get(routes)
        if routed_to is None:
            if len(self._by_routes) >= REMEMBERED:
                self._by_routes.clear()
            routed_to = self._by_routes[routes] = _routed_to(routes)
        return routed_to


def _routed_to(routes: tuple[Route, ...]) -> RoutedTo:
    names = tuple([route.options.receiver for route in routes])  # A generator takes twice as long.
    return RoutedTo(routes, names, receivers_json(names))


def _asked_values(root: Route) -> dict[str, frozenset[str] | None]:
    """By label name, the values that matchers ask for. None means that a matcher may tell any two values apart."""
    values_by_name: dict[str, set[str] | None] = {}
    for route in root.walk():
        for matcher in route.matchers:
            asked_values = values_by_name.setdefault(matcher.name, set())
            values = (matcher.value,) if matcher.pattern is None else literals_of(matcher.value)
            if values is None:
                values_by_name[matcher.name] = None
            elif asked_values is not None:
                asked_values.update(values)
    return {
        name: None if asked_values is None else frozenset(asked_values)
        for name, asked_values in values_by_name.items()
    }

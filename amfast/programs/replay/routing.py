"""Compares how two configurations route and mute. Where they are alike, the result holds for any alerts."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence

from amfast.config.types import Config
from amfast.dispatch.route import Route, build_routes
from amfast.matching.matcher import Matcher


def routes_by_receiver(config: Config) -> Mapping[str, Sequence[Route]]:
    """The routes that an alert can end at, by the name of their receiver."""
    routes = defaultdict(list)
    for route in _ends(build_routes(config.route)):
        routes[route.options.receiver].append(route)
    return dict(routes)


def routes_alike(old: Config, new: Config) -> bool:
    """Whether both give every alert to the same receivers at the same times."""
    return _rules(old) == _rules(new)


def inhibitions(config: Config) -> set[tuple[frozenset[Matcher], frozenset[Matcher], frozenset[str]]]:
    return {
        (frozenset(rule.source), frozenset(rule.target), frozenset(rule.equal))
        for rule in config.inhibit_rules
    }


def _ends(route: Route) -> Iterator[Route]:
    """Leave out a route behind one that asks for no more of an alert, and so takes all that it would get."""
    # Each set of matchers is filed under its rarest one, so that thousands of routes are not compared in pairs.
    taken: dict[Matcher | None, list[frozenset[Matcher]]] = defaultdict(list)
    for child in route.children:
        matchers = frozenset(child.matchers)
        if not any(earlier <= matchers for matcher in (None, *matchers) for earlier in taken[matcher]):
            yield from _ends(child)
        if not child.goes_on:
            taken[min(matchers, key=lambda matcher: len(taken[matcher]), default=None)].append(matchers)
    if all(child.matchers for child in route.children):
        yield route


def _rules(config: Config) -> object:
    intervals = dict(config.intervals)
    return (
        [
            (route.id, route.key, route.goes_on, timing(route, intervals))
            for route in build_routes(config.route).walk()
        ],
        inhibitions(config),
        {receiver.name: age_ns for receiver in config.receivers if (age_ns := receiver.extra.min_age_ns)},
    )


def timing(route: Route, intervals: Mapping[str, object]) -> object:
    """What a route does with the alerts that it takes."""
    times = [
        [intervals[name] for name in names]
        for names in (route.mute_time_intervals, route.active_time_intervals)
    ]
    return route.options, times

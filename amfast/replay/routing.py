"""Compares how two configurations route and mute. Where they are alike, the result holds for any alerts."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import takewhile

from amfast.config.types import Config
from amfast.dispatch.route import Route, build_routes
from amfast.matching.matcher import Matcher, MatchType

_Matchers = tuple[Matcher, ...]
_Changes = Mapping[str, tuple[int, list[_Matchers]]]
"""By the key of a route: how many of its first children without ``continue`` are the same, and those that differ."""


def routes_by_receiver(config: Config) -> Mapping[str, Sequence[Route]]:
    """The routes that an alert can end at, by the name of their receiver."""
    routes = defaultdict(list)
    for route in _ends(build_routes(config.route)):
        routes[route.options.receiver].append(route)
    return dict(routes)


def routes_alike(old: Config, new: Config) -> bool:
    """Whether both give every alert to the same receivers at the same times."""
    return _rules(old) == _rules(new)


def rerouted(old: Config, new: Config) -> set[str]:
    """The receivers that both configurations reach, but by other routes, at other times, or with other alerts.

    The last happens when a route before theirs changes, or an inhibition rule.
    """
    before, after = _ways_by_receiver(old), _ways_by_receiver(new)
    rules = _inhibitions(old) ^ _inhibitions(new)
    root = build_routes(new.route)
    changes = _changed_takers(build_routes(old.route), root)
    exposed = set(_exposed(root, (), [tuple(target) for _, target, _ in rules], changes))
    return {name for name in before.keys() & after.keys() if before[name] != after[name] or name in exposed}


def _changed_takers(old: Route, new: Route) -> _Changes:
    """Compare the children that keep their alerts from later routes. Twin routes count as one."""
    before: dict[str, list[_Matchers]] = defaultdict(list)
    after: dict[str, list[_Matchers]] = defaultdict(list)
    for root, takers in (old, before), (new, after):
        for route in root.walk():
            takers[route.key] += [tuple(child.matchers) for child in route.children if not child.goes_on]
    changes = {}
    for key in [key for key in after if before[key] != after[key]]:
        same_first = _same_length(before[key], after[key])
        rest_before, rest_after = before[key][same_first:][::-1], after[key][same_first:][::-1]
        same_last = _same_length(rest_before, rest_after)
        changes[key] = same_first, rest_before[same_last:] + rest_after[same_last:]
    return changes


def _same_length(before: Sequence[_Matchers], after: Sequence[_Matchers]) -> int:
    return len(list(takewhile(lambda pair: pair[0] == pair[1], zip(before, after, strict=False))))


def _exposed(route: Route, above: _Matchers, rivals: list[_Matchers], changes: _Changes) -> Iterator[str]:
    """The receivers below a route whose alerts may be taken or muted by one of the changed ``rivals``."""
    matchers = (*above, *route.matchers)
    rivals = [rival for rival in rivals if not _exclude(rival, matchers)]
    unchanged, changed = changes.get(route.key, (0, []))
    if rivals or any(not _exclude(rival, matchers) for rival in changed):
        yield route.options.receiver
    takers = 0
    for child in route.children:
        yield from _exposed(child, matchers, rivals + changed if takers >= unchanged else rivals, changes)
        takers += not child.goes_on


def _exclude(some: _Matchers, others: _Matchers) -> bool:
    """Whether it is plain that no alert fulfils both lists, as one asks for a value that the other refuses."""
    return any(
        equal.type is MatchType.EQUAL
        and equal.name == other.name
        and not other.matches_labels({equal.name: equal.value})
        for first, second in ((some, others), (others, some))
        for equal in first
        for other in second
    )


def _inhibitions(config: Config) -> set[tuple[frozenset[Matcher], frozenset[Matcher], frozenset[str]]]:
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
        [(route.id, route.goes_on, _way(route, intervals)) for route in build_routes(config.route).walk()],
        _inhibitions(config),
        {receiver.name: age_ns for receiver in config.receivers if (age_ns := receiver.extra.min_age_ns)},
    )


def _ways_by_receiver(config: Config) -> dict[str, object]:
    intervals = dict(config.intervals)
    ages_ns = {receiver.name: receiver.extra.min_age_ns for receiver in config.receivers}
    return {
        name: (ages_ns[name], [_way(route, intervals) for route in routes])
        for name, routes in routes_by_receiver(config).items()
    }


def _way(route: Route, intervals: Mapping[str, object]) -> object:
    """The key of a route has its matchers and those of the routes above it."""
    times = [
        [intervals[name] for name in names]
        for names in (route.mute_time_intervals, route.active_time_intervals)
    ]
    return route.key, route.options, times

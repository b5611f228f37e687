"""The routing tree: which receivers an alert goes to, and by which labels it is grouped on the way."""

from collections import Counter, defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field
from itertools import compress
from typing import NamedTuple

from xxhash import xxh64_hexdigest

from amfast.config.template_marks import TEMPLATE_MARK
from amfast.config.types import (
    DEFAULT_GROUP_INTERVAL_NS,
    DEFAULT_GROUP_WAIT_NS,
    DEFAULT_REPEAT_INTERVAL_NS,
    RouteConfig,
)
from amfast.dispatch.flush import FLUSH_TIME_MIN_S
from amfast.matching.budget import Budget
from amfast.matching.matcher import Matcher, format_matchers
from amfast.matching.matcher_index import MatcherIndex, fulfils_any
from amfast.model.group_name import id_of
from amfast.model.labels import Labels, format_labels, label_values, make_labels
from amfast.model.route_hours import ALL_LABELS, RouteHours
from amfast.model.timestamp import NS


@dataclass(frozen=True, slots=True)
class RouteOptions:
    """The settings that child routes inherit."""

    receiver: str
    group_by: tuple[str, ...]
    group_by_all: bool
    group_wait_ns: int
    group_interval_ns: int
    repeat_interval_ns: int
    labels: Labels = field(default_factory=dict)
    """Their values may be templates."""
    labels_are_templates: bool = field(init=False, compare=False, default=False)
    flush_limit_us: int = field(init=False, compare=False, default=0)
    """How long a flush may take, not counting the peer wait."""

    def __post_init__(self) -> None:
        limit_s = max(self.group_interval_ns / NS, FLUSH_TIME_MIN_S)
        object.__setattr__(self, "flush_limit_us", int(limit_s * 1e6))
        are_templates = any(TEMPLATE_MARK in value for value in self.labels.values())
        object.__setattr__(self, "labels_are_templates", are_templates)


_ROOT_DEFAULTS = RouteOptions(
    "", (), False, DEFAULT_GROUP_WAIT_NS, DEFAULT_GROUP_INTERVAL_NS, DEFAULT_REPEAT_INTERVAL_NS
)


@dataclass(frozen=True, slots=True, eq=False)
class Route:
    """One node of the tree, with its inherited settings filled in.

    ``key`` is part of group keys and may repeat among siblings; ``id`` is unique, and changes when a route is inserted
    before this one. ``name`` is the key, followed by a number for each further route with the same key.
    """

    options: RouteOptions
    matchers: tuple[Matcher, ...]
    goes_on: bool
    children: tuple[Route, ...]
    key: str
    id: str
    mute_time_intervals: tuple[str, ...] = ()
    active_time_intervals: tuple[str, ...] = ()
    names_receiver: bool = True
    """Whether the configuration gives this route a receiver. Otherwise it inherits that of its parent."""
    name: str = ""
    all_hours: tuple[RouteHours, ...] = ()
    """The hours of this route, and then those of the sibling routes with the same key and receiver."""
    asked_labels: frozenset[str] = frozenset()
    """The names in the matchers of this route and of those above it."""
    aggregation: str = field(init=False, default="")
    """``.Aggregation`` of templates: a hash that routes with the same key, receiver and ``group_by`` share."""
    _index: MatcherIndex[int] | None = field(init=False, repr=False, default=None)
    """The positions of the children, by what they need to match; None without children."""

    def __post_init__(self) -> None:
        group_by = ALL_LABELS if self.options.group_by_all else sorted(self.options.group_by) or ("",)
        hashed = b"".join(part.encode() + b"\xff" for part in (self.key, self.options.receiver, *group_by))
        object.__setattr__(self, "aggregation", xxh64_hexdigest(hashed))
        if self.children:
            index: MatcherIndex[int] = MatcherIndex()
            for position, child in enumerate(self.children):
                index.add(position, child.matchers)
            object.__setattr__(self, "_index", index)

    @property
    def public_id(self) -> str:
        """The id by which clients name the route."""
        return id_of((self.name, ()))

    @property
    def hours(self) -> RouteHours:
        group_by = ALL_LABELS if self.options.group_by_all else self.options.group_by
        return RouteHours(self.active_time_intervals, self.mute_time_intervals, group_by)

    def match(self, labels: Labels, budget: Budget | None = None) -> list[Route]:
        """The routes that take an alert with these labels: depth first, left to right."""
        if not fulfils_any((self.matchers,), labels, budget):
            return []
        if self._index is None:
            return [self]
        routes: list[Route] = []
        for position in sorted(self._index.candidates(labels, budget)):
            child = self.children[position]
            child_routes = child.match(labels, budget)
            routes += child_routes
            if child_routes and not child.goes_on:
                break
        return routes or [self]

    def walk(self) -> Iterator[Route]:
        """This route and all below it, parents first."""
        yield self
        for child in self.children:
            yield from child.walk()

    def ways(self) -> list[tuple[object, ...]]:
        """What decides, from here on, which alerts go to which groups."""
        return [
            (route.id, route.goes_on, route.options.group_by, route.options.group_by_all)
            for route in self.walk()
        ]

    def label_names(self) -> frozenset[str] | None:
        """The labels that decide where an alert goes from here; None for all of them."""
        names: set[str] = set()
        for route in self.walk():
            if route.options.group_by_all:
                return None
            names.update(matcher.name for matcher in route.matchers)
            names.update(route.options.group_by)
        return frozenset(names)

    def group_values(self, labels: Labels) -> tuple[str, ...]:
        """What distinguishes the groups of this route; an empty value stands for a label that is not there."""
        if self.options.group_by_all:
            return *labels, *labels.values()
        return label_values(labels, self.options.group_by)

    def group_key(self, labels: Labels) -> str:
        """What the log calls the group of these :meth:`group_labels`."""
        return f"{self.key}:{format_labels(labels)}"

    def group_labels(self, values: tuple[str, ...]) -> Labels:
        """The labels that the group of these :meth:`group_values` is named by; absent ones are left out."""
        if self.options.group_by_all:
            half = len(values) // 2
            return dict(zip(values[:half], values[half:], strict=True))
        return dict(compress(zip(self.options.group_by, values, strict=True), values))


def build_routes(config: RouteConfig) -> Route:
    """The tree of a configuration, starting at its root."""
    matchers = format_matchers(config.matchers)
    root = _build(config, _ROOT_DEFAULTS, matchers, matchers)
    seen: Counter[str] = Counter()
    hours_by_key: dict[tuple[str, str], set[RouteHours]] = defaultdict(set)
    for route in _reachable(root):
        hours_by_key[route.key, route.options.receiver].add(route.hours)
    for route in root.walk():
        siblings = hours_by_key[route.key, route.options.receiver] - {route.hours}
        object.__setattr__(route, "all_hours", (route.hours, *sorted(siblings)))
        seen[route.key] += 1
        is_first_with_key = seen[route.key] == 1
        name = route.key if is_first_with_key else f"{route.key}#{seen[route.key]}"
        object.__setattr__(route, "name", name)
        for child in route.children:
            asked_labels = route.asked_labels.union(matcher.name for matcher in child.matchers)
            object.__setattr__(child, "asked_labels", asked_labels)
    return root


class RouteOutline(NamedTuple):
    """What a route's place in the tree says of the keys that its groups have in the notification log."""

    key: str
    receiver: str
    group_by: tuple[str, ...]
    goes_on: bool
    labels: Labels


def route_outlines(
    config: RouteConfig, inherited: RouteOptions = _ROOT_DEFAULTS, above: str = ""
) -> Iterator[RouteOutline]:
    """The routes of a configuration, parents first. That is much cheaper than :func:`build_routes`."""
    options = _inherit(config, inherited)
    key = above + format_matchers(config.matchers)
    group_by = ALL_LABELS if options.group_by_all else options.group_by
    yield RouteOutline(key, options.receiver, group_by, config.continue_, options.labels)
    for child in config.routes:
        yield from route_outlines(child, options, f"{key}/")


def _reachable(route: Route) -> Iterator[Route]:
    """A route and those below it, except where an earlier one has the same matchers and takes all their alerts."""
    yield route
    taken: set[str] = set()
    for child in route.children:
        if child.key not in taken:
            yield from _reachable(child)
        if not child.goes_on:
            taken.add(child.key)


def _build(config: RouteConfig, inherited: RouteOptions, key: str, route_id: str) -> Route:
    options = _inherit(config, inherited)
    children = []
    for index, child in enumerate(config.routes):
        segment = f"/{format_matchers(child.matchers)}"
        children.append(_build(child, options, f"{key}{segment}", f"{route_id}{segment}/{index}"))
    return Route(
        options,
        config.matchers,
        config.continue_,
        tuple(children),
        key,
        route_id,
        config.mute_time_intervals,
        config.active_time_intervals,
        names_receiver=bool(config.receiver),
    )


def _inherit(config: RouteConfig, inherited: RouteOptions) -> RouteOptions:
    if config.group_by_all or config.group_by is not None:
        group_by = tuple(sorted(config.group_by or ()))
        group_by_all = config.group_by_all
    else:
        group_by = inherited.group_by
        group_by_all = inherited.group_by_all
    return RouteOptions(
        receiver=config.receiver or inherited.receiver,
        group_by=group_by,
        group_by_all=group_by_all,
        group_wait_ns=_or(config.group_wait_ns, inherited.group_wait_ns),
        group_interval_ns=_or(config.group_interval_ns, inherited.group_interval_ns),
        repeat_interval_ns=_or(config.repeat_interval_ns, inherited.repeat_interval_ns),
        labels=make_labels({**inherited.labels, **dict(config.labels)}),
    )


def _or(configured: int | None, inherited: int) -> int:
    return inherited if configured is None else configured

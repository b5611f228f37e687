"""Finds the receivers for which other alerts than the replayed ones may fare otherwise.

The alerts of a week try only some routes. Say the pager has one route for ``team=db`` and one for ``team=web``, only db
has fired, and the new file has ``team=wbe``. The replay shows no difference. So the alerts that end at each route are
computed for both configurations (``matching/regions.py``), and compared: ``{team="web"}`` no longer reaches the pager.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import chain, zip_longest
from typing import NamedTuple

from amfast.config.types import Config
from amfast.dispatch.route import Route, build_routes
from amfast.matching.matcher import Matcher, MatchType, format_matchers
from amfast.matching.regions import ALL, NONE, Region, Regions, TooIntricateError
from amfast.model.labels import Labels
from amfast.programs.replay.routing import inhibitions, timing


class _End(NamedTuple):
    """A route with the alerts that end at it, and with what it does to them."""

    route: Route
    alerts: Region
    timing: object

    @property
    def key(self) -> str:
        """The keys of the route's groups begin with this, which has the matchers of all routes above it."""
        return self.route.key


def untried(old: Config, new: Config) -> dict[str, str]:
    """By the name of a receiver, why some alert may be notified otherwise, in words."""
    roots = build_routes(old.route), build_routes(new.route)
    routes = [route for root in roots for route in root.walk()]
    targets = [sorted(target, key=str) for _, target, _ in inhibitions(old) ^ inhibitions(new)]
    try:
        regions = Regions(chain(*(route.matchers for route in routes), *targets))
        before, after = _ends(old, roots[0], regions), _ends(new, roots[1], regions)
        search = _RouteComparison(regions, [regions.of(target) for target in targets])
        reasons = {name: next(search.reasons(before[name], after[name]), "") for name in {**before, **after}}
        escalations = {receiver.name for receiver in new.receivers if receiver.extra.min_age_ns}
        doubted = [name for name, reason in reasons.items() if reason]
        for escalation in [name for name in escalations if reasons.get(name) == ""]:
            changed = (
                name
                for name in doubted
                if search.differs_within(after[escalation], before[name], after[name])
            )
            if (pager := next(changed, None)) is not None:
                reasons[escalation] = (
                    f"its escalations go by the routes of {pager}, which differ for its alerts"
                )
    except TooIntricateError:
        reasons = {route.options.receiver: "the routes are too intricate to compare" for route in routes}
    return {name: reason for name, reason in reasons.items() if reason}


def _ends(config: Config, root: Route, regions: Regions) -> dict[str, list[_End]]:
    """The routes that some alert ends at, by their receiver."""
    intervals = dict(config.intervals)
    ages_ns = {receiver.name: receiver.extra.min_age_ns for receiver in config.receivers}
    ends: dict[str, list[_End]] = defaultdict(list)

    def follow(route: Route, arriving: Region) -> None:
        going_on = untaken = arriving
        for child in route.children:
            matching = regions.of(child.matchers)
            follow(child, regions.both(going_on, matching))
            untaken = regions.without(untaken, matching)
            if not child.goes_on:
                going_on = regions.without(going_on, matching)
        if untaken != NONE:
            receiver = route.options.receiver
            ends[receiver].append(_End(route, untaken, (timing(route, intervals), ages_ns[receiver])))

    follow(root, ALL)
    return ends


class _RouteComparison:
    """Compares the routes of one receiver. ``inhibited`` has the targets of the inhibition rules that differ."""

    def __init__(self, regions: Regions, inhibited: Sequence[Region]) -> None:
        self._regions = regions
        self._inhibited = inhibited

    def reasons(self, before: Sequence[_End], after: Sequence[_End]) -> Iterator[str]:
        """Yield the reasons for doubt, the plainest first."""
        regions = self._regions
        if [end[1:] for end in before] != [end[1:] for end in after]:
            old, new = self._union(before), self._union(after)
            differences = {
                "would no longer go there": regions.without(old, new),
                "would now go there": regions.without(new, old),
                "would be grouped, timed, labelled or muted otherwise": self._timed_otherwise(before, after),
            }
            for effect, alerts in differences.items():
                if (example := regions.example(alerts)) is not None:
                    yield f"an alert such as {_shown(example)} {effect}"
            yield from (self._open_question(alerts) for alerts in differences.values() if alerts != NONE)
            yield from self._parted(after, before, "would now share a group")
            yield from self._parted(before, after, "would no longer share a group")
        if [(end.alerts, end.key) for end in before] != [(end.alerts, end.key) for end in after]:
            yield from self._rekeyed(before, after)
        if any(regions.both(end.alerts, target) != NONE for end in after for target in self._inhibited):
            yield "an inhibition rule differs that may mute its alerts"

    def differs_within(self, within: Sequence[_End], before: Sequence[_End], after: Sequence[_End]) -> bool:
        """Whether an alert that ends at some routes is timed otherwise by those of another receiver."""
        return self._regions.both(self._union(within), self._timed_otherwise(before, after)) != NONE

    def _rekeyed(self, before: Sequence[_End], after: Sequence[_End]) -> Iterator[str]:
        """The notification log goes by the group key, so what a new key costs depends on the moment of the reload."""
        regions = self._regions
        by_key = defaultdict(list)
        for end in after:
            by_key[end.key].append(end)
        if any(regions.without(end.alerts, self._union(by_key[end.key])) != NONE for end in before):
            yield "its alerts get other group keys: one that fires at the reload would be notified again"

    def _union(self, ends: Sequence[_End]) -> Region:
        alerts = NONE
        for end in ends:
            alerts = self._regions.either(alerts, end.alerts)
        return alerts

    def _timed_otherwise(self, before: Sequence[_End], after: Sequence[_End]) -> Region:
        """The alerts that end at another number of routes with some timing."""
        regions = self._regions
        alerts = NONE
        remaining = [*before, *after]
        while remaining:
            shared_timing = remaining[0].timing
            remaining = [end for end in remaining if end.timing != shared_timing]
            layers = [
                self._layers([end for end in ends if end.timing == shared_timing]) for ends in (before, after)
            ]
            for old, new in zip_longest(*layers, fillvalue=NONE):
                alerts = regions.either(
                    alerts, regions.without(regions.either(old, new), regions.both(old, new))
                )
        return alerts

    def _layers(self, ends: Sequence[_End]) -> list[Region]:
        """The alerts that end at one of some routes, at two of them, and so on."""
        layers: list[Region] = []
        for end in ends:
            carried = end.alerts
            for index, layer in enumerate(layers):
                layers[index] = self._regions.either(layer, carried)
                carried = self._regions.both(layer, carried)
            if carried != NONE:
                layers.append(carried)
        return layers

    def _parted(self, ends: Sequence[_End], other_ends: Sequence[_End], effect: str) -> Iterator[str]:
        """Yield pairs of alerts that share a group at one of ``ends``, and that one of ``other_ends`` separates."""
        regions = self._regions
        changed = _without_equal(other_ends, ends)
        for end in _without_equal(ends, other_ends):
            if end.route.options.group_by_all:
                continue
            names = end.route.options.group_by
            for other_end in changed:
                parts = (
                    regions.both(end.alerts, other_end.alerts),
                    regions.without(end.alerts, other_end.alerts),
                )
                if (groups := regions.both(*(regions.by_labels(part, names) for part in parts))) != NONE:
                    yield self._pair(parts, groups, names, effect)

    def _pair(self, parts: tuple[Region, Region], groups: Region, names: Sequence[str], effect: str) -> str:
        regions = self._regions
        if (first := regions.example(regions.both(parts[0], groups))) is not None:
            same_group = regions.by_labels(regions.only(first), names)
            if (second := regions.example(regions.both(parts[1], same_group))) is not None:
                return f"alerts such as {_shown(first)} and {_shown(second)} {effect}"
        return f"some alerts {effect}"

    def _open_question(self, alerts: Region) -> str:
        patterns = " and ".join(map(str, self._regions.open_patterns(alerts)[:2]))
        return f"it depends on the values that match {patterns or 'an expression'}"


def _without_equal(ends: Sequence[_End], other_ends: Sequence[_End]) -> list[_End]:
    """Leave out one end for each of the others that treats the same alerts alike."""
    timings: dict[Region, list[object]] = defaultdict(list)
    for other_end in other_ends:
        timings[other_end.alerts].append(other_end.timing)
    remaining = []
    for end in ends:
        if end.timing in timings[end.alerts]:
            timings[end.alerts].remove(end.timing)
        else:
            remaining.append(end)
    return remaining


def _shown(labels: Labels) -> str:
    return format_matchers([Matcher(MatchType.EQUAL, *label) for label in labels.items()])

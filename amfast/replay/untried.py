"""Finds the receivers for which other alerts than the replayed ones may fare otherwise.

The alerts of a week try only some routes. Say the pager has one route for ``team=db`` and one for ``team=web``, only db
has fired, and the new file has ``team=wbe``. The replay shows no difference. So labels are made up from the matchers of
the routes that differ, and routed with both configurations: ``{team="web"}`` no longer reaches the pager.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from difflib import SequenceMatcher
from itertools import chain, islice, product
from typing import Final, NamedTuple

from amfast.config.types import Config
from amfast.dispatch.route import Route, build_routes
from amfast.matching.matcher import Matcher, MatchType, format_matchers
from amfast.matching.regex import literals_of
from amfast.matching.samples import samples
from amfast.model.labels import Labels
from amfast.replay.routing import inhibitions, timing

SAMPLES_MAX: Final = 50_000
"""Each of three searches routes at most this many, in a few seconds. If the first needs more, all is in doubt."""
_COMBINATIONS_MAX: Final = 256
_Matchers = tuple[Matcher, ...]


class _Path(NamedTuple):
    """A route, with its matchers and those of the routes above it."""

    route: Route
    matchers: _Matchers

    @property
    def patterns(self) -> set[Matcher]:
        """The expressions whose values cannot be listed, so that no samples try them in full."""
        return {
            matcher for matcher in self.matchers if matcher.pattern and literals_of(matcher.value) is None
        }


class _Tree:
    """The routes of one configuration."""

    def __init__(self, config: Config) -> None:
        self._root = build_routes(config.route)
        self.paths = list(_paths(self._root, ()))
        intervals = dict(config.intervals)
        ages_ns = {receiver.name: receiver.extra.min_age_ns for receiver in config.receivers}
        self.timings = {
            route: (timing(route, intervals), ages_ns[route.options.receiver]) for route, _ in self.paths
        }

    def timings_by_receiver(self, labels: Labels) -> dict[str, list[object]]:
        """Who gets an alert, and how."""
        timings: dict[str, list[object]] = defaultdict(list)
        for route in self._root.match(labels):
            timings[route.options.receiver].append(self.timings[route])
        return timings

    def groups_by_receiver(self, labels: Labels) -> dict[str, frozenset[object]]:
        """The groups that an alert joins."""
        groups: dict[str, frozenset[object]] = defaultdict(frozenset)
        for route in self._root.match(labels):
            groups[route.options.receiver] |= {(route, route.group_values(labels))}
        return groups


def untried(old: Config, new: Config) -> dict[str, str]:
    """By the name of a receiver, why some alert may be notified otherwise, in words."""
    before, after = _Tree(old), _Tree(new)
    paths, changed = before.paths + after.paths, list(_changed(before, after))
    of_all, of_changed = ([*dict.fromkeys(path.matchers for path in some)] for some in (paths, changed))
    reasons = dict(_inhibited_otherwise(old, new, paths)) | dict(_beyond_samples(changed, before, after))
    reasons = dict(_overlapping(changed, paths)) | reasons
    plain = list(islice(_samples(of_changed, of_all), SAMPLES_MAX))
    if len(plain) == SAMPLES_MAX:
        reasons |= {path.route.options.receiver: "too many routes differ to try all" for path in paths}
    # An earlier route may take the plain samples, and leave only alerts that have the labels of a third one too.
    further = [*of_all, *dict.fromkeys(_refused(of_all))]
    pairs = (first + second for first in of_changed for second in further if not _exclude(first, second))
    refused = {matcher.name: matcher for (matcher,) in _refused(reversed(of_all))}
    past_all = [first + _of_other_labels(refused.values(), first) for first in of_changed]
    intricate = list(islice(_samples(chain(past_all, pairs), of_all), SAMPLES_MAX - len(plain)))
    combined = list(islice(chain.from_iterable(map(_combinations, of_changed + past_all)), SAMPLES_MAX))
    partners = list(
        islice(chain(_partners(changed, paths), _neighbours(plain + combined, of_all)), SAMPLES_MAX)
    )
    tried = [dict(labels) for labels in dict.fromkeys(plain + combined + intricate + partners)]
    reasons = dict(_regrouped(tried, before, after)) | reasons
    for labels in reversed(tried):  # The plainest example wins.
        reasons.update(_differences(labels, before, after))
    return reasons


def _partners(changed: Sequence[_Path], paths: Sequence[_Path]) -> Iterator[tuple[tuple[str, str], ...]]:
    """Alerts of all routes to the same receivers, with which those of a changed route may share a group."""
    receivers = {path.route.options.receiver for path in changed}
    for matchers in dict.fromkeys(
        path.matchers for path in paths if path.route.options.receiver in receivers
    ):
        yield from _combinations(matchers)


def _neighbours(
    alerts: Sequence[tuple[tuple[str, str], ...]], matcher_lists: Sequence[_Matchers]
) -> Iterator[tuple[tuple[str, str], ...]]:
    """The alerts with another value for one of their labels, which may take another route into the same group."""
    values: dict[str, dict[str, None]] = defaultdict(lambda: {"": None})
    for labels in samples((), matcher_lists):
        for name, value in labels.items():
            values[name][value] = None
    for alert in dict.fromkeys(alerts):
        for name, _ in alert:
            for value in filter(None, values[name]) if name == "alertname" else values[name]:
                yield tuple(label for label in (dict(alert) | {name: value}).items() if label[1])


def _combinations(matchers: _Matchers) -> Iterator[tuple[tuple[str, str], ...]]:
    """An alert for each choice from lists such as ``env=~"test|prod"``. Other routes may leave only one of them."""
    choices = [
        [Matcher(MatchType.EQUAL, matcher.name, value) for value in values]
        for matcher in matchers
        if matcher.type is MatchType.REGEXP and (values := literals_of(matcher.value))
    ]
    for chosen in islice(product(*choices), _COMBINATIONS_MAX):
        yield from (tuple(labels.items()) for labels in islice(samples(matchers + chosen, ()), 1))


def _of_other_labels(matchers: Iterable[Matcher], given: _Matchers) -> _Matchers:
    names = {matcher.name for matcher in given}
    return tuple(matcher for matcher in matchers if matcher.name not in names)


def _regrouped(alerts: Iterable[Labels], before: _Tree, after: _Tree) -> Iterator[tuple[str, str]]:
    """The receivers at which two alerts share a group with only one tree. Each route has groups of its own."""
    first_in: dict[tuple[str, frozenset[object]], tuple[Labels, frozenset[object]]] = {}
    found: set[str] = set()
    for labels in alerts:
        old, new = before.groups_by_receiver(labels), after.groups_by_receiver(labels)
        for receiver in (old.keys() & new.keys()) - found:
            for own, other, how in ((new, old, "now"), (old, new, "no longer")):
                first, its_other = first_in.setdefault((receiver, own[receiver]), (labels, other[receiver]))
                if its_other != other[receiver]:
                    found.add(receiver)
                    yield (
                        receiver,
                        f"alerts such as {_shown(first)} and {_shown(labels)} would {how} share a group",
                    )


def _shown(labels: Labels) -> str:
    return format_matchers([Matcher(MatchType.EQUAL, *label) for label in labels.items()])


def _refused(matcher_lists: Iterable[_Matchers]) -> Iterator[_Matchers]:
    """The opposite of each matcher that is negative or asks for a missing label. It gets an alert past that route."""
    for matcher in chain.from_iterable(matcher_lists):
        if matcher.negative:
            yield (
                Matcher(
                    MatchType.REGEXP if matcher.pattern else MatchType.EQUAL, matcher.name, matcher.value
                ),
            )
        elif matcher.matches("") and not matcher.matches("x"):
            yield (Matcher(MatchType.NOT_EQUAL, matcher.name, ""),)


def _samples(
    asked: Iterable[_Matchers], others: Sequence[_Matchers]
) -> Iterator[tuple[tuple[str, str], ...]]:
    for matchers in asked:
        overlapping = [other for other in others if not _exclude(matchers, other)]
        yield from (tuple(labels.items()) for labels in samples(matchers, overlapping))


def _paths(route: Route, above: _Matchers) -> Iterator[_Path]:
    matchers = (*above, *route.matchers)
    yield _Path(route, matchers)
    for child in route.children:
        yield from _paths(child, matchers)


def _changed(before: _Tree, after: _Tree) -> Iterator[_Path]:
    """The routes that only one of the trees has in this place and with these settings."""
    old_keys, new_keys = ([(route.key, route.goes_on) for route, _ in tree.paths] for tree in (before, after))
    for how, old_from, old_to, new_from, new_to in SequenceMatcher(
        None, old_keys, new_keys, False
    ).get_opcodes():
        old_paths, new_paths = before.paths[old_from:old_to], after.paths[new_from:new_to]
        if how != "equal":
            yield from (*old_paths, *new_paths)
            continue
        for old_path, new_path in zip(old_paths, new_paths, strict=True):
            if before.timings[old_path.route] != after.timings[new_path.route]:
                yield from (old_path, new_path)


def _differences(labels: Labels, before: _Tree, after: _Tree) -> Iterator[tuple[str, str]]:
    old, new = before.timings_by_receiver(labels), after.timings_by_receiver(labels)
    for receiver in {*old, *new}:
        if any(
            old[receiver].count(taken) != new[receiver].count(taken)
            for taken in old[receiver] + new[receiver]
        ):
            alert = _shown(labels)
            if old[receiver] and new[receiver]:
                yield receiver, f"an alert such as {alert} would be grouped, timed or muted otherwise"
            else:
                yield (
                    receiver,
                    f"an alert such as {alert} would {'now' if new[receiver] else 'no longer'} go there",
                )


def _beyond_samples(changed: Sequence[_Path], before: _Tree, after: _Tree) -> Iterator[tuple[str, str]]:
    """The receivers that a change may concern through an expression that is new, is gone, or has no sample."""
    old, new = (set[Matcher]().union(*(path.patterns for path in tree.paths)) for tree in (before, after))
    blind = {pattern for pattern in old | new if not any(samples([pattern], ()))} | (old ^ new)
    paths = [(path, path.patterns & blind) for path in before.paths + after.paths] if blind else []
    for change in changed:
        own_patterns = change.patterns & blind
        for path, patterns in paths:
            if (own_patterns or patterns) and not _exclude(change.matchers, path.matchers):
                pattern = min(own_patterns or patterns, key=str)
                yield path.route.options.receiver, f"not all that {pattern} matches can be tried"


def _overlapping(changed: Sequence[_Path], paths: Sequence[_Path]) -> Iterator[tuple[str, str]]:
    """The receivers of two routes with different expressions for one label, as no sample may fit both."""
    with_patterns = [(path, patterns) for path in paths if (patterns := path.patterns)]
    for change in changed:
        for own in change.patterns:
            for path, patterns in with_patterns:
                others = [other for other in patterns if other.name == own.name and other != own]
                if others and own not in patterns and not _exclude(change.matchers, path.matchers):
                    reason = f"a value may match both {own} and {min(others, key=str)}"
                    yield from ((route.options.receiver, reason) for route in (change.route, path.route))


def _inhibited_otherwise(old: Config, new: Config, paths: Sequence[_Path]) -> Iterator[tuple[str, str]]:
    for _, target, _ in inhibitions(old) ^ inhibitions(new):
        for route, matchers in paths:
            if not _exclude(tuple(target), matchers):
                yield route.options.receiver, "an inhibition rule differs that may mute its alerts"


def _exclude(some: Sequence[Matcher], others: Sequence[Matcher]) -> bool:
    """Whether it is plain that no alert fulfils both lists, as one asks for a value that the other refuses."""
    return any(
        equal.type is MatchType.EQUAL and equal.name == other.name and not other.matches(equal.value)
        for first, second in ((some, others), (others, some))
        for equal in first
        for other in second
    )

"""Compares the tried file with the configurations that the cluster has had.

Both are read from their printed form. So they lack the same things: secrets, and lists that are empty.
"""

from collections.abc import Iterator, Mapping, Sequence
from functools import cache
from typing import Final, NamedTuple

from amfast.config.empty_lists import empty_lists
from amfast.config.types import Config, InhibitRule
from amfast.dispatch.route import Route, build_routes
from amfast.matching.matcher import MatcherMode, format_matchers
from amfast.matching.matcher_index import fulfils_any
from amfast.model.duration import format_duration
from amfast.model.labels import Labels
from amfast.programs.replay.printed import UnreadableError, read_printed
from amfast.programs.replay.settings import PRESENT, Setting, compare_general, compare_settings
from amfast.programs.shadow.node_facts import routes_of
from amfast.programs.shadow.observed import Observed

_TIMERS: Final = "group_wait", "group_interval"
_INHERITED: Final = "receiver", "group_by", *_TIMERS, "repeat_interval"
_OLD_DEFAULTS: Final = {
    "color": ('{{ if eq .Status "firing" }}danger{{ else }}good{{ end }}', "slack.default.color"),
    "details": ("pagerduty.default.instances", ".Alerts.Firing | toJson"),
}
"""For these keys Alertmanager 0.25 prints another default than amfast. These are parts of the old and the new."""


class ChangedSetting(NamedTuple):
    """``before`` is the cluster's value. ``place`` is an integration such as ``team/slack[0]``, or a route."""

    place: str
    setting: Setting


class TriedFile:
    """``config`` must have its file names as they are written, without a folder in front.

    If the cluster was reloaded, the news is held against the configuration that the file is most like.
    """

    def __init__(self, observed: Observed, config: Config) -> None:
        states = [state for _, state in observed.states]
        self._tried = config_of(config.original)
        self._routes = build_routes((self._tried or config).route)
        loaded = [state.config_digest for state in states if state.config_hash == config.hash]
        first, present = states[0].config_digest, states[-1].config_digest

        @cache
        def of_cluster(digest: str) -> Config | None:
            return self._tried and config_of(observed.printed_config(digest))

        @cache
        def changes(digest: str) -> Sequence[ChangedSetting] | None:
            if digest in loaded:
                return ()
            cluster = of_cluster(digest)
            return list(_changes(cluster, self._tried)) if cluster and self._tried else None

        def prints_alike(digest: str) -> bool:
            return self._tried is not None and observed.printed_config(digest) == self._tried.original

        self.unsupported = config.unsupported
        self.was_loaded = bool(loaded)
        """Whether the node has had the very bytes of the file, at any time."""
        self.is_loaded = states[-1].config_hash == config.hash
        candidates = loaded or [digest for digest in observed.configs if prints_alike(digest)] or [first]
        at_present, at_other = changes(present), changes(candidates[-1])
        is_nearer = at_other is not None and (loaded or (at_present and len(at_other) < len(at_present)))
        self.digest = candidates[-1] if is_nearer else present
        """Stands for the configuration that the news is held against."""
        self.changes = at_present
        """How the file differs from what the cluster has now; None if that is not known."""
        self.own_changes = changes(self.digest) or ()
        """The differences that no reload has caused."""
        has_other_hash = self.was_loaded and states[-1].config_hash not in (config.hash, None)
        self.was_reloaded = self.digest != present or has_other_hash
        """Whether the cluster has moved away from the file since, if only by a secret."""
        self.is_the_clusters = self.is_loaded or (
            self.changes is not None and not (self.changes or self.was_reloaded or empty_lists(config))
        )
        """Whether the cluster has the settings of the file now, as far as anybody can tell without its secrets."""
        self._is_alike = changes(self.digest) is not None and not self.own_changes
        self._cluster = None if self._is_alike else of_cluster(self.digest)
        self.watched_routes = (
            build_routes(self._cluster.route)
            if self._cluster
            else routes_of(observed.configs[self.digest]) or self._routes
        )

    def changed_for(self, labels: Labels, receiver: str) -> str:
        """The settings by which the file may tell a receiver of this alert at other times; empty if there are none."""
        if self._is_alike:
            return ""
        before = _bearing_on(labels, receiver, self.watched_routes, self._cluster)
        after = _bearing_on(labels, receiver, self._routes, self._cluster and self._tried)
        return ", ".join(key for key in before if before[key] != after[key])


def config_of(printed: str) -> Config | None:
    """None for a printed configuration that is missing or unreadable."""
    try:
        return read_printed(printed, None, MatcherMode.FALLBACK) if printed else None
    except UnreadableError:
        return None


def _bearing_on(labels: Labels, receiver: str, root: Route, config: Config | None) -> dict[str, object]:
    """Without ``config``, only the timers are known."""
    routes = [route for route in root.match(labels) if route.options.receiver == receiver]
    keys = _TIMERS if config is None else ("group_by", *_TIMERS)
    settings: dict[str, object] = {key: {_keys_of(route)[key] for route in routes} for key in keys}
    if config is not None:
        intervals = dict(config.intervals)
        settings["time intervals"] = [
            [intervals[name] for name in names]
            for route in routes
            for names in (route.mute_time_intervals, route.active_time_intervals)
        ]
        settings["inhibit_rules"] = {
            _rule_in_words(rule) for rule in config.inhibit_rules if fulfils_any((rule.target,), labels, None)
        }
    return settings


def _changes(cluster: Config, tried: Config) -> Iterator[ChangedSetting]:
    roots = build_routes(cluster.route), build_routes(tried.route)
    yield from _in_routes(*roots, inherited=())
    rules = [dict.fromkeys(map(_rule_in_words, config.inhibit_rules)) for config in (cluster, tried)]
    for rule in rules[0] | rules[1]:
        if (rule in rules[0]) != (rule in rules[1]):
            yield _whole(f"inhibition of {rule}", is_added=rule in rules[1])
    intervals = dict(cluster.intervals)
    for name, times in tried.intervals:
        if intervals.get(name, times) != times:
            yield ChangedSetting(f"time interval {name}", Setting("when it holds", "", ""))
    general = compare_general(cluster, tried, is_masked=True)
    timeouts = [format_duration(config.global_.resolve_timeout_ns) for config in (cluster, tried)]
    if timeouts[0] != timeouts[1]:
        general.append(Setting("resolve_timeout", *timeouts))
    yield from (ChangedSetting("all receivers", setting) for setting in general)
    for whom, settings in compare_settings(cluster, tried, is_masked=True).items():
        keys = {setting.key for setting in settings.changed}
        for setting in settings.changed:
            # A secret that has moved into a file, or out of one, may well be the same.
            secret = setting.key.removesuffix("_file")
            if not ({secret, f"{secret}_file"} <= keys or _is_newer_default(setting)):
                yield ChangedSetting(whom, setting)


def _is_newer_default(setting: Setting) -> bool:
    parts = _OLD_DEFAULTS.get(setting.key)
    return parts is not None and parts[0] in setting.before and parts[1] in setting.after


def _whole(place: str, *, is_added: bool) -> ChangedSetting:
    return ChangedSetting(place, Setting(PRESENT, *(("", "true") if is_added else ("true", ""))))


def _in_routes(cluster: Route, tried: Route, inherited: Sequence[Setting]) -> Iterator[ChangedSetting]:
    """A change that a route inherits is named only where it is made."""
    before, after = _keys_of(cluster), _keys_of(tried)
    settings = [Setting(key, before[key], after[key]) for key in before if before[key] != after[key]]
    yield from (ChangedSetting(_place(tried), setting) for setting in settings if setting not in inherited)
    old, new = ({child.name: child for child in route.children} for route in (cluster, tried))
    if [name for name in old if name in new] != [name for name in new if name in old]:
        yield ChangedSetting(_place(tried), Setting("the order of routes", "", ""))
    handed_down = [setting for setting in settings if setting.key in _INHERITED]
    for name, child in (old | new).items():
        if name in old and name in new:
            yield from _in_routes(old[name], child, handed_down)
        else:
            yield _whole(f"{_place(child)} to {child.options.receiver}", is_added=name in new)


def _place(route: Route) -> str:
    return f"route {route.name.removeprefix('{}/')}" if route.name != "{}" else "the root route"


def _keys_of(route: Route) -> Mapping[str, str]:
    options = route.options
    return {
        "receiver": options.receiver,
        "group_by": "..." if options.group_by_all else ", ".join(options.group_by),
        "group_wait": format_duration(options.group_wait_ns),
        "group_interval": format_duration(options.group_interval_ns),
        "repeat_interval": format_duration(options.repeat_interval_ns),
        "continue": str(route.goes_on).lower(),
        "mute_time_intervals": ", ".join(sorted(route.mute_time_intervals)),
        "active_time_intervals": ", ".join(sorted(route.active_time_intervals)),
    }


def _rule_in_words(rule: InhibitRule) -> str:
    equal = f" with equal {', '.join(rule.equal)}" if rule.equal else ""
    return f"{format_matchers(rule.target)} by {format_matchers(rule.source)}{equal}"

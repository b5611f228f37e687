"""Remembers since when the inhibition rules and the time intervals of the configuration are in force.

A rule that a reload adds at 10:10 has muted nothing at 10:05, although its source fired then.
"""

from collections.abc import Iterator
from typing import NamedTuple

from amfast.config.types import Config, RouteConfig


class InForceSince(NamedTuple):
    """When a reload last changed the rules and the intervals, or else when the process started."""

    inhibitions_ns: int = 0
    intervals_ns: int = 0


class MutesInForce:
    """Compares each configuration with the one before."""

    def __init__(self) -> None:
        self._in_force: tuple[object, object] = None, None
        self._since = InForceSince()

    def note(self, config: Config, now_ns: int) -> InForceSince:
        """Take a configuration that comes into force."""
        rules = config.inhibit_rules
        intervals = (config.intervals, set(_uses(config.route, "")))
        old_rules, old_intervals = self._in_force
        self._in_force = rules, intervals
        if rules != old_rules:
            self._since = self._since._replace(inhibitions_ns=now_ns)
        if intervals != old_intervals:
            self._since = self._since._replace(intervals_ns=now_ns)
        return self._since


def _uses(route: RouteConfig, inherited: str) -> Iterator[tuple[str, tuple[str, ...], tuple[str, ...]]]:
    """Yield the receiver and the time intervals of each route that has any."""
    receiver = route.receiver or inherited
    if route.mute_time_intervals or route.active_time_intervals:
        yield receiver, route.mute_time_intervals, route.active_time_intervals
    for child in route.routes:
        yield from _uses(child, receiver)

"""Names the empty lists of a configuration that mean something, although they are printed as if they were absent.

A route with ``group_by: []`` has one group and inherits none. A time interval with ``times: []`` matches no time.
"""

from collections.abc import Container, Iterator
from copy import replace
from typing import Any, Final

from amfast.config.types import Config, RouteConfig
from amfast.model.interval import TimeInterval

_PARTS: Final = "times", "weekdays", "days_of_month", "months", "years"


def empty_lists(config: Config) -> list[str]:
    """Their paths, such as ``route.0.2.group_by`` and ``intervals.0.1.times``."""
    in_intervals = [
        f"intervals.{number}.{index}.{part}"
        for number, (_, intervals) in enumerate(config.intervals)
        for index, interval in enumerate(intervals)
        for part in _PARTS
        if getattr(interval, part) == ()
    ]
    return [*_in_routes(config.route, "route"), *in_intervals]


def with_empty_lists(config: Config, paths: Container[str]) -> Config:
    """A configuration that was read from its printed form, with the lists at these paths empty again."""

    def emptied(interval: TimeInterval, path: str) -> TimeInterval:
        parts: dict[str, Any] = {part: () for part in _PARTS if f"{path}.{part}" in paths}
        return replace(interval, **parts)

    named = tuple(
        (
            name,
            tuple(
                emptied(interval, f"intervals.{number}.{index}") for index, interval in enumerate(intervals)
            ),
        )
        for number, (name, intervals) in enumerate(config.intervals)
    )
    return replace(config, route=_emptied_route(config.route, "route", paths), intervals=named)


def _in_routes(route: RouteConfig, path: str) -> Iterator[str]:
    if route.group_by == ():
        yield f"{path}.group_by"
    for index, child in enumerate(route.routes):
        yield from _in_routes(child, f"{path}.{index}")


def _emptied_route(route: RouteConfig, path: str, paths: Container[str]) -> RouteConfig:
    children = [_emptied_route(child, f"{path}.{index}", paths) for index, child in enumerate(route.routes)]
    group_by = () if f"{path}.group_by" in paths else route.group_by
    return replace(route, routes=tuple(children), group_by=group_by)

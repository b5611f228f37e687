"""The hours in which a route notifies."""

from __future__ import annotations

from typing import NamedTuple


class Shift(NamedTuple):
    """The names of a route's time intervals, and how it groups. Without intervals it notifies at all times."""

    active: tuple[str, ...] = ()
    mute: tuple[str, ...] = ()
    group_by: tuple[str, ...] = ()
    """Routes that agree in this have the same groups."""

"""Incidents that no node can close."""

from __future__ import annotations

from typing import NamedTuple


class Stranded(NamedTuple):
    """The incidents at one kind of service of a receiver whose destination has left the configuration."""

    receiver: str
    kind: str
    group_keys: tuple[str, ...]
    """These are the groups of the first few."""
    count: int  # type: ignore[assignment]  # Nobody needs the method of a tuple that has this name.

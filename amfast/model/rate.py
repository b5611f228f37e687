"""A rate limit of a service."""

from typing import NamedTuple


class Rate(NamedTuple):
    """A service takes at most this many messages within any ``per_s`` seconds."""

    messages: int
    per_s: float

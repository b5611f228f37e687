"""A stretch of wall time, such as that of a mute."""

from typing import Final, NamedTuple

UNKNOWN_STOP_NS: Final = 1
"""A downtime begins at this time if the node does not know when its last process ended."""


class Span(NamedTuple):
    """A stretch of time that includes its beginning and not its end, which may lie in the future."""

    since_ns: int
    until_ns: int

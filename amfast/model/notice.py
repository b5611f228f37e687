"""A notice: a short text of amfast's own to a channel, which uses none of the team's templates."""

from collections.abc import Sequence
from typing import Final, NamedTuple

LINE_CHARS: Final = 500
"""A longer headline or line is cut, so that it leaves room for the others."""


class Notice(NamedTuple):
    """All its texts are plain, and may be foreign. Each kind sends them so that they stay text and mention nobody."""

    headline: str
    lines: Sequence[str] = ()
    """The most important come first. A message has as many as fit, and counts the others."""
    link: str = ""
    """An address in the web UI."""
    is_reply: bool = False
    """Whether it goes into the thread of the notification's group, where there is one."""

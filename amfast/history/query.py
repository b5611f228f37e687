"""The queries that the history answers."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Final

from amfast.matching.matcher import Matcher

KINDS: Final = ("fired", "ended", "notified", "failed", "silenced", "inhibited", "muted", "silence")
"""Every entry has one of these kinds."""
SHOWN: Final = 10
"""An entry shows this many alerts unless the query asks for more."""


@dataclass(frozen=True, slots=True)
class HistoryQuery:
    """Selects entries, the newest first. All conditions have to hold, and an empty one selects everything."""

    matchers: Sequence[Matcher] = ()
    """An entry has to concern an alert that fulfils these matchers."""
    takes_receiver: Callable[[str], bool] | None = None
    group_id: str = ""
    kinds: Sequence[str] = ()
    since_ns: int | None = None
    until_ns: int | None = None
    before: int | None = None
    """Only entries with a lower number than this are shown."""
    limit: int = 50
    alerts: int = SHOWN
    """Each entry shows at most this many of its alerts."""


class TooMuch(Exception):  # noqa: N818 - it stands for a response
    """Answering would take too long."""


class NoHistory(Exception):  # noqa: N818 - it stands for a response
    """The history cannot be queried, for the reason in the message."""

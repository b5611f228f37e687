"""What may be asked of the history."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Final

from amfast.matching.matcher import Matcher

KINDS: Final = ("fired", "ended", "notified", "failed", "silenced", "inhibited", "muted", "silence")
"""What an entry may tell of."""
SHOWN: Final = 10
"""Alerts that an entry shows unless more are asked for."""


@dataclass(frozen=True, slots=True)
class HistoryQuery:
    """Which entries to show, the newest first. All conditions hold; an empty one leaves nothing out."""

    matchers: Sequence[Matcher] = ()
    """Of alerts that an entry is about."""
    takes_receiver: Callable[[str], bool] | None = None
    group_id: str = ""
    kinds: Sequence[str] = ()
    since_ns: int | None = None
    until_ns: int | None = None
    before: int | None = None
    """The number of an entry that is not shown, nor any later one."""
    limit: int = 50
    alerts: int = SHOWN
    """How many of the alerts that it is about an entry shows."""


class TooMuch(Exception):  # noqa: N818 - an answer more than an error
    """Answering would take too long."""


class NoHistory(Exception):  # noqa: N818 - likewise
    """There is none to ask; the text says why."""

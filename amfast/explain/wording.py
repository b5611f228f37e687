"""What the sentences of an explanation have in common."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from amfast.explain.explanation import LastNotification
from amfast.model.timestamp import NS, Time, format_nano
from amfast.notify.missed import WAITED_FOR_PEERS, WAITED_FOR_TURN

ARRIVAL_NS: Final = 60 * NS
"""An alert may take this long to arrive. An incident that began this close to its start needs no mention."""
ON_TIME_NS: Final = 20 * NS
"""A notification that comes this long after it was due, as after a peer wait, needs no reason."""
LISTED_MAX: Final = 5
NO_NEWS: Final = "without send_resolved, the node still took the alert for notified"
ON_AND_OFF: Final = " on and off"
UNANSWERED: Final = "an attempt without an answer may have arrived"
_CUT: Final = " in a cut message, which may only have counted this alert"
_CHANGED: Final = " (this integration was changed or moved since, so that may have gone to another address)"
_ONLY_CHANGES: Final = " in a message that listed only what had changed"


def listed(names: Sequence[object]) -> str:
    """Join names as in "a, b and c"."""
    *others, last = map(str, names)
    return f"{', '.join(others)} and {last}" if others else last


def notified_at(last: LastNotification, what: str = "") -> str:
    """The words after "was notified"."""
    by = f" by {last.node}" if last.node else ""
    when = " before" if last.at_ns is None else f" at {moment(last.at_ns)}{by}"
    but = f" (not all of it worked: {last.warning})" if last.warning else ""
    but += _CHANGED if last.is_of_other_settings else ""
    if last.is_cut or last.has_only_changes:
        return f" of its group{when}{_CUT if last.is_cut else _ONLY_CHANGES}{but}"
    return f"{when}{what}{but}"


def denial_of(name: str | None) -> str:
    """That an integration, or without a name everybody, has not got an alert that is over."""
    return f"{'Nobody was' if name is None else f'{name} was not'} notified that it fired"


def doubt_of(name: str | None) -> str:
    """That this is not known."""
    return f"It is not known whether {name or 'anybody'} was notified that it fired"


def moment(time_ns: int) -> str:
    """A time to the second, in the form of the API."""
    return format_nano(Time(time_ns // NS * NS))


def is_only_a_wait(error: str) -> bool:
    """Whether the history's error for a lost alert says nothing against the service."""
    return error in (WAITED_FOR_TURN, WAITED_FOR_PEERS)


def failure_of(integration: str, error: str) -> str:
    """Say that an integration has not got an alert, with the history's error."""
    return f"{integration} {'never got it' if is_only_a_wait(error) else 'failed'} ({error})"

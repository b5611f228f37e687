"""What the sentences of an explanation have in common."""

from collections.abc import Iterable, Sequence
from typing import Final

from amfast.model.outcome_words import WAITED_FOR_PERMIT
from amfast.model.timestamp import NS, Time, format_nano
from amfast.read_side.explain.explanation import LastNotification

ARRIVAL_NS: Final = 60 * NS
"""An alert may take this long to arrive. An episode that began this close to its start needs no mention."""
ON_TIME_NS: Final = 20 * NS
"""A notification that comes this long after it was due, as after a peer wait, needs no reason."""
LISTED_MAX: Final = 5
NO_NEWS: Final = "without send_resolved, the node still took the alert for notified"
ON_AND_OFF: Final = " on and off"
UNANSWERED: Final = "an attempt without an answer may have arrived"
MOVED: Final = "this integration was added, moved or renamed since"
EARLIER_MISSING: Final = "Earlier notifications may be missing here"
LATER_MISSING: Final = "A later firing may be missing"
_DOUBTS: Final = (EARLIER_MISSING, LATER_MISSING)
_CUT: Final = " in a cut message, which may only have counted this alert"
_CHANGED: Final = " (this integration was changed or moved since, so that may have gone to another address)"
_ONLY_CHANGES: Final = " in a message that listed only what had changed"


def listed(names: Sequence[object]) -> str:
    """Join names as in "a, b and c"."""
    *leading, last = map(str, names)
    return f"{', '.join(leading)} and {last}" if leading else last


def doubts_last(sentences: Iterable[str]) -> list[str]:
    """Move the doubts about an alert's record to the end. This goes by the words, as peers send nothing else."""
    return sorted(sentences, key=lambda sentence: sentence.startswith(_DOUBTS))


def notified_at(last: LastNotification, subject: str = "") -> str:
    """The words after "was notified"."""
    by = f" by {last.node}" if last.node else ""
    when = " before" if last.at_ns is None else f" at {moment(last.at_ns)}{by}"
    but = f" (not all of it worked: {last.warning})" if last.warning else ""
    if last.is_of_other_settings:
        but += _CHANGED
    if last.is_cut or last.has_only_changes:
        message = _CUT if last.is_cut else _ONLY_CHANGES
        return f" of its group{when}{message}{but}"
    return f"{when}{subject}{but}"


def denial_of(name: str | None) -> str:
    """Say that an integration was not notified of an alert that is over. Without a name, say that nobody was."""
    denial = "Nobody was" if name is None else f"{name} was not"
    return f"{denial} notified that it fired"


def doubt_of(name: str | None) -> str:
    """Say that it is not known whether an integration, or without a name anybody, was notified."""
    return f"It is not known whether {name or 'anybody'} was notified that it fired"


def moment(time_ns: int) -> str:
    """A time to the second, in the form of the API."""
    return format_nano(Time(time_ns // NS * NS))


def is_only_a_wait(error: str) -> bool:
    """Whether the history's error for a lost alert says nothing against the service."""
    return error == WAITED_FOR_PERMIT


def failure_of(integration: str, error: str) -> str:
    """Say that an integration has not got an alert, with the history's error."""
    verb = "never got it" if is_only_a_wait(error) else "failed"
    return f"{integration} {verb} ({error})"

"""Keeps what a receiver got as a fallback apart from what it got by a route of its own.

Say that ``chat`` has a route, and is also the fallback of ``pager``. The history has both kinds of messages under the
receiver ``chat``. An explanation files the second kind under ``chat (fallback of pager)``, so that neither is taken for
the other.
"""

from typing import Any, Final

from amfast.model.entry_kinds import NOTIFICATIONS
from amfast.model.outcome_words import AS_FALLBACK, CUT

_FALLBACK_OF: Final = " (fallback of "


def as_fallback(receiver: str, owner: str) -> str:
    """The name under which an explanation files what ``receiver`` got in place of ``owner``."""
    return f"{receiver}{_FALLBACK_OF}{owner})"


def is_fallback(name: tuple[str, str]) -> bool:
    """Whether a receiver and its integration are named in the role of a fallback."""
    return _FALLBACK_OF in name[0]


def as_object(name: tuple[str, str]) -> str:
    """An integration within a sentence: ``chat/slack[0]``, or ``the fallback chat/slack[0]``."""
    receiver, role, _ = name[0].partition(_FALLBACK_OF)
    return f"the fallback {receiver}/{name[1]}" if role else f"{receiver}/{name[1]}"


def as_subject(name: tuple[str, str]) -> str:
    """An integration at the beginning of a sentence. The name of a receiver keeps its case."""
    words = as_object(name)
    return words[0].upper() + words[1:] if is_fallback(name) else words


def receiver_of(entry: Any) -> str:  # noqa: ANN401 - JSON
    """The receiver of a notification or a failed attempt, with its role; empty for other entries."""
    if entry["event"] not in NOTIFICATIONS:
        return ""
    receiver: str = entry["group"]["receiver"]["name"]
    reason = entry.get("reason", "").removesuffix(CUT)
    owner = entry.get("fallbackFor") or reason.partition(AS_FALLBACK)[2]
    return as_fallback(receiver, owner) if owner else receiver

"""The name under which the log has the notifications of a fallback, such as ``sms (fallback of pager)``."""

from typing import Final

_OF: Final = " (fallback of "


def logged_as_fallback(receiver: str, owner: str) -> str:
    """The name in the log of a receiver that is notified as the fallback of another."""
    return f"{receiver}{_OF}{owner})"


def notified_and_owner(logged_as: str) -> tuple[str, str]:
    """Split the receiver's name in a log entry into the receiver that was notified and the route's own receiver.

    The two differ only for a fallback: ``sms (fallback of pager)`` gives ``sms`` and ``pager``.
    """
    if _OF not in logged_as:
        return logged_as, logged_as
    receiver, _, owner = logged_as.partition(_OF)
    return (receiver, owner[:-1]) if owner.endswith(")") else (logged_as, logged_as)

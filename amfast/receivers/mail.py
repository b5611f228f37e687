"""What a mail is to whoever sends it."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from typing import NamedTuple


class Login(NamedTuple):
    """Who we are to a mail server. The secrets are asked for when it wants them, and may raise NotifyError."""

    user: str
    identity: str
    password: Callable[[], str]
    secret: Callable[[], str]


class Mail(NamedTuple):
    """A mail that is to be sent."""

    sender: str
    recipients: Sequence[str]
    letter: Callable[[int], Awaitable[bytes]]
    """Writes it, in lines of ASCII and so many bytes; 0 if the server does not say how many it takes."""
    login: Login | None
    """Who we are to the server, if it is to know."""

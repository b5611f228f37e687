"""Resolves host names so that a name server that hangs on one name delays no other.

Event loops have few threads for lookups, and uvloop resolves only two names at a time. Two hanging lookups would block
all others, even those of ``/etc/hosts``. Here each name has its own thread, and concurrent callers share its result.
"""

from __future__ import annotations

import asyncio
import errno
import socket
from functools import lru_cache
from threading import Thread
from typing import Any, Final, TypeAlias

from amfast.runtime.host_names import ascii_if_international

_NAMES_MAX: Final = 200
"""At most this many lookups run at a time, because templates can produce any number of names."""

Found: TypeAlias = list[tuple[Any, ...]]
"""A result has the form that :func:`socket.getaddrinfo` returns, with port 0."""
_Question: TypeAlias = tuple[asyncio.AbstractEventLoop, str]
_Refusal: TypeAlias = tuple[int, str]
"""A failure is kept as number and text, because the exception would form a cycle with the waiting tasks."""

_under_way: Final[dict[_Question, asyncio.Future[Found | _Refusal]]] = {}


async def look_up(host: str) -> Found:
    """Return all addresses of a host. There is no timeout, but the caller may be cancelled.

    Raises OSError, and ValueError for an invalid name.
    """
    host = ascii_if_international(host)
    # The zone of an address names an interface, whose number may change.
    parse = _as_address if "%" in host else _as_known_address
    if addresses := parse(host):
        return list(addresses)
    loop = asyncio.get_running_loop()
    question = loop, host
    if question not in _under_way:
        if len(_under_way) >= _NAMES_MAX:
            raise socket.gaierror(socket.EAI_AGAIN, "too many names are being looked up")
        answer = loop.create_future()
        try:
            Thread(target=_answer, args=question, daemon=True).start()
        except RuntimeError:
            raise OSError(errno.EAGAIN, "there is no thread to spare") from None
        _under_way[question] = answer
    outcome = await asyncio.shield(_under_way[question])
    if isinstance(outcome, tuple):
        raise socket.gaierror(*outcome)
    return outcome


def _ask(host: str, flags: int = 0) -> Found:
    return list(socket.getaddrinfo(host, 0, type=socket.SOCK_STREAM, flags=flags))


def _as_address(host: str) -> Found:
    """Parse a host that is an address. The result is empty for a name."""
    try:
        return _ask(host, socket.AI_NUMERICHOST)
    except socket.gaierror:
        return []


_as_known_address: Final = lru_cache(_NAMES_MAX)(_as_address)


def _answer(*question: *_Question) -> None:
    loop, host = question
    outcome: Found | _Refusal
    try:
        outcome = _ask(host)
    except Exception as error:  # noqa: BLE001 - the waiting tasks get any error
        number = getattr(error, "errno", None) or socket.EAI_FAIL
        outcome = number, getattr(error, "strerror", None) or "the host was not found"
    try:
        loop.call_soon_threadsafe(_wake_waiters, question, outcome)
    except RuntimeError:  # The loop was closed meanwhile.
        del _under_way[question]


def _wake_waiters(question: _Question, outcome: Found | _Refusal) -> None:
    _under_way.pop(question).set_result(outcome)

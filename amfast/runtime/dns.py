"""Addresses of host names, found so that a name server which does not answer for one delays no other.

Event loops have few threads for such questions, and uvloop looks up two names at a time. As many that nobody answers
for would hold up all others, also those that this machine knows by itself. Here each name has a thread of its own, and
whoever asks for it meanwhile waits for the same answer.
"""

from __future__ import annotations

import asyncio
import errno
import socket
from contextlib import suppress
from threading import Thread
from typing import Any, Final, TypeAlias

_NAMES_MAX: Final = 200
"""Under way at a time: templates can make any number of them."""

Found: TypeAlias = list[tuple[Any, ...]]
"""As from :func:`socket.getaddrinfo`, with port 0."""
_Question: TypeAlias = tuple[asyncio.AbstractEventLoop, str]
_Refusal: TypeAlias = tuple[int, str]
"""An error's number and text: the error itself would hold, and be held by, whoever waited."""

_under_way: Final[dict[_Question, asyncio.Future[Found | _Refusal]]] = {}


async def look_up(host: str) -> Found:
    """All addresses of a host, whenever that is known: who does not want to wait gives up.

    Raises OSError, and ValueError for a name that is none.
    """
    with suppress(socket.gaierror):
        return _ask(host, socket.AI_NUMERICHOST)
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
    found = await asyncio.shield(_under_way[question])
    if isinstance(found, tuple):
        raise socket.gaierror(*found)
    return found


def _ask(host: str, flags: int = 0) -> Found:
    return list(socket.getaddrinfo(host, 0, type=socket.SOCK_STREAM, flags=flags))


def _answer(*question: *_Question) -> None:
    loop, host = question
    found: Found | _Refusal
    try:
        found = _ask(host)
    except Exception as error:  # noqa: BLE001 - whatever it is, who waits is to hear of it
        number = getattr(error, "errno", None) or socket.EAI_FAIL
        found = number, getattr(error, "strerror", None) or "the host was not found"
    try:
        loop.call_soon_threadsafe(_tell, question, found)
    except RuntimeError:  # the loop was closed meanwhile
        del _under_way[question]


def _tell(question: _Question, found: Found | _Refusal) -> None:
    _under_way.pop(question).set_result(found)

"""Resolves host names so that a name server that hangs on one name delays no other.

Event loops have few threads for lookups, and uvloop resolves only two names at a time. Two hanging lookups would block
all others, even those of ``/etc/hosts``. Here each name has its own thread, and concurrent callers share its result.
"""

import asyncio
import errno
import socket
from collections.abc import Callable
from contextlib import suppress
from functools import lru_cache
from pathlib import Path
from threading import Thread
from typing import Any, Final

from amfast.runtime.host_names import ascii_if_international

_NAMES_MAX: Final = 200
"""At most this many lookups run at a time, because templates can produce any number of names."""
_ONE_FAMILY_S: Final = 6.0
"""After this time IPv4 and IPv6 are also asked for alone, as some name servers ignore the question for one of them.

The system would take 15 s to give that one up. By now it has asked a second name server, which it does after 5 s.
"""
_SLOW_S: Final = 1.0
_SLOW_KEPT_S: Final = 30.0
"""An answer that was slow is kept this long. Its callers may have given up, and their retries would do so again."""
_HOSTS: Final = Path("/etc/hosts")
_RESOLVER: Final = Path("/etc/resolv.conf")

type Found = list[tuple[Any, ...]]
"""A result has the form that :func:`socket.getaddrinfo` returns, with port 0."""
type _Question = tuple[asyncio.AbstractEventLoop, str]
type _Refusal = tuple[int, str]
"""A failure is kept as number and text, because the exception would form a cycle with the waiting tasks."""

_under_way: Final[dict[_Question, asyncio.Future[Found | _Refusal]]] = {}
_slow_answers: Final[dict[_Question, tuple[float, Found]]] = {}
"""Each has the time of its event loop until which it is kept."""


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
    if (slow := _slow_answers.get(question)) is not None and loop.time() < slow[0]:
        return slow[1]
    if question not in _under_way:
        if len(_under_way) >= _NAMES_MAX:
            raise socket.gaierror(socket.EAI_AGAIN, "too many names are being looked up")
        answer = loop.create_future()
        try:
            Thread(target=_answer, args=(question, loop.time()), daemon=True).start()
        except RuntimeError:
            raise OSError(errno.EAGAIN, "there is no thread to spare") from None
        _under_way[question] = answer
        timer = loop.call_later(_ONE_FAMILY_S, _ask_each_family, question, answer)
        answer.add_done_callback(lambda _answer: timer.cancel())
    outcome = await asyncio.shield(_under_way[question])
    if isinstance(outcome, tuple):
        raise socket.gaierror(*outcome)
    return outcome


def _ask(host: str, flags: int = 0, family: int = socket.AF_UNSPEC) -> Found:
    return list(socket.getaddrinfo(host, 0, family=family, type=socket.SOCK_STREAM, flags=flags))


def _as_address(host: str) -> Found:
    """Parse a host that is an address. The result is empty for a name."""
    try:
        return _ask(host, socket.AI_NUMERICHOST)
    except socket.gaierror:
        return []


_as_known_address: Final = lru_cache(_NAMES_MAX)(_as_address)


def _listed_addresses(host: str) -> Found:
    """Return the addresses that ``/etc/hosts`` has for a name, with or without a final dot."""
    name = host.removesuffix(".").lower()
    try:
        lines = _HOSTS.read_text(errors="replace").splitlines()
    except OSError:
        return []
    rows = [line.partition("#")[0].split() for line in lines if name in line.lower()]
    return [info for row in rows if name in map(str.lower, row[1:]) for info in _as_address(row[0])]


def _ask_with_all_domains(host: str, is_early: Callable[[], bool]) -> Found:
    """The system ends its search at a domain that the name server refuses. Go tries the further domains too."""
    try:
        return _ask(host)
    except socket.gaierror:
        for domain in () if host.endswith(".") else _search_domains():
            # A server that is silent would only make every further question slow as well.
            if is_early():
                with suppress(socket.gaierror, UnicodeError):
                    return _ask(f"{host}.{domain.strip('.')}.")
        raise


def _search_domains() -> list[str]:
    try:
        rows = [line.split() for line in _RESOLVER.read_text(errors="replace").splitlines()]
    except OSError:
        return []
    return next((row[1:] for row in reversed(rows) if row[:1] == ["search"]), [])


def _ask_as_go_does(host: str, is_early: Callable[[], bool]) -> Found:
    """Ask the system, which overlooks ``/etc/hosts`` for a name with a final dot, and may read only one line of it."""
    listed = _listed_addresses(host)
    if listed and host.endswith("."):
        return listed
    infos = _ask_with_all_domains(host, is_early)
    others = [info for info in listed if info not in infos]
    # If the answer has nothing of the file, the system is set to ask DNS first.
    return infos + others if len(others) < len(listed) else infos


def _answer(question: _Question, began_s: float) -> None:
    loop, host = question
    outcome: Found | _Refusal
    try:
        outcome = _ask_as_go_does(host, lambda: loop.time() < began_s + _SLOW_S)
    except Exception as error:  # noqa: BLE001 - the waiting tasks get any error
        number = getattr(error, "errno", None) or socket.EAI_FAIL
        outcome = number, getattr(error, "strerror", None) or "the host was not found"
    try:
        loop.call_soon_threadsafe(_end_lookup, question, began_s, outcome)
    except RuntimeError:  # The loop was closed meanwhile.
        del _under_way[question]


def _end_lookup(question: _Question, began_s: float, outcome: Found | _Refusal) -> None:
    now_s = question[0].time()
    if isinstance(outcome, list) and now_s > began_s + _SLOW_S:
        if len(_slow_answers) >= _NAMES_MAX:
            del _slow_answers[next(iter(_slow_answers))]
        _slow_answers[question] = now_s + _SLOW_KEPT_S, outcome
    _wake_waiters(_under_way.pop(question), outcome)


def _ask_each_family(question: _Question, answer: asyncio.Future[Found | _Refusal]) -> None:
    """Let the first family that has addresses answer, until the whole lookup has ended."""
    loop, host = question

    def ask(family: int) -> None:
        with suppress(OSError, ValueError, RuntimeError):  # The whole lookup reports what is wrong.
            loop.call_soon_threadsafe(_wake_waiters, answer, _ask(host, family=family))

    for family in (socket.AF_INET, socket.AF_INET6):
        with suppress(RuntimeError):
            Thread(target=ask, args=(family,), daemon=True).start()


def _wake_waiters(answer: asyncio.Future[Found | _Refusal], outcome: Found | _Refusal) -> None:
    if not answer.done():
        answer.set_result(outcome)

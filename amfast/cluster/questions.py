"""The typed form in which members ask each other. A kind of request is declared once, as a :class:`Question`.

UPTIME = Question("uptime", 3.0, NOTHING, as_json(float))
questions.serve(UPTIME, tell_uptime)
for name, answer in (await questions.ask_all(UPTIME, None)).items():
if isinstance(answer, Unanswered): ...
"""

from __future__ import annotations

import asyncio
import json
import struct
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from functools import partial
from typing import Any, Final, Generic, NamedTuple, TypeVar

from amfast.cluster.requests import RefusedError, RequestError, Requests, understands_requests
from amfast.cluster.roster import LiveMember, Roster
from amfast.model.members import NONSENSE, NOT_UNDERSTOOD

T = TypeVar("T")
Asked = TypeVar("Asked")
Answered = TypeVar("Answered")

OTHER_PROGRAM: Final = "it is Alertmanager or an older amfast"
_PRIVATE: Final = (
    "its web server asks for passwords or certificates, and gossip has no TLS that verifies clients, "
    "so it reports only with --cluster.tls-config"
)
_UNREADABLE: Final = (*NONSENSE, struct.error)


@dataclass(frozen=True)
class Form(Generic[T]):
    """How a value travels. ``read`` gets foreign bytes, and may raise whatever reading another shape raises."""

    write: Callable[[T], bytes]
    read: Callable[[bytes], T]


NOTHING: Final[Form[None]] = Form(lambda _: b"", lambda _: None)
BYTES: Final[Form[bytes]] = Form(bytes, bytes)


def as_json(read: Callable[[Any], T], plain: Callable[[T], object] = lambda value: value) -> Form[T]:
    """The form of a value that travels as JSON."""
    return Form(lambda value: json.dumps(plain(value)).encode(), lambda data: read(json.loads(data)))


@dataclass(frozen=True)
class Question(Generic[Asked, Answered]):
    """A kind of request. Its name and its forms are part of the protocol (docs/gossip.md)."""

    kind: str
    timeout_s: float
    request: Form[Asked]
    answer: Form[Answered]
    is_private: bool = False
    """Whether the answer has what a web server with passwords withholds, and anybody at the gossip port could read."""


class Unanswered(NamedTuple):
    """Why a member has given no answer."""

    reason: str
    is_silent: bool = False
    """Whether it could not be reached in time. Otherwise it cannot or may not answer."""


class Questions:
    """Asks the other members, and answers them. ``must_withhold`` says whether private answers are refused now."""

    def __init__(
        self, requests: Requests, roster: Roster, must_withhold: Callable[[], bool] = lambda: False
    ) -> None:
        self._requests = requests
        self._roster = roster
        self.must_withhold = must_withhold

    def serve(
        self, question: Question[Asked, Answered], answer: Callable[[Asked], Awaitable[Answered]]
    ) -> None:
        """Answer a question from now on. ``answer`` raises RequestError to refuse."""
        self._requests.handle(question.kind, partial(self._answer, question, answer))

    async def ask(
        self, question: Question[Asked, Answered], name: str, request: Asked
    ) -> Answered | Unanswered:
        """Ask the member with a name."""
        member = self._roster.get(name)
        if member is not None and not understands_requests(member):
            return Unanswered(OTHER_PROGRAM)
        try:
            data = await self._requests.ask(
                name, question.kind, question.request.write(request), question.timeout_s
            )
        except RequestError as error:
            return Unanswered(str(error), is_silent=not isinstance(error, RefusedError))
        try:
            return question.answer.read(data)
        except _UNREADABLE:
            return Unanswered(NOT_UNDERSTOOD)

    async def ask_all(
        self, question: Question[Asked, Answered], request: Asked
    ) -> dict[str, Answered | Unanswered]:
        """Ask all other live members side by side. The answers are filed by their names."""

        async def ask(name: str) -> tuple[str, Answered | Unanswered]:
            answer = await self.ask(question, name, request)
            return name, answer

        return dict(await asyncio.gather(*(ask(member.name) for member in self._roster.others())))

    async def _answer(
        self,
        question: Question[Asked, Answered],
        answer: Callable[[Asked], Awaitable[Answered]],
        _asker: LiveMember,
        data: bytes,
    ) -> bytes:
        if question.is_private and self.must_withhold():
            raise RequestError(_PRIVATE)
        try:
            request = question.request.read(data)
        except _UNREADABLE:
            raise RequestError("it cannot read the request") from None
        return question.answer.write(await answer(request))

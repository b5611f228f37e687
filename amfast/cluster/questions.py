"""The typed form in which members ask each other. A kind of request is declared once, as a :class:`Question`.

For example::

    class Uptime(Struct):
        seconds: Natural

    UPTIME = Question("ask.uptime", 3.0, Nothing, Uptime, Topic.HEALTH_CHECK)
    questions.serve(UPTIME, tell_uptime)
    for name, answer in (await questions.ask_all(UPTIME, Nothing())).items():
        if isinstance(answer, Unanswered): ...

Both values travel as ``model/wire.py`` writes them. A member that cannot read a request, or whose answer is not of the
declared type, counts as not asked.
"""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from enum import Enum, StrEnum, auto
from functools import partial
from typing import Final, NamedTuple

from amfast.cluster.requests import BODY_BYTES_MAX, RefusedError, RequestError, Requests, understands_requests
from amfast.cluster.roster import LiveMember, Roster
from amfast.model.members import NONSENSE, NOT_UNDERSTOOD
from amfast.model.wire import pack, unpack

OTHER_PROGRAM: Final = "it is Alertmanager"


class Topic(Enum):
    """What an answer gives away. ``daemon/member_rights.py`` decides who may ask about which."""

    ALERTS = auto()
    RECORDS = auto()
    """The history, explanations, and the attempts to notify."""
    HEARTBEATS = auto()
    HEALTH_CHECK = auto()
    """The state of the node, and digests of its settings."""
    EPISODES = auto()
    CLOCK = auto()
    SILENCES = auto()


class Refusal(StrEnum):
    """Why a member may not ask. The one who asks shows these texts and knows them, so they are part of the protocol."""

    EXPOSED = (
        "its web server has a sign-in or access rules, and gossip has no TLS that verifies clients, "
        "so it reports only with --cluster.tls-config that has client_auth_type: RequireAndVerifyClientCert"
    )
    SWITCHED_OFF = "it runs with --no-cluster.answer-peers"
    STRANGER = "its configuration differs, so it takes this node for one of another installation"


@dataclass(frozen=True)
class Question[Asked, Answered]:
    """A kind of request. Its name and the names of its fields are part of the protocol (docs/development/gossip.md)."""

    kind: str
    timeout_s: float
    request: type[Asked]
    answer: type[Answered]
    topic: Topic
    answer_bytes_max: int = BODY_BYTES_MAX
    check: Callable[[Answered], None] | None = None
    """Raises one of ``NONSENSE`` for what is wrong with an answer beyond its type."""


class Unanswered(NamedTuple):
    """Why a member has given no answer."""

    reason: str
    is_silent: bool = False
    """Whether it could not be reached in time. Otherwise it cannot or may not answer."""

    @property
    def is_withheld(self) -> bool:
        """Whether the member has an answer, which this node may not get."""
        return self.reason in tuple(Refusal)


class Questions:
    """Asks the other members, and answers them."""

    def __init__(self, requests: Requests, roster: Roster) -> None:
        self._requests = requests
        self._roster = roster
        self.refusal: Callable[[Topic, LiveMember], str] = lambda _topic, _member: "it is starting"
        """Says why a member gets no answer, or gives an empty text. It is set once the node has a configuration."""

    def serve[Asked, Answered](
        self, question: Question[Asked, Answered], answer: Callable[[Asked], Awaitable[Answered]]
    ) -> None:
        """Answer a question from now on. ``answer`` raises RequestError to refuse."""
        self._requests.handle(question.kind, partial(self._answer, question, answer))

    async def ask[Asked, Answered](
        self, question: Question[Asked, Answered], name: str, request: Asked
    ) -> Answered | Unanswered:
        """Ask the member with a name."""
        member = self._roster.get(name)
        if member is not None and not understands_requests(member):
            return Unanswered(OTHER_PROGRAM)
        try:
            data = await self._requests.ask(name, question.kind, pack(request), question.timeout_s)
        except RequestError as error:
            return Unanswered(str(error), is_silent=not isinstance(error, RefusedError))
        if len(data) > question.answer_bytes_max:
            return Unanswered(NOT_UNDERSTOOD)
        try:
            answer = unpack(data, question.answer)
            if question.check is not None:
                question.check(answer)
        except NONSENSE:
            return Unanswered(NOT_UNDERSTOOD)
        return answer

    async def ask_all[Asked, Answered](
        self, question: Question[Asked, Answered], request: Asked
    ) -> dict[str, Answered | Unanswered]:
        """Ask all other live members side by side. The answers are filed by their names."""

        async def ask(name: str) -> tuple[str, Answered | Unanswered]:
            answer = await self.ask(question, name, request)
            return name, answer

        return dict(await asyncio.gather(*(ask(member.name) for member in self._roster.others())))

    async def _answer[Asked, Answered](
        self,
        question: Question[Asked, Answered],
        answer: Callable[[Asked], Awaitable[Answered]],
        asker: LiveMember,
        data: bytes,
    ) -> bytes:
        if refusal := self.refusal(question.topic, asker):
            raise RequestError(refusal)
        try:
            request = unpack(data, question.request)
        except NONSENSE:
            raise RequestError("it cannot read the request") from None
        return pack(await answer(request))

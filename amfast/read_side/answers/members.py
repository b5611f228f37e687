"""Connects answers for the whole cluster with its members: who they are, asking them, and answering them."""

import asyncio
from collections.abc import Awaitable, Callable, Mapping
from functools import partial
from typing import Final

from amfast.cluster.address import format_address
from amfast.cluster.peer import Peer
from amfast.cluster.questions import OTHER_PROGRAM, Question, Refusal, Topic, Unanswered
from amfast.cluster.requests import RequestError, understands_requests
from amfast.cluster.roster import LiveMember
from amfast.events import NodeChanged, Recording
from amfast.history.query import NoHistory, TooMuch
from amfast.model.duplication import DuplicateCause
from amfast.model.members import NONSENSE, Unasked, shown_name
from amfast.model.timestamp import NS, Time, format_nano
from amfast.runtime.clock import Clock, wall_ns
from amfast.sharing.policy import in_force_at

TIMEOUT_S: Final = 5.0
"""An answer waits this long for a member. One that has died counts as a member for some seconds more."""
UNSIGNED_MAX: Final = 100
_NOTICED_NS: Final = 60 * NS
"""A member that has gone may have written an entry of the log up to this long after this node last saw it."""
_UNSTEADY_US: Final = 180_000_000
"""For this long after a member has come or gone, that explains a duplicate."""
_PRIVATE: Final = (
    "has a sign-in or access rules, and gossip has no TLS that verifies clients (--cluster.tls-config)"
)
_OTHER_PROGRAM: Final = f"{OTHER_PROGRAM}, of which only notifications are known"


def private[Asked, Answered](
    kind: str, request: type[Asked], answer: type[Answered], check: Callable[[Answered], None] | None = None
) -> Question[Asked, Answered]:
    """Declare a question whose answer goes into a response of the API, and so needs the same protection."""
    return Question(kind, TIMEOUT_S, request, answer, Topic.RECORDS, check=check)


class ClusterMembers:
    """See :class:`amfast.model.members.Members`. A node that must not trust the gossip asks nothing over it."""

    def __init__(self, peer: Peer, clock: Clock, recording: Recording) -> None:
        self._peer = peer
        self._clock = clock
        self._recording = recording
        self._live: dict[str, str] = {}
        """This has the shown name of each other live member by its name in the cluster."""
        self._since_ns = clock.now_ns()
        self._unsigned: dict[str, int | None] = {}
        """These members do not name themselves in the log. Each that has gone has the time of that."""
        self._unsteady_until_us = 0
        peer.roster.watch(self._on_change)

    @property
    def name(self) -> str:
        return shown_name(self._peer.name, self._peer.address)

    @property
    def is_alone(self) -> bool:
        """Whether no other member is live."""
        return not self._live

    def others(self) -> tuple[list[str], list[Unasked]]:
        askable, unasked = [], []
        for node, member in self._by_shown_name().items():
            if not understands_requests(member):
                unasked.append(Unasked(node, _OTHER_PROGRAM))
            elif self._peer.questions.refusal(Topic.RECORDS, member) == Refusal.EXPOSED:
                unasked.append(Unasked(node, f"the web server of the asking node {_PRIVATE}"))
            else:
                askable.append(node)
        listed_nodes = {self.name, *self._live.values()}
        for gone in self._peer.absent():
            if (node := shown_name(gone.name, gone.address)) not in listed_nodes:
                listed_nodes.add(node)
                since_ns = wall_ns(self._clock, gone.since_us)
                if gone.has_left:
                    how = "left at"
                elif gone.name:
                    how = "has been lost since"
                else:
                    how = "has not answered since"
                reason = f"it {how} {format_nano(Time(since_ns // NS * NS))}"
                unasked.append(Unasked(node, reason, gone.is_missing, gone.has_left and not gone.is_missing))
        return askable, unasked

    async def ask(self, kind: str, requests: Mapping[str, bytes]) -> dict[str, bytes | Unasked]:
        answers, unasked = await self.ask_each(private(kind, bytes, bytes), requests)
        return {**answers, **{member.node: member for member in unasked}}

    async def ask_each[Asked, Answered](
        self, question: Question[Asked, Answered], requests: Mapping[str, Asked]
    ) -> tuple[dict[str, Answered], list[Unasked]]:
        """Send each node its request, side by side. Returns the answers, and the nodes that have given none."""
        members = self._by_shown_name()
        answers: dict[str, Answered] = {}
        unasked = [
            Unasked(node, "it has just been lost", is_lost=True) for node in requests if node not in members
        ]

        async def ask(node: str) -> None:
            answer = await self._peer.questions.ask(question, members[node].name, requests[node])
            if isinstance(answer, Unanswered):
                unasked.append(Unasked(node, answer.reason))
            else:
                answers[node] = answer

        await asyncio.gather(*(ask(node) for node in requests if node in members))
        return {node: answers[node] for node in requests if node in answers}, unasked

    def serve[Asked, Answered](
        self, question: Question[Asked, Answered], answer: Callable[[Asked], Awaitable[Answered]]
    ) -> None:
        """Answer a question of the other members."""
        self._peer.questions.serve(question, partial(self._answer, answer))

    async def _answer[Asked, Answered](
        self, answer: Callable[[Asked], Awaitable[Answered]], request: Asked
    ) -> Answered:
        try:
            return await answer(request)
        except NoHistory as error:
            raise RequestError(str(error)) from None
        except TooMuch:
            raise RequestError("this takes it too long to look for") from None
        except NONSENSE:
            raise RequestError("it cannot read the request") from None

    def unsigned_writer(self, at_ns: int) -> str:
        """Return the only member that can have written a log entry without a name at a time; else an empty text."""
        possible = [
            node
            for node, gone_ns in self._unsigned.items()
            if gone_ns is None or at_ns < gone_ns + _NOTICED_NS
        ]
        is_certain = len(possible) == 1 and at_ns >= self._since_ns
        return possible[0] if is_certain else ""

    def cause_of_duplicates(self) -> DuplicateCause | None:
        """Return what is wrong with the members that may have two of them send one notification."""
        if self._clock.monotonic_us() < self._unsteady_until_us:
            return DuplicateCause.MEMBERS
        roster = self._peer.roster
        announced = (roster.fields, *(member.fields for member in roster.others()))
        in_force = set(filter(None, map(in_force_at, announced)))
        return DuplicateCause.CONFIGURATIONS if len(in_force) > 1 else None

    def _by_shown_name(self) -> dict[str, LiveMember]:
        """Return the other members. One that had this node's address, or another's, before a restart is left out."""
        members = {_shown(member): member for member in self._peer.roster.others()}
        members.pop(self.name, None)
        return members

    def _on_change(self, name: str) -> None:
        member = self._peer.roster.get(name)
        before = self._live.pop(name, None)
        if (before is None) != (member is None) and self._peer.is_settled:
            self._unsteady_until_us = self._clock.monotonic_us() + _UNSTEADY_US
        if before in self._unsigned and before not in self._live.values():
            self._unsigned[before] = self._clock.now_ns()
        if member is None:
            if before is not None and before not in (self.name, *self._live.values()):
                self._keep(NodeChanged("lost", {"member": before}))
            return
        node = self._live[name] = _shown(member)
        if not member.fields:
            self._unsigned[node] = None
            if len(self._unsigned) > UNSIGNED_MAX:
                del self._unsigned[next(iter(self._unsigned))]
        # A node that starts meets members that were there all the time.
        if before is None and self._peer.is_settled:
            self._keep(NodeChanged("joined", {"member": node}))

    def _keep(self, event: NodeChanged) -> None:
        if self._recording.to_history is not None:
            self._recording.to_history(event)


def _shown(member: LiveMember) -> str:
    return shown_name(member.name, format_address(member.ip, member.port))

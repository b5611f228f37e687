"""Compares the clocks of the members, for the health check and the log."""

import asyncio
import logging
from typing import Final, NamedTuple

from msgspec import Struct

from amfast.cluster.peer import Peer
from amfast.cluster.questions import Question, Topic, Unanswered
from amfast.cluster.roster import STARTED
from amfast.model.duration import format_duration
from amfast.model.health_check import CLOCKS_APART_MAX_S, Finding
from amfast.model.timestamp import NS
from amfast.model.wire import Int64, Nothing
from amfast.runtime.clock import Clock
from amfast.runtime.rounds import Signal

_STARTING_S: Final = 30.0
"""A member that has just joined answers nothing until it has started."""


class _WallTime(Struct, frozen=True):
    now_ns: Int64


_TIME: Final = Question("ask.clock", 3.0, Nothing, _WallTime, Topic.CLOCK)


class _Lead(NamedTuple):
    """How far a clock is ahead of this node's. It was read at some time between the question and the answer."""

    at_least_ns: int
    at_most_ns: int


class MemberClocks:
    """Finds clocks that are further apart than the guarantees allow. Which of two is wrong, no node can know."""

    def __init__(self, peer: Peer, clock: Clock, log: logging.Logger) -> None:
        self._peer = peer
        self._clock = clock
        self._log = log
        self._logged: set[str] = set()
        self._is_in_doubt = asyncio.Event()

    def serve(self, clock_was_set: Signal) -> None:
        """Begin to answer the members, and to note the reasons for a comparison."""
        self._peer.questions.serve(_TIME, self._tell_time)
        clock_was_set.listen(self._is_in_doubt.set)
        self._peer.roster.watch(self._check_start)
        for member in self._peer.roster.others():
            self._check_start(member.name)

    async def watch(self) -> None:
        """Compare the clocks when there is a reason, so that the log has them even without a health check."""
        while True:
            await self._is_in_doubt.wait()
            await self._clock.sleep(_STARTING_S)
            self._is_in_doubt.clear()
            await self.compare()

    async def compare(self) -> list[Finding]:
        """Return a finding for each clock that is too far ahead of the slowest, and log the new ones."""
        names = [member.name for member in self._peer.roster.others()]
        answers = await asyncio.gather(*map(self._lead_of, names))
        leads = {self._peer.name: _Lead(0, 0)}
        leads |= {name: lead for name, lead in zip(names, answers, strict=True) if lead is not None}
        slowest = min(leads, key=lambda name: leads[name].at_most_ns)
        findings = {}
        for name, lead in leads.items():
            apart_s = round((lead.at_least_ns - leads[slowest].at_most_ns) / NS)
            if apart_s <= CLOCKS_APART_MAX_S:
                continue
            apart = format_duration(apart_s * NS)
            text = (
                f"the clock of {name} is {apart} ahead of that of {slowest}, so firing alerts can be notified "
                "as resolved, or resolutions late; synchronize the clocks"
            )
            findings[name] = Finding("clock", (name, slowest), text)
            if name not in self._logged:
                attrs = {"ahead": name, "behind": slowest, "by": apart}
                self._log.warning("The clocks of two members differ", extra={"attrs": attrs})
        self._logged = set(findings)
        return list(findings.values())

    def _check_start(self, name: str) -> None:
        """A member that says it has started just now has the time of this node, and need not be asked."""
        member = self._peer.roster.get(name)
        started_ms = "" if member is None else member.fields.get(STARTED, "")
        now_s = self._clock.now_ns() // NS
        if started_ms.isdecimal() and abs(int(started_ms) // 1000 - now_s) > CLOCKS_APART_MAX_S:
            self._is_in_doubt.set()

    async def _tell_time(self, _request: Nothing) -> _WallTime:
        return _WallTime(self._clock.now_ns())

    async def _lead_of(self, name: str) -> _Lead | None:
        asked_us = self._clock.monotonic_us()
        answer = await self._peer.questions.ask(_TIME, name, Nothing())
        if isinstance(answer, Unanswered):
            return None
        lead_ns = answer.now_ns - self._clock.now_ns()
        return _Lead(lead_ns, lead_ns + (self._clock.monotonic_us() - asked_us) * 1000)

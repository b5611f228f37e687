"""Shares summaries among the many browsers with the web UI. No answer lacks a change from before its request."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Final

from msgspec import Struct, field

from amfast._ext.listing.alert_states import Passing
from amfast.memory.budget import MemoryBudget, answer_bytes
from amfast.runtime.clock import Clock

SUMMARIES_KEPT: Final = 32
SUMMARY_KEPT_US: Final = 10_000_000
"""Without a change, a summary is reused for this long. Annotations and time intervals do not count as changes."""
REST_FACTOR: Final = 2
"""After a round of live requests the node rests so many times as long as it has worked, within the next two bounds."""
REST_MIN_US: Final = 50_000
REST_MAX_US: Final = 1_000_000

Summarize = Callable[[Passing | None, object], Awaitable[bytes]]
"""Computes an answer, given which alerts have passed its filter before, and the state of alerts and silences."""


class _Summary(Struct):
    """The answer to one query. One client's request computes it, and the others wait for it."""

    lock: asyncio.Lock = field(default_factory=asyncio.Lock)
    poll: int = 0
    """The number of the last poll of the state before the answer was begun."""
    state: object = None
    at_us: int = 0
    answer: bytes = b""
    passing: Passing = field(default_factory=Passing)


class SummaryCache:
    """Keeps the latest answer to each query. ``read_state`` returns a value that changes when a summary may change.

    Live requests are answered in rounds. All that have come since the last round share one poll of the state, and one
    answer for each query. So the work in a storm does not grow with the number of browsers.
    """

    def __init__(self, read_state: Callable[[], object], clock: Clock, budget: MemoryBudget) -> None:
        self._budget = budget
        self._read_state = read_state
        self._clock = clock
        self._summaries: dict[str, _Summary] = {}
        """The most recently requested one is last."""
        self._computing = asyncio.Lock()
        """One summary is computed at a time, because each takes memory in proportion to all alerts."""
        self._polls = 0
        self._state: object = None
        self._next_round: asyncio.Event | None = None
        self._round_began_us = clock.monotonic_us() - REST_MIN_US
        self._round_work_us = 0

    async def answer(self, query: str | None, summarize: Summarize, *, is_live: bool) -> bytes:
        """Return the answer to a query. Without a query, it is not shared."""
        if query is None:
            async with self._computing:
                return await summarize(None, None)
        needed_poll = self._polls + 1
        if is_live:
            await self._join_round()
        summary = self._summary_for(query)
        async with summary.lock:
            if self._polls < needed_poll:
                self._poll()
            is_recent = self._clock.monotonic_us() - summary.at_us < SUMMARY_KEPT_US
            if summary.poll < needed_poll and not (is_recent and summary.state == self._state):
                await self._compute(summary, summarize, is_live=is_live)
            return summary.answer

    def _summary_for(self, query: str) -> _Summary:
        summary = self._summaries.pop(query) if query in self._summaries else _Summary()
        self._summaries[query] = summary
        if len(self._summaries) > SUMMARIES_KEPT:
            del self._summaries[next(iter(self._summaries))]
        return summary

    def _poll(self) -> None:
        self._state = self._read_state()
        self._polls += 1

    async def _compute(self, summary: _Summary, summarize: Summarize, *, is_live: bool) -> None:
        async with self._computing:
            poll = self._polls
            state = self._state
            began_us = self._clock.monotonic_us()
            summary.answer = await summarize(summary.passing, state)
            summary.poll = poll
            summary.state = state
            summary.at_us = began_us
            if is_live:
                self._round_work_us += self._clock.monotonic_us() - began_us
            self._forget_what_is_too_much()

    def _forget_what_is_too_much(self) -> None:
        """All kept answers together take no more than one may."""
        room = answer_bytes(self._budget.affordable_bytes())
        for query, summary in reversed(list(self._summaries.items())):
            if len(summary.answer) > room:
                del self._summaries[query]
            else:
                room -= len(summary.answer)

    async def _join_round(self) -> None:
        if (begun := self._next_round) is None:
            begun = self._next_round = asyncio.Event()
            self._begin_when_rested(begun)
        await begun.wait()

    def _begin_when_rested(self, begun: asyncio.Event) -> None:
        now_us = self._clock.monotonic_us()
        work_us = self._round_work_us
        rest_us = min(max(REST_FACTOR * work_us, REST_MIN_US), REST_MAX_US)
        left_us = self._round_began_us + work_us + rest_us - now_us
        if self._computing.locked() and now_us - self._round_began_us < REST_MAX_US:
            left_us = max(left_us, REST_MIN_US)
        if left_us > 0:
            self._clock.call_later(left_us / 1e6, lambda: self._begin_when_rested(begun))
        else:
            self._next_round = None
            self._round_began_us = now_us
            self._round_work_us = 0
            begun.set()

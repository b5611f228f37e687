"""Decides whether this node's changes have to be announced, by comparing them with those of one member.

The members that share form a ring in the order of their names, and each compares its changes with its successor's. If
some members lack a change, one of them is the successor of a member that has it, and that member announces it to all.
"""

import asyncio
from collections.abc import Awaitable, Callable, Collection
from typing import Final

from amfast._ext.sharing.copies import ALL_LOGGED, ALL_POSTED, NOT_POSTED, RECORDS_MAX
from amfast._ext.sharing.records import MessageError, pack
from amfast._ext.sharing.reports import Reports
from amfast.cluster.requests import RequestError
from amfast.runtime.clock import Clock
from amfast.sharing.messages import COMPARE, Comparison, read

COMPARE_WAIT_S: Final = 0.15
"""A sender that posts to all members gets this long to reach the successor."""
ANSWER_WAIT_S: Final = 0.1
"""If the successor takes longer to answer, the changes are announced."""


class Ring:
    """:meth:`run` has to run as a task. ``ask`` sends a request to a member, and ``announce`` has all members pull."""

    def __init__(
        self,
        name: str,
        reports: Reports,
        clock: Clock,
        ask: Callable[[str, bytes], Awaitable[bytes]],
        announce: Callable[[], None],
    ) -> None:
        self._name = name
        self._reports = reports
        self._clock = clock
        self._ask = ask
        self._announce = announce
        self._successor = ""
        self.is_deferring = False
        """Whether announcements wait for the comparison, because the last changes were posted to the successor too."""
        self._uncompared = 0
        """The log position of the first change that waits for a comparison, while ``_has_changes`` is set."""
        self._has_changes = asyncio.Event()

    def set_members(self, names: Collection[str]) -> None:
        """Take the names of the other members that share."""
        self._successor = min(names, key=lambda name: (name < self._name, name), default="")

    def note_change(self) -> None:
        """Have the last change in the log, and those that follow it, announced or compared."""
        if not self.is_deferring:
            self._announce()
        if self._successor and not self._has_changes.is_set():
            self._uncompared = self._reports.logged - 1
            self._has_changes.set()

    def _stop_deferring(self) -> None:
        """Announce the changes that wait, and the next ones at once."""
        if self.is_deferring:
            self.is_deferring = False
            self._announce()

    async def run(self) -> None:
        """Compare the changes in batches. Also announced ones are compared, to notice senders that post to all."""
        while True:
            await self._has_changes.wait()
            self._has_changes.clear()
            self._reports.has_news = False
            start, end = self._uncompared, self._reports.logged
            await self._clock.sleep(COMPARE_WAIT_S)
            timer = self._clock.call_later(ANSWER_WAIT_S, self._stop_deferring)
            try:
                result = await self._compare(start, end)
            except RequestError, MessageError:
                result = NOT_POSTED  # The link to the successor reports its failures.
            finally:
                timer.cancel()
            if result != ALL_LOGGED:
                self._stop_deferring()
            self.is_deferring = result in (ALL_LOGGED, ALL_POSTED)

    async def _compare(self, position: int, end: int) -> int:
        """Return the successor's worst result for a range of the log."""
        result = ALL_LOGGED
        while position < end and result != NOT_POSTED:
            if not self._reports.is_in_log(position):
                return NOT_POSTED
            position, records = self._reports.changes(
                position, min(end - position, RECORDS_MAX), self._clock.monotonic_us(), self._clock.now_ns()
            )
            answer, _ = read(Comparison, await self._ask(self._successor, pack((COMPARE,), records)))
            result = min(result, answer.result)
        return result

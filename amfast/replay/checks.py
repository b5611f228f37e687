"""Runs the daemon's periodic checks, except while they can find nothing. Idle checks would take most of the time."""

from __future__ import annotations

import asyncio
from bisect import bisect_right
from collections.abc import Awaitable, Callable
from contextlib import suppress
from functools import partial
from typing import Final

from amfast.config.extra import Extra
from amfast.model.timestamp import NS
from amfast.mute.silences import Silences
from amfast.oncall.acknowledgements import LINGER_S
from amfast.oncall.own_alerts import RENEWED_US
from amfast.replay.skipping import FAR_NS
from amfast.runtime.clock import Clock
from amfast.runtime.tasks import Tasks

_BUSY_NS: Final = (LINGER_S + 60) * NS
"""Checks go on this long after a change, as an acknowledgement may end, and around the time when a heartbeat is due."""
Check = Callable[[], Awaitable[None]]


class Checks:
    """Repeats checks after an alert or a silence has changed, and when a heartbeat, a renewal or a reminder may be due.

    After a pause they go on at the times at which they would have come without it.
    """

    def __init__(self, clock: Clock, silences: Silences) -> None:
        self.extra = Extra()
        """The ``amfast.yml`` in force."""
        self._clock = clock
        self._silences = silences
        self._tasks = Tasks(clock)
        self._running: dict[Check, asyncio.Task[None]] = {}
        self._changes_ns = [clock.now_ns()]
        """Each of these may have been the last report of a heartbeat."""
        self._busy_until_ns = 0
        self._renewal_ns = 0
        self._changed = asyncio.Event()
        self._steady_until_ns = 0

    def repeat(self, interval_s: float, check: Check) -> None:
        """Begin to repeat a check, unless that was done before."""
        if check not in self._running:
            self._running[check] = self._tasks.keep(partial(self._repeat, interval_s, check))

    def on_change(self) -> None:
        """Note that an alert or the configuration has changed."""
        self._changes_ns.append(self._clock.now_ns())
        self._changed.set()
        self._changed.clear()

    def on_renewal(self) -> None:
        """Note that the node has posted its alerts again, which a check has to repeat in time."""
        self._renewal_ns = self._clock.now_ns() + RENEWED_US * 1000

    def on_restart(self) -> None:
        """Check all the time until every heartbeat is due, as the times of their last reports are not known here."""
        within_ns = max((heartbeat.within_ns for heartbeat in self.extra.expect), default=0)
        self._busy_until_ns = self._clock.now_ns() + within_ns

    def stop(self) -> None:
        """End all checks for good."""
        for task in self._running.values():
            task.cancel()

    async def _repeat(self, interval_s: float, check: Check) -> None:
        wait_s = interval_s
        while True:
            await self._clock.sleep(wait_s)
            await check()
            checked_us = self._clock.monotonic_us()
            wait_s = interval_s
            if (idle_s := self._idle_ns() / NS) > interval_s:
                with suppress(TimeoutError):
                    await asyncio.wait_for(self._changed.wait(), idle_s - interval_s)
                wait_s -= (self._clock.monotonic_us() - checked_us) / 1e6 % interval_s

    def _idle_ns(self) -> int:
        """For how long no check can find anything, unless an alert changes."""
        if (until_ns := self._silences.steady_until_ns()) != self._steady_until_ns:
            self._steady_until_ns = until_ns
            self.on_change()
        now_ns = self._clock.now_ns()
        changes_ns = self._changes_ns
        if now_ns < max(changes_ns[-1], self._busy_until_ns) + _BUSY_NS:
            return 0
        due_ns = [until_ns - self.extra.silences.remind_before, now_ns + FAR_NS]
        if now_ns < self._renewal_ns + _BUSY_NS:
            due_ns.append(self._renewal_ns)
        for heartbeat in self.extra.expect:
            index = bisect_right(changes_ns, now_ns - heartbeat.within_ns - _BUSY_NS)
            if index < len(changes_ns):
                due_ns.append(changes_ns[index] + heartbeat.within_ns - _BUSY_NS)
        return min(due_ns) - now_ns

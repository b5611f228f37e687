"""Finds the heartbeats among the alerts that are posted to this node, without searching the table.

The table hands over a posted alert once, and again only if it is asked to. Only heartbeats are asked for again, so any
other alert costs one look-up in its life. Alerts from disk and copies from peers are not handed over, because their
arrival says nothing about when the sender last reported.
"""

import asyncio
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import NamedTuple

from amfast._ext.alerts.table import StoredAlert, Table
from amfast.matching.matcher import Matcher
from amfast.matching.matcher_index import MatcherIndex, fulfils_any
from amfast.matching.search_thread import SearchThread
from amfast.model.own_alerts import HEARTBEAT_MISSING, SILENCE_ENDS_SOON
from amfast.oncall.own_alerts import alerts_having
from amfast.runtime.clock import Clock
from amfast.runtime.slices import batches


class Beat(NamedTuple):
    """A report of a heartbeat, in monotonic time."""

    name: str
    starts_us: int
    at_us: int
    """When it was posted; for a resolved alert, when that ended."""
    ends_us: int
    """The end that its sender gave, or else ``at_us``."""


class HeartbeatListener:
    """Calls ``on_beat`` for each report of a heartbeat.

    A replay posts only changes. With ``assumes_repeats``, an alert therefore counts as reported while it fires.
    """

    def __init__(
        self, table: Table, clock: Clock, on_beat: Callable[[Beat], None], *, assumes_repeats: bool
    ) -> None:
        self._table = table
        self._clock = clock
        self._on_beat = on_beat
        self._assumes_repeats = assumes_repeats
        self._thread = SearchThread(clock)
        self._matchers: Mapping[str, Sequence[Matcher]] = {}
        self._index: MatcherIndex[str] = MatcherIndex()
        self._posted: list[StoredAlert] = []
        self._has_posted = asyncio.Event()
        self._lock = asyncio.Lock()
        self._has_dismissed = False
        self._must_reconsider = False

    def listen_for(self, matchers: Mapping[str, Sequence[Matcher]]) -> None:
        """Take the matchers of each heartbeat by its name."""
        if matchers == self._matchers:
            return
        self._matchers = matchers
        self._index = MatcherIndex()
        for name, heartbeat_matchers in matchers.items():
            self._index.add(name, heartbeat_matchers)
        self._table.on_heard = self._note_posted if matchers else None
        self._must_reconsider = self._has_dismissed or self._assumes_repeats

    async def run(self) -> None:
        """Pass on each report as soon as it is posted."""
        while True:
            await self._has_posted.wait()
            await self.catch_up()

    async def catch_up(self) -> None:
        """Pass on the reports that have been posted by now."""
        async with self._lock:
            if self._must_reconsider:
                await self._reconsider_all()
            posted, self._posted = self._posted, []
            self._has_posted.clear()
            for batch in batches(posted):
                for stored in batch:
                    await self._consider(stored)
                await self._clock.pause()

    def _note_posted(self, stored: StoredAlert) -> None:
        self._posted.append(stored)
        self._has_posted.set()

    async def _reconsider_all(self) -> None:
        """Have the table hand over the dismissed alerts again, since other matchers may ask for them."""
        self._must_reconsider = self._has_dismissed = False
        if self._assumes_repeats:
            self._posted.clear()
        async for stored in alerts_having(self._table, [], self._clock):
            if self._assumes_repeats:
                self._posted.append(stored)
            else:
                stored.hear_again()

    async def _consider(self, stored: StoredAlert) -> None:
        names = await self._heartbeats_of(stored)
        if not names:
            self._has_dismissed = True
            return
        now_us = self._clock.monotonic_us()
        ends_us = now_us + (stored.ends_at_ns - self._clock.now_ns()) // 1000
        at_us = min(now_us, ends_us)
        *_, is_timeout = stored.fields()
        starts_us = ends_us - (stored.ends_at_ns - stored.starts_at_ns) // 1000
        if self._assumes_repeats:
            starts_us = (
                at_us  # It may be looked at long after its end, which is not the fault of a sender's clock.
            )
        lacks_given_end = is_timeout or self._assumes_repeats
        given_end_us = at_us if lacks_given_end else ends_us
        for name in names:
            self._on_beat(Beat(name, starts_us, at_us, given_end_us))
        if self._assumes_repeats and ends_us > now_us:
            self._posted.append(stored)
        else:
            stored.hear_again()

    async def _heartbeats_of(self, stored: StoredAlert) -> list[str]:
        """The node's own alerts never count, or ``HeartbeatMissing`` could resolve itself."""
        labels = stored.labels
        matchers = self._matchers
        if labels.get("alertname") in (HEARTBEAT_MISSING, SILENCE_ENDS_SOON):
            return []
        return [
            name
            for name in self._index.candidates(labels)
            if await self._thread.within_budget_or_apart(partial(fulfils_any, (matchers[name],), labels))
        ]

"""Keeps this node up to date with one member, and announces this node's changes to it.

Alerts only ever arrive as answers. So a node takes them as fast as it can store them, and knows how old they are.
"""

import asyncio
import logging
from collections import deque
from collections.abc import Awaitable, Callable
from typing import Final

from msgspec import Struct

from amfast._ext.sharing.copies import RECORDS_MAX, Copies
from amfast._ext.sharing.records import MessageError, pack, unpack
from amfast._ext.sharing.reports import Reports
from amfast.alerts.store import AlertStore
from amfast.cluster.requests import RequestError
from amfast.runtime.arrivals import OTHERS_S
from amfast.runtime.clock import Clock
from amfast.sharing.messages import (
    ANNOUNCE,
    FETCH,
    NO_SCAN,
    PULL,
    RENEW,
    Leftover,
    PullHead,
    ReadPosition,
    read,
)

WAIT_MIN_S: Final = 0.005
WAIT_MAX_S: Final = 0.2
"""A node waits between these times before it pulls what was announced, because its own copy may be on the way.

The wait doubles while announcements follow each other and bring nothing new, as where a sender skips one other node.
"""
RETRY_S: Final = 1.0
RENEWALS_BYTES_MAX: Final = 8 << 20
"""If more bytes of renewals than this wait for a slow member, a scan of all its alerts replaces them."""
CHECKS_BEFORE_SCAN: Final = 2, 64
"""The least and the most checks in a row with differing digests before a scan. Each such scan doubles the number."""

_DIFFERENCES_MAX: Final = 2 * CHECKS_BEFORE_SCAN[1]
_RECORD_BYTES_MIN: Final = 14
_QUIET_US: Final = 1_000_000
_FAILURES_BEFORE_WARNING: Final = 3


class SharingCounts(Struct):
    """What all links have done."""

    sent_bytes: int = 0
    received_bytes: int = 0
    failures: int = 0
    scans: int = 0
    """Counted by a change of the epoch, so without the scans of a node that has fallen behind the log."""


class LinkContext(Struct, frozen=True):
    """What all links share."""

    ask: Callable[[str, bytes], Awaitable[bytes]]
    """Sends a request to the member with a name, and gives the answer. Raises RequestError."""
    store: AlertStore
    reports: Reports
    copies: Copies
    clock: Clock
    log: logging.Logger
    counts: SharingCounts
    on_learned: Callable[[int], Awaitable[None]]
    """Is awaited after the first scan of a member, with the seconds for which that member has been running."""
    on_progress: Callable[[], None]
    """Is called when a link has learned its member's alerts, or has failed."""


class Link:
    """The exchange with one process of one member. :meth:`follow` and :meth:`announce` have to run as tasks."""

    def __init__(self, name: str, context: LinkContext, limit: int = 0) -> None:
        self.name = name
        self._limit = limit
        """The limit per alertname under which the member admits alerts."""
        self.has_learned = False
        """Whether all alerts that the member had at some time have been stored."""
        self.error = ""
        """Why the last request has failed; empty if it has not."""
        self.started_us = 0
        """When the member's process began, once the link has learned its alerts."""
        self.silent_since_us: int | None = None
        """When the first request was made since the member's last answer; None if there was none."""
        self.will_pull = False
        """Whether the member is going to pull changes without another announcement."""
        self.is_listening = True
        """Whether the member has accepted the last announcement."""
        self._differences: deque[tuple[int, int]] = deque(maxlen=_DIFFERENCES_MAX)
        """The last differences of the digests, each with the number of scans before it."""
        self._scans = 0
        self._context = context
        self._position = ReadPosition()
        self._must_pull = True
        self._must_scan = self._is_announced = self._is_check = False
        self._renewals: deque[bytes] = deque()
        self._renewals_bytes = 0
        self._wait_s = WAIT_MIN_S
        self._pulled_us = 0
        self._failures = 0
        self._mismatches = 0
        self._mismatches_max = CHECKS_BEFORE_SCAN[0]
        self._has_work = asyncio.Event()
        self._has_news = asyncio.Event()

    @property
    def stays_different(self) -> bool:
        """Whether a difference of the firing alerts has outlasted a scan, and no check has found them equal since.

        It has to be the same difference. In a busy cluster some alert is always on its way, but never the same one.
        """
        last_scans = dict(self._differences)
        return any(scans < last_scans[difference] for difference, scans in self._differences)

    def may_lack_repeats(self, ends_us: int) -> bool:
        """Whether the member has yet to say what it knows of alerts that end at a time."""
        is_silent = self.silent_since_us is not None and self.silent_since_us < ends_us
        is_scanning = self._must_scan or self._position.scanned != NO_SCAN
        return is_silent or is_scanning or bool(self.error) or not self.has_learned

    # What the node asks of the link

    def note_news(self) -> None:
        """Have the member pull this node's changes."""
        if not self.will_pull:
            self.will_pull = True
            self._has_news.set()

    def note_announcement(self) -> None:
        """Pull the member's changes soon."""
        self._is_announced = True
        self._has_work.set()

    def check(self) -> None:
        """Pull the changes that the member has logged without announcing them, and compare the digests."""
        self._must_pull = self._is_check = True
        self._has_work.set()

    def rescan(self) -> None:
        """Get the member's latest ends of all alerts, and have flushes wait for them for a limited time."""
        self._context.store.arrivals.begin(self, OTHERS_S)
        self._scan_instead()
        self._has_work.set()

    def renew(self, records: bytes) -> None:
        """Ask the member whether these alerts end later."""
        self._renewals.append(records)
        self._renewals_bytes += len(records)
        if self._renewals_bytes > RENEWALS_BYTES_MAX:
            self._scan_instead()
        self._has_work.set()

    # Its tasks

    async def announce(self) -> None:
        """Send an announcement whenever there is news, until one arrives."""
        while True:
            await self._has_news.wait()
            self._has_news.clear()
            try:
                await self._ask(pack((ANNOUNCE,)))
            except RequestError:
                self._context.counts.failures += 1
                self.is_listening = False
                self._has_news.set()
                await self._context.clock.sleep(RETRY_S)
            else:
                self.is_listening = True

    async def follow(self) -> None:
        """Make the requests that are due, one at a time."""
        while True:
            try:
                await self._work()
            except (RequestError, MessageError) as error:
                self._note_failure(error)
                await self._context.clock.sleep(RETRY_S)
            else:
                self._has_work.clear()
                await self._has_work.wait()

    async def _work(self) -> None:
        arrivals = self._context.store.arrivals
        try:
            while self._renewals or self._must_pull or self._is_announced:
                if self._renewals:
                    await self._send_renewals()
                if self._must_pull:
                    await self._pull()
                elif self._is_announced and not self._renewals:
                    await self._pull_announced()
                if not self._must_pull:
                    arrivals.end(self)
                if self.error:
                    self._note_recovery()
        finally:
            arrivals.end(self)

    def _note_failure(self, error: Exception) -> None:
        """Count and log a failure. Questions about ends go stale meanwhile, so a scan replaces them."""
        if isinstance(error, RequestError):
            self.error = str(error)
        else:
            self.error = f"its answer is invalid: {error}"[:200]
        self._context.counts.failures += 1
        self._failures += 1
        if self._failures == _FAILURES_BEFORE_WARNING:
            attrs = {"peer": self.name, "err": self.error}
            self._context.log.warning("Cannot get alerts from a peer, trying again", extra={"attrs": attrs})
        self._must_pull = True
        if self._renewals:
            self._scan_instead()
        self._context.on_progress()

    def _note_recovery(self) -> None:
        if self._failures >= _FAILURES_BEFORE_WARNING:
            self._context.log.info("Getting alerts from a peer again", extra={"attrs": {"peer": self.name}})
        self.error = ""
        self._failures = 0

    def _scan_instead(self) -> None:
        self._renewals.clear()
        self._renewals_bytes = 0
        self._must_scan = self._must_pull = True

    # Requests

    async def _pull_announced(self) -> None:
        clock, copies = self._context.clock, self._context.copies
        if clock.monotonic_us() - self._pulled_us > _QUIET_US:
            self._wait_s = WAIT_MIN_S
        await clock.sleep(self._wait_s)
        taken_before = copies.taken
        await self._pull()
        if copies.taken > taken_before:
            self._wait_s = WAIT_MIN_S
        else:
            self._wait_s = min(2 * self._wait_s, WAIT_MAX_S)
        self._pulled_us = clock.monotonic_us()

    async def _pull(self) -> None:
        """Get one batch of records. The position moves on only when the batch is stored."""
        context = self._context
        is_check = self._is_check
        if self._must_scan and self._position.scanned == NO_SCAN:  # A scan that goes on is finished first.
            self._position = ReadPosition()  # No member has the epoch 0, so it answers with a scan.
            self._must_scan = False
        self._must_pull = self._is_announced = self._is_check = False
        asked_us = context.clock.monotonic_us()
        head, records = read(PullHead, await self._ask(pack((PULL, *self._position))))
        await self._merge(records, asked_us)
        context.counts.scans += head.epoch != self._position.epoch
        self._scans += head.epoch != self._position.epoch
        self._position = ReadPosition(head.epoch, head.logged, head.scanned)
        if head.scanned == NO_SCAN and not self.has_learned:
            self.started_us = asked_us - head.running_s * 1_000_000
            await context.on_learned(head.running_s)
            self.has_learned = True
            context.on_progress()
        if is_check and not head.has_more:
            self._compare_digests(head.digest)
        self._must_pull |= bool(head.has_more) or self._must_scan

    def _compare_digests(self, digest: int) -> None:
        checks_min, checks_max = CHECKS_BEFORE_SCAN
        if digest == self._context.reports.digest:
            self._mismatches = 0
            self._mismatches_max = checks_min
            self._differences.clear()
            return
        self._differences.append((digest ^ self._context.reports.digest, self._scans))
        self._mismatches += 1
        if self._mismatches >= self._mismatches_max:
            self._mismatches = 0
            self._mismatches_max = min(2 * self._mismatches_max, checks_max)
            self._must_scan = True

    async def _send_renewals(self) -> None:
        """Send as many of the waiting questions as one message takes."""
        records = self._renewals.popleft()
        while self._renewals and len(records) + len(self._renewals[0]) <= RECORDS_MAX * _RECORD_BYTES_MIN:
            records += self._renewals.popleft()
        self._renewals_bytes -= len(records)
        asked_us = self._context.clock.monotonic_us()
        try:
            await self._merge(unpack(await self._ask(pack((RENEW,), records)))[1], asked_us)
        except RequestError, MessageError:
            self._scan_instead()
            raise

    async def _merge(self, records: bytes, asked_us: int) -> None:
        """Store the records that win, and fetch the texts that this takes."""
        keys = await self._store(records, asked_us)
        while keys:
            asked_us = self._context.clock.monotonic_us()
            leftover, records = read(Leftover, await self._ask(pack((FETCH,), keys)))
            if not 0 <= leftover.size < len(keys):
                raise MessageError("it has none of the alerts that were asked for")
            await self._store(records, asked_us)
            keys = keys[len(keys) - leftover.size :]

    async def _store(self, records: bytes, asked_us: int) -> bytes:
        if not records:
            return b""
        context = self._context
        taken_before = self._context.copies.taken
        now_us, now_ns = context.clock.monotonic_us(), context.clock.now_ns()
        with context.store.admitted_under(self._limit):
            keys = context.copies.merge(records, asked_us, now_us, now_ns)
        if context.copies.taken > taken_before:
            # The rest of the request that the member has received may be in the next answers.
            context.store.arrivals.begin(self, OTHERS_S)
        await context.store.catch_up()
        await context.clock.pause()
        return keys

    async def _ask(self, request: bytes) -> bytes:
        if self.silent_since_us is None:
            self.silent_since_us = self._context.clock.monotonic_us()
        answer = await self._context.ask(self.name, request)
        self.silent_since_us = None
        return answer

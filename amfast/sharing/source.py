"""Answers the requests of members that share alerts. It keeps nothing about them, so they cost no memory."""

from amfast._ext.sharing.copies import ALL_POSTED, RECORDS_MAX, Copies
from amfast._ext.sharing.records import pack
from amfast._ext.sharing.reports import Reports
from amfast.runtime.clock import Clock
from amfast.sharing.messages import (
    NO_SCAN,
    PAGE_BYTES,
    TEXT_BYTES_MAX,
    Comparison,
    Leftover,
    PullHead,
    ReadPosition,
)

_ENTRIES_MAX = 1 << 30


class PullSource:
    """``epoch`` differs from process to process, and is not 0. Methods that read a body raise MessageError."""

    def __init__(self, reports: Reports, copies: Copies, clock: Clock, epoch: int) -> None:
        self._reports = reports
        self._copies = copies
        self._clock = clock
        self._epoch = epoch
        self._began_us = clock.monotonic_us()

    def offer_all(self) -> None:
        """Make the next pull of each member a scan, which also brings it the latest repeats."""
        self._epoch += 1

    def pull(self, position: ReadPosition) -> tuple[PullHead, bytes]:
        """Return the next changes. A member that is new, or has fallen behind the log, is given all alerts first."""
        reports = self._reports
        now_us = self._clock.monotonic_us()
        now_ns = self._clock.now_ns()
        epoch, logged, scanned = position
        is_scanning = 0 <= scanned < _ENTRIES_MAX
        if epoch != self._epoch or not (is_scanning or reports.is_in_log(logged)):
            logged = reports.logged
            scanned = 0
            is_scanning = True
        if is_scanning:
            following, records = reports.scan(scanned, RECORDS_MAX, now_us, now_ns)
        else:
            following = 0
            logged, records = reports.changes(logged, RECORDS_MAX, now_us, now_ns)
        has_more = bool(following) or logged != reports.logged
        running_s = (now_us - self._began_us) // 1_000_000
        head = PullHead(self._epoch, logged, following or NO_SCAN, has_more, reports.digest, running_s)
        return head, records

    def compare(self, records: bytes, *, may_vouch: bool) -> bytes:
        """Return the answer about the asker's last changes.

        A node whose own comparisons fail may be unable to pass a change on, so the asker has to announce it.
        """
        result = self._copies.compare(records, self._clock.monotonic_us(), self._clock.now_ns())
        return pack(Comparison(result if may_vouch else min(result, ALL_POSTED)))

    def renew(self, records: bytes) -> bytes:
        """Return the answer about alerts that end soon at the asker."""
        return pack((), self._copies.later_than(records, self._clock.monotonic_us(), self._clock.now_ns()))

    def fetch(self, keys: bytes) -> bytes:
        """Return the answer with the first of the alerts that the asker wants in full."""
        leftover_bytes, records = self._copies.texts(
            keys, PAGE_BYTES, TEXT_BYTES_MAX, self._clock.monotonic_us(), self._clock.now_ns()
        )
        return pack(Leftover(leftover_bytes), records)

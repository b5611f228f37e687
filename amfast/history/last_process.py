"""Keeps a process from recording again what the last one has recorded.

The history is written every few seconds, and the file of alerts every minute. After a kill that file therefore lacks
the latest alerts, which their senders post again, and has others as firing whose end the history knows.
"""

from collections.abc import Sequence
from functools import partial
from typing import Final

from amfast.history.batch import Changes
from amfast.history.packing import number_bytes, numbers
from amfast.history.reading import Reader
from amfast.history.rows import changes, lines
from amfast.history.schema import OVER
from amfast.model.timestamp import NS

_COMPARED_NS: Final = 900 * NS
"""Within this time senders have repeated their alerts, and restored ones that nobody repeats have expired."""
_SAME_START_NS: Final = 60 * NS
"""Each node gives an alert without ``startsAt`` the time of its arrival, and may later take a peer's time for it."""


class LastProcess:
    """The firings that the history has when this process first adds some, by the hashes of their alerts."""

    def __init__(self, reader: Reader, now_ns: int) -> None:
        self._starts_ns, self._over = last_firings(reader)
        self._revived_ends_ns: dict[int, int] = {}
        """The recorded ends of the alerts that were restored as firing."""
        self._revived: set[int] = set()
        self._until_ns = now_ns + _COMPARED_NS

    def without_repeated(self, scanned: Changes) -> Changes:
        """Leave out the starts and ends that the history has."""
        if not scanned.is_restored:
            self._over = {}
        if not (self._starts_ns or self._over or self._revived_ends_ns):
            return scanned
        begun = zip(numbers(scanned.began), numbers(scanned.since), strict=True)
        is_new = partial(self._is_new_start, is_restored=scanned.is_restored)
        scanned = with_begun(scanned, [index for index, start in enumerate(begun) if is_new(*start)])
        ended = list(zip(*map(numbers, (scanned.ended, scanned.ended_at, scanned.reported_at)), strict=False))
        new_ends = [end for end in ended if self._is_new_end(*end)]
        if len(new_ends) == len(ended):
            return scanned
        hashes, ends, reports = (number_bytes(end[column] for end in new_ends) for column in range(3))
        return scanned._replace(ended=hashes, ended_at=ends, reported_at=reports)

    def take_revived(self) -> set[int]:
        """The alerts that were found since the last call to be restored as firing, although they have ended."""
        revived, self._revived = self._revived, set()
        return revived

    def forget_if_old(self, now_ns: int) -> None:
        """Free the memory once nothing more can be repeated."""
        if now_ns > self._until_ns:
            self._starts_ns, self._over, self._revived_ends_ns = {}, {}, {}

    def _is_new_start(self, alert: int, start_ns: int, *, is_restored: bool) -> bool:
        """Whether the history lacks a start. The file of alerts may have an older firing than the last recorded one."""
        if (over := self._over.get(alert)) is not None and start_ns <= over[0]:
            self._revived_ends_ns[alert] = over[1]
            self._revived.add(alert)
            return False
        self._revived_ends_ns.pop(alert, None)
        recorded_ns = self._starts_ns.pop(alert, None)
        if recorded_ns is None:
            return True
        if is_restored:
            return start_ns > recorded_ns + _SAME_START_NS
        return start_ns != recorded_ns

    def _is_new_end(self, alert: int, end_ns: int, reported_ns: int) -> bool:
        """Whether the history lacks an end.

        It has the end of a revived alert that expires, or whose sender repeats the end. Any other end shows that the
        alert has fired again.
        """
        recorded_ns = self._revived_ends_ns.pop(alert, None)
        return recorded_ns is None or (abs(recorded_ns - end_ns) >= NS and end_ns <= reported_ns)


def with_begun(scanned: Changes, positions: Sequence[int]) -> Changes:
    """The changes with only some of the alerts that began to fire."""
    hashes, since = numbers(scanned.began), numbers(scanned.since)
    if len(positions) == len(hashes):
        return scanned
    details = lines(scanned.details)
    return scanned._replace(
        began=number_bytes(hashes[index] for index in positions),
        since=number_bytes(since[index] for index in positions),
        details=b"".join([details[index] + b"\n" for index in positions]),
    )


def last_firings(reader: Reader) -> tuple[dict[int, int], dict[int, tuple[int, int]]]:
    """The starts of the firing alerts, and the starts and ends of the others, unless their labels are gone."""
    starts_ns: dict[int, int] = {}
    for alerts in reader.alerts_rows():
        for alert, since_ns in zip(
            reversed(alerts.hashes()), reversed(numbers(alerts.packed_since)), strict=True
        ):
            starts_ns.setdefault(alert, since_ns)
    ends_ns = {alert: 0 for alert, since_ns in starts_ns.items() if since_ns == OVER}
    for row in reader.entries_rows():
        for has_begun, hashes, times_ns in changes(row.changes):
            if has_begun:
                for alert in ends_ns.keys() & hashes:
                    del ends_ns[alert]
            else:
                ends_ns.update(zip(hashes, times_ns, strict=True))
    over = {alert: (starts_ns.pop(alert), end_ns) for alert, end_ns in ends_ns.items() if alert in starts_ns}
    return starts_ns, over

"""Finds the labels and annotations that alerts had at given times.

The file has a version of an alert for each time that it began to fire. If an alert has begun twice since an entry was
made, the entry's version is the third from the end. The counting starts at the rows of the latest time that is asked
for, so that an old page costs no more than a new one.
"""

import json
from collections import defaultdict
from collections.abc import Iterable, Iterator
from typing import Final

from msgspec import Struct

from amfast.history.chosen_alerts import labels_in
from amfast.history.packing import numbers, unpack
from amfast.history.query import LAST_NS
from amfast.history.reading import Reader
from amfast.history.rows import lines
from amfast.model.wire import Int64

DETAIL_BYTES_MAX: Final = 2 << 20
"""One reply has about this many bytes of labels and annotations. A larger alert comes without its annotations."""


class Describe(Struct, frozen=True, tag="describe"):
    """Asks for the JSON of alerts by their hashes, and for the labels of alerts by their fingerprints."""

    alerts: list[Int64]
    fingerprints: list[str]
    times: list[Int64]
    """Each alert is wanted as it was at this time."""
    size_max: int = DETAIL_BYTES_MAX
    """The reply ends with the alert that brings it to so many bytes."""

    def __post_init__(self) -> None:
        if len(self.alerts) != len(self.times):
            raise ValueError("each alert has one time")


class Version(Struct, frozen=True):
    """The hash of an alert, its JSON, and the asked times at which that held."""

    alert: int
    text: str
    times: list[int]


class Descriptions(Struct, frozen=True):
    """The reply to :class:`Describe`."""

    versions: list[Version]
    labels: dict[str, dict[str, str]]
    """These are filed by fingerprint."""
    is_full: bool


_Pending = dict[int, list[int]]
"""The asked times of each alert whose version has not been found yet."""


def describe(reader: Reader, lookup: Describe) -> Descriptions:
    """Describe as many of the alerts as the reply has room for."""
    labels, size = _labels(reader, lookup.fingerprints)
    size_max = min(lookup.size_max, DETAIL_BYTES_MAX)
    versions = []
    for version in _versions(reader, lookup):
        if size >= size_max:
            break
        if version.text:
            versions.append(version)
            size += len(version.text)
    return Descriptions(versions, labels, size >= size_max)


def _versions(reader: Reader, lookup: Describe) -> Iterator[Version]:
    times = lookup.times
    pending: _Pending = {}
    for alert, at_ns in zip(lookup.alerts, times, strict=True):
        pending.setdefault(alert, []).append(at_ns)
    last = reader.last_labelled_by(max(times, default=0))
    begins = _begins(reader, set(pending), min(times, default=LAST_NS), last)
    for row in reader.alerts_rows(last):
        hashes = row.hashes()
        if pending.keys().isdisjoint(hashes):
            continue
        row_lines = None
        for index in reversed(range(len(hashes))):
            if (alert := hashes[index]) not in pending:
                continue
            fitting = pending.pop(alert)
            if begins_ns := begins.get(alert):
                began_ns = begins_ns.pop()
                if earlier := [at_ns for at_ns in fitting if at_ns < began_ns]:
                    pending[alert] = earlier
                fitting = [at_ns for at_ns in fitting if at_ns >= began_ns]
            if fitting:
                row_lines = row_lines or [line for _, line in row.alerts()]
                yield Version(alert, _detail(row_lines[index]), fitting)
        if not pending:
            return
    yield from _before_the_oldest(reader, pending)


def _begins(reader: Reader, alerts: set[int], since_ns: int, last: int) -> dict[int, list[int]]:
    """Return when alerts began to fire after a time and up to the entry ``last``, the earliest first."""
    begins: dict[int, list[int]] = defaultdict(list)
    for row in reader.rows_with_changes(since_ns, last):
        if alerts.isdisjoint(numbers(unpack(row.changes))):
            continue
        for entry in row.entries():
            if entry.kind == "fired" and entry.at_ns > since_ns and entry.number <= last:
                for alert in alerts.intersection(entry.alerts):
                    begins[alert].append(entry.at_ns)
    for begins_ns in begins.values():
        begins_ns.sort()
    return begins


def _before_the_oldest(reader: Reader, pending: _Pending) -> Iterator[Version]:
    """Describe alerts at times before this node had them. A version that began later lends only its labels."""
    for row in reader.alerts_rows(oldest_first=True):
        if pending.keys().isdisjoint(row.hashes()):
            continue
        for (alert, line), starts_ns in zip(row.alerts(), numbers(row.packed_since), strict=True):
            times = pending.pop(alert, ())
            for has_begun in (True, False):
                if fitting := [at_ns for at_ns in times if (starts_ns <= at_ns) == has_begun]:
                    yield Version(alert, _detail(line, with_annotations=has_begun), fitting)
        if not pending:
            return


def _labels(reader: Reader, fingerprints: Iterable[str]) -> tuple[dict[str, dict[str, str]], int]:
    """Return the labels of alerts by their fingerprints, and their size."""
    marks = {f'"fingerprint":"{fingerprint}"'.encode(): fingerprint for fingerprint in fingerprints}
    labels: dict[str, dict[str, str]] = {}
    size = 0
    for row in reader.alerts_rows():
        if not marks or size >= DETAIL_BYTES_MAX:
            break
        text = row.text()
        for mark in [mark for mark in marks if mark in text]:
            line = next(line for line in lines(text) if mark in line)
            if len(line) <= DETAIL_BYTES_MAX:
                labels[marks.pop(mark)] = labels_in(line)
                size += len(line)
    return labels, size


def _detail(line: bytes, *, with_annotations: bool = True) -> str:
    """Return the JSON in the line of an alert, or nothing if even its labels are too large."""
    text = line.split(b"\t", 1)[0].decode()
    parsed = json.loads(text)  # A row whose line is no JSON then counts as damaged.
    if len(line) > DETAIL_BYTES_MAX or not with_annotations:
        text = json.dumps(parsed | {"annotations": {}}, separators=(",", ":"), ensure_ascii=False)
    return text if len(text) <= DETAIL_BYTES_MAX else ""

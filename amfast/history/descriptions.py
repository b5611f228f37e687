"""Finds the labels and annotations that alerts had at given times.

The file has a version of an alert for each time that it began to fire. If an alert has begun twice since an entry was
made, the entry's version is the third from the end.
"""

from __future__ import annotations

import json
from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple

from amfast.history.chosen_alerts import labels_in
from amfast.history.packing import numbers, unpack
from amfast.history.query import LAST_NS
from amfast.history.reading import Reader
from amfast.history.rows import changes, lines

DETAIL_BYTES_MAX: Final = 2 << 20
"""One reply has about this many bytes of labels and annotations. A larger alert comes without its annotations."""


class Describe(NamedTuple):
    """Asks for the JSON of alerts by their hashes, and for the labels of alerts by their fingerprints."""

    alerts: list[int]
    fingerprints: list[str]
    times: Sequence[int] = ()
    """Each alert is wanted as it was at this time. An older node sends none, and gets the last version."""


class _Version(NamedTuple):
    """The JSON of an alert, and the asked times at which it held."""

    alert: int
    text: str
    times: list[int]


def describe(reader: Reader, lookup: Describe) -> tuple[list[object], dict[str, object], bool]:
    """Return the versions of alerts, the labels by fingerprint, and whether the reply had no room left."""
    labels, size = _labels(reader, lookup.fingerprints)
    details: list[object] = []
    for version in _versions(reader, _times_by_version(reader, lookup)):
        if size >= DETAIL_BYTES_MAX:
            break
        if version.text:
            details.append(version if lookup.times else version[:2])
            size += len(version.text)
    return details, labels, size >= DETAIL_BYTES_MAX


def _times_by_version(reader: Reader, lookup: Describe) -> dict[int, dict[int, list[int]]]:
    """Return the asked times by alert, and by how often it has begun to fire since."""
    times = lookup.times or [LAST_NS] * len(lookup.alerts)
    alerts = set(lookup.alerts)
    latest_ns = max(times, default=0)
    begins: dict[int, list[int]] = defaultdict(list)
    for row in reader.between(min(times, default=LAST_NS), LAST_NS):
        if alerts.isdisjoint(numbers(unpack(row.changes))):
            continue
        if row.since_ns > latest_ns:  # The exact times would take much longer to read.
            fired = [(row.since_ns, hashes) for has_begun, hashes, _ in changes(row.changes) if has_begun]
        else:
            fired = [(entry.at_ns, entry.alerts) for entry in row.entries() if entry.kind == "fired"]  # type: ignore[misc]
        for at_ns, hashes in fired:
            for alert in alerts.intersection(hashes):
                begins[alert].append(at_ns)
    for begins_ns in begins.values():
        begins_ns.sort()
    pending_times: dict[int, dict[int, list[int]]] = defaultdict(dict)
    for alert, at_ns in zip(lookup.alerts, times, strict=True):
        begins_ns = begins.get(alert, [])
        pending_times[alert].setdefault(len(begins_ns) - bisect_right(begins_ns, at_ns), []).append(at_ns)
    return pending_times


def _versions(reader: Reader, pending_times: dict[int, dict[int, list[int]]]) -> Iterable[_Version]:
    passed: dict[int, int] = defaultdict(int)
    oldest: dict[int, tuple[int, int]] = {}
    """The row and the index of the last version that was passed of each alert."""
    for row in reader.alerts_rows():
        if not pending_times:
            return
        hashes = row.hashes()
        if pending_times.keys().isdisjoint(hashes):
            continue
        row_lines = None
        for index in reversed(range(len(hashes))):
            if (alert := hashes[index]) not in pending_times:
                continue
            if times := pending_times[alert].pop(passed[alert], None):
                if not row_lines:
                    row_lines = [line for _, line in row.alerts()]
                yield _Version(alert, _detail(row_lines[index]), times)
            passed[alert] += 1
            oldest[alert] = row.number, index
            if not pending_times[alert]:
                del pending_times[alert]
    yield from _before_the_oldest(reader, pending_times, oldest)


def _before_the_oldest(
    reader: Reader, pending_times: dict[int, dict[int, list[int]]], oldest: dict[int, tuple[int, int]]
) -> Iterable[_Version]:
    """Describe alerts at times before this node had them. A version that began later lends only its labels."""
    by_row: dict[int, list[tuple[int, int]]] = defaultdict(list)
    for alert in pending_times.keys() & oldest.keys():
        by_row[oldest[alert][0]].append((oldest[alert][1], alert))
    for number, indexed_alerts in by_row.items():
        row = reader.alerts_row(number)
        row_lines = lines(row.text())
        starts_ns = numbers(row.packed_since)
        for index, alert in indexed_alerts:
            times = [at_ns for version_times in pending_times[alert].values() for at_ns in version_times]
            for has_begun in (True, False):
                if fitting := [at_ns for at_ns in times if (starts_ns[index] <= at_ns) == has_begun]:
                    yield _Version(alert, _detail(row_lines[index], with_annotations=has_begun), fitting)


def _labels(reader: Reader, fingerprints: Iterable[str]) -> tuple[dict[str, object], int]:
    """Return the labels of alerts by their fingerprints, and their size."""
    marks = {f'"fingerprint":"{fingerprint}"'.encode(): fingerprint for fingerprint in fingerprints}
    labels: dict[str, object] = {}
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
    parsed = json.loads(text)
    if len(line) > DETAIL_BYTES_MAX or not with_annotations:
        text = json.dumps(parsed | {"annotations": {}}, separators=(",", ":"), ensure_ascii=False)
    return text if len(text) <= DETAIL_BYTES_MAX else ""

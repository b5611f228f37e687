"""Answers queries to the history in its thread, with the JSON of the API."""

from __future__ import annotations

import json
import re
import sqlite3
from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import islice
from typing import Final

from amfast.history.database import translating_errors
from amfast.history.packing import numbers, unpack
from amfast.history.query import HistoryQuery, TooMuch
from amfast.history.rows import CHANGES, Entry, entries, lines
from amfast.matching.matcher import Matcher, MatchType
from amfast.model.json_text import encode
from amfast.model.timestamp import Time, format_ms

LINES_MAX: Final = 2_000_000
"""A query is given up after it has read this many lines, which takes seconds."""
ALERTS_MAX: Final = 300_000
"""A query may select at most this many alerts, as each takes a hundred bytes."""
_NOTIFICATIONS: Final = ("notified", "failed")
_UNESCAPED: Final = re.compile(r"[A-Za-z0-9_./:@ -]+")
"""This matches a text that JSON writes without escapes."""
_BLOCKS: Final = """
SELECT number, changes, about, said FROM entries
WHERE number < ? AND until >= ? AND since < ? ORDER BY number DESC
"""
_ALERTS: Final = "SELECT hashes, said FROM alerts ORDER BY number DESC"
_LAST: Final = (1 << 63) - 1
_ANNOTATIONS: Final = b'},"annotations":{'


def answer(connection: sqlite3.Connection, question: HistoryQuery, keep_from_ns: int = 0) -> bytes:
    """Return a page of entries, none older than ``keep_from_ns``. Raises TooMuch, and the database's errors."""
    with translating_errors():
        return _Answer(connection, question, keep_from_ns).json()


class _Answer:
    def __init__(self, connection: sqlite3.Connection, question: HistoryQuery, keep_from_ns: int) -> None:
        self._ask = connection.execute
        self._question = question
        self._since_ns = max(question.since_ns or 0, keep_from_ns)
        self._until_ns = _LAST if question.until_ns is None else question.until_ns
        self._is_of_groups = bool(question.group_id) or question.takes_receiver is not None
        self._wanted: set[int] | None = None
        """The query selects these alerts, or all of them if this is None."""
        self._members: set[int] = set()
        """These alerts are in the groups that the query selects."""
        self._groups: dict[str, bool] = {}
        """This caches whether the query selects a group, by the group's JSON."""
        self._lines_read = 0

    def json(self) -> bytes:
        limit = self._question.limit
        if self._question.matchers:
            self._wanted = self._find(self._matching(self._question.matchers))
        if self._is_of_groups:
            self._members = self._find(self._in_groups())
        found = list(islice(self._entries(), limit + 1))
        shown = [(entry, self._alerts_of(entry)) for entry in found[:limit]]
        few = self._question.alerts
        details = self._details({alert for _, alerts in shown for alert, _ in alerts[:few]})
        labels = self._labels_of({_source(entry) for entry, _ in shown if entry.kind == "inhibited"})
        written = ",".join([self._written(entry, alerts, details, labels) for entry, alerts in shown])
        following = f'"{found[limit - 1].number}"' if len(found) > limit else "null"
        return f'{{"entries":[{written}],"next":{following}}}\n'.encode("utf-8", "replace")

    def _read(self, count: int) -> None:
        """Count lines against the limit of the query."""
        self._lines_read += count
        if self._lines_read > LINES_MAX:
            raise TooMuch

    # Selecting alerts

    def _find(self, alerts: Iterator[int]) -> set[int]:
        found = set(islice(alerts, ALERTS_MAX + 1))
        if len(found) > ALERTS_MAX:
            raise TooMuch
        return found

    def _matching(self, matchers: Sequence[Matcher]) -> Iterator[int]:
        needed = [
            f'"{matcher.name}":"{matcher.value}"'.encode()
            for matcher in matchers
            if matcher.type is MatchType.EQUAL
            and _UNESCAPED.fullmatch(matcher.name)
            and _UNESCAPED.fullmatch(matcher.value)
        ]
        marked = [
            (f'"{matcher.name}":"'.encode(), matcher.matches)
            for matcher in matchers
            if matcher.value and _UNESCAPED.fullmatch(matcher.name)
        ]
        for packed, details in self._ask(_ALERTS):
            text = unpack(details)
            if all(one in text for one in needed):
                for alert, line in zip(numbers(packed), lines(text), strict=True):
                    if all(one in line for one in needed) and not _is_ruled_out(line, marked):
                        self._read(1)
                        labels = _labels(line)
                        if all(matcher.matches_filter(labels) for matcher in matchers):
                            yield alert

    def _in_groups(self) -> Iterator[int]:
        is_asked: dict[bytes, bool] = {}
        for packed, details in self._ask(_ALERTS):
            for alert, line in zip(numbers(packed), lines(unpack(details)), strict=True):
                tags = line.split(b"\t")[1:]
                for tag in tags:
                    if tag not in is_asked:
                        its_id, receiver = tag.decode().split(" ", 1)
                        is_asked[tag] = self._takes(its_id, json.loads(receiver))
                    if is_asked[tag]:
                        yield alert
                        break

    def _takes(self, group_id: str, receiver: str) -> bool:
        question = self._question
        is_taken = question.takes_receiver is None or question.takes_receiver(receiver)
        return is_taken and question.group_id in ("", group_id)

    # Selecting entries

    def _entries(self) -> Iterator[Entry]:
        """Yield the selected entries, the latest first."""
        question = self._question
        before = _LAST if question.before is None else question.before
        kinds = [f"\t{kind}\t".encode() for kind in question.kinds]
        for number, changes, about, packed in self._ask(_BLOCKS, (before, self._since_ns, self._until_ns)):
            details = unpack(packed)
            if kinds and not any(kind in details for kind in kinds):
                continue
            if self._wanted is not None and all(
                self._wanted.isdisjoint(numbers(unpack(one))) for one in (changes, about)
            ):
                continue
            found = entries(number, changes, about, details)
            self._read(len(found))
            for entry in reversed(found):
                if entry.number < before and self._is_asked(entry):
                    yield entry

    def _is_asked(self, entry: Entry) -> bool:
        question = self._question
        if not self._since_ns <= entry.at_ns < self._until_ns:
            return False
        if question.kinds and entry.kind not in question.kinds:
            return False
        if self._is_of_groups and entry.group and not self._is_of_group(entry.group):
            return False
        if self._wanted is None and (entry.group or not self._is_of_groups):
            return True
        return bool(self._alerts_of(entry))

    def _is_of_group(self, group: str) -> bool:
        if group not in self._groups:
            its = json.loads(group)
            self._groups[group] = self._takes(its["id"], its["receiver"]["name"])
        return self._groups[group]

    def _alerts_of(self, entry: Entry) -> list[tuple[int, int]]:
        """Return the selected alerts of an entry, each with its state."""
        if entry.kind in CHANGES:
            alerts = list(zip(entry.alerts, entry.others, strict=True))
        else:
            alerts = [(alert, 1) for alert in entry.alerts] + [(alert, 0) for alert in entry.others]
        if self._wanted is not None:
            alerts = [one for one in alerts if one[0] in self._wanted]
        if self._is_of_groups and not entry.group:
            alerts = [one for one in alerts if one[0] in self._members]
        return sorted(alerts)

    # Writing the answer

    def _written(
        self,
        entry: Entry,
        alerts: Sequence[tuple[int, int]],
        details: Mapping[int, str],
        labels: Mapping[str, object],
    ) -> str:
        number, at_ns, kind, group, members = entry[:5]
        if kind == "inhibited":
            members = _with_source(members, labels)
        counted = f',"total":{len(alerts)}'
        if kind in _NOTIFICATIONS:
            firing = sum(state for _, state in alerts)
            counted = f',"firing":{firing},"resolved":{len(alerts) - firing}'
        few = alerts[: self._question.alerts]
        listed = ",".join([_alert(kind, details[alert], state) for alert, state in few if alert in details])
        in_group = f',"group":{group}' if group else ""
        return (
            f'{{"id":"{number}","at":"{format_ms(Time(at_ns))}","event":"{kind}"{in_group}{members}'
            f'{counted},"alerts":[{listed}]}}'
        )

    def _details(self, alerts: set[int]) -> Mapping[int, str]:
        """Find the JSON that each alert had when it last began to fire."""
        found: dict[int, str] = {}
        for packed, details in self._ask(_ALERTS):
            if not alerts:
                break
            hashes = numbers(packed)
            if not alerts.isdisjoint(hashes):
                here = {
                    alert: line
                    for alert, line in zip(hashes, lines(unpack(details)), strict=True)
                    if alert in alerts
                }
                found.update((alert, line.split(b"\t", 1)[0].decode()) for alert, line in here.items())
                alerts.difference_update(here)
        return found

    def _labels_of(self, fingerprints: set[str]) -> Mapping[str, object]:
        """Find the labels of alerts that inhibit others, as far as they are known."""
        found: dict[str, object] = {}
        for _, details in self._ask(_ALERTS):
            if not fingerprints:
                break
            text = unpack(details)
            for one in [one for one in fingerprints if one.encode() in text]:
                mark = f'"fingerprint":"{one}"'.encode()
                for line in lines(text):
                    if mark in line:
                        found[one] = _labels(line)
                        fingerprints.discard(one)
                        break
        return found


def _is_ruled_out(line: bytes, marked: Sequence[tuple[bytes, Callable[[str], bool]]]) -> bool:
    """Return whether a label is seen not to match without parsing the JSON, which would take longer."""
    for mark, matches in marked:
        begin = line.find(mark, 0, line.index(_ANNOTATIONS)) + len(mark)
        if begin >= len(mark):
            value = line[begin : line.index(b'"', begin)]
            if b"\\" not in value and not matches(value.decode()):
                return True
    return False


def _labels(line: bytes) -> dict[str, str]:
    """Read the labels of an alert."""
    labels: dict[str, str] = json.loads(line[line.index(b"{", 1) : line.index(_ANNOTATIONS) + 1])
    return labels


def _source(entry: Entry) -> str:
    """Read the fingerprint of the alert that inhibits."""
    return str(json.loads(f"{{{entry.details[1:]}}}")["by"]["fingerprint"])


def _with_source(details: str, labels: Mapping[str, object]) -> str:
    members = json.loads(f"{{{details[1:]}}}")
    members["by"]["labels"] = labels.get(members["by"]["fingerprint"], {})
    return f",{encode(members)[1:-1]}"


def _alert(kind: str, details: str, state: int) -> str:
    """Return the JSON of an alert with its state."""
    if kind in CHANGES:
        name = "startsAt" if kind == "fired" else "endsAt"
        return f'{details[:-1]},"{name}":"{format_ms(Time(state))}"}}'
    if kind in _NOTIFICATIONS:
        return f'{details[:-1]},"state":"{"firing" if state else "resolved"}"}}'
    return details

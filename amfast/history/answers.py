"""Answers questions to the history in its thread, with the JSON of the API."""

from __future__ import annotations

import json
import re
import sqlite3
from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import islice
from typing import Final

from amfast.history.database import telling_errors
from amfast.history.packing import numbers, unpack
from amfast.history.query import HistoryQuery, TooMuch
from amfast.history.rows import CHANGES, Entry, entries, lines
from amfast.matching.matcher import Matcher, MatchType
from amfast.model.json_text import encode
from amfast.model.timestamp import Time, format_ms

LINES_MAX: Final = 2_000_000
"""A question is given up after it has read so many lines, which takes seconds."""
ALERTS_MAX: Final = 300_000
"""A question may not be about more alerts, as each takes a hundred bytes."""
_NOTIFICATIONS: Final = ("notified", "failed")
_PLAIN: Final = re.compile(r"[A-Za-z0-9_./:@ -]+")
"""Matches a text that JSON writes as it is."""
_BLOCKS: Final = """
SELECT number, changes, about, said FROM entries
WHERE number < ? AND until >= ? AND since < ? ORDER BY number DESC
"""
_ALERTS: Final = "SELECT hashes, said FROM alerts ORDER BY number DESC"
_LAST: Final = (1 << 63) - 1
_ANNOTATIONS: Final = b'},"annotations":{'


def answer(connection: sqlite3.Connection, question: HistoryQuery, keep_from_ns: int = 0) -> bytes:
    """Give a page of entries, none older than that. Raises TooMuch, and what the database raises."""
    with telling_errors():
        return _Answer(connection, question, keep_from_ns).json()


class _Answer:
    def __init__(self, connection: sqlite3.Connection, question: HistoryQuery, keep_from_ns: int) -> None:
        self._ask = connection.execute
        self._question = question
        self._since_ns = max(question.since_ns or 0, keep_from_ns)
        self._until_ns = _LAST if question.until_ns is None else question.until_ns
        self._is_of_groups = bool(question.group_id) or question.takes_receiver is not None
        self._wanted: set[int] | None = None
        """The alerts that are asked for; None for all."""
        self._members: set[int] = set()
        """The alerts in the groups that are asked for."""
        self._groups: dict[str, bool] = {}
        """Whether a group is asked for, by its JSON."""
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
        said = self._said({alert for _, alerts in shown for alert, _ in alerts[:few]})
        labels = self._labels_of({_source(entry) for entry, _ in shown if entry.kind == "inhibited"})
        written = ",".join([self._written(entry, alerts, said, labels) for entry, alerts in shown])
        following = f'"{found[limit - 1].number}"' if len(found) > limit else "null"
        return f'{{"entries":[{written}],"next":{following}}}\n'.encode("utf-8", "replace")

    def _read(self, count: int) -> None:
        """Note that so many lines are looked at."""
        self._lines_read += count
        if self._lines_read > LINES_MAX:
            raise TooMuch

    # Alerts that are asked for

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
            and _PLAIN.fullmatch(matcher.name)
            and _PLAIN.fullmatch(matcher.value)
        ]
        marked = [
            (f'"{matcher.name}":"'.encode(), matcher.matches)
            for matcher in matchers
            if matcher.value and _PLAIN.fullmatch(matcher.name)
        ]
        for packed, said in self._ask(_ALERTS):
            text = unpack(said)
            if all(one in text for one in needed):
                for alert, line in zip(numbers(packed), lines(text), strict=True):
                    if all(one in line for one in needed) and not _is_ruled_out(line, marked):
                        self._read(1)
                        labels = _labels(line)
                        if all(matcher.matches_filter(labels) for matcher in matchers):
                            yield alert

    def _in_groups(self) -> Iterator[int]:
        is_asked: dict[bytes, bool] = {}
        for packed, said in self._ask(_ALERTS):
            for alert, line in zip(numbers(packed), lines(unpack(said)), strict=True):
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

    # Entries that are asked for

    def _entries(self) -> Iterator[Entry]:
        """Give the entries that are asked for, the latest first."""
        question = self._question
        before = _LAST if question.before is None else question.before
        kinds = [f"\t{kind}\t".encode() for kind in question.kinds]
        for number, changes, about, packed in self._ask(_BLOCKS, (before, self._since_ns, self._until_ns)):
            said = unpack(packed)
            if kinds and not any(kind in said for kind in kinds):
                continue
            if self._wanted is not None and all(
                self._wanted.isdisjoint(numbers(unpack(one))) for one in (changes, about)
            ):
                continue
            found = entries(number, changes, about, said)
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
        """Give the alerts of an entry that are asked for, each with what became of it."""
        if entry.kind in CHANGES:
            alerts = list(zip(entry.alerts, entry.others, strict=True))
        else:
            alerts = [(alert, 1) for alert in entry.alerts] + [(alert, 0) for alert in entry.others]
        if self._wanted is not None:
            alerts = [one for one in alerts if one[0] in self._wanted]
        if self._is_of_groups and not entry.group:
            alerts = [one for one in alerts if one[0] in self._members]
        return sorted(alerts)

    # What is shown

    def _written(
        self,
        entry: Entry,
        alerts: Sequence[tuple[int, int]],
        said: Mapping[int, str],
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
        listed = ",".join([_alert(kind, said[alert], state) for alert, state in few if alert in said])
        in_group = f',"group":{group}' if group else ""
        return (
            f'{{"id":"{number}","at":"{format_ms(Time(at_ns))}","event":"{kind}"{in_group}{members}'
            f'{counted},"alerts":[{listed}]}}'
        )

    def _said(self, alerts: set[int]) -> Mapping[int, str]:
        """Find what each alert said when it last came to fire."""
        found: dict[int, str] = {}
        for packed, said in self._ask(_ALERTS):
            if not alerts:
                break
            hashes = numbers(packed)
            if not alerts.isdisjoint(hashes):
                here = {
                    alert: line
                    for alert, line in zip(hashes, lines(unpack(said)), strict=True)
                    if alert in alerts
                }
                found.update((alert, line.split(b"\t", 1)[0].decode()) for alert, line in here.items())
                alerts.difference_update(here)
        return found

    def _labels_of(self, fingerprints: set[str]) -> Mapping[str, object]:
        """Find the labels of alerts that inhibit others, as far as they are known."""
        found: dict[str, object] = {}
        for _, said in self._ask(_ALERTS):
            if not fingerprints:
                break
            text = unpack(said)
            for one in [one for one in fingerprints if one.encode() in text]:
                mark = f'"fingerprint":"{one}"'.encode()
                for line in lines(text):
                    if mark in line:
                        found[one] = _labels(line)
                        fingerprints.discard(one)
                        break
        return found


def _is_ruled_out(line: bytes, marked: Sequence[tuple[bytes, Callable[[str], bool]]]) -> bool:
    """Whether a label does not match, as far as that shows without reading the JSON, which takes longer."""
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
    return str(json.loads(f"{{{entry.said[1:]}}}")["by"]["fingerprint"])


def _with_source(said: str, labels: Mapping[str, object]) -> str:
    members = json.loads(f"{{{said[1:]}}}")
    members["by"]["labels"] = labels.get(members["by"]["fingerprint"], {})
    return f",{encode(members)[1:-1]}"


def _alert(kind: str, said: str, state: int) -> str:
    """Write what is known of an alert, and what became of it."""
    if kind in CHANGES:
        name = "startsAt" if kind == "fired" else "endsAt"
        return f'{said[:-1]},"{name}":"{format_ms(Time(state))}"}}'
    if kind in _NOTIFICATIONS:
        return f'{said[:-1]},"state":"{"firing" if state else "resolved"}"}}'
    return said

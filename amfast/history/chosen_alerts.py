"""Finds the alerts that a query selects, when they fired, and which of them a silence matches."""

import json
import re
from array import array
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cached_property, lru_cache, partial
from itertools import chain, islice
from typing import Final

from amfast._ext.containers.hash_table import HashTable
from amfast.history.packing import numbers, unpack
from amfast.history.query import LAST_NS, HistoryQuery, TooMuch
from amfast.history.reading import EntriesRow, Reader
from amfast.history.rows import fields_of, group_id_in, receiver_in
from amfast.matching.matcher import Matcher, MatcherError, MatcherMode, MatchType, parse_matchers
from amfast.matching.matcher_index import MatcherIndex, fulfils_any
from amfast.matching.regex import Pattern
from amfast.model.entry_kinds import CHANGES
from amfast.model.labels import Labels
from amfast.model.timestamp import NS

LINES_MAX: Final = 2_000_000
"""A query is given up after it has read this many lines, which takes seconds."""
LABEL_BYTES_MAX: Final = 2 << 20
"""Up to so much of the labels of the selected alerts are held in memory, to try silences one by one."""
AFTERMATH_NS: Final = 900 * NS
"""What happens this long after an alert has ended may still decide about the notification of its resolution."""
MISSES_MAX: Final = 50_000
"""After so many tries of an alert against a silence in vain, an index of all silences is worth making."""
_RELOADED_ROWS_MAX: Final = 200
"""So many of the latest rows, of 32 KiB each, are searched for alerts that another configuration has moved."""
_NEW_CONFIGURATIONS: Final = (b"\treloaded\t", b"\tstarted\t")
_MATCHES_A_LINE: Final = 10
"""So many matches take as long as reading a line."""
_LINES_A_SILENCE: Final = 20
_UNESCAPED: Final = re.compile(r"[A-Za-z0-9_./:@ -]+")
"""This matches a text that JSON writes without escapes."""
_ANNOTATIONS: Final = b'},"annotations":{'
_ByPair = dict[tuple[str, str], list[int]]


class ChosenAlerts:
    """The alerts that a query's matchers, words, receiver and group select. Raises TooMuch, or as the reader."""

    def __init__(self, reader: Reader, question: HistoryQuery) -> None:
        self._reader = reader
        self._group_id = question.group_id
        self._receiver = Pattern(question.receiver) if question.receiver else None
        self._lines_read = 0
        self._period = question.since_ns, question.until_ns
        self._misses = 0
        """How often an alert was tried against a silence that does not match it."""
        self._verdicts: dict[str, bool] = {}
        """Whether the query selects the receiver, by the JSON of its name."""
        self.is_of_groups = bool(question.group_id or question.receiver)
        self.matching = None
        """These alerts fulfil the matchers and have the words. Without either this is None."""
        if question.matchers or question.words:
            words = [word.lower() for word in question.words]
            self.matching = HashTable(self._matching(question.matchers, words))
        self.all = self.matching
        """These alerts fulfil the matchers and are in the selected groups. None stands for every alert."""
        if self.is_of_groups:
            in_groups = chain(self._in_groups(), self._moved_into_groups())
            self.all = HashTable(
                in_groups if self.matching is None else filter(self.matching.__contains__, in_groups)
            )

    def read(self, count: int) -> None:
        """Count lines against the limit of the query."""
        self._reader.stop_if_given_up()
        self._lines_read += count
        if self._lines_read > LINES_MAX:
            raise TooMuch

    def takes_group(self, group_id: str, receiver: str) -> bool:
        """Return whether the query selects a group."""
        return self._group_id in ("", group_id) and (
            self._receiver is None or self._receiver.matches(receiver)
        )

    def takes_group_json(self, group: str) -> bool:
        """Return whether the query selects the group of an entry."""
        if self._group_id not in ("", group_id_in(group)):
            return False
        receiver = receiver_in(group)
        if receiver not in self._verdicts:
            self._verdicts[receiver] = self.takes_group(self._group_id, json.loads(receiver)["name"])
        return self._verdicts[receiver]

    def _matching(self, matchers: Sequence[Matcher], words: Sequence[str]) -> Iterator[int]:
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
        plain_words = [word.encode() for word in words if _UNESCAPED.fullmatch(word)]

        def may_match(text: bytes) -> bool:
            return all(pair in text for pair in needed) and all(word in text.lower() for word in plain_words)

        for row in self._reader.alerts_rows():
            text = row.text()
            if may_match(text):
                for alert, line in row.alerts(text):
                    if may_match(line) and not _is_ruled_out(line, marked):
                        self.read(1)
                        labels = labels_in(line)
                        is_matched = all(matcher.matches_filter(labels) for matcher in matchers)
                        if is_matched and (not words or _has_words(line, words)):
                            yield alert

    def _in_groups(self) -> Iterator[int]:
        @lru_cache
        def is_asked(tag: bytes) -> bool:
            group_id, receiver = tag.decode().split(" ", 1)
            return self._group_id in ("", group_id) and self.takes_group(group_id, json.loads(receiver))

        matching = self.matching
        for row in self._reader.alerts_rows():
            if matching is not None and not matching.has_any(row.hashes()):
                continue
            for alert, line in row.alerts():
                if (matching is None or alert in matching) and any(map(is_asked, line.split(b"\t")[1:])):
                    yield alert

    def _moved_into_groups(self) -> Iterator[int]:
        """Yield the alerts that the groups have notified or muted soon after a reload or a start.

        An alert's line has only the groups in which it began, and another configuration may have moved it since.
        """
        later_rows: list[EntriesRow] = []
        for row in islice(self._reader.between(0, self._period[1]), _RELOADED_ROWS_MAX):
            text = row.text()
            if not any(kind in text for kind in _NEW_CONFIGURATIONS):
                later_rows = [row]
                continue
            for entry in chain(row.entries(text), *(later.entries() for later in later_rows)):
                if entry.group and self.takes_group_json(entry.group):
                    yield from entry.alerts
            later_rows = []

    def were_in_group(self, group_id: str) -> bool:
        """Return whether one of the alerts was in a group. The entry of a time interval may name only that."""
        return hash(group_id.encode()) in self._group_ids

    @cached_property
    def _group_ids(self) -> HashTable:
        callers_row = self._reader.current
        ids = HashTable()
        for row in self._reader.alerts_rows():
            if self._alerts.has_any(row.hashes()):
                self.read(len(row.hashes()))
                lines = (line for alert, line in row.alerts() if alert in self._alerts)
                ids.update(hash(tag.partition(b" ")[0]) for line in lines for tag in line.split(b"\t")[1:])
        self._reader.current = callers_row
        return ids

    @property
    def _alerts(self) -> HashTable:
        return self.all or HashTable()

    # What has happened around the alerts

    def were_current(self, at_ns: int) -> bool:
        """Return whether a time lies between the start of the first alert and shortly after the end of the last."""
        return self._span[0] < at_ns <= self._span[1]

    @cached_property
    def _span(self) -> tuple[int, int]:
        alerts = self._alerts
        since_ns = LAST_NS
        oldest = None
        callers_row = self._reader.current
        for row in self._reader.alerts_rows():
            if alerts.has_any(hashes := row.hashes()):
                starts = zip(hashes, numbers(row.packed_since), strict=True)
                since_ns = min(since_ns, *(start for alert, start in starts if alert in alerts))
                oldest = row.number
        if oldest is not None:
            since_ns = self._begin_ns(alerts, oldest, since_ns)
        until_ns = self._end_ns(alerts) + AFTERMATH_NS
        self._reader.current = callers_row
        return since_ns, until_ns

    def _begin_ns(self, alerts: HashTable, entry_number: int, starts_ns: int) -> int:
        """Return the first start of the alerts, or when one fired from that entry on, if that is earlier."""
        first = self._reader.entry(entry_number)
        since_ns = 0 if first is None else first.at_ns
        for row in self._reader.between(since_ns, starts_ns):
            if not alerts.has_any(numbers(unpack(row.changes))):
                continue
            for entry in row.entries():
                if entry.kind == "fired" and alerts.has_any(entry.alerts):
                    starts_ns = min(starts_ns, entry.at_ns)
        return starts_ns

    def _end_ns(self, alerts: HashTable) -> int:
        """Return when the last of the alerts has ended, or the end of time if one fires."""
        if not alerts:
            return 0
        end_ns = 0
        ended = HashTable()
        for row in self._reader.between(0, LAST_NS):
            if not alerts.has_any(numbers(unpack(row.changes))):
                continue
            for entry in reversed(row.entries()):
                if entry.kind in CHANGES and not ended.has_all(chosen := among(alerts, entry.alerts)):
                    if entry.kind == "fired":
                        return LAST_NS
                    end_ns = max(end_ns, entry.at_ns)
                    ended.update(chosen)
            if len(ended) == len(alerts):
                return end_ns
        return LAST_NS

    def matched_by(self, matcher_sets: Iterable[str]) -> Sequence[int]:
        """Return the alerts that a silence matches, given the texts of its sets of matchers."""
        seen, alerts = HashTable(), array("q")
        for text in matcher_sets:
            if self._misses <= MISSES_MAX and self._held is not None:
                alerts.extend(filter(seen.add, self._tried(text, *self._held)))
            else:
                alerts.extend(filter(seen.add, self._by_silence.get(text, ())))
        return alerts

    def _tried(self, text: str, labels: dict[int, Labels], by_pair: _ByPair) -> list[int]:
        """Try the alerts that a set of matchers may match. That is quickest while there are few silences."""
        if (matchers := _parsed(text)) is None:
            return []
        pairs = [
            (matcher.name, matcher.value)
            for matcher in matchers
            if matcher.type is MatchType.EQUAL and matcher.value
        ]
        candidates = min((by_pair.get(pair, ()) for pair in pairs), key=len, default=labels)
        self.read(len(candidates) // _MATCHES_A_LINE)
        matched = [alert for alert in candidates if fulfils_any([matchers], labels[alert])]
        self._misses += len(candidates) - len(matched)
        return matched

    @cached_property
    def _by_silence(self) -> dict[str, array[int]]:
        """The alerts of each set of matchers that a silence of the asked time has, found with one index of them all."""
        index: MatcherIndex[str] = MatcherIndex()
        callers_row = self._reader.current
        for row in self._reader.between(*self._period):
            text = row.text()
            if b"\tsilence\t" not in text:
                continue
            for entry in row.entries(text):
                if entry.kind != "silence":
                    continue
                for matcher_set in fields_of(entry)["silence"]["matchers"]:
                    if matcher_set not in index and (matchers := _parsed(matcher_set)) is not None:
                        self.read(_LINES_A_SILENCE)
                        index.add(matcher_set, matchers)
        self._reader.current = callers_row
        by_silence: dict[str, array[int]] = defaultdict(partial(array, "q"))
        for alert, line in self._lines():
            labels = labels_in(line)
            candidates = index.candidates(labels)
            self.read(1 + len(candidates) // _MATCHES_A_LINE)
            for matcher_set in index.select(candidates, labels):
                by_silence[matcher_set].append(alert)
        return by_silence

    @cached_property
    def _held(self) -> tuple[dict[int, Labels], _ByPair] | None:
        """The labels of the alerts, and the alerts that have each label; None if they are too many to hold."""
        labels: dict[int, Labels] = {}
        by_pair: _ByPair = defaultdict(list)
        if sum(line.index(_ANNOTATIONS) + 100 for _, line in self._lines()) > LABEL_BYTES_MAX:
            return None
        for alert, line in self._lines():
            labels[alert] = labels_in(line)
            for pair in labels[alert].items():
                by_pair[pair].append(alert)
        return labels, by_pair

    def _lines(self) -> Iterator[tuple[int, bytes]]:
        """Yield each of the alerts with its latest line."""
        alerts, seen = self._alerts, HashTable()
        callers_row = self._reader.current
        for row in self._reader.alerts_rows():
            if len(seen) == len(alerts):
                break
            if not alerts.has_any(row.hashes()):
                continue
            for alert, line in row.alerts():
                if alert in alerts and seen.add(alert):
                    yield alert, line
        self._reader.current = callers_row


def _parsed(text: str) -> Sequence[Matcher] | None:
    """Read a set of matchers. A peer's silence that does not compile matches nothing."""
    try:
        return parse_matchers(text, MatcherMode.UTF8)
    except MatcherError:
        return None


def among(chosen: HashTable | None, alerts: Sequence[int]) -> Sequence[int]:
    """Return those of some alerts that are chosen. None stands for every alert."""
    return alerts if chosen is None else array("q", filter(chosen.__contains__, alerts))


def _is_ruled_out(line: bytes, marked: Sequence[tuple[bytes, Callable[[str], bool]]]) -> bool:
    """Return whether a label is seen not to match without parsing the JSON, which would take longer."""
    for mark, matches in marked:
        begin = line.find(mark, 0, line.index(_ANNOTATIONS)) + len(mark)
        if begin >= len(mark):
            value = line[begin : line.index(b'"', begin)]
            if b"\\" not in value and not matches(value.decode()):
                return True
    return False


def _has_words(line: bytes, words: Sequence[str]) -> bool:
    """Return whether each lower-case word is the fingerprint, or in a label or in an annotation that is no URL."""
    alert = json.loads(line.split(b"\t", 1)[0])
    notes = [text for text in alert["annotations"].values() if not text.startswith(("http://", "https://"))]
    texts = [text.lower() for text in (*alert["labels"].values(), *notes)]
    return all(word == alert["fingerprint"] or any(word in text for text in texts) for word in words)


def labels_in(line: bytes) -> dict[str, str]:
    """Read the labels in the line of an alert."""
    labels: dict[str, str] = json.loads(line[line.index(b"{", 1) : line.index(_ANNOTATIONS) + 1])
    return labels

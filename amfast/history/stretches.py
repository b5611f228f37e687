"""Finds the entries of one node's database that say the same again: retries of a failure, and repeats of a message.

Such entries in a row are a *stretch*. Going back in time, one ends at a notification that went otherwise, at the start
or a mute of all its alerts, after a long pause, or at a gap of the record. ``runs.py`` puts the stretches of all nodes
together.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import lru_cache
from hashlib import blake2b
from itertools import chain
from typing import Final, NamedTuple

from amfast._ext.containers.hash_table import HashTable
from amfast.history.chosen_alerts import among
from amfast.history.earliest_times import EarliestTimes
from amfast.history.extent import Extent
from amfast.history.rows import HistoryEntry, group_id_in, parse_details, receiver_in
from amfast.history.sent_annotations import SENT
from amfast.model.entry_kinds import FLUSH_NS, OF_FLUSHES, REPEAT_REASON
from amfast.model.timestamp import NS

JOINED: Final = ("failed", "notified", "notice", "reloaded")
STARTING: Final = ("fired", *OF_FLUSHES)
"""What is sent of an alert after such an entry is a new beginning."""
PAUSE_NS: Final = 25 * 3600 * NS
"""Entries that are further apart are not joined. So a page has to know only this much of the pages before it."""
ROUND_NS: Final = 120 * NS
"""All nodes take their turn at one flush, or at one rollout of a configuration, within this time."""
_FAILURES_APART_NS: Final = FLUSH_NS + ROUND_NS
"""A first attempt that fails so long after the last failure belongs to another outage."""
_OPEN_MAX: Final = 20_000
"""The stretches of so many addressees are remembered."""
_LONG_WORD: Final = re.compile(r"[\w.:-]{4,}")
_ANNOTATIONS: Final = f',"{SENT}":'


class _Gist(NamedTuple):
    """What matters of the details of an entry."""

    channel: str
    """The integration, with the receiver if the entry has no group."""
    digest: str
    """The entries of a stretch agree in this."""
    is_success: bool
    is_news: bool
    """Such an entry has its own line even if later ones repeat it, as a first notification or a loss does."""
    is_own: bool
    attempts: int
    tries_again: bool


def _unless_numbered(word: re.Match[str]) -> str:
    """Ports, addresses and ids of requests change with each attempt. A status has only three digits."""
    text = word[0].rstrip(".:")
    return "" if len(text) > len("503") and any(map(str.isdigit, text)) else text


@lru_cache(1000)
def _parsed_gist(kind: str, details: str) -> _Gist:
    fields = parse_details(details)
    integration = fields.get("integration", {})
    channel = f"{fields.get('receiver', {}).get('name')}/{integration.get('name')}/{integration.get('index')}"
    error = _LONG_WORD.sub(_unless_numbered, fields.get("error", ""))
    alike = [fields.get(name) for name in ("mayHaveArrived", "partly", "changed", "user", "notice")]
    digest = blake2b(ascii((kind, error, alike)).encode(), digest_size=8).hexdigest()
    is_success = kind in ("notified", "notice") and "error" not in fields
    is_own = "fromLog" not in fields
    is_repeat = (fields.get("reason") == REPEAT_REASON or not is_own) and "warning" not in fields
    attempts = fields.get("attempts", 1) if kind == "failed" else 1
    is_news = not is_repeat if is_success else not attempts
    return _Gist(channel, digest, is_success, is_news, is_own, attempts, fields.get("triesAgain", False))


def _gist(entry: HistoryEntry) -> _Gist:
    return _parsed_gist(entry.kind, entry.details.partition(_ANNOTATIONS)[0])


@dataclass(slots=True)
class OpenStretch:
    """A stretch as far back as it has been read."""

    topic: str
    """This is the same at all nodes. Its first word is the id of the group."""
    last: HistoryEntry
    first: HistoryEntry
    floor_ns: int
    """It is not continued by anything before this time, not even at another node."""
    count: int = 0
    """The number of failed attempts, or of notifications."""
    own_count: int = 0
    """Without those of which the node has only heard."""
    has_beginning: bool = False
    """Whether the record shows that it has begun with ``first``."""


def _pause_ns(stretch: OpenStretch) -> int:
    """Return how long before a stretch nothing must have happened for it to have begun."""
    gist = _gist(stretch.first)
    is_recorded = stretch.floor_ns <= stretch.first.at_ns - _FAILURES_APART_NS
    return _FAILURES_APART_NS if is_recorded and not gist.is_success and gist.attempts == 1 else PAUSE_NS


type Taken = tuple[OpenStretch | None, str, bool]
"""The stretch of an entry, its topic, and whether a later entry stands for it."""
_ALONE: Final[Taken] = None, "", False


class Stretches:
    """Is given all entries, the newest first. Of their alerts only ``matching`` count, unless that is None."""

    def __init__(self, extent: Extent, matching: HashTable | None) -> None:
        self._extent = extent
        self._matching = matching
        self._open: dict[str, dict[str, OpenStretch]] = {}
        """They are filed by addressee and topic."""
        self._starts = EarliestTimes()
        """When each alert began or was muted, and when a time interval muted each group."""

    def take(self, entry: HistoryEntry, *, is_asked: bool) -> Taken:
        """Take the next entry. One that is not asked for is in no stretch, but may end one."""
        if entry.kind in STARTING and self._open:
            self._note_starts(entry)
        if entry.kind not in JOINED:
            return _ALONE
        gist = _gist(entry)
        # A fallback has the id of the group whose receiver has failed.
        addressee = f"{group_id_in(entry.group)} {receiver_in(entry.group)}{gist.channel}"
        topic = f"{addressee} {gist.digest}"
        if entry.kind == "notified":
            topic += f" {sum(entry.alerts)} {sum(entry.others)}"
        by_topic = self._open.get(addressee, {})
        self._divide(by_topic, entry, topic, gist)
        if not is_asked:
            return _ALONE
        stretch = by_topic.pop(topic, None)
        is_continued = (
            stretch is not None
            and not self.has_begun(stretch, entry.at_ns)
            and entry.at_ns >= stretch.floor_ns
        )
        if stretch is None or not is_continued:
            stretch = OpenStretch(topic, entry, entry, self._recorded_since_ns(entry.at_ns))
        # An entry has the attempts of its notification so far. So the latest counts, and each that was given up.
        if not (is_continued and gist.tries_again):
            stretch.count += gist.attempts
            stretch.own_count += gist.attempts * gist.is_own
        stretch.first = entry
        if gist.is_news:
            self._end(stretch, entry.at_ns)
            return _ALONE
        if len(self._open) >= _OPEN_MAX:
            self._open.clear()
        self._open.setdefault(addressee, {})[topic] = stretch
        return stretch, topic, is_continued

    def _note_starts(self, entry: HistoryEntry) -> None:
        if entry.kind == "muted":  # The other groups of its alerts go on.
            self._starts.note([hash(group_id_in(entry.group))], entry.at_ns)
        else:
            self._starts.note(among(self._matching, entry.alerts), entry.at_ns)

    def _divide(self, by_topic: dict[str, OpenStretch], entry: HistoryEntry, topic: str, gist: _Gist) -> None:
        """End the stretches of an entry's addressee that cannot reach back beyond it."""
        for other in [*by_topic.values()]:
            if entry.kind == "reloaded":  # Only those of different nodes are one event.
                self._end(by_topic.pop(other.topic), 0)
            elif other.topic != topic and (gist.is_success or other.last.kind == "notified"):
                self._end(by_topic.pop(other.topic), entry.at_ns)

    def has_begun(self, stretch: OpenStretch, reached_ns: int) -> bool:
        """Return whether a stretch is known to have begun after a time, to which the entries were given."""
        first = stretch.first
        if not stretch.has_beginning:
            if first.kind == "reloaded" or reached_ns < first.at_ns - _pause_ns(stretch):
                self._end(stretch, 0)
            elif began_ns := self._began_ns(first):
                self._end(stretch, began_ns)
        return stretch.has_beginning

    def _began_ns(self, entry: HistoryEntry) -> int:
        """Return when the first of an entry's alerts began or was muted, or 0 while that is to come for one."""
        if 0 < (muted_ns := self._starts.of(hash(group_id_in(entry.group)))) < entry.at_ns:
            return muted_ns
        began_ns = 0
        for alert in self._alerts_of(entry):
            start_ns = self._starts.of(alert)
            if not 0 < start_ns <= entry.at_ns:
                return 0
            began_ns = min(began_ns or start_ns, start_ns)
        return began_ns

    def _alerts_of(self, entry: HistoryEntry) -> Iterator[int]:
        alerts = chain(entry.alerts, entry.others)
        return alerts if self._matching is None else filter(self._matching.__contains__, alerts)

    def _end(self, stretch: OpenStretch, at_ns: int) -> None:
        stretch.has_beginning = True
        stretch.floor_ns = max(stretch.floor_ns, at_ns)

    def _recorded_since_ns(self, at_ns: int) -> int:
        """Return from when on the node has a record up to a time."""
        ends_ns = [gap.until_ns for gap in self._extent.gaps if gap.since_ns < at_ns]
        return min(max([self._extent.since_ns, *ends_ns]), at_ns)

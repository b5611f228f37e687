"""All that a run has seen. It is built from events, so a file of these brings it back. Times are the cluster's."""

import sys
import zlib
from array import array
from base64 import b64decode
from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from enum import StrEnum
from operator import itemgetter
from typing import Any, Final, NamedTuple

from amfast._ext.alerts.fingerprint import alert_hash
from amfast._ext.codec.pb import decode_silences
from amfast.model.labels import Labels
from amfast.model.silence import RELEASED, MatcherSpec, Silence
from amfast.model.span import Span
from amfast.model.timestamp import NS

ShadowEvent = Sequence[Any]
"""A list of JSON whose first item is its kind. :meth:`Observed.take` has all kinds."""
NEVER_NS: Final = 1 << 62
_SPACING_HOLDS_NS: Final = 600 * NS
"""A slow poll bears on the flushes that follow within this time."""
_LOGGED_LATE_NS: Final = 60 * NS
"""The log dates a message by the service's answer, so it may name an alert as firing that has ended this long ago."""
WITHOUT_GOSSIP: Final = "a node without gossip"
"""This is the disturbance of a node that has no gossip port at all."""
_NOT_YET: Final = Span(NEVER_NS, NEVER_NS)


class Told(StrEnum):
    """What a message has said of a firing."""

    FIRING = "firing"
    RESOLVED = "resolved"
    BEFORE = "before"
    """When it began, the last message still had an earlier firing of the same alert as firing."""


TimesTold = dict[tuple[str, Told], int]
"""By integration, such as ``team/slack[0]``, when it was first told each thing."""


class ListedMute(NamedTuple):
    """From the first poll to the last at which the node listed an alert as ``silenced`` or ``inhibited``."""

    kind: str
    span: Span


@dataclass(slots=True, eq=False)
class WatchedFiring:
    """One firing of an alert. Its arrival and its end lie somewhere within their spans."""

    labels: Labels
    annotations: Labels
    generator_url: str
    receivers: Sequence[str]
    starts_ns: int
    arrived: Span
    life_ns: int
    """Its sender repeats it within this time."""
    previous: WatchedFiring | None
    ended: Span = _NOT_YET
    next_arrival_ns: int = NEVER_NS
    mutes: tuple[ListedMute, ...] = ()
    told: TimesTold = field(default_factory=dict)

    @property
    def mute_now(self) -> str:
        """How the node has last listed it as muted; empty if it has not."""
        return self.mutes[-1].kind if self.mutes and self.mutes[-1].span.until_ns == NEVER_NS else ""

    def note_mute(self, kind: str, last_poll_ns: int, at_ns: int) -> None:
        """The node lists it otherwise than at the last poll. ``kind`` is empty if it is no longer muted."""
        if last_kind := self.mute_now:
            span = self.mutes[-1].span._replace(until_ns=last_poll_ns)
            self.mutes = (*self.mutes[:-1], ListedMute(last_kind, span))
        if kind:
            self.mutes += (ListedMute(kind, Span(at_ns, NEVER_NS)),)


class WatchedConfig(NamedTuple):
    """The part of the node's own configuration that a comparison needs."""

    route: Mapping[str, object]
    receivers: Mapping[str, Mapping[str, bool]]
    """The integrations of each receiver, with their ``send_resolved``."""


class NodeState(NamedTuple):
    """Any change of this may have moved the flushes of the cluster."""

    version: str
    started_ns: int
    members: Sequence[str]
    reloaded_s: float | None
    config_digest: str
    """Stands for the configuration as the node prints it."""
    config_hash: float | None
    """Stands for the bytes of its file."""


class WatchedEdit(NamedTuple):
    """The node has loaded another file between two polls, if only with another secret."""

    span: Span
    before: NodeState
    after: NodeState


class Observed:
    """The alerts, silences and notifications of a run, and what has disturbed it."""

    def __init__(self) -> None:
        self.url = ""
        self.begin_ns = self.end_ns = 0
        """When the first and the latest poll began."""
        self.firings: list[WatchedFiring] = []
        self.latest: dict[int, WatchedFiring] = {}
        """By the hash of its labels, the last firing of each alert."""
        self.firing_now: dict[int, WatchedFiring] = {}
        self.silences: dict[str, Silence] = {}
        self.first_log = b""
        """The entries that the notification log had at the first poll."""
        self.log_since_ns = NEVER_NS
        self.unseen: dict[tuple[str, int, int], Labels] = {}
        """By integration, hash and time, the pages of alerts that no poll has shown, with their groups' labels."""
        self.repeats: dict[tuple[WatchedFiring, str], array[int]] = defaultdict(lambda: array("q"))
        """When an integration has got a message without news. The oldest firing in it stands for its group."""
        self.states: list[tuple[int, NodeState]] = []
        self.edits: list[WatchedEdit] = []
        self.configs: dict[str, WatchedConfig] = {}
        """The node's configurations, by their digests."""
        self.packed_configs: dict[str, bytes] = {}
        """The same as whole texts, compressed, as an operator may reload a large one hundreds of times."""
        self.restart = Span(0, 0)
        """The polls before and after the node's last restart."""
        self.disturbances: list[tuple[Span, str]] = []
        self.gaps_ns = self.tried_ns = 0
        """For how long the API or the log was not read, and when the last such time has ended."""
        self.failures: list[tuple[int, str, int]] = []
        """When the node's counter of failed attempts has risen, for which kind of integration, and by how much."""
        self.polls = self.answered_ns = 0
        """The number of polls, and what they have taken together."""
        self._spacings: list[tuple[int, int]] = []
        """From which poll on the time between polls was how long, roughly. It grows while the node is slow."""

    def spacing_at_ns(self, at_ns: int = NEVER_NS) -> int:
        """The planned time between polls around a time, or else at present."""
        last = bisect_right(self._spacings, at_ns, key=itemgetter(0))
        since_ns = at_ns - _SPACING_HOLDS_NS
        first = max(bisect_right(self._spacings, since_ns, key=itemgetter(0)) - 1, 0)
        return max((spacing_ns for _, spacing_ns in self._spacings[first : max(last, 1)]), default=0)

    def take(self, event: ShadowEvent) -> None:
        """Raises ValueError, KeyError or TypeError for an event that no run writes."""
        match event:
            case ["watch", url, begin_ns]:
                self.url, self.begin_ns = url, begin_ns
            case ["look", began_ns, took_ns, spacing_ns, has_log]:
                self.end_ns = began_ns
                self.polls += 1
                self.answered_ns += took_ns
                self._take_spacing(began_ns, spacing_ns)
                self.log_since_ns = min(self.log_since_ns, began_ns if has_log else NEVER_NS)
            case ["node", at_ns, *fields]:
                self._take_state(at_ns, NodeState(*fields))
            case ["config", digest, route, receivers]:
                self.configs[digest] = WatchedConfig(route, receivers)
            case ["printed", digest, text]:
                self.packed_configs[digest] = zlib.compress(text.encode(errors="replace"))
            case ["gap", since_ns, until_ns, what]:
                self.gaps_ns += until_ns - max(since_ns, self.tried_ns)
                self.tried_ns = until_ns
                self._disturb(Span(since_ns, until_ns), what)
            case ["failed", at_ns, kind, count]:
                self.failures.append((at_ns, kind, count))
            case ["first log", entries]:
                self.first_log = b64decode(entries)
            case ["silences", records]:
                self.silences |= {silence.id: silence for silence in _silences_in(b64decode(records))}
            case _:
                self._take_of_alert(event)

    def _take_of_alert(self, event: ShadowEvent) -> None:
        match event:
            case ["began", labels, annotations, url, receivers, starts_ns, since_ns, until_ns, life_ns]:
                hashed = alert_hash(labels)
                texts = (
                    _shared(labels),
                    _shared(annotations),
                    sys.intern(url),
                    tuple(map(sys.intern, receivers)),
                )
                firing = WatchedFiring(
                    *texts, starts_ns, Span(since_ns, until_ns), life_ns, self.latest.get(hashed)
                )
                if firing.previous is not None:
                    firing.previous.next_arrival_ns = since_ns
                self.firings.append(firing)
                self.latest[hashed] = self.firing_now[hashed] = firing
            case ["ended", hashed, since_ns, until_ns]:
                self.firing_now.pop(hashed).ended = Span(since_ns, until_ns)
            case ["muted", hashed, kind, at_ns]:
                self.firing_now[hashed].note_mute(kind, self.end_ns, at_ns)
            case _:
                self._take_of_log(event)

    def _take_of_log(self, event: ShadowEvent) -> None:
        match event:
            case ["told", whom, what, at_ns, hashes]:
                key = sys.intern(whom), Told(what)
                for hashed in hashes:
                    if (told_of := self.firing_at(hashed, key[1], at_ns)) is not None:
                        told_of.told.setdefault(key, at_ns)
            case ["repeated", whom, at_ns, hashed]:
                if (repeated := self.firing_at(hashed, Told.FIRING, at_ns)) is not None:
                    self.repeats[repeated, sys.intern(whom)].append(at_ns)
            case ["unseen", whom, at_ns, hashes, labels]:
                self.unseen |= {(whom, hashed, at_ns): labels for hashed in hashes}
            case _:
                raise ValueError("an event is of an unknown kind")

    def _take_spacing(self, at_ns: int, spacing_ns: int) -> None:
        if not self._spacings or abs(spacing_ns - self._spacings[-1][1]) > spacing_ns // 10:
            self._spacings.append((at_ns, spacing_ns))

    def _take_state(self, at_ns: int, state: NodeState) -> None:
        if self.states:
            before, span = self.states[-1][1], Span(self.end_ns, at_ns)
            hashes = {before.config_hash, state.config_hash} - {None}
            if state.config_digest != before.config_digest or len(hashes) > 1:
                self.edits.append(WatchedEdit(span, before, state))
            if state.started_ns != before.started_ns:
                self.restart = span
                self._disturb(span, "a restart of the node")
            elif state.members != before.members:
                self._disturb(span, "a change of the members")
            else:
                self._disturb(span, "a reload")
        self.states.append((at_ns, state))

    def _disturb(self, span: Span, what: str) -> None:
        if self.disturbances:
            last_span, last_what = self.disturbances[-1]
            if last_what == what and span.since_ns <= last_span.until_ns:
                self.disturbances.pop()
                span = span._replace(since_ns=last_span.since_ns)
        self.disturbances.append((span, what))

    def printed_config(self, digest: str) -> str:
        """A configuration with masks for its secrets. It is empty if the run does not have all of it."""
        return zlib.decompress(packed).decode() if (packed := self.packed_configs.get(digest)) else ""

    def was_seen_firing(self, hashed: int, at_ns: int) -> bool:
        """Whether a poll has shown the firing of which a message has spoken at a time."""
        firing = self.latest.get(hashed)
        while firing is not None and min(firing.starts_ns, firing.arrived.since_ns) > at_ns:
            firing = firing.previous
        return firing is not None and at_ns <= firing.ended.until_ns + _LOGGED_LATE_NS

    def firing_at(self, hashed: int, what: Told, at_ns: int) -> WatchedFiring | None:
        """The firing of an alert of which a message has spoken at a time."""
        firing = self.latest.get(hashed)
        if what is Told.BEFORE:
            return firing
        while (
            firing is not None
            and (firing.ended if what is Told.RESOLVED else firing.arrived).since_ns > at_ns
        ):
            firing = firing.previous
        return firing


def _silences_in(records: bytes) -> Iterator[Silence]:
    for fields in decode_silences(records):
        sets = tuple(tuple(MatcherSpec(*spec) for spec in specs) for specs in fields.matcher_sets)
        # The node of the rehearsal releases acknowledged alerts itself, each at its time.
        fields.annotations.pop(RELEASED, None)
        yield Silence(fields.id, sets, *fields[2:-1])


def _shared(texts: Mapping[str, str]) -> dict[str, str]:
    """Most alerts have the same names and values as others, so each text is kept once."""
    return {sys.intern(name): sys.intern(value) for name, value in texts.items()}

"""Keeps a time of a heartbeat as a replicated fact, so that restarts and peers go on counting from there."""

import hashlib
from typing import Final

from msgspec import Struct

from amfast.config.extra import Expectation
from amfast.matching.matcher import format_matchers
from amfast.model.timestamp import NS
from amfast.notify.log.facts import Facts, Unsigned, standalone_key
from amfast.notify.log.nflog import NotificationLog
from amfast.runtime.clock import Clock

_KEPT_NS: Final = 7 * 86_400 * NS
"""A fact that no node renews is forgotten after this time, whether the cluster is down or ``expect`` has changed."""
_RENEWED_NS: Final = 6 * 3600 * NS


class HeartbeatTime(Struct, frozen=True):
    """A wall time or a duration."""

    time_ns: Unsigned


HEARTBEATS: Final = Facts("heartbeat", HeartbeatTime, outlasts_retention=True)


class HeartbeatEntry:
    """One wall time or duration of one heartbeat. ``kind`` says which, and other matchers make another heartbeat."""

    def __init__(self, nflog: NotificationLog, clock: Clock, expectation: Expectation, kind: str) -> None:
        self._nflog = nflog
        self._clock = clock
        matchers = format_matchers(expectation.matchers).encode(errors="replace")
        subject = f"{expectation.name}:{hashlib.sha256(matchers).hexdigest()[:16]}"
        self._key = standalone_key(HEARTBEATS.name, subject, kind)

    def read_ns(self) -> int | None:
        """Return the time that some node wrote last; None if there is none."""
        fact = HEARTBEATS.get(self._nflog, self._key)
        return fact.value.time_ns if fact and fact.entry.expires_at_ns > self._clock.now_ns() else None

    def write(self, at_ns: int) -> None:
        """Replace the time for all nodes."""
        HEARTBEATS.put(self._nflog, self._key, HeartbeatTime(at_ns), _KEPT_NS)

    def renew(self) -> None:
        """Write the same time again if no node has done so for hours, so that the fact does not expire."""
        fact = HEARTBEATS.get(self._nflog, self._key)
        if fact and 0 < fact.entry.expires_at_ns - self._clock.now_ns() < _KEPT_NS - _RENEWED_NS:
            self.write(fact.value.time_ns)

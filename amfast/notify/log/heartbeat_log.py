"""Keeps a time of a heartbeat in the notification log, so that restarts and peers go on counting from there.

The entry has a receiver name that no integration uses. So it is on disk and gossiped like any other, and Alertmanager
carries it along without looking at it.
"""

import hashlib
from typing import Final

from amfast.config.extra import Expectation
from amfast.matching.matcher import format_matchers
from amfast.model.timestamp import NS
from amfast.notify.log.log_keys import key_of_heartbeat
from amfast.notify.log.nflog import LOGGED_INTERVALS, NotificationLog
from amfast.notify.log.receiver_data import texts_in, with_texts
from amfast.runtime.clock import Clock

_KEPT_NS: Final = 7 * 86_400 * NS
"""An entry that no node renews is forgotten after this time, whether the cluster is down or ``expect`` has changed."""
_RENEWED_NS: Final = 6 * 3600 * NS
_DIGITS_MAX: Final = 19
_NO_ALERT: Final = (0,)
"""An entry without a firing alert would be kept no longer than ``--data.retention``."""


class HeartbeatEntry:
    """One wall time or duration of one heartbeat. ``kind`` says which, and other matchers make another heartbeat."""

    def __init__(self, nflog: NotificationLog, clock: Clock, expectation: Expectation, kind: str) -> None:
        self._nflog = nflog
        self._clock = clock
        matchers = format_matchers(expectation.matchers).encode(errors="replace")
        group_key = f"{expectation.name}:{hashlib.sha256(matchers).hexdigest()[:16]}"
        self._key = key_of_heartbeat(group_key, kind)

    def read_ns(self) -> int | None:
        """Return the time that some node wrote last; None if there is none."""
        entry = self._nflog.peek(self._key)
        if entry is None or entry.expires_at_ns <= self._clock.now_ns():
            return None
        text = texts_in(entry.receiver_data).get("at", "")
        is_time = text.isdecimal() and len(text) <= _DIGITS_MAX
        return int(text) if is_time else None

    def write(self, at_ns: int) -> None:
        """Replace the time for all nodes."""
        texts = with_texts(b"", {"at": str(at_ns)})
        self._nflog.record(self._key, _NO_ALERT, (), _KEPT_NS // LOGGED_INTERVALS, texts)

    def renew(self) -> None:
        """Write the same time again if no node has done so for hours, so that the entry does not expire."""
        entry = self._nflog.peek(self._key)
        is_due = entry is not None and entry.expires_at_ns - self._clock.now_ns() < _KEPT_NS - _RENEWED_NS
        if is_due and (at_ns := self.read_ns()) is not None:
            self.write(at_ns)

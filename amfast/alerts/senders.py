"""Notices the senders whose alerts are refused or whose clocks are wrong, for the log, the health check and explain.

A report does not say when it was sent. One from a clock that is far behind has ended when it arrives, like a
resolution. But Prometheus repeats a resolution with the same end, and a firing alert with a later end each time.
"""

import logging
import re
from typing import Final, NamedTuple

from amfast._ext.alerts.table import StoredAlert
from amfast.model.health_check import CLOCKS_APART_MAX_S
from amfast.model.timestamp import NS
from amfast.runtime.clock import Clock

SENDERS_MAX: Final = 10
"""At most this many senders are named at a time for each kind of fault."""
_SHOWN_US: Final = 300_000_000
_LOG_AGAIN_US: Final = 60_000_000
_LIFETIME_S: Final = 240
"""Prometheus puts the end of a firing alert at least this far ahead of its clock."""
_ON_TIME_S: Final = 10
"""An end this near to its arrival means "now". A script may resolve an alert in that way at each of its runs."""
_LATE_REPORTS_MIN: Final = 3
"""Fewer can be the last repeat and the resolution, which were both held up on their way."""
_FIRINGS_MAX: Final = 1000
_NAME_CHARS_MAX: Final = 80
_REASON_CHARS_MAX: Final = 250
_HOW_LOST: Final = {
    400: "broke off, perhaps at its sender's timeout",
    408: "was refused with status 408, as it came too slowly",
    413: "was refused with status 413, as it is too large",
    503: "was refused with status 503, as too many bodies are in memory at once",
}
_HOST: Final = re.compile(r"\w+://(?:[^/]*@)?([^/?#]+)")


class _EarlyAlert(NamedTuple):
    """An alert that has started in the future. Once its start has passed, its ends still show the wrong clock."""

    alert: StoredAlert
    lifetime_s: int
    """Its sender puts an end at most this far ahead of its own clock."""

    def is_still_ahead(self, now_ns: int) -> bool:
        sent_ns = self.alert.ends_at_ns - self.lifetime_s * NS
        return sent_ns > max(self.alert.updated_at_ns + _ON_TIME_S * NS, now_ns - _SHOWN_US * 1000)


class _Firing(NamedTuple):
    """Replicas may agree on the start of an alert and not on its end, so each has a firing of its own."""

    sender: str
    fingerprint: int
    starts_s: int


class _Fault(NamedTuple):
    sentence: str
    seen_us: int
    logged_us: int
    early: _EarlyAlert | None


class _Faults:
    """The senders that have lately had one kind of fault. Each is logged once a minute."""

    def __init__(self, clock: Clock, log: logging.Logger, message: str) -> None:
        self._clock = clock
        self._log = log
        self._message = message
        self._by_sender: dict[str, _Fault] = {}

    def current(self) -> dict[str, _Fault]:
        since_us = self._clock.monotonic_us() - _SHOWN_US
        self._by_sender = {
            sender: fault
            for sender, fault in self._by_sender.items()
            if fault.seen_us > since_us or self._is_still_ahead(fault)
        }
        return self._by_sender

    def _is_still_ahead(self, fault: _Fault) -> bool:
        return fault.early is not None and fault.early.is_still_ahead(self._clock.now_ns())

    def note(self, sender: str, sentence: str, early: _EarlyAlert | None = None, **attrs: object) -> None:
        earlier = self.current().get(sender)
        if earlier is None and len(self._by_sender) >= SENDERS_MAX:
            return
        logged_us = now_us = self._clock.monotonic_us()
        if earlier is not None and now_us - earlier.logged_us < _LOG_AGAIN_US:
            logged_us = earlier.logged_us
        else:
            self._log.warning(self._message, extra={"attrs": {"sender": sender, **attrs}})
        if earlier is not None and self._is_still_ahead(earlier):
            early = earlier.early  # The first report of an alert shows its lifetime best.
        self._by_sender[sender] = _Fault(sentence, now_us, logged_us, early)


class SenderFaults:
    """What has been wrong with the senders in the last five minutes."""

    def __init__(self, clock: Clock, log: logging.Logger) -> None:
        self._clock = clock
        self._invalid = _Faults(clock, log, "Failed to validate alerts")
        self._over_limit = _Faults(clock, log, "Refused alerts at a limit")
        self._behind = _Faults(clock, log, "The clock of a sender seems to be behind")
        self._ahead = _Faults(clock, log, "The clock of a sender seems to be ahead")
        self._late_firings: dict[_Firing, tuple[int, int]] = {}
        """For each firing, this has the latest end and the number of late reports that have moved it."""

    def warnings(self) -> list[str]:
        """Return a sentence for each fault."""
        kinds = self._behind, self._ahead, self._invalid, self._over_limit
        return [fault.sentence for faults in kinds for fault in faults.current().values()]

    def wrong_clock(self, alert: StoredAlert, *, has_ended: bool) -> str:
        """Return the sentence about a clock that puts the state of an alert in doubt, or an empty text."""
        faults = self._behind if has_ended else self._ahead
        fault = faults.current().get(_sender_of(alert))
        return "" if fault is None else fault.sentence

    def note_invalid(self, address: str, reason: str) -> None:
        """Note that alerts from an IP address were refused. A Unix socket has no address."""
        sender = address or "a local process"
        reason = reason[:_REASON_CHARS_MAX]
        sentence = f"alerts from {sender} were refused as invalid, so nobody is notified of them: {reason}"
        self._invalid.note(sender, sentence, err=reason)

    def note_lost(self, address: str, status: int) -> None:
        """Note that a post from an IP address was not taken, and its status, which is 400 if it broke off."""
        sender, how = address or "a local process", _HOW_LOST[status]
        sentence = (
            f"a post of alerts from {sender} {how}: "
            "while posts are lost, the resolutions of alerts that run out are held back"
        )
        self._over_limit.note(sender, sentence, err=f"the post {how}")

    def note_untimely(self, alert: StoredAlert, starts_s: int, ends_s: int) -> None:
        """Judge a report that starts in the future, has ended, or has come after the end of the one before."""
        if starts_s == ends_s:
            return  # A report without a start gets its end for one, which says nothing of a clock.
        now_s = self._clock.now_ns() // NS
        ends_in_s = ends_s - now_s
        sender = _sender_of(alert)
        firing = _Firing(sender, alert.fingerprint, starts_s)
        is_late = ends_in_s < _LIFETIME_S - CLOCKS_APART_MAX_S
        if not is_late:
            self._late_firings.pop(firing, None)  # It fires again, so its earlier ends were resolutions.
        # People and scripts, which name no generator, choose late starts and short lives on purpose.
        if ends_in_s >= -_ON_TIME_S and not _generator_of(alert):
            return
        if starts_s - now_s > CLOCKS_APART_MAX_S:
            sentence = (
                f"the clock of {sender} seems to be ahead of the node's: "
                "its alerts start in the future, and their resolutions take effect late"
            )
            early = _EarlyAlert(alert, ends_s - starts_s)
            self._ahead.note(sender, sentence, early, starts_in=f"{starts_s - now_s}s")
        elif starts_s <= now_s and is_late and self._keeps_moving(firing, ends_s):
            effect = "run out between its repeats" if ends_in_s > 0 else "arrive as ended and notify nobody"
            doubt = ", or its endsAt is too near" if ends_in_s >= -_ON_TIME_S else ""
            sentence = (
                f"the clock of {sender} seems to be behind the node's{doubt}: its firing alerts {effect}"
            )
            self._behind.note(sender, sentence, ends_in=f"{ends_in_s}s")

    def _keeps_moving(self, firing: _Firing, ends_s: int) -> bool:
        """Count a late report, and return whether it is one of several that have each brought a later end."""
        latest_end_s, reports = self._late_firings.pop(firing, (ends_s, 1))
        has_moved = ends_s > latest_end_s
        reports += has_moved
        self._late_firings[firing] = max(ends_s, latest_end_s), reports
        if len(self._late_firings) > _FIRINGS_MAX:
            del self._late_firings[next(iter(self._late_firings))]
        return has_moved and reports >= _LATE_REPORTS_MIN


def _generator_of(alert: StoredAlert) -> str:
    *_, url, _ = alert.fields()
    return url


def _sender_of(alert: StoredAlert) -> str:
    """Name the sender by the alert, because behind a proxy all senders have one address."""
    if host := _HOST.match(_generator_of(alert)):
        return host[1][:_NAME_CHARS_MAX]
    return f"the sender of {alert.labels.get('alertname', 'an alert without a name')[:_NAME_CHARS_MAX]}"

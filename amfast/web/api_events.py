"""``/api/v2/events``: a stream of server-sent events that announces changes, so that clients need not poll."""

from __future__ import annotations

from typing import Final

from amfast.model.timestamp import Time, format_ms
from amfast.runtime.clock import Clock, Timer
from amfast.web.message import Request, Response
from amfast.web.ports import AlertReader, SilenceStore, StatusReader
from amfast.web.streaming import Feed

LOOK_S: Final = 1.0
"""The node checks for changes at this interval, and announces those in between as one."""
BUSY_LOOKS: Final = 5
"""Alerts that change constantly are checked only once in this many intervals, as each event makes all clients ask."""
SAVED_LOOKS_MAX: Final = 3 * BUSY_LOOKS
"""Quiet intervals save up to this much credit, with which alerts may be checked in consecutive intervals."""
ALIVE_LOOKS: Final = 5
"""A heartbeat follows this many checks without a change, so that clients can detect a lost connection."""
_HEADERS: Final = (("Content-Type", "text/event-stream"), ("X-Accel-Buffering", "no"))
_ALERTS, _SILENCES, _CLUSTER = "alerts", "silences", "cluster"


class EventsApi:
    """Checks for changes once for all clients, and only while there are any."""

    def __init__(
        self, reader: AlertReader, silences: SilenceStore, status: StatusReader, clock: Clock
    ) -> None:
        self._reader = reader
        self._silences = silences
        self._status = status
        self._clock = clock
        self._feeds: set[Feed] = set()
        self._timer: Timer | None = None
        self._known: dict[str, object] = {}
        self._silences_seen = -1
        self._silences_steady_until_ns = 0
        self._silences_changes = 0
        self._quiet_looks = 0
        self._saved_looks = SAVED_LOOKS_MAX
        """This credit grows with each check, and shrinks by ``BUSY_LOOKS`` when alerts have changed."""

    def get(self, _request: Request) -> Response:
        """Open a stream that announces all kinds of data at once, and from then on those that change."""
        if self._timer is None:
            self._known = {}
            self._look()  # This sets the baseline for later changes.
        feed = Feed(_events((_ALERTS, _SILENCES, _CLUSTER)), self._feeds.discard)
        self._feeds.add(feed)
        return Response(200, b"", _HEADERS, parts=feed)

    def _look_again(self) -> None:
        if self._feeds:
            self._look()
        else:
            self._timer = None

    def _look(self) -> None:
        self._timer = self._clock.call_later(LOOK_S, self._look_again)
        began_us = self._clock.monotonic_us()
        alerts: object = self._known.get(_ALERTS)
        if alerts is None or self._saved_looks >= BUSY_LOOKS:
            alerts = self._reader.alerts_state()
            if alerts != self._known.get(_ALERTS):
                self._saved_looks -= BUSY_LOOKS
        self._saved_looks = min(self._saved_looks + 1, SAVED_LOOKS_MAX)
        seen = {_ALERTS: alerts, _SILENCES: self._silences_state(), _CLUSTER: self._status.cluster()}
        changed = tuple(name for name, state in seen.items() if self._known.get(name) != state)
        self._known = seen
        self._quiet_looks = 0 if changed else self._quiet_looks + 1
        if changed:
            self._reader.note_announced(began_us)
            self._broadcast(_events(changed))
        elif self._quiet_looks % ALIVE_LOOKS == 0:
            text = b"event: alive\ndata: %b\n\n" % format_ms(Time(self._clock.now_ns())).encode()
            self._broadcast(text)

    def _broadcast(self, text: bytes) -> None:
        """Queue an event for every client. Their streams pause before they write it."""
        for feed in self._feeds:
            feed.put(text)

    def _silences_state(self) -> int:
        """Return a number that changes when a silence is edited, becomes active or expires."""
        version = self._silences.version
        if version != self._silences_seen or self._clock.now_ns() >= self._silences_steady_until_ns:
            self._silences_seen = version
            self._silences_steady_until_ns = self._silences.steady_until_ns()
            self._silences_changes += 1
        return self._silences_changes


def _events(names: tuple[str, ...]) -> bytes:
    return b"".join(b"data: %b\n\n" % name.encode() for name in names)

"""``/api/v2/events``: who listens is told what has changed, so that nobody has to ask for lists again and again."""

from __future__ import annotations

from typing import Final

from amfast.model.timestamp import Time, format_ms
from amfast.runtime.clock import Clock, Timer
from amfast.web.message import Request, Response
from amfast.web.ports import AlertReader, SilenceStore, StatusReader
from amfast.web.streaming import Feed

LOOK_S: Final = 1.0
"""Between two looks at what there is; changes in between are told as one."""
BUSY_LOOKS: Final = 5
"""Where alerts change all the time, they are looked at this seldom: all who listen ask, and nobody reads faster."""
SAVED_LOOKS_MAX: Final = 3 * BUSY_LOOKS
"""After a while without changes, so many looks at alerts may follow one another without a pause."""
ALIVE_LOOKS: Final = 5
"""After so many looks without a change, a sign of life: a client that misses it knows that the connection is lost."""
_HEADERS: Final = (("Content-Type", "text/event-stream"), ("X-Accel-Buffering", "no"))
_ALERTS, _SILENCES, _CLUSTER = "alerts", "silences", "cluster"


class EventsApi:
    """Looks for changes itself, once for all who listen, and only while somebody does."""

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
        """Grows with each look, and shrinks by ``BUSY_LOOKS`` when alerts have changed."""

    def get(self, _request: Request) -> Response:
        """Tell of everything at once, and then of what changes."""
        if self._timer is None:
            self._known = {}
            self._look()  # what changes from now on is news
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
        """Another number when a silence changed, or has begun or ended by itself."""
        version = self._silences.version
        if version != self._silences_seen or self._clock.now_ns() >= self._silences_steady_until_ns:
            self._silences_seen = version
            self._silences_steady_until_ns = self._silences.steady_until_ns()
            self._silences_changes += 1
        return self._silences_changes


def _events(names: tuple[str, ...]) -> bytes:
    return b"".join(b"data: %b\n\n" % name.encode() for name in names)

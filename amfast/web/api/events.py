"""``/api/v2/events``: a stream of server-sent events that announces changes, so that clients need not poll."""

from math import ceil
from typing import Final

from amfast.model.timestamp import Time, format_ms
from amfast.runtime.clock import Clock, Timer
from amfast.web.message import Response, WebRequest
from amfast.web.ports import AlertReader, SilenceStore, StatusReader
from amfast.web.server.streaming import Feed

POLL_S: Final = 1.0
"""The node checks for changes at this interval, and announces those in between as one."""
CLIENTS_PER_POLL: Final = 250
"""Each event makes all clients ask, so announcing alerts costs one interval of credit for every so many clients."""
BUSY_POLLS_MAX: Final = 5
"""However many clients listen, changed alerts are announced once in this many intervals."""
SAVED_POLLS_MAX: Final = 3 * BUSY_POLLS_MAX
"""Quiet intervals save up to this much credit, with which alerts may be announced in consecutive intervals."""
REPEAT_POLLS: Final = (1, 2, 5)
"""In a cluster an event is repeated so many intervals later, as clients may ask a node that gets the change late."""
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
        self._last_states: dict[str, object] = {}
        self._silences_seen = -1
        self._silences_steady_until_ns = 0
        self._silences_changes = 0
        self._polls = 0
        self._changed_in: dict[str, int] = {}
        """The number of the check that has last found a change, for each kind of data."""
        self._due: set[str] = set()
        self._saved_polls = SAVED_POLLS_MAX
        """This credit grows with each check, and shrinks when alerts are announced."""

    def get(self, _request: WebRequest) -> Response:
        """Open a stream that announces all kinds of data at once, and from then on those that change."""
        if self._timer is None:
            self._last_states = {}
            self._poll()  # This sets the baseline for later changes.
        feed = Feed(_events((_ALERTS, _SILENCES, _CLUSTER)), self._feeds.discard)
        self._feeds.add(feed)
        return Response(200, b"", _HEADERS, parts=feed)

    def _poll_again(self) -> None:
        if self._feeds:
            self._poll()
        else:
            self._timer = None

    def _poll(self) -> None:
        self._timer = self._clock.call_later(POLL_S, self._poll_again)
        self._polls += 1
        self._note_changes()
        self._saved_polls = min(self._saved_polls + 1, SAVED_POLLS_MAX)
        cost = min(ceil(len(self._feeds) / CLIENTS_PER_POLL), BUSY_POLLS_MAX)
        can_afford_alerts = self._saved_polls >= cost
        affordable = (_ALERTS, _SILENCES, _CLUSTER) if can_afford_alerts else (_SILENCES, _CLUSTER)
        announced = tuple(name for name in affordable if name in self._due)
        self._due.difference_update(announced)
        if _ALERTS in announced:
            self._saved_polls -= cost
        # By the heartbeat, clients notice at once that their node has frozen, and ask the others.
        alive = b"event: alive\ndata: %b\n\n" % format_ms(Time(self._clock.now_ns())).encode()
        self._broadcast(_events(announced) or alive)

    def _note_changes(self) -> None:
        cluster = self._status.cluster()
        setup = cluster, self._status.config_hash()
        states = {_ALERTS: self._reader.alerts_state(), _SILENCES: self._silences_state(), _CLUSTER: setup}
        # A node that comes or goes may have given clients other alerts and silences than this one has, and a reload
        # may change any answer.
        has_other_setup = self._last_states.get(_CLUSTER) != setup
        for name, state in states.items():
            if has_other_setup or self._last_states[name] != state:
                self._changed_in[name] = self._polls
                self._due.add(name)
            elif len(cluster.peers) > 1 and self._polls - self._changed_in[name] in REPEAT_POLLS:
                self._due.add(name)
        self._last_states = states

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

"""Server-sent events on a real socket, read as a browser's EventSource reads them."""

import http.client
from collections.abc import Iterator
from contextlib import ExitStack
from typing import Self

import pytest

from amfast.model.silence import MatcherSpec, Silence
from amfast.model.timestamp import NS
from amfast.web.api.events import POLL_S
from amfast.web.site_options import SiteOptions
from tests.support.alert_side import body_of
from tests.support.alerts import alert
from tests.support.waiting import PATIENCE_S
from tests.support.web import BUILD, ServerThread, StandIns, SteeredClock, ask, make_site

FAR_S = 4_000_000_000
EVERYTHING = ["alerts", "silences", "cluster"]


class EventSource:
    """One client; iterating gives the type and the data of each event, until the answer ends."""

    def __init__(self, port: int) -> None:
        self._connection = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE_S)
        headers = {"Accept": "text/event-stream", "Accept-Encoding": "gzip, deflate, br, zstd"}
        self._connection.request("GET", "/api/v2/events", headers=headers)
        self.answer = self._connection.getresponse()

    def __iter__(self) -> Iterator[tuple[str, str]]:
        kind, data = "message", ""
        while line := self.answer.readline().decode():
            name, _, value = line.rstrip("\n").partition(": ")
            if name == "event":
                kind = value
            elif name == "data":
                data = value
            elif not name:
                yield kind, data
                kind, data = "message", ""

    def changes(self, count: int) -> list[str]:
        """The next so many messages."""
        messages = (data for kind, data in self if kind == "message")
        return [next(messages) for _ in range(count)]

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_exc: object) -> None:
        self.answer.close()
        self._connection.close()


class Served:
    def __init__(self) -> None:
        self.clock = SteeredClock()
        self.behind = StandIns(self.clock)
        site = make_site(self.behind, SiteOptions(BUILD, gets_max=1, timeout_ns=30 * NS))
        self.thread = ServerThread(site.handle, self.clock)

    def post(self, name: str, ends: float = FAR_S) -> None:
        body = body_of(alert(alertname=name, ends=ends))
        assert ask(self.thread.port, "POST", "/api/v2/alerts", body).status == 200

    def let_pass(self, seconds: float) -> None:
        for _ in range(int(seconds / POLL_S)):
            self.thread.call(self.clock.let_pass(POLL_S))


@pytest.fixture
def served() -> Iterator[Served]:
    served = Served()
    with served.thread:
        yield served


def test_a_listener_gets_all_kinds_of_events_first_and_then_the_changes(served: Served) -> None:
    with EventSource(served.thread.port) as events:
        assert events.answer.status == 200
        assert events.answer.getheader("Content-Type") == "text/event-stream"
        assert events.answer.getheader("Content-Encoding") is None
        assert events.changes(3) == EVERYTHING
        served.post("a")
        assert events.changes(1) == ["alerts"]
        specs = ((MatcherSpec(0, "alertname", "a"),),)
        now_ns = served.behind.clock.now_ns()
        silence = Silence("", specs, now_ns, now_ns + 60 * NS, 0, "me", "", {})
        served.thread.call(_later(lambda: served.behind.silences.set(silence)))
        assert events.changes(1) == ["silences"]
        served.let_pass(60)
        assert events.changes(1) == ["silences"], "it has ended by itself"


def test_an_alert_that_is_posted_again_is_no_news(served: Served) -> None:
    served.post("a")
    with EventSource(served.thread.port) as events:
        assert events.changes(3) == EVERYTHING
        served.post("a", ends=FAR_S + 60)
        served.let_pass(2 * POLL_S)
        assert next(iter(events))[0] == "alive"


def test_listeners_take_no_place_and_no_time_from_others(served: Served) -> None:
    with EventSource(served.thread.port) as one, EventSource(served.thread.port) as other:
        assert one.changes(3) == other.changes(3) == EVERYTHING
        assert ask(served.thread.port, "GET", "/api/v2/alerts").status == 200
        served.let_pass(40)
        assert next(iter(one))[0] == "alive"
        served.post("after the timeout of requests")
        assert one.changes(1) == other.changes(1) == ["alerts"]


def test_however_many_listen_all_get_an_event_for_a_change(served: Served) -> None:
    with ExitStack() as stack:
        many = [stack.enter_context(EventSource(served.thread.port)) for _ in range(201)]
        assert all(events.changes(3) == EVERYTHING for events in many)
        served.post("a")
        assert all(events.changes(1) == ["alerts"] for events in many)


def test_the_answer_ends_well_when_the_node_stops() -> None:
    served = Served()
    with served.thread:
        events = EventSource(served.thread.port)
        assert events.changes(3) == EVERYTHING
    with events:
        assert list(events) == []  # an answer cut off would raise IncompleteRead or a reset


async def _later(call) -> None:
    call()

"""Lists asked for again by somebody who has them, over one connection that goes on."""

import http.client
from collections.abc import Callable, Iterator

import pytest

from amfast.model.silence import MatcherSpec, Silence
from amfast.model.timestamp import NS
from tests.support.alert_side import body_of
from tests.support.alerts import alert
from tests.support.web import RealClock, ServerThread, StandIns, make_site

FAR_S = 4_000_000_000
SUMMARY = "/api/v2/alerts/groups/summary"


class Client:
    def __init__(self, port: int) -> None:
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=20)

    def get(self, target: str, known: str | None = None, **headers: str) -> tuple[int, str | None, bytes]:
        """Status, ETag and body."""
        if known is not None:
            headers["If-None-Match"] = known
        self.connection.request("GET", target, headers=headers)
        answer = self.connection.getresponse()
        if answer.status == 304:
            assert answer.getheader("Content-Length") is None
        return answer.status, answer.getheader("ETag"), answer.read()

    def post(self, *names: str, ends: float = FAR_S) -> None:
        body = body_of(*(alert(alertname=name, ends=ends) for name in names))
        self.connection.request("POST", "/api/v2/alerts", body, {"Content-Type": "application/json"})
        assert self.connection.getresponse().read() == b""


@pytest.fixture
def client() -> Iterator[Client]:
    clock = RealClock()
    thread = ServerThread(make_site(StandIns(clock)).handle, clock)
    with thread:
        client = Client(thread.port)
        yield client
        client.connection.close()


@pytest.mark.parametrize("encoding", ["identity", "gzip"])
def test_the_summary_is_sent_again_only_when_something_has_changed(client: Client, encoding: str) -> None:
    names = [f"a{number}" for number in range(30)]
    client.post(*names)
    ask = {"Accept-Encoding": encoding}
    status, tag, _ = client.get(SUMMARY, **ask)
    assert status == 200
    assert tag is not None
    client.post(*names, ends=FAR_S + 60)  # posted again, as Prometheus does every minute
    assert client.get(SUMMARY, tag, **ask) == (304, tag, b"")
    assert client.get(SUMMARY, f'"other", {tag}', **ask) == (304, tag, b"")
    client.post("b")
    status, other, body = client.get(SUMMARY, tag, **ask)
    assert status == 200
    assert other != tag
    assert body != b""


@pytest.mark.parametrize("target", ["/api/v2/alerts", "/api/v2/silences", "/api/v2/receivers"])
def test_other_lists_have_a_tag_for_a_client_that_asks(client: Client, target: str) -> None:
    assert client.get(target)[:2] == (200, None)
    status, tag, _ = client.get(target, '""')
    assert status == 200
    assert client.get(target, tag) == (304, tag, b"")


@pytest.mark.parametrize("target", ["/api/v2/alerts", "/api/v2/alerts/groups"])
def test_a_list_in_parts_is_sent_again_only_when_it_says_something_else(client: Client, target: str) -> None:
    names = [f"a{number}" for number in range(2000)]
    client.post(*names)
    assert client.get(target)[:2] == (200, None)
    status, tag, body = client.get(target, '""')
    assert status == 200
    assert tag is not None
    assert len(body) > 1 << 18
    assert client.get(target, tag) == (304, tag, b"")
    client.post(names[-1], ends=FAR_S + 60)  # the list shows its end and when it was last received
    status, other, body = client.get(target, tag)
    assert status == 200
    assert other != tag
    assert len(body) > 1 << 18


def test_a_long_list_of_silences_is_sent_again_only_when_one_has_changed() -> None:
    clock = RealClock()
    behind = StandIns(clock)

    def silence(name: str) -> str:
        now_ns = clock.now_ns()
        specs = ((MatcherSpec(0, "alertname", name),),)
        return behind.silences.set(Silence("", specs, now_ns, now_ns + 3600 * NS, 0, "me", "x" * 99, {}))

    known = [silence(f"a{number}") for number in range(1200)]
    thread = ServerThread(make_site(behind).handle, clock)
    with thread:
        client = Client(thread.port)
        status, tag, body = client.get("/api/v2/silences", '""')
        assert status == 200
        assert tag is not None
        assert len(body) > 1 << 18
        assert client.get("/api/v2/silences", tag) == (304, tag, b"")
        assert client.get("/api/v2/silences?expired=false", tag, **{"Accept-Encoding": "gzip"})[0] == 304
        thread.call(_later(lambda: behind.silences.expire(known[700])))
        status, other, _ = client.get("/api/v2/silences", tag)
        assert status == 200
        assert other != tag
        client.connection.close()


async def _later(call: Callable[[], object]) -> None:
    call()


def test_an_error_has_no_tag(client: Client) -> None:
    assert client.get(f"{SUMMARY}?limit=x", "*")[:2] == (400, None)

"""Compressed answers on a real socket, unpacked as any client does it."""

import gzip
from collections.abc import Callable, Iterator
from compression import zstd

import pytest

from amfast.web.compression import CACHED_BYTES_MAX
from tests.support.alert_side import body_of
from tests.support.alerts import alert
from tests.support.web import Answer, RealClock, ServerThread, StandIns, ask, make_site

UNPACK: dict[str, Callable[[bytes], bytes]] = {"gzip": gzip.decompress, "zstd": zstd.decompress}
LISTS = ["/api/v2/alerts", "/api/v2/alerts/groups"]
FAR_S = 4_000_000_000


class Served:
    """A site for alerts."""

    def __init__(self) -> None:
        clock = RealClock()
        self.behind = StandIns(clock)
        self.thread = ServerThread(make_site(self.behind).handle, clock)

    def post(self, alerts: int) -> None:
        body = body_of(
            *(alert(alertname=f"a{i % 7}", instance=f"node-{i}", ends=FAR_S) for i in range(alerts))
        )
        assert ask(self.thread.port, "POST", "/api/v2/alerts", body).status == 200

    def ask(self, target: str, *headers: str) -> Answer:
        return ask(self.thread.port, "GET", target, headers=headers)


@pytest.fixture(scope="module")
def served() -> Iterator[Served]:
    served = Served()
    with served.thread:
        served.post(5000)
        yield served


@pytest.mark.parametrize("target", LISTS)
@pytest.mark.parametrize(("taken", "coding"), [("gzip, deflate, br, zstd", "zstd"), ("gzip", "gzip")])
def test_a_long_list_is_the_same_when_it_is_unpacked(
    target: str, taken: str, coding: str, served: Served
) -> None:
    plain, packed = served.ask(target), served.ask(target, f"Accept-Encoding: {taken}")
    assert len(plain.body) > 2 * CACHED_BYTES_MAX
    assert packed.header("Content-Encoding") == coding
    assert ("Vary", "Accept-Encoding") in packed.headers
    assert UNPACK[coding](packed.body) == plain.body
    assert len(packed.body) < len(plain.body) / 5


@pytest.mark.parametrize("asked", [(), ("Accept-Encoding: br",), ("Accept-Encoding: gzip;q=0",)])
def test_a_client_that_does_not_ask_gets_no_compression(asked: tuple[str, ...], served: Served) -> None:
    answer = served.ask("/api/v2/alerts", *asked)
    assert [name for name, _ in answer.headers] == [
        "Content-Type",
        "Cache-Control",
        "Transfer-Encoding",
        "Connection",
        "Date",
    ]
    assert answer.body.startswith(b"[{")


def test_an_answer_that_fits_into_a_packet_stays_as_it_is(served: Served) -> None:
    answer = served.ask("/api/v2/receivers", "Accept-Encoding: gzip")
    assert answer.header("Content-Encoding") is None
    assert answer.body.startswith(b"[{")


@pytest.mark.parametrize("size", [2000, 2 * CACHED_BYTES_MAX + 1])
@pytest.mark.parametrize("coding", UNPACK)
def test_a_configuration_is_compressed_whatever_its_size(
    size: int, coding: str, served: Served, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(served.behind, "config_text", lambda: "#" * size)
    answer = served.ask("/api/v2/status", f"Accept-Encoding: {coding}")
    assert answer.header("Content-Encoding") == coding
    assert b'"original":"' + b"#" * size + b'"' in UNPACK[coding](answer.body)


def test_a_wrong_filter_is_reported_to_a_client_that_takes_gzip(served: Served) -> None:
    answer = served.ask("/api/v2/alerts?filter=%7B", "Accept-Encoding: gzip")
    assert answer.status == 400
    assert answer.body.startswith(b'"')

"""Requests whose expressions take long are answered after a thread has done that work."""

import asyncio
import gzip
import json
from collections.abc import Iterator
from urllib.parse import quote

import pytest

from amfast.web.compression import _packed
from amfast.web.json_out import json_in_portions
from amfast.web.message import Part, Response, WebRequest, parse_target
from tests.support.searches import HeldSearches, joined
from tests.support.web import RealClock, ServerThread, StandIns, SteeredClock, exchange, make_site

HARD = quote("(.?){1000}" * 60 + "unused")
"""This is quick to compile, but takes more than a budget to search even for a short name."""


@pytest.mark.parametrize(
    ("target", "status", "names"),
    [
        (f"/api/v2/receivers?receiver_matchers=name=~%22{HARD}%22", 200, ["unused"]),
        (f"/api/v2/alerts?receiver={HARD}", 200, []),
        (f"/api/v2/alerts/groups?receiver={HARD}&filter=a=~(", 400, None),
        (f"/api/v2/alerts?receiver={'a' * 3000}", 200, []),
    ],
    ids=["receivers", "alerts", "wrong", "long"],
)
def test_a_query_is_answered_once_its_thread_is_done(
    target: str, status: int, names: list[str] | None, monkeypatch: pytest.MonkeyPatch
) -> None:
    held, site = HeldSearches(monkeypatch), make_site(StandIns(RealClock()))

    async def main() -> Response:
        answer = site.handle(WebRequest("GET", parse_target(target.encode()), []))
        assert not isinstance(answer, Response)
        held.release()
        return await answer

    response = asyncio.run(main())
    assert held.begun
    assert response.status == status
    assert names is None or [one["name"] for one in json.loads(response.body)] == names


def awaiting_parts() -> Iterator[Part]:
    """Each piece is made of what the part before it has awaited."""
    found: list[bytes] = []

    async def search() -> None:
        await asyncio.sleep(0)
        found.append(b"found%d" % len(found))

    for number in range(2):
        yield search
        yield found[number]


def test_the_server_awaits_the_parts_that_ask_for_it() -> None:
    with ServerThread(lambda _request: json_in_portions(awaiting_parts()), SteeredClock()) as server:
        received = exchange(server.port, b"GET / HTTP/1.0\r\n\r\n")
    assert received.endswith(b"\r\n\r\nfound0found1")


def test_compression_passes_such_parts_on() -> None:
    assert gzip.decompress(asyncio.run(joined(_packed(awaiting_parts(), "gzip")))) == b"found0found1"

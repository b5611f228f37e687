"""Whole runs of ``amfast-load``, against servers that go away."""

import asyncio
import contextlib
import os
import sys
from pathlib import Path

from amfast.programs.load.plan import Plan
from amfast.programs.load.process import ServerProcess
from amfast.programs.load.run import LoadOutcome, LoadRun
from amfast.programs.load.target import Target

OK = b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"
READY = """
import http.server, sys

class Ready(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()

http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Ready).serve_forever()
"""


async def accept(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    """Take every POST until the client goes away."""
    with contextlib.suppress(asyncio.IncompleteReadError, ConnectionError):
        while head := await reader.readuntil(b"\r\n\r\n"):
            await reader.readexactly(int(head.partition(b"Content-Length: ")[2].partition(b"\r\n")[0]))
            writer.write(OK)
    writer.close()


def test_a_target_that_is_gone_does_not_keep_the_others_waiting():
    async def main() -> LoadOutcome:
        alive = await asyncio.start_server(accept, "127.0.0.1", 0)
        gone = await asyncio.start_server(lambda _, writer: gone_for_good(writer), "127.0.0.1", 0)

        async def gone_for_good(writer: asyncio.StreamWriter) -> None:
            gone.close()
            writer.close()

        targets = tuple(Target("127.0.0.1", one.sockets[0].getsockname()[1]) for one in (alive, gone))
        outcome = await LoadRun(Plan(targets, alerts=100, batch=1, duration_s=1.0)).go()
        alive.close()
        return outcome

    tally = asyncio.run(asyncio.wait_for(main(), 30)).tally
    taken, lost = (sum(kind.statuses[status] for kind in tally.kinds.values()) for status in ("200", "0"))
    assert taken == lost > 40, "one in a quarter of a second would be four"


def test_a_page_finds_no_news_where_there_is_no_stream_of_events_and_says_so():
    async def refuse(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(asyncio.IncompleteReadError, ConnectionError):
            await reader.readuntil(b"\r\n\r\n")
            writer.write(b"HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n")
        writer.close()

    async def main() -> LoadOutcome:
        async with await asyncio.start_server(refuse, "127.0.0.1", 0) as other:
            target = Target("127.0.0.1", other.sockets[0].getsockname()[1])
            return await LoadRun(Plan((target,), alerts=0, pages=2, duration_s=0.3)).go()

    (events,) = asyncio.run(asyncio.wait_for(main(), 30)).tally.kinds.values()
    assert events.statuses == {"404": 2}
    assert list(events.problems) == ["no stream of events: --pages are for amfast"]


def test_a_page_asks_again_when_too_many_ask_at_one_time():
    answers = [b"HTTP/1.1 503 Busy\r\nContent-Length: 0\r\n\r\n", OK]

    async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(asyncio.IncompleteReadError, ConnectionError):
            while head := await reader.readuntil(b"\r\n\r\n"):
                if b"/events" in head:
                    writer.write(b"HTTP/1.1 200 OK\r\n\r\ndata: alerts\n\n")
                else:
                    writer.write(answers.pop(0))
        writer.close()

    async def main() -> LoadOutcome:
        async with await asyncio.start_server(answer, "127.0.0.1", 0) as server:
            target = Target("127.0.0.1", server.sockets[0].getsockname()[1])
            return await LoadRun(Plan((target,), alerts=0, pages=1, duration_s=1.0)).go()

    kinds = asyncio.run(asyncio.wait_for(main(), 30)).tally.kinds
    assert kinds[
        "GET /api/v2/alerts/groups/summary?incidents=true&limit=50&fold=true&live=true"
    ].statuses == {
        "503": 1,
        "200": 1,
    }


def test_what_a_terminal_sends_to_all_in_the_foreground_does_not_reach_the_server(tmp_path: Path):
    (tmp_path / "ready.py").write_text(READY)

    async def main() -> int:
        async with ServerProcess(f"{sys.executable} {tmp_path}/ready.py {{port}}") as server:
            return os.getpgid(server.pid)

    assert asyncio.run(main()) != os.getpgid(0)

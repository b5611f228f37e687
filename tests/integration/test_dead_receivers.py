"""Receivers that refuse, fail or hang, beside others, in one process."""

import asyncio
import json
import socket
import ssl
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from amfast.config.receivers import BUILT
from amfast.notify.queue.traffic import DEAD_AFTER, DEAD_SPACING_US, IN_FLIGHT_MAX
from tests.support.certificates import Authority
from tests.support.every_kind import entry, friendly
from tests.support.node_process import NodeProcess
from tests.support.recording_server import Neighbourhood, RecordingServer
from tests.support.sink import Sink
from tests.support.waiting import eventually
from tests.support.web import ask

GROUPS = 1000
OTHERS = 20
CONFIG = """
route:
  receiver: healthy
  group_by: [g]
  group_wait: 1s
  group_interval: 30s
  routes:
  - {receiver: dead, matchers: [kind="dead"]}
  - {receiver: both, matchers: [kind="both"]}
receivers:
- {name: healthy, webhook_configs: [{url: 'GOOD'}]}
- {name: dead, webhook_configs: [{url: 'BAD'}]}
- {name: both, webhook_configs: [{url: 'BAD'}, {url: 'GOOD'}]}
"""


class DeadServer:
    """Takes requests and answers none with 200; ``how`` is ``refuses``, ``fails`` or ``hangs``."""

    def __init__(self, how: str) -> None:
        self.how = how
        self.requests = 0
        self.connections = self.connections_max = 0
        self._socket = socket.create_server(("127.0.0.1", 0), backlog=GROUPS)
        self.url = f"http://127.0.0.1:{self._socket.getsockname()[1]}/"
        self._loop = asyncio.new_event_loop()
        self._end = asyncio.Event()
        self._thread = threading.Thread(target=self._run)
        self._thread.start()

    def _run(self) -> None:
        with asyncio.Runner(loop_factory=lambda: self._loop) as runner:
            runner.run(self._main())

    async def _main(self) -> None:
        if self.how == "refuses":
            self._socket.close()
            await self._end.wait()
        else:
            async with await asyncio.start_server(self._serve, sock=self._socket):
                await self._end.wait()

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.connections += 1
        self.connections_max = max(self.connections_max, self.connections)
        try:
            while await reader.readuntil(b"\r\n\r\n"):
                self.requests += 1
                await reader.readuntil(b"}\n")
                if self.how == "fails":
                    writer.write(b"HTTP/1.1 500 no\r\nContent-Length: 0\r\n\r\n")
        except asyncio.IncompleteReadError, asyncio.CancelledError, ConnectionError:
            pass
        finally:
            writer.close()
            self.connections -= 1

    def close(self) -> None:
        self._loop.call_soon_threadsafe(self._end.set)
        self._thread.join()


@contextmanager
def node(folder: Path, config: str) -> Iterator[int]:
    """The port of a node that has to stop cleanly, whatever its receivers do."""
    with NodeProcess(folder, config=config) as running:
        yield running.port
        assert running.terminate() == 0


def post(port: int, kind: str, count: int) -> None:
    alerts = [{"labels": {"alertname": "A", "kind": kind, "g": f"{kind}{number}"}} for number in range(count)]
    assert ask(port, "POST", "/api/v2/alerts", json.dumps(alerts)).status == 200


@pytest.mark.parametrize("how", ["refuses", "fails", "hangs"])
def test_a_thousand_groups_of_a_dead_receiver_cost_little_and_delay_no_other(
    tmp_path: Path, how: str
) -> None:
    dead, healthy = DeadServer(how), Sink()
    try:
        with node(tmp_path, CONFIG.replace("GOOD", healthy.url("/hook")).replace("BAD", dead.url)) as port:
            began_s = time.monotonic()
            post(port, "dead", GROUPS)
            post(port, "both", OTHERS)
            healthy.posts(OTHERS)  # All earlier groups have flushed, and retry while the next ones wait.
            post(port, "healthy", OTHERS)
            notified = {json.loads(body)["groupLabels"]["g"] for _, body in healthy.posts(2 * OTHERS)}
            lasted_s = time.monotonic() - began_s
            text = ask(port, "GET", "/metrics").body.decode()
    finally:
        dead.close()
        healthy.close()
    assert notified == {f"{kind}{number}" for kind in ("both", "healthy") for number in range(OTHERS)}
    attempts = float(text.split('notification_requests_total{integration="webhook"} ')[1].split()[0])
    breakers = 2
    if how == "hangs":
        # No attempt has failed yet, so nothing counts as dead, and each group makes one attempt and no retry.
        assert attempts - 2 * OTHERS <= GROUPS + OTHERS
    else:
        assert attempts - 2 * OTHERS <= breakers * DEAD_AFTER * 2 + lasted_s * 1e6 / DEAD_SPACING_US
    assert dead.connections_max <= IN_FLIGHT_MAX
    assert "attempts=0" not in (tmp_path / "log").read_text(), "who only waited in line is worth no warning"
    if how != "refuses":
        assert dead.requests > DEAD_AFTER / 2, "the storm did not come"


class Hung(RecordingServer):
    """A server that never answers, answers a byte a second, or never ends its answer."""

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        how = len(self.seen) % 3
        self.seen.append({})
        try:
            while how == 0 and await reader.read(1000):
                pass
            for byte in b"HTTP/1.1 200 OK\r\n" * 10 if how == 1 else b"":
                writer.write(bytes((byte,)))
                await asyncio.sleep(1)
            writer.write(b"HTTP/1.1 500 no\r\n\r\n")
            while how == 2:
                writer.write(bytes(10_000))
                await writer.drain()
        except OSError, asyncio.CancelledError:
            pass
        finally:
            writer.close()


def test_of_a_hundred_receivers_half_hang_and_the_others_are_notified_of_everything_in_time(
    tmp_path: Path,
) -> None:
    """The receivers that hang have a minute to answer, and none of the others waits for that."""
    authority = Authority(tmp_path)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(*authority.sign("outside", dns=("api.pushover.net",)))
    kinds = (sorted(BUILT) * 50)[:50]
    healthy, hung = [friendly(kind, tls=tls) for kind in kinds], [Hung(tls=tls) for _ in kinds]
    outside = Neighbourhood([*healthy, *hung])
    routes, receivers, alerts = [], [], []
    for number, place in enumerate((*healthy, *hung)):
        kind = kinds[number % 50]
        interval = "1s" if number < 50 else "1m"
        routes.append(f"  - {{receiver: r{number}, matchers: [to=r{number}], group_interval: {interval}}}")
        config = f"{{send_resolved: true, {entry(kind, place.port, authority.file)}}}"
        receivers.append(f"- {{name: r{number}, {kind}_configs: [{config}]}}")
        alerts += [{"labels": {"alertname": f"News{n}For{number}.", "to": f"r{number}"}} for n in range(3)]
    tree = ["route:", "  receiver: r0", "  group_by: [alertname]", "  group_wait: 0s", "  routes:", *routes]

    def all_are_notified() -> bool:
        notified = [json.dumps(place.seen) for place in healthy]
        names = [(number, f"News{n}For{number}.") for number in range(50) for n in range(3)]
        assert [(kinds[number], name) for number, name in names if name not in notified[number]] == []
        return True

    try:
        with node(tmp_path, "\n".join([*tree, "receivers:", *receivers])) as port:

            def groups() -> float:
                text = ask(port, "GET", "/metrics").body.decode()
                return float(text.split("\nalertmanager_dispatcher_aggregation_groups ")[1].split()[0])

            def begun() -> float:
                lines = ask(port, "GET", "/metrics").body.decode().splitlines()
                return sum(
                    float(one.split()[1])
                    for one in lines
                    if one.startswith("alertmanager_notifications_total")
                )

            assert ask(port, "POST", "/api/v2/alerts", json.dumps(alerts)).status == 200
            eventually(all_are_notified, "the healthy ones are notified")
            eventually(
                lambda: begun() >= 300,
                "the others hang, or their alerts would resolve without a notification",
            )
            ended = [{**alert, "endsAt": "2020-01-01T00:00:00Z"} for alert in alerts]
            assert ask(port, "POST", "/api/v2/alerts", json.dumps(ended)).status == 200
            eventually(lambda: groups() == 150, "they get the resolution, after which a group is gone")
            assert all(place.seen for place in hung)
    finally:
        outside.close()

"""Runs the web server on real sockets, with small stand-ins for the rest of the node, and has a client for it."""

import asyncio
import logging
import re
import socket
import threading
import time
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from typing import NamedTuple, Self

from amfast.config.load import loads
from amfast.config.secret_digests import digests
from amfast.matching.matcher import Matcher
from amfast.model.health_check import HealthCheckResult
from amfast.model.labels import Labels
from amfast.model.timestamp import NS, Time
from amfast.web.message import Handler
from amfast.web.ports import BuildInfo, ClusterStatus, IntegrationStatus, Ports
from amfast.web.server.connection import ServerConnection
from amfast.web.server.http_server import Server
from amfast.web.server.settings import WebSettings
from amfast.web.site import Site
from amfast.web.site_options import SiteOptions
from tests.support.waiting import PATIENCE_S

LOG = logging.getLogger("test.web")
CONFIG = "route: {receiver: d, group_by: [alertname], group_wait: 1h}\nreceivers: [{name: d}, {name: unused}]"
BUILD = BuildInfo(version="0.0.0")


class RealClock:
    """A Clock over the running event loop."""

    def now_ns(self) -> int:
        return time.time_ns()

    def monotonic_us(self) -> int:
        return time.monotonic_ns() // 1000

    def call_later(self, seconds: float, callback: Callable[[], object]) -> asyncio.TimerHandle:
        return asyncio.get_running_loop().call_later(seconds, callback)

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)

    async def pause(self) -> None:
        await self.sleep(0)

    async def queue_up(self) -> None:
        await self.pause()


class SteeredClock(RealClock):
    """The real time, and what tests let pass besides."""

    def __init__(self) -> None:
        self._passed_us = 0
        self._later: dict[object, tuple[int, asyncio.TimerHandle, Callable[[], object]]] = {}

    def now_ns(self) -> int:
        return super().now_ns() + self._passed_us * 1000

    def monotonic_us(self) -> int:
        return super().monotonic_us() + self._passed_us

    def call_later(self, seconds: float, callback: Callable[[], object]) -> asyncio.TimerHandle:
        key = object()
        timer = super().call_later(seconds, lambda: self._call(key))
        self._later[key] = (self.monotonic_us() + int(seconds * 1e6), timer, callback)
        return timer

    def _call(self, key: object) -> None:
        _, timer, callback = self._later.pop(key)
        if not timer.cancelled():
            timer.cancel()
            callback()

    async def let_pass(self, seconds: float) -> None:
        """Call whatever is due by then."""
        self._passed_us += int(seconds * 1e6)
        for key in [key for key, (due_us, *_) in self._later.items() if due_us <= self.monotonic_us()]:
            self._call(key)


class StandIns:
    """The real alert side behind a stand-in for the rest: status, receivers and reload."""

    def __init__(self, clock: RealClock, config: str = CONFIG) -> None:
        from tests.support.alert_side import AlertSide  # which the fuzzer does without

        self.clock = clock
        self.side = AlertSide(clock, config)
        asyncio.run(self.side.dispatcher.run())
        self.silences = self.side.silences
        self._receivers = [(each.name, {"name": each.name}) for each in loads(config, "").receivers]
        self.reloads_begun = self.reloads = 0
        self.reload_error: Exception | None = None
        self.reload_waits_s = 0.0
        self.uptime = Time(clock.now_ns())

    def config_hash(self) -> int:
        return 0

    def config_text(self) -> str:
        return "route:\n  receiver: d\n"

    def extra_config_text(self) -> str:
        return ""

    async def secret_digests(self) -> dict[str, str]:
        return digests(loads("route: {receiver: a}\nreceivers: [{name: a}]", "")) | {"templates": ""}

    def cluster(self) -> ClusterStatus:
        return ClusterStatus(None, "disabled", ())

    def receivers(self) -> Sequence[tuple[str, Labels]]:
        return self._receivers

    def integrations(self) -> dict[str, Sequence[IntegrationStatus]]:
        return {name: self._integrations_of(name) for name, _ in self._receivers}

    def _integrations_of(self, receiver: str) -> Sequence[IntegrationStatus]:
        never = IntegrationStatus("webhook", 0, send_resolved=True)
        failing = IntegrationStatus(
            "webhook",
            1,
            send_resolved=False,
            attempted_at_ns=NS,
            took_ns=NS // 4,
            error="connection refused",
            next_at_ns=5 * NS,
        )
        return [never, failing] if receiver == "d" else []

    def resolve_timeout_ns(self) -> int:
        return 300 * NS

    async def reload(self, _user: str) -> None:
        self.reloads_begun += 1
        await asyncio.sleep(self.reload_waits_s)
        if self.reload_error is not None:
            raise self.reload_error
        self.reloads += 1

    def ports(self) -> Ports:
        return Ports(
            self.side.store,
            self.side.queries,
            self.silences,
            self,
            self.reload,
            self.explain,
            self.health_check,
        )

    async def health_check(self) -> HealthCheckResult:
        return HealthCheckResult("", 0, (), (), (), ())

    async def explain(
        self, matchers: Sequence[Matcher], limit: int, **_: object
    ) -> tuple[int, Sequence[object]]:
        return limit, [str(matcher) for matcher in matchers]


def make_site(stand_ins: StandIns, options: SiteOptions | None = None) -> Site:
    return Site(
        stand_ins.ports(),
        options or SiteOptions(BUILD),
        clock=stand_ins.clock,
        log=LOG,
    )


class ServerThread:
    """A server on a loopback port in a thread of its own; a context manager."""

    def __init__(
        self,
        handler: Handler,
        clock: RealClock,
        loop_factory: Callable[[], object] | None = None,
        settings: WebSettings | None = None,
    ):
        self.server = Server(handler, clock=clock, log=LOG, settings=settings)
        self._loop = (loop_factory or asyncio.new_event_loop)()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._started = threading.Event()
        self.port = 0

    def _run(self) -> None:
        asyncio.set_event_loop(self._loop)
        self._loop.run_until_complete(self._start())
        self._started.set()
        self._loop.run_forever()

    async def _start(self) -> None:
        self.port = await self.server.listen("127.0.0.1:0")
        await self.server.start()

    def call(self, coroutine, timeout_s: float = PATIENCE_S):
        return asyncio.run_coroutine_threadsafe(coroutine, self._loop).result(timeout_s)

    def __enter__(self) -> Self:
        self._thread.start()
        assert self._started.wait(PATIENCE_S)
        return self

    def __exit__(self, *_exc: object) -> None:
        self.call(self.server.stop(0.2))
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join(PATIENCE_S)
        self._loop.close()


class Answer(NamedTuple):
    status: int
    headers: list[tuple[str, str]]
    body: bytes

    def header(self, name: str) -> str | None:
        return next((value for header, value in self.headers if header.lower() == name.lower()), None)

    @property
    def text(self) -> str:
        return self.body.decode("utf-8", "replace")


def exchange(port: int, data: bytes, timeout_s: float = PATIENCE_S) -> bytes:
    """Send bytes as they are and return everything that comes until the other side closes."""
    with socket.create_connection(("127.0.0.1", port), timeout=timeout_s) as connection:
        with suppress(OSError):  # the answer may be there all the same
            connection.sendall(data)
        return read_all(connection)


def read_all(connection: socket.socket) -> bytes:
    received = bytearray()
    while True:
        try:
            chunk = connection.recv(1 << 16)
        except ConnectionResetError:
            break
        if not chunk:
            break
        received += chunk
    return bytes(received)


def request_bytes(
    method: str,
    target: str,
    body: bytes | str | None = None,
    headers: Iterable[str] = (),
    content_type: str | None = "application/json",
) -> bytes:
    lines = [f"{method} {target} HTTP/1.1", "Host: x", "Connection: close", *headers]
    data = body.encode() if isinstance(body, str) else body
    if data is not None:
        lines.append(f"Content-Length: {len(data)}")
        if content_type is not None:
            lines.append(f"Content-Type: {content_type}")
    return ("\r\n".join(lines) + "\r\n\r\n").encode() + (data or b"")


def parse_answer(raw: bytes) -> Answer:
    """The one response in ``raw``, whose connection was closed after it."""
    head, _, body = raw.partition(b"\r\n\r\n")
    first, *lines = head.decode("latin-1").split("\r\n")
    headers = [tuple(line.split(": ", 1)) if ": " in line else (line.rstrip(":"), "") for line in lines]
    if ("Transfer-Encoding", "chunked") in headers:
        body = b"".join(re.findall(rb"[0-9a-f]+\r\n(.*?)\r\n(?=[0-9a-f]+\r\n)", body + b"0\r\n", re.DOTALL))
    return Answer(int(first.split()[1]), headers, body)  # type: ignore[arg-type]


def ask(port: int, method: str, target: str, *args: object, **kwargs: object) -> Answer:
    return parse_answer(exchange(port, request_bytes(method, target, *args, **kwargs)))  # type: ignore[arg-type]


class FakeTransport:
    """As much of a transport as a connection touches."""

    def __init__(self) -> None:
        self.written = b""
        self.unsent = 0
        self.calls: list[str] = []

    def __getattr__(self, name: str) -> Callable[[], None]:
        return lambda: self.calls.append(name)

    def write(self, data: bytes) -> None:
        self.written += data

    def writelines(self, pieces: Iterable[bytes]) -> None:
        self.written += b"".join(pieces)

    def get_write_buffer_size(self) -> int:
        return self.unsent

    def is_closing(self) -> bool:
        return "close" in self.calls or "abort" in self.calls

    def get_extra_info(self, _name: str) -> None:
        return None

    def can_write_eof(self) -> bool:
        return True


class FakeClock(RealClock):
    """A clock that only the test advances."""

    def __init__(self) -> None:
        self.now_s = 1e6
        self.later: list[Callable[[], object]] = []

    def call_later(self, _seconds: float, callback: Callable[[], object]) -> None:  # type: ignore[override]
        self.later.append(callback)

    def now_ns(self) -> int:
        return int(self.now_s * 1e9)

    def monotonic_us(self) -> int:
        return int(self.now_s * 1e6)


def feed(connection: ServerConnection, data: bytes) -> None:
    """Have the bytes arrive, as much at a time as there is room for."""
    while data:
        room = connection.get_buffer(-1)
        size = min(len(room), len(data))
        room[:size] = data[:size]
        del room
        connection.buffer_updated(size)
        data = data[size:]

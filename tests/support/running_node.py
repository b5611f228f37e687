"""A whole node on real sockets of the loopback, whose time a test can let pass."""

import asyncio
import json
import selectors
import socket
from collections.abc import Awaitable, Callable, Iterable
from contextlib import AsyncExitStack, suppress
from pathlib import Path
from random import Random
from typing import Any

import pytest

from amfast.cli.flags import Options
from amfast.daemon.app import App
from tests.support.ports import free_port
from tests.support.recording_server import RecordingServer
from tests.support.virtual import START_S, VirtualClock
from tests.support.waiting import until
from tests.support.web import Answer, parse_answer, request_bytes

NOBODY = "route: {receiver: nobody, group_wait: 1h}\nreceivers: [{name: nobody}]"
_IDLE_S = 0.001


class _Selector(selectors.DefaultSelector):
    """Time stands still while there is work. Otherwise it creeps, or jumps to the next timer if it is told to."""

    def __init__(self) -> None:
        super().__init__()
        self.now_s = self.jumps_until_s = START_S

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        wait_s = _IDLE_S if timeout is None else timeout
        is_jumping = self.now_s < self.jumps_until_s
        events = super().select(0 if is_jumping else min(wait_s, _IDLE_S))
        if not events:
            self.now_s += wait_s if is_jumping else min(wait_s, _IDLE_S / 4)
        return events


class _Loop(asyncio.SelectorEventLoop):
    def __init__(self) -> None:
        self.selector = _Selector()
        super().__init__(self.selector)

    def time(self) -> float:
        return self.selector.now_s


class Wire:
    """A client's connection, which reads only when it is asked to."""

    def __init__(self, sock: socket.socket) -> None:
        self.socket = sock
        self.is_closed = False
        self._received = bytearray()

    async def send(self, data: bytes) -> None:
        with suppress(ConnectionError):  # The node may have refused the beginning already.
            await asyncio.get_running_loop().sock_sendall(self.socket, data)

    def read(self) -> bytes:
        """All that has come so far."""
        with suppress(BlockingIOError):
            with suppress(ConnectionError):
                while chunk := self.socket.recv(1 << 20):
                    self._received += chunk
            self.is_closed = True
        return bytes(self._received)

    def has_ended(self) -> bool:
        self.read()
        return self.is_closed

    async def answer(self) -> Answer:
        """The one answer after which the node closes."""
        await until(self.has_ended, "the node does not answer")
        return parse_answer(self.read())


class RunningNode:
    """The daemon's own ``App`` with its files, server and clients. ``stack`` is closed after it has stopped."""

    def __init__(self, folder: Path, patch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture) -> None:
        self.patch = patch
        self.stack = AsyncExitStack()
        self.port = free_port()
        self.folder = folder
        self._caplog = caplog
        self._app: App | None = None
        self._wires: list[Wire] = []
        self._loop = _Loop()

    def run(self, work: Callable[[], Awaitable[None]]) -> None:
        """Do some work that starts the node, and stop it afterwards."""

        async def main() -> None:
            async with self.stack:
                try:
                    await work()
                finally:
                    for wire in self._wires:
                        wire.socket.close()
                    if self._app is not None:
                        await self.hurried(self._app.stop())

        with asyncio.Runner(loop_factory=lambda: self._loop) as runner:
            runner.run(main())

    async def start(self, config: str = NOBODY, **flags: Any) -> None:
        path = self.folder / "alertmanager.yml"
        path.write_text(config)
        options = Options(
            config_file=str(path),
            storage_path=str(self.folder / "data"),
            web_listen_address=(f"127.0.0.1:{self.port}",),
            **{"cluster_listen_address": "", "history_size": 0, **flags},
        )
        self._app = App(options, VirtualClock(self._loop), Random(1))
        await self._app.start()

    async def serve(self, service: RecordingServer) -> int:
        """Run a server on the node's own loop, so that no time jumps while it works. Returns its port."""
        server = await self.stack.enter_async_context(await service.listen(0, None))
        self.stack.callback(server.close_clients)
        return server.sockets[0].getsockname()[1]

    async def reload(self, config: str) -> Answer:
        (self.folder / "alertmanager.yml").write_text(config)
        return await self.hurried(self.ask("POST", "/-/reload"))

    @property
    def now_s(self) -> float:
        return self._loop.time()

    async def pass_s(self, seconds: float) -> None:
        self._loop.selector.jumps_until_s = self.now_s + seconds
        await asyncio.sleep(seconds)

    async def hurried[T](self, work: Awaitable[T]) -> T:
        """Let time pass quickly during some work, but not so quickly that threads are taken to hang."""
        task = asyncio.ensure_future(work)
        while not task.done():
            await self.pass_s(0.05)
            await asyncio.sleep(_IDLE_S / 4)
        return task.result()

    async def happens_after(self, seconds: float, is_so: Callable[[], object], within_s: float = 1) -> None:
        """Assert that something is not so shortly before a time from now, and is so ``within_s`` after it."""
        await self.pass_s(seconds - 0.5)
        assert not is_so(), f"it happened before {seconds} s"
        await self.pass_s(0.5 + within_s)
        assert is_so(), f"it did not happen after {seconds} s"

    def warnings(self) -> str:
        """What the node has logged as warnings and errors."""
        return "\n".join(
            " ".join([record.getMessage(), *map(str, getattr(record, "attrs", {}).values())])
            for record in self._caplog.records
            if record.levelname in ("WARNING", "ERROR")
        )

    def option_of_socket(self, address: tuple[str, int], option: int) -> int:
        """A TCP option of the node's socket that has this address."""
        for key in self._loop.selector.get_map().values():
            with socket.fromfd(key.fd, socket.AF_INET, socket.SOCK_STREAM) as sock:
                if sock.getsockname() == address:
                    return sock.getsockopt(socket.IPPROTO_TCP, option)
        raise AssertionError(f"the node has no socket at {address}")

    async def connect(self, data: bytes = b"", port: int = 0) -> Wire:
        """Open a connection, by default to the web server, and send something."""
        wire = Wire(socket.socket())
        self._wires.append(wire)
        wire.socket.setblocking(False)
        await self._loop.sock_connect(wire.socket, ("127.0.0.1", port or self.port))
        await wire.send(data)
        return wire

    async def ask(self, method: str, target: str, body: object = None, headers: Iterable[str] = ()) -> Answer:
        """Make a request. A body that is not bytes is sent as JSON."""
        data = body if body is None or isinstance(body, bytes) else json.dumps(body)
        return await (await self.connect(request_bytes(method, target, data, headers))).answer()

    async def fire(self, *alerts: dict[str, str]) -> None:
        """Post alerts that fire for years."""
        body = [{"labels": labels, "endsAt": "2090-01-01T00:00:00Z"} for labels in alerts]
        answer = await self.ask("POST", "/api/v2/alerts", body)
        assert answer.status == 200, answer.text

"""A connected socket that is handed over to the event loop closes nobody else's file."""

import asyncio
import gc
import os
import socket
import ssl
import struct
from collections.abc import Callable

import pytest
import uvloop

from amfast.runtime.handover import hand_over

LOOPS = pytest.mark.parametrize("loop", [uvloop.new_event_loop, asyncio.new_event_loop])


class Wire(asyncio.Protocol):
    """Writes at once, or gives up at once."""

    def __init__(self, *, gives_up: bool) -> None:
        self.gives_up = gives_up
        self.lost = asyncio.get_running_loop().create_future()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        assert isinstance(transport, asyncio.Transport) or hasattr(transport, "write")
        if self.gives_up:
            transport.abort()
        else:
            transport.write(b"hello")

    def connection_lost(self, exc: Exception | None) -> None:
        self.lost.set_result(exc)


def pair() -> tuple[socket.socket, socket.socket]:
    """Two ends of one connection on loopback."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        near = socket.create_connection(server.getsockname())
        far, _ = server.accept()
    near.setblocking(False)
    return near, far


def cut(sock: socket.socket) -> None:
    """Close one end so that the other is reset."""
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    sock.close()


def others_stay_open(work: Callable[[], object]) -> None:
    """Do something, then see whether files that are opened afterwards stay open when what it left is collected."""
    gc.collect()
    rest = work()
    files = [os.open(os.devnull, os.O_RDONLY) for _ in range(20)]
    del rest
    gc.collect()
    for file in files:
        os.close(file)  # raises for one that is closed


@LOOPS
@pytest.mark.parametrize("gives_up", [False, True], ids=["the peer cuts it", "the protocol gives it up"])
def test_a_connection_that_ends_at_once_leaves_no_socket_behind(loop, gives_up) -> None:
    def work() -> socket.socket:
        near, far = pair()

        async def main() -> None:
            cut(far)
            wire = Wire(gives_up=gives_up)
            await hand_over(near, wire)
            await wire.lost

        with asyncio.Runner(loop_factory=loop) as runner:
            runner.run(main())
            assert near.fileno() == -1
        return near

    others_stay_open(work)


@LOOPS
def test_a_peer_that_ends_the_handshake_at_once_leaves_no_socket_behind(loop) -> None:
    def work() -> socket.socket:
        near, far = pair()

        async def main() -> None:
            cut(far)
            with pytest.raises(OSError):
                await hand_over(
                    near, asyncio.Protocol(), tls=ssl.create_default_context(), name="example.org"
                )

        with asyncio.Runner(loop_factory=loop) as runner:
            runner.run(main())
        assert near.fileno() == -1
        return near

    others_stay_open(work)


@LOOPS
def test_a_task_that_is_cancelled_during_the_handover_leaves_no_socket_behind(loop) -> None:
    def work() -> socket.socket:
        near, far = pair()

        async def main() -> None:
            task = asyncio.create_task(hand_over(near, Wire(gives_up=False)))
            await asyncio.sleep(0)
            task.cancel()
            with pytest.raises(asyncio.CancelledError):
                await task

        with far, asyncio.Runner(loop_factory=loop) as runner:
            runner.run(main())
        assert near.fileno() == -1
        return near

    others_stay_open(work)

"""What the checks of ``tests/integration/test_limits.py`` have in common."""

import asyncio
import re
import resource
from collections.abc import Awaitable, Callable
from contextlib import closing, suppress
from dataclasses import dataclass

from tests.support.running_node import RunningNode
from tests.support.web import Answer


async def flips(ask: Callable[[int], Awaitable[Answer]], most: int, status: int, said: str = "") -> None:
    """Assert that a request of the greatest size is answered, and one that is larger by one is refused."""
    beyond, within = await ask(most + 1), await ask(most)
    assert beyond.status == status, beyond.text[:200]
    assert said in beyond.text
    assert within.status != status, within.text[:200]
    assert within.status < 500


def lower(node: RunningNode, module: object, name: str, on_page: int, to: int) -> None:
    """Lower a limit that takes too long to reach, after comparing it with the page."""
    assert getattr(module, name) == on_page
    node.patch.setattr(module, name, to)


def allow_files(node: RunningNode, count: int) -> None:
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, count + 500), hard))
    node.stack.callback(resource.setrlimit, resource.RLIMIT_NOFILE, (soft, hard))


@dataclass
class Caller:
    """A connection that the node has opened."""

    address: tuple[str, int]
    is_closed: bool = False


class Hook:
    """A server that gives each request the ``reply`` for its path. An empty one leaves the node waiting."""

    def __init__(self, reply: Callable[[str], bytes]) -> None:
        self.reply = reply
        self.callers: list[Caller] = []
        self.requests: list[tuple[str, Caller]] = []
        self.ports: list[int] = []

    async def listen(self, node: RunningNode) -> int:
        server = await asyncio.start_server(self._serve, "127.0.0.1", 0)
        node.stack.callback(server.close)
        self.ports.append(server.sockets[0].getsockname()[1])
        return self.ports[-1]

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        caller = Caller(writer.get_extra_info("peername"))
        self.callers.append(caller)
        with closing(writer), suppress(asyncio.IncompleteReadError, ConnectionError):
            while head := await reader.readuntil(b"\r\n\r\n"):
                length = re.search(rb"(?i)content-length: (\d+)", head)
                await reader.readexactly(int(length[1]) if length else 0)
                self.requests.append((head.split()[1].decode(), caller))
                writer.write(self.reply(self.requests[-1][0]))
        caller.is_closed = True

"""Lets ``amfast-tool`` ask a node on virtual time, in the test's own process."""

import io
import threading
from datetime import UTC, datetime
from http.client import HTTPConnection, parse_headers
from typing import Final

import pytest

from amfast.model.timestamp import NS, Time
from amfast.programs.tool import api, times
from tests.support.nodes import Nodes

AT_NODE: Final = "--alertmanager.url=http://node.invalid"
_ONE_AT_A_TIME: Final = threading.Lock()
"""An import makes its requests from several threads."""


class _NodeSocket:
    """Collects one request, and has the first node answer it when the client begins to read."""

    def __init__(self, nodes: Nodes) -> None:
        self._nodes = nodes
        self._sent = b""

    def sendall(self, data: bytes) -> None:
        self._sent += data

    def makefile(self, _mode: str) -> io.BytesIO:
        request = io.BytesIO(self._sent)
        method, target, _ = request.readline().decode().split(" ")
        headers = [(name.lower().encode(), value.encode()) for name, value in parse_headers(request).items()]
        with _ONE_AT_A_TIME:
            response, body = self._nodes._respond(method, target, request.read(), headers, 0)
        head = "".join(f"{name}: {value}\r\n" for name, value in response.headers)
        return io.BytesIO(
            f"HTTP/1.1 {response.status}\r\n{head}Content-Length: {len(body)}\r\n\r\n".encode() + body
        )

    def settimeout(self, _seconds: float) -> None:
        """The answer is complete before the client reads it."""

    def close(self) -> None:
        """Nothing is open."""


def connect_tool(nodes: Nodes, monkeypatch: pytest.MonkeyPatch) -> Nodes:
    """Send all requests of the tool to the first node, and give the tool that node's clock."""

    def connect(*_: object) -> tuple[HTTPConnection, str]:
        connection = HTTPConnection("node.invalid")
        connection.sock = _NodeSocket(nodes)
        return connection, ""

    for variable in ("HTTP_PROXY", "http_proxy", "HTTPS_PROXY", "https_proxy"):
        monkeypatch.delenv(variable, raising=False)
    monkeypatch.setattr(api.Direct, "connect", connect)
    monkeypatch.setattr(times, "now", lambda: Time(nodes.nodes[0].now_ns()))
    return nodes


def tool_time() -> datetime:
    """Return what the tool's clock shows."""
    return datetime.fromtimestamp(times.now().ns / NS, UTC)

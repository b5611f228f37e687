"""Plain clients and hand-written health checks get from a real node what they get from Alertmanager."""

import re
import resource
import socket
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from tests.support.node_process import NodeProcess
from tests.support.programs import real_program
from tests.support.waiting import PATIENCE_S
from tests.support.web import read_all

ALERTS = b'[{"labels":{"a":"b"}}]'
HEALTHY = b"GET /-/healthy HTTP/1.1\r\nHost: x\r\n"
POST = b"POST /api/v2/alerts HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\n"
SIZED = b"Content-Length: %d\r\n\r\n%b" % (len(ALERTS), ALERTS)
CHUNKED = b"Transfer-Encoding: chunked\r\n\r\n"
CHUNKS = b"%x\r\n%b\r\n0\r\n\r\n" % (len(ALERTS), ALERTS)
FILTERED = 'GET /api/v2/silences?filter=city="Köln" HTTP/1.1\r\nHost: x\r\n\r\n'.encode()


def bare(lines: bytes) -> bytes:
    return lines.replace(b"\r\n", b"\n")


REQUESTS = {
    "HTTP/1.0 without a host": (b"GET /-/healthy HTTP/1.0\r\n\r\n", [200]),
    "HTTP/1.1 without a host": (b"GET /-/healthy HTTP/1.1\r\n\r\n", [400]),
    "bare line feeds": (b"GET /-/healthy HTTP/1.0\n\n", [200]),
    "the last line feed comes from echo": (HEALTHY + b"\n", [200]),
    "two with bare line feeds": (bare(POST + SIZED + HEALTHY + b"\r\n"), [200, 200]),
    "bare line feeds after an empty line": (POST + SIZED + b"\n" + bare(HEALTHY + b"\r\n"), [200, 200]),
    "bare line feeds before chunks": (bare(POST + CHUNKED) + CHUNKS, [200]),
    "a space after the size of a chunk": (POST + CHUNKED + CHUNKS.replace(b"\r\n", b" \r\n", 1), [200]),
    "an unknown coding": (POST + CHUNKED.replace(b"chunked", b"gzip, chunked") + CHUNKS, [501]),
    "a filter that is not escaped": (FILTERED, [200]),
    "a path that is not escaped": ("GET /ä HTTP/1.0\r\n\r\n".encode(), [404]),
    "an empty expectation": (POST + b"Expect:\r\n" + SIZED, [200]),
    "an expectation twice": (POST + b"Expect: 100-continue\r\n" * 2 + SIZED, [100, 200]),
    "an expectation in a list": (POST + b"Expect: 100-continue, 100-continue\r\n" + SIZED, [100, 200]),
    "an expectation without a body": (HEALTHY + b"Expect: 100-continue\r\n\r\n", [200]),
    "a head without its end": (HEALTHY, [400]),
    "a body without its end": (POST + SIZED[:-3], [400]),
    "an asterisk": (b"GET * HTTP/1.1\r\nHost: x\r\n\r\n", [400]),
    "a whole URL": (b"HEAD http://y/-/ready HTTP/1.1\r\nHost: x\r\n\r\n", [200]),
    "nothing": (b"", []),
}


@pytest.fixture(scope="module", params=["amfast", "alertmanager"])
def node(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[NodeProcess]:
    options = {}
    if request.param == "alertmanager":
        options["command"] = [real_program("prometheus-alertmanager", "prometheus-alertmanager")]
    with NodeProcess(tmp_path_factory.mktemp("node"), **options) as running:
        yield running


def connect(node: NodeProcess) -> socket.socket:
    return socket.create_connection(("127.0.0.1", node.port), PATIENCE_S)


def statuses(connection: socket.socket) -> list[int]:
    return [int(status) for status in re.findall(rb"HTTP/1\.[01] (\d+)", read_all(connection))]


@pytest.mark.parametrize(("sent", "expected"), REQUESTS.values(), ids=REQUESTS.keys())
def test_a_client_that_sends_and_closes_its_half_is_answered(node: NodeProcess, sent, expected) -> None:
    with connect(node) as connection:
        connection.sendall(sent)
        connection.shutdown(socket.SHUT_WR)
        assert statuses(connection) == expected


def test_a_client_waits_while_the_node_has_no_files_left(node: NodeProcess) -> None:
    limits = resource.prlimit(node.pid, resource.RLIMIT_NOFILE)
    files = len(list(Path(f"/proc/{node.pid}/fd").iterdir()))
    resource.prlimit(node.pid, resource.RLIMIT_NOFILE, (files + 5, limits[1]))
    with ExitStack() as idle:
        for _ in range(20):
            idle.enter_context(connect(node))
        with connect(node) as waiting:
            waiting.sendall(b"GET /-/healthy HTTP/1.0\r\n\r\n")
            node.wait_logged("many open files")
            idle.close()
            assert statuses(waiting) == [200]
    resource.prlimit(node.pid, resource.RLIMIT_NOFILE, limits)

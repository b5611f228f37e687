"""What goes wrong again and again leaves no cycles of references, for which a running node seldom looks."""

import json
import signal
import socket
import ssl
import subprocess
import sys
from collections.abc import Iterator
from http.client import HTTPSConnection
from pathlib import Path

import pytest

from tests.support.certificates import Authority
from tests.support.node_process import NodeProcess
from tests.support.ports import free_port
from tests.support.waiting import PATIENCE_S, eventually

PROGRAM = """
import gc, json, signal, sys
from amfast.__main__ import main
def report(*_):
    gc.collect()
    gc.set_debug(gc.DEBUG_SAVEALL)
    print(json.dumps([type(one).__name__ for one in gc.garbage]), flush=True)
signal.signal(signal.SIGUSR1, report)
sys.exit(main())
"""
CONFIG = """
route: {{receiver: r, group_by: [g], group_wait: 0s}}
receivers:
- name: r
  webhook_configs:
  - {{url: 'http://127.0.0.1:{refusing}/'}}
  - {{url: 'http://127.0.0.1:{silent}/', timeout: 50ms}}
"""
TIMES = 20


class CycleProbe:
    def __init__(self, process: NodeProcess, trusted: ssl.SSLContext) -> None:
        self._process, self.port, self._trusted = process, process.port, trusted

    def ask(self, method: str, path: str, body: object = None) -> str:
        connection = HTTPSConnection("127.0.0.1", self.port, context=self._trusted, timeout=PATIENCE_S)
        try:
            connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/json"})
            answer = connection.getresponse()
            assert answer.status == 200
            return answer.read().decode()
        finally:
            connection.close()

    def cycles(self) -> list[str]:
        """The types of all that only a search for cycles has found, since the first call."""
        self._process.signal(signal.SIGUSR1)
        return json.loads(self._process.read_line())


@pytest.fixture
def node(tmp_path: Path) -> Iterator[CycleProbe]:
    authority = Authority(tmp_path)
    certificate, key = authority.sign("node")
    (tmp_path / "web.yml").write_text(f"tls_server_config: {{cert_file: {certificate}, key_file: {key}}}")
    command, flag = [sys.executable, "-c", PROGRAM], "--web.config.file=web.yml"
    with socket.create_server(("127.0.0.1", 0), backlog=1000) as silent:
        config = CONFIG.format(refusing=free_port(), silent=silent.getsockname()[1])
        with NodeProcess(tmp_path, flag, config=config, command=command, stdout=subprocess.PIPE) as process:
            found = CycleProbe(process, authority.trusted())
            found.ask("GET", "/-/ready")
            found.cycles()
            yield found
            process.kill()


def test_connections_with_tls_leave_none_whether_the_handshake_works_or_not(node: CycleProbe) -> None:
    for _ in range(TIMES):
        with socket.create_connection(("127.0.0.1", node.port)) as plain, pytest.raises(ssl.SSLError):
            ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).wrap_socket(plain, server_hostname="127.0.0.1")
        node.ask("GET", "/-/healthy")
    assert node.cycles().count("TlsConnection") == 0


def test_attempts_leave_none_that_are_refused_or_not_answered_and_then_cut_off(node: CycleProbe) -> None:
    def failed() -> float:
        text = node.ask("GET", "/metrics")
        return float(text.split('requests_failed_total{integration="webhook"} ')[1].split()[0])

    node.ask("POST", "/api/v2/alerts", [{"labels": {"g": str(number)}} for number in range(TIMES)])
    eventually(lambda: failed() >= 4 * TIMES, "all have tried twice")
    node.ask("POST", "/-/reload")
    assert {name for name in node.cycles() if name.endswith(("Error", "Task"))} == set()

"""A real node with ``--config.expand-env``, and what Alertmanager makes of the same file."""

import base64
import os
from contextlib import closing
from pathlib import Path

import pytest

from tests.support.node_process import NodeProcess
from tests.support.partners import go_program
from tests.support.programs import AMFAST
from tests.support.recording_server import Neighbourhood, RecordingServer
from tests.support.waiting import wait_until
from tests.support.web import ask

VALUE = "s3cr3t-7Gq"
CONFIG = """
route: {receiver: r, group_wait: 0s}
receivers:
- name: r
  webhook_configs:
  - url: http://127.0.0.1:PORT/
    http_config:
      basic_auth:
        username: u
        password: ${PW}
"""
PATHS = ("/metrics", "/api/v2/status", "/api/v2/receivers", "/api/v2/history", "/api/v2/cluster")


@pytest.mark.parametrize(
    ("is_ours", "password"), [(True, VALUE), (False, "${PW}")], ids=["amfast", "Alertmanager"]
)
def test_only_the_receiver_gets_the_value_and_alertmanager_sends_the_name(
    tmp_path: Path, password: str, *, is_ours: bool
) -> None:
    command = [*AMFAST, "--config.expand-env"] if is_ours else [go_program()]
    server = RecordingServer(replies=[(401, {}, f"wrong password {password}")])
    with (
        closing(Neighbourhood([server])),
        NodeProcess(
            tmp_path,
            "--log.level=debug",
            config=CONFIG.replace("PORT", str(server.port)),
            command=command,
            env=os.environ | {"PW": VALUE},
        ) as node,
    ):
        assert ask(node.port, "POST", "/-/reload").status == 200
        assert ask(node.port, "POST", "/api/v2/alerts", '[{"labels": {"a": "b"}}]').status == 200
        node.wait_logged("status code 401")
        wait_until(lambda: server.seen, "nothing was sent")
        shown = [ask(node.port, "GET", path).body for path in PATHS]
    assert base64.b64encode(f"u:{password}".encode()).decode() in str(server.seen[0])
    shown += [path.read_bytes() for path in tmp_path.rglob("*") if path.is_file()]
    assert not any(VALUE.encode() in one for one in shown)

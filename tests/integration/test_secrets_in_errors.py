"""A receiver repeats the request in its error, and a real node shows that error wherever people look."""

import html
import json
import subprocess
import sys
from base64 import b64encode
from contextlib import closing
from pathlib import Path
from typing import Any
from urllib.parse import quote

from tests.support.node_process import NodeProcess
from tests.support.recording_server import Neighbourhood, RecordingServer, Reply
from tests.support.waiting import PATIENCE_S, wait_until
from tests.support.web import ask

PASSWORD, TOKEN = "hunter/2&", "f00d-cafe-7531"
SAID = "invalid webhook url"


class Echo(RecordingServer):
    def reply(self, event: dict[str, Any], _body: str) -> Reply:
        escaped = [quote(PASSWORD, safe=""), html.escape(PASSWORD), PASSWORD.replace("/", "\\/")]
        return 400, {}, " ".join([SAID, event["request"], dict(event["headers"])["authorization"], *escaped])


def test_no_secret_shows_in_the_api_explain_the_history_the_log_or_receivers_test(tmp_path: Path) -> None:
    server, config = Echo(), tmp_path / "alertmanager.yml"
    outside = Neighbourhood([server])
    url = f"http://me:{quote(PASSWORD, safe='')}@127.0.0.1:{server.port}/webhook/send?key={TOKEN}"
    receiver = {"name": "team", "webhook_configs": [{"url": url}], "discord_configs": [{"webhook_url": url}]}
    config.write_text(
        json.dumps({"route": {"receiver": "team", "group_wait": "0s"}, "receivers": [receiver]})
    )

    def tool(*argv: str) -> str:
        command = [sys.executable, "-m", "amfast.programs.tool", f"--alertmanager.url={node.url}", *argv]
        done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=PATIENCE_S)
        return done.stdout + done.stderr

    with closing(outside), NodeProcess(tmp_path, "--log.level=debug", config=None) as node:
        ask(node.port, "POST", "/api/v2/alerts", json.dumps([{"labels": {"alertname": "X"}}]))
        wait_until(lambda: ask(node.port, "GET", "/api/v2/history").text.count(SAID) >= 2)
        shown = {
            "api": ask(node.port, "GET", "/api/v2/receivers").body.decode(),
            "explain": tool("explain", "alertname=X"),
            "history": tool("history", "-o", "json"),
            "receivers test": tool("receivers", "test", f"--config.file={config}"),
        }
    secrets = ["hunter", TOKEN, b64encode(f"me:{PASSWORD}".encode()).decode()]
    for place, text in (shown | {"log": node.log}).items():
        assert " ".join(text.split()).count(SAID) >= 2, (place, text)
        assert [secret for secret in secrets if secret in text] == [], (place, text)

"""The recipes of the manual, from its own text: ntfy against the real server, the others against mocks."""

import json
import os
import re
import shutil
import socket
import subprocess
import urllib.request
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import bcrypt
import pytest

from amfast.programs.tool.__main__ import main
from tests.support.manual import ROOT
from tests.support.ports import free_port
from tests.support.recording_server import Neighbourhood
from tests.support.services.base import Service, ServiceServer
from tests.support.services.recipes import TOKEN, GoogleChatService, GotifyService
from tests.support.waiting import PATIENCE_S, wait_until

NTFY, GOTIFY, GOOGLE_CHAT = (
    (ROOT / "examples" / "recipes" / f"{name}.yml").read_text() for name in ("ntfy", "gotify", "google-chat")
)
Send = Callable[..., str]
"""This sends alerts by a recipe, and returns the title and text that people see."""


def disk(number: int, summary: str) -> dict[str, Any]:
    return {
        "labels": {"alertname": "DiskFull", "instance": f"db{number:04}"},
        "annotations": {"summary": summary},
    }


def follow(
    recipe: str, folder: Path, port: int, alerts: list[dict[str, Any]], *flags: str, labels: str = ""
) -> None:
    """Set up what the recipe asks for, with the server on the loopback, and send the alerts."""
    server = f"http://127.0.0.1:{port}"
    text = re.sub(r"https://\w+\.example\.org", server, recipe)
    (folder / "alertmanager.yml").write_text(f"route: {{receiver: team, labels: {{{labels}}}}}\n{text}")
    for name in ("ntfy-token", "gotify-token"):
        (folder / name).write_text(f"{TOKEN}\n")
    (folder / "google-chat-url").write_text(f"{server}/v1/spaces/S/messages?key=k&token={TOKEN}\n")
    (folder / "alerts.json").write_text(json.dumps(alerts))
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        assert (
            main(["receivers", "test", "--alert.file=alerts.json", f"--timeout={PATIENCE_S}s", *flags]) == 0
        )


@contextmanager
def real_ntfy(folder: Path) -> Iterator[Send]:
    program = shutil.which(os.environ.get("AMFAST_NTFY", "ntfy"))
    if program is None:
        pytest.skip("needs ntfy (conda-forge has it); AMFAST_NTFY can name the program")
    port = free_port()
    settings = {
        "listen-http": f"127.0.0.1:{port}",
        "auth-file": str(folder / "users.db"),
        "auth-default-access": "read-only",
        "auth-users": [f"node:{bcrypt.hashpw(b'unused', bcrypt.gensalt(10)).decode()}:admin"],
        "auth-tokens": [f"node:{TOKEN}"],
    }
    (folder / "server.yml").write_text(json.dumps(settings))

    def send(alerts: list[dict[str, Any]], *flags: str, labels: str = "") -> str:
        follow(NTFY, folder, port, alerts, *flags, labels=labels)
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://127.0.0.1:{port}/alerts/json?poll=1", timeout=PATIENCE_S) as answer:
            message = json.loads(answer.read().splitlines()[-1])
        assert message["click"] == "http://localhost:9093/#/alerts?receiver=team"
        assert (message["priority"], message["tags"]) == (
            (2, ["white_check_mark"]) if flags else (4, ["rotating_light"])
        )
        return f"{message['title']}\n{message['message']}"

    def listens() -> bool:
        assert process.poll() is None
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    with subprocess.Popen([program, "serve", f"--config={folder / 'server.yml'}"]) as process:
        try:
            wait_until(listens)
            yield send
        finally:
            process.kill()


@contextmanager
def mocked(recipe: str, service: Service, folder: Path) -> Iterator[Send]:
    server = ServiceServer(service=service)
    outside = Neighbourhood([server])

    def send(alerts: list[dict[str, Any]], *flags: str, labels: str = "") -> str:
        follow(recipe, folder, server.port, alerts, *flags, labels=labels)
        return service.arrived[-1].text

    try:
        yield send
    finally:
        outside.close()


@pytest.fixture(scope="module", params=["ntfy", "gotify", "google chat"])
def send(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Send]:
    folder = tmp_path_factory.mktemp("recipe")
    with {
        "ntfy": real_ntfy(folder),
        "gotify": mocked(GOTIFY, GotifyService(), folder),
        "google chat": mocked(GOOGLE_CHAT, GoogleChatService(), folder),
    }[request.param] as found:
        yield found


def test_alerts_and_their_resolution_arrive(send: Send) -> None:
    alerts = [disk(1, "3 MB left"), disk(2, "7 MB left")]
    for flags, title in (((), "[FIRING:2] DiskFull"), (("--resolved",), "[RESOLVED] DiskFull")):
        lines = send(alerts, *flags).splitlines()
        assert [lines[0].strip("*"), *lines[1:3]] == [title, "db0001 3 MB left", "db0002 7 MB left"]


@pytest.mark.parametrize(
    "summary", ["disk: full", "[a, b]", "42", "- x # y", '"磁盘" \\ {', "a\n\x1b[0m\x7f\x85b", ""]
)
def test_a_text_stays_a_text_whatever_yaml_would_make_of_it(send: Send, summary: str) -> None:
    assert send([disk(1, summary)]).splitlines()[1] == (
        re.sub("[\0-\x1f\x7f-\x9f]", " ", summary) or "DiskFull"
    )


@pytest.mark.parametrize("char", ["🔥", "<"], ids=["four bytes", "six bytes in JSON"])
def test_an_outage_keeps_to_the_limits_and_counts_the_alerts_that_are_left_out(send: Send, char: str) -> None:
    alerts = [{"labels": {"alertname": char * 300, "i": f"{char * 300}{number}"}} for number in range(500)]
    lines = send(alerts).splitlines()
    assert "[FIRING:500]" in lines[0]
    assert lines[1:12] == [char * 100] * 10 + ["and 490 more"]


def test_an_alert_that_has_ended_is_named_beside_those_that_fire(send: Send) -> None:
    ended = disk(2, "full") | {"startsAt": "2020-01-01T00:00:00Z", "endsAt": "2020-01-01T01:00:00Z"}
    title, *lines = send([disk(1, "full"), ended]).splitlines()[:3]
    assert "[FIRING:1]" in title
    assert lines == ["db0001 full", "resolved: db0002 full"]


def test_the_title_marks_a_fallback_an_escalation_and_what_never_arrived(send: Send) -> None:
    labels = "amfast_fallback_for: pager, amfast_escalated_after: 15m, amfast_ended_unnotified: '1'"
    title = send([disk(1, "full")], labels=labels).splitlines()[0]
    assert "[FALLBACK] [ESCALATED] [NOT NOTIFIED IN TIME] [FIRING:1] DiskFull" in title

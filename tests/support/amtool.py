"""Runs calls of amtool against a node with fixed answers, and knows what Alertmanager 0.35.1's amtool made of them.

``tests/conformance/amtool`` has the calls, their files and the node's answers. ``make.py`` there records what amtool
prints and asks.
"""

import json
import shlex
import subprocess
import threading
from collections.abc import Mapping, Sequence
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, NamedTuple, Self
from urllib.parse import parse_qsl, urlsplit

FOLDER = Path(__file__).parents[1] / "conformance" / "amtool"
VECTORS = Path(__file__).parents[1] / "vectors" / "amtool.json"
NEW_ID = "5d0f2c1e-7a4b-4d52-9c8e-3f1b6a2d9e70"

TEMPLATES = {
    "good.tmpl": '{{ define "x" }}{{ .Status }}{{ end }}',
    "templates.yml": "route: {receiver: a}\nreceivers: [{name: a}]\ntemplates: [good.tmpl, missing/*.tmpl]\n",
    "wrong_template.yml": "route: {receiver: a}\nreceivers: [{name: a}]\ntemplates: ['wrong.txt']\n",
    "wrong.txt": "{{ if }}",
}


class Call(NamedTuple):
    words: tuple[str, ...]
    given: str
    """The standard input of the call."""


def calls() -> list[Call]:
    files = json.loads((FOLDER / "files.json").read_text())
    found = []
    for line in (FOLDER / "calls.txt").read_text().splitlines():
        if not line.startswith("#"):
            typed, _, name = line.partition(" < ")
            found.append(Call(tuple(shlex.split(typed)), files[name] if name else ""))
    return found


def prepare(folder: Path) -> None:
    """Write the files that calls name; they run in this folder."""
    (folder / "alertmanager.yml").write_text((FOLDER / "alertmanager.yml").read_text())
    for name, text in TEMPLATES.items():
        (folder / name).write_text(text)


class Outcome(NamedTuple):
    status: int
    output: str
    asked: list[list[Any]]
    """Each request: method, path, parameters, body."""


class CannedNode:
    """Answers from ``node.json`` or from given answers, knows its silences, and refuses what contains ``refused``."""

    def __init__(self, says: Mapping[str, Any] | None = None) -> None:
        self._says = says or json.loads((FOLDER / "node.json").read_text())
        self.asked: list[list[Any]] = []
        node = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                length = int(self.headers.get("Content-Length") or 0)
                status, value = node._answer(self.command, self.path, self.rfile.read(length))
                body = b"" if value is None else json.dumps(value).encode()
                self.send_response(status)
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            do_POST = do_DELETE = do_GET  # noqa: N815 - as the library wants it

            def log_message(self, *_args: object) -> None:
                """Log nothing."""

        self._server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self._thread = threading.Thread(target=self._server.serve_forever, kwargs={"poll_interval": 0.02})
        self.url = f"http://127.0.0.1:{self._server.server_port}"

    def __enter__(self) -> Self:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._server.shutdown()
        self._server.server_close()
        self._thread.join()

    def _answer(self, method: str, target: str, body: bytes) -> tuple[int, Any]:
        url = urlsplit(target)
        posted = json.loads(body) if body else None
        self.asked.append([method, url.path, sorted(map(list, parse_qsl(url.query))), posted])
        if "refused" in url.query or b"refused" in body:
            return 400, "this is refused"
        path = url.path.removeprefix("/api/v2/")
        if method == "GET" and path in self._says:
            return 200, self._says[path]
        if method == "POST" and path == "alerts":
            return 200, None
        known = {silence["id"]: silence for silence in self._says["silences"]}
        if method == "POST":
            return (
                (200, {"silenceID": NEW_ID}) if posted.get("id", "") in ("", *known) else (404, "not found")
            )
        found = known.get(path.removeprefix("silence/"))
        return (404, None) if found is None else (200, found if method == "GET" else None)


def run(program: str, call: Call, node: CannedNode, folder: Path) -> Outcome:
    """What an amtool makes of a call."""
    node.asked.clear()
    done = subprocess.run(
        [program, *words_for(node, call)],
        input=call.given.encode(),
        capture_output=True,
        check=False,
        cwd=folder,
        env={"HOME": str(folder), "TZ": "UTC"},
        timeout=60,
    )
    lines = done.stdout.decode().splitlines(keepends=True)
    # Its log lines are among the errors.
    return Outcome(
        done.returncode, "".join(line for line in lines if not line.startswith("time=")), [*node.asked]
    )


def words_for(node: CannedNode, call: Call) -> Sequence[str]:
    """The call at this node. What is asked to compare versions is left out."""
    return [f"--alertmanager.url={node.url}", "--no-version-check", *call.words]


def noted() -> list[tuple[Call, Outcome]]:
    """What Alertmanager 0.35.1's amtool made of each call."""
    return [
        (Call(tuple(words), given), Outcome(status, output, asked))
        for words, given, status, output, asked in json.loads(VECTORS.read_text())
    ]

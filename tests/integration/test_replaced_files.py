"""A running node reads none of its installed files again, so ``pip`` may replace or remove them."""

import json
import shutil
import signal
import ssl
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import closing
from pathlib import Path

import pytest

from amfast.config.receivers import BUILT
from amfast.web.ui_files import without_comments
from tests.support.aws import environment
from tests.support.certificates import Authority
from tests.support.every_kind import entry, friendly
from tests.support.node_process import NodeProcess
from tests.support.recording_server import Neighbourhood
from tests.support.waiting import eventually
from tests.support.web import Answer, ask

PACKAGE = Path(__file__).parents[2] / "amfast"
PROGRAM = """
import json, signal, sys
from amfast.__main__ import main

signal.signal(signal.SIGUSR1, lambda *_: print(json.dumps(list(sys.modules)), flush=True))
sys.exit(main())
"""
EMPTY = "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n"
WITHOUT_EXTRAS = [kind for kind in BUILT if kind != "sns"]
TEMPLATE = """{{ define "slack.default.title" -}}
{{ (index .Alerts 0).StartsAt | tz "Asia/Tokyo" | date "MST" }} {{ .CommonLabels.alertname | title | urlquery }}
{{- reReplaceAll "\\\\pL" "-" "é" }} {{ toJson .GroupLabels }} {{ printf "%5.2f" 1.5 }}
{{- end }}"""
ALERT = '[{"labels": {"alertname": "disk füll"}, "annotations": {"summary": "<b>&#150;</b>"}}]'


class NodeFromCopy(NodeProcess):
    """A node that runs from a copy of the package, and lists its modules on request."""

    def __init__(self, folder: Path) -> None:
        self.package = folder / "installed" / "amfast"
        shutil.copytree(PACKAGE, self.package, ignore=shutil.ignore_patterns("*.c"))
        super().__init__(
            folder,
            "--enable-feature=event-recorder",
            config=EMPTY,
            command=[sys.executable, "-c", PROGRAM],
            cwd=self.package.parent,
            env=environment(folder),
            stdout=subprocess.PIPE,
        )

    def modules(self) -> set[str]:
        self.signal(signal.SIGUSR1)
        return set(json.loads(self.read_line()))

    def get(self, target: str, *headers: str) -> Answer:
        return ask(self.port, "GET", target, headers=headers)

    def post(self, target: str, body: str | None = None) -> Answer:
        return ask(self.port, "POST", target, body)

    def reload(self, config: str) -> Answer:
        self.config_file.write_text(config)
        return self.post("/-/reload")


@pytest.fixture
def node(tmp_path: Path) -> Iterator[NodeFromCopy]:
    with NodeFromCopy(tmp_path) as started:
        yield started


def replace_files(package: Path) -> None:
    """Put a new file under each name, as ``pip`` does. None of the new files works."""
    for path in [path for path in package.rglob("*") if path.is_file()]:
        path.unlink()
        path.write_text("another version {{")


def large_config(folder: Path, entries: dict[str, str]) -> str:
    """A configuration with the given integrations, a template file, a time zone and an expression."""
    (folder / "own.tmpl").write_text(TEMPLATE)
    integrations = ", ".join(f"{kind}_configs: [{{{text}}}]" for kind, text in entries.items())
    return f"""
templates: [own.tmpl]
route:
  receiver: all
  group_wait: 0s
  labels: {{team: '{{{{ .Status | toUpper }}}}'}}
  routes: [{{matchers: ['alertname=~"(?i)DISK.*"'], active_time_intervals: [always]}}]
time_intervals: [{{name: always, time_intervals: [{{location: Europe/Paris, years: ['2000:9000']}}]}}]
event_recorder: {{file_outputs: [{{path: events}}]}}
receivers:
- {{name: all, {integrations}}}
"""


def test_a_node_notifies_through_every_kind_after_its_files_have_changed(
    tmp_path: Path, node: NodeFromCopy
) -> None:
    at_start = node.modules()
    replace_files(node.package)
    authority = Authority(tmp_path)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(*authority.sign("outside", dns=("api.pushover.net",)))
    servers = {kind: friendly(kind, tls=tls) for kind in WITHOUT_EXTRAS}
    with closing(Neighbourhood(list(servers.values()))):
        entries = {kind: entry(kind, server.port, authority.file) for kind, server in servers.items()}
        entries["email"] = entries["email"].replace("a@b.example", "'Jörg <a@bücher.example>'")
        entries["webhook"] = entries["webhook"].replace("127.0.0.1", "localhost")
        reloaded = node.reload(large_config(tmp_path, entries))
        assert reloaded.status == 200, reloaded.text
        assert node.post("/api/v2/alerts", ALERT).status == 200
        for kind, server in servers.items():
            eventually(lambda seen=server.seen: any("body" in event for event in seen), f"{kind} is notified")
        eventually(lambda: "mattermost" in node.get("/api/v2/history").text, "the history has it")
        assert "disk füll" in str(json.loads(node.get("/api/v2/explain?filter=alertname=~d.%2B").body))
        assert "JST Disk+F%C3%BCll-" in str(servers["slack"].seen)
        assert node.modules() - at_start == set()
        assert node.terminate() == 0, node.log


@pytest.mark.parametrize("change", [shutil.rmtree, replace_files])
def test_a_node_serves_its_own_page_and_explains_errors_after_its_files_have_changed(
    node: NodeFromCopy, change: Callable[[Path], None]
) -> None:
    at_start = node.modules()
    change(node.package)
    assert node.get("/").body == (PACKAGE / "web/ui/index.html").read_bytes()
    assert node.get("/page/alerts/alerts.js").body == without_comments(
        (PACKAGE / "web/ui/alerts/alerts.js").read_bytes()
    )
    for coding in ("gzip", "zstd"):
        assert node.get("/page/page.css", f"Accept-Encoding: {coding}").header("content-encoding") == coding
    for target in ("/metrics", "/api/v2/status", "/api/v2/alerts/groups", "/api/v2/silences"):
        assert node.get(target).status == 200
    assert "did you mean" in node.reload(EMPTY + "templats: []\n").text
    assert "alertmanager.yml:3" in node.reload(EMPTY + "templates: [}\n").text
    assert node.modules() - at_start == set()


def test_extras_are_the_only_packages_that_a_reload_loads(tmp_path: Path, node: NodeFromCopy) -> None:
    replace_files(node.package)
    sns, collector = friendly("sns"), friendly("webhook")
    with closing(Neighbourhood([sns, collector])):
        tracing = f"tracing: {{client_type: http, endpoint: '127.0.0.1:{collector.port}', insecure: true}}\n"
        reloaded = node.reload(large_config(tmp_path, {"sns": entry("sns", sns.port, "")}) + tracing)
        assert reloaded.status == 200, reloaded.text
        assert node.post("/api/v2/alerts", ALERT).status == 200
        eventually(lambda: any("body" in event for event in sns.seen), "sns is notified")
        assert node.terminate() == 0, node.log


def test_a_reload_names_an_extra_that_cannot_be_loaded(tmp_path: Path, node: NodeFromCopy) -> None:
    (node.package.parent / "botocore.py").write_text("raise RuntimeError('half installed')")
    refused = node.reload(large_config(tmp_path, {"sns": entry("sns", 1, "")}))
    assert refused.status == 500
    assert "needs the package botocore, which cannot be loaded (RuntimeError: half installed)" in refused.text
    assert node.reload(EMPTY).status == 200

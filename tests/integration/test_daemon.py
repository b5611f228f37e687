"""The daemon as a process: how it starts, and how a start ends."""

import json
import os
import signal
import socket
import subprocess
import sys
from contextlib import closing
from pathlib import Path
from urllib.error import HTTPError
from urllib.request import Request, urlopen

import pytest

from tests.support.node_process import NodeProcess
from tests.support.programs import AMFAST
from tests.support.sink import Sink
from tests.support.waiting import PATIENCE_S, wait_until
from tests.support.web import ask

CONFIG = "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n"


def test_a_signal_ends_a_start_that_waits_for_silent_peers(tmp_path: Path) -> None:
    with socket.create_server(("127.0.0.1", 0)) as one, socket.create_server(("127.0.0.1", 0)) as other:
        peers = [f"--cluster.peer=127.0.0.1:{silent.getsockname()[1]}" for silent in (one, other)]
        flags = ["--cluster.listen-address=127.0.0.1:0", "--cluster.tcp-timeout=1h"]
        with closing(NodeProcess(tmp_path, *flags, *peers)) as node:
            one.settimeout(PATIENCE_S)
            with one.accept()[0]:  # It is joining now, and will get no answer.
                assert node.terminate() == 0
    assert "Listening on" not in node.log
    assert "Received shutdown signal" in node.log


def test_a_stop_leaves_the_cluster_while_its_last_events_wait_for_a_collector_that_hangs(
    tmp_path: Path,
) -> None:
    cluster = ["--cluster.listen-address=127.0.0.1:0", "--cluster.settle-timeout=1s"]
    with socket.create_server(("127.0.0.1", 0)) as collector:
        outputs = f"webhook_outputs: [{{url: 'http://127.0.0.1:{collector.getsockname()[1]}/'}}]"
        with NodeProcess(tmp_path / "stays", *cluster) as stays:
            (member,) = _cluster_of(stays.address)
            recording = [f"--cluster.peer={member}", "--enable-feature=event-recorder"]
            config = f"{CONFIG}event_recorder: {{{outputs}}}\n"
            with (
                NodeProcess(tmp_path / "goes", *cluster, *recording, config=config) as goes,
                collector.accept()[0],
            ):
                wait_until(lambda: len(_cluster_of(stays.address)) == 2)
                goes.signal(signal.SIGTERM)
                wait_until(lambda: len(_cluster_of(stays.address)) == 1)
                goes.kill()
    assert "Received shutdown signal" in goes.log
    assert "Posting events was cut off" not in goes.log, "which comes later"


def log_of_failed_start(folder: Path, *flags: str, config: str | None = CONFIG) -> str:
    with closing(NodeProcess(folder, *flags, config=config)) as node:
        assert node.wait() == 1
    return node.log


def _cluster_of(address: str) -> list[str]:
    """The addresses of the members that a node knows."""
    with urlopen(f"http://{address}/api/v2/status", timeout=PATIENCE_S) as answer:
        return [peer["address"] for peer in json.load(answer)["cluster"]["peers"]]


@pytest.mark.parametrize(
    "wrapper", [[], ["unshare", "--user", "--map-root-user", "--pid", "--fork", "--mount-proc"]]
)
def test_sigterm_counts_before_all_modules_are_loaded_also_for_process_1(
    wrapper: list[str], tmp_path: Path
) -> None:
    if wrapper and subprocess.run([*wrapper, "true"], check=False, capture_output=True).returncode:
        pytest.skip("no PID namespaces here")
    (tmp_path / "uvloop.py").write_text(
        "import threading\nprint('loading', flush=True)\nthreading.Event().wait(60)\n"
    )
    root = Path(__file__).parents[2]
    environment = os.environ | {"PYTHONPATH": f"{tmp_path}:{root}"}
    with closing(NodeProcess(tmp_path, command=[*wrapper, *AMFAST], env=environment)) as process:
        process.wait_logged("loading")
        pid = process.pid
        if wrapper:  # which waits for the daemon
            pid = int(Path(f"/proc/{pid}/task/{pid}/children").read_text())
        try:
            os.kill(pid, signal.SIGTERM)
            assert process.wait() == 0
        finally:
            if process.is_running:
                os.kill(pid, signal.SIGKILL)


@pytest.mark.parametrize(
    ("flags", "text"),
    [
        (["--storage.path=/dev/null/x"], "cannot create the data directory /dev/null/x"),
        (
            ["--config.file=/dev/zero"],
            "cannot read the configuration file /dev/zero: it is not a regular file",
        ),
        (["--web.external-url=ftp://x"], "no URL with the scheme http or https"),
        (["--web.config.file=x"], "cannot read the file of --web.config.file x: No such file or directory"),
    ],
)
def test_what_cannot_be_is_one_clear_line_and_status_one(tmp_path: Path, flags: list[str], text: str) -> None:
    log = log_of_failed_start(tmp_path, *flags)
    last = log.splitlines()[-1]
    assert 'msg="amfast exited with error"' in last
    assert text in last
    assert "Traceback" not in log


def test_a_configuration_that_asks_for_what_cannot_be_done_ends_the_start_with_a_line_for_each(
    tmp_path: Path,
) -> None:
    config = (
        "route: {receiver: r}\n"
        "receivers: [{name: r, webhook_configs: [\n"
        "  {url: http://127.0.0.1:1, http_config: {authorization: {credentials_ref: a}}},\n"
        "  {url: http://127.0.0.1:1, http_config: {basic_auth: {username: u, password_ref: b}}}]}]\n"
    )
    log = log_of_failed_start(tmp_path, config=config)
    for text in (
        "webhook_configs[0].http_config: credentials_ref names something in a secret manager, and there is none",
        "webhook_configs[1].http_config: password_ref names something in a secret manager, and there is none",
    ):
        assert text in log


def test_a_changed_file_is_taken_by_itself_when_that_is_asked_for(tmp_path: Path) -> None:
    with NodeProcess(tmp_path, "--config.auto-reload") as node:
        (tmp_path / "alertmanager.yml").write_text(f"{CONFIG}# changed\n")
        node.wait_logged("Completed loading of configuration file", times=2)
        (tmp_path / "alertmanager.yml").write_text("nonsense")
        node.wait_logged("Loading configuration file failed")
        assert node.terminate() == 0


def test_a_web_config_that_comes_to_ask_for_passwords_is_in_force_with_the_next_connection(
    tmp_path: Path,
) -> None:
    web = tmp_path / "web.yml"
    web.touch()
    with NodeProcess(tmp_path, f"--web.config.file={web}") as node:
        assert "TLS is disabled" in node.log
        url = f"{node.url}/-/ready"
        assert urlopen(url, timeout=PATIENCE_S).status == 200
        web.write_text(f"basic_auth_users: {{ops: $2b$04${'x' * 53}}}\n")
        with pytest.raises(HTTPError, match="401") as refused:
            urlopen(url, timeout=PATIENCE_S)
        refused.value.close()
        web.write_text("basic_auth_users: {ops: secret}\n")
        line = node.wait_logged("The configuration of the web server is not in force")
        assert "level=ERROR" in line
        assert "web.yml:1:25: basic_auth_users.ops: expected the hash of a password" in line
        assert node.terminate() == 0


@pytest.mark.parametrize(("config", "lines"), [(None, 2), ("route: {}", 4)])
def test_a_start_without_a_right_configuration_says_what_to_do_and_leaves_no_folder(
    config: str | None, lines: int, tmp_path: Path
) -> None:
    log = log_of_failed_start(tmp_path, "--config.file=alertmanager.yml", config=config)
    assert log.count("\n") == lines
    assert ("amfast --config.example > alertmanager.yml" in log) == (config is None)
    assert {path.name for path in tmp_path.iterdir()} == {"log", *(["alertmanager.yml"] if config else [])}


TEMPLATES = """
route: {receiver: r, group_wait: 10ms, labels: {who: '{{ .CommonLabels.team | toUpper }}'}}
receivers:
- name: r
  webhook_configs:
  - url: 'URL/{{ .RouteLabels.who }}'
    payload: {text: 'Alert {{ template "slack.default.title" . }}', own: '{{ template "own" . }}'}
templates: ['*.tmpl']
"""


def test_a_notification_says_what_templates_make_of_it(tmp_path: Path) -> None:
    sink = Sink()
    (tmp_path / "own.tmpl").write_text('{{ define "own" }}{{ len .Alerts }}{{ end }}')
    with closing(sink), NodeProcess(tmp_path, config=TEMPLATES.replace("URL", sink.url("/hook"))) as node:
        body = b'[{"labels": {"alertname": "X", "team": "a"}}]'
        headers = {"Content-Type": "application/json"}
        urlopen(Request(f"{node.url}/api/v2/alerts", body, headers), timeout=PATIENCE_S).close()
        assert sink.posts(1) == [("/hook/A", b'{"own":1,"text":"Alert [FIRING:1]  (X a)"}\n')]


WITH_UNKNOWN_STAGE = """
import sys
from amfast.__main__ import main
from amfast.notify.pipeline import STAGES
from amfast.notify.stages.stage import Stage

class OnlyFirst(Stage):
    span_name, reason = "notify.OnlyFirst.Exec", "not_first"

    async def run(self, view):
        view.alerts = view.alerts.first(1)

STAGES.append(OnlyFirst)
sys.exit(main())
"""


def test_an_unknown_stage_runs_in_the_daemon(tmp_path: Path) -> None:
    sink = Sink()
    receiver = {"name": "r", "webhook_configs": [{"url": sink.url()}]}
    config = json.dumps({"route": {"receiver": "r", "group_wait": "0s"}, "receivers": [receiver]})
    command = [sys.executable, "-c", WITH_UNKNOWN_STAGE]
    with closing(sink), NodeProcess(tmp_path, config=config, command=command) as node:
        body = json.dumps([{"labels": {"alertname": name}} for name in "ABC"]).encode()
        headers = {"Content-Type": "application/json"}
        urlopen(Request(f"{node.url}/api/v2/alerts", body, headers), timeout=PATIENCE_S).close()
        ((_, notified),) = sink.posts(1)
        assert [one["labels"] for one in json.loads(notified)["alerts"]] == [{"alertname": "A"}]
        with urlopen(f"{node.url}/metrics", timeout=PATIENCE_S) as answer:
            assert b'alertmanager_notifications_suppressed_total{reason="not_first"} 2' in answer.read()


def test_template_files_that_cannot_be_parsed_end_the_start_with_a_line_for_each(tmp_path: Path) -> None:
    (tmp_path / "a.tmpl").write_text("\n{{ if }}")
    (tmp_path / "b.tmpl").write_text("{{ nothing }}")
    log = log_of_failed_start(tmp_path, config=TEMPLATES.replace("URL", "http://h"))
    for text in (
        "a.tmpl:2: missing value for if",
        'b.tmpl:1: function \\"nothing\\" not defined',
        "(and 1 more, see above)",
    ):
        assert text in log


def test_the_status_and_the_metrics_name_the_revision_that_the_program_prints(tmp_path: Path) -> None:
    program = str(Path(sys.executable).with_name("amfast"))
    printed = subprocess.run([program, "--version"], capture_output=True, text=True, check=True).stdout
    with NodeProcess(tmp_path, command=[program], env=os.environ) as node:
        build = json.loads(ask(node.port, "GET", "/api/v2/status").body)["versionInfo"]
        metrics = ask(node.port, "GET", "/metrics").body.decode()
    assert f"(branch: {build['branch']}, revision: {build['revision']})" in printed
    assert f'revision="{build["revision"]}"' in metrics

"""The daemon as a process: how it starts, and how a start ends."""

from __future__ import annotations

import json
import os
import re
import signal
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path
from typing import IO
from urllib.error import HTTPError
from urllib.request import Request, urlopen

import pytest

from tests.support.sink import PostSink
from tests.support.started import started
from tests.support.waiting import PATIENCE_S
from tests.support.web import ask

CONFIG = "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n"
LONGEST_S = 180.0
"""No daemon of these tests runs as long."""


def daemon(
    folder: Path, *flags: str, config: str = CONFIG, program: tuple[str, ...] = ("-m", "amfast")
) -> subprocess.Popen[str]:
    (folder / "alertmanager.yml").write_text(config)
    command = [
        sys.executable,
        *program,
        f"--config.file={folder / 'alertmanager.yml'}",
        f"--storage.path={folder / 'data'}",
        "--web.listen-address=127.0.0.1:0",
        *flags,
    ]
    root = Path(__file__).parents[2]
    process = subprocess.Popen(command, cwd=root, stderr=subprocess.PIPE, text=True)
    # This ends a log that never has the line that a test waits for.
    end = threading.Timer(LONGEST_S, process.kill)
    end.daemon = True
    end.start()
    return process


def test_a_signal_ends_a_start_that_waits_for_silent_peers(tmp_path: Path) -> None:
    with socket.create_server(("127.0.0.1", 0)) as one, socket.create_server(("127.0.0.1", 0)) as other:
        peers = [f"--cluster.peer=127.0.0.1:{silent.getsockname()[1]}" for silent in (one, other)]
        flags = ["--cluster.listen-address=127.0.0.1:0", "--cluster.tcp-timeout=1h"]
        process = daemon(tmp_path, *flags, *peers)
        try:
            one.settimeout(PATIENCE_S)
            connection, _ = one.accept()  # it is joining now, and will get no answer
            process.terminate()
            _, log = process.communicate(timeout=PATIENCE_S)
            connection.close()
        finally:
            process.kill()
            process.wait()
    assert process.returncode == 0
    assert "Listening on" not in log
    assert "Received shutdown signal" in log


def test_a_stop_leaves_the_cluster_while_its_last_events_wait_for_a_collector_that_hangs(
    tmp_path: Path,
) -> None:
    folders = [tmp_path / name for name in ("stays", "goes")]
    for folder in folders:
        folder.mkdir()
    cluster = ["--cluster.listen-address=127.0.0.1:0", "--cluster.settle-timeout=1s"]
    with socket.create_server(("127.0.0.1", 0)) as collector:
        outputs = f"webhook_outputs: [{{url: 'http://127.0.0.1:{collector.getsockname()[1]}/'}}]"
        stays = daemon(folders[0], *cluster)
        try:
            address = _lines_up_to(stays.stderr, "Listening on").rpartition("address=")[2].strip()
            (member,) = _cluster_of(address)
            recording = [f"--cluster.peer={member}", "--enable-feature=event-recorder"]
            config = f"{CONFIG}event_recorder: {{{outputs}}}\n"
            goes = daemon(folders[1], *cluster, *recording, config=config)
            try:
                _lines_up_to(goes.stderr, "Listening on")
                silent, _ = collector.accept()
                while len(_cluster_of(address)) < 2:
                    time.sleep(0.05)
                goes.terminate()
                while len(_cluster_of(address)) > 1:
                    time.sleep(0.05)
                silent.close()
            finally:
                goes.kill()
                _, log = goes.communicate()
        finally:
            stays.kill()
            stays.communicate()
    assert "Received shutdown signal" in log
    assert "Posting events was cut off" not in log, "which comes later"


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
    (tmp_path / "alertmanager.yml").write_text(CONFIG)
    (tmp_path / "uvloop.py").write_text("import time\nprint('loading', flush=True)\ntime.sleep(60)\n")
    root = Path(__file__).parents[2]
    with subprocess.Popen(
        [*wrapper, sys.executable, "-m", "amfast"],
        cwd=tmp_path,
        env=os.environ | {"PYTHONPATH": f"{tmp_path}:{root}"},
        stdout=subprocess.PIPE,
        text=True,
    ) as process:
        assert process.stdout is not None
        assert process.stdout.readline() == "loading\n"
        pid = process.pid
        if wrapper:  # which waits for the daemon
            pid = int(Path(f"/proc/{pid}/task/{pid}/children").read_text())
        try:
            os.kill(pid, signal.SIGTERM)
            assert process.wait(timeout=PATIENCE_S) == 0
        finally:
            if process.poll() is None:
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
    (tmp_path / "alertmanager.yml").write_text(CONFIG)
    command = [
        sys.executable,
        "-m",
        "amfast",
        "--cluster.listen-address=",
        "--web.listen-address=127.0.0.1:0",
    ]
    named = {flag.partition("=")[0] for flag in flags}
    defaults = {"--storage.path": tmp_path / "data", "--config.file": tmp_path / "alertmanager.yml"}
    command += [f"{name}={value}" for name, value in defaults.items() if name not in named]
    root = Path(__file__).parents[2]
    done = subprocess.run(
        [*command, *flags], cwd=root, capture_output=True, text=True, timeout=PATIENCE_S, check=False
    )
    assert done.returncode == 1
    last = done.stderr.splitlines()[-1]
    assert 'msg="amfast exited with error"' in last
    assert text in last
    assert "Traceback" not in done.stderr


def test_a_configuration_that_asks_for_what_cannot_be_done_ends_the_start_with_a_line_for_each(
    tmp_path: Path,
) -> None:
    file = tmp_path / "am.yml"
    file.write_text(
        "route: {receiver: r}\n"
        "receivers: [{name: r, webhook_configs: [\n"
        "  {url: http://127.0.0.1:1, http_config: {authorization: {credentials_ref: a}}},\n"
        "  {url: http://127.0.0.1:1, http_config: {basic_auth: {username: u, password_ref: b}}}]}]\n"
    )
    command = [sys.executable, "-m", "amfast", f"--config.file={file}", f"--storage.path={tmp_path / 'data'}"]
    command += ["--cluster.listen-address=", "--web.listen-address=127.0.0.1:0"]
    done = subprocess.run(command, cwd=Path(__file__).parents[2], capture_output=True, text=True, check=False)
    assert done.returncode == 1
    for text in (
        "webhook_configs[0].http_config: credentials_ref names something in a secret manager, and there is none",
        "webhook_configs[1].http_config: password_ref names something in a secret manager, and there is none",
    ):
        assert text in done.stderr


def test_a_changed_file_is_taken_by_itself_when_that_is_asked_for(tmp_path: Path) -> None:
    process = daemon(tmp_path, "--cluster.listen-address=", "--config.auto-reload")
    assert process.stderr is not None
    try:
        _lines_up_to(process.stderr, "Listening on")
        (tmp_path / "alertmanager.yml").write_text(f"{CONFIG}# changed\n")
        _lines_up_to(process.stderr, "Completed loading of configuration file")
        (tmp_path / "alertmanager.yml").write_text("nonsense")
        _lines_up_to(process.stderr, "Loading configuration file failed")
    finally:
        process.terminate()
        process.communicate(timeout=PATIENCE_S)
    assert process.returncode == 0


def test_a_web_config_that_comes_to_ask_for_passwords_is_in_force_with_the_next_connection(
    tmp_path: Path,
) -> None:
    web = tmp_path / "web.yml"
    web.touch()
    process = daemon(tmp_path, "--cluster.listen-address=", f"--web.config.file={web}")
    assert process.stderr is not None
    try:
        address = re.search(r"address=(\S+)", _lines_up_to(process.stderr, "TLS is disabled"))
        assert address is not None
        url = f"http://{address[1]}/-/ready"
        assert urlopen(url, timeout=PATIENCE_S).status == 200
        web.write_text(f"basic_auth_users: {{ops: $2b$04${'x' * 53}}}\n")
        with pytest.raises(HTTPError, match="401"):
            urlopen(url, timeout=PATIENCE_S)
        web.write_text("basic_auth_users: {ops: secret}\n")
        line = _lines_up_to(process.stderr, "The configuration of the web server is not in force")
        assert "level=ERROR" in line
        assert "web.yml:1:25: basic_auth_users.ops: expected the hash of a password" in line
    finally:
        process.terminate()
        process.communicate(timeout=PATIENCE_S)
    assert process.returncode == 0


@pytest.mark.parametrize(("config", "lines"), [(None, 2), ("route: {}", 4)])
def test_a_start_without_a_right_configuration_says_what_to_do_and_leaves_no_folder(
    config: str | None, lines: int, tmp_path: Path
) -> None:
    if config is not None:
        (tmp_path / "alertmanager.yml").write_text(config)
    before = sorted(tmp_path.iterdir())
    ended = subprocess.run(
        [sys.executable, "-m", "amfast", "--cluster.listen-address=", "--web.listen-address=127.0.0.1:0"],
        cwd=tmp_path,
        env=os.environ | {"PYTHONPATH": str(Path(__file__).parents[2])},
        stderr=subprocess.PIPE,
        text=True,
        check=False,
        timeout=PATIENCE_S,
    )
    assert ended.returncode == 1
    assert ended.stderr.count("\n") == lines
    assert ("amfast --config.example > alertmanager.yml" in ended.stderr) == (config is None)
    assert sorted(tmp_path.iterdir()) == before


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
    sink = PostSink()
    (tmp_path / "own.tmpl").write_text('{{ define "own" }}{{ len .Alerts }}{{ end }}')
    process = daemon(tmp_path, "--cluster.listen-address=", config=TEMPLATES.replace("URL", sink.url))
    assert process.stderr is not None
    try:
        address = _lines_up_to(process.stderr, "Listening on").rpartition("address=")[2].strip()
        body = b'[{"labels": {"alertname": "X", "team": "a"}}]'
        headers = {"Content-Type": "application/json"}
        urlopen(Request(f"http://{address}/api/v2/alerts", body, headers), timeout=PATIENCE_S).close()
        assert sink.wait_for(1) == [("/hook/A", b'{"own":1,"text":"Alert [FIRING:1]  (X a)"}\n')]
    finally:
        process.terminate()
        process.communicate(timeout=PATIENCE_S)
        sink.close()


WITH_UNKNOWN_STAGE = """
import sys
from amfast.__main__ import main
from amfast.notify import stages

class OnlyFirst(stages.Stage):
    span_name, reason = "notify.OnlyFirst.Exec", "not_first"

    async def __call__(self, flush, alerts):
        return alerts.first(1)

stages.STAGES.append(OnlyFirst)
sys.exit(main())
"""


def test_an_unknown_stage_runs_in_the_daemon(tmp_path: Path) -> None:
    sink = PostSink()
    config = f"route: {{receiver: r, group_wait: 0s}}\nreceivers: [{{name: r, webhook_configs: [url: '{sink.url}']}}]"
    process = daemon(tmp_path, "--cluster.listen-address=", config=config, program=("-c", WITH_UNKNOWN_STAGE))
    assert process.stderr is not None
    try:
        address = _lines_up_to(process.stderr, "Listening on").rpartition("address=")[2].strip()
        body = json.dumps([{"labels": {"alertname": name}} for name in "ABC"]).encode()
        headers = {"Content-Type": "application/json"}
        urlopen(Request(f"http://{address}/api/v2/alerts", body, headers), timeout=PATIENCE_S).close()
        ((_, notified),) = sink.wait_for(1)
        assert [one["labels"] for one in json.loads(notified)["alerts"]] == [{"alertname": "A"}]
        with urlopen(f"http://{address}/metrics", timeout=PATIENCE_S) as answer:
            assert b'alertmanager_notifications_suppressed_total{reason="not_first"} 2' in answer.read()
    finally:
        process.terminate()
        process.communicate(timeout=PATIENCE_S)
        sink.close()


def test_template_files_that_cannot_be_parsed_end_the_start_with_a_line_for_each(tmp_path: Path) -> None:
    (tmp_path / "a.tmpl").write_text("\n{{ if }}")
    (tmp_path / "b.tmpl").write_text("{{ nothing }}")
    process = daemon(tmp_path, "--cluster.listen-address=", config=TEMPLATES.replace("URL", "http://h"))
    _, log = process.communicate(timeout=PATIENCE_S)
    assert process.returncode == 1
    for text in (
        "a.tmpl:2: missing value for if",
        'b.tmpl:1: function \\"nothing\\" not defined',
        "(and 1 more, see above)",
    ):
        assert text in log


def _lines_up_to(log: IO[str], text: str) -> str:
    """Read on until a line has the text, and return that line."""
    found = next((line for line in log if text in line), "")
    assert found, f"the log ends without {text!r}"
    return found


def test_the_status_and_the_metrics_name_the_revision_that_the_program_prints(tmp_path: Path) -> None:
    program = str(Path(sys.executable).with_name("amfast"))
    printed = subprocess.run([program, "--version"], capture_output=True, text=True, check=True).stdout
    with started(program, tmp_path, CONFIG) as node:
        build = json.loads(ask(node.port, "GET", "/api/v2/status").body)["versionInfo"]
        metrics = ask(node.port, "GET", "/metrics").body.decode()
    assert f"(branch: {build['branch']}, revision: {build['revision']})" in printed
    assert f'revision="{build["revision"]}"' in metrics

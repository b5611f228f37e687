"""``amfast-load outage`` against real nodes: it passes sound ones, and catches each fault that is put in their way."""

import json
import os
import shlex
import signal
import socket
import subprocess
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from amfast.config.receivers import BLOCKS
from amfast.programs.load.process import server_pid
from amfast.programs.load.target import Target
from tests.integration.loaded_servers import LOAD, OPENER, ROOT, counted, load_here, program, server
from tests.support.partners import go_program, versions_of
from tests.support.ports import free_port
from tests.support.waiting import stays_quiet

SMALL = (
    "--alerts=20",
    "--silences=1",
    "--group-wait=200ms",
    "--group-interval=500ms",
    "--tolerance=2s",
    "--phase=2500ms",
    "--peer-timeout=1s",
)
AMFAST = f"--program={shlex.join(program('amfast'))}"


def outage(*flags: str) -> subprocess.CompletedProcess[str]:
    command = [*LOAD, "outage", *SMALL, *flags]
    return subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False, timeout=120)


def config_for(*flags: str) -> str:
    return load_here("outage", *SMALL, *flags, "--print-config").stdout


def go_flag() -> str:
    return f"--program={shlex.join(program('go'))}"


def runs(folder: Path) -> list[dict]:
    programs = json.loads((folder / "report.json").read_text())["programs"]
    return [run for tested in programs.values() for run in tested["runs"]]


@contextmanager
def begun(*flags: str) -> Iterator[tuple[subprocess.Popen[str], list[int]]]:
    """The tool and the ids of its two nodes, when the alerts begin."""
    command = [*LOAD, "outage", *SMALL, go_flag(), "--nodes=2", *flags]
    with subprocess.Popen(
        command, cwd=ROOT, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True
    ) as tool:
        try:
            assert any("the alerts begin" in line for line in tool.stderr)
            nodes = Path(f"/proc/{tool.pid}/task/{tool.pid}/children").read_text().split()
            assert len(nodes) == 2
            yield tool, list(map(int, nodes))
        finally:
            tool.terminate()


@contextmanager
def faulty_proxy(url: str) -> Iterator[str]:
    """It loses one notification, holds one back until its resolution, copies one and alters one."""
    held: list[bytes] = []

    class Proxy(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            body = self.rfile.read(int(self.headers["Content-Length"]))
            message = json.loads(body)
            case = message["groupLabels"]["alertname"], message["status"]
            if case == ("Alert2", "firing"):
                held.append(body)
            forwarded = {
                ("Alert1", "firing"): [],
                ("Alert2", "firing"): [],
                ("Alert2", "resolved"): [*held, body],
                ("Alert3", "resolved"): [body, body],
                ("Alert4", "firing"): [body.replace(b"firing", b"resolved", 1)],
            }
            for content in forwarded.get(case, [body]):
                with suppress(OSError):
                    OPENER.open(url, content, timeout=10).close()
            self.send_response_only(200)
            self.end_headers()

    class Server(ThreadingHTTPServer):
        request_queue_size = 100

    with Server(("127.0.0.1", 0), Proxy) as proxy:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{proxy.server_port}/"
        finally:
            proxy.shutdown()


def test_amfast_and_alertmanager_pass_side_by_side(tmp_path):
    done = outage(
        AMFAST, go_flag(), "--name=ours", "--name=theirs", "--nodes=1", "--alerts=100", f"--report={tmp_path}"
    )
    assert done.returncode == 0, done.stdout + done.stderr
    assert "| measure | ours | theirs | ratio |" in done.stdout
    assert "unknown" not in done.stdout
    assert [bool(run["short_flushes"]) for run in runs(tmp_path)] == [True, False]
    assert done.stdout.count("of the flushes ended without waiting") == 1
    assert [run["notified"]["resolved"] >= 100 for run in runs(tmp_path)] == [True, True]
    assert len(list(tmp_path.glob("*.svg"))) == 5


def test_what_a_proxy_loses_delays_copies_and_alters_is_caught(tmp_path):
    address = f"127.0.0.1:{free_port()}"
    with faulty_proxy(f"http://{address}/") as url:
        done = outage(
            AMFAST, "--nodes=1", f"--receiver={address}", f"--receiver-url={url}", f"--report={tmp_path}"
        )
    assert done.returncode == 1, done.stderr
    assert runs(tmp_path)[0]["failures"] == ["1 missing", "1 late", "1 duplicate", "1 wrong"]


def test_the_duplicates_of_alertmanager_are_counted_and_not_judged(tmp_path):
    address = f"127.0.0.1:{free_port()}"
    with faulty_proxy(f"http://{address}/") as url:
        outage(
            go_flag(), "--nodes=1", f"--receiver={address}", f"--receiver-url={url}", f"--report={tmp_path}"
        )
    [run] = runs(tmp_path)
    assert (run["failures"], run["duplicates"], run["copied"]) == (["1 missing", "1 late", "1 wrong"], 1, 1)


def test_a_rule_that_does_not_inhibit_is_caught(tmp_path):
    flags = (
        f"--receiver=127.0.0.1:{free_port()}",
        "--search",
        "--trials=1",
        "--alerts=900",
        "--group-wait=3s",
        "--tolerance=30s",
    )
    (tmp_path / "wrong.yml").write_text(config_for(*flags).replace("eu-0", "eu-9"))
    # The first flag that the tool adds names its own configuration.
    script = f'shift; exec {shlex.join(program("amfast"))} --config.file={tmp_path}/wrong.yml "$@"'
    done = outage(*flags, f"--program=sh -c {shlex.quote(script)} sh", "--nodes=1", f"--report={tmp_path}")
    assert done.returncode == 1, done.stderr
    assert "000899-x (firing) is inhibited" in runs(tmp_path)[0]["examples"][0]


def test_a_running_node_passes_one_trial_after_another(tmp_path):
    receiver = f"--receiver=127.0.0.1:{free_port()}"
    with server("amfast", tmp_path, config_for(receiver)) as port:
        done = outage(receiver, f"--target=127.0.0.1:{port}", "--search", "--max-alerts=40")
    assert done.returncode == 0, done.stdout + done.stderr
    assert "| largest outage that passed | 40 alerts |\n| smallest that failed | none |" in done.stdout


def test_a_node_with_another_configuration_gets_no_alert_and_the_user_gets_the_right_one(tmp_path):
    with server("go", tmp_path) as port:
        done = outage(f"--receiver=127.0.0.1:{free_port()}", f"--target=127.0.0.1:{port}")
        assert (done.returncode, counted(port)) == (2, 0)
    assert "It needs this configuration:\n\nroute:" in done.stderr


def test_a_node_that_cannot_reach_the_receiver_is_found_before_the_outage():
    done = outage(
        go_flag(), "--nodes=1", "--tolerance=100ms", f"--receiver-url=http://127.0.0.1:{free_port()}/"
    )
    assert (done.returncode, done.stdout) == (2, "")
    assert "a first alert was not notified" in done.stderr


def test_a_dead_node_and_a_pause_of_the_tool_are_both_reported():
    with begun("--tolerance=500ms", "--phase=1s") as (tool, nodes):
        os.kill(nodes[1], signal.SIGKILL)
        assert any("the alerts last" in line for line in tool.stderr)
        tool.send_signal(signal.SIGSTOP)
        stays_quiet(0.2)
        tool.send_signal(signal.SIGCONT)
        report, _ = tool.communicate(timeout=60)
    assert tool.returncode == 1
    assert "cannot be reached" in report
    assert "| CPU of a node in all | unknown |" in report
    assert "The receiver was a bottleneck" in report


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_a_signal_leaves_no_node_and_no_pass(number):
    with begun() as (tool, nodes):
        tool.send_signal(number)
        report, _ = tool.communicate(timeout=60)
    assert tool.returncode == 130
    assert "not passed: stopped before the end" in report
    assert [pid for pid in nodes if Path(f"/proc/{pid}").exists()] == []


@pytest.mark.parametrize("kind", ["amfast", "go"])
def test_a_node_whose_clock_is_a_little_behind_passes(kind):
    ahead = (
        "import runpy, time; now_ns = time.time_ns; time.time_ns = lambda: now_ns() + 300_000_000;"
        "runpy.run_module('amfast.programs.load', run_name='__main__')"
    )
    command = [LOAD[0], "-c", ahead, "outage", *SMALL, "--nodes=1", f"--program={shlex.join(program(kind))}"]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False, timeout=120)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize("kind", ["amfast", "go"])
def test_the_cost_of_a_forwarder_is_not_taken_for_that_of_the_node(kind, tmp_path):
    with server(kind, tmp_path) as port, socket.create_server(("127.0.0.1", 0)) as forwarder:
        assert server_pid(Target(*forwarder.getsockname())) is None
        assert server_pid(Target("127.0.0.1", port)) not in (None, os.getpid())


def test_both_programs_deliver_to_every_kind_of_a_file_and_nothing_gets_past_the_tool(tmp_path):
    if versions_of(go_program())[0] < (0, 30):
        pytest.skip("needs an Alertmanager that has all kinds of integration")
    with socket.create_server(("127.0.0.1", 0)) as outside:
        address = f"127.0.0.1:{outside.getsockname()[1]}"
        url = f"http://{address}/hunter2"
        integration = dict.fromkeys(("url", "api_url", "webhook_url"), url) | {
            "smarthost": address,
            "token_file": "/missing",
            "http_config": {"proxy_url": url, "oauth2": {"token_url": url}},
        }
        needed = {"jira": {"project": "P", "issue_type": "Bug"}, "webhook": {"max_alerts": 1}}
        kinds = {f"{kind}_configs": [integration | needed.get(kind, {})] for kind in BLOCKS}
        config = {
            "global": {"smtp_smarthost": address, "slack_api_url": url},
            "route": {
                "receiver": "a.b",
                "routes": [{"matchers": ["a=1"], "continue": True}, {"group_by": ["a"]}],
            },
            "inhibit_rules": [{"source_matchers": ["a=1"], "target_matchers": ["a=3"]}],
            "receivers": [{"name": "a.b", **kinds}],
            "tracing": {"endpoint": address, "insecure": True, "sampling_fraction": 1},
        }
        (tmp_path / "am.yml").write_text(json.dumps(config))
        (tmp_path / "amfast.yml").write_text("not: read")
        saved = [{"labels": {"alertname": "Saved", "a": a}, "annotations": {"é": '"'}} for a in "123"]
        (tmp_path / "alerts.json").write_text(json.dumps(saved))
        done = outage(
            f"--compare={go_program()}",
            f"--config.file={tmp_path}/am.yml",
            f"--alerts-file={tmp_path}/alerts.json",
            *("--nodes=1", "--group-wait=1500ms", "--phase=3500ms", f"--report={tmp_path}"),
        )
        outside.setblocking(False)
        with pytest.raises(BlockingIOError):
            outside.accept()
    assert done.returncode == 0, done.stdout + done.stderr
    for run in runs(tmp_path):
        assert (run["messages"].keys(), run["failed_messages"]) == (BLOCKS.keys(), {})
    assert "| measure | amfast 0." in done.stdout
    assert "hunter2" not in done.stdout + done.stderr + (tmp_path / "report.json").read_text()


def test_a_program_that_brings_a_file_of_its_own_gets_no_alert_of_the_users(tmp_path):
    pager = f"http://127.0.0.1:{free_port()}/"
    config = {"route": {"receiver": "r"}, "receivers": [{"name": "r", "slack_configs": [{"api_url": pager}]}]}
    (tmp_path / "am.yml").write_text(json.dumps(config))
    script = f'shift; exec {shlex.join(program("go"))} --config.file={tmp_path}/am.yml "$@"'
    done = outage(f"--config.file={tmp_path}/am.yml", f"--program=sh -c {shlex.quote(script)} sh")
    assert (done.returncode, done.stdout) == (2, "")
    assert "may page people" in done.stderr

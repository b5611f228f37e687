"""`amfast-tool shadow` beside real nodes."""

import gzip
import json
import signal
import socket
import subprocess
import threading
from contextlib import contextmanager, suppress
from pathlib import Path

import bcrypt
import pytest

from tests.support.certificates import Authority, tls_file
from tests.support.programs import TOOL, Programs
from tests.support.sink import Sink
from tests.support.waiting import eventually

from .api import alert, call, ended, matcher, silence
from .cluster import StartCluster
from .node import RestartableNode
from .settings import GROUP_INTERVAL_WITH_RESOLVE_S, config_text


def shadow_command(folder: Path, url: str, *flags: str) -> list[str]:
    """Its file has a secret that exists nowhere."""
    config = config_text("URL", group_interval_s=GROUP_INTERVAL_WITH_RESOLVE_S).replace(
        "url: URL", "url_file: /nowhere/hook"
    )
    (folder / "tried.yml").write_text(config)
    usual = (
        f"--alertmanager.url={url}",
        f"--config.file={folder / 'tried.yml'}",
        f"--file={folder / 'run.gz'}",
    )
    return [*TOOL, "shadow", *usual, "--interval=200ms", "--no-version-check", *flags]


def shadow(folder: Path, url: str, *flags: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        shadow_command(folder, url, *flags), capture_output=True, text=True, check=False, timeout=120
    )


def has_noted(folder: Path, words: bytes) -> bool:
    """The file lacks its end while the run goes on."""
    with suppress(EOFError, FileNotFoundError), gzip.open(folder / "run.gz") as file:
        return any(words in line for line in file)
    return False


def test_a_shadow_that_is_killed_goes_on_reports_at_ctrl_c_and_leaves_no_trace(
    start_cluster: StartCluster, programs: Programs, sink: Sink, tmp_path: Path
) -> None:
    cluster = start_cluster(
        ["go"] * 2, config_text(sink.url(), group_interval_s=GROUP_INTERVAL_WITH_RESOLVE_S)
    )
    before = [(node.api.members(), node.position(), node.complaints()) for node in cluster]
    cluster[0].api.add_silence(silence(matcher("case", "muted")))
    command = shadow_command(tmp_path, f"http://{cluster[0].address}", "--json")
    running = programs.start("shadow", command)
    eventually(lambda: has_noted(tmp_path, b'"look"'), "the shadow polls")
    paged = alert("paged")
    for posted in paged, alert("muted"):
        cluster.post_alert(posted)
    eventually(lambda: has_noted(tmp_path, b'"firing"'), "the shadow sees the page")
    meanwhile = shadow(tmp_path, f"http://{cluster[0].address}", "--duration=0", "--json")
    assert json.loads(meanwhile.stdout)["alerts"] == 2
    running.kill()
    cluster.post_alert(ended(paged))
    running = programs.start("shadow", command)
    eventually(lambda: has_noted(tmp_path, b'"resolved"'), "the shadow sees the resolution")
    running.signal(signal.SIGINT)
    status = running.wait()
    report = json.loads(running.log.splitlines()[-1])
    assert status == {"unchanged": 0, "unknown": 3}[report["outcome"]]
    # The run may end before the rehearsal's flush for the resolution.
    assert {news["status"] for news in report["news"]} <= {"resolved"}
    assert (report["alerts"], report["counts"]["same"] + report["counts"]["notKnown"]) == (2, 2)
    assert [(node.api.members(), node.position(), node.complaints()) for node in cluster] == before
    assert (sink.statuses("paged"), sink.statuses("muted")) == (["firing", "resolved"], [])


@contextmanager
def forwarded(port: int):
    """Give a port on another address, as kubectl port-forward does."""

    def copy(source: socket.socket, target: socket.socket) -> None:
        with suppress(OSError):
            while data := source.recv(1 << 16):
                target.sendall(data)
            target.shutdown(socket.SHUT_WR)

    def serve() -> None:
        with suppress(OSError):
            while True:
                with server.accept()[0] as near, socket.create_connection(("127.0.0.1", port)) as far:
                    back = threading.Thread(target=copy, args=(far, near))
                    back.start()
                    copy(near, far)
                    back.join()

    with socket.create_server(("127.0.0.2", 0)) as server:
        thread = threading.Thread(target=serve)
        thread.start()
        try:
            yield f"127.0.0.2:{server.getsockname()[1]}"
        finally:
            server.shutdown(socket.SHUT_RDWR)
            thread.join()


@pytest.mark.parametrize("kind", ["go", "amfast"])
def test_a_password_gossip_tls_and_a_forwarded_port_work(
    kind: str, programs: Programs, sink: Sink, tmp_path: Path
) -> None:
    authority = Authority(tmp_path)
    tls = f"--cluster.tls-config={tls_file(tmp_path, 'tls', trusted=authority.file, pair=authority.sign('node'))}"
    hashed = bcrypt.hashpw(b"hunter2", bcrypt.gensalt(4)).decode()
    (tmp_path / "web.yml").write_text(f"basic_auth_users: {{ada: '{hashed}'}}")
    node = RestartableNode(
        programs,
        "node",
        kind,
        config_text(sink.url()),
        flags=[tls, f"--web.config.file={tmp_path / 'web.yml'}"],
    )
    node.start()
    eventually(
        lambda: call("GET", f"http://{node.address}/-/ready", login="ada:hunter2")[0] == 200, "it is ready"
    )
    assert "give a valid name and password" in shadow(tmp_path, f"http://{node.address}").stderr
    with forwarded(node.gossip_port) as address:
        flags = "--duration=1ms", "--json", tls, f"--gossip.address={address}"
        done = shadow(tmp_path, f"http://ada:hunter2@{node.address}", *flags)
    assert (done.stderr, json.loads(done.stdout)["compared"]) == ("", True)
    assert "hunter2" not in done.stdout
    assert not has_noted(tmp_path, b"hunter2")


def test_a_label_works_and_its_lack_is_said_at_once(programs: Programs, sink: Sink, tmp_path: Path) -> None:
    node = RestartableNode(
        programs, "node", "amfast", config_text(sink.url()), flags=["--cluster.label=prod"]
    )
    node.start()
    node.wait_ready(1)
    without = shadow(tmp_path, f"http://{node.address}", "--duration=1ms")
    assert (without.returncode, "Nothing was compared" in without.stdout) == (3, True)
    assert "as if it needed another --cluster.label" in without.stderr
    (tmp_path / "run.gz").unlink()
    done = shadow(tmp_path, f"http://{node.address}", "--duration=1ms", "--cluster.label=prod", "--json")
    assert json.loads(done.stdout)["compared"]


def test_the_gossip_port_of_another_cluster_is_not_believed(
    programs: Programs, sink: Sink, tmp_path: Path
) -> None:
    watched, other = (
        RestartableNode(programs, name, "go", config_text(sink.url())) for name in ("watched", "other")
    )
    for node in watched, other:
        node.start()
        node.wait_ready(1)
    done = shadow(
        tmp_path, f"http://{watched.address}", "--duration=1ms", f"--gossip.address={other.gossip_address}"
    )
    assert "it belongs to another cluster" in done.stderr


def test_a_node_without_gossip_gets_no_advice_to_open_a_port(
    programs: Programs, sink: Sink, tmp_path: Path
) -> None:
    node = RestartableNode(
        programs, "node", "go", config_text(sink.url()), flags=["--cluster.listen-address="]
    )
    node.start()
    eventually(lambda: call("GET", f"http://{node.address}/-/ready")[0] == 200, "it is ready")
    done = shadow(tmp_path, f"http://{node.address}", "--duration=1ms")
    assert (done.returncode, "forceEnableClusterMode: true" in done.stdout) == (3, True)
    assert "9094" not in done.stdout + done.stderr


def test_a_comment_is_no_difference_from_what_alertmanager_prints_and_a_channel_is_one(
    programs: Programs, tmp_path: Path
) -> None:
    config = """
route: {receiver: team, group_by: [alertname], routes: [{match: {team: db}, group_by: []}]}
receivers:
- name: team
  slack_configs: [{api_url: "http://127.0.0.1:1/hunter2", channel: "#db"}]
  pagerduty_configs: [{routing_key: hunter2, url: "http://127.0.0.1:1/"}]
  webhook_configs: [{url: "http://127.0.0.1:1/hunter2"}]
"""
    node = RestartableNode(programs, "node", "go", config)
    node.start()
    node.wait_ready(1)

    def settings(tried: str) -> object:
        command = shadow_command(tmp_path, f"http://{node.address}", "--duration=1ms", "--json")
        (tmp_path / "tried.yml").write_text(tried)
        return json.loads(subprocess.run(command, capture_output=True, check=False, timeout=120).stdout)[
            "settings"
        ]

    assert settings(f"# A comment.{config}") == []
    assert settings(config.replace("#db", "#bd")) == [
        {"place": "team/slack[0]", "key": "channel", "before": "#db", "after": "#bd"}
    ]
    assert not has_noted(tmp_path, b"hunter2")

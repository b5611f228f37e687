"""Nodes run with the arguments that Helm makes of examples/helm, which tests/conformance/helm/make.py records."""

from __future__ import annotations

import json
import shutil
import socket
import subprocess
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest
import yaml

from tests.support.gossip_key import make_shared_files
from tests.support.programs import alertmanager_command
from tests.support.waiting import PATIENCE_S, eventually
from tests.support.web import Answer, parse_answer, read_all, request_bytes

from .pods import WITH_HOSTS, members

if TYPE_CHECKING:
    from tests.support.programs import Program, Programs

    from .conftest import Network

ROOT = Path(__file__).parents[2]
CONFIG = "route: {receiver: pager}\nreceivers: [{name: pager}, {name: chat}]\n"
SILENCE = {
    "matchers": [{"name": "alertname", "value": "HostDown", "isRegex": False}],
    "startsAt": "2020-01-01T00:00:00Z",
    "endsAt": "2100-01-01T00:00:00Z",
    "createdBy": "ada",
    "comment": "It outlives every pod.",
}


def values_of(flag: str, args: list[str]) -> list[str]:
    return [arg.partition("=")[2] for arg in args if arg.startswith(f"--{flag}=")]


class Pods:
    """The three pods of a chart. The root of each is a folder that is new whenever the pod is."""

    def __init__(self, chart: str, network: Network, programs: Programs) -> None:
        self.recorded = json.loads((ROOT / "tests" / "vectors" / "helm" / f"{chart}.json").read_text())
        values = yaml.safe_load((ROOT / "examples" / "helm" / f"{chart}.yml").read_text())
        assert self.recorded["values"] == values, "run tests/conformance/helm/make.py"
        self._programs, self._hosts = programs, network.hosts[:3]
        peers = values_of("cluster.peer", self.recorded["amfast"]["args"])
        self._names = [peer.partition(":")[0] for peer in peers]
        lines = [f"{host.ip} {name}\n" for host, name in zip(self._hosts, self._names, strict=True)]
        self._hosts_file = programs.folder / "hosts"
        self._hosts_file.write_text("".join(["127.0.0.1 localhost\n", *lines]))
        self._running: dict[int, Program] = {}

    def path(self, number: int, inside: str) -> Path:
        return self._programs.folder / f"root-{number}" / inside.lstrip("/")

    def replace(self, number: int, kind: str) -> None:
        if number in self._running:
            assert self._running[number].terminate() == 0
            shutil.rmtree(self.path(number, "/"))
        pod, host = self.recorded[kind], self._hosts[number]
        for name, text in {values_of("config.file", pod["args"])[0]: CONFIG, **pod["files"]}.items():
            self.path(number, name).parent.mkdir(parents=True, exist_ok=True)
            self.path(number, name).write_text(text)
        args = pod["args"]
        for text, value in {
            "$(POD_IP)": host.ip,
            "$(POD_NAME)": self._names[number].partition(".")[0],
            "=/etc/alertmanager": f"={self.path(number, '/etc/alertmanager')}",
            "=/alertmanager": f"={self.path(number, '/alertmanager')}",
        }.items():
            args = [arg.replace(text, value) for arg in args]
        unshared = ("unshare", "--mount", "sh", "-c", WITH_HOSTS, str(self._hosts_file))
        command = [*host.prefix, *unshared, *alertmanager_command(kind), *args]
        self._running[number] = self._programs.start(f"{kind}-{number}", command)

    def start_all(self, kind: str) -> None:
        for number in range(3):
            self.replace(number, kind)
        self.wait_for_cluster()

    def wait_for_cluster(self) -> None:
        eventually(lambda: all(len(members(host)) == 3 for host in self._hosts), "three pods are one cluster")

    def ask(self, number: int, method: str, path: str, value: Any = None) -> Answer:
        host = self._hosts[number]
        with host.entered(), socket.create_connection((host.ip, 9093), PATIENCE_S) as connection:
            connection.sendall(request_bytes(method, path, value and json.dumps(value)))
            return parse_answer(read_all(connection))


@pytest.fixture(params=["alertmanager", "kube-prometheus-stack"])
def pods(request: pytest.FixtureRequest, network: Network, programs: Programs) -> Pods:
    return Pods(request.param, network, programs)


def test_pods_form_a_cluster_pass_their_probes_and_reload_amfast_yml(pods: Pods) -> None:
    pod = pods.recorded["amfast"]
    pods.start_all("amfast")
    for path in pod["probes"]:
        assert [pods.ask(number, "GET", path).status for number in range(3)] == [200] * 3
    (extra,) = values_of("config.extra", pod["args"])
    assert str(Path(extra).parent) in pod["watched"]
    pods.path(0, extra).write_text(pod["files"][extra].partition("For example: ")[2].splitlines()[0])
    assert pods.ask(0, "POST", "/-/reload").status == 200
    assert "fallback: chat" in json.loads(pods.ask(0, "GET", "/api/v2/status").body)["config"]["extra"]


def test_pods_with_the_shared_key_gossip_over_tls(network: Network, programs: Programs) -> None:
    pods = Pods("alertmanager", network, programs)
    pods.recorded = pods.recorded["tls"]
    values = yaml.safe_load((ROOT / "examples" / "helm" / "alertmanager-tls.yml").read_text())
    assert pods.recorded["values"] == values, "run tests/conformance/helm/make.py"
    secret = make_shared_files(programs.folder / "secret")
    for number in range(3):
        shutil.copytree(secret, pods.path(number, values["extraSecretMounts"][0]["mountPath"]))
    pods.start_all("amfast")
    assert b"alertmanager_tls_transport" in pods.ask(0, "GET", "/metrics").body


def test_a_silence_survives_the_way_to_amfast_and_back_without_volumes(pods: Pods) -> None:
    usage = subprocess.run(
        [*alertmanager_command("go"), "--help"], capture_output=True, text=True, check=False
    )
    for arg in pods.recorded["go"]["args"]:
        if (flag := arg.partition("=")[0]) not in usage.stdout + usage.stderr:
            pytest.skip(f"needs an Alertmanager with {flag}, which AMFAST_ALERTMANAGER may name")
    pods.start_all("go")
    made = json.loads(pods.ask(0, "POST", "/api/v2/silences", SILENCE).body)
    path = f"/api/v2/silence/{made['silenceID']}"
    for kind in ("amfast", "go"):
        for number in (2, 1, 0):
            pods.replace(number, kind)
            pods.wait_for_cluster()
            eventually(lambda n=number: pods.ask(n, "GET", path).status == 200, "the new pod has the silence")

"""What the tests of Kubernetes' manifests and of Helm's charts share."""

import json
import shutil
import socket
from pathlib import Path
from typing import TYPE_CHECKING, Any

import yaml

from tests.support.programs import alertmanager_command
from tests.support.waiting import PATIENCE_S, eventually
from tests.support.web import Answer, parse_answer, read_all, request_bytes

if TYPE_CHECKING:
    from tests.support.programs import Program, Programs

    from .conftest import Network
    from .hosts import Host

ROOT = Path(__file__).parents[2]
CONFIG = "route: {receiver: pager}\nreceivers: [{name: pager}, {name: chat}]\n"
WITH_HOSTS = 'mount --bind "$0" /etc/hosts && exec "$@"'


def ask(host: Host, path: str) -> tuple[int, Any]:
    with host.entered(), socket.create_connection((host.ip, 9093), 10) as connection:
        connection.sendall(request_bytes("GET", path))
        answer = parse_answer(b"".join(iter(lambda: connection.recv(1 << 16), b"")))
    return answer.status, answer.body


def members(host: Host) -> set[str]:
    try:
        status, body = ask(host, "/api/v2/status")
    except OSError:
        return set()
    return {peer["name"] for peer in json.loads(body)["cluster"]["peers"]} if status == 200 else set()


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

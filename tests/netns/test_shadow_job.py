"""The Job of examples/kubernetes/shadow.yml, as process 1, beside an Alertmanager with the operator's arguments."""

import gzip
import json
import os
import re
import shlex
import signal
import subprocess
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

import pytest
import yaml

from tests.support.programs import TOOL, environment
from tests.support.waiting import PATIENCE_S, eventually

from .pods import ROOT, WITH_HOSTS, Pods, members, values_of

if TYPE_CHECKING:
    from tests.support.programs import Program, Programs

    from .conftest import Network

MANIFEST = (ROOT / "examples" / "kubernetes" / "shadow.yml").read_text()
JOB = list(yaml.safe_load_all(MANIFEST))[1]["spec"]
CONTAINER = JOB["template"]["spec"]["containers"][0]
GENERATED = """\
route: {receiver: pager}
receivers:
- name: pager
  webhook_configs:
  - url: $(HOOK)
    http_config:
      authorization: {credentials_file: /etc/alertmanager/secrets/hook/token}
      tls_config: {ca_file: /etc/alertmanager/certs/ca}
- name: chat
templates: [/etc/alertmanager/config/*.tmpl]
"""
"""It names files that only the Alertmanagers have."""


def with_tool(folder: Path, script: str) -> str:
    """Give a PATH on which amfast-tool is this script."""
    (folder / "amfast-tool").write_text(f"#!/bin/sh\n{script}\n")
    (folder / "amfast-tool").chmod(0o755)
    return f"{folder}:{os.environ['PATH']}"


@pytest.mark.parametrize(("status", "of_pod"), [(0, 0), (1, 1), (2, 0), (3, 0), (137, 137)])
def test_a_result_completes_the_job_and_an_error_does_not(status: int, of_pod: int, tmp_path: Path) -> None:
    path = with_tool(tmp_path, f"exit {status}")
    pod = subprocess.run(
        CONTAINER["command"], env={"PATH": path}, capture_output=True, text=True, check=False
    )
    assert (pod.returncode, pod.stdout) == (of_pod, f"The shadow has ended with status {status}.\n")


class Job:
    """Its pods run one after the other, on one volume."""

    def __init__(self, label: str, network: Network, programs: Programs) -> None:
        self._programs, self._host = programs, network.hosts[3]
        self._namespace, self._name = label.split("/")
        self._secret, self._volume = programs.folder / "secret", programs.folder / "volume"
        self._secret.mkdir()
        self._volume.mkdir()
        generated = self._placed(GENERATED).encode()
        (self._secret / "alertmanager.yaml.gz").write_bytes(gzip.compress(generated))
        (self._secret / "own.tmpl").write_text('{{ define "own" }}{{ end }}')
        path = with_tool(programs.folder, f'exec {shlex.join(TOOL)} "$@"')
        self._environment = environment(programs.folder) | {"PATH": path, "HOOK": network.sink.url()}

    def _placed(self, text: str) -> str:
        text = text.replace("YOUR-ALERTMANAGER", self._name).replace("$(POD_NAMESPACE)", self._namespace)
        return text.replace(CONTAINER["volumeMounts"][0]["mountPath"], str(self._secret))

    def _command(self, words: list[str]) -> list[str]:
        container = ("unshare", "--mount", "--pid", "--kill-child", f"--wd={self._volume}")
        hosts = ("sh", "-c", WITH_HOSTS, str(self._programs.folder / "hosts"))
        variables = [f"{name}={value}" for name, value in self._environment.items()]
        return [*self._host.prefix, *container, *hosts, "env", *variables, *map(self._placed, words)]

    def start_pod(self, duration: str) -> Program:
        args = [arg.replace("=7d", f"={duration}") for arg in CONTAINER["args"]]
        return self._programs.start("job", self._command([*CONTAINER["command"], *args, "--interval=200ms"]))

    def execute(self, words: list[str]) -> subprocess.CompletedProcess[str]:
        command = self._command(words)
        return subprocess.run(command, capture_output=True, text=True, check=False, timeout=PATIENCE_S)

    def events(self, kind: str) -> list[list[object]]:
        """The file lacks its end while the run goes on."""
        events = []
        with suppress(EOFError, FileNotFoundError), gzip.open(self._volume / "amfast-shadow.gz") as file:
            events.extend(map(json.loads, file))
        return [event for event in events if event[0] == kind]


def evict(pod: Program) -> int:
    """`unshare` passes no signal on."""
    first = Path(f"/proc/{pod.pid}/task/{pod.pid}/children").read_text()
    os.kill(int(first), signal.SIGTERM)
    return pod.wait()


def test_the_run_reads_the_gossip_outlives_an_eviction_and_is_reported_at_any_time(
    network: Network, programs: Programs
) -> None:
    pods = Pods("kube-prometheus-stack", network, programs)
    pods.replace(0, "go")
    eventually(lambda: members(network.hosts[0]), "the Alertmanager answers")
    job = Job(values_of("cluster.label", pods.recorded["go"]["args"])[0], network, programs)
    (asked,) = re.findall(
        r"kubectl exec job/amfast-shadow -- (.*)",
        (ROOT / "docs" / "kubernetes.md").read_text().replace("\\\n", ""),
    )
    first = job.start_pod("7d")
    try:
        eventually(lambda: job.events("look") or not first.is_running, "the shadow polls")
        meanwhile = job.execute(shlex.split(asked))
    finally:
        assert first.is_running
        assert evict(first) in JOB["podFailurePolicy"]["rules"][1]["onExitCodes"]["values"]
    assert "Warning" not in first.log
    assert (meanwhile.returncode in (0, 3), meanwhile.stderr) == (True, "")
    polls = job.events("look")
    assert job.start_pod("1ms").wait() == 0
    assert job.events("look") == polls
    assert all(has_log for *_, has_log in polls)

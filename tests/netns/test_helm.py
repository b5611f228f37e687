"""Nodes run with the arguments that Helm makes of examples/helm, which tests/conformance/helm/make.py records."""

import json
import shutil
import subprocess
from pathlib import Path
from typing import TYPE_CHECKING

import pytest
import yaml

from tests.support.gossip_key import make_shared_files
from tests.support.programs import alertmanager_command
from tests.support.waiting import eventually

from .pods import ROOT, Pods, values_of

if TYPE_CHECKING:
    from tests.support.programs import Programs

    from .conftest import Network

SILENCE = {
    "matchers": [{"name": "alertname", "value": "HostDown", "isRegex": False}],
    "startsAt": "2020-01-01T00:00:00Z",
    "endsAt": "2100-01-01T00:00:00Z",
    "createdBy": "ada",
    "comment": "It outlives every pod.",
}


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

"""The image as it runs by itself, and the Job of examples/kubernetes/shadow.yml beside a real Alertmanager."""

import gzip
import json
import re
import tarfile
from contextlib import closing

import pytest
import yaml

from tests.e2e.api import Api, in_seconds
from tests.support.manual import ROOT, blocks
from tests.support.node_process import NodeProcess
from tests.support.partners import go_program
from tests.support.sink import Sink

from .kubernetes import Kubernetes
from .machine import BUILT, HOST_IP, patiently
from .traffic import pages

IMAGE = "registry.example.org/amfast:build-1"
CONFIG = """\
route: {receiver: team, group_by: [alertname], group_wait: 5s, group_interval: 1m}
receivers: [{name: team, webhook_configs: [{url: '%s'}]}]
"""


@pytest.fixture(scope="module")
def kubernetes(guest, programs):
    return Kubernetes(guest, programs, ["amfast-build-1"])


def test_the_image_runs_as_nobody_is_healthy_and_ends_when_it_is_told_to(kubernetes):
    with tarfile.open(BUILT / "root" / "srv" / "amfast-build-1.tar") as image:
        (manifest,) = json.load(image.extractfile("manifest.json"))
        settings = json.load(image.extractfile(manifest["Config"]))["config"]
    arguments = " ".join([*settings["Cmd"], "--web.external-url=http://localhost:9093/alerts"])
    (health_check,) = settings["Healthcheck"]["Test"][1:]
    kubectl = "kubectl --namespace=kube-public"  # This namespace lets a pod do without a security context.
    kubernetes.run(f"{kubectl} run node --image={IMAGE} --restart=Never -- {arguments}")

    def inside(command):
        return kubernetes.attempt(f"{kubectl} exec node -- sh -c '{command}'")

    patiently(lambda: inside(health_check).returncode == 0, "the image's health check passes")
    assert inside("stat --format=%u /proc/1").stdout == "65534\n"
    assert inside("wget -q --spider http://127.0.0.1:9093/alerts/-/healthy").returncode == 0
    url = "--alertmanager.url=http://127.0.0.1:9093/alerts"
    assert "Checked" in inside(f"amtool {url} alert add Checked && amtool {url} alert").stdout
    assert "Health:" in inside(f"amfast-tool {url} cluster").stdout
    address = kubernetes.run(f"{kubectl} get pod node --output=jsonpath={{.status.podIP}}")
    shadow = f"amfast-tool shadow --alertmanager.url=http://{address}:9093/alerts --duration=1s {settings['Cmd'][0]}"
    kubernetes.run(f"{kubectl} run tool --image={IMAGE} --restart=Never --command -- {shadow}")
    patiently(lambda: " the same" in kubernetes.run(f"{kubectl} logs tool"), "the tool reports as process 1")
    inside("kill 1")
    kubernetes.run(f"{kubectl} wait --for=jsonpath={{.status.phase}}=Succeeded pod/node --timeout=5m")


def test_the_shadow_outlives_its_pod_and_reports_by_the_commands_of_the_manual(kubernetes, programs):
    """The Alertmanager runs on the tests' host, under the names that the operator gives it."""
    apply, report_so_far, last_report = re.findall(
        r"^kubectl (?:.*\\\n)*.*",
        next(block.text for block in blocks(ROOT / "docs" / "kubernetes.md") if "shadow.yml" in block.text),
        re.MULTILINE,
    )
    manifest = (ROOT / "examples" / "kubernetes" / "shadow.yml").read_text()
    manifest = re.sub(r".*--cluster.label.*\n", "", manifest)  # Debian's Alertmanager is older than 0.26.
    manifest = manifest.replace("YOUR-ALERTMANAGER", "main").replace("--duration=7d", "--duration=6m")
    (kubernetes.folder / "shadow.yml").write_text(manifest)
    (container,) = list(yaml.safe_load_all(manifest))[1]["spec"]["template"]["spec"]["containers"]

    def running_pod():
        return [
            pod["metadata"]["name"] for pod in kubernetes.items("pods --field-selector=status.phase=Running")
        ]

    with closing(Sink(HOST_IP)) as sink:
        config = CONFIG % sink.url()
        (kubernetes.folder / "alertmanager.yaml.gz").write_bytes(gzip.compress(config.encode()))
        alertmanager = NodeProcess(
            programs.folder / "alertmanager",
            f"--web.listen-address={HOST_IP}:9093",
            f"--cluster.listen-address={HOST_IP}:9094",
            config=config,
            command=[go_program(is_stable=True)],
        )
        programs.keep(alertmanager).wait_ready()
        kubernetes.name_the_host("alertmanager-operated", "alertmanager-main-0")
        kubernetes.run(
            "kubectl create secret generic alertmanager-main-generated --from-file=alertmanager.yaml.gz"
        )
        kubernetes.run(apply)
        patiently(lambda: " the same" in kubernetes.attempt(report_so_far).stdout, "the shadow has begun")

        Api(alertmanager.url).post_alerts({"labels": {"alertname": "DiskFull"}, "endsAt": in_seconds(90)})
        patiently(lambda: pages(sink, "resolved"), "Alertmanager has notified the alert and its end")
        patiently(lambda: "2 the same" in kubernetes.attempt(report_so_far).stdout, "the report has both")
        (pod,) = running_pod()
        peak = kubernetes.cgroup_figures(pod, "memory.peak")["memory.peak"]
        print(f"With a report beside it, the shadow's container had up to {peak >> 20} MiB")
        assert peak < int(container["resources"]["requests"]["memory"].removesuffix("Mi")) << 20

        kubernetes.run(f"kubectl delete pod {pod}")
        kubernetes.run("kubectl wait --for=condition=Complete job/amfast-shadow --timeout=15m")
    report = kubernetes.run(last_report)
    print(report)
    assert "2 the same" in report
    assert re.search("The shadow has ended with status [03]", report)
    assert kubernetes.kills() == []

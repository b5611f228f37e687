"""A real Prometheus splits its alerts between two clusters with the configuration of docs/reference/sizing.md."""

import json
import re
import subprocess
from typing import TYPE_CHECKING

import pytest
import yaml

from tests.support.manual import ROOT, blocks
from tests.support.ports import free_port
from tests.support.programs import real_program
from tests.support.waiting import eventually
from tests.support.web import ask

from .node import RestartableNode

if TYPE_CHECKING:
    from tests.support.programs import Programs

CONFIG = """
route: {receiver: nobody, group_by: [cluster, alertname]}
receivers: [{name: nobody}]
inhibit_rules: [{source_matchers: [alertname=Down], target_matchers: [alertname=Slow], equal: [cluster]}]
"""
SENT = [(cluster, name) for cluster in ("", *"abcdefgh") for name in ("Down", "Slow")]


def listed(node: RestartableNode) -> dict[tuple[str, str], str]:
    alerts = json.loads(ask(node.http_port, "GET", "/api/v2/alerts").body)
    assert all(alert["labels"].keys() <= {"alertname", "cluster"} for alert in alerts)
    return {
        (alert["labels"].get("cluster", ""), alert["labels"]["alertname"]): alert["status"]["state"]
        for alert in alerts
    }


def test_each_alert_reaches_one_cluster_together_with_what_inhibits_it(programs: Programs) -> None:
    program = real_program("prometheus", "prometheus")
    (block,) = (
        one for one in blocks(ROOT / "docs" / "reference" / "sizing.md") if one.file_name == "prometheus.yml"
    )
    config = yaml.safe_load(block.text) | {
        "global": {"evaluation_interval": "1s"},
        "rule_files": ["rules.yml"],
    }
    nodes = [RestartableNode(programs, name, "amfast", CONFIG) for name in "ab"]
    for node, cluster in zip(nodes, config["alerting"]["alertmanagers"], strict=True):
        cluster["static_configs"] = [{"targets": [node.address]}]
    rules = [{"alert": name, "expr": "vector(1)", "labels": {"cluster": cluster}} for cluster, name in SENT]
    (programs.folder / "rules.yml").write_text(json.dumps({"groups": [{"name": "all", "rules": rules}]}))
    (programs.folder / "prometheus.yml").write_text(json.dumps(config))
    version = subprocess.run([program, "--version"], capture_output=True, text=True, check=True)
    if found := re.search(r"version (2\.(?:[0-4]?\d|50))\.", version.stdout + version.stderr):
        pytest.skip(f"needs a newer Prometheus than {found[1]}, which AMFAST_PROMETHEUS may name")
    for node in nodes:
        node.start()
    for node in nodes:
        node.wait_ready(1)
    flags = [f"--web.listen-address=127.0.0.1:{free_port()}", "--rules.alert.resend-delay=1s"]
    programs.start(
        "prometheus",
        [program, "--config.file=prometheus.yml", "--storage.tsdb.path=data", *flags],
        programs.folder,
    )
    eventually(lambda: listed(nodes[0]).keys() | listed(nodes[1]).keys() == set(SENT), "all alerts arrive")
    first, second = map(listed, nodes)
    assert first
    assert second
    assert first.keys().isdisjoint(second)
    assert first | second == {key: "active" if key[1] == "Down" else "suppressed" for key in SENT}

"""The examples for Kubernetes, rolled out as fast as any version of Kubernetes does it, on virtual time."""

import json
from pathlib import Path

import pytest
import yaml

from amfast.cli.flags import parse
from tests.support.nodes import Nodes

ROOT = Path(__file__).parents[3]
CONFIG = """
route: {receiver: page, group_by: [alertname], group_wait: 1s}
receivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}]
"""
READY_S = 3
"""The operator's first readiness probe comes so long after the start of a pod."""
SETTLE_TIMEOUT_S = 60.0


def arguments_of(example: str) -> list[str]:
    if example != "kubernetes":
        return json.loads((ROOT / f"tests/vectors/helm/{example}.json").read_text())["amfast"]["args"]
    documents = yaml.safe_load_all((ROOT / "examples/kubernetes/alertmanager.yml").read_text())
    (stateful_set,) = (document for document in documents if document["kind"] == "StatefulSet")
    return stateful_set["spec"]["template"]["spec"]["containers"][0]["args"]


@pytest.mark.parametrize("example", ["kube-prometheus-stack", "alertmanager", "kubernetes"])
def test_an_alert_is_notified_right_after_a_rollout_that_ignores_min_ready_seconds(example):
    delays = [argument for argument in arguments_of(example) if "start-delay" in argument]
    delay_s = parse(delays).dispatch_start_delay_s
    with Nodes(CONFIG, 3, start_delay_s=delay_s, settle_timeout_s=SETTLE_TIMEOUT_S) as nodes:
        nodes.pass_s(delay_s)
        for index in (2, 1, 0):
            nodes.replace(index)
            nodes.pass_s(READY_S)
        nodes.post({"alertname": "DatabaseDown"})
        nodes.pass_s(15)
        assert len(nodes.notified) == 1

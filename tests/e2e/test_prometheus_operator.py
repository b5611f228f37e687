"""Nodes started as prometheus-operator starts them, and so kube-prometheus-stack."""

import os
from typing import TYPE_CHECKING

import pytest

from tests.support.certificates import Authority
from tests.support.node_process import NodeProcess
from tests.support.programs import alertmanager_command
from tests.support.waiting import eventually

from .api import Api, alert
from .compositions import HOMOGENEOUS
from .node import on_loopback

if TYPE_CHECKING:
    from collections.abc import Sequence

    from tests.support.programs import Programs
    from tests.support.sink import Sink

CONFIG = """\
global: {{resolve_timeout: 5m}}
inhibit_rules:
- source_matchers: [severity = critical]
  target_matchers: [severity =~ warning|info]
  equal: [namespace, alertname]
route:
  group_by: [namespace, case]
  group_wait: 1s
  group_interval: 5m
  repeat_interval: 12h
  receiver: {receiver}
  routes:
  - {{receiver: "null", matchers: [alertname = "Watchdog"]}}
receivers:
- name: "null"
- name: people
  webhook_configs: [{{url: {url}}}]
templates: [/etc/alertmanager/config/*.tmpl]
"""


TLS = """tls_server_config:
  cert_file: {cert}
  key_file: {key}
  min_version: TLS12
  prefer_server_cipher_suites: true
http_server_config:
  http2: true
  headers:
    Strict-Transport-Security: max-age=31536000
    X-Frame-Options: deny
"""
"""The file that ``spec.web`` turns into. The pods of ``tests/netns/test_helm.py`` run without TLS."""


@pytest.mark.parametrize("kinds", HOMOGENEOUS)
def test_a_stateful_set_of_three_becomes_ready_and_notifies(
    kinds: Sequence[str], programs: Programs, sink: Sink
) -> None:
    if "go" in kinds and "AMFAST_ALERTMANAGER" not in os.environ:
        pytest.skip("Debian's Alertmanager 0.25 has no --cluster.label")
    places = [on_loopback() for _ in kinds]
    cert, key = Authority(programs.folder).sign("tls")
    files = {
        "web-config.yaml": TLS.format(cert=cert, key=key),
        "alertmanager.env.yaml": CONFIG.format(receiver='"null"', url=sink.url("/a")),
    }
    for name, text in files.items():
        (programs.folder / name).write_text(text)
    for number, (kind, place) in enumerate(zip(kinds, places, strict=True)):
        flags = [
            f"--config.file={programs.folder / 'alertmanager.env.yaml'}",
            f"--storage.path={programs.folder / f'alertmanager-{number}'}",
            "--data.retention=120h",
            f"--cluster.listen-address=[{place.ip}]:{place.gossip_port}",
            f"--web.listen-address={place.ip}:{place.http_port}",
            "--web.external-url=http://main-kube-prometheus-stack-alertmanager.monitoring:9093",
            "--web.route-prefix=/",
            f"--cluster.peer-name=alertmanager-main-{number}",
            "--cluster.label=monitoring/main",
            *(f"--cluster.peer={peer.ip}:{peer.gossip_port}" for peer in places),
            "--cluster.reconnect-timeout=5m",
            f"--web.config.file={programs.folder / 'web-config.yaml'}",
        ]
        name, command = f"alertmanager-main-{number}", alertmanager_command(kind)
        programs.keep(NodeProcess(programs.folder / name, *flags, config=None, command=command, name=name))
    nodes = [Api(f"https://{place.ip}:{place.http_port}") for place in places]
    members = {f"alertmanager-main-{number}" for number in range(len(kinds))}
    for node in nodes:
        eventually(node.is_ready, "the readiness probe is answered")
        assert node.is_healthy(), "the liveness probe is answered"
        eventually(lambda node=node: node.members().keys() == members, "the node sees all of the set")
    # What its config-reloader does when the secret has changed.
    (programs.folder / "alertmanager.env.yaml").write_text(
        CONFIG.format(receiver="people", url=sink.url("/b"))
    )
    assert [node.reload() for node in nodes] == [(200, "")] * len(nodes)
    for node in nodes:
        node.post_alerts(alert("pod", namespace="default"))
    assert sink.wait_for("pod").path == "/b"

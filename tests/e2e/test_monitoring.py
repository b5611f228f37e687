"""``examples/monitoring`` with a real Prometheus that scrapes a node, and the metrics as it stores them."""

import json
import re
import subprocess
from pathlib import Path
from typing import TYPE_CHECKING, Any
from urllib.parse import quote

from tests.support.node_process import NodeProcess
from tests.support.ports import free_port
from tests.support.programs import Programs, alertmanager_command, real_program
from tests.support.waiting import eventually

from .api import Api, call

if TYPE_CHECKING:
    from tests.support.sink import Sink

ROOT = Path(__file__).parents[2]
MONITORING = ROOT / "examples" / "monitoring"
PANELS = [
    panel
    for panel in json.loads((MONITORING / "dashboard.json").read_text())["panels"]
    if panel["type"] != "row"
]
EMPTY = {"Notifications given up", "Pings take (9 of 10)", "Held back"}
"""Panels in which a lone node that does its work has nothing."""

NODE = """
route: {{receiver: people, group_wait: 100ms}}
receivers: [{{name: people, webhook_configs: [{{url: '{url}'}}]}}]
"""
PROMETHEUS = """
global: {{scrape_interval: 1s, scrape_timeout: 1s, evaluation_interval: 1s}}
rule_files: ['{rules}']
scrape_configs:
- {{job_name: alertmanager, static_configs: [{{targets: ['{address}']}}]}}
"""


def test_the_rules_do_what_their_tests_say() -> None:
    promtool = real_program("promtool", "prometheus")
    for what, file in (("check", "rules.yml"), ("test", "rules_test.yml")):
        done = subprocess.run(
            [promtool, what, "rules", file], cwd=MONITORING, capture_output=True, text=True, check=False
        )
        assert done.returncode == 0, done.stdout + done.stderr


def test_rules_and_panels_ask_for_metrics_that_there_are() -> None:
    known = set(
        re.findall(r"^\| `(\w+)`", (ROOT / "docs" / "reference" / "metrics.md").read_text(), re.MULTILINE)
    )
    asked = (MONITORING / "rules.yml").read_text() + json.dumps(PANELS)
    names = {name.removesuffix("_bucket") for name in re.findall(r"\b(?:alertmanager|process)_\w+", asked)}
    assert names - known == set()
    for beginning, files, end in re.findall(r"\b(amfast_)\(([\w|]+)\)(_\w+)", asked):
        assert {f"{beginning}{file}{end}" for file in files.split("|")} - known == set()


def test_prometheus_stores_native_histograms_and_every_panel_shows_something(
    programs: Programs, sink: Sink
) -> None:
    prometheus = real_program("prometheus", "prometheus")
    process = NodeProcess(
        programs.folder / "node",
        "--cluster.listen-address=127.0.0.1:0",
        config=NODE.format(url=sink.url("/a")),
        command=alertmanager_command("amfast"),
    )
    node, server = programs.keep(process).address, f"127.0.0.1:{free_port()}"
    (programs.folder / "prometheus.yml").write_text(
        PROMETHEUS.format(rules=MONITORING / "rules.yml", address=node)
    )
    programs.start(
        "prometheus",
        [
            prometheus,
            f"--config.file={programs.folder / 'prometheus.yml'}",
            f"--storage.tsdb.path={programs.folder / 'tsdb'}",
            f"--web.listen-address={server}",
            "--enable-feature=native-histograms",
        ],
    )

    def ask(query: str) -> list[Any]:
        status, text = call("GET", f"http://{server}/api/v1/query?query={quote(query)}")
        assert status == 200, text
        return list(json.loads(text)["data"]["result"])

    eventually(Api(f"http://{node}").is_ready, "the node is ready")
    eventually(lambda: ask("up == 1"), "Prometheus scrapes the node")
    call("POST", f"http://{node}/api/v2/alerts", [{"labels": {"alertname": "A", "case": "a"}}])
    (scrapes,) = eventually(
        lambda: ask('alertmanager_http_request_duration_seconds{handler="/metrics"}'), "there is a histogram"
    )
    assert scrapes["histogram"][1]["buckets"]
    for panel in PANELS:
        for target in panel["targets"]:
            query = (
                target["expr"]
                .replace("$__rate_interval", "20s")
                .replace("$job", "alertmanager")
                .replace("$instance", ".*")
            )
            if panel["title"] in EMPTY:
                ask(query)
            else:
                eventually(lambda query=query: ask(query), f"{panel['title']}: {query}")  # type: ignore[misc]
    eventually(
        lambda: ask("ALERTS") == [], "no alert is even pending, but perhaps for a scrape that was late"
    )

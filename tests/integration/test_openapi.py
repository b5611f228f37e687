"""Schemathesis holds the answers of two real nodes against the OpenAPI document that they serve."""

import json
from collections.abc import Iterator
from typing import Any
from urllib.request import urlopen

import pytest
import schemathesis
import yaml
from hypothesis import HealthCheck, Phase, given, settings
from schemathesis.checks import not_a_server_error
from schemathesis.specs.openapi.checks import (
    content_type_conformance,
    response_schema_conformance,
    status_code_conformance,
)

from tests.e2e.node import RestartableNode
from tests.support.manual import ROOT
from tests.support.nodes import Nodes
from tests.support.ports import free_port
from tests.support.programs import Programs
from tests.support.sink import Sink
from tests.support.waiting import PATIENCE_S, eventually

DOCUMENT = yaml.load((ROOT / "amfast" / "web" / "openapi.yml").read_bytes(), yaml.CSafeLoader)
OPERATIONS = {
    (method.upper(), path)
    for path, item in DOCUMENT["paths"].items()
    for method in item.keys() - {"parameters", "description"}
}
ENDLESS = ("GET", "/api/v2/events")
NOT_API = ("/page/", "/ui/", "/favicon.ico", "/assets/", "/debug/", "/api/v1/")
"""These paths belong to the page, or say only that something does not exist."""
CHECKS = [not_a_server_error, status_code_conformance, content_type_conformance, response_schema_conformance]
CONFIG = """
route:
  receiver: team
  group_by: [alertname]
  group_wait: 0s
  routes:
  - {matchers: [alertname=Failing], receiver: broken}
  - {matchers: [alertname=Young], receiver: lead}
  - {matchers: [alertname=Muted], mute_time_intervals: [always]}
inhibit_rules: [{source_matchers: [alertname=HostDown], target_matchers: [alertname=Inhibited]}]
time_intervals: [{name: always, time_intervals: [{weekdays: ['sunday:saturday']}]}]
receivers:
- {name: team, webhook_configs: &sink [{url: '%s'}]}
- {name: lead, webhook_configs: *sink}
- {name: broken, webhook_configs: [{url: 'http://127.0.0.1:%d/'}]}
"""
NAMES = ("HostDown", "Failing", "Young", "Muted", "Inhibited", "Silenced", "Acknowledged")
EVENTS = {"started", "reloaded", "fired", "notified", "failed", "silence", "silenced", "inhibited", "muted"}


class Client:
    """Every answer that passes through this client is checked against the document."""

    def __init__(self, node: RestartableNode) -> None:
        self.schema = schemathesis.openapi.from_url(f"http://{node.address}/api/v2/openapi.json")
        self.port = node.http_port

    def send(self, case: schemathesis.Case) -> schemathesis.Response:
        answer = case.call(base_url=f"http://127.0.0.1:{self.port}", timeout=PATIENCE_S)
        case.validate_response(answer, checks=CHECKS)
        return answer

    def ask(self, method: str, path: str, status: int = 200, **parts: Any) -> Any:
        answer = self.send(self.schema[f"/api/v2/{path}"][method].Case(**parts))
        assert answer.status_code == status, answer.text
        return json.loads(answer.content or b"null")


def silence(name: str, **more: object) -> dict[str, object]:
    matchers = [{"name": "alertname", "value": name, "isRegex": False}]
    return {"matchers": matchers, "createdBy": "ada", "comment": "why", **more}


@pytest.fixture(scope="module")
def client(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Client]:
    """A client of a cluster that has an alert in each state, and a history with most kinds of entries."""
    programs, sink = Programs(tmp_path_factory.mktemp("nodes")), Sink()
    extra = programs.folder / "amfast.yml"
    extra.write_text("receivers: {broken: {fallback: team, fallback_after: 1h}, lead: {min_age: 1h}}")
    config = CONFIG % (sink.url(), free_port())
    nodes = [
        RestartableNode(programs, name, "amfast", config, flags=[f"--config.extra={extra}"]) for name in "ab"
    ]
    try:
        for node in nodes:
            node.start([other.gossip_address for other in nodes])
        for node in nodes:
            node.wait_ready(2)
        client = Client(nodes[0])
        times = {"startsAt": "2020-01-01T00:00:00Z", "endsAt": "2100-01-01T00:00:00Z"}
        client.ask("POST", "silences", body=silence("Silenced", **times))
        recurring = {"amfast_repeat": "daily 08:00-09:00 UTC", "amfast_until": "2100-01-01"}
        client.ask("POST", "silences", body=silence("Backup", annotations=recurring))
        alert = {"annotations": {"summary": "it is down"}, "generatorURL": "http://prometheus.invalid/"}
        alerts = [
            {"labels": {"alertname": name, "instance": host}, **alert} for name in NAMES for host in "ab"
        ]
        client.ask("POST", "alerts", body=alerts)
        client.send(client.schema["/-/reload"]["POST"].Case())

        def recorded() -> set[str]:
            return {
                entry["event"] for entry in client.ask("GET", "history", query={"limit": 1000})["entries"]
            }

        eventually(lambda: recorded() >= EVENTS, "the history has all kinds of entries")
        yield client
    finally:
        programs.stop()
        sink.close()


def test_the_node_serves_a_valid_openapi_document(client: Client) -> None:
    assert client.ask("GET", "openapi.json") == DOCUMENT
    client.schema.validate()


def test_the_document_has_exactly_the_routes_of_the_node() -> None:
    with Nodes("route: {receiver: a}\nreceivers: [{name: a}]") as nodes:
        site = nodes.nodes[0].app._site
    served = [route for route in site.routes if route.path != "/" and not route.path.startswith(NOT_API)]
    assert sorted((route.method, route.path) for route in served) == sorted(OPERATIONS)
    writes = {route.permission for route in served if route.method not in ("GET", "HEAD")}
    assert writes == {"send", "silence", "reload"}, "no change falls under a permission to look"


def test_answers_about_alerts_in_every_state_fit_the_document(client: Client) -> None:
    chosen = {"filter": ["alertname=Acknowledged"]}
    (made,) = client.ask("POST", "acknowledgements", query=chosen, body={"createdBy": "ada"})
    assert client.ask("GET", "silence/{silenceID}", path_parameters={"silenceID": made["silenceID"]})
    for path in ("alerts", "alerts/groups", "alerts/silenced", "silences", "series", "receivers", "routes"):
        assert client.ask("GET", path)
    assert "silenceIDs" in client.ask("GET", "silences/unused")
    assert client.ask("GET", "alerts/labels", query={"part": "n"})["names"]
    assert client.ask("GET", "alerts/groups/summary", query={"alerts": 5, "limit": 5})["next"]
    assert len(client.ask("GET", "alerts/groups/summary", query={"alerts": 5})["groups"]) >= len(NAMES)
    for name in (*NAMES, "Absent"):
        assert client.ask("GET", "explain", query={"filter": [f"alertname={name}"]})["alerts"]
    assert client.ask("GET", "alerts/groups/fate")["alerts"]
    assert client.ask("GET", "history/counts")["noisiest"]
    assert len(client.ask("GET", "cluster")["members"]) == 2
    assert len(client.ask("GET", "status")["cluster"]["peers"]) == 2
    assert client.ask("GET", "status/digests")["salt"]
    assert client.ask("GET", "time", query={"text": "2h"})["time"]
    assert client.ask("GET", "time", query={"text": "soon"})["problem"]
    for receiver in client.ask("GET", "receivers"):
        assert "integrations" in client.ask("POST", "receivers/retest", query={"receiver": receiver["name"]})
    assert client.ask("DELETE", "acknowledgements", query=chosen)
    client.ask("DELETE", "acknowledgements", 404, query=chosen)
    (recurring, *_) = client.ask("GET", "series")
    skipped = client.ask("POST", "series/skip", body={"id": recurring["id"]})
    assert skipped["next"]
    window = {"id": recurring["id"], "day": skipped["window"]["day"]}
    assert client.ask("GET", "series")[0]["skipped"]
    client.ask("POST", "series/unskip", body=window)
    times = {name: skipped["next"][name] for name in ("startsAt", "endsAt")}
    assert client.ask("POST", "series/move", body=window | times)["singleID"]
    client.ask("GET", "status", 304, headers={"If-None-Match": "*"})


def test_the_document_names_the_media_type_of_the_stream(client: Client) -> None:
    (documented,) = DOCUMENT["paths"][ENDLESS[1]]["get"]["responses"]["200"]["content"]
    with urlopen(f"http://127.0.0.1:{client.port}{ENDLESS[1]}", timeout=PATIENCE_S) as stream:
        assert stream.headers.get_content_type() == documented


@pytest.mark.parametrize(("method", "path"), sorted(OPERATIONS - {ENDLESS}))
def test_answers_to_generated_requests_fit_the_document(client: Client, method: str, path: str) -> None:
    @given(client.schema[path][method].as_strategy())
    @settings(
        max_examples=8, derandomize=True, phases=[Phase.generate], suppress_health_check=list(HealthCheck)
    )
    def check(case: schemathesis.Case) -> None:
        client.send(case)

    check()

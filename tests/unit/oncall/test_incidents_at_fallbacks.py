"""A fallback that keeps incidents learns of an alert that has ended before it reached anybody."""

import json

import pytest

from amfast.client.answers import Answer
from tests.sim.contract.receiver import Client
from tests.support.nodes import Nodes

ALERT = {"alertname": "Down", "host": "web1"}
SERVICES = {
    "pagerduty": ("url: 'http://spare/', routing_key: k", ['"trigger"', '"resolve"']),
    "opsgenie": ("api_url: 'http://spare/', api_key: k", ['"alias"', "/close"]),
    "victorops": ("api_url: 'http://spare/', api_key: k, routing_key: r", ['"CRITICAL"', '"RECOVERY"']),
    "incidentio": (
        "url: 'http://spare/', alert_source_token: k",
        ['"status": "firing", "alerts"', '"status": "resolved", "alerts"'],
    ),
}


@pytest.mark.parametrize("kind", SERVICES)
@pytest.mark.parametrize(("fires_s", "send_resolved"), [(100, True), (400, True), (400, False)])
def test_it_opens_one_incident_and_closes_it_if_it_gets_resolutions(
    monkeypatch, kind, fires_s, send_resolved
) -> None:
    settings, signs = SERVICES[kind]
    if not send_resolved:
        settings, signs = f"{settings}, send_resolved: false", signs[:1]
    sent: list[str] = []

    async def request(
        _client: object, _method: str, url: object, *_: object, body: bytes, **__: object
    ) -> Answer:
        if "spare" not in repr(url):
            return Answer(503, b"", {})
        sent.append(f"{url!r} {json.dumps(json.loads(body))}")
        return Answer(202, b"{}", {})

    monkeypatch.setattr(Client, "request", request)
    config = f"""
        route: {{receiver: pager}}
        receivers:
        - {{name: pager, webhook_configs: [{{url: 'http://pager/'}}]}}
        - {{name: spare, {kind}_configs: [{{{settings}}}]}}"""
    with Nodes(config, extra="receivers: {pager: {fallback: spare, fallback_after: 2m}}") as nodes:
        nodes.post(ALERT)
        nodes.pass_s(fires_s)
        nodes.post(ALERT, ends_in_s=0)
        nodes.until(1500)
    assert len(sent) == len(signs)
    assert all(sign in request for sign, request in zip(signs, sent, strict=True)), sent


@pytest.mark.parametrize("loses_min_age", [False, True])
def test_an_escalation_receiver_in_the_account_of_the_pager_has_an_incident_of_its_own(
    monkeypatch, loses_min_age
) -> None:
    events = []

    async def request(*_: object, body: bytes, **__: object) -> Answer:
        events.append(json.loads(body))
        return Answer(202, b"{}", {})

    monkeypatch.setattr(Client, "request", request)
    config = """
        route: {receiver: pager, routes: [{receiver: pager, continue: true}, {receiver: lead}]}
        receivers:
        - {name: pager, pagerduty_configs: [{url: 'http://pager/', routing_key: k}]}
        - {name: lead, pagerduty_configs: [{url: 'http://pager/', routing_key: k}]}"""
    with Nodes(config, extra="receivers: {lead: {min_age: 15m}}") as nodes:
        nodes.post(ALERT)
        nodes.until(1000)
        if loses_min_age:
            nodes.extra = ""
            nodes.reload()
        nodes.post(ALERT, ends_in_s=0)
        nodes.until(1500)
    opened, closed = (
        sorted(event["dedup_key"] for event in events if event["event_action"] == action)
        for action in ("trigger", "resolve")
    )
    assert len(set(opened)) == 2
    assert closed == opened

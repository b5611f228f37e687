"""A message that has no room for all alerts lists those that nobody has acknowledged."""

import json
import re

import pytest

from amfast.client.answers import Answer
from tests.sim.contract.receiver import Client
from tests.support.nodes import Nodes

WEBHOOK = "webhook_configs: [{url: 'http://pager/', max_alerts: 3}]"
DISCORD = "discord_configs: [{webhook_url: 'http://pager/'}]"
DATABASES = [{"alertname": "Down", "host": f"db{number}", "rack": "r" * 300} for number in range(30)]
WEB = {"alertname": "Down", "host": "web1", "rack": "r" * 300}


def hosts_in(body: str) -> list[str]:
    return re.findall(r"\b(?:db|web)\d+\b", body)


@pytest.fixture
def bodies(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    sent: list[str] = []

    async def request(_client: object, *_arguments: object, body: bytes, **_keywords: object) -> Answer:
        sent.append(json.dumps(json.loads(body)))
        return Answer(200, b"", {})

    monkeypatch.setattr(Client, "request", request)
    return sent


@pytest.mark.parametrize(
    ("integration", "acknowledged_s"),
    [(WEBHOOK, 5), (DISCORD, 100)],
    ids=["webhook, before their page", "discord, after their page"],
)
def test_a_new_alert_and_its_repeat_are_not_crowded_out(bodies, integration, acknowledged_s) -> None:
    config = "route: {receiver: pager, group_by: [alertname], repeat_interval: 12m}\n"
    with Nodes(f"{config}receivers: [{{name: pager, {integration}}}]") as nodes:
        nodes.post(*DATABASES)
        nodes.pass_s(acknowledged_s)
        assert (
            nodes.request("POST", "/acknowledgements?filter=alertname%3DDown", {"createdBy": "ada"})[0] == 200
        )
        bodies.clear()
        nodes.post(WEB)
        nodes.until(1500)
        assert ["web1" in body for body in bodies] == [True, True]


@pytest.mark.parametrize(
    "integration",
    [WEBHOOK, DISCORD, DISCORD.replace("}", ", title: '{{ (index .Alerts 0).Labels.host }}'}")],
    ids=["webhook", "default texts", "own template"],
)
def test_a_page_and_its_repeat_begin_with_the_alert_that_nobody_has_acknowledged(bodies, integration) -> None:
    config = "route: {receiver: pager, group_by: [alertname], repeat_interval: 12m}\n"
    with Nodes(f"{config}receivers: [{{name: pager, {integration}}}]") as nodes:
        nodes.post(DATABASES[0])
        nodes.pass_s(100)
        nodes.request("POST", "/acknowledgements?filter=alertname%3DDown", {"createdBy": "ada"})
        nodes.post(WEB)
        nodes.until(1500)
        assert [body.index("web1") < body.index("db0") for body in bodies[1:]] == [True, True]
        assert [body.rindex("web1") < body.rindex("db0") for body in bodies[1:]] == [True, True]


def test_alerts_that_were_acknowledged_before_their_page_leave_a_repeat_its_room(bodies) -> None:
    config = "route: {receiver: pager, group_by: [alertname], repeat_interval: 12m}\n"
    with Nodes(f"{config}receivers: [{{name: pager, {WEBHOOK}}}]") as nodes:
        nodes.post(*[WEB | {"host": f"web{number}"} for number in range(3)])
        nodes.pass_s(100)
        nodes.post(*DATABASES)
        nodes.request("POST", "/acknowledgements?filter=host%3D~db.*", {"createdBy": "ada"})
        nodes.until(1000)
        assert [body.count('"host": "web') for body in bodies] == [3, 3]


@pytest.mark.parametrize("integration", [WEBHOOK, DISCORD], ids=["webhook", "discord"])
def test_a_recovery_does_not_head_a_message_because_the_others_are_acknowledged(bodies, integration) -> None:
    first = integration.replace("pager/'}", "pager/', title: '{{ (index .Alerts 0).Labels.host }}'}")
    config = "route: {receiver: pager, group_by: [alertname]}\n"
    with Nodes(f"{config}receivers: [{{name: pager, {first}}}]") as nodes:
        nodes.post(*DATABASES[:2])
        nodes.pass_s(100)
        nodes.request("POST", "/acknowledgements?filter=alertname%3DDown", {"createdBy": "ada"})
        nodes.post(DATABASES[1], ends_in_s=0)
        nodes.until(400)
        assert bodies[1].index("db0") < bodies[1].index("db1")


def test_only_changes_lists_an_acknowledged_alert_that_the_receiver_has_never_got(bodies) -> None:
    config = "route: {receiver: pager, group_by: [alertname]}\n"
    extra = "receivers: {pager: {only_changes: true}}"
    with Nodes(f"{config}receivers: [{{name: pager, {WEBHOOK}}}]", extra=extra) as nodes:
        nodes.post(DATABASES[0])
        nodes.pass_s(100)
        nodes.post(DATABASES[1], WEB)
        nodes.until(350)
        nodes.request("POST", "/acknowledgements?filter=host%3Dweb1", {"createdBy": "ada"})
        nodes.until(370)
        nodes.request("DELETE", "/acknowledgements?filter=host%3Dweb1")
        nodes.until(1000)
        assert [("db1" in body, "web1" in body) for body in bodies] == [(False, False), (True, True)]


def test_of_the_acknowledged_alerts_a_cut_message_keeps_one_that_it_has_never_listed(bodies) -> None:
    config = "route: {receiver: pager, group_by: [alertname]}\n"
    with Nodes(f"{config}receivers: [{{name: pager, {WEBHOOK}}}]") as nodes:
        nodes.post(*DATABASES)
        nodes.pass_s(100)
        nodes.post(WEB)
        nodes.post(DATABASES[0], ends_in_s=0)
        nodes.request("POST", "/acknowledgements?filter=alertname%3DDown", {"createdBy": "ada"})
        nodes.until(400)
        assert ["web1" in body for body in bodies] == [False, True]


def test_relapses_of_acknowledged_alerts_come_after_a_new_alert_and_before_the_others(bodies) -> None:
    config = "route: {receiver: pager, group_by: [alertname], group_interval: 1m}\n"
    with Nodes(f"{config}receivers: [{{name: pager, {WEBHOOK}}}]") as nodes:
        nodes.post(*DATABASES[:9])
        nodes.until(80)
        nodes.request("POST", "/acknowledgements?filter=alertname%3DDown", {"createdBy": "ada"})
        nodes.post(*DATABASES[4:9], ends_in_s=0)
        nodes.until(140)
        nodes.post(*DATABASES[4:9], WEB)
        nodes.until(200)
        first, *others = hosts_in(bodies[-1])
        assert first == "web1"
        assert len(others) == 2
        assert set(others) <= {"db4", "db5", "db6", "db7", "db8"}


def with_dying_pager(monkeypatch: pytest.MonkeyPatch, integration: str) -> tuple[Nodes, list[str]]:
    """A node whose pager takes only its first message, and the messages of its fallback."""
    sent: dict[str, list[str]] = {"pager": [], "sms": []}

    async def request(
        _client: object, _method: str, url: object, *_: object, body: bytes, **__: object
    ) -> Answer:
        receiver = "sms" if "sms" in repr(url) else "pager"
        if receiver == "pager" and sent[receiver]:
            return Answer(503, b"", {})
        sent[receiver].append(json.dumps(json.loads(body)))
        return Answer(200, b"", {})

    monkeypatch.setattr(Client, "request", request)
    receivers = f"[{{name: pager, {WEBHOOK}}}, {{name: sms, {integration.replace('//pager', '//sms')}}}]"
    config = (
        f"route: {{receiver: pager, group_by: [alertname], repeat_interval: 20m}}\nreceivers: {receivers}"
    )
    return Nodes(config, extra="receivers: {pager: {fallback: sms}}"), sent["sms"]


@pytest.mark.parametrize("integration", [WEBHOOK, DISCORD], ids=["webhook", "discord"])
def test_a_fallback_gets_first_what_has_never_arrived(monkeypatch, integration) -> None:
    nodes, sent = with_dying_pager(monkeypatch, integration)
    with nodes:
        nodes.post(*DATABASES)
        nodes.pass_s(100)
        nodes.post(WEB)
        nodes.until(640)
        assert hosts_in(sent[0])[0] == "web1"


@pytest.mark.parametrize("most", [1, 3, None], ids=["one alert", "three alerts", "discord"])
def test_a_fallback_gets_an_alert_that_has_ended_unheard_beside_those_that_were_paged(
    monkeypatch, most
) -> None:
    nodes, sent = with_dying_pager(monkeypatch, WEBHOOK.replace("3", str(most)) if most else DISCORD)
    with nodes:
        nodes.post(*DATABASES)
        nodes.pass_s(100)
        nodes.post(WEB)
        nodes.until(380)
        nodes.post(WEB, ends_in_s=0)
        nodes.until(900)
        assert "web1" in sent[0]
        assert most == 1 or "db0" in sent[0]


@pytest.mark.parametrize("integration", [WEBHOOK, DISCORD], ids=["webhook", "discord"])
def test_new_warnings_do_not_hide_from_a_fallback_the_critical_alert_that_was_paged(
    monkeypatch, integration
) -> None:
    nodes, sent = with_dying_pager(monkeypatch, integration)
    with nodes:
        nodes.post(WEB | {"severity": "critical"})
        nodes.pass_s(100)
        nodes.post(*[database | {"severity": "warning"} for database in DATABASES])
        nodes.until(2400)
        assert ["web1" in body for body in sent] == [True, True]


def test_new_warnings_do_not_hide_from_a_fallback_a_critical_alert_that_has_ended_unheard(
    monkeypatch,
) -> None:
    nodes, sent = with_dying_pager(monkeypatch, WEBHOOK)
    critical = WEB | {"severity": "critical"}
    with nodes:
        nodes.post(DATABASES[0] | {"severity": "warning"})
        nodes.pass_s(100)
        nodes.post(critical, *[database | {"severity": "warning"} for database in DATABASES])
        nodes.until(380)
        nodes.post(critical, ends_in_s=0)
        nodes.until(900)
        assert hosts_in(sent[0]) == ["db1", "db10", "web1"]


def unacknowledge_databases_as_web_fails(nodes: Nodes) -> None:
    """The flush at 360 s finds thirty alerts whose acknowledgement has ended, and a new one."""
    nodes.post(*DATABASES)
    nodes.until(100)
    nodes.request("POST", "/acknowledgements?filter=alertname%3DDown", {"createdBy": "ada"})
    nodes.until(340)
    nodes.post(WEB)
    nodes.request("DELETE", "/acknowledgements?filter=alertname%3DDown")
    nodes.until(700)


@pytest.mark.parametrize("integration", [WEBHOOK, DISCORD], ids=["webhook", "discord"])
def test_the_end_of_an_acknowledgement_does_not_crowd_out_a_new_alert(bodies, integration) -> None:
    config = "route: {receiver: pager, group_by: [alertname]}\n"
    with Nodes(f"{config}receivers: [{{name: pager, {integration}}}]") as nodes:
        unacknowledge_databases_as_web_fails(nodes)
    assert {"web1", "db0"} <= set(hosts_in(bodies[1]))


def test_the_end_of_an_acknowledgement_does_not_crowd_a_new_alert_out_of_a_fallback(monkeypatch) -> None:
    nodes, sent = with_dying_pager(monkeypatch, WEBHOOK)
    with nodes:
        unacknowledge_databases_as_web_fails(nodes)
    assert {"web1", "db0"} <= set(hosts_in(sent[0]))

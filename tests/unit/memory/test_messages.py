"""A message keeps to the memory that it is given, by listing fewer alerts."""

import asyncio
import json
import tracemalloc
from dataclasses import dataclass

import pytest

from amfast.client.answers import Answer
from amfast.config.load import loads
from amfast.memory import CLAIM_S, FEW_CHARS, LAST_LINE
from amfast.memory.budget import MemoryBudget
from amfast.memory.estimates import BYTES_PER_CHAR, MESSAGE_BYTES
from amfast.memory.limit import MemoryLimit
from amfast.receivers.factory import build
from amfast.receivers.mail.client import Format
from tests.support.flush_alerts import flushed_alerts
from tests.support.http import GivenHttp, at_once, notification
from tests.support.services.outage import pods
from tests.support.templates import renderer

MIB = 1 << 20
LIMIT = 256 * MIB
URL = "http://service.example/"
LIST = "{{ len .Alerts }} alerts: {{ range .Alerts }}{{ .Labels.pod }} 🔥 {{ .Annotations.description }}\n{{ end }}"
MAIL = {"to": "a@x.example", "from": "b@x.example", "smarthost": "mail.example:25"}
FITTED = {
    "pagerduty": {"url": URL, "routing_key": "k"},
    "slack": {"api_url": URL, "text": LIST},
    "opsgenie": {"api_key": "k", "api_url": URL, "details": {"pods": LIST}},
    "msteamsv2": {"webhook_url": URL},
    "telegram": {"bot_token": "t", "chat_id": 1},
    "discord": {"webhook_url": URL},
    "jira": {"project": "P", "issue_type": "Bug", "api_url": URL},
    "incidentio": {"url": URL, "alert_source_token": "t"},
    "email": MAIL,
}
UNFITTED = {
    "email with a list": MAIL | {"html": f"<p>{LIST}</p>", "text": LIST},
    "rocketchat": {"token": "t", "token_id": "i", "channel": "c", "api_url": URL, "text": LIST},
    "webhook with a payload": {"url": URL, "payload": {"text": LIST, "alerts": "{{ toJson .Alerts }}"}},
    "webhook": {"url": URL},
}
KINDS = FITTED | UNFITTED
OUTAGE = flushed_alerts(*pods(2500))


@dataclass
class Machine:
    affordable: int
    now_us: int = 0

    def monotonic_us(self):
        return self.now_us

    def own_bytes(self):
        return int(LIMIT * (1 - LAST_LINE)) - 2 * self.affordable

    def limit(self):
        return MemoryLimit(LIMIT, 0, "its cgroup")


class Service(GivenHttp):
    async def send(self, _config, mail):
        self.asked.append({"body": await mail.render(Format())})
        return {}


def sent(title, affordable, alerts=OUTAGE):
    """Returns the body, the notification, and the most memory that making the message took."""
    receiver = {"name": "team", f"{title.split()[0]}_configs": [KINDS[title]]}
    config = loads(
        json.dumps({"route": {"receiver": "team"}, "receivers": [receiver]}, ensure_ascii=False), "test.yml"
    )
    accepted = Answer(200, b'{"ok":true,"issues":[],"success":true}', {"content-type": "application/json"})
    service, templates, machine = Service([accepted]), renderer(), Machine(affordable)
    templates.memory = MemoryBudget(machine, machine)
    (integration,) = build(config.receivers[0], service, service, templates, at_once)
    asyncio.run(integration.notify(notification(alerts=alerts.first(2))))  # This compiles the templates.
    made = notification(alerts=alerts)
    assert made.alerts.firing
    tracemalloc.start()
    try:
        asyncio.run(integration.notify(made))
        peak_bytes = tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()
    return bytes(service.asked[-1]["body"]), made, peak_bytes


@pytest.mark.parametrize("affordable", [0, 3 * MIB])
@pytest.mark.parametrize("title", KINDS)
def test_however_short_the_memory_is_a_message_goes_out_and_keeps_to_it(title, affordable):
    body, made, peak_bytes = sent(title, affordable)
    assert b"template failed" not in body
    assert b"2500" in body or not made.is_cut
    assert "template" not in made.trouble
    assert peak_bytes < max(affordable, 2 * BYTES_PER_CHAR * FEW_CHARS)


@pytest.mark.parametrize("title", FITTED)
def test_the_estimate_covers_a_message_that_is_fitted_to_its_service(title):
    _, made, peak_bytes = sent(title, 100 * MIB)
    assert made.trouble == "" or "not shown" in made.trouble
    assert peak_bytes < min(MESSAGE_BYTES, BYTES_PER_CHAR * OUTAGE.text_bytes())


def test_claims_leave_the_next_one_half_of_the_rest_until_a_measurement_shows_them():
    machine = Machine(8 * MIB)
    budget = MemoryBudget(machine, machine)
    with budget.claim(100 * MIB) as first, budget.claim(100 * MIB) as second:
        assert (first >> 10, second >> 10) == (8192, 4096)
        machine.now_us += CLAIM_S * 1_000_000
        assert budget.affordable_bytes() >> 10 == 8192

"""A message keeps to the memory that it is given, by listing fewer alerts."""

import asyncio
import json
import tracemalloc
from copy import copy, replace
from dataclasses import dataclass
from functools import partial

import pytest

from amfast.client.answers import Answer
from amfast.config.load import loads
from amfast.memory import CLAIM_S, FEW_CHARS, HELD_LINE, LAST_LINE
from amfast.memory.budget import MemoryBudget
from amfast.memory.estimates import BYTES_PER_CHAR, MESSAGE_BYTES
from amfast.memory.limit import MemoryLimit
from amfast.memory.messages import MessageTurns
from amfast.receivers.factory import build
from amfast.receivers.mail.client import Format
from tests.support.flush_alerts import flushed_alerts
from tests.support.http import GivenHttp, at_once, notification
from tests.support.services.outage import pod, pods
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
    line: float = HELD_LINE
    now_us: int = 0

    def monotonic_us(self):
        return self.now_us

    def own_bytes(self):
        return int(LIMIT * (1 - self.line)) - 2 * self.affordable

    def limit(self):
        return MemoryLimit(LIMIT, 0, "its cgroup")


class Service(GivenHttp):
    async def request(self, *arguments, **keywords):
        answer = await super().request(*arguments, **keywords)
        await asyncio.sleep(0)
        return answer

    async def send(self, _config, mail):
        self.asked.append({"body": await mail.render(Format())})
        return {}


def built(title, affordable, pause=at_once):
    receiver = {"name": "team", f"{title.split()[0]}_configs": [KINDS[title]]}
    text = json.dumps({"route": {"receiver": "team"}, "receivers": [receiver]}, ensure_ascii=False)
    accepted = Answer(200, b'{"ok":true,"issues":[],"success":true}', {"content-type": "application/json"})
    service, templates, machine = Service([accepted]), copy(renderer()), Machine(affordable)
    templates.turns = MessageTurns(MemoryBudget(machine, machine))
    (integration,) = build(loads(text, "test.yml").receivers[0], service, service, templates, pause)
    service.machine = machine
    return integration, service


def sent(title, affordable, alerts=OUTAGE):
    """Returns the body, the notification, and the most memory that making the message took."""
    integration, service = built(title, affordable)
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


@pytest.mark.parametrize("title", KINDS)
def test_if_the_worst_alerts_are_the_longest_a_short_message_still_names_one(title):
    alerts = flushed_alerts(*(pod(number, "long " * 800 * (number < 50)) for number in range(2500)))
    body, _, _ = sent(title, 0, alerts)
    assert b"template failed" not in body
    assert b"checkout-7d9c6b-00000" in body


@pytest.mark.parametrize("title", ["pagerduty", "webhook with a payload", "rocketchat", "email with a list"])
def test_messages_that_wait_for_their_service_take_no_memory_from_the_next_ones(title):
    async def all_at_once():
        integration, service = built(title, 40 * MIB, partial(asyncio.sleep, 0))
        answered, request = asyncio.Event(), service.request

        async def slow_request(*arguments, **keywords):
            answer = await request(*arguments, **keywords)
            if len(service.asked) == len(made):
                answered.set()
            await answered.wait()
            return answer

        service.request = slow_request
        await asyncio.gather(*map(integration.notify, made))

    made = [notification(alerts=OUTAGE.first(300)) for _ in range(30)]
    asyncio.run(all_at_once())
    assert {(each.is_cut, each.trouble) for each in made} == {(False, "")}


def test_a_retry_lists_fewer_alerts_if_memory_has_become_short():
    integration, service = built("pagerduty", 100 * MIB)
    made = notification(alerts=OUTAGE.first(500))
    asyncio.run(integration.notify(made))
    service.machine.affordable = 0
    asyncio.run(integration.notify(made))
    first, second = (len(asked["body"]) for asked in service.asked)
    assert second < first / 20


def test_a_large_message_about_another_alert_passes_those_of_a_flood():
    other = flushed_alerts(*(replace(one, labels=one.labels | {"alertname": "Other"}) for one in pods(300)))

    async def all_at_once():
        integration, service = built("pagerduty", 100 * MIB, partial(asyncio.sleep, 0))
        groups = [*[OUTAGE.first(300)] * 20, other]
        await asyncio.gather(*(integration.notify(notification(alerts=alerts)) for alerts in groups))
        return [b"Other" in asked["body"] for asked in service.asked]

    assert asyncio.run(all_at_once()).index(True) <= 1


def test_claims_leave_the_next_one_half_of_the_rest_until_a_measurement_shows_them():
    machine = Machine(8 * MIB, LAST_LINE)
    budget = MemoryBudget(machine, machine)
    with budget.claim(100 * MIB) as first, budget.claim(100 * MIB) as second:
        assert (first >> 10, second >> 10) == (8192, 4096)
        machine.now_us += CLAIM_S * 1_000_000
        assert budget.affordable_bytes() >> 10 == 8192

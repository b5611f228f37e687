"""Without a ``timeout``, a request that hangs is repeated, and a server that is merely slow still gets its messages."""

import asyncio
from collections.abc import Callable

import pytest

from amfast.config.receivers.robots import ROBOTS
from tests.support.nodes import Nodes
from tests.support.recording_server import Reply
from tests.support.services.base import Call, as_json
from tests.support.services.hook import Hook
from tests.unit.notify.destinations import KEYS, WEBHOOK, alerts, config

NEVER_S = 1e6
PAGER = f"pagerduty_configs: [{{{KEYS['pagerduty']}}}]"
DEFAULTS_S = dict.fromkeys(KEYS, 60)
DEFAULTS_S |= dict.fromkeys(("pagerduty", "opsgenie", "victorops", "incidentio", "pushover"), 30)
DEFAULTS_S |= dict.fromkeys(("msteams", "msteamsv2", "telegram", "webhook"), 130)


class Agreeable(Hook):
    def answer(self, _call):
        return as_json(200, {"ok": True, "issues": [], "key": "P-1"})


def requests(
    integration: str,
    latency_s: Callable[[int, str, bytes], float],
    *,
    until_s: float = 450,
    second_group_s: float = 0,
    extra: str = "",
) -> list[tuple[int, str, bool]]:
    """Each request's second, its path and whether it was answered. ``latency_s`` gets its number, path and body."""
    made: list[tuple[int, str, bool]] = []

    text = config(integration, other=WEBHOOK.replace("hook'", "spare'"))
    with Nodes(text, extra=extra) as nodes:
        service = nodes.serve("chat", Agreeable)

        async def slow(_node: int, call: Call) -> Reply:
            number, at_s = len(made), round(nodes.elapsed_s)
            made.append((at_s, call.path, False))
            await asyncio.sleep(latency_s(number, call.path, call.body))
            made[number] = (at_s, call.path, True)
            return service.handle(call)

        nodes.hosts["chat"].take = slow
        nodes.hosts["api.pushover.net"] = nodes.hosts["chat"]
        nodes.post(*alerts(1))
        if second_group_s:
            nodes.pass_s(second_group_s)
            nodes.post(*alerts(1, 1))
        nodes.pass_s(until_s - second_group_s)

    return made


def first_hangs(number: int, _path: str, _body: bytes) -> float:
    return NEVER_S if number == 0 else 0.1


@pytest.mark.parametrize(("kind", "default_s"), DEFAULTS_S.items())
def test_a_request_that_hangs_is_repeated_after_the_time_of_its_kind(kind, default_s):
    integration = f"{kind}_configs: [{{{KEYS[kind]}}}]"
    extra = f"receivers: {{one: {{{integration}}}}}" if kind in ROBOTS else ""
    made = requests(
        "webhook_configs: []" if extra else integration, first_hangs, until_s=default_s + 5, extra=extra
    )
    assert default_s <= made[1][0] <= default_s + 2


@pytest.mark.parametrize("timeout_s", [5, 100])
def test_a_timeout_replaces_the_default_and_does_not_grow(timeout_s):
    made = requests(PAGER.replace("}]", f", timeout: {timeout_s}s}}]"), lambda *_: NEVER_S, until_s=250)
    assert 2 * timeout_s <= made[2][0] <= 2 * timeout_s + 3


@pytest.mark.parametrize(("answer_s", "attempts"), [(40, 2), (110, 2), (140, 3), (280, 4)])
def test_a_slow_server_is_counted_as_delivered_and_gets_its_later_messages_once(answer_s, attempts):
    made = requests(PAGER, lambda *_: answer_s, second_group_s=700, until_s=1000)
    assert [is_answered for *_, is_answered in made] == [False] * (attempts - 1) + [True, True]


@pytest.mark.parametrize("answer_s", [70, 125])
def test_a_webhook_that_works_for_long_before_it_responds_is_called_once(answer_s):
    assert requests(WEBHOOK, lambda *_: answer_s) == [(0, "/hook", True)]


def test_a_quick_answer_to_another_group_does_not_keep_a_slow_message_from_arriving():
    made = requests(PAGER, lambda _number, _path, body: 140 if b"g0g" in body else 0.1, second_group_s=100)
    assert [is_answered for *_, is_answered in made] == [False, False, True, True]


def test_one_hang_does_not_lengthen_the_wait_for_the_next():
    made = requests(PAGER, lambda number, *_: 0.1 if number % 2 else NEVER_S, second_group_s=100)
    assert made[3][0] - made[2][0] <= 32


def test_jira_may_take_long_to_create_an_issue_because_that_request_is_not_repeated():
    jira = f"jira_configs: [{{{KEYS['jira']}}}]"
    made = requests(jira, lambda _number, path, _body: 200 if path.endswith("/issue") else 45)
    assert [(at_s, is_answered) for at_s, _, is_answered in made] == [(0, True), (45, True)]


def test_the_fallback_is_paged_on_time_while_all_requests_hang():
    extra = "receivers: {one: {fallback: two, fallback_after: 1m}}"
    made = requests(PAGER, lambda _number, path, _body: 0.1 if "spare" in path else NEVER_S, extra=extra)
    assert 60 <= next(at_s for at_s, path, _ in made if "spare" in path) <= 62

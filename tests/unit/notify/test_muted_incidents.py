"""Without ``amfast.yml``, no mute keeps an incident open that would swallow the next outage."""

import json
from random import Random

import pytest

from amfast.config.extra_file import losses
from amfast.config.load import loads
from amfast.notify.sending.delivery import DeliveryTarget
from tests.sim.contract.receiver import SimReceiver
from tests.support.nodes import Nodes

CONFIG = """
route:
  receiver: nobody
  group_by: [alertname]
  group_wait: 5s
  group_interval: 30s
  repeat_interval: 10m
  routes: [{matchers: [alertname=Down], receiver: team, mute_time_intervals: [quiet]}]
receivers:
- {name: nobody}
- {name: team, pagerduty_configs: [{url: http://pager/, routing_key: key}], webhook_configs: [{url: http://page/}]}
inhibit_rules: [{source_matchers: [alertname=Outage], target_matchers: [host=a]}]
time_intervals: [{name: quiet, time_intervals: [{times: [{start_time: "10:00", end_time: "11:00"}]}]}]
"""
A, B = ({"alertname": "Down", "host": host} for host in "ab")
QUIET_S = 2 * 3600
MUTED_S = 3500
BY_MUTE = pytest.mark.parametrize("how", ["silence", "inhibition", "time", "time and inhibition"])


class Pager(SimReceiver):
    """Wakes somebody only for an event that finds no open incident with its key."""

    def __init__(self) -> None:
        super().__init__("pager", int, Random(1))
        self.open: set[str] = set()
        self.woken = self.resolutions = 0

    async def take(self, _node: int, body: bytes) -> int:
        event = json.loads(body)
        if event["event_action"] == "resolve":
            self.resolutions += 1
            self.open.discard(event["dedup_key"])
        elif event["dedup_key"] not in self.open:
            self.woken += 1
            self.open.add(event["dedup_key"])
        return 202


def paged(count: int = 1, extra: str = "", config: str = CONFIG) -> tuple[Nodes, Pager]:
    nodes = Nodes(config, count, extra=extra)
    nodes.receivers["pager"] = pager = Pager()
    return nodes, pager


def page_and_mute(nodes: Nodes, how: str, *alerts) -> None:
    nodes.until(QUIET_S - 60 if "time" in how else 60)
    nodes.post(*alerts)
    nodes.pass_s(65)
    if how == "silence":
        nodes.silence("host=a", for_s=MUTED_S)
    elif "inhibition" in how:
        nodes.post({"alertname": "Outage"}, ends_in_s=MUTED_S)
    nodes.pass_s(40)


def resolve(nodes: Nodes, alert) -> None:
    nodes.post(alert, ends_in_s=0, began_s=nodes.now_s)
    nodes.pass_s(65)


@pytest.mark.parametrize(
    ("how", "count"), [("silence", 3), ("inhibition", 1), ("time", 1), ("time and inhibition", 1)]
)
def test_the_next_outage_wakes_somebody_after_a_muted_alert_has_ended(how, count):
    nodes, pager = paged(count)
    with nodes:
        page_and_mute(nodes, how, A)
        resolve(nodes, A)
        assert not pager.open
        # A time interval holds back the resolution of a webhook, which may wake somebody.
        assert sum(bool(sent.resolved) for sent in nodes.notified) == ("time" not in how)
        nodes.post(B)
        nodes.pass_s(MUTED_S + 100)
        assert (pager.woken, pager.resolutions, len(pager.open)) == (2, 1, 1)


@pytest.mark.parametrize(
    ("how", "first", "last"),
    [("silence", A, B), ("inhibition", B, A), ("time", B, A), ("time and inhibition", A, B)],
)
def test_the_incident_is_closed_when_the_last_alert_of_its_group_ends(how, first, last):
    nodes, pager = paged()
    with nodes:
        page_and_mute(nodes, how, A, B)
        resolve(nodes, first)
        assert pager.open or first is B
        resolve(nodes, last)
        assert (pager.woken, pager.open) == (1, set())
        nodes.pass_s(MUTED_S + 100)
        assert (pager.woken, pager.open) == (1, set())


@pytest.mark.parametrize("how", ["silence", "time and inhibition"])
def test_an_alert_that_returns_under_the_mute_wakes_somebody_when_that_ends(how):
    nodes, pager = paged()
    with nodes:
        page_and_mute(nodes, how, A)
        resolve(nodes, A)
        nodes.post(A)
        nodes.pass_s(600)
        assert pager.woken == 1
        nodes.pass_s(MUTED_S)
        assert pager.woken == 2


@pytest.mark.parametrize(
    ("how", "between"),
    [
        ("silence", "nothing"),
        ("time", "restart"),
        ("inhibition", "kill"),
        ("time and inhibition", "reload"),
        ("silence", "other node"),
        ("inhibition", "new node"),
    ],
)
def test_the_incident_is_closed_after_the_entry_of_the_log_has_expired(how, between):
    nodes, pager = paged(2 if "node" in between else 1)
    with nodes:
        page_and_mute(nodes, how, A)
        nodes.pass_s(2400)
        if between == "restart":
            nodes.restart(0)
        elif between == "reload":
            nodes.reload()
        elif between == "new node":
            for index in 0, 1:
                nodes.replace(index)
                nodes.pass_s(100)
        elif between != "nothing":
            nodes.crash(0)
            if between == "kill":
                nodes.start(0)
        nodes.pass_s(60)
        resolve(nodes, A)
        assert (pager.woken, pager.open) == (1, set())


def test_a_quiet_route_closes_nothing_that_its_twin_keeps_open():
    routes = """
  - {matchers: [alertname=Down], receiver: team, continue: true, mute_time_intervals: [quiet],
     routes: [{matchers: [host=b], receiver: nobody}]}
  - {matchers: [alertname=Down], receiver: team, active_time_intervals: [quiet]}"""
    config = CONFIG.replace(
        " [{matchers: [alertname=Down], receiver: team, mute_time_intervals: [quiet]}]", routes
    )
    nodes, pager = paged(config=config)
    with nodes:
        page_and_mute(nodes, "time and inhibition", A, B)
        resolve(nodes, A)
        assert (pager.resolutions, len(pager.open)) == (0, 1)


@pytest.mark.parametrize("how", ["inhibition", "time"])
def test_the_key_turns_it_off(how):
    nodes, pager = paged(extra="receivers: {team: {resolve_while_muted: false}}")
    with nodes:
        page_and_mute(nodes, how, A)
        resolve(nodes, A)
        assert pager.open
        nodes.pass_s(MUTED_S + 100)
        assert not pager.open


@pytest.mark.parametrize(
    ("how", "pager", "webhook"), [("silence", "08:03:05", "08:03:05"), ("time", "10:01:05", "11:00:05")]
)
def test_explain_knows_when_each_integration_gets_the_resolution(how, pager, webhook):
    nodes, _ = paged()
    with nodes:
        page_and_mute(nodes, how, A)
        nodes.post(A, ends_in_s=0, began_s=105)
        text = " ".join(nodes.explain("host=a", step_s=0.01)[1][0]["sentences"])
        assert f"pagerduty[0] is notified at 2027-01-15T{pager}Z" in text
        assert f"webhook[0] is notified at 2027-01-15T{webhook}Z" in text


KINDS = """
route: {receiver: team}
receivers:
- name: team
  pagerduty_configs: [{routing_key: key}]
  opsgenie_configs: [{api_key: key}]
  victorops_configs: [{api_key: key, routing_key: key}]
  incidentio_configs: [{url: "http://a/", alert_source_token: key}]
  jira_configs: [{api_url: "http://a/", project: OPS, issue_type: Bug}]
  webhook_configs: [{url: "http://a/"}]
  slack_configs: [{api_url: "http://a/"}]
"""
WITH_INCIDENTS = {"pagerduty", "opsgenie", "victorops", "incidentio", "jira", "webhook"}


@pytest.mark.parametrize(
    ("keys", "kinds", "is_lost"),
    [
        ("{}", WITH_INCIDENTS, False),
        ("{resolve_while_muted: false}", set(), False),
        ("{resolve_while_muted: true}", {*WITH_INCIDENTS, "slack"}, True),
    ],
)
def test_it_is_the_default_of_the_kinds_that_keep_an_incident(keys, kinds, is_lost):
    config = loads(KINDS, "a.yml", extra=f"receivers: {{team: {keys}}}")
    (receiver,) = config.receivers
    target = DeliveryTarget(None)
    assert {
        each.kind
        for each in receiver.integrations
        if target.with_keys(receiver.extra, each).resolve_while_muted
    } == kinds
    assert bool(list(losses(config))) is is_lost

"""With ``resolve_while_muted``, an incident closes when its muted alerts have ended."""

import pytest

from tests.support.nodes import Nodes

CONFIG = """
route:
  receiver: team
  group_by: [alertname]
  group_wait: 5s
  group_interval: 30s
  routes: [{matchers: [alertname=Down], mute_time_intervals: [quiet]}]
receivers: [{name: team, webhook_configs: [{url: http://page/}]}]
inhibit_rules: [{source_matchers: [alertname=Outage], target_matchers: [alertname=Down]}]
time_intervals: [{name: quiet, time_intervals: [{times: [{start_time: "10:00", end_time: "10:30"}]}]}]
"""
KEY = "receivers: {team: {resolve_while_muted: true}}"
KEY_OFF = KEY.replace("true", "false")
A, B = ({"alertname": "Down", "host": host} for host in "ab")
QUIET_S = 2 * 3600
BY_MUTE = pytest.mark.parametrize("how", ["silence", "inhibition"])


def said(nodes: Nodes) -> list[tuple[int, int]]:
    return [(len(sent.firing), len(sent.resolved)) for sent in nodes.notified if "Down" in sent.group]


def mute(nodes: Nodes, how: str, for_s: float) -> None:
    if how == "silence":
        nodes.silence("alertname=Down", for_s=for_s)
    else:
        nodes.post({"alertname": "Outage"}, ends_in_s=for_s)
    nodes.pass_s(1)


def resolve(nodes: Nodes, alert) -> None:
    nodes.post(alert, ends_in_s=0, began_s=nodes.now_s)
    nodes.pass_s(31)


def explained(nodes: Nodes) -> str:
    return " ".join(nodes.explain("host=a", step_s=0.01)[1][0]["sentences"])


@BY_MUTE
@pytest.mark.parametrize("count", [1, 3])
def test_the_incident_closes_when_the_last_muted_alert_has_ended_and_only_once(how, count):
    with Nodes(CONFIG, count, extra=KEY) as nodes:
        nodes.post(A, B)
        nodes.pass_s(40)
        mute(nodes, how, 600)
        resolve(nodes, A)
        assert said(nodes) == [(2, 0)]
        resolve(nodes, B)
        assert said(nodes) == [(2, 0), (0, 2)]
        nodes.post(A, B, ends_in_s=-31, began_s=nodes.now_s)
        nodes.pass_s(700)
        assert said(nodes) == [(2, 0), (0, 2)]


@BY_MUTE
def test_an_alert_that_returns_under_the_mute_is_news_when_that_ends(how):
    with Nodes(CONFIG, extra=KEY) as nodes:
        nodes.post(A)
        nodes.pass_s(10)
        mute(nodes, how, 200)
        resolve(nodes, A)
        nodes.post(A)
        nodes.pass_s(160)
        assert said(nodes) == [(1, 0), (0, 1)]
        nodes.pass_s(40)
        assert said(nodes) == [(1, 0), (0, 1), (1, 0)]


@BY_MUTE
def test_an_alert_that_was_muted_all_along_gets_no_resolution(how):
    with Nodes(CONFIG, extra=KEY) as nodes:
        mute(nodes, how, 200)
        nodes.post(A)
        nodes.pass_s(40)
        resolve(nodes, A)
        nodes.pass_s(200)
        assert said(nodes) == []


@BY_MUTE
def test_quiet_hours_still_hold_the_resolution(how):
    with Nodes(CONFIG, extra=KEY) as nodes:
        nodes.until(QUIET_S - 100)
        nodes.post(A)
        nodes.pass_s(10)
        mute(nodes, how, 10_000)
        nodes.until(QUIET_S + 10)
        resolve(nodes, A)
        nodes.until(QUIET_S + 1799)
        assert said(nodes) == [(1, 0)]
        nodes.pass_s(32)
        assert said(nodes) == [(1, 0), (0, 1)]


@BY_MUTE
def test_a_node_that_is_cut_off_closes_nothing_under_a_mute_either(how):
    with Nodes(CONFIG, 2, extra=KEY) as nodes:
        nodes.post(A, ends_in_s=240)
        nodes.pass_s(40)
        mute(nodes, how, 10_000)
        nodes.crash(1)
        nodes.pass_s(600)
        assert said(nodes) == [(1, 0)]


@pytest.mark.parametrize(
    ("extra", "time", "is_named"),
    [(KEY, "08:01:05", False), (KEY_OFF, "08:11:05", True)],
)
def test_explain_has_the_time_of_the_resolution_and_names_the_key_that_would_bring_it_forward(
    extra, time, is_named
):
    with Nodes(CONFIG, extra=extra) as nodes:
        nodes.post(A)
        nodes.pass_s(10)
        mute(nodes, "silence", 600)
        nodes.post(A, ends_in_s=0, began_s=11)
        text = explained(nodes)
        assert (time in text, "resolve_while_muted" in text) == (True, is_named)

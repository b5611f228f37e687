"""A mute that begins and ends while a notification is retried does not put that off until the next flush.

Alertmanager does not look at mutes between its attempts, so it pages as soon as the service is back.
"""

import pytest

from amfast.daemon.brief_mutes import BriefMutes
from amfast.dispatch.group import Group
from tests.support.escalation import OUTAGE, A, B, got
from tests.support.nodes import Nodes

CONFIG = """
route: {receiver: pager, group_by: [alertname], group_interval: 10m}
receivers:
- {name: pager, webhook_configs: [{url: "http://pager/"}]}
- {name: sms, webhook_configs: [{url: "http://sms/"}]}
inhibit_rules: [{source_matchers: [alertname=Outage], target_matchers: [host=a]}]
"""
FALLBACK = "receivers: {pager: {fallback: sms, fallback_after: 2m}}"
FLUSH_S = 130


def silence_that_runs_out(nodes, for_s):
    nodes.silence("host=a", for_s=for_s)
    nodes.pass_s(for_s)


def silence_that_is_expired_elsewhere(nodes, for_s):
    silence_id = nodes.silence("host=a", for_s=7200)
    nodes.pass_s(for_s)
    nodes.expire(silence_id, node=len(nodes.nodes) - 1)


def inhibition(nodes, for_s):
    nodes.post(OUTAGE, ends_in_s=for_s)
    nodes.pass_s(for_s)


def acknowledgement(nodes, for_s):
    nodes.request("POST", "/acknowledgements?filter=host%3Da", {"createdBy": "ada"})
    nodes.pass_s(for_s)
    nodes.request("DELETE", "/acknowledgements?filter=host%3Da", node=len(nodes.nodes) - 1)


MUTES = [silence_that_runs_out, silence_that_is_expired_elsewhere, inhibition, acknowledgement]


def fail_from_the_first_flush(nodes, *alerts):
    nodes.receivers["pager"].mode = "fails"
    nodes.until(FLUSH_S - 30)
    for alert in alerts:
        nodes.post(alert)
    nodes.until(FLUSH_S + 5)


@pytest.mark.parametrize("count", [1, 3])
@pytest.mark.parametrize("mute", MUTES)
def test_the_page_comes_once_when_the_service_is_back_and_the_mute_is_over(mute, count):
    with Nodes(CONFIG, count, "pager sms", "") as nodes:
        fail_from_the_first_flush(nodes, A)
        mute(nodes, 64)
        nodes.receivers["pager"].mode = "well"
        nodes.until(1000)
        assert got(nodes, "pager") == [(200, 1, 0)]


@pytest.mark.parametrize("mute", MUTES)
def test_the_fallback_keeps_its_time(mute):
    with Nodes(CONFIG, 1, "pager sms", FALLBACK) as nodes:
        fail_from_the_first_flush(nodes, A)
        mute(nodes, 64)
        nodes.until(700)
        assert got(nodes, "sms") == [(FLUSH_S + 120, 1, 0)]


@pytest.mark.parametrize(
    ("renew", "muted_s"), [(Nodes.reload, 0), (lambda nodes: nodes.restart(0), 30)], ids=["reload", "restart"]
)
def test_the_fallback_keeps_its_time_over_a_reload_or_restart_during_the_mute(renew, muted_s):
    with Nodes(CONFIG, 1, "pager sms", FALLBACK) as nodes:
        fail_from_the_first_flush(nodes, A)
        nodes.silence("host=a", for_s=64)
        nodes.pass_s(muted_s)
        renew(nodes)
        nodes.post(A)
        nodes.until(700)
        assert got(nodes, "sms") == [(FLUSH_S + 120, 1, 0)]


def test_a_fallback_that_has_yet_to_get_an_alert_gets_it_when_a_long_mute_ends():
    with Nodes(CONFIG, 1, "pager sms", FALLBACK) as nodes:
        fail_from_the_first_flush(nodes, A)
        nodes.silence("host=a", for_s=1264)
        nodes.until(2000)
        assert got(nodes, "sms") == [(1400, 1, 0)]


@pytest.mark.parametrize(("fires_on_s", "expected"), [(9000, [935, 950, 965, 1330, 1930]), (0, [])])
def test_alerts_whose_mutes_end_one_by_one_make_few_messages_in_an_interval(
    monkeypatch, fires_on_s, expected
):
    flushes, flush_for = [], Group.flush_for
    monkeypatch.setattr(Group, "flush_for", lambda *given: flushes.append(flush_for(*given)))
    muted_s = {f"h{number}": 799 + 15 * number for number in range(30)}
    with Nodes(CONFIG, 1, "pager sms", FALLBACK) as nodes:
        nodes.receivers["pager"].mode = "fails"
        nodes.until(FLUSH_S - 30)
        for host, for_s in muted_s.items():
            nodes.post({**A, "host": host}, ends_in_s=30 + for_s + fires_on_s)
        nodes.until(FLUSH_S + 5)
        for host, for_s in muted_s.items():
            nodes.silence(f"host={host}", for_s=for_s)
        nodes.until(2500)
        assert [second for second, _, _ in got(nodes, "sms")] == expected
        assert len(flushes) <= len(muted_s)


@pytest.mark.parametrize("first_ends_in_s", [9000, 700], ids=["fires on", "recovers"])
def test_a_new_alert_is_still_watched_after_the_mute_of_a_known_one_has_ended(first_ends_in_s):
    with Nodes(CONFIG, 1, "pager sms", "") as nodes:
        nodes.until(FLUSH_S - 30)
        nodes.post(A, ends_in_s=first_ends_in_s)
        nodes.until(FLUSH_S + 5)
        nodes.post(B)
        nodes.receivers["pager"].mode = "fails"
        nodes.until(FLUSH_S + 605)
        nodes.silence("host=a", for_s=94)
        nodes.silence("host=b", for_s=164)
        nodes.pass_s(60)
        nodes.receivers["pager"].mode = "well"
        nodes.until(1300)
        assert got(nodes, "pager")[-1][0] == 900


def test_a_mute_is_watched_that_begins_just_before_another_ends():
    with Nodes(CONFIG, 1, "pager sms", "") as nodes:
        fail_from_the_first_flush(nodes, A, B)
        nodes.silence("host=a", for_s=64.9)
        nodes.pass_s(64.8)
        nodes.silence("host=b", for_s=99)
        nodes.pass_s(20)
        nodes.receivers["pager"].mode = "well"
        nodes.until(700)
        assert got(nodes, "pager")[-1] == (300, 2, 0)


def test_the_end_of_a_mute_leaves_a_fallback_its_retries_for_another_alert():
    async def refuse(_node, _body):
        return 403

    with Nodes(CONFIG, 1, "pager sms", FALLBACK) as nodes:
        nodes.until(FLUSH_S - 30)
        nodes.post(A)
        nodes.until(FLUSH_S + 5)
        nodes.post(B)
        nodes.receivers["pager"].take, nodes.receivers["sms"].mode = refuse, "fails"
        nodes.until(FLUSH_S + 605)
        silence_that_runs_out(nodes, 64)
        nodes.pass_s(3)
        nodes.receivers["sms"].mode = "well"
        nodes.until(FLUSH_S + 1100)
        assert [counts for _, *counts in got(nodes, "sms")] == [[2, 0]]


def test_an_alert_follows_the_others_of_its_notification_which_have_arrived_during_its_mute():
    with Nodes(CONFIG, 1, "pager sms", "") as nodes:
        fail_from_the_first_flush(nodes, A, B)
        nodes.silence("host=a", for_s=64)
        nodes.receivers["pager"].mode = "well"
        nodes.until(1000)
        first, second = got(nodes, "pager")
        assert (first[1:], second) == ((1, 0), (200, 2, 0))


def test_a_working_integration_beside_the_failing_one_keeps_to_its_interval():
    config = CONFIG.replace('{url: "http://pager/"}', '{url: "http://pager/"}, {url: "http://sms/"}')
    with Nodes(config, 1, "pager sms", "") as nodes:
        fail_from_the_first_flush(nodes, A)
        for host in "bcdef":
            nodes.post({**A, "host": host})
            inhibition(nodes, 64)
            nodes.pass_s(30)
        nodes.until(1000)
        assert got(nodes, "sms") == [(FLUSH_S, 1, 0), (FLUSH_S + 600, 6, 0)]


@pytest.mark.parametrize(
    ("ends_in_s", "counts"), [(9000, (1, 0)), (200, (0, 1))], ids=["repeat", "resolution"]
)
def test_other_messages_than_a_first_page_go_on_too(ends_in_s, counts):
    with Nodes(CONFIG.replace("10m}", "10m, repeat_interval: 9m}"), 1, "pager sms", "") as nodes:
        nodes.until(FLUSH_S - 30)
        nodes.post(A, ends_in_s=ends_in_s)
        nodes.until(FLUSH_S + 5)
        nodes.receivers["pager"].mode = "fails"
        nodes.until(FLUSH_S + 605)
        silence_that_runs_out(nodes, 64)
        nodes.receivers["pager"].mode = "well"
        nodes.until(1300)
        assert got(nodes, "pager") == [(FLUSH_S, 1, 0), (800, *counts)]


def test_the_page_at_the_deadline_of_an_acknowledgement_goes_on_too():
    with Nodes(CONFIG, 1, "pager sms", "") as nodes:
        nodes.until(FLUSH_S - 30)
        nodes.post(A)
        nodes.until(FLUSH_S + 5)
        nodes.request("POST", "/acknowledgements?filter=host%3Da", {"createdBy": "ada", "atMost": "5m"})
        nodes.receivers["pager"].mode = "fails"
        nodes.until(FLUSH_S + 605)
        silence_that_runs_out(nodes, 64)
        nodes.receivers["pager"].mode = "well"
        nodes.until(1300)
        assert got(nodes, "pager") == [(FLUSH_S, 1, 0), (800, 1, 0)]


def test_retries_of_a_message_that_lists_acknowledged_alerts_begin_no_watch(monkeypatch):
    watched = []
    monkeypatch.setattr(BriefMutes, "watch", lambda _self, _flush, alerts: watched.append([*alerts.values()]))
    with Nodes(CONFIG, 1, "pager sms", "") as nodes:
        fail_from_the_first_flush(nodes, A, B)
        nodes.request("POST", "/acknowledgements?filter=host%3Da", {"createdBy": "ada"})
        nodes.until(2000)
        assert watched == [[A]]


def test_a_mute_that_lasts_beyond_the_next_flush_is_waited_out_as_in_alertmanager():
    with Nodes(CONFIG, 1, "pager sms", "") as nodes:
        fail_from_the_first_flush(nodes, A)
        nodes.silence("host=a", for_s=700)
        nodes.receivers["pager"].mode = "well"
        nodes.until(1500)
        assert got(nodes, "pager") == [(FLUSH_S + 1200, 1, 0)]

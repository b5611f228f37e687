"""Which failures of a receiver notify its fallback, and for how long the fallback then follows the alerts."""

import pytest

from tests.support.fallbacks import CONFIG, DOWN, OTHER, REFUSED, A, B, pager_down, with_pager_down
from tests.support.nodes import Nodes
from tests.support.services.hook import Hook
from tests.support.services.hosts import HANGS

AFTER_30_S = "receivers: {pager: {fallback: sms, fallback_after: 30s}}"
HOUR_S = 3600
DAY_S = 24 * HOUR_S


def timeline(hook: Hook) -> list[tuple[int, str]]:
    return [(int(arrival.at_s), arrival.text) for arrival in hook.arrived]


def test_one_failing_integration_of_two_notifies_the_fallback_after_fallback_after() -> None:
    config = CONFIG.replace("{url: 'http://pager/'}", "{url: 'http://third/'}, {url: 'http://pager/'}")
    with pager_down(config=config, extra=AFTER_30_S) as (nodes, _, sms):
        nodes.post(A)
        nodes.pass_s(35)
        assert (nodes.hosts["third"].service.texts, timeline(sms)) == (["firing a"], [(30, "firing a")])


def test_a_new_alert_that_waits_for_a_rate_limit_reaches_the_fallback_after_fallback_after() -> None:
    with pager_down(extra=AFTER_30_S.replace("30s", "30s, pace: 1/1m")) as (nodes, pager, sms):
        pager.outage = None
        nodes.post(A)
        nodes.post(OTHER)
        nodes.pass_s(35)
        assert timeline(sms) == [(30, "firing b")]


@pytest.mark.parametrize(("outcome", "at_s"), [(DOWN, 40), (HANGS, 50)], ids=["error", "no answer"])
def test_a_new_alert_in_an_older_outage_reaches_the_fallback_at_its_first_error_or_after_10_s(outcome, at_s):
    with pager_down(extra=AFTER_30_S) as (nodes, _, sms):
        nodes.post(A)
        nodes.pass_s(40)
        nodes.hosts["pager"].respond(outcome)
        nodes.post(OTHER)
        nodes.pass_s(15)
        assert timeline(sms) == [(30, "firing a"), (at_s, "firing b")]


@pytest.mark.parametrize("outage", [DOWN, REFUSED], ids=["error", "rejection"])
def test_a_resolution_that_fails_does_not_reach_the_fallback(outage) -> None:
    with pager_down(interval="10s", extra=AFTER_30_S) as (nodes, pager, sms):
        pager.outage = None
        nodes.post(A, B)
        nodes.pass_s(5)
        pager.outage = outage
        nodes.post(A, ends_in_s=0)
        nodes.pass_s(60)
        assert (bool(pager.refused), sms.texts) == (True, [])


def test_the_timer_starts_with_a_failure_that_only_another_node_has_seen() -> None:
    nodes = Nodes(CONFIG, 2, extra=AFTER_30_S)
    nodes.flags["cluster_share_alerts"] = False
    with with_pager_down(nodes) as (_, _, sms):
        nodes.post(A, only=1)
        nodes.pass_s(40)
        nodes.post(OTHER, only=0)
        nodes.pass_s(20)  # The second node gets its turn for the new group too.
        assert "firing b" in sms.texts


@pytest.mark.parametrize(("ends_by", "at_s"), [("success", 90), ("resolution", 60)])
def test_only_a_success_stops_the_timer(ends_by: str, at_s: int) -> None:
    with pager_down(interval="10s", extra=AFTER_30_S) as (nodes, pager, sms):
        nodes.post(A, ends_in_s=5 if ends_by == "resolution" else 1000)
        nodes.pass_s(2)
        pager.outage = None if ends_by == "success" else DOWN
        nodes.until_elapsed(60)
        pager.outage = DOWN
        nodes.post(OTHER)
        nodes.pass_s(35)
        assert timeline(sms)[-1] == (at_s, "firing b")


def test_in_the_outage_the_fallback_gets_new_alerts_and_repeats() -> None:
    with pager_down(interval="20s", config=CONFIG.replace("1h", "30s"), extra=AFTER_30_S) as (nodes, _, sms):
        nodes.post(A)
        nodes.pass_s(35)
        nodes.post(B)
        nodes.until_elapsed(85)
        assert timeline(sms) == [(30, "firing a"), (40, "firing a b"), (80, "firing a b")]


def test_the_fallback_gets_a_resolution_29_days_after_the_outage() -> None:
    nodes = Nodes(CONFIG.replace("5m", "10s"), extra=AFTER_30_S, maintenance_s=10)
    with with_pager_down(nodes) as (_, pager, sms):
        pager.outage = REFUSED
        nodes.post(A, ends_in_s=40 * DAY_S)
        nodes.pass_s(5)
        pager.outage = None
        nodes.pass_s(20)
        for frozen_s in (
            29 * DAY_S,
            2 * HOUR_S,
        ):  # The maintenance removes only what it saw expired an hour ago.
            nodes.freeze_s(frozen_s)
            nodes.pass_s(25)
        nodes.post(A, ends_in_s=0)
        nodes.pass_s(15)
        assert sms.texts == ["firing a", "resolved a"]


@pytest.mark.parametrize(("hours", "texts"), [(23, ["firing a", "resolved a"]), (25, [])])
def test_a_resolved_alert_is_tried_for_a_day_at_a_fallback_that_is_down_too(hours: int, texts) -> None:
    with pager_down(interval="10s", extra=AFTER_30_S) as (nodes, _, sms):
        sms.outage = DOWN
        nodes.post(A, ends_in_s=5)
        nodes.pass_s(
            42
        )  # An attempt that is in flight during the freeze would time out, and may have arrived.
        nodes.freeze_s(hours * HOUR_S)
        nodes.pass_s(25)
        sms.outage = None
        nodes.pass_s(40)
        assert sms.texts == texts

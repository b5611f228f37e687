"""The life of a reconciler, what a waiting group costs, and how a new feature joins the pipeline."""

import asyncio
from collections.abc import Callable
from unittest.mock import Mock

import pytest
from msgspec.structs import force_setattr

from amfast.dispatch.group import Group
from amfast.memory.flush_gate import FlushGate
from amfast.notify import pipeline
from amfast.notify.decision.case import Extension
from amfast.notify.fallback.reconciler import FallbackReconciler
from amfast.notify.sending.delivery import Delivery
from amfast.notify.sending.reconciler import Reconciler, ReconcilerState
from amfast.notify.stages.stage import Stage
from tests.support.fallbacks import CONFIG, DOWN, REFUSED, A, B, pager_down
from tests.support.nodes import Nodes
from tests.support.services.hosts import HANGS, Late
from tests.unit.notify.one_group import config_of, got_at, nodes_of, play, post, silence

FALLBACK = "fallback: sms, fallback_after: 2m"
WITH_FALLBACK = f"receivers: {{pager: {{{FALLBACK}}}}}"


@pytest.fixture
def states(monkeypatch) -> list[str]:
    """The name of each state that a reconciler enters."""
    entered, slot = [], Reconciler.state

    def enter(reconciler: Reconciler, state: ReconcilerState) -> None:
        if not entered or entered[-1] != state.name:
            entered.append(state.name)
        slot.__set__(reconciler, state)

    monkeypatch.setattr(Reconciler, "state", property(slot.__get__, enter))
    return entered


def groups(nodes: Nodes, node: int = 0) -> list[Group]:
    return list(nodes.nodes[node].app.groups())


def reconcilers(nodes: Nodes, node: int = 0) -> list[Reconciler]:
    return [consumer for group in groups(nodes, node) for consumer in group.consumers]


# States


def test_a_reconciler_is_queued_between_its_attempts_and_gone_after_the_one_that_succeeds(states):
    with pager_down(extra="") as (nodes, pager, _):
        nodes.post(A)
        nodes.pass_s(0.2)
        assert states == ["IDLE", "RUNNING", "SENDING", "RUNNING", "QUEUED"]
        pager.outage = None
        nodes.pass_s(2)
        assert states[5:] == ["RUNNING", "SENDING", "RUNNING", "IDLE"]
        assert (len(pager.arrived), len(groups(nodes)), reconcilers(nodes)) == (1, 1, [])


def test_a_rejected_notification_leaves_its_reconciler_failed_until_the_next_flush():
    with pager_down(extra="") as (nodes, pager, _):
        pager.outage = REFUSED
        nodes.post(A)
        nodes.pass_s(1)
        pager.outage = None
        nodes.until_elapsed(299)
        assert [each.state for each in reconcilers(nodes)] == [ReconcilerState.FAILED]
        nodes.pass_s(2)
        assert (len(pager.arrived), reconcilers(nodes)) == (1, [])


def test_a_follower_is_idle_in_its_peer_wait_and_staggered_before_it_takes_over():
    with pager_down(2, extra="") as (nodes, pager, _):
        nodes.hosts["pager"].respond(DOWN, node=0)
        pager.outage = None
        nodes.post(A)
        for at_s, expected in (14, [ReconcilerState.IDLE]), (16, [ReconcilerState.STAGGERED]), (17, []):
            nodes.until_elapsed(at_s)
            assert [each.state for each in reconcilers(nodes, 1)] == expected
        assert len(pager.arrived) == 1


def test_the_entry_of_a_peer_ends_a_queued_reconciler():
    with pager_down(2, extra="") as (nodes, pager, _):
        nodes.hosts["pager"].respond(DOWN, node=0)
        pager.outage = None
        nodes.post(A)
        nodes.until_elapsed(16)
        assert [each.state for each in reconcilers(nodes)] == [ReconcilerState.QUEUED]
        nodes.until_elapsed(16.8)
        assert (len(pager.arrived), reconcilers(nodes)) == (1, [])


@pytest.mark.parametrize("extra", ["", WITH_FALLBACK], ids=["without a fallback", "with a fallback"])
@pytest.mark.parametrize("size", [1, 2])
def test_no_reconciler_is_left_when_an_outage_and_its_group_have_ended(size, extra):
    with pager_down(size, interval="1m", extra=extra) as (nodes, pager, sms):
        nodes.post(A)
        nodes.until_elapsed(150)
        pager.outage = None
        nodes.until_elapsed(230)
        assert (len(pager.arrived), len(sms.arrived)) == (1, bool(extra))
        assert [reconcilers(nodes, node) for node in range(size)] == [[]] * size
        nodes.post(A, ends_in_s=0)
        nodes.pass_s(60)
        for app in (node.app for node in nodes.nodes):
            assert list(app.groups()) == []


def test_a_flush_has_ended_while_its_notification_still_retries():
    with pager_down(interval="30s", extra="") as (nodes, pager, _):
        nodes.post(A)
        nodes.pass_s(1)
        (group,), (reconciler,) = groups(nodes), reconcilers(nodes)
        for flushes in (1, 2, 3):
            assert (group._task, nodes.metric("amfast_flushes_total")) == (None, flushes)
            assert (reconcilers(nodes), reconciler.view.flush.number) == ([reconciler], flushes)
            assert reconciler.outgoing is not None
            nodes.pass_s(30)
        pager.outage = None
        nodes.pass_s(10)
        assert len(pager.arrived) == 1


# What a waiting group costs


def wait_for_peer(nodes: Nodes, post: Callable[[], None]) -> ReconcilerState:
    nodes.hosts["pager"].service.outage = None
    post()
    nodes.pass_s(5)
    return ReconcilerState.IDLE


def wait_for_back_off(nodes: Nodes, post: Callable[[], None]) -> ReconcilerState:
    nodes.hosts["pager"].latency_s = 0  # No attempt is then in flight when the test looks.
    post()
    nodes.pass_s(1)
    return ReconcilerState.QUEUED


def wait_for_permit(nodes: Nodes, post: Callable[[], None]) -> ReconcilerState:
    nodes.hosts["pager"].service.outage = None
    nodes.post(B | {"g": "takes the only permit"})
    nodes.pass_s(1)
    post()
    nodes.pass_s(10)
    return ReconcilerState.QUEUED


@pytest.mark.parametrize("count", [1, 200])
@pytest.mark.parametrize("has_fallback", [False, True], ids=["without a fallback", "with a fallback"])
@pytest.mark.parametrize("wait", [wait_for_peer, wait_for_back_off, wait_for_permit])
def test_a_waiting_group_holds_no_task(wait, has_fallback, count):
    """A fallback waits for its start in each of these cases."""
    settings = [FALLBACK] * has_fallback + ["pace: 1/1h"] * (wait is wait_for_permit)
    last = int(wait is wait_for_peer)
    with pager_down(last + 1, extra=f"receivers: {{pager: {{{', '.join(settings)}}}}}") as (nodes, _, sms):
        tasks = len(asyncio.all_tasks(nodes.loop))
        state = wait(nodes, lambda: nodes.post(*(B | {"g": str(number)} for number in range(count))))
        waiting = [(type(each), each.state) for each in reconcilers(nodes, last)]
        assert (
            waiting
            == [(Reconciler, state), (FallbackReconciler, ReconcilerState.IDLE)][: 1 + has_fallback] * count
        )
        assert (len(asyncio.all_tasks(nodes.loop)), sms.arrived) == (tasks, [])


def test_an_older_outage_counts_as_soon_as_a_notification_that_has_waited_for_a_rate_hangs():
    with pager_down(extra=f"receivers: {{pager: {{{FALLBACK}, pace: 1/1m}}}}") as (nodes, _, sms):
        nodes.hosts["pager"].respond(HANGS)
        nodes.post(A)
        nodes.until_elapsed(200)
        nodes.restart(0)
        nodes.pass_s(14)
        nodes.post({"i": "b", "g": "other"})
        nodes.pass_s(75)
        assert sms.listed == ["a", "b"]


def test_a_fallback_that_has_waited_without_a_task_starts_on_time():
    with pager_down(extra=WITH_FALLBACK) as (nodes, _, sms):
        tasks = len(asyncio.all_tasks(nodes.loop))
        nodes.post(A)
        nodes.until_elapsed(119)
        assert (len(asyncio.all_tasks(nodes.loop)), sms.arrived) == (tasks, [])
        nodes.pass_s(2)
        assert [one.at_s for one in sms.arrived] == pytest.approx([120], abs=0.5)


@pytest.mark.parametrize(("has_recovered", "sizes"), [(True, [1]), (False, [1, 2])])
def test_a_fallback_gets_a_later_flush_only_if_the_primary_fails_for_that_flush_too(has_recovered, sizes):
    with pager_down(extra=WITH_FALLBACK) as (nodes, pager, sms):
        nodes.post(A)
        nodes.until_elapsed(299.9)
        pager.outage = None if has_recovered else DOWN
        nodes.post(B)
        nodes.pass_s(6)
        assert [len(one.message["alerts"]) for one in sms.arrived] == sizes


@pytest.mark.parametrize("is_repeat", [False, True])
@pytest.mark.parametrize("interval", ["1s", "3s"])
def test_a_fallback_starts_although_flushes_come_faster_than_an_attempt_hangs(interval, is_repeat):
    config = config_of(group_interval=interval, repeat_interval="12s")
    with nodes_of(config, "receivers: {pager: {fallback: sms, fallback_after: 20s}}") as nodes:
        post(nodes, "a")
        nodes.pass_s(5 if is_repeat else 0)
        nodes.hosts["pager"].respond(HANGS)
        nodes.until_elapsed(45 if is_repeat else 30)
        assert [text for _, text in got_at(nodes, "sms")][:1] == ["a"]


# New features


class DropB(Stage):
    """Drops the alert ``b``."""

    span_name = "notify.DropB.Exec"
    reason = "toy"

    async def run(self, view):
        alerts = view.alerts
        view.alerts = alerts.without([each for each in range(len(alerts)) if alerts.labels_at(each) == B])


class NoRepeats(Extension):
    def holds_repeat(self, _draft):
        return True


class NoRepeatsOfA(Stage):
    """Has a group with the alert ``a`` never repeat."""

    async def run(self, view):
        if any(alert.labels == A for alert in view.alerts):
            view.extend(NoRepeats())


@pytest.mark.parametrize("extra", ["", WITH_FALLBACK], ids=["retry", "fallback"])
def test_a_new_stage_drops_alerts_from_retries_and_from_a_fallback_too(monkeypatch, extra):
    monkeypatch.setattr(pipeline, "STAGES", [*pipeline.STAGES, DropB])
    with pager_down(extra=extra) as (nodes, pager, sms):
        nodes.post(A, B)
        nodes.pass_s(10)
        pager.outage = DOWN if extra else None
        nodes.pass_s(120)
        (arrival,) = sms.arrived if extra else pager.arrived
        assert [alert["labels"] for alert in arrival.message["alerts"]] == [A]
        assert nodes.nodes[0].app._counts.suppressed == {"toy": 1}


def test_a_new_extension_takes_part_in_the_decisions_of_the_views_that_have_it(monkeypatch):
    monkeypatch.setattr(pipeline, "STAGES", [*pipeline.STAGES, NoRepeatsOfA])
    config = CONFIG.replace("[g]", "[i]").replace("1h", "25s")
    with pager_down(interval="10s", config=config, extra="") as (nodes, pager, _):
        pager.outage = None
        nodes.post(A, B)
        nodes.pass_s(35)
        nodes.post(A, ends_in_s=0)
        nodes.pass_s(10)
    sent = [
        (round(one.at_s), one.message["groupLabels"]["i"], one.message["status"]) for one in pager.arrived
    ]
    assert sorted(sent) == [
        (0, "a", "firing"),
        (0, "b", "firing"),
        (30, "b", "firing"),
        (40, "a", "resolved"),
    ]


# A flush that meets an attempt in flight, and a reload that meets a peer wait


def test_a_flush_that_has_waited_for_an_answer_leaves_out_what_was_silenced_and_has_what_is_new():
    with nodes_of(config_of(group_wait="0s", group_interval="5s")) as nodes:
        nodes.hosts["pager"].respond(Late(9))
        post(nodes, "a")
        nodes.pass_s(3)
        post(nodes, "b")
        nodes.pass_s(3)
        silence(nodes, "b")
        post(nodes, "c")
        nodes.pass_s(15)
        assert [text for _, text in got_at(nodes)] == ["a", "a c"]


def test_an_alert_that_ends_while_a_flush_waits_for_an_answer_is_resolved_right_after_it_is_sent():
    with nodes_of(config_of(group_wait="0s", group_interval="5s")) as nodes:
        nodes.hosts["pager"].respond(Late(7, DOWN), None)
        post(nodes, "a")
        nodes.pass_s(6)
        post(nodes, "-a")
        nodes.pass_s(3.5)
        assert [text for _, text in got_at(nodes)] == ["a", "-a"]


@pytest.mark.parametrize("interval", ["4s", "6s"])
def test_an_alert_that_a_flush_has_seen_is_sent_although_it_ends_while_that_flush_waits(interval):
    with nodes_of(config_of(group_interval=interval)) as nodes:
        nodes.hosts["pager"].respond(Late(9), None)
        post(nodes, "a")
        nodes.until_elapsed(2)
        post(nodes, "b")
        nodes.until_elapsed(8)
        post(nodes, "-b", began_s=6)
        nodes.until_elapsed(20)
        assert [text for _, text in got_at(nodes)] == ["a", "a b", "a -b"]


def test_an_alert_that_a_waiting_flush_has_seen_is_sent_after_a_reload():
    with nodes_of(config_of(group_interval="6s")) as nodes:
        nodes.hosts["pager"].respond(HANGS, None)
        post(nodes, "a")
        nodes.until_elapsed(2)
        post(nodes, "b")
        nodes.until_elapsed(7.5)
        post(nodes, "-b", began_s=5.5)
        nodes.reload()
        nodes.until_elapsed(20)
        assert [text for _, text in got_at(nodes)] == ["a b", "a -b"]


def test_a_primary_gets_its_resolution_although_the_fallback_finishes_an_earlier_flush_meanwhile():
    with nodes_of(config_of(), "receivers: {pager: {fallback: sms, fallback_after: 8s}}") as nodes:
        post(nodes, "a")
        nodes.until_elapsed(3)
        nodes.hosts["pager"].respond(HANGS)
        nodes.hosts["sms"].respond(Late(3))
        post(nodes, "-a b", began_s=3)
        nodes.until_elapsed(35)
        nodes.hosts["pager"].respond(None)
        nodes.until_elapsed(45)
        assert [text for _, text in got_at(nodes)] == ["a", "-a b"]


def test_an_ended_alert_that_is_sent_as_firing_during_a_shutdown_is_resolved_after_the_start():
    with nodes_of() as nodes:
        nodes.hosts["pager"].respond(DOWN)
        post(nodes, "a")
        nodes.until_elapsed(8)
        post(nodes, "-a", began_s=8)
        nodes.until_elapsed(10.9)
        nodes.hosts["pager"].respond(Late(0.9))
        nodes.until_elapsed(11.3)
        nodes.restart(0)
        nodes.until_elapsed(40)
        assert [text for _, text in got_at(nodes)] == ["a", "-a"]


def test_a_shutdown_does_not_give_up_an_ended_alert_whose_attempt_is_in_flight():
    with nodes_of(config_of(group_interval="3s")) as nodes:
        nodes.hosts["pager"].respond(REFUSED, Late(9), None)
        post(nodes, "a")
        nodes.until_elapsed(6)
        post(nodes, "-a", began_s=6)
        nodes.until_elapsed(8)
        nodes.restart(0)
        nodes.until_elapsed(30)
        assert [text for _, text in got_at(nodes)] == ["a", "-a"]


def test_a_flush_that_waits_for_an_answer_is_sent_although_the_quiet_time_begins():
    hours = (
        "time_intervals: [{name: w, time_intervals: [{times: [{start_time: '08:01', end_time: '09:00'}]}]}]"
    )
    with nodes_of(config_of(group_interval="4s", routes="[{mute_time_intervals: [w]}]", more=hours)) as nodes:
        nodes.hosts["pager"].respond(Late(9), None)
        nodes.until_elapsed(22)
        play(nodes, "a", "b", each_s=2)
        nodes.until_elapsed(40)
        assert got_at(nodes) == [(32, "a"), (32, "a b")]


def test_a_later_flush_cuts_off_the_attempt_of_a_fallback_whose_primary_has_recovered():
    config = CONFIG.replace("'http://sms/'", "'http://sms/', timeout: 24h")
    with pager_down(config=config) as (nodes, pager, _):
        nodes.hosts["sms"].respond(HANGS)
        nodes.post(A)
        nodes.pass_s(150)
        pager.outage = None
        nodes.pass_s(250)
        nodes.hosts["sms"].respond(None)
        nodes.post(A, ends_in_s=0)
        nodes.pass_s(900)
        assert groups(nodes) == []


def test_an_earlier_rejection_does_not_give_up_the_alert_of_an_attempt_that_a_reload_cuts_off():
    with nodes_of() as nodes:
        nodes.hosts["pager"].respond(REFUSED, Late(9), None)
        post(nodes, "a")
        nodes.until_elapsed(12)
        post(nodes, "-a", began_s=12)
        nodes.reload()
        nodes.until_elapsed(20)
        assert [text for _, text in got_at(nodes)] == ["a", "-a"]


def test_a_rejection_starts_the_fallback_although_a_later_flush_waits_for_it():
    with nodes_of(config_of(group_interval="3s"), WITH_FALLBACK) as nodes:
        nodes.hosts["pager"].respond(Late(4, REFUSED))
        post(nodes, "a")
        nodes.until_elapsed(7)
        assert got_at(nodes, "sms") == [(5, "a")]


def test_a_group_drops_its_resolved_alerts_although_every_flush_meets_an_attempt_in_flight():
    with nodes_of(config_of(group_wait="0s", group_interval="5s")) as nodes:
        nodes.hosts["pager"].respond(Late(9))
        for number in range(40):
            nodes.post({"i": str(number)}, ends_in_s=20)
            nodes.pass_s(4)
        (group,) = groups(nodes)
        assert len(group.rows) < 12


ONE_PAGER = """
route: {receiver: page, group_wait: 0s, group_interval: 5m}
receivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}]
"""


@pytest.mark.parametrize("reload_s", [29, 31, 32.5])
def test_a_reload_in_the_peer_wait_or_the_stagger_does_not_begin_the_wait_anew(reload_s):
    with Nodes(ONE_PAGER, 3, "page") as nodes:
        nodes.receivers["page"].cut_off = {0, 1}
        nodes.post(A)
        nodes.until_elapsed(reload_s)
        nodes.reload()
        nodes.until_elapsed(37)
        assert [sent.node for sent in nodes.notified] == [2]


def test_a_reload_in_the_peer_wait_releases_the_memory_that_the_flush_was_granted():
    with Nodes(ONE_PAGER, 2, "page") as nodes:
        nodes.post(A)
        nodes.pass_s(5)
        (before,) = groups(nodes, 1)
        gate = Mock(FlushGate, passed={before})
        force_setattr(before._shared.context, "gate", gate)
        nodes.reload()
        gate.release.assert_called_once_with(before)


def test_a_fallback_does_not_wait_for_the_attempts_of_peers_that_have_died():
    with pager_down(3) as (nodes, pager, sms):
        pager.outage = REFUSED
        nodes.post(A)
        nodes.pass_s(10)
        nodes.crash(1)
        nodes.crash(2)
        nodes.until_elapsed(28)
        assert len(sms.arrived) == 1


def test_an_alert_that_ends_while_a_restarted_node_settles_does_not_escalate():
    with Nodes(ONE_PAGER, 3, "page", "receivers: {page: {min_age: 15m}}") as nodes:
        nodes.restart(0)
        nodes.post(A)
        nodes.pass_s(4)
        nodes.post(A, ends_in_s=0, began_s=4)
        nodes.pass_s(400)
        assert nodes.notified == []


def test_a_node_whose_peer_dies_during_the_peer_wait_leaves_out_what_was_silenced_meanwhile():
    with Nodes(ONE_PAGER, 3, "page") as nodes:
        nodes.crash(0)
        nodes.crash(1)
        nodes.post(A, B)
        nodes.pass_s(2)
        nodes.silence("i=b", for_s=600, node=2)
        nodes.pass_s(20)
        assert [len(sent.firing) for sent in nodes.notified] == [1]


def test_a_defect_in_the_request_to_a_primary_pages_the_fallback_at_once(monkeypatch):
    notify = Delivery.notify
    monkeypatch.setattr(
        Delivery, "notify", lambda self, *args: notify(self, *args) if self.role.fallback_for else 1 / 0
    )
    with pager_down() as (nodes, _, sms):
        nodes.post(A)
        nodes.pass_s(1)
        assert "ZeroDivisionError" in nodes._defects.lines.pop()
        assert len(sms.arrived) == 1

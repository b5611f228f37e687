"""A fault is planted in whole nodes, and a rule complains of a plan in which it finds nothing without the fault."""

from collections.abc import Iterator
from contextlib import contextmanager
from copy import replace

import pytest

from amfast.cluster.peer import Peer
from amfast.dispatch.group import Group
from amfast.notify.acknowledgements import _Acknowledged
from amfast.notify.decision import rules
from amfast.notify.decision.case import MORE_FIRING
from amfast.notify.escalation.ages import AgeSample
from amfast.notify.escalation.stage import Background, MinAgeStage, _Escalating
from amfast.notify.fallback.receiver import Fallback
from amfast.notify.fallback.reconciler import FallbackReconciler
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.stages.mutes import SilenceStage
from tests.blackbox.draws import PAGER, SPARE
from tests.blackbox.plan import (
    Acknowledgement,
    Alert,
    Outage,
    Outlet,
    Plan,
    Receiver,
    Server,
    Setup,
    Silence,
    Source,
)
from tests.blackbox.play import play
from tests.blackbox.rules import violations
from tests.blackbox.spans import Span
from tests.support.predictions import leave_all_to_the_rules

SEED = 1
OPS = Receiver("ops", "ops", (PAGER,))
WITH_FALLBACK = (replace(OPS, fallback=SPARE),)
WITH_ESCALATION = (OPS, Receiver("lead", "ops", (Outlet(Server("lead", "webhook")),), min_age_s=200))


def firing(*spans: Span, routed: tuple[Receiver, ...] = (OPS,), nodes: int = 1) -> Plan:
    """Return a plan with one group, in which the alerts ``n0``, ``n1`` and so on fire for a span each."""
    sources = [Source(Alert(f"n{number}", "g0", "critical"), (span,)) for number, span in enumerate(spans)]
    return Plan(Setup(nodes, routed, probe_interval_s=10), end_s=600, sources=sources)


@contextmanager
def noticed(plan: Plan, rule: str, words: str) -> Iterator[pytest.MonkeyPatch]:
    """Play a plan without and with the fault that the block plants."""
    with pytest.MonkeyPatch.context() as fault:
        leave_all_to_the_rules(fault)
        assert violations(play(plan, SEED)) == []
        yield fault
        broken = violations(play(plan, SEED))
    assert any(violation.rule == rule and words in violation.text for violation in broken), broken


# Duplicates


def test_a_node_that_repeats_itself_at_each_flush_is_noticed() -> None:
    with noticed(firing(Span(100)), "needless", "node 0 sent g0 again") as fault:
        fault.setattr(rules, "REASONS", [row for row in rules.REASONS if rules.Why.UNCHANGED not in row])


def test_nodes_that_do_not_wait_for_their_turn_are_noticed() -> None:
    with noticed(firing(Span(100), nodes=3), "needless", "sent g0 again") as fault:
        fault.setattr(Peer, "position", lambda _peer: 0)


def test_a_log_that_is_not_gossiped_is_noticed() -> None:
    with noticed(firing(Span(100), nodes=2), "needless", "node 1 sent g0 again") as fault:
        fault.setattr(NotificationLog, "merge", lambda _log, _data: 0)


# What is missing or untrue


def test_a_node_that_notifies_nobody_of_further_alerts_is_noticed() -> None:
    silent = [(applies, why, None if word == MORE_FIRING else word) for applies, why, word in rules.REASONS]
    with noticed(firing(Span(100), Span(200)), "heard", "n1 fired unheard") as fault:
        fault.setattr(rules, "REASONS", silent)


def test_a_node_that_ignores_its_silences_is_noticed() -> None:
    async def pass_everything(_stage, _view):
        """The view keeps all its alerts."""

    plan = replace(firing(Span(100)), silences=[Silence("instance", "n0", Span(90, 400))])
    with noticed(plan, "true", "n0 was sent although it is silenced") as fault:
        fault.setattr(SilenceStage, "run", pass_everything)


def test_a_resolution_that_nobody_notifies_as_the_alert_was_muted_is_noticed() -> None:
    """The other alert resolves meanwhile, and its message replaces the log entry that has the muted one."""
    plan = firing(Span(100, 350), Span(100, 200))
    plan.silences.append(Silence("instance", "n0", Span(150, 450)))
    with noticed(plan, "flows", "n0 (critical, resolved") as fault:
        fault.setattr(rules, "keep_muted_pending", lambda case: case)


def test_a_page_that_is_dropped_as_its_alert_has_ended_within_an_outage_is_noticed() -> None:
    plan = replace(firing(Span(100, 200)), outages=[Outage(PAGER.server, Span(90, 210), "refuses")])
    with noticed(plan, "flows", "n0 (critical, over") as fault:
        fault.setattr(
            rules, "SELECTION", [each for each in rules.SELECTION if each is not rules._announce_or_give_up]
        )


# Fallbacks


def test_a_fallback_that_is_never_notified_is_noticed() -> None:
    plan = firing(Span(100), routed=WITH_FALLBACK)
    plan.outages.append(Outage(PAGER.server, Span(90, 500), "refuses"))
    with noticed(plan, "fallback", "the fallback was not told in time") as fault:
        fault.setattr(Fallback, "due_ns", lambda *_given, **_named: 10**30)


def test_a_fallback_that_is_notified_without_a_failure_is_noticed() -> None:
    def always(_reconciler, _primary, _view, now_us):
        return now_us, "no reason"

    with noticed(firing(Span(100), routed=WITH_FALLBACK), "spared", "went to the fallback") as fault:
        fault.setattr(FallbackReconciler, "_due_us", always)


# Escalation and acknowledgements


def test_an_escalation_at_half_the_age_is_noticed() -> None:
    def twice_the_age(reading, now_ns, _downtimes):
        return 2 * (reading.age_ns + now_ns - reading.at_ns)

    with noticed(firing(Span(100), routed=WITH_ESCALATION), "early", "n0 was escalated before") as fault:
        fault.setattr(AgeSample, "advanced", twice_the_age)


def test_an_escalation_that_waits_for_the_regular_flush_is_noticed() -> None:
    with noticed(firing(Span(100), routed=WITH_ESCALATION), "urgent", "n0 (critical, firing") as fault:
        fault.setattr(Group, "flush_by", lambda *_: None)


def test_a_resolution_of_what_the_escalation_receiver_never_got_is_noticed() -> None:
    def all_notified(_stage, view):
        return Background(view.flush.alerts, frozenset(view.flush.alerts.hashes), frozenset(), {})

    plan = firing(Span(100), Span(330, 380), routed=WITH_ESCALATION)
    with noticed(plan, "early", "n1 was sent as resolved, but never escalated") as fault:
        # A stage and a rule each hold back the resolution of an alert that was too young.
        fault.setattr(MinAgeStage, "_background", all_notified)
        fault.setattr(_Escalating, "select", lambda _extension, case: case)


def test_an_acknowledgement_that_runs_out_without_a_page_is_noticed() -> None:
    plan = replace(firing(Span(100)), answers=[Acknowledgement("group", "g0", 150, at_most_s=150)])
    with noticed(plan, "flows", "n0 (critical, firing") as fault:
        fault.setattr(_Acknowledged, "reminders", lambda _extension, _notified_ns: frozenset())

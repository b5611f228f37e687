"""No kind of receiver makes a page late: neither behind warnings, nor where its service accepts everything."""

from pathlib import Path
from random import Random

import pytest

from tests.blackbox.draws import BEGIN_S, add_burst
from tests.blackbox.kinds import AT_ONCE, COSTLY, periods_kept
from tests.blackbox.plan import Downtime, Outlet, Plan, Receiver, Server, Setup
from tests.blackbox.play import play
from tests.blackbox.record import Record
from tests.blackbox.report import stories
from tests.blackbox.rules import violations
from tests.blackbox.spans import Span
from tests.support.aws import environment
from tests.support.services.storm import KINDS

GROUP_WAIT_S = 10
FLUSH_S = BEGIN_S + GROUP_WAIT_S
CLUSTER_KINDS = "dingtalk", "discord", "rocketchat", "slack", "email"
"""One for each type of limit: a ban, a refusal, an announced rate, a pause, and a number of connections."""


@pytest.fixture(autouse=True)
def _without_aws(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    for name, value in environment(tmp_path).items():
        monkeypatch.setenv(name, value)


def hundred_warnings(server: Server, nodes: int, end_s: float) -> Plan:
    receiver = Receiver("ops", "ops", (Outlet(server),))
    plan = Plan(Setup(nodes, (receiver,), GROUP_WAIT_S, group_interval_s=300), end_s)
    add_burst(plan, Random(1), ["warning"] * 100, Span(BEGIN_S))
    return plan


def arrivals_s(record: Record) -> dict[str, float]:
    """Return when the service had each group, at the latest, and fail if the run has broken a rule."""
    if broken := violations(record):
        pytest.fail(stories(record, broken), pytrace=False)
    return {
        request.group: request.ended_s
        for request in reversed(record.requests)
        if request.outcome == "accepted"
    }


@pytest.mark.parametrize(("kind", "nodes"), [(kind, 3 if kind in CLUSTER_KINDS else 1) for kind in KINDS])
def test_a_critical_alert_behind_a_hundred_warnings_arrives_within_15_s_and_nobody_is_banned(
    kind: str, nodes: int
) -> None:
    server = Server("chat", kind, is_strict=True, answer_s=2.0 if kind == "email" else 0.2)
    periods = periods_kept(Receiver("ops", "ops", ()), Outlet(server))
    drained_s = max((100 // period.shared * (period.length_s + 5) for period in periods), default=0)
    plan = hundred_warnings(server, nodes, end_s=FLUSH_S + drained_s + 130)
    (critical,) = add_burst(plan, Random(1), ["critical"], Span(BEGIN_S + 5))
    record = play(plan, seed=1)
    arrived_s = arrivals_s(record)
    if kind == "rocketchat":
        # As with Alertmanager, the warnings have filled its one period by then. The alert opens the next.
        noticed = sum(notice.at_s < arrived_s[critical.group] for notice in record.notices)
        assert sorted(arrived_s, key=arrived_s.get).index(critical.group) + noticed == periods[0].count
    else:
        assert arrived_s[critical.group] - (FLUSH_S + 5) <= 15
    assert len(arrived_s) == 101


@pytest.mark.parametrize("kind", KINDS)
def test_a_service_that_accepts_everything_gets_all_within_a_second_that_its_period_has_room_for(
    kind: str,
) -> None:
    plan = hundred_warnings(Server("chat", kind, answer_s=0.01 if kind in AT_ONCE else 0.2), 1, FLUSH_S + 5)
    (receiver,) = plan.setup.receivers
    room = min((period.shared for period in periods_kept(receiver, *receiver.outlets)), default=100)
    assert room == 100 or kind in COSTLY
    arrived_s = arrivals_s(record := play(plan, seed=1))
    assert sum(at_s <= FLUSH_S + 1 for at_s in arrived_s.values()) + len(record.notices) >= room


@pytest.mark.parametrize(("nodes", "killed_after_s"), [(1, 0.07), (3, 0.2)])
def test_a_kill_within_a_burst_hides_no_message_from_the_rate(nodes: int, killed_after_s: float) -> None:
    server = Server("chat", "msteamsv2", is_strict=True, answer_s=2.0)
    plan = Plan(Setup(nodes, (Receiver("ops", "ops", (Outlet(server),)),), GROUP_WAIT_S, 300), FLUSH_S + 700)
    add_burst(plan, Random(1), ["warning"], Span(BEGIN_S))
    add_burst(plan, Random(1), ["warning"] * 19, Span(BEGIN_S + 0.05))
    add_burst(plan, Random(1), ["warning"] * 20, Span(BEGIN_S + 60))
    plan.downtimes.append(Downtime(0, Span(FLUSH_S + killed_after_s, FLUSH_S + 30), is_killed=True))
    assert {request.outcome for request in play(plan, seed=1).requests} == {"accepted"}

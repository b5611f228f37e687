"""The rate limits of services hold in the tests of a configuration."""

import pytest

from tests.unit.programs.configtest.configs import PASSED, SLACK, TEAMS, Run, receiver_with


def storm(count: int, severity: str = "warning") -> str:
    return f"alerts: {[{'labels': {'alertname': f'A{n}', 'severity': severity}} for n in range(count)]}"


@pytest.mark.parametrize("keys", [TEAMS, f"{SLACK}, {TEAMS}"])
def test_messages_that_wait_for_the_pace_of_a_service_are_not_on_time(run: Run, keys: str) -> None:
    status, out = run(
        storm(30), "notified: [{receiver: team, by: 10s, count: 30}]", config=receiver_with(keys)
    )
    assert status == 1
    assert out.startswith("""FAILED  it
  t.yml:6: a notification to team/msteamsv2[0] came 20 times by 10s, and count is 30
    The node keeps a pace of 25 in 5m for team/msteamsv2[0].
  Notified:
""")


def test_a_failure_shows_the_notices_and_the_alerts_that_they_name_as_over(run: Run) -> None:
    alerts = [{"labels": {"alertname": f"A{number}"}, "to": "1m"} for number in range(70)]
    notified = "notified: [{receiver: team, count: 70}]"
    status, out = run(f"alerts: {alerts}", "duration: 30m", notified, config=receiver_with(TEAMS))
    assert status == 1
    assert "  Notices, which count as no notification:\n" in out
    assert "named by a notice in place of their own messages:\n" in out


def test_critical_alerts_use_the_reserve_of_a_pace(run: Run) -> None:
    notified = "notified: [{receiver: team, by: 10s, count: 25}]"
    assert run(storm(30, "critical"), notified, config=receiver_with(TEAMS)) == PASSED


def test_the_pace_of_a_receiver_is_kept_and_can_be_turned_off(run: Run) -> None:
    lines = storm(30), "notified: [{receiver: team, by: 10s, count: 30}]"
    assert run(*lines, config=receiver_with(TEAMS), extra="receivers: {team: {pace: off}}") == PASSED
    status, out = run(*lines, config=receiver_with(SLACK), extra="receivers: {team: {pace: 10/1m}}")
    assert status == 1, out
    assert "a pace of 10 in 1m for team/slack[0]" in out


def test_a_test_without_a_duration_lasts_until_a_pace_has_let_all_through(run: Run) -> None:
    files = {"config": receiver_with(TEAMS), "extra": "receivers: {team: {pace: 1/10m}}"}
    status, out = run(storm(4), "notified: [{receiver: team, count: 4}]", **files)
    verdict, warning = out.splitlines(keepends=True)
    assert (status, verdict) == PASSED
    assert "holds only until 'it' ends at 45m1s" in warning


@pytest.mark.parametrize(("second", "status"), [("${ONE}", 1), ("${OTHER}", 0)])
def test_integrations_with_one_address_share_its_pace(run: Run, second: str, status: int) -> None:
    keys = f"msteamsv2_configs: [{{webhook_url: '${{ONE}}'}}, {{webhook_url: '{second}'}}]"
    notified = "notified: [{receiver: team, by: 10s, count: 15}]"
    assert run(storm(15), notified, config=receiver_with(keys))[0] == status


def test_a_test_that_needs_more_than_a_service_promises_passes_with_a_warning(run: Run) -> None:
    config = receiver_with(SLACK)
    assert run(storm(30), "notified: [{receiver: team, by: 1m, count: 30}]", config=config) == PASSED
    status, out = run(storm(30), "notified: [{receiver: team, by: 10s, count: 30}]", config=config)
    assert status == 0
    assert (
        "Warning: 'it' passes only if the service of team/slack[0] takes more than its pace of 1 in 1s" in out
    )

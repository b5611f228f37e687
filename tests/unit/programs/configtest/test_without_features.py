"""``amfast-tool test`` runs without the features of ``--enable-feature``."""

from tests.unit.programs.configtest.configs import PASSED, SLACK, Run, receiver_with


def test_a_test_has_no_second_notification_after_a_mute(run: Run) -> None:
    result = run(
        "duration: 30m",
        "alerts: [{labels: {alertname: Disk}}]",
        "silences: [{matchers: [alertname=Disk], from: 2m, to: 12m}]",
        "notified: [{receiver: team, count: 1}]",
        config=receiver_with(SLACK),
        flags=("--enable-feature=muted-alerts-in-nflog",),
    )
    assert result == PASSED

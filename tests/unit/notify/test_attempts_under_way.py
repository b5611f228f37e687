"""What an integration knows of a notification that it is still sending."""

from amfast.notify.health.attempts import Attempt, Attempts
from tests.support.alerts import alert
from tests.support.flush_alerts import flushed_alerts
from tests.support.virtual import VirtualClock

us_at = VirtualClock.us_at


def test_alerts_are_under_way_from_the_first_attempt_until_the_notification_is_given_up() -> None:
    attempts, attempt, alerts = Attempts(), Attempt(), flushed_alerts(alert(alertname="Down"))
    assert attempts.alerts_in_flight("group") is None
    attempts.begin("group", attempt, us_at(0), alerts)
    attempts.fail("group", attempt, "503", us_at(1))
    assert attempts.alerts_in_flight("group") is alerts
    attempts.begin("group", attempt, us_at(1), alerts)
    attempts.fail("group", attempt, "400", None, is_given_up=True)
    assert attempts.alerts_in_flight("group") is None
    assert attempt.first_began_us == us_at(0)


def test_a_notification_is_overdue_after_ten_seconds_without_an_answer() -> None:
    attempts, attempt = Attempts(), Attempt()
    attempts.begin("group", attempt, us_at(0))
    assert attempts.overdue(us_at(9)) is None
    assert attempts.overdue(us_at(10)) is attempt

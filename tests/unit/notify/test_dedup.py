"""Each row of the table of reasons to notify, and the resolution of alerts that the entry omits.

See docs/development/alertmanager/notify.md, Deduplication.
"""

import pytest

from amfast.notify.decision.rules import decide
from amfast.notify.log.record import NO_RECORD, Record
from tests.support.cases import case_of, notified
from tests.support.flushes import HOUR_NS


@pytest.mark.parametrize(
    ("record", "alerts", "send_resolved", "reason"),
    [
        (NO_RECORD, "a", True, "first notification"),
        (NO_RECORD, "-a", True, None),
        (notified("-a"), "b", True, "first notification"),
        (notified("a"), "a b", True, "new alerts added"),
        (notified("a"), "-a", True, "all alerts resolved"),
        (notified("a"), "-a", False, "all alerts resolved"),
        (notified("a b"), "-a", True, "all alerts resolved"),
        (notified("a -b"), "-b", True, None),
        (notified("a"), "-b", False, "all alerts resolved"),
        (notified("a"), "-b", True, None),
        (notified("-a"), "-a", True, None),
        (notified("-a"), "-a -b", True, None),
        (notified("a b"), "a -b", True, "some alerts resolved"),
        (notified("a b"), "a -b", False, None),
        (notified("a", age_ns=HOUR_NS + 1), "a", True, "repeat interval elapsed"),
        (notified("a", age_ns=HOUR_NS), "a", True, None),
        (notified("a b"), "a", True, None),
        (notified("-a", age_ns=10 * HOUR_NS), "-a", True, None),
    ],
)
def test_the_first_row_that_applies_decides(
    record: Record, alerts: str, send_resolved: bool, reason: str | None
) -> None:
    due = decide(case_of(alerts, record, send_resolved=send_resolved)).due
    assert (due and due.reason) == reason


@pytest.mark.parametrize(
    ("left_out", "alerts", "send_resolved", "reason"),
    [
        ("b", "-b", True, "all alerts resolved"),
        ("b", "-b", False, None),
        ("c", "-b", True, None),
        ("b", "a -b", True, "first notification"),
    ],
)
def test_the_resolution_of_a_notified_alert_that_the_entry_omits_is_notified(
    left_out: str, alerts: str, send_resolved: bool, reason: str | None
) -> None:
    due = decide(case_of(alerts, notified("-a", left_out=left_out), send_resolved=send_resolved)).due
    assert (due and due.reason) == reason

"""The series of notifications that are there before the first one, as Alertmanager 0.34 has them."""

from itertools import product

from amfast.notify.health.metrics import NotifyCounts

KINDS = [
    "discord", "email", "incidentio", "jira", "mattermost", "msteams", "msteamsv2", "opsgenie", "pagerduty",
    "pushover", "rocketchat", "slack", "sns", "telegram", "victorops", "webex", "webhook", "wechat",
]  # fmt: skip
REASONS = [
    "authError", "clientError", "configError", "contextCanceled", "contextDeadlineExceeded", "encodingError",
    "fileReadError", "missingContext", "other", "rateLimited", "requestError", "serverError", "templateError",
]  # fmt: skip


def test_every_kind_has_its_series_from_the_start_and_its_failures_by_reason() -> None:
    found = {
        family.name: (family.labels, sorted(labels for labels, _ in family.samples))
        for family in NotifyCounts().metrics()
    }
    by_kind = ("integration",), [(kind,) for kind in KINDS]
    assert found == {
        "alertmanager_notifications_total": by_kind,
        "alertmanager_notification_requests_total": by_kind,
        "alertmanager_notification_requests_failed_total": by_kind,
        "alertmanager_notification_latency_seconds": by_kind,
        "alertmanager_notifications_failed_total": (
            ("integration", "reason"),
            list(product(KINDS, REASONS)),
        ),
        "alertmanager_notifications_suppressed_total": (("reason",), []),
        "amfast_notifications_lost_total": by_kind,
        "amfast_notices_total": (("integration", "result"), []),
        "amfast_flushes_total": (("way",), [("long",), ("short",)]),
        "amfast_decisions_total": (("by",), [("prediction",), ("rules",)]),
    }


def test_counted_by_receiver_there_are_series_for_those_in_force_and_they_go_on_counting_when_they_return() -> (
    None
):
    counts = NotifyCounts(by_receiver=True)

    def shown() -> dict[tuple[str, ...], object]:
        (family,) = (one for one in counts.metrics() if one.name == "alertmanager_notifications_total")
        assert family.labels == ("integration", "receiver_name")
        return dict(family.samples)

    assert shown() == {}
    counts.show([("slack", "people"), ("webhook", "people"), ("slack", "others")])
    counts.of("slack", "people").notifications += 1
    assert shown() == {("slack", "people"): 1, ("webhook", "people"): 0, ("slack", "others"): 0}
    counts.show([("slack", "others")])
    assert shown() == {("slack", "others"): 0}
    counts.show([("slack", "people")])
    assert shown() == {("slack", "people"): 1}

"""A message that cannot have all alerts keeps those for which it is sent."""

import json
from pathlib import Path

import pytest

from amfast.model.alert import Alert
from amfast.model.notification import Notification
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.limits import Limit
from amfast.receivers.texts import Texts
from amfast.template.data import data_of
from tests.support.aws import environment
from tests.support.http import notification
from tests.support.services.any_kind import KINDS, change, seen_by_people
from tests.support.services.outage import pod, pods, pods_omitted, pods_shown
from tests.support.templates import renderer

LIST = "{{ range .Alerts }}{{ .Annotations.description }}\n{{ end }}"
NAMES = "{{ range .Alerts }}{{ .Labels.pod }} {{ end }}"
LISTING_KEYS = {"slack": {"text": LIST}, "rocketchat": {"message_text": LIST}, "webhook": {"max_alerts": 9}}
"""The default messages of these kinds list no alerts, or all of them."""


@pytest.fixture(autouse=True)
def _nothing_of_aws(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    for name, value in environment(tmp_path).items():
        monkeypatch.setenv(name, value)


def ended(number: int) -> Alert:
    return pod(number, starts=-9, ends=-1)


def one_more_and_one_less(count: int) -> Notification:
    """Of ``count`` alerts the last one has resolved, and pod 99999 has begun."""
    before = pods(count)
    return change(before, [*before[:-1], ended(count - 1), pod(99_999)])


def fitted(sent: Notification, template: str, most: int) -> str:
    return FallbackTexts(Texts(renderer(), data_of(sent), sent)).fitted(template, Limit(most))


@pytest.mark.parametrize("kind", KINDS)
def test_a_cut_message_names_the_new_alert_and_the_resolved_one(kind: str) -> None:
    text = seen_by_people(kind, one_more_and_one_less(1200), **LISTING_KEYS.get(kind, {}))
    assert pods_shown(text) < 1200
    assert "7d9c6b-99999" in text
    # Pushover has room for one such alert.
    assert "7d9c6b-01199" in text or kind == "pushover"
    assert "1 new, 1 resolved, 1199 still firing; " in text or kind == "webhook"


@pytest.mark.parametrize(
    ("kind", "key"),
    [
        *((kind, "title") for kind in ("discord", "msteams", "msteamsv2", "pushover", "rocketchat", "slack")),
        *((kind, "title") for kind in ("dingtalk", "feishu", "wecom")),
        ("opsgenie", "message"),
        ("jira", "summary"),
        ("sns", "subject"),
    ],
)
def test_a_cut_title_begins_with_the_news(kind: str, key: str) -> None:
    text = seen_by_people(kind, one_more_and_one_less(80), **{key: NAMES})
    assert "checkout-7d9c6b-99999 checkout-7d9c6b-00079 checkout-7d9c6b-00000" in text


def test_a_text_that_fits_keeps_the_order_of_the_group() -> None:
    text = seen_by_people("discord", one_more_and_one_less(2), title=NAMES)
    assert "checkout-7d9c6b-00000 checkout-7d9c6b-00001 checkout-7d9c6b-99999" in text


def test_news_comes_before_a_worse_alert_that_is_known_and_old_resolutions_come_last() -> None:
    known = [ended(0), pod(1), pod(2, severity="critical")]
    sent = change([*known, pod(3)], [*known, ended(3), pod(4), pod(5, severity="critical")])
    ordered = Texts(renderer(), data_of(sent), sent).of_first(6).text(NAMES)
    assert [name[-1] for name in ordered.split()] == list("543210")


def mass_recovery(count: int) -> Notification:
    """Of ``count`` alerts the last three still fire, and the very last one is critical."""
    firing = [pod(count - 3), pod(count - 2), pod(count - 1, severity="critical")]
    return change([*pods(count - 3), *firing], [*map(ended, range(count - 3)), *firing])


def kept(sent: Notification, count: int) -> list[int]:
    names = Texts(renderer(), data_of(sent), sent).of_first(count).text(NAMES)
    return [int(name[-5:]) for name in names.split()]


@pytest.mark.parametrize("kind", KINDS)
def test_a_cut_message_about_many_recoveries_names_the_worst_alert_that_fires(kind: str) -> None:
    text = seen_by_people(kind, mass_recovery(1200), **LISTING_KEYS.get(kind, {}))
    assert pods_shown(text) < 1200
    assert "7d9c6b-01199" in text
    assert "7d9c6b-00000" in text or kind == "pushover"


@pytest.mark.parametrize("most", [200, 1000])
def test_a_cut_message_does_not_read_as_all_clear_and_says_how_many_still_fire(most: int) -> None:
    template = "{{ with .Alerts.Firing }}[FIRING:{{ len . }}]{{ else }}All resolved{{ end }}\n" + LIST
    text = fitted(mass_recovery(60), template, most)
    assert text.startswith("[FIRING:3]\nPod shop/checkout-7d9c6b-00059")
    assert f"\n57 resolved, 3 still firing; {pods_omitted(text)} of 60 alerts not shown" in text


def test_recoveries_that_do_not_all_fit_share_the_room_with_what_still_fires() -> None:
    sent = change(pods(12), [*map(ended, range(6)), *pods(12)[6:]])
    assert kept(sent, 1) == [6]
    assert kept(sent, 6) == [6, 0, 1, 2, 7, 8]
    assert kept(sent, 7) == [6, 0, 1, 2, 3, 4, 5]


def test_a_known_critical_stands_among_new_warnings_unless_it_would_be_why_one_is_missing() -> None:
    critical = pod(9, severity="critical")
    sent = change([critical], [*pods(3), critical])
    assert [kept(sent, count) for count in (1, 2, 3)] == [[0], [0, 9], [0, 1, 2]]


def test_the_note_of_a_repeat_counts_no_news() -> None:
    text = fitted(change(pods(60), pods(60), reason="repeat interval elapsed"), LIST, 1000)
    assert f"\n\n{pods_omitted(text)} of 60 alerts not shown" in text


WITH_MAX_ALERTS = pytest.mark.parametrize("kind", ["webhook", "incidentio"])


@WITH_MAX_ALERTS
@pytest.mark.parametrize(("most", "statuses"), [(1, ["firing"]), (2, ["firing", "resolved"])])
def test_max_alerts_keeps_a_firing_alert_and_the_news(kind: str, most: int, statuses: list[str]) -> None:
    body = json.loads(seen_by_people(kind, change(pods(5), [*pods(4), ended(4)]), max_alerts=most))
    assert [alert["status"] for alert in body["alerts"]] == statuses
    assert (body["status"], body["truncatedAlerts"]) == ("firing", 5 - most)


@WITH_MAX_ALERTS
def test_max_alerts_keeps_the_worst_of_the_new_alerts(kind: str) -> None:
    body = json.loads(seen_by_people(kind, notification(*pods(4), pod(4, severity="critical")), max_alerts=1))
    assert body["commonLabels"] == body["alerts"][0]["labels"]
    assert body["commonLabels"]["severity"] == "critical"


@WITH_MAX_ALERTS
def test_max_alerts_does_not_make_the_common_severity_milder(kind: str) -> None:
    critical = pod(9, severity="critical")
    body = json.loads(seen_by_people(kind, change([critical], [pod(0), critical]), max_alerts=1))
    assert body["alerts"][0]["labels"]["severity"] == "warning"
    assert "severity" not in body["commonLabels"]


def test_a_payload_within_max_alerts_has_the_status_of_the_group_and_no_milder_severity() -> None:
    critical = pod(9, severity="critical")
    payload = "{{ .Status }} ({{ .CommonLabels.severity }}) " + NAMES
    text = seen_by_people("webhook", change([critical], [pod(0), critical]), max_alerts=1, payload=payload)
    assert text == '"firing () checkout-7d9c6b-00000 "\n'


def test_own_templates_can_tell_news_from_what_is_known() -> None:
    template = "{{ range .Alerts }}{{ .IsNews }} {{ end }}"
    assert fitted(one_more_and_one_less(2), template, 100) == "false true true "
    assert fitted(notification(*pods(2)), template, 100) == "true true "

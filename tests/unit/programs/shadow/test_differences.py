"""What Alertmanager does otherwise, and what only a rehearsal shows."""

import re
from base64 import b64encode

import pytest

from amfast._ext.alerts.fingerprint import alert_hash
from amfast._ext.codec.pb import encode_entry
from amfast.config.load import loads
from amfast.model.timestamp import NS
from amfast.programs.shadow.node_facts import config_in
from amfast.programs.shadow.report import in_words
from amfast.programs.shadow.rules import CLOSED_UNDER_MUTE
from amfast.programs.virtual.loop import START_NS
from tests.support.nodes import Nodes
from tests.unit.programs.shadow.watching import (
    CONFIG,
    DISK,
    OUTAGE,
    SLOW,
    Story,
    advises_the_move,
    assert_is_on_purpose,
    reasons,
)

TEAMS = CONFIG.replace(
    'webhook_configs: [{url: "http://chat/"}]', 'msteamsv2_configs: [{webhook_url: "http://chat/"}]'
)


def test_a_resolution_under_a_mute_and_the_return_of_its_alert_are_different_on_purpose() -> None:
    story = Story()
    story.fires(SLOW, 100)
    story.tells(SLOW, 130)
    story.fires(OUTAGE, 200)
    story.tells(OUTAGE, 230)
    story.is_listed(SLOW, 210, "inhibited")
    story.ends(SLOW, 600)
    story.ends(OUTAGE, 1200)
    story.tells(OUTAGE, 1430, "resolved")
    story.fires(SLOW, 2000)
    story.tells(SLOW, 130, "before")
    verdict = story.verdict()
    assert_is_on_purpose(verdict, 2)
    assert verdict.outcome == "unchanged"


def test_a_new_episode_that_the_cluster_leaves_to_its_next_repeat_is_different_on_purpose() -> None:
    config = CONFIG.replace('{url: "http://chat/"}', '{url: "http://chat/", send_resolved: false}')
    story, other = Story(config), DISK | {"instance": "b"}
    for labels in DISK, other:
        story.fires(labels, 100)
        story.tells(labels, 130)
    story.ends(other, 600)
    story.fires(other, 1200)
    story.tells(other, 130, "before")
    assert_is_on_purpose(story.verdict(config))


@pytest.mark.parametrize(("resolve_timeout", "is_paged"), [("4m", True), ("3m", False)])
def test_a_page_for_an_alert_that_resolve_timeout_ends_between_two_flushes_is_different_on_purpose(
    resolve_timeout: str, is_paged: bool
) -> None:
    """Each alert of a story is listed with an end that lies four minutes ahead."""
    config = f"global: {{resolve_timeout: {resolve_timeout}}}{CONFIG}"
    story, once = Story(config), DISK | {"instance": "b"}
    story.fires(DISK, 100)
    story.tells(DISK, 130)
    story.fires(once, 140)
    story.ends(once, 390)
    story.tells(once, 430, "resolved")
    assert_is_on_purpose(story.verdict(config), is_paged)


def test_more_repeats_at_equal_intervals_are_reported_as_on_purpose() -> None:
    config = CONFIG.replace("group_interval: 5m", "group_interval: 5m\n  repeat_interval: 5m")
    story = Story(config)
    story.fires(DISK, 100)
    story.tells(DISK, 130)
    for at_s in range(730, 3600, 600):
        story.observed.take(["repeated", "chat/webhook[0]", START_NS + at_s * NS, alert_hash(DISK)])
    verdict = story.verdict(config)
    assert verdict.outcome == "unchanged"
    assert any("On purpose" in line and "Every flush repeats" in line for line in in_words(verdict))


@pytest.mark.parametrize(
    ("back_s", "kind", "mute"),
    [(930, "pagerduty", "inhibition"), (1800, "pagerduty", "time interval"), (6000, "webhook", "inhibition")],
)
def test_an_incident_that_is_closed_under_a_mute_and_the_next_one_are_different_on_purpose(
    kind: str, mute: str, back_s: int
) -> None:
    config = CONFIG
    if kind == "pagerduty":
        config = config.replace(
            'webhook_configs: [{url: "http://chat/"}]', "pagerduty_configs: [{routing_key: key}]"
        )
    if mute == "time interval":
        config = config.replace("[{}]", "[{times: [{start_time: '08:05', end_time: '09:00'}]}]").replace(
            "receiver: page}", "receiver: page}, {mute_time_intervals: [always]}"
        )
    story = Story(config)

    def cluster_logs(what: str) -> None:
        story.observed.take(["told", f"chat/{kind}[0]", what, START_NS + 130 * NS, [alert_hash(SLOW)]])

    story.fires(SLOW, 100)
    cluster_logs("firing")
    story.fires(OUTAGE, 200)
    story.tells(OUTAGE, 230)
    if mute == "inhibition":
        story.is_listed(SLOW, 210, "inhibited")
    else:
        story.ends(OUTAGE, 400)
        story.tells(OUTAGE, 530, "resolved")
    story.ends(SLOW, 700)
    story.fires(SLOW, back_s)
    cluster_logs("before")
    if mute == "inhibition":
        story.ends(OUTAGE, 3600)
        story.tells(OUTAGE, 3830, "resolved")
    verdict = story.verdict(config, until_s=9000)
    assert_is_on_purpose(verdict, 2)
    assert {finding.judgement.manual for finding in verdict.findings} == {CLOSED_UNDER_MUTE.manual}
    assert verdict.outcome == "unchanged"


def test_a_page_of_an_alert_whose_other_source_still_fires_is_on_purpose_and_counts_as_a_change() -> None:
    story = Story()
    for labels in OUTAGE, OUTAGE | {"site": "b"}:
        story.fires(labels, 100)
        story.tells(labels, 130)
    story.fires(SLOW, 200)
    story.is_listed(SLOW, 210, "inhibited")
    story.ends(OUTAGE, 1000)
    story.tells(OUTAGE, 1030, "resolved")
    story.is_listed(SLOW, 1020, "")
    story.tells(SLOW, 1130)
    verdict = story.verdict()
    assert_is_on_purpose(verdict)
    assert verdict.outcome == "changes"


def test_a_source_that_ended_just_before_a_target_began_explains_its_page_too() -> None:
    story = Story()
    for labels in OUTAGE, OUTAGE | {"site": "b"}:
        story.fires(labels, 100)
        story.tells(labels, 130)
    story.ends(OUTAGE, 1000)
    story.tells(OUTAGE, 1030, "resolved")
    story.fires(SLOW, 1001)
    story.tells(SLOW, 1031)
    assert_is_on_purpose(story.verdict())


@pytest.mark.parametrize("was_listed_as_inhibited", [True, False])
@pytest.mark.parametrize(
    ("version", "outcome"), [("0.34.0", "onPurpose"), ("0.34.1", "different"), ("0.35.1", "different")]
)
def test_a_forgotten_source_explains_a_page_only_of_an_alertmanager_that_forgets_sources(
    version: str, outcome: str, was_listed_as_inhibited: bool
) -> None:
    story = Story(version=version)
    for labels in OUTAGE, OUTAGE | {"site": "b"}:
        story.fires(labels, 100)
        story.tells(labels, 130)
    story.ends(OUTAGE, 1000)
    story.tells(OUTAGE, 1030, "resolved")
    story.fires(SLOW, 990)
    if was_listed_as_inhibited:
        story.is_listed(SLOW, 995, "inhibited")
        story.is_listed(SLOW, 1010, "")
    story.tells(SLOW, 1020)
    assert [found for found, _ in reasons(story.verdict())] == [outcome]


def test_a_page_despite_the_only_source_is_a_difference() -> None:
    story = Story()
    for labels, at_s in (OUTAGE, 100), (SLOW, 1000):
        story.fires(labels, at_s)
        story.tells(labels, at_s + 30)
    assert [outcome for outcome, _ in reasons(story.verdict())] == ["different"]


@pytest.mark.parametrize(
    ("source", "severity", "outcome"),
    [
        ("", "none", "unchanged"),
        ("", "warning", "changes"),
        ("source_matchers: [alertname=~Outage|Slow], ", "none", "changes"),
    ],
)
def test_an_alert_that_is_its_own_source_is_on_purpose_and_no_loss_only_if_it_is_meant_for_nobody(
    source: str, severity: str, outcome: str
) -> None:
    config = CONFIG.replace("source_matchers: [alertname=Outage], ", source)
    config = config.replace("group_interval: 5m", "group_interval: 5m\n  repeat_interval: 2h")
    story, target = Story(config), SLOW | {"severity": severity}
    for labels, at_s in (OUTAGE, 100), (DISK, 200):
        story.fires(labels, at_s)
        story.tells(labels, at_s + 30)
    story.fires(target, 1000)
    story.observed.take(["told", "chat/webhook[0]", "firing", START_NS + 1030 * NS, [alert_hash(target)]])
    for at_s in range(8530, 30_000, 7500):
        story.observed.take(["repeated", "chat/webhook[0]", START_NS + at_s * NS, alert_hash(target)])
    verdict = story.verdict(config, until_s=30_000)
    assert_is_on_purpose(verdict)
    assert (verdict.outcome, advises_the_move(verdict)) == (outcome, outcome == "unchanged")


def test_templates_that_are_not_here_are_not_proved() -> None:
    config = f"{CONFIG}templates: [/nowhere/*.tmpl]"
    assert "templates that the cluster has in /nowhere/*.tmpl" in "".join(
        in_words(Story(config).verdict(config))
    )


def test_a_short_alert_that_only_one_side_has_flushed_is_not_known() -> None:
    story = Story()
    story.fires(DISK, 100)
    story.tells(DISK, 130)
    story.fires(DISK | {"host": "b"}, 200)
    story.ends(DISK | {"host": "b"}, 300)
    story.tells(DISK | {"host": "b"}, 250)
    verdict = story.verdict()
    assert reasons(verdict) == {("notKnown", "it ended soon, and may have fallen between two flushes")}
    named = "chat/webhook[0]: 1 firing, notified only by the cluster. Why: it ended soon.*\n +1 Disk, such as {host=b}"
    assert re.search(named.replace("[0]", r"\[0]"), "\n".join(in_words(verdict)))


def test_news_with_the_next_flush_is_the_same() -> None:
    story = Story()
    story.fires(DISK, 100)
    story.tells(DISK, 130)
    story.ends(DISK, 435)
    story.tells(DISK, 430, "resolved")
    verdict = story.verdict()
    assert (verdict.same, verdict.shifted, verdict.findings) == (2, 1, [])


@pytest.mark.parametrize(
    ("event", "until_s", "reason"),
    [
        (["gap", START_NS, START_NS + 200 * NS, "a reload"], 3600, "it came near a reload"),
        (["failed", START_NS, "slack", 1], 200, "the run ended before the other side's next flush"),
    ],
)
def test_a_page_of_only_one_side_is_not_known_where_the_run_is_not_whole(
    event, until_s: int, reason: str
) -> None:
    story = Story()
    story.fires(DISK, 100)
    story.observed.take(event)
    assert reasons(story.verdict(until_s=until_s)) == {("notKnown", reason)}


def test_a_page_for_an_alert_that_no_poll_has_shown_is_not_known() -> None:
    story = Story()
    story.observed.take(["unseen", "chat/webhook[0]", START_NS + 1, [7], {}])
    assert reasons(story.verdict()) == {("notKnown", "the alert came and went between two polls")}


def test_a_run_without_a_notification_is_no_good_news() -> None:
    verdict = Story().verdict()
    assert (verdict.outcome, next(in_words(verdict))[:20]) == ("unknown", "Nothing was compared")


def test_a_template_that_fails_on_a_real_alert_is_reported() -> None:
    story = Story()
    story.fires(DISK, 100, value="much")
    slack = (
        """slack_configs: [{api_url: <secret>, text: '{{ .CommonAnnotations.value | humanizeDuration }}'}]"""
    )
    verdict = story.verdict(CONFIG.replace('webhook_configs: [{url: "http://chat/"}]', slack))
    ((flaw),) = verdict.flaws
    assert (flaw.whom, flaw.is_failure, flaw.labels) == ("chat/slack[0]", True, DISK)
    assert "much" in flaw.text


def test_a_message_that_a_service_would_not_take_whole_is_reported() -> None:
    story = Story()
    for host in range(300):
        story.fires(DISK | {"host": str(host)}, 100, summary=f"{host} is full. " * 20)
    assert [(flaw.text[:12], flaw.is_failure) for flaw in story.verdict(TEAMS).flaws] == [
        ("would be cut", False)
    ]


def test_a_storm_that_waits_for_a_rate_is_different_on_purpose() -> None:
    story = Story(TEAMS)
    for number in range(30):
        story.fires({"alertname": f"Disk{number}"}, 100)
    story.observed.take(
        ["told", "chat/msteamsv2[0]", "firing", START_NS + 130 * NS, list(story.observed.latest)]
    )
    verdict = story.verdict(TEAMS)
    assert_is_on_purpose(verdict, 10)
    assert [delay[:3] for delay in verdict.delays] == [("chat/msteamsv2[0]", "25 in 5m", 10)]


def test_an_alert_that_a_notice_names_as_over_is_no_missing_page() -> None:
    story = Story(TEAMS)
    storm = [{"alertname": f"Disk{number}"} for number in range(70)]
    for labels in storm:
        story.fires(labels, 100)
    hashes = list(story.observed.latest)
    story.observed.take(["told", "chat/msteamsv2[0]", "firing", START_NS + 130 * NS, hashes])
    for labels in storm:
        story.ends(labels, 200)
    story.observed.take(["told", "chat/msteamsv2[0]", "resolved", START_NS + 430 * NS, hashes])
    verdict = story.verdict(TEAMS)
    assert_is_on_purpose(verdict, len(verdict.findings))
    named = [finding for finding in verdict.findings if "a notice names it" in finding.judgement.reason]
    assert named
    assert not any(finding.is_withheld_page for finding in named)


def test_an_escalation_is_listed_and_is_no_difference_beside_alertmanager() -> None:
    story = Story()
    story.fires(OUTAGE, 100)
    story.tells(OUTAGE, 130)
    config = CONFIG.replace(
        "receiver: page}", "receiver: page, continue: true}, {matchers: [severity=critical], receiver: lead}"
    )
    config += '- {name: lead, webhook_configs: [{url: "http://lead/"}]}'
    verdict = story.verdict(config, "receivers: {lead: {min_age: 15m}}")
    assert [(call.whom, (call.amfast_ns - START_NS) // (60 * NS)) for call in verdict.escalations] == [
        ("lead/webhook[0]", 16)
    ]
    assert verdict.findings == []


def test_the_resolution_of_a_group_whose_route_has_gone_is_different_on_purpose() -> None:
    with Nodes(CONFIG.replace("severity=critical", "alertname=Slow"), receivers="page chat") as earlier:
        earlier.post(SLOW)
        earlier.pass_s(60)
        entries = [entry for entry in earlier.nodes[0].app.nflog.entries() if entry.receiver == "page"]
    story = Story()
    # Alertmanager's entries say nothing of who has written them, or for whom.
    records = [
        encode_entry(entry._replace(unknown=b"", timestamp_ns=START_NS - NS), entry.expires_at_ns)
        for entry in entries
    ]
    story.observed.take(["first log", b64encode(b"".join(records)).decode()])
    story.fires(SLOW, -100)
    story.observed.take(["told", "page/webhook[0]", "firing", START_NS - NS, [alert_hash(SLOW)]])
    story.tells(SLOW, 30)
    story.ends(SLOW, 1000)
    story.tells(SLOW, 1230, "resolved")
    assert_is_on_purpose(story.verdict())


@pytest.mark.parametrize("is_tried_the_edited", [False, True])
@pytest.mark.parametrize(
    ("edited", "told_again"),
    [
        (
            CONFIG.replace('[{url: "http://chat/"}]', '[{url: "http://new/"}, {url: "http://chat/"}]'),
            "chat/webhook[1]",
        ),
        (CONFIG.replace(": chat", ": room"), "room/webhook[0]"),
        (
            CONFIG.replace("[alertname]", "[alertname, job]").replace(
                "critical], receiver: page", "critical], receiver: page}, {matchers: [a!=b]"
            ),
            "chat/webhook[0]",
        ),
    ],
)
def test_what_alertmanager_skips_or_repeats_after_an_edit_is_no_difference(
    edited: str, told_again: str, is_tried_the_edited: bool
) -> None:
    story = Story()
    story.fires(SLOW, 100)
    story.tells(SLOW, 130)
    story.poll(1000)
    printed = loads(edited, "").original
    story.observed.take(["config", "edited", *config_in(printed)])
    story.observed.take(["printed", "edited", printed])
    story.observed.take(["node", START_NS + 1015 * NS, "0.33.1", 0, ["am-0"], 1, "edited", 1])
    story.observed.take(["told", told_again, "firing", START_NS + 1020 * NS, [alert_hash(SLOW)]])
    story.ends(SLOW, 2000)
    story.observed.take(["told", told_again, "resolved", START_NS + 2220 * NS, [alert_hash(SLOW)]])
    verdict = story.verdict(edited if is_tried_the_edited else CONFIG)
    assert "different" not in {outcome for outcome, _ in reasons(verdict)}
    assert verdict.outcome != "changes"

"""The shadow of simulated nodes."""

import json
from random import Random

import pytest

from amfast.model.timestamp import NS
from amfast.programs.shadow.observed import Observed
from amfast.programs.shadow.report import as_json, in_words
from tests.support.nodes import Nodes
from tests.unit.programs.shadow.watching import (
    CONFIG,
    DISK,
    OUTAGE,
    RULE,
    SLOW,
    Shadow,
    Story,
    reasons,
    verdict_of,
)


@pytest.fixture(scope="module")
def night() -> Shadow:
    with Nodes(CONFIG, 1, "page chat") as nodes:
        shadow = Shadow(nodes)
        shadow.pass_s(420)
        nodes.post(OUTAGE, SLOW, DISK)
        shadow.pass_s(120)
        nodes.post(DISK | {"host": "b"})
        shadow.pass_s(1200)
        nodes.post(OUTAGE, SLOW, DISK, DISK | {"host": "b"}, ends_in_s=0, began_s=1)
        shadow.pass_s(780)
    return shadow


def test_the_same_configuration_tells_the_same_news(night: Shadow) -> None:
    verdict = verdict_of(night.observed)
    assert (verdict.same, verdict.findings, verdict.outcome) == (6, [], "unchanged")
    assert "6 the same, 0 different on purpose, 0 different, 0 not known." in in_words(verdict)


@pytest.mark.parametrize(
    ("right", "wrong", "reason"),
    [
        ("severity=critical", "severity=critcal", "amfast routes it to chat"),
        ("[alertname=Slow]", "[alertname=~Slow|Disk]", 'in amfast it is inhibited by {alertname="Outage"'),
        (RULE, "", "the cluster has it as inhibited"),
        ("receiver: page}", "receiver: page, mute_time_intervals: [always]}", "time interval always"),
        ("group_wait: 30s", "group_wait: 3m", "amfast waits longer"),
        ("group_interval: 5m", "group_interval: 15m", "amfast waits longer"),
        ('"http://page/"', '"http://page/", send_resolved: false', "amfast has send_resolved: false"),
        (', webhook_configs: [{url: "http://page/"}]', "", "amfast has no such integration"),
    ],
)
def test_a_mistake_in_the_file_is_found_with_its_reason(
    night: Shadow, right: str, wrong: str, reason: str
) -> None:
    verdict = verdict_of(night.observed, CONFIG.replace(right, wrong))
    assert any(outcome == "different" and reason in text for outcome, text in reasons(verdict))
    assert verdict.outcome == "changes"


def test_a_page_that_amfast_would_withhold_comes_first(night: Shadow) -> None:
    verdict = verdict_of(night.observed, CONFIG.replace("severity=critical", "severity=critcal"))
    titles = [line for line in in_words(verdict) if line.endswith(":")]
    assert titles[1:3] == ["The cluster has paged, and amfast would page later or never:", "Different:"]
    assert titles[-1] == "This does not prove:"
    assert [news["withheldPage"] for news in as_json(verdict)["news"]] == [True, False]


def test_the_events_bring_the_run_back(night: Shadow) -> None:
    observed = Observed()
    for event in json.loads(json.dumps(night.events)):
        observed.take(event)
    assert as_json(verdict_of(observed)) == as_json(verdict_of(night.observed))


def test_an_alert_from_before_the_run_is_not_paged_again_and_is_resolved() -> None:
    with Nodes(CONFIG, 1, "page chat") as nodes:
        nodes.post(DISK)
        nodes.pass_s(100)
        shadow = Shadow(nodes)
        shadow.pass_s(300)
        nodes.post(DISK, ends_in_s=0, began_s=1)
        shadow.pass_s(750)
    verdict = verdict_of(shadow.observed)
    assert (verdict.same, verdict.findings, verdict.messages) == (1, [], 1)


def test_alerts_that_a_restarted_node_lacks_for_a_minute_do_not_end() -> None:
    with Nodes(CONFIG, 1, "page chat") as nodes:
        shadow = Shadow(nodes)
        nodes.post(DISK)
        shadow.pass_s(60)
        nodes.replace(0)
        shadow.pass_s(60)
        nodes.post(DISK, began_s=122)
        shadow.pass_s(420)
    assert [len(shadow.observed.firings), len(shadow.observed.firing_now)] == [1, 1]
    assert [what for _, what in shadow.observed.disturbances] == ["a restart of the node"]


def test_an_alert_that_ends_and_fires_again_between_two_polls_has_two_firings() -> None:
    with Nodes(CONFIG, 1, "page chat") as nodes:
        shadow = Shadow(nodes)
        nodes.post(DISK)
        shadow.pass_s(60)
        nodes.post(DISK, ends_in_s=0, began_s=60)
        nodes.pass_s(2)
        nodes.post(DISK)
        shadow.pass_s(30)
    first, second = shadow.observed.firings
    assert first.ended.until_ns < second.arrived.since_ns


def test_a_page_that_the_cluster_could_not_deliver_is_not_known() -> None:
    with Nodes(CONFIG, 1, "page chat") as nodes:
        shadow = Shadow(nodes)
        shadow.pass_s(15)
        nodes.receivers["chat"].mode = "hangs"
        nodes.post(DISK)
        shadow.metrics_text = 'alertmanager_notification_requests_failed_total{integration="webhook"} 7\n'
        shadow.pass_s(900)
    verdict = verdict_of(shadow.observed)
    assert reasons(verdict) == {("notKnown", "the cluster's delivery may have failed")}
    assert "  The node has counted 7 failed attempts of the kind webhook." in in_words(verdict)
    assert verdict.outcome == "unknown"


def test_without_the_gossip_port_messages_are_rendered_and_nothing_is_compared() -> None:
    with Nodes(CONFIG, 1, "page chat") as nodes:
        shadow = Shadow(nodes)
        shadow.has_gossip = False
        nodes.silence("alertname=Slow", for_s=3600)
        nodes.post(DISK, SLOW)
        shadow.pass_s(120)
    verdict = verdict_of(shadow.observed)
    assert (verdict.counts.total(), verdict.messages, verdict.outcome) == (0, 1, "unknown")
    assert "--gossip.address" in "".join(in_words(verdict))


def test_what_the_cluster_has_told_under_an_earlier_configuration_is_not_different() -> None:
    with Nodes(CONFIG.replace("severity=critical", "severity=page"), 1, "page chat") as nodes:
        shadow = Shadow(nodes)
        shadow.pass_s(15)
        nodes.post(OUTAGE)
        shadow.pass_s(600)
        nodes.config = CONFIG
        nodes.reload()
        shadow.pass_s(600)
    assert reasons(verdict_of(shadow.observed)) == {
        ("notKnown", "the cluster had another configuration then")
    }


def test_nothing_is_different_beside_nodes_with_the_same_configuration() -> None:
    draw = Random(0)
    alerts = [labels | {"host": str(host)} for labels in (SLOW, DISK) for host in range(8)] + [OUTAGE]
    began_s: dict[int, float] = {}
    with Nodes(CONFIG, 2, "page chat") as nodes:
        shadow = Shadow(nodes)
        for step in range(240):
            shadow.run.poll("http://am-0:9093")
            pause_s = draw.uniform(0, 15)
            nodes.pass_s(pause_s)
            if draw.random() < 0.35:
                number = draw.randrange(len(alerts))
                if number in began_s:
                    nodes.post(alerts[number], ends_in_s=0, began_s=nodes.now_s - began_s.pop(number))
                else:
                    began_s[number] = nodes.now_s
                    nodes.post(alerts[number])
            if draw.random() < 0.02:
                nodes.silence(f"host={draw.randrange(8)}", for_s=draw.uniform(30, 900))
            if step == 150:
                nodes.restart(1)
            nodes.pass_s(15 - pause_s)
    counts = verdict_of(shadow.observed).counts
    assert (counts["different"], counts["same"] > 30) == (0, True)


def test_a_slow_node_is_asked_less_often_but_not_after_one_slow_answer() -> None:
    with Nodes(CONFIG, 1, "page chat") as nodes:
        shadow = Shadow(nodes)
        shadow.pass_s(15)
        shadow.metrics = lambda: nodes.pass_s(2) or ""
        spacings_s = []
        for _ in range(3):
            shadow.pass_s(15)
            spacings_s.append(shadow.run.spacing_ns // NS)
    assert spacings_s == [15, 15, 40]


def test_a_run_with_a_gap_is_no_good_news() -> None:
    with Nodes(CONFIG, 1, "page chat") as nodes:
        shadow = Shadow(nodes)
        shadow.pass_s(15)
        nodes.post(DISK)
        shadow.pass_s(60)
        nodes.pass_s(600)
        shadow.pass_s(15)
    verdict = verdict_of(shadow.observed)
    assert (verdict.same, verdict.findings, verdict.outcome) == (1, [], "unknown")


def paged_once(config: str = CONFIG, then=bool, *, before_run: bool = False) -> Shadow:
    """``then`` gets the shadow ten minutes after the page."""
    with Nodes(config, 1, "page chat") as nodes:
        shadow = Shadow(nodes)
        shadow.metrics_text = "alertmanager_config_hash 1\n"
        if not before_run:
            shadow.pass_s(15)
        nodes.post(OUTAGE)
        nodes.pass_s(40 * before_run)
        shadow.pass_s(600)
        then(shadow)
        shadow.pass_s(600)
    return shadow


MISROUTED = CONFIG.replace("severity=critical", "severity=critcal")


def test_the_route_of_an_alert_that_fires_through_the_whole_run_is_compared() -> None:
    observed = paged_once(before_run=True).observed
    assert (verdict_of(observed).findings, verdict_of(observed).standing) == ([], 1)
    assert ("different", "amfast routes it to chat") in reasons(verdict_of(observed, MISROUTED))


@pytest.mark.parametrize(("config_hash", "disturbances"), [(1, []), (2, ["a reload"])])
def test_another_printed_text_hides_no_wrong_route_and_is_a_reload_only_with_another_hash(
    config_hash: int, disturbances: list[str]
) -> None:
    def print_otherwise(shadow: Shadow) -> None:
        shadow.nodes.config += "- name: unused"
        shadow.nodes.reload()
        shadow.metrics_text = f"alertmanager_config_hash {config_hash}\n"

    observed = paged_once(then=print_otherwise).observed
    assert [what for _, what in observed.disturbances] == disturbances
    assert ("different", "amfast routes it to chat") in reasons(verdict_of(observed, MISROUTED))


def test_a_slow_route_of_the_same_receiver_does_not_excuse_a_late_page() -> None:
    config = CONFIG.replace(
        "routes: [", "routes: [{matchers: [team=x], receiver: page, group_interval: 12h}, "
    )
    verdict = verdict_of(paged_once(config).observed, config.replace("group_wait: 30s", "group_wait: 10m"))
    assert verdict.outcome == "changes"


def test_a_min_age_on_a_receiver_that_alertmanager_pages_at_once_is_different() -> None:
    story = Story()
    story.fires(OUTAGE, 100)
    story.tells(OUTAGE, 130)
    verdict = story.verdict(extra="receivers: {page: {min_age: 30m}}")
    assert reasons(verdict) == {("different", "amfast waits for the min_age of the receiver")}


def test_a_run_whose_node_is_gone_until_the_end_says_for_how_long() -> None:
    shadow = paged_once()
    for hours in 1, 2:
        shadow.clock_ahead_ns = hours * 3600 * NS
        shadow.run.note_failed_poll()
    lines = list(in_words(verdict_of(shadow.observed)))
    assert "For 2h15s it could compare nothing." in lines
    assert lines[-1].startswith("Next: run the shadow for longer")


def test_an_integration_without_an_alert_is_named_as_not_proved() -> None:
    assert "  - the routes and templates of chat/webhook[0], as no alert went there" in in_words(
        verdict_of(paged_once().observed)
    )


def test_slow_polls_do_not_excuse_a_late_page_half_an_hour_later() -> None:
    story = Story()
    story.observed.take(["look", story.observed.begin_ns + NS, 20 * NS, 420 * NS, True])
    story.poll(500)
    story.fires(OUTAGE, 2400)
    story.tells(OUTAGE, 2430)
    assert story.verdict(CONFIG.replace("group_wait: 30s", "group_wait: 7m")).outcome == "changes"


@pytest.mark.parametrize(
    "changed", [MISROUTED, CONFIG.replace(', webhook_configs: [{url: "http://page/"}]', "")]
)
def test_a_standing_alert_that_the_cluster_itself_no_longer_sends_there_is_not_withheld(changed: str) -> None:
    def reload(shadow: Shadow) -> None:
        shadow.nodes.config, shadow.metrics_text = changed, ""
        shadow.nodes.reload()

    assert verdict_of(paged_once(then=reload, before_run=True).observed, changed).counts["different"] == 0


def test_an_acknowledgement_whose_alert_has_ended_since_has_stopped_its_escalation() -> None:
    config = CONFIG.replace("receiver: page}", "receiver: page, continue: true}, {receiver: chat}")
    extra = "receivers: {chat: {min_age: 15m}}"
    with Nodes(config, 1, "page chat", extra) as nodes:
        shadow = Shadow(nodes)
        nodes.post(OUTAGE, OUTAGE | {"site": "b"})
        shadow.pass_s(300)
        nodes.request("POST", "/acknowledgements?filter=alertname%3DOutage", {"createdBy": "ada"})
        shadow.pass_s(1200)
        nodes.post(OUTAGE, ends_in_s=0, began_s=1)
        shadow.pass_s(900)
    verdict = verdict_of(shadow.observed, config, extra)
    assert (verdict.escalations, verdict.findings) == ([], [])

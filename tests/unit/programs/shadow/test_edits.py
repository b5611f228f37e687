"""Alertmanager knows integrations by their position, so its log looks after an edit as if nothing had happened."""

import pytest

from amfast._ext.alerts.fingerprint import alert_hash
from amfast.config.load import loads
from amfast.model.timestamp import NS
from amfast.programs.shadow.node_facts import config_in
from amfast.programs.shadow.report import in_words
from amfast.programs.shadow.verdict import ShadowVerdict
from amfast.programs.virtual.loop import START_NS
from tests.unit.programs.shadow.watching import DISK, SLOW, Story, assert_is_on_purpose

CHAT = "{url: 'http://chat/'}"
PAGER = "{url: 'http://pager/', send_resolved: false}"
LIKE_CHAT = "{url: 'http://pager/'}"


def file_with(*hooks: str, name: str = "chat", group_by: str = "alertname") -> str:
    return (
        f"route: {{receiver: {name}, group_by: [{group_by}]}}\n"
        f"receivers: [{{name: {name}, webhook_configs: [{', '.join(hooks)}]}}]"
    )


def logs(story: Story, whom: str, at_s: int, what: str = "firing", labels: dict[str, str] = SLOW) -> None:
    story.observed.take(["told", whom, what, START_NS + at_s * NS, [alert_hash(labels)]])


def edited(before: str, after: str, fired_s: int = 100, version: str = "0.33.1") -> Story:
    """An alert fires and is notified, and the node loads another file after 1000 s."""
    story = Story(before)
    story.fires(SLOW, fired_s)
    for whom in story.observed.configs["digest"].receivers["chat"]:
        logs(story, whom, fired_s + 30)
    story.poll(1000)
    printed = loads(after, "").original
    digest = "digest" if printed == loads(before, "").original else "edited"
    story.observed.take(["config", digest, *config_in(printed)])
    story.observed.take(["printed", digest, printed])
    story.observed.take(["node", START_NS + 1015 * NS, version, 0, ["am-0"], 1, digest, 1])
    return story


def lines(verdict: ShadowVerdict) -> set[tuple[str, str, str]]:
    return {(each.whom, each.what, each.judgement.outcome) for each in verdict.findings}


@pytest.mark.parametrize("fired_s", [100, -100])
def test_a_pager_that_the_cluster_skips_and_a_channel_that_it_tells_again_are_on_purpose(
    fired_s: int,
) -> None:
    after = file_with(PAGER, CHAT)
    story = edited(file_with(CHAT), after, fired_s)
    logs(story, "chat/webhook[1]", 1005)
    verdict = story.verdict(after)
    assert_is_on_purpose(verdict, 2)
    report = "\n".join(in_words(verdict))
    assert "chat/webhook[0]: 1 firing, notified only by amfast. Why: an edit has put" in report
    assert "chat/webhook[1]: 1 firing, notified only by the cluster. Why: an edit has moved" in report
    assert (verdict.same, any(each.is_withheld_page for each in verdict.findings)) == (0, False)


def test_a_renamed_receiver_that_is_told_again_is_on_purpose() -> None:
    after = file_with(CHAT, name="room")
    story = edited(file_with(CHAT), after)
    logs(story, "room/webhook[0]", 1005)
    assert ("room/webhook[0]", "firing", "onPurpose") in lines(story.verdict(after))


@pytest.mark.parametrize("hooks", [(LIKE_CHAT, CHAT), (LIKE_CHAT,)])
def test_destinations_that_only_a_secret_tells_apart_are_not_known(hooks: tuple[str, ...]) -> None:
    story = edited(file_with(CHAT), file_with(*hooks))
    if hooks[1:]:
        logs(story, "chat/webhook[1]", 1005)
    verdict = story.verdict(file_with(*hooks))
    assert (verdict.same, verdict.outcome) == (0, "unknown")
    assert lines(verdict) == {(f"chat/webhook[{index}]", "firing", "notKnown") for index in range(len(hooks))}


def test_destinations_that_the_node_shows_are_the_same_after_a_swap() -> None:
    hooks = "{url_file: a}", "{url_file: b}"
    after = file_with(*reversed(hooks))
    verdict = edited(file_with(*hooks), after).verdict(after)
    assert (verdict.same, verdict.findings) == (2, [])


def test_a_replaced_destination_that_the_node_shows_is_on_purpose() -> None:
    after = file_with("{url_file: b}")
    assert_is_on_purpose(edited(file_with("{url_file: a}"), after).verdict(after))


def test_a_skipped_page_of_an_alert_that_ends_before_the_next_flush_is_not_known() -> None:
    after = file_with("{url_file: b}")
    story = edited(file_with("{url_file: a}"), after)
    story.ends(SLOW, 1060)
    assert ("chat/webhook[0]", "firing", "notKnown") in lines(story.verdict(after))


def test_an_alert_that_begins_after_the_edit_is_the_same() -> None:
    after = file_with(LIKE_CHAT)
    story = edited(file_with(CHAT), after)
    story.fires(DISK, 2000)
    logs(story, "chat/webhook[0]", 2030, labels=DISK)
    assert story.verdict(after).same == 1


@pytest.mark.parametrize("has_ended", [False, True])
def test_the_resolution_of_the_group_that_an_edit_leaves_behind_is_on_purpose(has_ended: bool) -> None:
    after = file_with(CHAT, group_by="job")
    story = edited(file_with(CHAT), after)
    if has_ended:
        story.ends(SLOW, 2000)
        logs(story, "chat/webhook[0]", 2220, "resolved")
    assert (("chat/webhook[0]", "resolved", "onPurpose") in lines(story.verdict(after))) == has_ended


def test_a_watched_amfast_is_not_said_to_skip_a_page() -> None:
    after = file_with(PAGER, CHAT)
    story = edited(file_with(CHAT), after, version="0.34.0+amfast")
    assert "onPurpose" not in {outcome for *_, outcome in lines(story.verdict(after))}


def test_a_new_destination_in_a_route_label_is_on_purpose() -> None:
    def labelled(channel: str) -> str:
        return (
            f"route: {{receiver: chat, group_by: [alertname], labels: {{to: {channel}}}}}\n"
            "receivers: [{name: chat, slack_configs: [{api_url_file: a, channel: '{{ routeLabels \"to\" }}'}]}]"
        )

    assert_is_on_purpose(edited(labelled("day"), labelled("night")).verdict(labelled("night")))


def test_both_sides_notify_another_receiver_with_the_same_destination() -> None:
    def routed_to(name: str) -> str:
        receivers = [f"{{name: {each}, slack_configs: [{{api_url_file: a}}]}}" for each in ("chat", "loud")]
        return f"route: {{receiver: {name}, group_by: [alertname]}}\nreceivers: [{', '.join(receivers)}]"

    story = edited(routed_to("chat"), routed_to("loud"))
    logs(story, "loud/slack[0]", 1005)
    assert ("loud/slack[0]", "firing", "onPurpose") not in lines(story.verdict(routed_to("loud")))

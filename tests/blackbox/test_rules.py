"""Each rule accepts a record that is right, and notices when it is doctored."""

import ast
from copy import replace
from pathlib import Path

import pytest

from tests.blackbox.draws import PAGER, SPARE
from tests.blackbox.plan import Detail, Downtime, Receiver, Silence
from tests.blackbox.record import Outcome, Post, Request
from tests.blackbox.report import report
from tests.blackbox.rules import violations
from tests.blackbox.spans import Span
from tests.blackbox.story import FLUSH_S, Story


@pytest.mark.parametrize(("late_s", "rules"), [(0.9, set()), (1.1, {"prompt"}), (6, {"prompt", "flows"})])
def test_a_first_notification_may_be_a_second_late(late_s: float, rules: set[str]) -> None:
    story = Story()
    story.gets(FLUSH_S + late_s, story.fires())
    assert story.broken() == rules


@pytest.mark.parametrize(("at_s", "rules"), [(230, set()), (232, {"prompt"})])
def test_an_alert_that_joins_a_group_is_due_at_its_next_flush(at_s: float, rules: set[str]) -> None:
    story = Story()
    first = story.fires()
    story.gets(FLUSH_S, first)
    story.gets(at_s, story.fires(begin_s=200, group=first.group))
    assert story.broken() == rules


def test_a_lost_resolution_and_a_lost_repeat_are_noticed() -> None:
    story = Story()
    alert = story.fires(end_s=500)
    story.gets(FLUSH_S, alert)
    assert story.broken() == {"flows"}
    story.gets(530, alert, "resolved")
    assert story.broken() == set()
    story.record.setup = replace(story.record.setup, repeat_interval_s=200)
    assert story.broken() == {"flows"}


@pytest.mark.parametrize(("status", "at_s"), [("firing", 202), ("resolved", 170)])
def test_a_message_that_is_not_true_is_noticed(status: str, at_s: float) -> None:
    story = Story()
    alert = story.fires(end_s=200)
    story.gets(FLUSH_S, alert)
    story.gets(at_s, alert, status)
    story.gets(230, alert, "resolved")
    assert story.broken() == {"true"}


def test_a_silence_holds_back_an_alert_until_it_ends() -> None:
    story = Story()
    alert = story.fires()
    story.record.silences.append(Silence("instance", alert.name, Span(105, 300)))
    assert story.broken() == {"prompt", "flows"}
    story.gets(350, alert)
    assert story.broken() == set()
    story.gets(FLUSH_S, alert)
    assert "true" in story.broken()


@pytest.mark.parametrize(("others", "rules"), [("warning", {"urgent"}), ("critical", set())])
def test_only_other_critical_alerts_may_keep_a_critical_one_from_its_room(
    others: str, rules: set[str]
) -> None:
    story = Story("msteamsv2")
    story.fill(105, 25, others)
    story.gets(406, story.fires("critical"))
    assert story.broken() == rules


@pytest.mark.parametrize(("taken", "rules"), [(20, set()), (19, {"prompt", "flows"})])
def test_a_warning_waits_only_for_a_period_that_is_full(taken: int, rules: set[str]) -> None:
    story = Story("msteamsv2")
    story.fill(105, taken)
    story.gets(406, story.fires())
    assert story.broken() == rules


@pytest.mark.parametrize(
    ("first", "second", "rules"),
    [("error", "warning", set()), ("warning", "error", {"order"}), ("info", "unheard", {"order"})],
)
def test_what_waits_goes_by_severity(first: str, second: str, rules: set[str]) -> None:
    story = Story("discord")
    story.fill(70, 24)
    story.gets(131, story.fires(first))
    story.gets(134, story.fires(second))
    assert story.broken() == rules


@pytest.mark.parametrize(("info_since_s", "rules"), [(380, set()), (110, {"order"})])
def test_long_waiting_raises_the_rank(info_since_s: float, rules: set[str]) -> None:
    story = Story("msteamsv2")
    story.fill(105, 20)
    story.gets(406, story.fires("warning", 390))
    story.gets(409, story.fires("info", info_since_s))
    assert story.broken() == rules


@pytest.mark.parametrize(("fires_s", "rules"), [(100, set()), (320, {"order"})])
def test_the_resolution_after_a_late_page_waits_from_that_page(fires_s: float, rules: set[str]) -> None:
    story = Story("msteamsv2")
    story.fill(105, 18)
    first, second = story.fires(begin_s=fires_s, end_s=fires_s + 15), story.fires(end_s=115)
    story.gets(fires_s + 20, first)
    story.gets(120, second)
    story.gets(406, first, "resolved")
    story.gets(409, second, "resolved")
    assert story.broken() & {"order"} == rules


@pytest.mark.parametrize("send_resolved", [False, True])
def test_what_has_ended_while_it_waited_must_arrive_as_firing_once(send_resolved: bool) -> None:
    story = Story("msteamsv2", send_resolved=send_resolved)
    story.fill(105, 20)
    alert = story.fires(end_s=200)
    assert story.broken() == {"flows"}
    story.gets(406, alert)
    if send_resolved:
        assert story.broken() == {"flows"}
        story.gets(407, alert, "resolved")
    assert story.broken() == set()
    story.gets(420, alert)
    assert "true" in story.broken()


@pytest.mark.parametrize(("send_resolved", "rules"), [(True, set()), (False, {"true"})])
def test_a_resolution_does_not_stand_in_for_the_page(send_resolved: bool, rules: set[str]) -> None:
    story = Story("msteamsv2", send_resolved=send_resolved)
    story.fill(105, 20)
    story.gets(406, story.fires(end_s=200), "resolved")
    assert story.broken() == {"flows", "bygone"} | rules


@pytest.mark.parametrize(("at_s", "rules"), [(406, {"order"}), (410, set())])
def test_what_has_ended_goes_behind_what_still_fires(at_s: float, rules: set[str]) -> None:
    story = Story("msteamsv2", send_resolved=False)
    story.fill(105, 20)
    story.gets(at_s, story.fires("error", end_s=200))
    story.gets(408, story.fires("info", 300))
    assert story.broken() == rules


def test_what_was_over_within_a_short_outage_is_owed_afterwards() -> None:
    story = Story(send_resolved=False)
    story.is_down(108, 116)
    alert = story.fires(end_s=112)
    assert story.broken() == {"flows"}
    story.gets(118, alert)
    assert story.broken() == set()


def test_what_was_silenced_until_its_end_is_not_announced_afterwards() -> None:
    story = Story(send_resolved=False)
    alert = story.fires(end_s=200)
    story.record.silences.append(Silence("instance", alert.name, Span(90, 210)))
    story.gets(230, alert)
    assert story.broken() == {"true"}


def test_one_message_too_many_is_noticed_at_a_service_and_under_a_pace() -> None:
    robot, webhook = Story("dingtalk"), Story(pace=(20, 60))
    for story, outcome in ((robot, "too often"), (webhook, "accepted")):
        story.fill(FLUSH_S, 20)
        assert story.broken() == set()
        story.gets(150, story.fires(begin_s=140), outcome=outcome)
        assert "rate" in story.broken()


def test_what_was_over_within_a_long_outage_goes_to_the_fallback_and_not_to_the_service() -> None:
    story = Story(fallback=SPARE)
    story.is_down(90, 300)
    alert = story.fires(end_s=130)
    assert story.broken() == {"fallback"}
    story.gets(170, alert, spare=True)
    story.gets(171, alert, "resolved", spare=True)
    assert story.broken() == set()
    story.gets(310, alert, "resolved")
    assert story.broken() == {"bygone"}
    story.gets(FLUSH_S, alert, outcome="unanswered")
    assert story.broken() == set(), "the service may have taken that request"


@pytest.mark.parametrize("outcome", ["down", "unanswered"])
@pytest.mark.parametrize(("failed_s", "rules"), [(189, set()), (192, {"bygone"})])
def test_a_page_is_given_up_if_it_fails_a_group_interval_after_its_end(outcome, failed_s, rules) -> None:
    story = Story(send_resolved=False)
    story.is_down(90, 200)
    alert = story.fires(end_s=130)
    story.gets(failed_s, alert, outcome=outcome)
    story.gets(210, alert)
    assert story.broken() == rules


@pytest.mark.parametrize(("at_s", "rules"), [(150, {"spared"}), (170, set()), (180, {"fallback"})])
def test_the_fallback_is_told_of_what_waits_for_its_turn(at_s: float, rules: set[str]) -> None:
    story = Story("msteamsv2", fallback=SPARE)
    story.fill(105, 20)
    alert = story.fires()
    story.gets(at_s, alert, spare=True)
    story.gets(406, alert)
    assert story.broken() == rules


@pytest.mark.parametrize(("outcome", "is_spared"), [("down", False), ("accepted", True)])
def test_the_time_of_the_fallback_counts_across_groups_until_a_success(
    outcome: Outcome, is_spared: bool
) -> None:
    story = Story(fallback=SPARE)
    earlier, later = story.fires(), story.fires(begin_s=300)
    story.gets(FLUSH_S, earlier, outcome="down")
    story.gets(200, earlier, outcome=outcome)
    story.gets(310, later, outcome="down")
    story.gets(311, later, spare=True)
    assert ("spared" in story.broken()) == is_spared


def test_the_fallback_is_not_told_of_what_has_arrived() -> None:
    story = Story(fallback=SPARE)
    alert = story.fires()
    story.gets(FLUSH_S, alert)
    story.gets(170, alert, spare=True)
    assert story.broken() == {"spared"}


def test_the_time_that_a_maintenance_page_names_excuses_no_wait() -> None:
    story = Story()
    story.is_down(105, 115, retry_after_s=3600)
    story.gets(FLUSH_S + 60, story.fires())
    assert story.broken() == {"flows"}


def test_a_copy_is_noticed_unless_a_node_has_ended() -> None:
    story = Story()
    alert = story.fires()
    story.gets(FLUSH_S, alert)
    story.gets(FLUSH_S + 15, alert)
    assert story.broken() == {"needless"}
    story.record.downtimes.append(Downtime(0, Span(FLUSH_S + 0.01, FLUSH_S + 5), is_killed=True))
    assert story.broken() == set()


@pytest.mark.parametrize(
    ("ended_s", "is_killed", "rules"), [(150, True, set()), (150, False, {"flows"}), (170, True, {"flows"})]
)
def test_only_a_kill_within_a_minute_may_lose_what_was_posted_once(
    ended_s: float, is_killed: bool, rules: set[str]
) -> None:
    story = Story()
    story.record.silences.append(Silence("instance", story.fires().name, Span(90, 300)))
    story.record.downtimes.append(Downtime(0, Span(ended_s, ended_s + 5), is_killed))
    assert story.broken() == rules


@pytest.mark.parametrize(
    ("is_of_script", "if_quiet", "if_resolved"), [(False, set(), {"true"}), (True, {"flows"}, set())]
)
def test_a_saved_alert_that_runs_out_is_resolved_only_if_it_was_posted_once(
    is_of_script: bool, if_quiet: set[str], if_resolved: set[str]
) -> None:
    story = Story()
    alert = story.fires()
    story.record.posts[:] = [Post(100, alert, 100, 340, (0,), is_of_script)]
    story.record.downtimes.append(Downtime(0, Span(150, 180)))
    story.gets(FLUSH_S, alert)
    assert story.broken() == if_quiet
    story.gets(410, alert, "resolved")
    assert story.broken() == if_resolved


def test_a_group_over_the_limit_must_be_notified() -> None:
    story = Story()
    story.record.setup = replace(story.record.setup, alerts_of_a_name_max=1)
    first = story.fires()
    story.fires(group=first.group)
    assert story.broken() == {"limited"}
    story.gets(FLUSH_S, first)
    assert story.broken() == set()


def test_a_report_has_the_command_and_the_time_line() -> None:
    story = Story()
    story.gets(FLUSH_S + 2, story.fires())
    text = report("calm", 7, story.record, violations(story.record))
    assert text.startswith("python -m tests.blackbox calm --first 7 --seeds 1\n")
    assert "100.00  g0n0 is posted as firing" in text
    assert "112.00  node 0 sends +g0n0 to chat (webhook): accepted" in text


def test_the_checker_imports_nothing_of_the_node() -> None:
    modules, waiting = set(), ["tests.blackbox.rules"]
    while waiting:
        modules.add(module := waiting.pop())
        if module.startswith("tests."):
            tree = ast.parse(
                Path(__file__).parents[2].joinpath(*module.split(".")).with_suffix(".py").read_text()
            )
            waiting += [node.module for node in ast.walk(tree) if isinstance(node, ast.ImportFrom)]
            waiting += [
                alias.name for node in ast.walk(tree) if isinstance(node, ast.Import) for alias in node.names
            ]
    assert [module for module in modules if module.startswith("amfast")] == []


@pytest.mark.parametrize(("noticed_s", "is_named"), [(111, True), (410, True), (420, False)])
def test_a_long_queue_has_to_be_named_within_a_period(noticed_s: float, is_named: bool) -> None:
    story = Story("msteamsv2")
    story.reads(noticed_s, f"warning: {', '.join(story.fires().group for _ in range(26))} 1 firing each")
    assert ("named" not in story.broken()) == is_named


@pytest.mark.parametrize(("withheld", "is_broken"), [((), True), (("name",), False)])
def test_a_channel_that_sees_no_names_needs_no_notice(withheld: tuple[Detail, ...], is_broken: bool) -> None:
    story = Story("msteamsv2", withheld=withheld)
    for _ in range(26):
        story.fires()
    assert ("named" in story.broken()) == is_broken


@pytest.mark.parametrize(
    ("kind", "second_s", "is_right"),
    [("msteamsv2", 411, True), ("msteamsv2", 400, False), ("webhook", 411, False)],
)
def test_only_a_chat_gets_notices_and_one_in_a_period(kind: str, second_s: float, is_right: bool) -> None:
    story = Story(kind)
    story.fires(rule="Down")
    for at_s in (111, second_s):
        story.reads(at_s, "warning: Down 1 firing")
    assert ("noticed" not in story.broken()) == is_right


@pytest.mark.parametrize(
    ("lines", "is_true"),
    [
        (
            ["critical: DatabaseDown 2 firing, 1 resolved", "warning: DatabaseDown, DiskFull 1 firing each"],
            True,
        ),
        (["critical: DatabaseDown 2 firing, 1 resolved", "and 1 more line"], True),
        (["critical: DatabaseDown 2 firing, 1 resolved"], False),
        (["critical: DatabaseDown 1 resolved", "and 1 more line"], False),
        (["critical: DatabaseDown 1 firing, 1 resolved", "and 1 more line"], False),
        (["critical: DatabaseDown 3 firing, 1 resolved", "and 1 more line"], False),
        (["critical: DatabaseDown 2 firing", "and 1 more line"], False),
        (["critical: DatabaseDown 2 firing, 2 resolved", "and 1 more line"], False),
        (["critical: ReplicaLag 1 firing", "and 1 more line"], False),
        (["info: InGroupWait 1 firing", "and 1 more line"], False),
        (["DatabaseDown 3 firing, 1 resolved; DiskFull 1 firing"], False),
    ],
)
def test_a_notice_counts_all_alerts_of_its_channel_and_no_others(lines: list[str], is_true: bool) -> None:
    story = Story("msteamsv2")
    heard, recovered, closed = (
        story.fires("critical", end_s=end_s, rule="DatabaseDown") for end_s in (9000, 200, 150)
    )
    story.fires("critical", begin_s=295, rule="DatabaseDown")
    for alert in (heard, recovered, closed):
        story.gets(FLUSH_S, alert)
    story.gets(170, closed, "resolved")
    for rule in ("DatabaseDown", "DiskFull"):
        story.fires("warning", rule=rule)
    for rule in ("DatabaseDown", "ReplicaLag"):
        story.fires("critical", rule=rule, team="db")
    story.fires("info", 295, rule="InGroupWait")
    story.reads(300, *lines)
    assert ("counted" not in story.broken()) == is_true


@pytest.mark.parametrize(("send_resolved", "counts"), [(True, "2 resolved"), (False, "1 resolved")])
def test_without_send_resolved_only_an_unannounced_alert_counts_as_resolved(
    send_resolved: bool, counts: str
) -> None:
    for said in ("1 resolved", "2 resolved"):
        story = Story("msteamsv2", send_resolved=send_resolved)
        story.gets(FLUSH_S, story.fires(end_s=200, rule="Down"))
        story.fires(end_s=200, rule="Down")
        story.reads(210, f"warning: Down {said}")
        assert ("counted" not in story.broken()) == (said == counts)


@pytest.mark.parametrize(
    ("line", "is_true"),
    [
        ("Down 2 firing", True),
        ("Down 1 firing", False),
        ("Down 3 firing", False),
        ("Down 2 firing; Quiet 1 firing", False),
    ],
)
def test_a_muted_alert_counts_only_if_the_channel_has_got_it_and_lists_no_name(
    line: str, is_true: bool
) -> None:
    story = Story("msteamsv2")
    story.fires(rule="Down")
    for rule in ("Down", "Quiet"):
        story.gets(FLUSH_S, story.fires(rule=rule, disk="0"))
        story.fires(rule=rule, disk="0")
    story.record.silences.append(Silence("disk", "0", Span(150, 900)))
    story.reads(300, f"warning: {line}")
    assert ("counted" not in story.broken()) == is_true


def storm_that_is_over(over: int, replaced: int, sent: int, noticed_s: float = 406) -> Story:
    """So many alerts end at 200 s while they wait. A notice replaces some, and the channel then gets some."""
    story = Story("msteamsv2", send_resolved=False)
    alerts = [story.fires(end_s=200, rule="Down") for _ in range(over)]
    last_line = f"{replaced} of the resolved alerts get no messages of their own."
    story.reads(noticed_s, f"warning: Down {over} resolved", last_line)
    for alert in alerts[:sent]:
        story.gets(noticed_s + 0.1, alert)
    return story


@pytest.mark.parametrize(
    ("sent", "noticed_s", "is_kept"),
    [(25, 406, True), (26, 406, False), (24, 406, False), (25, 265, True), (25, 255, False)],
)
def test_as_many_long_ended_alerts_go_without_messages_as_a_notice_says(
    sent: int, noticed_s: float, is_kept: bool
) -> None:
    assert ("promised" not in storm_that_is_over(30, 5, sent, noticed_s).broken()) == is_kept


@pytest.mark.parametrize(
    ("over", "replaced", "is_needed"), [(26, 2, True), (25, 1, False), (40, 16, True), (40, 17, False)]
)
def test_a_notice_replaces_only_what_would_not_fit_into_a_period(
    over: int, replaced: int, is_needed: bool
) -> None:
    assert ("replaced" not in storm_that_is_over(over, replaced, over - replaced).broken()) == is_needed


@pytest.mark.parametrize(("over", "is_needed"), [(26, True), (25, False)])
def test_a_notice_that_is_cut_is_judged_by_the_messages_that_never_come(over: int, is_needed: bool) -> None:
    story = storm_that_is_over(over, replaced=0, sent=24)
    story.record.notices[0].is_cut = True
    assert ("replaced" not in story.broken()) == is_needed


@pytest.mark.parametrize(("replaced_since_s", "is_right"), [(130, True), (90, False)])
def test_a_notice_leaves_the_oldest_messages(replaced_since_s: float, is_right: bool) -> None:
    story = Story("msteamsv2", send_resolved=False)
    for _ in range(25):
        story.gets(420, story.fires(end_s=200, rule="Down"))
    story.fires(begin_s=replaced_since_s, end_s=200, rule="Down")
    story.reads(406, "warning: Down 26 resolved", "1 of the resolved alerts gets no message of its own.")
    assert ("replaced" not in story.broken()) == is_right


@pytest.mark.parametrize(("role", "is_counted"), [("chat", True), ("lead", False), ("fallback", False)])
def test_an_escalation_receiver_and_a_fallback_count_only_what_they_have_got_or_wait_for(
    role: str, is_counted: bool
) -> None:
    for said in (1, 2):
        story = Story("msteamsv2", min_age_s=120 if role == "lead" else 0)
        story.gets(230, story.fires(rule="Down"))
        young = story.fires(begin_s=280, rule="Down")
        if role == "fallback":
            pager = Receiver("ops", "ops", (PAGER,), fallback=Receiver("spare", "", (story.outlet,)))
            story.record.setup = replace(story.record.setup, routed=(pager,))
            story.record.requests.append(Request(290, 0, PAGER, (young,), (), "accepted", 290.05))
        story.reads(300, f"warning: Down {said} firing")
        assert ("counted" not in story.broken()) == (said == 1 + is_counted)


@pytest.mark.parametrize(
    ("withheld", "lines", "is_discreet"),
    [
        ((), ["warning: Down 1 firing", "http://node0/#/alerts?receiver=ops"], True),
        (("severity", "address", "receiver"), ["Down 1 firing"], True),
        (("receiver",), ["warning: Down 1 firing", "http://node0/#/alerts"], True),
        (("name",), ["warning: Down 1 firing"], False),
        (("name",), [], False),
        (("severity",), ["warning: Down 1 firing"], False),
        (("address",), ["warning: Down 1 firing", "http://node0/#/alerts"], False),
        (("receiver",), ["warning: Down 1 firing", "http://node0/#/alerts?receiver=ops"], False),
    ],
)
def test_a_notice_shows_nothing_that_the_templates_withhold(
    withheld: tuple[Detail, ...], lines: list[str], is_discreet: bool
) -> None:
    story = Story("telegram", withheld=withheld)
    story.fires(rule="Down")
    story.reads(120, *lines)
    assert ("discreet" not in story.broken()) == is_discreet

"""Each rule for people on call accepts a record that is right, and notices when it is doctored."""

from copy import replace

import pytest

from tests.blackbox.draws import SPARE
from tests.blackbox.plan import Acknowledgement, Alert, Downtime, Silence, Undo
from tests.blackbox.spans import Span
from tests.blackbox.story import FLUSH_S, Story

UNHEARD = {"heard", "flows"}


def paged_and_acknowledged(end_s: float = 9000, at_most_s: int = 14_400) -> tuple[Story, Alert]:
    story = Story(is_strict=False)
    alert = story.fires(end_s=end_s)
    story.gets(FLUSH_S, alert)
    story.record.answers.append(Acknowledgement("group", alert.group, 120, at_most_s))
    return story, alert


def test_an_acknowledgement_covers_no_alert_that_fires_later() -> None:
    story, first = paged_and_acknowledged()
    later = story.fires(begin_s=200, group=first.group)
    assert story.broken() >= UNHEARD
    story.gets(230, later)
    assert story.broken() == set()


@pytest.mark.parametrize(("team", "is_muted"), [("ops", True), ("db", False)])
def test_an_acknowledgement_covers_only_the_alerts_of_its_receiver(team: str, is_muted: bool) -> None:
    story = Story(is_strict=False)
    story.record.answers.append(Acknowledgement("group", story.fires().group, 105, team=team))
    assert ("heard" not in story.broken()) == is_muted


def test_an_acknowledgement_covers_no_alert_that_is_silenced() -> None:
    story = Story(is_strict=False)
    alert = story.fires()
    story.record.silences.append(Silence("group", alert.group, Span(90, 300)))
    story.record.answers.append(Acknowledgement("group", alert.group, 120))
    assert story.broken() >= UNHEARD


def test_a_receiver_that_was_sent_resolved_hears_that_an_acknowledged_alert_fires_again() -> None:
    story, alert = paged_and_acknowledged(end_s=200)
    story.gets(230, alert, "resolved")
    story.fires_again(alert, 300)
    assert story.broken() == UNHEARD
    story.gets(310, alert)
    assert story.broken() == set()


def test_an_acknowledged_alert_is_not_repeated() -> None:
    story, alert = paged_and_acknowledged()
    story.record.setup = replace(story.record.setup, repeat_interval_s=200)
    assert story.broken() == set()
    story.gets(350, alert)
    assert story.broken() == {"acknowledged"}


def test_a_later_acknowledgement_moves_the_deadline_at_which_the_alert_pages_again() -> None:
    story, alert = paged_and_acknowledged()
    story.record.answers.append(Acknowledgement("group", alert.group, 200, 100))
    assert "flows" in story.broken()
    story.gets(350, alert)
    assert story.broken() == set()


@pytest.mark.parametrize(
    ("undone_s", "if_quiet", "if_paged"), [(145, set(), {"needless"}), (160, {"prompt", "flows"}, set())]
)
def test_only_an_undo_after_30_s_pages_again(undone_s: float, if_quiet: set[str], if_paged: set[str]) -> None:
    story, alert = paged_and_acknowledged()
    story.record.answers.append(Undo("group", alert.group, undone_s))
    assert story.broken() == if_quiet
    story.gets(170, alert)
    assert story.broken() == if_paged


@pytest.mark.parametrize(("at_s", "rules"), [(390, {"early"}), (400, set()), (410, set()), (420, {"flows"})])
def test_an_escalation_receiver_is_told_at_min_age_and_a_short_gap_does_not_set_that_back(
    at_s: float, rules: set[str]
) -> None:
    story = Story(min_age_s=300)
    alert = story.fires(end_s=200)
    story.fires_again(alert, 260)
    story.gets(at_s, alert)
    assert story.broken() == rules


@pytest.mark.parametrize(
    ("again_s", "if_quiet", "if_told"),
    [(490, {"flows"}, set()), (510, set(), set()), (520, set(), {"early"})],
)
def test_an_episode_ends_between_300_and_315_s_after_its_alert(
    again_s: float, if_quiet: set[str], if_told: set[str]
) -> None:
    story = Story(min_age_s=600)
    alert = story.fires(end_s=200)
    story.fires_again(alert, again_s)
    assert story.broken() == if_quiet
    story.gets(700, alert)
    assert story.broken() == if_told


@pytest.mark.parametrize(("at_s", "rules"), [(530, {"early"}), (600, set()), (670, set()), (680, {"flows"})])
def test_muted_time_counts_towards_no_age(at_s: float, rules: set[str]) -> None:
    story = Story(min_age_s=300)
    alert = story.fires()
    story.record.silences.append(Silence("group", alert.group, Span(150, 350)))
    story.gets(at_s, alert)
    assert story.broken() == rules


@pytest.mark.parametrize(("stopped_s", "rules"), [(200, {"flows"}), (400, set())])
def test_only_a_long_stop_may_count_towards_no_age(stopped_s: float, rules: set[str]) -> None:
    story = Story(min_age_s=450)
    story.record.downtimes.append(Downtime(0, Span(120, 120 + stopped_s)))
    story.gets(950, story.fires())
    assert story.broken() == rules


def test_an_escalation_receiver_gets_no_resolution_of_what_was_never_escalated() -> None:
    story = Story(min_age_s=300)
    story.gets(230, story.fires(end_s=200), "resolved")
    assert story.broken() == {"early", "bygone"}


def test_an_acknowledged_alert_is_not_escalated() -> None:
    story = Story(min_age_s=300)
    alert = story.fires()
    story.record.answers.append(Acknowledgement("group", alert.group, 390))
    assert story.broken() == set()
    story.gets(400, alert)
    assert story.broken() == {"acknowledged"}


@pytest.mark.parametrize(
    ("begin_s", "at_s", "rules"),
    [(140, 440, set()), (140, 460, set()), (200, 500, set()), (200, 540, {"flows"})],
)
def test_a_further_escalation_waits_only_for_the_gap_after_the_last(
    begin_s: float, at_s: float, rules: set[str]
) -> None:
    story = Story(min_age_s=300)
    first = story.fires()
    story.gets(400, first)
    story.gets(at_s, story.fires(begin_s=begin_s, group=first.group))
    assert story.broken() == rules


@pytest.mark.parametrize(("at_s", "rules"), [(450, {"spaced"}), (480, set())])
def test_only_a_regular_flush_calls_the_escalation_receiver_within_the_gap(
    at_s: float, rules: set[str]
) -> None:
    story = Story(min_age_s=300)
    first = story.fires()
    story.gets(400, first)
    story.gets(420, story.fires(begin_s=120, group=first.group))
    story.gets(at_s, story.fires(begin_s=140, group=first.group))
    assert story.broken() == rules


@pytest.mark.parametrize(("min_age_s", "at_s"), [(0, FLUSH_S), (300, 400)])
@pytest.mark.parametrize("is_escalation", [False, True])
def test_only_a_message_to_an_escalation_receiver_is_marked(
    min_age_s: int, at_s: float, is_escalation: bool
) -> None:
    story = Story(min_age_s=min_age_s)
    story.gets(at_s, story.fires())
    story.record.requests[0].is_escalation = is_escalation
    assert story.broken() == (set() if is_escalation == bool(min_age_s) else {"marked"})


def test_an_alert_that_flaps_at_a_dead_pager_has_to_reach_the_fallback() -> None:
    story = Story(fallback=SPARE, fallback_after_s=120)
    story.is_down(90, 1000)
    alert = story.fires(end_s=200)
    story.gets(FLUSH_S, alert, outcome="down")
    assert "handed" in story.broken()
    story.gets(231, alert, "resolved", spare=True)
    assert "handed" in story.broken(), "a resolution alone pages nobody"
    story.gets(230, alert, spare=True)
    assert story.broken() == set()
    story.fires_again(alert, 300, 400)
    story.gets(310, alert, outcome="down")
    assert story.broken() == {"handed"}
    story.gets(311, alert, spare=True)
    story.gets(430, alert, "resolved", spare=True)
    assert story.broken() == set()


@pytest.mark.parametrize(
    ("outcome", "if_quiet", "if_paged"), [("unanswered", UNHEARD, set()), ("down", set(), {"acknowledged"})]
)
def test_a_relapse_is_owed_after_a_resolution_that_may_have_arrived(outcome, if_quiet, if_paged) -> None:
    story, alert = paged_and_acknowledged(end_s=200)
    story.is_down(220, 240)
    story.gets(230, alert, "resolved", outcome)
    story.fires_again(alert, 235)
    assert story.broken() == if_quiet
    story.gets(260, alert)
    assert story.broken() == if_paged

"""The rules for outages that Alertmanager leaves unnotified notice each of their faults."""

from copy import replace

import pytest

from tests.blackbox.plan import Alert
from tests.blackbox.record import Post
from tests.blackbox.story import FLUSH_S, Story


@pytest.mark.parametrize(("gap_s", "is_missing"), [(200, False), (400, True)])
def test_a_new_episode_must_be_notified_without_send_resolved_too(gap_s: int, is_missing: bool) -> None:
    story = Story(send_resolved=False)
    steady, flapping = story.fires(group="g"), story.fires(group="g", end_s=200)
    story.fires_again(flapping, 200 + gap_s)
    story.gets(FLUSH_S, steady)
    story.record.requests[-1].firing += (flapping,)
    assert ("flows" in story.broken()) == is_missing


@pytest.mark.parametrize("is_sent", [False, True])
def test_an_alert_that_resolve_timeout_ends_must_be_sent_as_firing(is_sent: bool) -> None:
    story, once = Story(is_strict=False), Alert("once", "g", "warning")
    story.gets(FLUSH_S, story.fires(group="g"))
    story.record.posts.append(Post(115, once, 115, 150, (0,), is_of_script=True, is_timeout=True))
    if is_sent:
        story.gets(170, once)
    assert ("expired" in story.broken()) != is_sent


@pytest.mark.parametrize("gap_s", [60, 120])
def test_every_flush_must_repeat_if_the_intervals_are_equal(gap_s: int) -> None:
    story = Story(is_strict=False)
    story.record.setup = replace(story.record.setup, repeat_interval_s=60)
    alert = story.fires()
    for at_s in range(FLUSH_S, 1000, gap_s):
        story.gets(at_s, alert)
    assert story.broken() == (set() if gap_s == 60 else {"rhythmic"})


def test_a_group_must_not_be_called_resolved_while_a_notified_alert_fires() -> None:
    story = Story()
    steady, ending = story.fires(group="g"), story.fires(group="g", end_s=200)
    story.gets(FLUSH_S, steady)
    story.record.requests[-1].firing += (ending,)
    story.gets(230, ending, "resolved")
    assert story.broken() == {"kept_open"}


def test_no_page_must_be_attempted_for_a_notified_alert_that_has_ended() -> None:
    story = Story()
    alert = story.fires(end_s=200)
    story.gets(FLUSH_S, alert)
    story.is_down(225, 232)
    story.gets(230, alert, outcome="down")
    story.gets(233, alert, "resolved")
    assert story.broken() == {"settled"}

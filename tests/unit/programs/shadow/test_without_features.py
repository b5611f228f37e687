"""The shadow runs without the features of ``--enable-feature``."""

from tests.unit.programs.shadow.watching import OUTAGE, SLOW, Story


def test_the_shadow_counts_no_second_notification_after_a_mute() -> None:
    story = Story()
    story.fires(SLOW, 60)
    story.tells(SLOW, 90)
    story.fires(OUTAGE, 200)
    story.is_listed(SLOW, 215, "inhibited")
    story.tells(OUTAGE, 230)
    story.ends(OUTAGE, 800)
    story.is_listed(SLOW, 815, "")
    story.tells(OUTAGE, 830, "resolved")
    verdict = story.verdict(until_s=1800)
    assert (verdict.messages, verdict.same, verdict.findings) == (3, 3, [])

"""The rule for replicas notices a resolution that only a repeat has caused."""

import pytest

from tests.blackbox.record import Post
from tests.blackbox.story import FLUSH_S, Story


@pytest.mark.parametrize(
    ("ends_s", "rules"), [(180, {"steady", "true"}), (200, set())], ids=["repeated", "new"]
)
def test_only_a_new_resolution_ends_what_the_other_replica_reports(ends_s: float, rules: set[str]) -> None:
    story = Story()
    alert = story.fires(end_s=180)
    story.record.posts += [Post(190, alert, 100, 9000, (0,)), Post(200, alert, 100, ends_s, (0,))]
    story.gets(FLUSH_S, alert)
    story.gets(230, alert, "resolved")
    assert story.broken() - {"flows", "prompt"} == rules

"""A restart while only resolutions wait does not put off the page of the next outage."""

import pytest

from tests.support.escalation import ONLY_PAGER, A, B, got
from tests.support.nodes import Nodes


@pytest.mark.parametrize(
    ("next_outage_s", "is_restarted", "paged_s"),
    [(100, False, 360), (100, True, 130), (400, False, 430), (400, True, 430)],
    ids=["before the group's flush", "before it, restarted", "after it", "after it, restarted"],
)
def test_a_group_that_only_waits_for_the_end_of_a_silence_pages_as_a_new_one(
    next_outage_s, paged_s, is_restarted
):
    with Nodes(ONLY_PAGER, 1, "pager lead sms", "receivers: {pager: {resolve_while_muted: false}}") as nodes:
        nodes.post(A)
        nodes.until(70)
        nodes.silence("host=a", for_s=3600)
        nodes.post(A, ends_in_s=0)
        nodes.until(next_outage_s - 20)
        if is_restarted:
            nodes.restart(0)
        nodes.until(next_outage_s)
        nodes.post(B)
        nodes.until(1000)
        assert [second for second, _, _ in got(nodes, "pager")] == [60, paged_s]

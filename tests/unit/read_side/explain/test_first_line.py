"""The first sentence is the answer, and doubts about the record come last if they could change it."""

import pytest

from amfast.read_side.explain.cluster import MemberView, merged
from tests.support.nodes import Nodes
from tests.unit.read_side.explain.questions import NOBODY, PAGE, PAGED, answer, fire, said

NO_SUCH_ALERT = "This node knows no alert with these labels, and the history has none since 08:00:00Z."
MEANT = 'Did you mean alertname="HostDown"?'
SUNDAY = "at=2027-01-17T03:00:00Z"


def test_a_mistyped_name_is_corrected_in_the_first_line_and_a_whole_record_is_not_doubted(
    nodes: Nodes,
) -> None:
    nodes.post(PAGE)
    assert said(nodes, "filter=alertname=HostDwn") == [
        f"{NO_SUCH_ALERT} {MEANT}",
        "One would be sent to chat 30s after it arrives.",
        'This assumes no other labels than {alertname="HostDwn"}; routes also ask for severity and team.',
    ]
    assert said(nodes, f"filter=alertname=HostDwn&{SUNDAY}")[0].endswith(MEANT)


def test_a_gap_that_may_hide_an_unknown_alert_is_named_last_but_not_for_the_future(nodes: Nodes) -> None:
    nodes.pass_s(100)
    nodes.crash(0)
    nodes.pass_s(600)
    nodes.start(0)
    nodes.pass_s(60)
    first, *_, last = said(nodes)
    assert first == NO_SUCH_ALERT
    assert "it has a gap from" in last
    assert "gap" not in " ".join(said(nodes, f"filter=alertname=HostDown&{SUNDAY}"))


@pytest.mark.parametrize("later_s", [100, 1900], ids=["still stored", "only in the history"])
@pytest.mark.parametrize(("for_s", "beginning"), [(10, NOBODY), (60, PAGED)])
def test_of_an_alert_that_is_over_the_first_line_says_whether_it_has_paged(
    nodes: Nodes, later_s: int, for_s: int, beginning: str
) -> None:
    fire(nodes, PAGE, for_s)
    nodes.pass_s(later_s)
    assert said(nodes)[0].startswith(beginning)


def test_a_silence_that_has_not_begun_is_not_the_answer(nodes: Nodes) -> None:
    nodes.silence("instance=a", from_s=3600, for_s=3600)
    nodes.post(PAGE)
    nodes.pass_s(60)
    first, second = said(nodes)
    assert first.startswith("pager/webhook[0] was notified at 08:01:00Z")
    assert second.startswith("Silenced from 09:00:30Z")


@pytest.mark.parametrize("is_known", [True, False])
def test_at_another_time_the_first_line_says_who_would_be_notified(nodes: Nodes, is_known: bool) -> None:
    if is_known:
        nodes.post(PAGE)
    first, *_ = said(nodes, f"filter=alertname=HostDown&filter=severity=page&{SUNDAY}")
    assert first == "pager would be notified at 2027-01-17T03:00:30Z."


def test_a_doubt_follows_what_is_known_here_and_at_other_nodes(nodes: Nodes) -> None:
    nodes.post(PAGE, began_s=3600)
    nodes.pass_s(900)
    own = answer(nodes)
    _, (joined,) = merged(
        "a", MemberView(1, [own]), {"b": MemberView(1, [own | {"state": "resolved"}])}, [], 1
    )
    *_, of_peer, last = joined["sentences"]
    assert of_peer == "At b it has ended."
    assert last == own["sentences"][-1]
    assert last.startswith("Earlier notifications may be missing here")


def test_a_doubt_that_is_part_of_the_answer_is_not_repeated(nodes: Nodes) -> None:
    nodes.receivers["pager"].mode = "fails"
    nodes.post(PAGE, began_s=3600)
    nodes.pass_s(60)
    assert [text for text in said(nodes) if "the history begins only at" in text] == said(nodes)[:1]


def test_a_receiver_that_fails_comes_before_one_that_was_notified(tmp_path) -> None:
    config = """
route: {receiver: chat, routes: [{receiver: chat, continue: true}, {receiver: pager}]}
receivers:
- {name: chat, webhook_configs: [{url: "http://chat/"}]}
- {name: pager, webhook_configs: [{url: "http://pager/"}]}
"""
    with Nodes(config, 1, "chat pager").with_histories(tmp_path) as nodes:
        nodes.receivers["pager"].mode = "hangs"
        nodes.post(PAGE)
        nodes.pass_s(400)
        assert "pager/webhook[0]" in said(nodes)[0]

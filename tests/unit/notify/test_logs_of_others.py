"""A node starts, and finds in the notification log what other members have done or left undone."""

import pytest

from tests.support.nodes import Nodes
from tests.support.official_records import OFFICIAL
from tests.support.services.hosts import DOWN
from tests.unit.notify.nflog_files import go_entry, hashes_of, start_with_nflog, stop
from tests.unit.notify.one_group import FALLBACK, HOLDS_RESOLUTIONS, got, nodes_of, play, post, silence


def listed(nodes: Nodes, node: int = 0) -> list[str]:
    return [alert["labels"]["i"] for alert in nodes.request("GET", "/alerts", node=node)[1]]


# Saved alerts


@pytest.mark.parametrize(("ago_s", "firing"), [(10, []), (40, ["a"])], ids=["after", "before"])
def test_a_start_ends_the_saved_alerts_that_were_notified_as_resolved_after_the_stop(ago_s, firing):
    with nodes_of() as nodes:
        play(nodes, "a", each_s=30)
        stop(nodes)
        nodes.pass_s(30)
        start_with_nflog(nodes, go_entry(nodes, resolved="a", ago_s=ago_s))
        assert listed(nodes) == firing


def test_a_silence_that_has_ended_the_failing_attempts_of_a_peer_ends_no_saved_alert():
    """The log's note of a failure, which a fallback needs, lists muted alerts as resolved."""
    with nodes_of(extra=FALLBACK, count=2) as nodes:
        nodes.hosts["pager"].respond(DOWN)
        play(nodes, "a", each_s=3)
        stop(nodes, 1)
        silence(nodes, "a")
        nodes.pass_s(20)
        nodes.start(1)
        assert listed(nodes, 1) == ["a"]


# Undelivered notifications of a member that has stopped


def handed_over(nodes: Nodes, unannounced: str, pending: str = "", noise: str = "") -> bytes:
    """The entry that a member of release 0.8.0 wrote at its stop, 20 s ago."""
    named = [
        {"key": name, "value": {"str_val": " ".join([*noise.split(), *map(str, hashes_of(letters))])}}
        for name, letters in (("unannounced", unannounced), ("pending", pending))
    ]
    data = OFFICIAL["Entry"](receiver_data=named).SerializeToString()
    return go_entry(nodes, ago_s=20, group_key=b"(all groups)", receiver="pager (owed)", receiver_data=data)


@pytest.mark.parametrize(
    ("since_the_stop", "messages"),
    [("nothing", ["a d", "-a d", "-c d"]), ("a message", ["-a d"]), ("new episodes", ["-a d"])],
)
def test_a_group_takes_over_what_a_stopped_member_owed_unless_that_is_outdated_or_silenced(
    since_the_stop, messages
):
    with nodes_of(extra=HOLDS_RESOLUTIONS) as nodes:
        stop(nodes)
        last_message = go_entry(nodes, "d", ago_s=10 if since_the_stop == "a message" else 30)
        start_with_nflog(nodes, last_message + handed_over(nodes, "ab", pending="c"))
        silence_id = silence(nodes, "bc")
        post(nodes, "-a -b -c d", began_s=5 if since_the_stop == "new episodes" else 100)
        nodes.pass_s(20)
        nodes.expire(silence_id)
        nodes.pass_s(20)
    assert got(nodes) == messages


@pytest.mark.parametrize("word", ["soon", "9" * 5000], ids=["text", "too long"])
def test_the_first_flush_sends_what_was_handed_over_beside_a_word_that_is_no_hash(word):
    with nodes_of() as nodes:
        stop(nodes)
        start_with_nflog(nodes, handed_over(nodes, "a", noise=word))
        post(nodes, "-a", began_s=100)
        nodes.pass_s(20)
    assert got(nodes) == ["a", "-a"]

"""An alert was notified as firing and resolves while it is muted: its resolution is notified after the mute."""

import pytest

from tests.support.nodes import Nodes
from tests.support.services.hosts import DOWN, DROPPED, REJECTED, UNREACHABLE
from tests.unit.notify.nflog_files import read_nflog
from tests.unit.notify.one_group import (
    HOLDS_RESOLUTIONS,
    NO_RESOLUTIONS,
    WEBHOOK,
    config_of,
    count_groups,
    got,
    got_at,
    nodes_of,
    play,
    post,
    reasons,
    silence,
)

SLOW = config_of(group_wait="5s", group_interval="1m")


def resolve_under_silence(nodes: Nodes, each_s: float = 10) -> str:
    """Have ``a`` be notified, silenced and resolved. Returns the id of the silence."""
    play(nodes, "a", each_s=each_s)
    silence_id = silence(nodes, "a")
    play(nodes, "-a", each_s=each_s)
    return silence_id


def expire(nodes: Nodes, silence_id: str, then_s: float = 20) -> None:
    nodes.expire(silence_id)
    nodes.pass_s(then_s)


def test_a_resolution_is_notified_after_the_silence_even_if_the_log_has_forgotten_the_firing():
    with nodes_of(extra=HOLDS_RESOLUTIONS) as nodes:
        silence_id = resolve_under_silence(nodes)
        for _ in range(30):
            nodes.freeze_s(3600)
        assert got(nodes) == ["a"]
        assert "pager" not in read_nflog(nodes)
        expire(nodes, silence_id)
        assert (got(nodes), reasons(nodes)[1]) == (["a", "-a"], "all alerts resolved")
        assert count_groups(nodes) == 0


@pytest.mark.parametrize(("pager", "groups"), [(WEBHOOK, 1), (NO_RESOLUTIONS, 0)], ids=["with", "without"])
def test_the_group_keeps_a_silenced_alert_only_with_send_resolved(pager, groups):
    with nodes_of(config_of(pager), HOLDS_RESOLUTIONS) as nodes:
        resolve_under_silence(nodes)
        assert count_groups(nodes) == groups


def test_a_resolution_is_notified_after_the_silence_although_the_rest_of_the_group_was_resolved_before():
    with nodes_of(extra=HOLDS_RESOLUTIONS) as nodes:
        play(nodes, "a b")
        silence_id = silence(nodes, "b")
        play(nodes, "-a", "-a", "-b")
        assert got(nodes) == ["a b", "-a"]
        expire(nodes, silence_id)
    assert (got(nodes)[2:], reasons(nodes)[2]) == (["-b"], "all alerts resolved")


def test_an_alert_that_was_muted_before_its_first_notification_resolves_without_one():
    with nodes_of(extra=HOLDS_RESOLUTIONS) as nodes:
        silence_id = silence(nodes, "b")
        play(nodes, "a b", "-b")
        expire(nodes, silence_id)
    assert got(nodes) == ["a"]


def test_an_alert_that_fires_again_before_the_silence_is_over_has_no_resolution_to_notify():
    with nodes_of(extra=HOLDS_RESOLUTIONS) as nodes:
        silence_id = resolve_under_silence(nodes)
        post(nodes, "a")
        expire(nodes, silence_id)
    assert got(nodes) == ["a"]


def test_without_send_resolved_an_alert_pages_after_each_end_under_a_silence():
    with nodes_of(config_of(NO_RESOLUTIONS)) as nodes:
        for _ in range(2):
            expire(nodes, resolve_under_silence(nodes), 0)
        play(nodes, "a")
    assert got(nodes) == ["a", "a", "a"]


@pytest.mark.parametrize(
    ("outcome", "messages"),
    [(DROPPED, ["-a"]), (UNREACHABLE, []), (REJECTED, [])],
    ids=["dropped", "unreachable", "rejected"],
)
def test_a_page_that_may_have_arrived_before_a_silence_is_resolved_after_it(outcome, messages):
    with nodes_of(extra=HOLDS_RESOLUTIONS) as nodes:
        nodes.hosts["pager"].respond(outcome)
        silence_id = resolve_under_silence(nodes)
        nodes.hosts["pager"].respond(None)
        expire(nodes, silence_id)
    assert got(nodes) == messages


@pytest.mark.parametrize(
    ("extra", "messages"),
    [("", []), ("receivers: {pager: {fallback: sms, fallback_after: 1h}}", ["a", "-a"])],
)
def test_a_silence_after_the_end_of_an_undelivered_alert_only_puts_it_off_if_there_is_a_fallback(
    extra, messages
):
    with nodes_of(config_of(group_interval="1m"), extra) as nodes:
        nodes.hosts["pager"].respond(DOWN)
        play(nodes, "a", "-a", each_s=5)
        silence_id = silence(nodes, "a")
        nodes.pass_s(60)
        nodes.hosts["pager"].respond(None)
        expire(nodes, silence_id, 70)
    assert got(nodes) == messages


def test_alerts_that_join_a_group_of_pending_resolutions_wait_for_one_group_wait_together():
    with nodes_of(SLOW, HOLDS_RESOLUTIONS) as nodes:
        resolve_under_silence(nodes, 40)
        play(nodes, "b", "c", "d", each_s=2)
        nodes.pass_s(70)
    assert got_at(nodes) == [(5, "a"), (85, "b c d")]


def test_a_reload_forgets_no_pending_resolution():
    with nodes_of(SLOW, HOLDS_RESOLUTIONS) as nodes:
        silence_id = resolve_under_silence(nodes, 40)
        nodes.config += "# edited"
        nodes.reload()
        play(nodes, "b")
        expire(nodes, silence_id, 70)
    assert got_at(nodes) == [(5, "a"), (85, "b"), (145, "-a b")]


def test_a_restart_forgets_no_pending_resolution_although_the_log_names_only_a_later_alert():
    with nodes_of(extra=HOLDS_RESOLUTIONS) as nodes:
        play(nodes, "a")
        silence_id = silence(nodes, "a")
        play(nodes, "b", "-a")
        nodes.restart(0)
        nodes.pass_s(30)
        assert got(nodes) == ["a", "b"]
        expire(nodes, silence_id)
    assert got(nodes)[2:] == ["-a b"]


def test_a_member_does_not_notify_a_resolution_again_that_a_peer_has_notified():
    with nodes_of(extra=HOLDS_RESOLUTIONS, count=2, peer_timeout_s=2) as nodes:
        play(nodes, "a b")
        silence_id = silence(nodes, "a")
        play(nodes, "-a -b", "")
        expire(nodes, silence_id)
        assert (count_groups(nodes, 0), count_groups(nodes, 1)) == (0, 0)
    assert got(nodes) == ["a b", "-b", "-a"]


def test_the_event_recorder_gets_a_pending_resolution_once_and_when_it_happens(monkeypatch):
    async def take(_http, _url, body, *_settings):
        bodies.append(body)
        return ""

    bodies = []
    monkeypatch.setattr("amfast.daemon.parts._post_event", take)
    config = config_of(more="event_recorder: {webhook_outputs: [{url: 'http://localhost/events'}]}")
    nodes = nodes_of(config, HOLDS_RESOLUTIONS)
    nodes.flags["enable_feature"] = "event-recorder"
    with nodes:
        silence_id = resolve_under_silence(nodes, 30)
        assert sum(b'"alertResolved"' in body for body in bodies) == 1
        expire(nodes, silence_id)
        assert sum(b'"alertResolved"' in body for body in bodies) == 1
    assert got(nodes) == ["a", "-a"]

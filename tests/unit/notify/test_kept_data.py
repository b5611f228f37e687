"""What an integration keeps from one notification of a group to the next, shown by the message that Slack updates."""

from tests.support.nodes import Nodes
from tests.support.services.base import as_json
from tests.support.services.hosts import DOWN, REJECTED
from tests.support.services.slack import SlackService
from tests.unit.notify.nflog_files import FROM_GO, FROM_GO_TEXTS, official, read_nflog, start_with_nflog, stop
from tests.unit.notify.one_group import config_of, nodes_of, play

SLACK = """slack_configs: [{
    api_url: 'https://slack.com/api/chat.postMessage', http_config: {authorization: {credentials: xoxb-1}},
    channel: '#ops', update_message: true, send_resolved: true}]"""
DELETED = as_json(200, {"ok": False, "error": "message_not_found"})


def with_slack() -> Nodes:
    nodes = nodes_of(config_of(SLACK).replace("pager", "team"))
    nodes.serve("slack.com", SlackService)
    return nodes


def updated(nodes: Nodes) -> list[str | None]:
    """For each request, the message that it updates; None if it posts a new one."""
    return [attempt.call.json().get("ts") for attempt in nodes.hosts["slack.com"].attempts]


def test_an_integration_finds_what_it_kept_until_the_group_begins_anew():
    with with_slack() as nodes:
        play(nodes, "a", "b", "-a -b", "a", "b")
    assert updated(nodes) == [None, "1.000100", "1.000100", None, "4.000100"]


def test_what_failed_attempts_have_changed_holds_for_their_retries_but_not_for_the_next_flush():
    with with_slack() as nodes:
        nodes.hosts["slack.com"].respond(None, DELETED, DOWN, REJECTED, None)
        play(nodes, "a", "b", "")
    assert updated(nodes) == [None, "1.000100", None, None, "1.000100"]


def test_what_an_integration_has_stopped_keeping_does_not_come_back():
    with with_slack() as nodes:
        nodes.hosts["slack.com"].respond(None, DELETED, as_json(200, {"ok": True}), None)
        play(nodes, "a", "b", "c")
    assert updated(nodes) == [None, "1.000100", None, None]


def test_what_alertmanager_kept_is_used_by_the_node_that_notifies_next_and_passed_on():
    with with_slack() as nodes:
        stop(nodes)
        start_with_nflog(nodes, FROM_GO)
        play(nodes, "a", each_s=20)
        stop(nodes)
    assert updated(nodes) == [FROM_GO_TEXTS["threadTs"]]
    texts = {name: (text, 0, 0.0) for name, text in FROM_GO_TEXTS.items()}
    numbers = {"updates": ("", -3, 0.0), "share": ("", 0, 0.5)}
    assert official(read_nflog(nodes)["team"].receiver_data) == texts | numbers

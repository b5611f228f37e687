"""An alert that is long over and still waits for the rate of a channel is named by a notice, and gets no message."""

import re
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from amfast.programs.tool.history import _unannounced
from tests.support.nodes import Nodes
from tests.support.services.hosts import DOWN, REJECTED
from tests.unit.notify.destinations import NOTICE, Chat, lost

CONFIG = """
route: {receiver: chat, group_by: [g], group_wait: 0s, group_interval: 20s}
receivers:
- name: chat
  telegram_configs:
  - api_url: http://chat
    bot_token: '1:a'
    chat_id: 5
    send_resolved: true
    message: >-
      {{ range .Alerts }}card {{ .Status }} {{ .Labels.instance }}
      {{ if not .Labels.secret }}{{ .Labels.alertname }}{{ end }} {{ end }}
- {name: page, webhook_configs: [{url: "http://page/"}]}
"""
STORM = [
    {"g": str(number), "alertname": f"Storm{number}", "instance": f"host{number}"} for number in range(6)
]
LAST = {"g": "last", "alertname": "Final", "instance": "last"}
NAMED = "so a notice named it as over at "
DRAINED_S = 320
"""By then the channel has got all that was not replaced."""


def slow_chat(size: int = 1, keys: str = "", config: str = CONFIG) -> Nodes:
    """Nodes whose channel takes two messages in 30 s, of which one is reserved for critical alerts."""
    nodes = Nodes(config, size, extra=f"receivers: {{chat: {{pace: 2/30s, {keys}}}}}")
    nodes.serve("chat", Chat)
    return nodes


def texts(nodes: Nodes) -> list[str]:
    return [one.text for one in nodes.hosts["chat"].service.arrived]


def cards(nodes: Nodes, instance: str) -> list[str]:
    """The states in which messages have listed an alert."""
    return re.findall(rf"card (\w+) {instance}\b", " ".join(texts(nodes)))


def explained(nodes: Nodes, node: int = 0) -> str:
    _total, (alert,) = nodes.explain('instance="last"', node=node, step_s=0.01)
    return " ".join(alert["sentences"])


@contextmanager
def after_storm(nodes: Nodes, storm=STORM, last=LAST) -> Iterator[Nodes]:
    """One alert is queued behind a storm, and all are resolved at 5 s. The notice is due at 30 s, and now is 40 s."""
    with nodes:
        nodes.post(*storm)
        nodes.until_elapsed(2)
        nodes.post(last)
        nodes.until_elapsed(5)
        nodes.post(*storm, last, ends_in_s=0, began_s=3)
        nodes.until_elapsed(40)
        yield nodes


def repeat_resolution(nodes: Nodes) -> None:
    nodes.post(LAST, ends_in_s=5 - nodes.elapsed_s, began_s=nodes.elapsed_s - 2)


def test_a_notice_replaces_what_does_not_fit_into_the_next_period_and_nothing_counts_as_lost() -> None:
    with after_storm(slow_chat()) as nodes:
        nodes.until_elapsed(DRAINED_S)
        (notice,) = filter(NOTICE.search, texts(nodes))
        assert "5 of the resolved alerts get no messages of their own." in notice
        sent = [states for labels in (*STORM, LAST) if (states := cards(nodes, labels["instance"]))]
        assert (sent, cards(nodes, "last"), lost(nodes)) == ([["firing", "resolved"]] * 2, [], 0)


def test_no_node_sends_what_a_notice_has_named_and_each_explains_it(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    with after_storm(slow_chat(2).with_histories(tmp_path)) as nodes:
        nodes.pass_s(20)
        assert all(NAMED in explained(nodes, node) for node in (0, 1))
        nodes.crash(0)
        nodes.until_elapsed(DRAINED_S)
        assert cards(nodes, "last") == []
        sent = [states for labels in STORM if (states := cards(nodes, labels["instance"]))]
        assert sent == [["firing", "resolved"]] * 2
        assert NAMED in explained(nodes, 1)
        assert "not notified" not in explained(nodes, 1)
        (entry,) = nodes.get('history?event=unannounced&filter=instance="last"', 1)["entries"]
        assert _unannounced(entry).startswith("named      as over in a notice to chat/telegram[0]: Final")
    assert "never arrived" not in caplog.text


def test_the_history_has_a_replaced_alert_as_unannounced(tmp_path: Path) -> None:
    with after_storm(slow_chat().with_histories(tmp_path)) as nodes:
        entries = nodes.get('history?event=unannounced&filter=instance="last"')["entries"]
        assert [entry["cause"] for entry in entries] == ["named_as_over"]


def test_the_next_process_does_not_send_it_and_explains_it_without_a_history() -> None:
    with after_storm(slow_chat()) as nodes:
        nodes.restart(0)
        repeat_resolution(nodes)
        assert NAMED in explained(nodes)
        nodes.until_elapsed(DRAINED_S)
        assert cards(nodes, "last") == []


def test_a_repeated_resolution_is_no_news_beside_an_alert_that_fires() -> None:
    with after_storm(slow_chat()) as nodes:
        nodes.post(LAST | {"instance": "other"})
        repeat_resolution(nodes)
        nodes.until_elapsed(DRAINED_S)
        assert (cards(nodes, "last"), cards(nodes, "other")) == ([], ["firing"])


@pytest.mark.parametrize("send_resolved", ["true", "false"])
def test_an_alert_that_fires_again_is_news(send_resolved: str) -> None:
    with after_storm(slow_chat(config=CONFIG.replace("true", send_resolved))) as nodes:
        assert NAMED in explained(nodes)
        nodes.post(LAST)
        nodes.until_elapsed(DRAINED_S)
        assert cards(nodes, "last") == ["firing"]


def test_an_event_that_only_expires_is_sent_by_itself() -> None:
    with slow_chat() as nodes:
        nodes.post(*STORM)
        nodes.pass_s(2)
        nodes.post(LAST, ends_in_s=40)
        nodes.until_elapsed(42)
        nodes.post(*STORM, ends_in_s=0)
        nodes.until_elapsed(DRAINED_S + 40)
        assert "get no messages" in "".join(texts(nodes))
        assert cards(nodes, "last") == ["firing", "resolved"]


def test_an_alert_that_waits_for_an_outage_is_sent_by_itself() -> None:
    """The reserve lets the critical alert make its attempts. Firing alerts fill the next period, so it does not fit."""
    failing = LAST | {"severity": "critical"}
    with slow_chat() as nodes:
        nodes.hosts["chat"].respond(DOWN, containing="card firing last")
        nodes.post(*STORM)
        nodes.until_elapsed(2)
        nodes.post(failing)
        nodes.until_elapsed(5)
        nodes.post(*STORM[:5], failing, ends_in_s=0, began_s=3)
        nodes.post({"g": "new", "alertname": "New"})
        nodes.until_elapsed(40)
        assert "get no messages" in "".join(texts(nodes))
        nodes.hosts["chat"].respond(None, containing="card firing last")
        nodes.until_elapsed(DRAINED_S)
        assert cards(nodes, "last") == ["firing", "resolved"]


def test_nothing_is_replaced_within_a_group_interval_of_its_resolution() -> None:
    with after_storm(slow_chat(config=CONFIG.replace("20s", "28s"))) as nodes:
        (notice,) = filter(NOTICE.search, texts(nodes))
        assert "no message" not in notice


def test_nothing_is_replaced_while_one_period_takes_what_is_over() -> None:
    with after_storm(slow_chat(), STORM[:3]) as nodes:
        nodes.until_elapsed(DRAINED_S)
        assert cards(nodes, "last") == ["firing", "resolved"]


def test_an_alert_whose_name_the_notice_withholds_is_sent_by_itself() -> None:
    with after_storm(slow_chat(), last=LAST | {"secret": "yes"}) as nodes:
        nodes.until_elapsed(DRAINED_S)
        assert "get no messages" in "".join(texts(nodes))
        assert cards(nodes, "last") == ["firing", "resolved"]


def test_a_notice_that_is_rejected_replaces_nothing() -> None:
    nodes = slow_chat()
    nodes.hosts["chat"].respond(REJECTED, containing="messages are waiting")
    with after_storm(nodes, STORM[:4]):
        nodes.until_elapsed(DRAINED_S + 100)
        assert any(b"get no messages" in call.body for _, _, call in nodes.hosts["chat"].attempts)
        assert cards(nodes, "last") == ["firing", "resolved"]


def test_the_fallback_is_not_notified_of_a_replaced_alert() -> None:
    with after_storm(slow_chat(keys="fallback: page, fallback_after: 2m")) as nodes:
        nodes.until_elapsed(DRAINED_S)
        assert (cards(nodes, "last"), nodes.notified) == ([], [])


def test_a_notice_replaces_no_message_to_a_fallback() -> None:
    nodes = slow_chat(config=CONFIG.replace("receiver: chat", "receiver: page"))
    nodes.extra = nodes.extra.replace("{chat:", "{page: {fallback: chat}, chat:")
    nodes.serve("page", Chat).outage = REJECTED
    with after_storm(nodes, STORM[:4]):
        nodes.until_elapsed(DRAINED_S + 100)
        assert cards(nodes, "last") == ["firing", "resolved"]


def test_without_notices_each_alert_gets_its_messages() -> None:
    with after_storm(slow_chat(keys="storm_notices: false"), STORM[:4]) as nodes:
        nodes.until_elapsed(DRAINED_S)
        assert len(texts(nodes)) == 10

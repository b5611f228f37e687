"""An alert that is long over and still waits for the rate of a channel is named by a notice, and gets no message."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from amfast.programs.tool.history import _unannounced
from tests.sim.contract.receiver import ReceivedNotification
from tests.support.nodes import Nodes

CONFIG = """
route: {receiver: chat, group_by: [alertname], group_wait: 10s, group_interval: 1m}
receivers:
- name: chat
  msteamsv2_configs:
  - webhook_url: http://chat/
    send_resolved: %s
    text: "{{ range .Alerts }}card {{ .Status }} {{ .Labels.instance }} {{ end }}"
- {name: sms, webhook_configs: [{url: "http://sms/"}]}
"""
PACE = "receivers: {chat: {pace: 2/5m%s}}"
STORM = [{"alertname": f"Storm{number}", "instance": f"host{number}"} for number in range(12)]
LAST = {"alertname": "Last", "instance": "last"}
NAMED = "so a notice named it as over at "


class Chat(Nodes):
    """Nodes whose channel takes two messages in five minutes."""

    def __init__(self, nodes: int = 1, keys: str = "", send_resolved: str = "true") -> None:
        super().__init__(CONFIG % send_resolved, nodes, "chat sms", PACE % keys)
        self.bodies: list[str] = []
        self.receivers["chat"]._read = self._read

    def _read(self, node: int, body: bytes) -> ReceivedNotification:
        self.bodies.append(body.decode())
        return ReceivedNotification(len(self.bodies), 0, node, "chat", "", frozenset(), frozenset(), "")

    def cards(self, instance: str) -> list[str]:
        states = "firing", "resolved"
        return [state for body in self.bodies for state in states if f"card {state} {instance} " in body]

    def explained(self, node: int = 0) -> str:
        _total, (alert,) = self.explain('instance="last"', node=node, step_s=0.01)
        return " ".join(alert["sentences"])

    def storm(self) -> None:
        """Have one alert stand behind a storm for half a minute."""
        self.post(*STORM)
        self.pass_s(20)
        self.post(LAST)
        self.pass_s(40)

    def resolve(self, *alerts: dict[str, str], for_s: int = 900) -> None:
        """Resolve alerts, and repeat that as Prometheus does."""
        for ago_s in range(0, for_s, 100):
            self.post(*alerts, ends_in_s=-ago_s, began_s=ago_s + 40)
            self.pass_s(99.999)


@contextmanager
def storming(chat: Nodes) -> Iterator[Chat]:
    assert isinstance(chat, Chat)
    with chat:
        chat.storm()
        yield chat


def test_no_node_sends_what_a_notice_has_named_and_each_explains_it(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    with storming(Chat(2).with_histories(tmp_path)) as chat:
        chat.resolve(*STORM, LAST)
        assert all(NAMED in chat.explained(node) for node in (0, 1))
        chat.crash(0)
        chat.until(3000)
        assert chat.cards("last") == []
        told = [cards for labels in STORM if (cards := chat.cards(labels["instance"]))]
        assert 0 < len(told) <= 3
        assert all(cards == ["firing", "resolved"] for cards in told)
        assert NAMED in chat.explained(1)
        assert "not notified" not in chat.explained(1)
        (entry,) = chat.get('history?event=unannounced&filter=instance="last"', 1)["entries"]
        assert _unannounced(entry).startswith("named      as over in a notice to chat/msteamsv2[0]: Last")
    assert "never arrived" not in caplog.text


def test_the_next_process_does_not_send_it_and_explains_it_without_a_history() -> None:
    with storming(Chat()) as chat:
        chat.resolve(*STORM, LAST, for_s=700)
        chat.restart(0)
        chat.post(LAST, ends_in_s=-701, began_s=741)
        assert NAMED in chat.explained()
        chat.until(3000)
        assert chat.cards("last") == []


def test_a_repeated_resolution_is_no_news_beside_an_alert_that_fires() -> None:
    with storming(Chat()) as chat:
        chat.resolve(*STORM, LAST, for_s=700)
        chat.post(LAST | {"instance": "other"})
        chat.post(LAST, ends_in_s=-700, began_s=740)
        chat.until(3000)
        assert (chat.cards("last"), chat.cards("other")) == ([], ["firing"])


@pytest.mark.parametrize("send_resolved", ["true", "false"])
def test_an_alert_that_fires_again_is_news(send_resolved: str) -> None:
    with storming(Chat(send_resolved=send_resolved)) as chat:
        chat.resolve(*STORM, LAST, for_s=700)
        assert chat.cards("last") == []
        chat.post(LAST)
        chat.until(3000)
        assert chat.cards("last") == ["firing"]


def test_an_event_that_only_expires_is_sent_by_itself() -> None:
    with Chat() as chat:
        chat.post(*STORM)
        chat.pass_s(20)
        chat.post(LAST, ends_in_s=40)
        chat.resolve(*STORM)
        chat.until(3000)
        assert chat.cards("last") == ["firing", "resolved"]


def test_the_fallback_is_owed_nothing() -> None:
    with storming(Chat(keys=", fallback: sms, fallback_after: 20m")) as chat:
        chat.resolve(*STORM, LAST)
        chat.until(3000)
        assert (chat.cards("last"), [each for each in chat.notified if each.receiver == "sms"]) == ([], [])


def test_without_notices_each_alert_gets_its_messages() -> None:
    with Chat(keys=", storm_notices: false") as chat:
        chat.post(*STORM[:3], LAST)
        chat.pass_s(60)
        chat.resolve(*STORM[:3], LAST)
        chat.until(3000)
        assert len(chat.bodies) == 8

"""Which resolutions a webhook gets after a silence or a rejection, while other alerts of the group come and go."""

from tests.support.nodes import Nodes
from tests.support.recording_server import Reply
from tests.support.services.base import Call, as_text
from tests.support.services.hook import Hook

CONFIG = """
route: {receiver: team, group_by: [], group_wait: 1s, group_interval: 10s}
receivers: [{name: team, webhook_configs: [{url: 'http://hook/'}]}]
"""
A, B, C = ({"alertname": "Down", "i": name} for name in "abc")


class PickyHook(Hook):
    """Rejects each message that has the alert ``b``."""

    def answer(self, call: Call) -> Reply:
        has_b = any(alert["labels"] == B for alert in call.json()["alerts"])
        return as_text(400) if has_b else super().answer(call)


def test_an_alert_that_resolves_under_a_silence_is_notified_as_resolved_when_the_silence_expires() -> None:
    with Nodes(CONFIG) as nodes:
        hook = nodes.serve("hook", Hook)
        nodes.post(A, B)
        nodes.pass_s(5)
        nodes.silence("i=a", for_s=30)
        nodes.post(C)
        nodes.pass_s(10)
        nodes.post(A, ends_in_s=0)
        nodes.pass_s(40)
        assert hook.listed == ["a b", "b c", "-a b c"]


def test_a_new_alert_that_the_webhook_rejects_is_left_out_once_it_has_resolved() -> None:
    with Nodes(CONFIG) as nodes:
        hook = nodes.serve("hook", PickyHook)
        nodes.post(A)
        nodes.pass_s(5)
        nodes.post(B)
        nodes.pass_s(10)
        nodes.post(B, ends_in_s=0)
        nodes.post(C)
        nodes.pass_s(40)
        assert hook.listed == ["a", "a c"]

"""A reload puts the stored alerts into new groups. That must not keep resolved ones from being collected."""

import pytest

from amfast.alerts import store
from tests.support.nodes import Nodes

CONFIG = """
route: {receiver: page, group_by: [alertname], group_wait: 10s, group_interval: 1m}
receivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}]
"""
COLLECTION_S = 300


def pod(number: int) -> dict[str, str]:
    return {"alertname": "Down", "pod": str(number)}


def most_resolved_in_a_message(nodes: Nodes) -> int:
    """Have one pod fail and the one before recover every 100 s, with a reload every 10 s."""
    for number in range(15):
        nodes.post(pod(number + 1))
        nodes.post(pod(number), ends_in_s=0)
        for _ in range(10):
            nodes.pass_s(10)
            nodes.reload()
    return max(len(sent.resolved) for sent in nodes.notified)


def test_messages_list_no_more_than_has_resolved_since_about_the_last_collection():
    with Nodes(CONFIG, 1, gc_s=COLLECTION_S) as nodes:
        assert most_resolved_in_a_message(nodes) <= COLLECTION_S // 100 + 1


def test_reloads_do_not_keep_the_idle_alerts_of_a_storm(monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(store, "MANY_ALERTS", 0)
    with Nodes(CONFIG) as nodes:
        assert most_resolved_in_a_message(nodes) <= 4


def test_a_resolution_that_is_undelivered_outlasts_collections_and_reloads():
    with Nodes(CONFIG, gc_s=COLLECTION_S) as nodes:
        nodes.post(pod(1))
        nodes.pass_s(20)
        nodes.receivers["page"].mode = "fails"
        nodes.post(pod(1), ends_in_s=0)
        for _ in range(3):
            nodes.pass_s(COLLECTION_S)
            nodes.reload()
        nodes.receivers["page"].mode = "well"
        nodes.pass_s(120)
        assert [len(sent.resolved) for sent in nodes.notified] == [0, 1]

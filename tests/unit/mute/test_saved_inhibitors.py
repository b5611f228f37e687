"""An inhibiting alert that only the disk knows goes on muting what it muted, and nothing that begins later."""

import pytest

from tests.support.nodes import Nodes

CONFIG = """
route: {receiver: team, group_by: [alertname], group_wait: 5s, group_interval: 30s}
receivers: [{name: team, webhook_configs: [{url: http://page/}]}]
inhibit_rules: [{source_matchers: [severity=critical], target_matchers: [severity=warning]}]
"""
CAUSE = {"alertname": "OutOfMemory", "severity": "critical"}
OLD, NEW = ({"alertname": "Slow", "severity": "warning", "app": app} for app in ("old", "new"))


def warnings_sent(nodes: Nodes) -> list[int]:
    return [len(sent.firing) for sent in nodes.notified if "Slow" in sent.group]


def inhibited(nodes: Nodes) -> list[str]:
    return sorted(alert["labels"]["app"] for alert in nodes.get("alerts") if alert["status"]["inhibitedBy"])


def restarted(nodes: Nodes) -> None:
    nodes.post(CAUSE, OLD, ends_in_s=3600)
    nodes.pass_s(100)
    for index in range(len(nodes.nodes)):
        nodes.crash(index)
    for index in range(len(nodes.nodes)):
        nodes.start(index)
    nodes.pass_s(20)


@pytest.mark.parametrize("count", [1, 3])
@pytest.mark.parametrize("began_s", [0, 1000])
def test_a_new_alert_is_notified_and_an_old_one_of_its_group_stays_inhibited(count, began_s):
    with Nodes(CONFIG, nodes=count) as nodes:
        restarted(nodes)
        nodes.post(NEW, began_s=began_s)
        nodes.pass_s(31)
        assert warnings_sent(nodes) == [1]
        assert inhibited(nodes) == ["old"]
        explained = {
            about["labels"]["app"]: about for about in nodes.explain("alertname=Slow", step_s=0.1)[1]
        }
        assert "Inhibited" in " ".join(explained["old"]["sentences"])
        assert "Inhibited" not in " ".join(explained["new"]["sentences"])


@pytest.mark.parametrize(("count", "posted_to"), [(1, 0), (3, 2)])
def test_the_inhibiting_alert_mutes_all_again_once_its_sender_has_repeated_it(count, posted_to):
    with Nodes(CONFIG, nodes=count) as nodes:
        restarted(nodes)
        nodes.post(NEW)
        assert inhibited(nodes) == ["old"]
        nodes.post(CAUSE, ends_in_s=3600, began_s=nodes.now_s, only=posted_to)
        nodes.pass_s(100)
        assert warnings_sent(nodes) == []
        assert inhibited(nodes) == ["new", "old"]


@pytest.mark.parametrize("count", [2, 3])
def test_a_member_that_has_kept_running_vouches_for_the_inhibiting_alert(count):
    with Nodes(CONFIG, nodes=count) as nodes:
        nodes.post(CAUSE, OLD, ends_in_s=3600)
        nodes.pass_s(100)
        nodes.restart(0)
        nodes.pass_s(20)
        nodes.post(NEW)
        nodes.pass_s(100)
        assert warnings_sent(nodes) == []
        assert inhibited(nodes) == ["new", "old"]


def test_the_list_follows_an_old_alert_that_begins_anew():
    with Nodes(CONFIG) as nodes:
        restarted(nodes)
        assert inhibited(nodes) == ["old"]
        nodes.post(OLD, ends_in_s=0, began_s=nodes.now_s)
        nodes.pass_s(5)
        nodes.post(OLD)
        assert inhibited(nodes) == []


def test_its_time_does_not_count_against_the_age_of_a_new_alert():
    with Nodes(CONFIG, extra="receivers: {team: {min_age: 5m}}") as nodes:
        restarted(nodes)
        nodes.post(NEW)
        nodes.pass_s(302)
        assert warnings_sent(nodes) == [1]

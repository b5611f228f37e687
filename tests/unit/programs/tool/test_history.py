"""What ``amfast-tool history`` makes of a node's history, for somebody who is tired."""

import re
from pathlib import Path

from amfast.programs.tool.history import _route, describe
from tests.support.alert_side import post
from tests.support.alerts import alert
from tests.support.histories import NodeWithHistory, run_node
from tests.support.history_entries import HOUR_S, silence


def test_each_entry_is_a_sentence(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        silence(node, "instance", "c")
        await node.clock.sleep(2)
        node.people.status = 503
        post(
            node.app.store,
            alert(ends=99, alertname="Down", instance="a", severity="critical"),
            alert(ends=99, alertname="Down", instance="b", severity="warning"),
            alert(ends=9 * HOUR_S, alertname="Down", instance="c"),
            alert(ends=9 * HOUR_S, alertname="Disk", team="night"),
        )
        await node.clock.sleep(40)
        node.people.status = 200
        await node.clock.sleep(70)
        node.app.silences.expire(next(iter(node.app.silences.list())).id, "mara")
        await node.clock.sleep(300)
        lines = [re.sub(r"attempt \d+", "attempt N", describe(entry)) for entry in await node.entries()]
        lines = [re.sub(r"until (\d+ \w+ )?\d\d:\d\d", "until T", line) for line in lines]
        assert lines == [
            "notified   team by webhook[0] of {alertname=Down}: 1 firing, 2 resolved (new alerts added): "
            "3 alerts, Down",
            'silence    of {instance="c"} was ended by mara; it was made by ops (node drain)',
            "ended      2 alerts, Down (expired: nobody sent it again)",
            "notified   team by webhook[0] of {alertname=Down}: 1 firing (first notification, at attempt N): "
            "Down instance=a severity=critical",
            "FAILED     team by webhook[0] of {alertname=Down}: unexpected status code 503; "
            "tries again after 1 attempt: Down instance=a severity=critical",
            "muted      for night by time interval always: Disk team=night",
            "silenced   until T by ops (node drain): Down instance=c",
            'inhibited  by Down instance=a severity=critical (rule "worse"): Down instance=b severity=warning',
            "fired      4 alerts, Down, Disk",
            'silence    of {instance="c"} until T by ops (node drain)',
        ]

    run_node(main, tmp_path)


def test_a_notification_that_never_arrived_is_not_said_to_wait_for_a_flush(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        node.people.status = 503
        post(node.app.store, alert(ends=60, alertname="Down"))
        await node.clock.sleep(1000)
        lines = [describe(entry) for entry in await node.entries("event=failed")]
        assert lines[0].endswith("have resolved meanwhile: unexpected status code 503: Down")

    run_node(main, tmp_path)


def test_groups_that_differ_in_any_label_or_in_their_route_read_differently(tmp_path: Path) -> None:
    config = """
route:
  receiver: team
  group_by: [a, b, c, d, e]
  routes: [{matchers: [a=x], continue: true}, {matchers: [b=x]}]
receivers: [{name: team, webhook_configs: [{url: 'http://team/'}]}]
"""

    async def main(node: NodeWithHistory) -> None:
        post(node.app.store, *(alert(ends=HOUR_S, a="x", b="x", c="x", d="x", e=last) for last in "12"))
        await node.clock.sleep(60)
        groups: dict[str, str] = {}
        lines = {describe(entry) + _route(entry, groups) for entry in await node.entries("event=notified")}
        assert len(lines) == 4

    run_node(main, tmp_path, config=config)


def test_an_alert_that_began_long_before_it_was_recorded_is_shown_with_its_start() -> None:
    alert = {"labels": {"alertname": "Down"}, "startsAt": "2026-01-01T08:00:00.000Z"}
    entry = {"event": "fired", "total": 1, "alerts": [alert]}
    assert describe(entry | {"at": "2026-01-01T08:01:00.000Z"}) == "fired      Down"
    assert describe(entry | {"at": "2026-01-01T08:04:00.000Z"}).startswith("fired      Down (had begun by ")


def test_a_line_does_not_take_some_alerts_of_a_storm_for_all() -> None:
    entry = {
        "event": "ended",
        "at": "2026-01-01T08:00:00.000Z",
        "alerts": [{"labels": {"alertname": "Disk"}}] * 2,
    }
    assert describe(entry | {"total": 2}) == "ended      2 alerts, Disk"
    assert describe(entry | {"total": 3}) == "ended      3 alerts, Disk and perhaps others"
    assert describe(entry | {"total": 3, "group": {"labels": {"alertname": "Disk"}}}).endswith("Disk")


def test_the_numbers_of_a_filtered_notification_are_not_taken_for_those_of_its_message() -> None:
    group = {"receiver": {"name": "team"}, "labels": {}}
    entry = {
        "event": "notified",
        "group": group,
        "integration": {"name": "slack", "index": 0},
        "reason": "repeat",
    }
    entry |= {"firing": 1, "resolved": 0, "alerts": [{"labels": {"alertname": "Disk"}}]}
    assert (
        describe(entry, ["alertname"])
        == "notified   team by slack[0]: 1 firing of those asked for (repeat): Disk"
    )

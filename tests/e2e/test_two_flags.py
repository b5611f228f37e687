"""Alerts are shared by nodes that have an address and peers, and no other flag of the cluster."""

from typing import TYPE_CHECKING

from tests.support.waiting import eventually, stays_quiet

from .api import alert, in_seconds
from .cluster import ProcessCluster
from .settings import config_text

if TYPE_CHECKING:
    from tests.support.programs import Programs
    from tests.support.sink import Sink

VALID_S = 8
RULES = 'inhibit_rules: [{source_matchers: [case="source"], target_matchers: [case="target"]}]\n'


def test_nodes_with_default_timers_behave_like_one_that_has_received_everything(
    programs: Programs, sink: Sink
) -> None:
    """The first node notifies at once of whatever it believes. `test_shared_alerts.py` waits for all turns."""
    cluster = ProcessCluster(programs, ["amfast"] * 3, config_text(sink.url(), group_wait_s=2) + RULES)
    for node in cluster:
        node.timers = ()
    cluster.start()
    first, second, last = cluster.by_position()
    moved, balanced = alert("moved"), alert("balanced")

    first.api.post_alerts(moved, balanced | {"endsAt": in_seconds(VALID_S)})
    last.api.post_alerts(alert("source"), alert("orphan"))
    first.wait_alert("orphan")
    last.kill()
    first.api.post_alerts(alert("target"))
    for _ in range(VALID_S + 2):  # The only report that the first node has received ends meanwhile.
        second.api.post_alerts(balanced | {"endsAt": in_seconds(VALID_S)})
        if sink.statuses("moved") == ["firing"]:
            second.api.post_alerts(moved | {"endsAt": in_seconds(0)})
        stays_quiet(1)
    second.api.post_alerts(balanced | {"endsAt": in_seconds(3600)})
    for case in ("moved", "orphan", "balanced", "source"):
        sink.wait_for(case)
    second.api.post_alerts(moved | {"endsAt": in_seconds(0)})

    sink.wait_for("moved", 2)
    assert {case: sink.statuses(case) for case in ("orphan", "moved", "balanced", "source", "target")} == {
        "orphan": ["firing"],
        "moved": ["firing", "resolved"],
        "balanced": ["firing"],
        "source": ["firing"],
        "target": [],
    }
    states = {"orphan": "active", "balanced": "active", "source": "active", "target": "suppressed"}
    eventually(
        lambda: all(
            {one["labels"]["case"]: one["status"]["state"] for one in node.api.alerts()} == states
            for node in (first, second)
        ),
        "both survivors list the same",
    )

"""Three nodes behind a real Prometheus, asked with the real amtool."""

from typing import TYPE_CHECKING

import pytest

from tests.support.waiting import stays_quiet

from .compositions import MIXED
from .settings import GROUP_INTERVAL_WITH_RESOLVE_S, config_text, quiet_s

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from tests.support.sink import Sink

    from .amtool import Amtool
    from .cluster import ProcessCluster, StartCluster
    from .prometheus import Target


@pytest.mark.parametrize("kinds", MIXED)
def test_a_silence_added_by_amtool_spreads_and_keeps_its_alert_from_being_notified(
    kinds: Sequence[str],
    start_cluster: StartCluster,
    watch_with_prometheus: Callable[[ProcessCluster], Target],
    sink: Sink,
    amtool: Amtool,
) -> None:
    cluster = start_cluster(kinds, config_text(sink.url()))
    target = watch_with_prometheus(cluster)
    silenced = [f"silenced on {node.name}" for node in cluster]
    for node, case in zip(cluster, silenced, strict=True):
        silence_id = amtool.add_silence(node, f"case={case}")
        for other in cluster:
            other.wait_silence(silence_id, "active")
            assert silence_id in amtool.silence_ids(other)
    for case in [*silenced, "loud"]:
        target.break_down(case)
    for node in cluster:
        assert {node.wait_alert(case)["status"]["state"] for case in silenced} == {"suppressed"}
    sink.wait_for("loud")
    stays_quiet(quiet_s(len(cluster)))
    assert [sink.statuses(case) for case in [*silenced, "loud"]] == [[], [], [], ["firing"]]


def test_flushes_take_the_short_way_and_alerts_are_notified_once_while_the_nodes_before_the_last_are_killed(
    start_cluster: StartCluster,
    watch_with_prometheus: Callable[[ProcessCluster], Target],
    sink: Sink,
    amtool: Amtool,
) -> None:
    kinds = "amfast", "go", "amfast"
    cluster = start_cluster(kinds, config_text(sink.url(), group_interval_s=GROUP_INTERVAL_WITH_RESOLVE_S))
    target = watch_with_prometheus(cluster)
    survivor = [node for node in cluster.by_position() if node.kind == "amfast"][-1]
    cases = []
    for victim in [None, *(node for node in cluster.by_position() if node is not survivor)]:
        if victim is not None:
            stays_quiet(2)  # A node that dies before its entry has left it causes a copy.
            victim.kill()
        cases.append(f"after {len(cases)} kills")
        target.break_down(cases[-1])
        sink.wait_for(cases[-1])
        survivor.wait_alert(cases[-1])
        assert cases[-1] in amtool.alert_cases(survivor)
        target.repair(cases[-1])
        sink.wait_for(cases[-1], count=2)
    stays_quiet(quiet_s(1, GROUP_INTERVAL_WITH_RESOLVE_S))
    assert [sink.statuses(case) for case in cases] == [["firing", "resolved"]] * len(cluster)
    short, long = (survivor.api.metric(f'amfast_flushes_total{{way="{way}"}}') for way in ("short", "long"))
    assert short >= 2 * len(cases) > long

"""Three real nodes behave like one, although each alert is posted to one of them only.

A node that dies and repeats through a load balancer are in `test_two_flags.py` and `test_balancer.py`.
"""

from typing import TYPE_CHECKING

import pytest

from tests.support.programs import Programs
from tests.support.sink import Sink
from tests.support.waiting import eventually, stays_quiet

from .api import alert, in_seconds
from .cluster import ProcessCluster
from .settings import GROUP_INTERVAL_WITH_RESOLVE_S, config_text, quiet_s

if TYPE_CHECKING:
    from collections.abc import Iterator

    from .node import RestartableNode

GROUP_WAIT_S = 3
QUIET_S = quiet_s(3, GROUP_INTERVAL_WITH_RESOLVE_S)
RULES = """\
inhibit_rules:
- {source_matchers: [case="source"], target_matchers: [case="target"]}
"""


@pytest.fixture(scope="module")
def people() -> Iterator[Sink]:
    sink = Sink()
    yield sink
    sink.close()


@pytest.fixture(scope="module")
def nodes(tmp_path_factory: pytest.TempPathFactory, people: Sink) -> Iterator[ProcessCluster]:
    programs = Programs(tmp_path_factory.mktemp("shared"))
    config = config_text(
        people.url(), group_wait_s=GROUP_WAIT_S, group_interval_s=GROUP_INTERVAL_WITH_RESOLVE_S
    )
    try:
        cluster = ProcessCluster(programs, ["amfast"] * 3, config + RULES)
        cluster.start()
        yield cluster
    finally:
        programs.stop()


def restart_empty(node: RestartableNode) -> None:
    node.data_folder = node.data_folder.with_name(f"{node.data_folder.name}-new")
    node.start()
    node.wait_ready(3)


def test_an_alert_fires_at_one_node_and_is_resolved_at_another(nodes: ProcessCluster, people: Sink) -> None:
    fired = alert("moved")
    nodes[0].api.post_alerts(fired | {"endsAt": in_seconds(3600)})
    people.wait_for("moved")
    nodes[1].api.post_alerts(fired | {"endsAt": in_seconds(0)})
    people.wait_for("moved", 2)
    stays_quiet(QUIET_S)
    assert people.statuses("moved") == ["firing", "resolved"]
    assert [node.api.alert_of("moved") for node in nodes] == [None] * 3


def test_a_source_at_one_node_inhibits_a_target_at_another(nodes: ProcessCluster, people: Sink) -> None:
    nodes[0].api.post_alerts(alert("source"))
    nodes[1].api.post_alerts(alert("target"))
    people.wait_for("source")
    stays_quiet(quiet_s(3))
    assert people.statuses("target") == []
    assert [node.wait_alert("target")["status"]["state"] for node in nodes] == ["suppressed"] * 3


def test_a_node_with_an_empty_folder_lists_all_alerts_once_it_is_ready(nodes: ProcessCluster) -> None:
    nodes[0].api.post_alerts(alert("earlier"))
    nodes[2].terminate()
    restart_empty(nodes[2])
    assert nodes[2].api.alert_of("earlier") is not None


def test_the_status_says_with_whom_a_node_shares(nodes: ProcessCluster) -> None:
    def shown() -> list[object]:
        return sorted(str(peer.get("sharesAlerts")) for peer in nodes[0].api.status()["cluster"]["peers"])

    eventually(lambda: shown() == ["None", "True", "True"], "the node shares with both others")

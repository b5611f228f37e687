"""Real nodes share alerts with the members of their installation, whatever is rolled out, and with no others."""

from typing import TYPE_CHECKING

import bcrypt

from tests.support.waiting import eventually, stays_quiet

from .api import alert, call, in_seconds
from .cluster import ProcessCluster
from .node import RestartableNode
from .settings import config_text, quiet_s

if TYPE_CHECKING:
    from collections.abc import Iterable

    from tests.support.programs import Programs
    from tests.support.sink import Sink

    from .cluster import StartCluster

UPDATES = 'alertmanager_cluster_messages_received_total{msg_type="update"}'


def share(nodes: Iterable[RestartableNode], step: str) -> None:
    """Post an alert to each node, and wait until each lists all of them."""
    cases = {node: f"{step} at {node.name}" for node in nodes}
    for node, case in cases.items():
        node.api.post_alerts(alert(case))
    for node in cases:
        for case in cases.values():
            node.wait_alert(case)


def slow_but_for_loud(sink: Sink) -> str:
    """A configuration that notifies of `loud` alerts only, so that the others put nothing into the gossip."""
    routes = '  routes: [{matchers: [case=~"loud.*"], group_wait: 0s}]\nreceivers:'
    return config_text(sink.url(), group_wait_s=3600, group_interval_s=3600).replace("receivers:", routes)


def test_a_member_that_cannot_share_gets_no_new_message_logs_nothing_and_keeps_its_promises(
    programs: Programs, sink: Sink
) -> None:
    config = slow_but_for_loud(sink)
    other = RestartableNode(programs, "other", "go", config)
    other.start()
    cluster = ProcessCluster(programs, ["amfast"] * 2, config)
    other.wait_members(1)
    for node in cluster:
        node.start([other.gossip_address])
    for node in (*cluster, other):
        node.wait_ready(3)

    share(cluster, "before")
    cluster[0].config_file.write_text(f"{config}# changed\n")
    assert cluster[0].api.reload() == (200, "")
    share(cluster, "after")
    cluster[1].api.post_alerts(alert("before at node-0") | {"endsAt": in_seconds(0)})
    eventually(lambda: cluster[0].api.alert_of("before at node-0") is None, "the resolution is shared")
    for path in ("history", "explain?filter=a=b", "receivers", "cluster"):
        assert call("GET", f"{cluster[0].api.base_url}/api/v2/{path}")[0] == 200
    assert cluster[0].api.not_sharing_because() == ["", "it does not share alerts"]
    assert other.api.alerts() == []
    assert other.api.metric(UPDATES) == 0  # It counts every user message, even one that it cannot read.

    cluster.nodes.append(other)
    cluster.post_alert(alert("loud at all"))
    cluster[0].api.post_alerts(alert("loud at amfast"))
    other.api.post_alerts(alert("loud at the other"))
    cases = ["loud at all", "loud at amfast", "loud at the other"]
    stays_quiet(quiet_s(3, 0))
    for case in cases:
        sink.wait_for(case)
    assert [sink.statuses(case) for case in cases] == [["firing"]] * 3
    assert other.complaints() == []


def test_a_rolling_reload_and_a_rolling_restart_do_not_interrupt_sharing(
    start_cluster: StartCluster, sink: Sink
) -> None:
    config = slow_but_for_loud(sink)
    cluster = start_cluster(["amfast"] * 3, config)
    for node in cluster:
        node.config_file.write_text(f"{config}templates: [reloaded/*]\n")
        assert node.api.reload() == (200, "")
        share(cluster, f"reload of {node.name}")
    for node in cluster:
        node.terminate()
        share(cluster.others(node), f"stop of {node.name}")
        node.config_file.write_text(f"{config}templates: [restarted/*]\n")
        node.start()
        node.wait_ready(3)
        share(cluster, f"start of {node.name}")
    assert [len(node.api.alerts()) for node in cluster] == [3 * (3 + 2 + 3)] * 3
    assert [line for node in cluster for line in node.complaints() if "not shared" in line] == []


def test_two_installations_that_meet_do_not_page_the_people_of_each_other(
    programs: Programs, sink: Sink
) -> None:
    cluster = ProcessCluster(programs, ["amfast"] * 2, "")
    for node in cluster:
        node.config_file.write_text(config_text(sink.url(f"/{node.name}")))
    cluster.start()
    for node in cluster:
        node.api.post_alerts(alert(node.name))
    for node in cluster:
        assert sink.wait_for(node.name).path == f"/{node.name}"
    for node in cluster:
        assert [one["labels"]["case"] for one in node.api.alerts()] == [node.name]
        assert node.api.not_sharing_because() == ["its configuration differs"]
        assert sum("Alerts are not shared with a peer" in line for line in node.complaints()) == 1


def test_passwords_switch_sharing_off_with_one_line_of_the_log_whose_advice_switches_it_on(
    programs: Programs, sink: Sink
) -> None:
    web = programs.folder / "web.yml"
    web.write_text(f"basic_auth_users: {{me: '{bcrypt.hashpw(b'secret', bcrypt.gensalt(4)).decode()}'}}")
    cluster = ProcessCluster(programs, ["amfast"] * 2, slow_but_for_loud(sink))
    for node in cluster:
        node.flags, node.api.login = [f"--web.config.file={web}"], "me:secret"
    cluster.start()
    cluster[0].api.post_alerts(alert("loud and private"))
    sink.wait_for("loud and private")
    assert cluster[1].api.alerts() == []
    assert [node.api.not_sharing_because() for node in cluster] == [["sharing is off on this node"]] * 2
    for node in cluster:
        node.terminate()
        (line,) = [line for line in node.program.log_file.read_text().splitlines() if "=sharing" in line]
        assert "set --cluster.tls-config, or --cluster.trust-network" in line
        node.flags = [*node.flags, "--cluster.trust-network"]
    cluster.start()
    share(cluster, "with the flag")

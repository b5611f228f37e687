"""The log entries of many groups reach real members of every kind before their peer wait is over."""

from typing import TYPE_CHECKING

import pytest

from tests.support.waiting import stays_quiet

from .api import alert
from .node import RestartableNode
from .settings import PEER_TIMEOUT_S, config_text, quiet_s

if TYPE_CHECKING:
    from collections.abc import Sequence

    from tests.support.programs import Programs
    from tests.support.sink import Sink

GROUPS = 50
_SENT_BY_TCP = 'alertmanager_oversized_gossip_message_sent_total{key="nfl"}'


@pytest.mark.parametrize("kinds", [("amfast", "amfast", "amfast"), ("amfast", "amfast", "go")], ids="-".join)
def test_a_burst_is_notified_once_and_goes_in_batches_only_if_all_members_take_them(
    kinds: Sequence[str], programs: Programs, sink: Sink
) -> None:
    config = config_text(sink.url(), group_interval_s=60)
    flags = [f"--cluster.peer-timeout={2 * PEER_TIMEOUT_S}s", "--cluster.gossip-interval=200ms"]
    # A name that begins with "-" sorts before the ULID of any member, so this node is the first to notify.
    first = RestartableNode(programs, "first", kinds[0], config, flags=[*flags, "--cluster.peer-name=-first"])
    others = [
        RestartableNode(programs, f"node-{i}", kind, config, flags=flags) for i, kind in enumerate(kinds[1:])
    ]
    nodes = [first, *others]
    for node in nodes:
        node.timers = ["--cluster.settle-timeout=5s", "--cluster.reconnect-interval=1s"]
        node.start([other.gossip_address for other in nodes if other is not node])
    for node in nodes:
        node.wait_ready(len(nodes))

    cases = [f"burst {number}" for number in range(GROUPS)]
    for node in nodes:
        node.api.post_alerts(*map(alert, cases))
    for case in cases:
        sink.wait_for(case)
    stays_quiet(2 * quiet_s(len(nodes), 0))
    assert [sink.statuses(case) for case in cases] == [["firing"]] * GROUPS
    assert (first.api.metric(_SENT_BY_TCP) > 0) == (set(kinds) == {"amfast"})

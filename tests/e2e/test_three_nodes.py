"""Three real nodes, before each commit. The test only waits for what must come, so a busy machine cannot fail it."""

from typing import TYPE_CHECKING

from .api import alert, matcher, silence
from .settings import config_text

if TYPE_CHECKING:
    from tests.support.sink import Sink

    from .cluster import StartCluster


def test_three_nodes_share_silences_and_alerts_and_notify_when_one_has_died(
    start_cluster: StartCluster, sink: Sink
) -> None:
    cluster = start_cluster(["amfast"] * 3, config_text(sink.url()))
    first, second, last = cluster.by_position()

    silence_id = last.api.add_silence(silence(matcher("case", "silenced")))
    for node in cluster:
        node.wait_silence(silence_id, "active")
    second.api.post_alerts(alert("silenced"), alert("shared"))
    for node in cluster:
        assert node.wait_alert("silenced")["status"]["silencedBy"] == [silence_id]
    sink.wait_for("shared")

    first.kill()
    last.api.post_alerts(alert("after the kill"))
    sink.wait_for("after the kill")
    assert sink.statuses("silenced") == []

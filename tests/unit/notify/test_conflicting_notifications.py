"""Two nodes that cannot reach each other send contradicting notifications at the same moment.

The log keeps the one that was confirmed last; the receiver may have taken the other one last.
"""

import pytest

from amfast.model.alert import Alert
from tests.support.alerts import alert
from tests.support.pipelines import FakeIntegration, PipelineNode
from tests.support.states import marshalled
from tests.support.virtual import VirtualClock, run_virtual

FIRES, IS_OVER, OTHER = alert(i="1"), alert(i="1", ends=0), alert(i="2")


async def crossed(
    clock: VirtualClock, *alert_sets: tuple[Alert, ...]
) -> tuple[list[PipelineNode], FakeIntegration]:
    """Nodes that notify the first alerts together, then one of the other sets each, and then reconnect."""
    webhook = FakeIntegration(clock)
    nodes = [PipelineNode(clock, webhook) for _ in alert_sets[1:]]
    await nodes[0].flush(*alert_sets[0])
    for node in nodes[1:]:
        node.nflog.merge(marshalled(nodes[0].nflog))
    await clock.sleep(300)
    for node, word in zip(nodes, alert_sets[1:], strict=True):
        await node.flush(*word)
        await clock.sleep(0.2)
    logs = [marshalled(node.nflog) for node in nodes]
    for node in nodes:
        for log in logs:
            node.nflog.merge(log)
    assert len({marshalled(node.nflog) for node in nodes}) == 1, (
        "what goes from peer to peer is as it was written"
    )
    for one in nodes:
        one.nflog.on_change = lambda record: [node.nflog.merge(record) for node in nodes] and None
    webhook.sent.clear()
    await clock.sleep(300)
    return nodes, webhook


@pytest.mark.parametrize("now", [FIRES, IS_OVER])
@pytest.mark.parametrize("crossing", [(FIRES, IS_OVER), (IS_OVER, FIRES)])
def test_an_alert_on_which_they_contradicted_each_other_is_notified_again_once(
    crossing: tuple[Alert, Alert], now: Alert
) -> None:
    async def main(clock: VirtualClock) -> None:
        nodes, webhook = await crossed(clock, (FIRES,), *((one, OTHER) for one in crossing))
        for _ in range(2):
            for node in nodes:
                await node.flush(now, OTHER)
                await clock.sleep(10)
        assert [names for _, _, names in webhook.sent] == [["1", "2"]]

    run_virtual(main)


def test_an_alert_on_which_they_agreed_is_not_notified_again() -> None:
    async def main(clock: VirtualClock) -> None:
        nodes, webhook = await crossed(clock, (FIRES,), (FIRES, OTHER), (FIRES, OTHER))
        for node in nodes:
            await node.flush(FIRES, OTHER)
        assert webhook.sent == []

    run_virtual(main)


def test_an_alert_that_was_notified_since_is_not_doubted() -> None:
    async def main(clock: VirtualClock) -> None:
        webhook = FakeIntegration(clock)
        here, there, third = (PipelineNode(clock, webhook) for _ in range(3))
        for node in (here, there):
            await node.flush(FIRES, OTHER)
        await clock.sleep(300)
        await here.flush(FIRES, OTHER, alert(i="3"))
        await clock.sleep(0.2)
        await there.flush(IS_OVER, OTHER)
        await clock.sleep(300)
        third.nflog.merge(marshalled(here.nflog))
        await third.flush(FIRES, OTHER)
        await third.flush(FIRES, OTHER, alert(i="4"))
        for node in (third, there):
            here.nflog.merge(marshalled(node.nflog))
        webhook.sent.clear()
        await here.flush(FIRES, OTHER, alert(i="4"))
        assert webhook.sent == []

    run_virtual(main)

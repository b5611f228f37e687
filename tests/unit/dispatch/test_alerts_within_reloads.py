"""An alert that comes in the middle of a reload is notified when it would be without the reload."""

import pytest

from amfast.dispatch.dispatcher import Dispatcher
from tests.support.alert_side import post
from tests.support.alerts import alert
from tests.support.services.base import as_text
from tests.support.small_cluster import DeliveryCluster, Hook
from tests.support.virtual import VirtualClock, run_virtual

CONFIG = """
route: {receiver: pager, group_by: [i]}
receivers: [{name: pager, webhook_configs: [{url: 'http://pager/'}]}]
inhibit_rules: [{source_matchers: [i=source], target_matchers: [k=muted]}]
"""
WAITS_FOR_MUTES = "receivers: {pager: {resolve_while_muted: false}}"
STEPS = ["begin", "succeed", "run"]
"""Before these methods the old groups are halted, the new ones lack their timers, and the new ones have them."""


async def reload_with_posts(cluster: DeliveryCluster, monkeypatch, **alerts_by_step) -> None:
    """Reload, and post each alert just before a method of the new dispatcher."""
    node = cluster.nodes[0]

    def posting_first(step, posted):
        def method(*arguments, **named):
            post(node.store, posted)
            return step(*arguments, **named)

        return method

    for name, posted in alerts_by_step.items():
        monkeypatch.setattr(Dispatcher, name, posting_first(getattr(Dispatcher, name), posted))
    await node.coordinator.apply(cluster.load())


@pytest.mark.parametrize("step", STEPS)
def test_a_group_that_only_owes_a_resolution_pages_a_new_alert_after_group_wait(step, monkeypatch) -> None:
    async def main(clock: VirtualClock) -> None:
        pager = Hook(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, CONFIG, {"pager": pager}, extra=WAITS_FOR_MUTES) as cluster:
            store = cluster.nodes[0].store
            post(store, alert(i="db", k="muted"))
            await clock.sleep(50)
            post(store, alert(i="source", starts=50), alert(i="db", k="muted", ends=50))
            await clock.sleep(350)
            await reload_with_posts(cluster, monkeypatch, **{step: alert(i="db", k="new", starts=400)})
            await clock.sleep(300)
        assert [round(message.at_s) for message in pager.arrived] == [30, 80, 430]

    run_virtual(main)


def next_page_s(monkeypatch, beside: list[str], **alerts_by_step) -> int:
    """An alert ends while its repeat is retried. A reload follows at 400 s, and the regular flush at 630 s."""

    async def main(clock: VirtualClock) -> int:
        pager = Hook(lambda: clock.elapsed_s)
        async with DeliveryCluster(
            clock, CONFIG.replace("[i]}", "[i], repeat_interval: 299s}"), {"pager": pager}
        ) as cluster:
            store = cluster.nodes[0].store
            post(store, alert(i="db", k="flapping"), *(alert(i="db", k=name) for name in beside))
            await clock.sleep(300)
            pager.answer = lambda _call: as_text(503)
            await clock.sleep(31)
            post(store, alert(i="db", k="flapping", ends=331))
            await clock.sleep(5)
            del pager.answer
            await clock.sleep(64)
            await reload_with_posts(cluster, monkeypatch, **alerts_by_step)
            await clock.sleep(300)
        return next(round(message.at_s) for message in pager.arrived if message.at_s >= 400)

    return run_virtual(main)


@pytest.mark.parametrize("step", STEPS)
@pytest.mark.parametrize("beside", [[], ["steady"]])
@pytest.mark.parametrize("starts_s", [0, 400])
@pytest.mark.parametrize("does_group_grow", [False, True])
def test_an_alert_whose_end_a_retry_has_sent_is_paged_soon_when_it_fires_again(
    step, beside, starts_s, does_group_grow, monkeypatch
) -> None:
    posts = {"succeed": alert(i="db", k="over", ends=390)} if does_group_grow else {}
    posts[step] = alert(i="db", k="flapping", starts=starts_s)
    assert next_page_s(monkeypatch, beside, **posts) == 430


@pytest.mark.parametrize("step", STEPS)
def test_an_alert_that_nobody_awaits_keeps_to_group_interval(step, monkeypatch) -> None:
    assert next_page_s(monkeypatch, ["steady"], **{step: alert(i="db", k="new", starts=400)}) == 630

"""An alert that comes in the middle of a reload is notified when it would be without the reload."""

import pytest

from amfast.dispatch.dispatcher import Dispatcher
from tests.support.alert_side import post
from tests.support.alerts import alert
from tests.support.nodes import SETTLED_S, Nodes
from tests.support.services.base import as_text
from tests.support.services.hook import Hook

CONFIG = """
route: {receiver: pager, group_by: [i]}
receivers: [{name: pager, webhook_configs: [{url: 'http://pager/'}]}]
inhibit_rules: [{source_matchers: [i=source], target_matchers: [k=muted]}]
"""
WAITS_FOR_MUTES = "receivers: {pager: {resolve_while_muted: false}}"
STEPS = ["begin", "succeed", "run"]
"""Before these methods the old groups are halted, the new ones lack their timers, and the new ones have them."""


def reload_with_posts(nodes: Nodes, monkeypatch, **alerts_by_step) -> None:
    """Reload, and post each alert just before a method of the new dispatcher."""
    store = nodes.nodes[0].app.store

    def posting_first(step, posted):
        def method(*arguments, **named):
            post(store, posted)
            return step(*arguments, **named)

        return method

    for name, posted in alerts_by_step.items():
        monkeypatch.setattr(Dispatcher, name, posting_first(getattr(Dispatcher, name), posted))
    nodes.reload()


@pytest.mark.parametrize("step", STEPS)
def test_a_group_that_only_owes_a_resolution_pages_a_new_alert_after_group_wait(step, monkeypatch) -> None:
    with Nodes(CONFIG, extra=WAITS_FOR_MUTES) as nodes:
        pager = nodes.serve("pager", Hook)
        nodes.post({"i": "db", "k": "muted"})
        nodes.pass_s(50)
        nodes.post({"i": "source"})
        nodes.post({"i": "db", "k": "muted"}, ends_in_s=0)
        nodes.pass_s(350)
        reload_with_posts(nodes, monkeypatch, **{step: alert(i="db", k="new", starts=SETTLED_S + 400)})
        nodes.pass_s(300)
    assert [round(message.at_s) for message in pager.arrived] == [30, 80, 430]


def next_page_s(monkeypatch, beside: list[str], **alerts_by_step) -> int:
    """An alert ends while its repeat is retried. A reload follows at 400 s, and the regular flush at 630 s."""
    with Nodes(CONFIG.replace("[i]}", "[i], repeat_interval: 299s}")) as nodes:
        pager = nodes.serve("pager", Hook)
        nodes.post(*({"i": "db", "k": name} for name in ("flapping", *beside)))
        nodes.pass_s(300)
        pager.outage = as_text(503)
        nodes.pass_s(31)
        nodes.post({"i": "db", "k": "flapping"}, ends_in_s=0)
        nodes.pass_s(5)
        pager.outage = None
        nodes.pass_s(64)
        reload_with_posts(nodes, monkeypatch, **alerts_by_step)
        nodes.pass_s(300)
    return next(round(message.at_s) for message in pager.arrived if message.at_s >= 400)


@pytest.mark.parametrize("step", STEPS)
@pytest.mark.parametrize(
    ("beside", "starts_s", "does_group_grow"),
    [([], 0, False), ([], 400, True), (["steady"], 0, True), (["steady"], 400, False)],
)
def test_an_alert_whose_end_a_retry_has_sent_is_paged_soon_when_it_fires_again(
    step, beside, starts_s, does_group_grow, monkeypatch
) -> None:
    posts = {"succeed": alert(i="db", k="over", ends=SETTLED_S + 390)} if does_group_grow else {}
    posts[step] = alert(i="db", k="flapping", starts=SETTLED_S + starts_s)
    assert next_page_s(monkeypatch, beside, **posts) == 430


@pytest.mark.parametrize("step", STEPS)
def test_an_alert_that_nobody_awaits_keeps_to_group_interval(step, monkeypatch) -> None:
    assert (
        next_page_s(monkeypatch, ["steady"], **{step: alert(i="db", k="new", starts=SETTLED_S + 400)}) == 630
    )

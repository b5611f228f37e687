"""A flush has all that a request says about its group or nothing of it, however many steps the node takes for it."""

import asyncio
import json
from functools import partial

import pytest

from amfast.dispatch.route_cache import RouteCache
from amfast.dispatch.snapshots import take_snapshot
from amfast.matching.budget import OverBudgetError
from amfast.matching.search_thread import SearchThread
from amfast.model.timestamp import NS
from amfast.runtime.slices import STEP_ITEMS, completed
from tests.support.alert_restarts import Life, People
from tests.support.alert_side import body_of
from tests.support.alerts import alert
from tests.support.group_rows import sorted_rows
from tests.support.nodes import Nodes
from tests.support.virtual import run_virtual

CONFIG = """
route:
  receiver: page
  group_by: [group]
  group_wait: 0s
  group_interval: 1m
  routes: [{matchers: [late=~"n.*"], group_by: [i]}]
receivers: [{name: page, webhook_configs: [{url: 'http://page/', send_resolved: true}]}]
"""
TIMEOUT_NS = 300 * NS


def counts(people):
    """The numbers of firing and of resolved alerts in each new notification."""
    return [(len(firing.split()), len(resolved.split())) for _, firing, resolved in people.news()]


def run(main, folder):
    async def start(clock):
        people = People(clock)
        life = await Life(folder, people, clock, CONFIG).start()
        await main(life, people)
        await life.crash()

    run_virtual(start)


def test_a_body_that_is_stored_in_parts_is_notified_as_one(tmp_path, monkeypatch):
    monkeypatch.setattr("amfast.alerts.store.PART_EFFORT", 2000)

    async def main(life, people):
        await life.store.post_in_parts(body_of(*(alert(i=str(n), ends=9000) for n in range(500))), TIMEOUT_NS)
        await life.clock.sleep(100)
        assert counts(people) == [(500, 0)]

    run(main, tmp_path)


def test_a_body_that_is_routed_in_steps_is_notified_as_one(tmp_path):
    async def main(life, people):
        others = [alert(i=f"other{n}", group=str(n), ends=9000) for n in range(20 * STEP_ITEMS)]
        first, last = alert(i="first", ends=9000), alert(i="last", late="yes", ends=9000)
        life.store.try_post(body_of(first, *others, last), TIMEOUT_NS, 1 << 40)
        await life.store.catch_up()
        await life.clock.sleep(100)
        assert [firing for _, firing, _ in people.news() if "other" not in firing] == ["first last"]

    run(main, tmp_path)


@pytest.mark.parametrize(
    ("search_s", "expected"),
    [(0.5, [(0, "quick slow", "")]), (30, [(1, "quick", ""), (60, "quick slow", "")])],
)
def test_a_flush_waits_up_to_a_second_for_an_alert_whose_route_needs_a_long_search(
    tmp_path, monkeypatch, search_s, expected
):
    route = RouteCache.of

    def route_quick_ones(destinations, labels, budget):
        if labels.get("late") and budget is not None:
            raise OverBudgetError
        return route(destinations, labels, budget)

    async def search(_thread, work):
        await asyncio.sleep(search_s)
        return work(None)

    monkeypatch.setattr(RouteCache, "of", route_quick_ones)
    monkeypatch.setattr(SearchThread, "within_budget_or_apart", search)

    async def main(life, people):
        life.post(alert(i="quick", ends=9000), alert(i="slow", late="yes", ends=9000))
        await life.clock.sleep(100)
        assert people.news() == expected

    run(main, tmp_path)


def test_a_request_that_comes_while_a_flush_copies_the_alerts_is_left_to_the_next_flush(tmp_path):
    async def main(life, _people):
        names = [str(n) for n in range(3 * STEP_ITEMS)]
        life.post(*(alert(i=name, ends=9000) for name in names))
        await life.clock.sleep(10)
        (members,) = sorted_rows(life.queries.dispatcher)
        copying = take_snapshot(members, life.clock.now_ns())
        next(copying)
        life.post(*(alert(i=name, ends=10) for name in names))
        snapshot = completed(copying)
        assert len(snapshot.alerts().firing) == len(names)
        assert snapshot.forget_resolved() == 0

    run(main, tmp_path)


def test_a_flush_that_begins_late_has_the_resolutions_of_a_request_whose_new_alerts_it_has(tmp_path):
    async def main(life, people):
        life.post(alert(i="old", ends=9000))
        await life.clock.sleep(10)
        people.news()
        life.post(alert(i="old", ends=10), alert(i="new", ends=9000))
        (group,) = life.queries.dispatcher.groups()
        group.flush_by(life.clock.us_at(9.9))
        await life.clock.sleep(1)
        assert people.news() == [(10, "new", "old")]

    run(main, tmp_path)


def test_requests_that_overlap_without_end_do_not_keep_a_group_from_its_flush(tmp_path):
    async def main(life, people):
        life.post(alert(i="1", ends=9000))
        for number in range(100):
            life.store.arrivals.begin(number, 5)
            life.store.arrivals.end(number - 1)
            await life.clock.sleep(0.1)
        assert people.news() == [(1, "1", "")]

    run(main, tmp_path)


@pytest.mark.parametrize("is_in_parts", [False, True])
def test_a_request_to_a_peer_is_notified_as_one_although_its_copies_take_many_answers(
    monkeypatch, is_in_parts
):
    monkeypatch.setattr("amfast.sharing.source.RECORDS_MAX", 20)
    monkeypatch.setattr("amfast.sharing.source.PAGE_BYTES", 500)
    monkeypatch.setattr("amfast.alerts.store.PART_EFFORT", 2000)
    with Nodes(CONFIG, 2) as nodes:
        second = nodes.nodes[1]
        store = second.app.store
        body = json.dumps([{"labels": {"i": str(n)}} for n in range(100)]).encode()
        if is_in_parts:
            monkeypatch.setattr(store._clock, "pause", partial(store._clock.sleep, 0.02))
            second.process.spawn(store.post_in_parts(body, TIMEOUT_NS))
        else:
            nodes.loop.at(nodes.loop.now_us, second.post, body)
        nodes.pass_s(100)
        assert [(message.node, len(message.firing)) for message in nodes.notified] == [(0, 100)]

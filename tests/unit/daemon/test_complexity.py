"""Work and memory grow no faster than their input. The tests count operations, not time."""

import json
import random
import resource
import tracemalloc
from collections.abc import Iterable
from concurrent.futures import ProcessPoolExecutor
from multiprocessing import get_context
from pathlib import Path

import pytest

from amfast._ext.alerts.table import StoredAlert
from amfast.dispatch.route_cache import RouteCache
from amfast.matching.matcher import MatcherMode, parse_matchers
from amfast.model.timestamp import NS, format_nano
from amfast.web.ports import AlertFilter
from tests.support.alert_side import FAR_NS, AlertSide
from tests.support.alerts import at
from tests.support.group_rows import sorted_rows
from tests.support.seed import SEED
from tests.support.virtual import START_NS, VirtualClock, run_virtual

TWO_RECEIVERS = """
route:
  receiver: often
  group_by: [alertname]
  group_wait: 1s
  group_interval: 10s
  routes:
  - {receiver: often, continue: true}
  - {receiver: seldom, group_wait: 1h}
receivers: [{name: often}, {name: seldom}]
"""


def post(side: AlertSide, numbers: Iterable[int], ends: float) -> None:
    """Post alerts of one name, each with a text of its own."""
    alerts = [
        {
            "labels": {"alertname": "Down", "instance": f"host-{number:06}"},
            "annotations": {"summary": f"host-{number:06} does not answer"},
            "startsAt": format_nano(at(-1)),
            "endsAt": format_nano(at(ends)),
        }
        for number in numbers
    ]
    side.store.post(json.dumps(alerts).encode(), FAR_NS)


def listed(portions: Iterable[bytes]) -> list[int]:
    return sorted(int(one["labels"]["instance"][5:]) for one in json.loads(b"".join(portions)))


def test_one_alert_posted_in_thousands_of_ways_by_one_body_is_noted_once() -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock)
        ways = json.dumps(
            [{"labels": {"a": "1"}, "annotations": {"b": str(n)}} for n in range(5000)]
        ).encode()
        side.store.post(ways, FAR_NS)
        others = ways.replace(b'"b"', b'"c"')
        tracemalloc.start()
        try:
            side.store.post(others, FAR_NS)
            _now, most_bytes = tracemalloc.get_traced_memory()
        finally:
            tracemalloc.stop()
        assert len(side.store) == 1
        assert most_bytes < 5000

    run_virtual(main)


def test_the_routes_are_asked_once_for_all_new_alerts_of_one_kind(monkeypatch: pytest.MonkeyPatch) -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock)
        asked: list[object] = []
        find = RouteCache.of
        monkeypatch.setattr(RouteCache, "of", lambda *args: asked.append(args) or find(*args))
        post(side, range(1000), 100)
        assert len(asked) == 1
        assert len(sorted_rows(side.dispatcher)[0]) == 1000

    run_virtual(main)


@pytest.mark.parametrize(
    "matcher",
    [
        "instance=host-000007",
        "instance=~.*-0+7",
        "instance!~(?i)HOST-0+7",
        "instance=~host-.*([^7]|[1-9]0?7)",
    ],
)
def test_the_routes_are_asked_once_for_all_values_that_their_matchers_do_not_tell_apart(
    monkeypatch: pytest.MonkeyPatch, matcher: str
) -> None:
    async def main(clock: VirtualClock) -> None:
        route = {"receiver": "a", "routes": [{"receiver": "b", "matchers": [matcher]}]}
        side = AlertSide(clock, json.dumps({"route": route, "receivers": [{"name": "a"}, {"name": "b"}]}))
        asked: list[object] = []
        find = RouteCache.of
        monkeypatch.setattr(RouteCache, "of", lambda *args: asked.append(args) or find(*args))
        post(side, range(1000), 100)
        assert len(asked) == 2
        assert sorted(map(len, sorted_rows(side.dispatcher))) == [1, 999]

    run_virtual(main)


@pytest.mark.parametrize(
    "matcher", ["instance=host-000007", "instance=~.*-000007", "instance=~[a-z]+.0+[7x]"]
)
def test_values_that_match_no_route_are_placed_without_a_call_of_python(matcher: str) -> None:
    async def main(clock: VirtualClock) -> None:
        route = {"receiver": "a", "routes": [{"receiver": "b", "matchers": [matcher]}]}
        side = AlertSide(clock, json.dumps({"route": route, "receivers": [{"name": "a"}, {"name": "b"}]}))
        post(side, range(100, 200), 100)
        unplaced: list[StoredAlert] = []
        side.store.place = unplaced.extend
        post(side, [7, *range(200, 700)], 100)
        assert [one.labels["instance"] for one in unplaced] == ["host-000007"]

    run_virtual(main)


def test_inhibition_observes_only_alerts_that_match_an_expression_of_its_sources() -> None:
    async def main(clock: VirtualClock) -> None:
        rules = [{"source_matchers": ["instance=~.*-0+7"], "target_matchers": ["alertname=Slow"]}]
        config = {"route": {"receiver": "a"}, "receivers": [{"name": "a"}], "inhibit_rules": rules}
        side, observed = AlertSide(clock, json.dumps(config)), []
        side.store.on_news = observed.append
        post(side, range(1000), 100)
        assert [one.labels["instance"] for one in observed] == ["host-000007"]
        assert [one.labels async for one in side.store.sources()] == [observed[0].labels]

    run_virtual(main)


def test_alerts_that_fire_again_are_not_searched_for_one_by_one() -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock, TWO_RECEIVERS)
        await side.dispatcher.run()
        count = 3000
        post(side, range(count), 1)
        await clock.sleep(15)
        assert [len(group) for group in sorted_rows(side.dispatcher)] == [
            count
        ]  # the other group has notified the resolution
        before = side.store.places.searched
        for first in range(0, count, 100):
            post(side, range(first, first + 100), 1000)
        assert [len(group) for group in sorted_rows(side.dispatcher)] == [count, count]
        assert side.store.places.searched - before <= 2 * count
        await side.dispatcher.stop()

    run_virtual(main)


def test_new_members_of_a_large_group_come_into_order_in_slices_and_cost_what_they_are() -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock)
        numbers = list(range(60_000))
        random.Random(SEED).shuffle(numbers)
        for first in range(0, 58_000, 1000):
            post(side, numbers[first : first + 1000], 1000)
        (group,) = sorted_rows(side.dispatcher)
        while not group.sort(100_000):
            pass
        post(side, numbers[58_000:], 1000)
        slices = 1
        while not group.sort(1000):
            slices += 1
        assert 20 < slices < 60, SEED
        assert [one.labels["instance"] for one in group.stored()] == [f"host-{n:06}" for n in range(60_000)]

    run_virtual(main)


def resident_bytes() -> int:
    return int(Path("/proc/self/statm").read_text().split()[1]) * resource.getpagesize()


def memory_of_a_storm(count: int) -> tuple[int, int]:
    """How many bytes so many alerts took, and how many of them are still held when all have gone."""

    async def main(clock: VirtualClock) -> tuple[int, int]:
        side = AlertSide(clock, "route: {receiver: d, group_wait: 1s}\nreceivers: [{name: d}]")
        await side.dispatcher.run()
        post(side, range(100), 1e6)
        before = resident_bytes()
        for first in range(100, count, 1000):
            post(side, range(first, first + 1000), 5)
        taken = resident_bytes() - before
        await clock.sleep(400)  # their resolutions have been notified
        assert await side.store.collect_garbage() == count
        held = resident_bytes() - before
        await side.dispatcher.stop()
        return taken, held

    return run_virtual(main)


def test_the_memory_of_alerts_that_have_gone_is_given_back() -> None:
    with ProcessPoolExecutor(
        1, get_context("spawn")
    ) as process:  # what others have left here would serve first
        taken, held = process.submit(memory_of_a_storm, 100_000).result()
    assert taken > 300 * 100_000
    assert held < taken / 4


def test_storms_leave_those_that_still_fire_as_they_are() -> None:
    """Tables are cut and numbers given anew, while a list goes on and conditions of filters are remembered."""

    async def main(clock: VirtualClock) -> None:
        rng = random.Random(SEED)
        side = AlertSide(clock, "route: {receiver: d, group_wait: 1s}\nreceivers: [{name: d}]")
        await side.dispatcher.run()
        threes = AlertFilter(parse_matchers("instance=~.*3", MatcherMode.FALLBACK))
        firing: set[int] = set()
        for storm in range(6):
            numbers = range(storm * 20_000, storm * 20_000 + rng.choice((100, 15_000)))
            stay = set(rng.sample(numbers, rng.choice((0, 1, 50))))
            now = (clock.now_ns() - START_NS) / NS
            for first in range(0, len(numbers), 1000):
                some = numbers[first : first + 1000]
                post(side, [one for one in some if one in stay], 1e6)
                post(side, [one for one in some if one not in stay], now + 1)
            firing |= stay
            under_way = side.queries.alerts(AlertFilter())
            begun = next(under_way)
            for gone in [one for one in firing if rng.random() < 0.3]:
                post(side, [gone], now)
                firing.discard(gone)
            await clock.sleep(400)
            await side.store.collect_garbage()
            assert side.store.table.held == len(firing), SEED
            assert firing <= set(listed([begun, *under_way])), SEED
            assert listed(side.queries.alerts(AlertFilter())) == sorted(firing), SEED
            assert listed(side.queries.alerts(threes)) == sorted(n for n in firing if n % 10 == 3), SEED
        await side.dispatcher.stop()

    run_virtual(main)

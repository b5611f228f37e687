"""Pages share summaries, and none gets an old one. On virtual time."""

import asyncio
import json
from random import Random

import pytest

from amfast.memory.budget import MemoryBudget
from amfast.read_side.queries.summary_cache import SummaryCache
from amfast.web.ports import AlertFilter, SummaryPage
from tests.support.alert_side import AlertSide, post
from tests.support.alerts import alert
from tests.support.virtual import VirtualClock, run_virtual


def test_a_node_without_a_stream_gives_a_live_client_the_alert_that_has_just_come() -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock)
        await side.dispatcher.run()
        for count in range(1, 5):
            post(side.store, alert(alertname=str(count), ends=1000))
            answer = await side.queries.summary(AlertFilter(), SummaryPage(9), "", is_live=True)
            assert json.loads(answer)["total"]["alerts"]["active"] == count

    run_virtual(main)


@pytest.mark.parametrize(("queries", "cost_s"), [(1, 0.002), (1, 0.2), (5, 0.04)])
def test_many_pages_in_a_storm_get_new_answers_soon_and_leave_the_node_most_of_its_time(
    queries: int, cost_s: float
) -> None:
    async def main(clock: VirtualClock) -> None:
        cache, rng = (
            SummaryCache(clock.monotonic_us, clock, MemoryBudget(None, clock)),
            Random(1),
        )  # The state changes all the time.
        computed = []

        async def summarize(_passing: object, state: object) -> bytes:
            computed.append(state)
            await clock.sleep(cost_s)
            return str(state).encode()

        async def ask() -> None:
            await clock.sleep(rng.uniform(0, 20))
            asked_us = clock.monotonic_us()
            assert int(await cache.answer(str(rng.randrange(queries)), summarize, is_live=True)) >= asked_us
            assert clock.monotonic_us() - asked_us < 1_000_000

        await asyncio.gather(*(ask() for _ in range(3000)))
        assert len(computed) * cost_s < 0.4 * 20

    run_virtual(main)

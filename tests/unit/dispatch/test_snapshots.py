"""What the snapshots of a large group share."""

import asyncio
from collections.abc import Awaitable, Callable
from functools import partial

import pytest

from amfast._ext.alerts.snapshot import Snapshot
from amfast.dispatch import snapshots
from amfast.runtime.arrivals import Arrivals
from amfast.runtime.slices import STEP_ITEMS
from tests.support.alerts import alert
from tests.support.flush_alerts import OneGroup
from tests.support.virtual import VirtualClock, run_virtual

ALERTS = 5 * STEP_ITEMS


@pytest.fixture(autouse=True)
def _few_alerts_are_many(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(snapshots, "MANY_ALERTS", ALERTS)


def large_group(clock: VirtualClock) -> tuple[OneGroup, Callable[[], Awaitable[Snapshot]]]:
    group = OneGroup()
    group.post(*(alert(i=str(i), ends=50) for i in range(ALERTS)))
    while not group.rows.sort(ALERTS):
        pass
    take = partial(snapshots.RouteSnapshots().take, group.rows, Arrivals(clock), clock, None, with_texts=True)
    return group, take


def test_integrations_that_retry_together_have_one_copy_of_the_alerts() -> None:
    async def main(clock: VirtualClock) -> None:
        _, take = large_group(clock)
        taken = await asyncio.gather(*(take() for _ in range(4)))
        assert len({id(snapshot.alerts().hashes) for snapshot in taken}) == 1

    run_virtual(main)


@pytest.mark.parametrize("is_cancelled", [False, True])
def test_who_has_waited_for_another_gets_the_alerts_as_they_are_by_then(is_cancelled: bool) -> None:
    async def main(clock: VirtualClock) -> None:
        group, take = large_group(clock)
        first, second = asyncio.ensure_future(take()), asyncio.ensure_future(take())
        await asyncio.sleep(0)
        assert not first.done()
        if is_cancelled:
            first.cancel()
        else:
            group.post(alert(i="new", ends=50))
        assert len(list((await second).alerts())) == len(group.rows)

    run_virtual(main)


def test_the_next_snapshot_has_the_same_objects_for_the_hashes() -> None:
    async def main(clock: VirtualClock) -> None:
        group, take = large_group(clock)
        before = (await take()).alerts().hashes
        group.post(alert(i="0a", ends=50))
        assert len(set(map(id, before + (await take()).alerts().hashes))) == ALERTS + 1

    run_virtual(main)

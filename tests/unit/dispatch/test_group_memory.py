"""What a group takes, as Python's allocator counts it."""

from __future__ import annotations

import tracemalloc

from tests.support.alert_side import AlertSide, post
from tests.support.alerts import alert
from tests.support.virtual import VirtualClock, run_virtual

CONFIG = "route: {receiver: d, group_by: [team]}\nreceivers: [{name: d}]"
GROUPS = 2000
BYTES_MAX = 850


def test_a_group_takes_less_than_a_kilobyte() -> None:
    """There may be tens of thousands of groups, many of them with a single alert."""

    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock, CONFIG)
        await side.dispatcher.run()
        post(side.store, alert(team="first"))
        posted = [alert(team=f"team-{number}") for number in range(GROUPS)]
        tracemalloc.start()
        try:
            post(side.store, *posted)
            taken, _most = tracemalloc.get_traced_memory()
        finally:
            tracemalloc.stop()
        assert len(list(side.dispatcher.groups())) == GROUPS + 1
        assert taken / GROUPS < BYTES_MAX
        await side.dispatcher.stop()

    run_virtual(main)

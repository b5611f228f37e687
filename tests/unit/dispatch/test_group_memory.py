"""What a group takes, as Python's allocator counts it."""

import gc
import tracemalloc

from tests.support.alert_side import AlertSide, post
from tests.support.alerts import alert
from tests.support.virtual import VirtualClock, run_virtual

CONFIG = "route: {receiver: d, group_by: [team]}\nreceivers: [{name: d}]"
GROUPS = 2000
BYTES_MAX = 870


def test_a_group_takes_less_than_a_kilobyte() -> None:
    """There may be tens of thousands of groups, many of them with a single alert."""

    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock, CONFIG)
        await side.dispatcher.run()
        post(side.store, alert(team="first"))
        # With a ``__dict__``, each new group would take room for all attributes that an earlier one has used.
        first = next(iter(side.dispatcher.groups()))
        assert all((first.labels, first.key, first.id, first.order, first.info))
        posted = [alert(team=f"team-{number}") for number in range(GROUPS)]
        gc.collect()  # This empties the lists of free objects, whose length depends on the tests that ran before.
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

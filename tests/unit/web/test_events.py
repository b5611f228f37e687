"""How soon and how often listeners get an event when alerts have changed, on virtual time."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from itertools import count

from amfast.web.api_events import BUSY_LOOKS, LOOK_S, SAVED_LOOKS_MAX, EventsApi
from amfast.web.message import Request
from amfast.web.ports import ClusterStatus
from tests.support.alert_side import AlertSide, post
from tests.support.alerts import alert
from tests.support.virtual import VirtualClock, run_virtual


class _Status:
    def cluster(self) -> ClusterStatus:
        return ClusterStatus(None, "disabled", ())


class Listener:
    """Somebody who listens, and reads at once."""

    def __init__(self, side: AlertSide, clock: VirtualClock) -> None:
        self._side = side
        self._clock = clock
        self._names = count()
        api = EventsApi(side.queries, side.silences, _Status(), clock)  # type: ignore[arg-type]
        self._parts: Iterator[bytes] = api.get(Request("GET", (), [])).parts  # type: ignore[assignment]
        next(self._parts)

    def change(self) -> None:
        post(self._side.store, alert(ends=1e6, alertname=str(next(self._names))))

    async def wait_s(self, most_s: float) -> float:
        """How long it takes until there is news of alerts."""
        began_s = self._clock.elapsed_s
        while b"alerts" not in next(self._parts):
            assert self._clock.elapsed_s - began_s <= most_s
            await asyncio.sleep(0.1)
        return self._clock.elapsed_s - began_s


def test_a_change_after_some_quiet_is_announced_at_once_and_so_are_the_next_ones() -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock)
        await side.dispatcher.run()
        listener = Listener(side, clock)
        for _ in range(5):
            await asyncio.sleep(SAVED_LOOKS_MAX * LOOK_S)
            for _ in range(SAVED_LOOKS_MAX // BUSY_LOOKS):
                listener.change()
                await listener.wait_s(LOOK_S + 0.1)

    run_virtual(main)


def test_where_alerts_change_all_the_time_listeners_get_an_event_every_few_seconds() -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock)
        await side.dispatcher.run()
        listener = Listener(side, clock)
        announced = 0
        began_s = clock.elapsed_s
        while clock.elapsed_s - began_s < 300:
            listener.change()
            await listener.wait_s(BUSY_LOOKS * LOOK_S + 0.1)
            announced += 1
        assert announced <= 300 / (BUSY_LOOKS * LOOK_S) + SAVED_LOOKS_MAX / BUSY_LOOKS + 1

    run_virtual(main)

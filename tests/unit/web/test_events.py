"""How soon and how often listeners get an event when alerts have changed, on virtual time."""

import asyncio
from collections.abc import Iterator
from itertools import count

import pytest

from amfast.web.api.events import BUSY_POLLS_MAX, POLL_S, SAVED_POLLS_MAX, EventsApi
from amfast.web.message import WebRequest
from amfast.web.ports import ClusterStatus
from tests.support.alert_side import AlertSide, post
from tests.support.alerts import alert
from tests.support.virtual import VirtualClock, run_virtual


class _Status:
    peers: tuple[tuple[str, str], ...] = ()
    reloads = 0

    def config_hash(self) -> int:
        return self.reloads

    def cluster(self) -> ClusterStatus:
        return ClusterStatus("a", "ready", self.peers)


class Listener:
    """Somebody who listens, and reads at once."""

    def __init__(self, side: AlertSide, clock: VirtualClock, others: int = 0) -> None:
        self.status = _Status()
        self._side = side
        self._clock = clock
        self._names = count()
        api = EventsApi(side.queries, side.silences, self.status, clock)  # type: ignore[arg-type]
        self._parts: Iterator[bytes] = api.get(WebRequest("GET", (), [])).parts  # type: ignore[assignment]
        next(self._parts)
        for _ in range(others):
            api.get(WebRequest("GET", (), []))

    def change(self) -> None:
        post(self._side.store, alert(ends=1e6, alertname=str(next(self._names))))

    async def heard(self, polls: int) -> list[bytes]:
        """What comes in each of the next intervals."""
        parts = []
        for _ in range(polls):
            await asyncio.sleep(POLL_S + 0.001)
            parts.append(next(self._parts))
        return parts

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
        listener = Listener(side, clock, others=1300)
        for _ in range(5):
            await asyncio.sleep(SAVED_POLLS_MAX * POLL_S)
            for _ in range(SAVED_POLLS_MAX // BUSY_POLLS_MAX):
                listener.change()
                await listener.wait_s(POLL_S + 0.1)

    run_virtual(main)


@pytest.mark.parametrize(("others", "every_s"), [(0, 1), (249, 1), (700, 3), (2000, 5)])
def test_a_storm_is_announced_every_second_unless_very_many_listen(others: int, every_s: int) -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock)
        await side.dispatcher.run()
        listener = Listener(side, clock, others)
        began_s = clock.elapsed_s
        for _ in range(20):
            listener.change()
            await listener.wait_s(every_s + 0.1)
        assert clock.elapsed_s - began_s >= 20 * every_s - SAVED_POLLS_MAX

    run_virtual(main)


def test_a_reload_that_changes_the_configuration_announces_everything() -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock)
        await side.dispatcher.run()
        listener = Listener(side, clock)
        await listener.heard(2)
        listener.status.reloads += 1
        announced, quiet = await listener.heard(2)
        assert announced == b"data: alerts\n\ndata: silences\n\ndata: cluster\n\n"
        assert quiet.startswith(b"event: alive")

    run_virtual(main)


def test_only_in_a_cluster_an_event_is_repeated_for_the_nodes_that_get_the_change_later() -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock)
        await side.dispatcher.run()
        listener = Listener(side, clock)

        async def seconds_with_news() -> list[int]:
            parts = await listener.heard(8)
            assert all(parts), "a heartbeat fills each gap"
            return [second for second, part in enumerate(parts) if b"alerts" in part]

        listener.change()
        assert await seconds_with_news() == [0]
        listener.status.peers = ("a", "a:9094"), ("b", "b:9094")
        assert await seconds_with_news() == [0, 1, 2, 5]
        listener.change()
        assert await seconds_with_news() == [0, 1, 2, 5]

    run_virtual(main)

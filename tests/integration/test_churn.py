"""Memory follows what fires, in a whole node on virtual time whose alerts come and go."""

import gc
import sys
import tracemalloc
from collections.abc import Iterable
from pathlib import Path

import pytest

from amfast.alerts import store
from amfast.daemon.app import App
from amfast.model.silence import MatcherSpec, Silence
from amfast.model.timestamp import NS
from tests.integration.upkeep import run
from tests.support.alert_side import post
from tests.support.alerts import alert
from tests.support.virtual import START_NS, VirtualClock

A_MINUTE = 200
"""So many alerts begin to fire each minute, and are resolved in the next."""
CONFIG = """\
route: {receiver: d, group_wait: 10s, group_interval: 1m}
receivers: [{name: d}]
inhibit_rules: [{source_matchers: [job="source"], target_matchers: [job="inhibited"]}]
"""


@pytest.fixture(autouse=True)
def _few_alerts_are_many(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(store, "MANY_ALERTS", A_MINUTE - 1)


def post_minute(app: App, minute: int, *, ends: float, job: str = "a") -> None:
    """Post the alerts that begin in a minute."""
    alerts = [alert(job=job, i=f"{minute}-{i}", starts=minute * 60, ends=ends) for i in range(A_MINUTE)]
    post(app.store, *alerts)


async def churn(app: App, clock: VirtualClock, minutes: Iterable[int], job: str = "a") -> None:
    for minute in minutes:
        post_minute(app, minute, ends=minute * 60 + 60, job=job)
        await clock.sleep(60)


def test_resolved_alerts_do_not_pile_up_until_the_regular_collection(tmp_path: Path) -> None:
    async def main(app: App, clock: VirtualClock, _data: Path) -> None:
        await churn(app, clock, range(25))
        assert app.store.table.held <= 5 * A_MINUTE

    run(main, tmp_path, text=CONFIG)


def test_sources_that_run_out_go_although_nobody_lists_alerts(tmp_path: Path) -> None:
    async def main(app: App, clock: VirtualClock, _data: Path) -> None:
        await churn(app, clock, range(25), "source")
        assert app.store.table.held <= 5 * A_MINUTE

    run(main, tmp_path, text=CONFIG)


def test_no_room_is_kept_for_the_episodes_of_a_flood_that_is_over(tmp_path: Path) -> None:
    async def main(app: App, clock: VirtualClock, _data: Path) -> None:
        post_minute(app, 0, ends=5)
        await clock.sleep(270)
        assert len(app.store.table.set_aside) == A_MINUTE
        await clock.sleep(120)
        assert sys.getsizeof(app.store.table.set_aside) == sys.getsizeof({})

    run(main, tmp_path, text=CONFIG)


def test_a_resolved_alert_stays_while_prometheus_repeats_it(tmp_path: Path) -> None:
    async def main(app: App, clock: VirtualClock, _data: Path) -> None:
        for _ in range(8):
            post_minute(app, 0, ends=1)
            await clock.sleep(130)
            assert len(app.store) == A_MINUTE
        await clock.sleep(120)
        assert app.store.table.held == 0

    run(main, tmp_path, text=CONFIG)


def test_a_resolved_alert_stays_until_its_group_has_flushed_it(tmp_path: Path) -> None:
    async def main(app: App, clock: VirtualClock, _data: Path) -> None:
        post_minute(app, 0, ends=30)
        await clock.sleep(600)
        assert len(app.store) == A_MINUTE
        await clock.sleep(90)
        assert app.store.table.held == 0

    run(main, tmp_path, text=CONFIG.replace("group_interval: 1m", "group_interval: 10m"))


@pytest.mark.parametrize("job", ["silenced", "inhibited"])
def test_nothing_is_kept_about_the_muting_of_alerts_that_are_gone(tmp_path: Path, job: str) -> None:
    def bytes_kept() -> int:
        gc.collect()
        files = tracemalloc.Filter(inclusive=True, filename_pattern="*/amfast/mute/*")
        return sum(trace.size for trace in tracemalloc.take_snapshot().filter_traces([files]).traces)

    async def main(app: App, clock: VirtualClock, _data: Path) -> None:
        app._recording.to_history = lambda _event: (
            None
        )  # With a history, a node also remembers what muted an alert.
        matchers = (MatcherSpec(0, "job", "silenced"),)
        app.silences.set(Silence("", (matchers,), START_NS, START_NS + 3600 * NS, 0, "me", "why", {}))
        post(app.store, alert(job="source", ends=3600))
        await churn(app, clock, range(10), job)
        before = bytes_kept()
        await churn(app, clock, range(10, 25), job)
        assert bytes_kept() - before < 15 * A_MINUTE * 8  # An entry of a dict alone takes 24 bytes.

    tracemalloc.start()
    try:
        run(main, tmp_path, "--data.maintenance-interval=1h", text=CONFIG)
    finally:
        tracemalloc.stop()

"""What is sent without a task comes to the same as what a task waits for."""

from __future__ import annotations

import asyncio
import logging
import random
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from amfast._ext.containers.histogram import Histogram
from amfast.client.errors import HttpError
from amfast.client.http import Answer
from amfast.model.notification import ANSWER_S
from tests.support.alert_restarts import CONFIG, Life, People
from tests.support.alerts import alert
from tests.support.virtual import VirtualClock, run_virtual

SOON = CONFIG.replace("30s", "1s").replace("5m", "20s").replace("4h", "1m")
WITH_A_LIMIT = SOON.replace("send_resolved", "timeout: 4s, send_resolved")


class MoodyPeople(People):
    """Refuse, fail, hang or take their time, each kind of thing for a while."""

    async def request(
        self, method: str, url: str, *, body: bytes, timeout_s: float | None = None, **options: Any
    ) -> Answer:
        if self.status == 0:
            raise HttpError("refused")
        try:
            async with asyncio.timeout(timeout_s or ANSWER_S.get()):
                return await super().request(method, url, body=body, **options)
        except TimeoutError:
            raise HttpError("no answer") from None


class Begun:
    """A request that somebody hears of, or waits for."""

    def __init__(self, asked: asyncio.Task[Answer], on_end: Callable[[bool], object]) -> None:
        self.asked = asked
        self.on_end: Callable[[bool], object] | None = on_end
        asked.add_done_callback(self._hear)

    def _hear(self, asked: asyncio.Task[Answer]) -> None:
        if self.on_end is not None:
            self.on_end(not asked.cancelled() and asked.exception() is None and asked.result().status == 200)

    def wait(self) -> None:
        """Call nobody any more."""
        self.on_end = None


class PromptPeople(MoodyPeople):
    """The same, and nobody has to wait for them."""

    begun = 0

    def sender(self, method: str, url: str, **options: Any) -> Callable[..., Begun]:
        def send(body: bytes, seconds: float, on_end: Callable[[bool], object]) -> Begun:
            self.begun += 1
            work = self.request(method, url, body=body, timeout_s=seconds, **options)
            return Begun(asyncio.get_running_loop().create_task(work), on_end)

        return send

    async def finish(self, begun: Begun, _method: str, _url: str, **_options: object) -> Answer:
        return await begun.asked


def _comparable(value: float | Histogram) -> object:
    return (value.counts, round(value.total, 3)) if isinstance(value, Histogram) else value


async def live(clock: VirtualClock, folder: Path, people: MoodyPeople, seed: int) -> list[object]:
    """What comes of some minutes with alerts that come and go, people in all moods, and reloads."""
    rng = random.Random(seed)
    folder.mkdir()
    life = await Life(folder, people, clock, rng.choice((SOON, WITH_A_LIMIT))).start()
    seen: list[object] = []
    for _ in range(40):
        people.status = rng.choice((200, 200, 200, 500, 400, 0))
        people.after_s = rng.choice((0.0, 0.0, 0.3, 3.0, 30.0))
        now_s = clock.elapsed_s
        life.post(
            *(
                alert(starts=now_s, ends=now_s + rng.choice((0.0, 60.0)), i=str(i), group=str(i % 3))
                for i in rng.sample(range(6), 2)
            )
        )
        if rng.random() < 0.1:
            await life.reload(rng.choice((SOON, WITH_A_LIMIT)))
        await clock.sleep(rng.random() * 10)
        assert life._running is not None
        ((_, attempts),) = life._running.integrations("r")
        shown = repr(attempts.shown(clock.monotonic_us()))
        seen.append([people.news(), shown, life.nflog.marshal(), life.listed()])
    await life.stop()
    counts = [
        (family.name, key, _comparable(value))
        for family in life.counts.metrics()
        for key, value in family.samples
    ]
    return [*seen, people.news(), life.nflog.marshal(), counts]


@pytest.mark.parametrize("seed", range(12))
def test_whether_a_task_waits_makes_no_difference(
    tmp_path: Path, caplog: pytest.LogCaptureFixture, seed: int
) -> None:
    async def main(kind: type[MoodyPeople], clock: VirtualClock) -> None:
        people = kind(clock)
        lives.append(await live(clock, tmp_path / kind.__name__, people, seed))
        assert not isinstance(people, PromptPeople) or people.begun > 10

    caplog.set_level(logging.INFO)
    lives: list[list[object]] = []
    said = []
    for people in (MoodyPeople, PromptPeople):
        run_virtual(partial(main, people))
        said.append(sorted(f"{record.getMessage()} {vars(record).get('attrs')}" for record in caplog.records))
        caplog.clear()
    for waited, heard in zip(*lives, strict=True):
        assert heard == waited
    assert said[0] == said[1]

"""Reloads, restarts, flushes that work, fail and hang, and garbage collections by chance, against a plain account.

``AMFAST_RELOADS=2000 pytest tests/unit/daemon/test_reloads.py`` tries more.
"""

import asyncio
import gc
import json
import os
import random
import weakref
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest

from amfast.client.http import Answer
from amfast.config.types import Config
from amfast.dispatch.route import Route, build_routes
from amfast.model.alert import Alert
from amfast.model.errors import AmfastError
from tests.models.expected_notifications import Accounts, Group
from tests.support.alert_restarts import Life, People
from tests.support.alerts import alert
from tests.support.virtual import VirtualClock, run_virtual

RUNS = int(os.environ.get("AMFAST_RELOADS", "3"))
STEPS = 60
WAITS_S = (0, 5, 20)
INTERVALS_S = (10, 30, 60)
REPEAT_S = 60
"""The sender repeats its alerts after this time."""
ANSWER_S = 1.0
"""How long an attempt may go on when its configuration is replaced."""
NOTIFIED_S = REPEAT_S + max(WAITS_S) + 2 * max(INTERVALS_S) + ANSWER_S
"""The longest wait for a notification once all works again.

The alert is repeated, its group becomes due, and a flush that hangs is given up.
"""
MENDED_S = ANSWER_S + 0.5
"""After a reload, a notification that has failed before is delivered within this time."""
MATCHERS = ("", 'x="a"', 'x=~"a|b"', 'y="a"', 'x!="a"')
ALERTS = {f"{x}{y}{i}": {"x": x, "y": y} for x in "abc" for y in "ab" for i in "12"}


class Configuration:
    """A random configuration, which changes at random."""

    def __init__(self, rng: random.Random) -> None:
        self._rng = rng
        self.version = 0
        self._root = {**self._way(), "receiver": "r0", "group_wait": "5s", "group_interval": "30s"}
        self._routes: list[dict[str, Any]] = []

    def _way(self) -> dict[str, Any]:
        rng = self._rng
        found = {
            "group_by": rng.choice((["x"], ["x", "y"], ["..."], [])),
            "group_wait": f"{rng.choice(WAITS_S)}s",
            "group_interval": f"{rng.choice(INTERVALS_S)}s",
            "receiver": f"r{rng.randrange(3)}",
        }
        return {key: value for key, value in found.items() if rng.random() < 0.7}

    def change(self) -> None:
        """Change nothing but the passwords, or one thing besides."""
        rng, routes = self._rng, self._routes
        self.version += 1
        match rng.randrange(6):
            case 0:
                self._root |= self._way()
            case 1 | 2:
                matcher = rng.choice(MATCHERS)
                route = {
                    **self._way(),
                    "matchers": [matcher] if matcher else [],
                    "continue": rng.random() < 0.5,
                }
                routes.insert(rng.randint(0, len(routes)), route)
            case 3 if routes:  # a twin
                route = rng.choice(routes)
                route["continue"] = True
                routes.insert(routes.index(route) + 1, {**route, **self._way()})
            case 4 if routes:
                routes.pop(rng.randrange(len(routes)))

    def text(self) -> str:
        receivers = [
            {"name": name, "webhook_configs": [{"url": f"http://version:{self.version}@{name}/"}]}
            for name in ("r0", "r1", "r2")
        ]
        return json.dumps({"route": {**self._root, "routes": self._routes}, "receivers": receivers})


class Receivers(People):
    """Three receivers that work, are slow, refuse, fail or hang, and what they were notified of."""

    def __init__(self, clock: VirtualClock, rng: random.Random) -> None:
        super().__init__(clock)
        self._rng = rng
        self.moods = {"r0": "works", "r1": "works", "r2": "works"}
        self.accounts = Accounts()
        self.wrong: list[str] = []
        self.versions: set[int] = {0}
        """The versions of the configurations that may notify now."""
        self.twins: set[Group] = set()
        """The groups that two routes share. Both routes notify them, as in Alertmanager."""

    async def request(self, _method: str, url: str, *, body: bytes, **_options: object) -> Answer:
        message = json.loads(body)
        receiver, version = message["receiver"], int(urlsplit(url).password)
        group = receiver, message["groupKey"]
        firing, resolved = (
            [one["labels"]["i"] for one in message["alerts"] if one["status"] == status]
            for status in ("firing", "resolved")
        )
        what = f"{self._clock.elapsed_s}: {group} of {version}, firing {firing}, resolved {resolved}"
        if version not in self.versions:
            self.wrong.append(f"{what} by a configuration that is over")
        if group not in self.twins and not self.accounts.has_reason(group, firing, resolved):
            self.wrong.append(f"{what} without a reason")
        self.accounts.note_attempt(group, firing)
        if self.moods[receiver] in ("hangs", "fails"):
            self.accounts.note_unconfirmed(group, resolved)
        match self.moods[receiver]:
            case "hangs":
                await self._clock.sleep(10**6)
            case "slow":
                await self._clock.sleep(self._rng.uniform(0, 3))
            case "fails":
                return Answer(500, b"", {})
            case "refuses":
                return Answer(400, b"", {})
            case _:
                await self._clock.sleep(self._rng.choice((0, 0.01)))
        self.accounts.record(group, firing, resolved)
        return Answer(200, b"", {})


class World:
    """One node after the other, the sender of their alerts, and the changes of their configuration."""

    def __init__(self, seed: int, clock: VirtualClock, folder: Path) -> None:
        self.rng = random.Random(seed)
        self.clock = clock
        self.folder = folder
        self.config = Configuration(self.rng)
        self.receivers = Receivers(clock, self.rng)
        self.firing: dict[str, float] = {}
        """Since when each alert fires."""
        self.ended: dict[str, tuple[float, float]] = {}
        """From when to when each resolved alert fired."""
        self.life = Life(folder, self.receivers, clock, self.config.text())
        self.reloading: set[asyncio.Task[None]] = set()
        self.gone: list[weakref.ref[object]] = []
        self.in_force: Config | None = None
        """The configuration that was last seen in force."""

    def _alert(self, name: str) -> Alert:
        now_s = self.clock.elapsed_s
        begun_s, ends_s = (
            (self.firing[name], now_s + 4 * REPEAT_S) if name in self.firing else self.ended[name]
        )
        return alert(starts=begun_s, ends=ends_s, i=name, **ALERTS[name])

    def say(self, *names: str) -> None:
        self.life.post(*map(self._alert, names))

    async def repeat(self) -> None:
        while True:
            await self.clock.sleep(REPEAT_S)
            if names := [*self.firing, *self.ended]:
                self.say(*names)

    # What may happen

    async def begin(self) -> None:
        name = self.rng.choice(list(ALERTS))
        if name not in self.firing:
            self.ended.pop(name, None)
            self.firing[name] = self.clock.elapsed_s
            self.say(name)

    async def end(self) -> None:
        if self.firing:
            name = self.rng.choice(list(self.firing))
            self.ended[name] = self.firing.pop(name), self.clock.elapsed_s
            self.say(name)

    async def change_mood(self) -> None:
        moods = ("works", "works", "slow", "fails", "refuses", "hangs")
        self.receivers.moods[f"r{self.rng.randrange(3)}"] = self.rng.choice(moods)

    async def collect(self) -> None:
        await self.life.store.collect_garbage()

    async def reload(self) -> None:
        self.config.change()
        self.receivers.versions.add(self.config.version)
        reload = asyncio.create_task(self._reload(self.config.text()))
        self.reloading.add(reload)
        reload.add_done_callback(self.reloading.discard)
        if self.rng.random() < 0.7:
            await reload

    async def _reload(self, text: str) -> None:
        dispatcher = self.life.queries.dispatcher
        assert dispatcher is not None
        before = [weakref.ref(one) for one in (dispatcher, *dispatcher._groups)]
        del dispatcher
        with suppress(AmfastError):  # the node ends
            await self.life.reload(text)
            self.gone += before
            self.look()

    async def reloaded(self) -> None:
        while self.reloading:
            await asyncio.wait(self.reloading)

    def look(self) -> None:
        """See which configuration is in force, and to which groups it routes the alerts."""
        assert self.life._running is not None
        config = self.life._running.config
        if config is not self.in_force:
            self.in_force = config
            url = config.receivers[0].integrations[0].url.reveal()  # type: ignore[attr-defined]
            self.receivers.versions = {int(urlsplit(url).password), self.config.version}
            self.receivers.accounts.forget_others(self.routed())

    def routed(self) -> dict[str, list[Group]]:
        """The groups that the configuration in force has for each alert."""
        assert self.in_force is not None
        root = build_routes(self.in_force.route)
        found = {name: [_group(route, name) for route in root.match(_labels(name))] for name in ALERTS}
        self.receivers.twins = {one for groups in found.values() for one in groups if groups.count(one) > 1}
        return found

    async def restart(self) -> None:
        if self.rng.random() < 0.5:
            if self.rng.random() < 0.5:
                await self.life.file.write()
            await self.clock.sleep(self.rng.choice((0, 1, 30)))
            before = await self.life.crash()
        else:
            before = await self.life.stop()
        await self.reloaded()
        await self.clock.sleep(self.rng.choice((0, 1, 30)))
        self.life = await Life(self.folder, self.receivers, self.clock, self.config.text()).start(before)
        self.look()
        if names := [*self.firing, *self.ended]:
            self.say(*names)

    async def run(self) -> None:
        await self.life.start()
        self.look()
        repeating = asyncio.create_task(self.repeat())
        weights = {
            self.begin: 6,
            self.end: 4,
            self.change_mood: 3,
            self.collect: 2,
            self.reload: 4,
            self.restart: 1,
        }
        for act in self.rng.choices(list(weights), list(weights.values()), k=STEPS):
            await act()
            await self.clock.sleep(self.rng.choice((0, 0.1, 1, 5, 20)))
        if self.rng.random() < 0.5:
            await self.clock.sleep(NOTIFIED_S)
            self.receivers.moods = dict.fromkeys(self.receivers.moods, "works")
            reloading = asyncio.create_task(self.reload())
            await self.clock.sleep(MENDED_S)
            assert reloading.done()
        else:
            self.receivers.moods = dict.fromkeys(self.receivers.moods, "works")
            await self.clock.sleep(NOTIFIED_S)
        repeating.cancel()
        assert self.receivers.wrong == []
        assert self.receivers.accounts.missing(self.firing, self.routed()) == set()
        assert [ref() for ref in self.gone if ref() is not None] == []
        await self.life.stop()


def _labels(name: str) -> dict[str, str]:
    return {"i": name, **ALERTS[name]}


def _group(route: Route, name: str) -> Group:
    return route.options.receiver, route.group_key(route.group_labels(route.group_values(_labels(name))))


@contextmanager
def without_collector() -> Iterator[None]:
    """Turn off the cycle collector, so that whatever is left in a cycle of references stays."""
    gc.disable()
    try:
        yield
    finally:
        gc.enable()


@pytest.mark.parametrize("seed", range(RUNS))
def test_whatever_happens_everybody_is_notified_once_by_the_configuration_in_force(
    seed: int, tmp_path: Path
) -> None:
    with without_collector():
        run_virtual(lambda clock: World(seed, clock, tmp_path).run())

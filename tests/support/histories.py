"""A whole node with a history, on virtual time."""

import json
import random
import sqlite3
from collections.abc import Callable, Coroutine
from contextlib import closing
from pathlib import Path
from typing import Any

from amfast.cli.flags import parse
from amfast.client.answers import Answer
from amfast.daemon.app import App
from amfast.daemon.environment import Environment
from amfast.history import lookups
from amfast.history.answers import answering
from amfast.history.query import HistoryQuery
from amfast.matching.matcher import MatcherMode
from amfast.programs.virtual.loop import START_NS
from amfast.web.api.history import read_question
from amfast.web.params import Params
from tests.support.alert_restarts import at_once
from tests.support.virtual import VirtualClock, run_virtual

Entry = dict[str, Any]

AS_VERSION = {
    2: "DROP TABLE extent; ALTER TABLE entries DROP checksum; ALTER TABLE alerts DROP checksum",
    3: "",
}

CONFIG = """
route:
  receiver: team
  group_by: [alertname]
  group_wait: 30s
  group_interval: 5m
  repeat_interval: 4h
  routes:
  - {receiver: night, matchers: [team="night"], mute_time_intervals: [always]}
receivers:
- name: team
  webhook_configs: [{url: 'http://team/'}]
- name: night
  webhook_configs: [{url: 'http://night/'}]
inhibit_rules:
- {name: worse, source_matchers: [severity="critical"], target_matchers: [severity="warning"], equal: [alertname]}
time_intervals:
- {name: always, time_intervals: [{times: [{start_time: '00:00', end_time: '24:00'}]}]}
"""


class People:
    """Receivers that accept what is posted, unless they are set to fail."""

    def __init__(self, clock: VirtualClock) -> None:
        self._clock = clock
        self.notifications: list[tuple[str, dict[str, Any]]] = []
        self.notified_at_s: list[float] = []
        self.status = 200

    def check(self, _config: object) -> None:
        """Accept all settings."""

    async def request(self, _method: str, url: str, *, body: bytes, **_: object) -> Answer:
        if self.status == 200:
            self.notifications.append((url, json.loads(body)))
            self.notified_at_s.append(self._clock.elapsed_s)
        return Answer(self.status, b"", {})

    async def close(self) -> None:
        """Nothing is open."""


class NodeWithHistory:
    """A node, the receivers that it notifies, and its history."""

    def __init__(self, app: App, clock: VirtualClock, people: People, data: Path) -> None:
        self.app = app
        self.clock = clock
        self.people = people
        self.data = data

    async def ask(self, query: str = "") -> dict[str, Any]:
        """What the API answers."""
        history = self.app.answers.history
        assert history is not None
        question = read_question(Params(query), MatcherMode.FALLBACK, self.clock.now_ns())
        return json.loads(await history.answer(question))  # type: ignore[no-any-return]

    async def entries(self, query: str = "") -> list[Entry]:
        """The entries, without the starts and stops that every test has."""
        found = (await self.ask(query))["entries"]
        return [entry for entry in found if entry["event"] not in ("started", "stopped")]

    def metric(self, name: str) -> float:
        history = self.app._history
        assert history is not None
        families = {family.name: family for family in history.metrics()}
        return float(next(iter(families[f"amfast_history_{name}"].samples))[1])  # type: ignore[arg-type]


def make_old(file: Path, version: int) -> None:
    """Give a history the tables of an earlier version."""
    with closing(sqlite3.connect(file)) as connection:
        connection.executescript(f"{AS_VERSION[version]}; PRAGMA user_version = {version}")


def answer_of(serve: Callable[[lookups.Lookup], bytes], question: HistoryQuery) -> Any:
    """The answer of a node without a cluster, given the function that serves its look-ups."""
    steps = answering(question, [""], START_NS)
    try:
        requests = next(steps)
        while True:
            requests = steps.send({"": serve(lookups.lookup_in(requests[""]))})
    except StopIteration as end:
        return json.loads(end.value)


def run_node(
    main: Callable[[NodeWithHistory], Coroutine[Any, Any, None]],
    folder: Path,
    *flags: str,
    config: str = CONFIG,
    run: Callable[[], Any] = lambda: at_once,
) -> None:
    """Run a node; it is stopped afterwards. A second one on the same folder is its next life."""
    file = folder / "am.yml"
    file.write_text(config)

    async def whole(clock: VirtualClock) -> None:
        people = People(clock)
        options = parse(
            [
                f"--config.file={file}",
                f"--storage.path={folder / 'data'}",
                "--cluster.listen-address=",
                "--web.listen-address=127.0.0.1:0",
                *flags,
            ]
        )
        app = App(options, clock, random.Random(1), Environment(run=at_once, http=people, history=run))
        await app.start()
        try:
            await main(NodeWithHistory(app, clock, people, folder / "data"))
        finally:
            await app.stop()

    run_virtual(whole)

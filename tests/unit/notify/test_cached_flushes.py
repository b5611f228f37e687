"""Flushes that need not be made, because the last one had nothing to say, beside a node that makes them all."""

from __future__ import annotations

import logging
from collections import Counter
from collections.abc import Callable, Iterator
from random import Random
from typing import Any

import pytest

from amfast.dispatch.group import Group
from amfast.model.metric import Histogram
from amfast.sim.contract.loop import WallClock
from amfast.sim.contract.receiver import Notification
from amfast.web.ports import AlertFilter
from tests.support.nodes import Nodes

CONFIG = """
route:
  receiver: page
  group_by: [team]
  group_wait: 10s
  group_interval: 60s
  repeat_interval: 8m
  routes:
  - matchers: [team="a"]
    receiver: both
    continue: true
  - matchers: [severity="info"]
    receiver: quiet
    mute_time_intervals: [morning]
  - matchers: [severity="none", team="c"]
    receiver: quiet
    active_time_intervals: [morning]
  - matchers: [team=~"a|b"]
    receiver: page
    group_by: [team, severity]
inhibit_rules:
- source_matchers: [severity="critical"]
  target_matchers: [severity=~"warning|info"]
  equal: [team]
time_intervals:
- name: morning
  time_intervals: [{times: [{start_time: "08:10", end_time: "08:20"}]}]
receivers:
- name: page
  webhook_configs: [{url: "http://page/"}]
- name: both
  webhook_configs: [{url: "http://page/"}, {url: "http://chat/", send_resolved: false}]
- name: quiet
  webhook_configs: [{url: "http://chat/"}]
"""


Timed = tuple[int, str]
"""A time in microseconds, and what happened."""


class Lines(logging.Handler):
    """What the groups say of their flushes."""

    def __init__(self, now: Callable[[], int]) -> None:
        super().__init__(logging.DEBUG)
        self.lines: list[Timed] = []
        self._now = now

    def emit(self, record: logging.LogRecord) -> None:
        self.lines.append((self._now(), f"{record.getMessage()} {getattr(record, 'attrs', '')}"))


def _counted(nodes: Nodes) -> Iterator[tuple[str, object]]:
    """Whatever the parts count that have to do with flushes."""
    for node in nodes.nodes:
        app = node.app
        for part in (app._counts, app._nflog, app.silences):
            for family in part.metrics():
                for sample in family.samples:
                    value: Any = sample[1]
                    yield (
                        f"{node.index} {family.name}{sample[0]}",
                        (sum(value.counts) if isinstance(value, Histogram) else value),
                    )


def _shown(nodes: Nodes) -> list[bytes]:
    """The groups as the API lists them."""
    return [b"".join(node.app._queries.groups(AlertFilter())) for node in nodes.nodes]


class _Even(Random):
    """Receivers and disks take the same time for each answer, whoever asks first or more often."""

    def random(self) -> float:
        return 0.5


class Life:
    """A cluster in which people, alerts and receivers do what the seed says."""

    def __init__(self, seed: int) -> None:
        self._rng = rng = Random(seed)
        self._nodes = Nodes(CONFIG, rng.choice([1, 2, 3]), "page chat")
        for receiver in self._nodes.receivers.values():
            receiver._random = _Even()
        for node in self._nodes.nodes:
            node.wall = WallClock()  # which shows the same however often it is looked at
        self._firing = [self._alert() for _ in range(20)]
        self._silences: list[tuple[int, str]] = []

    def now(self) -> int:
        """How long it has lived."""
        return self._nodes.loop.now_us

    def _alert(self) -> dict[str, str]:
        labels = {"team": "abc", "severity": ("critical", "warning", "info", "none"), "i": "0123456789"}
        return {"alertname": "Down", **{name: self._rng.choice(values) for name, values in labels.items()}}

    def _repeat(self) -> None:
        self._nodes.post(*self._firing, ends_in_s=self._rng.choice([90, 240, 240, 1000]))

    def _begin(self) -> None:
        """Often a node hears of it later than the others."""
        self._firing.append(self._alert())
        self._nodes.post(self._firing[-1], ends_in_s=240, only=self._some_node())

    def _end(self) -> None:
        ended = self._firing.pop(self._rng.randrange(len(self._firing)))
        self._nodes.post(ended, ends_in_s=self._rng.choice([0, -3]), only=self._rng.choice([None, 0]))

    def _some_node(self) -> int:
        return self._rng.randrange(len(self._nodes.nodes))

    def _silence(self) -> None:
        matcher = self._rng.choice(["team=a", "severity=warning", "i=1", "i=2"])
        begins_s, lasts_s, node = (
            self._rng.choice([0, 0, 100]),
            self._rng.choice([70, 500]),
            self._some_node(),
        )
        found = self._nodes.silence(matcher, from_s=begins_s, for_s=lasts_s, node=node)
        self._silences.append((node, found))

    def _expire(self) -> None:
        if self._silences:
            node, found = self._silences.pop()
            self._nodes.expire(found, node)

    def _break(self) -> None:
        self._nodes.receivers["page"].mode = "fails"
        self._nodes.pass_s(8)
        self._nodes.receivers["page"].mode = "well"

    def live(self) -> dict[str, Any]:
        """Some twenty minutes; gives all that anybody could tell of them."""
        some = [self._begin, self._end, self._silence, self._expire, self._break, self._nodes.reload]
        kept: list[Timed] = []
        shown: list[Any] = []
        with self._nodes as nodes:
            for node in nodes.nodes:
                node.disk._random = _Even()
                node.app._recording.keep = lambda event: kept.append((self.now(), _in_short(event)))
            for _ in range(40):
                self._rng.choices([self._repeat, *some], [12, 3, 3, 1, 1, 1, 1])[0]()
                nodes.pass_s(self._rng.choice([0.5, 7, 31, 60, 60]))
                shown.append(_shown(nodes))
            told = [(one.time_us, _told_in_short(one)) for one in nodes.told]
            return {**_in_order(told=told, kept=kept), "shown": shown, "counted": dict(_counted(nodes))}


def _in_order(**events: list[Timed]) -> dict[str, Any]:
    """What happened, sorted, and apart from that when."""
    found: dict[str, Any] = {}
    for name, timed in events.items():
        timed.sort(key=lambda one: (one[1], one[0]))
        found[name] = [what for _, what in timed]
        found[f"{name}, when"] = [time_us for time_us, _ in timed]
    return found


def _told_in_short(one: Notification) -> str:
    return f"{one.node} {one.receiver} {one.group} {one.reason} {sorted(one.firing)} {sorted(one.resolved)}"


def _in_short(event: object) -> str:
    """What the history hears, without what differs by itself."""
    return f"{type(event).__name__} {getattr(event, 'fingerprint', '')} {getattr(event, 'source', '')}"


def _live(seed: int) -> dict[str, Any]:
    life, log = Life(seed), logging.getLogger("amfast.dispatcher")
    lines, level = Lines(life.now), log.level
    log.addHandler(lines)
    log.setLevel(logging.DEBUG)
    try:
        return {**life.live(), **_in_order(lines=lines.lines)}
    finally:
        log.removeHandler(lines)
        log.setLevel(level)


@pytest.mark.parametrize("seed", range(12))
def test_nobody_can_tell_that_a_flush_was_not_made(seed: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("amfast.notify.retries.PAUSE_JITTER", 0.0)
    is_cached = Group._is_cached
    cached: Counter[bool] = Counter()

    def counting(self: Group, cache: Any, now_ns: int) -> bool:
        found = is_cached(self, cache, now_ns)
        cached[found] += 1
        return found

    monkeypatch.setattr(Group, "_is_cached", counting)
    sparing = _live(seed)
    monkeypatch.setattr(Group, "_is_cached", lambda *_: False)
    plain = _live(seed)
    assert cached[True] > 20
    for what, expected in plain.items():
        assert sparing[what] == expected, what

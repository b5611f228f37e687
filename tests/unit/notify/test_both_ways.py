"""One play of troubles is run with the short way and without it. Receivers and the history must see no difference.

Whoever teaches a flush something new adds its situation to the play, and its omission to ``OMISSIONS``.
"""

import json
import re
from collections.abc import Callable
from functools import cache
from pathlib import Path
from random import Random
from typing import NamedTuple
from unittest.mock import patch

import pytest
from amfast.notify.sending.fallback import Fallback

from amfast.model.entry_kinds import KINDS
from amfast.notify.pipeline import Pipeline
from amfast.notify.sending import back_off
from amfast.notify.stages.stage import AwaitSenders, Inhibit, MuteIntervals, SilenceStage
from amfast.notify.unannounced import Departures
from amfast.programs.virtual.loop import WallClock
from tests.sim.contract import receiver as sim_receiver
from tests.support.nodes import Nodes
from tests.support.predictions import leave_all_to_the_rules
from tests.support.seed import SEED

PLAY_S = 2100
# Messages that are due in the same microsecond, as after a reload, have no order. So no two groups share a destination
# that fails or has a rate: each of these names is that of a group, of its receiver, and of the receiver's host.
WITH_FALLBACK = ["page0", "page1", "page2", "hours0", "hours1"]
NAMES = [*WITH_FALLBACK, "team", "paced"]
WITH_PAUSES = ["hours0", "hours1", "team"]
PAUSES = [{"start_time": f"08:{minute:02}", "end_time": f"08:{minute + 3:02}"} for minute in range(2, 35, 7)]
CHAT = {"url": "http://chat/", "send_resolved": False}
CONFIG = {
    "route": {
        "receiver": "other",
        "group_by": ["alertname"],
        "group_wait": "10s",
        "group_interval": "60s",
        "repeat_interval": "10m",
        "routes": [
            {"matchers": [f"alertname={name}"], "receiver": name}
            | ({"mute_time_intervals": ["pause"]} if name in WITH_PAUSES else {})
            for name in NAMES
        ],
    },
    "receivers": [
        {"name": name, "webhook_configs": [{"url": f"http://{name}/"}, *([CHAT] if name == "team" else [])]}
        for name in (*NAMES, "sms", "other")
    ],
    "inhibit_rules": [{"source_matchers": ["alertname=Outage"], "target_matchers": ["zone=east"]}],
    "time_intervals": [{"name": "pause", "time_intervals": [{"times": PAUSES}]}],
}
EXTRA = {
    "receivers": {name: {"fallback": "sms", "fallback_after": "2m"} for name in WITH_FALLBACK}
    | {"paced": {"pace": "1/3m"}}
}
HOSTS = [*NAMES, "sms", "other", "chat"]
ZONES = "east", "west"
EndTrouble = Callable[[], None]


class Play:
    """Two nodes get alerts, while each kind of trouble comes and goes at its own times."""

    def __init__(self, nodes: Nodes, seed: int) -> None:
        self._nodes, self._random = nodes, Random(seed)

    def mute_before_the_fallback_is_due(self) -> None:
        """Pages fail, and then a silence, an inhibition and a pause begin. Chance alone arranges that too seldom."""
        nodes = self._nodes
        nodes.until(70)
        ends = [self._fail()]
        for name, zone, ends_in_s in ("page0", "west", 15), ("page1", "east", 15), ("hours0", "north", 300):
            nodes.post({"alertname": name, "zone": zone}, ends_in_s=ends_in_s)
        nodes.until(100)
        ends += self._silence(), self._inhibit()
        # A flush that overlaps a failing one takes the long way, but the first flush after a reload does not.
        nodes.until(125)
        nodes.reload()
        nodes.until(250)
        for end in ends:
            end()

    def go_on_by_chance(self, is_enough: Callable[[], bool]) -> None:
        nodes, random = self._nodes, self._random
        # For each trouble, the chances that it begins and that it ends at a step.
        chances = {
            self._fail: (0.15, 0.15),
            self._silence: (0.15, 0.25),
            self._inhibit: (0.15, 0.25),
            self._cut: (0.1, 0.15),
        }
        under_way: dict[object, EndTrouble] = {}
        while nodes.now_s < PLAY_S and not is_enough():
            nodes.pass_s(random.uniform(5, 25))
            for name in random.sample(NAMES, 2):
                self._post(name)
            for trouble, (to_begin, to_end) in chances.items():
                if trouble not in under_way and random.random() < to_begin:
                    under_way[trouble] = trouble()
                elif trouble in under_way and random.random() < to_end:
                    under_way.pop(trouble)()
            if random.random() < 0.1:
                nodes.reload()

    def _post(self, name: str) -> None:
        """Alerts are resolved, run out or last. A node that gets no post has a copy, which a cut leaves unconfirmed."""
        nodes, random = self._nodes, self._random
        nodes.pass_s(random.uniform(0.05, 0.5))
        nodes.post(
            *({"alertname": name, "zone": zone} for zone in random.choice([ZONES, ZONES[:1], ZONES[1:]])),
            ends_in_s=random.choice([0, 0, 15, 30, 30, 100, 900]),
            only=random.choice([None, None, 0, 1]),
        )

    def _fail(self) -> EndTrouble:
        def set_mode(mode: sim_receiver.Mode) -> None:
            for name in NAMES:
                self._nodes.receivers[name].mode = mode

        set_mode(self._random.choice(["refuses", "fails", "hangs"]))
        return lambda: set_mode("well")

    def _silence(self) -> EndTrouble:
        matcher = self._random.choice(["zone=west", 'alertname=~"page0|paced|team"'])
        silence_id = self._nodes.silence(matcher, from_s=self._random.choice([0, 0, 20]), for_s=PLAY_S)
        return lambda: self._nodes.expire(silence_id)

    def _inhibit(self) -> EndTrouble:
        self._nodes.post({"alertname": "Outage"})
        return lambda: self._nodes.post({"alertname": "Outage"}, ends_in_s=0)

    def _cut(self) -> EndTrouble:
        return self._nodes.cut_off(0)


class Seen(NamedTuple):
    """What a play has left behind, with times in whole seconds."""

    messages: list[tuple[object, ...]]
    history: list[str]


def messages_of(nodes: Nodes) -> list[tuple[object, ...]]:
    return sorted(
        (
            sent.time_us // 10**6,
            sent.receiver,
            sent.group,
            tuple(sorted(sent.firing)),
            tuple(sorted(sent.resolved)),
        )
        for sent in nodes.notified
    )


def differs_so_far(nodes: Nodes, expected: Seen) -> bool:
    """The current second is left out, as more of its messages may come."""
    now_s = nodes.loop.now_us // 10**6
    sent, due = ([one for one in some if one[0] < now_s] for some in (messages_of(nodes), expected.messages))
    return sent != due


def play(folder: Path, seed: int, expected: Seen | None = None) -> Seen:
    """The play ends early once its messages differ from those of ``expected``."""
    nodes = Nodes(json.dumps(CONFIG), 2, " ".join(HOSTS), json.dumps(EXTRA))
    nodes.with_equal_delays().without_probes().with_histories(folder)
    # The ways read the clock and draw random numbers in different orders, which must not move any time.
    for node in nodes.nodes:
        node.wall = WallClock()
    with patch.object(back_off, "BACKOFF_JITTER", 0), patch.object(sim_receiver, "_WORK_S_MAX", 0), nodes:
        troubles = Play(nodes, seed)
        troubles.mute_before_the_fallback_is_due()
        troubles.go_on_by_chance(lambda: expected is not None and differs_so_far(nodes, expected))
        return Seen(messages_of(nodes), sorted(history_of(nodes)))


def history_of(nodes: Nodes) -> list[str]:
    entries, after = [], ""
    kinds = "&".join(f"event={kind}" for kind in KINDS)
    while after is not None:
        page = nodes.get(f"history?{kinds}&limit=1000&after={after}")
        entries += [json.dumps(entry | {"id": ""}) for entry in page["entries"]]
        after = page["next"]
    return [re.sub(r'\.\d+Z"', 'Z"', entry) for entry in entries]


def _pass_all(_stage, flush, alerts):
    return flush, alerts


OMISSIONS = {
    "the note of a quiet time": (MuteIntervals, "is_by_time", False),
    "the note of the fallback": (Fallback, "annotate", lambda _fallback, flush: flush),
    "the check for unconfirmed alerts": (AwaitSenders, "at_once", _pass_all),
    "the sorting of departures": (Departures, "sorting_out", lambda *_: (_ for _ in ())),
    "an inhibition after an alert's end": (Inhibit, "_may_put_off", lambda *_: False),
    "a silence after an alert's end": (SilenceStage, "_may_put_off", lambda *_: False),
    "inhibition": (Inhibit, "at_once", _pass_all),
    "silences": (SilenceStage, "at_once", _pass_all),
}
"""Each has a class, its attribute, and what stands in for that while the short way runs the stages."""
OMISSIONS_SEED = 1
"""This is the default of ``SEED``. Another play need not have the situation of each omission."""


def omit_from_short_way(monkeypatch, omission: str) -> None:
    stage_at_once = Pipeline.stage_at_once

    def with_omission(*arguments):
        with patch.object(*OMISSIONS[omission]):
            return stage_at_once(*arguments)

    monkeypatch.setattr(Pipeline, "stage_at_once", with_omission)


@pytest.fixture(scope="module")
def on_long_way(tmp_path_factory) -> Callable[[int], Seen]:
    """Plays a seed without the short way, once."""

    @cache
    def seen(seed: int) -> Seen:
        with pytest.MonkeyPatch.context() as monkeypatch:
            leave_all_to_the_rules(monkeypatch)
            return play(tmp_path_factory.mktemp("long"), seed)

    return seen


def test_both_ways_send_and_record_the_same_at_the_same_times(on_long_way, tmp_path):
    long = on_long_way(SEED)
    short = play(tmp_path, SEED, long)
    assert {receiver for _, receiver, *_ in short.messages} == set(HOSTS)
    assert short.messages == long.messages
    assert short.history == long.history


@pytest.mark.parametrize("omission", OMISSIONS)
def test_the_comparison_fails_if_the_short_way_omits(omission, on_long_way, monkeypatch, tmp_path):
    long = on_long_way(OMISSIONS_SEED)
    omit_from_short_way(monkeypatch, omission)
    assert play(tmp_path, OMISSIONS_SEED, long) != long

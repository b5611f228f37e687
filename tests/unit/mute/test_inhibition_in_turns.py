"""Inhibition where no turn of the event loop has time for more than one rule: it goes on in the next one."""

from __future__ import annotations

import random
from dataclasses import replace
from functools import partial
from threading import get_ident

import pytest

from amfast.config.types import InhibitRule
from amfast.matching import unfinished
from amfast.matching.regex_threads import UnfinishedError, searches
from amfast.matching.unfinished import Unfinished
from amfast.matching.work_queue import WorkQueue
from amfast.model.alert import Alert
from amfast.mute import inhibition
from amfast.mute.inhibition import Inhibitor
from tests.models.inhibition import inhibitors
from tests.support.alerts import source as alert
from tests.support.random_matchers import NAMES, any_labels, any_matchers
from tests.support.virtual import VirtualClock, run_virtual


@pytest.fixture(autouse=True)
def never_time_for_more(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(inhibition, "AT_ONCE", 1)
    monkeypatch.setattr(inhibition, "EQUALS_AT_ONCE", 1)
    monkeypatch.setattr(unfinished, "AT_ONCE", 1)
    monkeypatch.setattr(unfinished, "_STEP_CHARS", 1 << 40)
    monkeypatch.setattr(searches, "event_loop", get_ident())


@pytest.mark.parametrize("begun_max", [0, 16])
@pytest.mark.parametrize("seed", range(20))
def test_every_answer_is_that_of_a_look_at_all_rules_and_alerts(
    seed: int, begun_max: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Also where looks are given up, as others are under way, and begin anew when there is time for all of it."""
    monkeypatch.setattr(unfinished, "BEGUN_MAX", begun_max)
    if begun_max == 0:
        monkeypatch.setattr(Unfinished, "_has_room", lambda _self: False)
        time_for_more = random.Random(seed)
        monkeypatch.setattr(searches, "may_compare", lambda _chars: time_for_more.random() < 0.9)

    async def main(clock: VirtualClock) -> None:
        rng = random.Random(seed)
        rules = [
            InhibitRule(
                any_matchers(rng, 1), any_matchers(rng, 1), tuple(rng.sample(NAMES, rng.randint(0, 1)))
            )
            for _ in range(12)
        ]
        later = WorkQueue(clock)
        inhibitor = Inhibitor(rules, clock, later=later.add)
        alerts: dict[int, Alert] = {}
        had_to_wait = 0
        for _ in range(60):
            await clock.sleep(rng.choice((0, 0, 1, 10)))
            for _ in range(rng.randint(1, 3)):
                now_s = clock.elapsed_s
                ends_s = rng.choice((None, *[now_s + more for more in (-5, 1, 5, 30, 60)]))
                said = alert(ends=ends_s, **any_labels(rng))
                alerts[said.key] = said
                inhibitor.observe(said)
            had_to_wait += bool(inhibitor._undecided)
            for asked in rng.sample(list(alerts.values()), min(len(alerts), 5)):
                ask = partial(inhibitor.inhibiting, asked.labels, asked.key)
                answer = await searches.patiently(ask, clock)
                expected = inhibitors(rules, alerts.values(), asked.labels, clock.now_ns())
                assert set(answer) <= expected
                assert bool(answer) is bool(expected)
        assert had_to_wait
        await later.done()
        assert not inhibitor._undecided

    run_virtual(main)


def test_one_turn_tries_few_rules_for_an_alert() -> None:
    async def main(clock: VirtualClock) -> None:
        rules = [InhibitRule(any_matchers(random.Random(1), 1), (), (f"e{number}",)) for number in range(20)]
        inhibitor = Inhibitor(rules, clock, later=WorkQueue(clock).add)
        turns = 0
        while True:
            try:
                inhibitor.verdict({"a": "1"}, 1, row=1)
            except UnfinishedError:
                turns += 1
                await clock.sleep(0)
            else:
                break
        assert turns >= len(rules)

    run_virtual(main)


@pytest.mark.parametrize("is_given_up", [False, True])
def test_an_alert_that_ends_while_it_is_found_out_what_it_inhibits_inhibits_nothing(
    is_given_up: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def main(clock: VirtualClock) -> None:
        later = WorkQueue(clock)
        rules = [InhibitRule((), (), (f"e{number}",)) for number in range(5)]
        inhibitor = Inhibitor(rules, clock, later=later.add)
        left = [3]

        def may_compare(_chars: int) -> bool:
            left[0] -= 1
            return left[0] > 0

        monkeypatch.setattr(searches, "may_compare", may_compare)
        if is_given_up:
            monkeypatch.setattr(Unfinished, "_has_room", lambda _self: False)
        said = alert(ends=60, a="1")
        inhibitor.observe(said)
        assert said.key in inhibitor._sources, "some of its rules know it"
        assert said.key in inhibitor._undecided
        left[0] = 1000
        inhibitor.observe(replace(said, ends_at=said.starts_at))
        await later.done()
        assert not inhibitor._sources
        assert inhibitor.verdict({"b": "1"}) is None

    run_virtual(main)

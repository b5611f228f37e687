"""Inhibition gives the same answers where no question fits into the budget of the event loop."""

import random
from copy import replace

import pytest

from amfast.config.types import InhibitRule
from amfast.matching import budget, matcher_index
from amfast.matching.matcher import Matcher, MatchType
from amfast.model.alert import Alert
from amfast.mute.inhibition import Inhibitor
from amfast.runtime.slices import exhaust
from amfast.runtime.work_queue import WorkQueue
from tests.models.inhibition import inhibitors
from tests.support.alerts import source as alert
from tests.support.random_matchers import NAMES, any_labels, any_matchers
from tests.support.searches import HeldSearches
from tests.support.virtual import VirtualClock, run_virtual


@pytest.fixture(autouse=True)
def held(monkeypatch: pytest.MonkeyPatch) -> HeldSearches:
    monkeypatch.setattr(budget, "QUICK_STEPS", 1)
    return HeldSearches(monkeypatch)


@pytest.mark.parametrize("needs_thread", [False, True])
@pytest.mark.parametrize("seed", range(2))
def test_every_answer_is_that_of_a_look_at_all_rules_and_alerts(
    seed: int, needs_thread: bool, held: HeldSearches, monkeypatch: pytest.MonkeyPatch
) -> None:
    if needs_thread:
        monkeypatch.setattr(matcher_index, "_ITEM_STEPS", 20)
    held.release()

    async def main(clock: VirtualClock) -> None:
        rng = random.Random(seed)
        rules = [
            InhibitRule(
                any_matchers(rng, 2), any_matchers(rng, 2), tuple(rng.sample(NAMES, rng.randint(0, 1)))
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
                posted = alert(ends=ends_s, **any_labels(rng))
                alerts[posted.key] = posted
                inhibitor.observe(posted)
            had_to_wait += bool(inhibitor._undecided)
            for asked in rng.sample(list(alerts.values()), min(len(alerts), 5)):
                verdict, is_known = await inhibitor.search(asked.labels, asked.key)
                expected = inhibitors(rules, alerts.values(), asked.labels, clock.now_ns())
                assert is_known
                assert bool(verdict) is bool(expected)
                if verdict and not inhibitor._undecided:  # An undecided alert may inhibit by an earlier rule.
                    assert f"{verdict[1].fingerprint:016x}" in expected
        assert had_to_wait
        await later.done()
        assert not inhibitor._undecided

    run_virtual(main)
    assert bool(held.begun) is needs_thread


def test_many_rules_are_tried_with_pauses_between_them() -> None:
    async def main(clock: VirtualClock) -> None:
        rules = [InhibitRule((), (Matcher(MatchType.NOT_EQUAL, "a", f"x{n}"),)) for n in range(20)]
        inhibitor, tried, pause = Inhibitor(rules, clock), list[int](), clock.pause
        clock.pause = lambda: tried.append(inhibitor.targets.tried) or pause()  # type: ignore[method-assign]
        assert await inhibitor.search({"a": "1"}, 1) == (None, True)
        assert set(tried) >= set(range(len(rules)))

    run_virtual(main)


@pytest.mark.parametrize("event", ["it is resolved", "a reload"])
def test_an_alert_that_goes_while_it_is_searched_inhibits_nothing(
    event: str, held: HeldSearches, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(matcher_index, "_ITEM_STEPS", 1)

    async def main(clock: VirtualClock) -> None:
        later = WorkQueue(clock)
        rules = [InhibitRule((Matcher(MatchType.EQUAL, "a", "1"),), ())]
        inhibitor, source = Inhibitor(rules, clock, later=later.add), alert(ends=60, a="1")
        inhibitor.observe(source)
        await clock.sleep(1)
        assert held.begun == 1
        if event == "a reload":
            exhaust(inhibitor.let_go())
        else:
            inhibitor.observe(replace(source, ends_at=source.starts_at))
        held.release()
        await later.done()
        assert await inhibitor.search({"b": "1"}, 1) == (None, True)

    run_virtual(main)

"""Searches run one after the other in a thread, and callers may leave before they are over."""

import asyncio
import threading
import weakref
from functools import partial

import pytest

from amfast.matching.budget import Budget, OverBudgetError
from amfast.matching.regex import Pattern
from amfast.matching.search_thread import SearchThread
from tests.support.searches import HeldSearches
from tests.support.virtual import VirtualClock, run_virtual
from tests.support.web import RealClock

LONG = "it was closed; " * 30_000


def test_a_match_is_true_or_over_budget_but_never_false_for_now() -> None:
    pattern = Pattern(".*disk[0-9]+ is full")
    for _ in range(2):
        with pytest.raises(OverBudgetError):
            pattern.matches(f"{LONG}disk7 is full", Budget())
        assert pattern.matches(f"{LONG}disk7 is full")
    assert pattern.matches("disk7 is full", Budget())


def test_many_short_searches_use_up_one_budget() -> None:
    pattern, budget = Pattern(".*disk"), Budget()
    with pytest.raises(OverBudgetError):
        any(pattern.matches(LONG[:10_000], budget) for _ in range(100))


def test_a_huge_expression_is_over_budget_until_a_thread_has_searched_for_it() -> None:
    pattern = Pattern("|".join(f"h?ost-{number:05}[0-9]+" for number in range(50_000)))
    with pytest.raises(OverBudgetError):
        pattern.matches("rack-1", Budget())
    assert not pattern.matches("rack-1")
    assert not pattern.matches("rack-1", Budget())


def test_only_what_is_over_budget_goes_to_a_thread() -> None:
    def match(value: str, budget: Budget | None) -> tuple[bool, bool]:
        return Pattern(".*closed; ").matches(
            value, budget
        ), threading.get_ident() != threading.main_thread().ident

    async def main() -> None:
        thread = SearchThread(RealClock())
        assert await thread.within_budget_or_apart(partial(match, "closed; ")) == (True, False)
        assert await thread.within_budget_or_apart(partial(match, LONG)) == (True, True)

    asyncio.run(main())


def test_virtual_time_does_not_run_away_from_a_slow_search() -> None:
    async def main(clock: VirtualClock) -> None:
        assert await SearchThread(clock).run(threading.get_ident) == threading.get_ident()
        assert clock.elapsed_s == 0.001

    run_virtual(main)


def test_a_search_that_fails_raises_for_its_caller_and_the_next_one_runs() -> None:
    async def main(clock: VirtualClock) -> None:
        thread = SearchThread(clock)
        failed, found = await asyncio.gather(
            thread.run(lambda: 1 // 0), thread.run(int), return_exceptions=True
        )
        assert (type(failed), found) == (ZeroDivisionError, 0)

    run_virtual(main)


def test_a_search_that_has_begun_is_shared_and_outlives_its_callers(monkeypatch: pytest.MonkeyPatch) -> None:
    held, kept = HeldSearches(monkeypatch), list[int]()

    async def main(clock: VirtualClock) -> None:
        thread = SearchThread(clock)
        calls = [thread.run_until(clock.us_at(seconds), "key", lambda: 7, kept.append) for seconds in (1, 2)]
        assert await asyncio.gather(*calls) == [False, False]
        assert clock.elapsed_s == 2
        held.release()
        await clock.sleep(1)

    run_virtual(main)
    assert (held.begun, kept) == (1, [7])


def test_searches_that_nobody_waits_for_are_dropped_with_their_values(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    held = HeldSearches(monkeypatch)

    async def main(clock: VirtualClock) -> None:
        thread, values = SearchThread(clock), weakref.WeakSet[threading.Event]()
        for number in range(5):
            values.add(value := threading.Event())
            assert not await thread.run_until(clock.us_at(number + 1), number, value.is_set, id)
        cancelled = asyncio.ensure_future(thread.run(int))
        await clock.sleep(1)
        cancelled.cancel()
        del value
        assert len(values) == 1
        await clock.sleep(0)
        held.release()
        await clock.sleep(1)
        assert (held.begun, len(values)) == (1, 0)

    run_virtual(main)

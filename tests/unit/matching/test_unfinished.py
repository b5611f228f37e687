"""Questions that take several turns of the event loop, asked by many at a time."""

from __future__ import annotations

import asyncio
from contextlib import closing
from functools import partial
from threading import get_ident

import pytest

from amfast.matching import unfinished
from amfast.matching.regex_threads import UnfinishedError, searches
from amfast.matching.unfinished import Steps, Unfinished
from tests.support.virtual import VirtualClock, run_virtual

STEPS = 5


@pytest.fixture(autouse=True)
def no_time_for_more_than_a_step(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(unfinished, "_STEP_CHARS", 1 << 40)
    monkeypatch.setattr(searches, "event_loop", get_ident())


def steps(answer: int) -> Steps[int]:
    for _ in range(STEPS):
        yield False
    return answer


async def turns_until_all_are_answered(
    questions: Unfinished[int], asked: list[int], clock: VirtualClock
) -> int:
    turns = 0
    while asked:
        turns += 1
        await clock.sleep(0.01)
        for number in asked[:]:
            try:
                assert questions.answer(number, partial(steps, number)) == number
            except UnfinishedError:
                continue
            asked.remove(number)
    return turns


@pytest.mark.parametrize("count", [1, 10, 100])
def test_however_many_ask_by_turns_each_gets_an_answer(count: int) -> None:
    async def main(clock: VirtualClock) -> None:
        turns = await turns_until_all_are_answered(Unfinished(), list(range(count)), clock)
        assert turns <= (STEPS + 1) * (1 + count // unfinished.BEGUN_MAX)

    run_virtual(main)


def test_who_does_not_ask_again_keeps_no_others_waiting(monkeypatch: pytest.MonkeyPatch) -> None:
    async def main(clock: VirtualClock) -> None:
        monkeypatch.setattr(unfinished, "monotonic", lambda: clock.elapsed_s)
        questions: Unfinished[int] = Unfinished()
        for number in range(unfinished.BEGUN_MAX):
            with pytest.raises(UnfinishedError):
                questions.answer(-1 - number, partial(steps, number))
        with pytest.raises(UnfinishedError):
            questions.answer(1, partial(steps, 1))
        assert 1 not in questions
        await clock.sleep(unfinished.ABANDONED_S)
        assert await turns_until_all_are_answered(questions, [1], clock) == STEPS + 1

    run_virtual(main)


def test_an_event_loop_that_ends_in_a_busy_turn_takes_nothing_from_the_next() -> None:
    async def spend() -> None:
        asyncio.get_running_loop().stop()
        assert not searches.is_spent
        assert not searches.may_compare(1 << 40)
        assert searches.is_spent

    for _ in range(2):
        with closing(asyncio.new_event_loop()) as loop:
            task = loop.create_task(spend())
            loop.run_forever()
        task.result()
        assert not searches.is_spent

"""A crowd that waits for the same thing."""

import asyncio

from amfast.runtime.gate import FEW, MANY, Gate, at_once
from tests.support.virtual import VirtualClock, most_in_a_turn, run_virtual


def test_all_that_waited_go_on_a_few_at_a_time_though_it_is_cleared_or_some_are_cancelled() -> None:
    async def main(clock: VirtualClock) -> None:
        gate, passed = Gate(), []

        async def wait(number: int) -> None:
            await gate.wait()
            passed.append(number)

        tasks = [asyncio.create_task(wait(number)) for number in range(1000)]
        await clock.sleep(1)
        assert passed == []
        tasks[0].cancel()
        gate.set()
        assert gate.wait().done()
        gate.clear()
        late = gate.wait()
        assert await most_in_a_turn(passed, asyncio.wait(tasks)) == FEW
        assert passed == list(range(1, 1000))
        assert not late.done()

    run_virtual(main)


def test_more_go_on_at_once_where_turns_are_long_anyway() -> None:
    assert FEW == at_once(0.001) < at_once(0.02) < at_once(10) == MANY

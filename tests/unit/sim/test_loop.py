"""The loop of the simulator keeps virtual time apart from real time."""

import threading

from amfast.programs.virtual.loop import VirtualLoop


def test_no_virtual_time_passes_during_work_that_is_meant_for_a_thread():
    loop = VirtualLoop()

    async def work_aside() -> float:
        for second in range(1, 1000):
            loop.call_later(second, int)
        assert await loop.run_in_executor(None, threading.get_ident) == threading.get_ident()
        return loop.time()

    try:
        assert loop.run_until_complete(work_aside()) == 0
    finally:
        loop.close()

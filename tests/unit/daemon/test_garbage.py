"""How a node gives memory back, and looks for cycles: never among so many objects that others would notice."""

import asyncio
import gc
import subprocess
import sys
import weakref
from datetime import UTC, datetime, timedelta
from pathlib import Path

import psutil
import pytest

from amfast.daemon.garbage import IS_INCREMENTAL, LEAKED_OBJECTS, YOUNG_OBJECTS, LeakGuard, resident_pages
from tests.support.node_process import NOBODY, NodeProcess
from tests.support.runaway_rule import post
from tests.support.waiting import wait_until

LOOKED_AT_MAX = 6_000
"""Objects at once, which takes some milliseconds."""
PROGRAM = """
import gc, sys
from amfast.daemon import garbage
kept = [[] for _ in range(100_000)]
garbage.YOUNG_OBJECTS = int(sys.argv[1])
garbage.freeze_after_start()
looked_at = []
def note(phase, info):
    if phase == "start":
        looked_at.append(sum(len(gc.get_objects(generation)) for generation in range(info["generation"] + 1)))
gc.callbacks.append(note)
for number in range(len(kept)):
    kept[number] = []  # Python counts no more objects than before
    if number % 500 == 0:
        garbage.collect_young()
more = [[] for _ in range(1_000_000)]
print(max(looked_at))
"""


@pytest.mark.skipif(IS_INCREMENTAL, reason="Python looks at a part of all objects each time")
@pytest.mark.parametrize("garbage_objects", [YOUNG_OBJECTS, 100])
def test_python_never_looks_at_many_objects_in_one_piece(garbage_objects: int) -> None:
    """With the lower number it looks as often as if there were far more."""
    command = [sys.executable, "-c", PROGRAM, str(garbage_objects)]
    found = subprocess.run(command, capture_output=True, text=True, check=True)
    assert int(found.stdout) <= LOOKED_AT_MAX


class Cycle:
    def __init__(self) -> None:
        self.itself = self


@pytest.mark.parametrize(
    ("leaked", "memory", "searched"),
    [
        (1, [100, 140, 100, 140], [False, False, False, False]),
        (1, [100, 160, 170, 250], [False, True, False, True]),
        (1, [300, 100, 160], [False, False, True]),
        (LEAKED_OBJECTS, [100, 160, 160, 160], [False, True, True, True]),
    ],
    ids=["steady", "needs more", "after a storm", "leaks"],
)
def test_old_cycles_are_looked_for_only_when_memory_has_grown(
    leaked: int, memory: list[int], searched: list[bool]
) -> None:
    async def main() -> list[bool]:
        guard, found = LeakGuard(iter(memory).__next__), []
        for _ in memory:
            cycles = [Cycle() for _ in range(leaked)]
            gc.collect()
            first = weakref.ref(cycles[0])
            del cycles
            await guard.poll()
            found.append(first() is None)
        return found

    assert resident_pages() > 0
    assert asyncio.run(main()) == searched


HASTY_NODE = """
from amfast.__main__ import main
from amfast.daemon import garbage
garbage.GIVE_BACK_INTERVAL_S = 0.1
main()
"""


def test_memory_goes_back_to_the_system_although_alerts_that_stay_lie_behind_it(tmp_path: Path) -> None:
    flags = "--alerts.gc-interval=100ms", "--history.size=0"
    config = NOBODY.replace("nobody}", "nobody, group_wait: 0s, group_interval: 100ms}", 1)
    with NodeProcess(tmp_path, *flags, config=config, command=[sys.executable, "-c", HASTY_NODE]) as node:

        def report(number: int, text: str, *, minutes: int) -> None:
            alert = {"labels": {"i": str(number)}, "annotations": {"text": f"{number}{text}"}}
            ends = datetime.now(UTC) + timedelta(minutes=minutes)
            post(node, [{**alert, "endsAt": ends.isoformat(), "generatorURL": "http://prometheus/"}])

        process = psutil.Process(node.pid)
        for number in range(100):
            report(number, "x" * 300_000, minutes=4)
            report(-number - 1, "x" * 20_000, minutes=4)
        full_bytes = process.memory_info().rss
        for number in range(100):
            report(number, "", minutes=0)
        wait_until(lambda: process.memory_info().rss < full_bytes - 20_000_000)

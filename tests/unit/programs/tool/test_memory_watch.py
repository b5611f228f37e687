"""The tool beside a node, under a limit that the test makes up. tests/guest has the same under a kernel's."""

import subprocess
import sys

import pytest

from tests.support.waiting import PATIENCE_S

GROWS_TO_100_MIB = """
import sys, threading
from amfast.memory.limit import KernelMemory, MemoryLimit
from amfast.programs.tool.memory_watch import watch_memory

class Limited(KernelMemory):
    def limit(self):
        return MemoryLimit(int(sys.argv[1]) << 20, int(sys.argv[2]) << 20, sys.argv[3])

watch_memory(Limited(), "amtool")
taken = b"x" * (100 << 20)
for watch in set(threading.enumerate()) - {threading.main_thread()}:
    watch.join(float(sys.argv[4]))
"""


def grown(limit_mib, others_mib, source="its cgroup", waits_s=0.2):
    command = [sys.executable, "-c", GROWS_TO_100_MIB, str(limit_mib), str(others_mib), source, str(waits_s)]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def test_the_tool_stops_with_a_reason_before_it_takes_what_a_node_has_left():
    ended = grown(256, 150, waits_s=PATIENCE_S)
    assert ended.returncode == 1
    assert ended.stderr.startswith("amtool: error: stopped at ")
    assert "the other processes here take 150 of the 256 MiB of its cgroup" in ended.stderr


@pytest.mark.parametrize(
    "surroundings",
    [(1024, 150), (128, 2), (256, 150, "the machine")],
    ids=["with room", "alone in its container", "without a cgroup"],
)
def test_elsewhere_the_tool_takes_what_it_needs(surroundings):
    ended = grown(*surroundings)
    assert (ended.returncode, ended.stderr) == (0, "")

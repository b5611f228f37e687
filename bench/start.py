"""What a start costs: until `/-/ready` is answered, and the memory of the idle node, ours and Go's in turns.

The configuration has one webhook. Starts are separate processes with nothing in their folder; ours finds its modules
compiled to bytecode, as after an installation. What is counted is processor time, so that other work on the machine
matters less.
"""

import argparse
import os
import statistics
import tempfile
import time
from collections.abc import Sequence

from about import conditions
from processes import NAMES, READY_TIMEOUT_S, Machine, cpu_ns, get, kinds, memory_kib, wait_for

CONFIG = """\
route: {receiver: hook}
receivers: [{name: hook, webhook_configs: [{url: "http://127.0.0.1:9/"}]}]
"""


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--starts", type=int, default=5)
    parser.add_argument("--idle", type=float, default=2.0, help="seconds after which memory is read")
    parser.add_argument(
        "--installed", action="store_true", help="the amfast that this Python has installed, not this tree"
    )
    flags = parser.parse_args()
    environment = {"PYTHONPATH": ""} if flags.installed else {}
    figures_by_kind: dict[str, list[tuple[float, float, float]]] = {kind: [] for kind in kinds()}
    with tempfile.TemporaryDirectory() as bytecode:
        os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
        os.environ["PYTHONPYCACHEPREFIX"] = bytecode
        start("amfast", 0.0, environment)  # compiles the modules
        for _ in range(flags.starts):
            for kind, figures in figures_by_kind.items():
                figures.append(start(kind, flags.idle, environment))
    print("| | CPU time | ready after | memory |\n| --- | ---: | ---: | ---: |")
    for kind, figures in figures_by_kind.items():
        busy_ms, seconds, mib = (middle(figures, column) for column in range(3))
        print(f"| {NAMES[kind]} | {busy_ms:.0f} ms | {seconds * 1000:.0f} ms | {mib:.0f} MiB |")
    print(f"\n{conditions()}")


def start(kind: str, idle_s: float, environment: dict[str, str]) -> tuple[float, float, float]:
    """Milliseconds of processor time and seconds until a fresh node is ready, and its MiB when it has been idle."""
    with Machine() as machine:
        began_s = time.monotonic()
        node = machine.node(kind, config=CONFIG, environment=environment)
        wait_for(lambda: bool(get(node, "/-/ready")), READY_TIMEOUT_S, pause_s=0.005)
        busy_ms = cpu_ns(node.pid) / 1e6
        seconds = time.monotonic() - began_s
        time.sleep(idle_s)
        return busy_ms, seconds, memory_kib(node.pid)[0] / 1024


def middle(figures: Sequence[tuple[float, float, float]], column: int) -> float:
    return statistics.median(row[column] for row in figures)


if __name__ == "__main__":
    main()

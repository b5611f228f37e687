"""How long other requests wait while alerts with large labels come, and large expressions are searched for in them.

``PYTHONPATH=. python bench/large_labels.py --go path/of/alertmanager``

A route, two inhibition rules and a silence have an expression with thousands of alternatives each. With ``--silences``
there are as many more, each with a word that is in most of the labels. Another process asks every millisecond whether
the node is healthy. Shown is the longest answer after an alert, in milliseconds: the median of several alerts, and the
worst.
"""

from __future__ import annotations

import argparse
import json
import multiprocessing
import os
import random
import statistics
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from http.client import HTTPConnection
from multiprocessing.connection import Connection

import processes
from expressions import Api, silence
from processes import Machine, Node, get, kinds, wait_for

SIZES = {"100 bytes": 100, "10 kB": 10_000, "100 kB": 100_000, "1 MiB": (1 << 20) - 100}
SETTLED_S = 2.5
"""By then an alert has been notified, which asks silences and inhibition rules."""
WORDS = ["".join(random.Random(seed).choices("abcdefghij0123456789-", k=9)) for seed in range(2000)]


def expression(word: str, alternatives: int) -> str:
    """An expression that has text in common with every message, so that each has to be searched."""
    return ".*(" + "|".join(f"{word}{n}[0-9]+[a-f]*x" for n in range(alternatives)) + ") (failed|lost).*"


def configuration(alternatives: int) -> str:
    route, source, target = (f'message=~"{expression(word, alternatives)}"' for word in ("n", "s", "t"))
    return json.dumps({
        "route": {
            "receiver": "nobody", "group_by": ["alertname"], "group_wait": "1s", "group_interval": "1s",
            "routes": [{"receiver": "other", "matchers": [route]}],
        },
        "inhibit_rules": [
            {"source_matchers": [source], "target_matchers": ["severity=info"]},
            {"source_matchers": ["severity=critical"], "target_matchers": [target]},
        ],
        "receivers": [{"name": "nobody"}, {"name": "other"}],
    })  # fmt: skip


def messages(size: int) -> Iterator[str]:
    """Texts that end in what the expressions look for, but do not match."""
    rng = random.Random(size)
    while True:
        text = " ".join(rng.choices(WORDS, k=size // 10 + 1))
        yield f"{text[:size]} n77 s77 t77 q77 failed"


def watch(port: int, pipe: Connection) -> None:
    """Send the longest wait through the pipe on each request, until the other end is closed."""
    connection, longest_s = HTTPConnection("127.0.0.1", port), 0.0
    while True:
        began_s = time.perf_counter()
        connection.request("GET", "/-/healthy")
        connection.getresponse().read()
        longest_s = max(longest_s, time.perf_counter() - began_s)
        if pipe.poll(0.001):
            if pipe.recv() is None:
                return
            pipe.send(longest_s)
            longest_s = 0.0


@contextmanager
def watched(node: Node) -> Iterator[Callable[[], float]]:
    """Gives a function for the longest wait in ms since its last call."""
    here, there = multiprocessing.Pipe()
    watcher = multiprocessing.get_context("spawn").Process(target=watch, args=(node.http_port, there))
    watcher.start()

    def longest_ms() -> float:
        here.send("?")
        return float(here.recv()) * 1000

    try:
        yield longest_ms
    finally:
        here.send(None)
        watcher.join()


def measure(
    machine: Machine, kind: str, alternatives: int, silences: int, alerts: int
) -> dict[str, tuple[float, float]]:
    """The median and the worst wait by the size of the label."""
    node = machine.node(kind, alone=True, config=configuration(alternatives))
    wait_for(lambda: get(node, "/-/ready") != b"", processes.READY_TIMEOUT_S)
    api, found = Api(node), {}
    api.post("/api/v2/silences", silence("message", expression("q", alternatives)))
    for number, word in enumerate(WORDS[:silences]):
        api.post("/api/v2/silences", silence("message", f".*{word}.*nothing{number}.*"))
    with watched(node) as longest_ms:
        for name, size in SIZES.items():
            waits = []
            for number, message in zip(range(alerts + 1), messages(size), strict=False):
                longest_ms()
                labels = {"alertname": f"A{number}", "severity": "critical", "message": message}
                api.post("/api/v2/alerts", [{"labels": labels}])
                time.sleep(SETTLED_S)
                waits.append(longest_ms())
            found[name] = statistics.median(waits[1:]), max(waits[1:])  # the first one loads code
    return found


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--alternatives", type=int, default=2000)
    parser.add_argument(
        "--silences", type=int, default=0, help="that share a word with the labels; up to 2000"
    )
    parser.add_argument("--alerts", type=int, default=7, help="of each size")
    parser.add_argument("--go", default=os.environ.get("GO_ALERTMANAGER", processes.GO_ALERTMANAGER))
    chosen = parser.parse_args()
    processes.GO_ALERTMANAGER = chosen.go
    for kind in kinds():
        with Machine() as machine:
            found = measure(machine, kind, chosen.alternatives, chosen.silences, chosen.alerts)
            for name, (median, worst) in found.items():
                print(f"{kind:8}{name:>12}{median:8.1f}{worst:8.1f}")


if __name__ == "__main__":
    main()

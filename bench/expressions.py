"""What silences with regular expressions cost ours and Go's Alertmanager, in turns, by processor time.

``PYTHONPATH=. python bench/expressions.py --silences 1000 --alerts 4000 --go path/of/alertmanager``

With ``--where routes`` or ``rules`` the expressions are in the configuration, in routes or in inhibition rules. With
``sources`` all those rules hold back the same alerts, and only their sources have expressions of their own. None
matches an alert, and the same alerts also go to nodes without them: the difference is what the expressions cost.
"""

from __future__ import annotations

import argparse
import http.client
import json
import os
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta

import processes
from processes import Machine, Node, cpu_ns, get, kinds, wait_for

BATCH = 250


def classes(n: int) -> tuple[str, str]:
    """An expression without plain text; 10,000 of them are different."""
    a, b, c, d = (n // 10**place % 10 for place in range(4))
    if n % 2:
        return "pod", rf"[a-z]{{{a}}}-\d{{{b + 1}}}-[0-9a-f]{{{c + 1}}}[g-z]{{{d}}}"
    return "instance", rf"(?i)[a-z]{{{a + 2}}}[0-9]{{{b + 1}}}[.][a-z]{{{c + 1}}}[.].*:\d{{{d + 1}}}"


WORDS = {
    "one": lambda _n: ("instance", "node00001.*"),
    "prefix": lambda n: ("instance", f"node{n:05}.*"),
    "mixed": lambda n: (
        ("instance", f"node{n:05}.*"),
        ("instance", f".*-{n:05}[.]example[.]org"),
        ("pod", f"(api|web)-{n:05}-.+"),
        ("pod", f".*worker-{n:05}.*"),
        ("instance", f"(?i)HOST-?{n:05}:[0-9]+"),
    )[n % 5],
    "classes": classes,
}
"""How the label and the expression of a silence follow from its number."""


def configuration(where: str, make: Callable[[int], tuple[str, str]], count: int) -> str:
    """Routes or inhibition rules with expressions that match no alert."""
    matchers = [f"{name}=~{json.dumps('x' + pattern)}" for name, pattern in map(make, range(count))]
    routes = [{"matchers": [one]} for one in matchers] if where == "routes" else []
    targets: dict[str, object] = {"target_matchers": ["severity=warning"], "equal": ["instance"]}
    rules = [
        {"source_matchers": [one], **(targets if where == "sources" else {"target_matchers": [one]})}
        for one in matchers
    ]
    return json.dumps({
        "route": {"receiver": "nobody", "routes": routes},
        "inhibit_rules": [] if where == "routes" else rules,
        "receivers": [{"name": "nobody"}],
    })  # fmt: skip


class Api:
    """One connection to a node that stays open."""

    def __init__(self, node: Node) -> None:
        self._connection = http.client.HTTPConnection("127.0.0.1", node.http_port, timeout=900)

    def post(self, path: str, value: object) -> bytes:
        self._connection.request("POST", path, json.dumps(value), {"Content-Type": "application/json"})
        answer = self._connection.getresponse()
        body = answer.read()
        if answer.status != http.HTTPStatus.OK:
            raise RuntimeError(f"{path}: {answer.status} {body[:200]!r}")
        return body

    def get(self, path: str) -> bytes:
        self._connection.request("GET", path)
        return self._connection.getresponse().read()

    def list(self) -> bytes:
        return self.get("/api/v2/alerts")


def silence(name: str, pattern: str) -> dict[str, object]:
    now = datetime.now(UTC)
    return {
        "matchers": [{"name": name, "value": pattern, "isRegex": True, "isEqual": True}],
        "startsAt": now.isoformat(),
        "endsAt": (now + timedelta(hours=5)).isoformat(),
        "createdBy": "bench",
        "comment": "many",
    }


def alerts(first: int, count: int) -> Iterator[list[dict[str, object]]]:
    """Bodies of new alerts with ten labels, of which two are of their own."""
    ends_at = (datetime.now(UTC) + timedelta(hours=5)).isoformat()
    for start in range(first, first + count, BATCH):
        yield [
            {
                "labels": {
                    "alertname": f"HighLatency{n % 50}", "cluster": "eu-1", "container": "api",
                    "instance": f"node{n:05}.example.org:9100", "job": "api-server", "namespace": f"ns-{n % 40}",
                    "pod": f"api-{n:05}-7d9f", "route": "/v2/items", "severity": "warning", "team": f"team-{n % 20}",
                },
                "annotations": {"summary": f"latency of {n} is high"},
                "endsAt": ends_at,
            }
            for n in range(start, min(start + BATCH, first + count))
        ]  # fmt: skip


@contextmanager
def healthy(node: Node, waits: list[float]) -> Iterator[None]:
    """Ask all the while whether a node is healthy, and note how long each answer takes."""
    ended = threading.Event()

    def ask() -> None:
        while not ended.wait(0.02):
            began = time.monotonic()
            get(node, "/-/healthy")
            waits.append(time.monotonic() - began)

    asking = threading.Thread(target=ask)
    asking.start()
    try:
        yield
    finally:
        ended.set()
        asking.join()


class Subject:
    """One node under measurement."""

    def __init__(
        self, machine: Machine, kind: str, *, waits: bool = False, config: str = processes.CONFIG
    ) -> None:
        self._waits = waits
        self.node = machine.node(kind, alone=True, config=config)
        wait_for(lambda: get(self.node, "/-/ready") != b"", processes.READY_TIMEOUT_S)
        self.api = Api(self.node)
        self.found: dict[str, float] = {}

    def measure(self, what: str, units: int, work: Callable[[], object]) -> None:
        """Processor time for each unit of work, in microseconds; if asked, the longest that anybody had to wait."""
        if not self._waits:
            before_ns = cpu_ns(self.node.pid)
            work()
            self.found[what] = (cpu_ns(self.node.pid) - before_ns) / units / 1000
            return
        waits: list[float] = [0.0]
        before_ns = cpu_ns(self.node.pid)
        with healthy(self.node, waits):
            work()
        self.found[what] = (cpu_ns(self.node.pid) - before_ns) / units / 1000
        self.found[f"{what}, longest wait in ms"] = max(waits) * 1000


def measure(subjects: list[Subject], chosen: argparse.Namespace) -> None:
    """All steps, each with one node after the other."""
    make, count, some = WORDS[chosen.kind], chosen.silences, chosen.alerts
    steps: list[tuple[str, int, Callable[[Api], object]]] = [
        ("a silence", count, lambda api: [api.post("/api/v2/silences", silence(*make(n))) for n in range(count)]),
        ("a new alert", some, lambda api: [api.post("/api/v2/alerts", body) for body in alerts(0, some)]),
        ("the first list", 1, lambda api: api.list()),
        ("a list", chosen.lists, lambda api: [api.list() for _ in range(chosen.lists)]),
        ("one silence more and a list", chosen.lists, lambda api: [
            (api.post("/api/v2/silences", silence(*make(count + n))), api.list()) for n in range(chosen.lists)
        ]),
    ]  # fmt: skip
    for what, units, work in steps:
        for subject in subjects:
            subject.measure(what, units, lambda work=work, subject=subject: work(subject.api))


def measure_configured(machine: Machine, chosen: argparse.Namespace) -> None:
    """The start, new alerts and lists, beside nodes without expressions."""
    config = configuration(chosen.where, WORDS[chosen.kind], chosen.silences)
    for kind in kinds():
        print(f"{kind + ', µs of processor time':42}{'with':>12}{'without':>12}")
        subjects = [Subject(machine, kind, config=config), Subject(machine, kind)]
        started = [cpu_ns(subject.node.pid) / 1000 for subject in subjects]
        print(f"{'the start':42}" + "".join(f"{one:12.1f}" for one in started))
        steps: list[tuple[str, int, Callable[[Api], object]]] = []
        for turn in range(chosen.lists):
            first, some = turn * chosen.alerts, chosen.alerts
            steps += [
                (f"a new alert, {turn}", some, lambda api, first=first, some=some: [
                    api.post("/api/v2/alerts", body) for body in alerts(first, some)
                ]),
                (f"a list, {turn}", 1, lambda api: api.list()),
            ]  # fmt: skip
        for what, units, work in steps:
            for subject in subjects:
                subject.measure(what, units, lambda work=work, subject=subject: work(subject.api))
            print(f"{what:42}" + "".join(f"{subject.found[what]:12.1f}" for subject in subjects))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--kind", choices=WORDS, default="mixed")
    parser.add_argument("--where", choices=("silences", "routes", "rules", "sources"), default="silences")
    parser.add_argument("--silences", type=int, default=10_000)
    parser.add_argument("--alerts", type=int, default=10_000)
    parser.add_argument("--lists", type=int, default=10)
    parser.add_argument(
        "--waits", action="store_true", help="also ask whether it is healthy, which costs some more"
    )
    parser.add_argument("--go", default=os.environ.get("GO_ALERTMANAGER", processes.GO_ALERTMANAGER))
    chosen = parser.parse_args()
    processes.GO_ALERTMANAGER = chosen.go
    with Machine() as machine:
        if chosen.where != "silences":
            measure_configured(machine, chosen)
            return
        subjects = [Subject(machine, kind, waits=chosen.waits) for kind in kinds()]
        measure(subjects, chosen)
        print(f"{'µs of processor time':42}" + "".join(f"{one.node.kind:>12}" for one in subjects))
        for what in subjects[0].found:
            print(f"{what:42}" + "".join(f"{one.found[what]:12.1f}" for one in subjects))


if __name__ == "__main__":
    main()

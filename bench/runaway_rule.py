"""The alerts of a rule that has a label of unbounded values, and a sender that treats them as Prometheus does."""

import asyncio
import contextlib
import random
import time
from collections.abc import Iterator
from dataclasses import dataclass

from processes import MeasuredNode

from amfast.programs.load.batch import stamp
from amfast.programs.load.client import LoadConnection
from amfast.programs.load.target import POST_TAIL, Target

SEND_TIMEOUT_S = 10.0
VALIDITY_NS = 4 * 60 * 10**9
"""This and the timeout are Prometheus' defaults."""


@dataclass(frozen=True, slots=True)
class Flood:
    """So many different alerts, which are the same in each run. The label ``url`` is another in each."""

    alerts: int
    severity: str = "warning"
    alerts_per_name: int = 0
    """With 0, all have one name."""
    dump_bytes: int = 0
    """The size of a further annotation, which is another in each alert."""
    batch: int = 250
    instances: int = 1999
    name: str = "HighLatency"
    job: str = "carts"

    def bodies(self) -> Iterator[bytes]:
        """The requests, each with the time at which it is asked for."""
        for first in range(0, self.alerts, self.batch):
            times = firing_now()
            numbers = range(first, min(first + self.batch, self.alerts))
            yield f"[{','.join(self._alert(number, times) for number in numbers)}]".encode()

    def _alert(self, number: int, times: str) -> str:
        name = f"{self.name}{number // self.alerts_per_name}" if self.alerts_per_name else self.name
        dump = ""
        if self.dump_bytes:
            dump = f',"dump":"{random.Random(number).randbytes(self.dump_bytes // 2).hex()}"'
        return (
            f'{{"annotations":{{"description":"The answers of /carts/{number}/items have taken '
            f'{number % 89}.{number % 7} s for the last ten minutes",'
            f'"summary":"Cart {number:08d} answers late"{dump}}},{times},'
            '"generatorURL":"http://prometheus:9090/graph?g0.expr=latency",'
            f'"labels":{{"alertname":"{name}","instance":"node-{number % self.instances:04d}:8080","job":"{self.job}",'
            f'"namespace":"store","region":"eu","severity":"{self.severity}","url":"/carts/{number}/items"}}}}'
        )

    async def send(self, node: MeasuredNode, within_s: float = 0.0) -> int:
        """Post the alerts evenly over a time, or as fast as the node answers. Returns how many requests failed."""
        began_s = time.monotonic()
        failed = 0
        for index, body in enumerate(self.bodies()):
            await asyncio.sleep(began_s + within_s * index * self.batch / self.alerts - time.monotonic())
            failed += not await post(node, body)
        return failed


def firing_now() -> str:
    """The two times of an alert that begins now, as members of its JSON."""
    now_ns = time.time_ns()
    return f'"endsAt":"{stamp(now_ns + VALIDITY_NS)}","startsAt":"{stamp(now_ns)}"'


async def post(node: MeasuredNode, body: bytes) -> bool:
    """Post alerts once, and say whether the node has confirmed them."""
    target = Target("127.0.0.1", node.http_port)
    with (
        contextlib.suppress(OSError),
        contextlib.closing(LoadConnection(target, SEND_TIMEOUT_S)) as connection,
    ):
        await connection.open()
        answer = await connection.ask((target.post_head() + b"%d" % len(body) + POST_TAIL, body))
        return answer.status == 200
    return False

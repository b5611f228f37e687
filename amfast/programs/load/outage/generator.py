"""Sends the alerts of an outage to all nodes, as Prometheus does, and counts the answers."""

import asyncio
import time
from collections import Counter
from collections.abc import Sequence
from http import HTTPStatus
from itertools import compress
from typing import Final

from amfast.programs.load.client import LoadConnection
from amfast.programs.load.outage.alerts import NumberedAlerts
from amfast.programs.load.outage.ledger import ChangeTimes
from amfast.programs.load.process import runnable_s
from amfast.programs.load.target import POST_TAIL, Target

BATCH: Final = 64


class Generator:
    """The requests of one run."""

    def __init__(self, alerts: NumberedAlerts, targets: Sequence[Target], timeout_s: float) -> None:
        self.problems: Counter[str] = Counter()
        self.longest_wait_s = 0.0
        self.sending_s = 0.0
        self.busy_s = 0.0
        """The part of ``sending_s`` in which this program did not wait for the nodes."""
        self._alerts = alerts
        self._senders = [LoadConnection(target, timeout_s) for target in targets]
        self._probes = [LoadConnection(target, timeout_s) for target in targets]

    async def send(
        self, numbers: range, starts_at: str, ends_at: str, changes: ChangeTimes | None = None
    ) -> None:
        """Send alerts, and note the times in ``changes`` unless they are repeats.

        A node that fails gets no more of them, so that it does not hold up the others at each request.
        """
        connections = self._senders
        for first in range(0, len(numbers), BATCH):
            batch = numbers[first : first + BATCH]
            began_s = time.monotonic()
            busy_before_s = runnable_s()
            body = b"[%b]" % b",".join([self._alerts.json(number, starts_at, ends_at) for number in batch])
            tail = b"%d%b" % (len(body), POST_TAIL)
            sent_s = time.monotonic()
            if changes is not None:
                changes.sent(batch, sent_s)
            accepted = await asyncio.gather(
                *(
                    self._ask(connection, connection.target.post_head() + tail, body)
                    for connection in connections
                )
            )
            self.busy_s += runnable_s() - busy_before_s
            self.sending_s += time.monotonic() - began_s
            connections = list(compress(connections, accepted))
            if not connections:
                return
            if changes is not None:
                changes.answered(batch, time.monotonic())

    async def probe(self, interval_s: float) -> None:
        """Ask the nodes for their health without an end, to see waits and deaths while no alerts are sent."""
        while True:
            await asyncio.sleep(interval_s)
            await asyncio.gather(
                *(self._ask(probe, probe.target.get("/-/healthy")) for probe in self._probes)
            )

    def close(self) -> None:
        for connection in (*self._senders, *self._probes):
            connection.close()

    async def _ask(self, connection: LoadConnection, *parts: bytes) -> bool:
        try:
            await connection.open()
        except OSError:
            self.problems[f"{connection.target} cannot be reached"] += 1
            return False
        answer = await connection.ask(parts)
        self.longest_wait_s = max(self.longest_wait_s, answer.took_ns / 1e9)
        if answer.status != HTTPStatus.OK:
            self.problems[f"{connection.target}: {answer.problem or answer.status}"] += 1
        return answer.status == HTTPStatus.OK

"""Simulated webhooks, and the HTTP client that reaches them."""

import asyncio
import json
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from random import Random
from typing import Literal
from urllib.parse import urlsplit

from amfast.client.answers import Answer
from amfast.client.body import Body
from amfast.client.errors import HttpError
from amfast.client.http import Sign
from amfast.config.http import HttpConfig
from amfast.programs.virtual.loop import VirtualProcess

Mode = Literal["well", "refuses", "fails", "hangs", "late", "denies", "swallows"]
"""What a receiver does with a request.

It *refuses* the connection, *fails* with 503 or *hangs* before it has accepted anything. Or it accepts the
notification, and answers *late*, *denies* it with 503, or *swallows* the answer.
"""
UNCONFIRMED: frozenset[Mode] = frozenset({"denies", "swallows"})

_WAY_S = 0.002
_WORK_S_MAX = 0.5
_OK, _UNAVAILABLE = 200, 503


@dataclass(frozen=True, slots=True)
class ReceivedNotification:
    """A notification as a receiver got it. Alerts are named by their fingerprints."""

    number: int
    """The number of the notification at this receiver."""
    time_us: int
    node: int
    receiver: str
    group: str
    firing: frozenset[str]
    resolved: frozenset[str]
    reason: str


class SimReceiver:
    """A receiver of notifications."""

    def __init__(self, name: str, now_us: Callable[[], int], random: Random) -> None:
        self.name = name
        self.mode: Mode = "well"
        self.late_s = 0.0
        self.on_notification: Callable[[ReceivedNotification], None] = lambda _notification: None
        self.logged: set[int] = set()
        """The numbers of notifications that were accepted, and whose sender knows that."""
        self.cut_off: set[int] = set()
        """These nodes cannot reach the receiver."""
        self._now_us = now_us
        self._random = random
        self._taken = 0

    async def take(self, node: int, body: bytes) -> int:
        """Handle one request of a node, and return the status. Raises HttpError."""
        await asyncio.sleep(_WAY_S)
        if node in self.cut_off or self.mode == "hangs":
            await asyncio.Event().wait()
        if self.mode == "refuses":
            raise HttpError("cannot connect: refused")
        mode = self.mode
        work_s = self._random.random() * _WORK_S_MAX
        if mode == "fails":
            await asyncio.sleep(work_s)
            return _UNAVAILABLE
        notification = self._read(node, body)
        self.on_notification(notification)
        if mode == "swallows":
            await asyncio.Event().wait()
        await asyncio.sleep(self.late_s if mode == "late" else work_s)
        if mode == "denies":
            return _UNAVAILABLE
        # The sender still runs, or its end would have cancelled this task.
        self.logged.add(notification.number)
        return _OK

    def _read(self, node: int, body: bytes) -> ReceivedNotification:
        message = json.loads(body)
        by_status: dict[str, set[str]] = {"firing": set(), "resolved": set()}
        for alert in message["alerts"]:
            by_status[alert["status"]].add(alert["fingerprint"])
        firing, resolved = map(frozenset, (by_status["firing"], by_status["resolved"]))
        self._taken += 1
        return ReceivedNotification(
            self._taken,
            self._now_us(),
            node,
            self.name,
            message["groupKey"],
            firing,
            resolved,
            message["notification_reason"],
        )


class Client:
    """The HTTP client of one process of a node."""

    def __init__(self, node: int, receivers: Mapping[str, SimReceiver], process: VirtualProcess) -> None:
        self._node = node
        self._receivers = receivers
        self._process = process

    def check(self, config: HttpConfig) -> None:
        """Accept all settings."""

    async def request(
        self,
        method: str,  # noqa: ARG002 - as the protocol has it
        url: str,
        *,
        headers: Mapping[str, str],  # noqa: ARG002
        body: Body | None,
        timeout_s: float | None,
        config: HttpConfig,  # noqa: ARG002
        sign: Sign | None = None,  # noqa: ARG002
        once: bool = False,  # noqa: ARG002
    ) -> Answer:
        """Send the body to the simulated receiver that the URL's host names. Raises HttpError."""
        if not self._process.alive:
            raise HttpError("the process is gone", retry=False)
        receiver = self._receivers[str(urlsplit(url).hostname)]
        is_sent = self._node not in receiver.cut_off
        try:
            async with asyncio.timeout(timeout_s):
                status = await receiver.take(self._node, bytes(body or b""))
        except TimeoutError:
            raise HttpError(f"no answer within {timeout_s} s", lost=is_sent, suspect="timeout") from None
        return Answer(status, b"", {})

    async def close(self) -> None:
        """Do nothing: there are no connections."""

"""Runs senders, churn and pollers together, until the time is over, the rounds are done, or somebody stops it."""

import asyncio
import contextlib
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from math import ceil
from typing import Final

from amfast.model.errors import AmfastError
from amfast.programs.load.client import LoadAnswer, LoadConnection
from amfast.programs.load.page import AGAIN_BUSY_S, AGAIN_S, BUSY, EVENTS, SCREEN, Listener
from amfast.programs.load.paging import check_nobody_is_paged
from amfast.programs.load.plan import Plan
from amfast.programs.load.population import Population
from amfast.programs.load.sender import Job, LoadSender, SenderConnection
from amfast.programs.load.silences import silence
from amfast.programs.load.tally import Second, Tally
from amfast.programs.load.target import POST_TAIL, Target

POLL: Final = "GET"
TICK_S: Final = 1.0
_RETRY_S: Final = 0.25
_DIAL_TRIES_S: Final = 3.0


@dataclass(frozen=True, slots=True)
class LoadOutcome:
    """The result of a run."""

    plan: Plan
    began_ns: int
    """The start of the run, in nanoseconds since 1970."""
    seconds: float
    """The duration, without the time in which the bodies were built."""
    tally: Tally
    stopped: bool
    """Whether it was stopped before its end."""


class LoadRun:
    """One run of a plan. ``stop`` may be called at any time."""

    def __init__(
        self, plan: Plan, tick: Callable[[Second, Tally], None] = lambda _second, _tally: None
    ) -> None:
        self.tally = Tally()
        self._plan = plan
        self._tick = tick
        self._stop = asyncio.Event()
        self._waiting: set[asyncio.Future[None]] = set()
        self._stopped_early = False
        self._senders: list[LoadSender] = []
        self._connections: list[LoadConnection] = []
        self._listeners: list[Listener] = []

    def stop(self) -> None:
        """Finish the running requests and end."""
        self._stopped_early = True
        self._finish()

    def _finish(self) -> None:
        self._stop.set()
        for sender in self._senders:
            sender.wake()
        for waiter in self._waiting:
            _wake(waiter)
        for listener in self._listeners:
            listener.changed.set()

    async def go(self) -> LoadOutcome:
        """Run, after :func:`check_targets`. Raises AmfastError if a target takes no silences."""
        plan = self._plan
        began_ns = time.time_ns()
        population = Population(plan.alerts, began_ns)
        await silence(plan, plan.targets[0])
        sender_count = plan.senders if plan.alerts else 0
        self._senders = [LoadSender(index, plan, population) for index in range(sender_count)]
        for sender in self._senders:
            await sender.prepare()
        began_s = time.monotonic()
        lanes = [lane for sender in self._senders for lane in sender.lanes(self._stop)]
        timer = None
        if plan.duration_s:
            timer = asyncio.get_running_loop().call_later(plan.duration_s, self._finish)
        sending = [asyncio.create_task(self._send(lane)) for lane in lanes]
        background = [asyncio.create_task(self._poll(index)) for index in range(plan.pollers)]
        background += [asyncio.create_task(self._page(index)) for index in range(plan.pages)]
        if plan.churn and self._senders:
            background.append(asyncio.create_task(self._churn(population)))
        ticker = asyncio.create_task(self._report_progress(began_s))
        # The senders decide when the run ends. Without any, the readers go on until they are stopped.
        await _all(sending or background)
        self._finish()
        if timer is not None:
            timer.cancel()
        ticker.cancel()
        await _all(background)
        seconds = time.monotonic() - began_s
        for connection in self._connections:
            connection.close()
        for listener in self._listeners:
            listener.close()
        self._tick(self.tally.tick(seconds), self.tally)
        return LoadOutcome(plan, began_ns, seconds, self.tally, self._stopped_early)

    def _connect(self, target: Target) -> LoadConnection:
        connection = LoadConnection(target, self._plan.timeout_s)
        self._connections.append(connection)
        return connection

    async def _send(self, lane: SenderConnection) -> None:
        connections = [self._connect(target) for target in self._plan.targets]
        heads = [target.post_head() for target in self._plan.targets]
        while (job := await lane.take()) is not None:
            await self._open(connections)
            length = b"%d" % len(job.body)
            answers = [
                connection.ask((head + length + POST_TAIL, job.body))
                for connection, head in zip(connections, heads, strict=True)
            ]
            for answer in answers:
                self._count(job, await answer)

    def _count(self, job: Job, answer: LoadAnswer) -> None:
        self.tally.add(job.kind, answer, job.alerts)

    async def _open(self, connections: Sequence[LoadConnection]) -> None:
        """Connect where there is no connection, once in a while. If there is none at all, wait.

        A request to a target without a connection counts as "connection lost". A target that refuses does not delay the
        others. One that does not answer delays them up to the timeout.
        """
        for connection in connections:
            if not connection.is_open and time.monotonic() >= connection.closed_until_s:
                try:
                    await connection.open()
                except OSError:
                    connection.closed_until_s = time.monotonic() + _RETRY_S
        if not any(connection.is_open for connection in connections):
            await self._pause(_RETRY_S)

    async def _pause(self, seconds: float) -> None:
        """Wait, or return earlier at the end of the run. This must be cheap, as many pollers do it often."""
        if self._stop.is_set():
            return
        loop = asyncio.get_running_loop()
        waiter = loop.create_future()
        self._waiting.add(waiter)
        timer = loop.call_later(seconds, _wake, waiter)
        try:
            await waiter
        finally:
            timer.cancel()
            self._waiting.discard(waiter)

    async def _poll(self, index: int) -> None:
        """Ask at a fixed rate. Requests that are due during a slow answer are left out."""
        plan = self._plan
        connection = self._connect(plan.targets[index % len(plan.targets)])
        request = (connection.target.get(plan.poll_path),)
        period_s = 1 / plan.poll_rate
        due_s = time.monotonic() + period_s * index / plan.pollers
        while True:
            await self._pause(due_s - time.monotonic())
            if self._stop.is_set():
                return
            await self._open((connection,))
            self.tally.add(f"{POLL} {plan.poll_path}", await connection.ask(request))
            now_s = time.monotonic()
            due_s += period_s * max(1, ceil((now_s - due_s) / period_s))

    async def _page(self, index: int) -> None:
        """Act as a tab with the web UI until the end."""
        target = self._plan.targets[index % len(self._plan.targets)]
        connection = self._connect(target)
        request = (target.get(SCREEN, encoding="gzip, deflate, br"),)
        listener = Listener(target, lambda answer: self.tally.add(f"{POLL} {EVENTS}", answer))
        self._listeners.append(listener)
        while not self._stop.is_set():
            if not listener.is_open:
                with contextlib.suppress(OSError):
                    await listener.open()
                    await listener.changed.wait()
            if not listener.is_open:
                await self._pause(AGAIN_S)
                continue
            await listener.changed.wait()
            if self._stop.is_set():
                return
            listener.changed.clear()
            await self._open((connection,))
            answer = await connection.ask(request)
            self.tally.add(f"{POLL} {SCREEN}", answer)
            if answer.status == BUSY:
                await self._pause(AGAIN_BUSY_S * (index % 10 + 1))
                listener.changed.set()

    async def _churn(self, population: Population) -> None:
        loop = asyncio.get_running_loop()
        last_s = loop.time()
        while not self._stop.is_set():
            await self._pause(TICK_S)
            now_s = loop.time()
            now_ns = time.time_ns()
            changes = population.churn(self._plan.churn, now_s - last_s, now_ns)
            last_s = now_s
            if changes:
                for sender in self._senders:
                    sender.changed(changes, now_ns, now_s)

    async def _report_progress(self, began_s: float) -> None:
        while True:
            await asyncio.sleep(TICK_S)
            self._tick(self.tally.tick(time.monotonic() - began_s), self.tally)


async def check_targets(plan: Plan) -> None:
    """Raise AmfastError if a target cannot be reached, or if the plan could page people without leave."""
    for target in plan.targets:
        connection = LoadConnection(target, min(plan.timeout_s, _DIAL_TRIES_S))
        try:
            await connection.open()
        except (OSError, UnicodeError) as error:
            raise AmfastError(
                f"cannot reach {target} ({_reason(error)}): start the server, or name another address"
            ) from None
        connection.close()
    if (plan.alerts or plan.silences) and not plan.may_page:
        await check_nobody_is_paged(plan.targets, plan.timeout_s)


async def _all(tasks: Sequence[asyncio.Task[None]]) -> None:
    """Wait for all tasks. The first error ends the others and is raised."""
    try:
        await asyncio.gather(*tasks)
    finally:
        for task in tasks:
            task.cancel()


def _wake(waiter: asyncio.Future[None]) -> None:
    if not waiter.done():
        waiter.set_result(None)


def _reason(error: Exception) -> str:
    if isinstance(error, ConnectionRefusedError):
        return "connection refused"
    if isinstance(error, TimeoutError):
        return "no answer"
    return getattr(error, "strerror", None) or str(error)

"""Takes events, and passes them on to the outputs of the configuration in force."""

import asyncio
import contextlib
import logging
from collections import deque
from collections.abc import Awaitable, Callable, Iterator, Sequence
from functools import partial
from typing import Final

from msgspec import Struct

from amfast.config.http import HttpConfig
from amfast.config.observability import EventRecorder as RecorderConfig
from amfast.config.observability import KafkaOutput as KafkaConfig
from amfast.config.observability import WebhookOutput as WebhookConfig
from amfast.events import Event, Recording
from amfast.model.errors import AmfastError
from amfast.model.metric import Family, single
from amfast.runtime.clock import Clock
from amfast.runtime.disk_threads import IN_THREAD
from amfast.runtime.slices import STEP_ITEMS
from amfast.runtime.tasks import Tasks
from amfast.telemetry.recorder.event_format import kind_of, written
from amfast.telemetry.recorder.event_schema import check_protobuf
from amfast.telemetry.recorder.kafka import KafkaSink, MakeContext, check_kafka, producer_options
from amfast.telemetry.recorder.metrics import RecorderCounts
from amfast.telemetry.recorder.outputs import (
    CLOSE_S,
    END_S,
    PATIENCE_S,
    EventOutput,
    RecordedEvent,
    file_output,
    stdout_output,
)
from amfast.telemetry.recorder.webhook import Post, WebhookSink

QUEUE_MAX: Final = 8192
"""At most this many events wait. Further ones are dropped."""
CHANGE_S: Final = 1.0
"""A reload waits this many seconds for the events that were recorded before it."""


def check_can_record(config: RecorderConfig) -> None:
    """Raise AmfastError if a library is missing that the configuration needs."""
    if config.kafka_outputs:
        check_kafka()
    if any(kafka.format == "protobuf" for kafka in config.kafka_outputs):
        check_protobuf()


class RecorderEnvironment(Struct, frozen=True):
    """What the outputs need of the node."""

    post: Post
    check: Callable[[HttpConfig], None]
    """This raises AmfastError if requests cannot be made with the given settings."""
    tls: MakeContext
    """This makes a TLS context, or raises AmfastError if the settings cannot be used."""


class Recorder:
    """Records events. It connects itself to ``recording`` while there are outputs.

    Recording never waits. ``instance`` is the name of the host, ``position`` the node's position in the cluster.
    """

    def __init__(
        self,
        recording: Recording,
        instance: str,
        environment: RecorderEnvironment,
        *,
        clock: Clock,
        log: logging.Logger,
    ) -> None:
        self._recording = recording
        self._instance = instance
        self._environment = environment
        self._clock = clock
        self._log = log
        self._counts = RecorderCounts()
        self._config = RecorderConfig()
        self._outputs: list[EventOutput] = []
        self._waiting: deque[tuple[Event, int]] = deque()
        """Each event with the time at which it was recorded."""
        self._has_room = True
        self._room_checked: asyncio.Handle | None = None
        """While this is set, the last check for room in the queue still counts."""
        self._wakeup = asyncio.Event()
        self._is_stopping = False
        self._delivering = asyncio.Lock()
        self._delivery_task: asyncio.Task[None] | None = None
        self._closing: set[asyncio.Task[None]] = set()
        self._tasks = Tasks(clock)
        self.position: Callable[[], int] = lambda: 0

    async def start(self, config: RecorderConfig) -> None:
        """Record as ``config`` says. If an output cannot be used, it is left out, and the log says why."""
        self._config = config
        self._outputs, _ = await self._build(config)
        self._begin()

    async def apply(self, config: RecorderConfig) -> None:
        """Record as a new configuration says. If one of its outputs cannot be used, keep the old ones."""
        if config == self._config:
            return
        outputs, are_all_usable = await self._build(config)
        if not are_all_usable:
            self._log.error("Events go where they went before, as not all new outputs can be used")
            self._close_outputs(outputs)
            return
        with contextlib.suppress(TimeoutError):  # Earlier events still go to the old outputs.
            async with asyncio.timeout(CHANGE_S):
                while self._waiting:
                    await self._drain_batch()
        old, self._outputs = self._outputs, outputs
        self._config = config
        self._close_outputs(old)
        self._begin()
        self._log.info(
            "Events go to the outputs of the configuration", extra={"attrs": {"outputs": len(outputs)}}
        )

    async def stop(self) -> None:
        """Pass on all waiting events, and have the outputs write them."""
        self._recording.to_recorder = None
        self._is_stopping = True
        self._wakeup.set()
        if self._delivery_task is not None:
            await asyncio.wait([self._delivery_task], timeout=PATIENCE_S)
            self._delivery_task.cancel()
        for event, _ in self._waiting:
            self._counts.dropped[kind_of(event)] += 1
        self._close_outputs(self._outputs, END_S)
        self._outputs = []
        if self._closing:
            _, late = await asyncio.wait(self._closing, timeout=PATIENCE_S + END_S)
            for closing in late:  # Outputs of an earlier configuration may have a longer limit than is left.
                closing.cancel()

    def record(self, event: Event) -> None:
        """Queue an event, or drop it if the queue is full.

        All events of one callback of the event loop, such as those of one request, are queued or dropped together.
        """
        if self._room_checked is None:
            self._has_room = len(self._waiting) < QUEUE_MAX
            self._room_checked = asyncio.get_running_loop().call_soon(self._expire_room_check)
        if not self._has_room:
            self._counts.dropped[kind_of(event)] += 1
            return
        self._waiting.append((event, self._clock.now_ns()))
        self._wakeup.set()

    def _expire_room_check(self) -> None:
        self._room_checked = None

    def metrics(self) -> Iterator[Family]:
        yield from self._counts.metrics()
        yield single(
            "alertmanager_event_recorder_queue_length",
            "gauge",
            "Events that wait.",
            float(len(self._waiting)),
        )

    def _begin(self) -> None:
        self._recording.to_recorder = self.record if self._outputs else None
        if self._delivery_task is None and self._outputs:
            self._delivery_task = self._tasks.keep(self._deliver_all)

    def _close_outputs(self, outputs: Sequence[EventOutput], within_s: float = CLOSE_S) -> None:
        """Close outputs in the background, after they got the events of this moment."""

        async def close(output: EventOutput) -> None:
            async with self._delivering:
                pass
            await output.close(within_s)

        for output in outputs:
            task = self._tasks.begin(close(output))
            self._closing.add(task)
            task.add_done_callback(self._closing.discard)

    # Delivery to the outputs

    async def _deliver_all(self) -> None:
        while not self._is_stopping or self._waiting:
            if not self._waiting:
                self._wakeup.clear()
                await self._wakeup.wait()
            await self._drain_batch()
            await self._clock.pause()

    async def _drain_batch(self) -> None:
        async with self._delivering:
            count = min(len(self._waiting), STEP_ITEMS)
            position = self.position()
            entries = [self._entry(*self._waiting.popleft(), position) for _ in range(count)]
            await asyncio.gather(*(self._deliver(output, entries) for output in self._outputs))

    def _entry(self, event: Event, at_ns: int, position: int) -> RecordedEvent:
        return RecordedEvent(kind_of(event), partial(written, event, at_ns, self._instance, position))

    async def _deliver(self, output: EventOutput, entries: Sequence[RecordedEvent]) -> None:
        ready: list[tuple[str, bytes]] = []
        for entry in entries:
            try:
                ready.append((entry.kind, output.encode(entry)))
            except ValueError as error:
                self._counts.serialize_errors[entry.kind] += 1
                self._fail(output, [entry.kind], str(error))
        if not ready:
            return
        problem = await output.write([payload for _, payload in ready])
        if problem:
            self._fail(output, [kind for kind, _ in ready], problem)
            return
        for kind, payload in ready:
            self._counts.wrote(kind, output.name, len(payload))

    def _fail(self, output: EventOutput, kinds: Sequence[str], reason: str) -> None:
        for kind in kinds:
            self._counts.failed(kind, output.name)
        attrs = {"output": output.name, "events": len(kinds), "err": reason}
        self._log.error("Events could not be written", extra={"attrs": attrs})

    # Setup

    async def _build(self, config: RecorderConfig) -> tuple[list[EventOutput], bool]:
        """Return the outputs that can be used, and whether these are all."""
        makers: list[Callable[[], Awaitable[EventOutput]]] = [
            *(partial(file_output, file.path, file.name) for file in config.file_outputs),
            *(partial(self._webhook, webhook) for webhook in config.webhook_outputs),
            *(partial(self._kafka, kafka) for kafka in config.kafka_outputs),
            *(partial(stdout_output, name=stdout.name) for stdout in config.stdout_outputs),
        ]
        outputs: list[EventOutput] = []
        for make in makers:
            try:
                outputs.append(await make())
            except AmfastError as error:
                failed = {"attrs": {"err": str(error)}}
                self._log.error("An output of events cannot be used", extra=failed)
        return outputs, len(outputs) == len(makers)

    async def _webhook(self, config: WebhookConfig) -> EventOutput:
        self._environment.check(config.http_config or HttpConfig())
        return WebhookSink(
            config, self._environment.post, clock=self._clock, counts=self._counts, log=self._log
        )

    async def _kafka(self, config: KafkaConfig) -> EventOutput:
        from aiokafka import AIOKafkaProducer  # noqa: PLC0415 - an extra

        options = await IN_THREAD(partial(producer_options, config, self._environment.tls))
        return KafkaSink(
            config,
            self._instance,
            lambda: AIOKafkaProducer(**options),
            clock=self._clock,
            counts=self._counts,
            log=self._log,
        )

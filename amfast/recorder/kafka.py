"""Writes events to a Kafka topic. The client is aiokafka, an extra."""

# ruff: noqa: ANN401 - the library may not be there, so its types cannot be named
from __future__ import annotations

import asyncio
import contextlib
import logging
import ssl
from collections.abc import Callable
from typing import Any, Final

from amfast.config.observability import KafkaOutput as KafkaConfig
from amfast.config.tls import TlsConfig
from amfast.recorder.metrics import Counts
from amfast.recorder.outputs import CLOSE_S, Entry
from amfast.recorder.queued import QUEUE_MAX, Queued
from amfast.runtime import extras
from amfast.runtime.clock import Clock
from amfast.runtime.tasks import Tasks

MakeContext = Callable[[TlsConfig], "ssl.SSLContext"]
MakeProducer = Callable[..., Any]
"""``aiokafka.AIOKafkaProducer``, or its replacement in tests."""

_ON_THE_WAY_MAX: Final = 10_000
"""The most events that the client has and no broker has confirmed."""
_LINGER_MS: Final = 5
_GOODBYE_S: Final = 2.0
"""Seconds for the client to close its connections, as the brokers may be gone."""
_PAUSE_S: Final = 1.0
_PAUSE_MAX_S: Final = 30.0
_AWAY: Final = frozenset({"timeout", "network"})
_ACKS: Final[dict[str, int | str]] = {"none": 0, "": 1, "leader": 1, "all": "all"}


logging.getLogger("aiokafka").setLevel(
    logging.CRITICAL
)  # the library writes many lines a second about what is logged here once


def check_kafka() -> None:
    """Raise AmfastError if the client is not installed."""
    extras.load("kafka", "event_recorder.kafka_outputs needs aiokafka", "aiokafka")


def producer_options(config: KafkaConfig, tls: MakeContext) -> dict[str, Any]:
    """The options of the client. Raises AmfastError if the TLS settings cannot be used."""
    context = None if config.tls_config is None else tls(config.tls_config)
    if context is not None and config.tls_config is not None and config.tls_config.server_name:
        _expect(context, config.tls_config.server_name)
    return {
        "bootstrap_servers": list(config.brokers),
        "client_id": config.client_id or "alertmanager",
        "acks": _ACKS[config.acks],
        "enable_idempotence": config.acks == "all",
        "compression_type": None if config.compression in ("", "none") else config.compression,
        "linger_ms": _LINGER_MS,
        "security_protocol": "PLAINTEXT" if context is None else "SSL",
        "ssl_context": context,
    }


def _expect(context: ssl.SSLContext, name: str) -> None:
    """Require a certificate with this name, for which the library has no option."""
    wrap = context.wrap_bio

    def wrap_with_name(*given: Any, **named: Any) -> ssl.SSLObject:
        return wrap(*given, **{**named, "server_hostname": name})

    context.wrap_bio = wrap_with_name  # type: ignore[method-assign]


class KafkaOutput(Queued):
    """Sends events to Kafka.

    Brokers that cannot be reached are tried again and again. When the queue is full, events are dropped.
    """

    def __init__(
        self,
        config: KafkaConfig,
        instance: str,
        make_producer: Callable[[], Any],
        *,
        clock: Clock,
        counts: Counts,
        log: logging.Logger,
    ) -> None:
        name = f"kafka:{','.join(sorted(config.brokers))}/{config.topic}"
        super().__init__(name, counts, log, config.buffer_size if config.buffer_size > 0 else QUEUE_MAX)
        self._topic = config.topic
        self._key = instance.encode()
        self._is_binary = config.format == "protobuf"
        self._make_producer = make_producer
        self._clock = clock
        self._on_the_way: dict[asyncio.Future[Any], bytes] = {}
        self._returned: list[bytes] = []
        """Events that were being sent when the brokers went away."""
        self._is_away = False
        self._tasks = Tasks(clock)
        self._task = self._tasks.keep(self._run)

    def encode(self, entry: Entry) -> bytes:
        return entry.binary() if self._is_binary else entry.json()

    async def close(self, within_s: float = CLOSE_S) -> None:
        """See :class:`Output`."""
        self._is_closing = True
        self._came.set()
        try:
            await asyncio.wait([self._task], timeout=within_s)
        finally:
            self._task.cancel()
        with contextlib.suppress(asyncio.CancelledError):
            await self._task
        left = len(self._waiting) + len(self._returned) + len(self._on_the_way)
        if left:
            self._drop(left, "the output ends")

    async def _run(self) -> None:
        producer = await self._connected()
        if producer is None:
            return
        try:
            while await self._has_more():
                if len(self._on_the_way) >= _ON_THE_WAY_MAX:
                    await asyncio.wait(self._on_the_way, return_when=asyncio.FIRST_COMPLETED)
                else:
                    await self._send(producer, self._waiting.popleft())
        finally:
            with contextlib.suppress(Exception):  # no error matters at the end
                async with asyncio.timeout(_GOODBYE_S):
                    await producer.stop()

    async def _has_more(self) -> bool:
        """Wait for an event to send. False if none is left and none will come."""
        while not self._waiting or self._returned:
            if self._returned:
                await self._clock.sleep(_PAUSE_S)
                self._waiting.extendleft(reversed(self._returned))
                self._returned.clear()
            elif not self._is_closing:
                self._came.clear()
                await self._came.wait()
            elif self._on_the_way:
                await asyncio.wait(self._on_the_way)
                await self._clock.pause()
            else:
                return False
        return True

    async def _connected(self) -> Any:
        """A client that has found a broker; None if the output is closed before that."""
        pause_s = _PAUSE_S
        while self._waiting or not self._is_closing:
            producer = None
            try:
                producer = self._make_producer()
                await producer.start()
            except BaseException as error:
                if producer is not None:
                    with contextlib.suppress(Exception):
                        await producer.stop()
                if not isinstance(error, Exception):
                    raise
                self._goes_away(error)
                await self._pause(pause_s)
                pause_s = min(pause_s * 2, _PAUSE_MAX_S)
                if self._is_closing:
                    return None
            else:
                return producer
        return None

    async def _pause(self, seconds: float) -> None:
        """Wait, unless the output is being closed."""
        over = self._clock.monotonic_us() + int(seconds * 1e6)
        while not self._is_closing and (left_us := over - self._clock.monotonic_us()) > 0:
            self._came.clear()
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(left_us / 1e6):
                    await self._came.wait()

    async def _send(self, producer: Any, value: bytes) -> None:
        try:
            sent = await producer.send(self._topic, value=value, key=self._key)
        except Exception as error:  # noqa: BLE001 - the library's own, and it may raise anything
            self._failed(value, error)
            return
        self._on_the_way[sent] = value
        sent.add_done_callback(self._arrived)

    def _arrived(self, sent: asyncio.Future[Any]) -> None:
        value = self._on_the_way.pop(sent)
        if sent.cancelled():
            return
        if (error := sent.exception()) is not None:
            self._failed(value, error)
        elif self._is_away:
            self._is_away = False
            self._log.warning("Brokers take events again", extra={"attrs": {"output": self.name}})

    def _failed(self, value: bytes, error: BaseException) -> None:
        """Send an event again if no broker has seen it. If one has refused it, it would be refused again."""
        kind = error_kind(error)
        self._counts.kafka_errors[self.name, kind] += 1
        if kind in _AWAY or getattr(error, "retriable", False):
            self._returned.append(value)
            self._came.set()
            self._goes_away(error)
            return
        attrs = {"output": self.name, "err": str(error) or type(error).__name__}
        self._log.warning("Kafka did not take an event", extra={"attrs": attrs})

    def _goes_away(self, error: BaseException) -> None:
        """Log once for as long as the brokers are away."""
        if not self._is_away:
            self._is_away = True
            attrs = {"output": self.name, "err": str(error) or type(error).__name__}
            self._log.warning("No broker can be reached, events wait", extra={"attrs": attrs})


def error_kind(error: BaseException) -> str:
    """``timeout``, ``network``, ``broker`` or ``unknown``, by the name of the library's error."""
    names = {cls.__name__ for cls in type(error).__mro__}
    if isinstance(error, TimeoutError | asyncio.CancelledError) or "KafkaTimeoutError" in names:
        return "timeout"
    if isinstance(error, OSError) or names & {"KafkaConnectionError", "NodeNotReadyError"}:
        return "network"
    return "broker" if "BrokerResponseError" in names else "unknown"

"""Writes events to a Kafka topic. The client is aiokafka, an extra."""

# ruff: noqa: ANN401 - the library may not be there, so its types cannot be named
import asyncio
import contextlib
import logging
import ssl
from collections.abc import Callable
from typing import Any, Final

from amfast.config.observability import KafkaOutput as KafkaConfig
from amfast.config.tls import TlsConfig
from amfast.model.errors import AmfastError
from amfast.runtime import extras
from amfast.runtime.clock import Clock
from amfast.runtime.tasks import Tasks
from amfast.runtime.tls import client_context
from amfast.telemetry.recorder.metrics import RecorderCounts
from amfast.telemetry.recorder.outputs import CLOSE_S, RecordedEvent, form_of
from amfast.telemetry.recorder.queued import QUEUE_MAX, Queued

MakeContext = Callable[[TlsConfig], "ssl.SSLContext"]

_IN_FLIGHT_MAX: Final = 10_000
"""At most this many events are in the client without a broker's acknowledgement."""
_LINGER_MS: Final = 5
_STOP_S: Final = 2.0
"""The client gets this many seconds to close its connections, because the brokers may be gone."""
_PAUSE_S: Final = 1.0
_PAUSE_MAX_S: Final = 30.0
_UNREACHABLE: Final = frozenset({"timeout", "network"})
_ACKS: Final[dict[str, int | str]] = {"none": 0, "": 1, "leader": 1, "all": "all"}


# The library logs many lines a second about what this module logs once.
logging.getLogger("aiokafka").setLevel(logging.CRITICAL)


def check_kafka() -> None:
    """Raise AmfastError if the client is not installed."""
    extras.load("kafka", "event_recorder.kafka_outputs needs aiokafka", "aiokafka")


def producer_options(config: KafkaConfig, tls: MakeContext) -> dict[str, Any]:
    """Return the options of the client. Raises AmfastError if the TLS settings cannot be used."""
    context = None
    if config.tls_config is not None:
        context = _renewing(config.tls_config, tls)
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


def _renewing(config: TlsConfig, tls: MakeContext) -> ssl.SSLContext:
    """Return a context that gives each connection the present files and ``server_name``. Raises AmfastError.

    The library keeps one context for good, and has no option for the name.
    """
    latest = tls(config)

    def wrap_bio(*args: Any, **kwargs: Any) -> ssl.SSLObject:
        nonlocal latest
        with contextlib.suppress(AmfastError):  # The files may be in the middle of being replaced.
            latest = tls(config)
        name = config.server_name or kwargs.get("server_hostname")
        return latest.wrap_bio(*args, **{**kwargs, "server_hostname": name})

    context = client_context()
    context.wrap_bio = wrap_bio  # type: ignore[method-assign]
    return context


class KafkaSink(Queued):
    """Sends events to Kafka.

    Unreachable brokers are retried without end. When the queue is full, events are dropped.
    """

    def __init__(
        self,
        config: KafkaConfig,
        instance: str,
        make_producer: Callable[[], Any],
        *,
        clock: Clock,
        counts: RecorderCounts,
        log: logging.Logger,
    ) -> None:
        name = config.name or f"{','.join(sorted(config.brokers))}/{config.topic}"
        queue_max = config.buffer_size if config.buffer_size > 0 else QUEUE_MAX
        super().__init__(f"kafka:{name}", counts, log, queue_max)
        self._form = form_of(config.name, is_binary=config.format == "protobuf")
        self._topic = config.topic
        self._key = instance.encode()
        self._make_producer = make_producer
        self._clock = clock
        self._in_flight: dict[asyncio.Future[Any], bytes] = {}
        self._to_retry: list[bytes] = []
        """These events were in flight when the brokers became unreachable, and are sent again."""
        self._is_unreachable = False
        self._tasks = Tasks(clock)
        self._task = self._tasks.keep(self._run)

    def encode(self, entry: RecordedEvent) -> bytes:
        return entry.in_form(self._form)

    async def close(self, within_s: float = CLOSE_S) -> None:
        """Send the remaining events within the time limit, and drop what is left after it."""
        self._is_closing = True
        self._wakeup.set()
        try:
            await asyncio.wait([self._task], timeout=within_s)
        finally:
            self._task.cancel()
        with contextlib.suppress(asyncio.CancelledError):
            await self._task
        unsent = len(self._waiting) + len(self._to_retry) + len(self._in_flight)
        if unsent:
            self._drop(unsent, "the output ends")

    async def _run(self) -> None:
        producer = await self._connected()
        if producer is None:
            return
        try:
            while await self._has_more():
                if len(self._in_flight) >= _IN_FLIGHT_MAX:
                    await asyncio.wait(self._in_flight, return_when=asyncio.FIRST_COMPLETED)
                else:
                    await self._send(producer, self._waiting.popleft())
        finally:
            with contextlib.suppress(Exception):  # No error matters at shutdown.
                async with asyncio.timeout(_STOP_S):
                    await producer.stop()

    async def _has_more(self) -> bool:
        """Wait for an event to send. Return False if none is left and none will come."""
        while not self._waiting or self._to_retry:
            if self._to_retry:
                await self._clock.sleep(_PAUSE_S)
                self._waiting.extendleft(reversed(self._to_retry))
                self._to_retry.clear()
            elif not self._is_closing:
                self._wakeup.clear()
                await self._wakeup.wait()
            elif self._in_flight:
                await asyncio.wait(self._in_flight)
                await self._clock.pause()
            else:
                return False
        return True

    async def _connected(self) -> Any:
        """Return a client that has found a broker; None if the output is closed before that."""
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
                self._log_unreachable(error)
                await self._pause(pause_s)
                pause_s = min(pause_s * 2, _PAUSE_MAX_S)
                if self._is_closing:
                    return None
            else:
                return producer
        return None

    async def _pause(self, seconds: float) -> None:
        """Wait, unless the output is being closed."""
        end_us = self._clock.monotonic_us() + int(seconds * 1e6)
        while not self._is_closing and (left_us := end_us - self._clock.monotonic_us()) > 0:
            self._wakeup.clear()
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(left_us / 1e6):
                    await self._wakeup.wait()

    async def _send(self, producer: Any, value: bytes) -> None:
        try:
            sent = await producer.send(self._topic, value=value, key=self._key)
        except Exception as error:  # noqa: BLE001 - the library's own, and it may raise anything
            self._failed(value, error)
            return
        self._in_flight[sent] = value
        sent.add_done_callback(self._arrived)

    def _arrived(self, sent: asyncio.Future[Any]) -> None:
        value = self._in_flight.pop(sent)
        if sent.cancelled():
            return
        if (error := sent.exception()) is not None:
            self._failed(value, error)
        elif self._is_unreachable:
            self._is_unreachable = False
            self._log.warning("Brokers take events again", extra={"attrs": {"output": self.name}})

    def _failed(self, value: bytes, error: BaseException) -> None:
        """Retry an event if no broker has seen it. An event that a broker has refused would be refused again."""
        kind = error_kind(error)
        self._counts.kafka_errors[self.name, kind] += 1
        if kind in _UNREACHABLE or getattr(error, "retriable", False):
            self._to_retry.append(value)
            self._wakeup.set()
            self._log_unreachable(error)
            return
        attrs = {"output": self.name, "err": str(error) or type(error).__name__}
        self._log.warning("Kafka did not take an event", extra={"attrs": attrs})

    def _log_unreachable(self, error: BaseException) -> None:
        """Log once for each outage of the brokers."""
        if not self._is_unreachable:
            self._is_unreachable = True
            attrs = {"output": self.name, "err": str(error) or type(error).__name__}
            self._log.warning("No broker can be reached, events wait", extra={"attrs": attrs})


def error_kind(error: BaseException) -> str:
    """Return ``timeout``, ``network``, ``broker`` or ``unknown``, by the name of the library's error."""
    names = {cls.__name__ for cls in type(error).__mro__}
    if isinstance(error, TimeoutError | asyncio.CancelledError) or "KafkaTimeoutError" in names:
        return "timeout"
    if isinstance(error, OSError) or names & {"KafkaConnectionError", "NodeNotReadyError"}:
        return "network"
    return "broker" if "BrokerResponseError" in names else "unknown"

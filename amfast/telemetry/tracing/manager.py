"""Replaces the tracer when the ``tracing`` section of the configuration changes."""

import asyncio
import contextlib
import logging
import threading
from functools import partial
from typing import Final

from amfast.config.observability import Tracing as TracingConfig
from amfast.config.tls import TlsConfig
from amfast.runtime.disk_threads import IN_THREAD
from amfast.runtime.tracing import CurrentTracer
from amfast.telemetry.tracing.exporters import MakeContext, make_exporter
from amfast.telemetry.tracing.tracer import OtelTracer

CLOSE_S: Final = 5.0


class TracingManager:
    """Sets the tracer of ``tracing`` for each configuration."""

    def __init__(self, tracing: CurrentTracer, tls: MakeContext, log: logging.Logger) -> None:
        self._tracing = tracing
        self._tls = tls
        self._log = log
        self._config: TracingConfig | None = None
        self._tracer: OtelTracer | None = None

    async def apply(self, config: TracingConfig | None) -> None:
        """Trace as ``config`` says, or not at all. Raises AmfastError; then the old tracer stays.

        With TLS a new tracer is always made, because the files may have changed.
        """
        if config == self._config and (config is None or config.tls_config in (None, TlsConfig())):
            return
        new = None if config is None else await IN_THREAD(partial(self._make, config))
        old, self._tracer = self._tracer, new
        self._tracing.tracer = new
        self._config = config
        self._log.info("Traces are sent" if new else "Traces are no longer sent")
        await self._close(old)

    async def stop(self) -> None:
        """Send the spans that are left."""
        old, self._tracer = self._tracer, None
        self._tracing.tracer = None
        await self._close(old)

    def _make(self, config: TracingConfig) -> OtelTracer:
        return OtelTracer(make_exporter(config, self._tls), config.sampling_fraction)

    async def _close(self, tracer: OtelTracer | None) -> None:
        if tracer is None:
            return
        loop = asyncio.get_running_loop()
        closed = asyncio.Event()

        def close() -> None:
            tracer.close()
            with contextlib.suppress(RuntimeError):  # The event loop may have ended.
                loop.call_soon_threadsafe(closed.set)

        # The thread is a daemon, because Python would wait for the event loop's executor before the process ends.
        threading.Thread(target=close, daemon=True).start()
        try:
            async with asyncio.timeout(CLOSE_S):
                await closed.wait()
        except TimeoutError:
            self._log.warning("The collector did not take the last traces in time")

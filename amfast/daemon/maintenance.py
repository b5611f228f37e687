"""Does the periodic work of a node: garbage collection, requested reloads, watched files, and the clock."""

import asyncio
import contextlib
import logging
from functools import partial
from typing import Final

from amfast.alerts.store import AlertStore
from amfast.cli.flags import Options
from amfast.daemon import garbage
from amfast.daemon.clock_watch import ClockWatch
from amfast.daemon.config_file import ConfigFile
from amfast.daemon.coordinator import Coordinator
from amfast.memory.guard import MemoryGuard
from amfast.model.errors import AmfastError
from amfast.model.timestamp import NS
from amfast.read_side.queries.mutes import Mutes
from amfast.runtime.clock import Clock
from amfast.runtime.slices import in_steps
from amfast.runtime.tasks import Tasks
from amfast.web.server.settings import WebSettings

WATCH_INTERVAL_S: Final = 2.0
"""The node checks the clock, its memory, its new objects and the files that may change at this interval."""
IDLE_INTERVAL_S: Final = 60.0
"""The node removes idle resolved alerts at this interval."""

_log = logging.getLogger("amfast")


class Maintenance:
    """Runs the periodic work in background tasks, from :meth:`begin` until these are cancelled."""

    def __init__(
        self, clock: Clock, store: AlertStore, mutes: Mutes, config_file: ConfigFile, memory: MemoryGuard
    ) -> None:
        self._memory = memory
        self._clock = clock
        self._store = store
        self._mutes = mutes
        self._config_file = config_file
        self._clock_watch = ClockWatch(clock)
        self._reload_requested = asyncio.Event()

    def reload_soon(self) -> None:
        """Ask for a reload. Several requests before it begins lead to one reload."""
        self._reload_requested.set()

    def trust_clock(self) -> None:
        """Take the wall clock as right from now on."""
        self._clock_watch.step_ns()

    def begin(
        self, tasks: Tasks, options: Options, coordinator: Coordinator, settings: WebSettings | None
    ) -> None:
        """Begin all periodic work."""
        tasks.every(options.alerts_gc_interval_s, self._collect_alerts)
        self._memory.begin(tasks)
        tasks.every(IDLE_INTERVAL_S, self._collect_idle)
        tasks.keep(partial(self._reload_when_asked, coordinator))
        tasks.every(options.data_maintenance_interval_s, coordinator.renew_outages)
        coordinator.watch_hanging(tasks, WATCH_INTERVAL_S)
        coordinator.watch_destination_files(tasks)
        tasks.every(WATCH_INTERVAL_S, self._poll)
        if options.config_auto_reload:
            tasks.every(WATCH_INTERVAL_S, self._watch_config)
        if settings is not None:
            tasks.every(WATCH_INTERVAL_S, partial(self._watch_web_settings, settings))

    async def _collect_alerts(self) -> None:
        await self._store.collect_garbage()
        await in_steps(self._mutes.inhibitor.collect_garbage(), self._clock.pause)

    async def _collect_idle(self) -> None:
        # Otherwise only a list of alerts makes the rules let go of the sources that have ended.
        while not self._mutes.inhibitor.expire():
            await self._clock.pause()
        await self._store.collect_idle()

    async def _poll(self) -> None:
        """Look at the things whose changes nobody announces."""
        await self.watch_clock()
        garbage.collect_young()
        self._memory.poll()

    async def _reload_when_asked(self, coordinator: Coordinator) -> None:
        while True:
            await self._reload_requested.wait()
            self._reload_requested.clear()
            with contextlib.suppress(AmfastError):  # The error is logged already.
                await coordinator.reload()

    async def watch_clock(self) -> None:
        """When the clock was set, correct the times that depend on it.

        The warning explains the odd times of the log lines around it.
        """
        if step_ns := self._clock_watch.step_ns():
            _log.warning("The system clock was set", extra={"attrs": {"by": f"{step_ns / NS:+.0f}s"}})
            # A step is noticed only once, so the correction goes on even if the caller is cancelled.
            await asyncio.shield(self._correct_times(step_ns))

    async def _correct_times(self, step_ns: int) -> None:
        self._mutes.silences.clock_set()
        await self._store.clock_set(step_ns)
        async for stored in self._store.sources():
            self._mutes.inhibitor.observe(stored)

    async def _watch_config(self) -> None:
        if await self._config_file.has_changed():
            self.reload_soon()

    async def _watch_web_settings(self, settings: WebSettings) -> None:
        """Check the web configuration on behalf of open connections. New connections check it themselves."""
        settings.poll()

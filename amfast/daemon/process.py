"""Runs the process of a node: its event loop, signals, open files and memory, and messages to systemd."""

import asyncio
import contextlib
import logging
import os
import random
import resource
import signal
import sys
import time
from copy import replace
from functools import partial
from typing import Final

from uvloop import new_event_loop

from amfast._ext.runtime.allocator import keep_freed
from amfast.cli.flags import Options
from amfast.daemon import garbage, preload
from amfast.daemon.app import App
from amfast.daemon.config_file import wait_for_pipes
from amfast.daemon.environment import MACHINE
from amfast.daemon.loop_clock import FlushClock, LoopClock
from amfast.daemon.systemd import Systemd
from amfast.memory.limit import KernelMemory
from amfast.runtime.named_files import NAMED_FILES
from amfast.runtime.tasks import Tasks
from amfast.runtime.threaded_reads import ThreadedReads
from amfast.telemetry.logs import log_unhandled

FREED_BYTES_KEPT: Final = 4 << 20

SWITCH_INTERVAL_S: Final = 0.001
"""A busy thread yields to the event loop after this time. Python's default is five milliseconds."""

log = logging.getLogger("amfast")


def run(options: Options) -> int:
    """Run a node until a signal ends it, and return the exit status. Raises AmfastError if it cannot start."""
    wait_for_pipes(options)
    preload.load()
    _raise_file_limit()
    keep_freed(FREED_BYTES_KEPT)
    sys.setswitchinterval(SWITCH_INTERVAL_S)
    # This does what Python's own handler does. asyncio's runner replaces only that one, and its replacement takes long
    # to remove: Python then writes the whole task as text.
    signal.signal(signal.SIGINT, partial(signal.default_int_handler))
    try:
        with asyncio.Runner(loop_factory=new_event_loop) as runner:
            return runner.run(_run(options))
    finally:
        # The event loop has taken its handlers along, and the last lines of the log may still be on their way.
        for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
            signal.signal(number, signal.SIG_IGN)


def _raise_file_limit() -> None:
    """Take as many open files as the system grants, as the usual limit is meant for older programs.

    Each connection takes one. With none left, the node would answer nobody.
    """
    _soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    with contextlib.suppress(OSError, ValueError):  # The limit then stays as it is.
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))


async def _tell_when_ready(app: App, systemd: Systemd) -> None:
    await app.wait_ready()
    systemd.notify("READY=1")


async def _run(options: Options) -> int:
    clock = LoopClock()
    tasks = Tasks(clock)
    environment = replace(
        MACHINE,
        memory=None if options.memory_limit == 0 else KernelMemory(options.memory_limit),
        protect_loop=_read_files_in_threads,
    )
    app = App(options, clock, random.SystemRandom(), environment, flush_clock=FlushClock())
    stopping = asyncio.Event()
    loop = asyncio.get_running_loop()
    loop.set_exception_handler(log_unhandled)
    for number in (signal.SIGTERM, signal.SIGINT):
        loop.add_signal_handler(number, stopping.set)
    loop.add_signal_handler(signal.SIGHUP, app.reload_soon)
    systemd = Systemd(os.environ)
    watchdog = loop.create_task(systemd.feed_watchdog())
    starting = loop.create_task(app.start())
    signalled = loop.create_task(stopping.wait())
    try:
        # A start may take long if there is much to read. A signal ends it at any moment.
        await asyncio.wait((starting, signalled), return_when=asyncio.FIRST_COMPLETED)
        if starting.done():
            starting.result()
            garbage.freeze_after_start()
            tasks.every(garbage.GIVE_BACK_INTERVAL_S, garbage.give_back_freed)
            tasks.every(garbage.GUARD_INTERVAL_S, garbage.LeakGuard().poll)
            tasks.begin(_tell_when_ready(app, systemd))
            await signalled
        log.info("Received shutdown signal, exiting gracefully...")
    finally:
        systemd.notify("STOPPING=1")
        starting.cancel()
        signalled.cancel()
        await asyncio.wait((starting, signalled))
        await tasks.cancel()
        await app.stop()
        watchdog.cancel()
    return 0


def _read_files_in_threads() -> None:
    NAMED_FILES.threads = ThreadedReads(NAMED_FILES.read_now, time.monotonic)

"""Runs a whole node with its files on the virtual clock."""

import asyncio
import random
from collections.abc import Callable, Coroutine
from pathlib import Path
from typing import Any, cast

from amfast.cli.flags import parse
from amfast.daemon.app import App
from amfast.daemon.environment import Environment
from amfast.storage.disk import MACHINE, Disk
from tests.support.alert_restarts import at_once
from tests.support.virtual import VirtualClock, run_virtual

Main = Callable[[App, VirtualClock, Path], Coroutine[Any, Any, None]]
CONFIG = "route: {receiver: d}\nreceivers: [{name: d}]\n"


class Threads:
    """The machine's disk, and what waits for it: what is asked of it otherwise would hold up the event loop."""

    def __init__(self) -> None:
        self.works = asyncio.Event()
        self.works.set()
        self.held_up: list[str] = []
        self._is_in_thread = False

    async def run(self, work: Callable[[], Any]) -> Any:
        await self.works.wait()
        self._is_in_thread = True
        try:
            return work()
        finally:
            self._is_in_thread = False

    def __getattr__(self, name: str) -> Any:
        def call(*args: Any) -> Any:
            if not self._is_in_thread:
                self.held_up.append(name)
            return getattr(MACHINE, name)(*args)

        return call


def run(main: Main, folder: Path, *flags: str, text: str = CONFIG, threads: Threads | None = None) -> None:
    """Run a node with these flags; it is stopped afterwards."""
    outside = (
        Environment(run=at_once)
        if threads is None
        else Environment(run=threads.run, disk=cast(Disk, threads))
    )
    config = folder / "am.yml"
    config.write_text(text)

    async def whole(clock: VirtualClock) -> None:
        options = parse(
            [
                f"--config.file={config}",
                f"--storage.path={folder / 'data'}",
                "--cluster.listen-address=",
                "--web.listen-address=127.0.0.1:0",
                *flags,
            ]
        )
        app = App(options, clock, random.Random(1), outside)
        await app.start()
        try:
            await main(app, clock, folder / "data")
        finally:
            await app.stop()

    run_virtual(whole)

"""Drives the installed Firefox by WebDriver BiDi, because Playwright can drive only its own one."""

import asyncio
import json
import re
import shutil
import tempfile
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from itertools import count
from pathlib import Path
from typing import Any

from websockets.asyncio.client import ClientConnection, connect

from tests.support.waiting import PATIENCE_S

_SETTINGS = {
    # Firefox would contact its makers. So everything but the nodes here is behind a proxy that is not there.
    "network.proxy.type": "1",
    "network.proxy.http": '"127.0.0.1"',
    "network.proxy.http_port": "1",
    "network.proxy.ssl": '"127.0.0.1"',
    "network.proxy.ssl_port": "1",
    "network.proxy.no_proxies_on": '"127.0.0.1"',
    "network.proxy.allow_bypass": "false",
    "network.proxy.failover_direct": "false",
    "network.dns.disablePrefetch": "true",
    "network.trr.mode": "5",
    # Processes and pages that no test looks at would take much of the time.
    "dom.ipc.processPrelaunch.enabled": "false",
    "fission.autostart": "false",
    "extensions.webextensions.remote": "false",
    "network.process.enabled": "false",
    "browser.newtab.preload": "false",
    "browser.newtabpage.enabled": "false",
    "browser.startup.page": "0",
    "ui.prefersReducedMotion": "1",
    "layout.frame_rate": "10",
}


class Firefox:
    """One window, the size of a phone."""

    def __init__(self, socket: ClientConnection) -> None:
        self._socket = socket
        self._numbers = count(1)
        self._window = ""

    async def ask(self, method: str, **params: object) -> Any:
        """The result of a command of WebDriver BiDi."""
        number = next(self._numbers)
        await self._socket.send(json.dumps({"id": number, "method": method, "params": params}))
        while True:
            answer = json.loads(await self._socket.recv())
            if answer.get("id") == number:
                assert answer["type"] == "success", answer
                return answer["result"]

    async def begin(self) -> None:
        await self.ask("session.new", capabilities={})
        (first, *_) = (await self.ask("browsingContext.getTree"))["contexts"]
        self._window = first["context"]
        await self.ask(
            "browsingContext.setViewport", context=self._window, viewport={"width": 390, "height": 844}
        )

    async def open(self, url: str) -> None:
        await self.ask("browsingContext.navigate", context=self._window, url=url, wait="complete")

    async def run(self, script: str) -> Any:
        """The value of an expression, a text or a number."""
        target = {"context": self._window}
        answer = await self.ask("script.evaluate", expression=script, target=target, awaitPromise=True)
        assert answer["type"] == "success", answer
        return answer["result"].get("value")

    async def wait(self, condition: str) -> None:
        """Wait until an expression is true."""
        deadline = time.monotonic() + PATIENCE_S
        while not await self.run(f"Boolean({condition})"):
            shown = await self.run("document.body.innerText") if time.monotonic() > deadline else None
            assert shown is None, f"not in {PATIENCE_S} s: {condition}\n{shown}"
            await asyncio.sleep(0.05)

    async def type(self, keys: str) -> None:
        """Press keys, one after the other."""
        actions = [{"type": kind, "value": key} for key in keys for kind in ("keyDown", "keyUp")]
        keyboard = {"type": "key", "id": "keyboard", "actions": actions}
        await self.ask("input.performActions", context=self._window, actions=[keyboard])


@asynccontextmanager
async def firefox() -> AsyncIterator[Firefox | None]:
    """A window of Firefox; None if it is not installed."""
    path = shutil.which("firefox-esr") or shutil.which("firefox")
    if path is None:
        yield None
        return
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
        settings = "".join(f'user_pref("{name}", {value});\n' for name, value in _SETTINGS.items())
        (Path(folder) / "user.js").write_text(settings)
        program = await asyncio.create_subprocess_exec(
            *(path, "--headless", "--no-remote", "--profile", folder, "--remote-debugging-port", "0"),
            env={"HOME": folder, "PATH": "/usr/bin:/bin"},
            stdout=asyncio.subprocess.DEVNULL,
            stderr=asyncio.subprocess.PIPE,
        )
        try:
            address = await asyncio.wait_for(_address(program), PATIENCE_S)
            async with connect(f"{address}/session", max_size=None, proxy=None) as socket:
                window = Firefox(socket)
                await window.begin()
                yield window
        finally:
            program.kill()
            await asyncio.wait_for(
                program.communicate(), PATIENCE_S
            )  # Its children hold the pipe a moment longer.


async def _address(program: asyncio.subprocess.Process) -> str:
    assert program.stderr is not None
    while line := (await program.stderr.readline()).decode():
        if found := re.search(r"WebDriver BiDi listening on (ws://\S+)", line):
            return found[1]
    raise RuntimeError("Firefox has ended")

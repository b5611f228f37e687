"""Starts the installed Chromium, which can reach only this machine."""

from __future__ import annotations

import shutil

from playwright.sync_api import Browser, Playwright

NAMED_HOST = "intranet.invalid"
"""The browser finds the loopback under this name, and treats it as any other server that speaks plain HTTP."""
_ALONE = f"--host-resolver-rules=MAP {NAMED_HOST} 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"
"""Without this, Chromium would contact its makers."""


def launch(playwright: Playwright) -> Browser | None:
    """A browser; None if Chromium is not installed."""
    path = shutil.which("chromium")
    if path is None:
        return None
    return playwright.chromium.launch(executable_path=path, args=[_ALONE])

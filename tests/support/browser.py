"""Starts the installed Chromium, which can reach only this machine."""

import shutil

from playwright.sync_api import Browser, Playwright

NAMED_HOST = "intranet.invalid"
"""The browser finds the loopback under this name, and treats it as any other server that speaks plain HTTP."""
_ALONE = f"--host-resolver-rules=MAP {NAMED_HOST} 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"
"""Without this, Chromium would contact its makers."""
_DISABLED = (
    # Each window would load pages for its address bar and start a spare process, which is 40 % of a short test.
    "WebUIOmniboxPopup,WebUIOmniboxAimPopup,WebUIOmniboxFullPopup,PreloadTopChromeWebUI,InitialWebUI",
    "WebUIReloadButton,SpareRendererForSitePerProcess",
    # Playwright disables these, but only the last list on the command line counts.
    "AvoidUnnecessaryBeforeUnloadCheckSync,DestroyProfileOnBrowserClose,HttpsUpgrades,LensOverlay,MediaRouter",
    "HttpsFirstBalancedModeAutoEnable,PaintHolding,ThirdPartyStoragePartitioning,OptimizationHints,AimEnabled",
    "AvoidCorsURLLoaderRestartOnRedirect,NetworkTimeServiceQuerying,PreconnectToSearch",
)


def launch(playwright: Playwright) -> Browser | None:
    """A browser; None if Chromium is not installed. Its headless shell takes a third less time."""
    path = shutil.which("chromium-headless-shell") or shutil.which("chromium")
    if path is None:
        return None
    flags = [_ALONE, f"--disable-features={','.join(_DISABLED)}"]
    return playwright.chromium.launch(executable_path=path, args=flags)

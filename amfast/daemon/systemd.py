"""Reports the state of the node to systemd (sd_notify(3)), for units with ``Type=notify`` and a watchdog."""

import asyncio
import logging
import os
import socket
from collections.abc import Mapping

log = logging.getLogger("amfast.daemon.systemd")


class Systemd:
    """The connection to systemd, if systemd started this process. Otherwise all methods do nothing."""

    def __init__(self, environment: Mapping[str, str]) -> None:
        address = environment.get("NOTIFY_SOCKET", "")
        self._address = "\0" + address[1:] if address.startswith("@") else address
        is_ours = environment.get("WATCHDOG_PID", "") in ("", str(os.getpid()))
        timeout_us = environment.get("WATCHDOG_USEC", "") if is_ours else ""
        self._interval_s = int(timeout_us) / 2e6 if timeout_us.isdecimal() else 0.0
        """The watchdog is fed at half of the time after which systemd would end the process."""

    def notify(self, state: str) -> None:
        """Send a message such as ``READY=1``."""
        if not self._address:
            return
        try:
            with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK) as sock:
                sock.sendto(state.encode(), self._address)
        except OSError as error:
            log.warning("Cannot tell systemd", extra={"attrs": {"state": state, "err": str(error)}})

    async def feed_watchdog(self) -> None:
        """Feed the unit's watchdog, if it has one, until cancelled. This shows that the event loop runs."""
        while self._interval_s:
            self.notify("WATCHDOG=1")
            await asyncio.sleep(self._interval_s)

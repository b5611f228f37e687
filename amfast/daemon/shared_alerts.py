"""Connects the sharing of alerts to the flags, the configuration, the web server's settings and the data folder."""

from __future__ import annotations

import asyncio
import random
from collections.abc import Callable
from pathlib import Path
from typing import Final

from amfast.alerts.store import AlertStore
from amfast.cli.flags import Options
from amfast.cluster.peer import Peer
from amfast.config.types import Config
from amfast.daemon.coordinator import Coordinator
from amfast.daemon.environment import Environment
from amfast.daemon.maintenance import WATCH_INTERVAL_S
from amfast.daemon.parts import logger
from amfast.runtime.clock import Clock
from amfast.runtime.tasks import Tasks
from amfast.sharing.policy import Policy
from amfast.sharing.sharing import Sharing
from amfast.storage.disk import MACHINE
from amfast.storage.folder import DataFolder
from amfast.storage.lines_file import LinesFile

FILE: Final = "configurations"
"""This file has the hashes of the configurations under which the node has lately shared alerts."""
_HASH: Final = rb"[0-9a-f]{12}"
_US: Final = 1_000_000


class SharedAlerts:
    """Keeps the node's offer to share in step with its configuration. ``sharing`` does the rest."""

    def __init__(
        self,
        options: Options,
        store: AlertStore,
        peer: Peer,
        asks_credentials: Callable[[], bool],
        clock: Clock,
        rng: random.Random,
        environment: Environment,
    ) -> None:
        self._options = options
        self._peer = peer
        self._asks_credentials = asks_credentials
        self._clock = clock
        self._log = logger("sharing")
        self._policy = Policy(is_forced=bool(options.cluster_share_alerts))
        self._file = LinesFile(
            Path(options.storage_path) / FILE, _HASH, environment.disk or MACHINE, environment.run, self._log
        )
        self._is_exposing = False
        self.sharing = Sharing(
            store,
            peer,
            self._policy,
            clock=clock,
            log=self._log,
            epoch=rng.getrandbits(62) + 1,
            timeout_s=options.cluster_tcp_timeout_s,
        )

    def prepare(self, config: Config) -> None:
        """Make the offer before the node joins, so that the members learn of both together."""
        self._policy.recall(self._file.read(), self._clock.monotonic_us())
        self._update(config)

    def begin(self, tasks: Tasks, coordinator: Coordinator, folder: DataFolder, joined_us: int) -> None:
        """Begin to share, and to follow the configuration in force."""
        is_changed = asyncio.Event()

        async def update() -> None:
            self._update(coordinator.config)
            is_changed.set()

        async def save() -> None:
            while True:
                is_changed.clear()
                if folder.is_ours() and "" in self.sharing.peers().values():
                    await self._file.save(self._policy.configurations)
                await is_changed.wait()

        left_s = self._options.cluster_settle_timeout_s - (self._clock.monotonic_us() - joined_us) / _US
        self.sharing.begin(left_s)
        tasks.every(WATCH_INTERVAL_S, update)
        # The file is written when the first member is met: without it, a restart can look like another installation.
        self._peer.roster.watch(lambda _: is_changed.set())
        tasks.keep(save)  # It is a task of its own, because the disk may hang.

    def _update(self, config: Config) -> None:
        others = (member.fields for member in self._peer.roster.others())
        self._policy.update(f"{config.hash:012x}", others, self._clock.monotonic_us())
        is_exposing = self._would_expose()
        if is_exposing and not self._is_exposing:
            self._log.warning(
                "Alerts are not shared, because the web server asks for passwords or certificates and gossip has no "
                "TLS that verifies clients; to share them, set --cluster.tls-config or --cluster.share-alerts"
            )
        self._is_exposing = is_exposing
        self.sharing.offer(is_on=not is_exposing)

    def _would_expose(self) -> bool:
        """Return whether the port of the gossip would be a way around the web server's authentication."""
        if self._peer.is_protected or self._options.cluster_share_alerts:
            return False
        return self._asks_credentials()

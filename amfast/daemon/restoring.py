"""Reads the saved alerts at the start, and compares them with what the peers have notified since."""

import asyncio
from collections.abc import Callable
from functools import partial

from amfast.alerts.store import AlertStore
from amfast.config.types import Config
from amfast.daemon.past_mutes import PastMutes
from amfast.mute.inhibition import Inhibitor
from amfast.mute.silences import Silences
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.trust.restored_alerts import DowntimeEvidence
from amfast.runtime.clock import Clock
from amfast.runtime.tasks import Tasks
from amfast.storage.alerts import Restored
from amfast.storage.folder import DataFolder


class Restoring:
    """Call ``evidence.begin`` before the node joins, and :meth:`restore` after it."""

    def __init__(self, store: AlertStore, silences: Silences, nflog: NotificationLog, clock: Clock) -> None:
        self._store = store
        self._silences = silences
        self._nflog = nflog
        self._clock = clock
        self.evidence = DowntimeEvidence(nflog)
        self.is_routed = asyncio.Event()
        """Set this when the first configuration is in force."""
        self._compared: tuple[Restored, Callable[[], PastMutes]] | None = None

    async def restore(self, folder: DataFolder, config: Config, tasks: Tasks) -> Restored:
        """Read the saved alerts, and compare them with the notification log as it is now."""
        restored = await folder.restore_alerts()
        self._store.unconfirmed.note_start(restored.pauses)
        if restored.saved_at_ns and not restored.has_episodes:
            self._store.episodes.assume_starts()
        if not restored.alerts:
            self.evidence.close()
            return restored
        clock = self._clock
        tasks.begin(self._watch())
        inhibitor = Inhibitor(config.inhibit_rules, clock)
        mutes = partial(PastMutes, self._silences, inhibitor, restored.saved_at_ns)
        self._compared = restored, lambda: mutes(clock.now_ns())
        await self._compare(*self._compared)
        # This one reads the silences at the first flush, when the node has those of its peers.
        self.evidence.was_silenced = mutes(clock.now_ns()).was_silenced
        return restored

    async def catch_up(self) -> None:
        """Treat what peers have sent after the start went on without them as if it had come before."""
        await self.is_routed.wait()
        self._nflog.adopt()
        compared, self._compared = self._compared, None
        if compared is not None:
            await self._compare(*compared)
            await self._store.catch_up()

    async def _watch(self) -> None:
        await self.evidence.watch(self._store.table, self._clock)
        self._compared = None

    async def _compare(self, restored: Restored, mutes: Callable[[], PastMutes]) -> None:
        evidence, table, clock = self.evidence, self._store.table, self._clock
        await evidence.recall(restored.notified, restored.stale_ns, clock)
        await evidence.end_resolved(table, restored.saved_at_ns, clock)
        await evidence.mark_left_out_stale(table, mutes().may_have_muted, clock)

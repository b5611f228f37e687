"""Starts, stops and crashes the alert side of a node again and again over one data folder, on virtual time."""

import json
import logging
import random
from collections.abc import Callable, Mapping
from pathlib import Path

from amfast._ext.alerts.table import ALL_MARKS
from amfast.client.http import Answer
from amfast.config.load import loads
from amfast.config.types import Config
from amfast.daemon.coordinator import Coordinator, LastingParts
from amfast.mute.silences import Silences
from amfast.notify.health.metrics import NotifyCounts
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.sending.delivery_context import DeliveryContext
from amfast.notify.trust.cold_start import REPEATED_S, ColdStart
from amfast.notify.trust.restored_alerts import DowntimeEvidence, RestoredAlerts
from amfast.read_side.queries.alert_queries import AlertQueries
from amfast.read_side.queries.mutes import Mutes
from amfast.receivers.mail.client import MailClient
from amfast.receivers.mail.pool import SmtpPool
from amfast.storage.alerts import AlertsFile, Contents
from amfast.template import gotime
from amfast.template.loading import load_templates
from amfast.web.ports import AlertFilter
from tests.support.alert_side import make_store, post
from tests.support.flushes import muters
from tests.support.states import marshalled
from tests.support.virtual import VirtualClock

LOG = logging.getLogger("test")

CONFIG = """
route: {receiver: r, group_by: [group], group_wait: 30s, group_interval: 5m, repeat_interval: 4h}
receivers: [{name: r, webhook_configs: [{url: 'http://people', send_resolved: true}]}]
inhibit_rules: [{source_matchers: [s=critical], target_matchers: [s=warning], equal: [group]}]
"""


async def at_once[T](work: Callable[[], T]) -> T:
    """Run a thread's work in the event loop, so that virtual time waits for it."""
    return work()


class People:
    """Gets the notifications of all processes: their times, and the firing and resolved alerts by the label ``i``."""

    def __init__(self, clock: VirtualClock) -> None:
        self._clock = clock
        self.notifications: list[tuple[float, str, str]] = []
        self.status = 200
        self.after_s = 0.0

    def check(self, _config: object) -> None:
        """Accept all settings."""

    async def request(self, _method: str, _url: str, *, body: bytes, **_options: object) -> Answer:
        await self._clock.sleep(self.after_s)
        if self.status == 200:
            by_status: dict[str, list[str]] = {"firing": [], "resolved": []}
            for alert in json.loads(body)["alerts"]:
                by_status[alert["status"]].append(alert["labels"]["i"])
            at_s = round(self._clock.elapsed_s)
            self.notifications.append((at_s, *(" ".join(sorted(names)) for names in by_status.values())))  # type: ignore[arg-type]
        return Answer(self.status, b"", {})

    def news(self) -> list[tuple[float, str, str]]:
        """The notifications since the last call."""
        notifications, self.notifications = self.notifications, []
        return notifications


class Life:
    """A node's alerts, groups and log from a start to a stop or a crash."""

    def __init__(self, folder: Path, people: People, clock: VirtualClock, config: str = CONFIG) -> None:
        self.clock = clock
        self.store = make_store(clock)
        self._silences = Silences(clock=clock, retention_ns=10**15, new_id=lambda: "s", log=LOG)
        self.queries = AlertQueries(self.store, Mutes(self.store.table, self._silences, clock), clock)
        self.counts = NotifyCounts()
        self.nflog = NotificationLog(clock=clock, retention_ns=10**15)
        self._people = people
        self.config = config
        """The text of its configuration file."""
        self.external_url = "http://am:9093"
        self.mail: MailClient = SmtpPool()
        self._running: Coordinator | None = None
        self.file = AlertsFile(
            folder,
            Contents(
                self.store.dump,
                self.store.restore,
                self._timers,
                self.nflog.rows,
                self.nflog.restore_rows,
                episodes=self.store.episodes.dump,
                take_episodes=self.store.episodes.merge,
            ),
            clock=clock,
            log=LOG,
            run=at_once,
        )
        self.post = lambda *alerts: post(self.store, *alerts)

    def _timers(self):
        assert self._running is not None
        return self._running.timers()

    async def start(self, before: Life | None = None) -> Life:
        """Start. The log of the last process is always on disk."""
        if before is not None:
            self.nflog.load(marshalled(before.nflog))
        news = DowntimeEvidence(self.nflog)
        news.begin()
        restored = await self.file.restore()
        self.store.unconfirmed.note_start(restored.pauses)
        await news.end_resolved(self.store.table, restored.saved_at_ns, self.clock)
        context = DeliveryContext(
            clock=self.clock,
            random=random.Random(1),
            log=LOG,
            nflog=self.nflog,
            counts=self.counts,
            cluster_wait_s=lambda: 0.0,
            external_url=self.external_url,
            restored=RestoredAlerts(restored.pauses, news.stale_ns),
            cold_start=None if restored.saved_at_ns else self._cold_start(),
        )
        self._running = Coordinator(
            LastingParts(
                clock=self.clock,
                load_config=self._load,
                load_templates=lambda config: load_templates(config.templates, lambda: gotime.ZERO),
                store=self.store,
                queries=self.queries,
                muters=lambda _config, inhibitor: muters(inhibitor, self._silences, self.clock),
                context=context,
                http=self._people,  # type: ignore[arg-type]
                mail=self.mail,
                trace=self._trace,
                record=self._trace,
                log=LOG,
                not_before_us=0,
            )
        )
        await self._running.apply(self._load(), restored.timers)
        return self

    def _cold_start(self) -> ColdStart:
        """The cold start of a node that has found no file of alerts."""
        clock, mutes = self.clock, self.queries.mutes
        until_us = clock.monotonic_us() + int(REPEATED_S * 1e6)
        return ColdStart(clock, clock.now_ns(), until_us, lambda: ALL_MARKS, mutes.can_be_inhibited)

    async def _trace(self, _config: object) -> None:
        """Trace nothing."""

    def _load(self) -> Config:
        return loads(self.config, "am.yml")

    async def reload(self, config: str) -> None:
        """Go on with another configuration."""
        assert self._running is not None
        self.config = config
        await self._running.reload()

    async def stop(self) -> Life:
        """Stop in order."""
        assert self._running is not None
        await self._running.halt()
        await self.file.write()
        await self._running.stop()
        return self

    async def crash(self) -> Life:
        """End without writing anything."""
        assert self._running is not None
        await self._running.stop()
        return self

    def listed(self) -> Mapping[str, str]:
        """The state of each alert in the list of the API, by the label ``i``."""
        listed = json.loads(b"".join(self.queries.alerts(AlertFilter())))
        return {alert["labels"]["i"]: alert["status"]["state"] for alert in listed}

"""One receiver's deliveries and their notification log, without a node around them.

Alerts are named by letters. ``"a -b"`` stands for ``a`` firing and ``b`` resolved, in flushes and in messages alike.
"""

import asyncio
import logging
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from random import Random
from types import MappingProxyType

from amfast._ext.alerts.fingerprint import alert_hash
from amfast.dispatch.flush import Acknowledged, Flush
from amfast.model.flush_alerts import Alerts
from amfast.model.notification import ESCALATION_LABEL, Notification, NotifyError
from amfast.model.timestamp import NS
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.health.metrics import NotifyCounts
from amfast.notify.log.log_keys import Key, log_key
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.pipeline import Pipeline
from amfast.notify.sending.delivery import Delivery, DeliveryTarget
from amfast.notify.sending.fallback import FallbackSettings
from tests.models.flush_alerts import PlainAlerts
from tests.support.alerts import alert
from tests.support.flushes import HOUR_NS, flush_at
from tests.support.states import marshalled
from tests.support.virtual import VirtualClock, VirtualLoop

KEY = log_key("{}:{}", "team", "webhook", 0)
ESCALATION = MappingProxyType({ESCALATION_LABEL: "10m"})
"""The route labels of a flush for a receiver with a ``min_age``."""


def hashes(letters: str) -> frozenset[int]:
    return frozenset(alert_hash({"i": letter}) for letter in letters)


class RecordingIntegration:
    """Keeps the messages that it accepts. ``during`` is awaited in each attempt, and ``errors`` fail the next ones."""

    index = 0

    def __init__(self, kind: str, *, send_resolved: bool) -> None:
        self.kind, self.send_resolved = kind, send_resolved
        self.notifications: list[Notification] = []
        self.errors: list[NotifyError] = []
        self.during: Callable[[Notification], Awaitable[None]] | None = None

    async def notify(self, notification: Notification) -> None:
        if self.during is not None:
            await self.during(notification)
        if self.errors:
            raise self.errors.pop(0)
        self.notifications.append(notification)

    @property
    def messages(self) -> list[str]:
        return [
            " ".join(
                "-" * listed.resolved_at(message.now_ns) + listed.labels["i"] for listed in message.alerts
            )
            for message in self.notifications
        ]


class Team:
    """The receiver ``team`` with the integration ``pager``, and ``sms`` as its fallback if that is asked for."""

    def __init__(
        self,
        runner: asyncio.Runner,
        *,
        kind: str = "webhook",
        send_resolved: bool = True,
        fallback_resolves: bool | None = None,
        min_age_ns: int = 0,
        peer_wait_s: float = 0,
        **context_fields,
    ) -> None:
        self.run = runner.run
        self.clock = clock = VirtualClock(runner.get_loop())
        self.nflog = self.new_log("here")
        log = logging.getLogger("test")
        self.context = DeliveryContext(
            clock, Random(1), log, self.nflog, NotifyCounts(), lambda: peer_wait_s, "", **context_fields
        )
        self.pager = RecordingIntegration(kind, send_resolved=send_resolved)
        self.sms = RecordingIntegration("webhook", send_resolved=bool(fallback_resolves))
        settings = None
        if fallback_resolves is not None:
            settings = FallbackSettings("team", "sms", 60 * NS, [DeliveryTarget(self.sms)])
        self.pipeline = Pipeline([], [self.pager], self.context, settings, min_age_ns)
        (self.first,) = self.pipeline.deliveries
        self.began_s = 0.0
        """When the episodes of the alerts in the next flushes began."""

    @property
    def stand_in(self) -> Delivery:
        return self.pipeline.fallback.deliveries[0]

    def new_log(self, writer: str = "") -> NotificationLog:
        """An empty log. Without a writer, its entries look like those of Alertmanager."""
        nflog = NotificationLog(clock=self.clock, retention_ns=120 * HOUR_NS)
        if writer:
            nflog.sign_as(writer)
        return nflog

    def pass_s(self, seconds: float) -> None:
        self.run(self.clock.sleep(seconds))

    def alerts(self, text: str) -> Alerts:
        """A resolved alert has ended a second after its start."""
        began_s = self.began_s
        listed = (
            alert(i=word[-1], starts=began_s, ends=began_s + 1 if "-" in word else None)
            for word in text.split()
        )
        return PlainAlerts(tuple(listed), self.clock.now_ns())

    def flush(
        self, passed: str = "", *, silenced: str = "", acknowledged: str = "", released: str = "", **fields
    ) -> tuple[Flush, Alerts]:
        """A flush ten seconds from now, as the stages leave it. The acknowledgement of ``released`` ends before it."""
        self.pass_s(10)
        now_ns = self.clock.now_ns()
        group = self.alerts(f"{passed} {silenced} {acknowledged}")
        if muted := self.alerts(f"{silenced} {acknowledged}"):
            fields |= {"muted": muted.hashes, "muted_among": group, "muted_resolved": muted.resolved}
        if acknowledged or released:
            worked_on = self.alerts(acknowledged)
            ends_ns = dict.fromkeys(hashes(released), now_ns - NS)
            fields["acknowledged"] = Acknowledged(
                group, frozenset(worked_on.hashes), frozenset(worked_on.firing), ends_ns
            )
        deadline_us = self.clock.monotonic_us() + 60_000_000
        return flush_at(now_ns, deadline_us=deadline_us, **fields), self.alerts(passed)

    def deliver(
        self, passed: str = "", *, to: Delivery | None = None, later: str = "", stagger_s: float = 0, **fields
    ) -> frozenset[int]:
        """Deliver a flush, and give the alerts that the group must keep. After a wait the group has ``later``.

        A fallback is due, unless the fields say otherwise.
        """
        if to is not None and to.role.is_fallback:
            fields = {"fallback_for": "team", "is_fallback_due": True, **fields}

        async def renew(flush: Flush, _alerts: Alerts) -> tuple[Flush, Alerts]:
            return flush, self.alerts(later or passed)

        return self.run((to or self.first).deliver(*self.flush(passed, **fields), renew, stagger_s))

    def hear_from_peer(
        self, firing: str, resolved: str = "", *, writer: str = "peer", key: Key = KEY
    ) -> None:
        """Take the entry that another member writes now."""
        peer_log = self.new_log(writer)
        peer_log.record(key, hashes(firing), hashes(resolved), HOUR_NS)
        self.nflog.merge(marshalled(peer_log))


@contextmanager
def team_with(**settings) -> Iterator[Team]:
    """A :class:`Team` on a virtual clock of its own."""
    loop = VirtualLoop()
    with asyncio.Runner(loop_factory=lambda: loop) as runner:
        yield Team(runner, **settings)
    assert loop.unhandled_errors() == []

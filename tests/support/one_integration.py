"""The delivery to one integration on virtual time. The test makes the flushes, and says how the service answers."""

import asyncio
import logging
import random
from collections import defaultdict
from collections.abc import Coroutine
from contextlib import suppress
from typing import Any, NamedTuple, Self

from amfast._ext.alerts.fingerprint import alert_hash
from amfast.dispatch.flush import STAGGER, Acknowledged, DetachedGroup, Flush
from amfast.events import GroupInfo, Kept, NotNotified
from amfast.model.alert import Alert
from amfast.model.flush_alerts import Alerts
from amfast.model.notification import Notification, NotifyError
from amfast.model.pace import UNPACED, Destination, Pace, Rate, TemplatedAddress
from amfast.notify.delivery_context import DeliveryContext
from amfast.notify.health.failed_addresses import FailedAddresses
from amfast.notify.health.metrics import NotifyCounts
from amfast.notify.log.log_keys import Key
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.sending.delivery import Delivery, DeliveryTarget
from amfast.notify.sending.outgoing import Outgoing
from amfast.notify.view.restored_alerts import NOTHING_RESTORED, RestoredAlerts
from tests.models.flush_alerts import PlainAlerts
from tests.support.alerts import alert, at
from tests.support.flushes import HOUR_NS, flush_at, with_fields
from tests.support.virtual import START_S, VirtualClock, VirtualLoop

GROUP = "main"
A, B, C = (alert(starts=-60, i=name, severity="critical") for name in "abc")
ONE_IN_100_S = Pace((Rate(1, 100),))
DOWN = NotifyError("500", retry=True, reason="serverError")
UNREACHED = NotifyError("cannot connect", retry=True)
DROPPED = NotifyError("connection closed", retry=True, is_unanswered=True)
REFUSED = NotifyError("400", retry=False, reason="clientError")
WRONG_PASSWORD = NotifyError("535", retry=True, reason="authError")


class Late(NamedTuple):
    """An answer that takes time."""

    seconds: float
    error: NotifyError | None = None


HANGS = Late(100_000)


def too_many(after_s: float) -> NotifyError:
    return NotifyError("429", retry=True, reason="rateLimited", after_s=after_s)


def ended(firing: Alert, at_s: float = -1) -> Alert:
    return alert(starts=-60, ends=at_s, **firing.labels)


def hashes(*alerts: Alert) -> frozenset[int]:
    return frozenset(alert_hash(member.labels) for member in alerts)


def text_of(alerts: Alerts) -> str:
    """The labels ``i`` of some alerts, with a minus before the resolved ones: ``a -b``."""
    return " ".join(
        ("" if hashed in alerts.firing else "-") + alerts.labels_at(position)["i"]
        for position, hashed in enumerate(alerts.hashes)
    )


def acknowledged(worked_on: Alert, *others: Alert) -> Acknowledged:
    return Acknowledged(PlainAlerts((worked_on, *others), at(0).ns), hashes(worked_on), hashes(worked_on), {})


def no_longer_acknowledged(firing: Alert, since_s: float) -> Acknowledged:
    ends_ns = dict.fromkeys(hashes(firing), at(since_s).ns)
    return Acknowledged(PlainAlerts((firing,), at(0).ns), hashes(), hashes(), ends_ns)


class OneIntegration:
    """A node's delivery, and also the integration that it notifies. ``target`` has fields of a DeliveryTarget."""

    index = 0

    def __init__(
        self,
        kind: str = "slack",
        *,
        send_resolved: bool = True,
        pace: Pace = UNPACED,
        peer_wait_s: float = 0,
        restored: RestoredAlerts = NOTHING_RESTORED,
        address: TemplatedAddress | None = None,
        **target: Any,
    ) -> None:
        self.kind, self.send_resolved, self.peer_wait_s = kind, send_resolved, peer_wait_s
        self._loop = VirtualLoop()
        self.clock = VirtualClock(self._loop)
        self.nflog = NotificationLog(clock=self.clock, retention_ns=HOUR_NS)
        self.context = DeliveryContext(
            self.clock,
            random.Random(1),
            logging.getLogger("test"),
            self.nflog,
            NotifyCounts(),
            lambda: self.peer_wait_s,
            "http://am:9093",
            restored=restored,
        )
        self.history: list[Kept] = []
        self.context.recording.to_history = self.history.append
        target.setdefault("destination", Destination(kind, b"service", pace))
        if address is not None:
            target["failed_addresses"] = FailedAddresses(self.nflog, self.clock, address, "team", ["team"])
        self.delivery = Delivery(DeliveryTarget(self, **target), self.context)
        self.key = self.delivery.key_of(GROUP, "team")
        self.groups: defaultdict[str, DetachedGroup] = defaultdict(DetachedGroup)
        self.outgoing: Outgoing
        """The latest notification of the main group."""
        self.tried: list[tuple[float, Notification]] = []
        self.arrived: list[Notification] = []
        self._answers: dict[str, list[Late | NotifyError | None]] = {}
        self._present: dict[str, tuple[tuple[Alert, ...], dict[str, Any]]] = {}
        self._flushes: list[asyncio.Task[None]] = []

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()
        errors = self._loop.unhandled_errors()
        self._loop.close()
        assert errors == []

    def stop(self) -> None:
        """Cut all flushes off."""
        for task in asyncio.all_tasks(self._loop):
            task.cancel()
        self.until(self.clock.elapsed_s + 0.001)

    def until(self, time_s: float) -> None:
        """Let time pass until so long after the start. If that is now, the event loop makes one turn."""
        self._loop.call_at(START_S + time_s, self._loop.stop)
        self._loop.run_forever()

    def run(self, work: Coroutine[Any, Any, Any], *, until_s: float) -> None:
        """Begin other work than a flush, and let time pass."""
        self._flushes.append(self._loop.create_task(work))
        self.until(until_s)

    # The service

    def answer(self, *answers: Late | NotifyError | None, group: str = GROUP) -> None:
        """Set the answers to a group's next attempts. None is a success, and the last answer is repeated."""
        self._answers[group] = list(answers)

    async def notify(self, notification: Notification) -> None:
        self.tried.append((self.clock.elapsed_s, notification))
        answers = self._answers.get(notification.group_key, [None])
        answer = answers.pop(0) if len(answers) > 1 else answers[0]
        if isinstance(answer, Late):
            await self.clock.sleep(answer.seconds)
            answer = answer.error
        if answer is not None:
            raise answer.reworded(str(answer))
        self.arrived.append(notification)

    @property
    def tried_s(self) -> list[float]:
        """When the attempts of the main group began."""
        return [time_s for time_s, message in self.tried if message.group_key == GROUP]

    @property
    def texts(self) -> list[str]:
        """What has arrived of the main group."""
        return [text_of(message.alerts) for message in self.arrived if message.group_key == GROUP]

    @property
    def errors(self) -> list[str]:
        """The errors that the history has for the main group."""
        failures = [event for event in self.history if isinstance(event, NotNotified)]
        return [event.error for event in failures if event.group.key == GROUP]

    # The groups

    def change(self, *alerts: Alert, group: str = GROUP, **fields: Any) -> None:
        """Set what a notification finds when it looks at its group again. ``fields`` are those of a Flush."""
        self._present[group] = alerts, fields

    def flush(self, *alerts: Alert, until_s: float, group: str = GROUP, **fields: Any) -> None:
        """Begin a flush whose peer wait is over, and let time pass. It has 10 s, and expects the next in 300 s."""
        self.change(*alerts, group=group)
        now_ns, now_us = self.clock.now_ns(), self.clock.monotonic_us()
        flush = flush_at(
            now_ns,
            group=self.groups[group],
            group_key=group,
            group_info=GroupInfo(group, {}, "team"),
            number=len(self._flushes) + 1,
            began_us=now_us,
            deadline_us=now_us + 10_000_000,
            next_us=now_us + 300_000_000,
        )
        flush = with_fields(flush, **fields)
        self._flushes.append(self._loop.create_task(self._deliver(flush, PlainAlerts(alerts, now_ns))))
        self.until(until_s)

    def hear_from_peer(self, *alerts: Alert, key: Key | None = None) -> None:
        """Receive a peer's entry with these alerts, by default that of the main group's notification."""
        peer = NotificationLog(clock=self.clock, retention_ns=HOUR_NS)
        peer.on_change = self.nflog.merge
        logged = PlainAlerts(alerts, self.clock.now_ns())
        peer.record(key or self.key, logged.firing, logged.resolved, HOUR_NS)

    async def _deliver(self, flush: Flush, alerts: Alerts) -> None:
        with suppress(NotifyError):
            await self.delivery.deliver(flush, alerts, self._renew, STAGGER * self.peer_wait_s, self._watch)

    async def _renew(self, flush: Flush, _alerts: Alerts) -> tuple[Flush, Alerts]:
        alerts, fields = self._present[flush.group_key]
        now_ns = self.clock.now_ns()
        return with_fields(flush, now_ns=now_ns, **fields), PlainAlerts(alerts, now_ns)

    def _watch(self, outgoing: Outgoing) -> None:
        if outgoing.flush.group_key == GROUP:
            self.outgoing = outgoing

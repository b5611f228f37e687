"""Checks that an alert which was due is announced as firing, even if it has ended since."""

from __future__ import annotations

from tests.sim.checkers import Violations
from tests.sim.clock import MILLION
from tests.sim.contract.notification_checker import MissedNotifications
from tests.sim.contract.prometheus import Prometheus, Rule
from tests.sim.contract.receiver import ReceivedNotification
from tests.sim.contract.world import ContractWorld


class MissedLatePages(MissedNotifications):
    """Checks that the page of an ended alert arrives within ``Promises.notified_s`` of the end and of an outage.

    That is promised if the alert was not muted, a witness has had it for long enough to flush it, and the receiver was
    back within ``group_interval`` of the end.
    """

    def __init__(self, world: ContractWorld, violations: Violations) -> None:
        super().__init__(world, violations)
        self._heard_us: dict[tuple[str, str], int] = {}
        """For each receiver and alert, the last notification before or after which it took the alert for firing."""

    def on_notification(self, notification: ReceivedNotification) -> None:
        """Note which alerts the receiver has as firing, or has had until now."""
        for fingerprint in notification.firing | notification.resolved:
            key = notification.receiver, fingerprint
            if fingerprint in notification.firing or self._believes_firing(key):
                self._heard_us[key] = notification.time_us
        super().on_notification(notification)

    def _believes_firing(self, key: tuple[str, str]) -> bool:
        return key in self._last and self._last[key][0]

    def poll(self) -> None:
        """Look for ended alerts of which their receiver has not heard."""
        for sender in self._world.senders:
            for rule in sender.rules:
                if rule.has_fired and not rule.fires:
                    self._check_rule(sender, rule)

    def _check_rule(self, sender: Prometheus, rule: Rule) -> None:
        world, promises = self._world, self._world.promises
        receiver = self._receiver_of(rule)
        key = receiver, rule.fingerprint
        fired_us, ended_us = rule.fired_s * MILLION, rule.changed_s * MILLION
        if self._heard_us.get(key, -1) >= fired_us or self._believes_firing(key):
            return
        back_us = world.troubles.well_since_us("receiver", receiver)
        if back_us is None or back_us > ended_us + promises.group_interval_s * MILLION:
            return
        if world.now_us - max(ended_us, back_us) <= self._bound_us:
            return
        flushed_s = promises.received_s + max(promises.group_wait_s, promises.flush_s)
        witnesses_us = (
            self._since_us(node.index, sender.index, receiver) for node in world.nodes if node.serving
        )
        was_due = any(
            us is not None and max(us, fired_us) + flushed_s * MILLION < ended_us for us in witnesses_us
        )
        if was_due and self._clear_since_us(rule) is not None and not self._was_muted(rule):
            text = f"{receiver} has never heard that {rule.labels['alertname']} ({rule.fingerprint}) fired"
            self._violations.add(world.now_us, f"{text} from {rule.fired_s:.3f}s to {rule.changed_s:.3f}s")
        self._heard_us[key] = world.now_us  # Each firing is judged once.

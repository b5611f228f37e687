"""Checks that no more duplicates are sent than ``Promises`` allows, during faults too."""

from collections import Counter, defaultdict
from dataclasses import dataclass, field

from amfast.notify.log.nflog import COLLISION_NS
from tests.sim.checkers import Violations
from tests.sim.clock import MILLION
from tests.sim.contract.receiver import UNCONFIRMED, ReceivedNotification
from tests.sim.contract.world import ContractWorld

_REASONS_A_MEETING = 20
"""Turns of two nodes rarely coincide. A run may have one such duplicate, and one more per this many reasons."""


@dataclass(slots=True)
class _LastReason:
    notification: ReceivedNotification
    since_us: int
    """The reason was first notified at this time."""
    starts: int
    """This many processes had started before the reason was first notified."""
    copies: Counter[str] = field(default_factory=Counter)
    """This counts the duplicates of each alert since the reason was first notified."""
    doubtful: int = 0
    """Duplicates to a receiver that did not confirm them are counted separately, here."""
    crossed: tuple[ReceivedNotification, ...] = ()
    """These earlier notifications were not yet confirmed, or only just, so the log may have any of them."""


class RepeatedNotifications:
    """Checks that no reason is notified more often than promised, and only once in a calm cluster.

    The receiver's last notification for a group decides what is a reason for another. If two notifications crossed,
    nodes may take either for the last one, so what is new after either of them is a reason. If a node missed a
    notification with several changes, it may send these one by one. So duplicates are counted for each alert.
    """

    def __init__(self, world: ContractWorld, violations: Violations, skew_s: float) -> None:
        self.reasons = self.copies = self.worst = 0
        self._meetings = 0
        """This counts how often the turns of two nodes coincided without any fault."""
        self._world = world
        self._violations = violations
        self._skew_us = round(skew_s * MILLION)
        self._met_us = COLLISION_NS // 1000 + round(world.promises.usual_answer_s * MILLION)
        self._last: dict[tuple[str, str], _LastReason] = {}
        self._firing: dict[str, frozenset[str]] = defaultdict(frozenset)
        """For each receiver, the alerts that fire as far as it knows."""
        self._nobody_us = 0
        """This is the last time at which no process was running."""
        self._ahead_us = 0
        """This is the latest time that a clock has shown while it was ahead."""
        self._unconfirmed_us: dict[str, int] = {}
        """When each receiver last accepted a notification without confirming it."""
        world.notification_watchers.append(self.on_notification)

    def poll(self) -> None:
        """Note which receivers do not confirm, which nodes run, and how far a clock is ahead."""
        if (ahead_ns := max(node.wall.wrong_ns for node in self._world.nodes)) > COLLISION_NS:
            self._ahead_us = max(self._ahead_us, self._world.now_us + ahead_ns // 1000)
        if not any(node.serving for node in self._world.nodes):
            self._nobody_us = self._world.now_us
        for receiver in self._world.receivers.values():
            late = receiver.mode == "late" and receiver.late_s >= self._world.promises.answer_s
            if late or receiver.mode in UNCONFIRMED:
                self._unconfirmed_us[receiver.name] = self._world.now_us

    def on_notification(self, notification: ReceivedNotification) -> None:
        """Count a notification as a new reason or as a duplicate, and check the number of duplicates."""
        key = (notification.receiver, notification.group)
        fired = self._firing[notification.receiver]
        self._firing[notification.receiver] = (fired | notification.firing) - notification.resolved
        last = self._last.get(key)
        predecessors = () if last is None else (last.notification, *last.crossed)
        logged = self._world.receivers[notification.receiver].logged
        crossed = tuple(
            earlier
            for earlier in predecessors
            if earlier.number not in logged
            or (earlier.node != notification.node and notification.time_us - earlier.time_us < self._met_us)
        )
        if last is None or any(self._is_news(earlier, notification, fired) for earlier in predecessors):
            self.reasons += 1
            self._last[key] = _LastReason(
                notification, notification.time_us, self._world.starts, crossed=crossed
            )
            return
        self.copies += 1
        doubtful = self._is_doubtful(notification)
        last.doubtful += doubtful
        alerts = notification.firing | notification.resolved
        if doubtful:
            copies = last.doubtful
            allowed = self._allowed_in_doubt(last, notification)
        else:
            last.copies.update(alerts)
            copies = min(last.copies[alert] for alert in alerts)
            allowed = self._allowed(last, notification)
        self.worst = max(self.worst, copies)
        last.notification = notification
        last.crossed = crossed
        if copies > allowed:
            text = f"node{notification.node} notifies {notification.receiver} of {notification.group}"
            text += f" for {notification.reason!r}"
            self._violations.add(notification.time_us, f"{text}: copy {copies}, allowed are {allowed}")

    def _is_news(
        self, last: ReceivedNotification, notification: ReceivedNotification, fired: frozenset[str]
    ) -> bool:
        repeat_us = round(self._world.promises.repeat_interval_s * MILLION) - self._skew_us
        has_new_firing = not notification.firing <= last.firing
        resolves_group = not notification.firing and not last.firing.isdisjoint(notification.resolved)
        resolutions = notification.resolved
        if not notification.firing:
            # Without a firing alert, only resolutions of what the receiver took for firing are news.
            resolutions = resolutions & fired
        has_new_resolution = not resolutions <= last.resolved
        is_repeat_due = notification.time_us - last.time_us >= repeat_us
        rules = [rule for sender in self._world.senders for rule in sender.rules]
        has_new_episode = any(
            rule.fingerprint in notification.firing and rule.returned_s * MILLION > last.time_us
            for rule in rules
        )
        return (
            has_new_firing
            or has_new_episode
            or resolves_group
            or has_new_resolution
            or is_repeat_due
            or any(
                self._world.acknowledged[fingerprint].has_end_between(last.time_us, notification.time_us)
                for fingerprint in notification.firing
            )
        )

    def _allowed(self, last: _LastReason, notification: ReceivedNotification) -> int:
        world = self._world
        promises = self._world.promises
        calm_us = world.troubles.calm_since_us()
        # If a node died before it logged a notification, or if the log is lost, others may notify the same at any later
        # time.
        is_recent = notification.time_us - last.notification.time_us <= promises.at_once_s * MILLION
        is_logged = is_recent or last.notification.number in world.receivers[notification.receiver].logged
        is_logged = is_logged and last.notification.time_us > self._nobody_us
        if is_logged and calm_us is not None and notification.time_us - calm_us > promises.quiet_s * MILLION:
            if not is_recent:
                return 0
            self._meetings += 1
            allowed_meetings = (1 + self.reasons // _REASONS_A_MEETING) * promises.copies_meeting
            return promises.copies_meeting if self._meetings <= allowed_meetings else 0
        # Entries that replace one from the future get nearly its time, and so they seem to have crossed.
        return promises.copies_handover + world.starts - last.starts + (last.since_us < self._ahead_us)

    def _is_doubtful(self, notification: ReceivedNotification) -> bool:
        """Return whether a flush may still be running that the receiver has accepted and not confirmed."""
        unconfirmed_us = self._unconfirmed_us.get(notification.receiver)
        window_us = 2 * self._world.promises.flush_s * MILLION
        return unconfirmed_us is not None and notification.time_us - unconfirmed_us < window_us

    def _allowed_in_doubt(self, last: _LastReason, notification: ReceivedNotification) -> int:
        promises = self._world.promises
        flushes = 2 + int((notification.time_us - last.since_us) / MILLION / promises.group_interval_s)
        return promises.nodes * promises.attempts * flushes

"""Checks what ``min_age`` and acknowledgements promise of notifications (docs/on-call.md)."""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import Final

from amfast._ext.alerts.fingerprint import alert_hash
from amfast._ext.alerts.table import StoredAlert
from amfast.dispatch.flush import SPACINGS
from amfast.model.incident import QUIET_S
from amfast.programs.virtual.loop import START_NS
from tests.sim.checkers import Violations
from tests.sim.clock import MILLION
from tests.sim.contract.config import GROUPED_BY, LEAD
from tests.sim.contract.node import ContractNode
from tests.sim.contract.notification_checker import MissedNotifications
from tests.sim.contract.prometheus import Rule
from tests.sim.contract.receiver import ReceivedNotification
from tests.sim.contract.world import ContractWorld
from tests.support.states import silencing

_POLLED_S: Final = 2.0
_PROMETHEUS_WRONG_S: Final = 3.0


class MissedEscalations(MissedNotifications):
    """The lead is notified of the true state of every alert that is old enough, as any receiver is of all."""

    def _receiver_of(self, _rule: Rule) -> str:
        return LEAD

    def _clear_since_us(self, rule: Rule) -> int | None:
        since_us = super()._clear_since_us(rule)
        promises = self._world.promises
        if since_us is None or rule.labels["severity"] == "info":
            return None
        if not rule.fires:
            return since_us
        # After a mute the age counts from the next flush. An alert that is old enough may wait for another.
        return since_us + round((promises.min_age_s + 2 * promises.flush_s) * MILLION)


@dataclass(slots=True)
class _AlertView:
    """What one process knows of an alert that fires. Times are seconds of the simulation."""

    starts_s: float
    since_s: float
    """From this time on the process has had the alert, and has flushed."""
    first_s: float
    """When the process first had the alert. Its incident has begun by then."""
    group: str
    seen_s: float = 0.0
    silenced_s: tuple[float, float] = (0.0, -1.0)
    """The last period in which it was silenced."""
    acknowledgements: tuple[str, ...] = ()
    """The silences of that period's end, if all were acknowledgements."""
    is_logged: bool = False
    """Whether the process has seen an entry of the lead's log with the alert."""
    flushed_s: float = -math.inf
    """The first flush of the lead's group at which the alert was surely old enough."""
    is_judged: bool = False


class EscalationChecker:
    """Compares notifications with what each node knows, which allows much closer bounds than the truth does."""

    def __init__(self, world: ContractWorld, violations: Violations) -> None:
        promises = world.promises
        self._world = world
        self._violations = violations
        self._views: dict[tuple[int, int, str], _AlertView] = {}
        """By node, process and fingerprint."""
        self._earlier_views: dict[tuple[int, int, str], _AlertView] = {}
        """The same for the time before the alert fired anew. A flush under way may still have that."""
        self._firing_s: dict[tuple[str, str], float] = {}
        """By receiver and fingerprint, the last notification that has the alert as firing."""
        self._silenced_s: dict[tuple[int, str], float] = {}
        """By node and fingerprint, when the alert was last silenced, even if it did not fire then."""
        self._resolved_s: dict[tuple[str, str], float] = {}
        """By receiver and fingerprint, the last notification that has the alert as resolved."""
        self._incidents_s: dict[str, tuple[float, float]] = {}
        """By fingerprint, when any node first had the alert in its present incident, and when any last had it."""
        self._groups: dict[str, bytes] = {}
        """By fingerprint, the key of the lead's group, once that was notified of the alert."""
        # A flush may be under way, and the next may be put off after a collision.
        self._turn_s = 2 * (promises.turn_s + promises.answer_s) + promises.wait_s + 2 * _POLLED_S
        world.notification_watchers.append(self.on_notification)

    def poll(self) -> None:
        """Read the alerts of every node, and check that nothing is overdue."""
        for node in self._world.nodes:
            if node.serving:
                self._read_node(node)

    def _read_node(self, node: ContractNode) -> None:
        for stored in node.app.store:
            labels = stored.labels
            if silencing(node.app.silences, labels, stored.key):
                self._silenced_s[node.index, f"{stored.fingerprint:016x}"] = self._world.now_s
            if stored.ends_at_ns > node.now_ns() and labels["severity"] != "info":
                view = self._note(node, stored)
                is_open = not view.is_judged and view.silenced_s[1] < self._world.now_s
                if is_open and labels["severity"] != "warning":  # Those may be inhibited.
                    self._check_overdue(node, f"{stored.fingerprint:016x}", view)

    def _note(self, node: ContractNode, stored: StoredAlert) -> _AlertView:
        world = self._world
        silences = node.app.silences
        fingerprint = f"{stored.fingerprint:016x}"
        key = (node.index, node.lives, fingerprint)
        now_s = world.now_s
        starts_s = (stored.starts_at_ns - START_NS) / 1e9
        view = self._views.get(key)
        if view is None or view.starts_s != starts_s or now_s - view.seen_s > _POLLED_S:
            if view is not None:
                self._earlier_views[key] = view
            ready_s = node.started_us / MILLION + world.promises.ready_s
            view = self._views[key] = _AlertView(
                starts_s, max(now_s, ready_s), now_s, stored.labels[GROUPED_BY]
            )
        view.seen_s = now_s
        began_s, fired_s = self._incidents_s.get(fingerprint, (now_s, now_s))
        goes_on = now_s - fired_s < QUIET_S + 2 * _POLLED_S or stored.is_restored
        if not goes_on:
            began_s = now_s
        self._incidents_s[fingerprint] = began_s, now_s
        if stored.is_restored:  # It is not notified if a peer's entry is newer.
            view.since_s = max(view.since_s, now_s + world.promises.flush_s)
        if silence_ids := silencing(silences, stored.labels, stored.key):
            goes_on = now_s - view.silenced_s[1] <= _POLLED_S
            silenced_from_s = view.silenced_s[0] if goes_on else now_s
            view.silenced_s = (silenced_from_s, now_s)
            view.acknowledgements = silence_ids if silences.kinds.are_acknowledgements(silence_ids) else ()
        group = self._groups.get(fingerprint)
        if group and (entry := node.app.nflog.peek((group, LEAD, "webhook", 0))):
            view.is_logged |= alert_hash(stored.labels) in entry.firing
        return view

    def _check_overdue(self, node: ContractNode, fingerprint: str, view: _AlertView) -> None:
        promises = self._world.promises
        now_s = self._world.now_s
        unmuted_s = self._silenced_s.get((node.index, fingerprint), -math.inf)
        counted_s = max(view.first_s, unmuted_s + promises.flush_s + promises.wait_s)
        due_s = (
            max(counted_s + promises.min_age_s, view.since_s)
            + _PROMETHEUS_WRONG_S
            + promises.min_age_s / SPACINGS
        )
        if now_s > due_s and not view.is_logged and self._has_escalated(view.group, due_s - promises.flush_s):
            if view.flushed_s < due_s:
                view.flushed_s = self._last_flush_s(node, view.group)
            # A further alert waits for the gap between two calls only until the next flush.
            gap_s = min(promises.flush_s, promises.min_age_s + promises.wait_s)
            due_s = view.flushed_s if due_s <= view.flushed_s < due_s + gap_s else due_s + gap_s
        is_escalated = view.is_logged or self._firing_s.get((LEAD, fingerprint), -1.0) > view.starts_s
        if not is_escalated and now_s > due_s + self._turn_s:
            view.is_judged = True
            self._add(f"node{node.index} has not escalated {fingerprint}, which was due at {due_s:.0f}s")
        if view.acknowledgements and now_s > max(unmuted_s, view.since_s) + promises.flush_s + self._turn_s:
            ended = filter(None, map(node.app.silences.get, view.acknowledgements))
            ends_ns = [
                silence.ends_at_ns
                for silence in ended
                if not silence.is_undone and int(fingerprint, 16) in (silence.named_alerts or ())
            ]
            ended_s = (max(ends_ns, default=0) - START_NS) / 1e9
            view.acknowledgements = ()
            if self._firing_s.get(("page", fingerprint), -1.0) < ended_s - promises.answer_s:
                self._add(
                    f"node{node.index} has not paged for {fingerprint}, acknowledged until {ended_s:.0f}s"
                )

    def _last_flush_s(self, node: ContractNode, name: str) -> float:
        """When a node has last flushed the lead's group of a name."""
        for group in node.app.groups():
            if group.rows.receiver == LEAD and group.labels.get(GROUPED_BY) == name:
                return self._world.now_s - (node.now_ns() - group.escalation.flushed_ns) / 1e9
        return -math.inf

    def _has_escalated(self, group: str, since_s: float) -> bool:
        """Whether the lead has taken some alert of a group for firing since a time."""
        groups = {fingerprint: view.group for (_, _, fingerprint), view in self._views.items()}
        return any(
            groups.get(fingerprint) == group
            and not fired_s < self._resolved_s.get((LEAD, fingerprint), -1.0) < since_s
            for (receiver, fingerprint), fired_s in self._firing_s.items()
            if receiver == LEAD
        )

    def on_notification(self, notification: ReceivedNotification) -> None:
        """Check that the notification is not early, and that more than acknowledged alerts have caused it."""
        node = self._world.nodes[notification.node]
        now_s = self._world.now_s
        if node.serving and notification.receiver != "log":
            self._read_node(node)
            self._check_acknowledged(node, notification)
            if notification.receiver == LEAD:
                self._check_lead(node, notification)
        for fingerprint in notification.firing:
            self._firing_s[notification.receiver, fingerprint] = now_s
        for fingerprint in notification.resolved:
            self._resolved_s[notification.receiver, fingerprint] = now_s
        if notification.receiver == LEAD:
            self._groups.update(dict.fromkeys(notification.firing, notification.group.encode()))

    def _check_acknowledged(self, node: ContractNode, notification: ReceivedNotification) -> None:
        now_s = self._world.now_s
        stale_s = self._world.promises.flush_s
        acknowledged = {
            fingerprint
            for fingerprint in notification.firing
            if (view := self._views.get((node.index, node.lives, fingerprint)))
            and view.silenced_s[0] < now_s - stale_s
            and view.silenced_s[1] == now_s
        }
        is_news = notification.receiver == LEAD and any(
            (LEAD, fingerprint) not in self._firing_s for fingerprint in acknowledged
        )
        # The checker of duplicates counts how often a relapse is notified.
        resolved_s = [
            self._resolved_s.get((notification.receiver, fingerprint), -math.inf)
            for fingerprint in acknowledged
        ]
        has_relapse = max(resolved_s, default=-math.inf) > now_s - QUIET_S - 2 * stale_s
        if is_news or (acknowledged == notification.firing and not (notification.resolved or has_relapse)):
            self._add(f"node{node.index} notifies {notification.receiver} because of acknowledged alerts")

    def _check_lead(self, node: ContractNode, notification: ReceivedNotification) -> None:
        promises = self._world.promises
        now_s = self._world.now_s
        for fingerprint in sorted(notification.firing):
            key = node.index, node.lives, fingerprint
            views = [
                view for view in (self._views.get(key), self._earlier_views.get(key)) if view is not None
            ]
            views = [view for view in views if now_s - view.seen_s <= promises.flush_s]
            if views and not any(
                view.is_logged or self._earliest_s(fingerprint, view) <= now_s for view in views
            ):
                self._add(
                    f"node{node.index} escalates {fingerprint} before {self._earliest_s(fingerprint, views[0]):.0f}s"
                )
        calm_us = self._world.troubles.calm_since_us()
        for fingerprint in sorted(notification.resolved):
            fired_s = self._firing_s.get((LEAD, fingerprint))
            # During faults, another node may notify the same resolution again.
            is_known = fired_s is not None and (
                not fired_s < self._resolved_s.get((LEAD, fingerprint), -1.0) < now_s - promises.flush_s
                or calm_us is None
                or calm_us / MILLION + promises.quiet_s > fired_s
            )
            if not is_known:
                self._add(f"node{node.index} resolves {fingerprint}, of which the lead was not notified")

    def _earliest_s(self, fingerprint: str, view: _AlertView) -> float:
        """Return when an alert may escalate at the earliest.

        Its age counts from the start of the incident, but not during a silence so long that a flush must have seen it.
        """
        promises = self._world.promises
        began_s, ended_s = view.silenced_s
        earliest_s = self._incidents_s[fingerprint][0] - _POLLED_S + promises.min_age_s
        seen_from_s = max(began_s, view.since_s) + promises.flush_s + self._turn_s
        if seen_from_s < earliest_s:
            earliest_s += max(ended_s - seen_from_s, 0)
        return earliest_s

    def _add(self, text: str) -> None:
        self._violations.add(self._world.now_us, text)

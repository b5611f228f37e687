"""Checks that every receiver is notified of the true state of every alert within the promised time."""

from tests.sim.checkers import Violations
from tests.sim.clock import MILLION
from tests.sim.contract.node import ContractNode
from tests.sim.contract.prometheus import RESOLVED_KEPT_S, Prometheus, Rule
from tests.sim.contract.receiver import ReceivedNotification
from tests.sim.contract.world import ContractWorld
from tests.sim.disk import Loss


class MissedNotifications:
    """Checks that a receiver's last notification of an alert is not wrong for longer than ``Promises.notified_s``.

    That is promised while there is a *witness*. This is a node that has run all the time, has been reached by the
    Prometheus and has reached the receiver. It also gossips with every node that may take the alert for resolved
    because Prometheus does not reach it. The time begins when all this is true, and when the alert and its mutes have
    last changed.
    """

    def __init__(self, world: ContractWorld, violations: Violations) -> None:
        self.longest_us = 0
        """The longest time for which a receiver was wrong while there was a witness."""
        self._world = world
        self._violations = violations
        self._bound_us = round(world.promises.notified_s * MILLION)
        self._last: dict[tuple[str, str], tuple[bool, ReceivedNotification]] = {}
        """For each receiver and alert, whether the last notification said that it fires, and that notification."""
        self._unknown_us: dict[str, int] = {}
        """For each alert, when a process last served that had never known it, not even from its disk."""
        self._unknown: dict[int, set[str]] = {}
        """For each node, the alerts that its process has never known."""
        self._wrong_since_us: dict[str, int] = {}
        self._deaf_us = -1
        """This is the last time at which a Prometheus did not reach some node."""
        self._nobody_us = 0
        """This is the last time at which no process was running. Earlier notifications may be forgotten."""
        self._forgotten: set[tuple[str, int]] = set()
        """By receiver and number, the notifications that may have been only in a data folder that is lost."""
        world.loss_watchers.append(self._on_loss)
        world.notification_watchers.append(self.on_notification)
        world.serving_watchers.append(self.on_serving)

    def on_serving(self, node: ContractNode) -> None:
        """Note which alerts a new process does not know."""
        self._unknown[node.index] = {rule.fingerprint for rule in self._world.rules()}
        self._note_known_alerts(node)

    def _note_known_alerts(self, node: ContractNode) -> None:
        unknown = self._unknown[node.index]
        if unknown:
            unknown -= {f"{stored.fingerprint:016x}" for stored in node.app.store}
            self._unknown_us.update(dict.fromkeys(unknown, self._world.now_us))

    def on_notification(self, notification: ReceivedNotification) -> None:
        """Keep the last notification of each alert."""
        for fires, fingerprints in ((True, notification.firing), (False, notification.resolved)):
            for fingerprint in fingerprints:
                self._last[notification.receiver, fingerprint] = (fires, notification)

    def _on_loss(self, node: ContractNode, loss: Loss) -> None:
        """Note the notifications of a node that loses its folder before any peer is sure to have had them."""
        world = self._world
        pairs = [sorted((node.index, peer.index)) for peer in world.nodes if peer is not node]
        reached = [world.troubles.well_since_us("gossip", *pair) for pair in pairs]
        since_us = min((us for us in reached if us is not None), default=world.now_us)
        if loss == "everything" and world.now_us - since_us < world.promises.equal_s * MILLION:
            self._forgotten.update(
                (receiver, notification.number)
                for (receiver, _), (_, notification) in self._last.items()
                if notification.node == node.index and notification.time_us <= since_us
            )

    def poll(self) -> None:
        """Compare the last notifications with the truth."""
        world = self._world
        serving = [node for node in world.nodes if node.serving]
        for node in serving:
            self._note_known_alerts(node)
        if not serving:
            self._nobody_us = world.now_us
        pairs = ((sender.index, node.index) for sender in world.senders for node in world.nodes)
        if any(world.troubles.well_since_us("heard", *pair) is None for pair in pairs):
            self._deaf_us = world.now_us
        for sender in world.senders:
            for rule in sender.rules:
                self._check_rule(sender, rule)

    def _check_rule(self, sender: Prometheus, rule: Rule) -> None:
        now_us = self._world.now_us
        receiver = "log" if rule.labels["severity"] == "info" else "page"
        clear_us = self._clear_since_us(rule)
        if clear_us is None or not self._is_wrong(receiver, rule):
            self._wrong_since_us.pop(rule.fingerprint, None)
            return
        wrong_us = max(self._wrong_since_us.setdefault(rule.fingerprint, now_us), clear_us)
        if now_us - wrong_us <= self.longest_us:
            return  # This is no new longest delay, so no witness is needed.
        witness_us = self._witness_since_us(sender.index, receiver, is_resolved=not rule.fires)
        if witness_us is None:
            return
        if not rule.fires and witness_us > self._known_until_us(receiver, rule):
            return
        if not rule.fires and self._was_muted(rule) and not self._knows_of_mute(rule, witness_us):
            return
        waited_us = now_us - max(wrong_us, witness_us)
        self.longest_us = max(self.longest_us, waited_us)
        if waited_us > self._bound_us:
            state = "fires" if rule.fires else "is over"
            text = f"{receiver} was not notified that {rule.labels['alertname']} ({rule.fingerprint}) {state}"
            since = f"since {rule.changed_s:.3f}s; right was expected {self._bound_us / MILLION:.0f} s after"
            self._violations.add(now_us, f"{text} {since} {(now_us - waited_us) / MILLION:.3f}s")
            self._wrong_since_us[rule.fingerprint] = now_us

    def _known_until_us(self, receiver: str, rule: Rule) -> int:
        """Return the time by which some node must know the alert for its resolution to be notified.

        After that, its Prometheus no longer resends the resolution, or the log has forgotten that the alert was
        notified. If a node may have notified that all alerts it knew were resolved, that node must have known this one.
        """
        promises = self._world.promises
        notified_us = self._last[receiver, rule.fingerprint][1].time_us
        sent_us = round((rule.changed_s + RESOLVED_KEPT_S - promises.received_s) * MILLION)
        logged_us = notified_us + round(promises.logged_s * MILLION)
        known_us = min(sent_us, logged_us - self._bound_us)
        if (
            promises.start_delay_s < promises.learned_s
            and self._unknown_us.get(rule.fingerprint, -1) > notified_us
        ):
            received_us = round((rule.changed_s - promises.received_s) * MILLION)
            known_us = min(known_us, max(round(rule.fired_s * MILLION), received_us))
        return known_us

    def _is_wrong(self, receiver: str, rule: Rule) -> bool:
        last = self._last.get((receiver, rule.fingerprint))
        if last is None:
            return rule.fires
        was_firing, notification = last
        if notification.number not in self._world.receivers[receiver].logged:
            return False  # The node died before the answer, so the log still has the previous notification.
        if (receiver, notification.number) in self._forgotten:
            return False
        if rule.fires:
            return not was_firing
        if not was_firing:
            return False
        # Resolutions are not promised while no node runs, or while nodes receive different alerts.
        return notification.time_us > max(self._nobody_us, self._deaf_us)

    def _knows_of_mute(self, rule: Rule, witness_us: int) -> bool:
        """Return whether a node has run since before the alert was muted. It must then notify the resolution."""
        spans_us = [start_us for start_us, _ in self._mutes(rule)]
        return witness_us < min(spans_us, default=0)

    def _clear_since_us(self, rule: Rule) -> int | None:
        """Return since when the alert and its mutes have been unchanged, or None while it is muted."""
        now_us = self._world.now_us
        since_us = round(rule.changed_s * MILLION)
        acknowledged = self._world.acknowledged[rule.fingerprint].spans if rule.fires else []
        for start_us, end_us in (*self._world.muted[rule.fingerprint], *acknowledged):
            if start_us <= now_us < end_us:
                return None
            since_us = max(since_us, end_us)
        for source in self._sources(rule):
            if source.fires:
                return None
            since_us = max(since_us, round(source.changed_s * MILLION))
        return since_us

    def _was_muted(self, rule: Rule) -> bool:
        """Return whether the alert may have resolved while it was muted."""
        return bool(self._mutes(rule))

    def _mutes(self, rule: Rule) -> list[tuple[int, int]]:
        """Return the recent periods in which the alert was muted."""
        margin_s = self._world.promises.corrected_s
        spans = [*self._world.muted[rule.fingerprint], *self._world.acknowledged[rule.fingerprint].spans]
        spans += [
            (round(source.fired_s * MILLION), round(source.changed_s * MILLION))
            for source in self._sources(rule)
            if source.has_fired
        ]
        from_us = round((rule.changed_s - margin_s) * MILLION)
        return [(start_us, end_us) for start_us, end_us in spans if end_us >= from_us]

    def _sources(self, rule: Rule) -> list[Rule]:
        """Return the alerts that inhibit ``rule`` when they fire."""
        if rule.labels["severity"] != "warning":
            return []
        service = rule.labels["service"]
        return [
            source
            for source in self._world.rules()
            if source.labels["severity"] == "critical" and source.labels["service"] == service
        ]

    def _witness_since_us(self, sender: int, receiver: str, *, is_resolved: bool) -> int | None:
        world = self._world
        # A node whose clock is behind may not see the resolution yet, and notify that the alert fires.
        clocks = []
        if is_resolved:
            clocks = [("behind", node.index) for node in world.nodes]
        well_us = [world.troubles.well_since_us(*trouble) for trouble in (("receiver", receiver), *clocks)]
        if None in well_us:
            return None
        candidates_us = [self._since_us(node.index, sender, receiver) for node in world.nodes if node.serving]
        times_us = [time_us for time_us in candidates_us if time_us is not None]
        if not times_us:
            return None
        return max(min(times_us), *(us for us in well_us if us is not None))

    def _since_us(self, index: int, sender: int, receiver: str) -> int | None:
        """Return since when a node qualifies as a witness, or None if it does not."""
        world = self._world
        reasons: list[tuple[object, ...]] = [
            ("heard", sender, index),
            ("out", index, receiver),
        ]
        for peer in range(world.promises.nodes):
            # A node that does not receive the alert may notify it as resolved, and this node must learn of that.
            received_us = world.troubles.well_since_us("heard", sender, peer)
            recent_us = world.now_us - 2 * self._bound_us
            if peer != index and (received_us is None or received_us > recent_us):
                reasons += [("gossip", *sorted((index, peer))), ("weather",)]
        times_us = [world.troubles.well_since_us(*reason) for reason in reasons]
        node_us = world.troubles.well_since_us("node", index)
        if node_us is None or None in times_us:
            return None
        promises = world.promises
        settled_us = node_us + round(max(promises.settle_timeout_s, promises.start_delay_s) * MILLION)
        return max(settled_us, *(us for us in times_us if us is not None))

"""Checks that acknowledgements end when they should, and that recurring silences go on or end as people decided."""

from collections import defaultdict
from typing import Final

from amfast.daemon.on_call import CHECK_INTERVAL_S
from amfast.model.silence import CHAIN, Silence
from amfast.model.timestamp import NS
from amfast.oncall.acknowledgements import LINGER_S
from amfast.programs.virtual.loop import START_NS
from tests.sim.checkers import Violations
from tests.sim.clock import MILLION
from tests.sim.contract.node import ContractNode
from tests.sim.contract.on_call_people import DAY_NS, EDITED, People, RecurringPlan
from tests.sim.contract.prometheus import Rule
from tests.sim.contract.world import ContractWorld

_SLACK_S: Final = 5.0
"""The clock of a Prometheus may be wrong by seconds, and the nodes are polled only each second."""


class DecisionChecker:
    """Checks acknowledgements and recurring silences. It also tells the world when alerts are acknowledged."""

    def __init__(self, world: ContractWorld, violations: Violations, people: People) -> None:
        self._world = world
        self._violations = violations
        self._people = people
        self._last_rules: dict[str, list[Rule]] = {}
        """The alerts that each acknowledgement covered when it was last seen active."""
        self._fired_s: dict[str, list[float]] = defaultdict(list)
        """By fingerprint, the times of the polls at which an alert fired."""
        self._seen_silences: dict[tuple[int, int, str], tuple[float, Silence]] = {}
        """By node, process and id: since when the process has a silence, and its last value."""
        self._judged: set[str] = set()
        world.notification_watchers.insert(0, lambda _notification: self.poll())

    def poll(self) -> None:
        """Look at the acknowledgements and windows of every node."""
        world = self._world
        for rule in world.rules():
            if rule.fires:
                self._fired_s[rule.fingerprint].append(world.now_s)
        for node in world.nodes:
            if not node.serving:
                continue
            for silence in filter(None, map(node.app.silences.get, node.app.silences.kinds.acknowledgements)):
                self._look_at_acknowledgement(node, silence)
            for plan in self._people.plans:
                self._look_at_recurring(node, plan)

    def _since_s(self, node: ContractNode, silence: Silence) -> float:
        key = node.index, node.lives, silence.id
        since_s, before = self._seen_silences.get(key, (self._world.now_s, silence))
        self._seen_silences[key] = since_s, silence
        # Of two nodes that end it on both sides of a partition, the later one wins.
        if silence.state(node.now_ns()) != "expired" and silence.ends_at_ns > before.ends_at_ns:
            self._add(silence.id, f"node{node.index} has made {silence.id} longer")
        return since_s

    def _look_at_acknowledgement(self, node: ContractNode, silence: Silence) -> None:
        world = self._world
        since_s = self._since_s(node, silence)
        named = silence.named_alerts or ()
        ends_s = (silence.ends_at_ns - START_NS) / NS
        rules = [rule for rule in world.rules() if int(rule.fingerprint, 16) in named]
        is_active = silence.state(node.now_ns()) == "active"
        if is_active:
            self._last_rules[silence.id] = rules
        for rule in rules:
            world.acknowledged[rule.fingerprint].note(
                world.now_us, round(ends_s * MILLION), is_active=is_active
            )
        if is_active:
            fired_s = max(
                (time for rule in rules for time in self._fired_s[rule.fingerprint][-1:]), default=0
            )
            # A process that has just started may have the alert from its disk, until the resolution is sent again.
            limit_s = world.promises.received_s + LINGER_S + 2 * CHECK_INTERVAL_S + _SLACK_S
            if world.now_s - max(fired_s, since_s) > limit_s:
                self._add(silence.id, f"node{node.index} has not ended {silence.id}, whose alerts are over")
        elif silence.ends_at_ns < self._people.deadlines_ns.get(silence.id, 0) and not (
            silence.id in self._judged or silence.id in self._people.taken_back
        ):
            self._check_early_end(silence.id, self._last_rules.get(silence.id, rules), ends_s)

    def _check_early_end(self, silence_id: str, rules: list[Rule], ends_s: float) -> None:
        """A node may have missed the first report of an alert, but not its repeats."""
        received_s = self._world.promises.received_s + CHECK_INTERVAL_S + _SLACK_S
        for rule in rules:
            times_s = [
                time_s for time_s in self._fired_s[rule.fingerprint] if ends_s - LINGER_S < time_s < ends_s
            ]
            if len({int(time_s) for time_s in times_s}) > 2 * received_s:
                self._add(silence_id, f"{silence_id} was ended while {rule.labels['alertname']} fired")
        self._judged.add(silence_id)

    def _look_at_recurring(self, node: ContractNode, plan: RecurringPlan) -> None:
        silences = node.app.silences
        if (first := silences.get(plan.first.id)) is None:
            return
        since_s = max(self._since_s(node, first), (first.starts_at_ns - START_NS) / NS)
        is_due = first == plan.first and self._world.now_s - since_s > CHECK_INTERVAL_S + _SLACK_S
        if is_due and silences.get(plan.next_id) is None:
            self._add(plan.next_id, f"node{node.index} has not made the successor of {first.id}")

    def finish(self) -> None:
        """Check that each recurring silence has the one next window that its last change calls for, on every node."""
        for plan in self._people.plans:
            days = 2 if plan.change == "skip the next" else 1
            expected = []
            if not plan.change.startswith("expire"):
                is_edited = plan.change == "edit the next"
                expected.append((plan.next_id, plan.first.starts_at_ns + days * DAY_NS, is_edited))
            for node in self._world.nodes:
                coming = [
                    (window.id, window.starts_at_ns, window.comment == EDITED)
                    for window in node.app.silences.list()
                    if window.annotations.get(CHAIN) == plan.first.id
                    and window.state(node.now_ns()) != "expired"
                ]
                if len(coming) > 1 or (coming != expected and not plan.may_be_lost):
                    self._add(
                        plan.first.id, f"node{node.index} has the windows {coming} after {plan.change!r}"
                    )

    def _add(self, silence_id: str, text: str) -> None:
        if silence_id not in self._judged:
            self._judged.add(silence_id)
            self._violations.add(self._world.now_us, text)

"""A load balancer in front of the nodes, and the check that they behave like one node that has received everything."""

import json
import logging
from dataclasses import dataclass, field
from itertools import combinations
from random import Random

from amfast.alerts.store import AlertStore
from amfast.model.timestamp import NS, Time, format_nano
from amfast.programs.virtual.loop import ProcessClock, VirtualProcess, WallClock
from tests.sim.checkers import Violations
from tests.sim.clock import MILLION
from tests.sim.contract.node import ContractNode
from tests.sim.contract.world import ContractWorld

GC_S = 60.0
"""Behind the balancer, nodes remove resolved alerts at this interval, so that old copies meet nodes without them."""

_WEEK_S = 7 * 86_400
RESOLVE_TIMEOUT_NS = 300 * NS
_LATE_S = 0.9 * RESOLVE_TIMEOUT_NS / NS
"""A script repeats its alert only this long after the last time, when the nodes have already asked for it."""
_STATE_S_MEAN = 200.0
_GOES_ON = 0.7


@dataclass(slots=True)
class _Alert:
    """What is true of one alert."""

    fires: bool = False
    ends_ns: int = 0
    firing_ends_ns: set[int] = field(default_factory=set)
    """The ends of all reports that some clock has taken for firing. A node may still have any of them."""
    changed_us: int = 0
    knowing: set[tuple[int, int]] = field(default_factory=set)
    """The processes, by node and life, that have had the end of the last report."""
    is_lost: bool = False
    """Whether all processes that knew the last report have ended."""
    is_resolved: bool = False
    """Whether the last report was a resolution that every node takes for one, however wrong its clock is."""
    latest_kept_ns: int = 0
    """The latest end that a node may have kept instead of that resolution's. Only a later one is a revival."""


class Balancer:
    """Gives each request to one serving node, and to a reference that has no peers and a right clock.

    Once the cluster has been calm for ``Promises.reshared_s``, every node must agree with the reference on whether an
    alert fires, ``Promises.shared_s`` after that has changed. And whatever happens, a process that has seen the
    resolution of an alert never has it firing before it is posted again.
    """

    def __init__(self, world: ContractWorld, violations: Violations, random: Random, end_s: float) -> None:
        self._world = world
        self._violations = violations
        self._random = random
        self._clock = ProcessClock(world.loop, VirtualProcess(world.loop), WallClock())
        self._reference = AlertStore(
            clock=self._clock,
            log=logging.getLogger("amfast.sim"),
            local_offset_s=lambda _ns: 0,
            stopwatch_ns=int,
            is_uri=bool,
        )
        self._alerts: dict[str, _Alert] = {}
        self._is_apart = False
        world.balancer = self.post
        world.end_watchers.append(self._on_end)
        for number in range(2):
            world.at(100 + random.random() * 100, self._post_for_a_week, f"Week{number}", True, end_s)
            world.at(100 + random.random() * 100, self._post_without_end, f"Timeout{number}", end_s)

    # Senders

    def post(self, body: bytes) -> None:
        """Pass a request on."""
        serving = [node for node in self._world.nodes if node.serving]
        if not serving:
            return
        node = self._random.choice(serving)
        self._world.note(f"balancer chooses {node.index}")
        node.post(body)
        self._reference.post(body, RESOLVE_TIMEOUT_NS)
        self._look_at_reference()
        now_ns, skew_ns = self._clock.now_ns(), self._world.promises.skew_s * NS
        for posted in json.loads(body):
            alert = self._alerts[posted["labels"]["alertname"]]
            alert.knowing, alert.is_lost = {(node.index, node.lives)}, False
            # Of two ends in the past a node keeps the later one, which may be that of a copy that has just expired.
            # One node's clock may have set that end, and another's judges it.
            just_expired_ns = [
                end_ns for end_ns in alert.firing_ends_ns if abs(end_ns - now_ns) <= 2 * skew_ns
            ]
            alert.latest_kept_ns = max(just_expired_ns) + round(skew_ns) if just_expired_ns else 0
            alert.is_resolved = alert.ends_ns < now_ns - skew_ns
            if alert.ends_ns >= now_ns - skew_ns:
                alert.firing_ends_ns.add(alert.ends_ns)

    def _post_for_a_week(self, name: str, fires: bool, end_s: float) -> None:
        """Post an alert or its resolution once, as a person does."""
        ends_s = _WEEK_S if fires else -self._world.promises.skew_s - 1
        times = {}
        if fires:
            times = {"startsAt": self._time(-self._world.promises.skew_s - 1)}
        self._script(name, **times, endsAt=self._time(ends_s))
        wait_s = 10 + self._random.expovariate(1 / _STATE_S_MEAN)
        if self._world.now_s + wait_s < end_s:
            self._world.later(wait_s, self._post_for_a_week, name, not fires, end_s)

    def _post_without_end(self, name: str, end_s: float) -> None:
        """Repeat an alert just in time, or let it expire and post it again later."""
        self._script(name)
        wait_s = _LATE_S if self._random.random() < _GOES_ON else 2 * _LATE_S
        if self._world.now_s + wait_s < end_s:
            self._world.later(wait_s, self._post_without_end, name, end_s)

    def _script(self, name: str, **times: str) -> None:
        labels = {"alertname": name, "service": "scripts", "severity": "info"}
        self.post(json.dumps([{"labels": labels, **times}]).encode())

    def _time(self, ahead_s: float) -> str:
        return format_nano(Time(self._clock.now_ns() + round(ahead_s * NS)))

    # Checks

    def poll(self) -> None:
        """Compare the nodes with the reference. Call this once a second."""
        world, promises = self._world, self._world.promises
        self._look_at_reference()
        calm_us = world.troubles.calm_since_us()
        is_calm = calm_us is not None and world.now_us - calm_us > promises.reshared_s * MILLION
        self._note_partitions()
        for node in world.nodes:
            if node.serving:
                self._compare(node, is_calm=is_calm)

    def _note_partitions(self) -> None:
        """Have the other checkers treat nodes that do not reach each other as nodes that Prometheus does not reach."""
        world = self._world
        pairs = combinations(range(len(world.nodes)), 2)
        is_apart = any(world.troubles.well_since_us("gossip", *pair) is None for pair in pairs)
        if is_apart != self._is_apart:
            self._is_apart = is_apart
            note_trouble = world.troubles.begin if is_apart else world.troubles.end
            for sender in world.senders:
                for node in world.nodes:
                    note_trouble("heard", sender.index, node.index)

    def _look_at_reference(self) -> None:
        now_ns = self._clock.now_ns()
        for stored in self._reference:
            alert = self._alerts.setdefault(stored.labels["alertname"], _Alert())
            alert.ends_ns = stored.ends_at_ns
            if alert.fires != (alert.ends_ns > now_ns):
                alert.fires, alert.changed_us = not alert.fires, self._world.now_us

    def _compare(self, node: ContractNode, *, is_calm: bool) -> None:
        now_us, now_ns, process = self._world.now_us, node.now_ns(), (node.index, node.lives)
        ends = {stored.labels["alertname"]: stored.ends_at_ns for stored in node.app.store}
        shared_us = self._world.promises.shared_s * MILLION
        for name, alert in self._alerts.items():
            ends_ns = ends.get(name, 0)
            if abs(ends_ns - alert.ends_ns) < NS:
                alert.knowing.add(process)
            if (ends_ns > now_ns) == alert.fires:
                continue
            state = "resolved" if alert.fires else "firing"
            if alert.is_resolved and process in alert.knowing and ends_ns > alert.latest_kept_ns:
                self._violations.add(now_us, f"node{node.index} has revived {name}")
                alert.is_resolved = False
            is_steady = (
                now_us - alert.changed_us > shared_us and abs(alert.ends_ns - now_ns) > shared_us * 1000
            )
            if is_calm and is_steady and not alert.is_lost:
                since = f"{alert.changed_us / MILLION:.3f}s"
                self._violations.add(
                    now_us, f"node{node.index} has {name} as {state}, which is wrong since {since}"
                )
                alert.is_lost = True

    def _on_end(self, node: ContractNode) -> None:
        for alert in self._alerts.values():
            alert.knowing.discard((node.index, node.lives))
            alert.is_lost |= not alert.knowing

    def close(self) -> None:
        """Free the reference."""
        self._reference.close()

"""Checks whether the forecasts of ``explain`` come true, in the simulated clusters of ``tests.sim contract``.

Shortly before each flush of a group, its node is asked for the next notification of every alert in it. The node
must then send exactly that, unless something has changed in between that it could not foresee. ``python -m
tests.support.explain_forecasts 100`` makes so many runs of each class of faults.
"""

import json
import sys
from collections import Counter
from datetime import datetime
from random import Random
from typing import NamedTuple

from amfast.dispatch.flush import STAGGER
from amfast.dispatch.group import Group
from amfast.matching.matcher import Matcher, MatchType
from amfast.model.group_name import GroupName
from amfast.programs.virtual.defects import listening
from tests.sim.contract.config import LEAD
from tests.sim.contract.draw import add_operators, add_senders, draw_promises, with_min_age
from tests.sim.contract.faults import NAMES, ON_CALL, plan
from tests.sim.contract.node import ContractNode
from tests.sim.contract.on_call_people import People
from tests.sim.contract.run import without_collector
from tests.sim.contract.world import ContractWorld
from tests.sim.seeds import stream
from tests.support.notification_log import LogKey
from tests.support.states import silencing

LASTS_S = 900.0
"""How long a run lasts, in simulated time."""
EARLY_S = 0.01
"""A node is asked this long before a flush."""
NEAR_S = 0.5
"""Two times this close mean the same flush."""
LATE_S = 0.2
"""The longest that a flush which is due waits for others, and what follows takes on its way."""


class Sent(NamedTuple):
    """A notification that a node has attempted."""

    time_s: float
    node: int
    receiver: str
    group: str
    states: dict[str, str]
    """The state of each alert, by its fingerprint."""
    known: object
    """What the node knew then."""


class Forecasts:
    """Compares the forecasts of a simulated cluster with its notifications."""

    def __init__(self, world: ContractWorld) -> None:
        self.compared: Counter[str] = Counter()
        self.wrong: list[str] = []
        self._world = world
        self._random = Random(1)
        self._before: dict[object, tuple[object, dict[str, tuple[str | None, float, float]]]] = {}
        """By node and group, what the node knew when it was asked last, and what it forecast."""
        self._sent: list[Sent] = []
        self._planned: set[tuple[int, int, GroupName, int]] = set()
        for receiver in world.receivers.values():
            receiver.take = self._noting(receiver.name, receiver.take)  # type: ignore[method-assign]
        world.later(1, self._plan)

    def _noting(self, receiver, take):
        async def noting(node: int, body: bytes) -> int:
            message = json.loads(body)
            states = {alert["fingerprint"]: alert["status"] for alert in message["alerts"]}
            known = self._known(self._world.nodes[node], receiver, message["groupKey"])
            self._sent.append(Sent(self._world.now_s, node, receiver, message["groupKey"], states, known))
            return await take(node, body)

        return noting

    def _known(self, node: ContractNode, receiver: str, key: str) -> object:
        """What decides for a node besides the time: alerts, what mutes them, the log, the configuration."""
        group = next((one for one in _groups(node) if (one.rows.receiver, one.key) == (receiver, key)), None)
        if group is None:
            return None
        now_ns, app = node.now_ns(), node.app
        queries = app._queries
        began_ns = now_ns - (self._world.now_us - node.started_us) * 1000
        alerts = sorted(
            (
                one.fingerprint,
                one.fields()[4][0] < began_ns,  # and so not received by this process
                one.ends_at_ns <= now_ns,
                silencing(app.silences, one.labels, one.key),
                tuple(map(app.silences.get, app.silences.matching(one.labels, one.key))),  # pending ones too
                bool(
                    queries.mutes.inhibiting(
                        one.labels, one.key, None, max(one.starts_at_ns, one.episode_began_ns)
                    )
                ),
            )
            for one in group.rows.stored()
        )
        entry = app.nflog.query(LogKey(key.encode(), receiver, "webhook", 0))
        return alerts, entry, id(queries.dispatcher), node.wall.wrong_ns, app._cluster_wait_s()

    def _plan(self) -> None:
        """Be there before the flushes of the next second."""
        self._world.later(1, self._plan)
        for node in self._world.nodes:
            if not node.serving:
                continue
            for name, due_ns in _next_flushes(node):
                wait_s = (due_ns - node.now_ns()) / 1e9 - EARLY_S
                plan = node.index, node.lives, name, due_ns
                if 0 <= wait_s < 2 and plan not in self._planned:
                    self._planned.add(plan)
                    if self._random.random() * (len(self._world.nodes) - 1) > 1:
                        continue  # the others have such a flush, too
                    self._world.later(wait_s, self._ask, node, name, self._world.now_s + wait_s + EARLY_S)

    def _ask(self, node: ContractNode, name: GroupName, due_s: float) -> None:
        if node.serving and node.process is not None and (group := _group(node, name)) is not None:
            node.process.spawn(self._try_to_compare(node, group, due_s))

    async def _try_to_compare(self, node: ContractNode, group: Group, due_s: float) -> None:
        try:
            await self._compare(node, group, due_s)
        except Exception as error:  # noqa: BLE001 - the simulator would not say whose it is
            self.wrong.append(f"{type(error).__name__}: {error}")
            self.compared["wrong"] += 1

    async def _compare(self, node: ContractNode, group: Group, due_s: float) -> None:
        world, app = self._world, node.app
        peer = app.peer
        if group.is_flushing or (peer is not None and not peer.is_settled):
            self.compared["flushing"] += 1
            return
        if abs(_due_s(world, node, group) - due_s) > 1e-3:
            return
        who = group.rows.receiver, group.key
        before = self._known(node, *who)
        matchers = [Matcher(MatchType.EQUAL, name, value) for name, value in group.labels.items()]
        _total, alerts = await app.explain(matchers, 1000)
        wait_s = app._cluster_wait_s()
        life, number = node.lives, len(self._sent)
        foretold = {alert["fingerprint"]: self._forecast(alert, node, who[0]) for alert in alerts}
        self._check_later(node, who, before, foretold)
        await app._clock.sleep(EARLY_S + wait_s * (1 + STAGGER) + LATE_S)
        if node.lives != life or not node.serving:
            return
        sent = next(
            (one for one in self._sent[number:] if (one.node, one.receiver, one.group) == (node.index, *who)),
            None,
        )
        after = self._known(node, *who) if sent is None else sent.known
        for alert in alerts:
            state, at_s, _earliest_s = foretold[alert["fingerprint"]]
            expected = state if abs(at_s - due_s) < NEAR_S else None
            happened = None if sent is None else sent.states.get(alert["fingerprint"])
            if expected == happened or (happened == state and self._may_be_now(alert, node, who[0], due_s)):
                self.compared[f"{expected} came true"] += 1
                self.compared["escalations"] += who[0] == LEAD and expected == "firing"
            elif who[0] == LEAD and sent is not None and happened == state and due_s < at_s <= sent.time_s:
                self.compared["changed"] += 1  # it has reached min_age during the peer wait
            elif before != after:
                self.compared["changed"] += 1
            else:
                self._is_wrong(
                    node, who, f"{alert['labels']} {expected}, it was {happened}: {alert['sentences']}"
                )

    def _is_wrong(self, node: ContractNode, who: tuple[str, str], text: str) -> None:
        self.compared["wrong"] += 1
        self.wrong.append(f"{self._world.now_s:.3f}s node{node.index} {who} foretold {text}")

    def _forecast(self, alert, node: ContractNode, receiver: str) -> tuple[str | None, float, float]:
        """The state in an alert's next notification, its time by the world's clock, and its earliest time."""
        for group in alert["groups"]:
            if group["receiver"]["name"] == receiver and (coming := group["integrations"][0]["nextTold"]):
                return coming["state"], *(self._world_s(coming[one], node) for one in ("at", "earliest"))
        return None, 0.0, 0.0

    def _may_be_now(self, alert, node: ContractNode, receiver: str, due_s: float) -> bool:
        """Whether the forecast allows that this flush already notifies the alert."""
        (coming,) = (
            group["integrations"][0]["nextTold"]
            for group in alert["groups"]
            if group["receiver"]["name"] == receiver
        )
        return abs(self._world_s(coming["earliest"], node) - due_s) < NEAR_S

    def _world_s(self, time: str, node: ContractNode) -> float:
        """A time of the API by the world's clock."""
        at_ns = int(datetime.fromisoformat(time).timestamp() * 1000) * 1_000_000
        return self._world.now_s + (at_ns - node.now_ns()) / 1e9

    def _check_later(
        self,
        node: ContractNode,
        who: tuple[str, str],
        known: object,
        foretold: dict[str, tuple[str | None, float, float]],
    ) -> None:
        """Check that a forecast stays the same as long as nothing changes, however far away it is."""
        place = (node.index, node.lives, *who)
        known_before, forecast_before = self._before.get(place, (None, {}))
        self._before[place] = known, foretold
        if known_before != known:
            return
        for fingerprint, (state, at_s, earliest_s) in forecast_before.items():
            if at_s < self._world.now_s:
                continue
            state_now, *times_now = foretold[fingerprint]
            if state_now == state and any(abs(a - b) < NEAR_S for a in (at_s, earliest_s) for b in times_now):
                self.compared["stayed"] += 1
            elif self._is_in_phase(at_s - self._world.now_s - EARLY_S):
                self._is_wrong(node, who, f"{fingerprint} {state} at {at_s}, then {foretold[fingerprint]}")
            else:
                self.compared["changed"] += 1  # an alert came and went when all others were over, and muted

    def _is_in_phase(self, after_s: float) -> bool:
        """Whether a flush follows another so much later if nothing disturbs the group."""
        period_s = self._world.promises.group_interval_s
        return abs((after_s + period_s / 2) % period_s - period_s / 2) < NEAR_S


def _groups(node: ContractNode) -> list[Group]:
    dispatcher = node.app._queries.dispatcher
    return [] if dispatcher is None else list(dispatcher.groups())


def _next_flushes(node: ContractNode) -> list[tuple[GroupName, int]]:
    """The name of each group, and the wall time of its next flush, which may be one out of turn."""
    shift_ns = node.now_ns() - node.app._clock.monotonic_us() * 1000
    times = [(group.identity, group.next_due_us()) for group in _groups(node)]
    return [(name, shift_ns + due_us * 1000) for name, due_us in times if due_us is not None]


def _group(node: ContractNode, name: GroupName) -> Group | None:
    return next((group for group in _groups(node) if group.identity == name), None)


def _due_s(world: ContractWorld, node: ContractNode, group: Group) -> float:
    return world.now_s + ((group.due_us or 0) - node.app._clock.monotonic_us()) / 1e6


def watched(faults: str, seed: int, nodes: int | None = None) -> Forecasts:
    """What came of one run, as those of ``tests.sim contract`` begin, without its checkers."""
    promises = draw_promises(stream(seed, f"contract {faults}"), nodes)
    if faults == ON_CALL:
        promises = with_min_age(promises, stream(seed, ON_CALL))
    with without_collector(), listening():
        world = ContractWorld(promises, seed)
        try:
            found = Forecasts(world)
            random = stream(seed, f"world {faults}")
            for index in range(promises.nodes):
                world.at(random.random() * 5, world.start, index)
            add_senders(world, random, LASTS_S)
            add_operators(world, random, LASTS_S)
            if faults == ON_CALL:
                People(world, random, LASTS_S)
            plan(world, faults, LASTS_S, random)
            world.run_until(LASTS_S)
        finally:
            world.close()
    return found


def main() -> int:
    """Print how many forecasts came true, and which did not."""
    count, first = int(sys.argv[1]), int(sys.argv[2]) if len(sys.argv) > 2 else 1
    total: Counter[str] = Counter()
    for seed in range(first, first + count):
        for faults in sys.argv[3].split(",") if len(sys.argv) > 3 else NAMES:
            found = watched(faults, seed, (2, 2, 2, 3)[seed % 4])  # many nodes take long
            total += found.compared
            for text in found.wrong[:3]:
                print(faults, seed, text, flush=True)  # noqa: T201 - its answer
        print(seed, dict(total), flush=True)  # noqa: T201
    return 1 if total["wrong"] else 0


if __name__ == "__main__":
    sys.exit(main())

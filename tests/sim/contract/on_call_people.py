"""Simulated people who acknowledge alerts and plan maintenance windows, at any node and also during faults."""

from contextlib import suppress
from copy import replace
from dataclasses import dataclass
from random import Random
from typing import Final, Literal, get_args

from amfast.matching.matcher import Matcher, MatchType
from amfast.model.schedule import parse_schedule
from amfast.model.silence import REPEAT, UNTIL, MatcherSpec, Silence, SilenceRefused
from amfast.model.timestamp import NS, Time, format_ms
from amfast.oncall.acknowledgements import OnlyMuted
from amfast.oncall.windows import window_id
from amfast.programs.virtual.loop import START_NS
from amfast.web.ports import AlertFilter
from tests.sim.contract.node import ContractNode
from tests.sim.contract.world import ContractWorld
from tests.sim.disk import Loss

EDITED: Final = "edited"
DAY_NS: Final = 86_400 * NS
_ACKS_EVERY_S: Final = 150.0
_TAKEN_BACK: Final = 0.25
_RECURRING_SILENCES: Final = 4

Change = Literal[
    "nothing",
    "expire the first",
    "expire the next",
    "edit the next",
    "expire all windows",
    "finish",
    "skip the next",
]
_CHANGES: Final[tuple[Change, ...]] = get_args(Change)


@dataclass(slots=True)
class RecurringPlan:
    """A daily recurring silence whose first window lies within the run, and what somebody has done to it."""

    first: Silence
    next_id: str
    latest: Silence
    """The silence that a person has last written."""
    change: Change = "nothing"
    may_be_lost: bool = False
    """Whether a process crashed while no other had what that person wrote."""


class People:
    """Acts until ``end_s``, and remembers what the checkers need."""

    def __init__(self, world: ContractWorld, random: Random, end_s: float) -> None:
        self.plans: list[RecurringPlan] = []
        self.deadlines_ns: dict[str, int] = {}
        """By id, the deadline of each acknowledgement that somebody has asked for."""
        self.taken_back: set[str] = set()
        """The ids of those that somebody has ended or replaced."""
        self._world = world
        self._random = random
        at_s = 150.0
        while (at_s := at_s + random.expovariate(1 / _ACKS_EVERY_S)) < end_s:
            world.at(at_s, self._acknowledge)
        for _ in range(_RECURRING_SILENCES):
            world.at(random.uniform(60, end_s / 2), self._plan, end_s)
        world.loss_watchers.append(self._on_crash)

    def _node(self) -> ContractNode | None:
        serving = [node for node in self._world.nodes if node.serving]
        return self._random.choice(serving) if serving else None

    def _acknowledge(self) -> None:
        random = self._random
        node = self._node()
        firing = [rule for rule in self._world.rules() if rule.fires]
        if node is None or node.process is None or not firing:
            return
        name = random.choice(("alertname", "alertname", "service"))
        alert_filter = AlertFilter((Matcher(MatchType.EQUAL, name, random.choice(firing).labels[name]),))
        at_most_s = random.choice((60, 200, 600, 7200))
        self._world.note(f"acknowledge {alert_filter.matchers[0]} at {node.index} for {at_most_s}")

        async def acknowledge() -> None:
            silences = node.app.silences
            earlier = silences.active(tuple(silences.kinds.acknowledgements))
            with suppress(OnlyMuted):
                for acknowledgement in await node.app.on_call.acknowledge(
                    alert_filter, "operator", "", at_most_s * NS
                ):
                    self.deadlines_ns[acknowledgement.silence.id] = acknowledgement.silence.ends_at_ns
            self.taken_back.update(set(earlier).difference(silences.active(earlier)))

        node.process.spawn(acknowledge())
        if random.random() < _TAKEN_BACK:
            self._world.later(random.random() * 300, self._take_back, alert_filter)

    def _take_back(self, alert_filter: AlertFilter) -> None:
        if (node := self._node()) is None or node.process is None:
            return
        self._world.note(f"take back {alert_filter.matchers[0]} at {node.index}")

        async def take_back() -> None:
            ended = await node.app.on_call.unacknowledge(alert_filter)
            self.taken_back.update(acknowledgement.silence.id for acknowledgement in ended)

        node.process.spawn(take_back())

    def _plan(self, end_s: float) -> None:
        world = self._world
        random = self._random
        node = self._node()
        if node is None or node.process is None:
            return
        starts_ns = START_NS + (int(world.now_s) // 60 + random.randint(1, 4)) * 60 * NS
        ends_ns = starts_ns + random.randint(2, 5) * 60 * NS
        repeat = f"daily {format_ms(Time(starts_ns))[11:16]}-{format_ms(Time(ends_ns))[11:16]} UTC"
        annotations = {REPEAT: repeat, UNTIL: format_ms(Time(starts_ns + 9 * DAY_NS))[:10]}
        rule = random.choice(world.rules())
        matchers = (MatcherSpec(0, "alertname", rule.labels["alertname"]),)
        draft = Silence(
            "", (matchers,), starts_ns, ends_ns, 0, "operator", f"plan {len(self.plans)}", annotations
        )
        world.note(f"plan {repeat} for {rule.labels['alertname']} at {node.index}")
        first = node.app.silences.get(node.process.run(node.app.on_call.recurring_edits.set, draft))
        assert first is not None
        day = next(parse_schedule(repeat, annotations[UNTIL]).windows(ends_ns + NS)).day
        plan = RecurringPlan(first, window_id(first.id, day.isoformat()), first)
        self.plans.append(plan)
        world.muted[rule.fingerprint].append(((starts_ns - START_NS) // 1000, (ends_ns - START_NS) // 1000))
        change = random.choice(_CHANGES)
        last_s = end_s
        if change == "expire the first":
            last_s = min((ends_ns - START_NS) / NS - 5, end_s)
        world.at(random.uniform(world.now_s, last_s), self._change, plan, change)

    def _change(self, plan: RecurringPlan, change: Change) -> None:
        if change == "nothing" or (node := self._node()) is None or node.process is None:
            return
        silences = node.app.silences
        is_about_first = change in ("expire the first", "finish")
        silence_id = plan.first.id if is_about_first else plan.next_id
        silence = silences.get(silence_id)
        if silence is None:
            return
        self._world.note(f"{change} of {plan.first.id} at {node.index}")
        edits = node.app.on_call.recurring_edits
        if change == "edit the next":
            node.process.run(edits.set, replace(silence, comment=EDITED))
        elif change in ("expire all windows", "finish", "skip the next"):
            actions = {"expire all windows": edits.end, "finish": edits.finish, "skip the next": edits.skip}
            try:
                node.process.run(actions[change], plan.first.id)
            except SilenceRefused:
                return
        else:
            node.process.run(silences.expire, silence.id)
        plan.change = change
        plan.latest = silences.get(silence.id) or silence

    def _on_crash(self, _node: ContractNode, _loss: Loss) -> None:
        serving = [node.app.silences for node in self._world.nodes if node.serving]
        for plan in self.plans:
            plan.may_be_lost |= not any(silences.get(plan.latest.id) == plan.latest for silences in serving)

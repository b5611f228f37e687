"""Runs a cluster of whole nodes through its faults, with all checkers."""

import asyncio
import gc
import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from copy import replace
from dataclasses import dataclass
from pathlib import Path

from amfast.model.errors import AmfastError
from amfast.programs.virtual.defects import listening
from tests.sim.checkers import Violations
from tests.sim.contract.agreement import AgreementChecker
from tests.sim.contract.balancer import GC_S, Balancer
from tests.sim.contract.decision_checker import DecisionChecker
from tests.sim.contract.disk_checker import DiskChecker
from tests.sim.contract.draw import add_operators, add_senders, draw_promises, with_min_age
from tests.sim.contract.duplicate_checker import RepeatedNotifications
from tests.sim.contract.faults import BALANCER, NAMES, ON_CALL, plan
from tests.sim.contract.history_checker import HistoryChecker
from tests.sim.contract.notification_checker import MissedNotifications
from tests.sim.contract.on_call_people import People
from tests.sim.contract.promises import Promises
from tests.sim.contract.world import ContractWorld
from tests.sim.seeds import stream

FAULTS_S = 900.0
_SKEWED = ("clocks", "chaos", BALANCER)


@dataclass(frozen=True, slots=True)
class ContractResult:
    """The result of a run."""

    faults: str
    seed: int
    nodes: int
    digest: str
    virtual_s: float
    notified: int
    """Notifications that receivers accepted."""
    reasons: int
    """This many notifications had a change, or were a repeat that was due."""
    copies: int
    worst: int
    """This is the highest number of duplicates of one reason."""
    late_s: float
    """The longest time for which a receiver was wrong although some node could have corrected it."""
    late_s_promised: float
    equal_s: float | None
    violations: int
    violation_texts: tuple[str, ...]
    has_history: bool = False


def run(
    faults: str,
    seed: int,
    nodes: int | None = None,
    promises: Promises | None = None,
    watch: Callable[[ContractWorld], object] = id,
    history_folder: Path | None = None,
    *,
    stop_at: str | None = None,
) -> ContractResult:
    """Run a class of faults with settings drawn from the seed, or with these ``promises``.

    ``watch`` gets the simulation before it starts. With an empty ``history_folder``, the nodes keep their
    histories there, and these are checked too. The run ends early at a violation that matches the pattern
    ``stop_at``. Raises AmfastError for an unknown class.
    """
    if faults not in NAMES:
        raise AmfastError(f"unknown faults {faults!r}; there are: {', '.join(NAMES)}")
    random = stream(seed, f"contract {faults}")
    promises = promises or draw_promises(random, nodes)
    if faults == "fallbacks" and not promises.fallback_after_s:
        promises = replace(promises, fallback_after_s=random.choice((10.0, 60.0, 120.0)))
    if faults == BALANCER:
        promises = replace(promises, gc_s=GC_S)
    if faults == ON_CALL:
        promises = with_min_age(promises, random)
    with without_collector(), listening() as defects:
        world = ContractWorld(promises, seed)
        try:
            watch(world)
            defects.lines = world.failures
            return _Run(world, faults, seed, history_folder, stop_at).result()
        finally:
            world.close()


class _StoppedError(Exception):
    """The run has had the violation at which it is to stop."""


class _Run:
    """A simulation with all checkers."""

    def __init__(
        self, world: ContractWorld, faults: str, seed: int, history_folder: Path | None, stop_at: str | None
    ) -> None:
        self._stop_at = stop_at
        self._world = world
        self._faults = faults
        self._seed = seed
        self._violations = Violations()
        skew_s = 2 * world.promises.skew_s if faults in _SKEWED else 0.0
        self._copies = RepeatedNotifications(world, self._violations, skew_s)
        self._misses = MissedNotifications(world, self._violations)
        self._disks = DiskChecker(world, self._violations)
        self._agreement = AgreementChecker(world, self._violations)
        self._history: HistoryChecker | None = None
        if history_folder is not None:
            self._history = HistoryChecker(world, self._violations, history_folder)
        self._balancer: Balancer | None = None
        self._decisions: DecisionChecker | None = None
        if faults == ON_CALL:
            people = People(world, stream(seed, ON_CALL), FAULTS_S)
            self._decisions = DecisionChecker(world, self._violations, people)

    def result(self) -> ContractResult:
        """Run to the end."""
        with suppress(_StoppedError):
            self._simulate()
        return self._finish()

    def _simulate(self) -> None:
        world = self._world
        promises = self._world.promises
        faults_end_s = FAULTS_S
        calm_s = promises.quiet_s + promises.corrected_s
        random = stream(self._seed, f"world {self._faults}")
        for index in range(promises.nodes):
            world.at(random.random() * 5, world.start, index)
        add_senders(world, random, faults_end_s + calm_s)
        add_operators(world, random, faults_end_s + calm_s)
        if self._faults == BALANCER:
            self._balancer = Balancer(
                world, self._violations, stream(self._seed, BALANCER), faults_end_s + calm_s
            )
        plan(world, self._faults, faults_end_s, random)
        self._watch_until(faults_end_s / 2)
        if self._history is not None:
            self._history.sample()
        self._agreement.merge_all()
        self._watch_until(faults_end_s)
        self._agreement.merge_all()
        while world.troubles.calm_since_us() is None and world.now_s < faults_end_s + promises.ready_s:
            self._watch_until(world.now_s + 1)
        mended_s = world.now_s
        self._watch_until(mended_s + calm_s, mended_s)
        while self._agreement.equal_s is None and world.now_s < mended_s + promises.equal_s:
            self._watch_until(world.now_s + 1, mended_s)

    def _watch_until(self, end_s: float, mended_s: float | None = None) -> None:
        world = self._world
        while world.now_s < end_s:
            world.run_until(min(world.now_s + 1, end_s))
            if self._balancer is not None:
                self._balancer.poll()
            if self._decisions is not None:
                self._decisions.poll()
            self._copies.poll()
            self._misses.poll()
            self._disks.poll()
            if mended_s is not None:
                self._agreement.poll(mended_s)
            texts = *self._violations.texts, *world.failures
            if self._stop_at is not None and any(re.search(self._stop_at, text) for text in texts):
                raise _StoppedError

    def _finish(self) -> ContractResult:
        world = self._world
        violations = self._violations
        self._agreement.finish()
        if self._decisions is not None:
            self._decisions.finish()
        if self._history is not None:
            self._history.finish()
        if self._balancer is not None:
            self._balancer.close()
        if world.troubles.calm_since_us() is None:
            violations.add(world.now_us, "some nodes do not serve long after the last fault")
        for text in (*world.failures, *world.loop.failures()):
            violations.add(world.now_us, text)
        return ContractResult(
            faults=self._faults,
            seed=self._seed,
            nodes=world.promises.nodes,
            digest=world.digest.hex(),
            virtual_s=world.now_s,
            notified=len(world.notifications),
            reasons=self._copies.reasons,
            copies=self._copies.copies,
            worst=self._copies.worst,
            late_s=self._misses.longest_us / 1e6,
            late_s_promised=world.promises.notified_s,
            equal_s=self._agreement.equal_s,
            violations=violations.count,
            violation_texts=tuple(violations.texts),
            has_history=self._history is not None,
        )


@contextmanager
def without_collector() -> Iterator[None]:
    """Switch Python's garbage collector off. It would end forgotten tasks at times that do not depend on the seed."""
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        asyncio.set_event_loop(None)
        if was_enabled:
            gc.enable()

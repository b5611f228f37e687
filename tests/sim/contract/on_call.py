"""The class ``oncall``: its settings, its people and its checkers."""

from __future__ import annotations

from copy import replace
from random import Random

from tests.sim.checkers import Violations
from tests.sim.contract.decision_checker import DecisionChecker
from tests.sim.contract.escalation_checker import EscalationChecker, MissedEscalations
from tests.sim.contract.on_call_people import People
from tests.sim.contract.promises import Promises
from tests.sim.contract.world import ContractWorld


def with_min_age(promises: Promises, random: Random) -> Promises:
    """Draw a ``min_age``, unless the settings have one. It may be below or above the group interval."""
    return replace(promises, min_age_s=promises.min_age_s or random.choice((45.0, 100.0, 250.0)))


class OnCallRun:
    """Has people act until ``end_s``, and checks what comes of it."""

    def __init__(self, world: ContractWorld, violations: Violations, random: Random, end_s: float) -> None:
        self._decisions = DecisionChecker(world, violations, People(world, random, end_s))
        self._escalations = EscalationChecker(world, violations)
        self._misses = MissedEscalations(world, violations)

    def poll(self) -> None:
        """Call this once a second."""
        self._decisions.poll()
        self._escalations.poll()
        self._misses.poll()

    def finish(self) -> None:
        """Check what must be true once the faults are long over."""
        self._decisions.finish()

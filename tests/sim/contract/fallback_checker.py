"""Checks that the fallback is notified when the first receiver is down, and only then."""

from __future__ import annotations

from tests.sim.checkers import Violations
from tests.sim.clock import MILLION
from tests.sim.contract.config import FALLBACK
from tests.sim.contract.notification_checker import MissedNotifications
from tests.sim.contract.prometheus import Rule
from tests.sim.contract.receiver import ReceivedNotification
from tests.sim.contract.world import ContractWorld


class MissedFallbacks(MissedNotifications):
    """Checks that ``page`` or its fallback has a firing alert within ``Promises.fallback_s``.

    The fallback must also get the resolution of what it has got.
    """

    def __init__(self, world: ContractWorld, violations: Violations) -> None:
        super().__init__(world, violations)
        self._bound_us = round(world.promises.fallback_s * MILLION)

    def on_notification(self, notification: ReceivedNotification) -> None:
        """Also check that the fallback learns of a firing alert only while ``page`` is in trouble."""
        world = self._world
        promises = self._world.promises
        if notification.receiver == FALLBACK and any(
            (FALLBACK, fingerprint) not in self._last for fingerprint in notification.firing
        ):
            troubles = [("receiver", "page"), *(("out", node.index, "page") for node in world.nodes)]
            recent_us = world.now_us - (promises.flush_s + promises.answer_s) * MILLION
            well_us = [world.troubles.well_since_us(*trouble) for trouble in troubles]
            if all(since_us is not None and since_us < recent_us for since_us in well_us):
                self._violations.add(
                    world.now_us, f"node{notification.node} notifies the fallback needlessly"
                )
        super().on_notification(notification)

    def _receiver_of(self, rule: Rule) -> str:
        return FALLBACK if super()._receiver_of(rule) == "page" else "log"

    def _is_wrong(self, receiver: str, rule: Rule) -> bool:
        if receiver != FALLBACK or not super()._is_wrong(FALLBACK, rule):
            return False
        return not rule.fires or super()._is_wrong("page", rule)

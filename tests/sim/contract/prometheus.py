"""Simulated Prometheus servers. They evaluate rules and send alerts to every node."""

import json
from collections.abc import Callable
from dataclasses import dataclass, field
from math import floor

from amfast._ext.alerts.fingerprint import label_fingerprint
from amfast.model.episode import QUIET_S
from amfast.model.labels import make_labels
from amfast.model.timestamp import Time, format_nano
from amfast.programs.virtual.loop import START_NS
from tests.sim.clock import MILLION
from tests.sim.contract.promises import RESENT_WITHIN

RESOLVED_KEPT_S = 900.0
"""Prometheus resends a resolved alert for this many seconds."""


@dataclass(slots=True)
class Rule:
    """One alert, and when its expression is true. The other fields are what its Prometheus knows."""

    labels: dict[str, str]
    holds: Callable[[float], bool]
    """This says whether the alert fires at a time, in seconds since the start."""
    fingerprint: str = field(init=False)
    fires: bool = False
    changed_s: float = 0.0
    """Prometheus last saw the alert fire or resolve at this time."""
    has_fired: bool = False
    sent_s: float = -1e9
    fired_s: float = 0.0
    returned_s: float = 0.0
    """At this time the alert last fired again after so long a pause that a new episode began."""

    def __post_init__(self) -> None:
        self.fingerprint = f"{label_fingerprint(make_labels(self.labels)):016x}"


class Prometheus:
    """One server. Only its clock may be wrong."""

    def __init__(
        self,
        index: int,
        rules: tuple[Rule, ...],
        *,
        evaluation_s: float,
        resend_s: float,
        wrong_s: float,
        send: Callable[[int, bytes], None],
    ) -> None:
        self.index = index
        self.rules = rules
        self.evaluation_s = evaluation_s
        self._resend_s = resend_s
        self._wrong_s = wrong_s
        self._send = send

    def evaluate(self, now_s: float) -> None:
        """Evaluate all rules. Send the alerts that are new, or that were not sent for longer than the resend delay."""
        for rule in self.rules:
            holds = rule.holds(now_s)
            if holds != rule.fires:
                if holds and rule.has_fired and round(now_s - rule.changed_s) >= QUIET_S:
                    rule.returned_s = now_s
                rule.fires = holds
                rule.changed_s = now_s
                rule.has_fired = True
                rule.sent_s = -1e9
                if holds:
                    rule.fired_s = now_s
        due = [rule for rule in self.rules if self._is_due(rule, now_s)]
        if due:
            for rule in due:
                rule.sent_s = now_s
            self._send(self.index, json.dumps([self._alert(rule, now_s) for rule in due]).encode())

    def _is_due(self, rule: Rule, now_s: float) -> bool:
        if not rule.has_fired or (not rule.fires and now_s - rule.changed_s > RESOLVED_KEPT_S):
            return False
        return rule.sent_s + self._resend_s < now_s

    def _alert(self, rule: Rule, now_s: float) -> dict[str, object]:
        valid_s = RESENT_WITHIN * max(self.evaluation_s, self._resend_s)
        ends_s = now_s + valid_s if rule.fires else rule.changed_s
        return {
            "labels": rule.labels,
            "startsAt": self._text(rule.fired_s),
            "endsAt": self._text(ends_s),
            "generatorURL": f"http://prometheus{self.index}/graph",
        }

    def _text(self, world_s: float) -> str:
        return format_nano(Time(START_NS + floor((world_s + self._wrong_s) * MILLION) * 1000))

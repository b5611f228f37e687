"""The checkers of the class ``oncall`` notice when escalation, acknowledgements or series are broken on purpose."""

from __future__ import annotations

import re

import pytest

from amfast.dispatch.flush import Background
from amfast.dispatch.group import Group
from amfast.notify.decision import rules, terms
from amfast.notify.pipeline import Pipeline
from amfast.notify.view.ages import Reading
from amfast.oncall import incident_ends, series
from tests.sim.contract.promises import Promises
from tests.sim.contract.run import run

PROMISES = Promises(2, 5, 120, 3600, 3, 10, maintenance_s=300, answer_s=2, evaluation_s=15, min_age_s=100)


def _twice_the_age(self, now_ns, _downtimes):
    return 2 * (self.age_ns + now_ns - self.at_ns)


def _all_notified(_self, _flush, alerts):
    return Background(alerts, frozenset(alerts.hashes), frozenset(), 0, {})


BROKEN = {
    "escalates .* before": (1, Reading, "advanced", _twice_the_age),
    "has not escalated": (1, Group, "flush_by", lambda *_: None),
    "of which the lead was not notified": (4, Pipeline, "_background", _all_notified),
    "has not paged for": (11, terms, "reminders", lambda _flush, _notified_ns: frozenset()),
    "has not ended": (8, incident_ends, "LINGER_S", 3000),
    "was ended while": (1, incident_ends.IncidentEnds, "_is_quiet", lambda *_: True),
    "has not made the successor": (1, series.Series, "_continue", lambda *_: None),
    "has the windows": (1, series, "was_expired", lambda _silence: False),
}
"""By the violation that is expected: a seed, and what is replaced."""


@pytest.mark.parametrize("violation", BROKEN)
def test_a_broken_promise_is_noticed(violation, monkeypatch):
    seed, *patch = BROKEN[violation]
    monkeypatch.setattr(*patch)
    if _all_notified in patch:
        # The deliveries also hold back the resolution of an alert that was too young, as the stage does.
        others = [rule for rule in rules.CHOICE if rule is not rules._drop_unknown_to_lead]
        monkeypatch.setattr(rules, "CHOICE", others)
    assert re.search(violation, "\n".join(run("oncall", seed, promises=PROMISES).violation_texts))

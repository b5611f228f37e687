"""Has the rules run behind every decision of the short way, in all tests that run a node in their own process."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from amfast.notify.decision import plain, rules
from amfast.notify.decision.case import Case
from amfast.notify.sending import delivery


def _comparable(decision: rules.Decision) -> tuple[object, ...]:
    """Selections of alerts are compared by what they have."""
    why, case, due = decision
    case = case._replace(alerts=(case.alerts.firing, case.alerts.resolved))
    if due is None:
        return why, case
    return why, case, due._replace(case=None, sent_alerts=(due.sent_alerts.firing, due.sent_alerts.resolved))


class Predictions:
    """A node would only log an error that is raised in a flush, so disagreements are kept for the end of the test."""

    def __init__(self) -> None:
        self.disagreements: list[str] = []

    def predict(self, case: Case) -> rules.Decision | None:
        predicted = plain.predict(case)
        if predicted is not None:
            ours, theirs = _comparable(predicted), _comparable(rules.decide(case))
            if ours != theirs:
                self.disagreements.append(f"the short way says {ours}, and the rules say {theirs}")
        return predicted


@pytest.fixture(autouse=True, scope="session")
def predictions() -> Iterator[Predictions]:
    """It lasts for the session, because some nodes run in the fixtures of a whole module."""
    checked = Predictions()
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(delivery, "predict", checked.predict)
        yield checked


@pytest.fixture(autouse=True)
def the_rules_agree_with_the_short_way(predictions: Predictions) -> Iterator[None]:
    yield
    disagreements, predictions.disagreements = predictions.disagreements, []
    assert not disagreements, disagreements[0]

"""Has the rules run behind every decision of the fast path, in all tests that run a node in their own process.

Likewise a mute that a group has remembered is worked out anew.
"""

import inspect
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from copy import replace
from functools import wraps
from unittest.mock import patch

import pytest

from amfast.model.mutes_found import NO_MUTES, MutesFound
from amfast.mute.recorded import RecordingInhibitor, RecordingSilences
from amfast.mute.silences import Silences
from amfast.notify.decision import fast_path, rules
from amfast.notify.decision.case import Case
from amfast.notify.sending import delivery


def _comparable(decision: rules.Decision) -> tuple[object, ...]:
    """Selections of alerts are compared by what they have."""
    why, case, due = decision.why, decision.case, decision.due
    case = replace(case, alerts=(case.alerts.firing, case.alerts.resolved))
    if due is None:
        return why, case
    return why, case, replace(due, case=None, sent_alerts=(due.sent_alerts.firing, due.sent_alerts.resolved))


class Predictions:
    """A node would only log an error that is raised in a flush, so disagreements are kept for the end of the test."""

    def __init__(self) -> None:
        self.disagreements: list[str] = []

    def predict(self, case: Case) -> rules.Decision | None:
        predicted = fast_path.predict(case)
        if predicted is not None:
            ours, theirs = _comparable(predicted), _comparable(rules.decide(case))
            if ours != theirs:
                self.disagreements.append(f"the fast path says {ours}, and the rules say {theirs}")
        return predicted

    def checked(self, muted: Callable[..., Awaitable[MutesFound]]) -> Callable[..., Awaitable[MutesFound]]:
        @wraps(muted)
        async def check(muter, alerts, now_ns, before, *, is_recorded):
            found = await muted(muter, alerts, now_ns, before, is_recorded=is_recorded)
            if found is before and before is not NO_MUTES:
                # The second question must not show in the metrics.
                with patch.object(Silences, "count_known"):
                    anew = await muted(muter, alerts, now_ns, NO_MUTES, is_recorded=False)
                if anew.positions != found.positions:
                    self.disagreements.append(f"a group remembers {found}, and the truth is {anew}")
            return found

        return check


_MUTERS = RecordingInhibitor, RecordingSilences


@contextmanager
def unchecked() -> Iterator[None]:
    """Have the fast path work as in a real node."""
    with pytest.MonkeyPatch.context() as patches:
        patches.setattr(delivery, "predict", fast_path.predict)
        for muter in _MUTERS:
            patches.setattr(muter, "muted", inspect.unwrap(muter.muted))
        yield


@pytest.fixture(autouse=True, scope="session")
def predictions() -> Iterator[Predictions]:
    """It lasts for the session, because some nodes run in the fixtures of a whole module."""
    checked = Predictions()
    with pytest.MonkeyPatch.context() as patches:
        patches.setattr(delivery, "predict", checked.predict)
        for muter in _MUTERS:
            patches.setattr(muter, "muted", checked.checked(muter.muted))
        yield checked


@pytest.fixture(autouse=True)
def the_rules_agree_with_the_fast_path(predictions: Predictions) -> Iterator[None]:
    yield
    disagreements, predictions.disagreements = predictions.disagreements, []
    assert not disagreements, disagreements[0]


def leave_all_to_the_rules(monkeypatch: pytest.MonkeyPatch) -> None:
    """Switch the fast path off, so that a fault which a test plants in a rule takes effect."""
    monkeypatch.setattr(delivery, "predict", lambda _case: None)

"""The forecasts of ``explain`` come true, also while there are faults.

``tests.support.explain_forecasts`` checks more.
"""

import pytest

from tests.support.explain_forecasts import watched


@pytest.mark.parametrize(("faults", "seed"), [("receivers", 3), ("chaos", 1), ("reloads", 1)])
def test_the_forecast_of_the_next_flush_comes_true(faults: str, seed: int) -> None:
    found = watched(faults, seed, nodes=2)
    assert found.wrong == []
    assert found.compared["firing came true"] > 0


def test_forecasts_come_true_with_escalation_acknowledgements_and_windows() -> None:
    found = watched("oncall", 2, nodes=2)
    assert found.wrong == []
    assert found.compared["escalations"] > 0

"""What explain and the history assert is what the services got, and both mostly know."""

from pathlib import Path

import pytest

from tests.blackbox.explain_truth import judged


@pytest.mark.parametrize(("scenario", "seed"), [("restarts", 1), ("oncall", 2)])
def test_nothing_false_is_said_after_stops_kills_and_replaced_nodes(
    scenario: str, seed: int, tmp_path: Path
) -> None:
    verdict = judged(scenario, seed, tmp_path)
    assert verdict.falsehoods == []
    assert verdict.counts["was notified"] > 0
    assert verdict.counts["alerts of which something is not known"] < verdict.counts["alerts"] / 2


@pytest.mark.parametrize(("scenario", "seed"), [("outages", 2), ("oncall", 1)])
def test_all_is_known_if_no_node_has_failed(scenario: str, seed: int, tmp_path: Path) -> None:
    verdict = judged(scenario, seed, tmp_path, has_faults=False)
    assert verdict.falsehoods == []
    assert verdict.counts["was not notified"] > 0
    assert verdict.counts["alerts of which something is not known"] == 0

"""The recipes of docs/development/delivery.md work as they are printed."""

import re
from pathlib import Path

import pytest

from amfast.notify import pipeline
from tests.support.cases import new_log
from tests.support.nodes import Nodes

PAGE = Path(__file__).parents[3] / "docs/development/delivery.md"
CONFIG = "route: {receiver: page}\nreceivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}]"


@pytest.fixture
def recipes(monkeypatch) -> dict:
    names = {}
    exec("\n".join(re.findall(r"(?s)```python\n(.*?)```", PAGE.read_text())), names)
    monkeypatch.setattr(pipeline, "STAGES", [*pipeline.STAGES, names["LabStage"], names["StayOpenStage"]])
    return names


@pytest.mark.usefixtures("recipes")
def test_the_stage_drops_and_counts_the_alerts_of_a_lab():
    with Nodes(CONFIG) as nodes:
        nodes.post({"alertname": "Down", "env": "lab"}, {"alertname": "Down", "env": "prod"})
        nodes.pass_s(60)
        assert [len(each.firing) for each in nodes.notified] == [1]
        assert nodes.metric("alertmanager_notifications_suppressed_total", reason="lab") == 1


def test_the_rule_passes_the_test_on_the_page_and_is_needed_for_it(recipes):
    test = recipes["test_a_resolution_waits_until_the_page_is_eight_minutes_old"]
    test()
    pipeline.STAGES.remove(recipes["StayOpenStage"])
    with pytest.raises(AssertionError):
        test()


def test_the_fact_is_read_as_it_was_written(recipes):
    nflog, drills, key, drill = new_log("a"), recipes["DRILLS"], recipes["KEY"], recipes["Drill"]("ann")
    drills.put(nflog, key, drill, 3600 * 10**9)
    assert drills.get(nflog, key).value == drill

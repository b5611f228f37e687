"""What the health check says of integrations agrees with what the services got."""

import pytest

from amfast.notify.health import health
from tests.blackbox.health_check_truth import check


@pytest.mark.parametrize(("scenario", "seed"), [("outages", 16), ("oncall", 2)])
def test_the_health_check_names_the_integrations_that_fail_and_no_others(scenario, seed):
    untruths, verdicts = check(scenario, seed)
    assert untruths == []
    assert verdicts["unknown"] < verdicts.total() / 10


def test_the_check_notices_a_node_that_forgets_outages(monkeypatch):
    monkeypatch.setattr(health, "logged_outage", lambda *_: None)
    assert any("does not say so" in untruth for untruth in check("oncall", 2)[0])

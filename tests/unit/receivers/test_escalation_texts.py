"""The default texts of every kind say that a message is an escalation."""

import pytest

from amfast.config.receivers import BUILT
from amfast.config.receivers.robots import ROBOTS
from amfast.model.notification import ESCALATION_LABEL
from tests.support.fallbacks import CONFIG, A, of_kind

ESCALATING = CONFIG.replace("route: {", f"route: {{labels: {{{ESCALATION_LABEL}: 15m}}, ")
WITH_ROUTE_LABELS = ("webhook", "incidentio")
WITHOUT_TITLE = ("telegram", "webex")


@pytest.mark.parametrize("kind", dict.fromkeys((*BUILT, *ROBOTS)))
def test_every_kind_says_that_it_escalates_but_not_in_the_resolution(kind: str) -> None:
    with of_kind(kind, "pager", "send_resolved: true", config=ESCALATING) as (nodes, everything):
        nodes.post(A)
        nodes.pass_s(1)
        firing, everything.text = everything.text, ""
        nodes.post(A, ends_in_s=0)
        nodes.pass_s(5)
    if kind in WITH_ROUTE_LABELS:
        assert f'"routeLabels":{{"{ESCALATION_LABEL}":"15m"}}' in firing
        return
    assert "Escalated after 15m" in firing
    assert "[ESCALATED]" in firing or kind in WITHOUT_TITLE
    assert everything.text
    assert "escalated" not in everything.text.lower()


def test_the_fallback_of_an_escalation_is_told_of_both() -> None:
    with of_kind("slack", "sms", config=ESCALATING) as (nodes, everything):
        nodes.post(A)
        nodes.pass_s(1)
    assert "[FIRING:1] [ESCALATED] [FALLBACK]" in everything.text
    assert r"Escalated after 15m.\nNotifying pager/webhook[0] was refused" in everything.text

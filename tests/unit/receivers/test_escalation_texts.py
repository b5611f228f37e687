"""The default texts of every kind say that a message is an escalation."""

import pytest

from amfast.config.receivers import BUILT
from amfast.model.notification import ESCALATION_LABEL
from tests.support.every_kind import entry
from tests.support.fallbacks import CONFIG, REFUSED, ROBOTS, A, Everything, Site
from tests.support.virtual import VirtualClock, run_virtual

ESCALATING = CONFIG.replace("route: {", f"route: {{labels: {{{ESCALATION_LABEL}: 15m}}, ")
WITH_ROUTE_LABELS = ("webhook", "incidentio")
WITHOUT_TITLE = ("telegram", "webex")


@pytest.mark.parametrize("kind", dict.fromkeys((*BUILT, *ROBOTS)))
def test_every_kind_says_that_it_escalates_but_not_in_the_resolution(kind: str) -> None:
    async def main(clock: VirtualClock) -> None:
        everything, own, extra = Everything(), "", f"{kind}_configs: [{{url: 'http://robot/'}}]"
        if kind not in ROBOTS:
            keys = "token: t0k3n, user_key: us3r" if kind == "pushover" else entry(kind, 1, "")
            own, extra = f"{kind}_configs: [{{{keys}, send_resolved: true}}]", ""
        site = Site(clock, config=ESCALATING.replace("webhook_configs: [{url: 'http://pager/'}]", own))
        site.mail, site.extra = everything, f"receivers: {{pager: {{{extra}}}}}"
        async with site:
            site.nodes[0].request = everything.request
            site.post(A)
            await clock.sleep(1)
            firing, everything.text = everything.text, ""
            site.post(A, is_resolved=True)
            await clock.sleep(300)
        if kind in WITH_ROUTE_LABELS:
            assert f'"routeLabels":{{"{ESCALATION_LABEL}":"15m"}}' in firing
            return
        assert "Escalated after 15m" in firing
        assert "[ESCALATED]" in firing or kind in WITHOUT_TITLE
        assert everything.text
        assert "escalated" not in everything.text.lower()

    run_virtual(main)


def test_the_fallback_of_an_escalation_is_told_of_both() -> None:
    async def main(clock: VirtualClock) -> None:
        everything, slack = Everything(), "slack_configs: [{api_url: 'http://sms/'}]"
        async with Site(
            clock, config=ESCALATING.replace("webhook_configs: [{url: 'http://sms/'}]", slack)
        ) as site:
            site.pager.outage, site.nodes[0].request = REFUSED, everything.request
            site.post(A)
            await clock.sleep(1)
        assert "[FIRING:1] [ESCALATED] [FALLBACK]" in everything.text
        assert r"Escalated after 15m.\nNotifying pager/webhook[0] was refused" in everything.text

    run_virtual(main)

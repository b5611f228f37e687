"""A receiver counts as rerouted when another route or an inhibition rule may take its alerts."""

import pytest

from amfast.config.load import loads
from amfast.replay.routing import rerouted

DB = "{matchers: [team=db], receiver: chat, continue: true}"
PAGER = "{matchers: [severity=page], receiver: pager}"


def config(*routes, more=""):
    text = f"""
route: {{receiver: chat, routes: [{", ".join(routes)}]}}
receivers: [{{name: chat}}, {{name: pager}}]
{more}"""
    return loads(text, "alertmanager.yml")


@pytest.mark.parametrize(
    ("routes", "more", "is_rerouted"),
    [
        ((DB.replace("true", "false"), PAGER), "", True),
        ((DB, "{matchers: ['severity=~page|info']}", PAGER), "", True),
        ((DB, PAGER), "inhibit_rules: [{target_matchers: [severity=page]}]", True),
        ((DB, "{matchers: [severity=info]}", PAGER), "", False),
        ((DB, PAGER, "{matchers: [team=web]}"), "", False),
        ((DB, PAGER), "inhibit_rules: [{target_matchers: [severity=info]}]", False),
    ],
)
def test_the_pager_is_rerouted_only_by_what_can_take_its_alerts(routes, more, is_rerouted):
    assert ("pager" in rerouted(config(DB, PAGER), config(*routes, more=more))) == is_rerouted

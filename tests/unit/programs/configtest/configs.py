"""Configurations for ``amfast-tool test``, and what it prints when they pass."""

from collections.abc import Callable

from tests.support.manual import ROOT

EXAMPLES = ROOT / "examples" / "tests"
CONFIG = (EXAMPLES / "alertmanager.yml").read_text()
Run = Callable[..., tuple[int, str]]


def receiver_with(keys: str, route: str = "group_by: [alertname], group_wait: 1s") -> str:
    return f"route: {{receiver: team, {route}}}\nreceivers: [{{name: team, {keys}}}]"


SLACK = "slack_configs: [{api_url: 'http://slack.invalid/'}]"
TEAMS = "msteamsv2_configs: [{webhook_url_file: gone}]"
PASSED = 0, "t.yml: 1 passed, 0 failed\n"

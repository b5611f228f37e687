"""The files of docs/pagerduty-and-slack.md do what that page says."""

from amfast.programs.tool.__main__ import main as tool
from tests.support.manual import ROOT, blocks

TESTS = """
config: alertmanager.yml
extra: amfast.yml
tests:
- name: critical alerts go to both, and others only to Slack
  duration: 4m
  alerts:
  - {labels: {alertname: Down, severity: critical, instance: db1}, annotations: {summary: It is down}}
  - {labels: {alertname: Slow, severity: warning}}
  notified:
  - {receiver: pagerduty, count: 1, matchers: [alertname=Down]}
  - {receiver: pagerduty, count: 0, matchers: [alertname=Slow]}
  - {receiver: slack, contains: 'firing: It is down (db1)'}
  - {receiver: slack, matchers: [alertname=Slow]}
- name: Slack says that PagerDuty is down
  duration: 4m
  alerts: [{labels: {alertname: Down, severity: critical}}]
  failing: [{receiver: pagerduty}]
  notified: [{receiver: slack, after: 2m, by: 3m, contains: [':rotating_light:', pagerduty]}]
- name: a dead Prometheus pages
  duration: 20m
  alerts: [{labels: {alertname: Watchdog}, to: 5m}]
  notified:
  - {receiver: dead-mans-switch}
  - {receiver: pagerduty, after: 5m, contains: HeartbeatMissing}
  - {receiver: slack, after: 5m}
"""


def test_pagerduty_pages_and_slack_shows_all_alerts_and_the_fallback(tmp_path, capsys) -> None:
    for block in blocks(ROOT / "docs" / "pagerduty-and-slack.md"):
        if block.file_name:
            (tmp_path / block.file_name).write_text(block.text)
    (tmp_path / "page.test.yml").write_text(TESTS)
    assert tool(["test", str(tmp_path / "page.test.yml")]) == 0, capsys.readouterr()

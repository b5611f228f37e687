"""The configuration that ``--config.example`` prints."""

from typing import Final

EXAMPLE: Final = """\
# Who is notified of which alerts. `amfast --config.schema` has all keys, for editors.
route:
  receiver: team  # gets everything that no route below sends elsewhere
  group_by: [alertname]  # alerts that agree in these labels come in one message
  group_wait: 30s  # for others of the same group
  group_interval: 5m  # before changes of a group are notified
  repeat_interval: 4h  # before what still fires is notified again
  # routes:
  # - matchers: ['severity="critical"']
  #   receiver: on-call

receivers:
# `amfast-tool receivers test --config.file=alertmanager.yml team` sends an alert that is made up.
- name: team
  webhook_configs:
  - url: http://127.0.0.1:5001/
  # slack_configs:
  # - api_url: https://hooks.slack.com/services/...
  #   channel: '#alerts'
# - name: on-call
#   pagerduty_configs:
#   - routing_key: ...
"""

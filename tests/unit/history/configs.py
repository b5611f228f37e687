"""The configuration and the alert with which tests fill the history of a cluster."""

CONFIG = """
route: {receiver: page, group_by: [alertname], group_wait: 10s, group_interval: 1m, repeat_interval: 4h}
receivers:
- {name: page, webhook_configs: [{url: 'http://page/'}]}
inhibit_rules:
- {source_matchers: [severity="critical"], target_matchers: [severity="warning"], equal: [alertname]}
"""
DOWN = {"alertname": "Down", "instance": "a"}

"""A configuration with a single webhook, whose notifications are easy to count."""

CONFIG = """
route: {receiver: page, group_by: [alertname], group_wait: 10s, group_interval: 1m, repeat_interval: 4h}
receivers: [{name: page, webhook_configs: [{url: 'http://page/', send_resolved: false}]}]
"""

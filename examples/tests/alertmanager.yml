# This file is valid for Alertmanager too. The tests need none of the files with secrets.
route:
  receiver: chat
  group_by: [alertname]
  group_wait: 30s
  group_interval: 5m
  repeat_interval: 4h
  routes:
  - matchers: ['alertname=~"Watchdog|BackupDone"']
    receiver: nobody
  - matchers: [severity=page]
    receiver: pager
    continue: true
  - matchers: [severity=page]
    receiver: lead
    group_wait: 15m
  - matchers: [severity=info]
    receiver: chat
    mute_time_intervals: [weekend]

receivers:
- name: chat
  slack_configs:
  - api_url_file: /run/secrets/slack
    send_resolved: true
    title: '{{ .CommonLabels.alertname }} is {{ .Status }}'
    text: '{{ range .Alerts }}{{ .Labels.instance }}: {{ .Annotations.summary }} {{ end }}'
- name: pager
  webhook_configs: [{url_file: /run/secrets/pager}]
- name: lead
  webhook_configs: [{url_file: /run/secrets/lead}]
- name: nobody
- name: sms
  webhook_configs: [{url_file: /run/secrets/sms}]

inhibit_rules:
- source_matchers: [alertname=HostDown]
  target_matchers: [severity=warning]
  equal: [instance]

time_intervals:
- name: weekend
  time_intervals: [{weekdays: [saturday, sunday]}]

receivers:
  pager: {fallback: sms, fallback_after: 2m}
  lead: {min_age: 15m}
expect:
- {name: prod, matchers: [alertname=Watchdog], within: 5m, labels: {severity: page}}
- {name: backup, matchers: [alertname=BackupDone], within: 26h}
silences: {remind_before: 1h}

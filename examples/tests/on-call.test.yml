# amfast-tool test on-call.test.yml
# These tests need amfast: they have amfast.yml, acknowledgements and maintenance windows.
config: alertmanager.yml
extra: amfast.yml
tests:
- name: an acknowledgement keeps the lead asleep, and the pager gets the resolution
  alerts: [{labels: {alertname: HostDown, severity: page, instance: db1}, to: 20m}]
  acknowledgements: [{at: 5m, matchers: [alertname=HostDown]}]
  notified:
  - {receiver: pager, count: 1}
  - {receiver: pager, status: resolved, after: 20m, by: 25m}

- name: another host pages in spite of an acknowledgement
  alerts:
  - {labels: {alertname: HostDown, severity: page, instance: db1}}
  - {labels: {alertname: HostDown, severity: page, instance: db2}, from: 7m}
  acknowledgements: [{at: 3m}]
  notified:
  - {receiver: pager, matchers: [instance=db1], by: 1m}
  - {receiver: pager, matchers: [instance=db2], after: 7m, by: 12m}
  - {receiver: lead, matchers: [instance=db2], after: 22m, by: 23m}

- name: a text message goes out when the pager is down
  alerts: [{labels: {alertname: HostDown, severity: page}}]
  failing: [{receiver: pager}]
  notified: [{receiver: sms, after: 2m, by: 4m, contains: Notifying pager/webhook}, {receiver: lead}]

- name: backups may be late in the window of each Tuesday
  start: 2027-01-05T00:00:00+01:00
  silences: [{matchers: [job=backup], repeat: tue 02:00-04:00 Europe/Berlin}]
  alerts:
  - {labels: {alertname: BackupLate, job: backup}, from: 2h10m, to: 3h}
  - {labels: {alertname: BackupLate, job: backup}, from: 7d2h10m, to: 7d3h}
  notified: []

- name: an alert that joins a group has its own 15 minutes before the lead is notified
  alerts:
  - {labels: {alertname: HostDown, severity: page, instance: db1}}
  - {labels: {alertname: HostDown, severity: page, instance: db2}, from: 17m}
  notified:
  - {receiver: pager}
  - {receiver: lead, matchers: [instance=db1], after: 15m, by: 16m}
  - {receiver: lead, matchers: [instance=db2], after: 32m, by: 33m}

- name: a Prometheus that falls silent pages
  alerts: [{labels: {alertname: Watchdog}, to: 10m}]
  notified:
  - {receiver: pager, matchers: [alertname=HeartbeatMissing], after: 15m, by: 16m}
  - {receiver: lead, after: 30m, by: 31m}

- name: the chat is reminded of a silence that still hides something
  alerts: [{labels: {alertname: DiskFull, severity: warning}}]
  silences: [{matchers: [alertname=DiskFull], to: 70m}]
  notified:
  - {receiver: chat, matchers: [alertname=SilenceEndsSoon], after: 10m, by: 11m}
  - {receiver: chat, matchers: [alertname=DiskFull], after: 70m, by: 75m}

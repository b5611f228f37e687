# amfast-tool test routing.test.yml
# These tests hold for Alertmanager as well.
config: alertmanager.yml
tests:
- name: the lead is notified of what nobody acknowledges
  start: 2027-01-09T03:00:00Z
  alerts: [{labels: {alertname: HostDown, severity: page}, from: 0m, to: 1h}]
  notified: [{receiver: pager, by: 1m}, {receiver: lead, after: 14m, by: 17m}]

- name: a silence keeps the lead asleep until it ends
  alerts: [{labels: {alertname: HostDown, severity: page}}]
  silences: [{matchers: [alertname=HostDown], from: 5m, to: 1h}]
  notified:
  - {receiver: pager, by: 1m, count: 1}
  - {receiver: lead, after: 1h, by: 1h7m}

- name: a warning goes to the chat, with its summary and its resolution
  alerts:
  - labels: {alertname: DiskFull, severity: warning, instance: db1}
    annotations: {summary: 3% are left}
    to: 8m
  notified:
  - {receiver: chat, by: 1m, contains: [DiskFull is firing, 'db1: 3% are left']}
  - {receiver: chat, status: resolved, after: 8m, by: 13m, contains: DiskFull is resolved}

- name: a host that is down hides its own warnings, and no others
  alerts:
  - {labels: {alertname: HostDown, severity: page, instance: db1}}
  - {labels: {alertname: DiskFull, severity: warning, instance: db1}}
  - {labels: {alertname: DiskFull, severity: warning, instance: db2}}
  notified:
  - {receiver: pager}
  - {receiver: lead}
  - {receiver: chat, matchers: [instance=db2]}
  - {receiver: chat, matchers: [instance=db1], count: 0}

- name: nobody is bothered with an info on a Saturday
  start: 2027-01-09T10:00:00Z
  alerts: [{labels: {alertname: CertificateEndsSoon, severity: info}}]
  notified: []

- name: a pager that is down gets the page when it is back
  alerts: [{labels: {alertname: HostDown, severity: page}}]
  failing: [{receiver: pager, to: 3m}]
  notified: [{receiver: pager, after: 3m, by: 11m}, {receiver: lead}]

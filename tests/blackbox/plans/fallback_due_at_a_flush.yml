# A fallback that was due just at a flush waited for the grace of the pager's next attempt.
---
seed: 26
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback: !Receiver {name: spare, team: '', outlets: [!Outlet {
            server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 240}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: deputy, kind: webhook}}, !Outlet {server: !Server {host: lead, kind: webhook}}],
      min_age_s: 120}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 30
    group_interval_s: 120
    probe_interval_s: 10
  end_s: 900
  sources:
  - !Source {alert: !Alert {name: g0n0, group: g0, severity: critical}, fires: [!Span [70.0, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n1, group: g0, severity: critical}, fires: [!Span [88.427, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n2, group: g0, severity: critical}, fires: [!Span [106.854, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n3, group: g0, severity: critical}, fires: [!Span [125.281, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n4, group: g0, severity: critical}, fires: [!Span [143.708, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n5, group: g0, severity: critical}, fires: [!Span [162.135, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n6, group: g0, severity: critical}, fires: [!Span [180.562, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n7, group: g0, severity: critical}, fires: [!Span [198.989, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n8, group: g0, severity: critical}, fires: [!Span [217.416, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n9, group: g0, severity: critical}, fires: [!Span [235.843, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n10, group: g0, severity: critical}, fires: [!Span [254.27, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical}, fires: [!Span [272.697, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical}, fires: [!Span [291.124, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n13, group: g0, severity: critical}, fires: [!Span [309.551, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n14, group: g0, severity: critical}, fires: [!Span [327.978, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n15, group: g0, severity: critical}, fires: [!Span [346.405, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n16, group: g0, severity: critical}, fires: [!Span [364.833, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n17, group: g0, severity: critical}, fires: [!Span [383.26, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n18, group: g0, severity: critical}, fires: [!Span [401.687, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n19, group: g0, severity: critical}, fires: [!Span [420.114, .inf]], sender: script}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [0, 900], trouble: hangs}
  - !Outage {server: !Server {host: deputy, kind: webhook}, span: !Span [0, 900], trouble: hangs}

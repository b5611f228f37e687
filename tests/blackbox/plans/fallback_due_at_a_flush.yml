# A fallback that was due just at a flush waited for the grace of the pager's next attempt.
---
seed: 25
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback: !Receiver {name: spare, team: '', outlets: [!Outlet {
            server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 120}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: lead, kind: webhook}}], min_age_s: 600}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_interval_s: 120
    probe_interval_s: 10
  end_s: 900
  sources:
  - !Source {alert: !Alert {name: g0n0, group: g0, severity: critical}, fires: [!Span [70.0, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n1, group: g0, severity: critical}, fires: [!Span [86.656, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n2, group: g0, severity: critical}, fires: [!Span [103.313, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n3, group: g0, severity: critical}, fires: [!Span [119.969, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n4, group: g0, severity: critical}, fires: [!Span [136.625, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n5, group: g0, severity: critical}, fires: [!Span [153.281, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n6, group: g0, severity: critical}, fires: [!Span [169.938, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n7, group: g0, severity: critical}, fires: [!Span [186.594, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n8, group: g0, severity: critical}, fires: [!Span [203.25, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n9, group: g0, severity: critical}, fires: [!Span [219.906, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n10, group: g0, severity: critical}, fires: [!Span [236.563, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical}, fires: [!Span [253.219, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical}, fires: [!Span [269.875, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n13, group: g0, severity: critical}, fires: [!Span [286.532, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n14, group: g0, severity: critical}, fires: [!Span [303.188, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n15, group: g0, severity: critical}, fires: [!Span [319.844, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n16, group: g0, severity: critical}, fires: [!Span [336.5, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n17, group: g0, severity: critical}, fires: [!Span [353.157, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n18, group: g0, severity: critical}, fires: [!Span [369.813, .inf]], sender: script}
  - !Source {alert: !Alert {name: g0n19, group: g0, severity: critical}, fires: [!Span [386.469, .inf]], sender: script}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [234.91902128522173, 834.9190212852218], trouble: hangs}

# The checker demanded a message of an alert that had expired, or that no flush had seen before a quiet time.
---
seed: 362
plan: !Plan
  setup: !Setup
    nodes: 2
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback: !Receiver {name: spare, team: '', outlets: [!Outlet {
            server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 120}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: lead, kind: webhook}}], min_age_s: 200}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_interval_s: 120
    probe_interval_s: 10
    day: !Span [480, 1140]
  end_s: 1000
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [115.055, .inf]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [109.956, 207.776], !Span [298.546, 403.003], !Span [501.954, 605.655],
      !Span [707.782, 814.25], !Span [920.986, 1012.875]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, team: db, disk: '1'}, fires: [!Span [88.671, 192.665], !Span [289.577, 393.536], !Span [487.317,
        596.49], !Span [704.275, 797.165], !Span [901.944, 992.008]], backdated_s: 3600}
  downtimes:
  - !Downtime {node: 1, span: !Span [161.89754583414754, 191.89754583414754]}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [0, 300], trouble: refuses}
  answers:
  - !Acknowledgement {attribute: severity, value: critical, at_s: 265.65989847793657, at_most_s: 500, node: 1}

# A flush for other integrations made the group forget the resolution of an acknowledged alert.
---
seed: 737
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback: !Receiver {name: spare, team: '', outlets: [!Outlet {
            server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 240}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: deputy, kind: webhook}}, !Outlet {server: !Server {host: lead, kind: webhook}}],
      min_age_s: 300}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 1
    group_interval_s: 120
    probe_interval_s: 10
    day: !Span [540, 1080]
    quiet_time: !Span [60, 480]
  end_s: 1800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [92.539, 280.996], !Span [480.253, 671.509], !Span [863.191, 1081.285],
      !Span [1279.964, 1496.954], !Span [1703.217, 1902.56]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [88.827, .inf]]}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [458.169, 605.133], !Span [904.366, 1041.654], !Span [1391.152,
        1542.813]]}
  - !Source {alert: !Alert {name: g0n1, group: g0, severity: critical}, fires: [!Span [703.073, 802.305], !Span [905.783, 1000.402], !Span [1100.215, 1204.671], !Span [
        1311.065, 1414.616], !Span [1511.862, 1604.715], !Span [1701.859, 1804.976]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n21, group: g0, severity: critical, disk: '1'}, fires: [!Span [772.507, .inf]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, disk: '1'}, fires: [!Span [108.677, 357.557], !Span [807.954, 1050.528], !Span [1457.609,
        1691.866]], backdated_s: 3600}
  downtimes:
  - !Downtime {node: 0, span: !Span [273.01125646119857, 303.01125646119857]}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [823.3694537339896, 1423.3694537339898], trouble: hangs}
  - !Outage {server: !Server {host: deputy, kind: webhook}, span: !Span [0, 1800], trouble: hangs}
  answers:
  - !Acknowledgement {attribute: group, value: g0, at_s: 185.92216021402604, at_most_s: 500}
  - !Acknowledgement {attribute: group, value: g0, at_s: 188.92862378586682}
  - !Undo {attribute: group, value: g0, at_s: 556.9488266956812}
  - !Acknowledgement {attribute: group, value: g1, at_s: 1502.7370206352266, at_most_s: 150}
  - !Acknowledgement {attribute: severity, value: critical, at_s: 1511.5931064283627, at_most_s: 500}
  - !Acknowledgement {attribute: disk, value: '2', at_s: 281.8205960265009, at_most_s: 150, team: ops}
  - !Undo {attribute: disk, value: '2', at_s: 292.1151149112127}
  maintenances:
  - !Maintenance {attribute: instance, value: g0n1, span: !Span [240, 360], node: 0, planned_s: 71.15817266977773}

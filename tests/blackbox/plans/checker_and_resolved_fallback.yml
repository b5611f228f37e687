# The checker took the relapse that a pager gets after its fallback's resolution for a repeat.
---
seed: 480
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}, send_resolved: false}], fallback: !Receiver {name: spare,
        team: '', outlets: [!Outlet {server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 120}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: lead, kind: webhook}}], min_age_s: 120}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    probe_interval_s: 10
  end_s: 1800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [120.361, 266.161], !Span [593.102, 734.903], !Span [1053.667, 1205.805],
      !Span [1548.661, 1685.243]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [88.613, 184.116], !Span [276.537, 386.426], !Span [495.067, 586.294],
      !Span [678.968, 774.392], !Span [880.382, 982.621], !Span [1088.898, 1198.622], !Span [1300.115, 1405.175], !Span [1511.856, 1613.991], !Span [1708.989, 1800.342]]}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [272.152, 806.705], !Span [865.352, 1436.744], !Span [1493.398,
        1980.166]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n1, group: g0, severity: critical}, fires: [!Span [376.871, .inf]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n21, group: g0, severity: critical, disk: '1'}, fires: [!Span [584.733, 744.87], !Span [1093.648, 1250.457], !Span [1562.05, 1702.849]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, disk: '1'}, fires: [!Span [104.373, .inf]]}
  downtimes:
  - !Downtime {node: 0, span: !Span [114.01807505344476, 144.01807505344476], is_killed: true}
  - !Downtime {node: 0, span: !Span [362.8278920691299, 363.8278920691299], is_killed: true}
  - !Downtime {node: 0, span: !Span [615.7730670158692, 645.7730670158692], is_killed: true}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [0, 600], trouble: fails}
  answers:
  - !Acknowledgement {attribute: disk, value: '2', at_s: 416.6294820959794, team: ops}
  - !Acknowledgement {attribute: group, value: g0, at_s: 748.2922392564681, at_most_s: 150, team: ops}
  maintenances:
  - !Maintenance {attribute: severity, value: critical, span: !Span [600, 900], node: 0, planned_s: 140.1581642321163, called_off_s: 337.2632263174241}
---
seed: 552
plan: !Plan
  setup: !Setup
    nodes: 3
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}, send_resolved: false}], fallback: !Receiver {name: spare,
        team: '', outlets: [!Outlet {server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 30}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: lead, kind: webhook}}], min_age_s: 300}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    probe_interval_s: 10
  end_s: 800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [93.455, 678.995], !Span [737.6, 1311.855]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [116.013, 134.475], !Span [158.123, 178.838], !Span [201.726, 220.536],
      !Span [247.446, 267.351], !Span [293.499, 314.042], !Span [340.997, 361.696], !Span [388.826, 410.571], !Span [436.529, 457.358], !Span [482.405, 500.601],
      !Span [527.916, 546.138], !Span [573.365, 593.753], !Span [617.684, 637.51], !Span [661.56, 682.958], !Span [707.386, 726.129], !Span [752.088, 773.838]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [139.095, 643.364], !Span [705.594, 1196.752]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, team: db, disk: '1'}, fires: [!Span [70.063, 281.903], !Span [483.22, 676.287]]}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [0, 300], trouble: hangs}
  answers:
  - !Acknowledgement {attribute: group, value: g1, at_s: 554.6052533652191, at_most_s: 500}
  - !Acknowledgement {attribute: group, value: g1, at_s: 562.7520377999314, at_most_s: 500, node: 2, team: db}
  - !Acknowledgement {attribute: disk, value: '1', at_s: 272.70051540994507, node: 2}
  - !Undo {attribute: group, value: g1, at_s: 290.51431957035277}
  - !Acknowledgement {attribute: severity, value: critical, at_s: 305.40340195626914, at_most_s: 500}
  - !Acknowledgement {attribute: group, value: g1, at_s: 568.2323984875437, node: 1}
  maintenances:
  - !Maintenance {attribute: severity, value: critical, span: !Span [180, 240], node: 1, planned_s: 73.23220736205678, called_off_s: 133.6449202652942}

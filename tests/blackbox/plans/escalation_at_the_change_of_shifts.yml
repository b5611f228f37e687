# After an escalation and a change of shifts, its receiver's next news waited for two intervals.
---
seed: 203
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback: !Receiver {name: spare, team: '', outlets: [!Outlet {
            server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 30}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: lead, kind: webhook}}], min_age_s: 300}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 1
    group_interval_s: 40
    probe_interval_s: 10
    day: !Span [960, 1200]
  end_s: 1800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [128.504, 666.747], !Span [723.528, 1240.467], !Span [1296.699,
        1838.95]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [80.736, 185.057], !Span [291.793, 388.107], !Span [483.562, 580.861],
      !Span [681.504, 773.897], !Span [883.584, 986.519], !Span [1090.561, 1190.031], !Span [1293.659, 1403.405], !Span [1502.907, 1611.18], !Span [1706.738, 1804.753]],
    backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [482.359, 680.849], !Span [876.137, 1067.759], !Span [1277.012,
        1473.238], !Span [1691.873, 1907.49]]}
  - !Source {alert: !Alert {name: g0n1, group: g0, severity: critical}, fires: [!Span [603.953, .inf]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, disk: '1'}, fires: [!Span [128.833, 147.573], !Span [170.804, 192.524], !Span [219.46, 238.488],
      !Span [262.934, 281.747], !Span [304.869, 323.604], !Span [348.741, 369.581], !Span [393.453, 415.208], !Span [439.882, 459.963], !Span [485.946, 507.543],
      !Span [534.218, 553.052], !Span [578.146, 596.75], !Span [619.407, 640.142], !Span [667.192, 685.404], !Span [712.31, 733.043], !Span [756.495, 777.508], !Span [
        800.034, 818.59], !Span [843.433, 865.355], !Span [887.865, 908.227], !Span [933.798, 953.549], !Span [976.202, 994.361], !Span [1018.727, 1038.668], !Span [
        1061.857, 1082.204], !Span [1106.294, 1127.822], !Span [1150.403, 1169.648], !Span [1196.221, 1217.61], !Span [1241.924, 1260.301], !Span [1284.437, 1306.395],
      !Span [1333.346, 1351.812], !Span [1375.49, 1396.938], !Span [1422.277, 1443.885], !Span [1466.549, 1487.465], !Span [1513.918, 1533.886], !Span [1560.1, 1582.027],
      !Span [1607.41, 1625.7], !Span [1651.29, 1672.635], !Span [1698.408, 1717.257], !Span [1743.925, 1764.499], !Span [1789.271, 1808.631]]}
  downtimes:
  - !Downtime {node: 0, span: !Span [389.06777983672225, 419.06777983672225]}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [0, 600], trouble: refuses}
---
seed: 367
plan: !Plan
  setup: !Setup
    nodes: 2
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback_after_s: 240}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: lead, kind: webhook}}], min_age_s: 200}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 1
    probe_interval_s: 10
    day: !Span [540, 1200]
  end_s: 1000
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [84.136, .inf]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [90.506, 298.898], !Span [482.31, 701.802], !Span [906.406, 1113.429]]}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [286.183, 386.031], !Span [490.36, 594.799], !Span [695.773, 797.301],
      !Span [899.564, 1000.85]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, disk: '1'}, fires: [!Span [70.277, 157.854], !Span [436.318, 523.321], !Span [811.696, 904.969]],
    backdated_s: 3600}
  answers:
  - !Acknowledgement {attribute: group, value: g0, at_s: 774.5165799045221, at_most_s: 500}
  - !Undo {attribute: group, value: g0, at_s: 789.3317211648734, node: 1}
  - !Acknowledgement {attribute: group, value: g0, at_s: 900.2853576216241, team: ops}

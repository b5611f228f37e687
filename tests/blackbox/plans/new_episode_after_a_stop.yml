# Right after a short stop, a new episode was taken for the old one.
---
seed: 3116
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback: !Receiver {name: spare, team: '', outlets: [!Outlet {
            server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 240}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: deputy, kind: webhook}}, !Outlet {server: !Server {host: lead, kind: webhook}}],
      min_age_s: 600}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_interval_s: 40
    probe_interval_s: 10
  end_s: 1800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [91.424, .inf]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [124.228, .inf]]}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [903.427, 922.207], !Span [948.366, 967.537], !Span [990.71, 1012.383],
      !Span [1036.266, 1056.394], !Span [1079.708, 1100.882], !Span [1123.982, 1145.326], !Span [1169.993, 1191.368], !Span [1214.391, 1233.479], !Span [1256.113,
        1277.37], !Span [1303.302, 1322.753], !Span [1348.32, 1368.906], !Span [1393.428, 1414.44], !Span [1439.568, 1460.184], !Span [1486.9, 1504.956], !Span [
        1532.4, 1554.331], !Span [1579.404, 1600.094], !Span [1626.485, 1647.241], !Span [1673.223, 1692.125], !Span [1717.045, 1736.139], !Span [1759.433, 1778.471]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, disk: '1'}, fires: [!Span [93.062, 192.398], !Span [295.693, 389.044], !Span [479.347, 576.84],
      !Span [682.488, 779.465], !Span [874.878, 977.602], !Span [1086.887, 1193.22], !Span [1299.079, 1391.604], !Span [1501.216, 1592.635], !Span [1685.098, 1787.041]]}
  downtimes:
  - !Downtime {node: 0, span: !Span [381.1108412342475, 386.1108412342475], is_killed: true}
  - !Downtime {node: 0, span: !Span [569.4763350547792, 599.4763350547792]}
  - !Downtime {node: 0, span: !Span [1046.4784563204807, 1446.4784563204807], is_killed: true}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [0, 600], trouble: hangs}
  - !Outage {server: !Server {host: deputy, kind: webhook}, span: !Span [788.3429118121659, 2588.3429118121658], trouble: refuses}
  answers:
  - !Acknowledgement {attribute: instance, value: g0n2, at_s: 194.97890084849422, at_most_s: 150}
  - !Undo {attribute: instance, value: g0n2, at_s: 200.9659373552405}
  - !Acknowledgement {attribute: disk, value: '2', at_s: 918.3924922471685, at_most_s: 150}
  - !Undo {attribute: severity, value: critical, at_s: 933.454553748073}
  - !Acknowledgement {attribute: severity, value: critical, at_s: 993.9794712656933, at_most_s: 150}
  - !Acknowledgement {attribute: severity, value: critical, at_s: 912.8613935741104, team: ops}
  - !Acknowledgement {attribute: group, value: g0, at_s: 1271.6519176475751}
  - !Undo {attribute: group, value: g0, at_s: 1287.673948146597}
  maintenances:
  - !Maintenance {attribute: group, value: g0, span: !Span [300, 540], node: 0, planned_s: 154.4480436848311, called_off_s: 506.6037964851507}

# An undone silence was taken for the beginning of the present one, and the escalation receiver was called late.
---
seed: 3859
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback: !Receiver {name: spare, team: '', outlets: [!Outlet {
            server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 240}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: lead, kind: webhook}}], min_age_s: 600}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 1
    group_interval_s: 40
    probe_interval_s: 10
  end_s: 1800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [104.002, 200.831], !Span [307.888, 410.734], !Span [505.149, 610.815],
      !Span [702.762, 804.597], !Span [910.789, 1019.877], !Span [1127.064, 1230.799], !Span [1333.204, 1428.569], !Span [1530.715, 1621.192], !Span [1716.633, 1811.06]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [124.514, 224.435], !Span [322.622, 421.759], !Span [518.029, 624.933],
      !Span [732.155, 837.916], !Span [938.767, 1034.649], !Span [1144.558, 1251.841], !Span [1341.867, 1434.564], !Span [1528.488, 1621.385], !Span [1715.979, 1823.701]]}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [261.089, 352.905], !Span [635.862, 732.168], !Span [1012.746, 1110.154],
      !Span [1396.714, 1481.574], !Span [1771.631, 1855.223]]}
  - !Source {alert: !Alert {name: g0n1, group: g0, severity: critical}, fires: [!Span [911.537, 998.618], !Span [1288.151, 1377.783], !Span [1632.382, 1714.998]]}
  - !Source {alert: !Alert {name: g0n21, group: g0, severity: critical, disk: '1'}, fires: [!Span [296.894, .inf]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, team: db, disk: '1'}, fires: [!Span [129.549, 223.696], !Span [323.689, 428.83], !Span [522.689,
        627.638], !Span [733.699, 829.247], !Span [919.535, 1015.219], !Span [1125.206, 1218.388], !Span [1311.373, 1406.86], !Span [1508.347, 1608.769], !Span [
        1706.643, 1810.318]], backdated_s: 3600}
  downtimes:
  - !Downtime {node: 0, span: !Span [517.2370793866378, 917.2370793866378]}
  - !Downtime {node: 0, span: !Span [1242.0693654940749, 1247.0693654940749]}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [465.94732604814084, 1065.947326048141], trouble: fails}
  answers:
  - !Acknowledgement {attribute: group, value: g0, at_s: 358.1075466066264}
  - !Undo {attribute: group, value: g0, at_s: 371.7873634084885}
  - !Acknowledgement {attribute: group, value: g0, at_s: 515.4054635642049, at_most_s: 500}
  - !Acknowledgement {attribute: instance, value: g0n2, at_s: 216.86909079290695, team: ops}
  maintenances:
  - !Maintenance {attribute: group, value: g0, span: !Span [660, 960], node: 0, planned_s: 176.08786181652795}

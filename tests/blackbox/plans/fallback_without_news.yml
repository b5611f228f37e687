# A fallback was called although it had no news to get.
---
seed: 29
plan: !Plan
  setup: !Setup
    nodes: 2
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}, send_resolved: false}], fallback: !Receiver {name: spare,
        team: '', outlets: [!Outlet {server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 240}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: deputy, kind: webhook}}, !Outlet {server: !Server {host: lead, kind: webhook}}],
      min_age_s: 120}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 30
    group_interval_s: 120
    probe_interval_s: 10
  end_s: 1000
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [113.395, 203.874], !Span [496.267, 585.297], !Span [857.103, 950.574]],
    backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [80.618, 98.78], !Span [126.273, 147.831], !Span [171.1, 191.633],
      !Span [216.819, 235.707], !Span [260.865, 281.488], !Span [304.886, 325.283], !Span [352.516, 370.687], !Span [395.349, 413.564], !Span [439.074, 457.585],
      !Span [480.294, 501.68], !Span [526.531, 546.164], !Span [571.421, 592.05], !Span [619.349, 639.773], !Span [664.082, 682.55], !Span [705.86, 726.292], !Span [
        753.372, 771.672], !Span [798.425, 818.158], !Span [841.39, 861.462], !Span [886.87, 906.351], !Span [931.146, 949.198], !Span [975.728, 997.28]]}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [554.733, 573.451], !Span [598.17, 618.207], !Span [645.648, 664.069],
      !Span [688.933, 706.986], !Span [732.273, 753.642], !Span [776.587, 796.98], !Span [821.83, 841.928], !Span [868.823, 889.288], !Span [913.87, 932.651], !Span [
        958.543, 979.725]]}
  - !Source {alert: !Alert {name: g0n1, group: g0, severity: critical}, fires: [!Span [391.237, 412.757], !Span [435.306, 454.593], !Span [478.005, 496.679], !Span [
        523.073, 544.654], !Span [569.713, 590.973], !Span [614.543, 636.347], !Span [663.411, 682.941], !Span [705.479, 726.567], !Span [749.182, 768.401], !Span [
        792.037, 813.624], !Span [839.174, 858.875], !Span [882.396, 902.954], !Span [928.023, 947.041], !Span [974.33, 996.274]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, disk: '1'}, fires: [!Span [74.958, 178.773], !Span [283.401, 374.625], !Span [481.384, 574.091],
      !Span [670.358, 779.673], !Span [882.073, 973.745]], backdated_s: 3600}
  downtimes:
  - !Downtime {node: 0, span: !Span [289.27098212868015, 319.27098212868015]}
  - !Downtime {node: 1, span: !Span [604.0379288598359, 1004.0379288598359], is_killed: true}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [0, 300], trouble: refuses}
  - !Outage {server: !Server {host: deputy, kind: webhook}, span: !Span [0, 600], trouble: refuses}
  answers:
  - !Acknowledgement {attribute: disk, value: '1', at_s: 490.87550618976354, at_most_s: 150, team: ops}
  - !Undo {attribute: disk, value: '1', at_s: 828.1251814251807, node: 1}
  - !Acknowledgement {attribute: group, value: g0, at_s: 580.0635858394869, at_most_s: 150, team: ops}
  - !Acknowledgement {attribute: group, value: g0, at_s: 593.9397022434124, at_most_s: 150, team: ops}
  - !Undo {attribute: group, value: g0, at_s: 650.1153186238956, node: 1}

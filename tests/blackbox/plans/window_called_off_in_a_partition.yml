# A cut-off node believed in a window that was called off, and the escalation receiver was called late.
---
seed: 937172
plan: !Plan
  setup: !Setup
    nodes: 2
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}, send_resolved: false}], fallback: !Receiver {name: spare,
        team: '', outlets: [!Outlet {server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 30}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: lead, kind: webhook}}], min_age_s: 200}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 30
    group_interval_s: 40
    probe_interval_s: 10
  end_s: 1000
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [71.22, 163.898], !Span [256.002, 364.889], !Span [473.698, 576.982],
      !Span [686.367, 781.567], !Span [883.651, 978.959]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [104.931, 124.029], !Span [149.404, 169.371], !Span [192.831, 210.936],
      !Span [238.435, 259.947], !Span [287.436, 309.406], !Span [334.499, 355.845], !Span [378.569, 399.703], !Span [423.807, 442.069], !Span [466.807, 487.426],
      !Span [512.536, 531.12], !Span [558.611, 579.152], !Span [603.547, 625.281], !Span [650.272, 668.526], !Span [694.907, 713.731], !Span [740.958, 759.558], !Span [
        784.842, 806.567], !Span [830.492, 850.431], !Span [877.184, 895.531], !Span [918.263, 936.297], !Span [958.825, 978.974]]}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [255.161, 273.748], !Span [300.98, 320.356], !Span [344.743, 363.432],
      !Span [390.313, 408.546], !Span [435.672, 455.598], !Span [483.067, 501.271], !Span [526.928, 545.112], !Span [571.382, 592.595], !Span [618.857, 638.459],
      !Span [663.184, 683.013], !Span [709.646, 731.346], !Span [756.943, 775.974], !Span [799.417, 820.762], !Span [847.02, 865.027], !Span [887.58, 908.093], !Span [
        931.3, 951.904], !Span [976.973, 997.4]]}
  - !Source {alert: !Alert {name: g0n1, group: g0, severity: critical}, fires: [!Span [500.93, 1040.151]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n21, group: g0, severity: critical, disk: '1'}, fires: [!Span [168.451, 254.829], !Span [548.979, 644.077], !Span [944.144, 1030.818]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, team: db, disk: '1'}, fires: [!Span [112.437, 629.096], !Span [687.489, 1219.276]]}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [246.82140481477202, 1246.821404814772], trouble: refuses}
  maintenances:
  - !Maintenance {attribute: severity, value: critical, span: !Span [480, 600], node: 0, planned_s: 75.4682414805343, called_off_s: 430.04162409159727}
  partitions:
  - !Partition {node: 0, span: !Span [235.35755350542, 585.35755350542]}
  - !Partition {node: 1, span: !Span [832.7644310611813, 1182.7644310611813]}
  - !Partition {node: 1, span: !Span [1312.5028168268254, 1332.5028168268254]}

# An acknowledged relapse was lost, an old resolution called the escalation receiver, the end of an acknowledgement
# paged twice, and an integration got the resolution of an alert that only another one had.
---
seed: 303
plan: !Plan
  setup: !Setup
    nodes: 3
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: chat, kind: pagerduty, is_strict: true}, send_resolved: false}, !Outlet {server: !Server {
            host: pager, kind: webhook}}], fallback: !Receiver {name: spare, team: '', outlets: [!Outlet {server: !Server {host: spare, kind: webhook}}]}}
    group_interval_s: 120
  end_s: 1200
  sources:
  - !Source {alert: !Alert {name: g0n0, group: g0, severity: unheard}, fires: [!Span [101.077, 297.077]], sender: script, node: 2}
  - !Source {alert: !Alert {name: g1n0, group: g1, severity: info}, fires: [!Span [101.077, 297.077]], sender: script, node: 2}
  - !Source {alert: !Alert {name: g2n0, group: g2, severity: warning}, fires: [!Span [101.077, 297.077]], sender: script, node: 2}
  - !Source {alert: !Alert {name: g3n0, group: g3, severity: warning}, fires: [!Span [101.077, .inf]], node: 1}
  - !Source {alert: !Alert {name: g4n0, group: g4, severity: warning}, fires: [!Span [101.077, .inf]], node: 1}
  - !Source {alert: !Alert {name: g5n0, group: g5, severity: critical}, fires: [!Span [342.041, .inf]], sender: script, node: 1}
  - !Source {alert: !Alert {name: g6n0, group: g6, severity: error}, fires: [!Span [322.265, 358.265]], node: 2}
  - !Source {alert: !Alert {name: g7n0, group: g7, severity: critical}, fires: [!Span [322.265, 358.265]], node: 2}
  - !Source {alert: !Alert {name: g8n0, group: g8, severity: warning}, fires: [!Span [322.265, 358.265]], node: 2}
  - !Source {alert: !Alert {name: g9n0, group: g9, severity: critical}, fires: [!Span [322.265, .inf]], node: 1}
  - !Source {alert: !Alert {name: g10n0, group: g10, severity: info}, fires: [!Span [322.265, .inf]], node: 1}
  - !Source {alert: !Alert {name: g11n0, group: g11, severity: error}, fires: [!Span [417.908, .inf]], sender: script, node: 1}
  - !Source {alert: !Alert {name: g12n0, group: g12, severity: error}, fires: [!Span [156.113, 197.006], !Span [234.321, 271.039], !Span [319.456, .inf]], node: 1}
  - !Source {alert: !Alert {name: g12n1, group: g12, severity: info}, fires: [!Span [254.566, .inf]], node: 2}
  - !Source {alert: !Alert {name: g14n0, group: g14, severity: info}, fires: [!Span [308.239, 373.895], !Span [555.878, .inf]]}
  - !Source {alert: !Alert {name: g14n1, group: g14, severity: warning}, fires: [!Span [273.394, 364.451], !Span [531.918, 799.452]], node: 1}
  - !Source {alert: !Alert {name: g16n0, group: g16, severity: info}, fires: [!Span [141.024, 183.626], !Span [446.39, 617.216]], sender: script, node: 1}
  silences:
  - !Silence {attribute: group, value: g4, span: !Span [564.1882720723322, 737.1067337083379], node: 2}
  outages:
  - !Outage {server: !Server {host: chat, kind: pagerduty, is_strict: true}, span: !Span [100.0769022079199, 300.0769022079199], trouble: maintenance, retry_after_s: 30}
  - !Outage {server: !Server {host: chat, kind: pagerduty, is_strict: true}, span: !Span [321.2654113919977, 361.2654113919977], trouble: maintenance, retry_after_s: 3600}
---
seed: 6
plan: !Plan
  setup: !Setup
    nodes: 3
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback_after_s: 240}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: lead, kind: webhook}}], min_age_s: 300}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 30
    group_interval_s: 40
    probe_interval_s: 10
  end_s: 800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [89.753, 279.438], !Span [462.246, 680.245]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [119.979, 219.212], !Span [328.049, 420.062], !Span [519.007, 623.553],
      !Span [722.692, 831.284]]}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [440.069, 531.497]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, team: db, disk: '1'}, fires: [!Span [126.715, 361.325], !Span [786.012, 1048.653]]}
  downtimes:
  - !Downtime {node: 1, span: !Span [220.95970893529838, 250.95970893529838], is_replaced: true}
  answers:
  - !Acknowledgement {attribute: instance, value: g0n1, at_s: 467.99294686912697, team: ops}
  - !Acknowledgement {attribute: disk, value: '1', at_s: 906.0567549030245, node: 2}
  - !Undo {attribute: disk, value: '1', at_s: 1156.7741163998492, node: 2}
  - !Acknowledgement {attribute: disk, value: '1', at_s: 1166.5681996678895, at_most_s: 500}
  maintenances:
  - !Maintenance {attribute: disk, value: '2', span: !Span [360, 420], node: 0, planned_s: 130.1612418968299}
---
seed: 13
plan: !Plan
  setup: !Setup
    nodes: 2
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback_after_s: 120}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: deputy, kind: webhook}}, !Outlet {server: !Server {host: lead, kind: webhook}}],
      min_age_s: 200}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    repeat_interval_s: 200
    probe_interval_s: 10
  end_s: 1000
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [85.667, 297.741], !Span [485.38, 680.572], !Span [872.384, 1091.032]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [99.727, .inf]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [106.741, 269.665], !Span [629.865, 767.301]]}
  - !Source {alert: !Alert {name: g0n1, group: g0, severity: critical}, fires: [!Span [488.461, 639.265], !Span [998.104, 1135.469]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n21, group: g0, severity: critical, disk: '1'}, fires: [!Span [155.065, 176.583], !Span [203.486, 224.562], !Span [248.395, 266.417],
      !Span [292.259, 312.665], !Span [336.405, 356.762], !Span [382.479, 403.042], !Span [426.059, 447.053], !Span [470.336, 491.533], !Span [516.808, 538.627],
      !Span [564.652, 586.183], !Span [609.833, 629.808], !Span [653.348, 673.007], !Span [696.059, 716.43], !Span [741.9, 760.712], !Span [787.02, 807.652], !Span [
        830.276, 849.211], !Span [876.005, 897.156], !Span [923.841, 942.708], !Span [967.506, 988.401]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, team: db, disk: '1'}, fires: [!Span [114.8, 209.904], !Span [310.961, 418.572], !Span [521.75,
        622.747], !Span [727.362, 818.355], !Span [917.611, 1020.253]]}
  downtimes:
  - !Downtime {node: 1, span: !Span [279.98823130025505, 679.988231300255], is_killed: true}
  outages:
  - !Outage {server: !Server {host: deputy, kind: webhook}, span: !Span [0, 300], trouble: hangs}
  answers:
  - !Acknowledgement {attribute: instance, value: g1n1, at_s: 313.68165007621616, at_most_s: 500}
  - !Undo {attribute: instance, value: g1n1, at_s: 538.5191348138114, node: 1}
---
seed: 14
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback_after_s: 240}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: lead, kind: webhook}}], min_age_s: 120}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 1
    repeat_interval_s: 200
    probe_interval_s: 10
  end_s: 1800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [84.992, 176.658], !Span [469.836, 559.124], !Span [852.998, 945.645],
      !Span [1209.964, 1301.277], !Span [1581.166, 1664.599]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [119.345, 629.965], !Span [688.913, 1175.36], !Span [1235.215, 1748.837]]}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [195.592, 216.803], !Span [241.47, 263.161], !Span [288.882, 310.729],
      !Span [337.744, 356.921], !Span [381.206, 400.361], !Span [423.422, 444.592], !Span [470.151, 490.695], !Span [513.363, 534.952], !Span [561.281, 580.937],
      !Span [607.784, 627.239], !Span [651.813, 670.89], !Span [696.6, 715.177], !Span [742.553, 762.444], !Span [787.771, 805.923], !Span [830.07, 848.78], !Span [
        872.182, 893.587], !Span [918.967, 939.297], !Span [963.619, 984.731], !Span [1008.719, 1027.834], !Span [1051.141, 1069.16], !Span [1095.577, 1115.711],
      !Span [1139.415, 1160.544], !Span [1185.057, 1203.284], !Span [1226.117, 1246.784], !Span [1270.624, 1289.384], !Span [1316.633, 1336.856], !Span [1361.6, 1381.499],
      !Span [1407.547, 1426.268], !Span [1449.86, 1471.507], !Span [1497.956, 1516.941], !Span [1543.825, 1564.784], !Span [1590.143, 1610.185], !Span [1634.827,
        1654.107], !Span [1680.91, 1699.023], !Span [1725.601, 1746.917], !Span [1770.309, 1789.974]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, disk: '1'}, fires: [!Span [99.022, 251.425], !Span [588.018, 751.527], !Span [1081.706, 1229.623],
      !Span [1551.458, 1700.285]]}
  answers:
  - !Acknowledgement {attribute: instance, value: g1n1, at_s: 1103.8242304145342}
  - !Acknowledgement {attribute: instance, value: g1n1, at_s: 1300.5122205691744, at_most_s: 500, team: ops}
  - !Undo {attribute: instance, value: g1n1, at_s: 1592.6013835537758}
  - !Acknowledgement {attribute: instance, value: g0n1, at_s: 904.8999257218253}
  - !Undo {attribute: instance, value: g0n1, at_s: 911.2375772928052}
  - !Acknowledgement {attribute: group, value: g0, at_s: 512.6551871049322}
  - !Undo {attribute: group, value: g0, at_s: 518.6421183366568}
---
seed: 117
plan: !Plan
  setup: !Setup
    nodes: 2
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback_after_s: 120}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: deputy, kind: webhook}}, !Outlet {server: !Server {host: lead, kind: webhook}}],
      min_age_s: 120}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 1
    repeat_interval_s: 200
    probe_interval_s: 10
  end_s: 1000
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [106.724, 126.362], !Span [150.655, 168.854], !Span [195.515, 213.599],
      !Span [236.326, 256.054], !Span [278.61, 297.466], !Span [320.104, 341.243], !Span [368.629, 387.383], !Span [410.6, 431.015], !Span [457.404, 478.264], !Span [
        502.757, 524.587], !Span [549.195, 568.182], !Span [592.242, 611.341], !Span [636.271, 656.327], !Span [681.748, 703.673], !Span [726.796, 746.046], !Span [
        768.898, 789.216], !Span [813.77, 831.803], !Span [854.435, 875.741], !Span [901.165, 921.44], !Span [944.031, 965.271], !Span [988.423, 1006.492]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [95.765, 346.335], !Span [771.053, 1002.678]]}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [242.133, 448.698], !Span [655.219, 850.328]]}
  - !Source {alert: !Alert {name: g0n1, group: g0, severity: critical}, fires: [!Span [204.607, 416.194], !Span [617.547, 814.669], !Span [996.819, 1211.802]]}
  - !Source {alert: !Alert {name: g0n21, group: g0, severity: critical, disk: '1'}, fires: [!Span [384.185, 469.815], !Span [760.595, 849.435]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, team: db, disk: '1'}, fires: [!Span [72.284, 181.495], !Span [282.69, 389.135], !Span [494.492,
        595.669], !Span [688.898, 786.196], !Span [886.467, 986.523]]}
  outages:
  - !Outage {server: !Server {host: deputy, kind: webhook}, span: !Span [0, 300], trouble: fails}
  answers:
  - !Acknowledgement {attribute: group, value: g0, at_s: 460.44670236150785, team: ops}
  - !Undo {attribute: severity, value: critical, at_s: 469.59443168144304}
  - !Acknowledgement {attribute: instance, value: g0n2, at_s: 981.6292862178243, at_most_s: 500}
  - !Acknowledgement {attribute: group, value: g0, at_s: 422.10061744532567}
  - !Acknowledgement {attribute: group, value: g0, at_s: 433.3917994752356}
  - !Undo {attribute: group, value: g0, at_s: 804.8944696513294, node: 1}
---
seed: 118
plan: !Plan
  setup: !Setup
    nodes: 3
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback: !Receiver {name: spare, team: '', outlets: [!Outlet {
            server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 240}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: lead, kind: webhook}}], min_age_s: 300}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 30
    group_interval_s: 120
    repeat_interval_s: 200
    probe_interval_s: 10
  end_s: 800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [88.497, 110.465], !Span [136.027, 154.71], !Span [179.912, 198.644],
      !Span [222.919, 242.72], !Span [269.921, 291.133], !Span [318.192, 339.004], !Span [363.308, 383.6], !Span [408.665, 429.66], !Span [452.256, 471.7], !Span [
        495.245, 516.108], !Span [540.026, 561.005], !Span [584.52, 606.134], !Span [632.632, 652.079], !Span [676.728, 697.247], !Span [721.151, 742.281], !Span [
        769.001, 787.258]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [70.439, 568.325], !Span [629.256, 1209.363]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [92.396, .inf]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, team: db, disk: '1'}, fires: [!Span [106.827, 351.569], !Span [759.87, 1002.717]]}
  downtimes:
  - !Downtime {node: 0, span: !Span [252.79033869000122, 282.79033869000125], is_replaced: true}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [398.302989995427, 998.302989995427], trouble: hangs}
  answers:
  - !Acknowledgement {attribute: disk, value: '1', at_s: 127.9919077978741, node: 2}
  - !Undo {attribute: disk, value: '1', at_s: 481.9001608555453}
  - !Acknowledgement {attribute: group, value: g0, at_s: 184.03848434790547, at_most_s: 150, team: ops}
  - !Acknowledgement {attribute: group, value: g1, at_s: 350.5930805720153, at_most_s: 500, node: 1, team: db}
  - !Undo {attribute: group, value: g1, at_s: 426.3157235371424, node: 1}
  - !Acknowledgement {attribute: group, value: g1, at_s: 441.5303306508863, node: 1}
  partitions:
  - !Partition {node: 1, span: !Span [417.744765206305, 537.7447652063049]}
---
seed: 507
plan: !Plan
  setup: !Setup
    nodes: 2
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback: !Receiver {name: spare, team: '', outlets: [!Outlet {
            server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 120}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: lead, kind: webhook}}], min_age_s: 300}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 1
    probe_interval_s: 10
  end_s: 1000
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [93.651, 277.345], !Span [461.673, 679.321], !Span [892.626, 1094.097]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [126.153, 307.191], !Span [508.42, 703.249], !Span [909.759, 1117.367]],
    backdated_s: 3600}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, disk: '1'}, fires: [!Span [113.746, 615.128], !Span [678.207, 1178.178]], backdated_s: 3600}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [390.92056810341813, 1390.9205681034182], trouble: hangs}
  answers:
  - !Acknowledgement {attribute: severity, value: critical, at_s: 519.063735497237, at_most_s: 500}
  - !Undo {attribute: group, value: g0, at_s: 876.9016856249192}
  - !Acknowledgement {attribute: disk, value: '2', at_s: 622.2636426343685, at_most_s: 150}
  maintenances:
  - !Maintenance {attribute: group, value: g1, span: !Span [480, 660], node: 0, planned_s: 205.77223693251784}
---
seed: 522
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback_after_s: 120}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: lead, kind: webhook}}], min_age_s: 300}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 1
    group_interval_s: 40
    probe_interval_s: 10
  end_s: 1800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [93.238, 280.609], !Span [492.205, 681.549], !Span [892.02, 1091.214],
      !Span [1275.114, 1483.694], !Span [1671.291, 1877.252]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [98.121, 312.807], !Span [505.145, 705.529], !Span [908.814, 1120.428],
      !Span [1305.575, 1500.236], !Span [1694.329, 1893.637]]}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [782.424, 1007.431], !Span [1430.867, 1674.067]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, disk: '1'}, fires: [!Span [105.836, 124.834], !Span [152.158, 171.903], !Span [196.965, 217.521],
      !Span [241.571, 260.923], !Span [286.571, 304.747], !Span [331.226, 350.992], !Span [375.244, 397.049], !Span [419.97, 440.965], !Span [467.349, 488.967], !Span [
        513.491, 535.108], !Span [561.302, 582.565], !Span [607.218, 627.217], !Span [652.305, 670.404], !Span [697.302, 717.306], !Span [743.724, 762.5], !Span [
        789.077, 810.16], !Span [836.518, 857.439], !Span [882.144, 900.812], !Span [927.428, 945.813], !Span [972.982, 994.101], !Span [1016.88, 1038.16], !Span [
        1063.6, 1085.31], !Span [1108.4, 1128.022], !Span [1152.466, 1170.978], !Span [1195.1, 1214.544], !Span [1238.0, 1258.512], !Span [1282.746, 1302.804], !Span [
        1328.569, 1349.505], !Span [1376.217, 1397.133], !Span [1422.123, 1441.152], !Span [1466.386, 1487.026], !Span [1511.959, 1531.904], !Span [1555.319, 1574.926],
      !Span [1600.413, 1622.049], !Span [1649.213, 1668.279], !Span [1693.621, 1714.437], !Span [1741.609, 1761.208], !Span [1786.173, 1806.138]]}
  answers:
  - !Acknowledgement {attribute: group, value: g0, at_s: 915.4065387146389, at_most_s: 500}
  - !Acknowledgement {attribute: group, value: g0, at_s: 938.6328832485851, team: ops}
  - !Undo {attribute: group, value: g0, at_s: 1127.5943151777558}
  maintenances:
  - !Maintenance {attribute: instance, value: g0n1, span: !Span [660, 720], node: 0, planned_s: 464.6798333851399, called_off_s: 528.9489522220631}
---
seed: 532
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback_after_s: 30}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: deputy, kind: webhook}}, !Outlet {server: !Server {host: lead, kind: webhook}}],
      min_age_s: 120}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_interval_s: 120
    repeat_interval_s: 200
    probe_interval_s: 10
  end_s: 1800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [101.215, .inf]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [114.57, 325.615], !Span [538.847, 723.723], !Span [919.901, 1100.872],
      !Span [1312.964, 1508.139], !Span [1701.157, 1885.351]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [182.464, 433.357], !Span [854.192, 1081.607], !Span [1488.422,
        1724.164]]}
  - !Source {alert: !Alert {name: g0n1, group: g0, severity: critical}, fires: [!Span [413.996, 556.072], !Span [894.466, 1050.737], !Span [1394.582, 1541.969]]}
  - !Source {alert: !Alert {name: g0n21, group: g0, severity: critical, disk: '1'}, fires: [!Span [192.23, 291.114], !Span [575.492, 672.814], !Span [970.481, 1062.248],
      !Span [1316.007, 1405.249], !Span [1674.139, 1760.516]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, team: db, disk: '1'}, fires: [!Span [94.224, 195.353], !Span [295.249, 391.571], !Span [485.726,
        583.791], !Span [681.307, 783.62], !Span [880.814, 978.54], !Span [1077.638, 1168.116], !Span [1263.742, 1371.958], !Span [1470.422, 1577.973], !Span [1669.108,
        1768.756]], backdated_s: 3600}
  outages:
  - !Outage {server: !Server {host: deputy, kind: webhook}, span: !Span [0, 300], trouble: refuses}
  answers:
  - !Acknowledgement {attribute: group, value: g0, at_s: 110.16620560362296}
  - !Undo {attribute: group, value: g0, at_s: 135.6718838873943}
---
seed: 539
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback_after_s: 120}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: deputy, kind: webhook}}, !Outlet {server: !Server {host: lead, kind: webhook}}],
      min_age_s: 120}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 1
    group_interval_s: 40
    probe_interval_s: 10
  end_s: 1800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [76.709, 220.228], !Span [528.737, 669.563], !Span [984.627, 1147.438],
      !Span [1445.668, 1610.641]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [92.765, .inf]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, team: db, disk: '1'}, fires: [!Span [111.128, 206.213], !Span [478.328, 576.481], !Span [
        856.812, 950.858], !Span [1252.089, 1346.694], !Span [1637.587, 1719.214]]}
  outages:
  - !Outage {server: !Server {host: deputy, kind: webhook}, span: !Span [714.150893692354, 1314.150893692354], trouble: refuses}
  answers:
  - !Acknowledgement {attribute: severity, value: critical, at_s: 518.8113166181449, team: db}
  - !Acknowledgement {attribute: severity, value: critical, at_s: 522.7871425115279, team: db}
  - !Acknowledgement {attribute: group, value: g0, at_s: 135.56001422551637, team: ops}
  - !Undo {attribute: group, value: g0, at_s: 148.7952867514259}

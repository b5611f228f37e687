# The checker demanded messages that no node could truthfully send after a stop, in a partition, or when the log had
# forgotten.
---
seed: 2084
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback: !Receiver {name: spare, team: '', outlets: [!Outlet {
            server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 120}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: lead, kind: webhook}}], min_age_s: 300}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 1
    repeat_interval_s: 200
    probe_interval_s: 10
  end_s: 1800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [97.935, 206.58], !Span [308.871, 400.624], !Span [505.137, 598.82],
      !Span [696.595, 801.093], !Span [906.82, 1000.922], !Span [1100.054, 1193.761], !Span [1286.044, 1376.168], !Span [1469.607, 1575.376], !Span [1671.371, 1772.058]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [72.41, 163.044], !Span [261.882, 361.509], !Span [471.084, 570.482],
      !Span [668.306, 759.172], !Span [855.515, 953.276], !Span [1059.428, 1160.035], !Span [1259.805, 1359.872], !Span [1461.64, 1561.427], !Span [1666.869, 1758.642]]}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [398.82, 606.352], !Span [793.333, 1011.957], !Span [1211.244, 1431.208],
      !Span [1625.691, 1840.631]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, disk: '1'}, fires: [!Span [125.638, 322.219], !Span [510.807, 700.403], !Span [915.796, 1115.743],
      !Span [1334.719, 1518.443], !Span [1719.951, 1920.096]], backdated_s: 3600}
  downtimes:
  - !Downtime {node: 0, span: !Span [270.4775259278904, 271.4775259278904], is_killed: true}
  - !Downtime {node: 0, span: !Span [420.70198400433907, 425.70198400433907]}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [674.984042350903, 974.984042350903], trouble: fails}
  answers:
  - !Acknowledgement {attribute: disk, value: '2', at_s: 308.46312655693015}
  - !Undo {attribute: disk, value: '2', at_s: 326.62220388864205}
  - !Acknowledgement {attribute: instance, value: g0n2, at_s: 348.6671908492755}
  - !Acknowledgement {attribute: group, value: g0, at_s: 945.6428198630271, team: ops}
  - !Undo {attribute: group, value: g0, at_s: 1162.4555104229482}
  - !Acknowledgement {attribute: group, value: g1, at_s: 942.6201507336367}
  - !Acknowledgement {attribute: group, value: g1, at_s: 999.7252762599685, at_most_s: 500}
  - !Undo {attribute: group, value: g1, at_s: 1133.5124170721208}
---
seed: 2126
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback: !Receiver {name: spare, team: '', outlets: [!Outlet {
            server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 120}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: deputy, kind: webhook}}, !Outlet {server: !Server {host: lead, kind: webhook}}],
      min_age_s: 600}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_interval_s: 40
    probe_interval_s: 10
  end_s: 1800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [103.608, .inf]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [80.447, 230.542], !Span [529.19, 686.876], !Span [1045.939, 1181.533],
      !Span [1487.227, 1635.596]]}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [534.654, .inf]]}
  - !Source {alert: !Alert {name: g0n1, group: g0, severity: critical}, fires: [!Span [619.278, 640.965], !Span [664.345, 682.658], !Span [707.505, 729.244], !Span [
        753.702, 773.474], !Span [797.254, 818.308], !Span [845.386, 863.892], !Span [888.959, 908.602], !Span [935.16, 953.2], !Span [976.71, 997.928], !Span [1025.221,
        1044.873], !Span [1072.283, 1090.775], !Span [1114.485, 1135.646], !Span [1160.76, 1181.821], !Span [1208.233, 1228.866], !Span [1253.736, 1274.819], !Span [
        1298.597, 1318.197], !Span [1343.185, 1363.549], !Span [1388.317, 1407.4], !Span [1430.323, 1450.379], !Span [1474.795, 1494.312], !Span [1520.318, 1541.824],
      !Span [1567.278, 1585.338], !Span [1612.507, 1632.233], !Span [1657.202, 1676.58], !Span [1699.996, 1718.527], !Span [1744.739, 1763.012], !Span [1786.881,
        1808.157]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n21, group: g0, severity: critical, disk: '1'}, fires: [!Span [889.139, 1116.537], !Span [1508.092, 1738.348]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, disk: '1'}, fires: [!Span [85.36, .inf]]}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [540.3004628973888, 840.3004628973888], trouble: hangs}
  - !Outage {server: !Server {host: deputy, kind: webhook}, span: !Span [0, 1800], trouble: fails}
---
seed: 2225
plan: !Plan
  setup: !Setup
    nodes: 3
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback: !Receiver {name: spare, team: '', outlets: [!Outlet {
            server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 120}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: deputy, kind: webhook}}, !Outlet {server: !Server {host: lead, kind: webhook}}],
      min_age_s: 300}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 1
    group_interval_s: 40
    probe_interval_s: 10
  end_s: 800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [94.265, .inf]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [77.666, 576.395], !Span [641.934, 1132.728]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, disk: '1'}, fires: [!Span [122.428, 274.006], !Span [595.007, 748.063]], backdated_s: 3600}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [338.3488481751819, 1138.348848175182], trouble: hangs}
  - !Outage {server: !Server {host: deputy, kind: webhook}, span: !Span [182.00563384329087, 982.0056338432909], trouble: hangs}
  answers:
  - !Acknowledgement {attribute: group, value: g0, at_s: 132.19538326341012, team: ops}
  - !Undo {attribute: group, value: g0, at_s: 141.2306126742081, node: 1}
  partitions:
  - !Partition {node: 1, span: !Span [137.6103263555047, 487.6103263555047]}
---
seed: 2409
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback: !Receiver {name: spare, team: '', outlets: [!Outlet {
            server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 30}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: deputy, kind: webhook}}, !Outlet {server: !Server {host: lead, kind: webhook}}],
      min_age_s: 120}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_interval_s: 40
    probe_interval_s: 10
  end_s: 1800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [112.358, 130.365], !Span [157.566, 176.934], !Span [200.495, 221.566],
      !Span [244.636, 263.535], !Span [287.489, 307.873], !Span [334.722, 353.738], !Span [379.351, 399.977], !Span [424.913, 445.247], !Span [468.706, 489.053],
      !Span [515.933, 534.63], !Span [558.07, 578.38], !Span [604.242, 625.712], !Span [649.494, 669.289], !Span [692.796, 711.216], !Span [737.764, 757.334], !Span [
        779.877, 798.816], !Span [824.247, 844.205], !Span [867.642, 889.417], !Span [914.881, 933.172], !Span [959.1, 978.621], !Span [1005.792, 1025.255], !Span [
        1048.37, 1068.563], !Span [1092.129, 1110.193], !Span [1136.092, 1155.265], !Span [1179.686, 1197.86], !Span [1222.087, 1243.383], !Span [1270.517, 1290.921],
      !Span [1316.712, 1334.718], !Span [1359.065, 1380.592], !Span [1404.705, 1425.781], !Span [1452.054, 1473.857], !Span [1499.272, 1517.617], !Span [1544.335,
        1565.294], !Span [1588.006, 1608.305], !Span [1631.05, 1650.773], !Span [1674.31, 1696.006], !Span [1721.416, 1742.354], !Span [1769.854, 1789.025]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [117.577, 332.778], !Span [520.749, 728.098], !Span [922.188, 1114.594],
      !Span [1308.246, 1522.056], !Span [1737.601, 1917.914]]}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [402.969, 498.701], !Span [790.395, 875.217], !Span [1162.679, 1260.171],
      !Span [1543.232, 1628.158]]}
  - !Source {alert: !Alert {name: g0n1, group: g0, severity: critical}, fires: [!Span [702.262, 1195.088], !Span [1256.271, 1764.232]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, disk: '1'}, fires: [!Span [82.063, 610.221], !Span [674.664, 1264.547], !Span [1325.106, 1852.707]]}
  downtimes:
  - !Downtime {node: 0, span: !Span [145.80218957169512, 545.8021895716952], is_killed: true}
  - !Downtime {node: 0, span: !Span [724.3967375565809, 729.3967375565809]}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [593.1483393300015, 1193.1483393300014], trouble: fails}
  - !Outage {server: !Server {host: deputy, kind: webhook}, span: !Span [0, 300], trouble: refuses}
  answers:
  - !Acknowledgement {attribute: instance, value: g0n1, at_s: 118.51084875182246, team: ops}
  - !Acknowledgement {attribute: instance, value: g0n1, at_s: 453.1662723008818, at_most_s: 500, team: ops}
  - !Undo {attribute: instance, value: g0n1, at_s: 683.659495334615}
---
seed: 2828
plan: !Plan
  setup: !Setup
    nodes: 3
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback_after_s: 30}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: lead, kind: webhook}}], min_age_s: 300}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_interval_s: 40
    probe_interval_s: 10
  end_s: 800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [97.669, 189.889], !Span [299.587, 397.687], !Span [491.878, 592.779],
      !Span [685.067, 780.539]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [115.582, .inf]]}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [227.253, 321.315], !Span [585.731, 668.866]]}
  - !Source {alert: !Alert {name: g0n1, group: g0, severity: critical}, fires: [!Span [192.749, 335.769], !Span [698.299, 857.452]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, disk: '1'}, fires: [!Span [86.474, 348.275], !Span [749.845, 991.51]]}
  downtimes:
  - !Downtime {node: 2, span: !Span [599.2541105487777, 629.2541105487777], is_replaced: true}
  - !Downtime {node: 1, span: !Span [867.9148198738362, 872.9148198738362], is_replaced: true}
  maintenances:
  - !Maintenance {attribute: group, value: g0, span: !Span [240, 420], node: 0, planned_s: 91.38201427697314}
  partitions:
  - !Partition {node: 2, span: !Span [90.40464702083125, 440.40464702083125]}

# A restart brought forward what a fallback was owed, and the page of a peer did not settle it.
---
seed: 686
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback: !Receiver {name: spare, team: '', outlets: [!Outlet {
            server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 240}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: lead, kind: webhook}}], min_age_s: 120}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 1
    repeat_interval_s: 200
    probe_interval_s: 10
  end_s: 1800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [101.299, 122.03], !Span [146.217, 166.346], !Span [189.526, 208.856],
      !Span [235.816, 255.245], !Span [278.018, 296.874], !Span [320.91, 342.71], !Span [368.625, 389.686], !Span [414.334, 435.138], !Span [459.144, 478.014], !Span [
        503.375, 525.219], !Span [547.871, 567.859], !Span [590.681, 608.966], !Span [635.137, 654.53], !Span [681.616, 702.367], !Span [724.973, 743.295], !Span [
        770.216, 791.368], !Span [817.822, 838.16], !Span [862.34, 882.089], !Span [906.919, 926.679], !Span [952.857, 971.717], !Span [995.645, 1015.745], !Span [
        1040.882, 1060.562], !Span [1087.693, 1108.65], !Span [1134.14, 1155.514], !Span [1182.357, 1203.516], !Span [1227.318, 1249.3], !Span [1273.346, 1292.226],
      !Span [1315.868, 1336.8], !Span [1363.551, 1383.406], !Span [1408.987, 1429.548], !Span [1452.707, 1474.194], !Span [1498.713, 1517.128], !Span [1542.381, 1561.367],
      !Span [1587.655, 1607.248], !Span [1634.336, 1653.439], !Span [1676.317, 1697.638], !Span [1722.913, 1742.074], !Span [1769.348, 1788.065]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [107.763, 127.817], !Span [154.598, 175.428], !Span [198.747, 218.216],
      !Span [240.809, 259.01], !Span [283.225, 304.773], !Span [328.805, 349.435], !Span [376.431, 397.681], !Span [425.151, 445.995], !Span [469.232, 489.847], !Span [
        516.648, 536.403], !Span [561.415, 581.357], !Span [606.771, 628.332], !Span [654.493, 676.313], !Span [701.628, 722.241], !Span [748.647, 769.199], !Span [
        793.464, 812.095], !Span [836.318, 857.346], !Span [884.225, 905.267], !Span [928.427, 946.438], !Span [969.667, 988.578], !Span [1015.868, 1036.404], !Span [
        1059.19, 1079.938], !Span [1104.2, 1124.721], !Span [1148.328, 1169.536], !Span [1195.864, 1217.452], !Span [1243.526, 1263.122], !Span [1286.531, 1306.29],
      !Span [1333.179, 1352.678], !Span [1375.83, 1396.48], !Span [1420.737, 1439.539], !Span [1462.527, 1483.444], !Span [1509.778, 1531.515], !Span [1557.523, 1577.643],
      !Span [1601.864, 1622.815], !Span [1647.16, 1667.114], !Span [1691.318, 1711.202], !Span [1737.149, 1757.447], !Span [1783.032, 1803.595]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, disk: '1'}, fires: [!Span [86.216, 241.999], !Span [548.512, 691.897], !Span [1034.767, 1178.612],
      !Span [1520.874, 1663.578]]}
  downtimes:
  - !Downtime {node: 0, span: !Span [157.47231293716146, 162.47231293716146], is_killed: true}
  - !Downtime {node: 0, span: !Span [326.5885758858293, 331.5885758858293], is_killed: true}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [0, 600], trouble: refuses}
---
seed: 1525
plan: !Plan
  setup: !Setup
    nodes: 3
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}, send_resolved: false}], fallback: !Receiver {name: spare,
        team: '', outlets: [!Outlet {server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 240}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: lead, kind: webhook}}], min_age_s: 300}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 30
    probe_interval_s: 10
  end_s: 800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [111.406, .inf]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [80.089, 649.816], !Span [711.457, 1282.656]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [78.312, .inf]]}
  - !Source {alert: !Alert {name: g0n1, group: g0, severity: critical}, fires: [!Span [144.811, 681.538], !Span [737.786, 1286.93]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n21, group: g0, severity: critical, disk: '1'}, fires: [!Span [389.987, 624.638]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, disk: '1'}, fires: [!Span [117.605, 137.136], !Span [162.204, 181.639], !Span [204.415, 224.77],
      !Span [251.322, 270.856], !Span [295.242, 315.823], !Span [342.376, 362.673], !Span [387.765, 409.461], !Span [433.341, 451.362], !Span [477.083, 498.682],
      !Span [524.931, 544.58], !Span [570.34, 590.74], !Span [616.927, 635.0], !Span [659.833, 679.189], !Span [702.78, 720.868], !Span [747.261, 766.338], !Span [
        792.044, 810.308]]}
  downtimes:
  - !Downtime {node: 0, span: !Span [140.14084766265634, 145.14084766265634], is_killed: true}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [0, 300], trouble: refuses}
  maintenances:
  - !Maintenance {attribute: instance, value: g0n2, span: !Span [180, 360], node: 0, planned_s: 142.5583153595822, called_off_s: 213.62841590323205}

# A fallback got a resolution that an earlier message had had.
---
seed: 5
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: chat, kind: msteamsv2, is_strict: true, answer_s: 0.5}}, !Outlet {server: !Server {
            host: pager, kind: webhook}}], fallback: !Receiver {name: spare, team: '', outlets: [!Outlet {server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 120}
  end_s: 1500
  sources:
  - !Source {alert: !Alert {name: g0n0, group: g0, severity: error}, fires: [!Span [79.8, .inf]]}
  - !Source {alert: !Alert {name: g1n0, group: g1, severity: warning}, fires: [!Span [79.8, .inf]]}
  - !Source {alert: !Alert {name: g2n0, group: g2, severity: warning}, fires: [!Span [79.8, .inf]]}
  - !Source {alert: !Alert {name: g3n0, group: g3, severity: warning}, fires: [!Span [79.8, .inf]]}
  - !Source {alert: !Alert {name: g4n0, group: g4, severity: error}, fires: [!Span [79.8, .inf]]}
  - !Source {alert: !Alert {name: g5n0, group: g5, severity: warning}, fires: [!Span [79.8, .inf]]}
  - !Source {alert: !Alert {name: g6n0, group: g6, severity: warning}, fires: [!Span [79.8, .inf]]}
  - !Source {alert: !Alert {name: g7n0, group: g7, severity: error}, fires: [!Span [79.8, .inf]]}
  - !Source {alert: !Alert {name: g8n0, group: g8, severity: info}, fires: [!Span [79.8, .inf]]}
  - !Source {alert: !Alert {name: g9n0, group: g9, severity: warning}, fires: [!Span [79.8, .inf]]}
  - !Source {alert: !Alert {name: g10n0, group: g10, severity: warning}, fires: [!Span [79.8, .inf]]}
  - !Source {alert: !Alert {name: g11n0, group: g11, severity: warning}, fires: [!Span [76.077, 140.905]], sender: script}
  - !Source {alert: !Alert {name: g12n0, group: g12, severity: unheard}, fires: [!Span [76.077, 140.905]], sender: script}
  - !Source {alert: !Alert {name: g13n0, group: g13, severity: warning}, fires: [!Span [76.077, 140.905]], sender: script}
  - !Source {alert: !Alert {name: g14n0, group: g14, severity: unheard}, fires: [!Span [76.077, 140.905]], sender: script}
  - !Source {alert: !Alert {name: g15n0, group: g15, severity: unheard}, fires: [!Span [76.077, 140.905]], sender: script}
  - !Source {alert: !Alert {name: g16n0, group: g16, severity: info}, fires: [!Span [76.077, 140.905]], sender: script}
  - !Source {alert: !Alert {name: g17n0, group: g17, severity: warning}, fires: [!Span [76.077, 140.905]], sender: script}
  - !Source {alert: !Alert {name: g18n0, group: g18, severity: warning}, fires: [!Span [76.077, 140.905]], sender: script}
  - !Source {alert: !Alert {name: g19n0, group: g19, severity: warning}, fires: [!Span [76.077, 140.905]], sender: script}
  - !Source {alert: !Alert {name: g20n0, group: g20, severity: unheard}, fires: [!Span [76.077, 140.905]], sender: script}
  - !Source {alert: !Alert {name: g21n0, group: g21, severity: unheard}, fires: [!Span [76.077, 140.905]], sender: script}
  - !Source {alert: !Alert {name: g22n0, group: g22, severity: error}, fires: [!Span [83.529, 193.68400000000003]], sender: script}
  - !Source {alert: !Alert {name: g23n0, group: g23, severity: unheard}, fires: [!Span [78.338, 188.49300000000002]], sender: script}
  - !Source {alert: !Alert {name: g24n0, group: g24, severity: unheard}, fires: [!Span [86.148, 196.303]], sender: script}
  - !Source {alert: !Alert {name: g25n0, group: g25, severity: error}, fires: [!Span [88.661, 198.816]], sender: script}
  - !Source {alert: !Alert {name: g26n0, group: g26, severity: unheard}, fires: [!Span [86.89099999999999, 197.04600000000002]], sender: script}
  - !Source {alert: !Alert {name: g27n0, group: g27, severity: warning}, fires: [!Span [89.97, 200.125]], sender: script}
  - !Source {alert: !Alert {name: g28n0, group: g28, severity: warning}, fires: [!Span [77.97, 188.125]], sender: script}
  - !Source {alert: !Alert {name: g29n0, group: g29, severity: warning}, fires: [!Span [75.006, 185.161]], sender: script}
  - !Source {alert: !Alert {name: g30n0, group: g30, severity: error}, fires: [!Span [84.949, 195.104]], sender: script}
  - !Source {alert: !Alert {name: g31n0, group: g31, severity: info}, fires: [!Span [80.222, 190.377]], sender: script}
  - !Source {alert: !Alert {name: g32n0, group: g32, severity: warning}, fires: [!Span [89.208, 199.363]], sender: script}
  - !Source {alert: !Alert {name: g33n0, group: g33, severity: critical}, fires: [!Span [194.478, .inf]]}
  - !Source {alert: !Alert {name: g34n0, group: g34, severity: critical}, fires: [!Span [152.68, .inf]], sender: script}
  - !Source {alert: !Alert {name: g35n0, group: g35, severity: critical}, fires: [!Span [207.894, .inf]]}
  - !Source {alert: !Alert {name: g35n1, group: g35, severity: critical}, fires: [!Span [204.02, .inf]], sender: script}
  - !Source {alert: !Alert {name: g35n2, group: g35, severity: warning}, fires: [!Span [173.52, .inf]]}
  - !Source {alert: !Alert {name: g38n0, group: g38, severity: error}, fires: [!Span [107.079, 151.602]], sender: script}
  - !Source {alert: !Alert {name: g38n1, group: g38, severity: unheard}, fires: [!Span [118.043, .inf]], sender: script}
  - !Source {alert: !Alert {name: g38n2, group: g38, severity: info}, fires: [!Span [201.354, 252.737], !Span [336.676, 349.54]]}
  - !Source {alert: !Alert {name: g41n0, group: g41, severity: info}, fires: [!Span [229.388, 460.789]], sender: script}
  - !Source {alert: !Alert {name: g41n1, group: g41, severity: warning}, fires: [!Span [100.857, 257.789]]}
  - !Source {alert: !Alert {name: g41n2, group: g41, severity: info}, fires: [!Span [147.064, 174.297], !Span [360.0, .inf]], sender: script}
  silences:
  - !Silence {attribute: group, value: g9, span: !Span [195.73112308377455, 385.47660276005365]}
  - !Silence {attribute: instance, value: g25n0, span: !Span [89.60370362334388, 261.11631781506617]}
  - !Silence {attribute: instance, value: g8n0, span: !Span [196.2582920854545, 330.73786053384185]}
  reloads_s:
  - 188.3401240767414
  downtimes:
  - !Downtime {node: 0, span: !Span [85.72932263062529, 86.72932263062529], is_killed: true}
  - !Downtime {node: 0, span: !Span [217.2767029703659, 247.2767029703659], is_killed: true}
---
seed: 3247
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback_after_s: 120}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: lead, kind: webhook}}], min_age_s: 300}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 30
    probe_interval_s: 10
  end_s: 1800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [117.007, 135.637], !Span [162.042, 181.561], !Span [205.291, 223.922],
      !Span [248.904, 270.555], !Span [295.129, 313.649], !Span [341.102, 360.965], !Span [385.447, 405.816], !Span [431.909, 451.085], !Span [474.529, 494.527],
      !Span [517.272, 538.07], !Span [562.034, 581.13], !Span [605.616, 625.124], !Span [649.458, 670.15], !Span [697.428, 716.988], !Span [740.913, 760.441], !Span [
        786.048, 805.291], !Span [831.482, 851.589], !Span [876.383, 896.498], !Span [923.266, 945.23], !Span [970.33, 989.168], !Span [1012.542, 1032.507], !Span [
        1058.876, 1077.648], !Span [1102.71, 1122.472], !Span [1147.854, 1166.153], !Span [1191.826, 1213.011], !Span [1239.904, 1260.305], !Span [1285.435, 1306.513],
      !Span [1332.935, 1353.855], !Span [1377.847, 1399.8], !Span [1425.471, 1445.381], !Span [1468.558, 1488.838], !Span [1515.354, 1533.377], !Span [1556.319, 1575.578],
      !Span [1600.304, 1621.677], !Span [1647.495, 1668.701], !Span [1691.501, 1709.62], !Span [1736.166, 1757.602], !Span [1783.771, 1802.685]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [91.735, 282.092], !Span [463.29, 679.858], !Span [879.387, 1086.248],
      !Span [1268.186, 1472.782], !Span [1690.118, 1901.442]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [376.777, 468.789], !Span [565.308, 674.97], !Span [767.547, 862.187],
      !Span [962.255, 1065.73], !Span [1160.814, 1255.176], !Span [1360.514, 1469.255], !Span [1572.472, 1662.574], !Span [1761.255, 1859.144]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, disk: '1'}, fires: [!Span [87.745, 106.154], !Span [131.436, 150.484], !Span [174.87, 196.683],
      !Span [221.235, 240.138], !Span [264.096, 284.387], !Span [307.574, 327.405], !Span [351.261, 372.093], !Span [397.8, 417.025], !Span [443.198, 462.78], !Span [
        486.971, 508.688], !Span [532.781, 553.634], !Span [576.729, 597.737], !Span [624.156, 644.97], !Span [668.644, 686.876], !Span [712.839, 731.49], !Span [
        757.082, 778.841], !Span [804.455, 823.509], !Span [850.367, 868.938], !Span [896.19, 914.653], !Span [938.501, 960.094], !Span [987.338, 1006.676], !Span [
        1030.735, 1048.929], !Span [1074.596, 1094.788], !Span [1117.582, 1135.882], !Span [1162.564, 1180.569], !Span [1206.815, 1228.622], !Span [1254.961, 1274.423],
      !Span [1297.938, 1317.602], !Span [1340.638, 1360.022], !Span [1387.416, 1408.854], !Span [1436.312, 1454.519], !Span [1480.37, 1500.85], !Span [1526.746, 1547.089],
      !Span [1570.083, 1590.16], !Span [1617.13, 1637.94], !Span [1664.362, 1685.939], !Span [1712.198, 1732.988], !Span [1759.176, 1780.664]]}
  answers:
  - !Acknowledgement {attribute: group, value: g1, at_s: 98.2512292605062}
  - !Undo {attribute: group, value: g1, at_s: 102.21245916338255}
  - !Acknowledgement {attribute: disk, value: '1', at_s: 213.1017540158159}
  - !Undo {attribute: disk, value: '1', at_s: 225.13297146340022}
  - !Acknowledgement {attribute: disk, value: '1', at_s: 441.336550378531, at_most_s: 150}
  maintenances:
  - !Maintenance {attribute: group, value: g0, span: !Span [360, 420], node: 0, planned_s: 268.78070130966626}

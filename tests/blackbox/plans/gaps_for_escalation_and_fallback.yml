# Pager, escalation receiver or fallback missed news around acknowledgements, crashes and flapping alerts.
---
seed: 638
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback: !Receiver {name: spare, team: '', outlets: [!Outlet {
            server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 30}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: deputy, kind: webhook}}, !Outlet {server: !Server {host: lead, kind: webhook}}],
      min_age_s: 300}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 30
    probe_interval_s: 10
  end_s: 1800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [110.529, 373.574], !Span [832.806, 1058.051], !Span [1498.397,
        1770.096]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [124.986, 143.345], !Span [169.374, 190.628], !Span [215.515, 235.568],
      !Span [261.194, 280.847], !Span [307.063, 326.381], !Span [353.701, 375.052], !Span [400.539, 422.278], !Span [447.171, 465.327], !Span [487.93, 506.661], !Span [
        533.589, 552.058], !Span [574.785, 595.559], !Span [621.906, 640.448], !Span [666.916, 688.247], !Span [712.183, 733.573], !Span [756.11, 774.158], !Span [
        801.212, 821.696], !Span [846.488, 866.298], !Span [890.183, 909.631], !Span [933.403, 953.92], !Span [977.458, 996.095], !Span [1022.036, 1041.407], !Span [
        1068.301, 1087.309], !Span [1114.332, 1134.88], !Span [1157.458, 1175.5], !Span [1201.561, 1219.709], !Span [1245.969, 1264.803], !Span [1291.429, 1310.285],
      !Span [1337.365, 1357.956], !Span [1382.414, 1402.927], !Span [1430.24, 1448.933], !Span [1473.57, 1494.766], !Span [1518.603, 1537.782], !Span [1562.927, 1583.281],
      !Span [1610.577, 1631.004], !Span [1655.372, 1675.091], !Span [1702.285, 1722.853], !Span [1748.062, 1766.588], !Span [1792.253, 1813.425]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [586.149, 605.195], !Span [632.615, 653.786], !Span [676.357, 697.244],
      !Span [720.215, 739.332], !Span [765.807, 786.325], !Span [808.834, 827.544], !Span [852.573, 874.471], !Span [897.232, 916.106], !Span [942.24, 963.788], !Span [
        986.393, 1007.151], !Span [1033.508, 1055.345], !Span [1081.088, 1101.363], !Span [1126.908, 1146.301], !Span [1169.394, 1190.466], !Span [1214.206, 1234.972],
      !Span [1257.99, 1277.105], !Span [1300.863, 1321.198], !Span [1343.792, 1365.293], !Span [1389.684, 1407.871], !Span [1431.402, 1452.649], !Span [1477.175,
        1496.443], !Span [1519.692, 1540.297], !Span [1563.378, 1584.304], !Span [1609.914, 1628.386], !Span [1653.312, 1673.834], !Span [1697.03, 1717.704], !Span [
        1742.757, 1761.538], !Span [1786.522, 1806.088]]}
  - !Source {alert: !Alert {name: g0n1, group: g0, severity: critical}, fires: [!Span [166.507, .inf]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, team: db, disk: '1'}, fires: [!Span [92.858, 611.32], !Span [675.599, 1170.525], !Span [1232.3,
        1794.578]]}
  downtimes:
  - !Downtime {node: 0, span: !Span [461.27449292185327, 491.27449292185327], is_killed: true}
  - !Downtime {node: 0, span: !Span [1024.7913021985587, 1025.7913021985587], is_killed: true}
  - !Downtime {node: 0, span: !Span [1198.9783534307342, 1228.9783534307342]}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [632.9082943488949, 1232.9082943488947], trouble: hangs}
  - !Outage {server: !Server {host: deputy, kind: webhook}, span: !Span [589.3256166936588, 889.3256166936588], trouble: refuses}
  answers:
  - !Acknowledgement {attribute: group, value: g0, at_s: 442.2889517144788, team: ops}
  - !Acknowledgement {attribute: group, value: g0, at_s: 309.283116113622, team: ops}
  - !Undo {attribute: group, value: g0, at_s: 468.1932641432473}
  - !Acknowledgement {attribute: group, value: g1, at_s: 1402.9633925799653}
  - !Undo {attribute: group, value: g1, at_s: 1425.9655746819617}
  - !Acknowledgement {attribute: group, value: g1, at_s: 1539.4413903515072, at_most_s: 500, team: db}
  maintenances:
  - !Maintenance {attribute: instance, value: g0n2, span: !Span [120, 420], node: 0, planned_s: 114.29519026924464, called_off_s: 393.4302778688773}
---
seed: 1078
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback: !Receiver {name: spare, team: '', outlets: [!Outlet {
            server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 120}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: lead, kind: webhook}}], min_age_s: 300}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 1
    group_interval_s: 120
    probe_interval_s: 10
  end_s: 1800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [91.026, 231.851], !Span [573.737, 720.543], !Span [1054.426, 1193.351],
      !Span [1512.322, 1661.551]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [103.686, 124.522], !Span [150.024, 170.132], !Span [196.271, 217.142],
      !Span [241.263, 263.1], !Span [290.221, 308.898], !Span [334.06, 355.839], !Span [379.855, 399.582], !Span [425.685, 447.361], !Span [471.418, 492.098], !Span [
        517.198, 535.353], !Span [557.918, 579.795], !Span [603.793, 622.01], !Span [647.71, 667.384], !Span [693.403, 712.532], !Span [739.778, 759.772], !Span [
        787.136, 808.654], !Span [835.165, 855.488], !Span [880.061, 898.553], !Span [925.515, 946.313], !Span [969.913, 990.377], !Span [1014.467, 1034.121], !Span [
        1056.816, 1076.628], !Span [1101.03, 1120.436], !Span [1144.002, 1165.842], !Span [1192.376, 1212.551], !Span [1235.524, 1256.489], !Span [1283.199, 1304.873],
      !Span [1331.521, 1349.987], !Span [1372.688, 1394.486], !Span [1420.644, 1439.315], !Span [1464.918, 1486.795], !Span [1509.922, 1529.451], !Span [1553.708,
        1573.102], !Span [1599.686, 1620.714], !Span [1645.768, 1667.752], !Span [1694.909, 1714.678], !Span [1738.9, 1760.791], !Span [1787.878, 1806.616]]}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [611.315, 806.037], !Span [990.928, 1171.493], !Span [1364.467,
        1570.727], !Span [1774.157, 1955.434]]}
  - !Source {alert: !Alert {name: g0n1, group: g0, severity: critical}, fires: [!Span [618.898, 639.262], !Span [666.206, 686.193], !Span [712.933, 733.585], !Span [
        757.868, 776.718], !Span [803.533, 822.226], !Span [845.9, 866.18], !Span [891.689, 912.226], !Span [938.636, 956.756], !Span [983.69, 1005.456], !Span [
        1028.892, 1050.224], !Span [1075.812, 1094.765], !Span [1117.317, 1138.527], !Span [1164.041, 1185.494], !Span [1209.687, 1228.338], !Span [1254.364, 1275.995],
      !Span [1299.97, 1319.524], !Span [1342.724, 1360.726], !Span [1386.506, 1405.196], !Span [1429.516, 1447.551], !Span [1471.307, 1489.75], !Span [1512.852, 1531.034],
      !Span [1554.725, 1575.158], !Span [1599.798, 1617.801], !Span [1641.945, 1663.732], !Span [1689.239, 1707.586], !Span [1732.448, 1752.732], !Span [1777.383,
        1795.85]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, team: db, disk: '1'}, fires: [!Span [109.226, 200.545], !Span [305.018, 404.107], !Span [
        513.486, 605.574], !Span [696.241, 795.193], !Span [900.921, 1002.225], !Span [1105.933, 1214.866], !Span [1318.269, 1417.831], !Span [1510.633, 1616.324],
      !Span [1720.49, 1817.352]]}
  downtimes:
  - !Downtime {node: 0, span: !Span [185.00594292424654, 186.00594292424654], is_killed: true}
  - !Downtime {node: 0, span: !Span [537.5741784106258, 937.5741784106258]}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [75.74403950074439, 375.7440395007444], trouble: hangs}
  maintenances:
  - !Maintenance {attribute: instance, value: g0n1, span: !Span [840, 960], node: 0, planned_s: 768.4871979617786, called_off_s: 882.244049537903}

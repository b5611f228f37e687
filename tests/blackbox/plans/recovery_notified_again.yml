# An old recovery passed for a relapse, and a hash that stood twice in one made the file of alerts look damaged.
---
seed: 148
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}, send_resolved: false}], fallback_after_s: 120}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: lead, kind: webhook}}], min_age_s: 300}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_interval_s: 40
    repeat_interval_s: 200
    probe_interval_s: 10
  end_s: 1800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [104.291, .inf]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [99.336, .inf]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, disk: '1'}, fires: [!Span [126.694, 147.654], !Span [171.678, 191.863], !Span [214.542, 233.261],
      !Span [255.87, 276.769], !Span [299.807, 317.876], !Span [344.582, 366.42], !Span [389.482, 410.862], !Span [435.025, 453.969], !Span [480.51, 500.264], !Span [
        523.383, 544.668], !Span [567.459, 585.952], !Span [610.111, 629.778], !Span [652.945, 671.036], !Span [696.368, 715.168], !Span [742.242, 761.761], !Span [
        787.301, 808.506], !Span [831.044, 849.45], !Span [872.875, 894.719], !Span [921.344, 939.488], !Span [962.256, 982.075], !Span [1004.762, 1024.89], !Span [
        1049.577, 1068.804], !Span [1094.524, 1113.501], !Span [1136.871, 1158.597], !Span [1181.302, 1202.453], !Span [1226.502, 1245.637], !Span [1269.79, 1290.268],
      !Span [1313.849, 1335.089], !Span [1360.084, 1378.36], !Span [1402.548, 1423.568], !Span [1450.81, 1470.349], !Span [1497.38, 1517.26], !Span [1542.209, 1561.089],
      !Span [1587.551, 1606.548], !Span [1629.631, 1648.059], !Span [1670.643, 1689.555], !Span [1712.604, 1734.153], !Span [1757.711, 1776.253], !Span [1799.041,
        1817.115]]}
  downtimes:
  - !Downtime {node: 0, span: !Span [417.713312471637, 817.713312471637]}
  - !Downtime {node: 0, span: !Span [1256.6063548016182, 1257.6063548016182]}
  - !Downtime {node: 0, span: !Span [1608.5999963690824, 1613.5999963690824], is_killed: true}
  answers:
  - !Acknowledgement {attribute: disk, value: '1', at_s: 216.7055241688007}
  - !Acknowledgement {attribute: group, value: g0, at_s: 220.81392975632113, at_most_s: 150, team: ops}
  - !Undo {attribute: group, value: g0, at_s: 552.8879278658769}
  - !Acknowledgement {attribute: disk, value: '1', at_s: 217.17168346802703}
  - !Undo {attribute: disk, value: '1', at_s: 571.79100623658}
  maintenances:
  - !Maintenance {attribute: instance, value: g0n2, span: !Span [360, 480], node: 0, planned_s: 196.46423194346448}
---
seed: 1400
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback: !Receiver {name: spare, team: '', outlets: [!Outlet {
            server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 30}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: deputy, kind: webhook}}, !Outlet {server: !Server {host: lead, kind: webhook}}],
      min_age_s: 300}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 1
    group_interval_s: 120
    repeat_interval_s: 200
    probe_interval_s: 10
  end_s: 1800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [88.043, 109.28], !Span [131.965, 152.298], !Span [176.894, 198.01],
      !Span [222.714, 243.079], !Span [267.883, 286.094], !Span [309.37, 329.425], !Span [356.783, 376.187], !Span [402.212, 423.474], !Span [446.431, 467.59], !Span [
        490.62, 512.451], !Span [539.949, 560.904], !Span [585.009, 604.164], !Span [630.004, 649.629], !Span [676.959, 696.748], !Span [723.294, 744.666], !Span [
        767.394, 788.818], !Span [812.147, 830.651], !Span [853.711, 872.613], !Span [898.081, 917.495], !Span [940.653, 961.863], !Span [986.611, 1006.965], !Span [
        1031.168, 1049.967], !Span [1074.265, 1094.848], !Span [1122.036, 1140.059], !Span [1163.364, 1183.712], !Span [1209.346, 1231.278], !Span [1255.563, 1273.652],
      !Span [1298.303, 1320.19], !Span [1344.439, 1365.148], !Span [1389.495, 1409.337], !Span [1436.228, 1457.332], !Span [1484.641, 1505.169], !Span [1528.095,
        1547.813], !Span [1574.317, 1595.281], !Span [1619.895, 1640.499], !Span [1665.814, 1686.937], !Span [1710.17, 1730.878], !Span [1754.716, 1773.848]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [85.334, 234.285], !Span [549.718, 710.241], !Span [1054.635, 1205.166],
      !Span [1524.68, 1665.32]]}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [294.597, 474.651], !Span [678.346, 884.253], !Span [1076.461, 1262.883],
      !Span [1470.049, 1673.664]]}
  - !Source {alert: !Alert {name: g0n1, group: g0, severity: critical}, fires: [!Span [806.031, 826.602], !Span [853.663, 874.125], !Span [898.902, 917.34], !Span [
        942.361, 962.709], !Span [989.869, 1008.384], !Span [1033.484, 1055.102], !Span [1081.183, 1102.867], !Span [1127.954, 1149.384], !Span [1174.41, 1195.904],
      !Span [1221.024, 1242.532], !Span [1266.517, 1286.484], !Span [1309.085, 1327.784], !Span [1352.568, 1373.051], !Span [1398.758, 1418.896], !Span [1446.03,
        1464.519], !Span [1487.809, 1509.682], !Span [1535.599, 1554.373], !Span [1578.837, 1597.441], !Span [1623.291, 1644.937], !Span [1667.895, 1688.31], !Span [
        1710.913, 1731.874], !Span [1756.78, 1775.691]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, disk: '1'}, fires: [!Span [70.617, 630.307], !Span [686.371, 1206.034], !Span [1268.259, 1793.709]]}
  downtimes:
  - !Downtime {node: 0, span: !Span [376.6528984660349, 776.6528984660349], is_killed: true}
  - !Downtime {node: 0, span: !Span [1243.7035701231734, 1244.7035701231734], is_killed: true}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [0, 300], trouble: hangs}
  - !Outage {server: !Server {host: deputy, kind: webhook}, span: !Span [143.39059398596333, 743.3905939859633], trouble: hangs}
  answers:
  - !Acknowledgement {attribute: instance, value: g0n1, at_s: 94.37281409340372, at_most_s: 150}
  - !Undo {attribute: instance, value: g0n1, at_s: 112.93881336524336}
  - !Acknowledgement {attribute: severity, value: critical, at_s: 819.6714295738387, at_most_s: 150, team: ops}
  - !Acknowledgement {attribute: group, value: g0, at_s: 92.47684390209042}
  - !Acknowledgement {attribute: group, value: g0, at_s: 95.13254337670517, at_most_s: 150}
  maintenances:
  - !Maintenance {attribute: group, value: g1, span: !Span [780, 960], node: 0, planned_s: 556.8656968997695, called_off_s: 740.4733305028703}

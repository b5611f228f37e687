# The checker expected what a replaced or killed node cannot know.
---
seed: 688
plan: !Plan
  setup: !Setup
    nodes: 2
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback: !Receiver {name: spare, team: '', outlets: [!Outlet {
            server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 240}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: deputy, kind: webhook}}, !Outlet {server: !Server {host: lead, kind: webhook}}],
      min_age_s: 120}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 1
    repeat_interval_s: 200
    probe_interval_s: 10
  end_s: 1000
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [115.169, 221.299], !Span [329.908, 428.161], !Span [536.063, 627.259],
      !Span [735.244, 834.6], !Span [931.792, 1023.239]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [120.124, 211.336], !Span [482.626, 570.259], !Span [834.306, 920.791]]}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [129.141, 220.742], !Span [329.481, 437.503], !Span [537.945, 637.386],
      !Span [727.447, 825.944], !Span [935.449, 1035.188]]}
  - !Source {alert: !Alert {name: g0n1, group: g0, severity: critical}, fires: [!Span [332.398, 920.507], !Span [977.855, 1550.382]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, disk: '1'}, fires: [!Span [97.709, 116.259], !Span [141.004, 160.041], !Span [183.751, 202.644],
      !Span [229.999, 248.578], !Span [271.842, 293.312], !Span [318.409, 336.469], !Span [359.251, 377.469], !Span [402.737, 421.94], !Span [447.87, 468.907], !Span [
        491.595, 512.434], !Span [536.297, 556.31], !Span [581.574, 603.427], !Span [628.212, 649.85], !Span [673.396, 694.225], !Span [719.137, 739.506], !Span [
        765.904, 786.174], !Span [808.902, 830.634], !Span [856.442, 878.197], !Span [903.32, 921.619], !Span [944.708, 964.758], !Span [990.113, 1008.468]], backdated_s: 3600}
  downtimes:
  - !Downtime {node: 0, span: !Span [719.9652900200281, 724.9652900200281]}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [0, 300], trouble: refuses}
  - !Outage {server: !Server {host: deputy, kind: webhook}, span: !Span [0, 300], trouble: hangs}
  answers:
  - !Acknowledgement {attribute: group, value: g0, at_s: 199.4156607052809, node: 1}
  - !Acknowledgement {attribute: group, value: g0, at_s: 206.81440728983, node: 1}
  - !Undo {attribute: instance, value: g0n1, at_s: 221.25778564830043, node: 1}
  maintenances:
  - !Maintenance {attribute: group, value: g1, span: !Span [120, 180], node: 1, planned_s: 113.87301930673709, called_off_s: 163.6971518993106}
  partitions:
  - !Partition {node: 1, span: !Span [260.1944341917716, 380.1944341917716]}
---
seed: 793
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback: !Receiver {name: spare, team: '', outlets: [!Outlet {
            server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 30}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: lead, kind: webhook}}], min_age_s: 600}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_interval_s: 40
    probe_interval_s: 10
  end_s: 1800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [98.173, 593.685], !Span [657.954, 1158.931], !Span [1214.241, 1805.057]],
    backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [115.254, 322.232], !Span [509.842, 728.058], !Span [941.229, 1133.002],
      !Span [1322.621, 1524.586], !Span [1738.906, 1939.598]]}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [239.088, .inf]]}
  - !Source {alert: !Alert {name: g0n1, group: g0, severity: critical}, fires: [!Span [829.787, 850.131], !Span [873.77, 892.944], !Span [919.269, 939.107], !Span [
        965.047, 984.813], !Span [1008.479, 1027.647], !Span [1053.587, 1071.909], !Span [1097.156, 1118.456], !Span [1143.978, 1162.713], !Span [1185.342, 1204.738],
      !Span [1229.782, 1249.922], !Span [1276.421, 1294.431], !Span [1318.82, 1340.351], !Span [1366.355, 1385.549], !Span [1412.043, 1434.023], !Span [1459.065,
        1478.909], !Span [1502.46, 1521.413], !Span [1544.72, 1563.821], !Span [1589.689, 1611.381], !Span [1637.585, 1655.977], !Span [1683.201, 1703.597], !Span [
        1727.201, 1748.329], !Span [1772.193, 1792.68]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, team: db, disk: '1'}, fires: [!Span [114.334, 276.388], !Span [624.098, 768.52], !Span [1115.515,
        1269.674], !Span [1578.093, 1742.164]]}
  downtimes:
  - !Downtime {node: 0, span: !Span [116.76368193216216, 121.76368193216216]}
  - !Downtime {node: 0, span: !Span [455.00611115235637, 485.00611115235637]}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [0, 600], trouble: hangs}
  maintenances:
  - !Maintenance {attribute: severity, value: critical, span: !Span [180, 420], node: 0, planned_s: 169.09613144623373}
---
seed: 1626
plan: !Plan
  setup: !Setup
    nodes: 2
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback_after_s: 240}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: deputy, kind: webhook}}, !Outlet {server: !Server {host: lead, kind: webhook}}],
      min_age_s: 200}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 30
    group_interval_s: 40
    repeat_interval_s: 200
    probe_interval_s: 10
  end_s: 1000
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [127.269, 629.497], !Span [690.179, 1179.28]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [121.582, 222.624], !Span [316.208, 421.077], !Span [513.127, 610.245],
      !Span [711.212, 810.725], !Span [904.877, 1010.706]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, team: db, disk: '1'}, fires: [!Span [102.166, 209.698], !Span [316.145, 412.349], !Span [
        513.752, 617.151], !Span [722.26, 819.238], !Span [909.324, 1005.623]]}
  outages:
  - !Outage {server: !Server {host: deputy, kind: webhook}, span: !Span [461.47566602938053, 761.4756660293806], trouble: refuses}
---
seed: 1893
plan: !Plan
  setup: !Setup
    nodes: 3
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}, send_resolved: false}], fallback_after_s: 240}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: deputy, kind: webhook}}, !Outlet {server: !Server {host: lead, kind: webhook}}],
      min_age_s: 120}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 1
    repeat_interval_s: 200
    probe_interval_s: 10
  end_s: 800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [80.423, 99.408], !Span [126.714, 148.587], !Span [175.576, 196.064],
      !Span [219.588, 240.23], !Span [264.908, 284.077], !Span [309.882, 329.54], !Span [354.524, 374.435], !Span [397.064, 418.522], !Span [445.152, 463.41], !Span [
        489.901, 510.825], !Span [533.895, 553.544], !Span [578.156, 598.193], !Span [623.154, 643.347], !Span [667.247, 686.435], !Span [709.695, 730.296], !Span [
        757.211, 777.143]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [84.784, .inf]]}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [197.126, 711.008], !Span [773.348, 1350.899]]}
  - !Source {alert: !Alert {name: g0n1, group: g0, severity: critical}, fires: [!Span [301.251, 319.691], !Span [347.159, 365.605], !Span [392.059, 410.269], !Span [
        437.297, 456.905], !Span [480.884, 502.503], !Span [529.223, 551.075], !Span [574.908, 595.316], !Span [620.574, 641.291], !Span [668.203, 686.723], !Span [
        711.525, 730.165], !Span [757.129, 775.903]]}
  - !Source {alert: !Alert {name: g0n21, group: g0, severity: critical, disk: '1'}, fires: [!Span [364.763, 453.099], !Span [709.214, 803.985]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, disk: '1'}, fires: [!Span [96.451, 186.095], !Span [450.889, 539.799], !Span [793.398, 878.191]]}
  downtimes:
  - !Downtime {node: 0, span: !Span [222.53363916697802, 622.533639166978], is_killed: true}
  outages:
  - !Outage {server: !Server {host: deputy, kind: webhook}, span: !Span [0, 300], trouble: hangs}
  answers:
  - !Acknowledgement {attribute: group, value: g0, at_s: 394.97263915106566, at_most_s: 150, team: ops}
  maintenances:
  - !Maintenance {attribute: group, value: g0, span: !Span [300, 660], node: 1, planned_s: 227.44923526862644}
---
seed: 1976
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}, send_resolved: false}], fallback: !Receiver {name: spare,
        team: '', outlets: [!Outlet {server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 120}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: lead, kind: webhook}}], min_age_s: 120}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 1
    probe_interval_s: 10
  end_s: 1800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [108.722, 206.314], !Span [313.928, 421.979], !Span [524.674, 618.168],
      !Span [721.415, 825.891], !Span [917.654, 1015.078], !Span [1118.374, 1219.808], !Span [1316.689, 1425.045], !Span [1524.383, 1631.817], !Span [1732.512, 1830.297]],
    backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [87.349, 189.112], !Span [289.749, 393.086], !Span [487.05, 587.129],
      !Span [691.583, 795.586], !Span [891.479, 992.395], !Span [1100.975, 1202.523], !Span [1310.736, 1411.634], !Span [1520.931, 1622.856], !Span [1729.645, 1830.673]]}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [894.272, 1144.517], !Span [1529.228, 1773.7]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, disk: '1'}, fires: [!Span [94.066, 613.761], !Span [670.647, 1182.56], !Span [1242.621, 1757.374]],
    backdated_s: 3600}
  downtimes:
  - !Downtime {node: 0, span: !Span [96.36917881373058, 97.36917881373058], is_killed: true}
  - !Downtime {node: 0, span: !Span [208.54452087809352, 608.5445208780935], is_killed: true}
  - !Downtime {node: 0, span: !Span [930.2502284493094, 931.2502284493094]}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [764.9358660070776, 1364.9358660070775], trouble: hangs}
  answers:
  - !Acknowledgement {attribute: group, value: g0, at_s: 910.5449499787987, at_most_s: 150, team: ops}
  - !Acknowledgement {attribute: group, value: g0, at_s: 923.3890948977944}
  maintenances:
  - !Maintenance {attribute: severity, value: critical, span: !Span [120, 300], node: 0, planned_s: 77.53839375806096}
---
seed: 2322
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback: !Receiver {name: spare, team: '', outlets: [!Outlet {
            server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 30}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: lead, kind: webhook}}], min_age_s: 120}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 30
    probe_interval_s: 10
  end_s: 1800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [99.529, .inf]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [110.593, 690.57], !Span [750.632, 1241.313], !Span [1301.302, 1854.703]]}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [181.748, .inf]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n1, group: g0, severity: critical}, fires: [!Span [412.928, 431.523], !Span [455.298, 476.552], !Span [499.892, 521.012], !Span [
        547.859, 568.37], !Span [594.531, 614.955], !Span [639.05, 660.674], !Span [686.246, 707.667], !Span [734.164, 755.005], !Span [781.182, 800.135], !Span [
        825.131, 843.91], !Span [870.705, 890.605], !Span [916.96, 936.848], !Span [960.069, 979.134], !Span [1006.386, 1025.023], !Span [1049.926, 1071.55], !Span [
        1098.8, 1118.652], !Span [1144.375, 1162.756], !Span [1185.918, 1207.498], !Span [1234.506, 1255.771], !Span [1279.917, 1299.622], !Span [1326.205, 1347.304],
      !Span [1373.4, 1395.242], !Span [1422.127, 1440.215], !Span [1464.573, 1482.886], !Span [1508.125, 1527.646], !Span [1551.975, 1573.896], !Span [1597.791, 1616.136],
      !Span [1641.708, 1662.668], !Span [1688.638, 1709.135], !Span [1733.119, 1751.754], !Span [1775.236, 1794.455]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, disk: '1'}, fires: [!Span [73.838, 210.27], !Span [543.243, 706.792], !Span [1031.878, 1175.798],
      !Span [1527.942, 1673.14]], backdated_s: 3600}
  downtimes:
  - !Downtime {node: 0, span: !Span [283.0919749617879, 313.0919749617879], is_killed: true}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [0, 300], trouble: fails}
  answers:
  - !Acknowledgement {attribute: severity, value: critical, at_s: 815.9472711691521, at_most_s: 150}
  - !Acknowledgement {attribute: instance, value: g0n2, at_s: 1106.1338313943843, team: ops}
  - !Undo {attribute: group, value: g0, at_s: 1115.3270722867455}

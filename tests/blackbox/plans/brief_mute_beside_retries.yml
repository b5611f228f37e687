# An alert that had joined the retries of a failing integration called the working one when its brief mute ended.
---
seed: 1928
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback: !Receiver {name: spare, team: '', outlets: [!Outlet {
            server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 120}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: deputy, kind: webhook}}, !Outlet {server: !Server {host: lead, kind: webhook}}],
      min_age_s: 600}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_interval_s: 120
    probe_interval_s: 10
  end_s: 1800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [112.862, 207.484], !Span [307.806, 401.471], !Span [501.791, 604.564],
      !Span [711.01, 813.595], !Span [923.291, 1015.169], !Span [1105.289, 1200.295], !Span [1291.025, 1390.79], !Span [1485.612, 1585.143], !Span [1685.037, 1791.036]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [122.498, .inf]]}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [415.409, .inf]]}
  - !Source {alert: !Alert {name: g0n1, group: g0, severity: critical}, fires: [!Span [225.173, 246.758], !Span [272.947, 291.858], !Span [315.986, 334.514], !Span [
        359.155, 378.855], !Span [404.881, 425.434], !Span [451.154, 472.498], !Span [496.34, 516.659], !Span [540.94, 562.186], !Span [589.468, 610.729], !Span [
        637.335, 658.861], !Span [684.414, 704.193], !Span [731.414, 751.02], !Span [774.519, 795.458], !Span [819.051, 838.794], !Span [862.963, 882.219], !Span [
        905.596, 924.018], !Span [947.193, 969.064], !Span [994.21, 1013.462], !Span [1036.97, 1058.153], !Span [1081.735, 1100.496], !Span [1124.458, 1143.223],
      !Span [1169.099, 1189.362], !Span [1213.71, 1233.782], !Span [1259.893, 1281.209], !Span [1305.097, 1323.913], !Span [1350.312, 1369.728], !Span [1392.573,
        1413.494], !Span [1437.606, 1457.324], !Span [1482.522, 1500.58], !Span [1526.868, 1546.004], !Span [1569.288, 1587.568], !Span [1614.231, 1635.285], !Span [
        1657.893, 1677.246], !Span [1702.555, 1721.708], !Span [1746.988, 1767.93], !Span [1794.934, 1815.229]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n21, group: g0, severity: critical, disk: '1'}, fires: [!Span [505.749, 707.893], !Span [920.918, 1119.787], !Span [1338.425,
        1543.198], !Span [1738.482, 1941.764]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, team: db, disk: '1'}, fires: [!Span [128.921, 229.205], !Span [324.885, 434.373], !Span [
        540.503, 635.912], !Span [736.042, 838.739], !Span [929.625, 1034.024], !Span [1133.301, 1239.042], !Span [1338.689, 1430.19], !Span [1527.022, 1621.129],
      !Span [1721.979, 1829.843]], backdated_s: 3600}
  downtimes:
  - !Downtime {node: 0, span: !Span [292.8406018756956, 322.8406018756956], is_killed: true}
  - !Downtime {node: 0, span: !Span [765.3332935928372, 766.3332935928372], is_killed: true}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [0, 300], trouble: hangs}
  - !Outage {server: !Server {host: deputy, kind: webhook}, span: !Span [0, 1800], trouble: refuses}
  answers:
  - !Acknowledgement {attribute: group, value: g0, at_s: 384.99226958331604, team: ops}
  - !Undo {attribute: group, value: g0, at_s: 405.48327826927544}
  - !Acknowledgement {attribute: disk, value: '1', at_s: 1380.6017901565435, at_most_s: 500}
  - !Undo {attribute: disk, value: '1', at_s: 1399.5876823143442}
  - !Acknowledgement {attribute: severity, value: critical, at_s: 1747.3627554532384, team: ops}

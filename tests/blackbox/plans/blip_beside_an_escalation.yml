# A group that escalated anyway left out a blip, which then had to wait for the next flush.
---
seed: 5
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}, send_resolved: false}], fallback_after_s: 120}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: lead, kind: webhook}}], min_age_s: 600}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 30
    probe_interval_s: 10
  end_s: 1800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [78.697, 325.1], !Span [720.884, 974.869], !Span [1417.834, 1671.781]],
    backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [89.598, 186.988], !Span [293.982, 399.508], !Span [505.21, 607.847],
      !Span [704.711, 814.238], !Span [917.639, 1012.893], !Span [1116.236, 1213.166], !Span [1317.067, 1414.269], !Span [1508.947, 1605.794], !Span [1715.541, 1808.595]]}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [634.813, 717.486], !Span [977.481, 1075.224], !Span [1349.397,
        1440.788], !Span [1695.048, 1787.98]]}
  - !Source {alert: !Alert {name: g0n1, group: g0, severity: critical}, fires: [!Span [421.556, 507.656], !Span [761.415, 857.083], !Span [1125.589, 1212.999], !Span [
        1498.741, 1580.457]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n21, group: g0, severity: critical, disk: '1'}, fires: [!Span [186.572, 283.159], !Span [392.32, 492.511], !Span [583.483, 679.261],
      !Span [780.424, 874.316], !Span [970.416, 1063.495], !Span [1158.383, 1257.671], !Span [1358.871, 1466.603], !Span [1576.055, 1671.198], !Span [1763.576, 1864.238]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, team: db, disk: '1'}, fires: [!Span [95.788, 116.296], !Span [139.509, 158.899], !Span [185.492,
        205.961], !Span [230.024, 248.125], !Span [271.286, 291.84], !Span [316.612, 338.262], !Span [362.248, 383.946], !Span [409.093, 429.367], !Span [454.033,
        473.717], !Span [499.531, 518.187], !Span [542.239, 561.545], !Span [587.148, 605.835], !Span [632.046, 653.016], !Span [678.717, 698.025], !Span [722.507,
        743.664], !Span [769.551, 788.027], !Span [814.961, 836.733], !Span [861.76, 879.979], !Span [905.596, 926.899], !Span [950.944, 969.578], !Span [994.624,
        1013.177], !Span [1040.095, 1058.354], !Span [1084.282, 1104.53], !Span [1128.497, 1146.902], !Span [1169.491, 1189.643], !Span [1213.479, 1231.909], !Span [
        1257.427, 1278.595], !Span [1305.614, 1327.168], !Span [1352.485, 1372.692], !Span [1398.589, 1417.182], !Span [1440.235, 1461.803], !Span [1485.296, 1505.31],
      !Span [1532.322, 1554.093], !Span [1576.964, 1596.78], !Span [1622.134, 1640.3], !Span [1662.808, 1682.894], !Span [1709.217, 1727.864], !Span [1755.175, 1774.489],
      !Span [1798.148, 1817.191]]}
  downtimes:
  - !Downtime {node: 0, span: !Span [399.5375726601384, 429.5375726601384]}
  - !Downtime {node: 0, span: !Span [918.1736320948975, 948.1736320948975], is_killed: true}
  - !Downtime {node: 0, span: !Span [1214.695371733207, 1244.695371733207]}
  maintenances:
  - !Maintenance {attribute: disk, value: '2', span: !Span [780, 1140], node: 0, planned_s: 591.270591346438}

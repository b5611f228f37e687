# A node that had been down left out an alert that the escalation receiver had got, and a peer sent it anew.
---
seed: 43
plan: !Plan
  setup: !Setup
    nodes: 3
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback: !Receiver {name: spare, team: '', outlets: [!Outlet {
            server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 240}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: lead, kind: webhook}}], min_age_s: 120}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_interval_s: 120
    probe_interval_s: 10
  end_s: 800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [99.335, 250.918], !Span [597.467, 743.155]]}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [93.277, 249.461], !Span [579.791, 727.47]]}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [93.569, 247.348], !Span [567.698, 706.113]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, disk: '1'}, fires: [!Span [70.036, 165.246], !Span [463.429, 553.515]], backdated_s: 3600}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [255.65119768449338, 855.6511976844934], trouble: fails}
  answers:
  - !Acknowledgement {attribute: severity, value: critical, at_s: 702.1498053119623, at_most_s: 500}
  - !Acknowledgement {attribute: severity, value: critical, at_s: 718.7208934505289, at_most_s: 150, node: 1}
  - !Undo {attribute: severity, value: critical, at_s: 827.0268306091244, node: 1}
  - !Acknowledgement {attribute: disk, value: '1', at_s: 671.6101778761733}
  - !Acknowledgement {attribute: disk, value: '1', at_s: 698.3234901353208, node: 2}
  - !Acknowledgement {attribute: severity, value: critical, at_s: 217.33062108320703, at_most_s: 500, node: 2, team: ops}
  - !Undo {attribute: severity, value: critical, at_s: 579.572961518839, node: 1}
  partitions:
  - !Partition {node: 2, span: !Span [198.80342974988525, 318.80342974988525]}
---
seed: 211
plan: !Plan
  setup: !Setup
    nodes: 2
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}, send_resolved: false}], fallback: !Receiver {name: spare,
        team: '', outlets: [!Outlet {server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 240}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: lead, kind: webhook}}], min_age_s: 200}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_wait_s: 1
    group_interval_s: 120
    probe_interval_s: 10
  end_s: 1000
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [104.903, 196.007], !Span [490.224, 575.621], !Span [878.6, 961.461]],
    backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [128.099, .inf]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [409.797, 497.484], !Span [762.113, 848.717]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n1, group: g0, severity: critical}, fires: [!Span [433.953, 518.203], !Span [825.992, 909.911]]}
  - !Source {alert: !Alert {name: g0n21, group: g0, severity: critical, disk: '1'}, fires: [!Span [310.547, 408.11], !Span [515.3, 608.128], !Span [700.7, 793.525],
      !Span [900.214, 1009.253]]}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, team: db, disk: '1'}, fires: [!Span [106.857, .inf]]}
  downtimes:
  - !Downtime {node: 0, span: !Span [203.04377987415359, 603.0437798741536]}
  outages:
  - !Outage {server: !Server {host: pager, kind: webhook}, span: !Span [371.35264209402396, 671.352642094024], trouble: hangs}
  answers:
  - !Acknowledgement {attribute: disk, value: '2', at_s: 482.9436080678904, node: 1, team: ops}
  - !Acknowledgement {attribute: group, value: g0, at_s: 348.40497668047317, team: ops}
  maintenances:
  - !Maintenance {attribute: group, value: g0, span: !Span [300, 360], node: 0, planned_s: 279.62895938580914}
---
seed: 251
plan: !Plan
  setup: !Setup
    nodes: 3
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: pager, kind: webhook}}], fallback_after_s: 240}
    - !Receiver {name: lead, team: ops, outlets: [!Outlet {server: !Server {host: deputy, kind: webhook}}, !Outlet {server: !Server {host: lead, kind: webhook}}],
      min_age_s: 200}
    - !Receiver {name: db, team: db, outlets: [!Outlet {server: !Server {host: db, kind: webhook}}]}
    group_interval_s: 40
    probe_interval_s: 10
  end_s: 800
  sources:
  - !Source {alert: !Alert {name: g0n11, group: g0, severity: critical, disk: '1'}, fires: [!Span [95.533, .inf]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g0n22, group: g0, severity: critical, disk: '2'}, fires: [!Span [104.372, .inf]]}
  - !Source {alert: !Alert {name: g0n12, group: g0, severity: critical, disk: '2'}, fires: [!Span [165.246, 707.833], !Span [762.045, 1337.614]]}
  - !Source {alert: !Alert {name: g0n1, group: g0, severity: critical}, fires: [!Span [348.371, 436.715], !Span [735.03, 825.361]], backdated_s: 3600}
  - !Source {alert: !Alert {name: g1n11, group: g1, severity: critical, disk: '1'}, fires: [!Span [92.575, 677.503], !Span [738.097, 1304.337]]}
  downtimes:
  - !Downtime {node: 0, span: !Span [261.7797442227004, 661.7797442227004]}
  - !Downtime {node: 2, span: !Span [852.6038705062385, 1252.6038705062385], is_killed: true, is_replaced: true}
  outages:
  - !Outage {server: !Server {host: deputy, kind: webhook}, span: !Span [92.40007541824488, 892.4000754182449], trouble: hangs}
  answers:
  - !Acknowledgement {attribute: group, value: g0, at_s: 340.8003019658304, at_most_s: 150, team: ops}
  - !Acknowledgement {attribute: group, value: g0, at_s: 405.70655038188244, at_most_s: 150, node: 2}
  - !Undo {attribute: group, value: g0, at_s: 410.4412250589182, node: 1}
  - !Acknowledgement {attribute: group, value: g1, at_s: 221.0323753267138, at_most_s: 150}

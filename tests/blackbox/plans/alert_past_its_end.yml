# An alert whose end had passed was paged as firing.
---
seed: 228
plan: !Plan
  setup: !Setup
    nodes: 3
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: chat, kind: wechat, is_strict: true}, send_resolved: false}, !Outlet {server: !Server {
            host: pager, kind: webhook}}], fallback: !Receiver {name: spare, team: '', outlets: [!Outlet {server: !Server {host: spare, kind: webhook}}]}}
    group_wait_s: 1
    group_interval_s: 300
  end_s: 1200
  sources:
  - !Source {alert: !Alert {name: g0n0, group: g0, severity: unheard}, fires: [!Span [104.329, 300.329]], sender: script}
  - !Source {alert: !Alert {name: g1n0, group: g1, severity: warning}, fires: [!Span [104.329, 300.329]], sender: script}
  - !Source {alert: !Alert {name: g2n0, group: g2, severity: unheard}, fires: [!Span [104.329, 300.329]], sender: script}
  - !Source {alert: !Alert {name: g3n0, group: g3, severity: warning}, fires: [!Span [104.329, .inf]], node: 1}
  - !Source {alert: !Alert {name: g4n0, group: g4, severity: warning}, fires: [!Span [104.329, .inf]], node: 1}
  - !Source {alert: !Alert {name: g5n0, group: g5, severity: critical}, fires: [!Span [360.859, .inf]], sender: script}
  - !Source {alert: !Alert {name: g6n0, group: g6, severity: info}, fires: [!Span [342.371, 538.371]], node: 2}
  - !Source {alert: !Alert {name: g7n0, group: g7, severity: warning}, fires: [!Span [342.371, 538.371]], node: 2}
  - !Source {alert: !Alert {name: g8n0, group: g8, severity: info}, fires: [!Span [342.371, 538.371]], node: 2}
  - !Source {alert: !Alert {name: g9n0, group: g9, severity: info}, fires: [!Span [342.371, .inf]], sender: script}
  - !Source {alert: !Alert {name: g10n0, group: g10, severity: error}, fires: [!Span [342.371, .inf]], sender: script}
  - !Source {alert: !Alert {name: g11n0, group: g11, severity: warning}, fires: [!Span [563.336, .inf]], node: 1}
  - !Source {alert: !Alert {name: g12n0, group: g12, severity: warning}, fires: [!Span [136.501, 294.464], !Span [470.663, 690.802]]}
  - !Source {alert: !Alert {name: g12n1, group: g12, severity: info}, fires: [!Span [87.747, .inf]], node: 1}
  - !Source {alert: !Alert {name: g14n0, group: g14, severity: unheard}, fires: [!Span [85.853, .inf]], node: 2}
  - !Source {alert: !Alert {name: g14n1, group: g14, severity: warning}, fires: [!Span [280.966, 291.873], !Span [551.105, 567.104]], sender: script, node: 1}
  - !Source {alert: !Alert {name: g16n0, group: g16, severity: warning}, fires: [!Span [149.773, 379.454], !Span [541.094, 633.78]]}
  - !Source {alert: !Alert {name: g16n1, group: g16, severity: unheard}, fires: [!Span [334.098, .inf]], sender: script}
  - !Source {alert: !Alert {name: g16n2, group: g16, severity: unheard}, fires: [!Span [78.982, 103.438], !Span [395.426, 561.008]], node: 1}
  silences:
  - !Silence {attribute: severity, value: unheard, span: !Span [269.5772784783345, 402.4763826592786], node: 2}
  - !Silence {attribute: group, value: g14, span: !Span [242.9812541931744, 373.40240472170785], node: 2}
  reloads_s:
  - 598.8880300504712
  outages:
  - !Outage {server: !Server {host: chat, kind: wechat, is_strict: true}, span: !Span [103.32924761819051, 303.3292476181905], trouble: maintenance, retry_after_s: 30}
  - !Outage {server: !Server {host: chat, kind: wechat, is_strict: true}, span: !Span [341.37113829103424, 541.3711382910342], trouble: maintenance, retry_after_s: 3600}

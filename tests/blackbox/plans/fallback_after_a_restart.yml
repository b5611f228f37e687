# After a restart, a fallback got one resolution twice.
---
seed: 354
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: chat, kind: dingtalk, is_strict: true, answer_s: 2.0}}, !Outlet {server: !Server {
            host: pager, kind: webhook}}], fallback: !Receiver {name: spare, team: '', outlets: [!Outlet {server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 120}
    group_wait_s: 30
    group_interval_s: 300
  end_s: 1000
  sources:
  - !Source {alert: !Alert {name: g0n0, group: g0, severity: info}, fires: [!Span [92.41300000000001, .inf]], sender: script}
  - !Source {alert: !Alert {name: g1n0, group: g1, severity: warning}, fires: [!Span [77.501, .inf]], sender: script}
  - !Source {alert: !Alert {name: g2n0, group: g2, severity: error}, fires: [!Span [94.666, .inf]], sender: script}
  - !Source {alert: !Alert {name: g3n0, group: g3, severity: error}, fires: [!Span [78.361, .inf]], sender: script}
  - !Source {alert: !Alert {name: g4n0, group: g4, severity: info}, fires: [!Span [75.52600000000001, .inf]], sender: script}
  - !Source {alert: !Alert {name: g5n0, group: g5, severity: error}, fires: [!Span [82.855, .inf]], sender: script}
  - !Source {alert: !Alert {name: g6n0, group: g6, severity: unheard}, fires: [!Span [78.686, .inf]], sender: script}
  - !Source {alert: !Alert {name: g7n0, group: g7, severity: unheard}, fires: [!Span [78.744, .inf]], sender: script}
  - !Source {alert: !Alert {name: g8n0, group: g8, severity: warning}, fires: [!Span [88.64, .inf]], sender: script}
  - !Source {alert: !Alert {name: g9n0, group: g9, severity: error}, fires: [!Span [83.38900000000001, .inf]], sender: script}
  - !Source {alert: !Alert {name: g10n0, group: g10, severity: warning}, fires: [!Span [79.10300000000001, .inf]], sender: script}
  - !Source {alert: !Alert {name: g11n0, group: g11, severity: unheard}, fires: [!Span [93.677, .inf]], sender: script}
  - !Source {alert: !Alert {name: g12n0, group: g12, severity: error}, fires: [!Span [75.899, .inf]], sender: script}
  - !Source {alert: !Alert {name: g13n0, group: g13, severity: unheard}, fires: [!Span [86.958, .inf]], sender: script}
  - !Source {alert: !Alert {name: g14n0, group: g14, severity: warning}, fires: [!Span [80.084, .inf]], sender: script}
  - !Source {alert: !Alert {name: g15n0, group: g15, severity: warning}, fires: [!Span [82.75500000000001, .inf]], sender: script}
  - !Source {alert: !Alert {name: g16n0, group: g16, severity: info}, fires: [!Span [70.461, 108.444]]}
  - !Source {alert: !Alert {name: g17n0, group: g17, severity: warning}, fires: [!Span [70.461, 108.444]]}
  - !Source {alert: !Alert {name: g18n0, group: g18, severity: unheard}, fires: [!Span [70.461, 108.444]]}
  - !Source {alert: !Alert {name: g19n0, group: g19, severity: error}, fires: [!Span [70.461, 108.444]]}
  - !Source {alert: !Alert {name: g20n0, group: g20, severity: warning}, fires: [!Span [70.461, 108.444]]}
  - !Source {alert: !Alert {name: g21n0, group: g21, severity: info}, fires: [!Span [70.461, 108.444]]}
  - !Source {alert: !Alert {name: g22n0, group: g22, severity: info}, fires: [!Span [70.461, 108.444]]}
  - !Source {alert: !Alert {name: g23n0, group: g23, severity: warning}, fires: [!Span [70.461, 108.444]]}
  - !Source {alert: !Alert {name: g24n0, group: g24, severity: error}, fires: [!Span [70.461, 108.444]]}
  - !Source {alert: !Alert {name: g25n0, group: g25, severity: warning}, fires: [!Span [70.461, 108.444]]}
  - !Source {alert: !Alert {name: g26n0, group: g26, severity: info}, fires: [!Span [70.461, 108.444]]}
  - !Source {alert: !Alert {name: g27n0, group: g27, severity: info}, fires: [!Span [70.461, 108.444]]}
  - !Source {alert: !Alert {name: g28n0, group: g28, severity: warning}, fires: [!Span [70.461, 108.444]]}
  - !Source {alert: !Alert {name: g29n0, group: g29, severity: info}, fires: [!Span [70.461, 108.444]]}
  - !Source {alert: !Alert {name: g30n0, group: g30, severity: unheard}, fires: [!Span [70.461, 108.444]]}
  - !Source {alert: !Alert {name: g31n0, group: g31, severity: warning}, fires: [!Span [70.461, 108.444]]}
  - !Source {alert: !Alert {name: g32n0, group: g32, severity: unheard}, fires: [!Span [73.995, 253.399]]}
  - !Source {alert: !Alert {name: g33n0, group: g33, severity: error}, fires: [!Span [73.995, 253.399]]}
  - !Source {alert: !Alert {name: g34n0, group: g34, severity: unheard}, fires: [!Span [73.995, 253.399]]}
  - !Source {alert: !Alert {name: g35n0, group: g35, severity: info}, fires: [!Span [73.995, 253.399]]}
  - !Source {alert: !Alert {name: g36n0, group: g36, severity: warning}, fires: [!Span [73.995, 253.399]]}
  - !Source {alert: !Alert {name: g37n0, group: g37, severity: info}, fires: [!Span [73.995, 253.399]]}
  - !Source {alert: !Alert {name: g38n0, group: g38, severity: warning}, fires: [!Span [73.995, 253.399]]}
  - !Source {alert: !Alert {name: g39n0, group: g39, severity: warning}, fires: [!Span [73.995, 253.399]]}
  - !Source {alert: !Alert {name: g40n0, group: g40, severity: info}, fires: [!Span [73.995, 253.399]]}
  - !Source {alert: !Alert {name: g41n0, group: g41, severity: warning}, fires: [!Span [73.995, 253.399]]}
  - !Source {alert: !Alert {name: g42n0, group: g42, severity: unheard}, fires: [!Span [73.995, 253.399]]}
  - !Source {alert: !Alert {name: g43n0, group: g43, severity: warning}, fires: [!Span [73.995, 253.399]]}
  - !Source {alert: !Alert {name: g44n0, group: g44, severity: error}, fires: [!Span [73.995, 253.399]]}
  - !Source {alert: !Alert {name: g45n0, group: g45, severity: info}, fires: [!Span [73.995, 253.399]]}
  - !Source {alert: !Alert {name: g46n0, group: g46, severity: warning}, fires: [!Span [73.995, 253.399]]}
  - !Source {alert: !Alert {name: g47n0, group: g47, severity: warning}, fires: [!Span [73.995, 253.399]]}
  - !Source {alert: !Alert {name: g48n0, group: g48, severity: critical}, fires: [!Span [111.527, .inf]]}
  - !Source {alert: !Alert {name: g49n0, group: g49, severity: critical}, fires: [!Span [104.728, .inf]]}
  - !Source {alert: !Alert {name: g50n0, group: g50, severity: warning}, fires: [!Span [221.523, 330.848]], sender: script}
  - !Source {alert: !Alert {name: g51n0, group: g51, severity: info}, fires: [!Span [230.704, .inf]], sender: script}
  - !Source {alert: !Alert {name: g51n1, group: g51, severity: warning}, fires: [!Span [179.587, 305.978], !Span [372.689, 410.002]]}
  - !Source {alert: !Alert {name: g53n0, group: g53, severity: error}, fires: [!Span [120.864, 161.727], !Span [364.237, 616.425]], sender: script}
  - !Source {alert: !Alert {name: g53n1, group: g53, severity: info}, fires: [!Span [72.893, 249.178]]}
  downtimes:
  - !Downtime {node: 0, span: !Span [131.59015844078837, 161.59015844078837]}
  - !Downtime {node: 0, span: !Span [258.92058346126305, 263.92058346126305]}

# Alerts that ended while a service hung came as a backlog, and peers left room for a turn that was given back.
---
seed: 16
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: chat, kind: wechat}, send_resolved: false}], fallback: !Receiver {name: spare, team: '',
        outlets: [!Outlet {server: !Server {host: spare, kind: webhook}}]}}
    group_wait_s: 1
    group_interval_s: 120
  end_s: 1200
  sources:
  - !Source {alert: !Alert {name: g0n0, group: g0, severity: critical}, fires: [!Span [103.094, 299.094]]}
  - !Source {alert: !Alert {name: g1n0, group: g1, severity: warning}, fires: [!Span [103.094, 299.094]]}
  - !Source {alert: !Alert {name: g2n0, group: g2, severity: warning}, fires: [!Span [103.094, 299.094]]}
  - !Source {alert: !Alert {name: g3n0, group: g3, severity: unheard}, fires: [!Span [103.094, .inf]]}
  - !Source {alert: !Alert {name: g4n0, group: g4, severity: error}, fires: [!Span [103.094, .inf]]}
  - !Source {alert: !Alert {name: g5n0, group: g5, severity: warning}, fires: [!Span [307.083, .inf]]}
  - !Source {alert: !Alert {name: g6n0, group: g6, severity: unheard}, fires: [!Span [306.127, 502.127]]}
  - !Source {alert: !Alert {name: g7n0, group: g7, severity: warning}, fires: [!Span [306.127, 502.127]]}
  - !Source {alert: !Alert {name: g8n0, group: g8, severity: unheard}, fires: [!Span [306.127, 502.127]]}
  - !Source {alert: !Alert {name: g9n0, group: g9, severity: warning}, fires: [!Span [306.127, .inf]]}
  - !Source {alert: !Alert {name: g10n0, group: g10, severity: error}, fires: [!Span [306.127, .inf]]}
  - !Source {alert: !Alert {name: g11n0, group: g11, severity: critical}, fires: [!Span [528.368, .inf]], sender: script}
  - !Source {alert: !Alert {name: g12n0, group: g12, severity: error}, fires: [!Span [327.4, 428.016], !Span [452.061, .inf]], sender: script}
  - !Source {alert: !Alert {name: g13n0, group: g13, severity: critical}, fires: [!Span [297.054, 302.139], !Span [571.007, 593.127]]}
  - !Source {alert: !Alert {name: g14n0, group: g14, severity: info}, fires: [!Span [260.327, 329.119], !Span [405.73, .inf]]}
  - !Source {alert: !Alert {name: g14n1, group: g14, severity: info}, fires: [!Span [135.257, .inf]], sender: script}
  - !Source {alert: !Alert {name: g14n2, group: g14, severity: info}, fires: [!Span [137.583, 151.12], !Span [384.221, .inf]], sender: script}
  reloads_s:
  - 214.1015552846518
  outages:
  - !Outage {server: !Server {host: chat, kind: wechat}, span: !Span [102.09362685696422, 302.0936268569642], trouble: hangs, retry_after_s: 30}
  - !Outage {server: !Server {host: chat, kind: wechat}, span: !Span [305.12680522851724, 505.12680522851724], trouble: hangs, retry_after_s: 30}
---
seed: 340
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: chat, kind: wechat}}, !Outlet {server: !Server {host: pager, kind: webhook}}]}
    group_interval_s: 120
  end_s: 1200
  sources:
  - !Source {alert: !Alert {name: g0n0, group: g0, severity: warning}, fires: [!Span [74.586, 110.586]]}
  - !Source {alert: !Alert {name: g1n0, group: g1, severity: unheard}, fires: [!Span [74.586, 110.586]]}
  - !Source {alert: !Alert {name: g2n0, group: g2, severity: unheard}, fires: [!Span [74.586, 110.586]]}
  - !Source {alert: !Alert {name: g3n0, group: g3, severity: warning}, fires: [!Span [74.586, .inf]]}
  - !Source {alert: !Alert {name: g4n0, group: g4, severity: error}, fires: [!Span [74.586, .inf]]}
  - !Source {alert: !Alert {name: g5n0, group: g5, severity: unheard}, fires: [!Span [146.811, .inf]]}
  - !Source {alert: !Alert {name: g6n0, group: g6, severity: info}, fires: [!Span [168.198, .inf]]}
  - !Source {alert: !Alert {name: g6n1, group: g6, severity: error}, fires: [!Span [197.363, 362.233], !Span [418.022, .inf]]}
  - !Source {alert: !Alert {name: g6n2, group: g6, severity: warning}, fires: [!Span [85.873, 234.852], !Span [359.53, .inf]]}
  - !Source {alert: !Alert {name: g9n0, group: g9, severity: info}, fires: [!Span [135.704, 432.943], !Span [589.102, 869.343]]}
  - !Source {alert: !Alert {name: g9n1, group: g9, severity: error}, fires: [!Span [201.291, 253.181], !Span [474.919, 691.027]]}
  - !Source {alert: !Alert {name: g9n2, group: g9, severity: critical}, fires: [!Span [269.732, 415.962], !Span [596.439, 814.397]]}
  - !Source {alert: !Alert {name: g12n0, group: g12, severity: warning}, fires: [!Span [77.277, 349.637]], sender: script}
  - !Source {alert: !Alert {name: g12n1, group: g12, severity: error}, fires: [!Span [204.851, 357.168]]}
  - !Source {alert: !Alert {name: g12n2, group: g12, severity: unheard}, fires: [!Span [294.248, 522.134], !Span [589.555, .inf]]}
  silences:
  - !Silence {attribute: severity, value: warning, span: !Span [480.8637746506131, 640.7857178731084]}
  - !Silence {attribute: group, value: g6, span: !Span [285.58902826819053, 384.23463109178334]}
  - !Silence {attribute: severity, value: error, span: !Span [231.38925679072256, 334.8661932060883]}
  reloads_s:
  - 139.82723547297678
  - 442.0680000204624
  outages:
  - !Outage {server: !Server {host: chat, kind: wechat}, span: !Span [73.58620820720215, 113.58620820720215], trouble: hangs, retry_after_s: 3600}
---
seed: 414
plan: !Plan
  setup: !Setup
    nodes: 3
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: chat, kind: pushover, is_strict: true}}]}
    group_wait_s: 30
  end_s: 1200
  sources:
  - !Source {alert: !Alert {name: g0n0, group: g0, severity: info}, fires: [!Span [75.05, 111.05]], node: 2}
  - !Source {alert: !Alert {name: g1n0, group: g1, severity: error}, fires: [!Span [75.05, 111.05]], node: 2}
  - !Source {alert: !Alert {name: g2n0, group: g2, severity: warning}, fires: [!Span [75.05, 111.05]], node: 2}
  - !Source {alert: !Alert {name: g3n0, group: g3, severity: critical}, fires: [!Span [75.05, .inf]], sender: script, node: 2}
  - !Source {alert: !Alert {name: g4n0, group: g4, severity: warning}, fires: [!Span [75.05, .inf]], sender: script, node: 2}
  - !Source {alert: !Alert {name: g5n0, group: g5, severity: info}, fires: [!Span [125.097, .inf]], sender: script}
  - !Source {alert: !Alert {name: g6n0, group: g6, severity: unheard}, fires: [!Span [160.751, 196.751]]}
  - !Source {alert: !Alert {name: g7n0, group: g7, severity: error}, fires: [!Span [160.751, 196.751]]}
  - !Source {alert: !Alert {name: g8n0, group: g8, severity: warning}, fires: [!Span [160.751, 196.751]]}
  - !Source {alert: !Alert {name: g9n0, group: g9, severity: critical}, fires: [!Span [160.751, .inf]], node: 2}
  - !Source {alert: !Alert {name: g10n0, group: g10, severity: unheard}, fires: [!Span [160.751, .inf]], node: 2}
  - !Source {alert: !Alert {name: g11n0, group: g11, severity: error}, fires: [!Span [242.084, .inf]], sender: script, node: 1}
  - !Source {alert: !Alert {name: g12n0, group: g12, severity: warning}, fires: [!Span [79.842, .inf]], node: 2}
  - !Source {alert: !Alert {name: g12n1, group: g12, severity: info}, fires: [!Span [249.612, .inf]], node: 1}
  - !Source {alert: !Alert {name: g12n2, group: g12, severity: info}, fires: [!Span [330.822, 443.918]], node: 1}
  - !Source {alert: !Alert {name: g15n0, group: g15, severity: warning}, fires: [!Span [303.078, 597.568]], node: 2}
  - !Source {alert: !Alert {name: g15n1, group: g15, severity: unheard}, fires: [!Span [228.396, .inf]], sender: script}
  - !Source {alert: !Alert {name: g15n2, group: g15, severity: unheard}, fires: [!Span [318.144, .inf]], node: 1}
  - !Source {alert: !Alert {name: g18n0, group: g18, severity: warning}, fires: [!Span [186.877, 479.661]], sender: script, node: 2}
  - !Source {alert: !Alert {name: g18n1, group: g18, severity: critical}, fires: [!Span [273.267, .inf]], sender: script, node: 1}
  - !Source {alert: !Alert {name: g18n2, group: g18, severity: info}, fires: [!Span [302.807, .inf]], node: 1}
  silences:
  - !Silence {attribute: group, value: g12, span: !Span [327.0074279950858, 383.12855444409746], node: 2}
  - !Silence {attribute: instance, value: g12n1, span: !Span [569.064692674858, 682.1937348106707], node: 1}
  reloads_s:
  - 74.30902593519123
  outages:
  - !Outage {server: !Server {host: chat, kind: pushover, is_strict: true}, span: !Span [74.04975163400718, 114.04975163400718], trouble: hangs, retry_after_s: 3600}
  - !Outage {server: !Server {host: chat, kind: pushover, is_strict: true}, span: !Span [159.750612168186, 199.750612168186], trouble: hangs, retry_after_s: 30}
---
seed: 47
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: chat, kind: feishu, is_strict: true, answer_s: 0.5}}]}
  end_s: 1000
  sources:
  - !Source {alert: !Alert {name: g0n0, group: g0, severity: info}, fires: [!Span [80.425, .inf]], sender: script}
  - !Source {alert: !Alert {name: g1n0, group: g1, severity: error}, fires: [!Span [76.969, .inf]], sender: script}
  - !Source {alert: !Alert {name: g2n0, group: g2, severity: error}, fires: [!Span [87.053, .inf]], sender: script}
  - !Source {alert: !Alert {name: g3n0, group: g3, severity: unheard}, fires: [!Span [88.005, .inf]], sender: script}
  - !Source {alert: !Alert {name: g4n0, group: g4, severity: warning}, fires: [!Span [76.182, .inf]], sender: script}
  - !Source {alert: !Alert {name: g5n0, group: g5, severity: info}, fires: [!Span [87.142, .inf]], sender: script}
  - !Source {alert: !Alert {name: g6n0, group: g6, severity: warning}, fires: [!Span [90.709, .inf]], sender: script}
  - !Source {alert: !Alert {name: g7n0, group: g7, severity: warning}, fires: [!Span [75.056, .inf]], sender: script}
  - !Source {alert: !Alert {name: g8n0, group: g8, severity: warning}, fires: [!Span [87.038, .inf]], sender: script}
  - !Source {alert: !Alert {name: g9n0, group: g9, severity: warning}, fires: [!Span [90.875, .inf]], sender: script}
  - !Source {alert: !Alert {name: g10n0, group: g10, severity: unheard}, fires: [!Span [73.123, .inf]], sender: script}
  - !Source {alert: !Alert {name: g11n0, group: g11, severity: error}, fires: [!Span [75.474, .inf]], sender: script}
  - !Source {alert: !Alert {name: g12n0, group: g12, severity: unheard}, fires: [!Span [75.358, .inf]], sender: script}
  - !Source {alert: !Alert {name: g13n0, group: g13, severity: info}, fires: [!Span [89.746, .inf]], sender: script}
  - !Source {alert: !Alert {name: g14n0, group: g14, severity: info}, fires: [!Span [72.417, .inf]], sender: script}
  - !Source {alert: !Alert {name: g15n0, group: g15, severity: error}, fires: [!Span [78.325, .inf]], sender: script}
  - !Source {alert: !Alert {name: g16n0, group: g16, severity: unheard}, fires: [!Span [82.116, .inf]], sender: script}
  - !Source {alert: !Alert {name: g17n0, group: g17, severity: warning}, fires: [!Span [88.618, .inf]], sender: script}
  - !Source {alert: !Alert {name: g18n0, group: g18, severity: error}, fires: [!Span [82.64, .inf]], sender: script}
  - !Source {alert: !Alert {name: g19n0, group: g19, severity: info}, fires: [!Span [88.591, .inf]], sender: script}
  - !Source {alert: !Alert {name: g20n0, group: g20, severity: warning}, fires: [!Span [89.047, .inf]], sender: script}
  - !Source {alert: !Alert {name: g21n0, group: g21, severity: unheard}, fires: [!Span [84.339, .inf]], sender: script}
  - !Source {alert: !Alert {name: g22n0, group: g22, severity: warning}, fires: [!Span [76.28399999999999, .inf]], sender: script}
  - !Source {alert: !Alert {name: g23n0, group: g23, severity: warning}, fires: [!Span [73.512, .inf]], sender: script}
  - !Source {alert: !Alert {name: g24n0, group: g24, severity: warning}, fires: [!Span [89.252, .inf]], sender: script}
  - !Source {alert: !Alert {name: g25n0, group: g25, severity: info}, fires: [!Span [79.069, .inf]], sender: script}
  - !Source {alert: !Alert {name: g26n0, group: g26, severity: warning}, fires: [!Span [77.201, .inf]], sender: script}
  - !Source {alert: !Alert {name: g27n0, group: g27, severity: error}, fires: [!Span [79.608, .inf]], sender: script}
  - !Source {alert: !Alert {name: g28n0, group: g28, severity: unheard}, fires: [!Span [79.28, .inf]], sender: script}
  - !Source {alert: !Alert {name: g29n0, group: g29, severity: unheard}, fires: [!Span [92.076, .inf]], sender: script}
  - !Source {alert: !Alert {name: g30n0, group: g30, severity: warning}, fires: [!Span [82.881, .inf]], sender: script}
  - !Source {alert: !Alert {name: g31n0, group: g31, severity: warning}, fires: [!Span [83.801, .inf]], sender: script}
  - !Source {alert: !Alert {name: g32n0, group: g32, severity: info}, fires: [!Span [82.742, .inf]], sender: script}
  - !Source {alert: !Alert {name: g33n0, group: g33, severity: unheard}, fires: [!Span [76.91, .inf]], sender: script}
  - !Source {alert: !Alert {name: g34n0, group: g34, severity: warning}, fires: [!Span [74.707, .inf]], sender: script}
  - !Source {alert: !Alert {name: g35n0, group: g35, severity: unheard}, fires: [!Span [76.269, .inf]], sender: script}
  - !Source {alert: !Alert {name: g36n0, group: g36, severity: warning}, fires: [!Span [84.34, .inf]], sender: script}
  - !Source {alert: !Alert {name: g37n0, group: g37, severity: unheard}, fires: [!Span [91.213, .inf]], sender: script}
  - !Source {alert: !Alert {name: g38n0, group: g38, severity: error}, fires: [!Span [87.763, .inf]], sender: script}
  - !Source {alert: !Alert {name: g39n0, group: g39, severity: warning}, fires: [!Span [81.656, .inf]], sender: script}
  - !Source {alert: !Alert {name: g40n0, group: g40, severity: error}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g41n0, group: g41, severity: info}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g42n0, group: g42, severity: warning}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g43n0, group: g43, severity: info}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g44n0, group: g44, severity: warning}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g45n0, group: g45, severity: error}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g46n0, group: g46, severity: unheard}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g47n0, group: g47, severity: error}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g48n0, group: g48, severity: info}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g49n0, group: g49, severity: warning}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g50n0, group: g50, severity: info}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g51n0, group: g51, severity: warning}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g52n0, group: g52, severity: unheard}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g53n0, group: g53, severity: info}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g54n0, group: g54, severity: info}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g55n0, group: g55, severity: warning}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g56n0, group: g56, severity: error}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g57n0, group: g57, severity: error}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g58n0, group: g58, severity: info}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g59n0, group: g59, severity: unheard}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g60n0, group: g60, severity: error}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g61n0, group: g61, severity: warning}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g62n0, group: g62, severity: info}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g63n0, group: g63, severity: warning}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g64n0, group: g64, severity: error}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g65n0, group: g65, severity: warning}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g66n0, group: g66, severity: warning}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g67n0, group: g67, severity: warning}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g68n0, group: g68, severity: error}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g69n0, group: g69, severity: warning}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g70n0, group: g70, severity: error}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g71n0, group: g71, severity: unheard}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g72n0, group: g72, severity: warning}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g73n0, group: g73, severity: warning}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g74n0, group: g74, severity: info}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g75n0, group: g75, severity: warning}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g76n0, group: g76, severity: warning}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g77n0, group: g77, severity: error}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g78n0, group: g78, severity: unheard}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g79n0, group: g79, severity: info}, fires: [!Span [76.627, 114.104]]}
  - !Source {alert: !Alert {name: g80n0, group: g80, severity: error}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g81n0, group: g81, severity: info}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g82n0, group: g82, severity: warning}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g83n0, group: g83, severity: warning}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g84n0, group: g84, severity: warning}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g85n0, group: g85, severity: unheard}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g86n0, group: g86, severity: error}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g87n0, group: g87, severity: info}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g88n0, group: g88, severity: warning}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g89n0, group: g89, severity: warning}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g90n0, group: g90, severity: unheard}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g91n0, group: g91, severity: info}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g92n0, group: g92, severity: warning}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g93n0, group: g93, severity: info}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g94n0, group: g94, severity: error}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g95n0, group: g95, severity: info}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g96n0, group: g96, severity: warning}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g97n0, group: g97, severity: warning}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g98n0, group: g98, severity: unheard}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g99n0, group: g99, severity: unheard}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g100n0, group: g100, severity: unheard}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g101n0, group: g101, severity: warning}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g102n0, group: g102, severity: warning}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g103n0, group: g103, severity: error}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g104n0, group: g104, severity: info}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g105n0, group: g105, severity: warning}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g106n0, group: g106, severity: warning}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g107n0, group: g107, severity: unheard}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g108n0, group: g108, severity: info}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g109n0, group: g109, severity: unheard}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g110n0, group: g110, severity: error}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g111n0, group: g111, severity: unheard}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g112n0, group: g112, severity: info}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g113n0, group: g113, severity: warning}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g114n0, group: g114, severity: warning}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g115n0, group: g115, severity: warning}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g116n0, group: g116, severity: unheard}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g117n0, group: g117, severity: error}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g118n0, group: g118, severity: warning}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g119n0, group: g119, severity: error}, fires: [!Span [73.607, 143.691]], sender: script}
  - !Source {alert: !Alert {name: g120n0, group: g120, severity: critical}, fires: [!Span [162.174, .inf]]}
  - !Source {alert: !Alert {name: g121n0, group: g121, severity: critical}, fires: [!Span [94.045, .inf]]}
  - !Source {alert: !Alert {name: g122n0, group: g122, severity: warning}, fires: [!Span [225.369, 307.699], !Span [394.819, .inf]], sender: script}
  - !Source {alert: !Alert {name: g122n1, group: g122, severity: error}, fires: [!Span [178.287, 393.327]], sender: script}
  - !Source {alert: !Alert {name: g122n2, group: g122, severity: error}, fires: [!Span [192.048, 473.469]]}
  - !Source {alert: !Alert {name: g125n0, group: g125, severity: info}, fires: [!Span [167.732, 229.525], !Span [308.882, 399.283]]}
  - !Source {alert: !Alert {name: g125n1, group: g125, severity: info}, fires: [!Span [114.654, 309.881]], sender: script}
  - !Source {alert: !Alert {name: g125n2, group: g125, severity: info}, fires: [!Span [218.614, 463.585]]}
  - !Source {alert: !Alert {name: g128n0, group: g128, severity: critical}, fires: [!Span [131.586, 206.601], !Span [246.066, 395.481]]}
  silences:
  - !Silence {attribute: group, value: g68, span: !Span [127.51751987284139, 259.1194119167192]}
  reloads_s:
  - 134.39032281786822
  - 249.37317069339306
  downtimes:
  - !Downtime {node: 0, span: !Span [156.54937317429756, 186.54937317429756]}

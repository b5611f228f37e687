# After an outage, messages came late or in the wrong order.
---
seed: 87
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: chat, kind: rocketchat, is_strict: true}}, !Outlet {server: !Server {host: pager,
            kind: webhook}}], fallback: !Receiver {name: spare, team: '', outlets: [!Outlet {server: !Server {host: spare, kind: webhook}}]}, fallback_after_s: 120}
    group_wait_s: 1
  end_s: 1200
  sources:
  - !Source {alert: !Alert {name: g0n0, group: g0, severity: warning}, fires: [!Span [134.161, 170.161]]}
  - !Source {alert: !Alert {name: g1n0, group: g1, severity: error}, fires: [!Span [134.161, 170.161]]}
  - !Source {alert: !Alert {name: g2n0, group: g2, severity: warning}, fires: [!Span [134.161, 170.161]]}
  - !Source {alert: !Alert {name: g3n0, group: g3, severity: error}, fires: [!Span [134.161, .inf]]}
  - !Source {alert: !Alert {name: g4n0, group: g4, severity: info}, fires: [!Span [134.161, .inf]]}
  - !Source {alert: !Alert {name: g5n0, group: g5, severity: warning}, fires: [!Span [199.617, .inf]], sender: script}
  - !Source {alert: !Alert {name: g6n0, group: g6, severity: info}, fires: [!Span [267.708, 303.708]]}
  - !Source {alert: !Alert {name: g7n0, group: g7, severity: unheard}, fires: [!Span [267.708, 303.708]]}
  - !Source {alert: !Alert {name: g8n0, group: g8, severity: critical}, fires: [!Span [267.708, 303.708]]}
  - !Source {alert: !Alert {name: g9n0, group: g9, severity: error}, fires: [!Span [267.708, .inf]]}
  - !Source {alert: !Alert {name: g10n0, group: g10, severity: info}, fires: [!Span [267.708, .inf]]}
  - !Source {alert: !Alert {name: g11n0, group: g11, severity: unheard}, fires: [!Span [339.433, .inf]]}
  - !Source {alert: !Alert {name: g12n0, group: g12, severity: warning}, fires: [!Span [325.552, 484.143]]}
  - !Source {alert: !Alert {name: g13n0, group: g13, severity: error}, fires: [!Span [210.566, .inf]], sender: script}
  - !Source {alert: !Alert {name: g14n0, group: g14, severity: warning}, fires: [!Span [252.798, .inf]]}
  - !Source {alert: !Alert {name: g14n1, group: g14, severity: critical}, fires: [!Span [113.464, 148.93], !Span [303.112, 381.011], !Span [483.294, .inf]]}
  - !Source {alert: !Alert {name: g14n2, group: g14, severity: error}, fires: [!Span [168.817, .inf]]}
  silences:
  - !Silence {attribute: severity, value: error, span: !Span [300.8106487663339, 339.4565403171439]}
  - !Silence {attribute: severity, value: error, span: !Span [155.00295984048847, 319.10333664732906]}
  - !Silence {attribute: group, value: g2, span: !Span [402.5715951426853, 591.626155189765]}
  outages:
  - !Outage {server: !Server {host: chat, kind: rocketchat, is_strict: true}, span: !Span [133.16058772095678, 173.16058772095678], trouble: hangs, retry_after_s: 30}
  - !Outage {server: !Server {host: chat, kind: rocketchat, is_strict: true}, span: !Span [266.7078188562925, 306.7078188562925], trouble: hangs, retry_after_s: 3600}
---
seed: 134
plan: !Plan
  setup: !Setup
    nodes: 3
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: chat, kind: webhook}}], fallback_after_s: 30}
    group_wait_s: 1
    group_interval_s: 300
  end_s: 1200
  sources:
  - !Source {alert: !Alert {name: g0n0, group: g0, severity: warning}, fires: [!Span [158.227, 354.227]], node: 1}
  - !Source {alert: !Alert {name: g1n0, group: g1, severity: info}, fires: [!Span [158.227, 354.227]], node: 1}
  - !Source {alert: !Alert {name: g2n0, group: g2, severity: info}, fires: [!Span [158.227, 354.227]], node: 1}
  - !Source {alert: !Alert {name: g3n0, group: g3, severity: error}, fires: [!Span [158.227, .inf]], sender: script, node: 1}
  - !Source {alert: !Alert {name: g4n0, group: g4, severity: warning}, fires: [!Span [158.227, .inf]], sender: script, node: 1}
  - !Source {alert: !Alert {name: g5n0, group: g5, severity: info}, fires: [!Span [370.751, .inf]], sender: script}
  - !Source {alert: !Alert {name: g6n0, group: g6, severity: warning}, fires: [!Span [428.731, 624.731]], sender: script}
  - !Source {alert: !Alert {name: g7n0, group: g7, severity: info}, fires: [!Span [428.731, 624.731]], sender: script}
  - !Source {alert: !Alert {name: g8n0, group: g8, severity: warning}, fires: [!Span [428.731, 624.731]], sender: script}
  - !Source {alert: !Alert {name: g9n0, group: g9, severity: warning}, fires: [!Span [428.731, .inf]], sender: script, node: 1}
  - !Source {alert: !Alert {name: g10n0, group: g10, severity: error}, fires: [!Span [428.731, .inf]], sender: script, node: 1}
  - !Source {alert: !Alert {name: g11n0, group: g11, severity: critical}, fires: [!Span [659.133, .inf]], sender: script}
  - !Source {alert: !Alert {name: g12n0, group: g12, severity: critical}, fires: [!Span [113.957, 356.664], !Span [442.554, .inf]], sender: script}
  - !Source {alert: !Alert {name: g12n1, group: g12, severity: info}, fires: [!Span [250.609, .inf]], node: 1}
  - !Source {alert: !Alert {name: g12n2, group: g12, severity: error}, fires: [!Span [241.164, 261.347], !Span [372.518, 564.659], !Span [599.308, 855.259]], node: 2}
  - !Source {alert: !Alert {name: g15n0, group: g15, severity: info}, fires: [!Span [128.366, 218.108], !Span [486.474, 722.614]], sender: script, node: 2}
  - !Source {alert: !Alert {name: g15n1, group: g15, severity: unheard}, fires: [!Span [298.55, .inf]], sender: script}
  - !Source {alert: !Alert {name: g15n2, group: g15, severity: critical}, fires: [!Span [229.596, 247.088], !Span [327.339, 482.624]], node: 2}
  - !Source {alert: !Alert {name: g18n0, group: g18, severity: warning}, fires: [!Span [305.214, 580.895]], node: 2}
  - !Source {alert: !Alert {name: g18n1, group: g18, severity: warning}, fires: [!Span [234.995, .inf]], node: 1}
  - !Source {alert: !Alert {name: g18n2, group: g18, severity: info}, fires: [!Span [225.875, 355.819], !Span [438.764, 558.52]], sender: script}
  reloads_s:
  - 130.19045612013764
  - 211.68693634064618
  outages:
  - !Outage {server: !Server {host: chat, kind: webhook}, span: !Span [157.22689223881812, 357.2268922388181], trouble: maintenance, retry_after_s: 3600}
  - !Outage {server: !Server {host: chat, kind: webhook}, span: !Span [427.7310922960397, 627.7310922960397], trouble: hangs, retry_after_s: 3600}
---
seed: 155
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: chat, kind: feishu}}], fallback_after_s: 120}
    group_wait_s: 1
    group_interval_s: 120
  end_s: 1200
  sources:
  - !Source {alert: !Alert {name: g0n0, group: g0, severity: critical}, fires: [!Span [105.504, 301.504]]}
  - !Source {alert: !Alert {name: g1n0, group: g1, severity: info}, fires: [!Span [105.504, 301.504]]}
  - !Source {alert: !Alert {name: g2n0, group: g2, severity: unheard}, fires: [!Span [105.504, 301.504]]}
  - !Source {alert: !Alert {name: g3n0, group: g3, severity: warning}, fires: [!Span [105.504, .inf]], sender: script}
  - !Source {alert: !Alert {name: g4n0, group: g4, severity: warning}, fires: [!Span [105.504, .inf]], sender: script}
  - !Source {alert: !Alert {name: g5n0, group: g5, severity: warning}, fires: [!Span [338.066, .inf]], sender: script}
  - !Source {alert: !Alert {name: g6n0, group: g6, severity: warning}, fires: [!Span [340.345, 376.345]], sender: script}
  - !Source {alert: !Alert {name: g7n0, group: g7, severity: unheard}, fires: [!Span [340.345, 376.345]], sender: script}
  - !Source {alert: !Alert {name: g8n0, group: g8, severity: info}, fires: [!Span [340.345, 376.345]], sender: script}
  - !Source {alert: !Alert {name: g9n0, group: g9, severity: warning}, fires: [!Span [340.345, .inf]]}
  - !Source {alert: !Alert {name: g10n0, group: g10, severity: info}, fires: [!Span [340.345, .inf]]}
  - !Source {alert: !Alert {name: g11n0, group: g11, severity: warning}, fires: [!Span [389.671, .inf]], sender: script}
  - !Source {alert: !Alert {name: g12n0, group: g12, severity: critical}, fires: [!Span [164.431, .inf]]}
  - !Source {alert: !Alert {name: g12n1, group: g12, severity: error}, fires: [!Span [329.486, 448.166]], sender: script}
  - !Source {alert: !Alert {name: g14n0, group: g14, severity: critical}, fires: [!Span [300.072, 377.14], !Span [457.214, 610.265]]}
  - !Source {alert: !Alert {name: g14n1, group: g14, severity: info}, fires: [!Span [164.007, .inf]], sender: script}
  - !Source {alert: !Alert {name: g14n2, group: g14, severity: warning}, fires: [!Span [104.701, 394.427]]}
  - !Source {alert: !Alert {name: g17n0, group: g17, severity: error}, fires: [!Span [326.421, 576.361]]}
  - !Source {alert: !Alert {name: g17n1, group: g17, severity: unheard}, fires: [!Span [292.015, 490.345]]}
  - !Source {alert: !Alert {name: g17n2, group: g17, severity: info}, fires: [!Span [100.296, 357.835], !Span [371.053, 393.552], !Span [597.172, 774.798]]}
  silences:
  - !Silence {attribute: group, value: g7, span: !Span [357.49740334555105, 450.6058372481184]}
  - !Silence {attribute: instance, value: g2n0, span: !Span [278.7585458220857, 404.29996361357564]}
  reloads_s:
  - 173.84971682871503
  - 390.37743995718654
  outages:
  - !Outage {server: !Server {host: chat, kind: feishu}, span: !Span [104.5044152472449, 304.5044152472449], trouble: hangs, retry_after_s: 3600}
  - !Outage {server: !Server {host: chat, kind: feishu}, span: !Span [339.3448398772751, 379.3448398772751], trouble: maintenance, retry_after_s: 3600}
---
seed: 163
plan: !Plan
  setup: !Setup
    nodes: 1
    routed:
    - !Receiver {name: ops, team: ops, outlets: [!Outlet {server: !Server {host: chat, kind: msteamsv2}}], fallback: !Receiver {name: spare, team: '', outlets: [
          !Outlet {server: !Server {host: spare, kind: webhook}}]}}
    group_wait_s: 30
  end_s: 1200
  sources:
  - !Source {alert: !Alert {name: g0n0, group: g0, severity: info}, fires: [!Span [145.593, 341.593]]}
  - !Source {alert: !Alert {name: g1n0, group: g1, severity: error}, fires: [!Span [145.593, 341.593]]}
  - !Source {alert: !Alert {name: g2n0, group: g2, severity: critical}, fires: [!Span [145.593, 341.593]]}
  - !Source {alert: !Alert {name: g3n0, group: g3, severity: warning}, fires: [!Span [145.593, .inf]]}
  - !Source {alert: !Alert {name: g4n0, group: g4, severity: unheard}, fires: [!Span [145.593, .inf]]}
  - !Source {alert: !Alert {name: g5n0, group: g5, severity: critical}, fires: [!Span [395.981, .inf]]}
  - !Source {alert: !Alert {name: g6n0, group: g6, severity: unheard}, fires: [!Span [430.037, 434.037]], sender: script}
  - !Source {alert: !Alert {name: g7n0, group: g7, severity: warning}, fires: [!Span [430.037, 434.037]], sender: script}
  - !Source {alert: !Alert {name: g8n0, group: g8, severity: critical}, fires: [!Span [430.037, 434.037]], sender: script}
  - !Source {alert: !Alert {name: g9n0, group: g9, severity: unheard}, fires: [!Span [430.037, .inf]], sender: script}
  - !Source {alert: !Alert {name: g10n0, group: g10, severity: warning}, fires: [!Span [430.037, .inf]], sender: script}
  - !Source {alert: !Alert {name: g11n0, group: g11, severity: critical}, fires: [!Span [485.632, .inf]], sender: script}
  - !Source {alert: !Alert {name: g12n0, group: g12, severity: unheard}, fires: [!Span [157.839, 169.727], !Span [255.178, 352.49], !Span [562.732, 608.05]], sender: script}
  - !Source {alert: !Alert {name: g12n1, group: g12, severity: warning}, fires: [!Span [73.646, .inf]]}
  - !Source {alert: !Alert {name: g14n0, group: g14, severity: unheard}, fires: [!Span [135.163, .inf]], sender: script}
  - !Source {alert: !Alert {name: g14n1, group: g14, severity: critical}, fires: [!Span [305.984, 498.825]]}
  - !Source {alert: !Alert {name: g16n0, group: g16, severity: warning}, fires: [!Span [117.247, .inf]], sender: script}
  - !Source {alert: !Alert {name: g16n1, group: g16, severity: error}, fires: [!Span [264.794, 275.861], !Span [446.759, 700.905]]}
  - !Source {alert: !Alert {name: g16n2, group: g16, severity: critical}, fires: [!Span [319.395, .inf]]}
  silences:
  - !Silence {attribute: group, value: g10, span: !Span [145.0598275360706, 199.78433181577282]}
  - !Silence {attribute: instance, value: g16n1, span: !Span [146.77681133660738, 277.042464334696]}
  reloads_s:
  - 468.80107344332697
  outages:
  - !Outage {server: !Server {host: chat, kind: msteamsv2}, span: !Span [144.59335402815955, 344.5933540281595], trouble: hangs, retry_after_s: 3600}
  - !Outage {server: !Server {host: chat, kind: msteamsv2}, span: !Span [429.0367521433101, 437.0367521433101], trouble: refuses, retry_after_s: 30}

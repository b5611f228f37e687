"""The examples in docs/reference/alertmanager-yml.md, by the names of its sections."""

from typing import Final

EXAMPLES: Final = {
    "Global": """\
global:
  resolve_timeout: 10m
  smtp_smarthost: mail.example.org:587
  smtp_from: alerts@example.org
  smtp_auth_username: alerts@example.org
  smtp_auth_password_file: smtp-password
""",
    "Route": """\
route:
  receiver: team                # gets what no route below takes
  group_by: [alertname, cluster]
  routes:
  - matchers: [severity="critical"]
    receiver: on-call
    group_wait: 10s
    continue: true              # the next route is tried too
  - matchers: [team=~"db|storage"]
    receiver: database
""",
    "InhibitRule": """\
inhibit_rules:
- name: racks
  source_matchers: [alertname="RackDown"]
  target_matchers: [severity="warning"]
  equal: [rack]
""",
    "NamedIntervals": """\
time_intervals:
- name: nights
  time_intervals:
  - times: [{start_time: "22:00", end_time: "24:00"}, {start_time: "00:00", end_time: "07:00"}]
    location: Europe/Paris
- name: weekends
  time_intervals:
  - weekdays: [saturday, sunday]

route:
  receiver: team
  routes:
  - matchers: [severity="info"]
    mute_time_intervals: [nights, weekends]
""",
    "Tracing": """\
tracing:
  client_type: http
  endpoint: collector.example.org:4318
  sampling_fraction: 0.1
""",
    "HttpConfig": """\
global:
  http_config:
    proxy_url: http://proxy.example.org:3128
    no_proxy: localhost,.example.org
    authorization:
      credentials_file: token
""",
    "TlsConfig": """\
global:
  http_config:
    tls_config:
      ca_file: our-authority.pem
      cert_file: node.pem
      key_file: node-key.pem
""",
    "OAuth2": """\
global:
  http_config:
    oauth2:
      client_id: alertmanager
      client_secret_file: oauth2-secret
      token_url: https://login.example.org/token
      scopes: [alerts.write]
""",
}
"""Each example is a part of a valid file."""

PAGES: Final = {
    "EventRecorder": "events.md",
    "MsteamsConfig": "services.md#microsoft-teams",
    "Msteamsv2Config": "services.md#microsoft-teams",
}
"""Pages with examples elsewhere. The other kinds of receivers have headings of their own names in services.md."""

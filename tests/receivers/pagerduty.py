"""What the comparison sends to PagerDuty."""

import json

from tests.receivers.webhook import QUOTED
from tests.support.receivers import THROUGH_PROXY, Case

_V2 = "url: http://127.0.0.1:{port}/v2/enqueue\nrouting_key: R\n"
_V1 = "service_key: S\n" + THROUGH_PROXY
_EVERYTHING = """
client: '{{ .Receiver }}'
client_url: 'http://c.example/?s={{ .Status }}&a=b'
description: '{{ .GroupLabels.alertname }} <&>'
source: '{{ .CommonLabels.instance }}'
severity: '{{ .CommonLabels.severity }}'
class: '{{ .CommonLabels.job }}'
component: c
group: g
timeout: 30s
details:
  firing: '{{ len .Alerts.Firing }}'
  empty: ''
  gone: '{{ .CommonLabels.nothing }}'
  number: '1.10'
  yes: 'yes'
  not a text: 3
  float: 1e21
  1: one
  sub:
    z: '{{ .CommonLabels.job }}'
    '{{ .CommonLabels.job }}': [a, '2', ~, {b: 'c: d', a: on}]
    2: two
images:
- {src: 'http://i.example/{{ .CommonLabels.job }}.png', alt: A, href: http://i.example}
- {src: '{{ .CommonLabels.nothing }}', alt: left out}
- {src: http://i.example/2.png}
links:
- {href: 'http://l.example/{{ .CommonLabels.job }}', text: L}
- {text: left out}
- {href: http://l.example/2}
"""
_ANNOTATIONS = """
details: {firing: '{{ len .Alerts }}', long: '{{ (index .Alerts 0).Annotations.summary }}'}
description: '{{ range .Alerts }}{{ .Annotations.summary }}{{ end }}'
source: '{{ printf "%.2000s" (index .Alerts 0).Annotations.description }}'
class: '{{ (index .Alerts 0).Labels.severity }}'
"""
_TOO_LARGE = """
description: d
details:
  a: '{{ range .Alerts }}{{ range .Annotations.Values }}{{ . }}{{ . }}{{ . }}{{ . }}{{ . }}{{ . }}{{ end }}{{ end }}'
"""

CASES = {
    "one": Case(_V2, "one, resolved"),
    "several": Case(_V2, "several, one resolved, all resolved"),
    "everything": Case(_V2 + _EVERYTHING, "one, resolved"),
    "quotes": Case(_V2 + f"details: {json.dumps({'texts': QUOTED})}\n"),
    "long": Case(_V2 + _ANNOTATIONS, "long"),
    "too large": Case(_V2 + _TOO_LARGE, "long"),
    "scripts": Case(_V2 + _ANNOTATIONS, "scripts"),
    "markup": Case(_V2 + _ANNOTATIONS, "markup"),
    "markup in the details": Case(_V2, "markup"),
    "bare": Case(_V2, "bare"),
    "empty values": Case(_V2 + _ANNOTATIONS, "empty values"),
    "a key from labels": Case("url: http://127.0.0.1:{port}/\nrouting_key: 'R-{{ .CommonLabels.job }}'\n"),
    "a key in a file": Case("url: http://127.0.0.1:{port}/\nrouting_key_file: '{folder}/key'\n"),
    "global": Case("routing_key: R"),
    "tried again": Case(_V2, replies=[(500, {}, ""), (429, {}, ""), (202, {}, "")]),
    "v1, one": Case(_V1, "one, resolved"),
    "v1, everything": Case(_V1 + _EVERYTHING, "one, resolved"),
    "v1, long": Case(_V1 + _ANNOTATIONS, "long"),
    "v1, too large": Case(_V1 + _TOO_LARGE, "long"),
    "v1, markup": Case(_V1 + _ANNOTATIONS, "markup"),
    "v1, empty values": Case(_V1 + _ANNOTATIONS, "empty values"),
    "v1, a key in a file": Case("service_key_file: '{folder}/key'\n" + THROUGH_PROXY),
    "v1, tried again": Case(_V1, replies=[(403, {}, ""), (502, {}, ""), (200, {}, "")]),
}

FILES = {"key": " KEY-{{ .CommonLabels.job }}\n"}
GLOBAL = "pagerduty_url: http://127.0.0.1:{port}/global\n"
VARYING = [r'{"error": "([^"]*)"}']
"""This text replaces details that were too long."""

INTENDED = {
    "long": ["body.payload.summary"],
    "too large": ["body.payload.custom_details"],
    "v1, long": ["body.description"],
    "v1, too large": ["body.details"],
}
"""A text that is too long is fitted to the limit."""


def accept(ours, theirs):
    """Alertmanager sends the list of alerts as one text if YAML refuses a character of it. It has the same alerts."""
    events = [event.get("body") or {} for event in (ours, theirs)]
    details, their_details = ((event.get("payload") or {}).get("custom_details", {}) for event in events)
    text = their_details.get("firing")
    if isinstance(text, str) and text.startswith("[{") and json.loads(text) == details.get("firing"):
        payload = ours["body"]["payload"] | {"custom_details": details | {"firing": text}}
        return ours | {"body": ours["body"] | {"payload": payload}}
    return ours

"""What the comparison sends to webhooks."""

import json

from tests.support.receivers import THROUGH_PROXY, Case

_URL = "url: http://127.0.0.1:{port}/hook\n"

QUOTED = (
    '{{ "007" | toJson }}',
    '{{ "<é\\U0001f600>\\n\\u2028\\x7f" | toJson }}',
    "'007'",
    "'it''s'",
    ' "007"\n',
    '\t"007"',
    '""',
    "''",
    '"a" #b',
    '"a" "b"',
    '"a\nb"',
    '"a\tb"',
    r'"D:\backup"',
    r'"D:\backup\archive"',
    r'"\x41"',
    r'"a\/b"',
    r'"\u00e9"',
    r'"\ud83d\ude00"',
    "['007', \"\\x41\"]",
)
"""Rendered texts in quotes, of which some are strings of JSON."""
_FUNCTIONS = (
    '{{ list 1 "a" true 1.5 nil (list 2 3) | join "," }}',
    'pairs {{ .CommonLabels.SortedPairs | join "," }}',
    '<{{ join "," list }}|{{ join "," nil }}>',
    '{{ toDate "2006" "2020" | addDuration "-1h30m" }}',
    '{{ addDuration "-1.5ms" (toDate "2006" "1970") }}',
    '{{ addDuration "0" (toDate "2006" "none") | printf "%d %[1]T" }}',
)

CASES = {
    "one": Case(_URL, "one, resolved"),
    "several": Case(_URL, "several, one resolved, all resolved"),
    "one, then another": Case(_URL, "one, then another"),
    "without ends": Case(_URL + "send_resolved: false\n", "several, one resolved, all resolved"),
    "a few of them": Case(_URL + "max_alerts: 2\ntimeout: 5s\n", "several, one resolved, all resolved"),
    "a template in the address": Case(
        "url: 'http://127.0.0.1:{port}/{{ .CommonLabels.severity }}?n={{ len .Alerts }}'\n", "several"
    ),
    "a payload": Case(
        _URL + "payload:\n  text: '{{ .Status | toUpper }}: {{ .CommonAnnotations.summary }}'\n"
        "  count: '{{ len .Alerts }}'\n  yes: 'yes'\n  list: [1, '{{ .Receiver }}', null]\n"
        "  deeper: {b: '{{ .CommonLabels.nothing }}', a: '<&>'}\n",
        "several",
    ),
    "quotes": Case(_URL + f"payload: {json.dumps({'texts': QUOTED})}\n"),
    "join and addDuration": Case(_URL + f"payload: {json.dumps({'texts': _FUNCTIONS})}\n"),
    "long": Case(_URL, "long"),
    "scripts": Case(_URL, "scripts"),
    "markup": Case(_URL, "markup"),
    "bare": Case(_URL, "bare"),
    "empty values": Case(_URL, "empty values"),
    "file": Case("url_file: '{folder}/hook'" + THROUGH_PROXY),
}

FILES = {"hook": " https://origin.example/hooks/file \n"}

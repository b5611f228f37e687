"""What the comparison sends to Rocket.Chat."""

from tests.support.receivers import Case

_WHO = "token: T0\ntoken_id: U0\nchannel: '#ops'\n"
_CHAT = "api_url: http://127.0.0.1:{port}\n" + _WHO
_ALL = _CHAT + "send_resolved: true\n"
_TAKEN = [(200, {"Content-Type": "application/json"}, '{"ts":1,"channel":"ops","message":{},"success":true}')]

FILES = {"token": " T2\n", "user": "U2\n"}
GLOBAL = """
rocketchat_api_url: http://127.0.0.1:{port}/all//
rocketchat_token: T1
rocketchat_token_id_file: '{folder}/user'
"""

CASES = {
    "one": Case(_ALL, "one, resolved", _TAKEN),
    "not when resolved": Case(_CHAT, "one, resolved", _TAKEN),
    "several": Case(_ALL, "several, one resolved, all resolved", _TAKEN),
    "long": Case(
        _CHAT
        + "title: '{{ .CommonAnnotations }}{{ .CommonLabels }}'\n"
        + "text: '{{ range .Alerts }}{{ .Annotations.description }}{{ end }}'",
        "long",
        _TAKEN,
    ),
    "scripts": Case(_CHAT + "text: '{{ .CommonAnnotations.summary }}'", "scripts", _TAKEN),
    "markup": Case(_CHAT + "text: '{{ .CommonAnnotations.SortedPairs }}'", "markup", _TAKEN),
    "bare": Case(_CHAT, "bare", _TAKEN),
    "empty values": Case(_CHAT + "text: '{{ .CommonAnnotations.summary }}'", "empty values", _TAKEN),
    "global": Case("channel: '#ops'", "one", _TAKEN),
    "own token beside a global file": Case(_CHAT, "one", _TAKEN),
    "own files beside a global token": Case(
        "api_url: 'http://127.0.0.1:{port}/chat/?a=b'\ntoken_file: '{folder}/token'\ntoken_id_file: '{folder}/user'",
        "one",
        _TAKEN,
    ),
    "every option": Case(
        _ALL
        + """
color: '{{ .Status }}'
title: 'T {{ .Status }}'
title_link: '{{ .ExternalURL }}'
text: 'X {{ .CommonAnnotations.summary }}'
short_fields: true
emoji: ':{{ .Status }}:'
icon_url: 'http://i.example/{{ .Status }}'
image_url: 'http://j.example/{{ .Status }}'
thumb_url: 'http://t.example/{{ .Status }}'
link_names: true
fields:
- {title: 'a {{ .Status }}', value: 'b {{ .Status }}'}
- {title: a, value: b, short: false}
- {title: '{{ .CommonLabels.nothing }}', short: true}
actions:
- type: other
  text: 't {{ .Status }}'
  url: 'http://r.example/{{ .Status }}'
  imageurl: http://k.example
  iswebview: true
  webviewheightratio: full
  msg: 'm {{ .Status }}'
  msginchatwindow: true
  msgprocessingtype: sendMessage
- {text: '{{ .CommonLabels.nothing }}'}
""",
        "one, resolved",
        _TAKEN,
    ),
    "everything empty": Case(
        _CHAT + "color: ''\ntitle: ''\ntitle_link: ''\ntext: ''\nemoji: ''\nicon_url: ''", "one", _TAKEN
    ),
}

INTENDED = {"everything empty": ["body.attachments[0]"]}
"""A blank message gets the default title."""

"""What the comparison sends to Slack."""

from tests.support.receivers import THROUGH_PROXY, Case

_HOOK = "api_url: http://127.0.0.1:{port}/services/T/B/X\nsend_resolved: true\n"
_APP = "app_url: http://127.0.0.1:{port}/api/chat.postMessage\n"
_OK = [(200, {"Content-Type": "text/html"}, "ok")]
_JSON = {"Content-Type": "application/json; charset=utf-8"}
_POSTED = [
    (200, _JSON, '{"ok":true,"channel":"C1H9RESGL","ts":"1503435956.000247","message":{"text":""}}'),
]
_UPDATED = (
    "api_url: https://slack.com/api/chat.postMessage\nupdate_message: true\nsend_resolved: true\n"
    "channel: '#ops'\n" + THROUGH_PROXY + "  authorization: {credentials: xoxb-1}\n"
)

FILES = {"hook": " https://origin.example/services/T/B/Y \n", "token": "xoxb-2\n"}
GLOBAL = "slack_api_url: http://127.0.0.1:{port}/global"

CASES = {
    "one": Case(_HOOK, "one, resolved", _OK),
    "not when resolved": Case("api_url: http://127.0.0.1:{port}/hook", "one, resolved", _OK),
    "several": Case(_HOOK, "several, one resolved, all resolved", _OK),
    "long": Case(_HOOK + "title: '{{ .CommonAnnotations }}{{ .CommonLabels }}'", "long", _OK),
    "long text": Case(
        _HOOK + "text: '{{ range .Alerts }}{{ .Annotations.description }}{{ end }}'", "long", _OK
    ),
    "throttled at first": Case(_HOOK, "one", ((429, {"Retry-After": "1"}, ""), *_OK)),
    "scripts": Case(_HOOK + "text: '{{ .CommonAnnotations.summary }}'", "scripts", _OK),
    "markup": Case(_HOOK + "text: '{{ .CommonAnnotations.SortedPairs }}'", "markup", _OK),
    "bare": Case(_HOOK, "bare", _OK),
    "empty values": Case(_HOOK + "text: '{{ .CommonAnnotations.summary }}'", "empty values", _OK),
    "global": Case("channel: '#ops'", "one", _OK),
    "file": Case("api_url_file: '{folder}/hook'" + THROUGH_PROXY, "one", _OK),
    "app": Case(_APP + "app_token: xoxb-1\nchannel: C1", "one", _POSTED),
    "app with a token in a file": Case(
        _APP + "app_token_file: '{folder}/token'\nchannel: C1", "one", _POSTED
    ),
    "changed": Case(_UPDATED, "several, one resolved, all resolved", _POSTED),
    "every option": Case(
        _HOOK
        + """
channel: '#{{ .CommonLabels.job }}'
username: '{{ .Receiver }}'
color: '{{ .Status }}'
title: 'T {{ .Status }}'
title_link: '{{ .ExternalURL }}'
pretext: 'P {{ .Status }}'
text: 'X {{ .CommonAnnotations.summary }}'
message_text: 'M {{ .CommonAnnotations.summary }}'
short_fields: true
footer: 'F {{ .Status }}'
fallback: 'B {{ .Status }}'
callback_id: 'I {{ .Status }}'
icon_emoji: ':{{ .Status }}:'
icon_url: 'http://i.example/{{ .Status }}'
image_url: 'http://j.example/{{ .Status }}'
thumb_url: 'http://t.example/{{ .Status }}'
link_names: true
mrkdwn_in: [text, '{{ .Status }}']
timeout: 10s
fields:
- {title: 'a {{ .Status }}', value: 'b {{ .Status }}'}
- {title: a, value: b, short: false}
- {title: '{{ .CommonLabels.nothing }}', value: '{{ .CommonLabels.nothing }}', short: true}
actions:
- {type: button, text: 'r {{ .Status }}', url: 'http://r.example/{{ .Status }}', style: primary, name: n}
- type: 'b {{ .Status }}'
  text: 't {{ .Status }}'
  name: 'n {{ .Status }}'
  value: 'v {{ .Status }}'
  confirm: {text: 'c {{ .Status }}', title: 'd {{ .Status }}', ok_text: 'y {{ .Status }}', dismiss_text: 'no'}
- type: '{{ .CommonLabels.nothing }}'
  text: '{{ .CommonLabels.nothing }}'
  name: '{{ .CommonLabels.nothing }}'
  confirm: {text: '{{ .CommonLabels.nothing }}'}
""",
        "one, resolved",
        _OK,
    ),
    "everything empty": Case(
        _HOOK
        + """
username: ''
color: ''
title: ''
title_link: ''
pretext: ''
text: ''
footer: ''
fallback: ''
callback_id: ''
icon_emoji: ''
icon_url: ''
""",
        "one",
        _OK,
    ),
}

INTENDED = {"long text": ["body.attachments[0].text"], "everything empty": ["body.attachments[0]"]}
"""A text that is too long is fitted to the limit, and a blank message gets the default title."""

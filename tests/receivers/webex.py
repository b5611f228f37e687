"""What the comparison sends to Webex."""

from tests.support.receivers import Case

_WHO = "http_config: {authorization: {credentials: T}}\n"
_URL = "api_url: http://127.0.0.1:{port}/v1/messages\nroom_id: R\n" + _WHO

CASES = {
    "one": Case(_URL, "one, resolved"),
    "several": Case(_URL, "several, one resolved, all resolved"),
    "everything": Case(
        "api_url: 'http://127.0.0.1:{port}/a?b=c'\nsend_resolved: false\n"
        "room_id: '{{ .GroupLabels.alertname }}'\nmessage: '{{ .Status | toUpper }}'\n" + _WHO,
        "one, resolved",
    ),
    "a room that is empty": Case(_URL.replace("R", "'{{ .CommonLabels.nothing }}'")),
    "long": Case(_URL + "message: '{{ (index .Alerts 0).Annotations.description }}'\n", "long"),
    "throttled at first": Case(_URL, "one", ((429, {"Retry-After": "1"}, ""), (200, {}, "{}"))),
    "scripts": Case(_URL, "scripts"),
    "markup": Case(_URL, "markup"),
    "bare": Case(_URL, "bare"),
    "empty values": Case(_URL, "empty values"),
    "global": Case("room_id: R\n" + _WHO),
}

GLOBAL = "webex_api_url: http://127.0.0.1:{port}/global\n"

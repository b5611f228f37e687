"""What the comparison sends to incident.io."""

from tests.support.receivers import THROUGH_PROXY, Case
from tests.support.recording_server import GRANTED

_URL = "url: http://127.0.0.1:{port}/v2/alert_events/alertmanager/01H\n"
_TOKEN = "alert_source_token: TOKEN\n"
_MINE = _URL + _TOKEN

FILES = {"hook": " https://origin.example/hooks/file \n", "token": " FROM-FILE\n\n", "other": "OTHER"}

CASES = {
    "one": Case(_MINE, "one, resolved"),
    "several": Case(_MINE + "max_alerts: 0\ntimeout: 5s\n", "several, one resolved, all resolved"),
    "a token in a file": Case(_URL + "alert_source_token_file: '{folder}/token'\n"),
    "a token in http_config": Case(
        _URL + "http_config: {authorization: {type: Token, credentials_file: '{folder}/token'}}\n"
    ),
    "a token and a password": Case(_MINE + "http_config: {basic_auth: {username: me, password: PASSWORD}}\n"),
    "two tokens": Case(
        _MINE + "http_config:\n"
        "  oauth2: {client_id: me, client_secret: SECRET, token_url: 'http://127.0.0.1:{port}/token'}\n",
        replies={"POST /token": [GRANTED], "*": [(202, {}, "{}")]},
    ),
    "some of several": Case(_MINE + "max_alerts: 2\n", "several"),
    "busy at first": Case(_MINE, replies=[(429, {}, ""), (500, {}, ""), (202, {}, '{"status": "accepted"}')]),
    "long": Case(_MINE, "long"),
    "scripts": Case(_MINE, "scripts"),
    "markup": Case(_MINE, "markup"),
    "bare": Case(_MINE, "bare"),
    "empty values": Case(_MINE, "empty values"),
    "file": Case("alert_source_token: T\nurl_file: '{folder}/hook'" + THROUGH_PROXY),
}

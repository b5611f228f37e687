"""What the comparison sends to Telegram."""

from tests.support.receivers import Case
from tests.support.recording_server import Reply

_URL = "api_url: http://127.0.0.1:{port}\n"
_BOT = _URL + "bot_token: '123:ABC'\nchat_id: -1001234\n"
_SENT: Reply = (
    200,
    {},
    '{"ok": true, "result": {"message_id": 1, "date": 1, "chat": {"id": 1, "type": "group"}}}',
)
_FLOOD: Reply = (
    429,
    {},
    '{"ok": false, "error_code": 429, "description": "Too Many Requests: retry after 1", '
    '"parameters": {"retry_after": 1}}',
)
_LOST: Reply = (502, {}, "<html>")
_LINKS = '{{ range 700 }}<a href="http://a.b/c">&lt;é&#x41;</a> {{ end }}'
"""This has far more characters than Telegram allows, but fewer visible ones."""


def _case(config: str, alerts: str = "one", replies: tuple[Reply, ...] = (_SENT,)) -> Case:
    return Case(config, alerts, replies)


CASES = {
    "one": _case(_BOT, "one, resolved"),
    "several": _case(_BOT, "several, one resolved, all resolved"),
    "everything": _case(
        _URL + "bot_token_file: '{folder}/token'\nchat_id_file: '{folder}/chat'\nmessage_thread_id: 7\n"
        "message: '<b>{{ .Status }}</b> {{ .CommonLabels }}'\ndisable_notifications: true\n"
        "parse_mode: HTML\nsend_resolved: false\n",
        "one, resolved",
    ),
    "plain": _case(_BOT + "parse_mode: ''\n", "markup"),
    "markdown": _case(_BOT + "parse_mode: Markdown\n", "markup"),
    "markdown 2": _case(_BOT + "parse_mode: MarkdownV2\n", "markup"),
    "html": _case(_BOT, "markup"),
    "long": _case(_BOT + "parse_mode: ''\n", "long"),
    "long links": _case(_BOT + f"message: '{_LINKS}'\n"),
    "scripts": _case(_BOT, "scripts"),
    "bare": _case(_BOT, "bare"),
    "empty values": _case(_BOT, "empty values"),
    "refused at first": _case(_BOT, "one", (_FLOOD, _LOST, _SENT)),
    "global": _case("chat_id: 1\n"),
}

GLOBAL = "telegram_api_url: http://127.0.0.1:{port}\ntelegram_bot_token: GLOBAL\n"
FILES = {"token": "456:DEF\n", "chat": " -1005678\n"}
VARYING = ("^user-agent: (.*)",)

INTENDED = {"long": ["body.text"]}
"""A text that is too long is fitted to the limit."""

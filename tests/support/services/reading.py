"""What a reader gets of a chat's text: the characters that are shown, the links and who is mentioned.

Sources:

- api.slack.com/docs/message-formatting: three entities, and ``<...>`` for links and mentions. Other servers read
  Markdown in the same fields.
- spec.commonmark.org for Mattermost, Webex and Teams. Its extension GFM: a bare web address becomes a link as it
  stands, with any backslash in it. Discord does the same. Teams links no bare address.
- Mattermost's source, ``getExplicitMentions``: mentions are looked for in the parsed text, so no escape prevents one.
- Rocket.Chat's source, ``MarkdownText.tsx``: the HTML in an attachment is escaped before its Markdown is read.
- EvotecIT/PSTeams, issue 30: a connector's card takes underscores within a word for emphasis.
- open.feishu.cn, the Markdown of cards: special characters need entities.
- The manuals of the robots of DingTalk and WeCom list links and emphasis, and no escapes.
"""

import html
import re
from typing import NamedTuple


class Dialect(NamedTuple):
    """How a service reads a text. ``markup`` matches what it takes out of the text, unless that is escaped."""

    markup: str
    has_backslashes: bool = False
    has_entities: bool = False
    links_bare_addresses: bool = True


class Reading(NamedTuple):
    text: str
    hidden_targets: list[str]
    mentioned: list[str]


_LINK = r"\[(?P<label>(?:\\.|[^\]])*)\]\((?P<target>[^)\s]*)\)"
_DEFINITION = r"\[[^\]\\]+\]: *(?P<defined>\w+://\S+)"
_TAG = r"<(?=[@!/A-Za-z])(?P<tag>[^<>]*)>"
_MARKDOWN = r"\*(?!\.\w)|`|~~|\|\||(?<![^\W_])_|_(?![^\W_])|^[-#>] "
_COMMONMARK = Dialect(f"{_TAG}|{_MARKDOWN}", has_backslashes=True, has_entities=True)
_WITHOUT_ESCAPES = Dialect(f"{_TAG}|{_MARKDOWN}")
DIALECTS = {
    "dingtalk": _WITHOUT_ESCAPES,
    "discord": _COMMONMARK._replace(has_entities=False),
    "feishu": _COMMONMARK._replace(has_backslashes=False),
    "mattermost": _COMMONMARK,
    "msteams": _COMMONMARK._replace(markup=f"{_COMMONMARK.markup}|_", links_bare_addresses=False),
    "msteamsv2": _COMMONMARK._replace(markup=rf"{_COMMONMARK.markup}|\{{\{{", links_bare_addresses=False),
    "rocketchat": Dialect(_MARKDOWN, has_backslashes=True),
    "slack": Dialect(_TAG, has_entities=True),
    "webex": _COMMONMARK,
    "wechat": Dialect(_TAG),
    "wecom": _WITHOUT_ESCAPES,
}
"""The mock of Telegram reads its parse modes itself."""
_MAY_HIDE_NO_TARGET = ("telegram", "wechat")
"""The default messages of these kinds are no Markdown."""


def read(kind: str, sent: str) -> Reading:
    """Read a text that has arrived at the mock of a kind with its default settings."""
    dialect = DIALECTS.get(kind, Dialect("(?!)"))
    pieces = [
        r"\\(?P<escaped>[^\w\s]|_)" * dialect.has_backslashes,
        r"(?P<entity>&#?\w+;)" * dialect.has_entities,
        f"{_LINK}|{_DEFINITION}" * (kind not in _MAY_HIDE_NO_TARGET),
        r"(?P<address>\bhttps?://[^\s<]+)" * dialect.links_bare_addresses,
        dialect.markup,
    ]
    hidden_targets = []

    def shown(piece: re.Match[str]) -> str:
        parts = piece.groupdict("")
        if target := parts.get("target"):
            label = read(kind, parts["label"]).text
            hidden_targets.extend([target] * (label != target))
            return label
        hidden_targets.extend(filter(None, (parts.get("defined"), parts.get("tag"))))
        return parts.get("escaped") or parts.get("address") or html.unescape(parts.get("entity", ""))

    text = re.sub("|".join(filter(None, pieces)), shown, sent, flags=re.MULTILINE)
    return Reading(text, hidden_targets, re.findall(r"(?<![A-Za-z0-9/])@(\w+)|/@(all|here|channel)\b", text))

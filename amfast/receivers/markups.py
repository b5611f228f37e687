"""Writes a line of a notice so that a chat shows it as it is, and people can copy its hosts, addresses and links.

Take ``@ann: *see* https://wiki.example/a_b on db1.example``. For Markdown, the stars get a backslash. The host has
nothing to escape. The web address stays whole, because a chat that links it would take a backslash for a part of it.
Only the ``@`` becomes its full-width twin: Mattermost and Telegram look for mentions after they have removed the
escapes, and any chat may be bridged to such a one.
"""

import re
from collections.abc import Callable
from typing import Final, NamedTuple
from urllib.parse import quote

from amfast.receivers.foreign_text import HIDING, LINK, MENTION, NOT_EVERYBODY, widening

_UNDERSCORE: Final = r"(?<![^\W_])_|_(?![^\W_])"
"""An underscore within a word, as in ``node_down``, begins no emphasis."""
_BLOCK: Final = r"^[-+=#]|(?<=^\d)[.)](?= |$)|(?<=^\d\d)[.)](?= |$)"
"""These begin a list, a rule or a heading."""
MARKDOWN_MARKS: Final = rf"[\\*`~|$\[\]]|(?<=\])\(|{_UNDERSCORE}|{_BLOCK}"
"""The characters that begin markup in Markdown, apart from those of HTML and the mark of a quotation."""
DEFINITION: Final = r"(?<=\]):(?= ?$)"
"""``[wiki]: https://x.example`` would turn each ``[wiki]`` into a link. An escape gets the text up to the address."""
HTML_MARKS: Final = r"[<>]|&(?=#?\w+;)"

_INVISIBLE: Final = re.compile(r"[\s\x00-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]+")
"""Blanks, control characters, and the marks that turn the direction of writing."""
_WEB_ADDRESS: Final = re.compile(r"(\bhttps?://\S+)")
_MARKUP_IN_ADDRESS: Final = re.compile(
    rf"(?P<spared>^https?://\[[0-9A-Fa-f:.]+\](?=[:/]|$)|(?<!/)/@{NOT_EVERYBODY})"
    rf"|[<>\[\]\\*`|@]|~(?=~)|{_UNDERSCORE}|&(?=#?\w+;)"
)
"""This spares the brackets of an IPv6 host, and a path such as ``/@ann``."""
_without_mentions: Final = widening(MENTION)


class Markup(NamedTuple):
    """How a service is kept from reading markup in a text."""

    escape: Callable[[str], str]
    escapes_addresses: bool = False
    """Whether the service also removes escapes from a web address. Otherwise that is percent-encoded where needed."""

    def line(self, text: str) -> str:
        """Return the text as one line that has no markup and mentions nobody."""
        text = _INVISIBLE.sub(" ", text).strip()
        if self.escapes_addresses:
            return self.escape(_without_mentions(text))
        # The split leaves the web addresses at the odd positions.
        return "".join(
            _MARKUP_IN_ADDRESS.sub(percent_encoded, part)
            if position % 2
            else self.escape(_without_mentions(part))
            for position, part in enumerate(_WEB_ADDRESS.split(text))
        )


def percent_encoded(mark: re.Match[str]) -> str:
    """Encode a character of a web address, which then leads to the same place. The group ``spared`` stays."""
    return mark["spared"] or quote(mark[0], safe="", errors="replace").replace("~", "%7E").replace("_", "%5F")


def escaping(*, by_backslash: str = "(?!)", by_entity: str = "(?!)") -> Callable[[str], str]:
    r"""Return what escapes the single characters that two patterns match: a star as ``\*`` or as ``&#42;``."""
    marks = re.compile(f"(?P<entity>{by_entity})|{by_backslash}")
    return lambda text: marks.sub(
        lambda mark: f"&#{ord(mark[0])};" if mark["entity"] else f"\\{mark[0]}", text
    )


COMMONMARK: Final = Markup(escaping(by_backslash=MARKDOWN_MARKS, by_entity=HTML_MARKS))
PLAIN_WITH_TAGS: Final = Markup(widening("<(?=[A-Za-z/!])"))
"""The plain text of WeChat and WeCom, which takes ``<a href>`` for a link and has no escape for it."""
WITHOUT_ESCAPES: Final = Markup(
    widening(
        r"<(?![\s\d=])|^>|&(?=#?\w+;)|\*(?!\.\w)|`|\\(?![^\W_])",
        _UNDERSCORE,
        _BLOCK,
        LINK,
        DEFINITION,
        HIDING,
    )
)
"""Markdown without documented escapes, and that of an unknown service. Its marks get their full-width twins."""

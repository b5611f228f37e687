"""Who a mail is from and to, as people write it: ``a@x, Ops <ops@x>, "B, C" <b@x>`` (RFC 5322)."""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import lru_cache
from typing import Final, NamedTuple

_COMMENT: Final = r"\((?:[^()\\]|\\.|\((?:[^()\\]|\\.)*+\))*+\)"
"""Within it another one may stand."""
_BLANK: Final = rf"(?:[ \t\r\n]|{_COMMENT})*+"
"""Blanks and comments."""
_ATOM: Final = r'[^\x00-\x20\x7f()<>\[\]:;@\\,."\ud800-\udfff]++'
_QUOTED: Final = r'"(?:[^"\\]|\\.)*+"'
_QUOTED_LOCAL: Final = r'"(?:[^"\\\x00-\x1f\x7f]|\\[ -~])++"'
_DOTTED: Final = rf"{_ATOM}(?:\.{_ATOM})*+"
_WHERE: Final = rf"(?:{_QUOTED_LOCAL}|{_DOTTED})@[ \t]*+(?:{_DOTTED}|\[[^\[\]\\\s]*+\])"
_NAME: Final = rf"(?:(?:{_QUOTED}|\.|{_ATOM}){_BLANK})"
_BOX: Final = re.compile(
    rf"(?:(?P<bare>{_WHERE})|(?P<name>{_NAME}*+)<{_BLANK}(?P<angled>{_WHERE}){_BLANK}>){_BLANK}", re.DOTALL
)
_GROUP: Final = re.compile(rf"{_NAME}++:{_BLANK}", re.DOTALL)
_SEPARATORS: Final = re.compile(rf"(?:[,;]{_BLANK})*+", re.DOTALL)
_SEPARATOR: Final = re.compile("[,;]")
_ENTRY: Final = re.compile("[^,;]*")
_BLANKS: Final = re.compile(_BLANK, re.DOTALL)
_PARTS_OF_NAME: Final = re.compile(rf"({_QUOTED})|{_COMMENT}|([^\s\"(]++)", re.DOTALL)
_SHOWN_CHARS: Final = 40
_LISTS_REMEMBERED: Final = 100
"""A node mails to the same addresses again and again."""


class Mailbox(NamedTuple):
    """An address, and the name beside it."""

    name: str
    address: str


@lru_cache(_LISTS_REMEMBERED)
def mailboxes(text: str) -> tuple[Sequence[Mailbox], Sequence[str]]:
    """All that are listed, those of groups too; and what is wrong with entries that are none."""
    found: list[Mailbox] = []
    problems: list[str] = []
    at = _skip(_SEPARATORS, text, _skip(_BLANKS, text, 0))
    while at < len(text):
        if group := _GROUP.match(text, at):
            at = _skip(_SEPARATORS, text, group.end())
            continue
        box = _BOX.match(text, at)
        if box is None:
            problems.append(f"no address at {_shown(text, at)}")
            at = _skip(_ENTRY, text, at)
        else:
            local, _, domain = (box["bare"] or box["angled"]).rpartition("@")
            found.append(Mailbox(_plain(box["name"] or ""), f"{local}@{domain.strip()}"))
            at = box.end()
            if not _SEPARATOR.match(text, at) and at < len(text):
                problems.append(f"a comma is missing before {_shown(text, at)}")
        at = _skip(_SEPARATORS, text, at)
    return found, problems


def _skip(pattern: re.Pattern[str], text: str, at: int) -> int:
    found = pattern.match(text, at)
    return at if found is None else found.end()


def _shown(text: str, at: int) -> str:
    rest = text[at : at + _SHOWN_CHARS]
    return repr(f"{rest}…" if at + _SHOWN_CHARS < len(text) else rest)


def _plain(name: str) -> str:
    """The name without quotes and comments."""
    words = (quoted or word for quoted, word in _PARTS_OF_NAME.findall(name))
    return " ".join(re.sub(r"\\(.)", r"\1", word[1:-1]) if word[0] == '"' else word for word in words if word)

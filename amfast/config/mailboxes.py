"""Parses address lists such as ``a@x, Ops <ops@x>, "B, C" <b@x>`` (RFC 5322)."""

import re
from collections.abc import Sequence
from functools import lru_cache
from typing import Final, NamedTuple

from amfast.runtime.host_names import ascii_host

_COMMENT: Final = r"\((?:[^()\\]|\\.|\((?:[^()\\]|\\.)*+\))*+\)"
"""A comment may contain one more level of comments."""
_BLANK: Final = rf"(?:[ \t\r\n]|{_COMMENT})*+"
"""This matches white space and comments."""
_ATOM: Final = r'[^\x00-\x20\x7f()<>\[\]:;@\\,."\ud800-\udfff]++'
_QUOTED: Final = r'"(?:[^"\\]|\\.)*+"'
_QUOTED_LOCAL: Final = r'"(?:[^"\\\x00-\x1f\x7f]|\\[ -~])++"'
_DOTTED: Final = rf"{_ATOM}(?:\.{_ATOM})*+"
_ADDRESS: Final = rf"(?:{_QUOTED_LOCAL}|{_DOTTED})@[ \t]*+(?:{_DOTTED}|\[[^\[\]\\\s]*+\])"
_NAME: Final = rf"(?:(?:{_QUOTED}|\.|{_ATOM}){_BLANK})"
_BOX: Final = re.compile(
    rf"(?:(?P<bare>{_ADDRESS})|(?P<name>{_NAME}*+)<{_BLANK}(?P<angled>{_ADDRESS}){_BLANK}>){_BLANK}",
    re.DOTALL,
)
_GROUP: Final = re.compile(rf"{_NAME}++:{_BLANK}", re.DOTALL)
_SEPARATORS: Final = re.compile(rf"(?:[,;]{_BLANK})*+", re.DOTALL)
_SEPARATOR: Final = re.compile("[,;]")
_ENTRY: Final = re.compile("[^,;]*")
_BLANKS: Final = re.compile(_BLANK, re.DOTALL)
_PARTS_OF_NAME: Final = re.compile(rf"({_QUOTED})|{_COMMENT}|([^\s\"(]++)", re.DOTALL)
_EXCERPT_CHARS: Final = 40
_LISTS_CACHED: Final = 100
"""Parsed lists are cached, because a node mails the same addresses again and again."""


class Mailbox(NamedTuple):
    """An address with its display name."""

    name: str
    address: str


@lru_cache(_LISTS_CACHED)
def mailboxes(text: str) -> tuple[Sequence[Mailbox], Sequence[str]]:
    """Return the mailboxes of a list, including those in groups, and an error text for each malformed entry."""
    boxes: list[Mailbox] = []
    problems: list[str] = []
    position = _skip(_SEPARATORS, text, _skip(_BLANKS, text, 0))
    while position < len(text):
        if group := _GROUP.match(text, position):
            position = _skip(_SEPARATORS, text, group.end())
            continue
        box = _BOX.match(text, position)
        if box is None:
            problems.append(f"no address at {_excerpt(text, position)}")
            position = _skip(_ENTRY, text, position)
        else:
            local, _, domain = (box["bare"] or box["angled"]).rpartition("@")
            boxes.append(Mailbox(_display_name(box["name"] or ""), f"{local}@{domain.strip()}"))
            position = box.end()
            if not _SEPARATOR.match(text, position) and position < len(text):
                problems.append(f"a comma is missing before {_excerpt(text, position)}")
        position = _skip(_SEPARATORS, text, position)
    return boxes, problems


def sender_problem(text: str) -> str:
    """Return why a text is not exactly one mailbox, or "" if it is."""
    boxes, problems = mailboxes(text)
    if problems:
        return problems[0]
    return "" if len(boxes) == 1 else f"it has {len(boxes)}"


def ascii_address(address: str) -> str:
    """Return the address with its domain in IDNA form. Raises ValueError if the local part is not ASCII."""
    if address.isascii():
        return address
    local, _, domain = address.rpartition("@")
    return f"{local.encode('ascii').decode()}@{ascii_host(domain)}"


def _skip(pattern: re.Pattern[str], text: str, position: int) -> int:
    match = pattern.match(text, position)
    return position if match is None else match.end()


def _excerpt(text: str, position: int) -> str:
    rest = text[position : position + _EXCERPT_CHARS]
    if position + _EXCERPT_CHARS < len(text):
        rest += "…"
    return repr(rest)


def _display_name(name: str) -> str:
    """Return a display name without its quotes and comments."""
    words = []
    for quoted, word in _PARTS_OF_NAME.findall(name):
        if quoted:
            words.append(re.sub(r"\\(.)", r"\1", quoted[1:-1]))
        elif word:
            words.append(word)
    return " ".join(words)

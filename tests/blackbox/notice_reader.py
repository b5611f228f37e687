"""Reads the notice of a storm out of a request, as a person would see it in the channel.

::

    194 messages are waiting for this channel's rate limit.
    critical: DatabaseDown 1 firing, 1 resolved
    warning: KubePodCrashLooping 28 firing; Down1, Down2 13 resolved each
    26 of the resolved alerts get no messages of their own.
"""

import html
import json
import re
import unicodedata
from collections.abc import Iterator
from typing import Final

from tests.blackbox.record import Counts, Notice, Request

_HEADLINE: Final = re.compile(r"messages? (?:is|are) waiting for this channel")
_SEVERITY: Final = re.compile(r"(\w+): ")
_ENTRY: Final = re.compile(r"(\w+(?:, \w+)*) (?=\d)(?:(\d+) firing)?(?:, )?(?:(\d+) resolved)?(?: each)?")
_REPLACED: Final = re.compile(r"(\d+) of the resolved alerts gets? no message")
_CUT: Final = re.compile(r"and \d+ more")


def is_notice(body: str) -> bool:
    return _HEADLINE.search(body) is not None


def read(request: Request, body: str) -> Notice:
    """Return a request as the notice that its body has."""
    text = _as_shown("\n".join(_texts(json.loads(body))))
    replaced = _REPLACED.search(text)
    return Notice(
        request.at_s,
        request.node,
        request.outlet,
        (),
        (),
        counts={key: counts for line in text.splitlines() for key, counts in _entries(line.strip())},
        replaced=int(replaced[1]) if replaced else 0,
        is_cut=_CUT.search(text) is not None,
        words=frozenset(re.findall(r"\w+", text)),
    )


def _texts(value: object) -> Iterator[str]:
    """Yield all texts of a JSON value, as each service has the notice in another place."""
    if isinstance(value, str):
        yield value
    elif isinstance(value, dict | list):
        for part in value.values() if isinstance(value, dict) else value:
            yield from _texts(part)


def _as_shown(text: str) -> str:
    """Undo what keeps a text from becoming markup: entities, backslashes, code spans and full-width forms."""
    return re.sub(r"[\\`]", "", unicodedata.normalize("NFKC", html.unescape(text)))


def _entries(line: str) -> Iterator[tuple[tuple[str, str], Counts]]:
    prefix = _SEVERITY.match(line)
    severity, entries = (prefix[1], line[prefix.end() :]) if prefix else ("", line)
    for entry in filter(None, map(_ENTRY.fullmatch, entries.split("; "))):
        names, firing, resolved = entry.groups("0")
        for name in names.split(", "):
            yield (name, severity), Counts(int(firing), int(resolved))

"""The HTTP headers of a configuration. Their values are texts, secrets or files."""

import re
from dataclasses import dataclass
from typing import Final

from amfast.config.containers import TEXTS, ListOf, MapOf, ValueBlockOf
from amfast.config.emit import Tree
from amfast.config.kinds import FILE, SECRET, Secret
from amfast.config.schema import Block, YamlCursor, key

_TOKEN = re.compile(r"[A-Za-z0-9!#$%&'*+\-.^_`|~]+")
RESERVED: Final = frozenset(
    {
        "Authorization", "Host", "Content-Encoding", "Content-Length", "Content-Type", "User-Agent", "Connection",
        "Keep-Alive", "Proxy-Authenticate", "Proxy-Authorization", "Www-Authenticate", "Accept-Encoding",
        "X-Prometheus-Remote-Write-Version", "X-Prometheus-Remote-Read-Version",
        "X-Prometheus-Scrape-Timeout-Seconds", "X-Amz-Date", "X-Amz-Security-Token", "X-Amz-Content-Sha256",
    }
)  # fmt: skip
"""Headers that a configuration must not set, in canonical form."""


def canonical(name: str) -> str:
    """``Message-Id`` for ``message-ID``. A text that is no header name stays as it is."""
    if not _TOKEN.fullmatch(name):
        return name
    return "-".join(part[:1].upper() + part[1:].lower() for part in name.split("-"))


@dataclass(frozen=True, slots=True)
class Header(Block):
    """The values of one header, sent in the order of the keys."""

    values: tuple[str, ...] = key(TEXTS, (), "Values as they are.")
    secrets: tuple[Secret | None, ...] = key(ListOf(SECRET), (), "Values that are never shown.")
    files: tuple[str, ...] = key(ListOf(FILE), (), "Files with one value each.")


Headers = tuple[tuple[str, Header], ...]


class _Headers(MapOf[Header]):
    """A map from header names to values. An empty one differs from a missing one."""

    def read(self, cursor: YamlCursor) -> Headers:
        headers = super().read(cursor)
        for name, _ in headers:
            if canonical(name) in RESERVED:
                cursor.refuse(f"the header {canonical(name)} cannot be set here")
        return headers

    def show(self, value: Headers | None) -> Tree:
        return super().show(value or ())

    def empty(self, value: Headers | None) -> bool:
        return value is None


HEADERS: Final = _Headers(ValueBlockOf(lambda: Header))

"""Reads the file of ``--web.config.file``, which protects the web server."""

import re
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from amfast.config.containers import TEXT_MAP, BlockOf, MapOf, Pairs
from amfast.config.kinds import BOOL_OR_UNSET, GO_DURATION, INT, TEXT, Secret
from amfast.config.lines import document, lines_of
from amfast.config.schema import Block, ConfigWalk, Kind, YamlCursor, is_null, key, read_block
from amfast.config.server_tls import FILE, ServerTls
from amfast.matching.matcher import MatcherMode
from amfast.model.errors import ConfigError

HEADERS: Final = {
    "Strict-Transport-Security": (),
    "X-Content-Type-Options": ("nosniff",),
    "X-Frame-Options": ("deny", "sameorigin"),
    "X-XSS-Protection": (),
    "Content-Security-Policy": (),
}
"""The headers that can be set, and their values if only some are allowed."""

HASH: Final = re.compile(r"\$[0-2][^$]?\$(?:0[4-9]|[12]\d|3[01])\$[./A-Za-z0-9]{53}")
"""A hash by bcrypt: version, cost, 22 characters of salt and 31 of the hash itself."""
_COSTS: Final = range(4, 32)
_HASH_LENGTH_MIN: Final = 59


@dataclass(frozen=True, slots=True)
class WebTls(ServerTls):
    """TLS settings of the web server. Without a certificate it serves plain HTTP."""

    def checked(self, cursor: YamlCursor) -> WebTls:
        names = ("cert", "cert_file", "key", "key_file", "client_ca", "client_ca_file", "client_auth_type")
        nodes = (cursor.values.get(name) for name in names)
        if any(node is not None and not is_null(node) and getattr(node, "text", "") for node in nodes):
            ServerTls.checked(self, cursor)
        return self


class _Hash(Kind[Secret]):
    """The hash of a password."""

    def __init__(self) -> None:
        super().__init__(Secret(""))

    def value(self, cursor: YamlCursor) -> Secret:
        text = "" if is_null(cursor.node) else TEXT.read(cursor)
        if not _has_cost(text):
            cursor.refuse("expected the hash of a password by bcrypt, such as `htpasswd -nB` makes")
        elif not HASH.fullmatch(text.rstrip()):  # A block of YAML ends with a line break, which Go ignores.
            cursor.warn("nobody can log in with this, because the hash is damaged")
        return Secret(text.rstrip())


def _has_cost(text: str) -> bool:
    """Whether Go would take this for a hash. It looks at the beginning only."""
    cost = text[3:5] if text[2:3] == "$" else text[4:6]
    looks_like_hash = text[:1] == "$" and text[1:2] <= "2" and len(text.encode()) >= _HASH_LENGTH_MIN
    return looks_like_hash and cost.isascii() and cost.isdigit() and int(cost) in _COSTS


@dataclass(frozen=True, slots=True)
class HttpServer(Block):
    """The section ``http_server_config``, which applies to all responses."""

    http2: bool | None = key(BOOL_OR_UNSET, None)
    headers: Pairs = key(TEXT_MAP, ())

    def checked(self, cursor: YamlCursor) -> HttpServer:
        for name, value in self.headers:
            if name not in HEADERS:
                cursor.refuse(f"{name} cannot be set, possible are {', '.join(HEADERS)}", "headers")
            elif HEADERS[name] and value not in HEADERS[name]:
                cursor.refuse(f"{name} can be {' or '.join(HEADERS[name])}", "headers")
        return self


@dataclass(frozen=True, slots=True)
class RateLimit(Block):
    """One request in each ``interval_ns``, and ``burst`` at once after a pause."""

    interval_ns: int = key(GO_DURATION, 0, name="interval")
    burst: int = key(INT, 0)


@dataclass(frozen=True, slots=True)
class WebConfig(Block):
    """The contents of the file of ``--web.config.file``."""

    tls: WebTls = key(BlockOf(lambda: WebTls), WebTls(), name="tls_server_config")
    http: HttpServer = key(BlockOf(lambda: HttpServer), HttpServer(), name="http_server_config")
    rate_limit: RateLimit = key(BlockOf(lambda: RateLimit), RateLimit())
    users: tuple[tuple[str, Secret], ...] = key(MapOf(_Hash()), (), name="basic_auth_users")
    """Names, and the bcrypt hashes of their passwords."""

    def checked(self, cursor: YamlCursor) -> WebConfig:
        if self.tls.pair and self.http.http2:
            section = cursor.at_key("http_server_config", cursor.values["http_server_config"])
            section.at_key("http2", section.node).warn("this server speaks HTTP/1.1 only")
        return self

    @property
    def protects(self) -> bool:
        """Whether the file asks for any protection."""
        return bool(self.tls.pair or self.users)


def parse_web_config(data: bytes, path: Path) -> tuple[WebConfig, list[str]]:
    """The contents of the file, and warnings. Raises ConfigError with one line for each problem."""
    walk = ConfigWalk(MatcherMode.FALLBACK)
    walk.notes[FILE] = path
    config = read_block(WebConfig, YamlCursor(walk, document(data, str(path))))
    walk.notes.clear()
    if walk.problems:
        raise ConfigError("\n".join(lines_of(str(path), walk.problems)))
    return config, lines_of(str(path), walk.warnings)

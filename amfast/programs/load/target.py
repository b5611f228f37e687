"""Parses the addresses of Alertmanagers, and makes the heads of requests to them."""

import re
from dataclasses import dataclass, field
from typing import Final

from amfast import __version__
from amfast.model.errors import AmfastError

_ADDRESS: Final = re.compile(
    r"(?:http://)?(\[[0-9a-fA-F:.]+\]|[A-Za-z0-9._-]+):([0-9]{1,5})(/[\w./~%-]*)?", re.ASCII
)
_PORT_MAX: Final = 65_535
_AGENT: Final = f"Prometheus/2.42.0 (amfast-load/{__version__})"


@dataclass(frozen=True, slots=True)
class Target:
    """The address of one Alertmanager. ``prefix`` is its route prefix without the last slash."""

    host: str
    port: int
    prefix: str = ""
    token: str = field(default="", repr=False)

    def __str__(self) -> str:
        host = f"[{self.host}]" if ":" in self.host else self.host
        return f"{host}:{self.port}{self.prefix}"

    def post_head(self, path: str = "/api/v2/alerts") -> bytes:
        """The head of a POST up to the value of Content-Length. Its headers have Prometheus' order."""
        return self._head("POST", path) + b"Content-Length: "

    def get(self, path: str, accept: str = "application/json", encoding: str = "") -> bytes:
        """A whole GET request. ``encoding`` is the value of Accept-Encoding."""
        encoding_header = f"Accept-Encoding: {encoding}\r\n" if encoding else ""
        return self._head("GET", path) + f"Accept: {accept}\r\n{encoding_header}\r\n".encode()

    def _head(self, method: str, path: str) -> bytes:
        host = str(self).removesuffix(self.prefix)
        head = f"{method} {self.prefix}{path} HTTP/1.1\r\nHost: {host}\r\nUser-Agent: {_AGENT}\r\n"
        if self.token:
            head += f"Authorization: Bearer {self.token}\r\n"
        return head.encode()


POST_TAIL: Final = b"\r\nContent-Type: application/json\r\n\r\n"
"""The head of a POST after the value of Content-Length."""


def parse_target(text: str, flag: str = "--target") -> Target:
    """Read ``host:port`` or ``http://host:port/prefix``. Raises AmfastError, which names the flag."""
    match = _ADDRESS.fullmatch(text)
    if match is None or not 0 < int(match[2]) <= _PORT_MAX:
        raise AmfastError(
            f"{flag} {text!r} is no address: write host:port, or http://host:port/prefix behind a route prefix"
        )
    return Target(match[1].strip("[]"), int(match[2]), (match[3] or "").rstrip("/"))

"""Splits and escapes URLs for requests."""

import re
from functools import lru_cache
from typing import Final, NamedTuple
from urllib.parse import quote, unquote

from amfast.config.url import URL_CHARS_MAX, proxy_problem, url_problem
from amfast.runtime.host_names import ascii_host

_PORTS: Final = {"http": 80, "https": 443, "socks5": 1080, "socks5h": 1080}
_PORT_MAX: Final = 65535
_REMEMBERED: Final = 1000
_AS_GIVEN: Final = "!$%&'()*+,-./:;=?@[]_~"
"""These characters, like letters and digits, are not escaped in a path or a query."""
_SENT_AS_IT_IS: Final = re.compile(r"[!$-;=?-\[\]_a-z~]*")
_CONTROL: Final = re.compile(r"[\0-\x1f\x7f]")


Login = tuple[str, str]
"""A name and a password."""


class UrlTarget(NamedTuple):
    """The parts of a URL before its query."""

    scheme: str
    host: str
    port: int
    path: str
    """The path is escaped already."""
    host_header: str
    login: Login | None


def in_parts(url: str) -> tuple[str, str]:
    """Split a URL into the part for :func:`target_of` and the escaped query with its ``?``. Raises ValueError."""
    if len(url) > URL_CHARS_MAX:
        raise ValueError
    base_url, question, query = url.partition("#")[0].partition("?")
    if _SENT_AS_IT_IS.fullmatch(query):
        return base_url, question + query
    if _CONTROL.search(query):
        raise ValueError
    return base_url, question + quote(query, safe=_AS_GIVEN)


@lru_cache(_REMEMBERED)
def target_of(url: str) -> UrlTarget:
    """Parse an http or https URL that has no query. Raises ValueError."""
    if url_problem(url):
        raise ValueError
    return _read(url)


@lru_cache(_REMEMBERED)
def proxy_of(url: str) -> UrlTarget:
    """Parse the URL of an HTTP or SOCKS proxy. Raises ValueError."""
    if proxy_problem(url):
        raise ValueError
    return _read(url)


def _read(url: str) -> UrlTarget:
    scheme, _, rest = url.partition("://")
    scheme = scheme.lower()
    authority, _, path = re.split(r"[?#]", rest, maxsplit=1)[0].partition("/")
    user, _, host_port = authority.rpartition("@")
    host, port = _host_and_port(host_port)
    port_suffix = f":{port}" if port else ""
    shown = f"[{host.partition('%')[0]}]" if ":" in host else host
    name, _, password = user.partition(":")
    if int(port or 0) > _PORT_MAX:
        raise ValueError
    return UrlTarget(
        scheme,
        host,
        int(port) if port else _PORTS[scheme],
        quote(f"/{path}", safe=_AS_GIVEN),
        f"{shown}{port_suffix}",
        (unquote(name), unquote(password)) if user else None,
    )


def _host_and_port(host_port: str) -> tuple[str, str]:
    """Split an authority into host and port, which may be empty. Raises ValueError."""
    if host_port.startswith("["):
        host, _, port = host_port[1:].partition("]")
        return host.lower().replace("%25", "%", 1), port[1:]
    host, _, port = host_port.rpartition(":") if ":" in host_port else (host_port, "", "")
    if not (host or port) or ":" in host:
        raise ValueError
    return ascii_host(unquote(host)) or "localhost", port  # A port alone is on this machine, as in Go.

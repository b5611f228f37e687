"""Writes the request line and the headers of a request."""

import base64
from functools import lru_cache
from typing import Final

from amfast.client.errors import HttpError
from amfast.client.urls import Login, UrlTarget

_REMEMBERED: Final = 100


def request(
    method: str,
    target: UrlTarget,
    query: str,
    headers: list[tuple[str, str]],
    proxy: UrlTarget | None,
) -> bytes:
    """Return the head of a request without ``Content-Length``. Raises HttpError.

    ``proxy`` is given when the request goes to a proxy that forwards it, and not through a tunnel.
    """
    origin = "" if proxy is None else f"{target.scheme}://{target.host_header}"
    line = f"{method} {origin}{target.path}{query} HTTP/1.1\r\n".encode()
    proxy_login = proxy.login if proxy else None
    return line + _headers(target.host_header, target.login, tuple(headers), proxy_login)


@lru_cache(_REMEMBERED)
def _headers(
    host: str, login: Login | None, headers: tuple[tuple[str, str], ...], proxy_login: Login | None
) -> bytes:
    """Return the header lines that do not depend on the body. Raises HttpError."""
    names = {name.lower() for name, _ in headers}
    lines = [] if "host" in names else [f"Host: {host}"]
    lines += [f"{name}: {value}" for name, value in headers]
    if login is not None and "authorization" not in names:
        lines.append(f"Authorization: {basic(*login)}")
    if proxy_login is not None:
        lines.append(f"Proxy-Authorization: {basic(*proxy_login)}")
    return joined(lines)


def basic(name: str, password: str) -> str:
    """Return the value of a header for basic authentication."""
    return f"Basic {base64.b64encode(f'{name}:{password}'.encode()).decode()}"


def joined(lines: list[str]) -> bytes:
    """Join lines with CRLF after each. Raises HttpError if one of them contains a line break."""
    text = "\r\n".join(lines)
    if text.count("\n") != len(lines) - 1 or text.count("\r") != len(lines) - 1 or "\0" in text:
        raise HttpError("a header of the request has a line break in it", retry=False, suspect="header")
    try:
        return text.encode("utf-8", "surrogateescape") + b"\r\n"
    except UnicodeEncodeError:
        raise HttpError(
            "a header of the request has characters that are no text", retry=False, suspect="header"
        ) from None

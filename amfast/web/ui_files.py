"""Serves the web UI from the files of ``amfast/web/ui``."""

import re
from collections.abc import Awaitable, Callable, Iterator
from importlib import resources
from importlib.resources.abc import Traversable
from pathlib import Path
from typing import Final

from xxhash import xxh3_64

from amfast.web.compression import coding_for, compressing
from amfast.web.message import Headers, Response, WebRequest, text_error
from amfast.web.router import redirect

_INDEX: Final = "index.html"
_TYPES: Final = {
    ".html": "text/html; charset=utf-8",
    ".js": "text/javascript; charset=utf-8",
    ".css": "text/css; charset=utf-8",
    ".svg": "image/svg+xml",
}
_POLICY: Final = (
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'"
)
"""Whatever an alert holds, nothing runs and nothing is loaded that does not come from this node."""
_COMMENT: Final = re.compile(rb"\n *(?://.*|/\*[^*]*(?:\*(?!/)[^*]*)*\*/)$", re.MULTILINE)


def without_comments(source: bytes) -> bytes:
    """Blank the lines that are only comments, which are a quarter of what a phone loads. Line numbers stay."""
    # A search for a line break is several times faster than one for the start of a line, and every start pays for it.
    return _COMMENT.sub(lambda comment: b"\n" * comment[0].count(b"\n"), b"\n" + source)[1:]


def _read(folder: Traversable, prefix: str = "") -> Iterator[tuple[str, bytes]]:
    for entry in folder.iterdir():
        if entry.is_dir():
            yield from _read(entry, f"{prefix}{entry.name}/")
        elif Path(entry.name).suffix in _TYPES:
            yield prefix + entry.name, without_comments(entry.read_bytes())


def _with_one_stylesheet(files: dict[str, bytes]) -> dict[str, bytes]:
    """Join the stylesheets into ``page.css``, because each request before the first paint costs a phone time.

    Those of the views come last, so that their rules win over the shared ones.
    """
    sheets = sorted((name.count("/"), name) for name in files if name.startswith("styles/"))
    joined = b"".join([files.pop(name) for _, name in sheets])
    return {**files, "page.css": joined}


def _icons() -> Iterator[tuple[str, bytes]]:
    """Yield the icons with a number for the browser's tab. The content policy lets the web UI draw none itself."""
    numbers = {str(count): str(count) for count in range(1, 100)}
    for name, text in {**numbers, "many": "99+", "unknown": "?"}.items():
        fill = "#57534e" if name == "unknown" else "#dc2626"
        size = (14, 12, 8)[len(text) - 1]
        icon = (
            f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16"><rect width="16" height="16" rx="3" '
            f'fill="{fill}"/><text x="8" y="{8 + size * 0.36:.1f}" font-size="{size}" font-family="sans-serif" '
            f'font-weight="700" text-anchor="middle" fill="#fff">{text}</text></svg>'
        )
        yield f"icons/{name}.svg", icon.encode()


_FILES: Final = _with_one_stylesheet(dict([*_read(resources.files("amfast.web") / "ui"), *_icons()]))
"""The files by name. They are read at the start, because an upgrade replaces them under a running node."""


def content_policy(configured: Headers) -> str:
    """Return the page's policy, in which the headers of the web configuration decide only who may frame it.

    Browsers ignore ``X-Frame-Options`` beside ``frame-ancestors``, so that header is translated. A header may hold
    several policies, which all apply, and in each the first directive of a name counts.
    """
    headers = dict(configured)
    ancestors = []
    for policy in headers.get("Content-Security-Policy", "").split(","):
        directives = (directive.split() for directive in policy.split(";"))
        ancestors += [
            " ".join(words) for words in directives if words and words[0].lower() == "frame-ancestors"
        ][:1]
    if not ancestors:
        is_denied = headers.get("X-Frame-Options") == "deny"
        ancestors = ["frame-ancestors 'none'" if is_denied else "frame-ancestors 'self'"]
    return f"{_POLICY}; {', '.join(ancestors)}"


def index(configured: Callable[[], Headers], request: WebRequest) -> Response | Awaitable[Response]:
    return _answer(request, _INDEX, configured())


def file(configured: Callable[[], Headers], request: WebRequest) -> Response | Awaitable[Response]:
    """Serve one file of the web UI."""
    return _answer(request, request.path.rpartition("/page/")[2], configured())


def lead_to_index(prefix: str, request: WebRequest) -> Response:
    """Lead from Alertmanager's second web UI to ours. The link is relative, as a proxy may change the prefix."""
    depth = request.target.raw_path.count("/") - prefix.count("/") - 1
    return redirect(302, "../" * depth, request.method)


def _answer(request: WebRequest, name: str, configured: Headers) -> Response | Awaitable[Response]:
    """Serve a file so that browsers cache it, but revalidate it at each use unless it is a number for the tab."""
    body = _FILES.get(name)
    if body is None:
        return text_error(404, "404 page not found")
    tag = f'"{xxh3_64(body).hexdigest()}"'
    headers = (
        ("Content-Type", _TYPES[Path(name).suffix]),
        ("Cache-Control", "max-age=86400" if name.startswith("icons/") else "no-cache"),
        ("ETag", tag),
        ("Content-Security-Policy", content_policy(configured)),
        ("Referrer-Policy", "same-origin"),
        ("X-Content-Type-Options", "nosniff"),
    )
    if tag in (request.header(b"if-none-match") or ""):
        return Response(304, b"", headers)
    answer = Response(200, body, headers)
    coding = coding_for(request.header(b"accept-encoding") or "")
    if not coding:
        return answer
    return compressing(lambda _request: answer, coding)(request)

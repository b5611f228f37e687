"""Serves the health checks and the reload (docs/development/alertmanager/api.md, Paths outside the API)."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable
from typing import Final

from amfast.model.errors import AmfastError
from amfast.web.message import Response, WebRequest, text_error

_TEXT: Final = (("Content-Type", "text/plain; charset=utf-8"),)


def health(request: WebRequest) -> Response:
    """Answer a health or readiness check. A node is ready as soon as it answers."""
    if request.method == "HEAD":
        return Response(200, b"", ())
    return Response(200, b"OK", _TEXT)


async def reload(
    reload: Callable[[str], Awaitable[None]], warnings: Callable[[], Iterable[str]], request: WebRequest
) -> Response:
    """Reload the configuration. ``warnings`` gives what the caller may not expect."""
    try:
        await reload(request.user or "")
    except AmfastError as error:
        return text_error(500, f"failed to reload config: {error}")
    text = "".join(f"warning: {warning}\n" for warning in warnings())
    return Response(200, text.encode(), _TEXT) if text else Response(200)

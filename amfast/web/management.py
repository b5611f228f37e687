"""Serves the health checks and the reload (docs/development/alertmanager/api.md, Paths outside the API)."""

from collections.abc import Awaitable, Callable, Iterable
from typing import Final

from amfast.model.errors import AmfastError
from amfast.web.message import Handler, Response, WebRequest, text_error

_TEXT: Final = (("Content-Type", "text/plain; charset=utf-8"),)


def health(request: WebRequest) -> Response:
    """Answer a check of health, or of the readiness of a node that is ready."""
    if request.method == "HEAD":
        return Response(200, b"", ())
    return Response(200, b"OK", _TEXT)


def when_ready(is_ready: Callable[[], bool], handler: Handler) -> Handler:
    """Return a handler that refuses until the node is ready."""

    def answer(request: WebRequest) -> Response | Awaitable[Response]:
        if is_ready():
            return handler(request)
        response = text_error(503, "the node has just started, and still asks its peers for their silences")
        response.headers = (*response.headers, ("Retry-After", "1"))
        return response

    return answer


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

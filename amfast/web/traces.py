"""Wraps requests in spans while tracing is configured."""

from collections.abc import Awaitable
from typing import Final

from amfast._ext.http.middleware import Traced
from amfast.runtime.tracing import Attribute, CurrentTracer
from amfast.web.message import Handler, Response, WebRequest

_SERVER_ERROR: Final = 500


def traced(handler: Handler, tracing: CurrentTracer) -> Handler:
    """Wrap a handler in a span while there is a tracer. It then always runs in a task, which holds the span."""

    async def in_span(request: WebRequest) -> Response:
        attributes: dict[str, Attribute] = {
            "http.request.method": request.method,
            "url.path": request.target.raw_path,
            "url.scheme": "http",
        }
        if request.upload is None:
            attributes["http.request.body.size"] = len(request.body)
        caller = {name.decode("latin-1"): value.decode("latin-1") for name, value in request.headers}
        for attribute, header in (("server.address", "host"), ("user_agent.original", "user-agent")):
            if header in caller:
                attributes[attribute] = caller[header]
        name = f"{request.method} {request.target.raw_path}"
        with tracing.span(name, attributes, kind="server", caller=caller) as span:
            result = handler(request)
            response = result if isinstance(result, Response) else await result
            span.set("http.response.status_code", response.status)
            if response.status >= _SERVER_ERROR:
                span.fail("")
            return response

    def with_own_body(request: WebRequest) -> Awaitable[Response]:
        request.body = bytes(request.body)  # The next read overwrites the buffer.
        return in_span(request)

    return Traced(handler, tracing, with_own_body)

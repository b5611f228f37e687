"""Requests to the API of a whole node, without a socket."""

import json
from typing import Any

from amfast.daemon.app import App
from amfast.web.message import Response, WebRequest, parse_target


async def call(app: App, target: str, method: str = "GET") -> tuple[int, bytes]:
    """The status and the body of the answer to a path below ``/api/v2/``."""
    parsed = parse_target(f"/api/v2/{target}".encode())
    assert parsed is not None
    answer = app._answer(WebRequest(method, parsed, []))
    response = answer if isinstance(answer, Response) else await answer
    body = [response.body]
    for part in response.parts or ():
        if isinstance(part, bytes):
            body.append(part)
        else:
            await part()
    if response.on_sent is not None:
        response.on_sent()
    return response.status, b"".join(body)


async def get(app: App, target: str) -> Any:
    """The JSON of a successful answer."""
    status, body = await call(app, target)
    assert status == 200, body
    return json.loads(body)

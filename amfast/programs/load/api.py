"""Single requests to a node, outside of what is measured."""

import asyncio
import http.client
import json
from collections.abc import Callable
from contextlib import closing
from typing import Any

from amfast.model.errors import AmfastError
from amfast.programs.load.target import Target


class StatusError(AmfastError):
    """A node has answered with another status than 200."""

    def __init__(self, text: str, status: int) -> None:
        super().__init__(text)
        self.status = status


async def ask(
    target: Target, name: str, timeout_s: float, posted: object = None, on_date: Callable[[str], object] = id
) -> Any:  # noqa: ANN401 - JSON
    """Ask the API. Raises AmfastError."""
    try:
        body = await asyncio.to_thread(request, target, f"/api/v2/{name}", posted, timeout_s, on_date)
        return json.loads(body or b"[]")
    except OSError as error:
        raise AmfastError(f"cannot reach {target}: {error.strerror or error}") from None
    except http.client.HTTPException, json.JSONDecodeError, UnicodeError:
        raise AmfastError(f"{target} does not answer as an Alertmanager over plain HTTP") from None


def request(
    target: Target, path: str, posted: object, timeout_s: float, on_date: Callable[[str], object] = id
) -> bytes:
    """The answer's body. Its ``Date`` goes to ``on_date``. Raises StatusError, OSError and HTTPException."""
    headers = {"Content-Type": "application/json"}
    if target.token:
        headers["Authorization"] = f"Bearer {target.token}"
    if posted is None:
        method = "GET"
        content = None
    else:
        method = "POST"
        content = json.dumps(posted).encode()
    with closing(http.client.HTTPConnection(target.host, target.port, timeout=timeout_s)) as connection:
        connection.request(method, target.prefix + path, content, headers)
        answer = connection.getresponse()
        body = answer.read()
    if answer.status != http.HTTPStatus.OK:
        text = body[:200].decode(errors="replace").strip()
        raise StatusError(
            f"{target} answers {method} {path} with status {answer.status}: {text}", answer.status
        )
    on_date(answer.getheader("Date", ""))
    return body

"""The mocks of services as a node on virtual time reaches them: by host name, with latency and scripted failures."""

import asyncio
from collections.abc import Callable, Mapping
from typing import Any, Final, NamedTuple
from urllib.parse import urlsplit

from amfast.client.answers import BODY_BYTES_MAX, Answer
from amfast.client.credentials import own_headers
from amfast.client.errors import HttpError
from amfast.daemon.environment import Http
from amfast.model.notification import ANSWER_S
from amfast.programs.virtual.loop import VirtualProcess
from tests.support.recording_server import Reply
from tests.support.services.base import Call, Service, as_text


class Late(NamedTuple):
    """An outcome that comes after so many seconds, in place of the host's latency."""

    seconds: float
    outcome: Reply | HttpError | None = None


type Outcome = Reply | HttpError | Late | None
"""With None, the service handles the request."""

DOWN: Final = as_text(503, "Service Unavailable")
REJECTED: Final = as_text(400, "Bad Request")
UNREACHABLE: Final = HttpError("cannot connect: Connection refused")
DROPPED: Final = HttpError("the connection ended before the answer", lost=True)
HANGS: Final = Late(10**7)


def too_many(after_s: int) -> Reply:
    return as_text(429, "Too Many Requests", {"Retry-After": str(after_s)})


class Attempt(NamedTuple):
    """A request, and when its node began it."""

    at_s: float
    node: int
    call: Call


class Host:
    """The way to a service."""

    def __init__(self, service: Service, now_s: Callable[[], float]) -> None:
        self.service = service
        self.latency_s = 0.1
        self.attempts: list[Attempt] = []
        self._now_s = now_s
        self._scripts: dict[tuple[str, int | None], list[Outcome]] = {}

    def respond(self, *outcomes: Outcome, containing: str = "", node: int | None = None) -> None:
        """Set the outcomes of the next requests, of which the last is repeated.

        They may be limited to one node, or to bodies that contain a text. The latest script that matches is used.
        """
        self._scripts.pop((containing, node), None)
        self._scripts[containing, node] = list(outcomes)

    async def take(self, node: int, call: Call) -> Reply:
        """Raises HttpError."""
        self.attempts.append(Attempt(self._now_s(), node, call))
        outcome = self._next_outcome(node, call)
        if isinstance(outcome, Late):
            wait_s, outcome = outcome
        else:
            wait_s = 0 if outcome is UNREACHABLE else self.latency_s
        await asyncio.sleep(wait_s)
        if isinstance(outcome, HttpError):
            raise HttpError(str(outcome), retry=outcome.retry, lost=outcome.lost, suspect=outcome.suspect)
        return outcome or self.service.handle(call)

    def _next_outcome(self, node: int, call: Call) -> Outcome:
        for (text, only), outcomes in reversed(self._scripts.items()):
            if only in (None, node) and text.encode() in call.body:
                return outcomes.pop(0) if len(outcomes) > 1 else outcomes[0]
        return None


class HostsClient:
    """The HTTP client of one process. ``otherwise`` gets the requests for all other hosts."""

    def __init__(
        self, node: int, hosts: Mapping[str, Host], process: VirtualProcess, otherwise: Http
    ) -> None:
        self._node, self._hosts, self._process, self._otherwise = node, hosts, process, otherwise

    def check(self, _config: object) -> None:
        """Accept all settings."""

    async def close(self) -> None:
        """Do nothing: there are no connections."""

    async def request(
        self, method: str, url: str, *, headers: Mapping[str, str], body: bytes | None, **more: Any
    ) -> Answer:
        host = self._hosts.get(str(urlsplit(url).hostname))
        if host is None or not self._process.alive:
            return await self._otherwise.request(method, url, headers=headers, body=body, **more)
        if sign := more.get("sign"):
            headers = await sign(method, url, headers, body)
        headers = {**headers, **dict(own_headers(more["config"], is_foreign=False))}
        timeout_s = more["timeout_s"] or ANSWER_S.get()
        try:
            async with asyncio.timeout(timeout_s):
                status, fields, text = await host.take(
                    self._node, Call.of(method, url, headers, bytes(body or b""))
                )
        except TimeoutError:
            raise HttpError(f"no answer within {timeout_s:g} s", lost=True, suspect="timeout") from None
        return Answer(status, text.encode()[:BODY_BYTES_MAX], {name.lower(): fields[name] for name in fields})

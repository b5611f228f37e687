"""Lets a client behind a balancer see its own changes at every node (docs/reference/api.md, Behind a balancer)."""

import re
from collections.abc import Awaitable
from typing import Final

from amfast.runtime.clock import Clock
from amfast.web.message import Handler, Response, WebRequest
from amfast.web.ports import SilenceStore, StatusReader

READ_WAIT_S: Final = 0.3
"""A request that reads waits this long for gossip. After that, another node is likely to be quicker."""
CHANGE_WAIT_S: Final = 2.0
POLL_S: Final = 0.01
BEHIND: Final = ("Amfast-Behind", "true")
VERSIONS_MAX: Final = 16
_SEARCHED_BYTES: Final = 256 * 1024
_ID: Final = r"[0-9a-f]{8}-[0-9a-f-]{27}"
_NAMED_ID: Final = re.compile(rf'["/]({_ID})')
_VERSION: Final = re.compile(rf"({_ID})@([0-9]{{1,20}})")

_Versions = list[tuple[str, int]]
"""The ids of silences, each with the time of its update."""


class OwnChanges:
    """Names the versions of silences in ``Amfast-Changed``, and waits for those that come back in ``Amfast-After``.

    A node that still lacks one, or has just started, answers all the same and adds ``Amfast-Behind``.
    """

    def __init__(self, silences: SilenceStore, status: StatusReader, clock: Clock) -> None:
        self._silences = silences
        self._status = status
        self._clock = clock

    def wrap(self, handler: Handler) -> Handler:
        def answer(request: WebRequest) -> Response | Awaitable[Response]:
            after = request.header(b"amfast-after")
            if after is None and not self._reads_too_early(request):
                return handler(request)
            request.body = bytes(request.body)  # The connection reuses its buffer.
            versions = [(silence_id, int(at_ns)) for silence_id, at_ns in _VERSION.findall(after or "")]
            return self._answer_after(versions[-VERSIONS_MAX:], handler, request)

        return answer

    def _reads_too_early(self, request: WebRequest) -> bool:
        return request.method == "GET" and self._status.cluster().status == "settling"

    async def _answer_after(self, versions: _Versions, handler: Handler, request: WebRequest) -> Response:
        is_read = request.method == "GET"
        wait_s = READ_WAIT_S if is_read else CHANGE_WAIT_S
        until_us = self._clock.monotonic_us() + wait_s * 1e6
        while versions and self._clock.monotonic_us() < until_us:
            if self._has(versions) and self._silences.are_indexed:
                break
            await self._clock.sleep(POLL_S)
        is_behind = not self._has(versions) or self._reads_too_early(request)
        result = handler(request)
        response = result if isinstance(result, Response) else await result
        if is_behind and BEHIND not in response.headers:
            response.headers = (*response.headers, BEHIND)
        if not is_read and response.status == 200:  # noqa: PLR2004
            response.headers = (*response.headers, ("Amfast-Changed", self._changed(request, response)))
        return response

    def _has(self, versions: _Versions) -> bool:
        """A change from a node whose clock is ahead takes effect only when this clock has reached its time."""
        now_ns = self._clock.now_ns()
        return all(
            (silence := self._silences.get(silence_id)) and at_ns <= min(silence.updated_at_ns, now_ns)
            for silence_id, at_ns in versions
        )

    def _changed(self, request: WebRequest, response: Response) -> str:
        """The versions of the silences that a change or its answer names, such as one and its replacement."""
        bodies = bytes(request.body[:_SEARCHED_BYTES]) + response.body[-_SEARCHED_BYTES:]
        named = dict.fromkeys(_NAMED_ID.findall(request.path + bodies.decode("latin-1")))
        silences = filter(None, map(self._silences.get, list(named)[-VERSIONS_MAX:]))
        return ",".join(f"{silence.id}@{silence.updated_at_ns}" for silence in silences)

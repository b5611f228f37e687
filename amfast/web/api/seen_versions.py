"""Refuses a change whose client has not seen the silences as they are (docs/reference/api.md, Conditional changes)."""

import re
from collections.abc import Awaitable, Callable, Collection
from typing import Final, NamedTuple

from amfast.model.error_code import ErrorCode
from amfast.model.silence import REPEAT, Silence
from amfast.model.timestamp import Time, format_ms
from amfast.runtime.clock import Clock
from amfast.web.api.own_changes import BEHIND, CHANGE_WAIT_S, POLL_S
from amfast.web.json_out import error_response, json_response
from amfast.web.message import Handler, Response, WebRequest
from amfast.web.ports import SilenceStore

SEEN_MAX: Final = 64
_MS: Final = 1_000_000
"""The API shows milliseconds. What a node derives by itself is newer by nanoseconds, and so is no change."""
_SEEN: Final = re.compile(r"([0-9a-f-]{36})(?:@([0-9]{1,20}))?(?:/(pending|active|expired))?")
_MALFORMED: Final = (
    f"Amfast-Seen must be none, or up to {SEEN_MAX} of ID@NANOSECONDS/STATE with commas between"
)


class SeenSilence(NamedTuple):
    """What a client knows of a silence."""

    id: str
    updated_ms: int | None
    state: str | None


def seen_in(request: WebRequest) -> list[SeenSilence] | None:
    """What the header names; None for a change without conditions. Raises ValueError."""
    header = request.header(b"amfast-seen")
    if header is None:
        return None
    texts = [] if header == "none" else header.split(",")
    matches = [match for text in texts[:SEEN_MAX] if (match := _SEEN.fullmatch(text.strip()))]
    if len(matches) < len(texts):
        raise ValueError(_MALFORMED)
    return [SeenSilence(match[1], int(match[2]) // _MS if match[2] else None, match[3]) for match in matches]


class SeenVersions:
    """Lets a change through only while the silences in its ``Amfast-Seen`` are as the client saw them."""

    def __init__(
        self,
        silences: SilenceStore,
        catch_up: Callable[[Collection[str]], Awaitable[None]] | None,
        clock: Clock,
    ) -> None:
        self._catch_up = catch_up
        self._silences = silences
        self._clock = clock
        self._changing: set[str] = set()
        """A change may pause between this check and the store, and a second one must not pass meanwhile."""

    def wrap(self, handler: Handler) -> Handler:
        def answer(request: WebRequest) -> Response | Awaitable[Response]:
            try:
                seen = seen_in(request)
            except ValueError as error:
                return json_response(400, str(error))
            if not seen:
                return handler(request)
            request.body = bytes(request.body)  # The connection reuses its buffer.
            return self._answer_if(seen, handler, request)

        return answer

    async def _answer_if(self, seen: list[SeenSilence], handler: Handler, request: WebRequest) -> Response:
        ids = {version.id for version in seen}
        if self._catch_up is not None:
            await self._catch_up(ids)
        until_us = self._clock.monotonic_us() + CHANGE_WAIT_S * 1e6
        while self._changing & ids or (any(map(self._lacks, seen)) and self._clock.monotonic_us() < until_us):
            await self._clock.sleep(POLL_S)
        if refusal := next(filter(None, map(self._refusal, seen)), None):
            return refusal
        self._changing |= ids
        try:
            result = handler(request)
            return result if isinstance(result, Response) else await result
        finally:
            self._changing -= ids

    def _lacks(self, seen: SeenSilence) -> bool:
        stored = self._silences.get(seen.id)
        return stored is None or stored.updated_at_ns // _MS < (seen.updated_ms or 0)

    def _refusal(self, seen: SeenSilence) -> Response | None:
        stored = self._silences.get(seen.id)
        if stored is None or self._lacks(seen):
            text = f"this node does not have the silence {seen.id} as you saw it, so nothing was changed"
            response = error_response(412, text, ErrorCode.BEHIND)
            response.headers = (*response.headers, BEHIND)
            return response
        if what := _what_happened(seen, stored, self._clock.now_ns()):
            text = f"the silence {seen.id} {what}, after you saw it, so nothing was changed"
            return error_response(412, text, ErrorCode.CHANGED)
        return None


def _what_happened(seen: SeenSilence, stored: Silence, now_ns: int) -> str:
    state = stored.state(now_ns)
    if state == "expired" and seen.state in ("pending", "active"):
        return f"ended at {format_ms(Time(stored.ends_at_ns))}"
    if seen.updated_ms not in (None, stored.updated_at_ns // _MS):
        return f"was changed at {format_ms(Time(stored.updated_at_ns))}"
    # A window that has begun is no longer the next one, which holds the plan for all that come.
    if (seen.state, state) == ("pending", "active") and REPEAT in stored.annotations:
        return f"began at {format_ms(Time(stored.starts_at_ns))}"
    return ""

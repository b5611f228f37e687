"""``/api/v2/silences`` and ``/api/v2/silence/{silenceID}`` (docs/development/alertmanager/api.md, Silences)."""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from copy import replace
from functools import partial
from itertools import chain
from typing import Final
from urllib.parse import unquote

from amfast._ext.listing.silence_list import SilenceList, silence_json
from amfast._ext.messages.message import json_text
from amfast.matching.matcher import MatcherMode, valid_label_name
from amfast.matching.regex import Pattern, may_be_large
from amfast.matching.search_thread import SearchThread
from amfast.model.error_code import ErrorCode
from amfast.model.labels import make_labels
from amfast.model.permission import ALL_GRANTS, Grants
from amfast.model.silence import (
    CHANGED_BY,
    REPEAT,
    UNDO_NS,
    MatcherSpec,
    Silence,
    SilenceNotFound,
    SilenceRefused,
)
from amfast.oncall.recurring_edits import RecurringEdits
from amfast.runtime.clock import Clock
from amfast.runtime.slices import STEP_BYTES, in_steps
from amfast.web.api.filters import BadParameter, parse_filter
from amfast.web.api.parse_silence import parse_silence, patterns_in
from amfast.web.api.seen_versions import SeenSilence, seen_in
from amfast.web.api.uri import is_uuid
from amfast.web.compression import CACHED_BYTES_MAX
from amfast.web.errors import wrong_format
from amfast.web.json_out import JSON_HEADERS, error_response, json_response
from amfast.web.message import Response, WebRequest
from amfast.web.params import params_of
from amfast.web.ports import Decisions, SilenceStore

_STATES: Final = ("active", "pending", "expired")
LARGE_BYTES: Final = 16 * 1024
"""A larger silence is read in a thread."""


class SilencesApi:
    """Creates, lists and ends silences."""

    def __init__(
        self, store: SilenceStore, clock: Clock, mode: MatcherMode, decisions: Decisions | None = None
    ) -> None:
        self._store = store
        self._decisions = decisions
        self._recurring_edits = None if decisions is None else decisions.recurring_edits
        self._clock = clock
        self._mode = mode
        self._thread = SearchThread(clock)
        self._is_name = partial(valid_label_name, mode=mode)

    def get(self, request: WebRequest) -> Response | Awaitable[Response]:
        """List the silences that the filter and the requested states leave."""
        params = params_of(request.target.query)
        try:
            matchers = parse_filter(params.many("filter"), self._mode)
        except BadParameter as error:
            return json_response(400, str(error))
        specs = {MatcherSpec(int(matcher.type), matcher.name, matcher.value) for matcher in matchers}
        listing = self._store.listing([state for state in _STATES if params.flag(state)], specs)
        is_tagged = request.header(b"if-none-match") is not None
        return _answer(listing, is_tagged) if listing.choose() else self._choose_on(listing, is_tagged)

    async def _choose_on(self, listing: SilenceList, is_tagged: bool) -> Response:
        while not listing.choose():
            await self._clock.pause()
        return _answer(listing, is_tagged)

    def post(self, request: WebRequest) -> Response | Awaitable[Response]:
        """Create or update a silence. Raises RequestRefused."""
        request.body = body = bytes(request.body)  # The connection then keeps the same copy.
        user = request.user or ""
        seen = seen_in(request)
        if len(body) > LARGE_BYTES or may_be_large(body.decode("latin-1")):
            return self._post_large(body, user, request.grants, seen)
        return self._set(partial(self._read, body, user), user, request.grants, seen)

    async def _post_large(
        self, body: bytes, user: str, grants: Grants, seen: list[SeenSilence] | None
    ) -> Response:
        def read() -> tuple[Sequence[Pattern], Silence] | Response:
            try:
                return patterns_in(body), self._read(body, user)
            except SilenceRefused as error:
                # An error that leaves the thread is part of a cycle, which would keep the body in memory.
                return error_response(400, str(error), error.code)

        if isinstance(outcome := await self._thread.run(read), Response):
            return outcome
        # Patterns are not compiled again as long as something refers to them.
        patterns, silence = outcome
        answer = self._set(lambda: silence, user, grants, seen)
        del patterns, outcome
        return answer if isinstance(answer, Response) else await answer

    def _read(self, body: bytes, user: str) -> Silence:
        return parse_silence(body, self._clock.now_ns(), self._is_name, user)

    def _set(
        self, read: Callable[[], Silence], user: str, grants: Grants, seen: list[SeenSilence] | None
    ) -> Response | Awaitable[Response]:
        try:
            silence = self._attributed(read(), grants)
            if grants.is_scoped:
                silence = self._within_scope(silence, grants)
            before = self._store.get(silence.id)
            if seen is not None and (twin_id := self._unseen_twin(silence, before, seen)):
                text = f"the silence {twin_id} mutes the same already, so nothing was changed"
                return error_response(412, text, ErrorCode.EXISTS)
            silence_id = (self._recurring_edits or self._store).set(silence, user)
            decisions = self._decisions
            if (
                decisions
                and decisions.is_acknowledgement(silence_id)
                and (stored := self._store.get(silence_id))
            ):
                decisions.on_posted(before, stored)
            return self._once_written(
                Response(200, b'{"silenceID":%b}\n' % json_text(silence_id), JSON_HEADERS)
            )
        except SilenceRefused as error:
            return error_response(400, str(error), error.code)
        except SilenceNotFound:
            return json_response(404, "silence not found")

    def _unseen_twin(self, posted: Silence, before: Silence | None, seen: list[SeenSilence]) -> str | None:
        """The id of what a new or revived silence would double: a colleague was quicker, or an answer was lost."""
        now_ns = self._clock.now_ns()
        if not _is_ordinary(posted) or (before and before.state(now_ns) != "expired"):
            return None
        # One that was there before another ended has not taken its place.
        since_ns = before.updated_at_ns if before else 0
        twin_ids = {
            twin.id
            for twin in self._store.twins(posted)
            if twin.updated_at_ns >= since_ns and _is_ordinary(twin)
        }
        return None if any(version.id in twin_ids for version in seen) else min(twin_ids, default=None)

    def _attributed(self, posted: Silence, grants: Grants) -> Silence:
        """Give a silence the author that the rules allow.

        It stays a colleague's while it keeps its matchers, so that its reminder still reaches that person. An
        annotation then names who has changed it.
        """
        if grants is ALL_GRANTS:
            return posted
        author = grants.author(posted.created_by)
        editor = grants.user or author
        annotations = {name: text for name, text in posted.annotations.items() if name != CHANGED_BY}
        if editor != posted.created_by and self._goes_on(posted):
            return replace(posted, annotations=make_labels({**annotations, CHANGED_BY: editor}))
        return replace(posted, created_by=author, annotations=annotations)

    def _goes_on(self, posted: Silence) -> bool:
        """Whether a silence continues a stored one of the same author."""
        old = self._store.get(posted.id or posted.origin)
        if old is None or old.created_by != posted.created_by:
            return False
        if posted.is_acknowledgement and not old.is_acknowledgement:
            return False
        # An acknowledgement that comes back would say that its author has just answered the page.
        is_over = old.is_acknowledgement and old.ends_at_ns + UNDO_NS < self._clock.now_ns()
        return not is_over and _match_alike(old, posted)

    def _within_scope(self, posted: Silence, grants: Grants) -> Silence:
        """Check all that a silence could change, and return what to store. Raises OutOfScopeError, SilenceNotFound."""
        if (old := self._store.get(posted.id)) is not None:
            grants.check(old)
        grants.check_posted(posted)
        if posted.id and old is None:
            # An import may otherwise bring its own id, which could be that of another team's next window.
            raise SilenceNotFound(posted.id)
        if self._recurring_edits is not None:
            posted = self._recurring_edits.detached(posted, grants)
            self._recurring_edits.check_reach(posted, grants)
        return posted

    def get_one(self, request: WebRequest) -> Response:
        """Show one silence. Raises RequestRefused."""
        silence_id = _id_in_path(request)
        record = self._store.shown_record(silence_id)
        if record is None:
            return Response(404)
        shown = silence_json(record, self._clock.now_ns())
        return _unshowable(silence_id) if shown is None else Response(200, shown + b"\n", JSON_HEADERS)

    def delete(self, request: WebRequest) -> Response | Awaitable[Response]:
        """End one silence, or the recurring silence that has a window with this id. Raises RequestRefused."""
        silence_id = _id_in_path(request)
        if self._recurring_edits is not None and self._recurring_edits.may_name_recurring(silence_id):
            return self._end_recurring(self._recurring_edits, silence_id, request)
        if self._decisions is not None and self._decisions.is_acknowledgement(silence_id):
            # The change is completed even if the client does not wait for the response.
            return asyncio.shield(self._end_acknowledgement(self._decisions, silence_id, request))
        if request.grants.is_scoped:
            if (silence := self._store.get(silence_id)) is None:
                return Response(404)
            request.grants.check(silence)
        is_known = self._store.expire(silence_id, request.user or "")
        return self._once_written(Response(200)) if is_known else Response(404)

    async def _end_acknowledgement(
        self, decisions: Decisions, silence_id: str, request: WebRequest
    ) -> Response:
        await decisions.end_acknowledgement(silence_id, request.user or "", request.grants)
        answer = self._once_written(Response(200))
        return answer if isinstance(answer, Response) else await answer

    async def _end_recurring(self, edits: RecurringEdits, any_id: str, request: WebRequest) -> Response:
        recurring_id = await in_steps(edits.search(any_id), self._clock.pause)
        if recurring_id is None:
            return Response(404)
        try:
            edits.check_scope(recurring_id, request.grants)
            running_id = edits.expire(recurring_id, any_id, request.user or "")
        except SilenceNotFound:
            return Response(404)
        ended = {"seriesID": recurring_id, "message": "the series has ended"}
        if running_id:
            ended["runningID"] = running_id
        answer = self._once_written(json_response(200, ended))
        return answer if isinstance(answer, Response) else await answer

    def _once_written(self, response: Response) -> Response | Awaitable[Response]:
        """Return the response once the change is on disk. If the disk fails, the change still holds in memory."""
        if self._store.is_write_pending:
            return self._after_write(response)
        return response

    async def _after_write(self, response: Response) -> Response:
        await self._store.wait_written()
        return response


def _is_ordinary(silence: Silence) -> bool:
    """Acknowledgements with the same matchers may name other alerts, and recurring silences know their twins."""
    return silence.named_alerts is None and REPEAT not in silence.annotations


def _match_alike(old: Silence, new: Silence) -> bool:
    return list(map(set, old.matcher_sets)) == list(map(set, new.matcher_sets))


def _id_in_path(request: WebRequest) -> str:
    """Raises RequestRefused."""
    silence_id = unquote(request.target.raw_path.rstrip("/").rpartition("/")[2])
    if not is_uuid(silence_id):
        raise wrong_format("silenceID", "path", "uuid", silence_id)
    return silence_id


def _unshowable(silence_id: str) -> Response:
    text = f"silence {silence_id} has several sets of matchers, which API version 2 cannot show"
    return json_response(500, text)


def _answer(listing: SilenceList, is_tagged: bool) -> Response:
    """Send a list whole if its compressed form can be cached. A longer one is streamed, and needs a tag of its own.

    It is written while it is sent, so not at all for a client that has the tag.
    """
    if listing.unshowable is not None:
        return _unshowable(listing.unshowable)
    first = listing.portion(CACHED_BYTES_MAX) if listing.stored_bytes < CACHED_BYTES_MAX else b""
    if listing.is_written:
        return Response(200, first, JSON_HEADERS)
    portions = chain(filter(None, [first]), iter(partial(listing.portion, STEP_BYTES), b""))
    tag = (("ETag", f'W/"{listing.digest:016x}"'),) if is_tagged else ()
    return Response(200, b"", (*JSON_HEADERS, *tag), parts=portions)

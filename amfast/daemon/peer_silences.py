"""Fetches from the members the changes of some silences that gossip has not brought yet."""

from collections.abc import Collection
from contextlib import suppress
from itertools import accumulate
from typing import Annotated, Final

from msgspec import Meta, Struct

from amfast._ext.codec.silence_records import join_records
from amfast.cluster.peer import Peer
from amfast.cluster.questions import Question, Topic, Unanswered
from amfast.model.timestamp import NS
from amfast.model.wire import Natural
from amfast.mute.silences import Silences
from amfast.web.api.seen_versions import SEEN_MAX

_ANSWER_BYTES_MAX: Final = 256 * 1024
"""The rest comes by gossip."""


class _HeldVersions(Struct, frozen=True):
    updated_ns: Annotated[dict[str, Natural], Meta(max_length=SEEN_MAX)]
    """By the id of a silence. It is 0 if the member who asks lacks it."""


class _NewerSilences(Struct, frozen=True):
    records: bytes


_NEWER: Final = Question("ask.silences", 0.5, _HeldVersions, _NewerSilences, Topic.SILENCES)
"""A person waits for this, also while a member is dead and not yet known to be."""


class PeerSilences:
    """Gossip takes a moment, or a minute if it is lost. In that time a node would overwrite a colleague's change."""

    def __init__(self, peer: Peer, silences: Silences) -> None:
        self._peer = peer
        self._silences = silences
        peer.questions.serve(_NEWER, self._answer)

    async def catch_up(self, silence_ids: Collection[str]) -> None:
        """Take over what the members that answer have of these silences."""
        records = {silence_id: self._silences.shown_record(silence_id) for silence_id in silence_ids}
        own = {silence_id: record.updated_at_ns if record else 0 for silence_id, record in records.items()}
        for answer in (await self._peer.questions.ask_all(_NEWER, _HeldVersions(own))).values():
            if not isinstance(answer, Unanswered):
                with suppress(ValueError):  # That member counts as not asked.
                    self._silences.merge(answer.records)

    async def _answer(self, asked: _HeldVersions) -> _NewerSilences:
        stored = filter(None, map(self._silences.shown_record, asked.updated_ns))
        newer = [record for record in stored if record.updated_at_ns > asked.updated_ns[record.id]]
        # No silence names the one that it replaces, but it is made as that one is ended.
        if ends_s := {new.ends_at_ns // NS for new in newer if new.ends_at_ns <= new.updated_at_ns}:
            seconds = ends_s | {end_s - 1 for end_s in ends_s}
            newer += [record for record in self._silences.records() if record.updated_at_ns // NS in seconds]
        sizes = zip(newer, accumulate(len(record.data) for record in newer), strict=True)
        return _NewerSilences(join_records([record for record, size in sizes if size <= _ANSWER_BYTES_MAX]))

"""Converts between silences and the records that encode them."""

from collections.abc import Iterable, Iterator, Sequence
from copy import replace
from typing import Final, cast

from amfast._ext.codec.pb import decode_silences, encode_silence
from amfast._ext.codec.silence_records import SilenceRecord, same_matchers
from amfast.model.silence import REPEAT, MatcherSpec, Silence
from amfast.model.timestamp import NS
from amfast.runtime.slices import STEP_BYTES, STEP_ITEMS

_RESENT_NS: Final = 60 * NS
"""A form that is sent again counts its duration from a little later, and still means the same silence."""


class StoredSilences:
    """Decodes each silence when it is reached, as there may be thousands."""

    __slots__ = ("_records",)

    def __init__(self, records: Sequence[SilenceRecord]) -> None:
        self._records = records

    def __iter__(self) -> Iterator[Silence]:
        return map(decoded, self._records)


def record_of(silence: Silence, expires_at_ns: int) -> SilenceRecord:
    return SilenceRecord(silence, encode_silence(silence, expires_at_ns), expires_at_ns)


def decoded(record: SilenceRecord) -> Silence:
    if record.silence is None:
        (fields,) = decode_silences(record.data)
        specs = tuple(tuple(MatcherSpec(*spec) for spec in matchers) for matchers in fields.matcher_sets)
        record.silence = Silence(fields.id, specs, *fields[2:-1])
    return cast(Silence, record.silence)


def sized_batches(records: Iterable[SilenceRecord]) -> Iterator[list[SilenceRecord]]:
    """Cut records into steps, which have fewer records if these are long."""
    batch: list[SilenceRecord] = []
    size = 0
    for record in records:
        batch.append(record)
        size += record.size
        if len(batch) == STEP_ITEMS or size >= STEP_BYTES:
            yield batch
            batch = []
            size = 0
    if batch:
        yield batch


def is_note_on_window(old: SilenceRecord, new: SilenceRecord) -> bool:
    """Whether a node has only changed the annotations of a window, as when its recurring silence has ended.

    That change has the time of the last edit by a person, beside which the history would show it.
    """
    if new.updated_at_ns != old.updated_at_ns + 1:
        return False
    before, after = decoded(old), decoded(new)
    annotated = replace(before, annotations=after.annotations, updated_at_ns=after.updated_at_ns)
    return REPEAT in before.annotations and annotated == after


def twins_among(records: Iterable[SilenceRecord], silence: Silence, now_ns: int) -> list[Silence]:
    """Those that have not ended, and have the matchers of a silence during all of its time."""
    own = record_of(silence, silence.ends_at_ns)
    since_ns = max(now_ns, silence.starts_at_ns)
    return [
        decoded(record)
        for record in records
        if record.ends_at_ns > max(since_ns, silence.ends_at_ns - _RESENT_NS)
        and record.starts_at_ns < min(silence.ends_at_ns, since_ns + _RESENT_NS)
        and same_matchers(record, own)
        and record.state(now_ns) != "expired"
    ]

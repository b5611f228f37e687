"""Converts between silences and the records that encode them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import cast

from amfast._ext.codec.pb import decode_silences, encode_silence
from amfast._ext.codec.silence_records import SilenceRecord
from amfast.model.silence import MatcherSpec, Silence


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

"""Measures a silence, and refuses one that is too large to be created."""

from copy import replace

from amfast._ext.codec.pb import encode_silence
from amfast._ext.codec.silence_records import (
    SilenceRecord,
)
from amfast.model.error_code import ErrorCode
from amfast.model.silence import Silence, SilenceRefused
from amfast.model.silence_limits import CREATED_BYTES_MAX, MATCHERS_MAX
from amfast.mute.stored_silences import decoded

_ID_CHARS = 36
_TIMES_BYTES = 12
"""The start and the update of a silence get their values when it is stored, and may then take this many bytes more."""


def check_size(record: SilenceRecord, limit: int) -> None:
    """Raise SilenceRefused for too many matchers or bytes. A ``limit`` of 0 or less leaves only the fixed bounds."""
    silence = decoded(record)
    if sum(len(matchers) for matchers in silence.matcher_sets) > MATCHERS_MAX:
        raise SilenceRefused(f"a silence can have at most {MATCHERS_MAX} matchers", ErrorCode.BAD_MATCHERS)
    if limit > 0 and (size := _stored_bytes(silence, record.expires_at_ns)) > limit:
        raise SilenceRefused(f"silence exceeded maximum size: {size} bytes (limit: {limit} bytes)")
    if len(record.data) > CREATED_BYTES_MAX:
        raise SilenceRefused(f"a silence can have at most {CREATED_BYTES_MAX} bytes")


def size_when_new(silence: Silence, expires_at_ns: int) -> int:
    """How many bytes a silence may count against the limit once it has its id and its times."""
    return _stored_bytes(replace(silence, id="0" * _ID_CHARS), expires_at_ns) + _TIMES_BYTES


def _stored_bytes(silence: Silence, expires_at_ns: int) -> int:
    """The size of the encoded record without the old copy of the matchers and the length in front."""
    legacy = replace(silence, matcher_sets=((), *silence.matcher_sets))
    empty_set_bytes = 2  # one tag and one length of the empty first set, which keeps the old copy out
    record = encode_silence(legacy, expires_at_ns)
    prefix_bytes = next(length for length, byte in enumerate(record, 1) if byte < 0x80)  # noqa: PLR2004
    return len(record) - prefix_bytes - empty_set_bytes

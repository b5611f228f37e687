"""Reads from encoded silences when they are active and which labels they need, without decoding them."""

from collections.abc import Callable, Iterable
from typing import Any, Literal, final

from amfast._ext.codec.pb import SilenceLike

type _Needed[P] = tuple[tuple[tuple[str, str | P], ...], ...]

@final
class SilenceRecord:
    """A silence as its delimited record, with the few fields that are needed without decoding it."""

    data: bytes
    size: int
    """The size of the record in bytes."""
    id: str
    starts_at_ns: int
    ends_at_ns: int
    updated_at_ns: int
    expires_at_ns: int
    silence: Any
    """The decoded silence, which the caller may cache here. It is None until then."""
    arrival: int
    """The position of the record in its scan. The store may overwrite it."""

    def __init__(self, silence: SilenceLike, data: bytes, expires_at_ns: int) -> None:
        """Wrap a decoded silence and its record."""
    def state(self, now_ns: int) -> Literal["active", "pending", "expired"]:
        """Return the state of the silence, as :meth:`amfast.model.silence.Silence.state` does."""

    def needs[P](self, filed_by: Callable[[str], Iterable[str | P] | None]) -> list[_Needed[P]]:
        """Return what each set of matchers needs, in the format of :func:`scan_with_needs`."""

def scan_silences(data: bytes) -> list[SilenceRecord]:
    """Return all MeshSilence records without decoding them. They are validated as in ``decode_silences``.

    Records of old forms are written anew.
    """

def scan_news(data: bytes, known: dict[str, SilenceRecord]) -> list[SilenceRecord]:
    """Scan records, and omit those that are ``known`` unchanged, or in a later version that is kept as long."""

def same_matchers(first: SilenceRecord, second: SilenceRecord) -> bool:
    """Return whether two records have their matchers in identical bytes."""

def kept_as_long(record: SilenceRecord, other: SilenceRecord) -> SilenceRecord:
    """Return a copy of a silence that expires together with the other one."""

def store_many(
    records: Iterable[SilenceRecord], known: dict[str, SilenceRecord], arrivals: int, now_ns: int
) -> tuple[list[SilenceRecord], list[SilenceRecord], int]:
    """Store by id the records that are new or newer than the known ones. ``arrivals`` counts earlier records.

    Returns those that were stored, those that were refused for their size or for changed matchers, and how many were
    new or newer.
    """

def scan_with_needs[P](
    data: bytes, filed_by: Callable[[str], Iterable[str | P] | None]
) -> tuple[list[SilenceRecord], list[str], list[_Needed[P]]]:
    """Scan records that will all be kept. They share ``data``, which lives as long as any of them.

    Also returns, for each non-empty set of matchers, the id of its silence and its needs: for each matcher that needs a
    label, the pairs of which an alert must have one. ``filed_by`` returns the only values that a regular expression
    matches, or what represents them in a pair, and None or nothing if the expression needs no label. Raises ValueError
    also for a record that no peer could read.
    """

def next_change_ns(records: Iterable[SilenceRecord], now_ns: int) -> int | None:
    """Return the next time at which one of the silences begins or ends, or None."""

def in_order(ids: list[str], known: dict[str, SilenceRecord]) -> tuple[str, ...]:
    """Return the silences without duplicates, in the order of their arrival."""

def active_of(ids: tuple[str, ...], known: dict[str, SilenceRecord], now_ns: int) -> tuple[str, ...]:
    """Return the silences that are known and active at a time. If all are, the given tuple itself is returned."""

def join_records(records: Iterable[SilenceRecord]) -> bytes:
    """Concatenate the records. They then refer to the result, and release the data that they referred to before."""

"""Records of silences that are looked at without being decoded: when they hold, and what their matchers need."""

from collections.abc import Callable, Iterable
from typing import Any, Literal, TypeAlias, TypeVar, final

from amfast._ext.codec.pb import SilenceLike

_P = TypeVar("_P")
_Needed: TypeAlias = tuple[tuple[tuple[str, str | _P], ...], ...]

@final
class SilenceRecord:
    """A silence as the delimited record that says it, and what has to be known of it without decoding."""

    data: bytes
    size: int
    """That of the data."""
    id: str
    starts_at_ns: int
    ends_at_ns: int
    updated_at_ns: int
    expires_at_ns: int
    silence: Any
    """For whoever decodes it, to be remembered; None before."""
    arrival: int
    """The place among those of one scan; whoever stores it may set it."""

    def __init__(self, silence: SilenceLike, data: bytes, expires_at_ns: int) -> None:
        """Of a silence that is known, and the record of it."""
    def state(self, now_ns: int) -> Literal["active", "pending", "expired"]:
        """As that of the silence: see :meth:`amfast.model.silence.Silence.state`."""

    def needs(self, filed_by: Callable[[str], Iterable[str | _P] | None]) -> list[_Needed[_P]]:
        """What each set of matchers needs, as :func:`scan_with_needs` says it."""

def scan_silences(data: bytes) -> list[SilenceRecord]:
    """All MeshSilence records, undecoded. They are checked as ``decode_silences`` checks them.

    Records of old forms are written anew.
    """

def scan_news(data: bytes, known: dict[str, SilenceRecord]) -> list[SilenceRecord]:
    """Those of :func:`scan_silences` that are not ``known``, as they are or in a later version kept for as long."""

def same_matchers(one: SilenceRecord, other: SilenceRecord) -> bool:
    """Whether both say their matchers with the same bytes."""

def kept_as_long(record: SilenceRecord, other: SilenceRecord) -> SilenceRecord:
    """The same silence, which expires with the other one."""

def store_many(
    records: Iterable[SilenceRecord], known: dict[str, SilenceRecord], arrivals: int, now_ns: int
) -> tuple[list[SilenceRecord], list[SilenceRecord], int]:
    """Store by their ids what is new, or newer than what is known. So many ``arrivals`` were before.

    Gives what was stored, what was not as it is too large or has other matchers than before, and how many were news.
    """

def scan_with_needs(
    data: bytes, filed_by: Callable[[str], Iterable[str | _P] | None]
) -> tuple[list[SilenceRecord], list[str], list[_Needed[_P]]]:
    """As :func:`scan_silences`, for all of what is kept: the records keep the data as long as there is one of them.

    Also, for each set of matchers that is not empty, the id of its silence, and what it needs: the pairs of which
    labels must have one, for each matcher that needs any. ``filed_by`` gives the only values that a regular expression
    matches, or what stands for them in a pair; None or nothing if it needs none. Raises ValueError also for a record
    that nobody else could read.
    """

def next_change_ns(records: Iterable[SilenceRecord], now_ns: int) -> int | None:
    """When the next of them begins or ends by itself; None if none does."""

def in_order(ids: list[str], known: dict[str, SilenceRecord]) -> tuple[str, ...]:
    """Each of the silences once, by the order of their arrival."""

def active_of(ids: tuple[str, ...], known: dict[str, SilenceRecord], now_ns: int) -> tuple[str, ...]:
    """The silences that are known and active at a time. If all are, it is the tuple that was given."""

def join_records(records: Iterable[SilenceRecord]) -> bytes:
    """The data of all of them. They become parts of it, and let go of what they were parts of."""

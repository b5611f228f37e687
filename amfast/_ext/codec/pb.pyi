"""Protobuf codec of silences, log entries, cluster parts and gossip frames (docs/alertmanager/storage.md, Messages).

Every decoder is all or nothing and raises ValueError; times are nanoseconds since the Unix epoch, a missing one
is 0. Records are delimited: a varint length, then the message.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final, NamedTuple, Protocol, type_check_only

RECORD_BYTES_MAX: Final[int]
"""That Alertmanager reads; a longer record makes it refuse all that come with it."""
DELIMITED_BYTES_MAX: Final[int]
"""Of the same with its length before it."""

class SilenceFields(NamedTuple):
    id: str
    matcher_sets: tuple[tuple[tuple[int, str, str], ...], ...]
    starts_at_ns: int
    ends_at_ns: int
    updated_at_ns: int
    created_by: str
    comment: str
    annotations: dict[str, str]
    unknown: bytes
    expires_at_ns: int

class EntryFields(NamedTuple):
    group_key: bytes
    receiver: str
    integration: str
    idx: int
    timestamp_ns: int
    firing: tuple[int, ...]
    resolved: tuple[int, ...]
    receiver_data: bytes
    """The receiver's own data as encoded fields, written again as it came."""
    unknown: bytes
    expires_at_ns: int
    envelope: bytes = b""
    """What stands beside the entry and its expiry, written again as it came."""

@type_check_only
class SilenceLike(Protocol):
    @property
    def id(self) -> str: ...
    @property
    def matcher_sets(self) -> tuple[tuple[tuple[int, str, str], ...], ...]: ...
    @property
    def starts_at_ns(self) -> int: ...
    @property
    def ends_at_ns(self) -> int: ...
    @property
    def updated_at_ns(self) -> int: ...
    @property
    def created_by(self) -> str: ...
    @property
    def comment(self) -> str: ...
    @property
    def annotations(self) -> Mapping[str, str]: ...
    @property
    def unknown(self) -> bytes: ...

def decode_silences(data: bytes) -> list[SilenceFields]:
    """All MeshSilence records.

    Old forms are brought to the new one: a lone matcher list becomes the one set, the first old comment gives
    author and comment.
    """

def encode_silence(silence: SilenceLike, expires_at_ns: int) -> bytes:
    """One delimited MeshSilence; the first set is written in the old place as well."""

def decode_entries(data: bytes) -> list[EntryFields]:
    """All entries. One that has several MeshEntry records is there if all of them are."""

def encode_entry(entry: EntryFields, expires_at_ns: int) -> bytes:
    """One delimited MeshEntry, or several if it would be longer than is read.

    Nothing if what it has beside its hashes would take more than half of a record.
    """

def in_portions(data: bytes | memoryview, size: int, of_entries: bool = False) -> Iterator[bytes]:
    """Delimited records in portions of at least so many bytes, but for the last.

    Those of log entries have whole ones, as an entry may take several records.
    """

def decode_part(data: bytes) -> tuple[str, bytes]:
    """A Part: (key, data)."""

def encode_part(key: str, data: bytes) -> bytes: ...
def decode_full_state(data: bytes) -> list[tuple[str, memoryview]]:
    """A FullState: its parts in order, which are not copied."""

def full_state_head(key: str, size: int) -> bytes:
    """What stands before so many bytes of a part in a FullState."""

def encode_full_state(parts: Sequence[tuple[str, bytes]]) -> bytes: ...
def decode_gossip_frame(data: bytes) -> tuple[str, int, str, bytes]:
    """A MemberlistMessage: (version, kind, from_addr, msg). See docs/alertmanager/gossip.md, TLS."""

def encode_gossip_frame(version: str, kind: int, from_addr: str, msg: bytes) -> bytes:
    """A MemberlistMessage, without the length before it."""

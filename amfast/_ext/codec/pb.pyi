"""Protobuf codec of silences, log entries, cluster parts and gossip frames.

See docs/development/alertmanager/storage.md, Messages.

Every decoder is all or nothing and raises ValueError; times are nanoseconds since the Unix epoch, a missing one
is 0. Records are delimited: a varint length, then the message.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final, NamedTuple, Protocol, type_check_only

RECORD_BYTES_MAX: Final[int]
"""The longest record that Alertmanager reads. A longer one makes it refuse all records that come with it."""
DELIMITED_BYTES_MAX: Final[int]
"""The longest record that Alertmanager reads, including its length prefix."""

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
    """The receiver's own data as encoded fields, which are written back unchanged."""
    unknown: bytes
    expires_at_ns: int
    envelope: bytes = b""
    """The record's fields other than the entry and its expiry, which are written back unchanged."""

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
    """Decode all MeshSilence records.

    Old formats are converted: a lone list of matchers becomes the only set, and the first old comment gives the author
    and the comment.
    """

def encode_silence(silence: SilenceLike, expires_at_ns: int) -> bytes:
    """Encode a delimited MeshSilence. The first set of matchers is also written into the old field."""

def decode_entries(data: bytes) -> list[EntryFields]:
    """Decode all log entries. An entry that spans several MeshEntry records is returned only if it is complete."""

def encode_entry(entry: EntryFields, expires_at_ns: int) -> bytes:
    """Encode a delimited MeshEntry, or several if one record would be too long.

    The result is empty if the entry's fields other than its hashes would take more than half of a record.
    """

SPLIT_RECORD_BYTES: int
"""If a log entry spans several records, all but its last one have at least this size."""

def whole_records(data: bytes) -> int:
    """The length of the whole delimited records with which ``data`` begins."""

def record_batches(data: bytes | memoryview, size: int, of_entries: bool = False) -> Iterator[bytes]:
    """Split delimited records into portions of at least the given size, except for the last.

    A log entry that spans several records is never split.
    """

def decode_part(data: bytes) -> tuple[str, bytes]:
    """Decode a Part into its key and its data."""

def encode_part(key: str, data: bytes) -> bytes: ...
def decode_full_state(data: bytes) -> list[tuple[str, memoryview]]:
    """Decode a FullState into its parts, in order, without copying them."""

def full_state_head(key: str, size: int) -> bytes:
    """Return the bytes that precede a part of the given size in a FullState."""

def encode_full_state(parts: Sequence[tuple[str, bytes]]) -> bytes: ...
def decode_gossip_frame(data: bytes) -> tuple[str, int, str, bytes]:
    """Decode a MemberlistMessage into version, kind, from_addr and msg.

    See docs/development/alertmanager/gossip.md, TLS.
    """

def encode_gossip_frame(version: str, kind: int, from_addr: str, msg: bytes) -> bytes:
    """Encode a MemberlistMessage, without a length prefix."""

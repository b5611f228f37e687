# cython: freethreading_compatible=True
"""Stored entries of the notification log, and the filter for records that are stored already."""

cimport cython
from libc.stdint cimport uint64_t
from libc.string cimport memcmp

from amfast._ext.codec.pb cimport encode_entry
from amfast._ext.codec.protobuf cimport (
    BYTES,
    VARINT,
    Reader,
    read_bytes,
    read_nested,
    read_text,
    read_varint,
    reader_of,
)
from amfast._ext.containers.large cimport LargeDict
from amfast._ext.containers.untracked cimport untracked

cdef enum:
    FIRING = 5  # the positions of these fields in an entry
    RESOLVED = 6
    EXPIRY = 9


@cython.final
@cython.no_gc
cdef class LogRecord:
    """An entry of the notification log with its bytes. The cycle collector skips both, as there may be a million."""

    cdef readonly object entry
    cdef readonly bytes record
    cdef public object notified_ns

    def __cinit__(self, entry, notified_ns=0, bytes record=None):
        self.entry = untracked(entry)
        self.record = encode_entry(entry, (<tuple>entry)[EXPIRY]) if record is None else record
        self.notified_ns = notified_ns

    @property
    def hashes(self):
        return len((<tuple>self.entry)[FIRING]) + len((<tuple>self.entry)[RESOLVED])


# Most of what a peer sends is known already, in the same bytes.

cdef bint _begins(Reader* reader, unsigned char field) noexcept:
    """Step over the tag of a field, if that comes next."""
    if reader.at == reader.end or reader.at[0] != (field << 3 | BYTES):
        return False
    reader.at += 1
    return True


cdef tuple _names_in(Reader receiver):
    """Name, integration and index, as we write them; None if they are written otherwise."""
    cdef uint64_t idx = 0
    cdef str name = "", integration = ""
    if _begins(&receiver, 1):
        name = read_text(&receiver)
    if _begins(&receiver, 2):
        integration = read_text(&receiver)
    if receiver.at < receiver.end and receiver.at[0] == (3 << 3 | VARINT):
        receiver.at += 1
        idx = read_varint(&receiver)
    return None if receiver.at < receiver.end else (name, integration, idx)


def without_known(bytes data not None, LargeDict known not None, is_refused=None):
    cdef Reader reader = reader_of(data), record, receiver
    cdef Reader last = reader_of(b"")
    cdef const unsigned char* start
    cdef const unsigned char* unknown = reader.at  # what is yet to be copied
    cdef bytearray rest = bytearray()
    cdef tuple names = ("", "", 0)  # the names of an empty receiver
    cdef bytes group_key, stored
    cdef LogRecord logged
    while reader.at < reader.end:
        start = reader.at
        record = read_nested(&reader)
        if not _begins(&record, 1):
            continue
        record = read_nested(&record)
        if not _begins(&record, 1):
            continue
        group_key = read_bytes(&record)
        if not _begins(&record, 2):
            continue
        receiver = read_nested(&record)
        if receiver.end - receiver.at != last.end - last.at or memcmp(receiver.at, last.at, last.end - last.at):
            last, names = receiver, _names_in(receiver)
        if names is None:
            continue
        logged = known.get((group_key, names[0], names[1], names[2]))
        if logged is not None:
            stored = logged.record
            if len(stored) != reader.at - start or memcmp(<const char*>stored, start, len(stored)) != 0:
                continue
        elif is_refused is None or reader.at - start == len(data) or not is_refused(group_key, names[0]):
            continue
        rest += unknown[:start - unknown]
        unknown = reader.at
    rest += unknown[:reader.end - unknown]
    return bytes(rest)

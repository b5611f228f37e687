# cython: freethreading_compatible=True
"""The steps of the notification log that every notification takes."""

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
from amfast._ext.containers.untracked cimport untracked

from amfast._ext.codec.pb import EntryFields

cdef enum:  # places of fields in an entry
    STAMP = 4
    FIRING = 5
    EXPIRY = 9

cdef frozenset NOTHING = frozenset()


@cython.final
@cython.no_gc
cdef class Logged:
    """See the stub."""

    def __cinit__(self):
        self.record = b""
        self.told_ns = 0

    def copy(self):
        cdef Logged copy = Logged.__new__(Logged)
        copy.entry, copy.record, copy.told_ns = self.entry, self.record, self.told_ns
        return copy


cdef inline tuple in_order(hashes):
    return untracked(tuple(sorted(hashes) if len(hashes) > 1 else hashes))


cdef class PlainLog:
    def __init__(self, now_ns, monotonic_us, retention_ns, pending_resolved, persistence):
        self._now_ns, self._monotonic_us, self._retention_ns = now_ns, monotonic_us, retention_ns
        self.pending_resolved, self.persistence = pending_resolved, persistence
        self._logged, self._left_out, self._ahead_since_us, self._met = LargeDict(), {}, {}, set()

    cpdef peek(self, key):
        logged = self._logged.get(key)
        return None if logged is None else (<Logged>logged).entry

    cpdef bint is_newer(self, key, seen) except -1:
        return self.peek(key) is not seen

    cpdef frozenset left_out(self, key):
        cdef frozenset left_out = self._left_out.get(key, NOTHING) if self._left_out else NOTHING
        return left_out | self.pending_resolved.of(key) if self.pending_resolved else left_out

    cpdef looked(self, key):
        if self._left_out:
            self._left_out.pop(key, None)

    def will_have_met(self, str group_key not None):
        return bool(self._met) and group_key.encode() in self._met

    def has_met(self, str group_key not None):
        if not self._met or group_key.encode() not in self._met:
            return False
        self._met.remove(group_key.encode())
        return True

    cpdef age_ns(self, key, entry, now_ns):
        cdef object stamp_ns = (<tuple>entry)[STAMP]
        age_ns = now_ns - stamp_ns
        if age_ns < 0 and stamp_ns - self._now_ns() > MET_NS:
            self._ahead_since_us.setdefault(key, self._monotonic_us())
        if self._ahead_since_us:
            since_us = self._ahead_since_us.get(key)
            if since_us is not None:
                age_ns = max(age_ns, (self._monotonic_us() - since_us) * 1000)
        return age_ns

    cpdef record(self, key, firing, resolved, repeat_interval_ns, bytes receiver_data=b"", bint at_turn=False):
        cdef object now_ns = self._now_ns()
        cdef Logged logged = self._logged.get(key)
        cdef object old = None if logged is None else logged.entry
        cdef object stamp_ns = now_ns if old is None or (<tuple>old)[STAMP] < now_ns else (<tuple>old)[STAMP] + 1
        cdef object kept_ns = LOGGED_INTERVALS * repeat_interval_ns
        cdef tuple told = in_order(firing)
        if not told and kept_ns > self._retention_ns:
            kept_ns = self._retention_ns
        group_key, receiver, integration, idx = key
        entry = tuple.__new__(EntryFields, (
            group_key, receiver, integration, idx, stamp_ns, told, in_order(resolved),
            receiver_data, b"", now_ns + kept_ns, b"",
        ))
        if self._left_out:
            self.looked(key)
        if self.pending_resolved or (old is not None and (<tuple>old)[FIRING] != told):
            self._compare(key, old, entry)
        logged = self._store(key, entry, logged)
        if at_turn:
            logged.told_ns = stamp_ns
        if logged.record:
            self.persistence.add(logged.record)
            if self.on_change is not None:
                self.on_change(logged.record)

    cpdef Logged _store(self, key, entry, Logged logged):
        if self._ahead_since_us:
            self._ahead_since_us.pop(key, None)
        if logged is None:
            logged = self._logged[key] = Logged.__new__(Logged)
        logged.entry = untracked(entry)
        logged.record = encode_entry(entry, (<tuple>entry)[EXPIRY])
        return logged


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


def without_known(bytes data not None, LargeDict known not None):
    cdef Reader reader = reader_of(data), record, receiver
    cdef Reader last = reader_of(b"")
    cdef const unsigned char* start
    cdef const unsigned char* unknown = reader.at  # what is yet to be copied
    cdef bytearray rest = bytearray()
    cdef tuple names = ("", "", 0)  # what an empty receiver says
    cdef bytes group_key, stored
    cdef Logged logged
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
        if logged is None:
            continue
        stored = logged.record
        if len(stored) == reader.at - start and memcmp(<const char*>stored, start, len(stored)) == 0:
            rest += unknown[:start - unknown]
            unknown = reader.at
    rest += unknown[:reader.end - unknown]
    return bytes(rest)

# cython: freethreading_compatible=True
"""Chooses, orders and writes silences as API version 2 shows them, straight from their records.

Nothing is kept from one list to the next, so a list costs the same after a change, and cannot be stale.
"""

cimport cython
from cpython.mem cimport PyMem_Free, PyMem_Malloc, PyMem_Realloc
from libc.stdint cimport int64_t, uint8_t, uint64_t
from libc.string cimport memcmp, memcpy, strlen

from amfast._ext.codec.instant cimport INSTANT_TEXT_MAX, Instant, Second, near_instant, write_ms
from amfast._ext.codec.json_text cimport json_size, write_json
from amfast._ext.codec.pb cimport Moment
from amfast._ext.codec.protobuf cimport (
    BYTES,
    VARINT,
    Reader,
    read_nested,
    read_tag,
    read_varint,
    reader_of,
    skip_field,
)
from amfast._ext.codec.silence_records cimport (
    ACTIVE,
    EXPIRED,
    PENDING,
    SilenceRecord,
    apart_ns,
    moment_of,
    silence_in,
    state_at,
)
from amfast._ext.codec.xxh64 cimport xxh64

cdef enum:
    EFFORT = 1 << 20  # of one step, counted in bytes that are read
    RECORD_EFFORT = 64  # of a record whose bytes are not read
    FRAME_BYTES = 256 + 3 * INSTANT_TEXT_MAX  # of a silence's JSON, without its texts and matchers

cdef enum:  # the fields of a silence
    ID = 1 << 3 | BYTES
    CREATED_BY = 8 << 3 | BYTES
    COMMENT = 9 << 3 | BYTES
    ANNOTATION = 10 << 3 | BYTES
    MATCHER_SET = 11 << 3 | BYTES

cdef tuple STATES = ("active", "pending", "expired")

cdef struct Matcher:
    int64_t kind
    Reader name, value


# Reading a record

cdef inline size_t _size(Reader text) noexcept:
    return text.end - text.at


cdef inline bint _next(Reader* message, uint64_t wanted, Reader* field) except -1:
    """Advance to the next field with a tag."""
    cdef uint64_t tag
    while message.at < message.end:
        tag = read_tag(message)
        if tag == wanted:
            field[0] = read_nested(message)
            return True
        skip_field(message, tag)
    return False


cdef inline Reader _last(Reader message, uint64_t wanted) except *:
    """Return the text of a field, which is empty if there is none."""
    cdef Reader field
    field.at = field.end = message.at
    while _next(&message, wanted, &field):
        pass
    return field


cdef inline bint _next_matcher(Reader* matchers, Matcher* matcher) except -1:
    cdef Reader fields
    cdef uint64_t tag
    if not _next(matchers, 1 << 3 | BYTES, &fields):
        return False
    matcher.kind = 0
    matcher.name.at = matcher.name.end = matcher.value.at = matcher.value.end = fields.at
    while fields.at < fields.end:
        tag = read_tag(&fields)
        if tag == (1 << 3 | VARINT):
            matcher.kind = <int64_t>read_varint(&fields)
        elif tag == (2 << 3 | BYTES):
            matcher.name = read_nested(&fields)
        elif tag == (3 << 3 | BYTES):
            matcher.value = read_nested(&fields)
        else:
            skip_field(&fields, tag)
    return True


cdef uint64_t _bits_of(Matcher* matcher) noexcept:
    cdef uint64_t hash = xxh64(matcher.name.at, _size(matcher.name), matcher.kind)
    hash = xxh64(matcher.value.at, _size(matcher.value), hash)
    return 1ULL << (hash & 63) | 1ULL << (hash >> 6 & 63)


cdef int _summarize(SilenceRecord record) except -1:
    cdef Reader silence = silence_in(record), matchers
    cdef Matcher matcher
    record.digest = xxh64(silence.at, _size(silence), 0) | 1
    while _next(&silence, MATCHER_SET, &matchers):
        record.sets += 1
        while _next_matcher(&matchers, &matcher):
            record.matcher_bits |= _bits_of(&matcher)
    return 0


cdef inline bint _is_same(Reader a, Reader b) noexcept:
    return _size(a) == _size(b) and memcmp(a.at, b.at, _size(a)) == 0


cdef bint _has(Reader matchers, Matcher* wanted) except -1:
    cdef Matcher matcher
    while _next_matcher(&matchers, &matcher):
        if matcher.kind == wanted.kind and _is_same(matcher.value, wanted.value) and _is_same(matcher.name, wanted.name):
            return True
    return False


cdef inline Instant _instant(Moment* moment) noexcept:
    """A peer may have sent nanoseconds that are negative, or more than a second."""
    cdef Instant time = near_instant(moment.nanos, 0)
    time.s += moment.seconds
    return time


# Writing

@cython.final
@cython.no_gc
cdef class _SilenceWriter:
    cdef uint8_t* start
    cdef size_t size, room
    cdef Second updated, ends, starts  # neighbours in a list often have their times in the same minute

    def __dealloc__(self):
        PyMem_Free(self.start)

    cdef inline int reserve(self, size_t more) except -1:
        cdef void* grown
        if self.size + more > self.room:
            grown = PyMem_Realloc(self.start, self.size + self.size // 2 + more)
            if grown == NULL:
                raise MemoryError
            self.start, self.room = <uint8_t*>grown, self.size + self.size // 2 + more
        return 0

    cdef inline void put(self, const char* text) noexcept:
        """Write a constant, for which there is room."""
        memcpy(self.start + self.size, text, strlen(text))
        self.size += strlen(text)

    cdef inline void put_time(self, Moment* moment, Second* last) noexcept:
        cdef Instant time = _instant(moment)
        self.size = write_ms(self.start + self.size, &time, last) - self.start

    cdef int put_text(self, Reader text) except -1:
        """Write a text without its quotes, and leave room for all that may come before the next one."""
        cdef size_t json = json_size(text.at, _size(text))
        self.reserve(json + FRAME_BYTES)
        write_json(self.start + self.size, text.at, _size(text), json)
        self.size += json
        return 0

    cdef int put_silence(self, SilenceRecord record, int state) except -1:
        cdef Reader silence = silence_in(record), id, created_by, comment, matchers, field
        cdef uint64_t tag
        cdef dict annotations = None
        id.at = id.end = silence.at
        created_by = comment = matchers = id
        while silence.at < silence.end:
            tag = read_tag(&silence)
            if tag == ID:
                id = read_nested(&silence)
            elif tag == CREATED_BY:
                created_by = read_nested(&silence)
            elif tag == COMMENT:
                comment = read_nested(&silence)
            elif tag == MATCHER_SET:
                matchers = read_nested(&silence)
            elif tag == ANNOTATION:
                field = read_nested(&silence)
                if annotations is None:
                    annotations = {}
                annotations[_copy(_last(field, 1 << 3 | BYTES))] = _copy(_last(field, 2 << 3 | BYTES))
            else:
                skip_field(&silence, tag)
        self.reserve(FRAME_BYTES)
        self.put(b'{"id":"')
        self.put_text(id)
        if state == ACTIVE:
            self.put(b'","status":{"state":"active"},"updatedAt":"')
        elif state == PENDING:
            self.put(b'","status":{"state":"pending"},"updatedAt":"')
        else:
            self.put(b'","status":{"state":"expired"},"updatedAt":"')
        self.put_time(&record.updated_at, &self.updated)
        self.put(b'"')
        if annotations is not None:
            self.put_annotations(annotations)
        self.put(b',"comment":"')
        self.put_text(comment)
        self.put(b'","createdBy":"')
        self.put_text(created_by)
        self.put(b'","endsAt":"')
        self.put_time(&record.ends_at, &self.ends)
        self.put(b'","matchers":[')
        self.put_matchers(matchers)
        self.put(b'],"startsAt":"')
        self.put_time(&record.starts_at, &self.starts)
        self.put(b'"}')
        return 0

    cdef int put_annotations(self, dict annotations) except -1:
        """Alertmanager stores them in any order, and shows them by name."""
        self.put(b',"annotations":{')
        for name in sorted(annotations):
            self.put(b'"')
            self.put_text(reader_of(name))
            self.put(b'":"')
            self.put_text(reader_of(annotations[name]))
            self.put(b'",')
        self.size -= 1
        self.put(b"}")
        return 0

    cdef int put_matchers(self, Reader matchers) except -1:
        cdef Matcher matcher
        cdef size_t before = self.size
        while _next_matcher(&matchers, &matcher):
            if self.size > before:
                self.put(b",")
            if matcher.kind == 0 or matcher.kind == 1:
                self.put(b'{"isEqual":true')
            else:
                self.put(b'{"isEqual":false')
            if matcher.kind == 1 or matcher.kind == 3:
                self.put(b',"isRegex":true,"name":"')
            else:
                self.put(b',"isRegex":false,"name":"')
            self.put_text(matcher.name)
            self.put(b'","value":"')
            self.put_text(matcher.value)
            self.put(b'"}')
        return 0

    cdef bytes take(self):
        cdef bytes written = self.start[:self.size] if self.size else b""
        self.size = 0
        return written


cdef inline bytes _copy(Reader text):
    return text.at[:_size(text)]


def silence_json(SilenceRecord record not None, now_ns):
    cdef Moment now = moment_of(now_ns)
    cdef _SilenceWriter writer = _SilenceWriter()
    if not record.digest:
        _summarize(record)
    if record.sets > 1:
        return None
    writer.put_silence(record, state_at(record, &now))
    return writer.take()


def count_states(records, now_ns, ended_after_ns):
    cdef Moment now = moment_of(now_ns), ended_after = moment_of(ended_after_ns)
    cdef SilenceRecord record
    cdef Py_ssize_t[3] counts = [0, 0, 0]
    for record in records:
        if apart_ns(&record.ends_at, &ended_after) > 0:
            counts[state_at(record, &now)] += 1
    return {"active": counts[ACTIVE], "expired": counts[EXPIRED], "pending": counts[PENDING]}


# Lists

cdef struct Place:
    # The fields are compared in this order.
    int state
    int64_t seconds
    int64_t nanos
    Py_ssize_t index  # among the records


cdef inline bint _is_before(Place* a, Place* b) noexcept:
    if a.state != b.state:
        return a.state < b.state
    if a.seconds != b.seconds:
        return a.seconds < b.seconds
    return a.nanos < b.nanos if a.nanos != b.nanos else a.index < b.index


@cython.final
@cython.no_gc
cdef class SilenceList:
    cdef list records
    cdef Py_ssize_t looked_at
    cdef Moment now, ended_after
    cdef bint[3] is_state_wanted
    cdef list texts  # keeps the bytes that ``wanted`` points to
    cdef Matcher* wanted
    cdef Py_ssize_t wanted_size
    cdef uint64_t wanted_bits
    cdef Place* heap  # of the chosen records: to sort them at once would hold the event loop
    cdef Py_ssize_t heap_size
    cdef _SilenceWriter writer
    cdef readonly bint is_written
    cdef readonly Py_ssize_t stored_bytes
    cdef readonly uint64_t digest
    cdef readonly str unshowable

    def __cinit__(self, records, states, matchers, now_ns, ended_after_ns):
        cdef Matcher* matcher
        cdef int state
        self.records = list(records)
        self.now, self.ended_after = moment_of(now_ns), moment_of(ended_after_ns)
        for state in range(3):
            self.is_state_wanted[state] = STATES[state] in states
        self.texts = [(kind, name.encode(), value.encode()) for kind, name, value in matchers]
        self.wanted = <Matcher*>PyMem_Malloc(len(self.texts) * sizeof(Matcher))
        self.heap = <Place*>PyMem_Malloc(len(self.records) * sizeof(Place))
        if self.wanted == NULL or self.heap == NULL:
            raise MemoryError
        for kind, name, value in self.texts:
            matcher = &self.wanted[self.wanted_size]
            matcher.kind, matcher.name, matcher.value = kind, reader_of(name), reader_of(value)
            self.wanted_bits |= _bits_of(matcher)
            self.wanted_size += 1

    def __dealloc__(self):
        PyMem_Free(self.wanted)
        PyMem_Free(self.heap)

    def choose(self):
        cdef Py_ssize_t effort = 0
        cdef SilenceRecord record
        cdef int state
        while self.looked_at < len(self.records) and effort < EFFORT:
            record = self.records[self.looked_at]
            effort += RECORD_EFFORT
            if not record.digest:
                _summarize(record)
                effort += record.size
            if record.matcher_bits & self.wanted_bits == self.wanted_bits:
                state = state_at(record, &self.now)
                if (
                    self.is_state_wanted[state]
                    and apart_ns(&record.ends_at, &self.ended_after) > 0
                    and self._passes_filter(record, &effort)
                ):
                    self._add(record, state)
            self.looked_at += 1
        return self.looked_at == len(self.records)

    cdef bint _passes_filter(self, SilenceRecord record, Py_ssize_t* effort) except -1:
        """Return whether one set of a silence has every wanted matcher, compared as text."""
        cdef Reader silence, matchers
        cdef Py_ssize_t i
        if self.wanted_size == 0:
            return record.sets > 0
        silence = silence_in(record)
        while _next(&silence, MATCHER_SET, &matchers):
            for i in range(self.wanted_size):
                effort[0] += _size(matchers)
                if not _has(matchers, &self.wanted[i]):
                    break
            else:
                return True
        return False

    cdef int _add(self, SilenceRecord record, int state) except -1:
        cdef Instant time = _instant(&record.starts_at if state == PENDING else &record.ends_at)
        cdef int64_t sign = -1 if state == EXPIRED else 1
        cdef Place place = Place(state, sign * time.s, sign * <int64_t>time.ns, self.looked_at)
        self.heap_size += 1
        self._lift(self.heap_size - 1, place)
        self.stored_bytes += record.size
        self.digest += record.digest * (2 * state + 1)
        if record.sets > 1 and self.unshowable is None:
            self.unshowable = record.id
        return 0

    cdef inline void _lift(self, Py_ssize_t hole, Place place) noexcept:
        """Put a place into a hole of the heap, or as far above it as it belongs."""
        while hole and _is_before(&place, &self.heap[(hole - 1) // 2]):
            self.heap[hole] = self.heap[(hole - 1) // 2]
            hole = (hole - 1) // 2
        self.heap[hole] = place

    cdef Place _pop(self) noexcept:
        cdef Place first = self.heap[0]
        cdef Py_ssize_t hole = 0, child = 1
        self.heap_size -= 1
        while child < self.heap_size:
            child += _is_before(&self.heap[child + 1], &self.heap[child])
            self.heap[hole] = self.heap[child]
            hole, child = child, 2 * child + 1
        self._lift(hole, self.heap[self.heap_size])
        return first

    def portion(self, size_t size):
        cdef Place place
        if self.writer is None:
            self.writer = _SilenceWriter()
            self.writer.reserve(min(size, <size_t>(2 * self.stored_bytes)) + FRAME_BYTES)
            self.writer.put(b"[")
        while self.heap_size and self.writer.size < size:
            place = self._pop()
            self.writer.put_silence(self.records[place.index], place.state)
            if self.heap_size:
                self.writer.put(b",")
        if not self.heap_size and not self.is_written:
            self.is_written = True
            self.writer.put(b"]\n")
        return self.writer.take()

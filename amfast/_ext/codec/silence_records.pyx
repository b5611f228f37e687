# cython: freethreading_compatible=True
"""Reads from encoded silences when they are active and which labels they need, without decoding them."""

cimport cython
from cpython.bytes cimport PyBytes_FromStringAndSize
from cpython.dict cimport PyDict_GetItemWithError
from cpython.object cimport PyObject
from cpython.ref cimport Py_INCREF, Py_XDECREF
from cpython.unicode cimport PyUnicode_DecodeUTF8
from libc.stdint cimport int32_t, int64_t, uint64_t
from libc.stdlib cimport free, malloc, qsort
from libc.string cimport memcmp, memcpy

from amfast._ext.codec.pb cimport DELIMITED_BYTES_MAX, Moment, delimited, in_new_form, nanoseconds, read_moment
from amfast._ext.codec.protobuf cimport (
    BYTES,
    VARINT,
    Reader,
    read_nested,
    read_tag,
    read_text,
    read_varint,
    reader_of,
    skip_field,
)
from amfast._ext.codec.xxh64 cimport xxh64

cdef enum:
    REMEMBERED = 1024

cdef uint64_t NOT_ASCII = 0x8080808080808080ULL


cdef inline Moment _instant(int64_t now_ns) noexcept nogil:
    cdef Moment moment
    moment.seconds, moment.nanos = now_ns // NS_PER_S, <int32_t>(now_ns % NS_PER_S)
    return moment


cdef Moment moment_of(ns):
    cdef Moment moment
    moment.seconds, moment.nanos = divmod(ns, <object>NS_PER_S)
    return moment


@cython.final
@cython.no_gc
cdef class SilenceRecord:
    """A silence as its encoded record, with the few fields that are needed without decoding it."""

    def __init__(self, silence, bytes data not None, expires_at_ns):
        self.whole = data
        self.size = len(data)
        self.id = silence.id
        self.starts_at = moment_of(silence.starts_at_ns)
        self.ends_at = moment_of(silence.ends_at_ns)
        self.updated_at = moment_of(silence.updated_at_ns)
        self.expires_at = moment_of(expires_at_ns)
        self.silence = silence

    @property
    def data(self):
        if self.size == len(self.whole):
            return self.whole
        return self.whole[self.start:self.start + self.size]

    def state(self, int64_t now_ns):
        cdef Moment now = _instant(now_ns)
        return ("active", "pending", "expired")[state_at(self, &now)]

    def needs(self, filed_by not None):
        cdef _Needs needs = _Needs(filed_by, False)
        cdef bytes data = self.data
        cdef Reader reader = reader_of(data)
        _scan_record(read_nested(&reader), needs)
        return needs.set_needs

    @property
    def starts_at_ns(self):
        return nanoseconds(self.starts_at)

    @property
    def ends_at_ns(self):
        return nanoseconds(self.ends_at)

    @property
    def updated_at_ns(self):
        return nanoseconds(self.updated_at)

    @property
    def expires_at_ns(self):
        return nanoseconds(self.expires_at)


def next_change_ns(records, now_ns):
    cdef SilenceRecord record
    cdef Moment now = moment_of(now_ns), soonest
    cdef Moment* time
    cdef bint is_found = False
    cdef int i
    for record in records:
        for i in range(2):
            time = &record.starts_at if i else &record.ends_at
            if apart_ns(time, &now) > 0 and (not is_found or apart_ns(time, &soonest) < 0):
                soonest = time[0]
                is_found = True
    return nanoseconds(soonest) if is_found else None


cdef struct Arrived:
    long arrival
    PyObject* id


cdef int _by_arrival(const void* first, const void* second) noexcept nogil:
    cdef long a = (<const Arrived*>first).arrival, b = (<const Arrived*>second).arrival
    return (a > b) - (a < b)


def in_order(list ids not None, dict known not None):
    cdef Py_ssize_t i, count = 0, size = len(ids)
    cdef Arrived* arrivals = <Arrived*>malloc((size + 1) * sizeof(Arrived))
    if arrivals == NULL:
        raise MemoryError
    try:
        for i in range(size):
            arrivals[i].arrival = (<SilenceRecord?>known[ids[i]]).arrival
            arrivals[i].id = <PyObject*>ids[i]
        qsort(arrivals, size, sizeof(Arrived), _by_arrival)
        for i in range(size):
            if i == 0 or arrivals[i].arrival != arrivals[count - 1].arrival:
                arrivals[count] = arrivals[i]
                count += 1
        return tuple([<object>arrivals[i].id for i in range(count)])
    finally:
        free(arrivals)


def active_of(tuple ids not None, dict known not None, int64_t now_ns):
    cdef PyObject* record
    cdef list active_ids = []
    cdef Moment now = _instant(now_ns)
    for silence_id in ids:
        record = PyDict_GetItemWithError(known, silence_id)
        if record != NULL and state_at(<SilenceRecord?><object>record, &now) == ACTIVE:
            active_ids.append(silence_id)
    return ids if len(active_ids) == len(ids) else tuple(active_ids)


def join_records(records):
    cdef SilenceRecord record
    cdef list record_list = list(records)
    cdef bytes whole
    cdef unsigned char* out
    cdef Py_ssize_t size = 0, start = 0
    for record in record_list:
        size += record.size
    if len(record_list) == 1 and size == len(record.whole):
        return record.whole
    whole = PyBytes_FromStringAndSize(NULL, size)
    out = <unsigned char*><char*>whole
    for record in record_list:
        memcpy(out + start, <const unsigned char*><const char*>record.whole + record.start, record.size)
        record.whole, record.start = whole, start
        start += record.size
    return whole


# What a matcher needs

cdef struct Remembered:
    uint64_t hash
    const unsigned char* at
    Py_ssize_t size
    PyObject* parsed  # owned; NULL where nothing is remembered


@cython.final
cdef class _Memo:
    """Caches the last result for each hash of a piece of the data, because most matchers repeat earlier ones.

    The bytes that are looked up must outlive the cache.
    """

    cdef Remembered[REMEMBERED] slots

    def __dealloc__(self):
        cdef int i
        for i in range(REMEMBERED):
            Py_XDECREF(self.slots[i].parsed)

    cdef PyObject* get(self, Reader text, uint64_t hash) noexcept:
        """Return the cached result for these bytes, or NULL."""
        cdef Remembered* slot = &self.slots[hash % REMEMBERED]
        if slot.hash != hash or slot.size != text.end - text.at or memcmp(slot.at, text.at, slot.size):
            return NULL
        return slot.parsed

    cdef int put(self, Reader text, uint64_t hash, parsed) except -1:
        cdef Remembered* slot = &self.slots[hash % REMEMBERED]
        Py_INCREF(parsed)
        Py_XDECREF(slot.parsed)
        slot.hash = hash
        slot.at = text.at
        slot.size = text.end - text.at
        slot.parsed = <PyObject*>parsed
        return 0


cdef inline uint64_t _hash(Reader text) noexcept:
    return xxh64(text.at, text.end - text.at, 0)


@cython.final
cdef class _Needs:
    """Reads matchers and finds what labels need to satisfy each: None, or pairs of which one is required."""

    cdef object filed_by
    cdef _Memo matchers, names
    cdef list owners, set_needs  # for each set of matchers: the id of its silence, and what it needs

    def __cinit__(self, filed_by, bint remembers):
        self.filed_by = filed_by
        if remembers:
            self.matchers = _Memo()
            self.names = _Memo()
        self.owners = []
        self.set_needs = []

    cdef int note(self, str owner, tuple needs) except -1:
        if needs is not None:
            self.owners.append(owner)
            self.set_needs.append(needs)
        return 0

    cdef object of(self, Reader* reader):
        cdef Reader matcher = read_nested(reader)
        if self.matchers is None:
            return self._read(matcher)
        cdef uint64_t hash = _hash(matcher)
        cdef PyObject* cached = self.matchers.get(matcher, hash)
        if cached != NULL:
            return <object>cached
        need = self._read(matcher)
        self.matchers.put(matcher, hash, need)
        return need

    cdef int pass_over(self, Reader* reader) except -1:
        """Read a matcher in the old field, which usually repeats the first set. Only the cache gets its needs."""
        cdef object filed_by = self.filed_by
        if self.matchers is None:
            self.filed_by = None
        try:
            self.of(reader)
        finally:
            self.filed_by = filed_by
        return 0

    cdef object _read(self, Reader matcher):
        cdef uint64_t tag
        cdef int64_t kind = 0
        cdef str name = "", pattern = ""
        while matcher.at < matcher.end:
            tag = read_tag(&matcher)
            if tag == (1 << 3 | VARINT):
                kind = <int64_t>read_varint(&matcher)
            elif tag == (2 << 3 | BYTES):
                name = self._name(&matcher)
            elif tag == (3 << 3 | BYTES):
                pattern = read_text(&matcher)
            else:
                skip_field(&matcher, tag)
        if kind == 0 and pattern:
            return ((name, pattern),)
        if kind == 1 and self.filed_by is not None:
            values = self.filed_by(pattern)
            if values:
                return tuple([(name, value) for value in values])
        return None

    cdef str _name(self, Reader* reader):
        if self.names is None:
            return read_text(reader)
        cdef Reader text, copy = reader[0]
        text = read_nested(reader)
        cdef uint64_t hash = _hash(text)
        cdef PyObject* cached = self.names.get(text, hash)
        if cached != NULL:
            return <str>cached
        name = read_text(&copy)
        self.names.put(text, hash, name)
        return name

    cdef tuple of_set(self, Reader reader, int field):
        """Return the needs of those matchers in a field that have any, or None if the field has no matchers."""
        cdef uint64_t tag
        cdef list needs = None
        while reader.at < reader.end:
            tag = read_tag(&reader)
            if tag != (<uint64_t>field << 3 | BYTES):
                skip_field(&reader, tag)
                continue
            if needs is None:
                needs = []
            need = self.of(&reader)
            if need is not None:
                needs.append(need)
        return None if needs is None else tuple(needs)


# Records

cdef int _check_text(Reader* reader) except -1:
    """Skip a text, and check that it is UTF-8."""
    cdef Reader text = read_nested(reader)
    cdef const unsigned char* at = text.at
    cdef uint64_t word = 0
    while text.end - at >= 8 and not word & NOT_ASCII:
        memcpy(&word, at, 8)
        at += 8
    if word & NOT_ASCII == 0:
        while at < text.end and at[0] < 0x80:
            at += 1
        if at == text.end:
            return 0
    PyUnicode_DecodeUTF8(<const char*>text.at, text.end - text.at, "strict")
    return 0


cdef int _check_texts(Reader* reader, int first) except -1:
    """Skip and check a message with texts in two fields."""
    cdef Reader inner = read_nested(reader)
    cdef uint64_t tag
    while inner.at < inner.end:
        tag = read_tag(&inner)
        if tag == (<uint64_t>first << 3 | BYTES) or tag == (<uint64_t>(first + 1) << 3 | BYTES):
            _check_text(&inner)
        else:
            skip_field(&inner, tag)
    return 0


cdef int _check_matchers(Reader reader) except -1:
    """Skip and check a set of matchers."""
    cdef uint64_t tag
    while reader.at < reader.end:
        tag = read_tag(&reader)
        if tag == (1 << 3 | BYTES):
            _check_texts(&reader, 2)
        else:
            skip_field(&reader, tag)
    return 0


cdef struct Form:
    # These flags show whether a silence is already in the format that this module writes.
    bint has_old_comment
    bint has_matchers  # in the old field
    bint has_sets


cdef int _read_silence(SilenceRecord scanned, Reader reader, _Needs needs, Form* form) except -1:
    """Read a silence, and validate it as a full decoding would. ``needs`` may be None."""
    cdef uint64_t tag
    cdef list sets = []
    while reader.at < reader.end:
        tag = read_tag(&reader)
        if tag == (1 << 3 | BYTES):
            scanned.id = read_text(&reader)
        elif tag == (2 << 3 | BYTES):
            form.has_matchers = True
            if needs is None:
                _check_texts(&reader, 2)
            else:
                needs.pass_over(&reader)
        elif tag == (3 << 3 | BYTES):
            read_moment(&reader, &scanned.starts_at)
        elif tag == (4 << 3 | BYTES):
            read_moment(&reader, &scanned.ends_at)
        elif tag == (5 << 3 | BYTES):
            read_moment(&reader, &scanned.updated_at)
        elif tag == (7 << 3 | BYTES):
            form.has_old_comment = True
            _check_texts(&reader, 1)
        elif tag == (8 << 3 | BYTES) or tag == (9 << 3 | BYTES):
            _check_text(&reader)
        elif tag == (10 << 3 | BYTES):
            _check_texts(&reader, 1)
        elif tag == (11 << 3 | BYTES):
            form.has_sets = True
            if needs is None:
                _check_matchers(read_nested(&reader))
            else:
                sets.append(needs.of_set(read_nested(&reader), 1))
        else:
            skip_field(&reader, tag)
    for set_needs in sets:
        needs.note(scanned.id, set_needs)
    return 0


cdef SilenceRecord _scan_record(Reader record, _Needs needs):
    """Fill in a record except for its bytes. A record in an old format also gets newly written bytes."""
    cdef SilenceRecord scanned = SilenceRecord.__new__(SilenceRecord)
    cdef Reader whole = record, reader
    cdef uint64_t tag
    cdef int contents = 0
    cdef Form form
    form.has_old_comment = form.has_matchers = form.has_sets = False
    scanned.id = ""
    while record.at < record.end:
        tag = read_tag(&record)
        if tag == (1 << 3 | BYTES):
            reader = read_nested(&record)
            contents += 1
        elif tag == (2 << 3 | BYTES):
            read_moment(&record, &scanned.expires_at)
        else:
            skip_field(&record, tag)
    if contents == 0:
        raise ValueError("a silence record holds no silence")
    _read_silence(scanned, reader, needs, &form)
    if needs is not None and form.has_matchers and not form.has_sets:
        needs.note(scanned.id, needs.of_set(reader, 2))
    if contents > 1 or form.has_old_comment or form.has_matchers != form.has_sets:
        scanned.whole = in_new_form(whole.at[:whole.end - whole.at])
        scanned.size = len(scanned.whole)
    return scanned


cdef list _scan(bytes data, _Needs needs, dict known):
    """Return the records as views of the data, except those that are ``known`` byte for byte."""
    cdef Reader reader = reader_of(data), record
    cdef Py_ssize_t start, size
    cdef SilenceRecord scanned
    cdef list records = []
    while reader.at < reader.end:
        start = len(data) - (reader.end - reader.at)
        record = read_nested(&reader)
        size = len(data) - (reader.end - reader.at) - start
        if known is not None and _is_known(record, size, known):
            continue
        scanned = _scan_record(record, needs)
        scanned.arrival = len(records)
        if scanned.whole is None:
            scanned.whole, scanned.start, scanned.size = data, start, size
        records.append(scanned)
    return records


cdef bint _is_known(Reader record, Py_ssize_t size, dict known) except -1:
    """Return whether this record of ``size`` bytes is stored unchanged. Only the usual layout is recognized."""
    cdef const unsigned char* end = record.end
    cdef SilenceRecord old
    cdef int i
    for i in range(2):  # the silence, and its id
        if record.at == record.end or record.at[0] != (1 << 3 | BYTES):
            return False
        record.at += 1
        record = read_nested(&record)
    old = known.get(PyUnicode_DecodeUTF8(<const char*>record.at, record.end - record.at, "strict"))
    return (
        old is not None
        and old.size == size
        and memcmp(<const unsigned char*><const char*>old.whole + old.start, end - size, size) == 0
    )


def scan_silences(bytes data not None):
    cdef list records = _scan(data, None, None)
    join_records(records)
    return records


def scan_news(bytes data not None, dict known not None):
    cdef list news = []
    cdef SilenceRecord record, old
    for record in _scan(data, None, known):
        old = <SilenceRecord?>known.get(record.id, record)
        if (
            old is record
            or apart_ns(&old.updated_at, &record.updated_at) < 0
            or apart_ns(&old.expires_at, &record.expires_at) < 0
        ):
            news.append(record)
    join_records(news)
    return news


def scan_with_needs(bytes data not None, filed_by not None):
    cdef _Needs needs = _Needs(filed_by, True)
    cdef SilenceRecord record
    cdef list records = _scan(data, needs, None)
    for record in records:
        if record.size > DELIMITED_BYTES_MAX:
            raise ValueError("a record is over 4 MiB")
    return records, needs.owners, needs.set_needs


# Storing many at once

cdef bint _next_matchers(Reader* silence, Reader* matchers) except -1:
    """Advance to the next field with matchers."""
    cdef uint64_t tag
    while silence.at < silence.end:
        tag = read_tag(silence)
        if tag == (2 << 3 | BYTES) or tag == (11 << 3 | BYTES):
            matchers[0] = read_nested(silence)
            return True
        skip_field(silence, tag)
    return False


cdef Reader silence_in(SilenceRecord record) except *:
    cdef Reader reader, none
    cdef uint64_t tag
    reader.at = <const unsigned char*><const char*>record.whole + record.start
    reader.end = reader.at + record.size
    reader = read_nested(&reader)
    while reader.at < reader.end:
        tag = read_tag(&reader)
        if tag == (1 << 3 | BYTES):
            return read_nested(&reader)
        skip_field(&reader, tag)
    raise ValueError("a silence record holds no silence")


cdef bint _same_matchers(SilenceRecord first, SilenceRecord second) except -1:
    cdef Reader silence = silence_in(first), other_silence = silence_in(second), matchers, other_matchers
    cdef bint has_more
    while True:
        has_more = _next_matchers(&silence, &matchers)
        if _next_matchers(&other_silence, &other_matchers) != has_more:
            return False
        if not has_more:
            return True
        if matchers.end - matchers.at != other_matchers.end - other_matchers.at:
            return False
        if memcmp(matchers.at, other_matchers.at, matchers.end - matchers.at):
            return False


def same_matchers(SilenceRecord first not None, SilenceRecord second not None):
    return _same_matchers(first, second)


cdef int _copy_fields(bytearray out, SilenceRecord record, bint expiry) except -1:
    """Copy either only the expiry of a record, or all its other fields."""
    cdef Reader reader
    cdef const unsigned char* start
    cdef uint64_t tag
    cdef bytes expiry_field = b""
    reader.at = <const unsigned char*><const char*>record.whole + record.start
    reader.end = reader.at + record.size
    reader = read_nested(&reader)
    while reader.at < reader.end:
        start = reader.at
        tag = read_tag(&reader)
        skip_field(&reader, tag)
        if expiry and tag == (2 << 3 | BYTES):
            expiry_field = start[:reader.at - start]  # the last one counts
        elif not expiry and tag != (2 << 3 | BYTES):
            out += start[:reader.at - start]
    out += expiry_field
    return 0


cdef SilenceRecord _kept_as_long(SilenceRecord record, SilenceRecord other):
    cdef SilenceRecord longer = SilenceRecord.__new__(SilenceRecord)
    cdef bytearray out = bytearray()
    _copy_fields(out, record, False)
    _copy_fields(out, other, True)
    longer.whole = delimited(out)
    longer.size = len(longer.whole)
    longer.id = record.id
    longer.silence = record.silence
    longer.arrival = record.arrival
    longer.starts_at, longer.ends_at, longer.updated_at = record.starts_at, record.ends_at, record.updated_at
    longer.expires_at = other.expires_at
    return longer


def kept_as_long(SilenceRecord record not None, SilenceRecord other not None):
    return _kept_as_long(record, other)


def store_many(records not None, dict known not None, long arrivals, now_ns):
    cdef list stored = [], refused = []
    cdef SilenceRecord record, old
    cdef Moment now = moment_of(now_ns)
    cdef Py_ssize_t changed = 0
    cdef int64_t longer_ns
    cdef bint is_new, is_later
    for record in records:
        old = <SilenceRecord?>known.get(record.id, record)
        is_new = old is record
        is_later = is_new or apart_ns(&old.updated_at, &record.updated_at) < 0
        longer_ns = apart_ns(&record.expires_at, &old.expires_at)
        if is_new:
            record.arrival = arrivals + 1
        elif is_later:
            if not _same_matchers(old, record):
                refused.append(record)
                continue
            if longer_ns < 0:
                record = _kept_as_long(record, old)
            record.arrival = old.arrival
        elif longer_ns > 0:
            record = _kept_as_long(old, record)
        else:
            continue  # The stored version is at least as new, and is kept at least as long.
        if apart_ns(&record.expires_at, &now) < 0:
            continue
        if record.size > DELIMITED_BYTES_MAX:
            refused.append(record)
            continue
        arrivals += is_new
        changed += is_later
        known[record.id] = record
        stored.append(record)
    return stored, refused, changed

# cython: freethreading_compatible=True
"""Protobuf messages of silences, log entries, cluster parts and gossip frames.

See docs/development/alertmanager/storage.md, Messages.
"""

from cpython.buffer cimport PyBUF_SIMPLE, PyBuffer_Release, PyObject_GetBuffer
from cpython.long cimport PyLong_AsLongLongAndOverflow
from cpython.unicode cimport PyUnicode_AsUTF8AndSize
from libc.stdint cimport int32_t, int64_t, uint64_t
from libc.stdlib cimport free, malloc
from libc.string cimport memcpy

from amfast._ext.codec.protobuf cimport (
    BYTES,
    VARINT,
    VARINT_BYTES_MAX,
    Reader,
    put_varint,
    read_bytes,
    read_nested,
    read_tag,
    read_text,
    read_varint,
    reader_of,
    skip_field,
    write_bytes,
    write_field,
    write_text,
    write_varint,
)

from collections import namedtuple

cdef enum:
    NS_PER_S = 1_000_000_000
    # A log entry that is too long for one record takes several: the same names and time with some of the hashes each.
    # The number of the record stands above the index of the integration, and how many there are in a field of our own.
    NUMBER_SHIFT = 16
    COUNT_FIELD = 1000
    HASH_BYTES_MAX = 10
    LONG_RECORD_BYTES = 1 << 20
    SPARE_BYTES = 64  # for the count, the number and the lengths of what grows
    UTF8_BYTES_MAX = 4  # of a character
    HEADS_BYTES_MAX = 256  # of a whole record: tags and lengths, numbers and times

cdef int64_t SECONDS_MIN = -(1 << 62)
cdef int64_t SECONDS_MAX = 1 << 62
cdef int64_t SECONDS_OF_64_BITS = 9000000000  # up to here the nanoseconds fit into 64 bits

SilenceFields = namedtuple(
    "SilenceFields",
    "id matcher_sets starts_at_ns ends_at_ns updated_at_ns created_by comment annotations unknown expires_at_ns",
)
EntryFields = namedtuple(
    "EntryFields",
    "group_key receiver integration idx timestamp_ns firing resolved receiver_data unknown expires_at_ns envelope",
    defaults=[b""],
)


# Shared shapes

cdef int read_moment(Reader* reader, Moment* moment) except -1:
    """Read a Timestamp.

    No value is refused, because a silence until the end of 9999 is stored with an expiry in the year 10000. A value
    that could not be written again is clamped.
    """
    cdef Reader inner = read_nested(reader)
    cdef uint64_t tag
    cdef int64_t seconds = 0
    cdef int64_t nanos = 0
    while inner.at < inner.end:
        tag = read_tag(&inner)
        if tag == (1 << 3 | VARINT):
            seconds = <int64_t>read_varint(&inner)
        elif tag == (2 << 3 | VARINT):
            nanos = <int64_t>read_varint(&inner)
        else:
            skip_field(&inner, tag)
    moment.seconds = min(max(seconds, SECONDS_MIN), SECONDS_MAX)
    moment.nanos = <int32_t>nanos
    return 0


cdef object nanoseconds(Moment moment):
    """Return the nanoseconds since the epoch."""
    if -SECONDS_OF_64_BITS < moment.seconds < SECONDS_OF_64_BITS:
        return moment.seconds * NS_PER_S + moment.nanos
    return moment.seconds * <object>NS_PER_S + moment.nanos


cdef object _read_time(Reader* reader):
    cdef Moment moment
    read_moment(reader, &moment)
    return nanoseconds(moment)


cdef int split_time(value, Moment* moment) except -1:
    """Split nanoseconds since the epoch, which may exceed 64 bits, into the fields of a Timestamp."""
    cdef int overflow = 0
    cdef int64_t ns = PyLong_AsLongLongAndOverflow(value, &overflow)
    if overflow:
        seconds, nanos = divmod(value, <object>NS_PER_S)
        moment.seconds, moment.nanos = seconds, nanos
        return 0
    moment.seconds, moment.nanos = ns // NS_PER_S, ns % NS_PER_S
    if moment.nanos < 0:
        moment.seconds -= 1
        moment.nanos += NS_PER_S
    return 0


cdef int _keep(bytearray unknown, Reader* reader, uint64_t tag) except -1:
    """Skip a field, and keep its bytes so that they can be written back."""
    cdef const unsigned char* start = reader.at
    skip_field(reader, tag)
    write_varint(unknown, tag)
    unknown += start[:reader.at - start]
    return 0


cdef list _split_records(bytes data):
    """Split a file or a channel's data into records, each of which has a varint length prefix."""
    cdef Reader reader = reader_of(data)
    cdef list records = []
    while reader.at < reader.end:
        records.append(read_bytes(&reader))
    return records


cdef bytes _portion(data, Py_ssize_t at, Py_ssize_t size, bint of_entries):
    """Return the portion that begins at the given position. The last one may be shorter than ``size``."""
    cdef Py_buffer buffer
    cdef Reader reader
    cdef const unsigned char* start
    cdef const unsigned char* before
    PyObject_GetBuffer(data, &buffer, PyBUF_SIMPLE)
    try:
        reader.at = start = <const unsigned char*>buffer.buf + at
        reader.end = start + buffer.len - at
        while reader.at < reader.end:
            before = reader.at
            read_nested(&reader)
            # If an entry spans several records, all but its last one are long.
            if reader.at - start >= size and not (of_entries and reader.at - before >= LONG_RECORD_BYTES):
                break
        return start[:reader.at - start]
    finally:
        PyBuffer_Release(&buffer)


SPLIT_RECORD_BYTES = LONG_RECORD_BYTES


def whole_records(bytes data not None):
    cdef Reader reader = reader_of(data)
    cdef const unsigned char* start = reader.at
    cdef Py_ssize_t size = 0
    try:
        while reader.at < reader.end:
            read_nested(&reader)
            size = reader.at - start
    except ValueError:
        pass
    return size


def record_batches(data not None, Py_ssize_t size, bint of_entries=False):
    cdef Py_ssize_t at = 0
    while at < len(data):
        portion = _portion(data, at, size, of_entries)
        yield portion
        at += len(portion)


cdef Reader _content(bytes record, str problem) except *:
    """Return a reader for field 1 of a record, the silence or the entry. ``record`` must outlive the reader."""
    cdef Reader reader = reader_of(record), content
    cdef uint64_t tag
    cdef bint has_content = False
    while reader.at < reader.end:
        tag = read_tag(&reader)
        if tag == (1 << 3 | BYTES):
            content = read_nested(&reader)
            has_content = True
        else:
            skip_field(&reader, tag)
    if not has_content:
        raise ValueError(problem)
    return content


cdef object _expiry(bytes record):
    """Return field 2 of a record, the time at which it expires."""
    cdef Reader reader = reader_of(record)
    cdef uint64_t tag
    expires_at_ns = 0
    while reader.at < reader.end:
        tag = read_tag(&reader)
        if tag == (2 << 3 | BYTES):
            expires_at_ns = _read_time(&reader)
        else:
            skip_field(&reader, tag)
    return expires_at_ns


cdef bytes delimited(record):
    cdef bytearray out = bytearray()
    write_varint(out, len(record))
    out += record
    return bytes(out)


# Writing goes backwards, because a length precedes the bytes that it counts.

cdef inline unsigned char* varint_before(unsigned char* at, uint64_t value) noexcept nogil:
    cdef unsigned char[VARINT_BYTES_MAX] digits
    cdef Py_ssize_t size = put_varint(digits, value) - digits
    return <unsigned char*>memcpy(at - size, digits, size)


cdef inline unsigned char* head_before(unsigned char* at, int field, const unsigned char* end) noexcept nogil:
    """Prepend the tag and the length of the field that reaches from here to ``end``."""
    return varint_before(varint_before(at, end - at), <uint64_t>field << 3 | BYTES)


cdef inline unsigned char* bytes_before(unsigned char* at, bytes value) noexcept:
    return <unsigned char*>memcpy(at - len(value), <const char*>value, len(value))


cdef unsigned char* text_before(unsigned char* at, int field, str value) except NULL:
    cdef Py_ssize_t size = 0
    cdef const char* text = PyUnicode_AsUTF8AndSize(value, &size)
    if size == 0:
        return at
    return head_before(<unsigned char*>memcpy(at - size, text, size), field, at)


cdef unsigned char* time_before(unsigned char* at, int field, value) except NULL:
    cdef Moment moment
    cdef unsigned char* end = at
    split_time(value, &moment)
    if moment.nanos:
        at = varint_before(varint_before(at, moment.nanos), 2 << 3 | VARINT)
    if moment.seconds:
        at = varint_before(varint_before(at, <uint64_t>moment.seconds), 1 << 3 | VARINT)
    return head_before(at, field, end)


# Silences

cdef tuple _read_matcher(Reader* reader):
    cdef Reader inner = read_nested(reader)
    cdef uint64_t tag
    cdef int64_t kind = 0
    name = pattern = ""
    while inner.at < inner.end:
        tag = read_tag(&inner)
        if tag == (1 << 3 | VARINT):
            kind = <int64_t>read_varint(&inner)
        elif tag == (2 << 3 | BYTES):
            name = read_text(&inner)
        elif tag == (3 << 3 | BYTES):
            pattern = read_text(&inner)
        else:
            skip_field(&inner, tag)
    return kind, name, pattern


cdef tuple _read_matcher_set(Reader* reader):
    cdef Reader inner = read_nested(reader)
    cdef uint64_t tag
    cdef list matchers = []
    while inner.at < inner.end:
        tag = read_tag(&inner)
        if tag == (1 << 3 | BYTES):
            matchers.append(_read_matcher(&inner))
        else:
            skip_field(&inner, tag)
    return tuple(matchers)


cdef tuple _read_text_pair(Reader* reader):
    """Read fields 1 and 2 as texts, which is the shape of a map entry and of an old comment."""
    cdef Reader inner = read_nested(reader)
    cdef uint64_t tag
    first = second = ""
    while inner.at < inner.end:
        tag = read_tag(&inner)
        if tag == (1 << 3 | BYTES):
            first = read_text(&inner)
        elif tag == (2 << 3 | BYTES):
            second = read_text(&inner)
        else:
            skip_field(&inner, tag)
    return first, second


cdef object _read_silence(Reader reader, object expires_at_ns):
    cdef uint64_t tag
    cdef bytearray unknown = bytearray()
    cdef list old_matchers = [], sets = []
    cdef dict annotations = {}
    silence_id = created_by = comment = ""
    starts_at = ends_at = updated_at = 0
    old_comment = None
    while reader.at < reader.end:
        tag = read_tag(&reader)
        if tag == (1 << 3 | BYTES):
            silence_id = read_text(&reader)
        elif tag == (2 << 3 | BYTES):
            old_matchers.append(_read_matcher(&reader))
        elif tag == (3 << 3 | BYTES):
            starts_at = _read_time(&reader)
        elif tag == (4 << 3 | BYTES):
            ends_at = _read_time(&reader)
        elif tag == (5 << 3 | BYTES):
            updated_at = _read_time(&reader)
        elif tag == (7 << 3 | BYTES):
            pair = _read_text_pair(&reader)
            if old_comment is None:
                old_comment = pair
        elif tag == (8 << 3 | BYTES):
            created_by = read_text(&reader)
        elif tag == (9 << 3 | BYTES):
            comment = read_text(&reader)
        elif tag == (10 << 3 | BYTES):
            key, value = _read_text_pair(&reader)
            annotations[key] = value
        elif tag == (11 << 3 | BYTES):
            sets.append(_read_matcher_set(&reader))
        else:
            _keep(unknown, &reader, tag)
    if old_comment is not None:
        created_by, comment = old_comment
    if not sets and old_matchers:
        sets.append(tuple(old_matchers))
    return SilenceFields(
        silence_id, tuple(sets), starts_at, ends_at, updated_at,
        created_by, comment, dict(sorted(annotations.items())), bytes(unknown), expires_at_ns,
    )


cdef bytes in_new_form(bytes record):
    """Rewrite a record in the current format, delimited, and keep its fields other than the silence."""
    expires_at_ns = _expiry(record)
    silence = _read_silence(_content(record, "a silence record holds no silence"), expires_at_ns)
    return _silence(silence, expires_at_ns, _envelope(record))


def decode_silences(bytes data not None):
    cdef list silences = []
    for record in _split_records(data):
        expires_at_ns = _expiry(record)
        silences.append(_read_silence(_content(record, "a silence record holds no silence"), expires_at_ns))
    return silences


cdef Py_ssize_t _room_for(str text) except -1:
    """Return the most bytes that a text can take, with its own header and that of the enclosing message."""
    cdef Py_ssize_t size = 0
    PyUnicode_AsUTF8AndSize(text, &size)
    return size + HEADS_BYTES_MAX


cdef unsigned char* _matcher_before(unsigned char* at, int field, matcher) except NULL:
    cdef unsigned char* end = at
    kind, name, pattern = matcher
    at = text_before(text_before(at, 3, pattern), 2, name)
    if kind:
        at = varint_before(varint_before(at, <uint64_t><int64_t>kind), 1 << 3 | VARINT)
    return head_before(at, field, end)


cdef bytes _silence(silence, expires_at_ns, bytes envelope):
    """Write a silence as a delimited record."""
    cdef tuple sets = tuple([tuple(matchers) for matchers in silence.matcher_sets])
    cdef bytes unknown = silence.unknown
    cdef Py_ssize_t room = len(envelope) + len(unknown) + 2 * HEADS_BYTES_MAX
    cdef unsigned char* start
    cdef unsigned char* end
    cdef unsigned char* at
    cdef unsigned char* part
    cdef unsigned char* inner
    cdef list notes = [(key.encode(), value.encode()) for key, value in silence.annotations.items()]
    for text in (silence.id, silence.created_by, silence.comment):
        room += _room_for(text)
    for key, value in notes:
        room += len(key) + len(value) + HEADS_BYTES_MAX
    for matchers in (sets[:1] + sets):
        room += HEADS_BYTES_MAX
        for _, name, pattern in matchers:
            room += _room_for(name) + _room_for(pattern)
    start = <unsigned char*>malloc(room)
    if start == NULL:
        raise MemoryError
    try:
        at = end = start + room
        part = time_before(bytes_before(at, envelope), 2, expires_at_ns)
        at = bytes_before(part, unknown)
        for matchers in reversed(sets):
            inner = at
            for matcher in reversed(matchers):
                at = _matcher_before(at, 1, matcher)
            at = head_before(at, 11, inner)
        for key, value in reversed(notes):
            inner = at
            at = head_before(bytes_before(at, value), 2, at)
            at = head_before(bytes_before(at, key), 1, at)
            at = head_before(at, 10, inner)
        at = text_before(text_before(at, 9, silence.comment), 8, silence.created_by)
        at = time_before(time_before(at, 5, silence.updated_at_ns), 4, silence.ends_at_ns)
        at = time_before(at, 3, silence.starts_at_ns)
        if sets:  # Older readers know only field 2, which gets the first set.
            for matcher in reversed(sets[0]):
                at = _matcher_before(at, 2, matcher)
        at = head_before(text_before(at, 1, silence.id), 1, part)
        at = varint_before(at, end - at)
        return at[:end - at]
    finally:
        free(start)


def encode_silence(silence, expires_at_ns):
    return _silence(silence, expires_at_ns, b"")


# Notification log

cdef int _read_hashes(Reader* reader, uint64_t tag, list hashes) except -1:
    """Read a repeated uint64, which is packed, or has one field for each value if an old writer made it."""
    cdef Reader inner
    if tag & 7 == VARINT:
        hashes.append(read_varint(reader))
        return 0
    inner = read_nested(reader)
    while inner.at < inner.end:
        hashes.append(read_varint(&inner))
    return 0


cdef bytes _envelope(bytes record):
    """Return the fields of a record other than 1 and 2."""
    cdef Reader reader = reader_of(record)
    cdef uint64_t tag
    cdef bytearray unknown = bytearray()
    while reader.at < reader.end:
        tag = read_tag(&reader)
        if tag == (1 << 3 | BYTES) or tag == (2 << 3 | BYTES):
            skip_field(&reader, tag)
        else:
            _keep(unknown, &reader, tag)
    return bytes(unknown)


cdef object _read_entry(Reader reader, object expires_at_ns, bytes envelope, uint64_t* count):
    """Read an entry, or one of the ``count`` records that it spans."""
    cdef uint64_t tag
    cdef Reader inner
    cdef bytearray unknown = bytearray(), receiver_data = bytearray()
    cdef list firing = [], resolved = []
    cdef bint has_receiver = False
    group_key = b""
    receiver = integration = ""
    index = timestamp = 0
    while reader.at < reader.end:
        tag = read_tag(&reader)
        if tag == (1 << 3 | BYTES):
            group_key = read_bytes(&reader)
        elif tag == (2 << 3 | BYTES):
            inner = read_nested(&reader)
            has_receiver = True
            receiver, integration, index = _read_receiver(inner)
        elif tag == (5 << 3 | BYTES):
            timestamp = _read_time(&reader)
        elif tag >> 3 == 6 and tag & 7 in (BYTES, VARINT):
            _read_hashes(&reader, tag, firing)
        elif tag >> 3 == 7 and tag & 7 in (BYTES, VARINT):
            _read_hashes(&reader, tag, resolved)
        elif tag == (8 << 3 | BYTES):
            _keep(receiver_data, &reader, tag)
        elif tag == (COUNT_FIELD << 3 | VARINT):
            count[0] = read_varint(&reader)
        else:
            _keep(unknown, &reader, tag)
    if not has_receiver:
        raise ValueError("a log entry names no receiver")
    return EntryFields(
        group_key, receiver, integration, index, timestamp,
        tuple(firing), tuple(resolved), bytes(receiver_data), bytes(unknown), expires_at_ns, envelope,
    )


cdef tuple _read_receiver(Reader reader):
    cdef uint64_t tag
    receiver = integration = ""
    index = 0
    while reader.at < reader.end:
        tag = read_tag(&reader)
        if tag == (1 << 3 | BYTES):
            receiver = read_text(&reader)
        elif tag == (2 << 3 | BYTES):
            integration = read_text(&reader)
        elif tag == (3 << 3 | VARINT):
            index = read_varint(&reader) & 0xFFFFFFFF
        else:
            skip_field(&reader, tag)
    return receiver, integration, index


def decode_entries(bytes data not None):
    cdef Reader content
    cdef uint64_t count
    cdef list entries = []
    cdef dict parts = {}
    for record in _split_records(data):
        count = 1
        expires_at_ns = _expiry(record)
        content = _content(record, "a log record holds no entry")
        entry = _read_entry(content, expires_at_ns, _envelope(record), &count)
        if count == 1:
            entries.append(entry)
            continue
        entry_key = entry.group_key, entry.receiver, entry.integration, entry.idx & 0xFFFF, entry.timestamp_ns, count
        parts.setdefault(entry_key, {})[entry.idx >> NUMBER_SHIFT] = entry
    for entry_key, numbered in parts.items():
        # Peers that do not know about split entries keep each record on its own, so some records may be missing.
        if len(numbered) == entry_key[5] and max(numbered) == len(numbered) - 1:
            entries.append(_joined([numbered[number] for number in sorted(numbered)]))
    return entries


cdef object _joined(list parts):
    cdef list firing = [], resolved = []
    for part in parts:
        firing.extend(part.firing)
        resolved.extend(part.resolved)
    return parts[0]._replace(firing=tuple(firing), resolved=tuple(resolved))


# An entry is written from its end to its start, so that each length is known before it has to be written.

cdef unsigned char* hashes_before(unsigned char* at, int field, tuple hashes) except NULL:
    cdef unsigned char* end = at
    cdef Py_ssize_t i
    for i in range(len(hashes) - 1, -1, -1):
        at = varint_before(at, hashes[i])
    return head_before(at, field, end) if hashes else at


cdef bytes _entry(tuple entry, expires_at_ns, tuple firing, tuple resolved, uint64_t number, uint64_t count):
    """Write a delimited record of an entry. Only an entry's first record has the fields other than names and hashes."""
    cdef bytes group_key = entry[0], receiver_data = entry[7], unknown = entry[8], envelope = entry[10]
    cdef str receiver = entry[1], integration = entry[2]
    cdef uint64_t index = <uint64_t>entry[3] | number << NUMBER_SHIFT
    cdef Py_ssize_t room = (
        len(group_key) + len(receiver_data) + len(unknown) + len(envelope) + HEADS_BYTES_MAX
        + UTF8_BYTES_MAX * (len(receiver) + len(integration)) + HASH_BYTES_MAX * (len(firing) + len(resolved))
    )
    cdef unsigned char* start = <unsigned char*>malloc(room)
    cdef unsigned char* end = start + room
    cdef unsigned char* at = end
    cdef unsigned char* part
    if start == NULL:
        raise MemoryError
    try:
        if number == 0:
            at = bytes_before(at, envelope)
        at = part = time_before(at, 2, expires_at_ns)
        if count > 1:
            at = varint_before(varint_before(at, count), COUNT_FIELD << 3 | VARINT)
        if number == 0:
            at = bytes_before(bytes_before(at, unknown), receiver_data)
        at = hashes_before(hashes_before(at, 7, resolved), 6, firing)
        at = _receiver_before(time_before(at, 5, entry[4]), receiver, integration, index)
        if group_key:
            at = head_before(bytes_before(at, group_key), 1, at)
        at = head_before(at, 1, part)
        at = varint_before(at, end - at)
        return at[:end - at]
    finally:
        free(start)


cdef unsigned char* _receiver_before(unsigned char* at, str name, str integration, uint64_t index) except NULL:
    cdef unsigned char* end = at
    if index:
        at = varint_before(varint_before(at, index), 3 << 3 | VARINT)
    return head_before(text_before(text_before(at, 2, integration), 1, name), 2, end)


cpdef bytes encode_entry(entry, expires_at_ns):
    if not isinstance(entry, EntryFields):
        raise TypeError("an entry is EntryFields")
    cdef tuple fields = <tuple>entry, firing = fields[5], resolved = fields[6]
    cdef bytes record = _entry(fields, expires_at_ns, firing, resolved, 0, 1)
    cdef Py_ssize_t room, start, hashes = len(firing) + len(resolved)
    cdef list records = []
    if len(record) <= DELIMITED_BYTES_MAX:
        return record
    room = DELIMITED_BYTES_MAX - SPARE_BYTES - len(_entry(fields, expires_at_ns, (), (), 0, 1))
    if room < RECORD_BYTES_MAX // 2:
        return b""
    room //= HASH_BYTES_MAX
    for start in range(0, hashes, room):
        records.append(_entry(
            fields, expires_at_ns, firing[start:start + room],
            resolved[max(0, start - len(firing)):max(0, start + room - len(firing))],
            start // room, (hashes + room - 1) // room,
        ))
    return b"".join(records)


# Cluster parts

cdef str _read_part(Reader reader, Reader* data):
    """Return the key of a part, and point ``data`` to its content."""
    cdef uint64_t tag
    cdef str key = ""
    data.at = data.end = reader.at
    while reader.at < reader.end:
        tag = read_tag(&reader)
        if tag == (1 << 3 | BYTES):
            key = read_text(&reader)
        elif tag == (2 << 3 | BYTES):
            data[0] = read_nested(&reader)
        else:
            skip_field(&reader, tag)
    return key


def decode_part(bytes data not None):
    cdef Reader content
    key = _read_part(reader_of(data), &content)
    return key, content.at[:content.end - content.at]


def encode_part(str key not None, bytes data not None):
    cdef bytearray out = bytearray()
    write_text(out, 1, key)
    if data:
        write_bytes(out, 2, data)
    return bytes(out)


def decode_full_state(bytes data not None):
    cdef Reader reader = reader_of(data), content
    cdef const unsigned char* start = reader.at
    cdef uint64_t tag
    cdef list parts = []
    view = memoryview(data)
    while reader.at < reader.end:
        tag = read_tag(&reader)
        if tag == (1 << 3 | BYTES):
            key = _read_part(read_nested(&reader), &content)
            parts.append((key, view[content.at - start:content.end - start]))  # not copied, as it may have megabytes
        else:
            skip_field(&reader, tag)
    return parts


def full_state_head(str key not None, Py_ssize_t size):
    cdef bytearray part = bytearray(), head = bytearray()
    write_text(part, 1, key)
    if size:
        write_varint(part, 2 << 3 | BYTES)
        write_varint(part, size)
    write_varint(head, 1 << 3 | BYTES)
    write_varint(head, len(part) + size)
    return bytes(head + part)


def encode_full_state(parts):
    return b"".join([piece for key, data in parts for piece in (full_state_head(key, len(data)), data)])


# Frames of gossip over TLS

def decode_gossip_frame(bytes data not None):
    cdef Reader reader = reader_of(data)
    cdef uint64_t tag
    cdef int64_t kind = 0
    version = from_addr = ""
    msg = b""
    while reader.at < reader.end:
        tag = read_tag(&reader)
        if tag == (1 << 3 | BYTES):
            version = read_text(&reader)
        elif tag == (2 << 3 | VARINT):
            kind = <int64_t>read_varint(&reader)
        elif tag == (3 << 3 | BYTES):
            from_addr = read_text(&reader)
        elif tag == (4 << 3 | BYTES):
            msg = read_bytes(&reader)
        else:
            skip_field(&reader, tag)
    return version, kind, from_addr, msg


def encode_gossip_frame(str version not None, int kind, str from_addr not None, bytes msg not None):
    cdef bytearray out = bytearray()
    write_text(out, 1, version)
    if kind:
        write_varint(out, 2 << 3 | VARINT)
        write_varint(out, <uint64_t><int64_t>kind)
    write_text(out, 3, from_addr)
    if msg:
        write_bytes(out, 4, msg)
    return bytes(out)

# cython: freethreading_compatible=True
"""Writes the parts of a webhook's JSON from stored pieces (docs/development/alertmanager/notify.md, Webhook)."""

from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize
from cpython.unicode cimport PyUnicode_AsUTF8AndSize
from libc.stdint cimport uint8_t, uint32_t, uint64_t
from libc.stdlib cimport free, malloc
from libc.string cimport memcmp, memcpy

from amfast._ext.codec.instant cimport INSTANT_TEXT_MAX, Second, write_nano
from amfast._ext.codec.json_text cimport json_size, write_json
from amfast._ext.alerts.pieces cimport put, put_hex, put_pairs
from amfast._ext.alerts.pool cimport WORD_BYTES, Name, Pair, Pool, compare_bytes
from amfast._ext.containers.slots cimport NOTHING
from amfast._ext.codec.xxh64 cimport xxh64

cdef enum:
    SEPARATOR = 0xFF
    HASHED_BYTES = 2048  # label sets up to this size are hashed without an allocation
    FRAME_BYTES = 256  # of an alert's JSON, without its times and pairs

cdef enum Field:
    STATUS, LABELS, ANNOTATIONS, STARTS_AT, ENDS_AT, GENERATOR_URL, FINGERPRINT, FIELDS

cdef Field[7] BY_NAME = [ANNOTATIONS, ENDS_AT, FINGERPRINT, GENERATOR_URL, LABELS, STARTS_AT, STATUS]


cdef uint64_t hash_of(Pool pool, const uint32_t* labels, uint32_t size) except? 0:
    """Return the hash of a label set that ``fingerprint.alert_hash`` returns."""
    cdef uint8_t few[HASHED_BYTES]
    cdef uint8_t* joined = few
    cdef uint8_t* at
    cdef size_t room = 0
    cdef uint64_t hash
    cdef uint32_t i
    cdef Pair* pair
    cdef Name* name
    for i in range(size):
        pair = pool.pairs[labels[i]]
        room += pool.names[pair.name].size + pair.value_size + 2
    if room > HASHED_BYTES:
        joined = <uint8_t*>malloc(room)
        if joined == NULL:
            raise MemoryError
    at = joined
    for i in range(size):
        pair = pool.pairs[labels[i]]
        name = &pool.names[pair.name]
        at = put(at, <const char*>name.bytes, name.size)
        at[0] = SEPARATOR
        at = put(at + 1, <const char*>(pair.bytes + pair.value_at), pair.value_size)
        at[0] = SEPARATOR
        at += 1
    hash = xxh64(joined, room, 0)
    if joined != few:
        free(joined)
    return hash


cdef inline size_t size_of(Pool pool, const uint32_t* pairs, uint32_t size) noexcept:
    """Return the size of the pairs' JSON, with a comma for each."""
    cdef size_t total = size
    cdef uint32_t i
    for i in range(size):
        total += pool.pairs[pairs[i]].json_size
    return total


cdef inline uint8_t* put_field(
    uint8_t* at, Field field, Pool pool, Seen* alert, const uint32_t* labels, Second* second
) noexcept:
    """Write one field of an alert. A firing alert gets the zero time as its end."""
    if field == STATUS:
        return put(at, b'"status":"resolved"', 19) if alert.has_ended else put(at, b'"status":"firing"', 17)
    if field == LABELS:
        return put(put_pairs(put(at, b'"labels":{', 10), pool.pairs, labels, alert.labels_size), b"}", 1)
    if field == ANNOTATIONS:
        at = put(at, b'"annotations":{', 15)
        return put(put_pairs(at, pool.pairs, labels + alert.labels_size, alert.notes_size), b"}", 1)
    if field == STARTS_AT:
        return put(write_nano(put(at, b'"startsAt":"', 12), &alert.starts, second), b'"', 1)
    if field == ENDS_AT:
        if not alert.has_ended:
            return put(at, b'"endsAt":"0001-01-01T00:00:00Z"', 31)
        return put(write_nano(put(at, b'"endsAt":"', 10), &alert.ends, second), b'"', 1)
    if field == FINGERPRINT:
        return put(put_hex(put(at, b'"fingerprint":"', 15), alert.fingerprint), b'"', 1)
    if alert.url == NOTHING:
        return put(at, b'"generatorURL":""', 17)
    return put(at, <const char*>pool.pairs[alert.url].bytes, pool.pairs[alert.url].json_size)


cdef int write_alert(
    Text* text, Pool pool, Seen* alert, const uint32_t* pairs, Second* second, bint follows, bint by_name
) except -1:
    """Write one alert, after a comma if it follows another. Its fields are in Go's order, or sorted ``by_name``."""
    cdef const uint32_t* labels = pairs + alert.first
    cdef uint32_t size = alert.labels_size + alert.notes_size + (alert.url != NOTHING)
    cdef uint8_t* at
    cdef int i
    reserve(text, FRAME_BYTES + 2 * INSTANT_TEXT_MAX + size_of(pool, labels, size))
    at = text.bytes + text.size
    at = put(at, b",{", 2) if follows else put(at, b"{", 1)
    for i in range(<int>FIELDS):
        at = put(put_field(at, BY_NAME[i] if by_name else <Field>i, pool, alert, labels, second), b",", 1)
    put(at - 1, b"}", 1)
    text.size = at - text.bytes
    return 0


cdef bytes object_of(Pool pool, const uint32_t* pairs, uint32_t size):
    """Return pairs as a JSON object."""
    cdef size_t most = size_of(pool, pairs, size) + 2 + WORD_BYTES
    cdef bytes written = PyBytes_FromStringAndSize(NULL, most)
    cdef uint8_t* start = <uint8_t*>PyBytes_AS_STRING(written)
    cdef uint8_t* at = put(put_pairs(put(start, b"{", 1), pool.pairs, pairs, size), b"}", 1)
    return written[: at - start]


cdef uint32_t keep_common(
    Pool pool, uint32_t* common, uint32_t size, const uint32_t* others, uint32_t others_size
) noexcept:
    """Keep the pairs that are also among the others, and return their number. An absent pair equals an empty one."""
    cdef uint32_t i, j = 0, kept_count = 0
    cdef Pair* pair
    if size == others_size and memcmp(common, others, size * sizeof(uint32_t)) == 0:
        return size
    for i in range(size):
        pair = pool.pairs[common[i]]
        while j < others_size and others[j] != common[i] and comes_before(pool, pool.pairs[others[j]], pair):
            j += 1
        if j < others_size and pool.pairs[others[j]].name == pair.name:
            if others[j] != common[i]:
                continue
        elif pair.value_size > 0:
            continue
        common[kept_count] = common[i]
        kept_count += 1
    return kept_count


cdef inline bint comes_before(Pool pool, Pair* a, Pair* b) noexcept:
    """Compare two pairs by name."""
    cdef Name* name_a = &pool.names[a.name]
    cdef Name* name_b = &pool.names[b.name]
    return a.name != b.name and compare_bytes(name_a.bytes, name_a.size, name_b.bytes, name_b.size) < 0


cdef int put_text(Text* text, str source) except -1:
    """Write a text as a JSON string."""
    cdef Py_ssize_t size
    cdef const uint8_t* start = <const uint8_t*>PyUnicode_AsUTF8AndSize(source, &size)
    cdef size_t json = json_size(start, size)
    cdef uint8_t* at
    reserve(text, json + 2)
    at = text.bytes + text.size
    at[0] = c'"'
    at = write_json(at + 1, start, size, json)
    at[0] = c'"'
    text.size += json + 2
    return 0


cpdef bytes json_text(str text):
    cdef Py_ssize_t size
    cdef const uint8_t* source = <const uint8_t*>PyUnicode_AsUTF8AndSize(text, &size)
    cdef size_t json = json_size(source, size)
    cdef bytes written = PyBytes_FromStringAndSize(NULL, json + 2)
    cdef uint8_t* out = <uint8_t*>PyBytes_AS_STRING(written)
    out[0] = c'"'
    write_json(out + 1, source, size, json)[0] = c'"'
    return written


cdef int add_labels(list pieces, labels) except -1:
    cdef bytes before = b"{"
    for name, value in labels.items():
        pieces += (before, json_text(name), b":", json_text(value))
        before = b","
    pieces.append(b"}" if before is b"," else b"{}")
    return 0


def json_labels(labels):
    cdef list pieces = []
    add_labels(pieces, labels)
    return b"".join(pieces)

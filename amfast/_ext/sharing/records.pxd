# What one member says to another about one alert; see docs/development/gossip.md, Shared alerts.

from libc.stdint cimport int64_t, uint8_t, uint16_t, uint32_t

from amfast._ext.codec.instant cimport Instant

cdef enum:
    RECORD_BYTES_MAX = 128  # without the text of the alert
    NUMBER_BYTES_MAX = 9

cdef enum RecordFlag:
    RELATIVE = 1  # no sender gave the end, so it is sent as the time that is left
    COLLECTED = 2  # the member has removed the alert, and only remembers that it was resolved
    PENDING = 4  # the alert has ended, and a group still holds it

cdef struct Record:
    int64_t key
    Instant starts
    Instant ends
    int64_t reported_us  # how long ago the report with this end was received; -1 if it was read from disk
    int64_t shortened_us  # how long ago the alert was last resolved or shortened; -1 if it never was
    uint32_t content  # a hash of the annotations and the URL
    uint16_t shortenings  # how often it was resolved or shortened
    uint16_t keep_h  # for so many hours after that, a copy with a later end may exist
    uint8_t flags
    const uint8_t* text  # labels, annotations and URL as a JSON object, or NULL
    uint32_t text_size

cdef struct Cursor:
    const uint8_t* at
    const uint8_t* end

cdef Cursor cursor_of(bytes data) noexcept
cdef uint8_t* put_number(uint8_t* out, int64_t number) noexcept nogil
cdef uint8_t* put_record(uint8_t* out, const Record* record) noexcept nogil
cdef int read_number(Cursor* cursor, int64_t* number) except -1
cdef int read_record(Cursor* cursor, Record* record) except -1

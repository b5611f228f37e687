# When each alert was last reported and shortened, by a key that is the same on all nodes.

from libc.stdint cimport int64_t, uint8_t, uint16_t, uint32_t, uint64_t

from amfast._ext.alerts.table cimport Report, Table, Watcher
from amfast._ext.codec.instant cimport Instant
from amfast._ext.containers.numbers cimport Numbers
from amfast._ext.containers.sections cimport Sections
from amfast._ext.sharing.records cimport Record

cdef extern from *:
    """
    #define AMF_NEVER (-(1LL << 62))
    """
    const int64_t NEVER "AMF_NEVER"  # earlier than any monotonic time

cdef enum EntryFlag:
    USED = 1
    FIRING = 2  # the key is part of the digest
    ASKED = 4  # the peers were asked for a later end than the present one
    WANTED = 8  # a peer has asked for a later end in vain, so the next one is announced
    POSTED = 16  # a sender has posted the present firing to this process, and has not turned to other nodes since
    OUTRUN = 32  # a copy has prolonged the alert since it was last posted; a second one clears POSTED
    LAST_POSTED = 64  # the last report came from a sender, not from a peer
    LAST_LOGGED = 128  # and it was logged as a change of this node

cdef struct Entry:
    # Times are monotonic. An entry outlives its row if an old copy could revive the alert.
    int64_t key
    int64_t reported_us  # of the report that gave the alert its end; NEVER if that was read from disk
    int64_t shortened_us  # of the last report that resolved the alert or moved its end back, or NEVER
    int64_t saved_us  # the wall time of such a report that was read from disk, or 0; peers are not sent this
    int64_t ended_us  # the wall time at which an alert without a row has ended, or 0 if that is not known
    int64_t due_us  # when ``sweep`` has to look at the entry
    uint32_t row  # NOTHING after the alert was removed
    uint32_t content  # a hash of the annotations and the URL; 0 until it is needed
    uint16_t shortenings
    uint16_t keep_h
    uint8_t flags

cdef struct Copy:
    # A peer's record with times of this node's clocks. The monotonic ones are the earliest that are possible.
    int64_t key
    Report report
    int64_t reported_us
    int64_t shortened_us
    uint16_t shortenings
    uint16_t keep_h
    const uint8_t* text
    uint32_t text_size


cdef inline int64_t us_between(Instant* earlier, Instant* later) noexcept nogil:
    return (later.s - earlier.s) * 1000000 + (<int64_t>later.ns - <int64_t>earlier.ns) // 1000


cdef inline int64_t total_us(Instant* time) noexcept nogil:
    return time.s * 1000000 + time.ns // 1000


cdef inline Instant us_later(Instant* time, int64_t us) noexcept nogil:
    cdef Instant sum = time[0]
    cdef int64_t ns = time.ns + us % 1000000 * 1000 + 1000000000
    sum.s += us // 1000000 + ns // 1000000000 - 1
    sum.ns = <uint32_t>(ns % 1000000000)
    return sum


cdef class Reports(Watcher):
    cdef Table table
    cdef Entry* entries
    cdef uint32_t size
    cdef Numbers numbers
    cdef Sections by_key
    cdef int64_t* blocks  # no entry of a block is due before this time
    cdef uint32_t* log  # the entries that have changed, as a ring
    cdef readonly int64_t logged
    cdef readonly int64_t digest
    cdef readonly uint32_t remembered
    cdef public int64_t due_us
    cdef public bint has_news
    cdef public object on_news, on_conflict, on_due
    cdef Instant now
    cdef Copy* copy  # the copy that is being stored

    cdef int set_time(self, int64_t now_us, int64_t now_ns) except -1
    cdef int64_t key_of(self, uint32_t row) noexcept
    cdef uint32_t tag_of(self, int64_t key) noexcept
    cdef uint32_t find(self, int64_t key) noexcept
    cdef uint32_t add(self, int64_t key) except? 0xFFFFFFFF
    cdef int _resize(self, uint32_t room) except -1
    cdef void _remove(self, uint32_t number) noexcept
    cdef int remember(self, Copy* copy) except -1
    cdef int64_t shortened_of(self, Entry* entry) noexcept
    cdef int keep_or_remove(self, uint32_t number) except -1
    cdef bint _note_posted(self, Entry* entry, Report* reported, Instant* ended, Instant* now) noexcept
    cdef bint _note_copy(self, Entry* entry, Instant* ended, Instant* now) noexcept
    cdef void add_to_log(self, uint32_t number) noexcept
    cdef int announce(self, uint32_t number) except -1
    cdef int correct_peer(self, uint32_t number) except -1
    cdef int _schedule(self, uint32_t number, Instant* now) except -1
    cdef int set_due(self, uint32_t number, int64_t due_us) except -1
    cdef uint32_t content_of(self, Entry* entry) noexcept
    cdef Instant end_of(self, Entry* entry) noexcept
    cdef void describe(self, Entry* entry, Record* record) noexcept
    cdef int write(self, uint32_t number, bytearray out) except -1
    cdef int _sweep_block(self, uint32_t block, bytearray out) except -1
    # The peer's copies that wait for the parser, which finds them by their labels.
    cdef Copy* copies
    cdef uint32_t copies_size, next_copy

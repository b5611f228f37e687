# The table of alerts: one row for each label set, with its latest report and the bytes in which that was posted.

from cpython.ref cimport PyObject
from libc.stdint cimport int64_t, uint8_t, uint16_t, uint32_t, uint64_t

from amfast._ext.alerts.episode cimport Episode
from amfast._ext.codec.instant cimport Instant
from amfast._ext.containers.numbers cimport Numbers
from amfast._ext.alerts.pool cimport RECYCLED_KNOWN, PairNumbers, Pool, numbers_of
from amfast._ext.containers.sections cimport Sections
from amfast._ext.containers.slots cimport NOTHING

cdef enum RowState:
    STORED = 1  # the alert is listed
    ORDERED = 2  # the row is in the order by fingerprint
    TIMEOUT = 4  # no sender gave the end: it comes from the resolve timeout, or from the time left before a restart
    CROWDED = 8  # the row has too many forms, and loses the oldest at the end of the body
    KNOWN_TO_FIRE = 16  # the inhibition rules know that it fires, if it is a source of theirs
    RESTORED = 32  # the alert was read from disk and has not been posted since
    NOTED = 64  # the history knows that it fires
    HEARD = 128  # ``on_heard`` has had the alert, and has not asked for its next report

cdef enum:
    SHORT_FIRINGS_MAX = 50000  # between two scans of the history
    ROW_BYTES = 400  # what an alert takes besides its texts: its row, its form, and its slots in the indexes

cdef struct Row:
    # One label set. The row lives while the table stores it, a group holds it or a Python object refers to it.
    uint64_t fingerprint
    uint64_t hash  # of the labels, as the notification log keeps it; 0 until ``row_hash`` is first asked
    Instant starts
    Instant ends
    Instant updated
    uint32_t* labels  # pairs in name order; NULL for a row that is free
    PyObject* silenced  # a tuple of silence ids that match, NULL for none
    PyObject* inhibited  # a tuple of fingerprints in hexadecimal, NULL for none
    Episode episode
    int64_t resolved_us  # the latest end among its resolutions, or 0; see ``is_known_resolution``
    uint32_t labels_size
    uint32_t current_form  # the form with the current annotations and URL
    uint32_t forms  # the first of its forms
    uint32_t place  # where it is routed, NOTHING before it is
    uint32_t groups  # how many groups hold it
    uint32_t placed  # how many groups of its own place hold it
    uint32_t job  # the pair of the label "job", NOTHING without one
    uint32_t instance
    uint32_t refs  # how many stored alerts and snapshots refer to it
    uint32_t changes
    uint32_t marks  # the marks of its pairs, valid for the version ``marks_seen``
    uint32_t marks_seen
    uint32_t silences_seen  # the version of the silences for which ``silenced`` is valid
    uint32_t rules_seen  # the version of the inhibitions for which ``inhibited`` is valid
    uint32_t entry  # the number under which the table's watcher knows it
    uint32_t lent_s  # while it is RESTORED, its end is so much later than the one that was saved

cdef struct Form:
    # A form is a posted alert's JSON except its end. It is found again by the hash of those bytes.
    # If the annotations change from post to post, the bytes leave them out, and ``notes`` are the latest ones.
    uint64_t hash
    Instant starts
    PairNumbers notes  # pairs of the annotations in name order; see ``notes_of``
    uint32_t notes_size
    uint32_t url  # a pair, NOTHING without one
    uint32_t row  # NOTHING for a form that is free
    uint32_t sibling  # the next form of the same row
    uint32_t following  # the form that followed it in the last body, which predicts the next body
    uint32_t size  # bytes of the JSON object, without annotations that are left out
    uint32_t end_at  # the offset of the end's text in those bytes, or ``size`` without an end
    uint16_t notes_at  # the offset at which the annotations are left out, or 0 if they are not
    uint8_t end_size
    uint8_t is_known  # whether ``find_form`` finds it


cdef inline uint32_t* notes_of(Form* form) noexcept nogil:
    return numbers_of(&form.notes, form.notes_size)


cdef inline size_t text_size(Pool pool, Row* row, Form* form) noexcept:
    # Return how many bytes the labels of a row, and the annotations and the URL of a form, have as JSON.
    cdef size_t size = 0 if form.url == NOTHING else pool.pairs[form.url].json_size
    cdef uint32_t i
    for i in range(row.labels_size):
        size += pool.pairs[row.labels[i]].json_size
    for i in range(form.notes_size):
        size += pool.pairs[notes_of(form)[i]].json_size
    return size


cdef inline bint has_generator_url(Pool pool, Form* form) noexcept:
    return form.url != NOTHING and pool.pairs[form.url].value_size != 0


cdef inline bint has_all(Row* row, list required_pairs) except -1:
    # Return whether a row has all of these label pairs.
    cdef uint32_t pair, i
    for pair in required_pairs:
        for i in range(row.labels_size):
            if row.labels[i] == pair:
                break
        else:
            return False
    return True


cdef struct Ordered:
    uint32_t high  # the upper half of its fingerprint
    uint32_t row

cdef struct Report:
    # The times that one posted alert reports for a row.
    Instant starts
    Instant ends
    bint is_timeout

cdef class Router:
    # The interface that puts rows into groups. It is implemented in grouping.pyx.
    cdef int take(self, Table table, uint32_t row) except -1
    cdef int fire_again(self, uint32_t row) except -1
    cdef int first_posted(self, uint32_t row) except -1
    cdef void leave(self, uint32_t place) noexcept
    cdef bint has_waiting(self) noexcept
    cdef int fit(self) except -1

cdef class Watcher:
    # The interface through which sharing follows the reports. It is implemented in sharing/reports.pyx.
    cdef public int64_t now_us  # the monotonic time at which the alerts that are being stored were received
    cdef bint is_copying  # whether they come from a peer, so that their times replace those of the rows
    cdef bint admit(self, uint32_t row, Report* reported) noexcept
    cdef int stored(self, uint32_t row) except -1
    cdef int reported(self, uint32_t row, Report* reported, Instant* ended, bint is_other_form, Instant* now) except -1
    cdef int moved(self, uint32_t row) except -1
    cdef int forgotten(self, uint32_t row) except -1
    cdef int fit(self) except -1

cdef class PairTest:
    # Tests whether label pairs that are not marked may match a pattern; see matching/pair_cache.pyx.
    cdef bint has_any(self, Pool pool, const uint32_t* pairs, uint32_t count) except -1

cdef class Table:
    cdef readonly Pool pool
    cdef Row* rows
    cdef uint8_t* states
    cdef uint32_t rows_size
    cdef Numbers row_numbers
    cdef Form* forms
    cdef uint32_t forms_size
    cdef Numbers form_numbers
    cdef Sections by_labels, by_bytes
    cdef Ordered* order
    cdef size_t order_size, order_room, sorted_size
    cdef readonly uint32_t stored
    cdef uint64_t rows_reused  # grows when a row is reused for another label set
    cdef uint32_t[RECYCLED_KNOWN] last_reused  # the reused rows, as a ring
    # Grows when an alert starts firing, is resolved or gets an earlier end, but not when it expires.
    cdef uint64_t turns
    cdef uint64_t seed, factor  # of the hash of bytes
    cdef public object make_room, may_grow
    cdef public int64_t parsed_bytes, ask_above_bytes
    cdef public int forms_max
    cdef public object on_forgotten
    cdef public object on_shortened
    cdef public object on_heard
    cdef public bint all_are_sources
    cdef list news, crowded, posted
    cdef dict short_firings  # by row, the alerts that ended before the history saw them fire, and when they came
    cdef bint is_reading  # whether a body is being read, whose alerts may refer to forms of unreferenced rows
    cdef list leaving  # rows that lost their last reference while the body was read
    cdef public bint keeps_posted
    cdef public list freed
    cdef readonly list recent
    cdef public uint32_t recent_max
    cdef public int64_t repeated_within_s
    cdef public int64_t quiet_us
    cdef readonly dict set_aside
    cdef Router router
    cdef public Watcher watcher
    cdef public PairTest silence_pairs, target_pairs, source_pairs
    cdef uint32_t job, instance  # numbers of these names
    cdef uint32_t marks_version

    cdef uint32_t tag_of_pairs(self, const uint32_t* pairs, uint32_t size) noexcept
    cdef uint32_t find_row(self, uint32_t tag, uint64_t fingerprint, const uint32_t* labels, uint32_t size) noexcept
    cdef uint32_t new_row(self, uint32_t tag, uint64_t fingerprint, uint32_t* labels, uint32_t size) except? 0xFFFFFFFF
    cdef uint32_t find_form(self, uint64_t hash) noexcept
    cdef uint32_t new_form(self, uint32_t row) except? 0xFFFFFFFF
    cdef int remember_form(self, uint32_t form) except -1
    cdef int end_body(self) except -1
    cdef int _trim(self) except -1
    cdef int _resize_rows(self, uint32_t room) except -1
    cdef int _resize_forms(self, uint32_t room) except -1
    cdef int _resize_order(self, size_t room) except -1
    cdef int _store(self, uint32_t id) except -1
    cdef void _set_timeout(self, uint32_t id, bint is_timeout) noexcept
    cdef void _set_known(self, uint32_t id, bint is_known) noexcept
    cdef bint has_room(self, uint32_t id, uint32_t form, Instant* ends) except -1
    cdef int _set_form(self, uint32_t id, uint32_t form) except -1
    cdef void _drop_unless_current(self, uint32_t id, uint32_t form) noexcept
    cdef void _drop_form(self, uint32_t number) noexcept
    cdef int _compact(self) except -1
    cdef int report(self, uint32_t row, uint32_t form, Report* reported, Instant* now) except -1
    cdef void let_go(self, uint32_t row) noexcept
    cdef uint32_t marks_of(self, uint32_t row) noexcept
    cdef bint has_mark(self, uint32_t row, uint32_t marks) except -1
    cdef int sort_order(self) except -1
    cdef bint _is_behind(self, Ordered* at, uint64_t fingerprint, uint32_t row) noexcept
    cdef int _note_if_short(self, uint32_t id, Instant* ended, Instant* now) except -1
    cdef int _forget(self, uint32_t id) except -1
    cdef dict _texts(self, const uint32_t* pairs, uint32_t size)
    cdef tuple episode_of(self, uint32_t id)
    cdef tuple fields(self, uint32_t id)
    cdef StoredAlert look_at(self, uint32_t id)
    cdef size_t first_behind(self, uint64_t fingerprint, uint32_t row) noexcept
    cdef uint32_t label(self, uint32_t row, uint32_t name) noexcept
    cdef uint64_t key_of(self, uint32_t row) noexcept


cdef class StoredAlert:
    cdef Table table
    cdef readonly uint32_t row

# cython: freethreading_compatible=True
"""Searches for words in the labels and annotations of alerts."""

cimport cython
from libc.stdint cimport uint8_t, uint32_t
from libc.stdlib cimport free
from libc.string cimport memcmp

from amfast._ext.alerts.pieces cimport put_hex
from amfast._ext.alerts.pool cimport Pair, Pool
from amfast._ext.alerts.table cimport Form, Row, Table, notes_of
from amfast._ext.alerts.verdicts cimport Verdicts, verdicts_refresh

cdef enum:
    SEARCHED_BYTES = 64 * 1024  # of one text
    BYTES_AN_EFFORT = 64
    FINGERPRINT_DIGITS = 16

cdef enum:
    UNKNOWN
    ABSENT
    THERE
    IN_ADDRESS  # inside a URL, which points to more information and does not describe the problem


cdef inline bytes encoded(str text):
    return text.encode("utf-8", "surrogatepass")


@cython.final
cdef class TextSearch:
    def __cinit__(self, str text):
        cdef list lower = [encoded(char) for char in text.lower()]
        cdef list upper = [encoded(char.upper()) for char in text.lower()]
        self.lower = b"".join(lower)
        # Both texts are compared byte by byte, so a capital that has another length in UTF-8 is not used.
        self.upper = b"".join([big if len(big) == len(small) else small for big, small in zip(upper, lower)])

    def __dealloc__(self):
        free(self.verdicts.by_id)

    cdef int refresh(self, Pool pool) except -1:
        return verdicts_refresh(&self.verdicts, pool)

    cdef bint is_in_alert(self, Table table, Row* row) noexcept:
        """Return whether the text is in a label or an annotation of an alert, or is its fingerprint."""
        cdef Form* form = &table.forms[row.current_form]
        cdef uint8_t[FINGERPRINT_DIGITS] digits
        cdef uint32_t i
        if len(self.lower) == FINGERPRINT_DIGITS:
            put_hex(digits, row.fingerprint)
            if memcmp(digits, <const char*>self.lower, FINGERPRINT_DIGITS) == 0:
                return True
        for i in range(row.labels_size):
            if self._look_into(table.pool, row.labels[i]) != ABSENT:
                return True
        for i in range(form.notes_size):
            if self._look_into(table.pool, notes_of(form)[i]) == THERE:
                return True
        return False

    cdef uint8_t _look_into(self, Pool pool, uint32_t id) noexcept:
        cdef uint8_t verdict = self.verdicts.by_id[id]
        cdef Pair* pair
        cdef uint8_t* value
        if verdict == UNKNOWN:
            pair = pool.pairs[id]
            value = pair.bytes + pair.value_at
            verdict = ABSENT
            if self.is_in(pair):
                verdict = THERE
                if pair.value_size > 8 and memcmp(value, b"http", 4) == 0:
                    if memcmp(value + 4, b"://", 3) == 0 or memcmp(value + 4, b"s://", 4) == 0:
                        verdict = IN_ADDRESS
            self.verdicts.by_id[id] = verdict
        return verdict

    cdef bint is_in(self, Pair* pair) noexcept:
        """Return whether the value of a pair contains the text, ignoring case."""
        cdef const uint8_t* lower = <const uint8_t*><const char*>self.lower
        cdef const uint8_t* upper = <const uint8_t*><const char*>self.upper
        cdef const uint8_t* value = pair.bytes + pair.value_at
        cdef uint32_t size = <uint32_t>len(self.lower), end = min(pair.value_size, <uint32_t>SEARCHED_BYTES), at, i
        self.effort += 1 + end // BYTES_AN_EFFORT
        if size == 0:
            return True
        if size > end:
            return False
        for at in range(end - size + 1):
            if value[at] == lower[0] or value[at] == upper[0]:
                i = 1
                while i < size and (value[at + i] == lower[i] or value[at + i] == upper[i]):
                    i += 1
                if i == size:
                    return True
        return False

    cdef bint begins(self, Pair* pair) noexcept:
        """Return whether the value of a pair begins with the text."""
        cdef const uint8_t* lower = <const uint8_t*><const char*>self.lower
        cdef const uint8_t* upper = <const uint8_t*><const char*>self.upper
        cdef const uint8_t* value = pair.bytes + pair.value_at
        cdef uint32_t size = <uint32_t>len(self.lower), i
        if size > pair.value_size:
            return False
        for i in range(size):
            if value[i] != lower[i] and value[i] != upper[i]:
                return False
        return True

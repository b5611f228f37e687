# Results that are cached for each label pair of the pool.

cimport cython
from libc.stdint cimport uint8_t, uint32_t

from amfast._ext.alerts.pool cimport Pool
from amfast._ext.alerts.table cimport PairTest, Row
from amfast._ext.alerts.verdicts cimport Verdicts

cdef enum Verdict:
    UNKNOWN
    YES
    NO
    OTHER_NAME

@cython.final
cdef class Condition:
    cdef object matches
    cdef bytes name
    cdef bytes value
    cdef bint is_equality
    cdef bint wants_equal
    cdef bint without  # the verdict on an alert that lacks the label
    cdef Verdicts verdicts
    cdef Verdicts of_rows  # so that a repeated list, as of a dashboard, reads no labels
    cdef uint32_t match_calls  # counts the calls of matchers, from which listings estimate their effort
    cdef uint32_t label_at  # where the last alert had the label

    cdef Verdict _work_out(self, Pool pool, uint32_t id) except *

    cdef inline bint takes(self, Pool pool, Row* row) except -1:
        cdef uint32_t i
        cdef uint8_t verdict
        if self.label_at < row.labels_size:  # the next alert mostly has it there, too
            verdict = self.verdicts.by_id[row.labels[self.label_at]]
            if verdict == YES or verdict == NO:
                return verdict == YES
        for i in range(row.labels_size):
            verdict = self.verdicts.by_id[row.labels[i]]
            if verdict == UNKNOWN:
                verdict = self.verdicts.by_id[row.labels[i]] = self._work_out(pool, row.labels[i])
            if verdict != OTHER_NAME:
                self.label_at = i
                return verdict == YES
        return self.without

@cython.final
cdef class Prefilter:
    cdef dict patterns, literals  # by the name of a label

    cdef bint rules_out(self, Pool pool, uint32_t id) except -1

cdef class CandidatePairs(PairTest):
    cdef object may_match
    cdef Prefilter prefilter
    cdef list added  # label names in UTF-8, each with the test of a pattern that came later
    cdef Verdicts verdicts
    cdef uint32_t match_calls  # counts the calls of matchers, from which listings estimate their effort

    cdef uint8_t _ask_added(self, Pool pool, uint32_t id, uint8_t verdict) except *

# cython: freethreading_compatible=True
"""Caches the verdicts of matchers on each label pair, as many alerts share a pair and lists are repeated."""

cimport cython
from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_GET_SIZE
from libc.stdint cimport uint8_t, uint32_t
from libc.stdlib cimport free
from libc.string cimport memcmp

from amfast._ext.alerts.pool cimport Name, Pair, Pool, is_name
from amfast._ext.alerts.table cimport PairTest, Row
from amfast._ext.alerts.verdicts cimport verdicts_refresh

cdef enum:
    BYTES_A_CALL = 1024  # searching so many bytes of a value costs as much as one call of Python
    PREFILTER_BYTES = 256  # a prefilter rules out no longer value
    PREFILTER_STEPS = 1000  # nor one that takes longer to search, as it runs for all alerts of a request at once


class UndecidedError(Exception):
    pass


@cython.final
cdef class Condition:
    def __cinit__(self, str name, value, bint wants_equal, bint without, matches):
        self.name = name.encode()
        self.is_equality = value is not None
        self.value = value.encode("utf-8", "surrogatepass") if self.is_equality else b""
        self.wants_equal = wants_equal
        self.without = without
        self.matches = matches

    def __dealloc__(self):
        free(self.verdicts.by_id)
        free(self.of_rows.by_id)

    cdef Verdict _work_out(self, Pool pool, uint32_t id) except *:
        cdef Pair* pair = pool.pairs[id]
        cdef bint hit
        if (
            pool.names[pair.name].size != <size_t>len(self.name)
            or memcmp(pool.names[pair.name].bytes, <const char*>self.name, len(self.name)) != 0
        ):
            return OTHER_NAME
        if self.is_equality:
            hit = pair.value_size == <size_t>len(self.value) and (
                memcmp(pair.bytes + pair.value_at, <const char*>self.value, len(self.value)) == 0
            )
            return YES if hit == self.wants_equal else NO
        self.match_calls += 1 + pair.value_size // BYTES_A_CALL
        value = pool.value_text(id)
        is_match = self.matches(value)
        if is_match is None:
            raise UndecidedError(self.matches, value)
        return YES if is_match else NO


@cython.final
cdef class Prefilter:
    def __cinit__(self, dict patterns not None, dict literals=None):
        self.patterns = patterns
        self.literals = {} if literals is None else literals

    cdef bint rules_out(self, Pool pool, uint32_t id) except -1:
        cdef Pair* pair = pool.pairs[id]
        name = pool.name_texts[pair.name]
        patterns = self.patterns.get(name)
        cdef set literals = self.literals.get(name)
        if patterns is None and literals is None:
            return True
        cdef tuple unions = () if patterns is None else patterns.unions
        if unions is None or pair.value_size > PREFILTER_BYTES:
            return False
        value = pool.value_text(id)
        for union in unions:
            expected = union.expected_after_end(value, PREFILTER_STEPS)
            if expected is None or expected:
                return False
        return literals is None or value not in literals


@cython.final
cdef class CandidatePairs(PairTest):
    """A pair that matches nothing is cached as ``NO`` plus the number of patterns that had been added by then."""

    def __cinit__(self, may_match, Prefilter prefilter=None):
        self.may_match = may_match
        self.prefilter = prefilter
        self.added = []

    def __dealloc__(self):
        free(self.verdicts.by_id)

    cdef bint has_any(self, Pool pool, const uint32_t* pairs, uint32_t count) except -1:
        cdef uint32_t i
        cdef uint8_t verdict, latest = <uint8_t>(NO + len(self.added))
        verdicts_refresh(&self.verdicts, pool)
        for i in range(count):
            verdict = self.verdicts.by_id[pairs[i]]
            if verdict == latest:
                continue
            if verdict == UNKNOWN:
                self.match_calls += 1
                verdict = latest
                if self.prefilter is None or not self.prefilter.rules_out(pool, pairs[i]):
                    if self.may_match(pool.name_texts[pool.pairs[pairs[i]].name], pool.value_text(pairs[i])):
                        verdict = YES
                self.verdicts.by_id[pairs[i]] = verdict
            elif verdict != YES:
                verdict = self._ask_added(pool, pairs[i], verdict)
                self.verdicts.by_id[pairs[i]] = verdict
            if verdict == YES:
                return True
        return False

    cdef uint8_t _ask_added(self, Pool pool, uint32_t id, uint8_t verdict) except *:
        """Try only the patterns that were added after the verdict on a pair was cached."""
        cdef Name* name = &pool.names[pool.pairs[id].name]
        cdef Py_ssize_t i, count = len(self.added)
        cdef bytes tested_name
        for i in range(verdict - NO, count):
            tested_name, may_match = <tuple>self.added[i]
            if is_name(name, <const uint8_t*>PyBytes_AS_STRING(tested_name), PyBytes_GET_SIZE(tested_name)):
                self.match_calls += 1
                if may_match(pool.value_text(id)):
                    return YES
        return <uint8_t>(NO + count)

    def add(self, list tests not None):
        if NO + len(self.added) + len(tests) > 0xFF:
            return False
        for name, may_match in tests:
            self.added.append((name.encode(), may_match))
        return True

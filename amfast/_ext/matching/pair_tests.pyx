# cython: freethreading_compatible=True
"""What somebody asks of alerts, worked out once for each pair of a name and a value that any of them has."""

cimport cython
from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize, PyBytes_GET_SIZE
from libc.stdint cimport uint8_t, uint32_t
from libc.stdlib cimport free
from libc.string cimport memcmp

from amfast._ext.matching.finder cimport GLANCE_BYTES, Finder
from amfast._ext.matching.globs cimport any_of
from amfast._ext.alerts.pool cimport Name, Pair, Pool, is_name
from amfast._ext.alerts.table cimport PairTest, Row
from amfast._ext.alerts.verdicts cimport verdicts_refresh

cdef enum:
    SEARCHED_BYTES = 256  # of a value; of a longer one nobody says at once whether it matches
    FEW_GLOBS = 8  # of a pattern, which are tried one after the other


@cython.final
cdef class Condition:
    """One matcher of a filter; what it says of a pair, and of a row, is worked out once."""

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
        self.asked += 1
        return YES if self.matches(pool.value_text(id)) else NO


@cython.final
cdef class Sieve:
    """Most values of new alerts match nothing. That is seen from their bytes, without a call of Python."""

    def __cinit__(self, dict finders not None, dict named=None):
        self.finders = finders
        self.named = {} if named is None else named

    cdef bint rules_out(self, Pool pool, uint32_t id) except -1:
        cdef Pair* pair = pool.pairs[id]
        name = pool.name_texts[pair.name]
        cdef Finder finder = self.finders.get(name)
        cdef set named = self.named.get(name)
        if finder is None and named is None:
            return True
        if pair.value_size > GLANCE_BYTES:
            return False
        value = PyBytes_FromStringAndSize(<const char*>pair.bytes + pair.value_at, pair.value_size)
        return (named is None or value not in named) and (finder is None or finder.rules_out(value))


@cython.final
cdef class Wanted(PairTest):
    """Which label pairs somebody asks for; what is found of a pair is noted.

    A pair that nobody asks for is noted as ``NO`` and the number of patterns that were added by then.
    """

    def __cinit__(self, wants, Sieve sieve=None):
        self.wants, self.sieve = wants, sieve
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
                self.asked += 1
                verdict = latest
                if self.sieve is None or not self.sieve.rules_out(pool, pairs[i]):
                    if self.wants(pool.name_texts[pool.pairs[pairs[i]].name], pool.value_text(pairs[i])):
                        verdict = YES
                self.verdicts.by_id[pairs[i]] = verdict
            elif verdict != YES:
                verdict = self._ask_added(pool, pairs[i], verdict)
                self.verdicts.by_id[pairs[i]] = verdict
            if verdict == YES:
                return True
        return False

    cdef uint8_t _ask_added(self, Pool pool, uint32_t id, uint8_t verdict) except *:
        """Ask about a pair only the patterns that were added since somebody asked about it."""
        cdef Pair* pair = pool.pairs[id]
        cdef Name* name = &pool.names[pair.name]
        cdef const uint8_t* value = pair.bytes + pair.value_at
        cdef Py_ssize_t i, count = len(self.added)
        cdef bytes known
        for i in range(verdict - NO, count):
            known = <bytes>(<tuple>self.added[i])[0]
            if not is_name(name, <const uint8_t*>PyBytes_AS_STRING(known), PyBytes_GET_SIZE(known)):
                continue
            pattern = (<tuple>self.added[i])[1]
            if pair.value_size > SEARCHED_BYTES:
                return YES
            # Only the globs of a plain pattern can be compared with a value. Others disregard case and newlines.
            if pattern.is_plain and len(<list>pattern.globs) <= FEW_GLOBS:
                if any_of(pattern.globs, PyBytes_FromStringAndSize(<const char*>value, pair.value_size)):
                    return YES
            else:
                self.asked += 1
                if pattern.may_match(pool.value_text(id)):
                    return YES
        return <uint8_t>(NO + count)

    def add(self, list pairs not None):
        if NO + len(self.added) + len(pairs) > 0xFF:
            return False
        for name, pattern in pairs:
            self.added.append((name.encode(), pattern))
        return True

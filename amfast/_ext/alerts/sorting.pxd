# Sorts the rows of the table by their fingerprints.

from libc.stdint cimport uint32_t, uint64_t
from libc.string cimport memset

cdef struct Fingerprinted:
    uint64_t fingerprint
    uint32_t row

cdef enum:
    BUCKET_BITS = 12  # at most so many leading bits of a fingerprint choose its bucket for sorting


cdef extern from *:
    """
    #include <stdlib.h>
    static inline int amf_by_fingerprint(const void *a, const void *b) {
      uint64_t x = ((const uint64_t *)a)[0], y = ((const uint64_t *)b)[0];
      if (x != y) return x < y ? -1 : 1;
      uint32_t p = *(const uint32_t *)((const uint64_t *)a + 1), q = *(const uint32_t *)((const uint64_t *)b + 1);
      return p < q ? -1 : p > q;
    }
    static inline void amf_sort_order(void *at, size_t count, size_t size) {
      qsort(at, count, size, amf_by_fingerprint);
    }
    """
    void amf_sort_order(void* at, size_t count, size_t size) nogil


cdef inline void sort_into(Fingerprinted* out, const Fingerprinted* rows, size_t count) noexcept nogil:
    # Sort rows by fingerprint. Fingerprints are evenly spread, so that bucketing by leading bits nearly sorts them.
    cdef uint32_t[(1 << BUCKET_BITS) + 1] starts
    cdef uint32_t bits = 1, bucket, start = 0
    cdef size_t i
    while bits < BUCKET_BITS and count >> bits:
        bits += 1
    memset(starts, 0, ((1 << bits) + 1) * sizeof(uint32_t))
    for i in range(count):
        starts[(rows[i].fingerprint >> (64 - bits)) + 1] += 1
    for bucket in range(<uint32_t>1 << bits):
        starts[bucket + 1] += starts[bucket]
    for i in range(count):
        bucket = <uint32_t>(rows[i].fingerprint >> (64 - bits))
        out[starts[bucket]] = rows[i]
        starts[bucket] += 1
    for bucket in range(<uint32_t>1 << bits):  # each has become the start of the next
        if starts[bucket] - start > 1:
            amf_sort_order(out + start, starts[bucket] - start, sizeof(Fingerprinted))
        start = starts[bucket]

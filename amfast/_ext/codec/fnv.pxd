# FNV-1a, 64 bit: the fingerprints that name alerts (docs/development/alertmanager/api.md, Times and fingerprints).
from libc.stdint cimport uint8_t, uint64_t

cdef extern from *:
    """
    #define FNV_START 14695981039346656037ULL
    #define FNV_PRIME 1099511628211ULL
    """
    const uint64_t FNV_START
    const uint64_t FNV_PRIME


cdef inline uint64_t fnv(uint64_t state, const uint8_t* data, size_t size) noexcept nogil:
    cdef size_t i
    for i in range(size):
        state = (state ^ data[i]) * FNV_PRIME
    return state


cdef inline uint64_t fnv_part(uint64_t state, const uint8_t* data, size_t size) noexcept nogil:
    """Hash a name or a value, and the separator after it."""
    return (fnv(state, data, size) ^ 0xFF) * FNV_PRIME

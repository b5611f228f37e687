# cython: freethreading_compatible=True
"""Sets of small numbers, stored as the bits of an integer."""

# The bytes are read through pointers, as a typed memoryview would add 20,000 lines of C to the build.


def with_bits(list numbers not None, Py_ssize_t count):
    cdef Py_ssize_t number
    cdef bytearray bitset = bytearray((count + 7) // 8)
    cdef unsigned char* octets = bitset
    for number in numbers:
        if not 0 <= number < count:
            raise ValueError("there is no such bit")
        octets[number >> 3] |= 1 << (number & 7)
    return int.from_bytes(bitset, "little")


def bits_of(bitset):
    cdef bytes packed = bitset.to_bytes((bitset.bit_length() + 7) // 8, "little")
    cdef const unsigned char* octets = packed
    cdef list positions = []
    cdef Py_ssize_t i
    cdef int bit
    for i in range(len(packed)):
        if octets[i]:
            for bit in range(8):
                if octets[i] >> bit & 1:
                    positions.append(8 * i + bit)
    return positions

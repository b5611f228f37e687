# cython: freethreading_compatible=True
"""Sets of small numbers, stored as the bits of an integer."""


def with_bits(list numbers not None, Py_ssize_t count):
    cdef Py_ssize_t number
    cdef bytearray bitset = bytearray((count + 7) // 8)
    cdef unsigned char[::1] octets = bitset
    for number in numbers:
        if not 0 <= number < count:
            raise ValueError("there is no such bit")
        octets[number >> 3] |= 1 << (number & 7)
    return int.from_bytes(bitset, "little")


def bits_of(bitset):
    cdef const unsigned char[::1] octets = bitset.to_bytes((bitset.bit_length() + 7) // 8, "little")
    cdef list positions = []
    cdef Py_ssize_t i
    cdef int bit
    for i in range(octets.shape[0]):
        if octets[i]:
            for bit in range(8):
                if octets[i] >> bit & 1:
                    positions.append(8 * i + bit)
    return positions

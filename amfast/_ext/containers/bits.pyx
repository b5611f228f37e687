# cython: freethreading_compatible=True
"""Sets of small numbers, stored as the bits of an integer."""


def with_bits(list numbers not None, Py_ssize_t count):
    cdef Py_ssize_t number
    cdef bytearray some = bytearray((count + 7) // 8)
    cdef unsigned char[::1] octets = some
    for number in numbers:
        if not 0 <= number < count:
            raise ValueError("there is no such bit")
        octets[number >> 3] |= 1 << (number & 7)
    return int.from_bytes(some, "little")


def bits_of(some):
    cdef const unsigned char[::1] octets = some.to_bytes((some.bit_length() + 7) // 8, "little")
    cdef list found = []
    cdef Py_ssize_t i
    cdef int bit
    for i in range(octets.shape[0]):
        if octets[i]:
            for bit in range(8):
                if octets[i] >> bit & 1:
                    found.append(8 * i + bit)
    return found

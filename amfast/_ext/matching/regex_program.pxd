# Regular expressions as small programs: a thread through one takes a character with each CHAR or CLASS it passes.

from libc.stdint cimport int32_t, uint8_t, uint32_t, uint64_t

from amfast._ext.matching.char_ranges cimport Range

cdef enum:
    CHAR  # takes one character
    CLASS  # takes one of several
    SPLIT  # goes on behind this and elsewhere
    JUMP  # goes on elsewhere
    ASSERT  # goes on where something is true of a position in the text
    FOUND
    OP_BITS = 3
    OP = (1 << OP_BITS) - 1

cdef enum:  # what is asserted of a position
    TEXT_START
    TEXT_END
    LINE_START
    LINE_END
    WORD_EDGE
    NO_WORD_EDGE

cdef struct Step:
    # The lowest OP_BITS are the operation. The bits above are its operand: the character, the number of the class,
    # the assertion, or, in the first SPLIT of a choice, the number of alternatives.
    uint32_t code
    int32_t away  # the target of a SPLIT or JUMP, relative to this step

cdef struct CharClass:
    uint64_t[2] ascii
    uint32_t start  # its ranges beyond ASCII
    uint32_t size

cdef struct Program:
    Step* steps
    uint32_t size, room
    CharClass* classes
    uint32_t classes_size, classes_room
    Range* ranges
    uint32_t ranges_size, ranges_room
    size_t ranges_read  # how many ranges of characters the reader has worked through
    bint starts_anywhere  # whether a match may begin after the start of the text
    bint is_one_group  # whether the expression has the form ^(...)$
    const char* fault  # what is wrong, NULL if nothing; an empty text if there is no memory
    const uint8_t* faulty  # the part of the expression that is wrong
    size_t faulty_size


cdef bint read_program(const uint8_t* text, size_t size, Program* program) noexcept nogil
cdef void free_program(Program* program) noexcept nogil

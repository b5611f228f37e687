# Lets alternatives that begin alike begin with the same steps, so that a search for 30,000 names has as few threads as
# one for a hundred.
#
# A tree of the shared steps is added behind the program, and the choice leads there. Each leaf leads back into its
# alternative. As the alternatives stay where they are, whatever repeats a part of one needs no change.

from libc.stdint cimport int32_t, uint32_t, uint64_t
from libc.stdlib cimport calloc, free, realloc

from amfast._ext.matching.regex_program cimport ASSERT, CHAR, CLASS, JUMP, OP, OP_BITS, SPLIT, Program, Step

cdef enum:
    FEW_ALTERNATIVES = 3  # are left as they are
    STAR_STEPS = 3  # of `.*`
    UNSHARED = 0xFFFFFFFFU  # in place of what an alternative goes on with

cdef struct Alternative:
    uint32_t at  # its next step
    uint32_t other  # of its branch

cdef struct Branch:
    # Alternatives that go on alike.
    uint32_t what  # as of a step; with SPLIT or JUMP for any number of a character or of a class
    uint32_t first, count
    uint32_t fork  # the step that leads to it
    uint32_t place  # in `Tree.places`

cdef struct Tree:
    Program* program
    Alternative* alternatives
    Branch* branches  # that are yet to be added
    uint32_t size
    uint32_t* places  # branches by what they go on with; it is never emptied, as each branch knows its place
    uint32_t mask


cdef inline uint32_t _alternatives_at(const Program* program, uint32_t step) noexcept nogil:
    # Of the choice that begins there; 0 if none does.
    cdef uint32_t what = program.steps[step].what
    return what >> OP_BITS if what & OP == SPLIT else 0


cdef inline uint32_t _next_of(const Step* step) noexcept nogil:
    # What an alternative goes on with, as `Branch.what`.
    cdef uint32_t op = step.what & OP, repeated
    if op == CHAR or op == CLASS or op == ASSERT:
        return step.what
    if step.what == SPLIT and step.away == STAR_STEPS and step[2].what == JUMP and step[2].away == -2:
        repeated = step[1].what & OP
        if repeated == CHAR or repeated == CLASS:
            return step[1].what - repeated + (SPLIT if repeated == CHAR else JUMP)
    return UNSHARED


cdef inline void _lead(Program* program, uint32_t op, uint32_t to) noexcept nogil:
    program.steps[program.size].what = op
    program.steps[program.size].away = <int32_t>to - <int32_t>program.size
    program.size += 1


cdef inline void _sort_out(Tree* tree, uint32_t first, uint32_t count) noexcept nogil:
    # Put alternatives into new branches by what they go on with.
    cdef uint32_t base = tree.size, what, place, found, other
    for _ in range(count):
        what = _next_of(&tree.program.steps[tree.alternatives[first].at])
        place = <uint32_t>(what * <uint64_t>0x9E3779B97F4A7C15ULL >> 32) & tree.mask
        found = tree.size
        while what != UNSHARED:
            found = tree.places[place]
            if not base <= found < tree.size or tree.branches[found].place != place:
                found = tree.places[place] = tree.size
                break
            if tree.branches[found].what == what:
                break
            place = (place + 1) & tree.mask
        if found == tree.size:
            tree.branches[found] = Branch(what, first, 0, 0, tree.mask + 1 if what == UNSHARED else place)
            tree.size += 1
        other = tree.alternatives[first].other
        tree.alternatives[first].other = tree.branches[found].first
        tree.branches[found].first = first
        tree.branches[found].count += 1
        first = other


cdef inline void _fork(Tree* tree, uint32_t base) noexcept nogil:
    # Add the steps that lead to the latest branches. Those with one alternative are done then.
    cdef uint32_t i, end = tree.size
    cdef Branch branch
    tree.size = base
    for i in range(base, end):
        branch = tree.branches[i]
        branch.fork = tree.program.size
        _lead(tree.program, SPLIT if i + 1 < end else JUMP, tree.alternatives[branch.first].at)
        if branch.count > 1:
            tree.branches[tree.size] = branch
            tree.size += 1


cdef inline void _add_branch(Tree* tree) noexcept nogil:
    # Add what the alternatives of the latest branch go on with, and the fork behind it.
    cdef Program* program = tree.program
    cdef Branch branch = tree.branches[tree.size - 1]
    cdef uint32_t op = branch.what & OP, one = branch.first, i, base
    cdef uint32_t size = STAR_STEPS if op == SPLIT or op == JUMP else 1
    tree.size -= 1
    if branch.fork + 1 == program.size:  # it would lead to the next step
        program.size -= 1
    else:
        program.steps[branch.fork].away = program.size - branch.fork
    for i in range(size):
        program.steps[program.size + i] = program.steps[tree.alternatives[one].at + i]
    program.size += size
    for _ in range(branch.count):
        tree.alternatives[one].at += size
        one = tree.alternatives[one].other
    base = tree.size
    _sort_out(tree, branch.first, branch.count)
    _fork(tree, base)


cdef inline void _add_tree(Tree* tree, uint32_t start, uint32_t count) noexcept nogil:
    # Have the choice that begins at a step lead to a tree, if any of its alternatives begin alike.
    cdef Program* program = tree.program
    cdef uint32_t slot = start, i
    for i in range(count):
        tree.alternatives[i] = Alternative(slot + 1, i + 1)
        slot += program.steps[slot].away
    tree.size = 0
    _sort_out(tree, 0, count)
    if tree.size < count:
        program.steps[start] = Step(JUMP, program.size - start)
        _fork(tree, 0)
        while tree.size:
            _add_branch(tree)


cdef inline bint share_prefixes(Program* program) noexcept nogil:
    # False if there is no memory. The program grows to twice its size at most: each alternative has two steps around
    # it, as many as it adds to forks, and a shared step stands for one that is there.
    cdef Tree tree = Tree(program, NULL, NULL, 0, NULL, 0)
    cdef uint32_t size = program.size, widest = 0, i
    cdef void* steps
    cdef bint is_done
    for i in range(size):
        widest = max(widest, _alternatives_at(program, i))
    if widest <= FEW_ALTERNATIVES:
        return True
    while tree.mask < 2 * widest:
        tree.mask = 2 * tree.mask + 1
    tree.alternatives = <Alternative*>calloc(widest, sizeof(Alternative))
    tree.branches = <Branch*>calloc(widest, sizeof(Branch))
    tree.places = <uint32_t*>calloc(tree.mask + 1, sizeof(uint32_t))
    steps = realloc(program.steps, 2 * size * sizeof(Step))
    if steps != NULL:
        program.steps, program.room = <Step*>steps, 2 * size
    is_done = steps != NULL and tree.alternatives != NULL and tree.branches != NULL and tree.places != NULL
    for i in range(size if is_done else 0):
        if _alternatives_at(program, i) > FEW_ALTERNATIVES:
            _add_tree(&tree, i, _alternatives_at(program, i))
    free(tree.alternatives)
    free(tree.branches)
    free(tree.places)
    return is_done

# Lets alternatives that begin alike begin with the same steps, so that a search for 30,000 names has as few threads as
# one for a hundred.
#
# A tree of the shared steps is added behind the program, and the choice leads there. Each leaf leads back into its
# alternative. As the alternatives stay where they are, whatever repeats a part of one needs no change.

from libc.stdint cimport int32_t, uint32_t, uint64_t
from libc.stdlib cimport calloc, free, realloc

from amfast._ext.matching.regex_program cimport ASSERT, CHAR, CLASS, JUMP, OP, OP_BITS, SPLIT, Program, Step

cdef enum:
    FEW_ALTERNATIVES = 3  # a choice of up to so many gets no tree
    STAR_STEPS = 3  # of `.*`
    UNSHARED = 0xFFFFFFFFU  # stands for a next step that cannot be shared

cdef struct Alternative:
    uint32_t at  # its next step
    uint32_t sibling  # the next alternative of the same branch

cdef struct Branch:
    # Alternatives that go on alike.
    uint32_t code  # as `Step.code`, except that SPLIT means a starred character, and JUMP a starred class
    uint32_t first, count
    uint32_t fork  # the step that leads to it
    uint32_t bucket  # in `Tree.buckets`

cdef struct Tree:
    Program* program
    Alternative* alternatives
    Branch* branches  # that are yet to be added
    uint32_t size
    uint32_t* buckets  # a hash table of branches by code; it is never emptied, as each branch knows its bucket
    uint32_t mask


cdef inline uint32_t _alternatives_at(const Program* program, uint32_t step) noexcept nogil:
    # Return the number of alternatives of the choice that begins at a step, or 0 if none begins there.
    cdef uint32_t code = program.steps[step].code
    return code >> OP_BITS if code & OP == SPLIT else 0


cdef inline uint32_t _next_of(const Step* step) noexcept nogil:
    # What an alternative goes on with, as `Branch.code`.
    cdef uint32_t op = step.code & OP, repeated
    if op == CHAR or op == CLASS or op == ASSERT:
        return step.code
    if step.code == SPLIT and step.away == STAR_STEPS and step[2].code == JUMP and step[2].away == -2:
        repeated = step[1].code & OP
        if repeated == CHAR:
            return step[1].code - repeated + SPLIT
        if repeated == CLASS:
            return step[1].code - repeated + JUMP
    return UNSHARED


cdef inline void _lead(Program* program, uint32_t op, uint32_t to) noexcept nogil:
    program.steps[program.size].code = op
    program.steps[program.size].away = <int32_t>to - <int32_t>program.size
    program.size += 1


cdef inline void _sort_out(Tree* tree, uint32_t first, uint32_t count) noexcept nogil:
    # Put alternatives into new branches by what they go on with.
    cdef uint32_t base = tree.size, code, bucket, branch, sibling
    for _ in range(count):
        code = _next_of(&tree.program.steps[tree.alternatives[first].at])
        bucket = <uint32_t>(code * <uint64_t>0x9E3779B97F4A7C15ULL >> 32) & tree.mask
        branch = tree.size
        while code != UNSHARED:
            branch = tree.buckets[bucket]
            if not base <= branch < tree.size or tree.branches[branch].bucket != bucket:
                branch = tree.buckets[bucket] = tree.size
                break
            if tree.branches[branch].code == code:
                break
            bucket = (bucket + 1) & tree.mask
        if branch == tree.size:
            if code == UNSHARED:
                bucket = tree.mask + 1  # outside of the table, so that no other alternative joins this branch
            tree.branches[branch] = Branch(code, first, 0, 0, bucket)
            tree.size += 1
        sibling = tree.alternatives[first].sibling
        tree.alternatives[first].sibling = tree.branches[branch].first
        tree.branches[branch].first = first
        tree.branches[branch].count += 1
        first = sibling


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
    cdef uint32_t op = branch.code & OP, alternative = branch.first, i, base
    cdef bint is_star = op == SPLIT or op == JUMP
    cdef uint32_t size = STAR_STEPS if is_star else 1
    tree.size -= 1
    if branch.fork + 1 == program.size:  # it would lead to the next step
        program.size -= 1
    else:
        program.steps[branch.fork].away = program.size - branch.fork
    for i in range(size):
        program.steps[program.size + i] = program.steps[tree.alternatives[alternative].at + i]
    program.size += size
    for _ in range(branch.count):
        tree.alternatives[alternative].at += size
        alternative = tree.alternatives[alternative].sibling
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
    tree.buckets = <uint32_t*>calloc(tree.mask + 1, sizeof(uint32_t))
    steps = realloc(program.steps, 2 * size * sizeof(Step))
    if steps != NULL:
        program.steps, program.room = <Step*>steps, 2 * size
    is_done = steps != NULL and tree.alternatives != NULL and tree.branches != NULL and tree.buckets != NULL
    if is_done:
        for i in range(size):
            if _alternatives_at(program, i) > FEW_ALTERNATIVES:
                _add_tree(&tree, i, _alternatives_at(program, i))
    free(tree.alternatives)
    free(tree.branches)
    free(tree.buckets)
    return is_done

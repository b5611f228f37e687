# cython: freethreading_compatible=True
"""Counts the cost of a template's calls as they are made."""

cimport cython

cdef enum:
    CHARACTERS_PER_STEP = 16
    ENTRY = 60  # steps
    KEPT_MAX = 10_000  # characters
    STEPS_PER_PART = 8  # for each printed character of a list, map or struct, because every part of it is visited


cdef inline long long weight_of(value):
    """Return the steps that one pass over a text or a list costs."""
    cdef Py_ssize_t size
    cdef long long weight
    if type(value) is str:
        return len(<str>value) // CHARACTERS_PER_STEP
    if isinstance(value, list):
        weight = len(<list>value) // 2
        for element in <list>value:
            if isinstance(element, str):
                weight += len(<str>element) // CHARACTERS_PER_STEP
        return weight
    if isinstance(value, (str, dict)):
        return len(value) // CHARACTERS_PER_STEP
    return 0


cdef inline bint has_parts(value):
    return not (value is None or isinstance(value, (str, int, float)))


cdef class RenderBudget:
    cdef public long long left, rest, varied
    cdef public Py_ssize_t counted, size
    cdef public int depth
    cdef public list output
    cdef long long most, between

    def __init__(self, long long most, long long between):
        self.most, self.between = most, between

    def enter(self, list output not None):
        outer = None
        if self.output is None:
            self.left = self.between
            self.rest = self.most - self.between
            self.depth = 0
        else:
            outer = self.output, self.counted, self.size, self.depth
        self.output, self.counted, self.size = output, 0, 0
        return outer

    def leave(self, outer):
        self.output = None
        if outer is not None:
            self.output, self.counted, self.size, self.depth = outer


@cython.final
cdef class RenderRun:
    cdef readonly object definitions, dot, mark
    cdef readonly list output

    def __init__(self, definitions not None, dot, mark):
        self.definitions = definitions
        self.dot = dot
        self.output = []
        self.mark = object() if mark is None else mark


@cython.final
cdef class FunctionCallSite:
    cdef RenderBudget steps
    cdef object function, look, failure
    cdef long long cost, rate
    cdef bint shows

    def __init__(
        self, RenderBudget steps not None, function, look, failure, long long cost, long long rate, bint shows
    ):
        self.steps = steps
        self.function = function
        self.look = look
        self.failure = failure
        self.cost = cost
        self.rate = rate
        self.shows = shows

    def __call__(self, *arguments):
        cdef RenderBudget steps = self.steps
        cdef long long weight = 0
        for argument in arguments:
            weight += weight_of(argument)
        steps.left -= self.cost + weight * self.rate
        if steps.left < 0:
            self.look()
        try:
            result = self.function(*arguments)
        except Exception as error:
            raise self.failure(error) from None
        if isinstance(result, (str, list)):
            steps.left -= weight_of(result)
            if self.shows and len(result) >= CHARACTERS_PER_STEP:
                if any([has_parts(argument) for argument in arguments]):
                    steps.left -= len(result) * STEPS_PER_PART
        return result


@cython.final
cdef class TemplateCallSite:
    cdef RenderBudget steps
    cdef object name, missing, look, too_deep
    cdef int depth_max

    def __init__(self, RenderBudget steps not None, name, missing, look, too_deep, int depth_max):
        self.steps = steps
        self.name = name
        self.missing = missing
        self.look = look
        self.too_deep = too_deep
        self.depth_max = depth_max

    cpdef check(self, RenderRun run):
        definition = run.definitions.get(self.name)
        if definition is None:
            self.missing()
        if self.steps.depth >= self.depth_max:
            self.too_deep()
        return definition

    def __call__(self, RenderRun run not None, dot):
        cdef RenderBudget steps = self.steps
        cdef long long varied = steps.varied
        cdef list output = run.output
        cdef Py_ssize_t start = len(output)
        cdef bint is_whole = dot is run.dot
        definition = self.check(run)
        steps.left -= ENTRY
        if steps.left < 0:
            self.look()
        if is_whole and definition.mark is run.mark:
            output.append(definition.said)
            return
        steps.depth += 1
        definition[type(dot)](run, dot)
        steps.depth -= 1
        if is_whole and steps.varied == varied:
            said = "".join(output[start:])
            if len(said) <= KEPT_MAX:
                definition.mark, definition.said = run.mark, said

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


cpdef Py_ssize_t length_from(list output, Py_ssize_t start) except -1:
    cdef Py_ssize_t index, length = 0
    for index in range(max(start, 0), len(output)):
        length += len(output[index])
    return length


cdef object budget_in_use = None


def running():
    return budget_in_use


cdef class RenderBudget:
    cdef public long long until_check, in_reserve, varying_uses
    cdef public Py_ssize_t parts_counted, size, size_max, output_max
    cdef public int depth
    cdef public list output
    cdef public object scope
    cdef long long steps_max, check_interval

    def __init__(self, long long steps_max, long long check_interval):
        self.steps_max, self.check_interval = steps_max, check_interval

    def enter(self, list output not None, Py_ssize_t stop_at, Py_ssize_t output_max, long long steps_max):
        global budget_in_use
        outer = None
        if self.output is None:
            # The length is seen only at a check, so a rendering that may give little is checked sooner.
            self.until_check = min(self.check_interval, output_max, stop_at // 3)
            self.in_reserve = (steps_max or self.steps_max) - self.until_check
            self.depth = 0
            budget_in_use = self
        else:
            outer = self.output, self.parts_counted, self.size, self.size_max, self.output_max, self.depth
        self.output, self.parts_counted, self.size = output, 0, 0
        self.size_max, self.output_max = min(stop_at, output_max), output_max
        return outer

    def leave(self, outer):
        global budget_in_use
        if outer is None:
            self.output = budget_in_use = None
        else:
            self.output, self.parts_counted, self.size, self.size_max, self.output_max, self.depth = outer

    def set_aside(self):
        text = self.output, self.parts_counted, self.size, self.size_max, self.output_max, self.depth
        state = text, self.scope, self.until_check, self.in_reserve
        self.leave(None)
        self.scope = None
        return state

    def take_up(self, state):
        global budget_in_use
        text, self.scope, self.until_check, self.in_reserve = state
        self.leave(text)
        budget_in_use = self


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
    cdef RenderBudget budget
    cdef object function, check_limits, failure
    cdef long long cost, rate
    cdef bint shows

    def __init__(
        self, RenderBudget budget not None, function, check_limits, failure, long long cost, long long rate, bint shows
    ):
        self.budget = budget
        self.function = function
        self.check_limits = check_limits
        self.failure = failure
        self.cost = cost
        self.rate = rate
        self.shows = shows

    def __call__(self, *arguments):
        cdef RenderBudget budget = self.budget
        cdef long long weight = 0
        for argument in arguments:
            weight += weight_of(argument)
        budget.until_check -= self.cost + weight * self.rate
        if budget.until_check < 0:
            self.check_limits()
        try:
            result = self.function(*arguments)
        except Exception as error:
            raise self.failure(error) from None
        if isinstance(result, (str, list)):
            budget.until_check -= weight_of(result)
            if self.shows and len(result) >= CHARACTERS_PER_STEP:
                if any([has_parts(argument) for argument in arguments]):
                    budget.until_check -= len(result) * STEPS_PER_PART
        return result


@cython.final
cdef class TemplateCallSite:
    cdef RenderBudget budget
    cdef object name, missing, check_limits, too_deep
    cdef int depth_max

    def __init__(self, RenderBudget budget not None, name, missing, check_limits, too_deep, int depth_max):
        self.budget = budget
        self.name = name
        self.missing = missing
        self.check_limits = check_limits
        self.too_deep = too_deep
        self.depth_max = depth_max

    cpdef check(self, RenderRun run):
        definition = run.definitions.get(self.name)
        if definition is None:
            self.missing()
        if self.budget.depth >= self.depth_max:
            self.too_deep()
        return definition

    def __call__(self, RenderRun run not None, dot):
        cdef RenderBudget budget = self.budget
        cdef long long varying_uses = budget.varying_uses
        cdef list output = run.output
        cdef Py_ssize_t start = len(output)
        cdef bint is_whole = dot is run.dot
        definition = self.check(run)
        budget.until_check -= ENTRY
        if budget.until_check < 0:
            self.check_limits()
        if is_whole and definition.mark is run.mark:
            output.append(definition.cached_output)
            return
        budget.depth += 1
        definition[type(dot)](run, dot)
        budget.depth -= 1
        if is_whole and budget.varying_uses == varying_uses and length_from(output, start) <= KEPT_MAX:
            definition.mark, definition.cached_output = run.mark, "".join(output[start:])

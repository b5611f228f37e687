# cython: freethreading_compatible=True
"""Labels and annotations in the order in which templates go through them."""

cimport cython


@cython.final
@cython.freelist(256)
cdef class Pair:
    cdef readonly str name
    cdef readonly str value

    def __init__(self, str name not None, str value not None):
        self.name = name
        self.value = value

    def __repr__(self):
        return f"Pair({self.name!r}, {self.value!r})"

    def __eq__(self, other):
        return isinstance(other, Pair) and (self.name, self.value) == (other.name, other.value)

    def __hash__(self):
        return hash((self.name, self.value))


cdef list names_of(labels):
    cdef list names = sorted(labels)
    if "alertname" in labels and names[0] != "alertname":
        names.remove("alertname")
        names.insert(0, "alertname")
    return names


def sorted_names(labels):
    return names_of(labels)


def sorted_pairs(labels):
    cdef list pairs = []
    cdef Pair pair
    for name in names_of(labels):
        pair = Pair.__new__(Pair)
        pair.name, pair.value = name, labels[name]
        pairs.append(pair)
    return pairs


def pairs_text(labels, tuple layout not None):
    cdef list parts = []
    for name in names_of(labels):
        for part in layout:
            parts.append(name if part is False else labels[name] if part is True else part)
    return "".join(parts)


def sorted_values(labels):
    return [labels[name] for name in names_of(labels)]

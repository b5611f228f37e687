# cython: freethreading_compatible=True
"""An index over lists of conditions on labels: which of them could hold, and which do."""

from types import GenericAlias

cimport cython
from cpython.dict cimport PyDict_CheckExact, PyDict_GetItemWithError, PyDict_SetDefault
from cpython.object cimport PyObject
from cpython.unicode cimport PyUnicode_CheckExact

from amfast._ext.matching.finder cimport Finder
from amfast._ext.matching.globs cimport AT_ONCE

cdef extern from "Python.h":
    const Py_ssize_t PY_SSIZE_T_MAX

cdef enum:
    CROWD = 8  # things under one pair; more of them are worth an index of their own
    GLOBS_MAX = 4096  # of a pattern that is found by them; one with more is quicker to try than to file
    SEARCHED_CHARS = 256  # of a value; in UTF-8 no more bytes than are searched at once (``regex.py``)
    DEPTH_MAX = 4  # of indexes within indexes: whoever shares so much shares the rest, too
    CHANGES_KNOWN = 2048  # that came last
    MAKING_EFFORT = 16  # of making a thing's conditions, beside that of trying it
    TOGETHER = 64  # things that nothing tells apart, beyond which their conditions are better made before they are needed


cdef inline dict _plain(labels):
    return <dict>labels if PyDict_CheckExact(labels) else dict(labels)


cdef bint _holds(tuple conditions, dict labels) except -1:
    cdef tuple condition
    cdef PyObject* found
    cdef str value
    cdef bint hit
    for condition in conditions:
        found = PyDict_GetItemWithError(labels, condition[0])
        value = "" if found == NULL else <str?><object>found
        hit = value == <str>condition[1] if condition[3] is None else condition[3](value)
        if hit == <bint>condition[2]:
            return False
    return True


cdef bint _any_holds(list lists, dict labels) except -1:
    cdef tuple conditions
    for conditions in lists:
        if _holds(conditions, labels):
            return True
    return False


cdef tuple _needed(tuple conditions):
    """The pairs of each condition that has any."""
    return tuple([tuple(pairs) for _, _, _, _, pairs in conditions if pairs])


cdef tuple _others(tuple needs, name, value):
    """What else what is filed under a pair needs, by which it may be told from what is there, too.

    Only needs of a single pair: who has lists of values would be under each value of one with each value of the next.
    """
    cdef list others = []
    cdef tuple pairs
    for pairs in needs:
        if len(pairs) == 1 and pairs[0] != (name, value):
            others.append(pairs)
    return tuple(others)


cdef inline bint _precedes(tuple pairs, tuple others) noexcept:
    """Whether a condition is likely to file fewer alerts, where as many things are under both: many share a name."""
    if len(pairs) != len(others):
        return len(pairs) < len(others)
    if PyUnicode_CheckExact(pairs[0][1]) != PyUnicode_CheckExact(others[0][1]):
        return PyUnicode_CheckExact(pairs[0][1])
    return others[0][0] == "alertname" and pairs[0][0] != "alertname"


cdef inline Py_ssize_t _size(shelf) except -1:
    if isinstance(shelf, Index):
        return len((<Index>shelf).things)
    return len(<dict>shelf) if isinstance(shelf, dict) else 1


@cython.final
cdef class Index:
    cdef int depth
    cdef Index outer  # what this is a shelf of
    cdef Index root  # the outermost one
    cdef object name, value  # and under which pair
    cdef set things  # all that is in it, if it is a shelf
    cdef dict shelves  # label name -> value -> shelf: a thing that is alone, several, or an index of their own
    cdef dict patterned  # the same by patterns in place of values
    cdef readonly dict finders  # label name -> its patterns, here or in an index within; only of the outermost
    cdef dict held  # how many shelves there are of a pair with a pattern; only of the outermost
    cdef dict free  # things to try always
    cdef dict lists  # thing -> its lists of conditions; only of the outermost index, and once they are needed
    cdef object make, needs
    cdef list latest  # the pairs that came or went last; only of the outermost
    cdef list crowd  # things that will be tried together with many others; only of the outermost
    cdef readonly long long tried, changes

    def __cinit__(self, make=None, needs=None):
        self.depth = 0
        self.make, self.needs = make, needs
        self.shelves, self.patterned = {}, {}
        self.finders, self.held = {}, {}
        self.latest = []
        self.crowd = []
        self.free = {}
        self.lists = {}
        self.things = set()

    __class_getitem__ = classmethod(GenericAlias)

    def add(self, thing, conditions):
        cdef tuple known = tuple(conditions)
        for name, value, _, _, _ in known:
            if not (isinstance(name, str) and isinstance(value, str)):
                raise TypeError("a condition is on a text")
        self.lists.setdefault(thing, []).append(known)
        self._file(thing, _needed(known))

    def file(self, list things not None, list needs not None):
        for thing, some in zip(things, needs):
            self._file(thing, <tuple?>some)

    def take_crowd(self):
        cdef list crowd = [thing for thing in self.crowd if thing not in self.lists]
        self.crowd.clear()
        return crowd

    def make_ready(self, thing):
        self._lists(thing)

    cdef list _lists(self, thing):
        cdef PyObject* known = PyDict_GetItemWithError(self.lists, thing)
        if known != NULL:
            return <list><object>known
        if self.make is None:
            raise KeyError(thing)
        lists = self.lists[thing] = [tuple(conditions) for conditions in self.make(thing)]
        return lists

    cdef list _sets(self, thing):
        """What each of a thing's lists needs, as far as this index goes. It is kept nowhere: most are never asked for."""
        cdef tuple conditions
        if self.outer is not None:
            return [_others(needs, self.name, self.value) for needs in self.outer._sets(thing)]
        if self.needs is not None:
            return list(self.needs(thing))
        return [_needed(conditions) for conditions in <list>self.lists[thing]]

    cdef int _file(self, thing, tuple needs) except -1:
        cdef tuple rarest, pairs
        cdef Index root
        cdef dict kind, values, shelf
        cdef PyObject* known
        cdef Py_ssize_t crowd, fewest = 0
        if self.outer is not None:
            self.things.add(thing)
        if not needs:
            self.free[thing] = None
            root = self if self.root is None else self.root
            if len(self.free) > TOGETHER and root.make is not None:
                root.crowd += list(self.free) if len(self.free) == TOGETHER + 1 else [thing]
            return 0
        rarest = None
        for pairs in needs:
            crowd = self._crowd(pairs)
            if rarest is None or crowd < fewest or (crowd == fewest and _precedes(pairs, rarest)):
                rarest, fewest = pairs, crowd
        for name, value in rarest:
            kind = self._kind(value)
            known = PyDict_GetItemWithError(kind, name)
            if known == NULL:
                values = kind[name] = {}
            else:
                values = <dict><object>known
            known = PyDict_GetItemWithError(values, value) if fewest else NULL
            if known == NULL:
                values[value] = thing
                if kind is self.patterned:
                    (self if self.root is None else self.root)._hold(name, value)
                if self.root is None:
                    self._note(name, value)
            elif isinstance(<object>known, Index):
                (<Index><object>known)._file(thing, _others(needs, name, value))
            elif isinstance(<object>known, dict):
                shelf = <dict><object>known
                shelf[thing] = None
                if len(shelf) > CROWD and self.depth < DEPTH_MAX:
                    values[value] = self._spread(shelf, name, value)
            elif <object>known != thing:
                values[value] = {<object>known: None, thing: None}
        return 0

    cdef inline dict _kind(self, value):
        """Where what needs a value is, or what needs one that matches a pattern."""
        return self.shelves if PyUnicode_CheckExact(value) else self.patterned

    cdef int _hold(self, name, pattern) except -1:
        """Find a pattern while there is a shelf for it."""
        cdef PyObject* finder
        count = self.held.get((name, pattern), 0)
        self.held[name, pattern] = count + 1
        if count:
            return 0
        finder = PyDict_GetItemWithError(self.finders, name)
        if finder == NULL:
            self.finders[name] = Finder()
            finder = PyDict_GetItemWithError(self.finders, name)
        globs = pattern.globs
        if globs is not None and len(globs) > GLOBS_MAX:
            (<Finder><object>finder).add(pattern, None, pattern.may_match)
        else:
            (<Finder><object>finder).add(pattern, globs, None if pattern.is_plain else pattern.may_match, pattern.text)
        return 0

    cdef int _note(self, name, value) except -1:
        """Note that something is filed under a pair under which nothing was, or that nothing is any more."""
        self.changes += 1
        self.latest.append((name, value))
        if len(self.latest) > 2 * CHANGES_KNOWN:
            del self.latest[:CHANGES_KNOWN]
        return 0

    def changed_since(self, long long changes):
        cdef long long count = self.changes - changes
        cdef set some
        if count > len(self.latest):
            return None
        some = set(self.latest[len(self.latest) - count:])
        came = [(name, value) for name, value in some if value in self._kind(value).get(name, ())]
        return came, some.difference(came)

    cdef int _let_go(self, name, pattern) except -1:
        count = self.held.pop((name, pattern)) - 1
        if count:
            self.held[name, pattern] = count
            return 0
        finder = <Finder>self.finders[name]
        finder.remove(pattern)
        if not len(finder):
            del self.finders[name]
        return 0

    cdef Py_ssize_t _crowd(self, tuple pairs) except -1:
        """How many things there are under the pair that has most of them."""
        cdef Py_ssize_t most = 0
        cdef PyObject* known
        cdef tuple pair
        for pair in pairs:
            known = PyDict_GetItemWithError(self._kind(pair[1]), pair[0])
            if known != NULL:
                known = PyDict_GetItemWithError(<dict><object>known, pair[1])
                if known != NULL:
                    most = max(most, _size(<object>known))
        return most

    cdef Index _spread(self, dict shelf, name, value):
        cdef Index inner = Index()
        inner.depth = self.depth + 1
        inner.outer, inner.name, inner.value = self, name, value
        inner.root = self if self.root is None else self.root
        for thing in shelf:
            for needs in inner._sets(thing):
                inner._file(thing, needs)
        return inner

    def remove(self, thing):
        self._remove(thing, self._sets(thing))
        self.lists.pop(thing, None)

    cdef int _remove(self, thing, list sets) except -1:
        cdef tuple needs, pairs
        self.free.pop(thing, None)
        for needs in sets:
            for pairs in needs:
                for name, value in pairs:
                    self._take_out(thing, sets, name, value)
        return 0

    cdef int _take_out(self, thing, list sets, name, value) except -1:
        cdef dict kind = self._kind(value), values
        cdef PyObject* known = PyDict_GetItemWithError(kind, name)
        if known == NULL:
            return 0
        values = <dict><object>known
        known = PyDict_GetItemWithError(values, value)
        if known == NULL:
            return 0
        shelf = <object>known
        if isinstance(shelf, Index):
            if thing in (<Index>shelf).things:
                (<Index>shelf).things.remove(thing)
                (<Index>shelf)._remove(thing, [_others(needs, name, value) for needs in sets])
            is_empty = not (<Index>shelf).things
        elif isinstance(shelf, dict):
            (<dict>shelf).pop(thing, None)
            is_empty = not shelf
        else:
            is_empty = shelf == thing
        if is_empty:
            del values[value]
            if self.root is None:
                self._note(name, value)
            if kind is self.patterned:
                (self if self.root is None else self.root)._let_go(name, value)
            if not values:
                del kind[name]
        return 0

    def candidates(self, labels):
        return self._collect(_plain(labels))

    cdef list _collect(self, dict labels):
        cdef list found = []
        self._collect_few(found, labels, PY_SSIZE_T_MAX)
        return found

    cdef bint _collect_few(self, list found, dict labels, Py_ssize_t few) except -1:
        """Add what could match. False if there is more than so few, of which not all is added."""
        if not _add(found, self.free, few):
            return False
        if len(self.shelves) < len(labels):
            for name, values in self.shelves.items():
                value = PyDict_GetItemWithError(labels, name)
                if value != NULL and not _add_shelf(found, <dict>values, <object>value, labels, few):
                    return False
        else:
            for name, text in labels.items():
                value = PyDict_GetItemWithError(self.shelves, name)
                if value != NULL and not _add_shelf(found, <dict><object>value, text, labels, few):
                    return False
        return not self.patterned or self._collect_patterned(found, labels, few)

    cdef bint _collect_patterned(self, list found, dict labels, Py_ssize_t few) except -1:
        cdef dict finders = self.finders if self.root is None else self.root.finders
        cdef PyObject* text
        for name, values in self.patterned.items():
            text = PyDict_GetItemWithError(labels, name)
            if text != NULL:
                for pattern in _matching(<Finder>finders[name], <str?><object>text):
                    if not _add_shelf(found, <dict>values, pattern, labels, few):
                        return False
        return True

    def matching(self, labels):
        cdef dict known = _plain(labels)
        cdef list found = self._collect(known)
        if not found:
            return found
        self.tried += len(found)
        return [thing for thing in found if _any_holds(self._lists(thing), known)]

    def trial(self, labels):
        return Trial(self, _plain(labels))

    def matching_of_few(self, labels, Py_ssize_t few):
        cdef dict known = _plain(labels)
        cdef list found = []
        if not self._collect_few(found, known, few):
            return None
        if not found:
            return found
        self.tried += len(found)
        return [thing for thing in found if _any_holds(self._lists(thing), known)]

    def holds(self, thing, labels):
        self.tried += 1
        return _any_holds(self._lists(thing), _plain(labels))

    @property
    def tries_always(self):
        return bool(self.free)

    @property
    def has_patterns(self):
        return bool(self.patterned)

    def wants(self, str name not None, str value not None):
        cdef PyObject* values = PyDict_GetItemWithError(self.patterned, name)
        if values == NULL:
            return False
        if len(value) > SEARCHED_CHARS:
            return True
        for pattern in (<Finder>self.finders[name]).matching(value):
            if pattern in <dict><object>values:
                return True
        return False

    def patterns_of(self, str name not None, str value not None):
        cdef PyObject* finder = PyDict_GetItemWithError(self.finders, name)
        return () if finder == NULL else (<Finder><object>finder)._search(value)

    def interests(self):
        pairs = frozenset([(name, value) for name, values in self.shelves.items() for value in values])
        return pairs, bool(self.free or self.patterned)


@cython.final
cdef class Trial:
    """See the stub."""

    cdef Index index
    cdef dict labels
    cdef list candidates
    cdef Py_ssize_t at
    cdef readonly list found

    def __cinit__(self, Index index not None, dict labels not None):
        self.index, self.labels = index, labels
        self.candidates = index._collect(labels)
        self.found = []

    def add(self, list things not None):
        self.candidates += things

    def go_on(self, Py_ssize_t effort):
        cdef Py_ssize_t end = len(self.candidates)
        while self.at < end and effort > 0:
            thing = self.candidates[self.at]
            effort -= 1 if thing in self.index.lists else MAKING_EFFORT
            if _any_holds(self.index._lists(thing), self.labels):
                self.found.append(thing)
            self.at += 1
            self.index.tried += 1
        return self.at == end


cdef _matching(Finder finder, str value):
    """The patterns that match a value. Of a long one others may be among them; who tries them sees that."""
    cdef tuple name, found
    if len(value) <= AT_ONCE:
        return finder.matching(value)
    name = (hash(value), len(value))  # nobody can make two values that have one hash
    known = finder.known.get(name)
    if known is None:
        found = finder.candidates(value)
        known = found[0].among(found, value) if found else ()
        finder.remember(name, known)
    return known.matching(value) if known else known


cdef inline bint _add(list found, dict things, Py_ssize_t few) except -1:
    if len(things) > few - len(found):
        return False
    found.extend(things)
    return True


cdef bint _add_shelf(list found, dict values, value, dict labels, Py_ssize_t few) except -1:
    cdef PyObject* shelf = PyDict_GetItemWithError(values, value)
    if shelf == NULL:
        return True
    if isinstance(<object>shelf, Index):
        return (<Index><object>shelf)._collect_few(found, labels, few)
    if isinstance(<object>shelf, dict):
        return _add(found, <dict><object>shelf, few)
    found.append(<object>shelf)
    return len(found) <= few


def label_values(labels, names):
    cdef dict known = _plain(labels)
    return tuple([known.get(name, "") for name in <tuple?>names])


def told_apart(labels, dict asked not None, Py_ssize_t letters):
    cdef list seen = []
    cdef PyObject* values
    for name, value in _plain(labels).items():
        values = PyDict_GetItemWithError(asked, name)
        if values != NULL and value:
            if <object>values is not None and value not in <frozenset?><object>values:
                value = None
            letters -= len(<str?>name) + (0 if value is None else len(<str?>value))
            if letters < 0:
                return None
            seen.append(name)
            seen.append(value)
    return tuple(seen)

# cython: freethreading_compatible=True
"""What has happened and waits for the history. Nearly all of it is notifications."""

from amfast._ext.containers.untracked cimport untracked


cdef class EventQueue:
    cdef public list _notified, _waiting
    cdef public dict _muted
    cdef public long long _lost
    cdef object _now_ns
    cdef type _delivered
    cdef Py_ssize_t _most

    def __init__(self, type delivered not None, now_ns, Py_ssize_t most):
        self._delivered, self._now_ns, self._most = delivered, now_ns, most
        self._notified, self._waiting, self._muted = [], [], {}

    def keep(self, event):
        if len(self._notified) >= self._most or len(self._waiting) >= self._most:
            self._lost += 1
        elif type(event) is self._delivered:
            self._notified.append(untracked((self._now_ns(), untracked(event))))
            if self._muted:
                self._muted.pop(event.group.name, None)
        elif self._is_news(event):
            self._waiting.append((self._now_ns(), event))

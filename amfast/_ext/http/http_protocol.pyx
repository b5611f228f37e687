# cython: freethreading_compatible=True
"""Reads HTTP connections into a shared buffer, the pad, and finds the requests whose heads are known."""

cimport cython
from cpython.buffer cimport PyBUF_READ
from cpython.bytearray cimport PyByteArray_AS_STRING
from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_GET_SIZE
from cpython.memoryview cimport PyMemoryView_FromMemory
from cpython.ref cimport PyObject

from amfast._ext.http.http_message cimport RequestFields, ResponseFields
from amfast._ext.http.request_heads cimport Head, Heads

cdef extern from "<sys/socket.h>":
    Py_ssize_t send(int socket, const void* bytes, size_t size, int flags) nogil
    const int MSG_NOSIGNAL
    const int MSG_DONTWAIT

cdef extern from "Python.h":
    ctypedef object (*newfunc)(type, tuple, PyObject*)
    ctypedef struct PyTypeObject:
        newfunc tp_new

cdef enum:
    NS = 1_000_000_000


cdef class ServerShared:
    """Holds the read buffer, the known heads and the handler that all connections of a server share."""

    cdef public bint draining
    cdef readonly Heads heads
    cdef readonly bytearray pad
    cdef readonly Py_ssize_t pads_lent
    cdef object _view
    cdef list _spare
    cdef Py_ssize_t _pad_bytes
    cdef Py_ssize_t _read_bytes
    cdef Py_ssize_t _lent_max
    cdef object _request_type
    cdef object _handler
    cdef object _bare_answer
    cdef object _now_ns
    # The last answer without a body, and the second whose date it bears.
    cdef object _bare
    cdef object _bare_headers
    cdef int _bare_status
    cdef long long _bare_s

    def __init__(self, Heads heads not None, Py_ssize_t pad_bytes, Py_ssize_t lent_max,
                 request_type, handler, bare_answer, now_ns):
        self.draining = False
        self.heads = heads
        self.pads_lent = 0
        self._pad_bytes = self._read_bytes = pad_bytes
        self._lent_max = lent_max
        self._spare = []
        self._request_type = request_type
        self._handler = handler
        self._bare_answer = bare_answer
        self._now_ns = now_ns
        self._bare_s = -1
        self._renew()

    cdef int _renew(self) except -1:
        self.pad = self._spare.pop() if self._spare else bytearray(self._pad_bytes)
        self._view = memoryview(self.pad)[: self._read_bytes]
        return 0

    def limit_reads(self, Py_ssize_t read_bytes):
        self._read_bytes = min(max(read_bytes, 1), self._pad_bytes)
        self._view = memoryview(self.pad)[: self._read_bytes]

    def lend_pad(self):
        cdef bytearray pad = self.pad
        if self.pads_lent >= self._lent_max:
            return None
        self._renew()
        self.pads_lent += 1
        return pad

    def take_back(self, bytearray pad not None):
        self.pads_lent -= 1
        self._spare.append(pad)

    cdef object _answer_of(self, ResponseFields response):
        """Return the bytes of an answer without a body, cached while the answer and the second stay the same."""
        cdef long long now_s = <long long>self._now_ns() // NS
        if now_s != self._bare_s or response.status != self._bare_status or response.headers is not self._bare_headers:
            self._bare = self._bare_answer(response.status, response.headers)
            self._bare_s = now_s
            self._bare_status = response.status
            # Only an immutable object can be recognized by its identity.
            self._bare_headers = response.headers if type(response.headers) is tuple else None
        return self._bare


@cython.final
cdef class ConnectionIO:
    """Reads the bytes of one connection, and answers requests with known heads where they lie."""

    cdef ServerShared _shared
    cdef object _owner
    cdef object _transport
    cdef int _socket
    cdef public object body_buffer
    cdef public Head last_head
    cdef public object client
    cdef public bint ignores_input, in_message, has_answered

    def __init__(self, ServerShared shared not None, owner not None):
        self._shared = shared
        self._owner = owner
        self._socket = -1

    def open(self, transport not None, int socket):
        self._transport, self._socket = transport, socket

    def close(self):
        self._owner = self._transport = None
        self._socket = -1
        self.ignores_input = True

    def get_buffer(self, Py_ssize_t sizehint):
        # This is a view and not the bytearray, because asyncio's TLS reads into slices of it.
        return self._shared._view if self.body_buffer is None else self.body_buffer.room()

    def buffer_updated(self, Py_ssize_t nbytes):
        owner = self._owner
        if owner is None:
            return
        if self.body_buffer is not None:
            owner.on_body_bytes(nbytes)
            if self.body_buffer is None:
                owner.tune_reading()
        elif not self._scan(owner, nbytes):
            owner.tune_reading()
        if nbytes >= self._shared._read_bytes and self.body_buffer is None:
            owner.on_full_read()

    cdef bint _scan(self, owner, Py_ssize_t nbytes) except -1:
        """Handle the requests on the pad. Returns whether all of them were answered here."""
        cdef ServerShared shared = self._shared
        cdef Heads heads = shared.heads
        cdef Head head
        cdef Py_ssize_t start = 0
        cdef Py_ssize_t body_at
        cdef bint answered = True
        while start < nbytes and not self.ignores_input:
            head = None
            if not self.in_message:
                head = heads.find(shared.pad, start, nbytes, self.last_head)
            if head is None:
                start = owner.on_unknown(shared.pad, start, nbytes)
                answered = False
                continue
            self.last_head = head
            body_at = heads.body_at
            start = body_at + heads.body_bytes
            if start > nbytes:
                owner.on_partial_body(head.meaning, body_at, nbytes, start)
                return False
            # The view is released below, before anything else is read into the pad.
            body = PyMemoryView_FromMemory(PyByteArray_AS_STRING(shared.pad) + body_at, start - body_at, PyBUF_READ)
            try:
                if not self._handle(owner, head.meaning, body, start - body_at, start == nbytes):
                    answered = False
            finally:
                body.release()
        return answered

    def handle(self, meaning, body):
        self._handle(self._owner, meaning, body, len(body), True)

    cdef bint _handle(self, owner, tuple meaning, object body, Py_ssize_t size, bint is_last) except -1:
        """Handle a whole request. Returns whether its answer went into the socket, so that nothing is left to do."""
        cdef ServerShared shared = self._shared
        cdef dict answers
        cdef RequestFields request = (<PyTypeObject*>shared._request_type).tp_new(<type>shared._request_type, (), NULL)
        request.method, request.target, request.headers, request.answers = meaning
        request.body = body
        request.keep_alive = True
        request.client = self.client
        answers = request.answers
        if shared.draining or not owner.is_ready():
            owner.on_request(request, size)
            return False
        try:
            result = answers.get(size > 0, shared._handler)(request)
        except Exception as error:
            result = owner.on_error(request, error)
        if isinstance(result, ResponseFields) and is_bare(<ResponseFields>result):
            self.has_answered = True
            return self._write(shared._answer_of(<ResponseFields>result), is_last)
        owner.on_result(request, size, result)
        return False

    cdef bint _write(self, bytes answer, bint is_last) except -1:
        """Write an answer. Returns whether it bypassed the transport, as the last answer to a read does if it can."""
        cdef Py_ssize_t size = PyBytes_GET_SIZE(answer), sent = 0
        transport = self._transport
        if is_last and self._socket >= 0 and transport.get_write_buffer_size() == 0 and not transport.is_closing():
            sent = max(send(self._socket, PyBytes_AS_STRING(answer), size, MSG_NOSIGNAL | MSG_DONTWAIT), 0)
        if sent < size and transport is not None:  # After an error, the transport meets it again and reports it.
            transport.write(answer[sent:])
        return sent == size


cdef bint is_bare(ResponseFields response) except -1:
    """Return whether a response has only a status and headers, and keeps the connection open."""
    return not response.body and response.parts is None and response.on_sent is None and not response.close

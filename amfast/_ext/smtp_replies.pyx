# cython: freethreading_compatible=True
"""Reads what a mail server replies (RFC 5321)."""

cimport cython
from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize, PyBytes_GET_SIZE
from libc.string cimport memchr

cdef enum:
    BYTES_MAX = 65536  # of what one thing is answered with
    TAKEN = 250
    TAKEN_ALSO = 252
    SEND_IT = 354
    NO_REPLY = -1


cdef inline bint is_digit(char byte) noexcept:
    return c"0" <= byte <= c"9"


cdef inline bint is_blank(char byte) noexcept:
    return byte == c" " or byte == c"\t" or byte == c"\r"


@cython.final
@cython.freelist(64)
cdef class Reply:
    cdef readonly int code
    cdef readonly bytes said

    def __init__(self, int code, bytes said not None):
        self.code, self.said = code, said

    @property
    def text(self):
        return self.said.decode("utf-8", "surrogateescape")


cdef class SmtpReplies:
    cdef public bint is_closed
    cdef public list replies
    cdef public bytes following
    cdef public Py_ssize_t missing
    cdef readonly bint has_heard
    cdef list lines
    cdef bytes rest
    cdef Py_ssize_t size
    cdef bint is_taken

    def __init__(self):
        self.is_closed = True
        self.expect(0, None)

    def expect(self, Py_ssize_t count, bytes following):
        self.replies, self.missing, self.following = [], count, following
        self.lines, self.rest = [], b""
        self.size = 0
        self.is_taken = True
        self.has_heard = False

    def forget(self):
        cdef bint has_heard = self.has_heard
        self.has_heard = False
        return has_heard

    def data_received(self, bytes data not None):
        cdef const char* line
        cdef const char* end
        cdef const char* feed
        cdef const char* start
        cdef bytes said
        cdef int code = NO_REPLY
        if self.missing == 0:  # nobody has asked
            self.abort()
            return
        self.has_heard = True
        self.size += PyBytes_GET_SIZE(data)
        if self.rest:
            data = self.rest + data
            self.rest = b""
        line = PyBytes_AS_STRING(data)
        end = line + PyBytes_GET_SIZE(data)
        while self.missing:
            feed = <const char*>memchr(line, c"\n", end - line)
            if feed == NULL:
                if self.size > BYTES_MAX:
                    self.refuse()
                    return
                self.rest = PyBytes_FromStringAndSize(line, end - line)
                return
            if feed - line < 3 or not (is_digit(line[0]) and is_digit(line[1]) and is_digit(line[2])):
                self.refuse()
                return
            code = (line[0] - c"0") * 100 + (line[1] - c"0") * 10 + line[2] - c"0"
            start = min(line + 4, feed)
            while start < feed and is_blank(start[0]):
                start += 1
            while feed > start and is_blank((feed - 1)[0]):
                feed -= 1
            said = PyBytes_FromStringAndSize(start, feed - start)
            if line[3] == c"-":
                self.lines.append(said)
            else:
                if self.lines:
                    self.lines.append(said)
                    said = b"\n".join(self.lines)
                    self.lines = []
                self.replies.append(Reply(code, said))
                self.missing -= 1
                if self.missing:
                    self.is_taken = self.is_taken and TAKEN <= code <= TAKEN_ALSO
            line = <const char*>memchr(feed, c"\n", end - feed) + 1
        if line < end:
            self.abort()
        elif self.following is not None and self.is_taken and code == SEND_IT:
            self.missing = 1
            self.size = 0
            self.follow()
            return
        self.wake()

    cdef refuse(self):
        self.replies.append(Reply(NO_REPLY, b""))
        self.missing = 0
        self.abort()
        self.wake()

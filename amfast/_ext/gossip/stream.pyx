# cython: freethreading_compatible=True
"""One message from the bytes of a TCP stream, within memory bounds.

See docs/development/alertmanager/gossip.md, Streams.
"""

from typing import NamedTuple

from cpython.bytearray cimport PyByteArray_AS_STRING, PyByteArray_GET_SIZE
from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize, PyBytes_GET_SIZE
from cpython.unicode cimport PyUnicode_DecodeUTF8
from libc.stdint cimport uint8_t
from libc.stdlib cimport free, malloc
from libc.string cimport memcpy

from amfast._ext.gossip.frame cimport SPARE_BYTES, put_compressed
from amfast._ext.gossip.lzw cimport Inflater, copied
from amfast._ext.gossip.members cimport MEMBERS_MAX
from amfast._ext.gossip.wire cimport (
    BROKEN,
    M_ACK,
    M_COMPRESS,
    M_ENCRYPT,
    M_ERROR,
    M_LABEL,
    M_PING,
    M_PUSH_PULL,
    M_USER,
    META_BYTES_MAX,
    N_ALGO,
    N_INCARNATION,
    N_JOIN,
    N_NODES,
    N_PORT,
    N_SEQ_NO,
    N_STATE,
    N_USER_MSG_LEN,
    N_USER_STATE_LEN,
    NAME_BYTES_MAX,
    NODE_STATE,
    SHORT,
    T_ADDR,
    T_BUF,
    T_ERROR,
    T_META,
    T_NAME,
    T_NODE,
    T_VSN,
    VSN_BYTES,
    WHOLE,
    Fields,
    Reader,
    Slice,
    Verdict,
    decode,
    is_utf8,
)

from amfast._ext.gossip.wire import LabelError, RemoteError, SizeError

cdef enum:
    LONG_BYTES = 65536  # a longer message is read in pieces of about this size
    STATE_BYTES_MAX = 134217728  # memberlist 0.5.4 sends a state of any size, and 0.6.0 accepts 20 MiB
    UPDATE_BYTES_MAX = 20971520  # memberlist 0.6.0 accepts no more
    SENT_BYTES_MAX = 41943040  # newer versions of memberlist decompress no more
    NODES_BYTES_MAX = 41943040  # everything that precedes the state
    COMPRESSED_BYTES_MAX = 207685632  # the longest state and 4 MiB of members, at the widest codes
    NODES_MAX = 1048576
    UNIT_BYTES_MAX = 131072  # one map
    HEAD_BYTES_MAX = 4096  # a map without its texts; this much is parsed again for each piece that arrives
    ERROR_BYTES_MAX = 1024

cdef enum Phase:
    AT_LABEL, AT_TYPE, AT_COMPRESSED, AT_HEADER, AT_NODES, AT_STATE, IN_STATE, AT_END

class Member(NamedTuple):
    name: str
    ip: bytes
    port: int
    state: int
    incarnation: int

class StreamMessage(NamedTuple):
    kind: str
    join: bool = False
    nodes: tuple = ()
    versions: tuple = ()
    user_state: bytes = b""
    seq_no: int = 0
    name: str = ""
    error: str = ""
    metas: tuple = ()


cdef object new_tuple = tuple.__new__


cdef inline bytes bytes_of(Slice text, Py_ssize_t size_max):
    return PyBytes_FromStringAndSize(<char*>text.data, min(text.size, size_max))


cdef class StreamReader:
    cdef bytes label
    cdef bytearray unparsed  # bytes that are not parsed yet, after decompression
    cdef bytearray packed  # received bytes of a compressed message that are not decompressed yet
    cdef Inflater inflater  # None unless the message is compressed
    cdef Phase phase
    cdef int kind
    cdef bint apart  # whether a long message is read in pieces
    cdef bint is_long
    cdef bint join
    cdef Py_ssize_t at, passed
    cdef Py_ssize_t nodes_left, state_left
    cdef list nodes, versions, metas
    cdef readonly Py_ssize_t state_size, missing_bytes
    cdef readonly object message

    def __cinit__(self, label, bint apart=False):
        self.apart = apart
        self.unparsed = bytearray()
        self.phase = AT_TYPE
        self.nodes = []
        self.versions = []
        self.metas = []
        if label is not None:
            self.label = bytes((M_LABEL, len(label))) + label if label else b""
            self.phase = AT_LABEL

    def feed(self, bytes data not None):
        if self.phase == AT_END or self.is_long:
            return None
        self._add(data)
        self._parse()
        while self.phase != AT_END and not self.is_long and self._inflate():
            self._parse()
            if self.apart and self.phase != AT_END and self.passed + self._size() >= LONG_BYTES:
                self.is_long = True
        return None if self.is_long else self.message

    def has_long(self):
        return self.is_long

    def read_piece(self, bytes data not None):
        cdef bytes piece
        self._add(data)
        if self.phase == AT_END or not ((self.phase == IN_STATE and self.unparsed) or self._inflate()):
            return None
        if self.phase != IN_STATE:
            self._parse()
            return b""
        piece = copied(self._start(), min(self._size(), self.state_left, LONG_BYTES))
        del self.unparsed[:len(piece)]
        self.state_left -= len(piece)
        if self.state_left == 0:
            self.phase = AT_END
        return piece

    cdef int _add(self, bytes data) except -1:
        if self.inflater is None:
            self.unparsed += data
        else:
            self.packed += data[:self.missing_bytes]
        self.missing_bytes = max(self.missing_bytes - len(data), 0)
        return 0

    cdef bint _inflate(self) except -1:
        """Decompress a piece; false if more bytes are needed."""
        cdef Py_ssize_t before = self._size()
        if self.inflater is None:
            return False
        self.inflater.inflate(self.packed, self.unparsed, LONG_BYTES)
        if not (self.packed or self.missing_bytes or self.inflater.has_ended):
            raise RemoteError("the compressed part is not a whole LZW stream", answer=True)
        if self._size() > before or not self.inflater.has_ended:
            return self._size() > before
        if self.phase == AT_TYPE:
            raise RemoteError("the compressed part has nothing inside", answer=True)
        raise RemoteError("the message inside the compressed part is cut off")

    cdef int _parse(self) except -1:
        while self.phase < IN_STATE and self._step():
            pass
        self.passed += self.at
        if self.phase == AT_END:
            self.unparsed = bytearray()
        else:
            del self.unparsed[:self.at]
        self.at = 0
        return 0

    cdef const uint8_t* _start(self) noexcept:
        return <const uint8_t*>PyByteArray_AS_STRING(self.unparsed)

    cdef Py_ssize_t _size(self) noexcept:
        return PyByteArray_GET_SIZE(self.unparsed)

    cdef bint _step(self) except -1:
        """Read one part; false if more bytes are needed."""
        if self.phase == AT_LABEL:
            return self._read_label()
        if self.phase == AT_TYPE:
            return self._read_type()
        if self.phase == AT_COMPRESSED:
            return self._read_compressed()
        if self.phase == AT_HEADER:
            return self._read_header()
        if self.phase == AT_NODES:
            return self._read_node()
        return self._read_state()

    cdef bint _read_label(self) except -1:
        cdef Py_ssize_t size = PyBytes_GET_SIZE(self.label)
        cdef bint has_unexpected_label = size == 0 and self.unparsed[:1] == b"\xf4"
        if has_unexpected_label or not self.unparsed.startswith(self.label[:len(self.unparsed)]):
            raise LabelError("the peer has another --cluster.label, or one of the two has none")
        if len(self.unparsed) < max(size, 1):
            return False
        self.at = size
        self.phase = AT_TYPE
        return True

    cdef bint _read_type(self) except -1:
        cdef bint inside = self.inflater is not None
        if self.at == self._size():
            return False
        self.kind = self._start()[self.at]
        self.at += 1
        self.phase = AT_HEADER
        if self.kind == M_COMPRESS and not inside:
            self.phase = AT_COMPRESSED
        elif self.kind == M_ENCRYPT and not inside:
            raise RemoteError("the peer's stream is encrypted, this node has no key", answer=True)
        elif self.kind not in (M_PING, M_ACK, M_PUSH_PULL, M_USER, M_ERROR):
            raise RemoteError(f"a stream cannot begin with message type {self.kind}")
        return True

    cdef Verdict _decode(self, int shape, Fields* fields) noexcept:
        """Decode a body where the reader stands, and step behind it if it is whole."""
        cdef const uint8_t* start = self._start()
        cdef Reader reader
        cdef Verdict verdict
        reader.at = start + self.at
        reader.end = start + self._size()
        verdict = decode(shape, &reader, fields)
        if reader.at - start - self.at - reader.passed > HEAD_BYTES_MAX:
            return BROKEN
        if verdict == WHOLE:
            self.at = reader.at - start
        return verdict

    cdef bint _read_compressed(self) except -1:
        """Read the head of a compressed message. A long one is decompressed before it is whole."""
        cdef Fields fields
        cdef Verdict verdict = self._decode(M_COMPRESS, &fields)
        cdef Slice packed = fields.text[T_BUF]
        cdef Py_ssize_t arrived = packed.size
        if packed.size > COMPRESSED_BYTES_MAX:
            raise SizeError(f"the compressed part is longer than {COMPRESSED_BYTES_MAX} bytes", answer=True)
        if verdict == SHORT and self._size() - self.at < LONG_BYTES:
            return False
        if verdict == BROKEN or fields.number[N_ALGO] != 0 or packed.size == 0:
            raise RemoteError("the compressed part is malformed", answer=True)
        if verdict == SHORT:
            if not self._start() <= packed.data <= self._start() + self._size():
                raise RemoteError("the compressed part is malformed", answer=True)
            arrived = min(arrived, self._start() + self._size() - packed.data)
        self.packed = bytearray(packed.data[:arrived])
        self.missing_bytes = packed.size - arrived
        self.inflater = Inflater()
        self.unparsed = bytearray()
        self.at = self.passed = 0
        self.phase = AT_TYPE
        return True

    cdef bint _unit(self, int shape, Fields* fields) except -1:
        """Decode one small map; false if more bytes are needed."""
        cdef Verdict verdict = self._decode(shape, fields)
        cdef Py_ssize_t size = self._size()
        if self.passed + self.at > NODES_BYTES_MAX:
            raise RemoteError(f"the list of members is longer than {NODES_BYTES_MAX} bytes")
        if verdict == BROKEN or (verdict == SHORT and size - self.at > UNIT_BYTES_MAX):
            raise RemoteError("a part of the message is malformed")
        return verdict == WHOLE

    cdef bint _read_header(self) except -1:
        cdef Fields fields
        if not self._unit(self.kind, &fields):
            return False
        if self.kind == M_PUSH_PULL:
            self.join = fields.number[N_JOIN] != 0
            if not 0 <= fields.number[N_NODES] <= NODES_MAX:
                raise RemoteError(f"the peer announces {fields.number[N_NODES]} nodes")
            self.nodes_left = fields.number[N_NODES]
            self.phase = AT_NODES
            return self._expect_state(fields.number[N_USER_STATE_LEN], STATE_BYTES_MAX)
        if self.kind == M_USER:
            self.phase = AT_STATE
            return self._expect_state(fields.number[N_USER_MSG_LEN], UPDATE_BYTES_MAX)
        self._end_small(&fields)
        return True

    cdef bint _expect_state(self, size, size_max) except -1:
        if size < 0:
            raise RemoteError(f"the peer announces {size} bytes of user data")
        if size > size_max:
            raise SizeError(f"the peer announces {size} bytes of user data, and the limit is {size_max}")
        self.state_size = size
        return True

    cdef int _end_small(self, Fields* fields) except -1:
        """Finish a message that is one map: ping, ack or error."""
        cdef Slice text = fields.text[T_NODE]
        if self.kind == M_ERROR:
            error = bytes_of(fields.text[T_ERROR], ERROR_BYTES_MAX).decode(errors="replace")
            self.message = StreamMessage("error", error=error)
        elif self.kind == M_ACK:
            self.message = StreamMessage("ack", seq_no=fields.number[N_SEQ_NO])
        elif text.size > NAME_BYTES_MAX or not is_utf8(text):
            raise RemoteError("a ping for a name that no node can have")
        else:
            name = bytes_of(text, NAME_BYTES_MAX).decode()
            self.message = StreamMessage("ping", seq_no=fields.number[N_SEQ_NO], name=name)
        self.phase = AT_END
        return 0

    cdef bint _read_node(self) except -1:
        """Read one entry of a push/pull. Entries beyond the capacity of a table are read but not kept."""
        cdef Fields fields
        cdef Slice name
        if self.nodes_left == 0:
            self.phase = AT_STATE
            return True
        if not self._unit(NODE_STATE, &fields):
            return False
        self.nodes_left -= 1
        name = fields.text[T_NAME]
        if not 0 < name.size <= NAME_BYTES_MAX or not is_utf8(name) or fields.text[T_META].size > META_BYTES_MAX:
            return True
        if fields.text[T_ADDR].size not in (4, 16) or len(self.nodes) >= MEMBERS_MAX:
            return True
        self.nodes.append(new_tuple(Member, (
            PyUnicode_DecodeUTF8(<char*>name.data, name.size, NULL),
            bytes_of(fields.text[T_ADDR], 16),
            fields.number[N_PORT],
            fields.number[N_STATE],
            fields.number[N_INCARNATION],
        )))
        self.versions.append(bytes_of(fields.text[T_VSN], VSN_BYTES))
        self.metas.append(bytes_of(fields.text[T_META], META_BYTES_MAX))
        return True

    cdef bint _read_state(self) except -1:
        cdef bytes state = b""
        cdef Py_ssize_t arrived = self._size() - self.at
        if self.apart and (self.is_long or self.state_size >= LONG_BYTES):
            self.is_long = True
            self.state_left = self.state_size
            if self.inflater is None:
                self.missing_bytes = max(self.state_size - arrived, 0)
        elif arrived < self.state_size:
            return False
        else:
            state = copied(self._start() + self.at, self.state_size)
        if self.kind == M_USER:
            self.message = StreamMessage("user", user_state=state)
        else:
            self.message = StreamMessage(
                "push_pull",
                join=self.join,
                nodes=tuple(self.nodes),
                versions=tuple(self.versions),
                user_state=state,
                metas=tuple(self.metas),
            )
        self.phase = IN_STATE if self.state_left else AT_END
        return True


def wrap_stream(bytes message not None, bytes label not None):
    cdef Py_ssize_t size = PyBytes_GET_SIZE(message), room = size + size // 2 + 64
    cdef bytes head = bytes((M_LABEL, len(label))) + label if label else b""
    cdef Py_ssize_t start = PyBytes_GET_SIZE(head)
    cdef const uint8_t* source = <const uint8_t*>PyBytes_AS_STRING(message)
    cdef uint8_t* out
    if size > SENT_BYTES_MAX:
        raise ValueError(f"a stream message of {size} bytes is longer than some receivers take")
    out = <uint8_t*>malloc(start + room + SPARE_BYTES)
    if out == NULL:
        raise MemoryError
    memcpy(out, PyBytes_AS_STRING(head), start)
    with nogil:
        size = put_compressed(source, size, out + start, room)
    try:
        return copied(out, start + size)
    finally:
        with nogil:
            free(out)

# cython: freethreading_compatible=True
"""The state of each member, and the rules that change it (docs/development/alertmanager/gossip.md, Members)."""

from typing import NamedTuple

from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize, PyBytes_GET_SIZE
from cpython.unicode cimport PyUnicode_AsUTF8AndSize, PyUnicode_DecodeUTF8
from libc.math cimport floor, log, log10
from libc.stdint cimport int32_t, int64_t, uint8_t, uint32_t, uint64_t
from libc.stdlib cimport free, malloc
from libc.string cimport memcmp, memcpy

from amfast._ext.gossip.broadcast cimport Broadcasts
from amfast._ext.gossip.members cimport (
    MEMBERS_MAX,
    S_ALIVE,
    S_DEAD,
    S_LEFT,
    S_SUSPECT,
    MemberTable,
    Node,
)
from amfast._ext.gossip.wire cimport (
    BODY_BYTES_MAX,
    M_ALIVE,
    M_DEAD,
    M_PUSH_PULL,
    M_SUSPECT,
    META_BYTES_MAX,
    N_INCARNATION,
    N_JOIN,
    N_NODES,
    N_PORT,
    N_STATE,
    N_USER_STATE_LEN,
    NAME_BYTES_MAX,
    NODE_STATE,
    T_ADDR,
    T_FROM,
    T_META,
    T_NAME,
    T_NODE,
    T_VSN,
    VSN_BYTES,
    Fields,
    Slice,
    clear,
    encode,
    is_utf8,
    same,
    slice_of,
)

from amfast._ext.gossip.wire import RemoteError

ALIVE = 0
SUSPECT = 1
DEAD = 2
LEFT = 3

cdef enum:
    SELF = 0  # the node's own id
    SUSPICION_MULTIPLIER = 4
    SUSPICION_LONGEST = 6
    CONFIRMATIONS = 2
    SCORE_MAX = 7
    GOSSIP_TO_DEAD_US = 30_000_000
    NODE_BYTES_MAX = 128  # of a push/pull entry, without its name and meta
    PROTOCOL = 2
    DELEGATE = 0

class Event(NamedTuple):
    kind: str
    name: str = ""
    ip: bytes = b""
    port: int = 0
    data: bytes = b""
    value: int = 0


cdef object new_tuple = tuple.__new__


cdef int64_t shortest_suspicion_us(Py_ssize_t members, int64_t probe_interval_us) noexcept nogil:
    cdef double scale = log10(<double>members) if members > 10 else 1.0
    return SUSPICION_MULTIPLIER * <int64_t>(scale * 1000) * probe_interval_us // 1000


cdef int64_t total_suspicion_us(
    int64_t shortest_us, int64_t longest_us, int confirmations, int confirmations_max
) noexcept nogil:
    cdef double share = log(<double>confirmations + 1) / log(<double>confirmations_max + 1)
    cdef double seconds = longest_us / 1e6 - share * ((longest_us - shortest_us) / 1e6)
    return max(shortest_us, <int64_t>floor(1000 * seconds) * 1000)


def suspicion_span_us(Py_ssize_t members, int64_t probe_interval_us):
    cdef int64_t shortest = shortest_suspicion_us(members, probe_interval_us)
    return shortest, SUSPICION_LONGEST * shortest


def suspicion_total_us(int64_t shortest_us, int64_t longest_us, int confirmations, int confirmations_max):
    return total_suspicion_us(shortest_us, longest_us, confirmations, confirmations_max)


cdef class State:
    def __cinit__(self, seed, int bind_port, int64_t probe_interval_us):
        self.members = MemberTable(seed)
        self.queue = Broadcasts(MEMBERS_MAX)
        self.events = []
        self.bind_port = bind_port
        self.probe_interval_us = probe_interval_us

    cdef Slice name_of(self, int id) noexcept:
        return slice_of(self.members.nodes[id].name, self.members.nodes[id].name_size)

    cdef Slice meta_of(self, int id) noexcept:
        cdef Node* node = &self.members.nodes[id]
        if node.meta == NULL:  # Any pointer will do for an empty text, but NULL would be sent as nil.
            return slice_of(node.name, node.meta_size)
        return slice_of(node.meta, node.meta_size)

    cdef int note(self, str kind, int id, int64_t value) except -1:
        """Add an event about a member."""
        cdef Node* node = &self.members.nodes[id]
        name = PyUnicode_DecodeUTF8(<char*>node.name, node.name_size, NULL)
        ip = PyBytes_FromStringAndSize(<char*>node.ip, node.ip_size)
        self.events.append(new_tuple(Event, (kind, name, ip, node.port, b"", value)))
        return 0

    cdef void change_score(self, int by) noexcept:
        self.score = max(0, min(SCORE_MAX, self.score + by))

    # Broadcasts.

    cdef int announce(self, Fields* alive, int id) except -1:
        """Queue an alive message with these fields."""
        cdef uint8_t message[BODY_BYTES_MAX]
        message[0] = M_ALIVE
        self.queue.put(message, encode(M_ALIVE, alive, message + 1) - message, id)
        return 0

    cdef int spread(self, int kind, Slice accused, Slice accuser, uint32_t incarnation, int id) except -1:
        """Queue a suspect or dead message."""
        cdef uint8_t message[BODY_BYTES_MAX]
        cdef Fields fields
        clear(&fields)
        fields.text[T_NODE] = accused
        fields.text[T_FROM] = accuser
        fields.number[N_INCARNATION] = incarnation
        message[0] = kind
        self.queue.put(message, encode(kind, &fields, message + 1) - message, id)
        return 0

    # The rules.

    cdef int start(self, int64_t now_us, Fields* own_claim) except -1:
        """Enter the node itself; its id is 0."""
        self.incarnation += 1
        own_claim.number[N_INCARNATION] = self.incarnation
        self.members.insert(own_claim.text[T_NODE])
        self._set_address(own_claim, SELF)
        self.note("alive", SELF, 0)
        self._take_over(now_us, own_claim, SELF)
        return 0

    cdef bint sane(self, Fields* alive) noexcept:
        """Return whether an alive message may be stored and forwarded without harming another node.

        Protocol versions other than those of every Alertmanager would make all later exchanges fail, on every node.
        """
        cdef Slice name = alive.text[T_NODE]
        cdef Slice vsn = alive.text[T_VSN]
        cdef const uint8_t* versions = vsn.data
        if name.size == 0 or name.size > NAME_BYTES_MAX or not is_utf8(name):
            return False
        if alive.text[T_META].size > META_BYTES_MAX or alive.text[T_ADDR].size not in (4, 16):
            return False
        if vsn.size < VSN_BYTES:
            return False
        # The bytes are the lowest, highest and current version of the protocol, and then the same of the delegate.
        if versions[0] == 0 or versions[0] > PROTOCOL or versions[1] < PROTOCOL or versions[2] != PROTOCOL:
            return False
        return versions[3] == DELEGATE and versions[5] == DELEGATE

    cdef void _set_address(self, Fields* claim, int id) noexcept:
        cdef Node* node = &self.members.nodes[id]
        node.ip_size = claim.text[T_ADDR].size
        memcpy(node.ip, claim.text[T_ADDR].data, node.ip_size)
        node.port = claim.number[N_PORT]
        memcpy(node.vsn, claim.text[T_VSN].data, VSN_BYTES)

    cdef int alive(self, int64_t now_us, Fields* claim) except -1:
        """Apply an alive message. ``claim`` has its fields; its port and versions are normalized."""
        cdef int id = self.members.find(claim.text[T_NODE])
        cdef uint32_t incarnation = claim.number[N_INCARNATION]
        cdef bint moved = False
        cdef Node* node
        if id == SELF and self.has_left:
            return 0
        if not self.sane(claim) or (id < 0 and incarnation == 0):
            self.refused += 1
            return 0
        claim.text[T_VSN].size = VSN_BYTES
        if claim.number[N_PORT] == 0:
            claim.number[N_PORT] = self.bind_port
        if id < 0:
            id = self.members.insert(claim.text[T_NODE])
            if id < 0:
                self.table_full += 1
                return 0
            self._set_address(claim, id)
        self.note("alive", id, 0)
        node = &self.members.nodes[id]
        if node.port != claim.number[N_PORT] or not same(slice_of(node.ip, node.ip_size), claim.text[T_ADDR]):
            if node.state != S_LEFT:
                return self._conflict(claim)
            moved = True
        if incarnation < node.incarnation and not moved:
            return 0
        if incarnation == node.incarnation and id != SELF and not moved:
            return 0
        self.members.disarm(id)
        if id != SELF:
            return self._take_over(now_us, claim, id)
        if incarnation == node.incarnation and same(claim.text[T_META], self.meta_of(SELF)):
            if memcmp(node.vsn, claim.text[T_VSN].data, VSN_BYTES) == 0:
                return 0
        return self.refute(incarnation)

    cdef int _conflict(self, Fields* claim) except -1:
        """Report that another address claims a known name. The first address stays."""
        cdef Slice name = claim.text[T_NODE]
        cdef Slice ip = claim.text[T_ADDR]
        cdef Slice meta = claim.text[T_META]
        self.conflicts += 1
        self.events.append(new_tuple(Event, (
            "conflict", PyUnicode_DecodeUTF8(<char*>name.data, name.size, NULL),
            PyBytes_FromStringAndSize(<char*>ip.data, ip.size), claim.number[N_PORT],
            PyBytes_FromStringAndSize(<char*>meta.data, meta.size), claim.number[N_INCARNATION],
        )))
        return 0

    cdef int move(self, int64_t now_us, Fields* claim) except -1:
        """Accept a claim that was a conflict: the member leaves its old address and joins at the new one.

        The incarnation rises above that of the old address, so that accusations against that are ignored.
        """
        cdef int id = self.members.find(claim.text[T_NODE])
        cdef uint8_t vsn[VSN_BYTES]
        cdef Node* node
        if id == SELF:
            return 0
        memcpy(vsn, self.members.nodes[max(id, SELF)].vsn, VSN_BYTES)
        claim.text[T_VSN] = slice_of(vsn, VSN_BYTES)
        if id < 0 or not self.sane(claim):
            return self.alive(now_us, claim)
        node = &self.members.nodes[id]
        if node.port == claim.number[N_PORT] and same(slice_of(node.ip, node.ip_size), claim.text[T_ADDR]):
            return self.alive(now_us, claim)
        if claim.number[N_INCARNATION] <= node.incarnation:
            claim.number[N_INCARNATION] = max(node.incarnation, <uint32_t>(node.incarnation + 1))
        self.members.disarm(id)
        if node.state < S_DEAD:
            self.members.set_state(node, S_DEAD, now_us)
            self.note("leave", id, 0)
        return self._take_over(now_us, claim, id)

    cdef int _take_over(self, int64_t now_us, Fields* claim, int id) except -1:
        """Accept the claim of an alive message, and forward it."""
        cdef Node* node = &self.members.nodes[id]
        cdef int old_state = node.state
        cdef bint updated = not same(self.meta_of(id), claim.text[T_META])
        self.announce(claim, id)
        node.incarnation = claim.number[N_INCARNATION]
        self.members.set_meta(node, claim.text[T_META])
        self._set_address(claim, id)
        if old_state != S_ALIVE:
            self.members.set_state(node, S_ALIVE, now_us)
        if old_state >= S_DEAD:
            self.note("join", id, 0)
        elif updated:
            self.note("update", id, 0)
        return 0

    cdef int refute(self, uint32_t accused) except -1:
        """Refute an accusation against this node, with a higher incarnation than it names."""
        self.change_score(1)
        self.refutations += 1
        self.renew(accused)
        return self.note("refuted", SELF, self.incarnation)

    cdef int renew(self, uint32_t accused) except -1:
        """Announce this node with its next incarnation, which is also higher than ``accused``.

        The counter skips 0 when it wraps, because no node would accept an alive message with incarnation 0.
        """
        cdef Node* node = &self.members.nodes[SELF]
        cdef Fields own_claim
        self.incarnation += 1
        if accused >= self.incarnation:
            self.incarnation = accused + 1
        if self.incarnation == 0:
            self.incarnation = 1
        node.incarnation = self.incarnation
        clear(&own_claim)
        own_claim.text[T_NODE] = self.name_of(SELF)
        own_claim.text[T_ADDR] = slice_of(node.ip, node.ip_size)
        own_claim.text[T_META] = self.meta_of(SELF)
        own_claim.text[T_VSN] = slice_of(node.vsn, VSN_BYTES)
        own_claim.number[N_PORT] = node.port
        own_claim.number[N_INCARNATION] = node.incarnation
        return self.announce(&own_claim, SELF)

    cdef int suspect(self, int64_t now_us, Slice accused, Slice accuser, uint32_t incarnation) except -1:
        """Apply a suspect message."""
        cdef int id = self.members.find(accused)
        cdef Node* node
        if id < 0:
            return 0
        node = &self.members.nodes[id]
        if incarnation < node.incarnation:
            return 0
        if accuser.size > NAME_BYTES_MAX or not is_utf8(accuser):
            self.refused += 1
            return 0
        if node.heap_index >= 0:
            if self._confirm(now_us, id, accuser):
                self.spread(M_SUSPECT, accused, accuser, incarnation, id)
            return 0
        if node.state != S_ALIVE:
            return 0
        if id == SELF:
            return self.refute(incarnation)
        self.spread(M_SUSPECT, accused, accuser, incarnation, id)
        node.incarnation = incarnation
        self.members.set_state(node, S_SUSPECT, now_us)
        self._arm(now_us, id, accuser)
        return self.note("suspect", id, 0)

    cdef void _arm(self, int64_t now_us, int id, Slice accuser) noexcept:
        """Start the suspicion timer. A small cluster has no member to confirm, so its timer starts out short."""
        cdef Node* node = &self.members.nodes[id]
        cdef int confirmations = CONFIRMATIONS if self.members.count - 2 >= CONFIRMATIONS else 0
        node.shortest_us = shortest_suspicion_us(self.members.count, self.probe_interval_us)
        node.longest_us = SUSPICION_LONGEST * node.shortest_us
        node.suspected_us = now_us
        node.accusers[0] = self.members.hash_of(accuser)
        node.accuser_count = 1
        node.accusers_max = 1 + confirmations
        cdef int64_t timeout_us = node.longest_us if confirmations else node.shortest_us
        self.members.arm(id, now_us + timeout_us)

    cdef bint _confirm(self, int64_t now_us, int id, Slice accuser) noexcept:
        """Count another accuser. Returns false if that changes nothing."""
        cdef Node* node = &self.members.nodes[id]
        cdef uint64_t accuser_hash = self.members.hash_of(accuser)
        cdef int i
        if node.accuser_count >= node.accusers_max:
            return False
        for i in range(node.accuser_count):
            if node.accusers[i] == accuser_hash:
                return False
        node.accusers[node.accuser_count] = accuser_hash
        node.accuser_count += 1
        self.members.arm(id, max(now_us, node.suspected_us + total_suspicion_us(
            node.shortest_us, node.longest_us, node.accuser_count - 1, node.accusers_max - 1)))
        return True

    cdef int dead(self, int64_t now_us, Slice accused, Slice accuser, uint32_t incarnation) except -1:
        """Apply a dead message. A member that declares itself dead has left."""
        cdef int id = self.members.find(accused)
        cdef Node* node
        if id < 0:
            return 0
        node = &self.members.nodes[id]
        if incarnation < node.incarnation:
            return 0
        if accuser.size > NAME_BYTES_MAX or not is_utf8(accuser):
            self.refused += 1
            return 0
        self.members.disarm(id)
        if node.state >= S_DEAD:
            return 0
        if id == SELF and not self.has_left:
            return self.refute(incarnation)
        self.spread(M_DEAD, accused, accuser, incarnation, id)
        node.incarnation = incarnation
        self.members.set_state(node, S_LEFT if same(accused, accuser) else S_DEAD, now_us)
        if node.state == S_DEAD:
            self.note("dead", id, 0)
        return self.note("leave", id, node.state == S_LEFT)

    cdef int expire(self, int64_t now_us) except -1:
        """Declare the members dead whose suspicion has run out."""
        cdef int id
        while self.members.heap_count > 0:
            id = self.members.heap[0]
            if self.members.nodes[id].deadline_us > now_us:
                break
            self.dead(now_us, self.name_of(id), self.name_of(SELF), self.members.nodes[id].incarnation)
        return 0

    cdef void reap(self, int64_t now_us) noexcept:
        """Forget members that died or left long ago, and shuffle the rest."""
        cdef int32_t i, id, kept_count = 0
        cdef Node* node
        for i in range(self.members.count):
            id = self.members.order[i]
            node = &self.members.nodes[id]
            if id != SELF and node.state >= S_DEAD and now_us - node.changed_us > GOSSIP_TO_DEAD_US:
                self.queue.disown(id)
                self.members.reap(id)
            else:
                self.members.order[kept_count] = id
                kept_count += 1
        self.members.count = kept_count
        self.members.shuffle(self.members.order, kept_count, kept_count)

    # Push/pull.

    cdef bytes push_pull_head(self, bint join, Py_ssize_t state_size):
        """Return a push/pull message with the whole table, up to where the user state begins."""
        cdef MemberTable members = self.members
        cdef Fields fields
        cdef Py_ssize_t room = BODY_BYTES_MAX
        cdef uint8_t* message
        cdef uint8_t* to
        cdef Node* node
        cdef int32_t i
        for i in range(members.count):
            node = &members.nodes[members.order[i]]
            room += NODE_BYTES_MAX + node.name_size + node.meta_size
        message = <uint8_t*>malloc(room)
        if message == NULL:
            raise MemoryError
        clear(&fields)
        fields.number[N_JOIN] = join
        fields.number[N_NODES] = members.count
        fields.number[N_USER_STATE_LEN] = state_size
        message[0] = M_PUSH_PULL
        to = encode(M_PUSH_PULL, &fields, message + 1)
        for i in range(members.count):
            node = &members.nodes[members.order[i]]
            fields.text[T_NAME] = slice_of(node.name, node.name_size)
            fields.text[T_META] = self.meta_of(members.order[i])
            fields.text[T_ADDR] = slice_of(node.ip, node.ip_size)
            fields.text[T_VSN] = slice_of(node.vsn, VSN_BYTES)
            fields.number[N_PORT] = node.port
            fields.number[N_INCARNATION] = node.incarnation
            fields.number[N_STATE] = node.state
            to = encode(NODE_STATE, &fields, to)
        try:
            return PyBytes_FromStringAndSize(<char*>message, to - message)
        finally:
            free(message)

    def _check_versions(self, message):
        """Refuse a merge unless all current versions are within the ranges of all living members."""
        cdef MemberTable members = self.members
        cdef int lowest = 0, highest = 255, d_lowest = 0, d_highest = 255
        cdef int32_t i
        cdef const uint8_t* member_vsn
        versions = [message.versions[i] for i in range(len(message.nodes)) if message.nodes[i].state == S_ALIVE]
        local = []
        for i in range(members.count):
            member_vsn = members.nodes[members.order[i]].vsn
            local.append(member_vsn[:VSN_BYTES])
            if members.nodes[members.order[i]].state == S_ALIVE:
                versions.append(member_vsn[:VSN_BYTES])
        for vsn in set(versions):
            if len(vsn) >= 5:
                lowest = max(lowest, vsn[0])
                highest = min(highest, vsn[1])
                d_lowest = max(d_lowest, vsn[3])
                d_highest = min(d_highest, vsn[4])
        for vsn in {*local, *message.versions}:
            protocol, delegate = (vsn[2], vsn[5]) if len(vsn) >= VSN_BYTES else (0, 0)
            if not (lowest <= protocol <= highest and d_lowest <= delegate <= d_highest):
                raise RemoteError("the peer's node list has incompatible protocol versions; nothing was merged")

    cdef int merge(self, int64_t now_us, message) except -1:
        """Merge a peer's table. A node that is dead to the peer is only suspected here."""
        cdef Fields claim
        cdef Slice name
        cdef bytes ip, vsn, meta
        self._check_versions(message)
        metas = message.metas or (b"",) * len(message.nodes)
        for (text, ip, port, state, incarnation), vsn, meta in zip(
            message.nodes, message.versions, metas, strict=True
        ):
            name.data = <const uint8_t*>PyUnicode_AsUTF8AndSize(text, &name.size)
            if state == S_ALIVE:
                clear(&claim)
                claim.text[T_NODE] = name
                claim.text[T_ADDR] = slice_of(PyBytes_AS_STRING(ip), PyBytes_GET_SIZE(ip))
                claim.text[T_META] = slice_of(PyBytes_AS_STRING(meta), PyBytes_GET_SIZE(meta))
                claim.text[T_VSN] = slice_of(PyBytes_AS_STRING(vsn), PyBytes_GET_SIZE(vsn))
                claim.number[N_PORT] = port
                claim.number[N_INCARNATION] = incarnation
                self.alive(now_us, &claim)
            elif state == S_LEFT:
                self.dead(now_us, name, name, incarnation)
            elif state == S_SUSPECT or state == S_DEAD:
                self.suspect(now_us, name, self.name_of(SELF), incarnation)
        return 0

"""Brings a burst of log entries or silences to the members in batches, which each member confirms.

Gossip sends every entry twelve times, because it never learns what has arrived. That is cheap for a few entries, which
share their packets, and dear for the thousands of an outage. Say that node A of three writes 1,000 entries at once:

* The first eight go by gossip, which needs no connection. The others gather in a batch.
* The batch leaves with the next round of gossip or sooner, as one request to B and one to C.
* B passes it on to C, and C to B, where it is no news and ends. So a cut link between A and C delays nothing.
* If C has not confirmed after one gossip interval, A gossips the entries of the batch. Until C answers, further entries
  go both ways: by gossip, and in batches to B.

See docs/development/gossip.md, Confirmed batches.
"""

from collections import deque
from functools import partial
from typing import Final

from msgspec import Struct

from amfast._ext.codec.pb import record_batches
from amfast.cluster.channels import BACKLOG_WAIT_S, Channel
from amfast.cluster.node import GossipNode
from amfast.cluster.requests import RequestError, Requests
from amfast.cluster.roster import LiveMember
from amfast.runtime.clock import Clock, Timer
from amfast.runtime.gate import Gate
from amfast.runtime.slices import STEP_BYTES
from amfast.runtime.tasks import Tasks

BATCHES: Final = "batches"
"""A member that takes batches announces this field."""
GOSSIPED_MAX: Final = 8
"""Gossip takes a lone record while fewer messages than this are in its queue. That is about what a packet holds."""
BATCH_BYTES_MAX: Final = STEP_BYTES
"""A member merges a batch without a pause, so it takes no longer one."""
PASSED_TO: Final = 2
"""A batch is passed on to this many members. One is too few, as it may be the writer, or may hang."""
AFTER_FAULT_S: Final = 30.0
"""A member whose request has failed gets no batch for this long."""
AFTER_GONE_S: Final = 30.0
"""Gossip takes over for this long after a member has gone, because it goes to the dead for as long."""
AFTER_JOIN_S: Final = 3.0
"""All batches are passed on to a member for this long after it has joined, because the writer may not know it yet."""

_US: Final = 1_000_000
_BURST_GAP_US: Final = _US
"""A burst begins with a record that gossip has no room for, and ends this long after the last such record."""


class _SentBatch(Struct, eq=False):
    """Records on their way to some members."""

    records: list[bytes]
    is_own: bool
    """This node has written the records. Otherwise it passes them on."""
    unconfirmed: set[str]
    """The members with these names have yet to confirm."""


class Batches:
    """Sends the records of one channel, and takes those that members send.

    ``patience_s`` is the time in which a member has to confirm, and ``timeout_s`` that after which its request fails.
    """

    def __init__(
        self,
        channel: Channel,
        node: GossipNode,
        requests: Requests,
        clock: Clock,
        *,
        patience_s: float,
        timeout_s: float,
    ) -> None:
        self._channel = channel
        self._node = node
        self._requests = requests
        self._clock = clock
        self._patience_s = patience_s
        self._timeout_s = timeout_s
        self._tasks = Tasks(clock)
        self._gathered: list[bytes] = []
        self._gathered_bytes = 0
        self._departure: Timer | None = None
        """This timer sends the gathered records. It is set whenever there are any."""
        self._is_hurried = False
        self._burst_ends_us = clock.monotonic_us()
        self._under_way: dict[_SentBatch, Timer] = {}
        """These batches are neither confirmed nor given to gossip. Each has the timer that gives it to gossip."""
        self._none_under_way = Gate()
        self._queues: dict[str, deque[tuple[_SentBatch, bytes]]] = {}
        """A member has a queue for as long as a task sends to it, which makes one request at a time."""
        self._late: set[str] = set()
        """These members have not confirmed in time. They get no new batch until their task has ended."""
        self._all_take_batches = False
        self._gossips_until_us = 0
        self._new_until_us: dict[str, int] = {}
        """A member counts as new until this time. So does one whose fields have changed, as they do at a restart."""
        self._has_finished = False
        self._writers_kind = f"batch.{channel.key}"
        self._passed_kind = f"passed.{channel.key}"
        """A request of this kind has only records that other members have written."""
        requests.handle(self._writers_kind, partial(self._take, is_of_writer=True))
        requests.handle(self._passed_kind, partial(self._take, is_of_writer=False))
        node.roster.announce(**{BATCHES: "1"})
        node.roster.watch(self._on_member)
        self._read_roster()

    def broadcast(self, record: bytes) -> None:
        """Bring one delimited record of this node to every member."""
        size = len(record)
        if size > BATCH_BYTES_MAX or not self._is_usable():
            self._channel.broadcast(record)
            return
        is_small = size <= self._channel.record_bytes_max
        if self._is_lone(is_small=is_small) or self._late:
            self._channel.broadcast(record)
            # During a burst it joins the batch too, because an overdue batch would bury it in the queue of gossip.
            if not (self._gathered or self._queues):
                return
        is_full = self._gathered_bytes + size > BATCH_BYTES_MAX
        if is_full:
            self._send_gathered()
        self._gathered.append(record)
        self._gathered_bytes += size
        if is_full or not is_small:
            self.hurry()  # This much data goes to Alertmanager by TCP at once, and must not take longer here.
        elif self._departure is None:
            self._channel.on_queued()
            # The next round of gossip is among the deadlines of the core, because its queue is not empty.
            round_s = (self._node.core.next_deadline_us() - self._clock.monotonic_us()) / _US
            self._departure = self._clock.call_later(min(round_s, BACKLOG_WAIT_S), self._send_gathered)

    def hurry(self) -> None:
        """Send the gathered records as soon as the work that is writing them pauses."""
        if self._gathered and not self._is_hurried:
            self._is_hurried = True
            if self._departure is not None:
                self._departure.cancel()
            self._departure = self._clock.call_later(0, self._send_gathered)

    async def finish(self) -> None:
        """Send the gathered records, and return when all batches are confirmed or given to gossip.

        Call this before the node announces that it leaves, as members take requests only from members.
        """
        self._send_gathered()
        self._has_finished = True
        if self._under_way:
            await self._none_under_way.wait()

    async def close(self) -> None:
        """Stop sending. What has not left yet is lost."""
        self._has_finished = True
        if self._departure is not None:
            self._departure.cancel()
        self._gathered.clear()
        for batch in tuple(self._under_way):
            self._end(batch)
        await self._tasks.cancel()

    # Which way a record goes

    def _is_lone(self, *, is_small: bool) -> bool:
        """Return whether a record is cheaper without a batch, and note a burst if it is not."""
        now_us = self._clock.monotonic_us()
        is_burst = now_us < self._burst_ends_us
        # In a burst gossip keeps one message, so that its rounds go on and the batches can leave with them.
        if is_small and self._node.core.queued_user_messages() < (1 if is_burst else GOSSIPED_MAX):
            return True
        self._burst_ends_us = now_us + _BURST_GAP_US
        return not (is_small or is_burst)

    def _is_usable(self) -> bool:
        """Return whether batches reach every member that gossip would."""
        is_calm = self._clock.monotonic_us() >= self._gossips_until_us
        return is_calm and self._all_take_batches and not self._has_finished

    def _on_member(self, name: str) -> None:
        now_us = self._clock.monotonic_us()
        if self._node.roster.get(name) is None:
            self._gossips_until_us = now_us + round(AFTER_GONE_S * _US)
            self._new_until_us.pop(name, None)
        else:
            self._new_until_us[name] = now_us + round(AFTER_JOIN_S * _US)
        self._read_roster()

    def _read_roster(self) -> None:
        others = self._node.roster.others()
        self._all_take_batches = bool(others) and all(BATCHES in member.fields for member in others)

    # Sending

    def _send_gathered(self) -> None:
        if self._departure is not None:
            self._departure.cancel()
        records = self._gathered
        self._gathered, self._gathered_bytes = [], 0
        self._departure, self._is_hurried = None, False
        if records:
            self._send(records, [member.name for member in self._node.roster.others()], is_own=True)

    def _send(self, records: list[bytes], names: list[str], *, is_own: bool) -> None:
        names = [name for name in names if name not in self._late]
        batch = _SentBatch(records, is_own, set(names))
        if not self._is_usable() or (self._late and not is_own):
            self._gossip(batch)
            return
        if not names:
            return
        self._under_way[batch] = self._clock.call_later(
            self._patience_s, partial(self._note_late, batch.unconfirmed)
        )
        self._none_under_way.clear()
        data = b"".join(records)
        for name in names:
            if name not in self._queues:
                self._queues[name] = deque()
                self._tasks.begin(self._serve(name))
            self._queues[name].append((batch, data))

    async def _serve(self, name: str) -> None:
        """Empty the queue of a member. Batches that have queued up behind a request share the next one."""
        queue = self._queues[name]
        try:
            while queue:
                batch, data = queue.popleft()
                batches = [batch]
                while queue and len(data) + len(queue[0][1]) <= BATCH_BYTES_MAX:
                    batch, more = queue.popleft()
                    batches.append(batch)
                    data += more
                kind = self._writers_kind if any(batch.is_own for batch in batches) else self._passed_kind
                if not await self._is_confirmed(name, kind, data):
                    self._note_late({name})
                    queue.clear()
                    await self._clock.sleep(AFTER_FAULT_S)
                    return
                for batch in batches:
                    batch.unconfirmed.remove(name)
                    if not batch.unconfirmed:
                        self._end(batch)
        finally:
            del self._queues[name]
            self._late.discard(name)

    async def _is_confirmed(self, name: str, kind: str, data: bytes) -> bool:
        channel = self._channel
        channel.oversize_sent += 1
        self._node.channels.update.count_sent(len(data))
        started_us = self._clock.monotonic_us()
        try:
            await self._requests.ask(name, kind, data, self._timeout_s)
        except RequestError:
            channel.oversize_failed += 1
            return False
        channel.oversize_seconds.observe((self._clock.monotonic_us() - started_us) / _US)
        return True

    def _note_late(self, names: set[str]) -> None:
        """Give gossip all that these members have not confirmed, including what was gathered for them."""
        self._send_gathered()
        self._late |= names
        for batch in tuple(self._under_way):
            if batch.unconfirmed & self._late:
                self._end(batch)
                self._gossip(batch)

    def _end(self, batch: _SentBatch) -> None:
        if (timer := self._under_way.pop(batch, None)) is not None:
            timer.cancel()
        if not self._under_way:
            self._none_under_way.set()

    def _gossip(self, batch: _SentBatch) -> None:
        """Send the records of a batch in the ways that Alertmanager knows."""
        for record in batch.records:
            if batch.is_own:
                self._channel.broadcast(record)
            elif not self._node.channels.is_backlogged():
                self._channel.pass_on(record)

    # Receiving

    async def _take(self, sender: LiveMember, data: bytes, *, is_of_writer: bool) -> bytes:
        """Merge a batch, and pass it on. As with gossip, large records are not passed on.

        The writer's batch goes on even without news: the same records may have come first in the writer's backlog,
        which nobody passes on.
        """
        self._node.channels.update.count_received(len(data))
        if len(data) > BATCH_BYTES_MAX:
            raise RequestError("the batch is too long")
        try:
            changed = self._channel.state.merge(data)
        except ValueError as error:
            self._node.channels.warn("merge broadcast", error, self._channel.key)
            raise RequestError("it cannot read the batch") from None
        if changed or is_of_writer:
            bytes_max = self._channel.record_bytes_max
            small = [
                record for record in record_batches(data, 1, of_entries=True) if len(record) <= bytes_max
            ]
            if small:
                self._channel.propagated += min(changed, len(small))
                self._send(small, self._successors(sender.name), is_own=False)
        return b""

    def _successors(self, sender: str) -> list[str]:
        """Return the next members in the ring of names, so that each is the successor of some, and the new ones."""
        names = [member.name for member in self._node.roster.others() if member.name != sender]
        names.sort(key=lambda name: name < self._node.name)
        now_us = self._clock.monotonic_us()
        new = [name for name in names[PASSED_TO:] if self._new_until_us.get(name, now_us) > now_us]
        return names[:PASSED_TO] + new

"""A ticket is a request for one attempt. A :class:`TicketQueue` picks the ticket that gets the next permit."""

from collections.abc import Container
from heapq import heapify, heappop, heappush
from itertools import count
from typing import Final

from msgspec import Struct, field

from amfast.model.pace import Pace

URGENT_RUN_MAX: Final = 10
"""After this many attempts in a row for new critical alerts, one permit goes to another message, which could starve.

The same number bounds how many new alerts in a row may pass the ticket with the earliest ``order_us``.
"""
_FRESH_US: Final = 1_000_000
"""For this long after it is queued, the best-ranked message goes before older ones that must leave more reserves.

Otherwise an old resolution would take the capacity that was left free for new alerts.
"""


class QueueClaim(Struct, frozen=True):
    """The facts about a waiting message that decide its place in the queue. Times are monotonic."""

    order_us: int = 0
    """The *order time*: when the message began to wait, plus a minute for each step of its rank."""
    rank: int = 0
    """How much the message matters, however long it has waited. 0 is a new critical alert; see ``urgency.py``."""
    queued_us: int = 0
    """When the message first came to the queue of its destination, which is after the peer wait."""
    new_alert_us: int = 0
    """When a new firing alert last joined the message."""
    throttled_attempts: int = 0
    """How often the service has throttled the message since a new firing alert last joined it."""
    failures: int = 0
    """How many of the message's attempts have failed or got no answer. Throttled attempts are not counted."""
    is_throttled_retry: bool = False
    """Whether this retries a 429 that Alertmanager would not retry before the next flush, such as a webhook's."""
    may_probe: bool = False
    """Whether the queue may cut the message's back-off short, to learn whether the destination works again."""
    has_notices: bool = False
    """Whether the message's channel gets storm notices, for which the queue keeps a permit."""
    reader: bytes = b""
    """Who reads the message, such as one thread of a webhook; empty to exempt the ticket from the round robin."""
    is_due_after_pause: bool = False
    """Whether no peer wait is added to a pause, because Alertmanager would retry this message's 429 without one."""
    is_reply: bool = False
    """Whether the ticket is for a reply about an acknowledgement. No peer has that reply, so there is no peer wait."""


NO_CLAIM: Final = QueueClaim()


class Ticket(Struct, eq=False):
    """A message's request for one attempt at its destination. Times are monotonic."""

    pace: Pace
    reserves: float = 1
    """How much of a rate the attempt must leave free, in fifths of the rate. It is 0 for a new critical alert."""
    claim: QueueClaim = NO_CLAIM
    spent_us: int = 0
    """The assumed arrival time of an earlier attempt of this message that got no answer; 0 if there is none.

    The permit of that attempt is *spent*. This ticket reuses the permit, so that one message counts only once.
    """

    # The queue fills in the following fields.
    began_us: int = 0
    """When the ticket got its permit; 0 if it has none."""
    has_outlasted_outage: bool = False
    """Whether the ticket was woken without a permit because the outage that had delayed its message has ended."""
    was_first_after_pause: bool = False
    """Whether the ticket's attempt was throttled after the end of a pause, before any other attempt had succeeded."""

    @property
    def is_urgent(self) -> bool:
        return not self.reserves

    @property
    def setbacks(self) -> int:
        """How many attempts of the message have failed for a reason that may lie in the message itself.

        A 429 counts too, unless the service throttles the destination as a whole, whatever the message is.
        """
        return self.claim.failures + (0 if self.pace.has_pauses else self.claim.throttled_attempts)


_Heap = list[tuple[int, int, int, Ticket]]
"""A heap of tickets. They are sorted by a key of the heap's own, then by ``order_us``, then by when they were added."""


def _head(heap: _Heap, waiting: Container[Ticket]) -> Ticket | None:
    while heap and heap[0][-1] not in waiting:
        heappop(heap)
    return heap[0][-1] if heap else None


def _push(
    heap: _Heap, key: int, number: int, ticket: Ticket, waiting: Container[Ticket], length: int
) -> None:
    if len(heap) > 2 * length:
        heap[:] = [element for element in heap if element[-1] in waiting]
        heapify(heap)
    heappush(heap, (key, ticket.claim.order_us, number, ticket))


_Place = tuple[int, int, int, bytes]
"""Since when a reader waits, the ``order_us`` and the number of its first ticket, and the reader."""


class _WaitingReader(Struct):
    tickets: _Heap = field(default_factory=list)
    served_us: int = 0
    place: _Place | None = None
    """Its valid element in the heap of places."""


class _RoundRobin:
    """Serves the readers of one rank round robin, so that the storm of one does not hold back the others.

    The reader that has waited longest goes first, counting from its first message or its last permit. The order does
    not depend on when tickets requeue, which they do at every flush.
    """

    def __init__(self, waiting: Container[Ticket]) -> None:
        self._waiting = waiting
        self._readers: dict[bytes, _WaitingReader] = {}
        self._places: list[_Place] = []
        """A heap. A place that has become later is corrected only when it is on top."""
        self._served_us = 0

    def add(self, ticket: Ticket, number: int, length: int) -> None:
        name = ticket.claim.reader
        _push(
            self._readers.setdefault(name, _WaitingReader()).tickets, 0, number, ticket, self._waiting, length
        )
        self._update_place(name)

    def first(self) -> Ticket:
        """The first ticket of the next reader. At least one ticket must be waiting."""
        while True:
            place = self._places[0]
            reader = self._readers.get(place[-1])
            if reader is None or reader.place is not place:
                heappop(self._places)
            elif not self._update_place(place[-1]):
                return reader.tickets[0][-1]

    def on_permit(self, ticket: Ticket, now_us: int) -> None:
        self._served_us = max(now_us, self._served_us + 1)  # The permits of one moment have an order too.
        self._readers[ticket.claim.reader].served_us = self._served_us

    def _update_place(self, name: bytes) -> bool:
        """Return whether the reader's place has changed."""
        reader = self._readers[name]
        if (head := _head(reader.tickets, self._waiting)) is None:
            del self._readers[name]
            return True
        place = max(head.claim.queued_us, reader.served_us), head.claim.order_us, reader.tickets[0][2], name
        if place == reader.place:
            return False
        reader.place = place
        heappush(self._places, place)
        return True


class TicketQueue:
    """Sorts the tickets that wait for a permit. The package's docstring gives the order in words.

    There is no method to remove a ticket: one that is no longer in ``waiting`` is dropped when it tops a heap.
    """

    def __init__(self, waiting: Container[Ticket]) -> None:
        self._waiting = waiting
        self._urgent: _Heap = []
        self._by_order: _Heap = []
        """All tickets except those of new critical alerts, the earliest ``order_us`` first."""
        self._by_rank: _Heap = []
        """All tickets except those of new critical alerts, the best rank first."""
        self._by_failures: _Heap = []
        """All tickets, those with the fewest failures first, and among equals those of new critical alerts."""
        self._by_spent: _Heap = []
        """The retries that can reuse the permit of an attempt that got no answer, the latest such attempt first."""
        self._round_robins: dict[tuple[int, float], _RoundRobin] = {}
        """The tickets that have a reader, by their rank and reserves."""
        self._substitute: Ticket | None = None
        """The ticket that the last call of :meth:`in_place_of` let pass, if any."""
        self._is_rank_next = True
        """Whether the next permit that no new critical alert takes goes by rank. Otherwise it goes by ``order_us``."""
        self._numbers = count()
        self._urgent_run = 0
        """How many attempts in a row were made for new critical alerts; see ``URGENT_RUN_MAX``."""
        self._passing_run = 0
        """How many non-urgent permits in a row have passed over the ticket with the earliest ``order_us``."""

    @property
    def has_urgent(self) -> bool:
        return self._head(self._urgent) is not None

    @property
    def last_to_spend(self) -> Ticket | None:
        """Of the waiting retries of unanswered attempts, the one whose attempt was the latest; None if none waits.

        A retry can reuse the permit of its unanswered attempt only while that attempt still counts against the rate.
        The latest attempt counts longest, so the queue checks only this retry.
        """
        return self._head(self._by_spent)

    def add(self, ticket: Ticket, length: int) -> bool:
        """Add a ticket. ``length`` is how many tickets wait. Return True if the new one may get the next permit."""
        claim, is_urgent = ticket.claim, ticket.is_urgent
        heaps = [(self._urgent, 0)] if is_urgent else [(self._by_order, 0), (self._by_rank, claim.rank)]
        if ticket.spent_us:
            heaps.append((self._by_spent, -ticket.spent_us))
        number = next(self._numbers)
        for heap, rank in (*heaps, (self._by_failures, 2 * ticket.setbacks + (not is_urgent))):
            _push(heap, rank, number, ticket, self._waiting, length)
        if length == 1:
            self._round_robins.clear()
        if claim.reader:
            readers = self._round_robins.setdefault((claim.rank, ticket.reserves), _RoundRobin(self._waiting))
            readers.add(ticket, number, length)
        heads = [self._head(heap) for heap, _ in heaps]
        return ticket in heads or ticket in map(self._by_reader, heads)

    def first(self, now_us: int) -> tuple[Ticket | None, float]:
        """Return the ticket that gets the next permit, and how many reserves of a rate it has to leave free.

        Urgent tickets go first. The other permits alternate between the best rank and the earliest ``order_us``. By
        ``order_us`` alone, the many messages of a storm would age together, and keep a later message that matters more
        waiting for many periods.

        A ticket that goes before a better one may use as much of the rate as the better one could. Otherwise it would
        block the queue while the rate has capacity for the ticket behind it.
        """
        ticket, reserves = self._first_of_all_readers(now_us)
        return self._by_reader(ticket), reserves

    def _by_reader(self, ticket: Ticket | None) -> Ticket | None:
        """The ticket of the same rank whose reader is next in the round robin."""
        if ticket is None or not ticket.claim.reader:
            return ticket
        return self._round_robins[ticket.claim.rank, ticket.reserves].first()

    def _first_of_all_readers(self, now_us: int) -> tuple[Ticket | None, float]:
        urgent, best = self._head(self._urgent), self._head(self._by_rank)
        ordinary = best if self._is_rank_next else self._head(self._by_order)
        if ordinary is None or best is None:
            return urgent, 0
        if self._urgent_run >= URGENT_RUN_MAX and ordinary.claim.order_us < now_us:
            return ordinary, 0
        if urgent is not None:
            return urgent, 0
        is_fresh = now_us - max(best.claim.queued_us, best.claim.new_alert_us) < _FRESH_US
        if is_fresh and best.reserves < ordinary.reserves and self._passing_run < URGENT_RUN_MAX:
            return best, best.reserves
        return ordinary, min(ordinary.reserves, best.reserves)

    def in_place_of(self, first: Ticket) -> Ticket:
        """Return the ticket that gets the permit at a failing destination, when ``first`` has already failed there.

        The service may fail for some messages only, such as large ones, and their retries would take every permit. But
        ``first`` may also have failed by chance or in an outage. So ``first`` alternates with the ticket that has
        failed least often. Two others pass it in a row only if the second has failed less often than the one before.
        """
        least_failed = self._head(self._by_failures) or first
        last_substitute = self._substitute or first
        if least_failed.setbacks < min(first.setbacks, last_substitute.setbacks):
            self._substitute = least_failed
        else:
            self._substitute = None
        return self._substitute or first

    def on_permit(self, ticket: Ticket, now_us: int) -> None:
        """Note a ticket's permit, so that permits alternate between the best rank and the earliest order time.

        Call this before the ticket leaves the queue, because it has to be found at the head of its heap.
        """
        if not ticket.is_urgent:
            self._is_rank_next = ticket is not self._by_reader(self._head(self._by_rank))
            is_earliest = ticket is self._by_reader(self._head(self._by_order))
            self._passing_run = 0 if is_earliest else self._passing_run + 1
        if ticket.claim.reader:
            self._round_robins[ticket.claim.rank, ticket.reserves].on_permit(ticket, now_us)

    def on_attempt(self, ticket: Ticket) -> None:
        """Note that an attempt begins, whether or not its ticket was queued."""
        self._urgent_run = 0 if ticket.reserves else self._urgent_run + 1

    def on_failed(self, ticket: Ticket) -> None:
        """Do not count a failed attempt towards ``URGENT_RUN_MAX``.

        Otherwise ten retries of one critical alert would hand a permit of the reserve to a less urgent message.
        """
        self._urgent_run = max(self._urgent_run - ticket.is_urgent, 0)

    def _head(self, heap: _Heap) -> Ticket | None:
        return _head(heap, self._waiting)

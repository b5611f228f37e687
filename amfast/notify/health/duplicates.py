"""Notices that a peer has sent a notification which this node had sent, and guesses why.

Of two entries of the log only the later one is sure to reach all members. So a duplicate is counted by the node whose
entry it replaces, and the counts of the members add up: of three that send, the first and the second each count one.
The entry of a member that has another destination at the same position is counted likewise.

An attempt that gets no answer leaves no entry, although it may have arrived. Its node counts it, even a single one.
"""

import logging
from collections import Counter, OrderedDict, deque
from collections.abc import Callable, Iterator
from typing import Final, NamedTuple

from amfast._ext.codec.pb import EntryFields
from amfast.model.duplication import COPY_NS, DuplicateCause, Duplication
from amfast.model.health_check import CLOCKS_APART_MAX_S
from amfast.model.metric import Family
from amfast.model.timestamp import NS
from amfast.notify.log.identities import at_position
from amfast.notify.log.log_keys import Key
from amfast.notify.log.nflog import COLLISION_NS, NotificationLog
from amfast.notify.log.writer import writer_of
from amfast.runtime.clock import Clock

WATCHED_MAX: Final = 4096
"""So many notifications are remembered. Of a larger storm, only the duplicates of the first are counted."""
_OCCASION_US: Final = 180_000_000
"""The duplicates within this time count as one occasion, since one restart may cause those of many groups."""
_OCCASIONS: Final = 3
_OCCASIONS_WITHIN_US: Final = 3_600_000_000
"""Duplicates go on if there are ``_OCCASIONS`` within this time."""
_OVER_US: Final = 1_800_000_000
"""Duplicates have ended if there was none for this long."""
_UNANSWERED_IN_A_ROW: Final = 3
"""So many attempts at one message without an answer are no accident, however short the time."""
_ROLLOUT_US: Final = 600_000_000
"""For this long after a reload, other members may still have the old destinations."""
_JUDGED_MAX: Final = 50
_LATE_SHARE: Final = 0.75
"""A notification that takes this share of the peer timeout leaves its entry too little time to reach the peers."""


class _Sent(NamedTuple):
    """A notification of this node."""

    alerts_digest: int
    at_ns: int
    due_us: int
    sent_us: int
    answered_us: int
    repeat_interval_ns: int


class _Duplicate(NamedTuple):
    seen_us: int
    cause: DuplicateCause
    integration: str
    took_us: int


class Duplicates:
    """``fault_of_cluster`` gives the cause that the list of members shows, if any. A single node has None."""

    def __init__(
        self,
        nflog: NotificationLog,
        peer_timeout_s: float,
        last_peer_wait_s: Callable[[], float],
        fault_of_cluster: Callable[[], DuplicateCause | None] | None,
        clock: Clock,
        log: logging.Logger,
    ) -> None:
        self.is_clustered = fault_of_cluster is not None
        self._nflog = nflog
        self._late_us = max(peer_timeout_s * _LATE_SHARE, 0.5) * 1e6
        self._last_peer_wait_s = last_peer_wait_s
        self._fault_of_cluster = fault_of_cluster or (lambda: None)
        self._clock = clock
        self._log = log
        self._sent: OrderedDict[Key, tuple[int, int, int, int, int, int]] = OrderedDict()
        """The fields of :class:`_Sent`, which is too slow to make for every notification. The oldest is first."""
        self._counts = dict.fromkeys(DuplicateCause, 0)
        self._latest: deque[_Duplicate] = deque(maxlen=_JUDGED_MAX)
        self._occasions_us: deque[int] = deque(maxlen=_OCCASIONS)
        self._warned_until_us = 0
        self._rolled_out_us = 0
        nflog.peer_watchers.append(self._compare)

    def note_entry(self, key: Key, due_us: int, sent_us: int, repeat_interval_ns: int) -> None:
        """Remember the entry that this node has just written. ``repeat_interval_ns`` is 0 if nothing was sent."""
        sent, now_us = self._sent, self._clock.monotonic_us()
        if key in sent:
            del sent[key]
        elif len(sent) >= WATCHED_MAX:
            if (now_us - _Sent(*next(iter(sent.values()))).answered_us) * 1000 < COPY_NS:
                return
            sent.popitem(last=False)
        if repeat_interval_ns and (entry := self._nflog.peek(key)) is not None:
            digest = hash((entry.firing, entry.resolved))
            sent[key] = digest, entry.timestamp_ns, due_us, sent_us, now_us, repeat_interval_ns

    def note_unanswered(self, integration: str, took_us: int, in_a_row: int) -> None:
        """Count an attempt that may have arrived. ``in_a_row`` counts such attempts of its notification."""
        duplicate = _Duplicate(self._clock.monotonic_us(), DuplicateCause.UNANSWERED, integration, took_us)
        self._count(duplicate, is_lasting=in_a_row >= _UNANSWERED_IN_A_ROW)

    def forget_sent(self) -> None:
        """After a reload, a key may stand for another destination, and the members may have the same ones again."""
        self._sent.clear()
        self._rolled_out_us = self._clock.monotonic_us() + _ROLLOUT_US
        if self._latest and self._latest[-1].cause is DuplicateCause.CONFIGURATIONS:
            self._warned_until_us = 0

    def going_on(self) -> tuple[Duplication, ...]:
        """Return the duplicates that are worth a warning, under their most frequent cause; at most one item."""
        now_us = self._clock.monotonic_us()
        if not self._latest or now_us >= self._warned_until_us:
            return ()
        since_us = self._latest[-1].seen_us - _OVER_US
        recent = [each for each in reversed(self._latest) if each.seen_us >= since_us]
        ((cause, _),) = Counter(each.cause for each in recent).most_common(1)
        alike = [each for each in recent if each.cause is cause]
        return (Duplication(cause, alike[0].integration, max(each.took_us for each in alike) // 1000),)

    def _compare(self, entry: EntryFields) -> None:
        if not self._sent or (fields := self._sent.pop(key := at_position(entry[:4]), None)) is None:
            return
        sent = _Sent(*fields)
        if sent.alerts_digest != hash((entry.firing, entry.resolved)) or not self._nflog.is_of_peer(entry):
            return
        now_us = self._clock.monotonic_us()
        # The first of these is too long if the entry has come late, and the second is wrong if the clocks are.
        elapsed_ns, apart_ns = (now_us - sent.answered_us) * 1000, writer_of(entry).at_ns - sent.at_ns
        soon_ns = min(COPY_NS + self._last_peer_wait_s() * NS, sent.repeat_interval_ns // 2)
        if elapsed_ns < sent.repeat_interval_ns and min(elapsed_ns, abs(apart_ns)) < soon_ns:
            name = f"{key[1]}/{entry.integration}[{entry.idx}]"
            is_elsewhere = key != entry[:4]
            cause = DuplicateCause.CONFIGURATIONS if is_elsewhere else self._cause(sent, elapsed_ns, apart_ns)
            duplicate = _Duplicate(now_us, cause, name, sent.answered_us - sent.sent_us)
            # Neither a slow answer nor another destination is an accident of timing, unless an edit is rolling out.
            is_lasting = (
                now_us >= self._rolled_out_us if is_elsewhere else cause is DuplicateCause.SLOW_RECEIVER
            )
            self._count(duplicate, is_lasting=is_lasting)

    def _cause(self, sent: _Sent, elapsed_ns: int, apart_ns: int) -> DuplicateCause:
        if sent.answered_us - sent.sent_us >= self._late_us:
            return DuplicateCause.SLOW_RECEIVER
        if sent.answered_us - sent.due_us >= self._late_us:
            return DuplicateCause.DELAYED
        if apart_ns - elapsed_ns > min(CLOCKS_APART_MAX_S * NS, sent.repeat_interval_ns // 2):
            return DuplicateCause.CLOCKS
        return self._fault_of_cluster() or (
            DuplicateCause.COLLISION if abs(apart_ns) < COLLISION_NS else DuplicateCause.GOSSIP
        )

    def _count(self, duplicate: _Duplicate, *, is_lasting: bool) -> None:
        now_us, occasions_us = duplicate.seen_us, self._occasions_us
        self._counts[duplicate.cause] += 1
        self._latest.append(duplicate)
        if not occasions_us or now_us - occasions_us[-1] >= _OCCASION_US:
            occasions_us.append(now_us)
        is_warned = now_us < self._warned_until_us
        is_frequent = len(occasions_us) == _OCCASIONS and now_us - occasions_us[0] <= _OCCASIONS_WITHIN_US
        if is_warned or is_frequent or is_lasting:
            self._warned_until_us = now_us + _OVER_US
        if not is_warned:
            for duplication in self.going_on():
                attrs = {"integration": duplication.integration, "likely_cause": duplication.advice}
                text = "Several members send the same notifications"
                if duplication.cause == DuplicateCause.UNANSWERED:
                    text = "Notifications may arrive several times"
                self._log.warning(text, extra={"attrs": attrs})

    def metrics(self) -> Iterator[Family]:
        yield Family(
            "amfast_notifications_duplicated_total",
            "counter",
            "Notifications of this node that another member has sent again, by the likely cause. "
            "The cause `unanswered` counts attempts without an answer, which may have arrived.",
            [((cause.value,), count) for cause, count in self._counts.items()],
            ("cause",),
        )

"""The record: which alerts of one group an integration was notified of, and which are undelivered.

Alertmanager's entry has only the last *message*, and amfast's promises need the last notified state of each *alert*. So
a record has *notes* for the alerts that the entry does not cover. A steady group has none.

For example, db1 is paged at 10:00 and silenced, which makes it ``pending``. At 10:05 a message has only db2, and so has
the entry. Then db1 ends under the silence. Because of the note its group keeps it, and sends its resolution afterwards.

Alerts are named by their hashes. A note that is a plain set holds until a later entry lists its alert, so it does not
depend on the clocks of the nodes. ``formats.py`` says where each note is stored.
"""

from collections.abc import Collection, Iterable, Mapping
from copy import replace
from itertools import chain, filterfalse, repeat
from types import MappingProxyType
from typing import Final

from msgspec import Struct
from msgspec.structs import astuple

from amfast._ext.codec.pb import EntryFields
from amfast.model.timestamp import NS
from amfast.notify.log.facts import Unsigned
from amfast.notify.log.receiver_data import announced_in

Hashes = frozenset[int]
Times = Mapping[int, int]
"""Wall times, by the hashes of alerts."""
NO_HASHES: Final[Hashes] = frozenset()
NO_TIMES: Final[Times] = MappingProxyType({})
RESOLVED_KEPT_NS: Final = 1500 * NS
"""This covers the 15 minutes in which Prometheus sends a resolution again, and the wait for the flush after them."""
_MESSAGES_MAX: Final = 30
"""The resolutions of this many messages are remembered."""


class Lost(Struct, frozen=True):
    """The alerts that were last given up, after they had ended without arriving."""

    hashes: frozenset[Unsigned]
    at_ns: int
    is_refused: bool
    """Whether the service has rejected their message permanently, as for its size."""


class Partial(Struct, frozen=True):
    """A mail that reached some recipients, and was rejected for others. The entry is written only when all have it.

    Say Bob's mailbox is full. At 0 s Ann gets the mail, and Bob is tried again and again. At 40 s another alert joins
    the group. The retries have it, but go to Bob alone: Ann gets it with the flush at 300 s, as if nobody were
    rejected.
    """

    recipients: frozenset[str]
    firing: tuple[Unsigned, ...]
    resolved: tuple[Unsigned, ...]
    at_ns: int
    follows_ns: int
    """The timestamp of the entry when the mail was sent. If that has changed, all were notified since."""


class Record(Struct, frozen=True):
    """The entry of the notification log, and the notes."""

    entry: EntryFields | None = None
    left_out: Hashes = NO_HASHES
    """Alerts that were sent as firing, and that the entry lacks. The next flush finds out whether that matters."""
    pending: Hashes = NO_HASHES
    """Muted or unconfirmed alerts that may have been sent as firing. Their group keeps them for their resolution."""
    undelivered: Hashes = NO_HASHES
    """Alerts whose first notification is queued or being retried. It stays due when they resolve."""
    maybe_fired: Hashes = NO_HASHES
    """Alerts that an unanswered attempt had as firing, for as long as its message waits or they are pending."""
    resolved_ns: Times = NO_TIMES
    """When a message before the entry's own had each alert as resolved."""
    ended_ns: Times = NO_TIMES
    """The ends that peers have to know too: those of acknowledged alerts, and those that the entry does not show."""
    corrected_ns: Times = NO_TIMES
    """When the fallback was notified of each alert as resolved, if this integration was notified of it as firing since.
    """
    lost: Lost | None = None
    last_partial: Partial | None = None
    named_ns: Times = NO_TIMES
    """When a storm notice named each alert as resolved, in place of its own message (``decision/storms.py``)."""

    @property
    def has_notes(self) -> bool:
        return any(astuple(self)[1:])

    # What the integration was notified of

    @property
    def firing(self) -> tuple[int, ...]:
        """The alerts that the last message had as firing."""
        return () if self.entry is None else self.entry.firing

    @property
    def resolved(self) -> tuple[int, ...]:
        """The alerts that the last message had as resolved."""
        return () if self.entry is None else self.entry.resolved

    @property
    def at_ns(self) -> int:
        """The time of the last message; 0 if there was none."""
        return 0 if self.entry is None else self.entry.timestamp_ns

    @property
    def omitted(self) -> Hashes:
        """The alerts that were sent as firing, although the entry need not have them."""
        return united(self.left_out, self.pending)

    @property
    def notified(self) -> Hashes:
        """The alerts that were last notified as firing."""
        return self.left_out.union(self.pending, self.firing)

    @property
    def notified_or_due(self) -> Hashes:
        return self.left_out.union(self.pending, self.undelivered, self.firing)

    @property
    def unlogged_ends(self) -> Hashes:
        """The alerts that the entry has as firing, although an end was noted since that was not sent or confirmed."""
        later = frozenset(alert_hash for alert_hash, at_ns in self.ended_ns.items() if at_ns > self.at_ns)
        return later and later.intersection(self.firing)

    @property
    def rejected(self) -> Hashes:
        """The lost alerts for which the service would reject any further message too."""
        return self.lost.hashes if self.lost is not None and self.lost.is_refused else NO_HASHES

    @property
    def partial(self) -> Partial | None:
        """The mail that has reached some recipients since all were last notified."""
        partial = self.last_partial
        return partial if partial is not None and partial.follows_ns == self.at_ns else None

    def recovered_ns(self, hashes: Iterable[int]) -> dict[int, int]:
        """When each of these alerts was last notified as resolved, unless it was notified as firing since."""
        closed = frozenset(hashes).difference(self.left_out, self.pending, self.firing)
        last = dict.fromkeys(closed.intersection(self.resolved), self.at_ns)
        notes = self.resolved_ns, self.ended_ns, self.named_ns
        return latest(last, *[among(times_ns, closed) for times_ns in notes])

    # Changes

    def with_undelivered(self, hashes: Collection[int]) -> Record:
        if not hashes:
            return self
        undelivered = self.undelivered.union(hashes) if self.undelivered else frozenset(hashes)
        return replace(self, undelivered=undelivered)

    def without_undelivered(self, hashes: Iterable[int]) -> Record:
        return replace(self, undelivered=self.undelivered.difference(hashes)) if self.undelivered else self

    def with_pending(self, hashes: Collection[int]) -> Record:
        if not hashes:
            return self
        is_known = self.pending.issuperset(hashes)
        return replace(self, pending=self.pending if is_known else united(self.pending, frozenset(hashes)))

    def with_ends(self, hashes: Collection[int], at_ns: int) -> Record:
        return replace(self, ended_ns={**self.ended_ns, **dict.fromkeys(hashes, at_ns)}) if hashes else self

    def with_named(self, hashes: Collection[int], at_ns: int) -> Record:
        return replace(self, named_ns={**self.named_ns, **dict.fromkeys(hashes, at_ns)}) if hashes else self

    def merge(self, entry: EntryFields, now_ns: int, *, is_of_go_member: bool = False) -> Record:
        """Merge a later entry, which ends the notes on its alerts, and what only the old entry said becomes notes.

        The notes take no more memory than the old entries did, whatever peers send.
        """
        listed = frozenset(chain(entry.firing, entry.resolved))
        # A difference would need a second set of all alerts.
        left_out = frozenset(filterfalse(listed.__contains__, self.firing))
        undelivered, resolved_ns = self.undelivered, self.resolved_ns
        if undelivered:
            # A peer whose flush has found an alert ended lists it as resolved, even if nobody has announced it.
            undelivered = undelivered.difference(entry.firing if is_of_go_member else announced_in(entry))
        if self.resolved not in ((), entry.resolved) and self.at_ns > now_ns - RESOLVED_KEPT_NS:
            resolved_ns = _of_last_messages(
                dict(chain(resolved_ns.items(), zip(self.resolved, repeat(self.at_ns))))
            )
        if resolved_ns and not resolved_ns.keys().isdisjoint(entry.firing):
            resolved_ns = among(resolved_ns, resolved_ns.keys() - entry.firing)
        return replace(
            self,
            entry=entry,
            left_out=left_out or self.left_out - listed or NO_HASHES,
            pending=self.pending if self.pending.isdisjoint(listed) else self.pending - listed,
            undelivered=undelivered,
            maybe_fired=self.maybe_fired and (self.maybe_fired & self.pending) - listed,
            resolved_ns=resolved_ns,
        )

    def crossed(self, first: EntryFields | Partial, second: EntryFields) -> Record:
        """Have the alerts on which two messages disagree notified again, as nobody knows which message arrived last."""
        doubtful = frozenset(first.firing).intersection(second.resolved)
        doubtful |= frozenset(first.resolved).intersection(second.firing)
        if self.entry is None or not doubtful:
            return self
        entry = self.entry._replace(
            firing=tuple(alert_hash for alert_hash in self.firing if alert_hash not in doubtful),
            resolved=tuple(alert_hash for alert_hash in self.resolved if alert_hash not in doubtful),
        )
        return replace(self, entry=entry, left_out=self.left_out | doubtful)


NO_RECORD: Final = Record()


def united(first: Hashes, second: Hashes) -> Hashes:
    """The union of two sets. Mostly one is empty, and ``|`` would copy the other, which takes megabytes in a flood."""
    return first | second if first and second else first or second


def latest(*sources: Times) -> dict[int, int]:
    """The latest time that any source has for each alert."""
    times_ns: dict[int, int] = {}
    for source in sources:
        for alert_hash, at_ns in source.items():
            times_ns[alert_hash] = max(at_ns, times_ns.get(alert_hash, 0))
    return times_ns


def among(times_ns: Times, hashes: Iterable[int]) -> Times:
    """The times of those alerts that have one."""
    return times_ns and {alert_hash: times_ns[alert_hash] for alert_hash in hashes if alert_hash in times_ns}


def _of_last_messages(resolved_ns: Times) -> Times:
    if len(times_ns := set(resolved_ns.values())) <= _MESSAGES_MAX:
        return resolved_ns
    oldest_ns = sorted(times_ns)[-_MESSAGES_MAX]
    return {alert_hash: at_ns for alert_hash, at_ns in resolved_ns.items() if at_ns >= oldest_ns}

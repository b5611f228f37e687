"""Remembers since when notifications have failed, so that restarts and peers go on counting from there.

There are two clocks. An *outage* belongs to an integration. It begins when a notification of any group is overdue, and
only a success or new settings end it (``health.py``), so alerts that come and go add up. A *failure* belongs to the
notification of one group, and is kept only for a fallback. It runs on while other groups succeed, as a service may
fail on one message and accept all others.

Both are replicated facts (``log/facts.py``).
"""

from copy import replace
from enum import StrEnum
from typing import Final

from msgspec import Struct

from amfast._ext.codec.pb import EntryFields
from amfast.notify.log.facts import Fact, Facts, Unsigned, standalone_key, subject_of
from amfast.notify.log.log_keys import IntegrationName, Key
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.log.receiver_data import WARNING, texts_in
from amfast.notify.log.writer import writer_of

NOTHING_WRITTEN: Final = "the service has nothing to resolve, so nothing was written"
"""A notification with this warning ends no outage, as it does not show that the service accepts pages again."""
_KEPT_NS: Final = 2 * 86_400 * 10**9
_OUTAGE_KEPT_NS: Final = 15 * _KEPT_NS
_ERROR_CHARS_MAX: Final = 300
_KEY_CHARS_MAX: Final = 500


# The outage of an integration, which is the replicated part of its health record. The key of any group names it.


class SetAside(StrEnum):
    """Why an outage no longer counts, although no delivery has shown that its cause is gone."""

    CHANGED = "changed"
    """Some node has got other settings. The outage still holds at the nodes that have the old ones."""
    REMOVED = "removed"
    """Like ``CHANGED``, but the integration that failed is gone from this index, and another one has moved there."""
    CUT_OFF = "cut off"
    """The node that got no answer could not reach its peers either, so its own network may have been the cause.

    The outage still holds at any other node that has failed too.
    """


class LoggedOutage(Struct, frozen=True, omit_defaults=True):
    """The outage of an integration. ``node`` and ``is_of_peer`` come from the signature of its log entry."""

    since_ns: Unsigned
    down_ns: Unsigned
    """When the service first failed, other than by rejecting a message permanently; 0 if it has not.

    A fallback counts from here. That one message was too large must not shorten the time that another one gets.
    """
    send_resolved: bool
    error: str = ""
    """The error with which the outage began."""
    settings: str = ""
    """See :func:`amfast.config.integration_digests.settings_digest`."""
    node: str = ""
    group_key: str = ""
    """The group with which the outage began, so that a retest can take the same address."""
    set_aside: SetAside | None = None
    overdue_ns: Unsigned = 0
    """Since when the notification was overdue, if other groups have succeeded between then and ``since_ns``."""
    address: str = ""
    """See :func:`amfast.config.integration_digests.address_digest`."""
    is_unreached: bool = False
    """Whether the outage began without any answer of the service."""
    is_of_peer: bool = False
    is_throttled: bool = False
    """Whether the service has only answered with "too many requests"."""
    is_over: bool = False
    """Only :func:`has_ended_since` and :func:`error_before_end` see an outage that is over."""

    @property
    def is_of_other_settings(self) -> bool:
        return self.set_aside in (SetAside.CHANGED, SetAside.REMOVED)


OUTAGES: Final = Facts("outage", LoggedOutage)
"""An outage has a standalone key, because ``outage_changes.py`` has its own rules for moving it."""


def integration_of(fact: Fact[LoggedOutage]) -> IntegrationName:
    """The integration that an outage belongs to."""
    receiver, _, kind, index = subject_of(fact.entry)
    return receiver.decode(errors="replace"), kind, index


def logged_outage(nflog: NotificationLog, key: Key) -> LoggedOutage | None:
    """The outage of an integration; None if it has none."""
    fact = OUTAGES.get(nflog, standalone_key(OUTAGES.name, *key[1:]))
    if fact is None or fact.value.is_over or not fact.value.since_ns:
        return None
    error, node = fact.value.error[:_ERROR_CHARS_MAX], writer_of(fact.entry).name
    return replace(fact.value, error=error, node=node, is_of_peer=nflog.is_of_peer(fact.entry))


def outage_changes(nflog: NotificationLog) -> int:
    """A number that grows when any node begins or ends an outage."""
    return nflog.changes_of(standalone_key(OUTAGES.name, "", "")[1])


def write_outage(nflog: NotificationLog, key: Key, outage: LoggedOutage) -> None:
    """Replace the outage of an integration."""
    error, group_key = outage.error[:_ERROR_CHARS_MAX], outage.group_key[:_KEY_CHARS_MAX]
    stored = replace(outage, error=error, group_key=group_key, node="", is_of_peer=False)
    OUTAGES.put(nflog, standalone_key(OUTAGES.name, *key[1:]), stored, _OUTAGE_KEPT_NS)


def set_outage_aside(nflog: NotificationLog, key: Key, outage: LoggedOutage, why: SetAside) -> None:
    """Keep an outage only as a warning. Only new settings also stop the clock of a fallback."""
    down_ns = outage.down_ns if why is SetAside.CUT_OFF else 0
    write_outage(nflog, key, replace(outage, down_ns=down_ns, set_aside=why))


def renew_outage(nflog: NotificationLog, key: Key, now_ns: int) -> None:
    """Write an outage again before its entry expires. A pager that nobody tries for a week is still failing."""
    fact = OUTAGES.get(nflog, standalone_key(OUTAGES.name, *key[1:]))
    if fact and fact.needs_renewal(now_ns) and (outage := logged_outage(nflog, key)):
        write_outage(nflog, key, outage)


def outage_since_ns(nflog: NotificationLog, key: Key) -> int | None:
    """See :attr:`LoggedOutage.down_ns`; None if the integration has no such outage."""
    fact = OUTAGES.get(nflog, standalone_key(OUTAGES.name, *key[1:]))
    return (fact.value.down_ns or None) if fact else None


def clock_since_ns(nflog: NotificationLog, key: Key, failing_ns: int) -> int:
    """The time from which ``fallback_after`` counts for a notification that has failed from ``failing_ns`` on."""
    return min(failing_ns, outage_since_ns(nflog, key) or failing_ns)


def has_ended_since(nflog: NotificationLog, key: Key, began_ns: int, now_ns: int) -> bool:
    """Whether an outage has ended after an attempt began, whose failure is then outdated."""
    fact = OUTAGES.get(nflog, standalone_key(OUTAGES.name, *key[1:]))
    if fact is None or not (fact.value.is_over or fact.value.set_aside is SetAside.CUT_OFF):
        return False
    return began_ns < fact.entry.timestamp_ns <= now_ns


def end_outage(nflog: NotificationLog, key: Key) -> None:
    """Note that an integration has accepted a message, or is gone."""
    if (outage := logged_outage(nflog, key)) is not None:
        error = "" if outage.is_throttled else outage.error  # A throttled notification stays queued.
        ended = LoggedOutage(outage.since_ns, 0, False, error, group_key=outage.group_key, is_over=True)
        write_outage(nflog, key, ended)


def error_before_end(nflog: NotificationLog, key: Key, after_ns: int) -> str:
    """The error with which this group began an outage after ``after_ns``, if that outage is over.

    The success of any other group ends an outage, and says nothing about this one.
    """
    fact = OUTAGES.get(nflog, standalone_key(OUTAGES.name, *key[1:]))
    if fact is None or not fact.value.is_over or fact.value.since_ns <= after_ns:
        return ""
    is_of_group = fact.value.group_key == key[0].decode(errors="replace")[:_KEY_CHARS_MAX]
    return fact.value.error if is_of_group else ""


def end_outage_by_entry(nflog: NotificationLog, entry: EntryFields) -> None:
    """End an outage if a peer's entry shows a later success. Alertmanager ends no outages."""
    outage = logged_outage(nflog, entry[:4])
    # Without send_resolved, the end of a group is logged although nothing is sent. So may a muted group be.
    if (
        outage
        and (entry.firing or (entry.resolved and outage.send_resolved))
        and entry.timestamp_ns > max(outage.since_ns, outage.down_ns)
        and texts_in(entry.receiver_data).get(WARNING) != NOTHING_WRITTEN
    ):
        end_outage(nflog, entry[:4])


# The failure of one group's notification


class LoggedFailure(Struct, frozen=True, omit_defaults=True):
    """Since when the notification of some alerts of a group has failed."""

    since_ns: Unsigned
    after_ns: Unsigned
    """Identifies the group's log entry at that time. Any other entry means that a node has succeeded since."""
    alerts: tuple[Unsigned, ...]
    is_over: bool = False
    """Whether all these alerts are resolved or muted by now."""


FAILURES: Final = Facts("failure", LoggedFailure, outlasts_retention=True)


def _undelivered(nflog: NotificationLog, key: Key) -> LoggedFailure | None:
    """A group's last failure, unless any node has succeeded since."""
    fact = FAILURES.get(nflog, key)
    return fact.value if fact and fact.value.after_ns == _entry_id(nflog.peek(key)) else None


def failing_since_ns(nflog: NotificationLog, key: Key) -> int | None:
    """The wall time since which a group's notifications to an integration fail; None if any node has succeeded."""
    failure = _undelivered(nflog, key)
    return failure.since_ns if failure and failure.alerts and not failure.is_over else None


def has_failed(nflog: NotificationLog, key: Key) -> bool:
    """Whether an integration has failed without a success since, for any group or for this one."""
    return bool(outage_since_ns(nflog, key) or failing_since_ns(nflog, key))


def last_failure_ns(nflog: NotificationLog, key: Key) -> int | None:
    """When a group's last failure began, even if its alerts are resolved by now."""
    fact = FAILURES.get(nflog, key)
    return fact.value.since_ns if fact else None


def failed_alerts(nflog: NotificationLog, key: Key) -> tuple[int, ...]:
    """The hashes of the alerts with which a group's failure began; none once the failure is over."""
    failure = _undelivered(nflog, key)
    return failure.alerts if failure and not failure.is_over else ()


def undelivered_alerts(nflog: NotificationLog, key: Key) -> tuple[int, ...]:
    """The alerts of a group's last failure, even if they are resolved or muted by now; none after a success."""
    failure = _undelivered(nflog, key)
    return failure.alerts if failure else ()


def record_failure(nflog: NotificationLog, key: Key, since_ns: int, new: tuple[int, ...]) -> None:
    """Note that the ``new`` alerts cannot be notified. The note counts until the log has another entry for the key."""
    failure = LoggedFailure(since_ns, _entry_id(nflog.peek(key)), tuple(sorted(new)))
    FAILURES.put(nflog, key, failure, _KEPT_NS)


def forget_failure(nflog: NotificationLog, key: Key, over: tuple[int, ...]) -> None:
    """Forget a failure whose alerts are all among the resolved or muted ones in ``over``.

    A node that merely does not have the alerts must leave the failure to its peers.
    """
    fact = FAILURES.get(nflog, key)
    if fact and not fact.value.is_over and frozenset(over).issuperset(fact.value.alerts):
        FAILURES.put(nflog, key, replace(fact.value, is_over=True), _KEPT_NS)


def _entry_id(entry: EntryFields | None) -> int:
    """The timestamp of an entry, within 64 bits. It is not compared by size, as the clocks of nodes differ."""
    return 0 if entry is None else entry.timestamp_ns % (1 << 64)

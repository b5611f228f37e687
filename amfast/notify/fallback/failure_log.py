"""Stores since when one group's notification to a primary has failed, as a replicated fact (``log/facts.py``).

Unlike an integration's outage, such a *failure* runs on while other groups succeed, as a service may fail on one
message and accept all others.
"""

from copy import replace
from typing import Final

from msgspec import Struct

from amfast._ext.codec.pb import EntryFields
from amfast.notify.log.facts import Facts, Unsigned
from amfast.notify.log.log_keys import Key
from amfast.notify.log.nflog import NotificationLog

_KEPT_NS: Final = 2 * 86_400 * 10**9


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


def last_failure_ns(nflog: NotificationLog, key: Key) -> int | None:
    """When a group's last failure began, even if its alerts are resolved by now."""
    fact = FAILURES.get(nflog, key)
    return fact.value.since_ns if fact else None


def undelivered_alerts(nflog: NotificationLog, key: Key, *, even_if_over: bool) -> tuple[int, ...]:
    """The hashes of the alerts with which a group's last failure began; none after a success."""
    failure = _undelivered(nflog, key)
    return failure.alerts if failure and (even_if_over or not failure.is_over) else ()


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

"""When an integration is failing: from the moment a notification is overdue until one is delivered.

A notification is overdue when an attempt has failed, or has had no answer for ten seconds. The health check, the
summary, ``/api/v2/receivers``, the metrics and the fallback all go by this. The fallback has one exception, which
:attr:`amfast.notify.health.failure_log.LoggedOutage.down_ns` explains.

A notification that the service throttles is only queued, until the destination has taken nothing for two minutes, or
has throttled this one for ten. Its outage is in the log from the start all the same, as a fallback counts from there.

An example. The pager answers 401 at 03:00, and the alert resolves at 03:02. Nothing is left to send, but the pager is
still failing at noon, on every node and after a restart, because its outage is an entry of the notification log
(``failure_log.py``). That ends when any node delivers anything to it, or its configuration changes. If the pager takes
other messages and refuses only one group's, it is failing for as long as that notification is overdue.
"""

from collections import Counter
from collections.abc import Iterable, Iterator
from copy import replace
from functools import partial
from typing import NamedTuple

from amfast._ext.codec.pb import EntryFields
from amfast.config.integration_digests import address_digest, address_templates, settings_digest
from amfast.config.types import IntegrationConfig
from amfast.model.pace import Destination, DestinationOf
from amfast.notify.health.attempts import Attempt, Attempts, TrackedIntegration
from amfast.notify.health.failure_log import (
    LoggedOutage,
    SetAside,
    has_ended_since,
    logged_outage,
    write_outage,
)
from amfast.notify.log.log_keys import IntegrationName, Key, key_of_integration, log_key
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.queue.outage import THROTTLED_MAX_US
from amfast.runtime.clock import Clock


class Failing(NamedTuple):
    """Since when an integration is failing, and why."""

    since_ns: int
    error: str
    attempt: Attempt | None = None
    """This node's latest attempt of a notification that is overdue; None if only the log shows the failure."""
    node: str = ""
    """Without an attempt, the node that has written the log's entry."""
    is_throttled: bool = False
    """Whether the log shows that the service has throttled every attempt for two minutes."""


def failing(
    nflog: NotificationLog, name: IntegrationName, attempts: Attempts, clock: Clock, taken_us: int = 0
) -> Failing | None:
    """How an integration is failing; None if it is not. ``taken_us`` is when its destination last took a message."""
    now_us = clock.monotonic_us()
    zero_ns = clock.now_ns() - now_us * 1000  # Monotonic time was 0 at this wall time.

    outage = _outage_in_force(nflog, name, attempts)
    if outage is not None and outage.is_throttled:
        since_us = (outage.since_ns - zero_ns) // 1000
        if abs(now_us - since_us) < THROTTLED_MAX_US or taken_us > max(since_us, 0):
            outage = None
    overdue = attempts.all_overdue(now_us, partial(_is_made_good, nflog, name, attempts))
    if not overdue:
        if outage is None:
            return None
        return Failing(
            outage.overdue_ns or outage.since_ns,
            outage.error or "a notification has failed",
            node=outage.node,
            is_throttled=outage.is_throttled,
        )
    since_ns = zero_ns + min(attempt.first_began_us for attempt in overdue) * 1000
    if outage is not None:
        since_ns = min(since_ns, outage.overdue_ns or outage.since_ns)
    return Failing(
        since_ns, overdue[0].trouble(now_us), overdue[0], is_throttled=bool(outage and outage.is_throttled)
    )


def _outage_in_force(
    nflog: NotificationLog, name: IntegrationName, attempts: Attempts
) -> LoggedOutage | None:
    outage = logged_outage(nflog, key_of_integration(name))
    if outage is None or outage.set_aside is None:
        return outage
    if outage.set_aside is SetAside.CUT_OFF:
        has_failed_here_too = outage.is_of_peer and attempts.failed_ns >= outage.since_ns
        return outage if has_failed_here_too else None
    has_same_settings = attempts.config is not None and outage.settings == settings_digest(attempts.config)
    return outage if has_same_settings else None


def untried_outage(nflog: NotificationLog, name: IntegrationName, attempts: Attempts) -> LoggedOutage | None:
    """The outage that is set aside, while nothing shows yet that its cause is gone."""
    outage = logged_outage(nflog, key_of_integration(name))
    if outage is None or outage.set_aside is SetAside.REMOVED:
        return None
    return None if _outage_in_force(nflog, name, attempts) else outage


def _is_made_good(
    nflog: NotificationLog, name: IntegrationName, attempts: Attempts, group_key: str, attempt: Attempt
) -> bool:
    """Whether a group has had a notification of which this node did not know when it began an attempt."""
    entry = nflog.peek(log_key(group_key, *name))
    return entry is not None and was_sent(entry, attempts) and entry.timestamp_ns != attempt.entry_ns


def was_sent(entry: EntryFields, attempts: Attempts) -> bool:
    """Whether an entry stands for a message. Without ``send_resolved`` the end of a group is only logged."""
    return bool(entry.firing) or attempts.config is None or attempts.config.send_resolved


def outage_of(attempts: Attempts, key: Key, attempt: Attempt) -> LoggedOutage:
    """The outage that a failed attempt would begin, still without its times."""
    return LoggedOutage(
        since_ns=0,
        down_ns=0,
        send_resolved=attempts.config is None or attempts.config.send_resolved,
        error=attempt.error,
        group_key=key[0].decode(errors="replace"),
        is_unreached=attempt.is_unreached,
        is_throttled=attempt.throttled_in is not None,
    )


def note_overdue(
    nflog: NotificationLog, name: IntegrationName, attempts: Attempts, outage: LoggedOutage, now_ns: int
) -> None:
    """Begin an outage, unless it is known or a success has followed the failure."""
    key = key_of_integration(name)
    in_force = _outage_in_force(nflog, name, attempts)
    logged = logged_outage(nflog, key)
    attempts.failed_ns = now_ns
    # A time in the future comes from a wrong clock, and must not put off the fallback.
    if in_force is not None and max(in_force.since_ns, in_force.down_ns) <= now_ns:
        is_worse = in_force.is_throttled and not outage.is_throttled
        if not is_worse and (in_force.down_ns or not outage.down_ns):
            return
        outage = replace(
            outage,
            since_ns=in_force.since_ns,
            down_ns=in_force.down_ns or outage.down_ns,
            overdue_ns=in_force.overdue_ns,
            is_throttled=in_force.is_throttled and outage.is_throttled,
        )
    elif has_ended_since(nflog, key, outage.since_ns, now_ns):
        return
    elif logged is not None and 0 < logged.down_ns <= now_ns and logged.set_aside is SetAside.CUT_OFF:
        outage = replace(outage, down_ns=logged.down_ns)
    if (config := attempts.config) is not None:
        outage = replace(outage, settings=settings_digest(config), address=address_digest(config))
    write_outage(nflog, key, outage)


def note_abandoned(
    nflog: NotificationLog,
    name: IntegrationName,
    attempts: Attempts,
    destination: DestinationOf,
    key: Key,
    attempt: Attempt,
    clock: Clock,
) -> None:
    """Note that a notification was overdue until its alerts ended or were muted.

    If its message was refused, that is a lost page whatever has arrived for other groups. If the service, its address
    or the credentials were at fault, a delivery since shows that they are mended, unless templates may have chosen
    another address for it.
    """
    now_ns = clock.now_ns()
    zero_ns = now_ns - clock.monotonic_us() * 1000
    if not attempt.error or _is_made_good(nflog, key[1:], attempts, key[0].decode(), attempt):
        return
    if attempt.on_abandoned is not None:
        attempt.on_abandoned()
    if attempt.is_outdated:
        return
    began_ns = zero_ns + (attempt.began_us or 0) * 1000
    # A peer may have delivered the message, and then have logged the end of its group over that entry.
    entry = nflog.peek(key)
    logged = logged_outage(nflog, key_of_integration(name))
    is_left_to_peer = entry is not None and entry.timestamp_ns > began_ns and nflog.is_of_peer(entry)
    is_of_network = attempt.is_unreached and logged is not None and logged.set_aside is SetAside.CUT_OFF
    is_of_service = attempt.outage is not None or attempt.is_misdirected
    if not (is_left_to_peer or is_of_network or (is_of_service and has_one_address(attempts, destination))):
        began_ns = now_ns
    outage = outage_of(attempts, key, attempt)
    overdue_ns = zero_ns + attempt.first_began_us * 1000
    note_overdue(nflog, name, attempts, replace(outage, since_ns=began_ns, overdue_ns=overdue_ns), now_ns)


def has_one_address(attempts: Attempts, destination: DestinationOf) -> bool:
    """Whether no template chooses where the messages of an integration go, or to whom."""
    return isinstance(destination, Destination) and not (
        attempts.config and address_templates(attempts.config)
    )


def named_integrations(
    receiver: str, integrations: Iterable[TrackedIntegration]
) -> Iterator[tuple[IntegrationName, IntegrationConfig, Attempts]]:
    """The integrations of a receiver, each with its name."""
    counts: Counter[str] = Counter()
    for config, attempts in integrations:
        yield (receiver, config.kind, counts[config.kind]), config, attempts
        counts[config.kind] += 1

"""When an integration is failing: from the moment a notification is overdue until one is delivered.

A notification is overdue when an attempt has failed, or has had no answer for ten seconds. The health, the summary,
``/api/v2/receivers``, the metrics and the fallback all go by this. The fallback has one exception, which
:attr:`amfast.notify.failure_log.LoggedOutage.down_ns` explains.

An example. The pager answers 401 at 03:00, and the alert resolves at 03:02. Nothing is left to send, but the pager is
still failing at noon, on every node and after a restart, because its outage is an entry of the notification log
(``failure_log.py``). That ends when any node delivers anything to it, or its configuration changes. If the pager takes
other messages and refuses only one group's, it is failing for as long as that notification is overdue.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Generator, Iterable, Iterator, Mapping, Sequence
from functools import partial
from typing import Final, NamedTuple

from amfast._ext.codec.pb import EntryFields
from amfast.config.integration_digests import settings_digest
from amfast.config.template_marks import TEMPLATE_MARK
from amfast.config.types import IntegrationConfig
from amfast.model.pace import Destination, DestinationOf
from amfast.notify.attempts import Attempt, Attempts, Known
from amfast.notify.failure_log import (
    LoggedOutage,
    end_outage,
    has_succeeded_since,
    logged_outage,
    outage_of_entry,
    write_outage,
)
from amfast.notify.nflog import NotificationLog
from amfast.notify.pending_resolved import Key
from amfast.notify.writer import writer_of
from amfast.runtime.clock import Clock
from amfast.runtime.slices import portions

_RECIPIENT_KEYS: Final = (
    *("to", "channel", "room_id", "routing_key", "responders", "project"),
    *("to_user", "to_party", "to_tag", "topic_arn", "target_arn", "phone_number"),
)
"""These keys of integrations choose among the recipients behind one destination."""
IntegrationName = tuple[str, str, int]
"""An integration is named by its receiver, its kind and its index."""


class Failing(NamedTuple):
    """Since when an integration is failing, and why."""

    since_ns: int
    error: str
    attempt: Attempt | None = None
    """This node's latest attempt of a notification that is overdue; None if only the log shows the failure."""
    node: str = ""
    """Without an attempt, the node that has written the log's entry."""


def failing(
    nflog: NotificationLog, name: IntegrationName, attempts: Attempts, clock: Clock
) -> Failing | None:
    """How an integration is failing; None if it is not."""
    now_us = clock.monotonic_us()
    zero_ns = clock.now_ns() - now_us * 1000  # Monotonic time was 0 at this wall time.

    outage = _outage_in_force(nflog, name, attempts)
    attempt = attempts.overdue(now_us, partial(_is_made_good, nflog, name, attempts, zero_ns))
    if attempt is None:
        return outage and Failing(
            outage.overdue_ns or outage.since_ns,
            outage.error or "a notification has failed",
            node=outage.node,
        )
    since_ns = zero_ns + attempt.first_began_us * 1000
    return Failing(
        min(since_ns, outage.overdue_ns or outage.since_ns) if outage else since_ns,
        attempt.trouble(now_us),
        attempt,
    )


def _outage_in_force(
    nflog: NotificationLog, name: IntegrationName, attempts: Attempts
) -> LoggedOutage | None:
    outage = logged_outage(nflog, (b"", *name))
    if outage is None or not outage.is_set_aside:
        return outage
    return outage if attempts.config and outage.settings == settings_digest(attempts.config) else None


def untried_outage(nflog: NotificationLog, name: IntegrationName, attempts: Attempts) -> LoggedOutage | None:
    """The outage that only a change of settings has ended. Nothing shows yet that the new ones work."""
    outage = logged_outage(nflog, (b"", *name))
    return None if outage is None or outage.is_removed or _outage_in_force(nflog, name, attempts) else outage


def _is_made_good(
    nflog: NotificationLog,
    name: IntegrationName,
    attempts: Attempts,
    zero_ns: int,
    group_key: str,
    attempt: Attempt,
) -> bool:
    """Whether some node has notified a group since an attempt of this node began."""
    entry = nflog.peek((group_key.encode(), *name))
    began_ns = zero_ns + (attempt.began_us or 0) * 1000
    return entry is not None and was_sent(entry, attempts) and writer_of(entry).at_ns > began_ns


def was_sent(entry: EntryFields, attempts: Attempts) -> bool:
    """Whether an entry stands for a message. Without ``send_resolved`` the end of a group is only logged."""
    return bool(entry.firing) or attempts.config is None or attempts.config.send_resolved


def outage_of(attempts: Attempts, key: Key, error: str, began_ns: int, *, is_down: bool) -> LoggedOutage:
    """The outage that a failure at ``began_ns`` would begin."""
    config = attempts.config
    send_resolved, group_key = config is None or config.send_resolved, key[0].decode(errors="replace")
    return LoggedOutage(began_ns, began_ns if is_down else 0, send_resolved, error, group_key=group_key)


def note_overdue(
    nflog: NotificationLog, name: IntegrationName, attempts: Attempts, new: LoggedOutage, now_ns: int
) -> None:
    """Begin an outage, unless it is known or a success has followed the failure."""
    key = b"", *name
    known = _outage_in_force(nflog, name, attempts)
    # A time in the future comes from a wrong clock, and must not put off the fallback.
    if known is not None and max(known.since_ns, known.down_ns) <= now_ns:
        if known.down_ns or not new.down_ns:
            return
        new = new._replace(since_ns=known.since_ns, overdue_ns=known.overdue_ns)
    elif has_succeeded_since(nflog, key, new.since_ns, now_ns):
        return
    write_outage(
        nflog, key, new._replace(settings=settings_digest(attempts.config) if attempts.config else "")
    )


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
    if attempt.error and not (
        attempt.is_outdated or _is_made_good(nflog, key[1:], attempts, zero_ns, key[0].decode(), attempt)
    ):
        began_ns = zero_ns + (attempt.began_us or 0) * 1000
        # A peer may have delivered the message, and then have logged the end of its group over that entry.
        entry = nflog.peek(key)
        is_left_to_peer = entry is not None and entry.timestamp_ns > began_ns and nflog.is_of_peer(entry)
        is_of_service = attempt.outage is not None or attempt.is_misdirected
        if not (is_left_to_peer or (is_of_service and has_one_address(attempts, destination))):
            began_ns = now_ns
        outage = outage_of(attempts, key, attempt.error, began_ns, is_down=False)
        overdue_ns = zero_ns + attempt.first_began_us * 1000
        note_overdue(nflog, name, attempts, outage._replace(overdue_ns=overdue_ns), now_ns)


def has_one_address(attempts: Attempts, destination: DestinationOf) -> bool:
    """Whether no template chooses where the messages of an integration go, or to whom."""
    recipients = [getattr(attempts.config, key, "") for key in _RECIPIENT_KEYS]
    return isinstance(destination, Destination) and TEMPLATE_MARK not in repr(recipients)


def named_integrations(
    receiver: str, known: Iterable[Known]
) -> Iterator[tuple[IntegrationName, IntegrationConfig, Attempts]]:
    """The integrations of a receiver, each with its name."""
    counts: Counter[str] = Counter()
    for config, attempts in known:
        yield (receiver, config.kind, counts[config.kind]), config, attempts
        counts[config.kind] += 1


def follow_configuration(
    nflog: NotificationLog, receiver: str, known: Sequence[Known], before: Sequence[Known]
) -> None:
    """Set the outages of the integrations that have changed aside. One that has only moved takes its outage along.

    They are not ended, because other nodes may keep the old settings, and this one may go back to them.
    """
    configs = {(b"", *name): config for name, config, _ in named_integrations(receiver, known)}
    # After a restart the earlier list is not known, but the last one may have moved up by a place.
    keys = configs.keys() | {(*key[:3], key[3] + 1) for key in configs}
    keys |= {(b"", *name) for name, _, _ in named_integrations(receiver, before)}
    outages = {key: outage for key in sorted(keys) if (outage := logged_outage(nflog, key))}
    settings = {key: settings_digest(config) for key, config in configs.items()} if outages else {}
    staying = {key for key, outage in outages.items() if outage.settings in ("", settings.get(key))}
    displaced = {outage.settings: outage for key, outage in outages.items() if key not in staying}
    for key in sorted(keys - staying):
        if (outage := displaced.pop(settings.get(key, ""), None)) is not None:
            write_outage(nflog, key, outage)
        elif key in outages and outages[key].settings in settings.values():
            end_outage(nflog, key)
        elif key in outages and not outages[key].is_set_aside:
            is_removed = any(config == configs.get(key) for config, _ in before)
            write_outage(
                nflog, key, outages[key]._replace(down_ns=0, is_set_aside=True, is_removed=is_removed)
            )


def follow_moves(
    nflog: NotificationLog, used: Mapping[str, Sequence[Known]], since_ns: int
) -> Generator[None, None, None]:
    """Give an integration the outage that its settings had in another place, if it is new since a time."""
    present = {
        name: (config, attempts)
        for receiver, known in used.items()
        for name, config, attempts in named_integrations(receiver, known)
    }
    left: dict[str, tuple[Key, LoggedOutage]] = {}
    with_past = set()
    for entries in portions(nflog.entries()):
        for entry in entries:
            key = outage_of_entry(entry)
            with_past.add((key or entry)[1:4])
            if (
                key
                and (outage := logged_outage(nflog, key))
                and (outage.is_set_aside or key[1:] not in present)
            ):
                left[outage.settings] = key, outage
        yield
    for name, (config, attempts) in present.items() if left else ():
        is_new = name not in with_past or attempts.changed_ns >= since_ns
        if is_new and (found := left.get(settings_digest(config))) and found[0][1:] != name:
            write_outage(nflog, (b"", *name), found[1]._replace(is_set_aside=False, is_removed=False))
            if found[0][1:] not in present:
                end_outage(nflog, found[0])
        yield

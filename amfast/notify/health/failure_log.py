"""Remembers since when notifications have failed, so that restarts and peers go on counting from there.

There are two clocks. An *outage* belongs to an integration. It begins when a notification of any group is overdue, and
only a success or new settings end it (``failing.py``), so alerts that come and go add up. A *failure* belongs to the
notification of one group, and is kept only for a fallback. It runs on while other groups succeed, as a service may
choke on one message and take all others.

Both are entries of the notification log, under receiver names that no integration uses. So they are on disk and
gossiped like any other, and Alertmanager carries them along without looking at them.
"""

from collections.abc import Mapping
from enum import StrEnum
from functools import lru_cache
from typing import Final, NamedTuple

from amfast._ext.codec.pb import EntryFields
from amfast.notify.log.log_keys import (
    ALL_GROUPS,
    FAILING,
    OUTAGE,
    Key,
    key_of_failure,
    key_of_integration,
    key_of_outage,
)
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.log.receiver_data import WARNING, texts_in, with_texts
from amfast.notify.log.writer import writer_of

NOTHING_WRITTEN: Final = "the service has nothing to resolve, so nothing was written"
"""A notification with this warning ends no outage, as it does not show that the service takes pages again."""
_KEPT_NS: Final = 86_400 * 10**9
_OUTAGE_KEPT_NS: Final = 15 * _KEPT_NS
_DIGITS_MAX: Final = 20
_ERROR_CHARS_MAX: Final = 300
_KEY_CHARS_MAX: Final = 500


# The outage of an integration. It is named by the key of any of its groups.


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


_SET_ASIDE: Final = {why.value: why for why in SetAside}


class LoggedOutage(NamedTuple):
    """The entry of an outage."""

    since_ns: int
    down_ns: int
    """When the service first failed, other than by refusing a message for good; 0 if it has not.

    A fallback counts from here. That one message was too large must not shorten the time that another one gets.
    """
    send_resolved: bool
    error: str = ""
    """The error with which it began."""
    settings: str = ""
    """See :func:`amfast.config.integration_digests.settings_digest`."""
    node: str = ""
    group_key: str = ""
    """The group with which it began, so that a retest can take the same address."""
    set_aside: SetAside | None = None
    overdue_ns: int = 0
    """Since when its notification was overdue, if other groups have succeeded between then and ``since_ns``."""
    address: str = ""
    """See :func:`amfast.config.integration_digests.address_digest`."""
    is_unreached: bool = False
    """Whether it began without any answer of the service."""
    is_of_peer: bool = False
    is_throttled: bool = False
    """Whether the service has only answered with "too many requests"."""

    @property
    def is_of_other_settings(self) -> bool:
        return self.set_aside in (SetAside.CHANGED, SetAside.REMOVED)


@lru_cache(maxsize=64)
def _texts_of_outage(data: bytes) -> Mapping[str, str]:
    """Each failed attempt reads the entry of its outage several times."""
    return texts_in(data)


def logged_outage(nflog: NotificationLog, key: Key) -> LoggedOutage | None:
    """The outage of an integration; None if it has none."""
    entry = nflog.peek(key_of_outage(key))
    # Every notification asks, and the entry of an outage that is over stays for weeks.
    if entry is None or b"failing" not in entry.receiver_data:
        return None
    texts = _texts_of_outage(entry.receiver_data)
    if not (since_ns := _since_ns(texts, "failing")):
        return None
    set_aside = None
    if "aside" in texts:
        set_aside = _SET_ASIDE.get(texts["aside"], SetAside.CHANGED)
    return LoggedOutage(
        since_ns,
        down_ns=_since_ns(texts) or 0,
        send_resolved=texts.get("send_resolved") == "true",
        error=texts.get("error", "")[:_ERROR_CHARS_MAX],
        settings=texts.get("settings", ""),
        node=writer_of(entry).name,
        group_key=texts.get("group", ""),
        set_aside=set_aside,
        overdue_ns=_since_ns(texts, "overdue") or 0,
        address=texts.get("address", ""),
        is_unreached="unreached" in texts,
        is_throttled="throttled" in texts,
        is_of_peer=nflog.is_of_peer(entry),
    )


def outage_changes(nflog: NotificationLog, receiver: str) -> int:
    """A number that grows when any node begins or ends an outage of a receiver's integrations."""
    return nflog.changes_of(receiver + OUTAGE)


def outage_of_entry(entry: EntryFields) -> Key | None:
    """The key that names the outage of an entry; None for the entry of a group."""
    is_outage = entry[0] == ALL_GROUPS and entry.receiver.endswith(OUTAGE)
    if not is_outage:
        return None
    return key_of_integration((entry.receiver.removesuffix(OUTAGE), entry.integration, entry.idx))


def write_outage(nflog: NotificationLog, key: Key, outage: LoggedOutage) -> None:
    """Replace the entry of an outage."""
    texts = {
        "failing": str(outage.since_ns),
        "since": str(outage.down_ns or ""),
        "send_resolved": "true" if outage.send_resolved else "false",
        "error": outage.error[:_ERROR_CHARS_MAX].encode(errors="replace").decode(),
        "settings": outage.settings,
        "group": outage.group_key[:_KEY_CHARS_MAX].encode(errors="replace").decode(),
    }
    optional = {
        "overdue": str(outage.overdue_ns or ""),
        "aside": outage.set_aside or "",
        "address": outage.address,
        "unreached": "true" if outage.is_unreached else "",
        "throttled": "true" if outage.is_throttled else "",
    }
    texts |= {name: str(text) for name, text in optional.items() if text}
    nflog.record(key_of_outage(key), (), (), _OUTAGE_KEPT_NS, with_texts(b"", texts))


def set_outage_aside(nflog: NotificationLog, key: Key, outage: LoggedOutage, why: SetAside) -> None:
    """Keep an outage only as a warning. Only new settings also stop the clock of a fallback."""
    down_ns = outage.down_ns if why is SetAside.CUT_OFF else 0
    write_outage(nflog, key, outage._replace(down_ns=down_ns, set_aside=why))


def renew_outage(nflog: NotificationLog, key: Key, now_ns: int) -> None:
    """Write an outage again before its entry expires. A pager that nobody tries for a week is not well again."""
    entry = nflog.peek(key_of_outage(key))
    outage = logged_outage(nflog, key)
    if entry is not None and outage is not None and now_ns > (entry.timestamp_ns + entry.expires_at_ns) // 2:
        write_outage(nflog, key, outage)


def outage_since_ns(nflog: NotificationLog, key: Key) -> int | None:
    """See :attr:`LoggedOutage.down_ns`; None if the integration has no such outage."""
    outage = nflog.peek(key_of_outage(key))
    return None if outage is None else _since_ns(texts_in(outage.receiver_data))


def clock_since_ns(nflog: NotificationLog, key: Key, failing_ns: int) -> int:
    """The time from which ``fallback_after`` counts for a notification that has failed from ``failing_ns`` on."""
    return min(failing_ns, outage_since_ns(nflog, key) or failing_ns)


def has_ended_since(nflog: NotificationLog, key: Key, began_ns: int, now_ns: int) -> bool:
    """Whether an outage has ended after an attempt began, whose failure is then no news."""
    entry = nflog.peek(key_of_outage(key))
    outage = logged_outage(nflog, key)
    if entry is None or (outage is not None and outage.set_aside is not SetAside.CUT_OFF):
        return False
    return began_ns < entry.timestamp_ns <= now_ns


def end_outage(nflog: NotificationLog, key: Key) -> None:
    """Note that an integration has taken a message, or is gone."""
    if (outage := logged_outage(nflog, key)) is not None:
        error = "" if outage.is_throttled else outage.error  # The throttled message only waits on.
        texts = {"group": outage.group_key, "error": error, "began": str(outage.since_ns)}
        nflog.record(key_of_outage(key), (), (), _OUTAGE_KEPT_NS, with_texts(b"", texts))


def error_before_end(nflog: NotificationLog, key: Key, after_ns: int) -> str:
    """The error with which this group began an outage after ``after_ns``, if that outage is over.

    The success of any other group ends an outage, and says nothing about this one.
    """
    entry = nflog.peek(key_of_outage(key))
    texts = {} if entry is None else texts_in(entry.receiver_data)
    is_of_group = texts.get("group") == key[0].decode(errors="replace")[:_KEY_CHARS_MAX]
    if is_of_group and (_since_ns(texts, "began") or 0) > after_ns:
        return texts.get("error", "")
    return ""


def end_outage_by_entry(nflog: NotificationLog, entry: EntryFields) -> None:
    """End an outage if a peer's entry shows a later success. Alertmanager does not end it."""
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


def failing_since_ns(nflog: NotificationLog, key: Key) -> int | None:
    """The wall time since which a group's notifications to an integration fail; None if any node has succeeded."""
    failure = nflog.peek(key_of_failure(key))
    if failure is None or not failure.firing:
        return None
    texts = texts_in(failure.receiver_data)
    if texts.get("after") != _stamp(nflog.peek(key)):
        return None
    return _since_ns(texts)


def has_failed(nflog: NotificationLog, key: Key) -> bool:
    """Whether an integration has failed without a success since, for any group or for this one."""
    return bool(outage_since_ns(nflog, key) or failing_since_ns(nflog, key))


def last_failure_ns(nflog: NotificationLog, key: Key) -> int | None:
    """When a group's last failure began, even if its alerts have ended since."""
    failure = nflog.peek(key_of_failure(key))
    if failure is None:
        return None
    return _since_ns(texts_in(failure.receiver_data))


def failed_alerts(nflog: NotificationLog, key: Key) -> tuple[int, ...]:
    """The hashes of the alerts with which a group's failure began; none once it is over."""
    failure = nflog.peek(key_of_failure(key))
    if failure is None or failing_since_ns(nflog, key) is None:
        return ()
    return failure.firing


def undelivered_alerts(nflog: NotificationLog, key: Key) -> tuple[int, ...]:
    """The alerts of a group's last failure, even if they have ended or were muted since; none after a success."""
    failure = nflog.peek(key_of_failure(key))
    if failure is None or texts_in(failure.receiver_data).get("after") != _stamp(nflog.peek(key)):
        return ()
    return failure.firing or failure.resolved


def record_failure(nflog: NotificationLog, key: Key, since_ns: int, new: tuple[int, ...]) -> None:
    """Note that the ``new`` alerts cannot be notified. The note counts until the log has another entry for the key."""
    texts = {"since": str(since_ns), "after": _stamp(nflog.peek(key))}
    nflog.record(key_of_failure(key), new, (), _KEPT_NS, with_texts(b"", texts))


def forget_failure(nflog: NotificationLog, key: Key, over: tuple[int, ...]) -> None:
    """Forget a failure whose alerts are all among the resolved or muted ones in ``over``.

    A node that merely does not have the alerts must leave the failure to its peers.
    """
    failure = nflog.peek(key_of_failure(key))
    if failure is not None and failure.firing and frozenset(over).issuperset(failure.firing):
        nflog.record(key_of_failure(key), (), failure.firing, _KEPT_NS, failure.receiver_data)


def is_failure(entry: EntryFields) -> bool:
    """Whether an entry is the note of a failure. It lists muted alerts as resolved, and says nothing of their state."""
    return entry.receiver.endswith(FAILING)


def _since_ns(texts: Mapping[str, str], name: str = "since") -> int | None:
    since = texts.get(name, "")
    is_time = since.isdecimal() and len(since) <= _DIGITS_MAX
    return int(since) if is_time else None


def _stamp(entry: EntryFields | None) -> str:
    """Names an entry. Timestamps are not compared by size, as the clocks of nodes differ."""
    return "" if entry is None else str(entry.timestamp_ns)

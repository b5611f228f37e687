"""Stores the outage of an integration as a replicated fact, so that restarts and peers go on counting from its start.

An outage begins when a notification of any group is overdue, and only a success or new settings end it, so alerts that
come and go add up. Only this package reads and writes the fact. All other code asks the integration's ``Health``.
"""

from copy import replace
from enum import StrEnum
from typing import Final

from msgspec import Struct

from amfast.notify.log.facts import Fact, Facts, Unsigned, standalone_key
from amfast.notify.log.log_keys import IntegrationName
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.log.writer import writer_of

NOTHING_WRITTEN: Final = "the service has nothing to resolve, so nothing was written"
"""A notification with this warning ends no outage, as it does not show that the service accepts pages again."""
_KEPT_NS: Final = 30 * 86_400 * 10**9
_ERROR_CHARS_MAX: Final = 300
KEY_CHARS_MAX: Final = 500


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
    """Only :func:`outage_fact` returns an outage that is over."""

    @property
    def is_of_other_settings(self) -> bool:
        return self.set_aside in (SetAside.CHANGED, SetAside.REMOVED)


OUTAGES: Final = Facts("outage", LoggedOutage)
"""An outage has a standalone key, because ``outage_changes.py`` has its own rules for moving it."""


def outage_fact(nflog: NotificationLog, name: IntegrationName) -> Fact[LoggedOutage] | None:
    """The last outage of an integration as it is stored, even if it is over."""
    return OUTAGES.get(nflog, standalone_key(OUTAGES.name, *name))


def logged_outage(nflog: NotificationLog, name: IntegrationName) -> LoggedOutage | None:
    """The outage of an integration; None if it has none."""
    fact = outage_fact(nflog, name)
    if fact is None or fact.value.is_over or not fact.value.since_ns:
        return None
    error, node = fact.value.error[:_ERROR_CHARS_MAX], writer_of(fact.entry).name
    return replace(fact.value, error=error, node=node, is_of_peer=nflog.is_of_peer(fact.entry))


def write_outage(nflog: NotificationLog, name: IntegrationName, outage: LoggedOutage) -> None:
    """Replace the outage of an integration."""
    error, group_key = outage.error[:_ERROR_CHARS_MAX], outage.group_key[:KEY_CHARS_MAX]
    stored = replace(outage, error=error, group_key=group_key, node="", is_of_peer=False)
    OUTAGES.put(nflog, standalone_key(OUTAGES.name, *name), stored, _KEPT_NS)


def set_outage_aside(
    nflog: NotificationLog, name: IntegrationName, outage: LoggedOutage, why: SetAside
) -> None:
    """Keep an outage only as a warning. Only new settings also stop the clock of a fallback."""
    down_ns = outage.down_ns if why is SetAside.CUT_OFF else 0
    write_outage(nflog, name, replace(outage, down_ns=down_ns, set_aside=why))


def end_outage(nflog: NotificationLog, name: IntegrationName) -> None:
    """Note that an integration has accepted a message, or is gone."""
    if (outage := logged_outage(nflog, name)) is not None:
        error = "" if outage.is_throttled else outage.error  # A throttled notification stays queued.
        ended = LoggedOutage(outage.since_ns, 0, False, error, group_key=outage.group_key, is_over=True)
        write_outage(nflog, name, ended)

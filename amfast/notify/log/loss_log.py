"""Remembers for a day the last group of an integration whose alerts never arrived, for the health check."""

from typing import Final

from msgspec import Struct

from amfast.model.timestamp import NS
from amfast.notify.log.facts import Facts
from amfast.notify.log.log_keys import ALL_GROUPS, IntegrationName
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.log.receiver_data import WARNING_CHARS_MAX

_WARNED_NS: Final = 86_400 * NS


class Loss(Struct, frozen=True):
    """The labels of a group whose alerts never arrived, and why they did not."""

    group: str
    error: str


LOSSES: Final = Facts("loss", Loss)


def recent_loss(nflog: NotificationLog, name: IntegrationName, now_ns: int) -> Loss | None:
    """The latest loss of an integration at any node, if that is less than a day ago."""
    fact = LOSSES.get(nflog, (ALL_GROUPS, *name))
    return fact.value if fact and now_ns - fact.entry.timestamp_ns < _WARNED_NS else None


def record_loss(nflog: NotificationLog, name: IntegrationName, group: str, error: str) -> None:
    """Replace the latest loss of an integration."""
    loss = Loss(group[:WARNING_CHARS_MAX], error[:WARNING_CHARS_MAX])
    LOSSES.put(nflog, (ALL_GROUPS, *name), loss, _WARNED_NS)

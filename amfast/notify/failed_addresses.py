"""Remembers which addresses of an integration have failed, where templates choose the address.

Say that Slack has ``channel: '#{{ .GroupLabels.team }}'``, and ``#db`` was archived. The next message to ``#web`` ends
the integration's outage, but shows nothing of ``#db``. So ``{team="db"}`` stays in an entry of the notification log
until a group with that label is delivered, and the health warns of it.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Final, NamedTuple

from amfast.config.integration_digests import address_digest, address_templates
from amfast.model.labels import Labels, format_labels, make_labels
from amfast.notify.attempts import Attempts
from amfast.notify.failing import IntegrationName
from amfast.notify.failure_log import ALL_GROUPS, OUTAGE_KEPT_NS, LoggedOutage
from amfast.notify.nflog import NotificationLog
from amfast.notify.pending_resolved import Key
from amfast.notify.receiver_data import texts_in, with_texts

ADDRESSES_MAX: Final = 8
"""An integration remembers so many addresses, those that have failed first."""
_CHARS_MAX: Final = 300
_SUFFIX: Final = " (addresses)"
_OWNER: Final = "address"
"""This text of the entry tells whether the integration at its index is still the same."""


class FailedAddress(NamedTuple):
    """An address to which nothing has been delivered since it failed."""

    labels: str
    """The labels that choose it, such as ``{team="db"}``."""
    group_key: str
    error: str


def failed_addresses(
    nflog: NotificationLog, name: IntegrationName, attempts: Attempts
) -> list[FailedAddress]:
    """The addresses that have failed at any node."""
    entry = nflog.peek(_key_of(name))
    if entry is None or not entry.receiver_data or attempts.config is None:
        return []
    texts = texts_in(entry.receiver_data)
    if texts.pop(_OWNER, "") != address_digest(attempts.config):
        return []
    return [FailedAddress(labels, *text.partition("\0")[::2]) for labels, text in texts.items()]


def note_failed_address(
    nflog: NotificationLog,
    name: IntegrationName,
    attempts: Attempts,
    group_labels: Labels,
    failure: LoggedOutage,
) -> None:
    """Remember the address of a group, unless the integration has only one."""
    if not (labels := _choosing_labels(attempts, group_labels)):
        return
    known = failed_addresses(nflog, name, attempts)
    if len(known) < ADDRESSES_MAX and all(address.labels != labels for address in known):
        new = FailedAddress(labels, failure.group_key[:_CHARS_MAX], failure.error[:_CHARS_MAX])
        _write(nflog, name, attempts, [*known, new])


def note_delivered_group(
    nflog: NotificationLog, name: IntegrationName, attempts: Attempts, group_labels: Labels
) -> None:
    """Forget the address of a group that was delivered."""
    if failed_addresses(nflog, name, attempts):
        forget_address(nflog, name, attempts, _choosing_labels(attempts, group_labels))


def forget_address(nflog: NotificationLog, name: IntegrationName, attempts: Attempts, labels: str) -> None:
    """Note that the address with these labels has taken a message."""
    known = failed_addresses(nflog, name, attempts)
    if len(others := [address for address in known if address.labels != labels]) < len(known):
        _write(nflog, name, attempts, others)


def _choosing_labels(attempts: Attempts, group_labels: Mapping[str, str]) -> str:
    """The labels of a group that the templates name, or else all. This is empty if there are no templates."""
    if attempts.config is None or not (templates := address_templates(attempts.config)):
        return ""
    words = set(re.findall(r"\w+", " ".join(templates)))
    named = {name: value for name, value in group_labels.items() if name in words}
    return format_labels(make_labels(named or group_labels))[:_CHARS_MAX]


def _write(
    nflog: NotificationLog, name: IntegrationName, attempts: Attempts, addresses: list[FailedAddress]
) -> None:
    texts = {address.labels: f"{address.group_key}\0{address.error}" for address in addresses}
    if texts and attempts.config is not None:
        texts[_OWNER] = address_digest(attempts.config)
    nflog.record(_key_of(name), (), (), OUTAGE_KEPT_NS, with_texts(b"", texts))


def _key_of(name: IntegrationName) -> Key:
    return ALL_GROUPS, name[0] + _SUFFIX, name[1], name[2]

"""Remembers which addresses of an integration have failed, where templates choose the address.

Say that Slack has ``channel: '#{{ .CommonLabels.team }}'``, and ``#db`` was archived. The next message to ``#web`` ends
the integration's outage, but shows nothing of ``#db``. So that address stays in an entry of the notification log until
a message reaches it, and the health warns of it. The entry is named by a digest of the templates, not by a receiver, so
it needs no care when the integration moves.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Mapping
from contextlib import suppress
from itertools import islice
from typing import Final, NamedTuple

from amfast.config.integration_digests import address_digest, address_templates
from amfast.config.types import IntegrationConfig
from amfast.model.labels import Labels, make_labels
from amfast.model.members import NONSENSE
from amfast.model.notification import Notification
from amfast.notify.failure_log import ALL_GROUPS, OUTAGE_KEPT_NS
from amfast.notify.nflog import NotificationLog
from amfast.notify.receiver_data import texts_in, with_texts

ADDRESSES_MAX: Final = 8
"""An integration remembers so many addresses, those that have failed first."""
_CHARS_MAX: Final = 300
_LABELS_MAX: Final = 20
_ALERTS_SEEN: Final = 100


class FailedAddress(NamedTuple):
    """An address to which nothing has been delivered since it failed."""

    digest: str
    labels: Labels
    """The labels that have chosen it, as far as that can be told."""
    group_key: str
    error: str


class FailedAddresses:
    """Those of one integration, at any node. ``digest_of`` renders the address of a notification."""

    def __init__(
        self, nflog: NotificationLog, config: IntegrationConfig, digest_of: Callable[[Notification], str]
    ) -> None:
        self._nflog = nflog
        self._key = ALL_GROUPS, f"{address_digest(config)} (addresses)", config.kind, 0
        self._words = frozenset(re.findall(r"\w+", " ".join(address_templates(config))))
        self.digest_of = digest_of

    def listed(self) -> list[FailedAddress]:
        """The addresses, the earliest first. What a peer has written in another form is left out."""
        entry, addresses = self._nflog.peek(self._key), []
        for digest, text in texts_in(entry.receiver_data).items() if entry else ():
            with suppress(*NONSENSE):
                labels, group_key, error = json.loads(text)
                names = {str(name): str(value) for name, value in labels.items()}
                addresses.append(FailedAddress(digest, make_labels(names), str(group_key), str(error)))
        return addresses[:ADDRESSES_MAX]

    def note_failure(self, notification: Notification, group_key: str, error: str) -> None:
        """Remember the address of a notification."""
        if len(known := self.listed()) >= ADDRESSES_MAX:
            return
        if (digest := self.digest_of(notification)) not in (address.digest for address in known):
            labels = self._choosing_labels(notification)
            self._write([*known, FailedAddress(digest, labels, group_key[:_CHARS_MAX], error[:_CHARS_MAX])])

    def note_delivery(self, notification: Notification) -> None:
        """Forget the address of a notification."""
        if self.listed():
            self.forget(self.digest_of(notification))

    def forget(self, digest: str) -> None:
        """Forget an address, if it is known."""
        known = self.listed()
        if len(others := [address for address in known if address.digest != digest]) < len(known):
            self._write(others)

    def _choosing_labels(self, notification: Notification) -> Labels:
        """Of the labels that the alerts have in common, those that the templates name, or else all."""
        first, *others = (alert.labels for alert in islice(notification.alerts, _ALERTS_SEEN))
        common: Mapping[str, str] = {
            name: value
            for name, value in first.items()
            if len(name + value) <= _CHARS_MAX and all(labels.get(name) == value for labels in others)
        }
        named = {name: value for name, value in common.items() if name in self._words}
        return make_labels(dict(islice((named or common).items(), _LABELS_MAX)))

    def _write(self, addresses: list[FailedAddress]) -> None:
        texts = {one.digest: json.dumps([dict(one.labels), one.group_key, one.error]) for one in addresses}
        self._nflog.record(self._key, (), (), OUTAGE_KEPT_NS, with_texts(b"", texts))

"""Remembers which addresses of an integration have failed, where templates choose the address.

Say that Slack has ``channel: '#{{ .CommonLabels.team }}'``, and ``#db`` was archived. The next message to ``#web`` ends
the integration's outage, but shows nothing of ``#db``. So that address stays in a replicated fact, and the health
check warns of it. A digest of the templates names the fact, so the fact need not move with the integration.
"""

from collections.abc import Callable, Mapping, Sequence
from functools import partial
from itertools import islice
from typing import Final

from msgspec import Struct

from amfast.config.receivers.common import block_of
from amfast.model.labels import Labels, make_labels
from amfast.model.notification import Notification, NotifyError
from amfast.model.pace import TemplatedAddress
from amfast.model.timestamp import NS
from amfast.notify.log.facts import Facts, standalone_key
from amfast.notify.log.nflog import NotificationLog
from amfast.runtime.clock import Clock

ADDRESSES_MAX: Final = 16
"""An integration remembers so many addresses, those that have failed last."""
KEPT_NS: Final = 3 * 86_400 * NS
"""An address may have come from a wrong label, and never be used again. So it is forgotten after this time."""
_RENEWED_NS: Final = 3600 * NS
_CHARS_MAX: Final = 300
_LABELS_MAX: Final = 20
_ALERTS_SEEN: Final = 100


class FailedAddress(Struct, frozen=True):
    """An address to which nothing has been delivered since it failed."""

    digest: str
    labels: Labels
    """The labels that have chosen the address, as far as they are known."""
    group_key: str
    error: str
    receiver: str
    at_ns: int


class AddressList(Struct, frozen=True):
    """The failed addresses of all receivers with the same templates, the earliest first."""

    addresses: list[FailedAddress]


ADDRESSES: Final = Facts("addresses", AddressList)


class FailedAddresses:
    """The failed addresses of one integration, at any node. ``sharers`` are the receivers with the same templates."""

    def __init__(
        self,
        nflog: NotificationLog,
        clock: Clock,
        address: TemplatedAddress,
        receiver: str,
        sharers: Sequence[str],
    ) -> None:
        self._nflog = nflog
        self._clock = clock
        self._address = address
        self._receiver = receiver
        self._sharers = sharers
        self._key = standalone_key(ADDRESSES.name, address.name, address.kind)
        self.digest_of = address.digest_of

    def listed(self) -> list[FailedAddress]:
        """The addresses, the earliest first. Those of a receiver that was renamed go to the first of the sharers."""
        addresses = []
        for address in self._of_all_sharers():
            owner = address.receiver
            if owner not in self._sharers:
                owner = self._sharers[0]
            if owner == self._receiver:
                addresses.append(address)
        return addresses

    def note_failure(
        self, notification: Notification, error: NotifyError, *, is_rejection: bool
    ) -> Callable[[], None] | None:
        """Remember the address of a notification that was permanently rejected.

        Most other errors are temporary. If one may be the fault of this address all the same, a function is returned.
        The caller calls it when the notification is given up, and the address is remembered then.
        """
        if error.is_of_credentials and not self._address.chooses_account:
            return None
        if error.is_too_many or (error.is_unreached and not self._address.chooses_host):
            return None
        remember = partial(self._remember, self._failed(notification, str(error)))
        if is_rejection:
            remember()
        return remember

    def _remember(self, new: FailedAddress) -> None:
        """Add an address, or renew it."""
        addresses = self._of_all_sharers()
        if not any(
            address.digest == new.digest and address.at_ns > new.at_ns - _RENEWED_NS for address in addresses
        ):
            self._write(
                [*(address for address in addresses if address.digest != new.digest), new][-ADDRESSES_MAX:]
            )

    def _failed(self, notification: Notification, error: str) -> FailedAddress:
        texts = notification.group_key[:_CHARS_MAX], error[:_CHARS_MAX], self._receiver
        labels = self._choosing_labels(notification)
        return FailedAddress(self.digest_of(notification), labels, *texts, self._clock.now_ns())

    def note_delivery(self, notification: Notification) -> None:
        """Forget the address of a notification, unless the mail server has rejected some of its recipients."""
        if notification.trouble and block_of(self._address.kind).is_mail:
            self._remember(self._failed(notification, notification.trouble))
        elif self._of_all_sharers():
            self.forget(self.digest_of(notification))

    def forget(self, digest: str) -> None:
        """Forget an address, if it is known."""
        addresses = self._of_all_sharers()
        if len(remaining := [address for address in addresses if address.digest != digest]) < len(addresses):
            self._write(remaining)

    def _of_all_sharers(self) -> list[FailedAddress]:
        """The addresses of all receivers with these templates."""
        fact = ADDRESSES.get(self._nflog, self._key)
        addresses = fact.value.addresses[:ADDRESSES_MAX] if fact else []
        return [address for address in addresses if address.at_ns > self._clock.now_ns() - KEPT_NS]

    def _choosing_labels(self, notification: Notification) -> Labels:
        """Of the labels that the alerts have in common, those that the templates name, or else all."""
        first_labels, *further_labels = (alert.labels for alert in islice(notification.alerts, _ALERTS_SEEN))
        common: Mapping[str, str] = {
            name: value
            for name, value in first_labels.items()
            if len(name + value) <= _CHARS_MAX and all(labels.get(name) == value for labels in further_labels)
        }
        named = {name: value for name, value in common.items() if name in self._address.words}
        return make_labels(dict(islice((named or common).items(), _LABELS_MAX)))

    def _write(self, addresses: list[FailedAddress]) -> None:
        ADDRESSES.put(self._nflog, self._key, AddressList(addresses), 2 * KEPT_NS)

"""The destination of a notification, and how fast it may be notified."""

from collections.abc import Callable
from typing import Final, NamedTuple

from msgspec import Struct

from amfast.model.notification import Notification
from amfast.model.rate import Rate

__all__ = ["UNPACED", "ChannelOf", "Destination", "DestinationOf", "Pace", "Rate", "TemplatedAddress"]


class Pace(NamedTuple):
    """The limits of one destination. ``amfast/notify/queue/__init__.py`` explains how the queue keeps them.

    Give a service ``rates`` only if exceeding them costs more than a retry. Otherwise use ``after_throttling``.
    """

    rates: tuple[Rate, ...] = ()
    """The node never exceeds these rates, because the service would ban it, drop messages or throttle it for long."""
    concurrency: int = 0
    """How many attempts may be in flight together; 0 for any number."""
    after_throttling: Rate | None = None
    """A rate that the node keeps after 429s, until no message waits."""
    is_announced: bool = False
    """Whether the service names its rate in its answers. The node then awaits a first answer before it sends many."""
    of_service: tuple[Rate, ...] = ()
    """The service's own rates, which hold at each destination in :attr:`Destination.shared`.

    A rate is left out if the receiver's ``pace`` in ``amfast.yml`` says that the service allows more.
    """
    has_pauses: bool = False
    """Whether the service documents a limit for the whole destination. A 429 then pauses all messages, not only one."""
    lends_reserve: bool = False
    """Whether new alerts that are not critical may borrow the reserve of a rate, unless they are part of a backlog.

    Set this if the service only throttles the excess. Alertmanager delivers a full rate of warnings to such a service.
    """


UNPACED: Final = Pace()


class Destination(Struct, frozen=True):
    """What a service counts requests for, such as a channel or a mail server. Integrations may share one."""

    kind: str
    digest: bytes
    """Identifies the destination on all nodes. It is a hash, because the address and the credentials are secret."""
    pace: Pace = UNPACED
    shared: tuple[Destination, ...] = ()
    """Further destinations against whose rates each message to this destination counts too.

    A receiver with its own ``pace`` has the service here, which it shares with other receivers. A message to several
    WeChat users has a destination here for each user.
    """
    is_edit: Callable[[Notification], bool] | None = None
    """Says whether a notification's next attempt edits an earlier message. None unless edits have their own limit."""

    def of_edits(self) -> Destination:
        """The destination for edits of messages. It is paused separately, but counts against the same ``rates``."""
        pace = self.pace._replace(rates=(), of_service=self.pace.rates)
        return Destination(self.kind, self.digest + b"edits", pace, (self,) if self.pace.rates else ())

    def of_attempt(self, notification: Notification) -> Destination:
        """The destination for which the next attempt of a notification waits."""
        return self.of_edits() if self.is_edit is not None and self.is_edit(notification) else self


DestinationOf = Destination | Callable[[Notification], Destination]
"""The destination of an integration. It is a function if templates choose it."""
ChannelOf = bytes | Callable[[Notification], bytes]
"""A digest of the channel in which people read an integration's messages. One destination may serve several."""


class TemplatedAddress(NamedTuple):
    """How templates choose where the messages of an integration go, or to whom."""

    kind: str
    name: str
    """A digest of the service and the templates."""
    digest_of: Callable[[Notification], str]
    """Gives a digest of the address of a notification."""
    words: frozenset[str]
    """The words of the templates, among which are the names of the labels that they read."""
    chooses_host: bool
    """Whether a template is in a webhook's host name, so that one unreachable address says nothing of the others."""
    chooses_account: bool
    """Whether a URL or a key has a template, so that two addresses may have different credentials."""

"""Tells the news in a notification from what its receiver knows already.

An alert is news if the receiver's last message did not have it with its present status. If that message had ``a`` and
``b`` as firing, and now ``a`` fires, ``b`` has resolved and ``c`` has begun, then ``b`` and ``c`` are news. They are
why the message is sent, so whatever leaves alerts out keeps them longest. In a first message every alert is news, and
in a repeat none is.

Where somebody is on call, the firing alerts also differ in their :class:`~amfast.model.notification.Need`. If ``a`` is
acknowledged and ``c`` is not, ``c`` is kept longer, whatever their severities. It also comes first in the list, because
many templates and servers show only one alert.

News alone can mislead: if 45 of 60 hosts recover and only those are listed, the outage seems to be over. So a message
of a group that fires keeps a firing alert. See :func:`positions_to_keep`.
"""

from __future__ import annotations

from collections.abc import Container, Sequence

from amfast.model.flush_alerts import Alerts
from amfast.model.named_tuple import NamedTuple
from amfast.model.notification import Need, Notification


class Standing(NamedTuple):
    """What decides whether a cut message keeps an alert."""

    is_news: bool
    is_firing: bool
    urgency: int
    """See :func:`amfast.model.severity.urgency_of`."""
    need: Need = Need.UNANSWERED

    @property
    def is_reason(self) -> bool:
        """Whether the message is sent for this alert."""
        return self.is_news and self.need not in (Need.PAGED, Need.ACKNOWLEDGED)

    @property
    def rank(self) -> tuple[int, int, Need]:
        """Lower is worse. An acknowledgement counts for more than the severity, and an earlier page for less."""
        if self.need is Need.ACKNOWLEDGED:
            # Those that no message has listed yet come first, as the log will have them as notified.
            tier = 2 if self.is_news else 3
            return tier, self.urgency, self.need
        return int(self.need is Need.RELAPSED), self.urgency, self.need


class MessageListing(NamedTuple):
    """The alerts that a message lists, and those whose common labels and annotations it has."""

    alerts: Alerts
    common_of: Alerts


def news_in(notification: Notification) -> set[int]:
    """The hashes of the alerts that are news."""
    alerts = notification.alerts
    newly_firing = set(alerts.firing).difference(notification.known_firing)
    return newly_firing | set(alerts.resolved).difference(notification.known_resolved)


def order_in_list(need: Need, *, is_firing: bool) -> Need:
    """What the alerts of a message with ``needs`` are sorted by. Plain recoveries go with acknowledged alerts."""
    if need is Need.REMINDED:
        return Need.UNANSWERED  # It is a reason for the message, and must not follow what is known already.
    if is_firing:
        return need
    return Need.ACKNOWLEDGED


def positions_to_keep(standings: Sequence[Standing], most: int) -> list[int]:
    """The positions of at most so many alerts: the new ones, the recoveries, what still fires, and old recoveries.

    Within each of these the order is that of :attr:`Standing.rank`.
    Two rules keep the message from looking milder than the group is:

    - The worst alert that still fires comes before the recoveries, unless a new one is as bad. If the new alerts do not
      all fit anyway, it comes right after the first of them.
    - Recoveries that do not all fit leave up to half of their room to the alerts that still fire.
    """
    worst_first = sorted(range(len(standings)), key=lambda position: standings[position].rank)
    new: list[int] = []
    recovered: list[int] = []
    still_firing: list[int] = []
    long_over: list[int] = []
    for position in worst_first:
        standing = standings[position]
        if standing.is_firing and standing.is_reason:
            new.append(position)
        elif standing.is_firing:
            still_firing.append(position)
        elif standing.is_news:
            recovered.append(position)
        else:
            long_over.append(position)
    leading = list(new)
    if still_firing and (not new or standings[still_firing[0]].rank < standings[new[0]].rank):
        index = 1 if len(leading) > most else len(leading)
        leading.insert(index, still_firing.pop(0))
    room = max(0, most - len(leading))
    if len(recovered) > room:
        del recovered[room - min(len(still_firing), room // 2) :]
    return [*leading, *recovered, *still_firing, *long_over][:most]


def uncut(notification: Notification) -> MessageListing:
    """The listing of a message that has room for all its alerts."""
    return MessageListing(notification.alerts, notification.group_alerts)


def only(alerts: Alerts, hashes: Container[int]) -> Alerts:
    """The alerts that have one of the hashes."""
    dropped = [position for position, alert_hash in enumerate(alerts.hashes) if alert_hash not in hashes]
    return alerts.without(dropped)


def without(alerts: Alerts, hashes: Container[int]) -> Alerts:
    """The alerts that have none of the hashes."""
    return alerts.without(
        [position for position, alert_hash in enumerate(alerts.hashes) if alert_hash in hashes]
    )


def news_counted(notification: Notification) -> str:
    """Words such as ``1 new, 2 resolved, 58 still firing``. They are empty for a first message and for a repeat."""
    news = news_in(notification)
    if not (news and notification.known_firing):
        return ""
    firing = notification.group_alerts.firing
    new = len(news.intersection(firing))
    counts = {"new": new, "resolved": len(news) - new, "still firing": len(firing) - new}
    return ", ".join(f"{count} {words}" for words, count in counts.items() if count)

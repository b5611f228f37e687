"""Tells the news in a notification from what its receiver knows already.

An alert is news if the receiver's last message did not have it with its present status. If that message had ``a`` and
``b`` as firing, and now ``a`` fires, ``b`` has resolved and ``c`` has begun, then ``b`` and ``c`` are news. They are
why the message is sent, so whatever leaves alerts out keeps them longest. In a first message every alert is news, and
in a repeat none is.

Where somebody is on call, the firing alerts also differ in their :class:`~amfast.model.notification.Need`. If ``a`` is
acknowledged and ``c`` is not, ``c`` is kept longer, whatever their severities. It also comes first in the list, because
many templates and servers show only one alert.

News alone can mislead: if 45 of 60 hosts recover and only those are listed, the outage seems to be over. So a message
of a group that fires keeps a firing alert. See :meth:`Ranking.first`.
"""

from array import array
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cached_property, partial
from itertools import chain, islice, repeat
from operator import not_
from typing import Final, NamedTuple

from amfast.model.flush_alerts import Alerts
from amfast.model.notification import Need, Notification
from amfast.model.severity import urgency_of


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
        return int(self.need is Need.REFIRING), self.urgency, self.need


class MessageListing(NamedTuple):
    """The alerts that a message lists, and those whose common labels and annotations it has."""

    alerts: Alerts
    common_of: Alerts


class KnownAlerts:
    """What the receiver of a notification knows already."""

    def __init__(self, notification: Notification) -> None:
        self._notification = notification

    @cached_property
    def by_firing(self) -> tuple[frozenset[int], frozenset[int]]:
        """The hashes that are no news for an alert, by whether it fires."""
        return frozenset(self._notification.known_resolved), frozenset(self._notification.known_firing)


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


def in_order_of_need(alerts: Alerts, notification: Notification) -> Sequence[int]:
    """The positions of the alerts, sorted by :func:`order_in_list`."""
    by_need: dict[Need, array[int]] = defaultdict(partial(array, "I"))
    for position, alert_hash in enumerate(alerts.hashes):
        need = order_in_list(notification.need_of(alert_hash), is_firing=not alerts.has_ended(position))
        by_need[need].append(position)
    return array("I", chain.from_iterable(by_need[need] for need in sorted(by_need)))


StandingFields = tuple[bool, bool, int, Need]
"""The fields of a :class:`Standing`. A plain tuple for each alert of a large group takes a third of the time."""


def standings_of(alerts: Alerts, notification: Notification, known: KnownAlerts) -> Iterator[StandingFields]:
    """The standing of each alert."""
    by_firing = known.by_firing
    hashes = alerts.hashes
    are_firing = bytes(map(not_, map(alerts.has_ended, range(len(hashes)))))
    return zip(
        (
            alert_hash not in by_firing[is_firing]
            for alert_hash, is_firing in zip(hashes, are_firing, strict=True)
        ),
        map(bool, are_firing),
        map(urgency_of, alerts.values_of("severity")),
        map(notification.needs.get, hashes, repeat(Need.UNANSWERED)),
        strict=True,
    )


_NEW, _RECOVERED, _STILL_FIRING, _LONG_OVER = range(4)
_RANKED_PER_STEP: Final = 4000
"""So many alerts are ranked between two pauses, which takes about two milliseconds."""


class Ranking:
    """Alerts by how much they matter. It is made once, and then says at little cost which to keep for any room."""

    def __init__(
        self, positions: Sequence[int], standings: Iterable[StandingFields], pause: Callable[[], None]
    ) -> None:
        by_class: dict[tuple[int, tuple[int, int, Need]], array[int]] = defaultdict(partial(array, "I"))
        by_standing: dict[StandingFields, array[int]] = {}
        alerts = zip(positions, standings, strict=True)
        for start in range(0, len(positions), _RANKED_PER_STEP):
            if start:
                pause()
            for position, fields in islice(alerts, _RANKED_PER_STEP):
                alike = by_standing.get(fields)
                if alike is None:
                    standing = Standing(*fields)
                    alike = by_standing[fields] = by_class[_kind_of(standing), standing.rank]
                alike.append(position)
        self._by_kind = [array("I") for _ in range(4)]
        worst_ranks: dict[int, tuple[int, int, Need]] = {}
        for kind, rank in sorted(by_class):
            worst_ranks.setdefault(kind, rank)
            self._by_kind[kind] += by_class[kind, rank]
        self._is_worst_no_news = _STILL_FIRING in worst_ranks and (
            _NEW not in worst_ranks or worst_ranks[_STILL_FIRING] < worst_ranks[_NEW]
        )
        firing = [
            (rank[1], alike[0]) for (kind, rank), alike in by_class.items() if kind in (_NEW, _STILL_FIRING)
        ]
        self.worst_firing = [min(firing)[1]] if firing else []
        """The position of the first of the most urgent alerts that fire, if any does."""

    def first(self, most: int) -> Sequence[int]:
        """The positions of at most so many alerts: the new ones, the recoveries, what still fires, and old recoveries.

        Within each of these the order is that of :attr:`Standing.rank`.
        Two rules keep the message from looking milder than the group is:

        - The worst alert that still fires comes before the recoveries, unless a new one is as bad. If the new alerts do
          not all fit anyway, it comes right after the first of them.
        - Recoveries that do not all fit leave up to half of their room to the alerts that still fire.
        """
        new, recovered, still_firing, long_over = self._by_kind
        leading = new[:]
        if self._is_worst_no_news:
            leading.insert(1 if len(leading) > most else len(leading), still_firing[0])
            still_firing = still_firing[1:]
        room = max(0, most - len(leading))
        if len(recovered) > room:
            recovered = recovered[: room - min(len(still_firing), room // 2)]
        return array("I", islice(chain(leading, recovered, still_firing, long_over), most))


def _kind_of(standing: Standing) -> int:
    if standing.is_firing:
        return _NEW if standing.is_reason else _STILL_FIRING
    return _RECOVERED if standing.is_news else _LONG_OVER


def uncut(notification: Notification) -> MessageListing:
    """The listing of a message that has room for all its alerts."""
    return MessageListing(notification.alerts, notification.group_alerts)


def news_counted(notification: Notification) -> str:
    """Words such as ``1 new, 2 resolved, 58 still firing``. They are empty for a first message and for a repeat."""
    if not notification.known_firing:
        return ""
    alerts = notification.alerts
    new = len(alerts.firing) - sum(map(frozenset(notification.known_firing).__contains__, alerts.firing))
    resolved = len(alerts.resolved) - sum(
        map(frozenset(notification.known_resolved).__contains__, alerts.resolved)
    )
    if not (new or resolved):
        return ""
    counts = {"new": new, "resolved": resolved, "still firing": len(notification.group_alerts.firing) - new}
    return ", ".join(f"{count} {words}" for words, count in counts.items() if count)

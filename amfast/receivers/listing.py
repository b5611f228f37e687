"""Chooses the alerts of a JSON message that may have only so many, as with ``max_alerts``."""

from functools import cached_property

from amfast.model.news import KnownAlerts, MessageListing, Ranking, standings_of, uncut
from amfast.model.notification import Notification
from amfast.model.severity import urgency_of
from amfast.runtime.pausing import pause_point


class Listings:
    """The listings of one notification for any number of alerts. They are ranked once, if some must be left out."""

    def __init__(self, notification: Notification) -> None:
        self._notification = notification

    def of_at_most(self, most: int) -> MessageListing:
        """Return at most so many alerts in the order of the group, or all of them if ``most`` is 0.

        As in Alertmanager, the common labels are those of the listed alerts. If a worse one fires unlisted, it counts
        too, so that a server which goes by the common severity does not take the group for milder than it is.
        """
        notification = self._notification
        alerts = notification.alerts
        if not most or len(alerts) <= most:
            return uncut(notification)
        notification.is_cut = True
        positions = self._ranking.first(most)
        listed = alerts.at(sorted(positions))
        if notification.whole_group is not None:
            return MessageListing(listed, notification.whole_group)
        worse = [
            position
            for position in self._ranking.worst_firing
            if self._urgency(position) < self._urgency(positions[0])
        ]
        return MessageListing(listed, alerts.at(sorted({*positions, *worse})) if worse else listed)

    @cached_property
    def _ranking(self) -> Ranking:
        notification = self._notification
        alerts = notification.alerts
        return Ranking(
            range(len(alerts)), standings_of(alerts, notification, KnownAlerts(notification)), pause_point
        )

    def _urgency(self, position: int) -> int:
        return urgency_of(next(self._notification.alerts.at([position]).values_of("severity")))

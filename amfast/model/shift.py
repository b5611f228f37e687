"""The hours in which a route notifies."""

from typing import Final, NamedTuple

from amfast.model.labels import Labels

ALL_LABELS: Final = ("...",)


class Shift(NamedTuple):
    """The names of a route's time intervals, and how it groups. Without intervals it notifies at all times."""

    active: tuple[str, ...] = ()
    mute: tuple[str, ...] = ()
    group_by: tuple[str, ...] = ()
    """The labels by which it groups, or :data:`ALL_LABELS`."""

    def group_labels(self, labels: Labels) -> Labels:
        """The labels of the group into which the route puts an alert."""
        if self.group_by == ALL_LABELS:
            return labels
        return {name: labels[name] for name in self.group_by if labels.get(name)}


class ActiveHours(NamedTuple):
    """The hours of the other routes that take an alert of an escalation receiver, which is one with a ``min_age``."""

    pagers: tuple[tuple[Shift, ...], ...] = ()
    """For each receiver without a ``min_age``, the hours of its routes."""
    alternates: tuple[Shift, ...] = ()
    """The other routes to escalation receivers that have time intervals."""
    slower: tuple[Shift, ...] = ()
    """Those of them with a longer ``min_age``. One that stays on duty beside this receiver is a later step."""


NO_HOURS: Final = ActiveHours()

"""The hours in which a route notifies."""

from typing import Final, NamedTuple

from amfast.model.labels import Labels

ALL_LABELS: Final = ("...",)


class RouteHours(NamedTuple):
    """The names of a route's time intervals, and its ``group_by``. Without intervals the route is always active."""

    active: tuple[str, ...] = ()
    mute: tuple[str, ...] = ()
    group_by: tuple[str, ...] = ()
    """Label names, or :data:`ALL_LABELS`."""

    def group_labels(self, labels: Labels) -> Labels:
        """The labels of the group into which the route puts an alert."""
        if self.group_by == ALL_LABELS:
            return labels
        return {name: labels[name] for name in self.group_by if labels.get(name)}

"""The names that ``--enable-feature`` takes."""

from typing import NamedTuple


class Feature(NamedTuple):
    """A name that ``--enable-feature`` takes (docs/development/alertmanager/process.md, Features)."""

    help: str
    """The line that is logged at the start if the feature is enabled."""
    works: bool
    about: str


FEATURES = {
    "alert-names-in-metrics": Feature(
        "Alert names in metrics enabled", works=True, about="Adds the alertname to [a metric](metrics.md)."
    ),
    "receiver-name-in-metrics": Feature(
        "Receiver names in metrics enabled",
        works=True,
        about="Adds the receiver to [metrics](metrics.md) of notifications.",
    ),
    "group-key-in-metrics": Feature(
        "Group keys in metrics enabled", works=True, about="Adds the group to [a metric](metrics.md)."
    ),
    "classic-mode": Feature(
        "Classic matchers and label names enabled",
        works=True,
        about="Reads matchers and label names as Alertmanager did before 0.27, without UTF-8.",
    ),
    "utf8-strict-mode": Feature(
        "UTF-8 matchers only enabled",
        works=True,
        about="Refuses matchers that only the grammar before 0.27 knows.",
    ),
    "auto-gomemlimit": Feature(
        "Memory limit from the machine enabled", works=False, about="Limits the memory of Go programs."
    ),
    "event-recorder": Feature(
        "Event recorder enabled", works=True, about="Switches [`event_recorder`](events.md) on."
    ),
    "muted-alerts-in-nflog": Feature(
        "Muted alerts in the notification log enabled",
        works=True,
        about="Notifies an alert again [after its mute](delivery.md#after-a-mute).",
    ),
}
"""The features by name."""

"""The names of the alerts that the node raises by itself (docs/monitoring.md)."""

from typing import Final

from amfast.model.labels import Labels

HEARTBEAT_MISSING: Final = "HeartbeatMissing"
EXPECT_LABEL: Final = "expect"
"""This label of ``HeartbeatMissing`` has the name of the entry of ``expect``."""
USUAL_HEARTBEATS: Final = ("Watchdog", "DeadMansSwitch")
"""kube-prometheus and its predecessor give these names to the alert that always fires."""
SILENCE_ENDS_SOON: Final = "SilenceEndsSoon"
SILENCE_LABEL: Final = "silence_id"
"""This label of ``SilenceEndsSoon`` has the id of the silence."""


def is_own_alert(labels: Labels) -> bool:
    """Whether an alert has the name and the label of one that nodes raise."""
    is_heartbeat = labels.get("alertname") == HEARTBEAT_MISSING and EXPECT_LABEL in labels
    return is_heartbeat or reminded_of(labels) is not None


def reminded_of(labels: Labels) -> str | None:
    """The id of the silence whose end an alert with these labels announces; None for any other alert."""
    if labels.get("alertname") != SILENCE_ENDS_SOON:
        return None
    return labels.get(SILENCE_LABEL)

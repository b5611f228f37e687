"""Gives at once what a node works out in steps: its silences and its log as bytes, and the silences of an alert."""

from amfast.cluster.channels import STATE_BYTES_MAX, Channels
from amfast.model.labels import Labels
from amfast.mute.silences import Silences
from amfast.notify.log.nflog import NotificationLog
from amfast.runtime.slices import completed


def marshalled(state: Silences | NotificationLog) -> bytes:
    """Return the records as they are stored and gossiped."""
    return b"".join(state.marshalling())


def full_state(channels: Channels) -> bytes:
    """Return the state for a push/pull, which is empty while there are no channels."""
    return b"".join(completed(channels.gathering(STATE_BYTES_MAX)))


def silencing(silences: Silences, labels: Labels, key: int | None = None) -> tuple[str, ...]:
    """Return the ids of the active silences that match, in the order they came. No other labels have the ``key``."""
    matching = silences.matching(labels, key)
    return silences.active(matching) if matching else ()

"""What things take before they exist. Tests hold each against measured memory: search them for its name."""

from typing import Final

GROUP_BYTES: Final = 1200
"""A new group. A reload takes as much again, because it makes the new ones before it frees the old ones."""
ENTRY_BYTES: Final = 650
"""An entry of the notification log with a few alerts, or the names that a group makes at its first flush."""
LABEL_COPIES: Final = 4
"""Either takes so many more bytes for each character of the group's labels."""
HASH_BYTES: Final = 70
"""An alert that an entry lists. While the entry is merged, it takes three times as much."""
WAITING_BYTES: Final = 8000
"""A flush of a few alerts, for each integration that is down."""
ALERT_BYTES: Final = 950
"""An alert's part of a flush that retries while its group changes. One that succeeds at once takes half.

Each further integration that fails takes half as much again.
"""
ATTEMPT_BYTES: Final = 88_000
"""A connection with TLS."""
BYTES_PER_CHAR: Final = 20
"""A character of a text with an emoji: in pieces, joined and encoded, in both parts of a mail."""
MESSAGE_BYTES: Final = 8 << 20
"""The largest message that is fitted to the limit of a service."""
ANSWER_COPIES: Final = 6
"""An answer of the API that is not streamed, as a multiple of its size."""
STATE_COPIES: Final = 3
"""A state for a peer, likewise."""
SPOT_BYTES: Final = 2000
"""A row of the web UI while it is made (``read_side/queries/worst_spots.py``)."""
FORECAST_ALERT_BYTES: Final = 400
"""An alert's part of the flushes that explain runs to forecast its group."""
OBJECT_BYTES: Final = 72
"""An object of a group or a flush, on average and at least."""
COST_FACTOR: Final = 16
"""An alert with its group and a flush, as a multiple of the alert alone."""

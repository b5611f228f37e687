"""The limits on sizes, times and counts that bound what a client can take from a node."""

from typing import Final

HEADER_BYTES_MAX: Final = 1 << 20
HEADER_COUNT_MAX: Final = 2_000
PATH_BYTES_MAX: Final = 64 << 10
ACCEPT_BYTES_MAX: Final = 64 << 10
"""A path and the ``Accept`` headers are taken apart without a pause, so they get less than the whole head."""
BODY_BYTES_MAX: Final = 32 << 20
"""At most this much of one body is in memory."""
UPLOAD_BYTES_MAX: Final = 2 << 30
"""A post of alerts may be this long, which is a million alerts of 2 KiB."""
SHORT_BODY_BYTES_MAX: Final = 256 << 10
"""The body for an acknowledgement or a recurring silence has a few short texts, and is read without a pause."""
BODIES_BYTES_MAX: Final = 96 << 20
"""All connections of a server together hold at most this much of request bodies."""
LARGE_BODY_BYTES: Final = 1 << 20
"""A longer post of alerts is stored while it arrives (``upload.py``). All longer bodies get half of the room."""
UNSCREENED_BYTES_MAX: Final = 4 << 20
"""Below this total, a body that fits on the pad is read before access is decided.

That spares the posts of Prometheus a second decision, and a client that is refused keeps its connection. Bodies have
this much room however short the memory is.
"""
UNCHECKED_BYTES_MAX: Final = 32 << 20
"""When bodies of this size together wait for the check of their passwords, no further one may."""
HEADER_TIMEOUT_US: Final = 30_000_000
BODY_TIMEOUT_US: Final = 30_000_000
BODY_BYTES_PER_S: Final = 16_384
"""A body may take longer than its timeout as long as it came at this rate on average."""
IDLE_TIMEOUT_US: Final = 7_200_000_000
"""This is longer than any client keeps an idle connection, so that clients close first. Envoy does after an hour."""
IDLE_NOTICE_US: Final = 3_000_000_000
"""After this idle time, the next response closes the connection, so that a slow client never races the timeout."""
CROWDED_TIMEOUT_US: Final = 360_000_000
"""This idle timeout applies above :data:`CROWD` connections. Prometheus keeps an idle one for five minutes."""
CROWD: Final = 1000
WRITE_TIMEOUT_US: Final = 60_000_000
LINGER_US: Final = 5_000_000

PAD_BYTES: Final = 256 << 10
"""The pad, the shared read buffer, has room for a request with 256 alerts."""
PADS_MAX: Final = 16
"""This many connections at a time may borrow a pad until the body that began on it is complete."""
HEADS_MAX: Final = 256

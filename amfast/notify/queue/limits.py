"""The times and counts by which ``destination_queue.py`` delays attempts, with the reason for each."""

from typing import Final

# Rates

ARRIVAL_US: Final = 500_000
"""An unanswered request is assumed to reach the service this long after its attempt began.

A service counts requests on arrival, so counting from their start would begin the next period too early.
"""
DROPS_COUNTED: Final = 2
"""Only this many dropped connections in a row count against a rate. Further drops show that the service is down."""
SLOW_RATE_S: Final = 20.0
"""A rate below one message in this time counts only one unanswered attempt in a row.

Otherwise a few timeouts would use up an hourly rate, and block pages for most of an hour.
"""
UNTIL_ANNOUNCED: Final = 2
"""Attempts per second before a service's first answer announces its rate, so that the first burst stays within it."""
ANNOUNCED_PERIOD_S: Final = 60.0
"""The assumed period of an announced rate until an answer shows the real one. This is Rocket.Chat's default."""
STORM_SHOWS_US: Final = 500_000
"""The messages of alerts that fire together (a storm) are expected to reach the queue within this time.

A warning waits this long before it borrows a reserved permit, which the storm's critical alerts may need, or takes the
last unreserved permit, which the storm notice may need.
"""
NOTICE_COMES_US: Final = 5_000_000
"""In a storm, the last unreserved permit of a rate is kept free this long for the storm notice.

A busy node takes seconds to detect a storm. With no permit left by then, the notice would wait a whole period.
"""

# Throttling

PAUSE_MIN_S: Final = 0.5
"""The shortest pause after a 429, and the pause if the service names no time. It prevents a tight retry loop.

This is Alertmanager's first back-off, so a higher value would make the retry later than there.
"""
PAUSE_MAX_S: Final = 600.0
"""The longest pause, whatever ``Retry-After`` says. A wrong header can silence a destination for this long."""
LONG_PAUSE_US: Final = 60_000_000
"""While more than this is left of a pause, each new critical alert is tried once, in case ``Retry-After`` was wrong."""
SUCCESSES_PER_STEP: Final = 10
"""After a 429 has limited concurrency, this many successes raise the limit by one. Faster growth invites a new 429."""
IDLE_US: Final = 2_000_000
"""A queue that has been empty for this long forgets its throttling. A reload empties the queue for a shorter time."""
THROTTLED_SPACING_MIN_S: Final = 1.0
"""The least wait after a retry has got a 429 that begins no pause. It prevents a tight retry loop."""
THROTTLED_SPACING_MAX_S: Final = 10.0
"""The spacing of throttled retries doubles with each 429, up to this maximum. Services ban senders that keep asking."""
THROTTLED_SPACING_KEPT: Final = 0.9
"""Each success multiplies the spacing of throttled retries by this factor, so that it settles at the service's rate."""

# Attempts in flight, and outages

HANG_US: Final = 10_000_000
"""An attempt hangs after this long without an answer, and then stops counting against the concurrency limits.

Otherwise a few hanging attempts would block all messages until they time out.
"""
ANSWER_WAIT_US: Final = 1_000_000
"""While the queue makes one attempt at a time, as in an outage, it waits at most this long for each answer."""
PROBE_S: Final = 10.0
"""This long after a destination's last failure, one message is retried early, as back-offs grow to a minute."""
REFILL_US: Final = 250_000
"""After a reload or an outage, messages get this long to requeue, or a repeat could take a critical alert's permit."""
REQUEUE_S: Final = 0.005
"""A message that a flush has taken out of the queue gets this long to requeue, or a less urgent one could pass it."""

# Peers

WORKING_NODE_US: Final = 5_000_000
"""A node that can send again within this time of its own last success skips the peer wait.

Otherwise the second node would wait 15 s before each message of a backlog. Within a longer time, the first node could
take over, and both would send the same message.
"""
PEER_HANGS_US: Final = 60_000_000
"""While a peer's attempts hang, this node makes one attempt at a time, and waits up to this long for each answer.

A very slow service may have counted the peer's messages, and would ban a second burst. A quick answer lifts the limit.
"""
REPLY_HEAD_START_US: Final = 2_000_000
"""On any node but the first, a reply about an acknowledgement may leave this long before the rate has capacity.

The first node does not know of the reply, and would take each free permit for its own backlog. The reply borrows a
reserved permit, so it can delay a critical alert by this time.
"""
POLL_US: Final = 1_000_000
"""How often a waiting queue polls for a new cluster position, a freed shared rate, or a pause that allows a probe."""

"""The times and counts by which ``destination_queue.py`` delays attempts, with the reason for each."""

from typing import Final

# Rates

ARRIVAL_US: Final = 500_000
"""Until a request is answered, the queue assumes that it reaches the service this long after the attempt began.

A service counts requests when they arrive, so counting them from their start would let the next period begin too
early. Raising the time delays the next period after attempts that got no answer.
"""
DROPS_COUNTED: Final = 2
"""If a service drops connection after connection, only this many of those attempts count against its rates.

The first messages may have arrived, but further drops show that the service is down. Raising the number leaves less of
the rate for the messages that wait when the outage ends.
"""
SLOW_RATE_S: Final = 20.0
"""A rate that allows less than one message in this time is slow, and counts only one unanswered attempt in a row.

Otherwise a few timeouts would use up an hourly rate, and no page could leave for most of an hour. Raising the time
takes that protection from the faster rates.
"""
UNTIL_ANNOUNCED: Final = 2
"""Some services name their rate in their answers. Until the first answer, this many attempts may begin a second.

A higher number lets the first burst exceed the rate, which the node does not know yet.
"""
ANNOUNCED_PERIOD_S: Final = 60.0
"""The period that is assumed for an announced rate until an answer shows the real one. It is Rocket.Chat's default."""
STORM_SHOWS_US: Final = 500_000
"""When many alerts fire together (a storm), their messages are expected to reach the queue within this time.

A warning waits this long before it borrows a permit that is reserved for critical alerts, so that the storm's critical
alerts can come first. It also waits this long before it takes the last unreserved permit, which the notice of the storm
may need. Raising the time delays such a warning.
"""
NOTICE_COMES_US: Final = 5_000_000
"""In a storm, the last unreserved permit of a rate is kept free this long for the notice that sums up the storm.

A busy node takes seconds to see that a notice is needed. If messages had used all permits by then, the notice would
wait a whole period of the rate. Raising the time delays one message of a storm that gets no notice.
"""

# Throttling

PAUSE_MIN_S: Final = 1.0
"""The shortest pause after a throttled attempt, which is also the pause if the service names no time.

It keeps the node from asking again in a tight loop. Raising it slows every storm at a service that throttles.
"""
PAUSE_MAX_S: Final = 600.0
"""The longest pause, whatever ``Retry-After`` says. A wrong header can silence a destination for this long."""
LONG_PAUSE_US: Final = 60_000_000
"""While more than this is left of a pause after a 429, each new critical alert is tried once in spite of it.

If the alert gets through, the service's ``Retry-After`` was wrong, and the pause ends. Raising the time makes critical
alerts sit out longer pauses. Lowering it disobeys the pauses that services do mean.
"""
SUCCESSES_PER_STEP: Final = 10
"""After throttling has limited the attempts under way, this many successes allow one more attempt at once.

Slow growth keeps the service from throttling again straight away. Raising the number works off a backlog more slowly.
"""
IDLE_US: Final = 2_000_000
"""A queue that has been empty for this long forgets that it was throttled, so that the next burst leaves at once.

A reload empties the queue for a moment, so the time must be longer than that moment. Raising it slows a burst that
closely follows another.
"""
THROTTLED_SPACING_MAX_S: Final = 10.0
"""The time between two throttled retries doubles whenever one is throttled again, up to this maximum.

Services ban senders that keep asking. Raising the maximum delays the first success once the service has capacity.
"""
THROTTLED_SPACING_KEPT: Final = 0.9
"""Each success multiplies the time between throttled retries by this factor, so the time settles at the service's rate.

A factor nearer to 1 keeps the retries slow for longer after the service has recovered.
"""

# Attempts under way, and outages

HUNG_US: Final = 10_000_000
"""An attempt hangs if it has had no answer for this long. It then stops counting among the attempts allowed at once.

Otherwise a few hanging attempts would hold up all messages until they time out. Raising the time prolongs that delay.
"""
ANSWER_WAIT_US: Final = 1_000_000
"""Sometimes the queue makes one attempt at a time, as during an outage. It then waits this long for each answer.

After this time the next attempt begins anyway. Raising it lets an attempt that hangs delay the next message longer.
"""
PROBE_S: Final = 10.0
"""This long after a destination's last failure, the queue retries one message early to see if the outage is over.

Back-offs grow to a minute, so without this probe pages could wait that long after the service is back. Raising the time
delays the waiting pages after an outage by up to as much.
"""
REFILL_US: Final = 250_000
"""After a reload or an outage, the messages have this long to line up again before the next permit is granted.

Otherwise a repeat that is back first could take the permit of a critical alert. Raising the time delays all of them.
"""

# Peers

WORKING_NODE_US: Final = 5_000_000
"""A node that can send again within this time of its own last success does not wait for its peers again.

Otherwise the second node would wait 15 s before each message of a backlog. If the time is raised, the first node may
take over meanwhile, and both send the same message.
"""
PEER_HANGS_US: Final = 60_000_000
"""While a peer's attempts hang, this node makes one attempt at a time, and waits up to this long for its answer.

A service that answers very late may have counted the peer's messages, and would ban a second burst. A quick answer
lifts the limit. Raising the time delays each further message while the service hangs for all nodes.
"""
REPLY_HEAD_START_US: Final = 2_000_000
"""On any node but the first, a reply about an acknowledgement may leave this long before the rate has room for it.

Only one node has the reply. The first node does not know of it, and would take each permit for its own backlog as soon
as it is free. To leave early, the reply takes a permit that is reserved for critical alerts. So raising the time can
delay a critical alert by as much.
"""
POLL_US: Final = 1_000_000
"""How often a waiting queue polls for changes that nobody reports to it. Raising it delays messages after a change.

The node may have moved up among its peers, another queue may have freed a shared rate, or a pause may allow a probe.
"""

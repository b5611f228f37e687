"""Duplicate notifications that go on, and the words for their causes."""

from enum import StrEnum
from typing import Final

from msgspec import Struct

from amfast.model.duration import format_duration
from amfast.model.timestamp import NS
from amfast.model.wire import Natural

COPY_NS: Final = 120 * NS
"""A duplicate follows within this time and the peer wait. Later, the same alerts may have a reason of their own."""


class DuplicateCause(StrEnum):
    """Why a member has likely sent a notification again. The values are labels of a metric."""

    SLOW_RECEIVER = "slow_receiver"
    DELAYED = "delayed"
    CLOCKS = "clocks"
    MEMBERS = "members"
    CONFIGURATIONS = "configurations"
    COLLISION = "collision"
    GOSSIP = "gossip"
    UNANSWERED = "unanswered"
    """An attempt has left the node and got no answer. Only the service knows whether its repeat is a duplicate."""


_ADVICE: Final = {
    DuplicateCause.SLOW_RECEIVER: (
        "the service takes up to {took} to answer, and the next member waits only for --cluster.peer-timeout; "
        "raise that flag at all members"
    ),
    DuplicateCause.DELAYED: (
        "the first member needs retries or waits for its turn, so that the next one sends too; "
        "see why attempts fail, or raise --cluster.peer-timeout"
    ),
    DuplicateCause.CLOCKS: "the clock of a member is ahead, so that it repeats too early; synchronize the clocks",
    DuplicateCause.MEMBERS: (
        "members keep losing sight of each other; see whether they restart, and open the gossip port for TCP and UDP"
    ),
    DuplicateCause.CONFIGURATIONS: (
        "the configurations or destinations differ; give all members the same files and reload each, or set "
        "--cluster.per-node-destinations at all members if their destinations reach the same people"
    ),
    DuplicateCause.COLLISION: (
        "members send at the same moment; give all the same --cluster.peer-timeout, "
        "and see whether the first one lacks CPU"
    ),
    DuplicateCause.GOSSIP: (
        "gossip comes late or is lost; check the network between the members and their CPU, "
        "or raise --cluster.peer-timeout"
    ),
    DuplicateCause.UNANSWERED: (
        "attempts get no answer within {took} and are repeated, although they may have arrived; check at the service, "
        "and if it is only slow, raise the integration's timeout, which group_interval limits"
    ),
}


class Duplication(Struct, frozen=True):
    """That what a node has sent keeps being sent again."""

    cause: DuplicateCause
    integration: str
    """This has got the last duplicate, such as ``pager/webhook[0]``."""
    took_ms: Natural
    """The longest time for which the node has waited for the answer to such a notification."""

    @property
    def advice(self) -> str:
        """The cause in words, and what to do."""
        took = format_duration(max(round(self.took_ms / 1000), 1) * NS)
        return _ADVICE[self.cause].format(took=took)

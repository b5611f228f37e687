"""Decides when the cluster has settled, by the first of two rules that holds.

:func:`settle` has Alertmanager's rule (docs/development/alertmanager/gossip.md, Settling), and
:func:`merge_settled_member` the rule between amfast members.
"""

import logging
from collections.abc import Awaitable, Callable
from typing import Final

from amfast._ext.gossip.swim import RemoteError
from amfast.cluster.errors import describe
from amfast.cluster.roster import Roster
from amfast.runtime.clock import Clock

SETTLED: Final = "settled"
"""A member announces this field once it has settled."""

_EQUAL_POLLS_NEEDED = 3
_US = 1_000_000


class Settle:
    """Compares the number of members with that of the previous poll."""

    def __init__(self) -> None:
        self.polls = 0
        self.before = 0
        self._equal = 0

    def poll(self, members: int) -> bool | None:
        """Return True if the cluster has settled, None if it seems so, False if the number of members has changed."""
        if self._equal >= _EQUAL_POLLS_NEEDED:
            return True
        self.polls += 1
        if members == self.before:
            self._equal += 1
            return None
        self._equal = 0
        self.before = members
        return False


async def settle(
    count: Callable[[], int], interval_s: float, timeout_s: float, clock: Clock, log: logging.Logger
) -> None:
    """Return when the number of members has settled, or after ``timeout_s``. Log which of them it was."""
    log.info("Waiting for gossip to settle...", extra={"attrs": {"interval": f"{interval_s:g}s"}})
    state = Settle()
    started_us = clock.monotonic_us()
    elapsed_s = 0.0
    while (left_s := timeout_s - elapsed_s) > 0:
        await clock.sleep(min(interval_s, left_s))
        elapsed_s = (clock.monotonic_us() - started_us) / _US
        if left_s < interval_s:
            break
        members = count()
        before = state.before
        polls = state.polls
        elapsed = f"{elapsed_s:g}s"
        verdict = state.poll(members)
        if verdict:
            log.info("gossip settled; proceeding", extra={"attrs": {"elapsed": elapsed}})
            return
        if verdict is None:
            log.debug("gossip looks settled", extra={"attrs": {"elapsed": elapsed}})
        else:
            attrs = {"polls": polls, "before": before, "now": members, "elapsed": elapsed}
            log.info("gossip not settled", extra={"attrs": attrs})
    attrs = {"polls": state.polls, "elapsed": f"{elapsed_s:g}s"}
    log.info("gossip not settled but continuing anyway", extra={"attrs": attrs})


async def merge_settled_member(
    roster: Roster,
    push_pull: Callable[[bytes, int], Awaitable[object]],
    interval_s: float,
    clock: Clock,
    log: logging.Logger,
) -> None:
    """Return when this node has merged the state of a member that had settled before.

    The state from the join does not count. The member may have settled only since, or have notified in this node's
    place. After one interval gossip has told all members of this node's position.
    """
    started_us, attempts = clock.monotonic_us(), 0
    while True:
        await clock.sleep(interval_s)
        if not (settled := [member for member in roster.others() if SETTLED in member.fields]):
            continue
        member = settled[attempts % len(settled)]
        attempts += 1
        try:
            await push_pull(member.ip, member.port)
        except (OSError, RemoteError) as error:
            attrs = {"peer": member.name, "err": describe(error)}
            log.debug("cannot get the state of a settled member", extra={"attrs": attrs})
            continue
        if roster.get(member.name) == member:  # Otherwise a new process may have answered.
            attrs = {"elapsed": f"{(clock.monotonic_us() - started_us) / _US:g}s", "peer": member.name}
            log.info("gossip settled; proceeding", extra={"attrs": attrs})
            return

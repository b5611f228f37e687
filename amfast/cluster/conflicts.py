"""Finds out what it means that a known name is claimed from another address.

A node that was killed may return at a new address, as pods do, or two nodes may have one name. memberlist assumes the
second, and shuts the new address out until it has forgotten the old one. This node pings both addresses instead.
"""

import asyncio
import logging
from collections.abc import Awaitable, Callable, Coroutine
from typing import Final

from amfast._ext.gossip.swim import Core, Event
from amfast.cluster.address import format_address
from amfast.runtime.clock import Clock

CHECKS_MAX: Final = 64
"""At most this many claims are checked at a time. Further ones are dropped, and come again by push/pull."""
_WARNING_PAUSE_S: Final = 10.0


class Conflicts:
    """Checks claims. ``answers`` says whether a node with a name is at an address, and ``pump`` follows a move."""

    def __init__(
        self,
        name: str,
        core: Core,
        *,
        answers: Callable[[str, bytes, int], Awaitable[bool]],
        begin: Callable[[Coroutine[None, None, None]], object],
        pump: Callable[[], None],
        clock: Clock,
        log: logging.Logger,
    ) -> None:
        self._name = name
        self._core = core
        self._answers = answers
        self._begin = begin
        self._pump = pump
        self._clock = clock
        self._log = log
        self._claims: dict[tuple[str, bytes, int], Event] = {}
        """This has the latest claim for each name and address that is being checked."""

    def take(self, claim: Event) -> None:
        """Check the claim of a ``conflict`` event, unless that is under way."""
        key = claim.name, claim.ip, claim.port
        if key in self._claims:
            self._claims[key] = max(self._claims[key], claim, key=lambda event: event.value)
        elif len(self._claims) < CHECKS_MAX:
            self._claims[key] = claim
            self._begin(self._check(key))

    async def _check(self, key: tuple[str, bytes, int]) -> None:
        try:
            await self._decide(*key)
        finally:
            del self._claims[key]

    async def _decide(self, name: str, ip: bytes, port: int) -> None:
        entry = self._core.member(name)
        if entry is None:
            return
        member = entry[0]
        if name == self._name:
            is_at_old = True
            is_at_new = await self._answers(name, ip, port)
        else:
            is_at_old, is_at_new = await asyncio.gather(
                self._answers(name, member.ip, member.port), self._answers(name, ip, port)
            )
        attrs = {"peer": name, "addr": format_address(ip, port)}
        if is_at_old and is_at_new:
            if name == self._name:
                attrs["hint"] = "it has the name of this node: give each its own --cluster.peer-name"
            self._log.warning("Found conflicting peer IDs", extra={"attrs": attrs})
            await self._clock.sleep(_WARNING_PAUSE_S)
        elif is_at_new:
            self._core.move(self._clock.monotonic_us(), self._claims[name, ip, port])
            self._pump()
        else:
            self._log.debug("a peer is not at an address that is claimed for it", extra={"attrs": attrs})

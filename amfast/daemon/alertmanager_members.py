"""Knows whether an Alertmanager is a member, beside which nobody may acknowledge (docs/migrate.md).

To Alertmanager an acknowledgement is an ordinary silence. Only an amfast node ends it with its alerts, so it would mute
the next outage if those nodes stopped.
"""

from typing import Final

from amfast.cluster.address import format_address
from amfast.cluster.peer import Peer
from amfast.model.error_code import ErrorCode
from amfast.model.silence import SilenceRefused
from amfast.runtime.clock import Clock

RESTART_MINUTES: Final = 5
"""An Alertmanager that has gone counts for this long, unless another member takes its place."""
_RESTART_US: Final = RESTART_MINUTES * 60_000_000


class AlertmanagerMembers:
    """Tells an Alertmanager by its meta data, which has no fields. ``has_peers`` is whether flags name any."""

    def __init__(self, peer: Peer | None, clock: Clock, *, has_peers: bool) -> None:
        self._peer = peer
        self._clock = clock
        self._has_peers = has_peers
        self._started_us = clock.monotonic_us()
        self._has_met_member = False
        """One member is enough, as it tells of all others."""
        self._live: dict[str, str] = {}
        """This has the address of each Alertmanager that is alive or suspected, by its name."""
        self._gone_us: dict[str, int] = {}
        if peer is not None:
            peer.roster.watch(self._on_change)

    def presence(self) -> str:
        """Return a clause that names an Alertmanager of the cluster, or an empty text if there is none."""
        if self._live:
            return f"the Alertmanager at {min(self._live.values())} is a member"
        self._forget_old()
        if self._peer is not None and self._gone_us:
            for absent in self._peer.absent():
                if absent.name in self._gone_us:
                    return (
                        f"the Alertmanager at {absent.address} was a member less than {RESTART_MINUTES} minutes "
                        "ago and may be restarting"
                    )
        return ""

    def check_none(self) -> None:
        """Raise SilenceRefused if an Alertmanager is a member, or if this node cannot know that yet."""
        if presence := self.presence():
            raise SilenceRefused(
                f"acknowledging is off, as {presence}. It takes an acknowledgement for a silence, which could mute "
                "the next outage too. Silence the alerts instead",
                ErrorCode.ALERTMANAGER_MEMBER,
            )
        if self._may_miss_one():
            raise SilenceRefused(
                "this node has just started and has reached none of its peers, so it does not know whether one "
                "is an Alertmanager, beside which acknowledging is off. Try again when a peer is back or "
                f"{RESTART_MINUTES} minutes after the start, or silence the alerts instead",
                ErrorCode.ALERTMANAGER_MEMBER,
            )

    def _may_miss_one(self) -> bool:
        """Return whether a peer that this node has never reached may be an Alertmanager that is restarting."""
        peer = self._peer
        if peer is None or not self._has_peers or self._has_met_member:
            return False
        is_young = self._clock.monotonic_us() - self._started_us < _RESTART_US
        # None is absent if the flags name only this node, as in a cluster of one pod.
        return is_young and (not peer.is_settled or bool(peer.absent()))

    def _on_change(self, name: str) -> None:
        member = None if self._peer is None else self._peer.roster.get(name)
        if self._peer is not None and not self._has_met_member:
            self._has_met_member = bool(self._peer.roster.others())
        was_live = self._live.pop(name, None) is not None
        self._gone_us.pop(name, None)
        self._forget_old()
        if member is None and was_live:
            self._gone_us[name] = self._clock.monotonic_us()
        elif member is not None and not member.fields:
            self._live[name] = format_address(member.ip, member.port)

    def _forget_old(self) -> None:
        oldest_us = self._clock.monotonic_us() - _RESTART_US
        while self._gone_us and self._gone_us[name := next(iter(self._gone_us))] <= oldest_us:
            del self._gone_us[name]

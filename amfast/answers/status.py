"""Answers the API's questions about the node."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from amfast.answers.in_force import InForce
from amfast.answers.peer_notifications import PeerNotifications
from amfast.cluster.peer import Peer
from amfast.config.secret_digests import digests
from amfast.dispatch.route import Route
from amfast.matching.budget import Budget
from amfast.model.labels import Labels
from amfast.model.timestamp import Time
from amfast.notify.health.attempts import Attempt, Attempts
from amfast.notify.health.failing import failing, named_integrations
from amfast.notify.log.log_keys import IntegrationName
from amfast.runtime.clock import Clock
from amfast.sharing.sharing import Sharing
from amfast.web.ports import ClusterStatus, IntegrationStatus, RouteStatus


class StatusQueries:
    """Provides the data of the API's status requests."""

    def __init__(
        self,
        in_force: InForce,
        peer: Peer | None,
        uptime: Time,
        clock: Clock,
        logged: PeerNotifications | None = None,
        sharing: Sharing | None = None,
    ) -> None:
        self._sharing = sharing
        self._logged = logged
        self._in_force = in_force
        self._peer = peer
        self._uptime = uptime
        self._digests: dict[int, asyncio.Future[dict[str, str]]] = {}
        """This has at most one entry, under the hash of the configuration that was last asked for."""
        self._clock = clock

    @property
    def uptime(self) -> Time:
        return self._uptime

    def config_text(self) -> str:
        return self._in_force.config.original

    def extra_config_text(self) -> str:
        printed = self._in_force.config.printed_extra
        return "" if printed is None else printed.text

    async def secret_digests(self) -> dict[str, str]:
        """The digests are slow to make, so all requests share one result for each configuration."""
        config = self._in_force.config
        if config.hash_of_both not in self._digests:
            self._digests = {config.hash_of_both: asyncio.ensure_future(asyncio.to_thread(digests, config))}
        of_templates = {"templates": self._in_force.templates_digest}
        return await asyncio.shield(self._digests[config.hash_of_both]) | of_templates

    def resolve_timeout_ns(self) -> int:
        return self._in_force.resolve_timeout_ns

    def receivers(self) -> Sequence[tuple[str, Labels]]:
        return [(receiver.name, dict(receiver.labels)) for receiver in self._in_force.config.receivers]

    def integrations(self, receiver: str) -> Iterator[IntegrationStatus]:
        for name, config, attempts in named_integrations(receiver, self._in_force.integrations(receiver)):
            yield self._with_attempt(IntegrationStatus(*name[1:], config.send_resolved), name, attempts)

    def _with_attempt(
        self, status: IntegrationStatus, name: IntegrationName, attempts: Attempts
    ) -> IntegrationStatus:
        """Add this node's attempt, unless the notification log has a later delivery by another node."""
        now_us = self._clock.monotonic_us()
        logged = self._logged
        since_ns = self._clock.now_ns() - now_us * 1000  # Monotonic time was 0 at this wall time.

        def wall_ns(monotonic_us: int | None) -> int | None:
            return None if monotonic_us is None else since_ns + monotonic_us * 1000

        is_used = self._in_force.is_used(name[0])
        failure = None
        if is_used:
            failure = failing(self._in_force.nflog, name, attempts, self._clock)
        failed_attempt = failure.attempt if failure else None
        shown = failed_attempt or attempts.last or Attempt()
        if failure is not None:
            status = replace(status, is_failing=True, failing_since_ns=failure.since_ns)
            if not shown.trouble(now_us):
                # The attempt was one of another node, or of an earlier process.
                logged_as = replace(status, node=failure.node or None, is_from_log=True)
                return replace(logged_as, attempted_at_ns=failure.since_ns, error=failure.error)
        latest = None
        if logged is not None and not failure:
            latest = logged.latest(name)
        if latest is not None and latest.at_ns > (wall_ns(shown.began_us) or 0):
            return replace(status, attempted_at_ns=latest.at_ns, node=latest.name or None, is_from_log=True)
        shows_flaw = not failure and shown.took_us is not None
        return replace(
            status,
            attempted_at_ns=wall_ns(shown.began_us),
            took_ns=None if shown.took_us is None else shown.took_us * 1000,
            error=shown.trouble(now_us),
            next_at_ns=None if shown.is_abandoned(now_us) else wall_ns(shown.next_us),
            warning=attempts.flaw if shows_flaw else "",
        )

    def routes(self, labels: Labels, budget: Budget | None) -> RouteStatus:
        root = self._in_force.routes
        taking = frozenset[int]()
        if labels:
            taking = frozenset(map(id, root.match(labels, budget)))
        return _shown(root, taking)

    def cluster(self) -> ClusterStatus:
        if self._peer is None:
            return ClusterStatus(None, "disabled", ())
        if self._sharing is None:
            return ClusterStatus(self._peer.name, self._peer.status, self._peer.members())
        is_ready = self._peer.is_settled and self._sharing.is_settled
        state: Final = "ready" if is_ready else "settling"
        return ClusterStatus(self._peer.name, state, self._peer.members(), self._sharing.peers())


def _shown(route: Route, taking: frozenset[int]) -> RouteStatus:
    options = route.options
    return RouteStatus(
        receiver=options.receiver,
        matchers=route.matchers,
        group_by=("...",) if options.group_by_all else options.group_by,
        goes_on=route.goes_on,
        mute_time_intervals=route.mute_time_intervals,
        active_time_intervals=route.active_time_intervals,
        takes=id(route) in taking,
        children=tuple(_shown(child, taking) for child in route.children),
    )

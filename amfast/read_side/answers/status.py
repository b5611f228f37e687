"""Answers the API's questions about the node."""

import asyncio
from collections.abc import Mapping, Sequence
from copy import replace
from typing import Final

from amfast.cluster.peer import Peer
from amfast.config.secret_digests import digests
from amfast.dispatch.route import Route
from amfast.matching.budget import Budget
from amfast.model.derived import Derived
from amfast.model.labels import Labels
from amfast.model.timestamp import Time
from amfast.notify.reading.health import HealthReader, shown_attempt
from amfast.notify.reading.peer_notifications import PeerNotifications
from amfast.read_side.answers.in_force import InForce
from amfast.sharing.sharing import Sharing
from amfast.web.ports import ClusterStatus, IntegrationStatus, RouteStatus


class StatusQueries:
    """Provides the data of the API's status requests."""

    def __init__(
        self,
        in_force: InForce,
        peer: Peer | None,
        uptime: Time,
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
        self._receivers: dict[int, Sequence[tuple[str, Labels]]] = {}
        """So has this."""
        self._integrations: Derived[int, Sequence[IntegrationStatus]] = Derived()

    @property
    def uptime(self) -> Time:
        return self._uptime

    def config_hash(self) -> int:
        return self._in_force.config.hash_of_both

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
        config = self._in_force.config
        if config.hash_of_both not in self._receivers:
            listed = [(receiver.name, dict(receiver.labels)) for receiver in config.receivers]
            self._receivers = {config.hash_of_both: listed}
        return self._receivers[config.hash_of_both]

    def integrations(self) -> Mapping[str, Sequence[IntegrationStatus]]:
        watch = self._in_force.health_watch
        for receiver in () if self._logged is None else self._logged.take_notified():
            watch.stir(receiver)
        return self._integrations.of(watch.versions(), self._integrations_of)

    def _integrations_of(self, receiver: str) -> Sequence[IntegrationStatus]:
        return tuple(map(self._status, self._in_force.health(receiver)))

    def _status(self, health: HealthReader) -> IntegrationStatus:
        """Show this node's attempt, unless the notification log has a later one by another node."""
        status = IntegrationStatus(health.config.kind, health.index, health.config.send_resolved)
        failing = health.failing()
        attempt = shown_attempt(health, failing)
        if failing is not None:
            since_ns, error, node = failing.since_ns, failing.error, failing.node
            status = replace(status, is_failing=True, failing_since_ns=since_ns)
            if attempt is None or not attempt.error:
                # The attempt was one of another node, or of an earlier process.
                return replace(
                    status, attempted_at_ns=since_ns, error=error, node=node or None, is_from_log=True
                )
        elif self._logged is not None:
            node, at_ns = self._logged.latest((health.receiver, status.name, status.index)) or ("", 0)
            if at_ns > (attempt.began_at_ns if attempt else 0):
                return replace(status, attempted_at_ns=at_ns, node=node or None, is_from_log=True)
        if attempt is None:
            return status
        return replace(
            status,
            attempted_at_ns=attempt.began_at_ns,
            took_ns=attempt.took_ns,
            error=attempt.error,
            is_throttled=attempt.is_throttled,
            next_at_ns=attempt.next_at_ns,
            warning="" if failing or attempt.took_ns is None else health.flaw,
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

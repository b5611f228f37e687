"""Answers the API's questions about the node."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace

from amfast.answers.in_force import InForce
from amfast.answers.peer_notifications import IntegrationName, PeerNotifications
from amfast.cluster.peer import Peer
from amfast.dispatch.route import Route
from amfast.matching.budget import Budget
from amfast.model.labels import Labels
from amfast.model.timestamp import Time
from amfast.notify.attempts import Attempt, Attempts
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
        self._clock = clock

    @property
    def uptime(self) -> Time:
        return self._uptime

    def config_text(self) -> str:
        return self._in_force.config.original

    def extra_config_text(self) -> str:
        printed = self._in_force.config.printed_extra
        return "" if printed is None else printed.text

    def resolve_timeout_ns(self) -> int:
        return self._in_force.resolve_timeout_ns

    def receivers(self) -> Sequence[tuple[str, Labels]]:
        return [(receiver.name, dict(receiver.labels)) for receiver in self._in_force.config.receivers]

    def integrations(self, receiver: str) -> Iterator[IntegrationStatus]:
        counts: Counter[str] = Counter()
        for config, attempts in self._in_force.integrations(receiver):
            name = receiver, config.kind, counts[config.kind]
            yield self._with_attempt(IntegrationStatus(*name[1:], config.send_resolved), name, attempts)
            counts[config.kind] += 1

    def _with_attempt(
        self, status: IntegrationStatus, name: IntegrationName, attempts: Attempts
    ) -> IntegrationStatus:
        """Add this node's attempt, unless the notification log has a later delivery by another node."""
        now_us, logged = self._clock.monotonic_us(), self._logged
        since_ns = self._clock.now_ns() - now_us * 1000  # Monotonic time was 0 at this wall time.

        def wall_ns(monotonic_us: int | None) -> int | None:
            return None if monotonic_us is None else since_ns + monotonic_us * 1000

        is_made_good = made_good(logged, name, self._clock)
        is_failing = attempts.failing(now_us, is_made_good) is not None
        shown = attempts.shown(now_us, is_made_good) or Attempt()
        latest = None if logged is None or is_failing else logged.latest(name)
        if latest is not None and latest.at_ns > (wall_ns(shown.began_us) or 0):
            return replace(status, attempted_at_ns=latest.at_ns, node=latest.name or None, is_from_log=True)
        return replace(
            status,
            attempted_at_ns=wall_ns(shown.began_us),
            took_ns=None if shown.took_us is None else shown.took_us * 1000,
            error=shown.error,
            next_at_ns=wall_ns(shown.next_us),
            is_failing=is_failing,
        )

    def routes(self, labels: Labels, budget: Budget | None) -> RouteStatus:
        root = self._in_force.routes
        taking = frozenset(map(id, root.match(labels, budget))) if labels else frozenset[int]()
        return _shown(root, taking)

    def cluster(self) -> ClusterStatus:
        if self._peer is None:
            return ClusterStatus(None, "disabled", ())
        if self._sharing is None:
            return ClusterStatus(self._peer.name, self._peer.status, self._peer.members())
        is_ready = self._peer.is_settled and self._sharing.settled() is None
        return ClusterStatus(
            self._peer.name, "ready" if is_ready else "settling", self._peer.members(), self._sharing.peers()
        )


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


def made_good(
    logged: PeerNotifications | None, name: IntegrationName, clock: Clock
) -> Callable[[str, Attempt], bool]:
    """Return the test whether some node has notified a group since an attempt of this node's integration began."""
    since_ns = clock.now_ns() - clock.monotonic_us() * 1000  # Monotonic time was 0 at this wall time.

    def is_made_good(group_key: str, attempt: Attempt) -> bool:
        began_ns = 0 if attempt.began_us is None else since_ns + attempt.began_us * 1000
        return logged is not None and logged.has_notified_since(group_key, name, began_ns)

    return is_made_good

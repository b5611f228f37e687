"""Connects the parts with which a node answers for its whole cluster."""

from collections.abc import Callable, Iterator

from amfast import __version__
from amfast.cluster.peer import Peer
from amfast.daemon.coordinator import Coordinator
from amfast.daemon.parts import logger
from amfast.events import NodeChanged, Recording
from amfast.history.asking import KIND, ClusterHistory
from amfast.history.history import History
from amfast.history.query import NoHistory
from amfast.matching.search_thread import SearchThread
from amfast.memory.budget import MemoryBudget
from amfast.model.duplication import Duplication
from amfast.notify.health.duplicates import Duplicates
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.reading.peer_notifications import PeerNotifications
from amfast.read_side.answers.cluster_answers import ClusterAnswers
from amfast.read_side.answers.members import ClusterMembers, private
from amfast.runtime.clock import Clock
from amfast.web.ports import Explain, StatusReader


class AnsweringParts:
    """``peer`` is None if clustering is off, and ``history`` if the history is."""

    def __init__(
        self,
        peer: Peer | None,
        history: History | None,
        nflog: NotificationLog,
        recording: Recording,
        clock: Clock,
        budget: MemoryBudget,
    ) -> None:
        self._history = history
        self._nflog = nflog
        self._recording = recording
        self._clock = clock
        self._duplicates: Duplicates | None = None
        self.members = None
        if peer is not None:
            self.members = ClusterMembers(peer, clock, recording)
            serve_history = _switched_off if history is None else history.serve
            self.members.serve(private(KIND, bytes, bytes), serve_history)
        self.history = None if history is None else ClusterHistory(history, self.members, budget)
        self.logged: PeerNotifications | None = None
        """This knows what other nodes have notified. It is None if clustering is off."""

    def watch_duplicates(self, peer_timeout_s: float, last_peer_wait_s: Callable[[], float]) -> Duplicates:
        """Begin to count the notifications that are sent again."""
        cause = None if self.members is None else self.members.cause_of_duplicates
        self._duplicates = Duplicates(
            self._nflog, peer_timeout_s, last_peer_wait_s, cause, self._clock, logger("dispatcher")
        )
        return self._duplicates

    def duplications(self) -> tuple[Duplication, ...]:
        """See :meth:`amfast.notify.health.duplicates.Duplicates.going_on`."""
        return () if self._duplicates is None else self._duplicates.going_on()

    def begin_recording(self) -> None:
        """Record what happens from now on. Call this once the node has its address and has read its files."""
        if self._history is not None:
            self._history.begin()
            self._history.keep(NodeChanged("started", {"version": __version__}))
        if self.members is not None:
            self._nflog.sign_as(self.members.name)
            self.logged = PeerNotifications(self._nflog, self._recording, self.members.unsigned_writer)

    async def note_restored(self) -> None:
        """See :meth:`amfast.history.history.History.note_restored`."""
        if self._history is not None:
            await self._history.note_restored()

    def begin(self, coordinator: Coordinator) -> Iterator[None]:
        """Return the steps that have waited for the first configuration."""
        if self._duplicates is not None:
            coordinator.applied.listen(self._duplicates.forget_sent)
        if self.logged is not None:
            coordinator.applied.listen(self.logged.follow_configuration)
            yield from self.logged.begin(lambda: (coordinator.config, coordinator.routes))

    def for_cluster(
        self, explain: Explain, status: StatusReader, thread: SearchThread
    ) -> ClusterAnswers | None:
        """Return the cluster's explanations and status of receivers, given those of this node."""
        if self.members is None:
            return None
        return ClusterAnswers(self.members, explain, status, thread, self._clock)

    def shown_node(self, signed: str, at_ns: int) -> str:
        """The node to name for a message, given the name in its entry; empty if this node is the only one."""
        if self.members is None:
            return ""
        name = signed or self.members.unsigned_writer(at_ns)
        return "" if self.members.is_alone and name == self.members.name else name


async def _switched_off(_request: bytes) -> bytes:
    raise NoHistory("its history is switched off")

"""Checks that silences and notification logs become equal on all nodes, in whatever order they merge."""

import logging
from collections.abc import Iterable

from amfast._ext.codec.pb import decode_entries, decode_silences
from amfast.mute.silences import Silences
from amfast.notify.log.nflog import NotificationLog
from amfast.programs.virtual.loop import ProcessClock, VirtualProcess, WallClock
from tests.sim.checkers import Violations
from tests.sim.clock import MILLION
from tests.sim.contract.world import ContractWorld
from tests.support.states import marshalled

States = tuple[frozenset[object], frozenset[object]]
"""The entries of the log and the silences, without expired ones."""

log = logging.getLogger("amfast.sim")


class AgreementChecker:
    """All nodes are equal within ``Promises.equal_s`` after the last fault, in whatever order they merge."""

    def __init__(self, world: ContractWorld, violations: Violations) -> None:
        self.equal_s: float | None = None
        """The seconds from the last fault until all nodes were equal."""
        self._world = world
        self._violations = violations
        self._clock = ProcessClock(world.loop, VirtualProcess(world.loop), WallClock())

    def equal(self) -> bool:
        """Return whether all nodes have the same silences and log now."""
        return len({self._states(log_blob, silences) for log_blob, silences in self._blobs()}) <= 1

    def poll(self, end_s: float) -> None:
        """Record when the nodes became equal. Call this once a second after the last fault."""
        if self.equal_s is None and self.equal():
            self.equal_s = self._world.now_s - end_s

    def finish(self) -> None:
        """Add a violation if the nodes did not become equal in time."""
        promised_s = self._world.promises.equal_s
        if self.equal_s is None or self.equal_s > promised_s:
            text = f"the nodes have not become equal within {promised_s:.0f}s after the last fault"
            self._violations.add(self._world.now_us, text)

    def merge_all(self) -> None:
        """Merge the states of all nodes forwards, backwards and twice. All results must be equal."""
        blobs = self._blobs()
        logs = [blob for blob, _ in blobs]
        silences = [blob for _, blob in blobs]
        results = {
            self._merged(logs, silences),
            self._merged(logs[::-1], silences[::-1]),
            self._merged([*logs, *logs], [*silences[::-1], *silences]),
        }
        if len(results) > 1:
            self._violations.add(self._world.now_us, "merging the states of all nodes depends on the order")

    def _blobs(self) -> list[tuple[bytes, bytes]]:
        serving = [node for node in self._world.nodes if node.serving]
        return [(marshalled(node.app.nflog), marshalled(node.app.silences)) for node in serving]

    def _states(self, log_blob: bytes, silences: bytes) -> States:
        now_ns = self._clock.now_ns()
        return (
            frozenset(entry for entry in decode_entries(log_blob) if entry.expires_at_ns > now_ns),
            frozenset(
                str(silence) for silence in decode_silences(silences) if silence.expires_at_ns > now_ns
            ),
        )

    def _merged(self, logs: Iterable[bytes], silences: Iterable[bytes]) -> States:
        """Return the state of a new node after it merged these."""
        merged_log = NotificationLog(clock=self._clock, retention_ns=MILLION)
        merged = Silences(clock=self._clock, retention_ns=MILLION, new_id=str, log=log)
        for blob in logs:
            merged_log.merge(blob)
        for blob in silences:
            merged.merge(blob)
        return self._states(marshalled(merged_log), marshalled(merged))

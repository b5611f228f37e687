"""Checks that a node finds everything on its disk that must be there, however its last process ended."""

import logging
from pathlib import Path
from random import Random

from amfast._ext.codec.pb import decode_entries, decode_silences
from amfast.model.group_name import GroupName
from amfast.mute.silences import Silences
from amfast.notify.log.nflog import NotificationLog
from amfast.programs.virtual.loop import ProcessClock, VirtualProcess, WallClock
from amfast.storage.journal import Journal
from amfast.storage.snapshot import SnapshotFile
from tests.sim.checkers import Violations
from tests.sim.clock import MILLION
from tests.sim.contract.node import ContractNode
from tests.sim.contract.world import ContractWorld
from tests.sim.disk import Loss, LossyDisk
from tests.support.states import marshalled

_READ_EVERY_S = 10
_CLOSE_S = 0.001

log = logging.getLogger("amfast.sim")


class DiskChecker:
    """Checks that confirmed silences and log entries are on disk at once, and alerts within ``Promises.saved_s``.

    After an orderly stop, all alerts and the timers of all groups must be there.
    """

    def __init__(self, world: ContractWorld, violations: Violations) -> None:
        self._world = world
        self._violations = violations
        self._polls = 0
        self._written: dict[int, tuple[bytes, bytes]] = {}
        """For each node, the silences and the log that were on disk for certain."""
        self._firing: dict[int, dict[int, int]] = {}
        """For each node, its firing alerts, and since when they fire."""
        self._alerts: dict[int, set[int]] = {}
        """For each node, the alerts that its next process must know."""
        self._timers: dict[int, dict[GroupName, int]] = {}
        """For each node that was stopped in order, when its groups were due."""
        self._config_texts: dict[int, tuple[str, str]] = {}
        """For each such node, the configuration that it had."""
        world.end_watchers.append(self.on_end)
        world.loss_watchers.append(self.on_loss)
        world.stopped_watchers.append(self.on_stopped)
        world.serving_watchers.append(self.on_serving)

    def poll(self) -> None:
        """Record the state of all nodes from time to time."""
        self._polls += 1
        if self._polls % _READ_EVERY_S == 0:
            for node in self._world.nodes:
                if node.serving:
                    self._read_node(node)

    def _read_node(self, node: ContractNode) -> None:
        app = node.app
        now_us = self._world.now_us
        silences, entries = self._written.get(node.index, (b"", b""))
        if _is_written(app.silences):
            silences = marshalled(app.silences)
        if _is_written(app.nflog):
            entries = marshalled(app.nflog)
        self._written[node.index] = silences, entries
        before = self._firing.get(node.index, {})
        self._firing[node.index] = {
            fingerprint: before.get(fingerprint, now_us) for fingerprint in _firing(node)
        }

    def on_end(self, node: ContractNode) -> None:
        """Record what the next process must find, before a process ends or begins to stop."""
        if node.serving:
            self._read_node(node)
            limit_us = self._world.now_us - round(self._world.promises.saved_s * MILLION)
            firing_since_us = self._firing[node.index]
            self._alerts[node.index] = {
                fingerprint for fingerprint, since_us in firing_since_us.items() if since_us <= limit_us
            }
            self._timers[node.index] = {}

    def on_stopped(self, node: ContractNode, timers: dict[GroupName, int]) -> None:
        """Expect all alerts and these group timers of the next process, after an orderly stop."""
        self._alerts[node.index] = set(self._firing[node.index])
        self._timers[node.index] = timers
        self._config_texts[node.index] = node.config_texts

    def on_loss(self, node: ContractNode, loss: Loss) -> None:
        """Check what a new process would read from a disk after a crash."""
        if loss == "everything":
            for expectations in (self._written, self._alerts, self._timers):
                expectations.pop(node.index, None)
            return
        written = self._written.get(node.index)
        if written is None:
            return
        silences, entries = self._read(node)
        now_ns = node.now_ns()
        versions = {silence.id: silence.updated_at_ns for silence in decode_silences(silences)}
        for silence in decode_silences(written[0]):
            is_there = versions.get(silence.id, 0) >= silence.updated_at_ns
            if not is_there and silence.expires_at_ns > now_ns:
                self._forgotten(node, f"silence {silence.id}")
        stamps = {entry[:3]: entry.timestamp_ns for entry in decode_entries(entries)}
        for entry in decode_entries(written[1]):
            is_there = stamps.get(entry[:3], 0) >= entry.timestamp_ns
            if not is_there and entry.expires_at_ns > now_ns:
                self._forgotten(node, f"that it notified {entry.receiver} of {entry.group_key.decode()}")

    def _read(self, node: ContractNode) -> tuple[bytes, bytes]:
        loop = self._world.loop
        process = VirtualProcess(loop)
        clock = ProcessClock(loop, process, WallClock())
        disk = LossyDisk(node.machine.copy(), process, Random(0))
        silences = Silences(clock=clock, retention_ns=MILLION, new_id=str, log=log)
        entries = NotificationLog(clock=clock, retention_ns=MILLION)
        for name, state in (("silences", silences), ("nflog", entries)):
            SnapshotFile(Path(), name, state, clock=clock, log=log, run=disk.run, disk=disk).load()
        return marshalled(silences), marshalled(entries)

    def on_serving(self, node: ContractNode) -> None:
        """Check that a process that begins to serve has the alerts and timers of the previous one."""
        self._firing[node.index] = {}
        missing = self._alerts.pop(node.index, set()) - {stored.fingerprint for stored in node.app.store}
        for fingerprint in sorted(missing):
            self._forgotten(node, f"alert {fingerprint:016x}")
        self._compare_timers(node, self._timers.pop(node.index, {}))

    def _compare_timers(self, node: ContractNode, before: dict[GroupName, int]) -> None:
        promises = self._world.promises
        now_ns = node.now_ns()
        timers = dict(node.app.timers())
        runs_us = self._world.now_us - node.started_us
        ready_ns = now_ns + round(promises.start_delay_s * 10**9) - runs_us * 1000
        longest_ns = now_ns + round(max(promises.group_wait_s, promises.group_interval_s) * 10**9)
        has_other_config = node.config_texts != self._config_texts.get(node.index)
        owing = self._owing_groups(node)
        for name, due_ns in before.items():
            # Another configuration adds a flush, and so does a page that may be owed to a fallback.
            # The group then names the regular time before, so its phase stays.
            earlier_s = (due_ns - timers.get(name, 0)) / 10**9
            if (has_other_config or name in owing) and abs(earlier_s - promises.group_interval_s) <= _CLOSE_S:
                continue
            # Groups that were due while no process ran are flushed at once. A clock that was set makes no group wait
            # longer.
            is_comparable = now_ns < due_ns < longest_ns and name in timers
            moved_s = (max(timers.get(name, 0), ready_ns) - max(due_ns, ready_ns)) / 10**9
            # A group of the escalation receiver may flush earlier, to find the alerts that have become old enough.
            is_early = moved_s < 0 and promises.min_age_s > 0
            if is_comparable and abs(moved_s) > _CLOSE_S and not is_early:
                self._violations.add(
                    self._world.now_us, f"node{node.index} has moved the timer of {name} by {moved_s:.3f} s"
                )

    def _owing_groups(self, node: ContractNode) -> set[GroupName]:
        """Return the groups with a fallback that have an alert whose latest firing has reached no receiver."""
        world = self._world
        if not world.promises.fallback_after_s:
            return set()
        notified_us = {
            fingerprint: sent.time_us for sent in world.notifications for fingerprint in sent.firing
        }
        unheard = {
            int(rule.fingerprint, 16)
            for sender in world.senders
            for rule in sender.rules
            if notified_us.get(rule.fingerprint, 0) < rule.fired_s * MILLION
        }
        return {
            group.identity
            for group in node.app.groups()
            if any(alert.fingerprint in unheard for alert in group.rows.stored())
        }

    def _forgotten(self, node: ContractNode, description: str) -> None:
        self._violations.add(self._world.now_us, f"node{node.index} has forgotten {description}")


def _is_written(state: Silences | NotificationLog) -> bool:
    return isinstance(state.persistence, Journal) and not state.persistence.is_write_pending


def _firing(node: ContractNode) -> list[int]:
    now_ns = node.now_ns()
    return [stored.fingerprint for stored in node.app.store if stored.ends_at_ns > now_ns]

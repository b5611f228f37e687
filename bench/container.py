"""Plays the kernel and the kubelet for a node with a limit of memory, so that no benchmark needs a cgroup."""

import re
import signal
import threading
from collections.abc import Mapping, Sequence
from typing import Self

from processes import READY_TIMEOUT_S, Machine, Program, get, say, status_mib, wait_for

LIMIT_MIB = 256
"""The limit that the manual gives a pod."""
GO_SHARE = 0.9
"""The part of the limit that is Go's GOMEMLIMIT, as with Alertmanager's ``auto-gomemlimit``."""
POLL_S = 0.01
BACK_OFF_S = 3.0
"""A killed node is started again after this time. A real kubelet waits longer, which costs more pages."""


class Container:
    """A node that is killed when it has more than its limit, and is then started again on its data folder.

    Anonymous and shared memory count, because a kernel without swap cannot take those back.
    """

    def __init__(
        self,
        machine: Machine,
        program: Program,
        config: str,
        *,
        limit_mib: int,
        peers: Sequence[str] | None = None,
        data: Mapping[str, bytes] | None = None,
    ) -> None:
        """Without ``peers``, which may be empty, the node does not gossip."""
        flags = [f"--memory.limit={limit_mib}MiB"] if machine.has_flag(program, "--memory.limit") else []
        self.node = machine.node(
            program.kind,
            peers or (),
            *flags,
            environment={"GOMEMLIMIT": f"{limit_mib * GO_SHARE:.0f}MiB"},
            config=config,
            alone=peers is None,
            data=data,
        )
        self.kills = 0
        """How often the node has died, also by itself."""
        self.peak_mib = 0.0
        self._machine = machine
        self._limit_mib = limit_mib
        self._is_over = threading.Event()
        self._watcher = threading.Thread(target=self._watch)

    def __enter__(self) -> Self:
        self._watcher.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._is_over.set()
        self._watcher.join()
        self._machine.end(self.node.pid, signal.SIGKILL)

    def stop(self) -> None:
        """End the node in order, so that it writes its files."""
        self._is_over.set()
        self._watcher.join()
        self._machine.end(self.node.pid, signal.SIGTERM)

    def wait_for_start(self) -> None:
        """Return when the node is ready, or has died at its start. Raises TimeoutError."""
        wait_for(lambda: bool(self.kills or get(self.node, "/-/ready")), READY_TIMEOUT_S)

    def alerts_held(self) -> str:
        """The cell of a table with the number of alerts that the node's metrics show."""
        try:
            counts = re.findall(rb"(?m)^alertmanager_alerts\{.*\} (\S+)$", get(self.node, "/metrics"))
        except OSError:
            return "no answer"
        return f"{sum(map(float, counts)):,.0f}" if counts else "not counted"

    def _watch(self) -> None:
        while not self._is_over.wait(POLL_S):
            if self._machine.runs(self.node.pid):
                used_mib = status_mib(self.node.pid, "RssAnon", "RssShmem")
                self.peak_mib = max(self.peak_mib, used_mib)
                if used_mib <= self._limit_mib:
                    continue
                self._machine.end(self.node.pid, signal.SIGKILL)
                say(f"killed at {used_mib:.0f} MiB")
            else:
                say("the node has ended by itself")
            self.kills += 1
            if not self._is_over.wait(BACK_OFF_S):
                self.node = self._machine.start_again(self.node)

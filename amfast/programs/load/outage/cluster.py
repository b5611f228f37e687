"""The nodes under test: running ones, or those of a program that is started here."""

import shlex
import tempfile
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass
from pathlib import Path

from amfast.programs.load.outage.flags import OutageSettings
from amfast.programs.load.outage.scenario import duration
from amfast.programs.load.process import ServerProcess, cpu_ns, free_port, rss_bytes, server_pid
from amfast.programs.load.target import Target


@dataclass(frozen=True, slots=True)
class Usage:
    """The processor time and the resident memory of a node, as the mean of all."""

    cpu_s: float
    memory_mib: float


@dataclass(frozen=True, slots=True)
class Cluster:
    targets: tuple[Target, ...]
    pids: tuple[int | None, ...]

    def usage(self) -> Usage | None:
        """None unless every node runs, and on this machine."""
        pids = {pid for pid in self.pids if pid is not None and rss_bytes(pid)}
        if len(pids) < len(self.targets):
            return None
        return Usage(sum(map(cpu_ns, pids)) / 1e9 / len(pids), sum(map(rss_bytes, pids)) / 2**20 / len(pids))


@asynccontextmanager
async def cluster_of(
    program: str | None, settings: OutageSettings, config_text: str, fill: Callable[[Target], Awaitable[None]]
) -> AsyncIterator[Cluster]:
    """Fresh nodes of a program, which end with the block, or else the targets. Raises AmfastError.

    ``fill`` is called with the first fresh node. The others get its state when they join, far sooner than by gossip.
    """
    if program is None:
        yield Cluster(settings.targets, tuple(map(server_pid, settings.targets)))
        return
    async with AsyncExitStack() as stack:
        config = Path(
            stack.enter_context(tempfile.TemporaryDirectory(prefix="amfast-load-")), "alertmanager.yml"
        )
        config.write_text(config_text, encoding="utf-8")  # noqa: ASYNC240 - nothing is measured yet
        servers: list[ServerProcess] = []
        peers: list[str] = []
        for _ in range(settings.nodes):
            address = f"127.0.0.1:{free_port()}" if settings.nodes > 1 else ""
            flags = [
                f"--config.file={config}",
                "--storage.path={folder}",
                "--web.listen-address=127.0.0.1:{port}",
                f"--cluster.listen-address={address}",
                f"--cluster.advertise-address={address}",
                f"--cluster.peer-timeout={duration(settings.scenario.peer_timeout_s)}",
                "--cluster.settle-timeout=1s",
                "--log.level=error",
                *peers,
            ]
            server = await stack.enter_async_context(ServerProcess(f"{program} {shlex.join(flags)}"))
            # Its data is thrown away, so nobody needs to wait until it is written.
            stack.callback(server.kill)
            if not servers:
                await fill(server.target)
            servers.append(server)
            peers.append(f"--cluster.peer={address}")
        yield Cluster(tuple(server.target for server in servers), tuple(server.pid for server in servers))

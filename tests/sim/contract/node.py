"""A whole node: the real :class:`amfast.daemon.app.App`, with everything outside it simulated."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path
from random import Random

from amfast.cli.flags import Options
from amfast.config.cursor import TemplateProblem
from amfast.config.load import loads
from amfast.config.types import Config
from amfast.daemon.app import App
from amfast.daemon.environment import Environment, Http
from amfast.matching.matcher import MatcherMode
from amfast.model.errors import AmfastError
from amfast.programs.virtual.loop import ProcessClock, VirtualLoop, VirtualProcess, WallClock
from amfast.receivers.mail.client import MailClient
from tests.sim.clock import MILLION
from tests.sim.contract.node_network import Port
from tests.sim.contract.promises import Promises
from tests.sim.contract.receiver import Client, SimReceiver
from tests.sim.disk import LossyDisk, LossyFiles
from tests.sim.node import PORT, name_of

_UPTIME_US_MAX = 10**12


@dataclass(frozen=True, slots=True)
class ContractContext:
    """What all nodes of a simulation share."""

    loop: VirtualLoop
    promises: Promises
    receivers: Mapping[str, SimReceiver]
    config: Callable[[], str]
    """This returns the current text of the configuration file."""
    seed: int
    on_serving: Callable[[ContractNode], None]
    on_failure: Callable[[ContractNode, str], None]
    extra: Callable[[], str] = str
    """This returns the current text of ``amfast.yml``."""


class ContractNode:
    """One machine with its processes, one after the other."""

    def __init__(self, index: int, context: ContractContext, port: Port) -> None:
        self.index = index
        self.wall = WallClock()
        self.machine = LossyFiles(Random(f"{context.seed}/disk {index}"))
        self.disk: LossyDisk
        """The disk, as the present process sees it."""
        self.serving = False
        """This is true while the node accepts alerts."""
        self.process: VirtualProcess | None = None
        self.app: App
        self.history_folder: Path | None = None
        """The node keeps a history in this real folder, if there is one."""
        self.lives = 0
        self.started_us = 0
        """When the process began."""
        self.config_texts = self._loaded_texts = ("", "")
        """The two files of the configuration, as this machine has last read them."""
        self._context = context
        self._port = port
        self._apps: list[App] = []
        """The applications of all processes, including ended ones."""

    @property
    def running(self) -> bool:
        """Return whether the node has a process."""
        return self.process is not None

    def now_ns(self) -> int:
        """Return the time of the node's wall clock."""
        return self.wall.now_ns(self._context.loop)

    def start(self) -> None:
        """Start a process. It joins the others, and then serves."""
        context = self._context
        loop = self._context.loop
        self.lives += 1
        self.started_us = loop.now_us
        self.process = process = VirtualProcess(loop)
        self._port.open(process)
        rng = Random(f"{context.seed}/node {self.index}/life {self.lives}")
        disk_rng = Random(f"{context.seed}/disk {self.index}/life {self.lives}")
        self.disk = LossyDisk(self.machine, process, disk_rng)
        http, mail = self.clients(process)
        environment = Environment(
            network=self._port,
            http=http,
            mail=mail,
            read_config=self._read_config,
            take_folder=lambda _folder: -1,
            disk=self.disk,
            run=self.disk.run,
            history=None if self.history_folder is None else lambda: _at_once,
        )
        began_us = Random(f"{context.seed}/boot {self.index}/life {self.lives}").randrange(_UPTIME_US_MAX)
        clock = ProcessClock(loop, process, self.wall, began_us)
        self.app = process.run(App, self.options(), clock, rng, environment)
        self._apps.append(self.app)
        process.spawn(self._start(process))

    async def _start(self, process: VirtualProcess) -> None:
        try:
            await self.app.start()
            await self.app.wait_ready()
        except AmfastError as error:
            self._context.on_failure(self, str(error))
            return
        if process.alive:
            self.serving = True
            self._context.on_serving(self)

    def crash(self) -> None:
        """End the process at once."""
        process, self.process = self.process, None
        self.serving = False
        if process is not None:
            process.kill()
            self.app.history_store.close()  # This writes nothing, and gives up the lock as the end of a process does.

    def stop(self, then: Callable[[], None]) -> None:
        """Stop the process in order. ``then`` is called afterwards, unless the process has ended before."""
        process = self.process
        self.serving = False
        if process is not None:
            process.spawn(self._stop(process, then))

    async def _stop(self, process: VirtualProcess, then: Callable[[], None]) -> None:
        await self.app.stop()
        if process is self.process:
            self.crash()
            then()

    def close(self) -> None:
        """Free the memory of all processes, once nothing runs any more."""
        for app in self._apps:
            app.store.close()

    def reload(self) -> None:
        """Reload the configuration."""
        if self.process is not None and self.serving:
            self.process.run(self.app.reload_soon)

    def post(self, body: bytes) -> None:
        """Store the alerts of a request body, if the node serves."""
        if self.process is not None and self.serving:
            self.process.run(self.app.store.post, body, self.app._coordinator.resolve_timeout_ns)

    def _read_config(
        self,
        path: str | Path,
        mode: MatcherMode,
        template_problem: TemplateProblem,
        _extra_path: str | Path,
        _expand_env: bool,
        earlier: Config | None,
    ) -> Config:
        texts = self._context.config(), self._context.extra()
        text, extra = self.config_texts = texts
        if earlier is not None and texts == self._loaded_texts:
            return earlier
        config = loads(text, str(path), mode, template_problem, extra=extra)
        self._loaded_texts = texts
        return config

    def clients(self, process: VirtualProcess) -> tuple[Http, MailClient | None]:
        """Return the clients through which a process reaches receivers."""
        return Client(self.index, self._context.receivers, process), None

    def options(self) -> Options:
        """Return the flags with which a process starts."""
        promises = self._context.promises
        timing = self._context.promises.timing
        peers = [index for index in range(promises.nodes) if index != self.index]
        return Options(
            web_listen_address=(),
            storage_path=str(self.history_folder or Options().storage_path),
            web_external_url=f"http://{name_of(self.index)}",
            data_maintenance_interval_s=promises.maintenance_s,
            alerts_gc_interval_s=promises.gc_s,
            dispatch_start_delay_s=promises.start_delay_s,
            cluster_listen_address=f"{address_of(self.index)}:{PORT}",
            cluster_peer_name=name_of(self.index),
            cluster_peer=tuple(f"{address_of(index)}:{PORT}" for index in peers),
            cluster_peer_timeout_s=promises.peer_timeout_s,
            cluster_per_node_destinations=promises.has_per_node_destinations,
            cluster_settle_timeout_s=promises.settle_timeout_s,
            cluster_gossip_interval_s=timing.gossip_interval_us / MILLION,
            cluster_pushpull_interval_s=timing.push_pull_interval_us / MILLION,
            cluster_probe_interval_s=timing.probe_interval_us / MILLION,
            cluster_probe_timeout_s=timing.probe_timeout_us / MILLION,
            cluster_tcp_timeout_s=timing.tcp_timeout_us / MILLION,
            cluster_reconnect_interval_s=timing.reconnect_interval_us / MILLION,
            enable_feature=promises.features,
        )


async def _at_once[T](work: Callable[[], T], /) -> T:
    return work()


def address_of(index: int) -> str:
    """Return a node's address as text."""
    return f"10.{index >> 16}.{index >> 8 & 255}.{index & 255}"

"""Three nodes on this machine that share alerts and silences and agree on who notifies, and a sink that prints.

``--demo`` shows a bad night of five teams, on free ports. Other arguments are passed on to every node, for instance
``--log.level=info``. Ctrl-C stops everything.
"""

import asyncio
import contextlib
import shlex
import shutil
import signal
import sys
import tempfile
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Coroutine
from dataclasses import dataclass
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent))

import demo
import hello
import hints
import ports
import sink

ROOT = Path(__file__).parents[2]
SINK_PORT = 5001
STOP_SECONDS = 10
START_SECONDS = 30
LINE_BYTES_MAX = 1 << 20


@dataclass(frozen=True)
class Node:
    name: str
    web_port: int
    gossip_port: int

    @property
    def url(self) -> str:
        return f"http://127.0.0.1:{self.web_port}"


NODES = (Node("am1", 9093, 8001), Node("am2", 9094, 8002), Node("am3", 9095, 8003))


@dataclass(frozen=True)
class Cluster:
    """How the nodes are started. Relative paths begin at the top of the checkout."""

    arguments: list[str]
    nodes: tuple[Node, ...] = NODES
    config_file: Path = Path("examples/cluster/alertmanager.yml")
    data_folder: Path = Path(".cluster")
    log_level: str = "warn"


Running = dict[str, tuple[str, int]]
"""The address and the process id of each node, by its name."""


def tell(who: str, text: str) -> None:
    """Print one line, with the time and who it is about."""
    print(f"{time.strftime('%H:%M:%S')} {who:7} {text}", flush=True)


def command(node: Node, cluster: Cluster) -> list[str]:
    """The command line that starts ``node``, relative to the top of the checkout."""
    has_log_level = any(argument.startswith("--log.level") for argument in cluster.arguments)
    return [
        sys.executable,
        *("-m", "amfast"),
        f"--config.file={cluster.config_file}",
        f"--storage.path={cluster.data_folder / node.name}",
        f"--web.listen-address=127.0.0.1:{node.web_port}",
        f"--web.external-url={node.url}",
        f"--cluster.listen-address=127.0.0.1:{node.gossip_port}",
        f"--cluster.peer-name={node.name}",
        *(f"--cluster.peer=127.0.0.1:{other.gossip_port}" for other in cluster.nodes if other is not node),
        *([] if has_log_level else [f"--log.level={cluster.log_level}"]),
        *cluster.arguments,
    ]


async def start(node: Node, cluster: Cluster) -> asyncio.subprocess.Process:
    """Start a node in a session of its own: Ctrl-C is for this program, which then stops the node."""
    return await asyncio.create_subprocess_exec(
        *command(node, cluster),
        cwd=ROOT,
        stdin=asyncio.subprocess.DEVNULL,
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.STDOUT,
        limit=LINE_BYTES_MAX,
        start_new_session=True,
    )


async def watch(
    node: Node, process: asyncio.subprocess.Process, cluster: Cluster, stopping: asyncio.Event
) -> None:
    """Print what the node logs, and that it ended if nobody here asked it to."""
    assert process.stdout is not None  # noqa: S101 - for the type checker: start() asked for a pipe
    with contextlib.suppress(ValueError):  # a line beyond the limit: stop printing
        async for line in process.stdout:
            tell(node.name, line.decode("utf-8", "replace").rstrip())
    status = await process.wait()
    if not stopping.is_set():
        how = f"by {signal.Signals(-status).name}" if status < 0 else f"with status {status}"
        tell(node.name, f"has ended {how}. To start it again, in another terminal:")
        tell(node.name, shlex.join(["cd", str(ROOT)]) + " && " + shlex.join(command(node, cluster)))


def _is_ready(node: Node) -> bool:
    try:
        with urllib.request.urlopen(node.url + "/-/ready", timeout=1) as answer:
            return bool(answer.status == 200)
    except OSError, urllib.error.URLError:
        return False


async def ready(processes: dict[Node, asyncio.subprocess.Process]) -> bool:
    """Wait until every node answers; False if one ends before, or after START_SECONDS."""
    for _ in range(START_SECONDS * 5):
        if any(process.returncode is not None for process in processes.values()):
            return False
        answers = await asyncio.gather(*(asyncio.to_thread(_is_ready, node) for node in processes))
        if all(answers):
            return True
        await asyncio.sleep(0.2)
    return False


async def stop(node: Node, process: asyncio.subprocess.Process) -> None:
    """SIGTERM, and SIGKILL if that is not heard."""
    if process.returncode is not None:
        return
    process.terminate()
    try:
        await asyncio.wait_for(process.wait(), STOP_SECONDS)
        tell(node.name, "stopped")
    except TimeoutError:
        process.kill()
        await process.wait()
        tell(node.name, f"did not stop within {STOP_SECONDS} s and was killed")


async def say_hello(nodes: Running) -> None:
    lacking = await hello.spread({name: url for name, (url, _) in nodes.items()})
    print(hints.text(nodes, lacking), flush=True)


async def play_night(nodes: Running) -> None:
    urls = [url for url, _ in nodes.values()]
    tell(
        "demo",
        "posting the alerts, and waiting about twenty seconds for the first notifications and a fallback",
    )
    notice = []
    try:
        await asyncio.to_thread(demo.begin, urls[0])
        notice = await asyncio.to_thread(demo.storm, urls[0])
        await asyncio.to_thread(demo.begin_lasting_storm, urls[0])
    except OSError as error:
        tell("demo", f"the night is incomplete: {error}")
    print(hints.demo_text(nodes, notice), flush=True)
    await demo.flap(urls)


async def run(cluster: Cluster, show: Callable[[Running], Coroutine[None, None, None]]) -> int:
    """Run the nodes until a signal comes, and ``show`` once they are ready."""
    stopping = asyncio.Event()
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        asyncio.get_running_loop().add_signal_handler(number, stopping.set)
    processes: dict[Node, asyncio.subprocess.Process] = {}
    watchers: list[asyncio.Task[None]] = []
    interrupted = asyncio.create_task(stopping.wait())
    try:
        for node in cluster.nodes:
            processes[node] = await start(node, cluster)
            watchers.append(asyncio.create_task(watch(node, processes[node], cluster, stopping)))
        starting = asyncio.create_task(ready(processes))
        await asyncio.wait({starting, interrupted}, return_when=asyncio.FIRST_COMPLETED)
        if not starting.done():
            starting.cancel()
        elif not starting.result():
            tell("cluster", "not every node started; see the lines above")
            return 1
        else:
            running = {node.name: (node.url, process.pid) for node, process in processes.items()}
            showing = asyncio.create_task(show(running))
            ended = asyncio.gather(*watchers)
            await asyncio.wait({ended, interrupted}, return_when=asyncio.FIRST_COMPLETED)
            showing.cancel()
            if not stopping.is_set():
                tell("cluster", "no node is left")
                return 1
        return 0
    finally:
        stopping.set()
        tell("cluster", "stopping")
        await asyncio.gather(*(stop(node, process) for node, process in processes.items()))
        await asyncio.gather(*watchers)


def run_demo(arguments: list[str]) -> int:
    """Run on free ports and in a temporary folder, so that several demos can run side by side."""
    free_ports = iter(ports.free(2 * len(NODES)))
    nodes = tuple(Node(node.name, next(free_ports), next(free_ports)) for node in NODES)
    # Hundreds of notified alerts and the warnings about the failing pager would push the addresses off the screen.
    with (
        sink.start(0, {}, lambda _: None) as server,
        tempfile.TemporaryDirectory(prefix="amfast-demo-") as folder,
    ):
        config_file = Path(folder, "alertmanager.yml")
        config_file.write_text(demo.config(server.server_port))
        # A fallback waits until each node has had its turn, which takes 35 s with the default timeout.
        arguments = [f"--config.extra={demo.EXTRA_FILE}", "--cluster.peer-timeout=2s", *arguments]
        status = asyncio.run(run(Cluster(arguments, nodes, config_file, Path(folder), "error"), play_night))
        server.shutdown()
    tell("cluster", "everything is stopped, and the demo's data is removed")
    return status


def run_empty(arguments: list[str]) -> int:
    """Run on the ports that prometheus.yml and the hints name."""
    needed = [("tcp", SINK_PORT)]
    for node in NODES:
        needed += [("tcp", node.web_port), ("tcp", node.gossip_port), ("udp", node.gossip_port)]
    problems = ports.taken(needed)
    if problems:
        print("The cluster cannot start:", *problems, sep="\n  ", file=sys.stderr)
        return 1
    # Each run starts empty, so that no notification is withheld for what an earlier one sent.
    for node in NODES:
        shutil.rmtree(ROOT / ".cluster" / node.name, ignore_errors=True)
    with sink.start(
        SINK_PORT, {node.url: node.name for node in NODES}, lambda text: tell("sink", text)
    ) as server:
        status = asyncio.run(run(Cluster(arguments), say_hello))
        server.shutdown()
    tell("cluster", "everything is stopped; the nodes' data stays in .cluster/ until the next start")
    return status


def main() -> int:
    arguments = [argument for argument in sys.argv[1:] if argument != "--demo"]
    return run_demo(arguments) if "--demo" in sys.argv else run_empty(arguments)


if __name__ == "__main__":
    sys.exit(main())

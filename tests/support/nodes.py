"""Whole nodes on virtual time, with a given configuration and receivers that the test controls."""

import asyncio
import json
import logging
from collections.abc import Callable, Coroutine, Mapping
from contextlib import ExitStack
from copy import replace
from pathlib import Path
from random import Random
from typing import Any, Final, Self
from unittest.mock import patch

from prometheus_client.parser import text_string_to_metric_families

from amfast.cli.flags import Options
from amfast.daemon.environment import Http
from amfast.matching.matcher import MatcherMode, parse_matcher
from amfast.model.silence import MatcherSpec, Silence
from amfast.model.timestamp import NS, Time, format_nano
from amfast.programs.virtual.defects import Defects
from amfast.programs.virtual.loop import START_NS, VirtualLoop, VirtualProcess, WallClock
from amfast.receivers.mail.client import MailClient
from amfast.web.message import Response, WebClient, WebRequest, parse_target
from tests.sim.contract.node import ContractContext, ContractNode
from tests.sim.contract.node_network import Port
from tests.sim.contract.promises import Promises
from tests.sim.contract.receiver import ReceivedNotification, SimReceiver
from tests.sim.digest import Digest
from tests.sim.network import LinkQuality, SimNetwork
from tests.sim.node import ip_of
from tests.support.api_calls import get
from tests.support.calm_probes import CalmProbes
from tests.support.services.base import Service
from tests.support.services.hosts import Host, HostsClient

SETTLED_S: Final = 30
_DISK_POLLS: Final = "amfast.history.history.ROOM_S", "amfast.storage.snapshot.POLL_S"
"""Nobody fills these disks or removes their files, so the nodes poll only once a minute."""


class _Ticking(WallClock):
    """A clock that goes on while something is done, by less than a microsecond, as real ones do."""

    def __init__(self) -> None:
        super().__init__()
        self._ticks = 0

    def now_ns(self, loop: VirtualLoop) -> int:
        self._ticks += 300
        return super().now_ns(loop) + self._ticks


class _Node(ContractNode):
    def __init__(self, index: int, context: ContractContext, port: Port, cluster: Nodes) -> None:
        super().__init__(index, context, port)
        self.wall = _Ticking()
        self._cluster = cluster

    def clients(self, process: VirtualProcess) -> tuple[Http, MailClient | None]:
        http, mail = super().clients(process)
        return HostsClient(self.index, self._cluster.hosts, process, http), self._cluster.mail or mail

    def options(self) -> Options:
        return replace(super().options(), **self._cluster.flags)


class Nodes:
    """A cluster in which time passes only when it is asked to. It has settled at 08:00:30 UTC.

    ``receivers`` are webhooks by their host, as in ``url: http://page/``, and ``serve`` adds the mock of a service.
    ``extra`` is the text of ``amfast.yml``.
    """

    def __init__(
        self, config: str, nodes: int = 1, receivers: str = "page", extra: str = "", **promises: Any
    ) -> None:
        self.config = config
        self.extra = extra
        self.loop = VirtualLoop()
        self.notified: list[ReceivedNotification] = []
        self.hosts: dict[str, Host] = {}
        self.mail: MailClient | None = None
        """The mail client of each process that starts from now on."""
        self.flags: dict[str, Any] = {}
        """Fields of ``Options`` for each process that starts from now on."""
        digest = Digest()
        network = self._network = SimNetwork(self.loop, 1, LinkQuality())
        self.receivers = {name: self._receiver(name) for name in receivers.split()}
        self._failures: list[str] = []
        self._defects = Defects()
        self._patches = ExitStack()
        context = ContractContext(
            self.loop,
            Promises(nodes, **{"settle_timeout_s": 10.0, "peer_timeout_s": 15.0, **promises}),
            self.receivers,
            lambda: self.config,
            1,
            lambda _node: None,
            lambda _node, text: self._failures.append(text),
            lambda: self.extra,
        )
        self.nodes = [
            _Node(index, context, Port(index, ip_of(index), network, digest), self) for index in range(nodes)
        ]
        self._probes = CalmProbes(self.loop, network, self.nodes)

    def serve[S: Service](self, host: str, mock: Callable[[Callable[[], float]], S]) -> S:
        """Make a mock with the clock of ``elapsed_s``, and have it answer at a host name."""
        service = mock(lambda: self.elapsed_s)
        self.hosts[host] = Host(service, lambda: self.elapsed_s)
        return service

    def with_histories(self, folder: Path) -> Self:
        """Have each node keep a history. Call this before the nodes start."""
        for node in self.nodes:
            node.history_folder = folder / str(node.index)
            node.history_folder.mkdir()
        return self

    def with_equal_delays(self) -> Self:
        """Have each packet take as long as any other."""
        self._network._delay_draw = lambda: 0.5
        return self

    def without_probes(self) -> Self:
        """Have no node give up another, as chance would decide when. A cut link still stops all updates."""
        self._probes.minds_faults = False
        return self

    def get(self, target: str, node: int = 0) -> Any:
        """What a node answers to a request of the API, such as ``history?limit=1``."""
        return self._within(node, get(self.nodes[node].app, target), 0.05)

    def metric(self, name: str, node: int = 0, **labels: str) -> float:
        """The sum of the samples with these labels in a node's ``/metrics``."""
        _response, body = self._respond("GET", "/metrics", b"", [], node)
        lines = "\n".join(line for line in body.decode().splitlines() if line.startswith(name))
        samples = [sample for family in text_string_to_metric_families(lines) for sample in family.samples]
        return sum(one.value for one in samples if one.name == name and labels.items() <= one.labels.items())

    def crash(self, index: int) -> None:
        """Kill a node."""
        self.loop.at(self.loop.now_us, self.nodes[index].crash)
        self.pass_s(0)

    def start(self, index: int) -> None:
        """Start a node that was killed."""
        self.loop.at(self.loop.now_us, self.nodes[index].start)
        self.pass_s(1)

    def cut_off(self, index: int) -> Callable[[], None]:
        """Stop all gossip between a node and the others. Returns a function that ends this."""
        others = [node.index for node in self.nodes if node.index != index]
        mends = self._network.cut([index], others), self._network.cut(others, [index])

        def heal() -> None:
            for mend in mends:
                mend()

        return heal

    def freeze_s(self, seconds: float) -> None:
        """Let time pass in which no node runs."""
        self.loop._jumping.select(seconds)
        self.pass_s(1)

    def _receiver(self, name: str) -> SimReceiver:
        receiver = SimReceiver(name, lambda: self.loop.now_us, Random(1))
        receiver.on_notification = self.notified.append
        return receiver

    def __enter__(self) -> Self:
        for interval in _DISK_POLLS:
            self._patches.enter_context(patch(interval, 60.0))
        logging.getLogger("amfast").addHandler(self._defects)
        for node in self.nodes:
            self.loop.at(self.loop.now_us, node.start)
        self.pass_s(SETTLED_S)
        assert self._failures == []
        return self

    def __exit__(self, *_: object) -> None:
        self._patches.close()
        for node in self.nodes:
            node.crash()
        self.pass_s(0)
        failures = self.loop.failures()
        self.loop.close()
        asyncio.set_event_loop(None)
        logging.getLogger("amfast").removeHandler(self._defects)
        assert failures == []
        # A flush only logs an unexpected exception, which no test would notice.
        assert [line for line in self._defects.lines if "Flush failed" in line] == []

    @property
    def now_s(self) -> float:
        return self.loop.now_us / 1e6

    @property
    def elapsed_s(self) -> float:
        """The time since the cluster has settled, which is where a test begins."""
        return (self.loop.now_us - SETTLED_S * 1_000_000) / 1e6

    def until_elapsed(self, elapsed_s: float) -> None:
        self.until(SETTLED_S + elapsed_s)

    def pass_s(self, seconds: float) -> None:
        self.until(self.now_s + seconds)

    def until(self, time_s: float) -> None:
        """Let time pass until so long after the start."""
        self.loop.after(0, self._probes.poll)
        self.loop.call_at(time_s, self.loop.stop)
        self.loop.run_forever()

    def reload(self) -> None:
        """Have all nodes read their configuration again."""
        for node in self.nodes:
            self.loop.at(self.loop.now_us, node.reload)
        self.pass_s(0.1)

    def restart(self, index: int) -> None:
        """Stop a node in an orderly way, and start it again."""
        node = self.nodes[index]
        self.loop.at(self.loop.now_us, node.stop, lambda: self.loop.after(0, node.start))
        self.pass_s(1)

    def replace(self, index: int) -> None:
        """Stop a node in an orderly way, and start another with an empty disk in its place."""
        node = self.nodes[index]

        def start_anew() -> None:
            node.machine.lose("everything")
            for file in () if node.history_folder is None else list(node.history_folder.iterdir()):
                file.unlink()
            self.loop.after(0, node.start)

        self.loop.at(self.loop.now_us, node.stop, start_anew)
        self.pass_s(1)

    def post(
        self,
        *alerts: Mapping[str, str],
        ends_in_s: float = 100_000,
        began_s: float = 0,
        only: int | None = None,
        annotations: Mapping[str, str] | None = None,
    ) -> None:
        """Post to all nodes, or to one, that these alerts fire; a duration of zero or less resolves them.

        They have fired for ``began_s``.
        """
        now_ns = START_NS + self.loop.now_us * 1000
        starts, ends = (
            format_nano(Time(now_ns + round(in_s * NS))) for in_s in (min(ends_in_s, -began_s), ends_in_s)
        )
        of_rule = {"startsAt": starts, "endsAt": ends, "generatorURL": "http://prometheus/graph"}
        if annotations:
            of_rule["annotations"] = annotations
        body = json.dumps([{"labels": labels, **of_rule} for labels in alerts])
        for node in self.nodes if only is None else [self.nodes[only]]:
            self.loop.at(self.loop.now_us, node.post, body.encode())
        self.pass_s(0.001)

    def silence(self, *matchers: str, from_s: float = 0, for_s: float, node: int = 0) -> str:
        """Silence what has these labels; returns the id."""
        specs = [parse_matcher(text, MatcherMode.UTF8) for text in matchers]
        now_ns = self.nodes[node].now_ns()
        silence = Silence(
            id="",
            matcher_sets=(tuple(MatcherSpec(one.type.value, one.name, one.value) for one in specs),),
            starts_at_ns=now_ns + round(from_s * NS),
            ends_at_ns=now_ns + round((from_s + for_s) * NS),
            updated_at_ns=0,
            created_by="ops@example.org",
            comment="node drain",
            annotations={},
        )
        return self._within(node, self._set(node, silence))

    async def _set(self, node: int, silence: Silence) -> str:
        return self.nodes[node].app.silences.set(silence)

    def expire(self, silence_id: str, node: int = 0) -> None:
        """End a silence."""
        self._within(node, self._expire(node, silence_id))

    async def _expire(self, node: int, silence_id: str) -> None:
        self.nodes[node].app.silences.expire(silence_id)

    def request(self, method: str, path: str, value: object = None, node: int = 0) -> tuple[int, Any]:
        """The status and the JSON with which the API of a node answers."""
        response, content = self.exchange(method, path, value, node)
        return response.status, content

    def exchange(
        self, method: str, path: str, value: object = None, node: int = 0, seen: str = ""
    ) -> tuple[Response, Any]:
        """The whole response of a node's API, and its JSON. ``seen`` is for ``Amfast-Seen``."""
        body = b"" if value is None else json.dumps(value).encode()
        headers = [(b"content-type", b"application/json")]
        if seen:
            headers.append((b"amfast-seen", seen.encode()))
        response, content = self._respond(method, f"/api/v2{path}", body, headers, node)
        return response, json.loads(content or b"null")

    def _respond(
        self, method: str, target: str, body: bytes, headers: list[tuple[bytes, bytes]], node: int
    ) -> tuple[Response, bytes]:
        async def ask() -> tuple[Response, bytes]:
            request = WebRequest(method, parse_target(target.encode()), headers, body)
            request.client = WebClient("127.0.0.1")
            answer = self.nodes[node].app._answer(request)
            response = answer if isinstance(answer, Response) else await answer
            parts = [response.body]
            parts += [one if isinstance(one, bytes) else await one() or b"" for one in response.parts or ()]
            if response.on_sent is not None:
                response.on_sent()
            return response, b"".join(parts)

        return self._within(node, ask(), 0.001)

    def _within[T](self, node: int, work: Coroutine[Any, Any, T], step_s: float = 0) -> T:
        """Have a node do something. Time passes meanwhile only in steps of ``step_s``."""
        process = self.nodes[node].process
        assert process is not None
        task = process.spawn(work)
        while not task.done():
            self.pass_s(step_s)
        return task.result()

    def explain(
        self, *matchers: str, node: int = 0, limit: int = 10, step_s: float = 0
    ) -> tuple[int, list[Any]]:
        """What a node answers now."""
        parsed = [parse_matcher(text, MatcherMode.UTF8) for text in matchers]
        total, alerts = self._within(node, self.nodes[node].app.explain(parsed, limit), step_s)
        return total, json.loads(json.dumps(alerts))

"""Plays a plan on whole nodes, and records what can be seen from outside."""

import asyncio
import json
from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from copy import replace
from functools import partial
from math import inf
from typing import Final, NamedTuple

from amfast.cli.flags import Options
from amfast.model.silence import MatcherSpec
from amfast.model.silence import Silence as PostedSilence
from amfast.model.timestamp import Time, format_nano
from amfast.programs.virtual.defects import listening
from amfast.programs.virtual.loop import START_NS, VirtualLoop, VirtualProcess
from amfast.web.message import Response, WebRequest, parse_target
from tests.blackbox import files, people
from tests.blackbox.plan import (
    LABELS,
    Acknowledgement,
    Alert,
    Downtime,
    Edit,
    Maintenance,
    Partition,
    Plan,
    Setup,
    Silence,
    Source,
    Undo,
)
from tests.blackbox.record import Post, Record
from tests.blackbox.spans import Span
from tests.blackbox.wire import Clients, Outside
from tests.sim.contract.node import ContractContext, ContractNode
from tests.sim.contract.node_network import Port
from tests.sim.contract.promises import Promises
from tests.sim.contract.run import without_collector
from tests.sim.digest import Digest
from tests.sim.network import LinkQuality, SimNetwork
from tests.sim.node import ip_of
from tests.sim.seeds import stream
from tests.sim.timing import GossipTiming

_RESEND_S: Final = 60
_RESOLVED_RESENDS: Final = 3
_TRANSIT_S: Final = 0.001
"""An alert that began at the very moment of its arrival would look like one that was posted without times."""
_POSTING_ONCE: Final = ("script", "cron")
_VALID_S: Final = {"prometheus": 4 * _RESEND_S, "balancer": 4 * _RESEND_S, "script": 8 * 3600}


class _Report(NamedTuple):
    """What a sender says of an alert. ``ends_s`` is infinite while it fires."""

    alert: Alert
    starts_s: float
    ends_s: float


def play(plan: Plan, seed: int) -> Record:
    """Run a plan to its end. The seed decides what the plan leaves open, such as the delays of packets."""
    with without_collector(), listening() as defects:
        stage = _Stage(plan, seed)
        defects.lines = stage.record.defects
        try:
            stage.run()
        finally:
            stage.close()
    return stage.record


class _NodeWithMocks(ContractNode):
    """A node of the simulator that reaches the mocks, and has the flags of a setup."""

    def __init__(
        self, index: int, context: ContractContext, port: Port, setup: Setup, outside: Outside
    ) -> None:
        super().__init__(index, context, port)
        self._setup = setup
        self._outside = outside

    def clients(self, process: VirtualProcess) -> tuple[Clients, Clients]:
        clients = Clients(self._outside, self.index, process)
        return clients, clients

    def options(self) -> Options:
        options = replace(super().options(), alerts_per_alertname_limit=self._setup.alerts_of_a_name_max)
        if not self._setup.shares_alerts:
            options = replace(options, cluster_share_alerts=False)
        return options if self._setup.nodes > 1 else replace(options, cluster_listen_address="")

    def ask(self, call: people.ApiCall, then: Callable[[int, bytes], None]) -> None:
        """Send a request to the API. ``then`` gets the status and the body, unless the process ends first."""

        async def exchange() -> None:
            headers = [(b"content-type", b"application/json")]
            request = WebRequest(call.method, parse_target(call.target.encode()), headers)
            request.body = b"" if call.body is None else json.dumps(call.body).encode()
            answer = self.app._answer(request)
            response = answer if isinstance(answer, Response) else await answer
            if response.on_sent is not None:
                response.on_sent()
            then(response.status, bytes(response.body))

        self.process.spawn(exchange())


class _Stage:
    """The nodes of a run, with the senders and the people around them."""

    def __init__(self, plan: Plan, seed: int) -> None:
        setup = plan.setup
        self.record = Record(setup, plan.end_s, list(plan.outages))
        self._plan = plan
        self._loop = loop = VirtualLoop()
        context = ContractContext(
            loop,
            Promises(
                setup.nodes,
                peer_timeout_s=setup.peer_timeout_s,
                settle_timeout_s=setup.settle_timeout_s,
                timing=GossipTiming(probe_interval_us=setup.probe_interval_s * 1_000_000),
            ),
            receivers={},
            config=str,
            seed=seed,
            on_serving=self._note_serving,
            on_failure=lambda node, text: self.record.defects.append(
                f"node {node.index} did not start: {text}"
            ),
        )
        self._network = network = SimNetwork(loop, seed, LinkQuality())
        digest = Digest()
        outside = Outside(plan, self.record, loop, stream(seed, "services"))
        self._setups = [setup] * setup.nodes
        self._unread: dict[int, Edit] = {}
        self._nodes = [
            _NodeWithMocks(
                index,
                replace(
                    context, config=partial(self._read_file, index), extra=partial(self._read_extra, index)
                ),
                Port(index, ip_of(index), network, digest),
                setup,
                outside,
            )
            for index in range(setup.nodes)
        ]

    def run(self) -> None:
        plan = self._plan
        for node in self._nodes:
            self._at(node.index * 0.3, node.start)
        batches: dict[tuple[float, str, int], list[_Report]] = defaultdict(list)
        for source in plan.sources:
            for turn, (at_s, report) in enumerate(_reports(source, plan.end_s)):
                node = source.node + turn if source.sender == "balancer" else source.node
                batches[at_s, source.sender, node].append(report)
        for (at_s, sender, node), reports in batches.items():
            self._at(at_s, self._post, sender, node, reports)
        self._schedule_people()
        for partition in plan.partitions:
            self._at(partition.span.begin_s, self._cut_off, partition)
        for at_s in plan.reloads_s:
            self._at(at_s, self._reload)
        for downtime in plan.downtimes:
            self._at(downtime.span.begin_s, self._end, downtime)
        self._at(plan.end_s, self._loop.stop)
        self._loop.run_forever()
        # A flush that is still under way collects the errors of its tasks only when it ends.
        for node in self._nodes:
            node.crash()
        if left := asyncio.all_tasks(self._loop):
            self._loop.run_until_complete(asyncio.wait(left, timeout=1e-6))
        self.record.defects += self._loop.failures()

    def _schedule_people(self) -> None:
        for edit in self._plan.edits:
            self._at(edit.at_s, self._edit, edit)
        for silence in self._plan.silences:
            self._at(silence.span.begin_s, self._silence, silence)
        for answer in self._plan.answers:
            self._at(answer.at_s, self._answer, answer)
        for maintenance in self._plan.maintenances:
            self._at(maintenance.planned_s, self._plan_maintenance, maintenance)

    def close(self) -> None:
        for node in self._nodes:
            node.crash()
        self._loop.call_soon(self._loop.stop)
        self._loop.run_forever()
        self._loop.close()
        for node in self._nodes:
            node.close()

    def _at(self, at_s: float, call: Callable[..., object], *args: object) -> None:
        if at_s < inf:
            self._loop.at(round(at_s * 1e6), call, *args)

    def _serving(self, first: int) -> list[_NodeWithMocks]:
        first %= len(self._nodes)
        return [node for node in self._nodes[first:] + self._nodes[:first] if node.serving]

    def _post(self, sender: str, first: int, reports: Sequence[_Report]) -> None:
        now_s = self._loop.time()
        nodes = self._serving(first)[: None if sender == "prometheus" else 1]
        if not nodes:
            if sender in _POSTING_ONCE:
                self._at(now_s + 1, self._post, sender, first, reports)
            return
        indexes = tuple(node.index for node in nodes)
        valid_s = _VALID_S.get(sender, self._plan.setup.resolve_timeout_s)
        posts = [
            Post(
                now_s,
                alert,
                starts_s,
                min(ends_s, now_s) if ends_s < inf else now_s + valid_s,
                indexes,
                is_of_script=sender in _POSTING_ONCE,
                is_timeout=sender == "cron",
            )
            for alert, starts_s, ends_s in reports
        ]
        self.record.posts += posts
        body = json.dumps([_as_json(post) for post in posts]).encode()
        for node in nodes:
            node.post(body)

    def _silence(self, silence: Silence) -> None:
        for node in self._serving(silence.node)[:1]:
            posted = PostedSilence(
                id="",
                matcher_sets=((MatcherSpec(0, LABELS[silence.attribute], silence.value),),),
                starts_at_ns=node.now_ns(),
                ends_at_ns=_wall_ns(silence.span.end_s),
                updated_at_ns=0,
                created_by="operator",
                comment="",
                annotations={},
            )
            node.process.run(node.app.silences.set, posted)
            self.record.silences.append(silence)

    def _answer(self, answer: Acknowledgement | Undo) -> None:
        def note(status: int, body: bytes) -> None:
            if status not in (200, 404):
                self.record.defects.append(f"{answer} was refused: {status} {body!r}")

        for node in self._serving(answer.node)[:1]:
            self.record.answers.append(replace(answer, node=node.index))
            node.ask(people.answering(answer), note)

    def _plan_maintenance(self, maintenance: Maintenance) -> None:
        def note(status: int, body: bytes) -> None:
            if status != 200:
                self.record.defects.append(f"{maintenance} was refused: {status} {body!r}")
                return
            self._at(maintenance.called_off_s, self._call_off, window, json.loads(body)["silenceID"])

        window = Silence(
            maintenance.attribute,
            maintenance.value,
            maintenance.span,
            maintenance.node,
            maintenance.planned_s,
        )
        for node in self._serving(maintenance.node)[:1]:
            self.record.silences.append(window)
            node.ask(people.planning(maintenance, START_NS / 1e9), note)

    def _call_off(self, window: Silence, silence_id: str) -> None:
        def note(status: int, _body: bytes) -> None:
            if status == 200:
                self.record.silences.remove(window)
                if window.span.begin_s < now_s:
                    self.record.silences.append(replace(window, span=Span(window.span.begin_s, now_s)))

        now_s = self._loop.time()
        for node in self._serving(window.node)[:1]:
            node.ask(people.ApiCall("DELETE", f"/api/v2/silence/{silence_id}"), note)

    def _cut_off(self, partition: Partition) -> None:
        self.record.partitions.append(partition)
        peers = [node.index for node in self._nodes if node.index != partition.node]
        for sources, targets in (([partition.node], peers), (peers, [partition.node])):
            self._at(partition.span.end_s, self._network.cut(sources, targets))

    def _reload(self) -> None:
        if nodes := self._serving(0):
            self.record.reloads_s.append(self._loop.time())
            for node in nodes:
                node.reload()

    def _edit(self, edit: Edit) -> None:
        self._unread[edit.node] = edit
        if edit.is_reloaded:
            self._nodes[edit.node].reload()

    def _read_file(self, node: int) -> str:
        if edit := self._unread.pop(node, None):
            self._setups[node] = edit.setup
            self.record.edits.append(replace(edit, at_s=self._loop.time()))
        return files.alertmanager_yml(self._setups[node], len(self.record.reloads_s))

    def _read_extra(self, node: int) -> str:
        return files.amfast_yml(self._setups[node])

    def _end(self, downtime: Downtime) -> None:
        node = self._nodes[downtime.node]
        if not node.serving:
            return
        self.record.downtimes.append(replace(downtime, span=Span(self._loop.time())))

        def start_later() -> None:
            if downtime.is_replaced:
                node.machine.lose("everything")
            if downtime.loses_alerts:
                del node.machine.names["alerts"]
            self._at(max(downtime.span.end_s, self._loop.time()), node.start)

        if downtime.is_killed:
            node.crash()
            start_later()
        else:
            node.stop(start_later)

    def _note_serving(self, node: ContractNode) -> None:
        for position, downtime in enumerate(self.record.downtimes):
            if downtime.node == node.index and downtime.span.end_s == inf:
                span = Span(downtime.span.begin_s, self._loop.time())
                self.record.downtimes[position] = replace(downtime, span=span)


def _reports(source: Source, end_s: float) -> Iterator[tuple[float, _Report]]:
    """Yield each time at which the sender posts the alert, with what it says then."""
    next_starts_s = [span.begin_s for span in source.fires[1:]] + [inf]
    for span, next_start_s in zip(source.fires, next_starts_s, strict=True):
        starts_s = span.begin_s - _TRANSIT_S - (source.backdated_s if span == source.fires[0] else 0)
        resolved_until_s = min(next_start_s, span.end_s + _RESOLVED_RESENDS * _RESEND_S + 1)
        for from_s, until_s, ends_s in ((*span, inf), (span.end_s, resolved_until_s, span.end_s)):
            at_s = from_s
            while at_s < min(until_s, end_s):
                yield at_s, _Report(source.alert, starts_s, ends_s)
                at_s += inf if source.sender in _POSTING_ONCE else _RESEND_S


def _as_json(post: Post) -> dict[str, object]:
    return {
        "labels": post.alert.labels,
        "startsAt": format_nano(Time(_wall_ns(post.starts_s))),
        **({} if post.is_timeout else {"endsAt": format_nano(Time(_wall_ns(post.ends_s)))}),
        "generatorURL": "" if post.is_of_script else "http://prometheus/graph",
    }


def _wall_ns(at_s: float) -> int:
    return START_NS + round(at_s * 1e6) * 1000

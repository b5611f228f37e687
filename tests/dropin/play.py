"""Does what a plan says to two clusters of real processes, at the same moments.

The time of the plan stands still while a node starts, until it is ready on both sides. So a slow start is no lateness.
"""

import asyncio
import os
import re
import shutil
import signal
import subprocess
from collections.abc import Callable, Iterator, Sequence
from contextlib import AsyncExitStack, suppress
from math import inf
from pathlib import Path
from typing import Any

import pytest

from tests.dropin.judge import Record, Violation, team_of, time_line
from tests.dropin.plan import PEER_TIMEOUT_S, REPEAT_S, Firing, Plan, Span, Team
from tests.dropin.surroundings import HOST, PlayClock, Relay, Services
from tests.e2e.api import Api, in_seconds, matcher, silence
from tests.support.node_process import NodeProcess
from tests.support.ports import free_port
from tests.support.programs import Programs, alertmanager_command
from tests.support.waiting import eventually

_TICK_S = 0.5
_START_S = 180
_END_OF_SETTLING = re.compile("gossip settled|gossip not settled but continuing")


def go_command() -> list[str]:
    """An Alertmanager whose members can be named, which gives them the same positions on both sides."""
    command = alertmanager_command("go")
    if b"cluster.peer-name" not in subprocess.check_output([*command, "--help"], stderr=subprocess.STDOUT):
        pytest.skip("needs an Alertmanager with --cluster.peer-name, which AMFAST_ALERTMANAGER may name")
    return command


def ports_for(plan: Plan) -> list[int]:
    """One process has to choose the ports of all plays that run at a time, or two could take the same."""
    return [free_port() for _ in range(2 * (1 + 3 * plan.nodes))]


def play(
    plan: Plan, reference: Sequence[str], candidate: Sequence[str], folder: Path, ports: list[int]
) -> Record:
    """Play a plan against two commands. The nodes keep their data and logs in the folder."""
    # A play needs little of the processor, but needs it on time. Threads and nodes inherit the priority.
    usual = os.getpriority(os.PRIO_PROCESS, 0)
    with suppress(PermissionError):
        os.setpriority(os.PRIO_PROCESS, 0, usual - 10)
    try:
        return asyncio.run(_Player(plan).play(reference, candidate, folder, iter(ports)))
    finally:
        os.setpriority(os.PRIO_PROCESS, 0, usual)


def report(plan: Plan, record: Record, violations: Sequence[Violation], options: Sequence[str] = ()) -> str:
    """For each team with violations: these, the time line of the first three, and the command that repeats them."""
    lines = []
    for team in plan.teams:
        if own := [violation for violation in violations if team_of(violation.alert) == team.name]:
            lines += ["", f"{plan}, {team.name}: {team}"]
            lines += [f"  {rule.upper()} {alert}: {text}" for rule, alert, text in own]
            lines += time_line(record, {violation.alert for violation in own[:3]})
            lines.append(" ".join([f"  python -m tests.dropin {plan.seed} --team={team.name}", *options]))
    return "\n".join(lines)


class _ComparedNode:
    def __init__(
        self,
        plan: Plan,
        programs: Programs,
        command: Sequence[str],
        index: int,
        port: int,
        relays: Sequence[Relay],
    ) -> None:
        address = f"{HOST}:{port}"
        self.index, self.api = index, Api(f"http://{address}")
        self.silence_ids: dict[str, str] = {}
        self._programs, self._members = programs, len(relays)
        cluster = [
            f"--cluster.listen-address={HOST}:{relays[index].inner_port}",
            f"--cluster.advertise-address={HOST}:{relays[index].outer_port}",
            f"--cluster.peer-name=node{index}",
            *(f"--cluster.peer={HOST}:{relay.outer_port}" for relay in relays if relay is not relays[index]),
            f"--cluster.peer-timeout={PEER_TIMEOUT_S}s",
            "--cluster.reconnect-interval=2s",
        ]
        if plan.upset == "rollout":
            # Alertmanager would take about an interval to settle, and all new phases would coincide.
            cluster.append("--cluster.settle-timeout=2s")
        self._command = command
        self._flags = [
            f"--config.file={programs.folder / 'alertmanager.yml'}",
            f"--web.listen-address={address}",
            f"--web.external-url=http://node{index}.invalid",
            "--data.maintenance-interval=10s",
            "--log.level=debug",
            *(cluster if len(relays) > 1 else []),
        ]

    def start(self, other_command: Sequence[str]) -> None:
        name = f"node{self.index}"
        self.program = self._programs.keep(
            NodeProcess(
                self._programs.folder / name,
                *self._flags,
                config=None,
                command=other_command or self._command,
                name=name,
            )
        )
        self._starved_ns = 0

    def lose_data(self) -> None:
        shutil.rmtree(self._programs.folder / self.program.name / "data")

    def starved_s(self) -> float:
        """For how long its threads have waited for a processor since the last call, by the count of the kernel."""
        before_ns = self._starved_ns
        with suppress(OSError):
            threads = Path(f"/proc/{self.program.pid}/task").iterdir()
            self._starved_ns = sum(int((thread / "schedstat").read_text().split()[1]) for thread in threads)
        return max(self._starved_ns - before_ns, 0) / 1e9

    def is_ready(self) -> bool:
        if not self.program.is_running:
            raise RuntimeError(f"{self.program.name} ended by itself:\n{self.program.log_tail}")
        # The status has the whole configuration, which a busy node should not print often.
        if self._members > 1 and not _END_OF_SETTLING.search(self.program.log):
            return False
        cluster = self.api.status()["cluster"]
        return self._members == 1 or (cluster["status"] == "ready" and len(cluster["peers"]) == self._members)


async def _on_each(nodes: Sequence[_ComparedNode], work: Callable[[_ComparedNode], object]) -> None:
    await asyncio.gather(*(asyncio.to_thread(work, node) for node in nodes))


class _Player:
    def __init__(self, plan: Plan) -> None:
        self._plan, self._clock, self._record = plan, PlayClock(), Record()
        firings = [firing for team in plan.teams for firing in team.firings]
        self._record.held = {firing.name for firing in firings if firing.role == "held"}
        self._record.busy = {firing.name for firing in firings if firing.role == "busy"}
        self._nodes: list[_ComparedNode] = []
        self._down: list[_ComparedNode] = []
        self._starts: dict[Firing, str] = {}
        """The ``startsAt`` of the alerts that their senders repeat."""

    async def play(
        self, reference: Sequence[str], candidate: Sequence[str], folder: Path, ports: Iterator[int]
    ) -> Record:
        plan, clock, record = self._plan, self._clock, self._record
        async with AsyncExitStack() as stack:
            for side, command, requests in (
                ("reference", reference, record.reference),
                ("candidate", candidate, record.candidate),
            ):
                services, relays = (
                    Services(plan, clock, requests, next(ports)),
                    [Relay(plan, clock, next(ports), next(ports)) for _ in range(plan.nodes)],
                )
                for server in (services, *relays):
                    await server.open(stack)
                programs = Programs(folder / side)
                stack.push_async_callback(asyncio.to_thread, programs.stop)
                programs.folder.mkdir(parents=True)
                (programs.folder / "alertmanager.yml").write_text(services.config())
                self._nodes += [
                    _ComparedNode(plan, programs, command, index, next(ports), relays)
                    for index in range(plan.nodes)
                ]
            await self._start(self._nodes, reference if plan.upset == "swap" else ())
            await self._run()
        return record

    async def _start(self, nodes: Sequence[_ComparedNode], other_command: Sequence[str] = ()) -> None:
        for node in nodes:
            node.start(other_command)
        await _on_each(
            self._nodes, lambda node: eventually(node.is_ready, f"node {node.index} is ready", _START_S)
        )

    async def _run(self) -> None:
        plan, clock = self._plan, self._clock
        clock.began_s += clock.real_s
        due_s = done_s = 0.0
        for tick in range(int(plan.end_s / _TICK_S)):
            await asyncio.sleep(due_s - clock.real_s)
            protocols = plan.open_protocols(clock.plan_s)
            clock.plan_s = tick * _TICK_S
            if protocols != plan.open_protocols(clock.plan_s):
                self._note("", "the links are cut" if protocols else "the links are back")
            for victim, downtime in plan.downtimes.items():
                if clock.plan_s == downtime.from_s:
                    self._stop(victim)
                if clock.plan_s == downtime.until_s:
                    await self._restart(victim)
                    due_s = clock.real_s
            if clock.plan_s == plan.counted.from_s:
                self._record.counted = Span(due_s, due_s + plan.counted.until_s - clock.plan_s)
            for team in plan.teams:
                await self._change(team)
            # The survivor of a death would take a probe for a sender, and so never think that it is cut off.
            probes = plan.upset != "death" and tick % 2 == 0 and clock.real_s < due_s + _TICK_S
            await self._post(self._report_of, probes=probes)
            self._record.hitches.append(Span(due_s, clock.real_s))
            starved_s = max(node.starved_s() for node in self._nodes[plan.nodes :])
            self._record.starved.append(Span(max(clock.real_s - starved_s, done_s), clock.real_s))
            done_s = clock.real_s
            due_s += _TICK_S

    def _note(self, team: str, text: str) -> None:
        self._record.events.append((self._clock.real_s, team, text))

    def _stop(self, victim: int) -> None:
        number = signal.SIGKILL if self._plan.is_killed else signal.SIGTERM
        self._note("", f"node {victim} gets {number.name}")
        self._down = [node for node in self._nodes if node.index == victim]
        for node in self._down:
            node.program.signal(number)

    async def _restart(self, victim: int) -> None:
        await _on_each(
            self._down, lambda node: eventually(lambda: not node.program.is_running, "the node ends")
        )
        if self._plan.upset == "rollout":
            await _on_each(self._down, _ComparedNode.lose_data)
        self._note("", f"node {victim} starts")
        starting = asyncio.create_task(self._start(self._down))
        while not starting.done():
            await self._post(lambda _team, firing: self._repeat_of(firing))
            await asyncio.wait([starting], timeout=REPEAT_S)
        await starting
        self._down = []
        self._note("", f"node {victim} is ready on both sides")

    async def _change(self, team: Team) -> None:
        """Begin and end a team's silence, and record what becomes true."""
        plan_s, real_s, record = self._clock.plan_s, self._clock.real_s, self._record
        spans = {
            f"the service's trouble ({team.trouble.how})": team.trouble.span,
            "the silence": team.silence,
        }
        for name, span, role, unreported in (one for one in team.firings if one.role != "busy"):
            spans["the sender's absence"] = min(unreported, spans.get("the sender's absence", unreported))
            if plan_s == span.from_s:
                # An end that was posted in advance does not wait for a start.
                until_s = real_s + span.until_s - plan_s if team.posts_once else inf
                record.firings.setdefault(name, []).append(Span(real_s, until_s))
                if role == "target" and team.silence.has(plan_s) and team.silence.has(span.until_s + 1):
                    record.silenced.add(name)
            if plan_s == span.until_s and not team.posts_once:
                record.firings[name][-1] = record.firings[name][-1]._replace(until_s=real_s)
            if plan_s in span:
                spans[f"{name} ({role})"] = span
        for subject, span in spans.items():
            if plan_s in span:
                self._note(team.name, f"{subject} {'begins' if plan_s == span.from_s else 'ends'}")
        nodes = [node for node in self._nodes if node.index in team.posts_to]
        if plan_s == team.silence.from_s:
            body = silence(matcher("team", team.name), matcher("role", "target"))
            await _on_each(
                nodes, lambda node: node.silence_ids.update({team.name: node.api.add_silence(body)})
            )
        if plan_s == team.silence.until_s:
            await _on_each(nodes, lambda node: node.api.expire_silence(node.silence_ids[team.name]))

    def _report_of(self, team: Team, firing: Firing) -> dict[str, str] | None:
        """What the sender posts of an alert in this tick, apart from the labels."""
        plan_s, span = self._clock.plan_s, firing.span
        if team.posts_once:
            if plan_s != span.from_s:
                return None
            return {"startsAt": in_seconds(0), "endsAt": in_seconds(min(span.until_s - plan_s, 3600))}
        if span.has(plan_s) and not firing.unreported.has(plan_s):
            self._starts.setdefault(firing, in_seconds(0))
            return self._repeat_of(firing) if (plan_s - span.from_s) % REPEAT_S == 0 else None
        last = self._repeat_of(firing)
        self._starts.pop(firing, None)
        return last | {"endsAt": in_seconds(0)} if last and plan_s == span.until_s else None

    def _repeat_of(self, firing: Firing) -> dict[str, str] | None:
        if firing not in self._starts:
            return None
        times = {"startsAt": self._starts[firing], "endsAt": in_seconds(4 * REPEAT_S)}
        return {**times, "generatorURL": "http://prometheus.invalid/graph"}

    async def _post(
        self, report_of: Callable[[Team, Firing], dict[str, str] | None], *, probes: bool = False
    ) -> None:
        """``probes`` posts empty lists too, because the time of the answers shows how busy the machine is."""
        alerts: list[list[dict[str, Any]]] = [[] for _ in range(self._plan.nodes)]
        for team in self._plan.teams:
            for firing in team.firings:
                if fields := report_of(team, firing):
                    labels = {"alertname": firing.name, "group": firing.name.rpartition(".")[0]}
                    labels |= {"team": team.name, "severity": team.severity, "role": firing.role}
                    for index in team.posts_to:
                        alerts[index].append({"labels": labels, **fields})
        running = [node for node in self._nodes if node not in self._down and (probes or alerts[node.index])]
        await _on_each(running, lambda node: node.api.post_alerts(*alerts[node.index]))

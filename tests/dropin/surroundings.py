"""What the nodes of one side talk to: the services, and a relay before each port of the gossip."""

import asyncio
import json
import re
import time
from collections.abc import Awaitable, Callable
from contextlib import AsyncExitStack, closing, suppress
from typing import Any

from tests.dropin.judge import ACCEPTED, Request
from tests.dropin.plan import GROUP_INTERVAL_S, GROUP_WAIT_S, Plan, Team
from tests.support.recording_server import DONE, Reply
from tests.support.services.base import Call, as_text, whole_seconds
from tests.support.services.chats import DiscordService
from tests.support.services.on_call import PagerdutyService
from tests.support.services.slack import SlackService
from tests.support.services.teams import WorkflowService

HOST = "127.0.0.1"
_TEXT = "{{ .ExternalURL }} {{ range .Alerts }}({{ .Labels.alertname }} is {{ .Status }}){{ end }}"


class PlayClock:
    """Real time, and the time of the plan, which the player moves on."""

    def __init__(self) -> None:
        self.began_s = time.monotonic()
        self.plan_s = -1.0

    @property
    def real_s(self) -> float:
        return time.monotonic() - self.began_s


async def _listen(
    stack: AsyncExitStack,
    port: int,
    serve: Callable[[asyncio.StreamReader, asyncio.StreamWriter], Awaitable[None]],
) -> None:
    # The loop holds tasks only weakly, and nothing else refers to one whose client has hung up.
    tasks = set()

    async def connected(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        tasks.add(asyncio.current_task())
        with closing(writer), suppress(OSError, asyncio.IncompleteReadError, asyncio.CancelledError):
            await serve(reader, writer)

    stack.callback((await asyncio.start_server(connected, HOST, port)).close)


class Services:
    """All teams' services. Only the plan throttles them, as a rate would leave to chance which group gets through."""

    def __init__(self, plan: Plan, clock: PlayClock, requests: list[Request], port: int) -> None:
        self._teams = {team.name: team for team in plan.teams}
        self._clock, self._requests, self._port = clock, requests, port
        self._mocks = {
            "slack": SlackService(),
            "pagerduty": PagerdutyService(),
            "discord": DiscordService(),
            "msteamsv2": WorkflowService(),
        }
        self._incidents: dict[str, list[str]] = {}

    async def open(self, stack: AsyncExitStack) -> None:
        await _listen(stack, self._port, self._serve)

    def config(self) -> str:
        route = {
            "receiver": "nobody",
            "group_by": ["group"],
            "group_wait": f"{GROUP_WAIT_S}s",
            "group_interval": f"{GROUP_INTERVAL_S}s",
            "routes": [{"receiver": name, "matchers": [f"team={name}"]} for name in self._teams],
        }
        rule = {
            "source_matchers": ["role=inhibitor"],
            "target_matchers": ["role=~target|held"],
            "equal": ["team"],
        }
        receivers = [{"name": "nobody"}, *map(self._receiver, self._teams.values())]
        return json.dumps({"route": route, "inhibit_rules": [rule], "receivers": receivers}, indent=1)

    def _receiver(self, team: Team) -> dict[str, Any]:
        url = f"http://{HOST}:{self._port}/{team.name}"
        keys = {
            "webhook": {"url": url},
            "slack": {"api_url": url, "text": _TEXT},
            "pagerduty": {"url": url, "routing_key": team.name, "description": _TEXT},
            "discord": {"webhook_url": url, "message": _TEXT},
            "msteamsv2": {"webhook_url": url, "text": _TEXT},
        }[team.kind]
        return {"name": team.name, f"{team.kind}_configs": [{**keys, "send_resolved": team.send_resolved}]}

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        while True:
            line, *lines = (await reader.readuntil(b"\r\n\r\n")).decode().strip().split("\r\n")
            headers = dict(header.lower().split(": ", 1) for header in lines)
            body = await reader.readexactly(int(headers["content-length"]))
            reply = await self._answer(Call.of(*line.split()[:2], headers, body), reader)
            if reply is None:
                return
            status, fields, text = reply
            head = [f"HTTP/1.1 {status} X", *(f"{name}: {value}" for name, value in fields.items())]
            writer.write("\r\n".join([*head, f"Content-Length: {len(text.encode())}", "", text]).encode())

    async def _answer(self, call: Call, reader: asyncio.StreamReader) -> Reply | None:
        team, says = self._teams[call.path[1:]], _statuses(call)
        how, span, group = team.trouble
        if not span.has(self._clock.plan_s) or not all(
            name.startswith(f"{team.name}.{group}") for name in says
        ):
            how = ""
        while how == "stall" and not reader.at_eof():
            await asyncio.sleep(0.1)
            how = how if span.has(self._clock.plan_s) else ""
        reply = None
        if how.isdigit():
            pause = {"Retry-After": str(whole_seconds(min(span.until_s - self._clock.plan_s, 60)))}
            reply = as_text(int(how), "not now", pause if how == "429" or group else {})
        elif not how:
            reply, how = self._deliver(team, call, says)
        node = int(re.findall(rb"http://node(\d)", call.body)[0])
        self._requests.append(Request(self._clock.real_s, node, says, how))
        return reply

    def _deliver(self, team: Team, call: Call, says: dict[str, str]) -> tuple[Reply, str]:
        if team.kind == "webhook":
            return DONE, ACCEPTED
        mock = self._mocks[team.kind]
        arrivals = len(mock.arrived)
        reply = mock.handle(call)
        if len(mock.arrived) == arrivals:
            return reply, "invalid"
        if team.kind == "pagerduty":
            # The end of an incident is that of all its alerts, whichever of them the event names.
            event = call.json()
            if event["event_action"] == "resolve":
                says |= dict.fromkeys([*says, *self._incidents.pop(event["dedup_key"], ())], "resolved")
            else:
                self._incidents[event["dedup_key"]] = [name for name in says if says[name] == "firing"]
        return reply, ACCEPTED


def _statuses(call: Call) -> dict[str, str]:
    if alerts := call.json().get("alerts"):
        return {alert["labels"]["alertname"]: alert["status"] for alert in alerts}
    return dict(re.findall(r"\(([\w.]+) is (firing|resolved)\)", call.body.decode()))


class Relay(asyncio.DatagramProtocol):
    """Has the port that a node advertises, and passes on to the one at which it listens what the plan lets through."""

    def __init__(self, plan: Plan, clock: PlayClock, outer_port: int, inner_port: int) -> None:
        self.outer_port, self.inner_port = outer_port, inner_port
        self._plan, self._clock = plan, clock

    async def open(self, stack: AsyncExitStack) -> None:
        await _listen(stack, self.outer_port, self._serve)
        loop = asyncio.get_running_loop()
        self._packets, _ = await loop.create_datagram_endpoint(lambda: self, (HOST, self.outer_port))
        stack.callback(self._packets.close)

    def _passes(self, protocol: str) -> bool:
        return protocol in self._plan.open_protocols(self._clock.plan_s)

    def datagram_received(self, data: bytes, addr: tuple[str, int]) -> None:
        if self._passes("UDP") and addr[1] != self.inner_port:
            self._packets.sendto(data, (HOST, self.inner_port))

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        answers, onward = await asyncio.open_connection(HOST, self.inner_port)
        with closing(onward):
            await asyncio.gather(self._pump(reader, onward), self._pump(answers, writer))

    async def _pump(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        while (data := await reader.read(1 << 16)) and self._passes("TCP"):
            writer.write(data)
        writer.write_eof()

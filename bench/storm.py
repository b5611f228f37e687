"""A storm of 500 groups on three nodes with default timers, to channels that keep their documented rates and sizes.

The node that notifies first is killed ten seconds after the first flush, and the storm ends after four minutes.
"""

import contextlib
import http.client
import json
import os
import re
import signal
import threading
import time
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, NamedTuple

from processes import Machine, MeasuredNode, Program, programs, say, status, wait_for, wait_for_members

GROUPS = 500
KILLED_S, ENDS_S, WATCHED_S, REPEATED_S = 40, 240, 900, 60
_NAME = re.compile(r"Down\d+")


class Service(NamedTuple):
    """A service takes so many messages in a period, each up to a size."""

    title: str
    messages: int
    period_s: int
    size: int
    refuses: bool = True
    """A Teams workflow accepts what exceeds its rate, and drops it."""


SERVICES = {
    "slack": Service("Slack", 60, 60, 40_000),
    "telegram": Service("Telegram group", 20, 60, 4096),
    "teams": Service("Teams workflow", 25, 300, 28_000, refuses=False),
}


@dataclass
class Channel:
    """What the people in one channel have read."""

    service: Service
    taken_s: list[float] = field(default_factory=list)
    named_s: dict[str, float] = field(default_factory=dict)
    lock: threading.Lock = field(default_factory=threading.Lock)

    def take(self, body: str) -> tuple[HTTPStatus, int]:
        """The status of the answer, and the seconds of a pause."""
        service, now_s = self.service, time.monotonic()
        message = json.loads(body)
        if len(message["text"] if "chat_id" in message else body) > service.size:
            return HTTPStatus.BAD_REQUEST, 0
        with self.lock:
            recent_s = [at_s for at_s in self.taken_s[-service.messages :] if at_s > now_s - service.period_s]
            if len(recent_s) == service.messages:
                pause_s = int(recent_s[0] + service.period_s - now_s) + 1
                return (HTTPStatus.TOO_MANY_REQUESTS, pause_s) if service.refuses else (HTTPStatus.OK, 0)
            self.taken_s.append(now_s)
            for name in _NAME.findall(body):
                self.named_s.setdefault(name, now_s)
        return HTTPStatus.OK, 0

    def cells(self, began_s: float) -> str:
        named = f"{len(self.named_s)} of {GROUPS} in {WATCHED_S // 60} minutes"
        if len(self.named_s) == GROUPS:
            named = f"after {max(self.named_s.values()) - began_s:.0f} s"
        return f"{named} | {len(self.taken_s)} | {max(self.taken_s, default=began_s) - began_s:.0f} s"


def serve(channels: dict[str, Channel]) -> str:
    """Serve the channels, each under its name, and return the address."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            name = self.path.split("/")[1]
            answer, pause_s = channels[name].take(
                self.rfile.read(int(self.headers["Content-Length"])).decode()
            )
            reply: dict[str, Any] = {"ok": True, "result": {"message_id": 1, "chat": {"id": -100}}}
            if answer != HTTPStatus.OK:
                reply = {"ok": False, "error_code": answer, "description": answer.phrase}
                reply["parameters"] = {"retry_after": pause_s}
            body = b"ok" if name == "slack" and answer == HTTPStatus.OK else json.dumps(reply).encode()
            with contextlib.suppress(OSError):  # The node may have been killed.
                self.send_response(answer)
                self.send_header("Retry-After", str(pause_s))
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

        def log_message(self, *_: object) -> None:
            """The requests are counted, and not logged."""

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    server.socket.listen(4096)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://127.0.0.1:{server.server_port}"


def config_for(url: str) -> str:
    receiver = {
        "name": "chats",
        "slack_configs": [{"api_url": f"{url}/slack", "send_resolved": True}],
        "telegram_configs": [{"api_url": f"{url}/telegram", "bot_token": "1:bench", "chat_id": -100}],
        "msteamsv2_configs": [{"webhook_url": f"{url}/teams"}],
    }
    return json.dumps({"route": {"receiver": "chats", "group_by": ["alertname"]}, "receivers": [receiver]})


def post(nodes: list[MeasuredNode], starts: datetime, ends: datetime) -> None:
    times = {"startsAt": starts.isoformat(), "endsAt": ends.isoformat(), "generatorURL": "http://prometheus/"}
    labels = ({"alertname": f"Down{number}", "severity": "warning"} for number in range(GROUPS))
    body = json.dumps([{"labels": each, **times} for each in labels])
    for node in nodes:
        connection = http.client.HTTPConnection("127.0.0.1", node.http_port, timeout=10)
        with contextlib.suppress(OSError), contextlib.closing(connection):
            connection.request("POST", "/api/v2/alerts", body, {"Content-Type": "application/json"})
            connection.getresponse().read()


def start_cluster(machine: Machine, program: Program, url: str) -> list[MeasuredNode]:
    """Three nodes, in the order in which they notify."""
    nodes: list[MeasuredNode] = []
    for _ in range(3):
        peers = [node.gossip_address for node in nodes]
        nodes.append(machine.node(program.kind, peers, config=config_for(url)))
    wait_for_members(nodes, 3)
    wait_for(lambda: all(status(node)["status"] == "ready" for node in nodes), 60)
    return sorted(nodes, key=lambda node: status(node)["name"])


def main() -> None:
    channels = {
        program: {name: Channel(service) for name, service in SERVICES.items()}
        for program in programs().values()
    }
    with Machine() as machine:
        clusters = [start_cluster(machine, program, serve(channels[program])) for program in channels]
        began_s, starts = time.monotonic(), datetime.now(UTC)
        for at_s in sorted([KILLED_S, *range(0, WATCHED_S + 1, REPEATED_S)]):
            time.sleep(max(began_s + at_s - time.monotonic(), 0))
            say(f"{at_s} of {WATCHED_S} s")
            ends = starts + timedelta(seconds=at_s + 4 * REPEATED_S if at_s < ENDS_S else ENDS_S)
            for nodes in clusters:
                if at_s == KILLED_S:
                    os.kill(nodes.pop(0).pid, signal.SIGKILL)
                else:
                    post(nodes, starts, ends)
        print("| channel | | all alerts are named | messages | the last after |")
        print("| --- | --- | ---: | ---: | ---: |")
        for name, service in SERVICES.items():
            for program in channels:
                print(f"| {service.title} | {program.title} | {channels[program][name].cells(began_s)} |")


if __name__ == "__main__":
    main()

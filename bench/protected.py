"""What an alert that is sent again costs the server over TLS with a password, beside Go's Alertmanager, in turns.

Both have one file for ``--web.config.file``. What is counted is the processor time of the server's process.
"""

from __future__ import annotations

import argparse
import asyncio
import base64
import os
import ssl
import statistics
import sys
from functools import partial
from pathlib import Path

import bcrypt
import processes
import uvloop
from alert_comparison import GO_ENVIRONMENT, SENDER_CORE, SERVER_CORE
from alert_feed import TIMEOUT_S, Client, Feed, cost_us
from processes import Machine, Node, kinds

from amfast.load.client import Connection
from amfast.load.target import Target

sys.path.insert(0, str(Path(__file__).parents[1]))
from tests.support.certificates import Authority

ALERTS = 10_000
BATCHES = (1, 64, 256)
PASSWORD = "secret"
COST = 10


class ProtectedTarget(Target):
    """Every request has the password."""

    def _head(self, method: str, path: str) -> bytes:
        given = base64.b64encode(f"prometheus:{PASSWORD}".encode())
        return super()._head(method, path) + b"Authorization: Basic " + given + b"\r\n"


class TlsConnection(Connection):
    """A connection of the load generator over TLS."""

    context: ssl.SSLContext

    async def open(self) -> None:
        if not self.is_open:
            loop = asyncio.get_running_loop()
            await loop.create_connection(
                lambda: self,
                self.target.host,
                self.target.port,
                ssl=self.context,
                server_hostname="127.0.0.1",
            )


def web_config(folder: Path) -> Path:
    """The file, with what it names beside it; the connections come to trust the server."""
    authority = Authority(folder)
    cert, key = authority.sign("server")
    TlsConnection.context = ssl.create_default_context(cafile=str(authority.file))
    hashed = bcrypt.hashpw(PASSWORD.encode(), bcrypt.gensalt(COST)).decode()
    file = folder / "web.yml"
    file.write_text(
        f"tls_server_config: {{cert_file: {cert}, key_file: {key}}}\n"
        f"basic_auth_users: {{prometheus: {hashed}}}\n"
    )
    return file


async def connected(node: Node) -> Client:
    """A connection to a server that may still be starting."""
    client = Client(node, TlsConnection(ProtectedTarget("127.0.0.1", node.http_port), TIMEOUT_S))
    for _ in range(300):
        try:
            await client.get("/api/v2/alerts")
        except OSError:
            await asyncio.sleep(0.1)
        else:
            return client
    raise TimeoutError(f"{node.kind} does not answer")


async def measure(rounds: int, seconds: float) -> None:
    """Print the median cost of an alert for each size of batch, and Go's to ours."""
    with Machine() as machine:
        flag = f"--web.config.file={web_config(machine.folder)}"
        clients = []
        for kind in kinds():
            environment = GO_ENVIRONMENT if kind == "go" else {}
            node = machine.node(kind, (), flag, core=SERVER_CORE, environment=environment, alone=True)
            clients.append(await connected(node))
        print("| batches of | amfast | Go | ratio | smallest | largest |")
        print("| ---: | ---: | ---: | ---: | ---: | ---: |")
        for size in BATCHES:
            feed = Feed(range(min(ALERTS, 2000 * size)), size)
            costs: dict[str, list[float]] = {client.node.kind: [] for client in clients}
            for client in clients:
                await client.send(feed)
            for _ in range(rounds):
                for client in clients:
                    cost = await cost_us(client.node, partial(client.send, feed), seconds)
                    costs[client.node.kind].append(cost)
            ours, theirs = costs["amfast"], costs.get("go", [])
            ratios = [b / a for a, b in zip(ours, theirs, strict=False)] or [0.0]
            cells = [f"{statistics.median(found or [0.0]):.2f} µs" for found in (ours, theirs)]
            cells += [f"{value:.1f}" for value in (statistics.median(ratios), min(ratios), max(ratios))]
            print(f"| {size} | {' | '.join(cells)} |", flush=True)
        for client in clients:
            client.connection.close()


def main() -> None:
    """Measure on one core, send from the other."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=7)
    parser.add_argument("--seconds", type=float, default=0.5, help="how long one turn is")
    parser.add_argument("--go", default=processes.GO_ALERTMANAGER, help="the Alertmanager to compare with")
    chosen = parser.parse_args()
    processes.GO_ALERTMANAGER = chosen.go
    os.sched_setaffinity(0, {SENDER_CORE})
    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        runner.run(measure(chosen.rounds, chosen.seconds))


if __name__ == "__main__":
    main()

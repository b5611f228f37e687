"""What a notification of each kind of receiver costs, by ours and by Go's Alertmanager side by side.

Both have groups of the same alerts, and send them once a second with the default texts, half a second after each other.
What is measured is the processor time of each server's process over some seconds, divided by the notifications that
came: that of a whole flush, from the timer to the log of notifications.

    bench/receivers.py                          every kind, with groups of 1 and of 100 alerts
    bench/receivers.py --alerts 10 slack jira   some kinds at one size, in seven seconds each
"""

import argparse
import asyncio
import http.client
import json
import os
import re
import ssl
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from datetime import UTC, datetime, timedelta
from itertools import product
from pathlib import Path
from typing import Final, cast

from about import conditions
from aiosmtpd.controller import Controller
from alert_feed import RefusedError
from cells import ratio
from pinned import SENDER_CORE, start
from processes import Machine, MeasuredNode, cpu_ns, free_port, kinds, say

from amfast.config.receivers import BUILT
from tests.support.certificates import Authority
from tests.support.every_kind import ACCEPTED, entry
from tests.support.recording_server import Neighbourhood, RecordingServer, Reply

_CONFIG: Final = """\
route: {{receiver: r, group_by: [instance], group_wait: 0s, group_interval: 1s, repeat_interval: 500ms,
  routes: [{routes}]}}
receivers: [{{name: r, {kind}_configs: [{{{entry}}}]}}{receivers}]
"""
_WITH_RATES: Final = ("slack", "telegram", "discord", "msteams", "msteamsv2", "wechat")
"""amfast keeps the rate of these kinds, so each group needs a destination of its own."""
_SIZES: Final = (1, 100)
"""The alerts in a group. The larger is more than the text of any chat has room for."""
_APART_S: Final = 0.5
_WARM_UP_S: Final = 0.9
"""With this, each server is looked at just before its third burst."""
_REPLIES: Final[dict[str, Reply]] = {
    "sns": (
        200,
        {"Content-Type": "text/xml"},
        "<PublishResponse><PublishResult><MessageId>M</MessageId></PublishResult></PublishResponse>",
    ),
    "victorops": (200, {}, '{"result": "success"}'),
}
"""Where either server takes nothing else for success."""
_MAIL_END: Final = b"\r\n.\r\n"
_ANSWERS: Final = {b"EHLO": b"250-here\r\n250-PIPELINING\r\n250 SIZE 10240000\r\n", b"QUIT": b"221 bye\r\n"}
_REQUESTS: Final = {"jira": 2}
"""The number of requests for one notification, where it is more than one."""


class _MailSession(asyncio.Protocol):
    """Takes every mail. As servers do, it answers in one piece to commands that come in one."""

    def __init__(self, count: Callable[[], None]) -> None:
        self._count = count
        self._buffer = b""
        self._end = b"\r\n"
        """The bytes that end what is being read: a line, or a mail."""

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)
        self._transport.write(b"220 here\r\n")

    def data_received(self, data: bytes) -> None:
        *pieces, self._buffer = (self._buffer + data).split(self._end)
        answers = []
        while pieces:
            piece = pieces.pop(0)
            if self._end == _MAIL_END:
                self._count()
                self._end = b"\r\n"
                answers.append(b"250 queued\r\n")
            elif piece == b"DATA":
                self._end = _MAIL_END
                answers.append(b"354 go on\r\n")
            else:
                answers.append(_ANSWERS.get(piece[:4], b"250 yes\r\n"))
        self._transport.write(b"".join(answers))


class _MailServer(Controller):
    """Counts mails."""

    count = 0

    def factory(self) -> _MailSession:
        return _MailSession(self._add)

    def _add(self) -> None:
        self.count += 1


@contextmanager
def _outside(kind: str, folder: Path) -> Iterator[tuple[Callable[[], int], str]]:
    """Run the receiver of one server. Yields a counter of notifications, and the entry for the configuration."""
    folder.mkdir()
    authority = Authority(folder)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*authority.sign("outside", dns=("api.pushover.net",)))
    service = RecordingServer(replies=[_REPLIES.get(kind, ACCEPTED)], tls=context)
    neighbourhood = Neighbourhood([service])
    controller = _MailServer(None, hostname="127.0.0.1", port=free_port())
    controller.start()
    try:
        yield (
            lambda: len(service.seen) // _REQUESTS.get(kind, 1) + controller.count,
            entry(kind, controller.port if kind == "email" else service.port, authority.file),
        )
    finally:
        controller.stop()
        neighbourhood.close()


def _alerts(groups: int, alerts: int) -> bytes:
    now = datetime.now(UTC)
    return json.dumps(
        [
            {
                "labels": {
                    "alertname": "HighLatency",
                    "instance": str(group),
                    "severity": "critical",
                    "cluster": "eu-1",
                    **({"pod": f"api-{pod}"} if alerts > 1 else {}),
                },
                "annotations": {
                    "summary": f"latency of {group} is high",
                    "runbook": "https://runbooks.example/latency",
                },
                "startsAt": now.isoformat(),
                "endsAt": (now + timedelta(hours=1)).isoformat(),
                "generatorURL": "http://prometheus.example:9090/graph?g0.expr=latency",
            }
            for group in range(groups)
            for pod in range(alerts)
        ]
    ).encode()


def _post(node: MeasuredNode, alerts: bytes) -> None:
    connection = http.client.HTTPConnection("127.0.0.1", node.http_port, timeout=10)
    connection.request("POST", "/api/v2/alerts", alerts, {"Content-Type": "application/json"})
    assert connection.getresponse().status == 200
    connection.close()


def _config(kind: str, entry: str, groups: int) -> str:
    destinations = groups if kind in _WITH_RATES else 0
    entries = {group: re.sub(r"(127\.0\.0\.1:\d+)", rf"\1/{group}", entry) for group in range(destinations)}
    return _CONFIG.format(
        kind=kind,
        entry=entry,
        routes=", ".join(f"{{receiver: r{group}, matchers: [instance={group}]}}" for group in entries),
        receivers="".join(
            f", {{name: r{group}, {kind}_configs: [{{{group_entry}}}]}}"
            for group, group_entry in entries.items()
        ),
    )


def _started(server: str, machine: Machine, config: str) -> MeasuredNode | None:
    """Start a server. Return None if it does not know the kind of receiver."""
    try:
        return start(machine, server, config)
    except RefusedError:
        return None


def costs_us(servers: Sequence[str], kind: str, groups: int, alerts: int, seconds: int) -> dict[str, float]:
    """Processor time of one notification by server; without those that do not know the kind or send nothing."""
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        outside = {server: stack.enter_context(_outside(kind, folder / server)) for server in servers}
        machine = stack.enter_context(Machine())
        nodes = {
            server: _started(server, machine, _config(kind, server_entry, groups))
            for server, (_, server_entry) in outside.items()
        }
        # No server gets alerts before all run, or a slow start would use up the rate of a destination.
        for node in filter(None, nodes.values()):
            _post(node, _alerts(groups, alerts))
            time.sleep(_APART_S)

        def look() -> dict[str, tuple[int, int]]:
            """The notifications and the nanoseconds of processor time of each server, between two of its bursts."""
            seen: dict[str, tuple[int, int]] = {}
            for server, node in nodes.items():
                time.sleep(_APART_S if seen else 0)
                if node:
                    seen[server] = outside[server][0](), cpu_ns(node.pid)
            return seen

        time.sleep(_WARM_UP_S)
        before = look()
        time.sleep(seconds - _APART_S * (len(before) - 1))
        after = look()
    for server, (count, _) in before.items():
        if after[server][0] == count:
            say(f"{server} has sent no notification of the kind {kind}")
            del after[server]
    return {
        server: (spent_ns - before[server][1]) / 1e3 / (count - before[server][0])
        for server, (count, spent_ns) in after.items()
    }


def main() -> None:
    """Print a row for each size and kind."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--alerts", type=int, action="append", help=f"in each group, in place of {_SIZES}")
    parser.add_argument("--groups", type=int, help="200, and fewer of many alerts, unless you say how many")
    parser.add_argument("--seconds", type=int, default=3)
    parser.add_argument("kinds", nargs="*", default=BUILT, help="kinds of receivers")
    arguments = parser.parse_args()
    os.sched_setaffinity(0, {SENDER_CORE})
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        del os.environ[name]
    os.environ["AWS_EC2_METADATA_DISABLED"] = "true"
    print("| kind | amfast | Alertmanager | times cheaper |\n| --- | ---: | ---: | ---: |")
    for alerts, kind in product(arguments.alerts or _SIZES, arguments.kinds):
        title = kind if alerts == 1 else f"{kind}, {alerts:,} alerts"
        say(title)
        groups = arguments.groups or min(max(1000 // alerts, 2), 200)
        costs = costs_us(list(kinds()), kind, groups, alerts, arguments.seconds)
        amfast_us, go_us = costs.get("amfast"), costs.get("go")
        if amfast_us is None:
            print(f"| {title} | does not start or send; is its extra installed? | - | - |", flush=True)
            continue
        cells = f"{amfast_us:,.0f} µs", f"{go_us:,.0f} µs" if go_us else ""
        print(f"| {title} | {' | '.join(cells)} | {ratio(*cells)} |", flush=True)
    print(f"\n{conditions()}")


if __name__ == "__main__":
    main()

"""How much later than Go's Alertmanager a node sends first notifications to services that accept everything.

For each kind, both servers get the same groups at the same moment. The figure is the largest difference between the
arrivals of the first, the second and each further message. Where amfast keeps a rate in advance, only as many groups
fire as have room in it.
"""

import argparse
import http.client
import json
import ssl
import time
from contextlib import ExitStack, suppress
from math import inf
from pathlib import Path
from statistics import median
from typing import Any, Final

import processes
from processes import Machine, MeasuredNode, get, say, wait_for

from amfast.config.receivers import BUILT
from tests.blackbox.kinds import COSTLY
from tests.support.certificates import Authority
from tests.support.every_kind import ACCEPTED, entry
from tests.support.mail_server import RecordingMailServer
from tests.support.recording_server import Neighbourhood, RecordingServer, Reply
from tests.support.services.base import Call
from tests.support.services.sns import SnsService

_GROUP_WAIT_S: Final = 1
_PATIENCE_S: Final = 15.0
_CONFIG: Final = """\
route: {{receiver: r, group_by: [instance], group_wait: {wait_s}s}}
receivers: [{{name: r, {kind}_configs: [{{{entry}}}]}}]
"""


class _Timed(list[Any]):
    """A list that keeps the time at which each item came, in place of the item."""

    def append(self, _item: object) -> None:
        super().append(time.monotonic())


class _Service(RecordingServer):
    """Accepts every message of a kind but mail, and notes when it came."""

    def __init__(self, kind: str, tls: ssl.SSLContext) -> None:
        super().__init__(tls=tls)
        self.arrivals_s: list[float] = []
        self._kind = kind

    def reply(self, event: dict[str, Any], body: str) -> Reply:
        method, target = event["request"].split(" ")
        if "gettoken" not in target and "/search" not in target:
            self.arrivals_s.append(time.monotonic())
        if self._kind == "sns":
            return SnsService().handle(Call.of(method, target, dict(event["headers"]), body.encode()))
        return ACCEPTED


class _MailService(RecordingMailServer):
    """Accepts every mail, and notes when it came."""

    def __init__(self) -> None:
        super().__init__(seen=_Timed())
        self.arrivals_s: list[float] = self.seen


def _post(node: MeasuredNode, groups: int) -> float:
    """Post one warning for each group, and return when that began."""
    alerts = [
        {"labels": {"alertname": "Down", "instance": str(number), "severity": "warning"}}
        for number in range(groups)
    ]
    connection = http.client.HTTPConnection("127.0.0.1", node.http_port, timeout=10)
    posted_s = time.monotonic()
    connection.request("POST", "/api/v2/alerts", json.dumps(alerts), {"Content-Type": "application/json"})
    assert connection.getresponse().status == http.HTTPStatus.OK
    connection.close()
    return posted_s


def _service(kind: str, folder: Path) -> tuple[_Service | _MailService, Path]:
    folder.mkdir()
    authority = Authority(folder)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*authority.sign("outside", dns=("api.pushover.net",)))
    service = _MailService() if kind == "email" else _Service(kind, context)
    return service, authority.file


def delays_s(kind: str, groups: int) -> dict[str, list[float]]:
    """Return for each server how long after the flush its messages came. One that does not know the kind has none."""
    with ExitStack() as stack:
        machine = stack.enter_context(Machine())
        started = {}
        for server in ("amfast", "go"):
            service, authority = _service(kind, machine.folder / server)
            stack.callback(Neighbourhood([service]).close)
            config = _CONFIG.format(
                wait_s=_GROUP_WAIT_S, kind=kind, entry=entry(kind, service.port, authority)
            )
            node = machine.node(
                server, config=config, alone=True, environment={"AWS_EC2_METADATA_DISABLED": "true"}
            )
            wait_for(lambda node=node: not machine.runs(node.pid) or bool(get(node, "/-/ready")), 60)
            if machine.runs(node.pid):
                started[server] = node, service.arrivals_s
        flushes_s = {server: _post(node, groups) + _GROUP_WAIT_S for server, (node, _) in started.items()}
        with suppress(TimeoutError):
            wait_for(
                lambda: all(len(arrivals_s) >= groups for _, arrivals_s in started.values()), _PATIENCE_S
            )
        return {
            server: [at_s - flushes_s[server] for at_s in arrivals_s[:groups]]
            for server, (_, arrivals_s) in started.items()
        }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("kinds", nargs="*", default=sorted(BUILT), help="kinds of receivers (default: all)")
    parser.add_argument("--groups", type=int, default=100, help="groups that fire at once (default 100)")
    arguments = parser.parse_args()
    if not processes.GO_ALERTMANAGER:
        parser.error("there is no Alertmanager: install prometheus-alertmanager, or set GO_ALERTMANAGER")
    later_by_kind_s = {}
    for kind in arguments.kinds:
        # The chat of Telegram is a person here, and only groups have a rate.
        periods = () if kind == "telegram" else COSTLY.get(kind, ())
        groups = min([arguments.groups, *(period.shared for period in periods)])
        delays = delays_s(kind, groups)
        if "go" not in delays:
            say(f"this Alertmanager does not know {kind}")
            continue
        amfast_delays_s, go_delays_s = (
            [*delays.get(server, ()), *[inf] * groups][:groups] for server in ("amfast", "go")
        )
        later_s = max(amfast_s - go_s for amfast_s, go_s in zip(amfast_delays_s, go_delays_s, strict=True))
        later_by_kind_s[kind] = later_s
        say(
            f"{kind}, {groups} groups: amfast's last after {amfast_delays_s[-1]:.2f} s, Go's {go_delays_s[-1]:.2f} s"
        )
    latest = max(later_by_kind_s, key=later_by_kind_s.get)
    print(f"| of {len(later_by_kind_s)} kinds | amfast is later by at most |\n| --- | ---: |")
    print(f"| the median | {median(later_by_kind_s.values()) * 1000:,.0f} ms |")
    print(f"| the worst, {latest} | {later_by_kind_s[latest] * 1000:,.0f} ms |")


if __name__ == "__main__":
    main()

"""The command ``cluster``."""

import ipaddress
from dataclasses import dataclass
from operator import itemgetter
from typing import Any, Final

from amfast.model.members import shown_name
from amfast.programs.tool import formats
from amfast.programs.tool.call import AMTOOL, Call
from amfast.programs.tool.commands import command, group

_EXIT_STATUS: Final = {"ok": 0, "failing": 2, "unknown": 3}
"""These are the numbers of monitoring plugins. The tool ends with 1 after an error of its own."""
_VERDICTS: Final = {"ok": "all is well", "failing": "failing", "unknown": "not known in full"}

_HOW_A_FAILURE_ENDS: Final = """
An integration is failing until a node delivers to it, or its configuration changes. If you have fixed it in another
way, `amfast-tool receivers retest NAME` has the node send it a test alert, and --all does that for each.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterShowOptions:
    """The flags of ``cluster show`` and ``cluster check``."""


def show(_options: ClusterShowOptions, call: Call) -> None:
    """Print the state of the cluster, as the node sees it. Raises AmfastError."""
    status = call.api.status
    with formats.expected():
        cluster = status["cluster"]
        if call.common.output == "json":
            call.write(formats.json_line(cluster))
            return
        text = f"Cluster Status:\t{call.shown(cluster['status'])}\nNode Name:\t{call.shown(cluster.get('name', ''))}\n"
        if call.common.output == "extended":
            peers = sorted(cluster.get("peers") or (), key=_order)
            rows = "".join(f"{call.shown(peer['address'])}\t{call.shown(peer['name'])}\t\n" for peer in peers)
            text += f"\nAddress\tName\n{rows}"
        call.write(formats.aligned(text))


def check(options: ClusterShowOptions, call: Call) -> int:
    """Print who notifies first and whether all is well, and return the latter as the exit status. Raises AmfastError.

    Scripts that were written for amtool get what ``show`` prints.
    """
    health = None if call.program == AMTOOL else _health(call)
    if call.program == AMTOOL or (health is None and call.common.output == "json"):
        show(options, call)
        return 0
    with formats.expected():
        cluster = call.api.status["cluster"]
        if health is None:
            call.write(_order_text(cluster, call))
            return 0
        if call.common.output == "json":
            call.write(formats.json_line(cluster | health))
        else:
            call.write(_health_text(cluster, health, call))
        return _EXIT_STATUS[health["health"]]


def _health(call: Call) -> Any:  # noqa: ANN401 - JSON
    """Return the answer of ``/cluster``; None from Alertmanager."""
    with formats.expected():
        if "+amfast" not in call.api.status["versionInfo"]["version"]:
            return None
    return call.api.get("/cluster")


def _order_text(cluster: Any, call: Call) -> str:  # noqa: ANN401 - JSON
    """Alertmanager does not name the positions of its members, but takes them from the order of their names."""
    members = sorted(cluster.get("peers") or (), key=itemgetter("name"))
    text = _head(cluster, members, [], call)
    if call.common.output == "extended" and members:
        rows = [[member["address"], member["name"], str(position)] for position, member in enumerate(members)]
        text += "\n" + _table([["Address", "Name", "Position"], *rows])
    return text


def _head(cluster: Any, members: Any, health_rows: list[list[str]], call: Call) -> str:  # noqa: ANN401 - JSON
    """The members are in the order in which they notify."""
    status_row = ["Cluster Status:", cluster["status"]]
    name = cluster.get("name", "")
    order_rows = []
    if members and cluster["status"] != "disabled":
        order_rows.append(["Notifies First:", shown_name(members[0]["name"], members[0]["address"])])
    if call.is_for_people:
        return _table([status_row, ["Node Name:", _named(name, members)], *order_rows, *health_rows])
    # Scripts take the name from the second row and the health from the third, so new rows go to the end.
    return _table([status_row, ["Node Name:", name], *health_rows, *order_rows])


def _named(text: str, nodes: Any) -> str:  # noqa: ANN401 - JSON
    """Put addresses in place of the names that nodes have made for themselves, as the web UI does."""
    for name, address in map(itemgetter("name", "address"), nodes):
        if name and shown_name(name, address) != name:
            text = text.replace(f"{name} ({address})", name).replace(name, address)
    return text


def _health_text(cluster: Any, health: Any, call: Call) -> str:  # noqa: ANN401 - JSON
    text = _head(cluster, health["members"], [["Health:", _VERDICTS[health["health"]]]], call)
    findings = [finding["text"] for finding in (*health["problems"], *health["unknown"])]
    findings += (f"Warning: {finding['text']}" for finding in health.get("warnings", ()))
    if call.is_for_people:
        findings = [_named(finding, [*health["members"], *health["absent"]]) for finding in findings]
    if findings:
        text += "\n" + "".join(f"- {formats.printable(finding)}\n" for finding in findings)
    if any(finding["kind"] == "receiver" for finding in health["problems"]):
        text += _HOW_A_FAILURE_ENDS
    if call.common.output == "extended" and cluster["status"] != "disabled":
        rows = [["Address", "Name", "Position", "Peer Wait", "Version", "Configuration"]]
        rows += map(_member_row, health["members"])
        rows += (
            [peer["address"], peer["name"] or "-", peer["state"], "-", "-", "-"] for peer in health["absent"]
        )
        text += "\n" + _table(rows)
    return text


def _member_row(member: Any) -> list[str]:  # noqa: ANN401 - JSON
    row = [member["address"], member["name"], str(member["position"])]
    report = member["report"]
    if report is None:
        return [*row, "?", "?", "?"]
    return [*row, f"{report['peerWaitSeconds']:g}s", report["version"], str(report["configHash"])]


def _table(rows: list[list[str]]) -> str:
    return formats.aligned("".join("\t".join(map(formats.printable, row)) + "\n" for row in rows))


def _order(peer: Any) -> tuple[bytes, int]:  # noqa: ANN401 - JSON
    host, _, port = peer["address"].rpartition(":")
    try:
        address = ipaddress.ip_address(host.strip("[]"))
    except ValueError:
        return b"", 0
    as_ipv6 = address.packed
    if isinstance(address, ipaddress.IPv4Address):
        as_ipv6 = b"\0" * 10 + b"\xff" * 2 + address.packed
    return as_ipv6, int(port)


COMMAND: Final = group(
    "cluster",
    "See the nodes of the cluster, and how they are.",
    command(
        "check",
        "Say which node notifies first, and whether all is well. "
        "The exit status is 2 if not, and 3 if that is not known.",
        ClusterShowOptions,
        check,
    ),
    command(
        "show",
        "Print the state of the cluster; with --output=extended also its nodes.",
        ClusterShowOptions,
        show,
    ),
    default="check",
)

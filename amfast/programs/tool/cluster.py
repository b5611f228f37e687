"""The command ``cluster``."""

import ipaddress
from dataclasses import dataclass
from operator import itemgetter
from typing import Any, Final

from amfast.model.members import shown_name
from amfast.programs.tool import formats
from amfast.programs.tool.call import Call
from amfast.programs.tool.commands import command, group

_EXIT_STATUS: Final = {"ok": 0, "failing": 2, "unknown": 3}
"""These are the numbers of monitoring plugins. The tool ends with 1 after an error of its own."""
_VERDICTS: Final = {"ok": "all is well", "failing": "failing", "unknown": "unknown"}
_NO_HEALTH_CHECK: Final = "this node is Alertmanager, which has no health check: ask an amfast node"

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


def check(_options: ClusterShowOptions, call: Call) -> int:
    """Print who notifies first and whether all is well, and return the exit status. Raises AmfastError."""
    status = call.api.status
    with formats.expected():
        cluster = status["cluster"]
        is_amfast = "+amfast" in status["versionInfo"]["version"]
        health = call.api.get("/cluster") if is_amfast else _unknown_health(cluster)
        if call.common.output == "json":
            call.write(formats.json_line(cluster | health))
        else:
            call.write((_health_text if is_amfast else _alertmanager_text)(cluster, health, call))
        return _EXIT_STATUS[health["health"]]


def _unknown_health(cluster: Any) -> dict[str, Any]:  # noqa: ANN401 - JSON
    """The verdict and the findings for an Alertmanager, in the fields of ``/cluster``."""
    finding = {"kind": "cannotSay", "members": [cluster.get("name", "")], "text": _NO_HEALTH_CHECK}
    return {"health": "unknown", "problems": [], "unknown": [finding], "warnings": []}


def _alertmanager_text(cluster: Any, health: Any, call: Call) -> str:  # noqa: ANN401 - JSON
    """Alertmanager does not name the positions of its members, but takes them from the order of their names."""
    members = sorted(cluster.get("peers") or (), key=itemgetter("name"))
    text = f"{_head(cluster, members, health, call)}\n- {_NO_HEALTH_CHECK}\n"
    if call.common.output == "extended" and members:
        rows = [[member["address"], member["name"], str(position)] for position, member in enumerate(members)]
        text += "\n" + _table([["Address", "Name", "Position"], *rows])
    return text


def _head(cluster: Any, members: Any, health: Any, call: Call) -> str:  # noqa: ANN401 - JSON
    """The members are in the order in which they notify."""
    status_row = ["Cluster Status:", cluster["status"]]
    health_row = ["Health:", _VERDICTS[health["health"]]]
    name = cluster.get("name", "")
    order_rows = []
    if members and cluster["status"] != "disabled":
        order_rows.append(["Notifies First:", shown_name(members[0]["name"], members[0]["address"])])
    if call.is_for_people:
        return _table([status_row, ["Node Name:", _named(name, members)], *order_rows, health_row])
    # Scripts take the name from the second row and the health from the third, so new rows go to the end.
    return _table([status_row, ["Node Name:", name], health_row, *order_rows])


def _named(text: str, nodes: Any) -> str:  # noqa: ANN401 - JSON
    """Put addresses in place of the names that nodes have made for themselves, as the web UI does."""
    for name, address in map(itemgetter("name", "address"), nodes):
        if name and shown_name(name, address) != name:
            text = text.replace(f"{name} ({address})", name).replace(name, address)
    return text


def _health_text(cluster: Any, health: Any, call: Call) -> str:  # noqa: ANN401 - JSON
    text = _head(cluster, health["members"], health, call)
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

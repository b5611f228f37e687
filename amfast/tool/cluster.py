"""The command ``cluster``."""

from __future__ import annotations

import ipaddress
from dataclasses import dataclass
from typing import Any, Final

from amfast.tool import formats
from amfast.tool.call import Call
from amfast.tool.commands import command, group


@dataclass(frozen=True, slots=True, kw_only=True)
class ShowOptions:
    """The flags of ``cluster show``."""


def show(_options: ShowOptions, call: Call) -> None:
    """Print the state of the cluster, as the node sees it. Raises AmfastError."""
    status = call.api.status
    with formats.expected():
        cluster = status["cluster"]
        if call.common.output == "json":
            call.write(formats.json_line(cluster))
            return
        text = f"Cluster Status:\t{cluster['status']}\nNode Name:\t{cluster.get('name', '')}\n"
        if call.common.output == "extended":
            peers = sorted(cluster.get("peers") or (), key=_order)
            rows = "".join(f"{peer['address']}\t{peer['name']}\t\n" for peer in peers)
            text += f"\nAddress\tName\n{rows}"
        call.write(formats.aligned(text))


def _order(peer: Any) -> tuple[bytes, int]:  # noqa: ANN401 - JSON
    host, _, port = peer["address"].rpartition(":")
    try:
        address = ipaddress.ip_address(host.strip("[]"))
    except ValueError:
        return b"", 0
    as_ipv6 = b"\0" * 10 + b"\xff" * 2 + address.packed if address.version == 4 else address.packed  # noqa: PLR2004
    return as_ipv6, int(port)


COMMAND: Final = group(
    "cluster",
    "See the cluster.",
    command(
        "show", "Print the state of the cluster; with --output=extended also its nodes.", ShowOptions, show
    ),
    default="show",
)

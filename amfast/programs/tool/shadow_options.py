"""The flags of ``shadow``."""

from dataclasses import dataclass

from amfast.cli.declare import DURATION, FILE, option, switch


@dataclass(frozen=True, slots=True, kw_only=True)
class ShadowOptions:
    """The flags of ``shadow``."""

    config_file: str = option(
        "--config.file", type=FILE, help="The configuration that amfast would run with."
    )
    config_extra: str = option(
        "--config.extra", type=FILE, help="An amfast.yml, to see whom escalation would call."
    )
    duration_s: float = option(
        "--duration",
        type=DURATION,
        default="24h",
        help="How long to watch, from the start of the first run. With 0, only report.",
    )
    file: str = option("--file", default="amfast-shadow.gz", help="Where the run is recorded.")
    interval_s: float = option(
        "--interval", type=DURATION, default="15s", help="The least time between two polls."
    )
    gossip_address: str = option(
        "--gossip.address",
        help="host:port of a member's gossip, if you cannot reach the address that the node advertises.",
    )
    cluster_label: str = option("--cluster.label", help="As at the nodes.")
    cluster_tls_config: str = option(
        "--cluster.tls-config", type=FILE, help="As at the nodes. Only the client's files are read."
    )
    cluster_peer_timeout_s: float = option(
        "--cluster.peer-timeout", type=DURATION, default="15s", help="As at the nodes."
    )
    json: bool = switch("--json", help="Print JSON, with each alert that is not the same.")

"""The flags of ``shadow``."""

from __future__ import annotations

from dataclasses import dataclass

from amfast.cli.declare import flag


@dataclass(frozen=True, slots=True, kw_only=True)
class ShadowOptions:
    """The flags of ``shadow``."""

    config_file: str = flag("config.file", "file", None, "The configuration that amfast would run with.")
    config_extra: str = flag(
        "config.extra", "file", None, "An amfast.yml, to see whom escalation would call."
    )
    duration_s: float = flag(
        "duration",
        "duration",
        "24h",
        "How long to watch, from the start of the first run. With 0, only report.",
    )
    file: str = flag("file", "string", "amfast-shadow.gz", "Where the run is recorded.")
    interval_s: float = flag("interval", "duration", "15s", "The least time between two polls.")
    gossip_address: str = flag(
        "gossip.address",
        "string",
        None,
        "host:port of a member's gossip, if you cannot reach the address that the node advertises.",
    )
    cluster_label: str = flag("cluster.label", "string", None, "As at the nodes.")
    cluster_tls_config: str = flag(
        "cluster.tls-config", "file", None, "As at the nodes. Only the client's files are read."
    )
    cluster_peer_timeout_s: float = flag("cluster.peer-timeout", "duration", "15s", "As at the nodes.")
    json: bool = flag("json", "switch", None, "Print JSON, with each alert that is not the same.")

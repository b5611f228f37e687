"""The settings of the cluster, as the flags give them."""

from msgspec import Struct

from amfast.config import cluster_tls


class ClusterOptions(Struct, frozen=True):
    """The ``--cluster.*`` flags. Durations are seconds.

    See docs/development/alertmanager/gossip.md, Intervals and limits.
    """

    listen_address: str
    """``host:port`` for UDP and TCP; an empty host listens on every address."""
    advertise_address: str = ""
    """``ip:port`` at which the other members reach this one; empty to find it."""
    peers: tuple[str, ...] = ()
    """``host:port`` of the members to join first."""
    peer_name: str = ""
    """The node's name in the cluster; empty for a new ULID."""
    peer_timeout_s: float = 15.0
    """How long this node waits for each member before it to notify. The notification stages use this."""
    peers_resolve_timeout_s: float = 15.0
    gossip_interval_s: float = 0.2
    push_pull_interval_s: float = 60.0
    tcp_timeout_s: float = 10.0
    probe_timeout_s: float = 0.5
    probe_interval_s: float = 1.0
    settle_timeout_s: float = 60.0
    """The longest wait for the cluster to settle; zero or less for none."""
    reconnect_interval_s: float = 10.0
    reconnect_timeout_s: float = 21_600.0
    label: str = ""
    """The label has at most 255 bytes. Nodes with another label are refused."""
    allow_insecure_public_advertise: bool = False
    tls: cluster_tls.ClusterTls | None = None
    """Gossip is encrypted with these settings, or not at all if they are None."""
    trusts_network: bool = False
    """Whether a firewall lets only members reach the port."""

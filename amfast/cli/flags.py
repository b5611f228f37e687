"""The flags of the daemon. Each is one row, which is also the field for its value.

To add a flag, add a row. Parser, help and completion read this table.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, fields
from typing import Final, NamedTuple

from amfast.cli import grammar
from amfast.cli.declare import Command, Effect, Flag, flag, flags_of


class Feature(NamedTuple):
    """A name that ``--enable-feature`` takes (docs/development/alertmanager/process.md, Features)."""

    help: str
    """The line that is logged at the start if the feature is enabled."""
    works: bool
    about: str


FEATURES = {
    "alert-names-in-metrics": Feature(
        "Alert names in metrics enabled", works=True, about="Adds the alertname to [a metric](metrics.md)."
    ),
    "receiver-name-in-metrics": Feature(
        "Receiver names in metrics enabled",
        works=True,
        about="Adds the receiver to [metrics](metrics.md) of notifications.",
    ),
    "group-key-in-metrics": Feature(
        "Group keys in metrics enabled", works=True, about="Adds the group to [a metric](metrics.md)."
    ),
    "classic-mode": Feature(
        "Classic matchers and label names enabled",
        works=True,
        about="Reads matchers and label names as Alertmanager did before 0.27, without UTF-8.",
    ),
    "utf8-strict-mode": Feature(
        "UTF-8 matchers only enabled",
        works=True,
        about="Refuses matchers that only the grammar before 0.27 knows.",
    ),
    "auto-gomemlimit": Feature(
        "Memory limit from the machine enabled", works=False, about="Limits the memory of Go programs."
    ),
    "event-recorder": Feature(
        "Event recorder enabled", works=True, about="Switches [`event_recorder`](events.md) on."
    ),
    "muted-alerts-in-nflog": Feature(
        "Muted alerts in the notification log enabled",
        works=False,
        about="Has Alertmanager list muted alerts in its notification log.",
    ),
}
"""The features by name."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Options:
    """The values of all flags. Fields that end in ``_s`` are seconds."""

    config_file: str = flag("config.file", "string", "alertmanager.yml", "The configuration file.")
    config_extra: str = flag(
        "config.extra",
        "string",
        None,
        "A second configuration file, such as amfast.yml, for what only amfast knows. Alertmanager does not have this "
        "flag.",
    )
    config_auto_reload: bool = flag(
        "config.auto-reload",
        "switch",
        None,
        "Reload when the file of --config.file or --config.extra has changed. Alertmanager does not have this flag.",
    )
    config_expand_env: bool = flag(
        "config.expand-env",
        "switch",
        None,
        "Replace ${NAME} in the secrets of both configuration files by that variable of the environment. Alertmanager "
        "does not have this flag.",
    )
    config_schema: bool = flag(
        "config.schema",
        "switch",
        None,
        "Print a JSON Schema of the configuration file, for editors, and exit. Alertmanager does not have this flag.",
    )
    config_extra_schema: bool = flag(
        "config.extra-schema",
        "switch",
        None,
        "Print a JSON Schema of the file of --config.extra, and exit. Alertmanager does not have this flag.",
    )
    config_example: bool = flag(
        "config.example",
        "switch",
        None,
        "Print a configuration file to begin with, and exit. Alertmanager does not have this flag.",
    )
    storage_path: str = flag(
        "storage.path",
        "string",
        "data/",
        "Folder for silences, the notification log, alerts and the history.",
    )
    storage_alerts: bool = flag(
        "storage.alerts",
        "switch",
        "true",
        "Keep alerts and the timers of their groups on disk as well, so that they outlive a restart. Alertmanager "
        "does not have this flag.",
    )
    data_retention_s: float = flag(
        "data.retention",
        "duration",
        "120h",
        "How long expired silences and entries of the notification log are kept.",
    )
    data_maintenance_interval_s: float = flag(
        "data.maintenance-interval",
        "duration",
        "15m",
        "How often silences and the notification log are cleaned up and written to disk.",
    )
    silences_max_silences: int = flag(
        "silences.max-silences",
        "int",
        "0",
        "How many silences may exist, expired ones included. No limit if 0 or less.",
        since="0.28",
    )
    silences_max_silence_size_bytes: int = flag(
        "silences.max-silence-size-bytes",
        "int",
        "0",
        "How large one stored silence may be, in bytes. No limit if 0 or less.",
        since="0.28",
    )
    history_size: int = flag(
        "history.size",
        "size",
        "100MB",
        "How much of the disk the history of alerts and notifications may take, at least 384KB; 0 for no "
        "history. Alertmanager does not have this flag.",
    )
    history_retention_s: float = flag(
        "history.retention",
        "duration",
        "720h",
        "How far back the history goes, if there is room. Alertmanager does not have this flag.",
    )
    log_silences: bool = flag(
        "log.silences",
        "switch",
        None,
        "Write a log line whenever the state of a silence changes.",
        effect="none",
        since="0.32",
    )
    alerts_gc_interval_s: float = flag(
        "alerts.gc-interval",
        "duration",
        "30m",
        "How often resolved alerts are removed from memory. With more than 10,000 alerts they may go sooner.",
    )
    alerts_per_alertname_limit: int = flag(
        "alerts.per-alertname-limit",
        "int",
        "0",
        "How many alerts of one alertname are kept. No limit if 0 or less. "
        "Nodes that share alerts also keep those that the others have admitted at the same moment.",
        since="0.31",
    )
    memory_limit: int | None = flag(
        "memory.limit",
        "memory",
        "auto",
        "How much memory the node may take, such as 256MiB. Near that, it refuses new alerts of a flood. It also keeps "
        "within its cgroup and the machine; 0 turns all that off. Alertmanager does not have this flag.",
    )
    dispatch_maintenance_interval_s: float = flag(
        "dispatch.maintenance-interval",
        "duration",
        "30s",
        "How often Alertmanager removes empty groups. amfast removes them at once.",
        effect="none",
        since="0.29",
    )
    dispatch_start_delay_s: float = flag(
        "dispatch.start-delay",
        "duration",
        "0s",
        "How long after its start the process sends nothing, while alerts come in and are grouped. "
        "In 2m30s, a Prometheus with its defaults has repeated every alert.",
        since="0.30",
    )
    web_systemd_socket: bool = flag(
        "web.systemd-socket",
        "switch",
        None,
        "Serve on the sockets handed over by systemd instead of listen addresses (Linux only).",
    )
    web_listen_address: tuple[str, ...] = flag(
        "web.listen-address",
        "strings",
        ":9093",
        "Address to serve the API and the web UI on, vsock://:PORT for the host of a virtual machine. May be given "
        "several times. Without a host, or with 0.0.0.0 or [::], it takes both IPv4 and IPv6.",
    )
    web_config_file: str = flag(
        "web.config.file",
        "string",
        "",
        "[EXPERIMENTAL] File with TLS and authentication settings of the web server.",
    )
    web_external_url: str = flag(
        "web.external-url",
        "string",
        None,
        "URL under which people reach this node, for instance behind a proxy; links in notifications start "
        "with it. Its path, if any, becomes the prefix of every route. Derived from host name and port if "
        "left out.",
    )
    web_route_prefix: str = flag(
        "web.route-prefix",
        "string",
        None,
        "Prefix of all routes of the web server. Without it, the path of --web.external-url.",
    )
    web_page_title: str = flag(
        "web.page-title",
        "string",
        None,
        "Name of this installation on top of the web UI, such as Production. Without it, its address. "
        "Alertmanager does not have this flag.",
    )
    web_cors_origin: tuple[str, ...] = flag(
        "web.cors.origin",
        "strings",
        None,
        "Origin whose pages may use the API in a browser, such as https://karma.example.org; or a regular "
        "expression for whole origins; or * for all. May be given several times. Without it, none may.",
        since="0.35",
    )
    web_get_concurrency: int = flag(
        "web.get-concurrency",
        "int",
        "0",
        "How many GET requests are worked on at a time. If 0 or less, the number of cores, but at least 8.",
    )
    web_timeout_s: float = flag(
        "web.timeout", "duration", "0", "Time limit of one HTTP request. No limit if 0 or less."
    )
    api_connect_unary_concurrency: int = flag(
        "api.connect.unary-concurrency",
        "int",
        "0",
        "How many calls of the Connect API are worked on at a time.",
        effect="none",
        since="0.35",
    )
    api_connect_stream_concurrency: int = flag(
        "api.connect.stream-concurrency",
        "int",
        "0",
        "How many streams of the Connect API may be open at a time.",
        effect="none",
        since="0.35",
    )
    api_connect_unary_timeout_s: float = flag(
        "api.connect.unary-timeout",
        "duration",
        "0",
        "Time limit of one call of the Connect API.",
        effect="none",
        since="0.35",
    )
    api_connect_stream_idle_timeout_s: float = flag(
        "api.connect.stream-idle-timeout",
        "duration",
        "0",
        "How long a stream of the Connect API may be without a message.",
        effect="none",
        since="0.35",
    )
    api_connect_stream_lifetime_s: float = flag(
        "api.connect.stream-lifetime",
        "duration",
        "0",
        "How long a stream of the Connect API may last.",
        effect="none",
        since="0.35",
    )
    api_connect_read_max_bytes: int = flag(
        "api.connect.read-max-bytes",
        "int",
        "0",
        "How large a message to the Connect API may be.",
        effect="none",
        since="0.35",
    )
    api_connect_send_max_bytes: int = flag(
        "api.connect.send-max-bytes",
        "int",
        "0",
        "How large a message from the Connect API may be.",
        effect="none",
        since="0.35",
    )
    api_connect_max_request_body_bytes: int = flag(
        "api.connect.max-request-body-bytes",
        "int",
        "0",
        "How large the body of a call of the Connect API may be.",
        effect="none",
        since="0.35",
    )
    auto_gomemlimit: bool = flag(
        "auto-gomemlimit",
        "switch",
        None,
        "Derive the memory limit of the Go runtime from that of the machine or container.",
        effect="none",
        since="0.35",
    )
    auto_gomemlimit_ratio: float = flag(
        "auto-gomemlimit.ratio",
        "float",
        "0.9",
        "Share of the machine's or container's memory to use as limit, above 0 and at most 1. Only looked at "
        "with --auto-gomemlimit, or the feature of that name.",
        effect="none",
        since="0.28",
    )
    auto_gomemlimit_refresh_interval_s: float = flag(
        "auto-gomemlimit.refresh-interval",
        "duration",
        "0s",
        "How often that limit is derived anew; 0 for only at the start.",
        effect="none",
        since="0.35",
    )
    cluster_listen_address: str = flag(
        "cluster.listen-address",
        "string",
        "0.0.0.0:9094",
        "Address of the gossip between nodes, UDP and TCP. Empty: a node on its own. So is one with passwords, client "
        "certificates or access rules that has no --cluster.* flag.",
    )
    cluster_advertise_address: str = flag(
        "cluster.advertise-address", "string", None, "Address under which the other nodes reach this one."
    )
    cluster_peer_name: str = flag(
        "cluster.peer-name",
        "string",
        "",
        "Name of this node. Members notify in the order of their names, and default names sort by start time.",
        since="0.30",
    )
    cluster_peer: tuple[str, ...] = flag(
        "cluster.peer",
        "strings",
        None,
        "Another node to join at the start. May be given several times. "
        "All members need the same receivers, or pages are lost.",
    )
    cluster_peer_timeout_s: float = flag(
        "cluster.peer-timeout",
        "duration",
        "15s",
        "How much longer each node waits than the one before it before it sends a notification itself.",
    )
    cluster_peers_resolve_timeout_s: float = flag(
        "cluster.peers-resolve-timeout",
        "duration",
        "15s",
        "Time limit of looking up the names of peers.",
        since="0.30",
    )
    cluster_gossip_interval_s: float = flag(
        "cluster.gossip-interval",
        "duration",
        "200ms",
        "How often updates are passed on to other nodes. Shorter spreads them faster and costs bandwidth.",
    )
    cluster_pushpull_interval_s: float = flag(
        "cluster.pushpull-interval",
        "duration",
        "1m0s",
        "How often the whole state is exchanged with one other node. Shorter heals faster, costs bandwidth.",
    )
    cluster_tcp_timeout_s: float = flag(
        "cluster.tcp-timeout",
        "duration",
        "10s",
        "Time limit of connecting to another node, and of reading from and writing to it.",
    )
    cluster_probe_timeout_s: float = flag(
        "cluster.probe-timeout",
        "duration",
        "500ms",
        "How long to wait for a probed node's answer. Should exceed nearly all round trips of the network.",
    )
    cluster_probe_interval_s: float = flag(
        "cluster.probe-interval",
        "duration",
        "1s",
        "How often a random node is probed. Shorter finds failures faster and costs bandwidth.",
    )
    cluster_settle_timeout_s: float = flag(
        "cluster.settle-timeout",
        "duration",
        "1m0s",
        "How long at most to wait at the start for the cluster to settle before notifying.",
    )
    cluster_reconnect_interval_s: float = flag(
        "cluster.reconnect-interval", "duration", "10s", "How often lost nodes are tried again."
    )
    cluster_reconnect_timeout_s: float = flag(
        "cluster.reconnect-timeout", "duration", "6h0m0s", "For how long a lost node is tried again."
    )
    cluster_tls_config: str = flag(
        "cluster.tls-config",
        "string",
        "",
        "[EXPERIMENTAL] File with the TLS settings of the gossip.",
    )
    cluster_trust_network: bool = flag(
        "cluster.trust-network",
        "switch",
        None,
        "Say that a firewall lets only members reach the gossip port. It stands in for TLS that verifies clients: the "
        "node takes access rules, shares alerts and answers members. Alertmanager does not have this flag.",
    )
    cluster_allow_insecure_public_advertise_address_discovery: bool = flag(
        "cluster.allow-insecure-public-advertise-address-discovery",
        "switch",
        None,
        "[EXPERIMENTAL] Let the node find and advertise a public address if it has no private one.",
    )
    cluster_label: str = flag(
        "cluster.label",
        "string",
        "",
        "Name put on all gossip of this cluster; gossip with another name, or without one, is ignored.",
        since="0.26",
    )
    cluster_share_alerts: bool | None = flag(
        "cluster.share-alerts",
        "switch",
        "auto",
        "Share the alerts that this node receives with the amfast members of the cluster. By default it shares with "
        "those that have the same configuration, unless the web server has a sign-in and anybody can join the "
        "cluster. Nodes that all have this flag share in any case. "
        "Alertmanager does not have this flag.",
    )
    cluster_answer_peers: bool = flag(
        "cluster.answer-peers",
        "switch",
        "true",
        "Answer the members of the same installation when they ask for this node's history, explanations, attempts "
        "to notify and heartbeats. Health and shared alerts do not depend on it. Alertmanager does not have this flag.",
    )
    enable_feature: str = flag(
        "enable-feature",
        "string",
        "",
        f"Comma-separated features to switch on: {', '.join(FEATURES)}.",
        since="0.27",
    )
    log_level: str = flag(
        "log.level", "level", "info", "Least severe level to log. One of: [debug, info, warn, error]"
    )
    log_format: str = flag("log.format", "format", "logfmt", "Form of log lines. One of: [logfmt, json]")
    gossips_by_default: bool = False
    """Whether the command line has no ``--cluster.*`` flag, so that nobody has asked for the gossip port."""

    @property
    def features(self) -> tuple[str, ...]:
        """The names of ``--enable-feature``, in the order given; nothing is trimmed."""
        return tuple(self.enable_feature.split(",")) if self.enable_feature else ()

    @property
    def without_effect(self) -> tuple[str, ...]:
        """The flags without effect that were given another value than their default, as they are typed."""
        features = (name for name in self.features if name in FEATURES)
        return (
            *self._asked_for("none"),
            *(f"--enable-feature={name}" for name in features if not FEATURES[name].works),
        )

    def _asked_for(self, effect: Effect) -> tuple[str, ...]:
        return tuple(
            f"--{declared.name}"
            for name, declared in FLAGS.items()
            if declared.effect == effect and getattr(self, name) != _DEFAULTS[name]
        )


FLAGS: Final[dict[str, Flag]] = flags_of(Options)
"""The flags in the order of the help, by the name of their field in :class:`Options`."""
_ABOUT: Final = """\
A Prometheus Alertmanager node. It takes alerts from Prometheus, groups and routes them, and notifies your receivers. It
reads Alertmanager's flags and configuration, and can join an Alertmanager cluster.

One node, with its web UI at http://localhost:9093:

  amfast --config.example > alertmanager.yml
  amfast --cluster.listen-address=

One of three nodes, with the same command on am1, am2 and am3:

  amfast --cluster.peer=am1:9094 \\
    --cluster.peer=am2:9094 --cluster.peer=am3:9094"""
DAEMON: Final = Command("amfast", _ABOUT, flags=FLAGS)

_DEFAULTS: Final = {field.name: field.default for field in fields(Options)}


def parse(argv: Sequence[str], program: Command = DAEMON) -> Options:
    """Read the arguments (without the program's name).

    Raises UsageError, and TextAsked for ``--help``, ``--version`` and their like.
    """
    given = grammar.read(program, argv)[1]
    return Options(**given, gossips_by_default=not any(name.startswith("cluster_") for name in given))

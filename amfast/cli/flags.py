"""The flags of the daemon. Each is one row, which is also the field for its value.

To add a flag, add a row. Click makes parser, help and completion of this table.
"""

from collections.abc import Sequence
from dataclasses import dataclass, fields
from typing import Final

import click

from amfast.cli import grammar, texts
from amfast.cli.declare import DURATION, FLOAT, INTEGER, MEMORY, SIZE, given_to, option, parameters_of, switch
from amfast.cli.features import FEATURES


@dataclass(frozen=True, slots=True, kw_only=True)
class Options:
    """The values of all flags. Fields that end in ``_s`` are seconds."""

    config_file: str = option("--config.file", default="alertmanager.yml", help="The configuration file.")
    config_extra: str = option(
        "--config.extra",
        help="A second configuration file, such as amfast.yml, for what only amfast knows. Alertmanager does not have "
        "this flag.",
    )
    config_auto_reload: bool = switch(
        "--config.auto-reload",
        help="Reload when the file of --config.file or --config.extra has changed. Alertmanager does not have this "
        "flag.",
    )
    config_expand_env: bool = switch(
        "--config.expand-env",
        help="Replace ${NAME} in the secrets of both configuration files by that variable of the environment. "
        "Alertmanager does not have this flag.",
    )
    config_schema: bool = switch(
        "--config.schema",
        help="Print a JSON Schema of the configuration file, for editors, and exit. Alertmanager does not have this "
        "flag.",
    )
    config_extra_schema: bool = switch(
        "--config.extra-schema",
        help="Print a JSON Schema of the file of --config.extra, and exit. Alertmanager does not have this flag.",
    )
    config_example: bool = switch(
        "--config.example",
        help="Print a configuration file to begin with, and exit. Alertmanager does not have this flag.",
    )
    storage_path: str = option(
        "--storage.path",
        default="data/",
        help="Folder for silences, the notification log, alerts and the history.",
    )
    storage_alerts: bool = switch(
        "--storage.alerts",
        default=True,
        help="Keep alerts and the timers of their groups on disk as well, so that they outlive a restart. Alertmanager "
        "does not have this flag.",
    )
    data_retention_s: float = option(
        "--data.retention",
        type=DURATION,
        default="120h",
        help="How long expired silences and entries of the notification log are kept.",
    )
    data_maintenance_interval_s: float = option(
        "--data.maintenance-interval",
        type=DURATION,
        default="15m",
        help="How often silences and the notification log are cleaned up and written to disk.",
    )
    silences_max_silences: int = option(
        "--silences.max-silences",
        type=INTEGER,
        default="0",
        help="How many silences may exist, expired ones included. No limit if 0 or less.",
        since="0.28",
    )
    silences_max_silence_size_bytes: int = option(
        "--silences.max-silence-size-bytes",
        type=INTEGER,
        default="0",
        help="How large one stored silence may be, in bytes. No limit if 0 or less.",
        since="0.28",
    )
    history_size: int = option(
        "--history.size",
        type=SIZE,
        default="100MB",
        help="How much of the disk the history of alerts and notifications may take, at least 384KB; 0 for no "
        "history. Alertmanager does not have this flag.",
    )
    history_retention_s: float = option(
        "--history.retention",
        type=DURATION,
        default="720h",
        help="How far back the history goes, if there is room. Alertmanager does not have this flag.",
    )
    log_silences: bool = switch(
        "--log.silences",
        help="Write a log line whenever the state of a silence changes.",
        has_effect=False,
        since="0.32",
    )
    alerts_gc_interval_s: float = option(
        "--alerts.gc-interval",
        type=DURATION,
        default="30m",
        help="How often resolved alerts are removed from memory. With more than 10,000 alerts they may go sooner.",
    )
    alerts_per_alertname_limit: int = option(
        "--alerts.per-alertname-limit",
        type=INTEGER,
        default="0",
        help="How many alerts of one alertname are kept. No limit if 0 or less. "
        "Nodes that share alerts also keep those that the others have admitted at the same moment.",
        since="0.31",
    )
    memory_limit: int | None = option(
        "--memory.limit",
        type=MEMORY,
        default="auto",
        help="How much memory the node may take, such as 256MiB. Near that, it refuses new alerts of a flood. It also "
        "keeps within its cgroup and the machine; 0 turns all that off. Alertmanager does not have this flag.",
    )
    dispatch_maintenance_interval_s: float = option(
        "--dispatch.maintenance-interval",
        type=DURATION,
        default="30s",
        help="How often Alertmanager removes empty groups. amfast removes them at once.",
        has_effect=False,
        since="0.29",
    )
    dispatch_start_delay_s: float = option(
        "--dispatch.start-delay",
        type=DURATION,
        default="0s",
        help="How long after its start the process sends nothing, while alerts come in and are grouped. "
        "In 2m30s, a Prometheus with its defaults has repeated every alert.",
        since="0.30",
    )
    web_systemd_socket: bool = switch(
        "--web.systemd-socket",
        help="Serve on the sockets handed over by systemd instead of listen addresses (Linux only).",
    )
    web_listen_address: tuple[str, ...] = option(
        "--web.listen-address",
        multiple=True,
        default=(":9093",),
        help="Address to serve the API and the web UI on, vsock://:PORT for the host of a virtual machine. May be "
        "given several times. Without a host, or with 0.0.0.0 or [::], it takes both IPv4 and IPv6.",
    )
    web_config_file: str = option(
        "--web.config.file",
        help="[EXPERIMENTAL] File with TLS and authentication settings of the web server.",
    )
    web_external_url: str = option(
        "--web.external-url",
        help="URL under which people reach this node, for instance behind a proxy; links in notifications start "
        "with it. Its path, if any, becomes the prefix of every route. Derived from host name and port if "
        "left out.",
    )
    web_route_prefix: str = option(
        "--web.route-prefix",
        help="Prefix of all routes of the web server. Without it, the path of --web.external-url.",
    )
    web_page_title: str = option(
        "--web.page-title",
        help="Name of this installation on top of the web UI, such as Production. Without it, its address. "
        "Alertmanager does not have this flag.",
    )
    web_ui_path: str = option(
        "--web.ui-path",
        help="Directory from which Debian's Alertmanager serves its web UI. Alertmanager does not have this flag, "
        "except in Debian's build.",
        has_effect=False,
    )
    web_cors_origin: tuple[str, ...] = option(
        "--web.cors.origin",
        multiple=True,
        help="Origin whose pages may use the API in a browser, such as https://karma.example.org; or a regular "
        "expression for whole origins; or * for all. May be given several times. Without it, none may.",
        since="0.34.2",
    )
    web_get_concurrency: int = option(
        "--web.get-concurrency",
        type=INTEGER,
        default="0",
        help="How many GET requests are worked on at a time. If 0 or less, the number of cores, but at least 8.",
    )
    web_timeout_s: float = option(
        "--web.timeout",
        type=DURATION,
        default="0",
        help="Time limit of one HTTP request. No limit if 0 or less.",
    )
    api_connect_unary_concurrency: int = option(
        "--api.connect.unary-concurrency",
        type=INTEGER,
        default="0",
        help="How many calls of the Connect API are worked on at a time.",
        has_effect=False,
        since="0.35",
    )
    api_connect_stream_concurrency: int = option(
        "--api.connect.stream-concurrency",
        type=INTEGER,
        default="0",
        help="How many streams of the Connect API may be open at a time.",
        has_effect=False,
        since="0.35",
    )
    api_connect_unary_timeout_s: float = option(
        "--api.connect.unary-timeout",
        type=DURATION,
        default="0",
        help="Time limit of one call of the Connect API.",
        has_effect=False,
        since="0.35",
    )
    api_connect_stream_idle_timeout_s: float = option(
        "--api.connect.stream-idle-timeout",
        type=DURATION,
        default="0",
        help="How long a stream of the Connect API may be without a message.",
        has_effect=False,
        since="0.35",
    )
    api_connect_stream_lifetime_s: float = option(
        "--api.connect.stream-lifetime",
        type=DURATION,
        default="0",
        help="How long a stream of the Connect API may last.",
        has_effect=False,
        since="0.35",
    )
    api_connect_read_max_bytes: int = option(
        "--api.connect.read-max-bytes",
        type=INTEGER,
        default="0",
        help="How large a message to the Connect API may be.",
        has_effect=False,
        since="0.35",
    )
    api_connect_send_max_bytes: int = option(
        "--api.connect.send-max-bytes",
        type=INTEGER,
        default="0",
        help="How large a message from the Connect API may be.",
        has_effect=False,
        since="0.35",
    )
    api_connect_max_request_body_bytes: int = option(
        "--api.connect.max-request-body-bytes",
        type=INTEGER,
        default="0",
        help="How large the body of a call of the Connect API may be.",
        has_effect=False,
        since="0.35",
    )
    auto_gomemlimit: bool = switch(
        "--auto-gomemlimit",
        help="Derive the memory limit of the Go runtime from that of the machine or container.",
        has_effect=False,
        since="0.35",
    )
    auto_gomemlimit_ratio: float = option(
        "--auto-gomemlimit.ratio",
        type=FLOAT,
        default="0.9",
        help="Share of the machine's or container's memory to use as limit, above 0 and at most 1. Only looked at "
        "with --auto-gomemlimit, or the feature of that name.",
        has_effect=False,
        since="0.28",
    )
    auto_gomemlimit_refresh_interval_s: float = option(
        "--auto-gomemlimit.refresh-interval",
        type=DURATION,
        default="0s",
        help="How often that limit is derived anew; 0 for only at the start.",
        has_effect=False,
        since="0.35",
    )
    cluster_listen_address: str = option(
        "--cluster.listen-address",
        default="0.0.0.0:9094",
        help="Address of the gossip between nodes, UDP and TCP. Empty: a node on its own. So is one with passwords, "
        "client certificates or access rules that has no --cluster.* flag.",
    )
    cluster_advertise_address: str = option(
        "--cluster.advertise-address", help="Address under which the other nodes reach this one."
    )
    cluster_peer_name: str = option(
        "--cluster.peer-name",
        help="Name of this node. Members notify in the order of their names, and default names sort by start time.",
        since="0.30",
    )
    cluster_peer: tuple[str, ...] = option(
        "--cluster.peer",
        multiple=True,
        help="Another node to join at the start. May be given several times. "
        "All members need the same receivers, or pages are lost.",
    )
    cluster_peer_timeout_s: float = option(
        "--cluster.peer-timeout",
        type=DURATION,
        default="15s",
        help="How much longer each node waits than the one before it before it sends a notification itself.",
    )
    cluster_peers_resolve_timeout_s: float = option(
        "--cluster.peers-resolve-timeout",
        type=DURATION,
        default="15s",
        help="Time limit of looking up the names of peers.",
        since="0.30",
    )
    cluster_gossip_interval_s: float = option(
        "--cluster.gossip-interval",
        type=DURATION,
        default="200ms",
        help="How often updates are passed on to other nodes. Shorter spreads them faster and costs bandwidth.",
    )
    cluster_pushpull_interval_s: float = option(
        "--cluster.pushpull-interval",
        type=DURATION,
        default="1m0s",
        help="How often the whole state is exchanged with one other node. Shorter heals faster, costs bandwidth.",
    )
    cluster_tcp_timeout_s: float = option(
        "--cluster.tcp-timeout",
        type=DURATION,
        default="10s",
        help="Time limit of connecting to another node, and of reading from and writing to it.",
    )
    cluster_probe_timeout_s: float = option(
        "--cluster.probe-timeout",
        type=DURATION,
        default="500ms",
        help="How long to wait for a probed node's answer. Should exceed nearly all round trips of the network.",
    )
    cluster_probe_interval_s: float = option(
        "--cluster.probe-interval",
        type=DURATION,
        default="1s",
        help="How often a random node is probed. Shorter finds failures faster and costs bandwidth.",
    )
    cluster_settle_timeout_s: float = option(
        "--cluster.settle-timeout",
        type=DURATION,
        default="1m0s",
        help="How long at most to wait at the start for the cluster to settle before notifying.",
    )
    cluster_reconnect_interval_s: float = option(
        "--cluster.reconnect-interval",
        type=DURATION,
        default="10s",
        help="How often lost nodes are tried again.",
    )
    cluster_reconnect_timeout_s: float = option(
        "--cluster.reconnect-timeout",
        type=DURATION,
        default="6h0m0s",
        help="For how long a lost node is tried again.",
    )
    cluster_tls_config: str = option(
        "--cluster.tls-config", help="[EXPERIMENTAL] File with the TLS settings of the gossip."
    )
    cluster_trust_network: bool = switch(
        "--cluster.trust-network",
        help="Say that a firewall lets only members reach the gossip port. It stands in for TLS that verifies "
        "clients: the node takes access rules, shares alerts and answers members. Alertmanager does not have this "
        "flag.",
    )
    cluster_allow_insecure_public_advertise_address_discovery: bool = switch(
        "--cluster.allow-insecure-public-advertise-address-discovery",
        help="[EXPERIMENTAL] Let the node find and advertise a public address if it has no private one.",
    )
    cluster_label: str = option(
        "--cluster.label",
        help="Name put on all gossip of this cluster; gossip with another name, or without one, is ignored.",
        since="0.26",
    )
    cluster_share_alerts: bool | None = switch(
        "--cluster.share-alerts",
        default=None,
        help="Share the alerts that this node receives with the amfast members of the cluster. By default it shares "
        "with those that have the same configuration, unless the web server has a sign-in and anybody can join the "
        "cluster. Nodes that all have this flag share in any case. Alertmanager does not have this flag.",
    )
    cluster_per_node_destinations: bool = switch(
        "--cluster.per-node-destinations",
        default=False,
        help="Declare that destinations which differ between the members reach the same people, as through a relay on "
        "each host. A notification then counts by receiver and position, as in Alertmanager. By default, each member "
        "notifies a destination that only it has. Alertmanager does not have this flag.",
    )
    cluster_answer_peers: bool = switch(
        "--cluster.answer-peers",
        default=True,
        help="Answer the members of the same installation when they ask for this node's history, explanations, "
        "attempts to notify and heartbeats. The health check and shared alerts do not need it. "
        "Alertmanager does not have this flag.",
    )
    enable_feature: str = option(
        "--enable-feature",
        help=f"Comma-separated features to switch on: {', '.join(FEATURES)}.",
        since="0.27",
    )
    log_level: str = option(
        "--log.level",
        type=click.Choice(["debug", "info", "warn", "error"], case_sensitive=False),
        default="info",
        help="Least severe level to log.",
    )
    log_format: str = option(
        "--log.format", type=click.Choice(["logfmt", "json"]), default="logfmt", help="Form of log lines."
    )
    gossips_by_default: bool = False
    """Whether the command line has no ``--cluster.*`` flag, so that nobody has asked for the gossip port."""

    @property
    def features(self) -> tuple[str, ...]:
        """The names of ``--enable-feature``, in the order given; nothing is trimmed."""
        return tuple(self.enable_feature.split(",")) if self.enable_feature else ()

    @property
    def without_effect(self) -> tuple[str, ...]:
        """The flags without effect that were given another value than their default, as they are typed."""
        changed = (member for member in fields(self) if getattr(self, member.name) != member.default)
        features = (name for name in self.features if name in FEATURES)
        return (
            *(
                FLAGS[member.name].opts[0]
                for member in changed
                if not member.metadata.get("has_effect", True)
            ),
            *(f"--enable-feature={name}" for name in features if not FEATURES[name].works),
        )


FLAGS: Final = {flag.name: flag for flag in parameters_of(Options)}
"""The flags in the order of the help, by the name of their field in :class:`Options`."""
_ABOUT: Final = """\
A Prometheus Alertmanager node. It takes alerts from Prometheus, groups and routes them, and notifies your receivers. It
reads Alertmanager's flags and configuration, and can join an Alertmanager cluster. Flags that have no effect here are
accepted, and not listed below.

One node, with its web UI at http://localhost:9093:

  amfast --config.example > alertmanager.yml
  amfast --cluster.listen-address=

One of three nodes, with the same command on am1, am2 and am3:

  amfast --cluster.peer=am1:9094 \\
    --cluster.peer=am2:9094 --cluster.peer=am3:9094"""


def parse(argv: Sequence[str], name: str = "amfast") -> Options:
    """Read the arguments that follow the program's name.

    Raises UsageError, and TextAsked for ``--help``, ``--version`` and their like.
    """
    program = grammar.Command(name, _ABOUT, params=[*FLAGS.values(), *texts.options()], callback=_given)
    given = grammar.invoke(program, name, argv)
    return Options(**given, gossips_by_default=not any(field.startswith("cluster_") for field in given))


def _given(**_values: object) -> dict[str, object]:
    return given_to(Options, click.get_current_context())

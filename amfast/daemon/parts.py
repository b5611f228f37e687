"""Builds each part of a node from the flags. ``app.py`` connects them."""

import logging
import random
import socket
import ssl
import time
from collections.abc import Callable, Iterator
from copy import replace
from functools import partial
from pathlib import Path
from typing import Final

from amfast._ext.messages.changes import ChangeFinder
from amfast.alerts.store import AlertStore
from amfast.cli.flags import Options
from amfast.client.dial_metrics import CALLER
from amfast.client.errors import HttpError
from amfast.client.http import NetworkClient
from amfast.client.tls import ClientTlsContexts
from amfast.cluster.options import ClusterOptions
from amfast.cluster.peer import Peer
from amfast.config import cluster_tls
from amfast.config.http import HttpConfig
from amfast.config.tls import TlsConfig
from amfast.daemon.config_file import log_lines, matcher_mode
from amfast.daemon.environment import Environment
from amfast.daemon.loop_clock import local_offset_s
from amfast.events import Recording
from amfast.history.history import FILE as HISTORY_FILE
from amfast.history.history import History
from amfast.history.store import HistoryStore
from amfast.matching.matcher import MatcherMode
from amfast.memory.budget import MemoryBudget
from amfast.model.errors import AmfastError
from amfast.model.group_name import GroupName
from amfast.mute.silences import SilenceLimits, Silences
from amfast.notify.log.lost_post_log import lost_posts, record_lost_post
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.trust.restored_alerts import DowntimeEvidence
from amfast.receivers.payload import JSON_HEADERS
from amfast.runtime.clock import Clock
from amfast.runtime.work_queue import WorkQueue
from amfast.sharing.sharing import Sharing
from amfast.storage.alerts import AlertsFile, Contents
from amfast.storage.disk import MachineDisk
from amfast.storage.folder import DataFolder
from amfast.storage.snapshot import SnapshotFile
from amfast.telemetry.recorder import recorder
from amfast.web.api.uri import is_request_uri
from amfast.web.server.settings import WebSettings

LOG_SPACING_S: Final = 0.25
"""Writes of the notification log's journal are this far apart, so that thousands of flushes can share one."""
_RECORDER: Final = "eventrecorder"
"""The name under which metrics count connections for posted events."""


def logger(component: str) -> logging.Logger:
    """The logger of a component."""
    return logging.getLogger(f"amfast.{component}")


def notification_log(options: Options, clock: Clock) -> NotificationLog:
    """The notification log, which forgets entries after ``--data.retention``."""
    return NotificationLog(
        clock=clock, retention_ns=int(options.data_retention_s * 1e9), stopwatch_ns=time.perf_counter_ns
    )


def silences(
    options: Options, clock: Clock, new_id: Callable[[], str], recording: Recording, queue: WorkQueue
) -> Silences:
    """The silences, with the limits that the flags set."""
    return Silences(
        clock=clock,
        retention_ns=int(options.data_retention_s * 1e9),
        new_id=new_id,
        log=logger("silences"),
        limits=SilenceLimits(options.silences_max_silences, options.silences_max_silence_size_bytes),
        recording=recording,
        stopwatch_ns=time.perf_counter_ns,
        queue=queue,
    )


def alert_store(options: Options, clock: Clock, seed: int, budget: MemoryBudget) -> AlertStore:
    """The table of alerts. ``seed`` is secret, so that no sender can choose labels with colliding hashes."""
    return AlertStore(
        clock=clock,
        log=logger("provider"),
        local_offset_s=local_offset_s,
        stopwatch_ns=time.perf_counter_ns,
        is_uri=is_request_uri,
        classic_names=matcher_mode(options) is MatcherMode.CLASSIC,
        per_alertname_max=options.alerts_per_alertname_limit,
        budget=budget,
        names_in_metrics="alert-names-in-metrics" in options.features,
        seed=seed,
    )


def on_lost_alerts(store: AlertStore, nflog: NotificationLog, clock: Clock) -> Callable[[str, int], None]:
    """Have the store mind the posts that any member loses. Returns what takes the sender and status of an own one."""
    store.unconfirmed.lost_posts = partial(lost_posts, nflog)

    def note(address: str, status: int) -> None:
        store.senders.note_lost(address, status)
        record_lost_post(nflog, clock.now_ns())

    return note


def peer(
    options: Options, clock: Clock, rng: random.Random, environment: Environment, budget: MemoryBudget
) -> Peer | None:
    """The node's membership of the cluster; None if ``--cluster.listen-address`` is empty."""
    if not options.cluster_listen_address:
        return None
    tls = None
    if options.cluster_tls_config:
        tls = cluster_tls.load_cluster_tls(options.cluster_tls_config)
    cluster = ClusterOptions(
        listen_address=options.cluster_listen_address,
        advertise_address=options.cluster_advertise_address,
        peers=options.cluster_peer,
        peer_name=options.cluster_peer_name,
        peer_timeout_s=options.cluster_peer_timeout_s,
        peers_resolve_timeout_s=options.cluster_peers_resolve_timeout_s,
        gossip_interval_s=options.cluster_gossip_interval_s,
        push_pull_interval_s=options.cluster_pushpull_interval_s,
        tcp_timeout_s=options.cluster_tcp_timeout_s,
        probe_timeout_s=options.cluster_probe_timeout_s,
        probe_interval_s=options.cluster_probe_interval_s,
        settle_timeout_s=options.cluster_settle_timeout_s,
        reconnect_interval_s=options.cluster_reconnect_interval_s,
        reconnect_timeout_s=options.cluster_reconnect_timeout_s,
        label=options.cluster_label,
        allow_insecure_public_advertise=options.cluster_allow_insecure_public_advertise_address_discovery,
        tls=tls,
        trusts_network=options.cluster_trust_network,
    )
    return Peer(
        cluster,
        clock=clock,
        log=logger("cluster"),
        random=rng,
        network=environment.network,
        budget=budget,
        run=environment.run,
    )


def saved_alerts(
    store: AlertStore,
    nflog: NotificationLog,
    timers: Callable[[], Iterator[tuple[GroupName, int]]],
    config_hash: Callable[[], int],
    sharing: Sharing | None,
    evidence: DowntimeEvidence,
    clock: Clock,
) -> Contents:
    """What the file of alerts holds. ``timers`` gives the next flushes of all groups, under ``config_hash``."""
    contents = Contents(store.dump, store.restore, timers, nflog.rows, nflog.restore_rows)
    contents = replace(
        contents,
        episodes=store.episodes.dump,
        take_episodes=store.episodes.merge,
        recent=store.recent,
        limit=store.limit,
        take_limit=store.restore_limit,
        notified=lambda: evidence.notified(store.table, clock.now_ns()),
        config_hash=config_hash,
        stale=evidence.stale_ns.items,
        latest_debt=lambda: nflog.backlogs_added if nflog.undelivered_keys else 0,
        backlog_added=nflog.backlog_added,
    )
    if sharing is None:
        return contents
    return replace(contents, resolutions=sharing.dump, take_resolutions=sharing.restore)


def data_folder(
    options: Options,
    clock: Clock,
    environment: Environment,
    nflog: NotificationLog,
    silence_store: Silences,
    contents: Contents,
    history_store: HistoryStore,
) -> DataFolder:
    """The data folder. ``contents`` is for its file of alerts."""
    path = Path(options.storage_path)
    disk = environment.disk or MachineDisk(history_store.reclaim)
    file = partial(SnapshotFile, path, clock=clock, run=environment.run, disk=disk)
    files = (
        file("nflog", nflog, log=logger("nflog"), spacing_s=LOG_SPACING_S),
        file("silences", silence_store, log=logger("silences")),
    )
    alerts = AlertsFile(
        path,
        contents,
        clock=clock,
        log=logger("provider"),
        run=environment.run,
        disk=disk,
    )
    return DataFolder(
        path,
        files,
        alerts,
        keeps_alerts=options.storage_alerts,
        take=environment.take_folder,
        run=environment.run,
        clock=clock,
        log=logger("storage"),
    )


def history_store(options: Options) -> HistoryStore:
    """Return the history on disk. Even with the history off, the file of an earlier run yields its room to others."""
    return HistoryStore(Path(options.storage_path) / HISTORY_FILE, options.history_size)


def history(
    options: Options,
    clock: Clock,
    environment: Environment,
    recording: Recording,
    store: AlertStore,
    on_disk: HistoryStore,
) -> History | None:
    """The history; None if it is switched off."""
    if not options.history_size or environment.history is None:
        return None
    return History(
        on_disk,
        recording,
        lambda: ChangeFinder(store.places),
        environment.history,
        retention_ns=int(options.history_retention_s * 1e9),
        clock=clock,
        log=logger("history"),
    )


def event_recorder(
    options: Options, clock: Clock, recording: Recording, http: NetworkClient
) -> recorder.Recorder | None:
    """The event recorder; None without the feature ``event-recorder``."""
    if "event-recorder" not in options.features:
        return None
    environment = recorder.RecorderEnvironment(
        partial(_post_event, http),
        partial(_check_event_client, http),
        tls_contexts("event_recorder.kafka_outputs"),
    )
    log = logger("eventrecorder")
    return recorder.Recorder(recording, socket.gethostname(), environment, clock=clock, log=log)


def _check_event_client(http: NetworkClient, config: HttpConfig) -> None:
    CALLER.set(_RECORDER)
    http.check(config)


async def _post_event(
    http: NetworkClient, url: str, body: bytes, timeout_s: float, config: HttpConfig
) -> str:
    """Post an event. Returns the reason if that failed, or an empty text."""
    CALLER.set(_RECORDER)
    try:
        answer = await http.request(
            "POST", url, headers=JSON_HEADERS, body=body, timeout_s=timeout_s, config=config
        )
    except HttpError as error:
        return str(error)
    if answer.status // 100 == 2:  # noqa: PLR2004
        return ""
    return f"unexpected status code {answer.status}"


def tls_contexts(section: str) -> Callable[[TlsConfig], ssl.SSLContext]:
    """A function that gives the TLS context of a section: the same one until a file changes. It raises AmfastError."""
    contexts = ClientTlsContexts()

    def get(config: TlsConfig) -> ssl.SSLContext:
        try:
            return contexts.get(config)
        except HttpError as error:
            raise AmfastError(f"{section}: {error}") from None

    return get


def web_settings(options: Options) -> WebSettings | None:
    """The settings of ``--web.config.file``; None without the flag. Raises AmfastError, after it was logged."""
    if not options.web_config_file:
        return None

    try:
        return WebSettings(options.web_config_file, logger("api"))
    except AmfastError as error:
        message = "The configuration of the web server is not in force"
        log_lines(logger("api"), message, error, file=options.web_config_file)
        raise

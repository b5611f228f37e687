"""Connects the parts of the node, and starts and stops them in order. No other module knows all of them.

The order of the start is nearly Alertmanager's (docs/development/alertmanager/process.md, Start): gossip listens once
the configuration is read, silences and log are read before the node joins the cluster, and HTTP is served last.
Only peers that are slow to answer are not waited for: the node then serves, but is not ready and does not notify.
"""

import asyncio
import gc
import logging
import os
import random
import socket
import sys
import time
from collections.abc import Awaitable, Callable, Iterator, Sequence
from copy import replace
from functools import cached_property, partial
from pathlib import Path
from typing import Final

from amfast import __branch__, __date__, __revision__
from amfast.alerts.store import AlertStore
from amfast.cli.flags import Options
from amfast.client.dial_metrics import DialMetrics
from amfast.client.http import NetworkClient
from amfast.cluster.isolation import Isolation
from amfast.cluster.peer import Peer
from amfast.config.extra import Extra
from amfast.config.observability import EventRecorder
from amfast.config.types import Config
from amfast.daemon import parts
from amfast.daemon.answers import AnsweringParts
from amfast.daemon.brief_mutes import BriefMutes
from amfast.daemon.clock_watch import ClockWatch
from amfast.daemon.config_file import ConfigFile, matcher_mode
from amfast.daemon.coordinator import Coordinator, LastingParts
from amfast.daemon.environment import MACHINE, Environment, Http
from amfast.daemon.error_stream import STANDARD_ERROR
from amfast.daemon.external_url import external_url, route_prefix
from amfast.daemon.installation import Installation
from amfast.daemon.integration_changes import IntegrationChanges
from amfast.daemon.log_audiences import audiences_of
from amfast.daemon.loop_clock import local_offset_s
from amfast.daemon.maintenance import Maintenance
from amfast.daemon.muting import Muting
from amfast.daemon.on_call import OnCall
from amfast.daemon.own_alerts import Watchers
from amfast.daemon.peer_silences import PeerSilences
from amfast.daemon.restoring import Restoring
from amfast.daemon.retest import Retests
from amfast.daemon.secret_files import SecretFiles, destination_paths
from amfast.daemon.used_values import Sources
from amfast.daemon.web_access import WebAccess
from amfast.dispatch.flush import STAGGER
from amfast.dispatch.group import Group
from amfast.events import Event, Recording, Started, Stopped
from amfast.matching.matcher import Matcher
from amfast.matching.search_thread import SearchThread
from amfast.memory.budget import MemoryBudget
from amfast.memory.guard import MemoryGuard
from amfast.model.errors import AmfastError
from amfast.model.group_name import GroupName
from amfast.model.metric import Family, Measured, single
from amfast.model.permission import Permission
from amfast.model.span import Span
from amfast.model.timestamp import NS, Time
from amfast.model.version import API_VERSION
from amfast.mute.excluding_silences import ExcludingSilences
from amfast.mute.silences import Silences
from amfast.notify.health.metrics import NotifyCounts
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.queue.traffic import files_for_attempts
from amfast.notify.sending.delivery_context import DeliveryContext
from amfast.notify.trust.report_gaps import ReportGaps
from amfast.read_side.answers.fate import Fates
from amfast.read_side.answers.health_check import HealthCheck
from amfast.read_side.answers.status import StatusQueries
from amfast.read_side.explain import explainer
from amfast.read_side.queries.alert_queries import AlertQueries
from amfast.read_side.queries.mutes import Mutes
from amfast.receivers.mail.client import MailClient
from amfast.receivers.mail.pool import SmtpPool, tokens_through
from amfast.runtime.clock import Clock, wall_ns
from amfast.runtime.settling import SettlingCluster
from amfast.runtime.tasks import Tasks
from amfast.runtime.tracing import CurrentTracer
from amfast.runtime.work_queue import WorkQueue
from amfast.sharing.sharing import Sharing
from amfast.storage.alerts import Restored
from amfast.storage.folder import DataFolder
from amfast.telemetry.tracing.manager import TracingManager
from amfast.web.message import Response, WebRequest
from amfast.web.metrics import MetricsPage
from amfast.web.ports import BuildInfo, Ports
from amfast.web.server.sockets import inherited, split_address
from amfast.web.site import Site
from amfast.web.site_options import SiteOptions

GETS_MIN: Final = 8
LEAVE_TIMEOUT_S: Final = 10.0
DRAIN_TIMEOUT_S: Final = 5.0

log = logging.getLogger("amfast")


class App:
    """One node. ``flush_clock`` shows the same time as ``clock``, and is what flushes wait by."""

    def __init__(
        self,
        options: Options,
        clock: Clock,
        rng: random.Random,
        environment: Environment = MACHINE,
        *,
        flush_clock: Clock | None = None,
    ) -> None:
        self._options = options
        self._clock = clock
        self._flush_clock = flush_clock or clock
        self._random = rng
        self._started_us = clock.monotonic_us()
        self._recording = Recording(self._new_uuid)
        self._nflog = parts.notification_log(options, clock)
        self._tasks = Tasks(clock)
        self._queue = WorkQueue(clock, self._tasks)
        self._silences = parts.silences(options, clock, self._new_uuid, self._recording, self._queue)
        self._excluding = ExcludingSilences(self._silences, clock, environment.run, parts.logger("silences"))
        budget = self._budget = MemoryBudget(environment.memory, clock)
        self._store = parts.alert_store(options, clock, rng.getrandbits(64), budget)
        self._queries = AlertQueries(
            self._store,
            Mutes(self._store.table, self._silences, clock),
            clock,
            keys_in_metrics="group-key-in-metrics" in options.features,
            budget=budget,
        )
        self._memory = MemoryGuard(budget, self._store, self._nflog, self._queries, clock)
        self._counts = NotifyCounts(by_receiver="receiver-name-in-metrics" in options.features)
        self._tracing = CurrentTracer()
        self._traces = TracingManager(self._tracing, parts.tls_contexts("tracing"), parts.logger("tracing"))
        self._dials = DialMetrics()
        self._http: Http = environment.http or NetworkClient(
            clock, rng, os.environ, self._tracing, self._dials
        )
        self._mail_tokens = tokens_through(self._http, clock, rng)
        self._mail: MailClient = environment.mail or SmtpPool(self._mail_tokens)
        self._recorder_http = NetworkClient(clock, rng, os.environ, dials=self._dials)
        self._recorder = parts.event_recorder(options, clock, self._recording, self._recorder_http)
        self._config_file = ConfigFile(options, environment, clock)
        self._web = WebAccess(options, clock, environment, self._tasks)
        build_peer = partial(parts.peer, options, clock, rng, environment, budget)
        self._peer = self._web.admit_peer(build_peer, self._config_file.has_rules)
        history_store = self.history_store = parts.history_store(options)
        self._history = parts.history(
            options, clock, environment, self._recording, self._store, history_store
        )
        self._muting = Muting(self._queries.mutes, self._recording, self._flush_clock, environment)
        self._explain_thread = SearchThread(clock)
        self._answers = AnsweringParts(self._peer, self._history, self._nflog, self._recording, clock, budget)
        on_lost = parts.on_lost_alerts(self._store, self._nflog, clock)
        self._server = self._web.server(
            self._answer, self._permission_of, rng, on_lost, budget.affordable_bytes
        )
        self._installation = self._build_installation(environment)
        self._restoring = Restoring(self._store, self._silences, self._nflog, clock)
        self._folder = self._build_folder(environment)
        self._site: Site | None = None
        self._environment = environment
        self._coordinator: Coordinator | None = None
        self.health_check: HealthCheck
        """This exists once the node has started."""
        self._is_up = False
        self._maintenance = Maintenance(
            clock, self._store, self._queries.mutes, self._config_file, self._memory
        )
        self.on_call = self._build_on_call()
        self._set_callbacks()

    def _build_on_call(self) -> OnCall:
        episodes, peers = self._store.episodes, self._options.cluster_peer
        return OnCall(self._queries, episodes, self._peer, self._extra, self._clock, peers=peers)

    def _build_folder(self, environment: Environment) -> DataFolder:
        clock, nflog = self._clock, self._nflog
        saved = parts.saved_alerts(
            self._store, nflog, self.timers, self._timers_hash, self.sharing, self._restoring.evidence, clock
        )
        saved = replace(saved, affordable_bytes=self._budget.affordable_bytes)
        return parts.data_folder(
            self._options, clock, environment, nflog, self._silences, saved, self.history_store
        )

    def _build_installation(self, environment: Environment) -> Installation | None:
        options = self._options
        peer = self._peer
        asks_credentials = self._web.asks_credentials
        if peer is None:
            return None
        return Installation(
            options, self._store, peer, asks_credentials, self._clock, self._random, environment
        )

    def _extra(self) -> Extra:
        if self._coordinator is None:
            return Extra()
        return self._coordinator.config.extra

    def _set_callbacks(self) -> None:
        """Connect the parts that have to call ones that were built after them."""
        self._store.report_freed(self._muting.forget_alerts)
        self._silences.check = self.on_call.check_silence
        if self._history is not None:
            self._store.changed.listen(self._history.on_alerts_reported)
        if self.sharing is not None:
            self.sharing.watch_clock = self._maintenance.watch_clock
            self.sharing.clock_step_ns = ClockWatch(self._clock).step_ns
        read_all = partial(self._silences.large.read_all, self._environment.run)
        self._silences.large.on_unread = partial(self._tasks.keep, read_all)

    def _begin_writing(self, changes: IntegrationChanges, tasks: Tasks) -> None:
        """Run what writes into the data folder, for as long as this node owns that."""
        tasks.keep(changes.keep_saved)
        tasks.keep(self._web.keep_saved)
        if self._history is not None:
            tasks.keep(self._history.run)

    # Start

    async def start(self) -> None:
        """Bring every part up. Raises AmfastError; :meth:`stop` then undoes what was done."""
        options = self._options
        log.info("Starting Alertmanager", extra={"attrs": {"version": f"(version={API_VERSION})"}})
        if flags := options.without_effect:
            log.warning("These flags have no effect", extra={"attrs": {"flags": " ".join(flags)}})
        config = await self._first_config()
        if self._peer is not None:
            await self._peer.start()
        if self._recorder is not None:
            await self._recorder.start(config.event_recorder)
            self._record(Started(API_VERSION, f"({_build_info().runtime})"))
        self._open_folder()
        self._answers.begin_recording()
        self._counts.duplicates = self._answers.watch_duplicates(
            options.cluster_peer_timeout_s, self._last_peer_wait_s
        )
        self._restoring.evidence.begin()
        if self._peer is not None:
            self._replicate(self._peer)
            if self._installation is not None:
                self._installation.prepare(config)
            await self._peer.join_briefly(self._restoring.catch_up)
            if self._recorder is not None:
                self._recorder.position = self._peer.position
        joined_us = self._clock.monotonic_us()
        port = await self._listen()
        url = external_url(
            options.web_external_url, socket.gethostname(), port, is_https=self._server.has_tls
        )
        self._maintenance.trust_clock()  # The times of restored alerts and groups are judged by it.
        restored = await self._restoring.restore(self._folder, config, self._tasks)
        if restored.alerts and not restored.has_episodes:
            # Nothing says for how long these alerts were muted. Unless the present mutes count for the past
            # too, an alert that was muted all along would escalate as soon as it pages.
            self._muting.in_force.note(config, 0)
        self._coordinator = self._build_coordinator(self._coordinator_parts(url, restored))
        self.health_check = self._build_health_check(self._coordinator)
        self._site = self._build_site(self._coordinator, url)
        self._environment.protect_loop()
        await self._coordinator.start(config, restored.timers, restored.config_hash)
        self._restoring.is_routed.set()
        await self._answers.note_restored()
        await self._follow_failures(self._coordinator)
        self._start_health_check(self.health_check, self._coordinator)
        self._queue.add(self._answers.begin(self._coordinator))
        if self._installation is not None:
            self._installation.begin(self._tasks, self._coordinator, self._folder, joined_us)
        await self.on_call.begin(self._tasks, self._cluster, self._store.changed)
        await self._serve()
        self._is_up = True
        self._maintenance.begin(self._tasks, options, self._coordinator, self._web.settings)
        is_stranger = None if self._installation is None else self._installation.is_stranger
        watchers = Watchers(
            self._coordinator,
            self._store,
            self._queries,
            self._peer,
            self._clock,
            url,
            is_stranger=is_stranger,
        )
        await watchers.begin(self._tasks, self._is_settled)
        self._folder.begin(self._tasks, options.data_maintenance_interval_s)

    async def wait_ready(self) -> None:
        """Return when each peer has answered or failed once. Call this after :meth:`start`."""
        if self._peer is not None:
            await self._peer.first_round.wait()

    def _start_health_check(self, health_check: HealthCheck, coordinator: Coordinator) -> None:
        self._excluding.begin(self._tasks)
        health_check.serve(self._tasks, self._store.clock_was_set)
        self._tasks.keep(partial(health_check.missing_files.watch, coordinator.applied))

    @cached_property
    def _secret_files(self) -> SecretFiles:
        return SecretFiles(self._environment.run)

    async def _first_config(self) -> Config:
        """Read the configuration. The log needs its destinations before any entry comes from a file or a peer."""
        config = self._config_file.load()
        self._web.check_start(config)  # No port is open before this has passed.
        await self._secret_files.read_destinations(destination_paths(config))
        templates = self._config_file.load_templates(config)
        sources = Sources(templates.definitions_for, self._secret_files.destinations)
        is_per_node = self._options.cluster_per_node_destinations
        self._nflog.identities = audiences_of(config, sources, is_per_node=is_per_node)
        return config

    def _open_folder(self) -> None:
        was_collecting = gc.isenabled()
        # What is read now stays in memory. To look through it for cycles again and again costs more than to read it.
        gc.disable()
        self._folder.open()
        if was_collecting:
            gc.freeze()
            gc.enable()
        if not self._options.history_size:
            try:
                self.history_store.note_switched_off()
            except OSError as error:
                text = (
                    "Cannot note that the history is off. It will say that the node did not run at this time"
                )
                log.warning(text, extra={"attrs": {"err": error.strerror}})

    async def _follow_failures(self, coordinator: Coordinator) -> None:
        """Have the failures of integrations follow the changes of the configuration, and of the network."""
        folder = Path(self._options.storage_path)
        members = self._answers.members
        changes = IntegrationChanges(folder, coordinator, members, self._environment, self._clock)
        await changes.recall()
        self._folder.on_taken = partial(self._begin_writing, changes)
        if (peer := self._peer) is not None:
            Isolation(peer.roster, self._clock, coordinator.excuse_unreached)
            cut_off, roster = self._store.unconfirmed.cut_off, peer.roster
            roster.watch(
                lambda _: cut_off.note_members(self._clock.now_ns(), has_lost_all=roster.has_lost_all)
            )

    async def _serve(self) -> None:
        await self._web.save()
        await self._server.start()
        for address in self._server.addresses:
            log.info("Listening on", extra={"attrs": {"address": address}})
            message = "TLS is enabled." if self._server.has_tls else "TLS is disabled."
            log.info(message, extra={"attrs": {"http2": False, "address": address}})

    def _replicate(self, peer: Peer) -> None:
        """Have the notification log and the silences gossiped."""
        nflog, silences = self._nflog, self._silences
        # Silences come first in a state, so that a peer sees what they take before it fills its memory with the log.
        silences.on_change = peer.add_state("sil", silences, is_urgent=True)
        nflog.on_change = peer.add_state("nfl", nflog, flooded=nflog)
        nflog.on_hurry = peer.hurry

    async def start_dry(
        self, config: Config, adapt: Callable[[LastingParts], LastingParts], *, has_files: bool = False
    ) -> tuple[Coordinator, Watchers]:
        """Start only what decides on notifications, for a replay: no peers, server or periodic work.

        With ``has_files`` it reads the data folder, and :meth:`stop` writes it for the next process.
        """
        url = self._options.web_external_url
        # As if the alerts had been saved just now, so that a replay does not begin with a cold start.
        restored = Restored(saved_at_ns=self._clock.now_ns())
        if has_files:
            self._nflog.identities = audiences_of(config)
            self._folder.open()
            self._restoring.evidence.begin()
            from_files = await self._restoring.restore(self._folder, config, self._tasks)
            if from_files.saved_at_ns:
                restored = from_files
            self._is_up = True
        self._coordinator = coordinator = Coordinator(adapt(self._coordinator_parts(url, restored)))
        await coordinator.start(config, restored.timers, restored.config_hash)
        return coordinator, Watchers(
            coordinator, self._store, self._queries, None, self._clock, url, is_replay=True
        )

    async def _listen(self) -> int:
        """Take the addresses of the web server; returns the port under which people reach it."""
        addresses = self._options.web_listen_address
        if self._options.web_systemd_socket:
            log.info("Listening on systemd activated listeners instead of port listeners.")
            return self._server.listen_on(inherited(os.environ)) or split_address(addresses[0])[1]
        return await self._server.listen(*addresses)

    # The simulator uses the parts below directly, where others use HTTP.

    @property
    def store(self) -> AlertStore:
        """The store that takes posted alerts."""
        return self._store

    @property
    def silences(self) -> Silences:
        """All silences."""
        return self._silences

    @property
    def nflog(self) -> NotificationLog:
        """The notification log."""
        return self._nflog

    @property
    def metrics_page(self) -> MetricsPage:
        """The text of ``/metrics``. Raises AmfastError before the node has started."""
        if self._site is None:
            raise AmfastError("the node has not started")
        return self._site.metrics_page

    @property
    def peer(self) -> Peer | None:
        """The node's membership of the cluster; None if clustering is off."""
        return self._peer

    @property
    def answers(self) -> AnsweringParts:
        """What the node answers for its cluster."""
        return self._answers

    @property
    def sharing(self) -> Sharing | None:
        """The sharing of alerts; None if it or clustering is switched off."""
        return None if self._installation is None else self._installation.sharing

    async def explain(
        self,
        matchers: Sequence[Matcher],
        limit: int,
        *,
        at_ns: int | None = None,
        firing_ns: int | None = None,
        with_history: bool = True,
    ) -> tuple[int, Sequence[dict[str, object]]]:
        """See :class:`amfast.web.ports.Explain`."""
        history = self._answers.history if with_history else None
        started_ns = wall_ns(self._clock, self._started_us)
        explainer_parts = explainer.ExplainerParts(
            clock=self._clock,
            store=self._store,
            routing=self._queries,
            inhibitor=lambda: self._queries.mutes.inhibitor,
            silences=self._silences,
            peer=self._peer,
            wait_s=self._cluster_wait_s() * (1 + STAGGER),
            thread=self._explain_thread,
            budget=self._budget,
            shown_node=self._answers.shown_node,
            history=None if history is None else history.answer,
            has_history=self._answers.history is not None,
            loaded_ns=lambda: 0 if self._coordinator is None else self._coordinator.loaded_ns,
            floods=None if self._site is None else self.health_check.floods,
            delay=Span(started_ns, started_ns + int(self._options.dispatch_start_delay_s * NS)),
        )
        return await explainer.answer(explainer_parts, matchers, limit, at_ns, firing_ns)

    def groups(self) -> Iterator[Group]:
        """The aggregation groups under the present configuration."""
        dispatcher = self._queries.dispatcher
        return iter(()) if dispatcher is None else dispatcher.groups()

    def timers(self) -> Iterator[tuple[GroupName, int]]:
        """The name of each group, and the wall time in ns of its next flush."""
        return iter(()) if self._coordinator is None else self._coordinator.timers()

    def _timers_hash(self) -> int:
        return 0 if self._coordinator is None else self._coordinator.timers_hash

    async def _apply_recorder(self, config: EventRecorder) -> None:
        if self._recorder is not None:
            await self._recorder.apply(config)

    def _record(self, event: Event) -> None:
        if self._recording.to_recorder is not None:
            self._recording.to_recorder(event)

    def _new_uuid(self) -> str:
        digits = f"{self._random.getrandbits(128):032x}"
        variant = "89ab"[int(digits[16], 16) & 3]  # RFC 9562, version 4
        return f"{digits[:8]}-{digits[8:12]}-4{digits[13:16]}-{variant}{digits[17:20]}-{digits[20:]}"

    def _coordinator_parts(self, external_url: str, restored: Restored) -> LastingParts:
        context = DeliveryContext(
            clock=self._flush_clock,
            random=self._random,
            log=parts.logger("dispatcher"),
            nflog=self._nflog,
            counts=self._counts,
            cluster_wait_s=self._cluster_wait_s,
            cluster=self._cluster,
            last_peer_wait_s=self._last_peer_wait_s,
            can_escalate=self.on_call.can_escalate,
            is_on_call=self.on_call.is_on_call,
            notified_elsewhere=self.on_call.heard,
            release_ended=self.on_call.release_ended,
            on_stopped=BriefMutes(self._queries, self._tasks, self._flush_clock).watch,
            external_url=external_url,
            restored=self._restoring.evidence.restored_alerts(restored.pauses),
            cold_start=self._muting.cold_start(self.sharing, has_saved_alerts=bool(restored.saved_at_ns)),
            report_gaps=ReportGaps(self._store.unconfirmed, lambda: self._queries.mutes.inhibitor),
            tracing=self._tracing,
            recording=self._recording,
            removes_muted="muted-alerts-in-nflog" in self._options.features,
        )
        context.outbox.queues.traffic.lacks_memory = self._memory.lacks_room_for_attempts
        context.outbox.queues.traffic.files_max = files_for_attempts()
        if self._peer is not None:
            roster = self._peer.roster
            roster.watch(lambda name: None if roster.get(name) else context.outbox.shorten_peer_waits())
        return LastingParts(
            load_config=self._config_file.load,
            load_templates=self._config_file.load_templates,
            store=self._store,
            queries=self._queries,
            muters=self._muting.muters,
            context=context,
            clock=self._clock,
            http=self._http,
            mail=self._mail,
            trace=self._traces.apply,
            record=self._apply_recorder,
            log=parts.logger("configuration"),
            not_before_us=self._started_us + int(self._options.dispatch_start_delay_s * 1e6),
            run=self._environment.run,
            group_costs=self._memory.groups,
            message_turns=self._memory.message_turns,
        )

    def _build_coordinator(self, lasting: LastingParts) -> Coordinator:
        lasting = replace(
            lasting,
            prepare_access=self._web.prepare,
            secret_files=self._secret_files,
            has_per_node_destinations=self._options.cluster_per_node_destinations,
        )
        coordinator = Coordinator(lasting)
        coordinator.applied.listen(self._mail_tokens.forget_all)
        return coordinator

    def _build_health_check(self, coordinator: Coordinator) -> HealthCheck:
        return HealthCheck(
            coordinator,
            self._peer,
            disks=[self._folder] if self._history is None else [self._folder, self._history],
            limited_ns=lambda: self._store.limited_ns,
            memory=self._memory,
            duplications=self._answers.duplications,
            sender_warnings=self._store.senders.warnings,
            silence_warnings=lambda: (*self.on_call.warnings(), *self._excluding.warnings()),
            log=parts.logger("cluster"),
            access=self._web.control,
            peer_wait_s=self._cluster_wait_s,
            sharing=self.sharing,
            clock=self._clock,
            run=self._environment.run,
        )

    def _build_site(self, coordinator: Coordinator, url: str) -> Site:
        now_ns = self._clock.now_ns()
        uptime = Time(now_ns, local_offset_s(now_ns))
        gets_max = self._options.web_get_concurrency
        if gets_max <= 0:
            gets_max = max(os.cpu_count() or 1, GETS_MIN)
        options = SiteOptions(
            build=_build_info(),
            route_prefix=route_prefix(self._options.web_route_prefix, url) or "/",
            gets_max=gets_max,
            timeout_ns=int(self._options.web_timeout_s * 1e9),
            mode=matcher_mode(self._options),
            origins=self._web.origins,
            external_url=url,
            page_title=self._options.web_page_title,
            configured_headers=self._web.settings.headers if self._web.settings else tuple,
        )
        status = StatusQueries(coordinator, self._peer, uptime, self._answers.logged, sharing=self.sharing)
        ports = Ports(
            alerts=self._store,
            reader=self._queries,
            silences=self._silences,
            status=status,
            reload=coordinator.reload,
            is_ready=lambda: self._peer is None or self._peer.first_round.is_set(),
            catch_up=PeerSilences(self._peer, self._silences).catch_up if self._peer else None,
            health_check=self.health_check.of_cluster,
            explain=self.explain,
            decisions=self.on_call,
            history=self._answers.history,
            members=self._answers.for_cluster(self.explain, status, self._explain_thread),
            retest=Retests(coordinator, self._recording, self._clock, url).retest,
            fate=Fates(self._answers.history, self._store.episodes.alert, self._clock),
        )
        measured: list[Measured] = [
            self,
            coordinator,
            self._queries,
            self._store,
            self._memory,
            self._counts,
            self._silences,
            self._nflog,
            self._dials,
            self._folder,
            self.health_check.missing_files,
        ]
        optional = self._peer, self.sharing, self._history, self._recorder
        measured += [part for part in optional if part is not None]
        return Site(
            ports,
            options,
            clock=self._clock,
            log=parts.logger("api"),
            parts=measured,
            stopwatch_ns=time.perf_counter_ns,
            access=self._web.control,
            tracing=self._tracing,
        )

    def _answer(self, request: WebRequest) -> Response | Awaitable[Response]:
        """Answer an HTTP request. The server accepts connections only once the site exists."""
        if self._site is None:
            return Response(503)
        return self._site.handle(request)

    def _permission_of(self, request: WebRequest) -> Permission:
        if self._site is None:
            return Permission.READ
        return self._site.permission_of(request)

    def metrics(self) -> Iterator[Family]:
        enabled = float(self._peer is not None)
        yield single("alertmanager_cluster_enabled", "gauge", "Whether clustering is on.", enabled)
        lost = float(STANDARD_ERROR.lost_lines)
        yield single(
            "amfast_log_lines_lost_total", "counter", "Lines that standard error did not take.", lost
        )
        for name, key in (("nflog", "nfl"), ("silences", "sil")):
            passed_on = 0 if self._peer is None else self._peer.propagated(key)
            yield single(
                f"alertmanager_{name}_gossip_messages_propagated_total",
                "counter",
                "Records from peers that were new here and were passed on.",
                float(passed_on),
            )

    @property
    def _cluster(self) -> SettlingCluster | None:
        """What has to settle before the node notifies; None if clustering is off."""
        return self._peer if self.sharing is None else self.sharing

    def _is_settled(self) -> bool:
        return self._cluster is None or self._cluster.is_settled

    def _cluster_wait_s(self) -> float:
        if self._peer is None:
            return 0.0
        return self._peer.position() * self._options.cluster_peer_timeout_s

    def _last_peer_wait_s(self) -> float:
        peer_count = 0 if self._peer is None else len(self._peer.members()) - 1
        return peer_count * self._options.cluster_peer_timeout_s

    def reload_soon(self) -> None:
        """Ask for a reload. It begins as soon as no other one is running."""
        self._maintenance.reload_soon()

    # Stop

    async def stop(self) -> None:
        """Stop the parts in an order in which nothing is lost: requests first, then flushes, then everything else.

        Orchestrators kill a process after 30 s. So files are written, the cluster is left and events are sent at the
        same time: a part that hangs holds up no other.
        """
        await self._server.stop(DRAIN_TIMEOUT_S)
        if self.sharing is not None:
            self.sharing.halt()
        await self._tasks.cancel()
        if self._site is not None:
            await self._site.metrics_page.stop()
        self._queue.finish()
        if self._coordinator is not None:
            await self._coordinator.halt()
        if self._peer is not None:
            self._nflog.hand_over()
        has_saved, *_ = await asyncio.gather(self._save(), self._leave(), self._stop_reporting())
        if not has_saved:
            log.error("The disk hangs; what it does not take before this process is killed is lost")
        else:
            self._folder.close()

    async def _save(self) -> bool:
        """Write all files for the last time. False if the disk hangs."""
        if self._coordinator is None:
            return True
        finishing = self._folder.finish(with_alerts=self._is_up)
        if self._history is None:
            has_saved = await finishing
        else:
            has_saved, _ = await asyncio.gather(finishing, self._history.finish())
        await self._coordinator.stop()
        return has_saved

    async def _leave(self) -> None:
        if self.sharing is not None:
            await self.sharing.stop()
        if self._peer is not None:
            await self._peer.leave(LEAVE_TIMEOUT_S)
            await self._peer.close()

    async def _stop_reporting(self) -> None:
        """Send the remaining events and traces, and close the HTTP clients."""
        stopping = [self._traces.stop()]
        if self._recorder is not None:
            self._record(Stopped())
            stopping.append(self._recorder.stop())
        await asyncio.gather(*stopping)
        await self._recorder_http.close()
        await self._http.close()


def _build_info() -> BuildInfo:
    python = f"Python {sys.version.partition(' ')[0]}"
    return BuildInfo(
        version=API_VERSION,
        revision=__revision__,
        branch=__branch__,
        build_date=__date__,
        runtime=python,
        os=sys.platform,
        arch=os.uname().machine,
    )

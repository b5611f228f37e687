"""Builds what a configuration describes, and replaces it at a reload: rules, integrations, pipelines, dispatcher."""

import asyncio
import logging
from collections.abc import Awaitable, Callable, Generator, Iterable, Iterator, Mapping, Sequence
from functools import partial
from typing import Final

from msgspec import Struct

from amfast._ext.alerts.table import StoredAlert
from amfast._ext.codec.pb import EntryFields
from amfast.alerts.store import AlertStore
from amfast.client.http import HttpClient
from amfast.config.integration_digests import service_digest
from amfast.config.observability import EventRecorder as RecorderConfig
from amfast.config.observability import Tracing as TracingConfig
from amfast.config.types import Config, Receiver
from amfast.daemon.config_warnings import Findings, examine
from amfast.daemon.former_groups import FormerGroups
from amfast.daemon.log_audiences import RouteLabels, audiences_of, route_labels_of
from amfast.daemon.pipelines import PipelineBuilder
from amfast.daemon.secret_files import SecretFiles, destination_paths
from amfast.daemon.used_values import Sources, is_plain
from amfast.dispatch.dispatcher import Dispatcher
from amfast.dispatch.flush import Flush
from amfast.dispatch.group import Group
from amfast.dispatch.route import Route, build_routes
from amfast.dispatch.route_cache import RouteCache
from amfast.events import NodeChanged
from amfast.memory.groups import GroupCosts
from amfast.memory.messages import MessageTurns
from amfast.model.errors import AmfastError
from amfast.model.group_name import GroupName
from amfast.model.health_check import FailedReload
from amfast.model.labels import Labels
from amfast.model.metric import Family, single
from amfast.model.notification import Notification
from amfast.model.stranded import Stranded
from amfast.model.timestamp import NS
from amfast.mute.inhibition import Inhibitor
from amfast.mute.intervals import IntervalsByName
from amfast.notify.escalation.group import GroupMaker
from amfast.notify.health.health import Health
from amfast.notify.health.outage_changes import (
    carried_over,
    excuse_unreached,
    follow_configuration,
    follow_moves,
)
from amfast.notify.log.identities import Identities
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.pipeline import Pipeline, min_ages_ns
from amfast.notify.reading.backlogs import backlogs
from amfast.notify.reading.channel_groups import GroupsByChannel
from amfast.notify.reading.health_watch import HealthWatch
from amfast.notify.sending.delivery import Delivery, DeliveryTarget
from amfast.notify.sending.delivery_context import DeliveryContext
from amfast.notify.stages.stage import Muters
from amfast.read_side.queries.alert_queries import AlertQueries
from amfast.receivers.mail.client import MailClient
from amfast.receivers.template_warnings import Typos
from amfast.runtime.clock import Clock
from amfast.runtime.pausing import steps_of
from amfast.runtime.rounds import UNTIL_WOKEN, Rounds, Signal
from amfast.runtime.slices import RunInThread, batches, in_steps
from amfast.runtime.tasks import Tasks
from amfast.runtime.work_queue import WorkQueue
from amfast.template import data as seen
from amfast.template.rendering import Renderer, brief

FILES_INTERVAL_S: Final = 5.0
"""The node looks this often whether a file holds another destination."""


async def _at_once[T](work: Callable[[], T], /) -> T:
    return work()


class LastingParts(Struct, frozen=True):
    """The parts that stay when the configuration is reloaded."""

    load_config: Callable[[], Config]
    load_templates: Callable[[Config], Renderer]
    store: AlertStore
    queries: AlertQueries
    muters: Callable[[Config, Inhibitor], Muters]
    """Makes what the stages of every flush ask, for a configuration and its inhibition rules."""
    context: DeliveryContext
    clock: Clock
    """The clock for everything except flushes, which use the clock of ``context``."""
    http: HttpClient
    mail: MailClient
    trace: Callable[[TracingConfig | None], Awaitable[None]]
    """Sends traces as a configuration says. Raises AmfastError."""
    record: Callable[[RecorderConfig], Awaitable[None]]
    """Records events as a configuration says."""
    log: logging.Logger
    not_before_us: int
    """The monotonic time of the first flush (``--dispatch.start-delay``)."""
    run: RunInThread = _at_once
    """Runs in a thread what takes long for a large configuration: reading it and indexing its matchers."""
    dry_targets: Callable[[Receiver], Sequence[DeliveryTarget]] | None = None
    """A replay builds the integrations with this."""
    prepare_access: Callable[[Config], Callable[[], None]] = lambda _config: lambda: None
    """See :meth:`amfast.daemon.web_access.WebAccess.prepare`."""
    on_concluded: Callable[[Group, Flush], None] | None = None
    """Is called when all integrations have finished with a flush."""
    group_costs: GroupCosts | None = None
    message_turns: MessageTurns | None = None
    secret_files: SecretFiles | None = None
    """With None, as in a replay, a destination in a file counts by the file's name."""
    has_per_node_destinations: bool = False


class PreparedConfig(Struct, frozen=True):
    """A configuration and what was built from it, before it is in force."""

    config: Config
    templates: Renderer
    root: Route
    route_cache: RouteCache
    inhibitor: Inhibitor
    pipelines: Mapping[str, Pipeline]
    builder: PipelineBuilder
    known: Mapping[str, Sequence[Health]]
    """The integrations of each receiver, with the state of sending through them."""
    audiences: Identities
    route_labels: RouteLabels
    destination_files: Mapping[str, str] | None
    routed_receivers: int
    used_integrations: int

    @property
    def digest(self) -> object:
        """Changes with ``alertmanager.yml``, ``amfast.yml``, the template files and the files of destinations."""
        return self.config.hash_of_both, self.templates.digest, self.destination_files


class Coordinator:
    """Keeps the configuration in force. If a reload fails at any step, the old configuration stays in force."""

    def __init__(self, parts: LastingParts) -> None:
        parts.context.storms.groups = GroupsByChannel(lambda: parts.queries.dispatcher, parts.context.clock)
        parts.context.nflog.peer_watchers.append(self._on_peer_entry)
        self._parts = parts
        self._in_force: PreparedConfig | None = None
        self.resolve_timeout_ns = 0
        """The ``resolve_timeout`` in force. Every posted alert without an end needs it."""
        self._lock = asyncio.Lock()
        self._tasks = Tasks(parts.clock)
        self._late_inhibitions = WorkQueue(parts.clock)
        """Finds out whether alerts with large labels inhibit others."""
        self._is_halted = False
        self._reading: asyncio.Task[None] | None = None
        """The reload that is reading files, which may hang. It has changed nothing yet, so a stop may cancel it."""
        self.timers_hash = 0
        """The hash of the configuration that :meth:`timers` follow. It changes only at the end of a reload."""
        self._leaving: list[Dispatcher] = []
        """Halted dispatchers whose groups the present one has not taken over yet, the latest last."""
        self._former = FormerGroups(parts.store, parts.context, parts.clock, parts.log)
        self._secret_files = parts.secret_files or SecretFiles(parts.run)
        self._typos = Typos()
        self.health_watch = HealthWatch(parts.context.nflog, parts.context.clock)
        self._succeeded = False
        self._succeeded_at_s = 0.0
        self.failed_reload: FailedReload | None = None
        """The last reload that has failed, whether or not one has succeeded since."""
        self.contents_since_ns = 0, 0
        """Since when ``alertmanager.yml`` and ``amfast.yml`` have been in force as they are, comments aside."""
        self.warnings: Sequence[str] = ()
        """What ``check-config`` would warn of in the configuration in force."""
        self.holes: Sequence[str] = ()
        """See :meth:`amfast.daemon.config_warnings.SafetyNets.holes`."""
        self.templates_digest = ""
        """See :attr:`amfast.template.rendering.Renderer.digest`."""
        self.applied = Signal()
        """This is sent when a configuration has come into force."""

    @property
    def loaded_ns(self) -> int:
        """When the configuration in force was read."""
        return int(self._succeeded_at_s * NS)

    @property
    def config(self) -> Config:
        """The configuration in force. Raises AmfastError before the first one was read."""
        if self._in_force is None:
            raise AmfastError("no configuration is loaded yet")
        return self._in_force.config

    @property
    def routes(self) -> Route:
        """The root of the routing tree in force. Raises AmfastError before there is one."""
        return self.dispatcher.root

    @property
    def templates(self) -> Renderer | None:
        """The templates in force; None before there is a configuration."""
        return None if self._in_force is None else self._in_force.templates

    @property
    def dispatcher(self) -> Dispatcher:
        """The dispatcher of the configuration in force. Raises AmfastError before there is one."""
        if self._parts.queries.dispatcher is None:
            raise AmfastError("no configuration is in force yet")
        return self._parts.queries.dispatcher

    @property
    def nflog(self) -> NotificationLog:
        """The notification log, which all configurations share."""
        return self._parts.context.nflog

    @property
    def has_failed_reload(self) -> bool:
        """Whether the last reload has failed, so that an earlier configuration is in force."""
        return not self._succeeded

    @property
    def delay_left_us(self) -> int:
        """For how long ``--dispatch.start-delay`` still holds back all flushes."""
        return max(self._parts.not_before_us - self._parts.clock.monotonic_us(), 0)

    def health(self, receiver: str) -> Sequence[Health]:
        """The health records of a receiver's integrations, in their order."""
        return () if self._in_force is None else self._in_force.known[receiver]

    def is_used(self, receiver: str) -> bool:
        """Whether a route leads to a receiver, or it is a fallback."""
        return self._in_force is not None and receiver in self._in_force.pipelines

    def deliveries(self, receiver: str) -> Sequence[Delivery]:
        """What notifies each integration of a receiver; nothing if it is not used."""
        if self._in_force is None:
            return ()
        pipeline = self._in_force.pipelines.get(receiver)
        return () if pipeline is None else pipeline.deliveries

    def _failing(self) -> list[tuple[Health, int]]:
        """The integrations that are failing, and since when."""
        return [
            (health, failing.since_ns)
            for name in self.health_watch.restless()
            for health in self.health(name)
            if (failing := health.failing())
        ]

    async def follow_moves(self, since_ns: int) -> None:
        """See :func:`amfast.notify.health.outage_changes.follow_moves`."""
        used = [
            each for receiver in self.config.receivers for each in self.health(receiver.name) if each.is_used
        ]
        await in_steps(follow_moves(self.nflog, used, since_ns), self._parts.clock.pause)

    def excuse_unreached(self, since_ns: int) -> None:
        """See :func:`amfast.notify.health.outage_changes.excuse_unreached`."""
        for receiver in self.config.receivers:
            excuse_unreached(self.nflog, self.health(receiver.name), since_ns)

    async def renew_outages(self) -> None:
        """Keep the entries of the failing integrations from expiring."""
        for health, _ in self._failing():
            health.renew_outage()

    def watch_hanging(self, tasks: Tasks, interval_s: float) -> None:
        """Put the failures of attempts that hang into the notification log, so that they outlast a kill."""
        tasks.watch(
            Rounds(self._parts.clock, interval_s, self._parts.context.outbox.began), self._log_hanging
        )

    async def _log_hanging(self) -> float:
        for batch in batches(list(self._parts.context.outbox.sending.values())):
            for sending in [sending for of_key in batch for sending in of_key]:
                sending.note_if_hanging()
            await self._parts.clock.pause()
        return 0.0 if self._parts.context.outbox.sending else UNTIL_WOKEN

    def watch_destination_files(self, tasks: Tasks) -> None:
        """A file is read for each notification, so a new destination in it counts without a reload."""
        tasks.watch(Rounds(self._parts.clock, FILES_INTERVAL_S, self.applied), self._follow_destination_files)

    async def _follow_destination_files(self) -> float:
        if self._in_force is None or not (files := self._in_force.destination_files):
            return UNTIL_WOKEN
        await self._secret_files.read_destinations(files)
        if files != self._contents(files):
            await self._tasks.finish(self._renew_destinations(files))
        return 0.0

    async def _renew_destinations(self, outdated: Mapping[str, str]) -> None:
        async with self._lock:
            if (
                (old := self._in_force) is not None
                and old.destination_files is outdated
                and not self._is_halted
            ):
                new = await self._prepared(old.config, old.templates)
                self._parts.log.info("A file holds another destination")
                try:
                    await self._put_in_force(new)
                finally:
                    self._parts.queries.lists.is_allowed.set()
                # Alertmanager does not reload for such a file, so the groups keep their phase.
                await self.dispatcher.flush_all()
                self.applied.send()

    def _contents(self, paths: Iterable[str]) -> Mapping[str, str]:
        return {path: self._secret_files.destinations.get(path, "") for path in paths}

    async def reload(self, user: str = "") -> None:
        """Read the configuration again and put it in force. Raises AmfastError; then the old one stays.

        The reload goes on to its end if the caller is cancelled. The history names the ``user``.
        """
        await self._tasks.finish(self._reload(user))

    async def _reload(self, user: str) -> None:
        async with self._lock:
            if self._is_halted:
                raise AmfastError("the node is about to end")
            succeeded = False
            self._reading = asyncio.current_task()
            try:
                previous = self._in_force
                config = await self._parts.run(self._parts.load_config)
                await self.apply(config)
                has_changed = previous is None or config.hash_of_both != previous.config.hash_of_both
                self._keep_reload(user, {"changed": has_changed})
                succeeded = True
            except AmfastError as error:
                self._log_failure(user, str(error))
                raise
            except Exception as error:
                text = f"{type(error).__name__}: {error}"
                # Nobody knows what such a text quotes, and many may read the history.
                self._log_failure(
                    user, f"unexpectedly, {text}", f"unexpectedly, {type(error).__name__}; see the log"
                )
                raise AmfastError(text) from error
            finally:
                self._succeeded = succeeded
                self._reading = None

    def _log_failure(self, user: str, reason: str, for_history: str = "") -> None:
        attrs = {"err": reason.partition("\n")[0]}
        self._parts.log.error("Reloading failed, the configuration stays as it was", extra={"attrs": attrs})
        error = for_history or attrs["err"]
        self.failed_reload = FailedReload(self._parts.clock.now_ns(), error)
        self._keep_reload(user, {"changed": False, "error": error})

    def _keep_reload(self, user: str, fields: Mapping[str, object]) -> None:
        if (to_history := self._parts.context.recording.to_history) is not None:
            if user:
                fields = {**fields, "user": user}
            to_history(NodeChanged("reloaded", fields))

    def timers(self) -> Iterator[tuple[GroupName, int]]:
        """The name of each group, and the wall time in ns of its next flush."""
        dispatcher = self._parts.queries.dispatcher
        return iter(()) if dispatcher is None else dispatcher.timers()

    async def halt(self) -> None:
        """Flush no group any more and give up what is being sent. Alerts that still come are only stored."""
        self._is_halted = True
        if self._reading is not None:
            self._reading.cancel()
        async with self._lock:  # This waits for the end of a reload.
            self._parts.store.place = lambda _unplaced: None
            await self._former.halt()
            if self._parts.queries.dispatcher is not None:
                await self._parts.queries.dispatcher.halt(drain=self._parts.context.outbox.drain)
            await self._late_inhibitions.stop()

    async def stop(self) -> None:
        """Forget the groups."""
        await self.halt()
        self._former.let_go()
        if self._parts.queries.dispatcher is not None:
            await self._parts.queries.dispatcher.stop()

    async def start(self, config: Config, timers: Mapping[GroupName, int], timers_hash: int) -> None:
        """Put the first configuration in force, with what the last process saved: see :attr:`timers_hash`.

        Any change of the configuration or of a destination since that process may have made a notification due.
        """
        is_changed = timers_hash != config.hash_of_both or bool(self.nflog.newly_parked)
        await self.apply(config, timers)
        if timers and is_changed and self._parts.queries.dispatcher is not None:
            await self._parts.queries.dispatcher.flush_all()

    async def apply(self, config: Config, timers: Mapping[GroupName, int] | None = None) -> None:
        """Put a configuration in force. ``timers`` are the next flushes that the last process saved.

        Everything that can be wrong with a configuration fails before anything changes. If a later step fails all the
        same, the old configuration is put in force again.
        """
        old = self._in_force
        began_ns = self._parts.clock.now_ns()
        await self._secret_files.read_new(config)
        templates = await self._parts.run(partial(self._parts.load_templates, config))
        templates.turns = self._parts.message_turns
        new = await self._prepared(config, templates)
        findings = await self._parts.run(partial(examine, config, new.root))
        enforce_access = self._parts.prepare_access(config)
        await self._parts.trace(config.tracing)
        try:
            await self._put_in_force(new, timers, is_changed=old is None or old.digest != new.digest)
        except Exception:
            if old is not None:
                await self._parts.trace(old.config.tracing)
                await self._put_in_force(old)
            raise
        finally:
            self._parts.queries.lists.is_allowed.set()
        enforce_access()
        self._secret_files.forget_old()
        if old is not None and old.config.hash_of_both != config.hash_of_both:
            await self.follow_moves(began_ns)
        self.timers_hash = config.hash_of_both
        self._warn(new, findings)
        self._note_contents(None if old is None else old.config, config)
        self._succeeded = True
        self._succeeded_at_s = self._parts.clock.now_ns() / NS
        self.applied.send()

    def _note_contents(self, old: Config | None, new: Config) -> None:
        now_ns = self._parts.clock.now_ns()
        main_ns, extra_ns = self.contents_since_ns
        self.contents_since_ns = (
            main_ns if old and old.content_digest == new.content_digest else now_ns,
            extra_ns if old and old.extra_content_digest == new.extra_content_digest else now_ns,
        )

    def _build_audiences(
        self, config: Config, templates: Renderer, files: Mapping[str, str] | None
    ) -> tuple[Identities, RouteLabels]:
        old = self._in_force
        if old is not None and (
            old.config is config and old.templates is templates and old.destination_files == files
        ):
            same = old.audiences
            return Identities(same.listed.values(), same.routing, same.by_position), old.route_labels
        labels = route_labels_of(config, None if old is None else old.route_labels)
        sources, is_per_node = (
            Sources(templates.definitions_for, files),
            self._parts.has_per_node_destinations,
        )
        return audiences_of(config, sources, labels, is_per_node=is_per_node), labels

    def _build_indexes(self, config: Config) -> tuple[Route, RouteCache, Inhibitor]:
        """Build the routes and the indexes of matchers. This runs in a thread, as there may be mebibytes of them."""
        old = self._in_force
        if old is not None and old.config is config:
            return old.root, old.route_cache, old.inhibitor
        root = build_routes(config.route)
        if old is not None and old.config.inhibit_rules == config.inhibit_rules:
            # It remembers the inhibitions that have ended, which do not count towards an escalation.
            return root, RouteCache(root), old.inhibitor
        inhibitor = Inhibitor(
            config.inhibit_rules,
            self._parts.clock,
            StoredAlert.report_again,
            self._late_inhibitions.add,
            self._parts.store.unconfirmed,
        )
        inhibitor.is_memory_short = self._parts.store.admission.is_short
        return root, RouteCache(root), inhibitor

    async def _prepared(self, config: Config, templates: Renderer) -> PreparedConfig:
        files = None if self._parts.secret_files is None else self._contents(destination_paths(config))
        audiences, route_labels = await self._parts.run(
            partial(self._build_audiences, config, templates, files)
        )
        root, route_cache, inhibitor = await self._parts.run(partial(self._build_indexes, config))
        muters = self._parts.muters(config, inhibitor)
        previous = {} if self._in_force is None else self._in_force.known
        by_receiver = {
            receiver.name: carried_over(
                self.nflog, self._parts.context.clock, receiver, previous.get(receiver.name, ())
            )
            for receiver in config.receivers
        }
        parts = self._parts
        builder = PipelineBuilder(
            config,
            templates,
            muters,
            by_receiver,
            parts.context,
            (parts.http, parts.mail),
            parts.log,
            parts.dry_targets,
        )
        pipelines = builder.for_routes(root, None if self._in_force is None else self._in_force.builder)
        return PreparedConfig(
            config,
            templates,
            root,
            route_cache,
            inhibitor,
            pipelines,
            builder,
            by_receiver,
            audiences,
            route_labels,
            files,
            routed_receivers=len({route.options.receiver for route in root.walk()}),
            used_integrations=sum(len(pipeline.deliveries) for pipeline in pipelines.values()),
        )

    def _dispatcher_for(self, new: PreparedConfig, intervals: IntervalsByName) -> Dispatcher:
        parts = self._parts
        muting = partial(_muting_now, intervals, parts.clock)
        return Dispatcher(
            new.root,
            new.pipelines,
            parts.store.places,
            clock=parts.clock,
            flush_clock=parts.context.clock,
            log=parts.context.log,
            cluster_wait_s=parts.context.cluster_wait_s,
            not_before_us=parts.not_before_us,
            render_labels=partial(_render_labels, new.templates, parts.context.external_url),
            recording=parts.context.recording,
            take_collision=parts.context.nflog.take_collision,
            collided_us=parts.context.nflog.collided_us,
            route_cache=new.route_cache,
            arrivals=parts.store.arrivals,
            is_shared_copy=parts.store.unconfirmed.is_shared_copy,
            on_concluded=parts.on_concluded,
            counts=parts.context.counts.flushes,
            make_group=GroupMaker(new.route_cache, min_ages_ns(new.pipelines), muting),
            gate=None if parts.group_costs is None else parts.group_costs.gate,
        )

    async def _put_in_force(
        self, new: PreparedConfig, timers: Mapping[GroupName, int] | None = None, *, is_changed: bool = False
    ) -> None:
        """Give posted alerts to the new groups at once, and then, in steps, the stored ones."""
        parts = self._parts
        intervals = IntervalsByName(new.config.intervals)
        dispatcher = self._dispatcher_for(new, intervals)
        await parts.record(new.config.event_recorder)
        self._reading = None
        await parts.queries.lists.finish()
        await self._observe_all(new.inhibitor)
        parts.context.outbox.before_reload()
        await self._former.halt()
        if parts.queries.dispatcher is not None:
            await parts.queries.dispatcher.halt(is_reload=True, drain=parts.context.outbox.drain)
            self._leaving.append(parts.queries.dispatcher)
        deficit_bytes = self._deficit_bytes()
        parts.queries.dispatcher = dispatcher
        parts.queries.intervals = intervals
        parts.queries.expected = [expectation.matchers for expectation in new.config.extra.expect]
        parts.store.place = dispatcher.place
        parts.store.record(None if parts.context.recording.to_recorder is None else dispatcher.record)
        dispatcher.begin()
        previous, self._in_force = self._in_force, new
        self._follow_receivers(previous, new)
        self._warn_of_removed(previous, new)
        self.resolve_timeout_ns = new.config.global_.resolve_timeout_ns
        released_bytes = None
        if parts.group_costs is not None:
            parts.group_costs.follow(new.config)
            # Admission has kept room for a reload that makes the same groups again.
            if previous is None or previous.root.ways() != new.root.ways():
                old_groups = (group for leaving in self._leaving for group in leaving.groups())
                resumed = min(len(timers or ()), len(parts.store))
                released_bytes = deficit_bytes + parts.group_costs.counted_twice(old_groups, resumed)
        await parts.store.place_all(released_bytes)
        await dispatcher.routed()
        for leaving in self._leaving:
            await dispatcher.succeed(leaving, is_changed=is_changed)
        while self._leaving:
            await self._leaving[-1].let_go()
            self._leaving.pop()
        if previous is not None and previous.inhibitor is not new.inhibitor:
            await in_steps(previous.inhibitor.let_go(), parts.clock.pause)
        await dispatcher.record_all()
        if timers:
            dispatcher.resume(timers)
        await self._follow_former_groups(new, dispatcher)
        parts.context.outbox.after_reload()
        await dispatcher.run()
        await parts.queries.let_go()

    async def _follow_former_groups(self, new: PreparedConfig, dispatcher: Dispatcher) -> None:
        pipeline_for, not_before_us = new.builder.for_former_groups, self._parts.not_before_us
        await self._former.follow(new.audiences, new.route_labels, dispatcher, pipeline_for, not_before_us)

    def _follow_receivers(self, previous: PreparedConfig | None, new: PreparedConfig) -> None:
        """Have the log, the counts and the outbox, which outlast reloads, follow the receivers of a configuration."""
        context = self._parts.context
        self.health_watch.follow(new.known)
        moved = self.nflog.follow(new.audiences)
        changed_ns = 0 if previous is None else context.clock.now_ns()
        for receiver_name, records in new.known.items():
            earlier = () if previous is None else previous.known.get(receiver_name, ())
            follow_configuration(self.nflog, records, earlier, changed_ns)
            for health in records:
                health.is_used = self.is_used(receiver_name)
            for delivery in self.deliveries(receiver_name):
                delivery.activate()
        # The settings of an integration do not show that a file, a template or a route label has changed.
        for slot, at_ns in new.audiences.changed_ns.items():
            for health in new.known.get(slot[1], ()):
                if health.name == slot[1:] and not is_plain(health.config):
                    health.changed_ns = max(health.changed_ns, at_ns)
        context.counts.show(
            (integration.kind, receiver.name)
            for receiver in new.config.receivers
            if receiver.name in new.pipelines
            for integration in receiver.integrations
        )
        context.outbox.on_reload(moved)
        context.outbox.queues.integrations = dict(
            pair for name, pipeline in new.pipelines.items() for pair in pipeline.destinations(name)
        )

    def _on_peer_entry(self, entry: EntryFields) -> None:
        pipeline = self._in_force and self._in_force.pipelines.get(entry.receiver)
        if pipeline:
            pipeline.on_peer_entry(entry)

    def _deficit_bytes(self) -> int:
        """See :meth:`amfast.memory.admission.Admission.deficit_bytes`. A start has not lived with any."""
        return 0 if self._in_force is None else self._parts.store.admission.deficit_bytes()

    async def _observe_all(self, inhibitor: Inhibitor) -> None:
        """Show the inhibition rules all stored alerts, before any group notifies by these rules."""
        store = self._parts.store
        mutes = self._parts.queries.mutes
        previous = store.on_news

        def observe_both(stored: StoredAlert) -> None:
            previous(stored)
            inhibitor.observe(stored)

        store.on_news = observe_both
        mutes.watch_for(inhibitor)
        has_new_rules = bool(inhibitor.rules) and inhibitor is not mutes.inhibitor
        async for stored in store.sources(self._deficit_bytes() if has_new_rules else None):
            inhibitor.observe(stored)
        mutes.inhibitor = inhibitor
        store.on_news = inhibitor.observe

    def _warn(self, new: PreparedConfig, findings: Findings) -> None:
        """Log what cannot work in a configuration, beyond what reading it logged, and keep it for the health check."""
        log = self._parts.log
        broken_texts = self._typos.find(new.config, new.templates)
        self.warnings = (*new.config.warnings, *broken_texts, *findings.warnings)
        self.holes = findings.holes
        self.templates_digest = new.templates.digest
        for typo in broken_texts:
            log.warning("A text of a receiver can never be rendered", extra={"attrs": {"err": typo}})
        for warning in findings.warnings:
            log.warning(warning)
        for route in new.root.walk():
            options = route.options
            # For a heartbeat, this is the way to have it repeated at every flush.
            if (
                options.repeat_interval_ns < options.group_interval_ns
                and route not in findings.heartbeat_routes
            ):
                text = (
                    "repeat_interval is below group_interval, which then decides when a notification repeats"
                )
                log.warning(text, extra={"attrs": {"route": route.key}})

    def _warn_of_removed(self, previous: PreparedConfig | None, new: PreparedConfig) -> None:
        """Log the alerts that have waited for a receiver which the routes no longer name."""
        for (name, kind, index), hashes in self._parts.context.outbox.inheritance.undelivered.items():
            count = len(hashes)
            if previous is not None and name in previous.pipelines and name not in new.pipelines:
                attrs = {"receiver": name, "integration": f"{kind}[{index}]", "alerts": count}
                text = "Alerts wait for a receiver that the configuration no longer has, those that have ended are lost"
                self._parts.log.warning(text, extra={"attrs": attrs})

    async def backlogs(self) -> Mapping[tuple[str, str, int], bool]:
        """See :func:`amfast.notify.reading.backlogs.backlogs`."""
        mutes = self._parts.queries.mutes
        is_muted = partial(mutes.is_muted, deadline_us=mutes.search_deadline_us())
        return await backlogs(self._parts.context.outbox, is_muted, self._parts.clock)

    def stranded(self) -> Sequence[Stranded]:
        """The incidents that may stay open because their destination has left the configuration."""
        return self._former.stranded()

    def metrics(self) -> Iterator[Family]:
        yield single(
            "alertmanager_config_last_reload_successful",
            "gauge",
            "Whether the last reading of the configuration was a success.",
            float(self._succeeded),
        )
        yield single(
            "alertmanager_config_last_reload_success_timestamp_seconds",
            "gauge",
            "When the configuration in force was read.",
            self._succeeded_at_s,
        )
        if self._in_force is not None:
            config = self._in_force.config
            dispatcher = self._parts.queries.dispatcher
            yield single(
                "alertmanager_config_hash",
                "gauge",
                "Hash of the configuration in force, to compare nodes.",
                float(config.hash),
            )
            yield single(
                "amfast_config_hash",
                "gauge",
                "Hash of the files of --config.file and --config.extra together, to compare nodes.",
                float(config.hash_of_both),
            )
            yield single(
                "amfast_config_unknown_receivers",
                "gauge",
                "Names in the file of --config.extra that no receiver has. What is set for them has no effect.",
                float(len(config.unknown_receivers)),
            )
            yield single(
                "amfast_config_safety_net_holes",
                "gauge",
                "Heartbeats, fallbacks and entries of the file of --config.extra that catch nothing.",
                float(len(self.holes)),
            )
            used = float(self._in_force.routed_receivers)
            yield single("alertmanager_receivers", "gauge", "Receivers that routes name.", used)
            yield single(
                "alertmanager_integrations",
                "gauge",
                "Integrations of receivers that routes name.",
                float(self._in_force.used_integrations),
            )
            rules = float(len(config.inhibit_rules))
            yield single("alertmanager_inhibition_rules", "gauge", "Inhibition rules.", rules)
            now_ns = self._parts.clock.now_ns()
            yield Family(
                "amfast_integration_failing_seconds",
                "gauge",
                "For how long an integration has been failing. One that is not has no series. "
                "Those of one kind that reach one host have the same service_hash.",
                [
                    (
                        (str(each.index), each.config.kind, each.receiver, service_digest(each.config)),
                        max(now_ns - since_ns, 0) / NS,
                    )
                    for each, since_ns in self._failing()
                ],
                ("index", "integration", "receiver", "service_hash"),
            )
            yield from self._parts.context.outbox.metrics()
            if dispatcher is not None:
                yield from dispatcher.metrics()


def _muting_now(
    intervals: IntervalsByName, clock: Clock, active: tuple[str, ...], mute: tuple[str, ...]
) -> tuple[str, ...]:
    return intervals.muting(active, mute, clock.now_ns())


def _render_labels(
    templates: Renderer, external_url: str, flush: Flush
) -> Generator[None, None, tuple[Labels, Sequence[str]]]:
    """Render the route labels of a flush, in steps. Gives the texts and an error for each that has failed."""
    notification = Notification(
        receiver=flush.receiver,
        group_key=flush.group_key,
        group_labels=flush.group_labels,
        route_labels=flush.route_labels,
        alerts=flush.alerts,
        reason="unknown",
        external_url=external_url,
        now_ns=flush.now_ns,
        aggregation=flush.aggregation,
    )
    data = seen.data_of(notification, route_labels_rendered=False)
    labels, failed = yield from steps_of(partial(templates.route_labels, data))
    return labels, [f"{name}: {brief(error)}" for name, error in failed.items()]

"""The daemon's own node on virtual time, without files, peers or sockets, and with receivers that only record."""

import asyncio
import json
import random
from collections.abc import Callable, Collection, Coroutine, Iterable, Sequence
from contextlib import ExitStack, suppress
from copy import replace
from dataclasses import dataclass, field
from itertools import groupby
from operator import attrgetter
from typing import Any, Final, NamedTuple, Self

from amfast._ext.alerts.fingerprint import alert_hash
from amfast._ext.codec.pb import encode_silence
from amfast.cli.flags import Options
from amfast.config.types import Config, IntegrationConfig, Receiver, named
from amfast.daemon.app import App
from amfast.daemon.coordinator import Coordinator, LastingParts
from amfast.daemon.environment import Environment
from amfast.daemon.maintenance import WATCH_INTERVAL_S
from amfast.daemon.own_alerts import Watchers
from amfast.dispatch.flush import Flush
from amfast.dispatch.group import Group
from amfast.dispatch.route import RouteOptions, build_routes
from amfast.model.alert import Alert
from amfast.model.errors import AmfastError
from amfast.model.labels import Labels, format_labels, label_key
from amfast.model.notice import Notice
from amfast.model.notification import Integration, Notification
from amfast.model.pace import DestinationOf
from amfast.model.timestamp import NS, Time, format_nano
from amfast.notify.log.log_keys import Key
from amfast.notify.sending.delivery import DeliveryTarget
from amfast.oncall.windows import was_expired
from amfast.programs.replay.past import AlertChange, Past, with_repeats
from amfast.programs.replay.skipping import FAR_NS, Skipping
from amfast.programs.virtual.defects import listening
from amfast.programs.virtual.disk import VirtualDisk, VirtualFiles
from amfast.programs.virtual.loop import START_NS, ProcessClock, VirtualLoop, VirtualProcess, WallClock
from amfast.receivers.destinations import channel_of
from amfast.receivers.factory import shown_text
from amfast.receivers.only_changes import OnlyChanges
from amfast.runtime.slices import in_steps
from amfast.runtime.tasks import Tasks
from amfast.template import gotime, zones
from amfast.template.rendering import Renderer

_BEFORE_END_NS: Final = NS // 1000
"""A silence is expired this much before its end, as one that has run out can no longer be expired."""

_OPTIONS: Final = Options(
    web_listen_address=(), web_external_url="http://alertmanager.invalid", cluster_listen_address=""
)
_PROGRESS_NS: Final = 1800 * NS


class RecordedNotification(NamedTuple):
    """A notification that would have been sent. Alerts are named by the hashes of their labels."""

    at_ns: int
    whom: str
    """Receiver and integration, such as ``team/slack[0]``."""
    group: str
    firing: tuple[int, ...]
    resolved: tuple[int, ...]
    reason: str = ""
    message: str = ""
    """What people would read, if the node was given a function that renders it."""


class RecordedNotice(NamedTuple):
    """A notice that would have been sent. It is no notification of any alert."""

    at_ns: int
    whom: str
    notice: Notice


class NamedAsOver(NamedTuple):
    """An alert that has got no message of its own, because a notice has named it as over."""

    at_ns: int
    whom: str
    alert: int


@dataclass(slots=True)
class ReplayRecord:
    """What has happened at a node. The alerts include those that the node has raised itself."""

    notifications: list[RecordedNotification] = field(default_factory=list)
    notices: list[RecordedNotice] = field(default_factory=list)
    named: list[NamedAsOver] = field(default_factory=list)
    labels: dict[int, Labels] = field(default_factory=dict)
    fired_ns: dict[int, list[int]] = field(default_factory=dict)
    """The times at which each alert began to fire."""


Deliver = Callable[[str, IntegrationConfig, Notification], str]
"""Makes an attempt for an integration such as ``team/slack[0]``, and gives the message. Raises NotifyError.

It gets the notices too.
"""
FindDestination = Callable[[str, IntegrationConfig, Receiver], DestinationOf | None]
"""Gives the destination of such an integration, whose pace is then kept; None for one of its own without a pace."""


def longest_wait_ns(config: Config) -> int:
    """How long an alert that nothing mutes, or the end of a heartbeat, can wait for its first notification."""
    extras = {receiver.name: receiver.extra for receiver in config.receivers}

    def wait_ns(options: RouteOptions) -> int:
        extra = extras[options.receiver]
        fallback_ns = extra.fallback_after_ns if extra.fallback else 0
        return options.group_wait_ns + options.group_interval_ns + extra.min_age_ns + fallback_ns

    within_ns = max((heartbeat.within_ns for heartbeat in config.extra.expect), default=0)
    return within_ns + max(wait_ns(route.options) for route in build_routes(config.route).walk())


class _ReplayedIntegration:
    """An integration that sends nothing."""

    def __init__(self, node: DryNode, whom: str, index: int, config: IntegrationConfig) -> None:
        self.kind = config.kind
        self.index = index
        self.send_resolved = config.send_resolved
        self._node = node
        self._whom = whom
        self._config = config

    def shown_text(self, notification: Notification) -> str:
        """See :class:`amfast.model.notification.Integration`."""
        return shown_text(self._config, self._node.templates, notification)

    async def notify(self, notification: Notification) -> None:
        """See :class:`amfast.model.notification.Integration`."""
        node = self._node
        message = node.deliver(self._whom, self._config, notification)
        if notification.notice is not None:
            notification.lines_shown = len(notification.notice.lines)
            node.record.notices.append(RecordedNotice(node.now_ns, self._whom, notification.notice))
            return
        alerts = notification.alerts
        node.record.notifications.append(
            RecordedNotification(
                node.now_ns,
                self._whom,
                notification.group_key,
                alerts.firing,
                alerts.resolved,
                notification.reason,
                message,
            )
        )


class DryNode:
    """A node that runs within a ``with``. Its time passes only in :meth:`run_until`.

    ``templates`` render the labels of routes. Without ``skips``, idle flushes are made too, as explain needs them.
    With ``records_listed``, a receiver with ``only_changes`` records what its messages list. Otherwise it records the
    whole group, as the log does. With ``has_disk`` it keeps its files in memory, and can be restarted.
    """

    def __init__(
        self,
        config: Config,
        begin_ns: int,
        *,
        deliver: Deliver = lambda _whom, _config, _notification: "",
        find_destination: FindDestination = lambda _whom, _config, _receiver: None,
        templates: Renderer | None = None,
        skips: bool = True,
        records_listed: bool = False,
        has_disk: bool = False,
    ) -> None:
        self.record = ReplayRecord()
        self.deliver = deliver
        self._find_destination = find_destination
        self._records_listed = records_listed
        self._config = config
        self._begin_ns = begin_ns
        self._loop = loop = VirtualLoop()
        self._wall = wall = WallClock()
        wall.wrong_ns = begin_ns - START_NS
        self.templates = templates or Renderer((), lambda: gotime.GoTime(wall.now_ns(loop), zones.LOCAL))
        self._skips = skips
        self._firing: set[int] = set()
        self._stack = ExitStack()
        self._random = random.Random(0)  # noqa: S311 - a replay is repeatable
        self._machine = VirtualFiles() if has_disk else None
        self._build_process()
        self._coordinator: Coordinator
        self._watchers: Watchers

    def _build_process(self) -> None:
        self._process = VirtualProcess(self._loop)
        self._clock = clock = ProcessClock(self._loop, self._process, self._wall)
        self._skipping = Skipping(clock, self._loop_us) if self._skips else None
        disk = None
        if self._machine is not None:
            disk = VirtualDisk(self._machine, self._process, self._random)
        environment = Environment(take_folder=lambda _folder: -1, disk=disk, run=_at_once, may_block=True)
        self.app = App(_OPTIONS, clock, self._random, environment)
        self._tasks = Tasks(clock)

    @property
    def now_ns(self) -> int:
        return self._clock.now_ns()

    def __enter__(self) -> Self:
        with ExitStack() as stack:
            self._defects = stack.enter_context(listening())
            stack.callback(self._close)
            self.call(self._start())
            self._stack = stack.pop_all()
        return self

    def __exit__(self, kind: object, *_: object) -> None:
        """Raises AmfastError if the node has met a defect, because its notifications then prove nothing."""
        defects = self._defects.lines + self._loop.failures()
        self._stack.close()
        if defects and kind is None:
            raise AmfastError(f"the result is unknown because of a defect of amfast: {defects[0]}")

    def _close(self) -> None:
        self._end_process()
        self._loop.close()

    def _end_process(self) -> None:
        self._process.kill()
        if tasks := asyncio.all_tasks(self._loop):
            self._loop.run_until_complete(asyncio.wait(tasks))
        self.app.store.close()

    async def _start(self) -> None:
        config = _sending_nothing(self._config)
        self._coordinator, self._watchers = await self.app.start_dry(
            config, self._adapted, has_files=self._machine is not None
        )
        self._watch()
        await self.app.on_call.begin(self._tasks, None, self.app.store.changed)
        await self._watchers.begin(self._tasks, lambda: True)
        self._tasks.every(_OPTIONS.alerts_gc_interval_s, self._collect)

    def _adapted(self, parts: LastingParts) -> LastingParts:
        self._queries = parts.queries
        parts.context.outbox.on_named = self._on_named
        return replace(
            parts,
            load_templates=lambda _config: self.templates,
            dry_targets=self._dry_targets,
            on_concluded=None if self._skipping is None else self._on_concluded,
        )

    def _on_named(self, key: Key, hashes: Collection[int]) -> None:
        _, receiver, kind, index = key
        whom = f"{receiver}/{kind}[{index}]"
        self.record.named += [NamedAsOver(self.now_ns, whom, hashed) for hashed in sorted(hashes)]

    def _on_concluded(self, group: Group, flush: Flush) -> None:
        if self._skipping is not None:
            self._tasks.begin(self._skipping.on_concluded(group, flush))

    def _dry_targets(self, receiver: Receiver) -> list[DeliveryTarget]:
        targets = []
        only_changes = receiver.extra.only_changes
        for whom, index, config in named(receiver):
            integration: Integration = _ReplayedIntegration(self, whom, index, config)
            if self._records_listed and only_changes:
                integration = OnlyChanges(integration)
            destination = self._find_destination(whom, config, receiver)
            target = DeliveryTarget(
                integration, destination=destination, channel=channel_of(config, self.templates)
            )
            targets.append(target.with_keys(receiver.extra, config))
        return targets

    async def _collect(self) -> None:
        """Forget as a running node does, or a test could pass by an acknowledgement that is long gone."""
        await self.app.store.collect_garbage()
        await in_steps(self.app.silences.collecting(), self._clock.pause)

    def _watch(self) -> None:
        """Follow the changes of alerts and silences under the configuration in force."""
        self.app.store.record(self._on_posted)
        if (skipping := self._skipping) is not None:
            skipping.follow(self._coordinator.dispatcher, self._config.inhibit_rules)
            self.app.silences.on_change = lambda _record: skipping.wake_all()
            for stored in self.app.store:
                skipping.on_change(stored.labels)

    def _on_posted(self, posted: Sequence[tuple[bool, Alert]]) -> None:
        record, now_ns = self.record, self.now_ns
        for _, alert in posted:
            hashed = alert_hash(alert.labels)
            if alert.resolved_at(now_ns):
                self._firing.discard(hashed)
            elif hashed not in self._firing:
                self._firing.add(hashed)
                record.labels[hashed] = alert.labels
                record.fired_ns.setdefault(hashed, []).append(now_ns)
            if self._skipping is not None:
                self._skipping.on_change(alert.labels)

    # What the caller does

    def call[T](self, work: Coroutine[Any, Any, T]) -> T:
        """Have the node do something now."""
        return self._loop.run_until_complete(self._process.spawn(work))

    def run_until(self, wall_ns: int, on_progress: Callable[[int], object] | None = None) -> None:
        """Let time pass. ``on_progress`` is called now and then with the time that is reached."""
        steps = range(self.now_ns + _PROGRESS_NS, wall_ns, _PROGRESS_NS) if on_progress else ()
        for step_ns in (*steps, wall_ns):
            self._loop.at(self._loop_us(step_ns), self._loop.stop)
            self._loop.run_forever()
            if on_progress is not None:
                on_progress(step_ns)

    def play(self, past: Past) -> None:
        """Take the silences, and have each change of an alert arrive at its time."""
        if past.silences:
            self.call(self._take_silences(past))
        moments = groupby(past.changes, attrgetter("at_ns"))

        def post(changes: Iterable[AlertChange]) -> None:
            """Post, and wait for the next change. A task that sleeps again and again would cost twice as much."""
            if bodies := [_body(change, self._config.global_.resolve_timeout_ns) for change in changes]:
                self.app.store.post(json.dumps(bodies).encode(), resolve_timeout_ns=0)
                if self.now_ns < past.begin_ns + NS:  # These alerts have fired before the replay began.
                    self.app.store.episodes.assume_starts()
            with suppress(StopIteration):
                at_ns, following = next(moments)
                self._loop.call_at(self._loop_us(at_ns) / 1e6, post, list(following))

        self._process.run(post, ())

    async def _take_silences(self, past: Past) -> None:
        """Store each silence as if it had been written before it began, and expire it when somebody did.

        To be expired is not the same as to run out: it ends a recurring silence, and can undo an acknowledgement.
        This needs the event loop, as a large silence is read by a task.
        """
        silences = self.app.silences
        for silence in past.silences:
            updated_ns = silence.starts_at_ns - 1
            if was_expired(silence):
                expiry_ns = silence.ends_at_ns - _BEFORE_END_NS
                if expiry_ns > self.now_ns:
                    self._loop.call_at(self._loop_us(expiry_ns) / 1e6, silences.expire, silence.id)
                else:
                    updated_ns = silence.ends_at_ns
            silences.merge(
                encode_silence(replace(silence, updated_at_ns=updated_ns), silence.ends_at_ns + FAR_NS)
            )

    def take_log(self, entries: bytes) -> None:
        """Begin with the entries of a notification log, as a node does that takes the place of another."""

        async def merge() -> None:
            self.app.nflog.merge(entries)

        self.call(merge())

    def mute_of(self, labels: Labels, receiver: str) -> str:
        """What mutes such an alert for a receiver now, in words; empty if nothing does."""
        mutes, now_ns = self._queries.mutes, self.now_ns
        if silence_ids := mutes.active(mutes.matching(labels, label_key(labels))):
            return f"silenced by {silence_ids[0]}"
        if (verdict := mutes.inhibitor.verdict(labels, now_ns=now_ns)) is not None:
            return f"inhibited by {format_labels(verdict[1].labels)}"
        by_route = [
            self._queries.intervals.muting(route.active_time_intervals, route.mute_time_intervals, now_ns)
            for route in self._coordinator.routes.match(labels)
            if route.options.receiver == receiver
        ]
        return f"muted by the time interval {', '.join(by_route[0])}" if by_route and all(by_route) else ""

    def reload(self, config: Config) -> None:
        """Put another configuration in force, as the daemon does."""
        self.call(self._reload(config))

    async def _reload(self, config: Config) -> None:
        if self._skipping is not None:
            self._skipping.is_reloading = True
            self._skipping.wake_all()  # The new groups take over the timers of the old ones.
        self._config = config
        await self._coordinator.apply(_sending_nothing(config))
        self._watch()

    def restart(self) -> None:
        """Stop in order, and start a new process on the files. All changes given to :meth:`play` must be over."""
        self.call(self._stop())
        self._end_process()
        self._build_process()
        self.call(self._start())

    async def _stop(self) -> None:
        if self._skipping is not None:
            self._skipping.is_reloading = True
            self._skipping.wake_all()  # The file of alerts has to get the regular times of the groups.
        await self._watchers.note_reports()
        await self._tasks.cancel()
        await self.app.stop()

    def assume_heartbeats(self) -> None:
        """After the next check, take the heartbeats that are not missing to go on."""
        self._loop.call_later(WATCH_INTERVAL_S + 1, self._watchers.assume_heartbeats)

    def leave_out_repeats(self) -> None:
        """From now on, flush only for alerts that were not notified yet. Days then cost next to nothing."""
        self._tasks.cancel_soon()
        if self._skipping is not None:
            self._skipping.has_repeats = False

    def _loop_us(self, wall_ns: int) -> int:
        """The time on the event loop's clock, rounded up. At an earlier time, an end would still lie ahead."""
        return (wall_ns - self._begin_ns) // 1000 + 1


def replay(config: Config, past: Past) -> list[RecordedNotification]:
    """All notifications that a node with this configuration would have sent, in order."""
    with DryNode(config, past.begin_ns) as node:
        node.play(replace(past, changes=with_repeats(past.changes)))
        node.run_until(past.end_ns)
    return node.record.notifications


def _sending_nothing(config: Config) -> Config:
    """The configuration without its traces, and without the search for typos, whose warnings nobody would see."""
    return replace(config, tracing=None, located_templates=())


async def _at_once[T](work: Callable[[], T], /) -> T:
    return work()


def _body(change: AlertChange, resolve_timeout_ns: int) -> dict[str, object]:
    """A firing alert is given an end that never comes. Its real end is posted at its time.

    An expiry that ``resolve_timeout`` can have caused is posted without an end, so that the node takes it for one.
    """
    ends_ns = change.at_ns + FAR_NS if change.ends_ns is None else change.ends_ns
    body: dict[str, object] = {
        "labels": change.labels,
        "annotations": change.annotations,
        "generatorURL": change.generator_url,
        "startsAt": format_nano(Time(min(change.starts_ns, ends_ns))),
    }
    has_expired = change.ends_ns is not None and not change.is_resolution
    # The history rounds both times to milliseconds.
    if not (has_expired and ends_ns - change.starts_ns > resolve_timeout_ns - NS):
        body["endsAt"] = format_nano(Time(ends_ns))
    return body

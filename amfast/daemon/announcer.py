"""Tells the channels that were notified of some alerts who has acknowledged them (``announce_acknowledgements``).

Only the node that has taken the request does that, so the nodes need not agree on anything. The notification log says
which channels were told, whichever node has told them.
"""

import asyncio
from collections import defaultdict
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping, Sequence
from contextlib import ExitStack
from copy import replace
from typing import Final, NamedTuple

from amfast._ext.alerts.fingerprint import alert_hash, label_fingerprint
from amfast.alerts.episodes import Episodes
from amfast.dispatch.dispatcher import Dispatcher
from amfast.dispatch.flush import DetachedGroup
from amfast.dispatch.route import Route
from amfast.dispatch.snapshots import take_snapshot
from amfast.model.flush_alerts import only
from amfast.model.labels import Labels
from amfast.model.notification import Notification
from amfast.model.severity import is_critical
from amfast.model.silence import Silence
from amfast.notify.log.record import Record
from amfast.notify.pipeline import Pipeline
from amfast.notify.reading.channel_groups import supposed_notification
from amfast.notify.reading.receipts import of_present_episodes, receipts_of
from amfast.notify.reading.supposed_group import StandingClock, supposed_group
from amfast.notify.sending.delivery import Delivery
from amfast.notify.sending.message import kept_texts
from amfast.notify.sending.replies import Replies, Reply
from amfast.oncall.announcements import Announcement, notice_of
from amfast.read_side.queries.alert_queries import AlertQueries
from amfast.runtime.clock import Clock
from amfast.runtime.slices import in_steps

_GATHER_S: Final = 1.0
"""The web UI changes each silence of an acknowledgement by a request of its own. They come within this time."""
_Acknowledged = Mapping[int, tuple[Labels, Silence]]
"""Alerts by their hashes, each with its acknowledgement."""


class _Told(NamedTuple):
    """The alerts of one group of which one integration was told."""

    route: Route
    pipeline: Pipeline
    delivery: Delivery
    record: Record
    hashes: frozenset[int]
    labels: Labels
    """Those of one of the alerts."""

    @property
    def kept(self) -> dict[str, str]:
        """What the integration has noted of the group's messages, such as their thread."""
        return {} if self.record.entry is None else kept_texts(self.record.entry.receiver_data)


class Announcer:
    """``alerts_of`` gives the alerts that an acknowledgement covers."""

    def __init__(
        self,
        queries: AlertQueries,
        episodes: Episodes,
        alerts_of: Callable[[Silence], Awaitable[Sequence[Labels]]],
        clock: Clock,
    ) -> None:
        self._queries = queries
        self._episodes = episodes
        self._alerts_of = alerts_of
        self._clock = clock
        self._replies = Replies()
        self._gathering: list[Announcement] = []
        self._in_order = asyncio.Lock()
        """The line that takes an acknowledgement back must not overtake the one that announces it."""

    async def announce(self, announcement: Announcement, since_us: int) -> None:
        """Send the lines for a request that was taken at a monotonic time."""
        if self._gathering and (joined := self._gathering[-1].joined(announcement)):
            self._gathering[-1] = joined
            return
        self._gathering.append(announcement)
        await self._clock.sleep(_GATHER_S)
        announcement = self._gathering.pop(0)
        with ExitStack() as held:
            async with self._in_order:
                await self._clock.queue_up()
                await self._queries.wait_loaded()
                if (dispatcher := self._queries.dispatcher) is None:
                    return
                lines = [line async for line in self._lines(announcement, dispatcher, held)]
            await asyncio.gather(*[self._replies.send(line, since_us) for line in lines])

    async def _lines(
        self, announcement: Announcement, dispatcher: Dispatcher, held: ExitStack
    ) -> AsyncIterator[Reply]:
        """One notice for each channel, with an integration that reaches it. It is valid until ``held`` is closed."""
        alerts: dict[int, tuple[Labels, Silence]] = {}
        for silence, covered in announcement.acknowledgements:
            for labels in await self._alerts_of(silence) if covered is None else covered:
                alerts[alert_hash(labels)] = labels, silence
                await self._clock.pause()
        by_channel: dict[bytes, list[_Told]] = defaultdict(list)
        async for told in self._told(alerts, dispatcher):
            channel = told.delivery.announcing_channel
            if callable(channel):
                with ExitStack() as briefly:
                    channel = channel(await self._notification(told, dispatcher, briefly))
            if channel is not None:
                by_channel[channel].append(told)
        for channel, groups in by_channel.items():
            hashes = frozenset[int]().union(*[told.hashes for told in groups])
            # The line goes into a thread only if that is about all its alerts. Otherwise most would miss it there.
            threads = [told for told in groups if told.hashes == hashes and told.kept]
            told = (threads or groups)[0]
            notice = notice_of(announcement, [alerts[hashed] for hashed in hashes], self._clock.now_ns())
            notification = await self._notification(told, dispatcher, held)
            notification = replace(notification, notice=notice, kept=told.kept if threads else {})
            yield Reply(
                told.delivery, channel, notification, any(is_critical(alerts[each][0]) for each in hashes)
            )

    async def _told(self, alerts: _Acknowledged, dispatcher: Dispatcher) -> AsyncIterator[_Told]:
        """Find the integrations that announce, and that have got some of the alerts in their present episodes."""
        pipelines = dict(dispatcher.pipelines())
        by_group: dict[tuple[Route, tuple[str, ...]], list[int]] = defaultdict(list)
        began_ns, starts_ns = dict.fromkeys(alerts, 0), {}
        for hashed, (labels, _) in alerts.items():
            for route in dispatcher.root.match(labels):
                by_group[route, route.group_values(labels)].append(hashed)
            if (alert := self._episodes.alert(label_fingerprint(labels))) is not None:
                began_ns[hashed], starts_ns[hashed] = alert.episode_began_ns, alert.starts_at_ns
            await self._clock.pause()
        for (route, values), hashes in by_group.items():
            if not isinstance(pipeline := pipelines[route.options.receiver], Pipeline):
                continue
            for delivery in pipeline.all_deliveries:
                if delivery.announcing_channel is None:
                    continue
                key = delivery.key_of(route.group_key(route.group_labels(values)), route.options.receiver)
                receipts = receipts_of(delivery, key, hashes)
                if got := frozenset[int]().union(
                    *[of_present_episodes(delivery, receipt, began_ns, starts_ns) for receipt in receipts]
                ):
                    record = delivery.context.nflog.record_of(key)
                    yield _Told(route, pipeline, delivery, record, got, alerts[min(got)][0])
            await self._clock.pause()

    async def _notification(self, told: _Told, dispatcher: Dispatcher, held: ExitStack) -> Notification:
        """A notification like the group's last one, so that templates choose the same address for it."""
        route, pipeline, clock = told.route, told.pipeline, self._clock
        now_ns = clock.now_ns()
        group = dispatcher.group_of(route, told.labels)
        if group is None or not len(group.rows):
            # The alerts are in a gap of their episodes, and their group has ended.
            standing = StandingClock(clock, now_ns)
            group = held.enter_context(supposed_group(told.labels, route, pipeline, standing))
        alerts = (await in_steps(take_snapshot(group.rows, now_ns), clock.pause)).alerts()
        sent = only(alerts, told.hashes.union(told.record.firing)) or alerts
        return await supposed_notification(
            dispatcher, route, told.delivery, group.flush_at(now_ns, sent, DetachedGroup())
        )

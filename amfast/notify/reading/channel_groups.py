"""Finds the alerts of one channel among all groups, for the notice of a storm (``sending/storm_draft.py``)."""

from collections.abc import Awaitable, Callable, Collection, Iterator
from copy import replace
from functools import partial
from typing import Final

from amfast.dispatch.dispatcher import Dispatcher
from amfast.dispatch.flush import DetachedGroup, Flush
from amfast.dispatch.route import Route
from amfast.dispatch.snapshots import take_snapshot
from amfast.model.duration import format_duration
from amfast.model.flush_alerts import Alerts, only
from amfast.model.notification import ESCALATION_LABEL, Notification, receiver_seen
from amfast.notify.decision.case import View
from amfast.notify.fallback.receiver import FOR_LABEL
from amfast.notify.log.fallback_names import notified_and_owner
from amfast.notify.log.log_keys import Key
from amfast.notify.pipeline import Pipeline
from amfast.notify.sending.delivery import Delivery
from amfast.notify.sending.storm_draft import ChannelAlert, ChannelGroup
from amfast.runtime.clock import Clock
from amfast.runtime.pausing import steps_of
from amfast.runtime.slices import in_steps

_CHANNELS_KEPT_S: Final = 10.0
"""The channel that a template has chosen for a group is remembered for this long.

A storm may fill a hundred channels at once, and each of their notices would render that template for every group.
"""
_MakeNotification = Callable[[], Awaitable[Notification]]


async def supposed_notification(
    dispatcher: Dispatcher, route: Route, delivery: Delivery, flush: Flush
) -> Notification:
    """A notification of some alerts as a flush would make it now, so that templates render the same for it."""
    context = delivery.context
    route_labels = flush.route_labels
    if route.options.labels_are_templates:
        route_labels, _ = await in_steps(dispatcher.render_labels(flush), context.clock.pause)
    receiver, owner = notified_and_owner(delivery.logged_as or flush.receiver)
    if delivery.logged_as:
        route_labels = {**route_labels, FOR_LABEL: receiver_seen(owner)}
    if isinstance(pipeline := dispatcher.pipeline_of(route), Pipeline) and (
        min_age_ns := pipeline.min_age_ns
    ):
        route_labels = {**route_labels, ESCALATION_LABEL: format_duration(min_age_ns)}
    route_labels = dict(sorted(route_labels.items()))
    return Notification(
        receiver,
        flush.group_key,
        flush.group_labels,
        route_labels,
        flush.alerts,
        "unknown",
        context.external_url,
        flush.now_ns,
        aggregation=route.aggregation,
    )


class GroupsByChannel:
    """Visits the groups that notify a channel.

    ``dispatcher`` is a function that gives the current dispatcher, because each reload makes a new one.
    """

    def __init__(self, dispatcher: Callable[[], Dispatcher | None], clock: Clock) -> None:
        self._dispatcher = dispatcher
        self._clock = clock
        self._chosen: dict[Key, bytes] = {}
        """The channels that templates have lately chosen, by the keys of groups."""

    async def visit(
        self, channel: bytes, waiting: Collection[Key], visitor: Callable[[ChannelGroup], Awaitable[None]]
    ) -> bool:
        """Call ``visitor`` with each group of a channel. False if some may be missing because of a reload meanwhile.

        The notifications with the keys in ``waiting`` are known to go to that channel.
        """
        if (dispatcher := self._dispatcher()) is None:
            return False
        clock = self._clock
        pipelines = {
            name: each for name, each in dispatcher.pipelines().items() if isinstance(each, Pipeline)
        }
        deliveries = {
            receiver: [each for each in pipeline.all_deliveries if _may_notify(each, channel)]
            for receiver, pipeline in pipelines.items()
        }
        for group in dispatcher.groups():
            for delivery in deliveries.get(group.rows.receiver, ()):
                key = delivery.key_of(group.key, group.rows.receiver)
                if group.rows.is_closed or (key not in waiting and self._chosen.get(key, channel) != channel):
                    continue
                snapshot = await in_steps(take_snapshot(group.rows, clock.now_ns()), clock.pause)
                flush = group.flush_at(snapshot.now_ns, snapshot.alerts(), DetachedGroup())
                alerts, listed, unsent = await _counted(pipelines[group.rows.receiver], delivery, flush)
                # The real notification shows undelivered alerts as firing even if they have resolved. This one does
                # too, or it would miss the names that a template shows only for firing alerts.
                sent = (alerts or unsent).as_firing(delivery.record(flush).undelivered)
                notification = partial(
                    supposed_notification, dispatcher, group.route, delivery, replace(flush, alerts=sent)
                )
                if sent and (
                    key in waiting or await self._channel_of(key, delivery, notification) == channel
                ):
                    described = _described(alerts, listed), _described(unsent, frozenset())
                    texts = partial(_shown_texts, delivery, notification)
                    await visitor(ChannelGroup(key, flush.receiver, *described, texts))
            await clock.pause()
        return dispatcher is self._dispatcher()

    async def _channel_of(self, key: Key, delivery: Delivery, notification: _MakeNotification) -> bytes:
        if not callable(delivery.channel):
            return delivery.channel
        channel = delivery.channel(await notification())
        if not self._chosen:
            self._clock.call_later(_CHANNELS_KEPT_S, self._chosen.clear)
        self._chosen[key] = channel
        return channel


def _may_notify(delivery: Delivery, channel: bytes) -> bool:
    return delivery.role.has_storm_notices and (callable(delivery.channel) or delivery.channel == channel)


async def _shown_texts(delivery: Delivery, make_notification: _MakeNotification) -> tuple[str, str]:
    """See :attr:`amfast.notify.sending.storm_draft.ChannelGroup.shown_texts`."""
    notification = await make_notification()
    empty = replace(notification, alerts=notification.alerts.first(0), group_labels={}, group_key="")
    shown_text = delivery.integration.shown_text
    render = steps_of(lambda: (shown_text(notification), shown_text(empty)))
    return await in_steps(render, delivery.context.clock.pause)


async def _counted(
    pipeline: Pipeline, delivery: Delivery, flush: Flush
) -> tuple[Alerts, frozenset[int], Alerts]:
    """The alerts of a group that a notice counts, the hashes of those that are ``is_listed``, and the ``unsent`` ones.

    An alert that was notified as firing counts while it fires, even under a mute, because a silence is no recovery.
    A resolved alert counts only until the channel is notified of its resolution.
    """
    context, alerts, view = delivery.context, flush.alerts, View(flush, flush.alerts)
    for stage in pipeline.stages:
        if stage.is_mute:
            await stage.run(view)
    unmuted = view.alerts
    if context.report_gaps is not None and context.report_gaps.may_concern(alerts):
        # An alert that has expired unconfirmed may still be firing.
        alerts = alerts.as_firing(await context.report_gaps.find(alerts, context.clock))
    record = delivery.record(flush)
    notified, firing = record.notified, frozenset(alerts.firing)
    known = record.undelivered | (notified if delivery.role.send_resolved else notified & firing)
    listed = known.intersection(unmuted.hashes)
    counted = listed | (notified & firing)
    # A fallback and an escalation step get only some alerts of a group, so they count only those that they know of.
    if not (delivery.role.fallback_for or pipeline.min_age_ns):
        counted |= firing.intersection(unmuted.hashes)
    return only(alerts, counted), listed, only(alerts, firing - counted)


def _described(alerts: Alerts, listed: frozenset[int]) -> Iterator[ChannelAlert]:
    labels = zip(alerts.hashes, alerts.values_of("alertname"), alerts.values_of("severity"), strict=True)
    for position, (alert_hash, name, severity) in enumerate(labels):
        yield ChannelAlert(alert_hash, name, severity, alerts.has_ended(position), alert_hash in listed)

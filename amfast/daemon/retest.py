"""Sends a test alert through the integrations of a receiver that are failing, since only a delivery ends that.

A quiet receiver, or a fallback, may not get a real alert for months after its service was mended.
"""

import asyncio
from typing import Final

from amfast.daemon import sample_alerts
from amfast.daemon.coordinator import Coordinator
from amfast.dispatch.route import Route
from amfast.events import Delivered, GroupInfo, Recording, warning_details
from amfast.model.entry_kinds import TEST_REASON
from amfast.model.errors import drop_frames
from amfast.model.labels import Labels, format_labels, make_labels
from amfast.model.notification import ANSWER_S, Notification, NotifyError
from amfast.notify.decision.case import FIRST
from amfast.notify.health.attempt import Attempt
from amfast.notify.health.failed_addresses import FailedAddress
from amfast.notify.sending.delivery import Delivery
from amfast.runtime.clock import Clock
from amfast.runtime.pausing import steps_of
from amfast.runtime.slices import in_steps
from amfast.template.data import data_of
from amfast.web.ports import Retested

_ANSWER_S: Final = 25
_PAUSE_S: Final = 1.5
"""The resolution waits this long, as many services take one message a second."""
_OVERDUE: Final = "a real notification is still overdue until its group is next due"
_GROUP_KEY: Final = 'test:{alertname="TestAlert"}'
"""No route makes such a key, so the test neither joins nor closes a real incident."""


class Retests:
    """Tests receivers again when somebody asks for it."""

    def __init__(
        self, coordinator: Coordinator, recording: Recording, clock: Clock, external_url: str
    ) -> None:
        self._coordinator = coordinator
        self._recording = recording
        self._clock = clock
        self._external_url = external_url
        self._turn = asyncio.Lock()
        """Requests go one after the other, so that a second one finds the failure ended and sends nothing."""

    async def retest(self, receiver: str, labels: Labels) -> list[Retested]:
        """Try each failing integration of a receiver once, with further labels. Raises AmfastError for wrong ones."""
        # Wrong labels are refused before anything is sent.
        sample_alerts.alerts_of(sample_alerts.body_of(labels, {}), self._clock.now_ns())
        async with self._turn:
            retests = [
                self._retest(delivery, labels)
                for delivery in self._coordinator.deliveries(receiver)
                if delivery.health.failing() or any(delivery.health.unproven())
            ]
            return await asyncio.gather(*retests)

    async def _retest(self, delivery: Delivery, extra_labels: Labels) -> Retested:
        health = delivery.health
        name = health.name
        addresses = _addresses(delivery)
        address = next((failed for failed in addresses if _agree(failed.labels, extra_labels)), None)
        outage = health.outage or health.unproven_outage
        if (failure := address or outage or next(iter(addresses), None)) is None:
            return Retested(*name[1:], f"nothing was sent, as {_OVERDUE}")
        is_fixed = health.has_one_address(delivery.destination)
        labels = extra_labels if is_fixed else _with_labels_of_group(extra_labels, failure.group_key)
        route = self._route_of(name[0], failure.group_key, labels)
        is_same_address = True
        if address is not None:
            labels, is_same_address = await self._labels_for(address, name[0], route, delivery, labels)
        body = sample_alerts.body_of(labels, {})
        if error := await self._send(name[0], route, delivery, body):
            # An address that is still dead, among many, keeps its warning and does not begin an outage.
            if address is None or health.untried_outage:
                health.on_retest_failed(failure.group_key, error)
            return Retested(*name[1:], error)
        health.on_retest_delivered()
        warnings = [health.flaw]
        if not is_fixed:
            tried = format_labels(labels)
            warnings.append(
                f"templates choose its address, and only that of a TestAlert with {tried} was tried"
            )
        if address is not None and delivery.failed_addresses is not None and not is_same_address:
            delivery.failed_addresses.forget(address.digest)
            warnings.append("labels alone do not lead to the address that has failed, so check that by hand")
        if untried := ", ".join(format_labels(failed.labels) for failed in _addresses(delivery)):
            warnings.append(f"the address for {untried} has failed too, which a further retest tries")
        if delivery.integration.send_resolved:
            await self._clock.sleep(_PAUSE_S)
            resolved = sample_alerts.resolved(body, self._clock.now_ns())
            if error := await self._send(name[0], route, delivery, resolved):
                warnings.append(f"its resolution has failed, so close its incident by hand: {error}")
        still_failing = health.failing()
        error = f"the test alert has arrived, but {_OVERDUE}" if still_failing else ""
        return Retested(*name[1:], error, "; ".join(filter(None, warnings)))

    async def _labels_for(
        self, address: FailedAddress, receiver: str, route: Route, delivery: Delivery, labels: Labels
    ) -> tuple[Labels, bool]:
        """Add as few labels of a failed notification as lead to its address, and say whether any do.

        A test should not look like the real alert, so its name is taken last.
        """
        unnamed = {name: value for name, value in address.labels.items() if name != "alertname"}
        for added in ({}, unnamed, address.labels):
            tried = make_labels({**added, **labels})
            notification = await self._notification(receiver, route, sample_alerts.body_of(tried, {}))
            if (
                delivery.failed_addresses
                and delivery.failed_addresses.digest_of(notification) == address.digest
            ):
                return tried, True
        return make_labels({**unnamed, **labels}), False

    def _route_of(self, receiver: str, group_key: str, labels: Labels) -> Route:
        """The route of the group that has failed, unless the given labels contradict its key."""
        root = self._coordinator.routes
        if sample_alerts.labels_in_key(group_key).items() <= labels.items():
            # The route of a fallback's group leads to another receiver.
            routes = [route for route in root.walk() if group_key.startswith(f"{route.key}:")]
            if routes:
                return max(routes, key=lambda route: route.options.receiver == receiver)
        return sample_alerts.route_to(receiver, root, labels)

    async def _send(self, receiver: str, route: Route, delivery: Delivery, body: bytes) -> str:
        """Make one attempt, which the API shows as the last, and return its error."""
        notification = await self._notification(receiver, route, body)
        integration = delivery.integration
        health = delivery.health
        attempt = Attempt()
        began_us = self._clock.monotonic_us()
        health.begin(_GROUP_KEY, attempt, began_us)
        ANSWER_S.set(_ANSWER_S)
        try:
            async with asyncio.timeout(_ANSWER_S):
                await integration.notify(notification)
        except NotifyError as error:
            drop_frames(error)
            attempt.error = str(error)
        except TimeoutError:
            attempt.error = f"no answer within {_ANSWER_S} s"
        finally:
            attempt.took_us = self._clock.monotonic_us() - began_us
            health.forget(_GROUP_KEY)
        if attempt.error:
            return attempt.error
        health.flaw = notification.trouble
        if delivery.failed_addresses is not None:
            delivery.failed_addresses.note_delivery(notification)
        if (to_history := self._recording.to_history) is not None:
            group = GroupInfo(_GROUP_KEY, notification.group_labels, receiver, name=(_GROUP_KEY, ()))
            whom = (integration.kind, integration.index)
            alerts = notification.alerts
            details = warning_details(notification.trouble) if notification.trouble else b""
            to_history(Delivered(group, *whom, TEST_REASON, alerts.firing, alerts.resolved, details=details))
        return ""

    async def _notification(self, receiver: str, route: Route, body: bytes) -> Notification:
        """Templates may choose an address by labels, so the group has those of the alert and of its route."""
        now_ns = self._clock.now_ns()
        alerts = sample_alerts.alerts_of(body, now_ns)
        labels = next(iter(alerts)).labels
        notification = Notification(
            receiver=receiver,
            group_key=_GROUP_KEY,
            group_labels=labels,
            route_labels=route.options.labels,
            alerts=alerts,
            reason=FIRST,
            external_url=self._external_url,
            now_ns=now_ns,
            aggregation=route.aggregation,
        )
        if route.options.labels_are_templates and (templates := self._coordinator.templates) is not None:
            data = data_of(notification, route_labels_rendered=False)
            rendering = steps_of(lambda: templates.route_labels(data))
            notification.route_labels, _ = await in_steps(rendering, self._clock.pause)
        return notification


def _with_labels_of_group(labels: Labels, group_key: str) -> Labels:
    return make_labels({**sample_alerts.labels_in_key(group_key), **labels})


def _addresses(delivery: Delivery) -> list[FailedAddress]:
    if delivery.failed_addresses is None:
        return []
    return delivery.failed_addresses.listed()


def _agree(labels: Labels, other_labels: Labels) -> bool:
    """Whether no label has two values."""
    return all(other_labels.get(name, value) == value for name, value in labels.items())

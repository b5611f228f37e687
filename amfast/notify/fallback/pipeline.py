"""The pipeline of a receiver that has a fallback. Its overrides are all the points at which the fallback joins."""

from collections.abc import Sequence
from typing import override

from amfast._ext.codec.pb import EntryFields
from amfast.dispatch.flush import Flush
from amfast.model.flush_alerts import Alerts
from amfast.model.labels import Labels
from amfast.notify.decision.case import View
from amfast.notify.fallback.receiver import Fallback, FallbackSettings
from amfast.notify.fallback.reconciler import offer_to_fallback, wake_fallback
from amfast.notify.log.record import Hashes
from amfast.notify.pipeline import Pipeline
from amfast.notify.sending.delivery import DeliveryTarget
from amfast.notify.sending.delivery_context import DeliveryContext
from amfast.notify.sending.reconciler import Reconciler
from amfast.notify.stages.stage import Muters


class FallbackPipeline(Pipeline):
    def __init__(
        self,
        muters: Muters,
        integrations: Sequence[DeliveryTarget],
        context: DeliveryContext,
        min_age_ns: int,
        settings: FallbackSettings,
    ) -> None:
        self._settings = settings
        super().__init__(muters, integrations, context, min_age_ns)

    @override
    def _add_deliveries(self) -> None:
        self.fallback = Fallback(self._settings, self.deliveries, self.context, self._delivery_class)
        self.all_deliveries += self.fallback.deliveries
        self.extensions += (self.fallback.primary_rules,)

    @override
    def _new_view(self, flush: Flush) -> View:
        view = super()._new_view(flush)
        self.fallback.prepare(view)
        return view

    @override
    def _hand_over(self, view: View, least_wait_us: int) -> int:
        start_us = super()._hand_over(view, least_wait_us)
        offer_to_fallback(self.fallback, self, view, start_us)
        return start_us

    @override
    def on_progress(self, reconciler: Reconciler) -> None:
        wake_fallback(reconciler)

    @override
    def on_peer_entry(self, entry: EntryFields) -> None:
        self.fallback.on_peer_entry(entry)

    @override
    def _retried(self, alerts: Alerts, _flush: Flush, /) -> Hashes:
        """The fallback is also due for the alerts that have joined the retries."""
        return frozenset(alerts.hashes)

    @override
    def _undelivered(self, flush: Flush) -> Hashes:
        return super()._undelivered(flush) if flush.only_for else self.fallback.never_arrived(flush.group_key)

    @override
    def wants_flap(self, group_key: str, labels: Labels, /, *, is_rested: bool) -> bool:
        return super().wants_flap(group_key, labels, is_rested=is_rested) or self.fallback.is_in_charge(
            group_key
        )

    @override
    def wants_flush_at_start(self, group_key: str, /) -> bool:
        """A mute may have stopped the last notification, and only a flush has the node watch for its end."""
        return bool(self.fallback.never_arrived(group_key))

"""The way of a flush to one integration: wait one's turn, ask the log, send with retries, write the log."""

from __future__ import annotations

from collections.abc import Awaitable, Callable

from amfast._ext.codec.pb import EntryFields
from amfast._ext.delivery import PendingNotification, Telling
from amfast.events import Notified
from amfast.model.flush import STAGGER, Flush
from amfast.model.flush_alerts import Alerts
from amfast.model.notification import Notification
from amfast.notify.cached_flush import CachedFlush, cache_of
from amfast.notify.pending_resolved import Key
from amfast.notify.receiver_data import texts_in, with_texts
from amfast.notify.retries import RetryingDelivery

Renew = Callable[[Flush], Awaitable[tuple[Flush, Alerts]]]
"""Gives a flush and its alerts as they are now."""


class Delivery(RetryingDelivery):
    """One integration's part of the pipeline."""

    async def _wait_for_turn(
        self, flush: Flush, alerts: Alerts, renew: Renew | None, wait_s: float
    ) -> frozenset[int]:
        """The peers before us in the order get their time to send and to tell us of it.

        Who then has something to say looks again a little later whether it still has: what it saw before may be older
        than what the others have told meanwhile. Nobody speaks for that reason alone.
        """
        clock = self.context.clock
        waited_s = (clock.monotonic_us() - flush.began_us) / 1e6 if flush.began_us else 0.0
        await clock.sleep(max(wait_s - waited_s, 0.0))
        news = self._news(flush, alerts)
        if news is not None and renew is not None:
            await clock.sleep(wait_s * STAGGER)
            flush, alerts = await renew(flush)
            news = self._news(flush, alerts)
        if news is None:
            return self._end(flush)
        return await self.tell(self._telling(flush, alerts, news, renew))

    async def tell(self, telling: Telling) -> frozenset[int]:
        """Notify, and write the log. Who is about to try again looks again if somebody else has written it."""
        while telling.notification is not None and not await self._retry(telling):
            flush, alerts, renew = telling.flush, telling.alerts, telling.renew
            if renew is not None:
                flush, alerts = await renew(flush)
            news = self._news(flush, alerts)
            if news is None:
                return self._end(flush)
            telling = self._telling(flush, alerts, news, renew)
        settled = self._succeed(telling)
        return self.owed(telling.flush) if settled is None else await self._settle(telling.flush, settled)

    def _end(self, flush: Flush) -> frozenset[int]:
        """With nothing left to say, the next notification is a new one for all recipients."""
        if partial := self.context.nflog.partial:
            partial.pop(self._key(flush), None)
        return super()._end(flush)

    async def _settle(self, flush: Flush, settled: Awaitable[None]) -> frozenset[int]:
        await settled  # the group forgets the end that was told; a crash must not
        return self.owed(flush)

    async def _raise(self, defect: Exception) -> frozenset[int]:
        raise defect

    def withhold(self, flush: Flush, alerts: Alerts) -> None:
        """Note whose end will be owed, as they are muted now. ``alerts`` are the others of the group."""
        if self.integration.send_resolved and (flush.muted or self.owed(flush)):
            others = alerts.hashes if alerts else ()
            self.context.nflog.withhold(self._key(flush), flush.muted, others, flush.next_us)

    def note(self, flush: Flush, cache: CachedFlush) -> None:
        """Note what the log has, of which the ends depend that are owed."""
        key = self._key(flush)
        cache.see(key, self.context.nflog.peek(key))

    # What few notifications need

    def _sure(self, alerts: Alerts, flush: Flush, entry: EntryFields | None) -> Alerts:
        """All but those that may be muted, unless they were told to fire."""
        unsure = flush.unsure.difference(() if entry is None else entry.firing)
        return alerts.without([place for place, one in enumerate(alerts.hashes) if one in unsure])

    def _see(self, flush: Flush, key: Key, entry: EntryFields | None) -> None:
        """There was nothing to say, as the log has this entry."""
        if (cache := cache_of(flush)) is not None:
            cache.see(key, entry)

    def _texts(self, data: bytes) -> dict[str, str]:
        return texts_in(data)

    def _data(self, news: PendingNotification) -> bytes:
        """What the integration leaves in the log."""
        return with_texts(news.data, news.kept)

    def _record(self, flush: Flush, news: PendingNotification, notification: Notification) -> None:
        """Have the recorder know."""
        record = self.context.recording.record
        if record is not None and flush.told_of is not None:
            record(
                Notified(
                    alerts=notification.alerts,
                    firing=news.firing,
                    resolved=news.resolved,
                    muted=flush.muted,
                    group=flush.told_of,
                    repeat_interval_ns=flush.repeat_interval_ns,
                    reason=notification.reason,
                    flush_id=flush.number,
                    integration=self.integration.kind,
                    index=self.integration.index,
                )
            )

    def _log_success(self, telling: Telling, notification: Notification, level: int) -> None:
        log, who = self.context.log, self._who(telling.flush)
        if notification.trouble:
            attrs = {**who, "err": notification.trouble}
            log.warning("Notified, but not all of it worked", extra={"attrs": attrs})
        attrs = {**who, "attempts": telling.sending.count, "reason": notification.reason}
        log.log(level, "Notified", extra={"attrs": attrs})

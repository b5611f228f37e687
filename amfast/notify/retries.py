"""Sending a notification until it works, or until trying is of no use."""

from __future__ import annotations

import asyncio
import logging
from typing import Final, cast

from amfast._ext.delivery import PlainDelivery, Telling, answer_s
from amfast.events import Delivered, NotNotified
from amfast.model.flush import Flush
from amfast.model.notification import (
    ANSWER_S,
    FailureReason,
    Integration,
    NotifyError,
    PromptIntegration,
)
from amfast.notify.attempts import Attempts
from amfast.notify.circuit_breaker import CircuitBreaker
from amfast.notify.delivery_context import DeliveryContext

FIRST_PAUSE_S: Final = 0.5
PAUSE_GROWTH: Final = 1.5
PAUSE_JITTER: Final = 0.5
PAUSE_MAX_S: Final = 60.0
_GROWTHS_MAX: Final = 20
"""By then a pause has grown to the longest."""


class RetryingDelivery(PlainDelivery):
    """Has the attempts that need a task: after the first, and where something has to be waited for."""

    integration: Integration
    context: DeliveryContext
    breaker: CircuitBreaker
    attempts: Attempts

    def __init__(
        self,
        integration: Integration,
        context: DeliveryContext,
        breaker: CircuitBreaker,
        attempts: Attempts,
    ) -> None:
        begin = integration.begin if isinstance(integration, PromptIntegration) else None
        super().__init__(integration, context, breaker, attempts, begin, Delivered)

    async def _retry(self, telling: Telling) -> bool:
        """Try until it works, with growing pauses, until an error says that trying is of no use.

        Each attempt waits until the circuit breaker lets it begin. The log gets a line when it fails otherwise than the
        last one.
        False when somebody else has written the log meanwhile.
        """
        error: NotifyError | None = None
        news, nflog = telling.news, self.context.nflog
        self._resume_partial(telling)
        try:
            if telling.request is None:
                if (turn := self.breaker.turn()) is not None:
                    await turn
                if nflog.is_newer(news.key, news.entry):
                    return False
            while (error := await self._attempt(telling)) is not None:
                if not error.retry:
                    break
                await self._pause(telling, error)
                if nflog.is_newer(news.key, news.entry):
                    return False
        except asyncio.CancelledError:
            why = "no answer" if error is None else str(error)
            self._give_up(telling, why, self._reason_for_stopping(telling.flush, error))
            level = logging.WARNING if telling.sending.count else logging.DEBUG  # thousands may be in line
            self._say(level, "Sending was cut off", telling, why)
            raise
        except Exception as defect:  # which the group tells the log
            self._give_up(telling, f"a defect of amfast ({type(defect).__name__}), see the log", "other")
            raise
        if error is not None:
            self._give_up(telling, str(error), error.reason)
            # At once: the other integrations may take minutes, and then be cut off.
            self._say(logging.ERROR, "Sending failed, trying again at the next interval", telling, str(error))
            who = f"{telling.flush.receiver}/{self.integration.kind}[{self.integration.index}]"
            error.args = (f"{who}: {error}",)
            raise error
        return True

    async def _attempt(self, telling: Telling) -> NotifyError | None:
        """Make an attempt, or wait for one that has begun."""
        notification, request = telling.notification, telling.request
        assert notification is not None  # noqa: S101 - without one nothing is tried
        if request is None:
            self._begin_attempt(telling, self.context.clock.monotonic_us())
        telling.request = None
        worked = False
        try:
            ANSWER_S.set(answer_s(telling.flush, telling.started_us))
            if request is None:
                await self.integration.notify(notification)
            else:
                await cast("PromptIntegration", self.integration).notify(notification, request)
            worked = True
        except NotifyError as error:
            error.__cause__ = error.__context__ = None
            return error.with_traceback(None)  # all of which may hold the error itself, in a circle
        finally:
            self._end_attempt(telling, worked)
        return None

    async def _pause(self, telling: Telling, error: NotifyError) -> None:
        """Say why an attempt failed, if it was another reason than before, and wait until the next may begin."""
        why, sending, clock = str(error), telling.sending, self.context.clock
        if why != sending.said:
            sending.said = why
            self._say(logging.WARNING, "Sending failed, trying again", telling, why)
            self._keep_failure(telling, why, goes_on=True)
        pause_s = FIRST_PAUSE_S * PAUSE_GROWTH ** min(sending.count - 1, _GROWTHS_MAX)
        jitter = 1 - PAUSE_JITTER + 2 * PAUSE_JITTER * self.context.random.random()
        wait_s = max(min(pause_s, PAUSE_MAX_S) * jitter, error.after_s)
        self._note_failure(telling, why, clock.monotonic_us() + int(wait_s * 1e6))
        await clock.sleep(wait_s)
        if (turn := self.breaker.turn()) is not None:
            await turn

    def _give_up(self, telling: Telling, why: str, reason: FailureReason) -> None:
        telling.counts.failures[reason] += 1
        self._note_failure(telling, why)
        self._keep_failure(telling, why)
        self._record_partial(telling)

    def _record_partial(self, telling: Telling) -> None:
        """Remember which recipients have a notification that was given up, or each flush would send them a copy."""
        news, notification, nflog = telling.news, telling.notification, self.context.nflog
        if notification is not None and notification.done and not nflog.is_newer(news.key, news.entry):
            ends = self.integration.send_resolved
            nflog.record_partial(
                news.key, telling.flush, notification.alerts, notification.done, send_resolved=ends
            )

    def _resume_partial(self, telling: Telling) -> None:
        """Leave out the recipients who have got the same from an earlier flush."""
        notification, nflog = telling.notification, self.context.nflog
        if notification is not None and (
            partial := nflog.partial_of(telling.news.key, telling.flush, notification.alerts)
        ):
            notification.done.update(partial.recipients)

    def _keep_failure(self, telling: Telling, error: str, *, goes_on: bool = False) -> None:
        """Have the history know."""
        keep, group, news = self.context.recording.keep, telling.flush.told_of, telling.news
        if keep is not None and group is not None:
            who = self.integration.kind, self.integration.index
            keep(NotNotified(group, *who, news.firing, news.resolved, error, telling.sending.count, goes_on))

    def _note_failure(self, telling: Telling, error: str, due_us: int | None = None) -> None:
        """Tell why the last attempt failed and when the next is due: then, or at this node's turn in the next flush."""
        flush, sending = telling.flush, telling.sending
        if sending.began_us is None:
            return  # it waited in line, and never came to an attempt
        is_over = due_us is None
        if due_us is None or due_us >= flush.deadline_us:
            wait_us = int(self.context.cluster_wait_s() * 1e6)
            due_us = None if flush.next_us is None else flush.next_us + wait_us
        self.attempts.fail(flush.group_key, sending, error, due_us, is_over=is_over)

    def _reason_for_stopping(self, flush: Flush, last_error: NotifyError | None) -> FailureReason:
        if last_error is not None:
            return last_error.reason
        expired = self.context.clock.monotonic_us() >= flush.deadline_us
        return "contextDeadlineExceeded" if expired else "contextCanceled"

    def _say(self, level: int, text: str, telling: Telling, error: str) -> None:
        attrs = {**self._who(telling.flush), "attempts": telling.sending.count, "err": error}
        self.context.log.log(level, text, extra={"attrs": attrs}, stacklevel=2)

    def _who(self, flush: Flush) -> dict[str, object]:
        """What the log says of every sending."""
        return {
            "receiver": flush.receiver,
            "integration": f"{self.integration.kind}[{self.integration.index}]",
            "aggrGroup": flush.group_key,
        }

"""The states of a message, and the invariants that ``progress.py`` states."""

import asyncio
import random

import pytest

from amfast.model.pace import UNPACED, Pace, Rate
from amfast.notify.sending.delivery import Delivery, DeliveryTarget
from amfast.notify.sending.fallback import Fallback, FallbackSettings
from amfast.notify.sending.outgoing import Outgoing
from amfast.notify.sending.progress import MessageState
from tests.support.one_integration import (
    DOWN,
    DROPPED,
    HANGS,
    REFUSED,
    A,
    B,
    C,
    Late,
    OneIntegration,
    ended,
    too_many,
)

ON_ITS_WAY = MessageState.PREPARING, MessageState.QUEUED, MessageState.ATTEMPTING


class Observed(OneIntegration):
    """Checks all its messages at every turn of the event loop."""

    def __init__(self, **settings) -> None:
        super().__init__(**settings)
        self.states: dict[Outgoing, list[MessageState]] = {}
        run_once = self._loop._run_once
        self._loop._run_once = lambda: (run_once(), self._check_all())

    def _watch(self, outgoing: Outgoing) -> None:
        super()._watch(outgoing)
        self.states[outgoing] = [outgoing.state]

    def step(self, turns: int = 8) -> None:
        for _ in range(turns):
            self.until(self.clock.elapsed_s)

    def _check_all(self) -> None:
        for outgoing, states in self.states.items():
            self._check(outgoing)
            if outgoing.state is not states[-1]:
                assert states[-1] not in (MessageState.DELIVERED, MessageState.ENDED)
                states.append(outgoing.state)

    def _check(self, outgoing: Outgoing) -> None:
        state, due, queue = outgoing.state, outgoing.due, outgoing.queue
        is_sending = self.context.outbox.sending_of(due.key, outgoing.flush) is outgoing
        assert is_sending == (state in ON_ITS_WAY)
        assert outgoing.notification.alerts is due.sent_alerts
        assert state is MessageState.QUEUED or outgoing.ticket not in queue.tickets
        if state in (MessageState.PREPARING, MessageState.QUEUED):
            assert outgoing._wait is not None
        if state is MessageState.QUEUED and not self.nflog.has_peer_delivered(due.key, due.entry):
            record = self.nflog.record_of(due.key)
            assert due.newly_firing() <= record.owed | due.case.record.unlogged_ends
        if state is MessageState.ATTEMPTING:
            assert outgoing.ticket.began_us in queue.under_way_us
        if not self.context.outbox.sending:
            assert queue.under_way_us == []


@pytest.mark.parametrize("pace", [UNPACED, Pace((Rate(3, 30),), has_pauses=True), Pace(at_once=1)])
def test_the_invariants_hold_whatever_the_service_the_peers_and_the_groups_do(pace):
    rng = random.Random(1)
    answers = [None, None, Late(2), DOWN, Late(1, DROPPED), REFUSED, too_many(3), HANGS]
    with Observed(pace=pace) as node:
        for _ in range(120):
            group = rng.choice(["main", "other"])
            alerts = [rng.choice([alert, alert, ended(alert)]) for alert in (A, B, C) if rng.random() < 0.7]
            node.answer(*rng.choices(answers, k=3), group=group)
            if rng.random() < 0.15:
                node.hear_from_peer(*alerts)
            elif alerts:
                node.flush(*alerts, group=group, until_s=node.clock.elapsed_s)
            node.step()
            node.until(node.clock.elapsed_s + rng.choice([0.3, 1, 5, 20]))
            node.step(1)
        node.stop()
        node.step(1)
        assert {state for states in node.states.values() for state in states} == set(MessageState)
        assert node.context.outbox.traffic.under_way == 0


def test_a_message_that_is_taken_at_once_makes_nothing_for_a_wait():
    with Observed() as node:
        node.answer(Late(1))
        node.flush(A, until_s=0)
        node.step()
        assert node.context.outbox.waiting == {}
        node.until(2)
        node.step()
        assert node.states[node.outgoing] == [
            MessageState.NEW,
            MessageState.ATTEMPTING,
            MessageState.DELIVERED,
        ]
        assert node.outgoing._wait is None


class WithFallback(OneIntegration):
    """Its flushes go through a fallback, which has the same service."""

    def __init__(self) -> None:
        super().__init__()
        settings = FallbackSettings("team", "sms", 60 * 10**9, [DeliveryTarget(self)])
        self.fallback = Fallback(settings, [self.delivery], self.context, Delivery)
        self.begun = []

    async def _deliver(self, flush, alerts) -> None:
        self.begun.append(rest := self.fallback.begin(flush, alerts, self._renew, 0))
        if not isinstance(rest, frozenset):
            await rest()


def test_a_fallback_that_is_not_in_use_has_no_task_and_nothing_to_wait_for():
    with WithFallback() as node:
        node.answer(Late(2))
        node.flush(A, until_s=1)
        assert len(asyncio.all_tasks(node._loop)) == 2  # These are the flush and the first delivery.
        node.until(3)
        node.flush(A, until_s=4)
        assert (node.texts, node.begun[-1]) == (["a"], frozenset())


def test_cutting_off_a_flush_ends_the_delivery_that_its_fallback_watches():
    with WithFallback() as node:
        node.answer(HANGS)
        node.flush(A, until_s=1)
        node._flushes[-1].cancel()
        node.until(2)
        assert (asyncio.all_tasks(node._loop), node.context.outbox.sending) == (set(), {})

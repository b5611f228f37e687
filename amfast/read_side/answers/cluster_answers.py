"""Adds what the other members know to this node's explanations and to the status of its receivers."""

import asyncio
from collections.abc import Mapping, Sequence
from copy import replace
from itertools import compress
from typing import Final

from msgspec import Struct

from amfast.matching.matcher import Matcher, MatchType
from amfast.matching.search_thread import SearchThread
from amfast.matching.transfer import SentMatcher, matchers_from, specs_of
from amfast.model.derived import Derived
from amfast.model.members import Unasked, coverage
from amfast.model.timestamp import NS
from amfast.model.wire import Nothing
from amfast.read_side.answers.members import ClusterMembers, private
from amfast.read_side.explain import cluster as explained
from amfast.runtime.clock import Clock
from amfast.web.api.explain import ALERTS_MAX
from amfast.web.ports import Explain, IntegrationStatus, StatusReader

PATIENCE_S: Final = 0.5
"""The list of receivers waits this long for a member. Clients of Alertmanager's API expect it at once."""
_LOOKED_UP_MAX: Final = 10


class _Filter(Struct, frozen=True):
    """Asks for the explanations of the alerts that fulfil some matchers."""

    matchers: list[SentMatcher]
    limit: int


class _Deliveries(Struct, frozen=True):
    """The integrations at which a member knows of an attempt."""

    by_receiver: dict[str, list[IntegrationStatus]]


_EXPLAIN: Final = private("ask.explain", _Filter, explained.MemberView, explained.check)
_DELIVERIES: Final = private("ask.deliveries", Nothing, _Deliveries)


class ClusterAnswers:
    """Asks the other members, and answers them with what this node alone knows."""

    def __init__(
        self,
        members: ClusterMembers,
        explain: Explain,
        status: StatusReader,
        thread: SearchThread,
        clock: Clock,
    ) -> None:
        self._members = members
        self._explain = explain
        self._status = status
        self._thread = thread
        self._clock = clock
        self._asking: dict[str, tuple[int, asyncio.Task[tuple[dict[str, _Deliveries], list[Unasked]]]]] = {}
        """By member, the last request for its deliveries and when it began. All clients share one that is under way."""
        self._merged: Derived[tuple[object, ...], Sequence[IntegrationStatus]] = Derived()
        self._merged_nodes: list[str] = []
        self._attempted: Derived[Sequence[IntegrationStatus], list[IntegrationStatus]] = Derived()
        members.serve(_EXPLAIN, self._serve_explain)
        members.serve(_DELIVERIES, self._serve_deliveries)

    # Explanations

    async def explain(self, matchers: Sequence[Matcher], limit: int) -> dict[str, object]:
        """Return the fields ``alerts``, ``total`` and ``cluster`` of the API's answer."""
        peers, unasked = self._members.others()
        requests = dict.fromkeys(peers, _Filter(specs_of(matchers), limit))
        (total, alerts), (views, unanswered) = await asyncio.gather(
            self._explain(matchers, limit), self._members.ask_each(_EXPLAIN, requests)
        )
        unasked += unanswered
        name = self._members.name
        own_view = explained.MemberView(total, list(alerts))
        # Members answer without the history, so this node looks up the ended alerts that only they still have.
        for labels in explained.ended_elsewhere(own_view, views)[:_LOOKED_UP_MAX]:
            exact = [Matcher(MatchType.EQUAL, *label) for label in labels.items()]
            count, remembered = await self._explain(exact, 1)
            if not count:
                own_view.alerts.extend(remembered)
        total, merged = explained.merged(name, own_view, views, matchers, limit)
        return {"alerts": merged, "cluster": coverage(name, [name, *views], unasked), "total": total}

    async def _serve_explain(self, request: _Filter) -> explained.MemberView:
        matchers = await self._thread.run(lambda: matchers_from(request.matchers))
        limit = min(max(request.limit, 1), ALERTS_MAX)
        # The member that asks reads the history of the whole cluster itself.
        total, alerts = await self._explain(matchers, limit, with_history=False)
        return explained.for_members(explained.MemberView(total, list(alerts)))

    # Receivers

    async def integrations(self) -> tuple[Mapping[str, Sequence[IntegrationStatus]], Sequence[Unasked]]:
        """Return each receiver's integrations with the attempt that matters most in the cluster."""
        peer_statuses, unasked = await self._statuses_of_others()
        if (nodes := [self._members.name, *peer_statuses]) != self._merged_nodes:
            self._merged, self._merged_nodes = Derived(), nodes
        own = self._status.integrations()
        of_peers = [map(deliveries.by_receiver.get, own) for deliveries in peer_statuses.values()]
        by_receiver = self._merged.of(
            dict(zip(own, zip(own.values(), *of_peers, strict=True), strict=True)),
            lambda receiver: [self._foremost(receiver, status, peer_statuses) for status in own[receiver]],
        )
        return by_receiver, sorted(unasked)

    async def _statuses_of_others(self) -> tuple[dict[str, _Deliveries], list[Unasked]]:
        peers, unasked = self._members.others()
        now_us = self._clock.monotonic_us()
        asking = {node: self._asking[node] for node in peers if node in self._asking}
        for node in peers:
            if node not in asking or asking[node][1].done():
                asking[node] = (
                    now_us,
                    asyncio.create_task(self._members.ask_each(_DELIVERIES, {node: Nothing()})),
                )
        self._asking = asking
        peer_statuses: dict[str, _Deliveries] = {}
        for node, (began_us, task) in asking.items():
            if (left_s := PATIENCE_S - (self._clock.monotonic_us() - began_us) / 1e6) > 0:
                await asyncio.wait([task], timeout=left_s)
            if task.done():
                statuses, unanswered = task.result()
                peer_statuses |= statuses
                unasked += unanswered
            else:
                unasked.append(Unasked(node, f"it has not answered within {PATIENCE_S} s"))
        return peer_statuses, unasked

    def _foremost(
        self, receiver: str, own_status: IntegrationStatus, peer_statuses: Mapping[str, _Deliveries]
    ) -> IntegrationStatus:
        by_node = {
            node: status
            for node, deliveries in peer_statuses.items()
            for status in deliveries.by_receiver.get(receiver, ())
            if (status.name, status.index) == (own_status.name, own_status.index)
        } | {self._members.name: own_status}
        node, status = max(by_node.items(), key=lambda pair: (_rank(pair[1]), pair[0]))
        if status.attempted_at_ns is not None and not status.is_from_log:
            status = replace(status, node=node)
        return replace(status, send_resolved=own_status.send_resolved)

    async def _serve_deliveries(self, _request: Nothing) -> _Deliveries:
        own = self._status.integrations()
        attempted = self._attempted.of(
            own, lambda receiver: [status for status in own[receiver] if status.attempted_at_ns is not None]
        )
        return _Deliveries(dict(compress(attempted.items(), attempted.values())))


def _rank(status: IntegrationStatus) -> tuple[bool, int]:
    """A failure that goes on comes first, and then the latest attempt.

    The log has the time at which an attempt ended. The record of the node that made the attempt says more.
    """
    ended_ns = (status.attempted_at_ns or 0) + (status.took_ns or 0)
    if status.is_from_log:
        ended_ns -= NS
    return status.is_failing, ended_ns

"""Adds what the other members know to this node's explanations and to the status of its receivers."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import Final, TypeVar

from amfast.answers.members import ClusterMembers
from amfast.explain import cluster as explained
from amfast.matching.matcher import Matcher
from amfast.matching.search_thread import SearchThread
from amfast.matching.transfer import matchers_from, specs_of
from amfast.model.members import NONSENSE, NOT_UNDERSTOOD, Unasked, coverage
from amfast.model.timestamp import NS
from amfast.web.api_explain import ALERTS_MAX
from amfast.web.ports import Explain, IntegrationStatus, StatusReader

T = TypeVar("T")

_EXPLAIN: Final = "explain"
_DELIVERIES: Final = "deliveries"
_Name = tuple[str, str, int]


class ClusterAnswers:
    """Asks the other members, and answers them with what this node alone knows."""

    def __init__(
        self, members: ClusterMembers, explain: Explain, status: StatusReader, thread: SearchThread
    ) -> None:
        self._members = members
        self._explain = explain
        self._status = status
        self._thread = thread
        members.serve(_EXPLAIN, self._serve_explain)
        members.serve(_DELIVERIES, self._serve_deliveries)

    async def _ask(
        self, kind: str, request: bytes, read: Callable[[bytes], T]
    ) -> tuple[dict[str, T], list[Unasked]]:
        others, unasked = self._members.others()
        found = {}
        for node, reply in (await self._members.ask(kind, dict.fromkeys(others, request))).items():
            try:
                if isinstance(reply, Unasked):
                    unasked.append(reply)
                else:
                    found[node] = read(reply)
            except NONSENSE:
                unasked.append(Unasked(node, NOT_UNDERSTOOD))
        return found, unasked

    # Explanations

    async def explain(self, matchers: Sequence[Matcher], limit: int) -> dict[str, object]:
        """Return the members ``alerts``, ``total`` and ``cluster`` of the API's answer."""
        request = json.dumps([specs_of(matchers), limit]).encode()
        (total, alerts), (views, unasked) = await asyncio.gather(
            self._explain(matchers, limit), self._ask(_EXPLAIN, request, explained.view_in)
        )
        name = self._members.name
        total, merged = explained.merged(name, explained.View(total, list(alerts)), views, matchers, limit)
        return {"alerts": merged, "cluster": coverage(name, [name, *views], unasked), "total": total}

    async def _serve_explain(self, request: bytes) -> bytes:
        specs, limit = json.loads(request)
        matchers = await self._thread.run(lambda: matchers_from(specs))
        # The member that asks reads the history of the whole cluster itself.
        found = await self._explain(matchers, min(max(int(limit), 1), ALERTS_MAX), with_history=False)
        return json.dumps(found).encode()

    # Receivers

    async def integrations(self) -> tuple[Mapping[str, Sequence[IntegrationStatus]], Sequence[Unasked]]:
        """Return each receiver's integrations with the attempt that matters most in the cluster."""
        theirs, unasked = await self._ask(_DELIVERIES, b"", _statuses_in)
        found = {
            receiver: [self._foremost(receiver, own, theirs) for own in self._status.integrations(receiver)]
            for receiver, _ in self._status.receivers()
        }
        return found, sorted(unasked)

    def _foremost(
        self, receiver: str, own: IntegrationStatus, theirs: Mapping[str, Mapping[_Name, IntegrationStatus]]
    ) -> IntegrationStatus:
        name = receiver, own.name, own.index
        by_node = {node: its[name] for node, its in theirs.items() if name in its} | {self._members.name: own}
        node, status = max(by_node.items(), key=lambda item: (_rank(item[1]), item[0]))
        if status.attempted_at_ns is not None and not status.is_from_log:
            status = replace(status, node=node)
        return replace(status, send_resolved=own.send_resolved)

    async def _serve_deliveries(self, _request: bytes) -> bytes:
        rows = [
            [receiver, *(getattr(one, field) for field in _FIELDS)]
            for receiver, _ in self._status.receivers()
            for one in self._status.integrations(receiver)
            if one.attempted_at_ns is not None
        ]
        return json.dumps(rows).encode()


_FIELDS: Final[Mapping[str, type]] = {
    "name": str,
    "index": int,
    "attempted_at_ns": int,
    "took_ns": int,
    "error": str,
    "next_at_ns": int,
    "node": str,
    "is_failing": bool,
    "is_from_log": bool,
}
"""Members exchange these fields of :class:`IntegrationStatus`, in this order."""


def _statuses_in(reply: bytes) -> dict[_Name, IntegrationStatus]:
    found = {}
    for receiver, *values in json.loads(reply):
        fields = {
            name: value and kind(value) for (name, kind), value in zip(_FIELDS.items(), values, strict=False)
        }
        status = IntegrationStatus(send_resolved=False, **fields)
        _rank(status)
        found[receiver, status.name, status.index] = status
    return found


def _rank(status: IntegrationStatus) -> tuple[bool, int]:
    """A failure that goes on comes first, and then the latest attempt.

    The log has the time at which an attempt ended. The record of the node that made the attempt says more.
    """
    ended_ns = (status.attempted_at_ns or 0) + (status.took_ns or 0)
    return status.is_failing, ended_ns - (NS if status.is_from_log else 0)

"""Answers queries with the histories of this node and of all members that can be asked."""

import asyncio
from collections.abc import Callable, Mapping
from functools import partial
from typing import Final

from amfast.history.answers import PAGE_BYTES_MAX, Asking, Replies, answering
from amfast.history.counting import counts_in, merged, times_of_catching_up, turns_within
from amfast.history.extent import coverage_of
from amfast.history.history import History
from amfast.history.lookups import Measure, extent_in, request_for
from amfast.history.query import Counting, HistoryQuery, NoHistory
from amfast.memory.budget import MemoryBudget, answer_bytes
from amfast.memory.estimates import ANSWER_COPIES
from amfast.model.members import NONSENSE, NOT_UNDERSTOOD, Members, Unasked, coverage
from amfast.model.span import Span

KIND: Final = "ask.history"
"""Members send the look-ups as requests of this kind. They stay bytes until they are in the history's thread."""


class ClusterHistory:
    """The history as the API sees it. ``members`` is None if clustering is off."""

    def __init__(self, history: History, members: Members | None, budget: MemoryBudget) -> None:
        self._budget = budget
        self._history = history
        self._members = members

    @property
    def _name(self) -> str:
        return "" if self._members is None else self._members.name

    async def answer(self, question: HistoryQuery) -> bytes:
        """Return a page of entries as JSON. Raises NoHistory and TooMuch."""
        peers, unasked = ([], []) if self._members is None else self._members.others()
        with self._budget.claim(PAGE_BYTES_MAX * ANSWER_COPIES) as granted_bytes:
            nodes, now_ns = [self._name, *peers], self._history.now_ns()
            steps = answering(question, nodes, now_ns, unasked, answer_bytes(granted_bytes))
            replies: Replies | None = None
            while True:
                requests = await self._history.in_thread(partial(_step, steps, replies))
                if isinstance(requests, bytes):
                    return requests
                replies = await self._ask(dict(requests))

    async def count(self, question: Counting) -> dict[str, object]:
        """Return the JSON of what all nodes have counted. Raises NoHistory and TooMuch."""
        peers, unasked = ([], []) if self._members is None else self._members.others()
        nodes = [self._name, *peers]
        now_ns = self._history.now_ns()
        extents = _read(await self._ask(dict.fromkeys(nodes, request_for(Measure()))), extent_in, unasked)
        question = question._replace(turns_ns=turns_within(question, extents.values()))
        by_node = {
            node: question._replace(catching_up=times_of_catching_up(node, extents)) for node in extents
        }
        replies = await self._ask({node: request_for(lookup) for node, lookup in by_node.items()})
        counts = await self._history.in_thread(partial(_read, replies, partial(counts_in, question), unasked))
        counted = {}
        for node, node_counts in counts.items():
            since_ns = node_counts.since_ns
            uncounted_until_ns = since_ns if since_ns > question.since_ns else 0
            counted[node] = extents[node].without_before(uncounted_until_ns)
        if question.matchers or question.words or question.receiver:
            counted = {node: extent.for_filter() for node, extent in counted.items()}
        period = Span(question.since_ns, question.until_ns)
        covered = coverage_of(counted, unasked, period, now_ns)
        trailer = {"coverage": covered.as_json()}
        if self._name:
            trailer["cluster"] = coverage(self._name, counts, unasked)
        merge = partial(merged, question, list(counts.values()), covered.since_ns, now_ns)
        return await self._history.in_thread(merge) | trailer

    async def _ask(self, requests: dict[str, bytes]) -> Replies:
        own_request = requests.pop(self._name, None)
        replies: dict[str, bytes | Unasked] = {}
        asking = None
        if requests and self._members is not None:
            asking = asyncio.ensure_future(self._members.ask(KIND, requests))
        try:
            if own_request is not None:
                replies[self._name] = await self._history.serve(own_request)
            return replies if asking is None else replies | await asking
        finally:
            if asking is not None:
                asking.cancel()


def _read[T](replies: Replies, read: Callable[[bytes], T], unasked: list[Unasked]) -> dict[str, T]:
    """Return the replies that can be read, and add the other nodes to ``unasked``."""
    answers = {}
    for node, reply in replies.items():
        if isinstance(reply, Unasked):
            unasked.append(reply)
            continue
        try:
            answers[node] = read(reply)
        except NONSENSE:
            unasked.append(Unasked(node, NOT_UNDERSTOOD))
    return answers


def _step(steps: Asking[bytes], replies: Replies | None) -> Mapping[str, bytes] | bytes:
    """Return the next requests of an answer, or the answer. Raises NoHistory."""
    try:
        return next(steps) if replies is None else steps.send(replies)
    except StopIteration as end:
        return bytes(end.value)
    except NONSENSE as error:
        raise NoHistory(f"an entry of a node cannot be read ({type(error).__name__})") from None

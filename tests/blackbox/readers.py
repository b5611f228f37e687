"""What a destination got while the configuration was edited, and what each node's files meant for it."""

from collections import defaultdict
from collections.abc import Iterator
from typing import NamedTuple

from tests.blackbox.facts import Facts
from tests.blackbox.plan import Alert, Outlet, Setup
from tests.blackbox.record import Request
from tests.blackbox.spans import Span, joined

RENAMED = "-"
"""A receiver that is renamed keeps the part of its name before this."""


class Group(NamedTuple):
    """What the key of a group is made of."""

    matchers: tuple[str, ...]
    labels: frozenset[tuple[str, str]]


class SetupSpan(NamedTuple):
    """A time in which a node had the files of one setup."""

    node: int
    span: Span
    setup: Setup


class Reader:
    """A destination in one receiver, under whichever names that has.

    A gateway may choose by the receiver's name whom it calls, and a text may mention people. So a destination is
    another reader in each receiver.
    """

    def __init__(self, facts: Facts, setup_spans: list[SetupSpan], outlet: Outlet, lineage: str) -> None:
        self.facts = facts
        self.outlet = outlet
        self._lineage = lineage
        self._setup_spans = setup_spans
        there = [one for one in facts.record.requests if one.outcome == "accepted" and one.outlet == outlet]
        self.messages = list(self._own(there))
        self.listed: dict[int, list[Span]] = defaultdict(list)
        """In these times the file of each node has the destination."""
        self.routed: dict[tuple[Group, Alert], dict[int, list[Span]]] = defaultdict(lambda: defaultdict(list))
        """In these times each node routes an alert to the destination, in a group."""
        for node, span, setup in setup_spans:
            names = {
                one.name for one in setup.receivers if any(self._is(own, one.name) for own in one.outlets)
            }
            if names:
                self.listed[node].append(span)
            for alert in facts.firing:
                receiver, group = _routing(setup, alert)
                if receiver in names:
                    self.routed[group, alert][node].append(span)
        self.threads: dict[Group, list[Request]] = defaultdict(list)
        """These are the messages of each group."""
        groups: dict[str, Group] = {}
        for message in self.messages:
            group = groups.get(message.incident) or self._group_at_sender(message)
            if message.incident:
                groups[message.incident] = group
            self.threads[group].append(message)

    def routed_times(self, group: Group) -> dict[Alert, list[Span]]:
        """Return the times in which any node has each alert in a group of the destination."""
        return {
            alert: joined(span for spans in by_node.values() for span in spans)
            for (other, alert), by_node in self.routed.items()
            if other == group
        }

    def incident_times(self, group: Group, alert: Alert) -> Iterator[Span]:
        """Yield the times in which an alert is routed to a group's incident, which only a webhook has per receiver."""
        for _, span, setup in self._setup_spans:
            name, routed_group = _routing(setup, alert)
            is_there = any(each.name == name and self.outlet in each.outlets for each in setup.receivers)
            is_apart = self.outlet.server.kind == "webhook" and _lineage(name) != self._lineage
            if routed_group == group and is_there and not is_apart:
                yield span

    def _own(self, requests: list[Request]) -> Iterator[Request]:
        """A service that keeps incidents has one for a group's key, which any of its receivers may close."""
        is_shared = len({_lineage(request.receiver) for request in requests if request.firing}) > 1
        opened = set()
        for request in requests:
            if request.firing or not request.incident or self.outlet.server.kind == "webhook":
                is_own = _lineage(request.receiver) == self._lineage
            else:
                is_own = request.incident in opened
            if is_own:
                yield request
                if request.firing:
                    opened.add(request.incident)
                elif is_shared:
                    opened.discard(request.incident)

    def _is(self, outlet: Outlet, receiver: str) -> bool:
        return (outlet, _lineage(receiver)) == (self.outlet, self._lineage)

    def _group_at_sender(self, message: Request) -> Group:
        return _routing(self._setup(message.node, message.at_s), (message.firing or message.resolved)[0])[1]

    def _setup(self, node: int, at_s: float) -> Setup:
        return [one.setup for one in self._setup_spans if one.node == node and one.span.begin_s <= at_s][-1]


def readers(facts: Facts) -> list[Reader]:
    """Return each destination that any file of a run has had."""
    setup_spans = []
    for node in range(facts.setup.nodes):
        begin_s, setup = 0.0, facts.setup
        for edit in facts.record.edits:
            if edit.node == node:
                setup_spans.append(SetupSpan(node, Span(begin_s, edit.at_s), setup))
                begin_s, setup = edit.at_s, edit.setup
        setup_spans.append(SetupSpan(node, Span(begin_s, facts.record.end_s), setup))
    found = {
        (outlet, _lineage(receiver.name)): None
        for setup_span in setup_spans
        for receiver in setup_span.setup.receivers
        for outlet in receiver.outlets
    }
    return [Reader(facts, setup_spans, outlet, lineage) for outlet, lineage in found]


def _lineage(receiver: str) -> str:
    return receiver.partition(RENAMED)[0]


def _routing(setup: Setup, alert: Alert) -> tuple[str, Group]:
    """Return the receiver of an alert, which is empty if it takes no route, and its group."""
    for route in setup.routes:
        if route.matches(alert):
            labels = frozenset(pair for pair in alert.labels.items() if pair[0] in route.group_by)
            return route.receiver, Group(route.matchers, labels)
    return "", Group((), frozenset())

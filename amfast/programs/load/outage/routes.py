"""Works out where the user's routes take an alert. It does not use the node's routing, so that it can judge that."""

from collections import Counter
from collections.abc import Hashable, Iterator, Sequence
from typing import Final

from msgspec import Struct

from amfast.config.types import RouteConfig
from amfast.matching.matcher import Matcher

TWIN_LABEL: Final = "load_test_twin"
"""No alert has it, so a negative matcher on it changes only the ``groupKey`` of a route and of those below."""


class Branch(Struct, frozen=True, eq=False):
    """A route with what it inherits."""

    receiver: str
    group_by: tuple[str, ...] | None
    """None stands for all labels."""
    matchers: tuple[Matcher, ...]
    needed: tuple[Matcher, ...]
    """Its own matchers and those of its ancestors."""
    continues: bool
    children: list[Branch]
    twin: int
    """How many earlier routes have its ``groupKey`` and receiver. Nodes would mix up their notifications."""
    marks: tuple[str, ...]
    """The values of ``TWIN_LABEL`` in its ``groupKey``."""

    def all(self) -> Iterator[Branch]:
        yield self
        for child in self.children:
            yield from child.all()

    def taking(self, labels: dict[str, str]) -> list[Branch]:
        """The routes at and below this one that take an alert."""
        if not fulfils(labels, self.matchers):
            return []
        takers: list[Branch] = []
        for child in self.children:
            below = child.taking(labels)
            takers += below
            if below and not child.continues:
                break
        return takers or [self]

    def group_labels(self, labels: dict[str, str]) -> frozenset[tuple[str, str]]:
        names = labels if self.group_by is None else self.group_by
        return frozenset((name, labels[name]) for name in names if name in labels)


def fulfils(labels: dict[str, str], matchers: Sequence[Matcher]) -> bool:
    for matcher in matchers:  # noqa: SIM110 - all() takes twice as long, for each alert and route
        if not matcher.matches_labels(labels):
            return False
    return True


def branch_of(route: RouteConfig) -> Branch:
    return _branch(route, None, (), Counter())


def _branch(route: RouteConfig, parent: Branch | None, above: Hashable, seen: Counter[Hashable]) -> Branch:
    receiver = route.receiver or (parent.receiver if parent else "")
    key = above, frozenset(map(str, route.matchers))
    twin = seen[key, receiver]
    seen[key, receiver] += 1
    group_by = route.group_by
    if group_by is None and not route.group_by_all:
        group_by = parent.group_by if parent else ()
    branch = Branch(
        receiver,
        group_by,
        route.matchers,
        (*(parent.needed if parent else ()), *route.matchers),
        route.continue_,
        [],
        twin,
        (*(parent.marks if parent else ()), *([str(twin)] if twin else ())),
    )
    branch.children.extend(_branch(child, branch, (key, twin), seen) for child in route.routes)
    return branch

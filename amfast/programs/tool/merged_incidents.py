"""Finds routes whose pages a service merges into one incident, for ``check-config``.

PagerDuty and its like know an incident by a digest of the group key, which has the route's matchers and the group's
labels, but not the receiver. An event with the key of an open incident wakes nobody.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import combinations
from typing import Final, NamedTuple

from amfast.config.types import Config, IntegrationConfig, Receiver, RouteConfig, named
from amfast.dispatch.route import Route
from amfast.matching.matcher import Matcher, MatchType
from amfast.matching.samples import samples


class _Merging(NamedTuple):
    """How a service merges what is meant for different teams."""

    key: str
    """The service's word for the key."""
    within: tuple[str, ...]
    """Integrations that differ in one of these settings keep their incidents apart."""
    teams: tuple[str, ...]
    """The settings that choose a team."""
    condition: str = ""


_MERGING: Final = {
    # Each team may have an API key of its own, so the keys do not show whether the account is the same.
    "opsgenie": _Merging(
        "alias", ("api_url",), ("responders", "api_key", "api_key_file"), "if they share an account, "
    ),
    "victorops": _Merging("entity_id", ("api_url", "api_key", "api_key_file"), ("routing_key",)),
    "incidentio": _Merging("group key", ("url", "url_file"), ("metadata",)),
    "jira": _Merging("issue label", ("api_url", "project"), ("issue_type", "labels", "fields")),
}
"""PagerDuty is missing, because it merges only within one service, which is what chooses the team."""
_OPPOSITES: Final = {
    MatchType.EQUAL: MatchType.NOT_EQUAL,
    MatchType.NOT_EQUAL: MatchType.EQUAL,
    MatchType.REGEXP: MatchType.NOT_REGEXP,
    MatchType.NOT_REGEXP: MatchType.REGEXP,
}


class _Reached(NamedTuple):
    """An integration that gets an alert by a route."""

    route: Route
    receiver: Receiver
    name: str
    integration: IntegrationConfig


def merging_notes(config: Config, root: Route) -> list[str]:
    """Return a line for each receiver that gets all alerts as one incident, and for each two teams that share one."""
    receivers = {receiver.name: receiver for receiver in config.receivers}
    notes: dict[tuple[str, ...], str] = {}
    walked = list(_walk(root, config.route, (), has_group_by=False))
    on_the_way = {route: matchers for route, matchers, _ in walked}
    for route, matchers, has_group_by in walked:
        receiver = receivers[route.options.receiver]
        kept = next((each.kept_for_a_group for each in receiver.integrations if each.kept_for_a_group), "")
        if not kept:
            continue
        if not (has_group_by or any(map(_names_one_alert, matchers))):
            notes.setdefault(
                (receiver.name,),
                f"{'the root route' if route is root else f'the route {route.name}'} has no group_by, so "
                f"{receiver.name!r} gets all its alerts as one {kept}, and while that is open another outage wakes "
                "nobody: write group_by: [alertname], or group_by: [] if that is meant",
            )
        for first, second in _under_one_key(_taking_with(route, root, on_the_way), receivers):
            if note := _merged(first, second):
                notes.setdefault((first.name, second.name), note)
    return list(notes.values())


def _walk(
    route: Route, written: RouteConfig, matchers: tuple[Matcher, ...], *, has_group_by: bool
) -> Iterator[tuple[Route, tuple[Matcher, ...], bool]]:
    """Each route, with all matchers on the way to it, and whether a ``group_by`` is written on that way."""
    matchers += route.matchers
    has_group_by = has_group_by or written.group_by_all or written.group_by is not None
    yield route, matchers, has_group_by
    for child, written_child in zip(route.children, written.routes, strict=True):
        yield from _walk(child, written_child, matchers, has_group_by=has_group_by)


def _names_one_alert(matcher: Matcher) -> bool:
    return matcher.name == "alertname" and matcher.type is MatchType.EQUAL


def _taking_with(route: Route, root: Route, on_the_way: Mapping[Route, Sequence[Matcher]]) -> list[Route]:
    """All routes of an alert that reaches a route; empty if no such alert is found.

    While other routes catch the alert, it is changed so that it fails one of their matchers.
    """
    required = list(on_the_way[route])
    labels = next(samples(required, []), None)
    while labels:
        if route in (taking := root.match(labels)):
            return taking
        labels = None
        for matcher in (matcher for other in reversed(taking) for matcher in on_the_way[other]):
            opposite = Matcher(_OPPOSITES[matcher.type], matcher.name, matcher.value)
            if labels := next(samples([*required, opposite], []), None):
                required.append(opposite)
                break
    return []


def _under_one_key(
    routes: Sequence[Route], receivers: dict[str, Receiver]
) -> Iterator[tuple[_Reached, _Reached]]:
    """The pairs of integrations of one kind that get an alert of these routes under the same group key."""
    by_key = defaultdict(list)
    for route in routes:
        receiver = receivers[route.options.receiver]
        for name, _, integration in named(receiver):
            key = route.key, route.hours.group_by, integration.kind
            by_key[key].append(_Reached(route, receiver, name, integration))
    for reached in by_key.values():
        yield from combinations(reached, 2)


def _merged(first: _Reached, second: _Reached) -> str:
    """Say that the service makes one incident for two teams; empty if it does not."""

    def differ(keys: Sequence[str]) -> bool:
        return any(getattr(first.integration, key) != getattr(second.integration, key) for key in keys)

    merging = _MERGING.get(first.integration.kind)
    if merging is None or differ(merging.within) or not differ(merging.teams):
        return ""
    if first.receiver is second.receiver:
        remedy = "give each a receiver and a route of its own, with different matchers"
    elif first.receiver.extra.min_age_ns or second.receiver.extra.min_age_ns:
        return ""  # The node gives an escalation a key of its own.
    else:
        remedy = f'give the route {second.route.name} one more matcher, such as alertname=~".+"'
    return (
        f"{first.name} and {second.name} send an alert with the same {merging.key}, so {merging.condition}the service "
        f"makes one {first.integration.kept_for_a_group} of both, and only one team is notified: {remedy}"
    )

"""Finds what is valid in a configuration but cannot work, for ``check-config``, the log and the health check."""

from collections.abc import Container, Iterator, Sequence
from itertools import islice, pairwise
from operator import itemgetter
from typing import Final, NamedTuple

from amfast.config.types import Config
from amfast.dispatch.route import Route
from amfast.matching.matcher import Matcher, MatchType, format_matchers
from amfast.matching.matcher_index import needs_of
from amfast.matching.samples import samples
from amfast.matching.slips import contradiction
from amfast.model.duration import format_duration
from amfast.model.labels import Labels, format_labels
from amfast.model.own_alerts import SILENCE_ENDS_SOON, SILENCE_LABEL, USUAL_HEARTBEATS

_WATCHDOG: Final = {"alertname": "Watchdog", "severity": "none"}
_WITHOUT_SEVERITY: Final = (*USUAL_HEARTBEATS, "InfoInhibitor")
"""The usual rule sets give these alerts the severity ``none``, so one with another severity is no sample."""
_SAMPLES_MAX: Final = 100
"""So many alerts are routed for each route that escalates. A reload has to stay quick with hundreds of teams."""
_VARYING_IN_REMINDERS: Final = (SILENCE_LABEL, "created_by")
_ANY_OF: Final = 'for one of several values, write one matcher such as name=~"a|b"'


class Findings(NamedTuple):
    """What the :class:`SafetyNets` of a configuration show."""

    warnings: list[str]
    holes: list[str]
    heartbeat_routes: Container[Route]


def examine(config: Config, root: Route) -> Findings:
    """Check a configuration. A node does so in a thread, as the work grows with the escalations times the routes."""
    nets = SafetyNets(config, root)
    return Findings(nets.warnings(), nets.holes(), nets.heartbeat_routes)


class SafetyNets:
    """Checks that heartbeats, reminders, escalations and fallbacks reach somebody."""

    def __init__(self, config: Config, root: Route) -> None:
        self._config = config
        self._root = root
        self._notifying = {receiver.name for receiver in config.receivers if receiver.integrations}
        self._escalation_receivers = {
            receiver.name for receiver in config.receivers if receiver.extra.min_age_ns
        }
        self._pagers = self._notifying - self._escalation_receivers
        self._paths = {path[-1]: path for path in _paths(root)} if self._escalation_receivers else {}
        self._beside = {
            route: list(_beside(path))
            for route, path in self._paths.items()
            if route.options.receiver in self._escalation_receivers
        }
        """For each route to an escalation receiver, the other routes that may take its alerts."""
        self.heartbeat_routes = dict.fromkeys(self._find_heartbeat_routes())
        """The routes that take a heartbeat, as far as the configuration shows its labels."""

    def warnings(self) -> list[str]:
        """Return a line for each finding, except those that reading the files has given with a line number."""
        return [
            *_contradictions_in_routes(self._root, ()),
            *_contradictions_in_rules(self._config),
            *self._unheard_heartbeats(),
            *self._heartbeats_beyond_their_teams(),
            *self._unheard_reminders(),
            *self._idle_receivers(),
            *self._unreached_escalations(),
            *self._shadowed_escalations(),
            *self._lone_escalations(),
            *self._hasty_escalations(),
            *self._restless_escalations(),
        ]

    def holes(self) -> list[str]:
        """Return a line for each finding by which a page is certain to be lost."""
        return [
            *self._unheard_heartbeats(),
            *(
                f"amfast.yml names the receiver {name!r}, which does not exist"
                for name in sorted(self._config.unknown_receivers)
            ),
            *(
                f"the fallback {receiver.extra.fallback!r} of {receiver.name!r} has no integrations"
                for receiver in self._config.receivers
                if receiver.extra.fallback and receiver.extra.fallback not in self._notifying
            ),
        ]

    def _unheard_heartbeats(self) -> Iterator[str]:
        for expectation in self._config.extra.expect:
            if reason := self._why_unheard(expectation.missing_labels()):
                yield f"{reason}. Add a route for it, or labels to its entry under expect"

    def _heartbeats_beyond_their_teams(self) -> Iterator[str]:
        """The alarm does not inherit the labels of its heartbeat, by which the access rules know a team."""
        access = self._config.extra.access
        scopes = sorted({rule.only for rule in access.rules}) if access else []
        for expectation in self._config.extra.expect:
            alarm = expectation.missing_labels()
            heartbeat_labels = {
                matcher.name: matcher.value
                for matcher in expectation.matchers
                if matcher.type is MatchType.EQUAL
            }
            for scope in map(dict, scopes):
                is_of_team = scope.items() <= {**heartbeat_labels, **alarm}.items()
                if is_of_team and not scope.items() <= alarm.items():
                    yield (
                        f"who may silence only {format_labels(scope)} cannot acknowledge {format_labels(alarm)}. "
                        "Add those labels to its entry under expect"
                    )

    def _unheard_reminders(self) -> Iterator[str]:
        if not self._config.extra.silences.remind_before:
            return
        routed_by = {matcher.name for route in self._root.walk() for matcher in route.matchers}
        is_predictable = routed_by.isdisjoint(_VARYING_IN_REMINDERS)
        if is_predictable and (reason := self._why_unheard({"alertname": SILENCE_ENDS_SOON})):
            yield f"{reason}. Add a route for it"

    def _why_unheard(self, labels: Labels) -> str:
        """Say why an alert notifies nobody; empty if it notifies somebody."""
        receivers = sorted({route.options.receiver for route in self._root.match(labels)})
        if not self._notifying.isdisjoint(receivers):
            return ""
        names = ", ".join(map(repr, receivers))
        return f"the alert {format_labels(labels)} notifies nobody: it goes only to {names}, without integrations"

    def _idle_receivers(self) -> Iterator[str]:
        routed = {route.options.receiver for route in self._root.walk()}
        for receiver in self._config.receivers:
            for key, value in (("min_age", receiver.extra.min_age_ns), ("fallback", receiver.extra.fallback)):
                if value and receiver.name not in routed:
                    yield f"{key} of the receiver {receiver.name!r} has no effect, as no route names that receiver"
                elif value and not receiver.integrations:
                    yield f"{key} of the receiver {receiver.name!r} has no effect, as that receiver has no integrations"

    def _unreached_escalations(self) -> Iterator[str]:
        """An escalation needs two routes for the same alerts, and the first has to let them go on."""
        if not self._escalation_receivers:
            return
        for parent in self._root.walk():
            escalating = {
                route
                for route in parent.children
                if any(
                    descendant.options.receiver in self._escalation_receivers for descendant in route.walk()
                )
            }
            if not escalating:
                continue
            for position, route in enumerate(parent.children):
                for earlier in parent.children[:position]:
                    if (route in escalating or earlier in escalating) and _takes_all(earlier, route):
                        yield (
                            f"the route {route.name} to {route.options.receiver!r} gets no alerts, as the route to "
                            f"{earlier.options.receiver!r} before it takes them all: add continue: true there"
                        )
                        break

    def _shadowed_escalations(self) -> Iterator[str]:
        """``continue`` leads to the next sibling, and never back to an escalation receiver at the root."""
        escalation_receiver = self._root.options.receiver
        children = self._root.children
        if escalation_receiver not in self._escalation_receivers:
            return
        for position, route in enumerate(children):
            reached = {
                descendant.options.receiver for later in children[position:] for descendant in later.walk()
            }
            if route.options.receiver in self._pagers and self._escalation_receivers.isdisjoint(reached):
                yield (
                    f"the alerts of the route {route.name} to {route.options.receiver!r} never escalate to "
                    f"{escalation_receiver!r}, as the root's receiver gets only what no route takes: "
                    "give it continue: true, and put the route that escalates after it"
                )

    def _lone_escalations(self) -> Iterator[str]:
        """A route that matches keeps its alerts from the parent's receiver, whatever its ``continue`` says."""
        if all(route.options.receiver not in self._pagers for route in self._paths):
            return
        for route, beside in self._beside.items():
            if not (ancestors := self._paths[route][:-1]):
                continue
            pager, escalation_receiver = ancestors[-1].options.receiver, route.options.receiver
            receivers_beside = {neighbour.options.receiver for neighbour in beside}
            inherited = [matcher for parent in ancestors for matcher in parent.matchers]
            # A parent that only bundles routes inherits a receiver, which nobody has meant for its alerts.
            is_cut_off = (
                ancestors[-1].names_receiver and pager in self._pagers and pager not in receivers_beside
            )
            advice = "put a route to the pager with continue: true before it"
            if is_cut_off and _imply(inherited, route.matchers):
                victim = f"{pager!r} gets none of them"
                advice = f"put a route to {pager!r} with continue: true before it"
                if not self._pagers.isdisjoint(receivers_beside):
                    advice += (
                        f", or give the route above the receiver {min(self._pagers & receivers_beside)!r}"
                    )
            elif self._pagers.isdisjoint(receivers_beside):
                victim = "nobody is notified of them at once"
            elif labels := self._reaching_no_pager(route):
                victim = f"nobody is notified at once of one such as {format_labels(labels)}"
            else:
                continue
            yield (
                f"the route {route.name} takes alerts for {escalation_receiver!r}, which has a min_age, "
                f"and {victim}: {advice}"
            )

    def _reaching_no_pager(self, escalation: Route) -> Labels | None:
        """Find an alert that escalates but reaches no pager, such as one without a team where each team has a pager.

        The plainest alert of the route is tried first. Its labels are then varied by the matchers of its pagers, and
        by those of the routes that notify nobody.
        """
        path_matchers = [matcher for route in self._paths[escalation] for matcher in route.matchers]
        if (plainest := next(samples(path_matchers, []), None)) is None:
            return None
        pagers = [route for route in self._root.match(plainest) if route.options.receiver in self._pagers]
        deciding = [related.matchers for route in pagers for related in (*self._paths[route], *route.walk())]
        deciding += [
            route.matchers
            for route in self._beside[escalation]
            if route.options.receiver not in self._notifying
        ]
        for labels in islice(samples(path_matchers, deciding), _SAMPLES_MAX):
            if labels["alertname"] in _WITHOUT_SEVERITY and labels.get("severity", "none") != "none":
                continue
            routes = self._root.match(labels)
            if escalation in routes and self._pagers.isdisjoint(route.options.receiver for route in routes):
                return labels
        return None

    def _hasty_escalations(self) -> Iterator[str]:
        """An alert waits for the pager's first or next flush, and ages meanwhile."""
        min_ages_ns = {receiver.name: receiver.extra.min_age_ns for receiver in self._config.receivers}
        for route in self._beside:
            escalation_receiver = route.options.receiver
            waits_ns = _shortest_waits_ns(self._pagers_beside(route), route)
            setting, wait_ns = max(waits_ns, key=itemgetter(1), default=("", 0))
            if min_ages_ns[escalation_receiver] <= wait_ns:
                yield (
                    f"{escalation_receiver!r} may be notified before anybody can acknowledge, as its min_age is no "
                    f"longer than the pager's {setting} of {format_duration(wait_ns)}: make min_age at least twice that"
                )

    def _pagers_beside(self, escalation: Route) -> list[Route]:
        """The routes that notify at once of the alerts of a route that escalates."""
        return [route for route in self._beside[escalation] if route.options.receiver in self._pagers]

    def _restless_escalations(self) -> Iterator[str]:
        """Time intervals hold for one route only, so those of the pager do not stop the age for an escalation."""
        for route in self._beside:
            pagers = [] if _has_quiet_times(route) else self._pagers_beside(route)
            if pagers and _are_quiet_together(pagers):
                yield (
                    f"{route.options.receiver!r} is notified while a time interval mutes "
                    f"{pagers[0].options.receiver!r}, of alerts that nobody else has got: "
                    f"give the route {route.name} time intervals too"
                )

    def _find_heartbeat_routes(self) -> list[Route]:
        """Take the routes that ask for a heartbeat's name, and those that its likely labels lead to."""
        likely = [_likely_labels(expectation.matchers) for expectation in self._config.extra.expect]
        names = {*USUAL_HEARTBEATS, *(labels["alertname"] for labels in likely if "alertname" in labels)}
        # The usual rule gives the heartbeat labels that routes may ask for, although ``expect`` does not name them.
        likely += [_WATCHDOG | labels for labels in likely if labels.get("alertname") in (None, "Watchdog")]
        named = [route for route in self._root.walk() if _asks_for(route.matchers, names)]
        return [*named, *(route for labels in likely for route in self._root.match(labels))]


def _contradictions_in_routes(route: Route, above: tuple[Matcher, ...]) -> Iterator[str]:
    matchers = (*above, *route.matchers)
    if clash := contradiction(matchers):
        advice = _ANY_OF if contradiction(route.matchers) else "move it out of the route above"
        yield f"the route {route.name} gets no alerts, {_as_none_fulfils(clash)}: {advice}"
        return
    for child in route.children:
        yield from _contradictions_in_routes(child, matchers)


def _contradictions_in_rules(config: Config) -> Iterator[str]:
    for index, rule in enumerate(config.inhibit_rules):
        shared = [matcher for matcher in (*rule.source, *rule.target) if matcher.name in rule.equal]
        if clash := contradiction(rule.source) or contradiction(rule.target):
            yield f"inhibit_rules[{index}] inhibits nothing, {_as_none_fulfils(clash)}: {_ANY_OF}"
        elif clash := contradiction(shared):
            yield (
                f"inhibit_rules[{index}] inhibits nothing, {_as_none_fulfils(clash)}: "
                f"take {clash[0].name} out of equal"
            )
    for expectation in config.extra.expect:
        if clash := contradiction(expectation.matchers):
            yield f"the heartbeat {expectation.name!r} is always missing, {_as_none_fulfils(clash)}: {_ANY_OF}"


def _as_none_fulfils(matchers: Sequence[Matcher]) -> str:
    return f"as no value fulfils all of the matchers {format_matchers(matchers)}"


def _paths(route: Route) -> Iterator[tuple[Route, ...]]:
    """Each route of a tree, after those above it."""
    yield (route,)
    for child in route.children:
        for path in _paths(child):
            yield route, *path


def _beside(path: Sequence[Route]) -> Iterator[Route]:
    """The other routes that may take an alert which goes down a path."""
    labels = _fixed_labels([matcher for route in path for matcher in route.matchers])
    for parent, route in pairwise(path):
        position = parent.children.index(route)
        earlier = [sibling for sibling in parent.children[:position] if sibling.goes_on]
        later = parent.children[position + 1 :] if route.goes_on else ()
        for sibling in (*earlier, *later):
            if all(
                matcher.matches(labels[matcher.name])
                for matcher in sibling.matchers
                if matcher.name in labels
            ):
                yield from sibling.walk()


def _has_quiet_times(route: Route) -> bool:
    return bool(route.mute_time_intervals or route.active_time_intervals)


def _shortest_waits_ns(pagers: Sequence[Route], escalation: Route) -> Iterator[tuple[str, int]]:
    """For each shift of the pagers, the shortest ``group_interval`` and ``group_wait`` of those that notify in it."""
    hours = {pager: (pager.active_time_intervals, pager.mute_time_intervals) for pager in pagers}
    escalation_hours = escalation.active_time_intervals, escalation.mute_time_intervals
    # A route without intervals belongs to every shift, and makes one of its own only if there is no other.
    shifts = dict.fromkeys(filter(any, hours.values())) or dict.fromkeys(hours.values())
    if escalation_hours in shifts:
        shifts = {escalation_hours: None}
    for shift in shifts:
        on_duty = [pager.options for pager in pagers if hours[pager] in (shift, ((), ()))]
        yield "group_interval", min(options.group_interval_ns for options in on_duty)
        yield "group_wait", min(options.group_wait_ns for options in on_duty)


def _are_quiet_together(routes: Sequence[Route]) -> bool:
    """Whether the same intervals mute all routes. Different ones may be shifts that leave no gap."""
    active = {frozenset(route.active_time_intervals) for route in routes}
    muting_all = frozenset.intersection(*[frozenset(route.mute_time_intervals) for route in routes])
    return bool(muting_all) or (len(active) == 1 and all(active))


def _takes_all(earlier: Route, later: Route) -> bool:
    return not earlier.goes_on and _imply(later.matchers, earlier.matchers)


def _imply(premises: Sequence[Matcher], conclusions: Sequence[Matcher]) -> bool:
    """Whether every alert that fulfils all ``premises`` is sure to fulfil all ``conclusions``."""
    labels = _fixed_labels(premises)
    return all(
        matcher in premises or (matcher.name in labels and matcher.matches(labels[matcher.name]))
        for matcher in conclusions
    )


def _fixed_labels(matchers: Sequence[Matcher]) -> dict[str, str]:
    return {matcher.name: matcher.value for matcher in matchers if matcher.type is MatchType.EQUAL}


def _likely_labels(matchers: Sequence[Matcher]) -> dict[str, str]:
    """Return the labels whose values the matchers spell out. Of several alternatives, the first is taken."""
    first_keys = (keys[0] for keys in needs_of(matchers))
    return {name: value for name, value in first_keys if isinstance(value, str)}


def _asks_for(matchers: Sequence[Matcher], alertnames: set[str]) -> bool:
    return any(
        matcher.name == "alertname" and not matcher.matches("") and any(map(matcher.matches, alertnames))
        for matcher in matchers
    )

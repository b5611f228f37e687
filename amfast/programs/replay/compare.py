"""Compares two configurations on the same past: who would be notified otherwise, and what the reload would send."""

from bisect import bisect_left, bisect_right
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from copy import replace
from dataclasses import dataclass, field
from operator import attrgetter
from typing import Final, Literal, NamedTuple

from amfast._ext.alerts.fingerprint import alert_hash
from amfast.config.types import Config, named
from amfast.daemon.log_audiences import audiences_of, route_labels_of
from amfast.dispatch.route import Route, build_routes
from amfast.model.labels import Labels
from amfast.model.own_alerts import EXPECT_LABEL
from amfast.model.timestamp import NS
from amfast.notify.decision.case import FIRST, REPEAT
from amfast.notify.log.identities import Identities
from amfast.notify.log.log_keys import IntegrationName, log_key
from amfast.programs.replay.node import DryNode, RecordedNotification, ReplayRecord, longest_wait_ns
from amfast.programs.replay.pairing import Pairing, destinations, paired
from amfast.programs.replay.past import Past, with_repeats

Kind = Literal["less", "more", "later", "earlier"]
KINDS: Final[tuple[Kind, ...]] = ("less", "more", "later", "earlier")
TOLERANCE_NS: Final = NS
AHEAD_NS: Final = 35 * 24 * 3600 * NS
"""An alert that still fires is followed for this long, so that a time interval or a silence can end."""

Firing = tuple[int, int]
"""An alert by its hash, and how often it had fired before."""


class ComparedFiring(NamedTuple):
    """One firing of an alert, and when the receiver would be notified of it before and after; None for never."""

    labels: Labels
    fired_ns: int
    before_ns: int | None
    after_ns: int | None


class Caused(NamedTuple):
    """A notification that the reload would send. ``before_ns`` of an alert is when the destination first had it."""

    at_ns: int
    firing: Sequence[ComparedFiring]
    resolved: Sequence[ComparedFiring]


@dataclass(slots=True)
class Difference:
    """What changes for one integration of a receiver."""

    whom: str
    """Its name in the new file, if it has one there."""
    notifications: tuple[int, int] = 0, 0
    """The number of notifications, before and after."""
    alerts: tuple[int, int] = 0, 0
    """How many firings of alerts the integration is notified of, before and after."""
    cases: Mapping[Kind, Sequence[ComparedFiring]] | None = None
    """The alerts that are notified differently, in the order in which they fired."""
    caused: Sequence[Caused] = ()
    unresolved: Sequence[ComparedFiring] = ()
    """The alerts whose resolution is due, and which the reload would keep from being notified."""
    moved: Sequence[ComparedFiring] = ()
    """The alerts that are repeated soon, with the reload or without it, but not at the same time in both cases."""
    shifted: int = 0
    """How many notifications would have come at another time, or with other alerts."""
    regrouped: Sequence[ComparedFiring] = ()
    """The notified alerts that are muted, and that the reload would take out of the group that has notified them."""
    stranded: Sequence[ComparedFiring] = ()
    """The alerts that are open at a destination which leaves the file, so that nothing can resolve them there."""
    handed_over: dict[Kind, Counter[str]] = field(default_factory=dict)
    """By integration with the same destination, how many cases of ``less`` go to it, and of ``more`` come from it."""
    has_other_destination: bool = False

    @property
    def has_changes(self) -> bool:
        """Whether anything changes."""
        return (
            bool(self.cases or self.caused or self.unresolved or self.moved or self.shifted)
            or bool(self.regrouped or self.stranded)
            or len(set(self.notifications)) > 1
        )


def compare(
    old: Config,
    new: Config,
    past: Past,
    on_progress: Callable[[float], object] | None = None,
    pairing: Pairing | None = None,
) -> list[Difference]:
    """The differences for each integration that is notified, by name. Raises AmfastError.

    The past is replayed three times: with each configuration, and with a reload at its end. Alerts that fire then
    are taken to go on firing, and heartbeats to go on coming. ``on_progress`` is called now and then with the part
    that is done. ``pairing`` is needed if a node has printed ``old``.
    """
    old, names = pairing or paired(old, new)
    wait_ns = max(
        longest_wait_ns(replace(config, extra=replace(config.extra, expect=()))) for config in (old, new)
    )
    near_ns = past.end_ns + min(wait_ns, AHEAD_NS) + TOLERANCE_NS
    past = _with_early_heartbeats(past, old)
    played = replace(past, changes=with_repeats(past.changes))
    records = []
    for number, (config, reloaded) in enumerate(((old, None), (new, None), (old, new))):

        def show(now_ns: int, number: int = number) -> None:
            if on_progress is not None:
                on_progress((number + (now_ns - past.begin_ns) / max(past.end_ns - past.begin_ns, 1)) / 3)

        with DryNode(config, past.begin_ns) as node:
            node.play(played)
            node.run_until(past.end_ns, show)
            if reloaded is not None:
                # The first replay has the past, and what is sent at its very end still has the present names.
                sent = node.record.notifications
                sent[:] = [each._replace(whom=names[each.whom]) for each in sent if each.at_ns > past.end_ns]
                node.reload(reloaded)
            node.assume_heartbeats()
            node.run_until(near_ns)
            if reloaded is None:
                node.leave_out_repeats()
                node.run_until(near_ns + AHEAD_NS)
        records.append(node.record)
    stranded = _stranded(records[0], old, new, past.end_ns)
    present = {names[whom]: destination for whom, destination in destinations(old).items()}
    future = destinations(new)
    runs = (
        _Replayed(records[0], names, present, past.end_ns, near_ns),
        *(_Replayed(record, {}, present | future, past.end_ns, near_ns) for record in records[1:]),
    )
    differences = {whom: _difference(whom, *runs) for whom in sorted({w for run in runs for w in run.whoms})}
    root = build_routes(new.route)
    last_changes = {alert_hash(dict(change.labels)): change for change in past.changes}
    firing = {hashed for hashed, change in last_changes.items() if change.ends_ns is None}
    for whom, difference in differences.items():
        # An alert that is not muted is notified again under its new key, which is reported as such.
        quiet = firing.difference(*(notification.firing for notification in runs[2].of(whom).notifications))
        difference.regrouped = _with_other_group_key(whom, runs[0].of(whom), quiet, root, past.end_ns)
        difference.has_other_destination = present.get(whom) != future.get(whom)
    for whom, hashes in stranded.items():
        differences[names[whom]].stranded = runs[0].of(names[whom]).told(hashes, past.end_ns)
    _note_handovers(list(differences.values()), {"less": present, "more": future})
    return list(differences.values())


def _with_early_heartbeats(past: Past, config: Config) -> Past:
    """Add the missed heartbeats that the node of a replay cannot raise, as their last report lies before its begin."""
    within_ns = {heartbeat.name: heartbeat.within_ns for heartbeat in config.extra.expect}
    early = [
        change
        for change in past.missed_heartbeats
        if change.starts_ns <= past.begin_ns + within_ns.get(change.labels[EXPECT_LABEL], 0)
    ]
    return replace(past, changes=sorted((*past.changes, *early), key=attrgetter("at_ns")))


def _stranded(record: ReplayRecord, old: Config, new: Config, end_ns: int) -> Mapping[str, set[int]]:
    """By present integration, the alerts that await a resolution for which the new configuration has no sender."""
    open_alerts: dict[tuple[str, str], set[int]] = defaultdict(set)
    for notification in record.notifications:
        if notification.at_ns <= end_ns:
            alerts = open_alerts[notification.whom, notification.group]
            alerts.difference_update(notification.resolved)
            alerts.update(notification.firing)
    resolving = {
        whom: (receiver.name, integration.kind, index)
        for receiver in old.receivers
        for whom, index, integration in named(receiver)
        if integration.send_resolved
    }
    audiences = audiences_of(old), audiences_of(new, route_labels=route_labels_of(new, route_labels_of(old)))
    stranded: dict[str, set[int]] = defaultdict(set)
    for (whom, group), alerts in open_alerts.items():
        if alerts and whom in resolving and not _keeps_sender(group, resolving[whom], *audiences):
            stranded[whom] |= alerts
    return stranded


def _keeps_sender(group: str, name: IntegrationName, old: Identities, new: Identities) -> bool:
    filed = new.key_for(log_key(group, *name), old.identity_digest_of(log_key(group, *name)))
    return new.sender_for(filed) is not None


def _note_handovers(differences: Sequence[Difference], places: Mapping[Kind, Mapping[str, bytes]]) -> None:
    """Find the alerts that pass between integrations with one destination, as by a route's new receiver."""
    changed = [
        (difference, kind, (places[kind][difference.whom], _order(case)))
        for difference in differences
        for kind in places
        for case in (difference.cases or {}).get(kind, ())
    ]
    whoms = {(kind, alert): difference.whom for difference, kind, alert in changed}
    for difference, kind, alert in changed:
        if other := whoms.get(("more" if kind == "less" else "less", alert)):
            difference.handed_over.setdefault(kind, Counter())[other] += 1


def _with_other_group_key(
    whom: str, before: _Notified, alerts: set[int], root: Route, end_ns: int
) -> list[ComparedFiring]:
    """Those of some alerts whose last message had a group key that the new routes do not give them."""
    last_keys = {
        hashed: notification.group
        for notification in before.between(0, end_ns)
        for hashed in alerts.intersection(notification.firing)
    }
    cases = []
    for hashed, key in last_keys.items():
        firing = before.firing(hashed, end_ns)
        case = before.case(firing, before.first_ns(firing), None)
        routes = [
            route for route in root.match(case.labels) if route.options.receiver == whom.rpartition("/")[0]
        ]
        keys = tuple(route.group_key(route.group_labels(route.group_values(case.labels))) for route in routes)
        if keys and case.before_ns is not None and not key.startswith(keys):
            cases.append(case)
    return sorted(cases, key=_order)


class _Notified:
    """The notifications of one integration in one replay."""

    def __init__(self, record: ReplayRecord, notifications: Sequence[RecordedNotification]) -> None:
        self._record = record
        self.notifications = notifications
        self.first: dict[Firing, RecordedNotification] = {}
        """The first notification of an alert, for each time that the alert fires."""
        firing_by_group: dict[str, frozenset[int]] = {}
        """The firing alerts of the last notification, by group."""
        for notification in notifications:
            firing = frozenset(notification.firing)
            if notification.reason == FIRST:
                # Without ``send_resolved``, no message has shown the group's end.
                firing_by_group.pop(notification.group, None)
            for hashed in firing.difference(firing_by_group.get(notification.group, ())):
                self.first.setdefault(self.firing(hashed, notification.at_ns), notification)
            firing_by_group[notification.group] = firing

    def firing(self, hashed: int, at_ns: int) -> Firing:
        return hashed, max(bisect_right(self._record.fired_ns[hashed], at_ns) - 1, 0)

    def first_ns(self, firing: Firing) -> int | None:
        return self.first[firing].at_ns if firing in self.first else None

    def case(self, firing: Firing, before_ns: int | None, after_ns: int | None) -> ComparedFiring:
        hashed, count = firing
        return ComparedFiring(
            self._record.labels[hashed], self._record.fired_ns[hashed][count], before_ns, after_ns
        )

    def told(self, hashes: Iterable[int], end_ns: int) -> list[ComparedFiring]:
        """The last firings of some alerts, each with its first notification."""
        firings = (self.firing(hashed, end_ns) for hashed in hashes)
        return sorted((self.case(firing, self.first_ns(firing), None) for firing in firings), key=_order)

    def count(self, end_ns: int) -> int:
        """The notifications up to a time, and the later ones that are the first of an alert."""
        firsts = set(map(id, self.first.values()))
        return sum(
            notification.at_ns <= end_ns or id(notification) in firsts for notification in self.notifications
        )

    def between(self, begin_ns: int, end_ns: int) -> list[RecordedNotification]:
        return [
            notification for notification in self.notifications if begin_ns < notification.at_ns <= end_ns
        ]


class _Replayed:
    """One replay, by the names in the report. ``places`` has the destinations of the integrations with these."""

    def __init__(
        self,
        record: ReplayRecord,
        names: Mapping[str, str],
        places: Mapping[str, bytes],
        end_ns: int,
        near_ns: int,
    ) -> None:
        self.places, self.labels, self.end_ns, self.near_ns = places, record.labels, end_ns, near_ns
        by_whom: dict[str, list[RecordedNotification]] = defaultdict(list)
        self.soon: dict[bytes | None, list[RecordedNotification]] = defaultdict(list)
        """By destination, the notifications between the end of the past and ``near_ns``."""
        for notification in record.notifications:
            whom = names.get(notification.whom, notification.whom)
            by_whom[whom].append(notification)
            if end_ns < notification.at_ns <= near_ns:
                self.soon[places[whom]].append(notification)
        self.whoms = {whom: _Notified(record, notifications) for whom, notifications in by_whom.items()}
        self._nobody = _Notified(record, [])
        self.told_ns: dict[tuple[bytes | None, Firing], int] = {}
        """When a destination was first told of a firing, if that was in the past."""
        for whom, notified in self.whoms.items():
            for firing, first in notified.first.items():
                if first.at_ns <= self.told_ns.get((places[whom], firing), end_ns):
                    self.told_ns[places[whom], firing] = first.at_ns

    def of(self, whom: str) -> _Notified:
        return self.whoms.get(whom, self._nobody)


def _difference(whom: str, old: _Replayed, new: _Replayed, reload: _Replayed) -> Difference:
    """What the reload does is judged by destination, whichever integration sends there."""
    before, after, reloaded = old.of(whom), new.of(whom), reload.of(whom)
    end_ns, near_ns = old.end_ns, old.near_ns
    cases: dict[Kind, list[ComparedFiring]] = {kind: [] for kind in KINDS}
    for firing in {*before.first, *after.first}:
        before_ns, after_ns = before.first_ns(firing), after.first_ns(firing)
        if (kind := _kind(before_ns, after_ns)) is not None:
            side = after if before_ns is None else before
            cases[kind].append(side.case(firing, before_ns, after_ns))
    usual, coming = before.between(end_ns, near_ns), reloaded.between(end_ns, near_ns)
    usual_there, coming_there = old.soon[new.places.get(whom)], reload.soon[old.places.get(whom)]
    lost = _resolved(usual) - _resolved(coming_there)
    coming = _without_old_resolutions(coming, usual_there)
    coming_there = _without_old_resolutions(coming_there, usual)
    unusual = list(_unusual(coming, usual_there, end_ns))
    named = {hashed for notification in unusual for hashed in notification.firing}
    moved = {
        hashed
        for of_side, of_other_side in ((coming, usual_there), (usual, coming_there))
        for notification in _without(of_side, of_other_side)
        for hashed in notification.firing
        if notification.reason == REPEAT and hashed not in named and hashed in old.labels
    }
    return Difference(
        whom,
        (before.count(end_ns), after.count(end_ns)),
        (len(before.first), len(after.first)),
        {kind: sorted(of_kind, key=_order) for kind, of_kind in cases.items() if of_kind},
        [_caused(notification, reloaded, old, new.places[whom]) for notification in unusual],
        before.told(lost, end_ns),
        before.told(moved, end_ns),
        max(_shifted(before, after, end_ns, near_ns), _shifted(after, before, end_ns, near_ns)),
    )


def _shifted(side: _Notified, other_side: _Notified, end_ns: int, near_ns: int) -> int:
    """Count the notifications up to the end, and the resolutions that are due then, which the other replay lacks.

    The keys of groups are ignored, as a new route with the same effect has other ones.
    """
    due = []
    for notification in side.notifications:
        until_ns = near_ns if notification.resolved else end_ns
        if notification.at_ns <= until_ns:
            due.append(notification._replace(group=""))
    return len(
        list(_without(due, (notification._replace(group="") for notification in other_side.notifications)))
    )


def _resolved(notifications: Iterable[RecordedNotification]) -> set[int]:
    return {hashed for notification in notifications for hashed in notification.resolved}


def _without_old_resolutions(
    coming: Sequence[RecordedNotification], usual: Sequence[RecordedNotification]
) -> list[RecordedNotification]:
    """Make the notifications that come with or without a reload alike.

    Every reload puts the resolved alerts that the node still stores into their groups again, as in Alertmanager. That
    a message which is due anyway lists them once more is no effect of the new file.
    """
    old = _resolved(coming) - _resolved(usual)
    bare = [
        notification._replace(resolved=tuple(alert for alert in notification.resolved if alert not in old))
        for notification in coming
    ]
    unmatched = set(map(id, _without(bare, usual)))
    return [
        whole if id(stripped) in unmatched else stripped for whole, stripped in zip(coming, bare, strict=True)
    ]


def _without(
    notifications: Iterable[RecordedNotification], counterparts: Iterable[RecordedNotification]
) -> Iterator[RecordedNotification]:
    """The notifications that have no counterpart at the same time. The counterparts are in order."""
    times_ns = defaultdict(list)
    for counterpart in counterparts:
        times_ns[_content(counterpart)].append(counterpart.at_ns)
    for notification in notifications:
        alike_ns = times_ns[_content(notification)]
        at_ns = notification.at_ns
        if bisect_left(alike_ns, at_ns - TOLERANCE_NS) == bisect_right(alike_ns, at_ns + TOLERANCE_NS):
            yield notification


def _content(notification: RecordedNotification) -> object:
    return notification.group, frozenset(notification.firing), frozenset(notification.resolved)


def _unusual(
    coming: Iterable[RecordedNotification], usual: Iterable[RecordedNotification], end_ns: int
) -> Iterator[RecordedNotification]:
    """The first notification of each group after the reload, unless it would come at that time anyway.

    A repeat counts only if it comes at once. A later one is the ordinary work of the new configuration.
    """
    firsts: dict[str, RecordedNotification] = {}
    for notification in coming:
        firsts.setdefault(notification.group, notification)
    for notification in _without(firsts.values(), usual):
        if notification.reason != REPEAT or notification.at_ns - end_ns <= TOLERANCE_NS:
            yield notification


def _caused(
    notification: RecordedNotification, reloaded: _Notified, old: _Replayed, destination: bytes
) -> Caused:
    def cases(hashes: Iterable[int]) -> list[ComparedFiring]:
        unsorted = []
        for firing in (reloaded.firing(hashed, notification.at_ns) for hashed in hashes):
            had_ns = old.told_ns.get((destination, firing))
            unsorted.append(reloaded.case(firing, had_ns, notification.at_ns))
        return sorted(unsorted, key=_order)

    return Caused(notification.at_ns, cases(notification.firing), cases(notification.resolved))


def _order(case: ComparedFiring) -> tuple[int, str]:
    return case.fired_ns, str(case.labels)


def _kind(before_ns: int | None, after_ns: int | None) -> Kind | None:
    if before_ns is None:
        return "more"
    if after_ns is None:
        return "less"
    if abs(after_ns - before_ns) <= TOLERANCE_NS:
        return None
    return "later" if after_ns > before_ns else "earlier"

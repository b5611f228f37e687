"""Judges the alerts that fire across an edit of the cluster's configuration.

The rehearsal plays one file, and Alertmanager's log names integrations by their position. So both sides seem to agree
where the cluster has skipped a new destination, or told an old one again. The configurations that the node has printed
before and after the edit show that, as far as no secret hides who is who. The node prints neither the contents of a
``_file`` nor its template files, so a change of those is not seen.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from amfast.config.integration_digests import (
    audience_digest,
    digest_of_audience,
    settings_digest,
    wording_digest,
)
from amfast.config.secret_digests import secrets_in
from amfast.config.types import Config, named
from amfast.daemon.used_values import Sources
from amfast.dispatch.route import build_routes
from amfast.model.labels import Labels
from amfast.model.own_alerts import is_own_alert
from amfast.model.span import Span
from amfast.programs.shadow.files import config_of
from amfast.programs.shadow.observed import NEVER_NS, Observed, Told, WatchedEdit, WatchedFiring
from amfast.programs.shadow.rules import (
    NEW_DESTINATION,
    OLD_GROUP_RESOLVED,
    TOLD_AGAIN,
    Judgement,
    NewsOutcome,
)
from amfast.programs.shadow.verdict import NewsFinding

News = tuple[WatchedFiring, str, Told]
_HIDDEN: Final = Judgement(
    NewsOutcome.NOT_KNOWN, "it fired across an edit, and the node hides what tells its destinations apart"
)
_UNSETTLED: Final = Judgement(
    NewsOutcome.NOT_KNOWN, "it fired across an edit, and the polls do not show who was notified of it"
)


class _Integration(NamedTuple):
    """An integration as the node prints it."""

    whom: str
    audience: bytes
    is_hidden: bool
    """Whether a secret is part of the audience, so that another destination may have the same ``audience``."""
    settings: str
    wording: str
    closes_old_groups: bool
    used: bytes = b""
    """The audience under the labels of one route."""

    @property
    def receiver(self) -> str:
        return self.whom.rpartition("/")[0]


class _Printed:
    """One of the node's configurations."""

    def __init__(self, config: Config) -> None:
        self._root = build_routes(config.route)
        self.receivers = {
            receiver.name: [
                _Integration(
                    whom,
                    audience_digest(each, receiver.name),
                    any(secrets_in(tuple(each.audience().values()))),
                    settings_digest(each),
                    wording_digest(each),
                    each.send_resolved and (each.kind == "webhook" or bool(each.kept_for_a_group)),
                )
                for whom, _, each in named(receiver)
            ]
            for receiver in config.receivers
        }
        self._configs = {whom: each for receiver in config.receivers for whom, _, each in named(receiver)}
        self.audiences = {each.audience for listed in self.receivers.values() for each in listed}

    def groups(self, labels: Labels) -> dict[str, list[_Integration]]:
        """The integrations that get an alert, by the key of its group."""
        groups: dict[str, list[_Integration]] = defaultdict(list)
        for route in self._root.match(labels):
            key = route.group_key(route.group_labels(route.group_values(labels)))
            for each in self.receivers[route.options.receiver]:
                config = self._configs[each.whom]
                values = Sources().audience(config, route.options.labels)
                groups[key].append(each._replace(used=digest_of_audience(config.kind, values, each.receiver)))
        return groups

    def flush_within_ns(self, labels: Labels) -> int:
        return max(route.options.group_interval_ns for route in self._root.match(labels))


def across_edits(observed: Observed) -> dict[News, NewsFinding]:
    """The news that is not the same on both sides because of an edit, or may not be."""
    edits = observed.edits
    firings_by_edit = defaultdict(list)
    for firing in observed.firings if edits else ():
        first = bisect_left(edits, firing.arrived.since_ns, key=lambda edit: edit.span.until_ns)
        last = bisect_left(edits, firing.ended.until_ns, key=lambda edit: edit.span.since_ns)
        for index in () if is_own_alert(firing.labels) else range(first, last):
            firings_by_edit[index].append(firing)
    findings: dict[News, NewsFinding] = {}
    for index, firings in sorted(firings_by_edit.items()):
        for firing, finding in _of_edit(observed, edits[index], firings):
            news = firing, finding.whom, finding.what
            if news not in findings or findings[news].judgement.outcome is NewsOutcome.NOT_KNOWN:
                findings[news] = finding
    return findings


def _of_edit(
    observed: Observed, edit: WatchedEdit, firings: Sequence[WatchedFiring]
) -> Iterator[tuple[WatchedFiring, NewsFinding]]:
    old, new = (
        config_of(observed.printed_config(state.config_digest)) for state in (edit.before, edit.after)
    )
    if old is None or new is None:
        for firing in firings:
            for (whom, what), at_ns in firing.told.items():
                if what is Told.FIRING and at_ns <= edit.span.until_ns:
                    yield firing, _in_doubt(firing, whom, _UNSETTLED)
        return
    change = _Change(_Printed(old), _Printed(new), edit.span, observed.end_ns)
    for firing, finding in change.findings(firings):
        # A node of amfast may know its destinations, but the run keeps only the first message to each position.
        if "+amfast" in edit.after.version and finding.judgement.outcome is NewsOutcome.ON_PURPOSE:
            yield firing, _in_doubt(firing, finding.whom, _UNSETTLED, finding.what)
        else:
            yield firing, finding


def _in_doubt(firing: WatchedFiring, whom: str, why: Judgement, what: Told = Told.FIRING) -> NewsFinding:
    return NewsFinding(whom, what, firing.labels, None, None, why)


class _Change(NamedTuple):
    """An edit, which the node has loaded at some time within ``span``."""

    before: _Printed
    after: _Printed
    span: Span
    watched_until_ns: int

    def findings(self, firings: Sequence[WatchedFiring]) -> Iterator[tuple[WatchedFiring, NewsFinding]]:
        left_behind = defaultdict(list)
        for firing in firings:
            groups = self.after.groups(firing.labels)
            for key, old in self.before.groups(firing.labels).items():
                if not (told := [each for each in old if _told_ns(firing, each) <= self.span.until_ns]):
                    continue
                for each in told:
                    if not any(self._is_same_receiver(new, each) for new in groups.get(key, ())):
                        left_behind[key, each].append(firing)
                for each in groups.get(key, ()):
                    if finding := self._in_lasting_group(firing, each, told, groups[key]):
                        yield firing, finding
        for (_, each), members in left_behind.items():
            yield from self._in_old_group(each, members)

    def _in_old_group(
        self, each: _Integration, members: Sequence[WatchedFiring]
    ) -> Iterator[tuple[WatchedFiring, NewsFinding]]:
        """Amfast resolves a group that has lost its key, when the last of its alerts has ended."""
        ended_ns = max(firing.ended.until_ns for firing in members)
        if ended_ns != NEVER_NS and each.closes_old_groups and each.audience in self.after.audiences:
            for firing in members:
                closed = NewsFinding(
                    each.whom, Told.RESOLVED, firing.labels, None, ended_ns, OLD_GROUP_RESOLVED
                )
                yield firing, closed

    def _in_lasting_group(
        self,
        firing: WatchedFiring,
        each: _Integration,
        told: Sequence[_Integration],
        now: Sequence[_Integration],
    ) -> NewsFinding | None:
        """The cluster goes by the position of an integration, and amfast by its destination."""
        formers = _formers(each, [old for old in told if self._is_same_receiver(each, old)], now)
        if formers is None:
            return _in_doubt(firing, each.whom, _HIDDEN)
        is_taken_as_told = any(old.whom == each.whom for old in told)
        told_ns = _told_ns(firing, each)
        if is_taken_as_told and not formers:
            flush_ns = self.span.until_ns + self.after.flush_within_ns(firing.labels)
            is_muted = any(
                mute.since_ns <= flush_ns and self.span.since_ns <= mute.until_ns for _, mute in firing.mutes
            )
            lasts_ns = min(firing.ended.since_ns, self.watched_until_ns)
            if is_muted or told_ns > self.span.since_ns or lasts_ns < flush_ns:
                return _in_doubt(firing, each.whom, _UNSETTLED)
            return NewsFinding(each.whom, Told.FIRING, firing.labels, None, flush_ns, NEW_DESTINATION)
        if not is_taken_as_told and told_ns != NEVER_NS and formers:
            if told_ns < self.span.since_ns:
                return _in_doubt(firing, each.whom, _UNSETTLED)
            return NewsFinding(each.whom, Told.FIRING, firing.labels, told_ns, None, TOLD_AGAIN)
        # Equal settings are reason enough to name a difference, but not to vouch for the secret behind them.
        return _in_doubt(firing, each.whom, _HIDDEN) if formers and each.is_hidden else None

    def _is_same_receiver(self, each: _Integration, former: _Integration) -> bool:
        """Whether an entry of amfast's log may pass from one integration to another, as after a rename."""
        return each.receiver == former.receiver or (
            former.receiver not in self.after.receivers
            and each.receiver not in self.before.receivers
            and each.wording == former.wording
        )


def _formers(
    each: _Integration, told: Sequence[_Integration], now: Sequence[_Integration]
) -> list[_Integration] | None:
    """What an integration was among those that were notified: nothing if it is new, and None if that is hidden.

    Where a secret is the address, integrations are known by their other settings.
    """
    before, after = ([other for other in side if other.used == each.used] for side in (told, now))
    if not each.is_hidden:
        return before
    settings_before, settings_after = ([other.settings for other in side] for side in (before, after))
    if settings_before.count(each.settings) == settings_after.count(each.settings) == 1:
        return [old for old in before if old.settings == each.settings]
    are_all_found = all(settings_before.count(old) == settings_after.count(old) for old in settings_before)
    return [] if are_all_found and each.settings not in settings_before else None


def _told_ns(firing: WatchedFiring, integration: _Integration) -> int:
    return firing.told.get((integration.whom, Told.FIRING), NEVER_NS)

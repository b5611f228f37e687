"""Pairs the news of the cluster with that of a rehearsal, and has the rules judge where they disagree."""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import closing
from copy import replace
from functools import partial
from heapq import heappop, heappush
from itertools import filterfalse
from operator import attrgetter, itemgetter
from typing import Final

from amfast._ext.codec.pb import decode_entries
from amfast.config.types import Config, named
from amfast.dispatch.route import Route, build_routes
from amfast.model.own_alerts import is_own_alert
from amfast.model.span import Span
from amfast.model.timestamp import NS
from amfast.programs.configtest.messages import Messages
from amfast.programs.replay.routing import routes_by_receiver
from amfast.programs.shadow.edits import across_edits
from amfast.programs.shadow.files import TriedFile
from amfast.programs.shadow.inhibitions import RememberedSources, remembers_one_source
from amfast.programs.shadow.observed import NEVER_NS, Observed, Told, WatchedFiring
from amfast.programs.shadow.rehearsal import Probe, Rehearsal, Rehearsed
from amfast.programs.shadow.repeats import compare_repeats
from amfast.programs.shadow.rules import (
    CLOSED_UNDER_MUTE,
    Judgement,
    NewsCase,
    NewsOutcome,
    is_explained_by_config,
    judge,
    unless_settings_differ,
)
from amfast.programs.shadow.verdict import NAMED_AS_OVER, NewsFinding, Page, ShadowVerdict
from amfast.template import globs

_SLACK_NS: Final = 5 * NS
"""The cluster dates a notification by the service's answer, and may be busy."""
_RESOLUTIONS_REPEATED_NS: Final = 900 * NS
"""Prometheus repeats a resolution for this long, and each repeat makes the alert's group anew."""
_HELD_BY_RATE: Final = Judgement(
    NewsOutcome.ON_PURPOSE,
    "it waits for the rate limit of its service",
    "A storm waits for the rate limit of the service",
)


def compare(
    observed: Observed,
    config: Config,
    file: TriedFile,
    peer_timeout_ns: int,
    on_progress: Callable[[float], object],
) -> ShadowVerdict:
    """Raises AmfastError if the templates are wrong."""
    pairing = _Pairing(observed, config, file, peer_timeout_ns)
    plays = 0

    def show(part: float) -> None:
        on_progress((plays + min(part, 1)) / 2)

    with closing(Messages(config, takes_masks=True)) as messages:
        rehearsal = Rehearsal(observed, config, messages, show)
        unpaced = rehearsal.without_rates()
        disputed = [
            case for case in pairing.cases(unpaced) if not (_agrees(case) or is_explained_by_config(case))
        ]
        plays = 1
        paced = rehearsal.with_rates(_probes(disputed)) if disputed or rehearsal.rates else unpaced
    verdict = ShadowVerdict(observed, file, messages=unpaced.messages)
    verdict.flaws = [flaw for flaws in unpaced.flaws.values() for flaw in flaws.values()]
    verdict.unused = pairing.unused(unpaced)
    verdict.notified = pairing.notified()
    verdict.called = frozenset(pairing.called(observed.begin_ns))
    verdict.held_back = pairing.held_back()
    all_repeats = compare_repeats(observed, paced, file.watched_routes, pairing.other_configs)
    verdict.repeats = [
        repeats for repeats in all_repeats if not pairing.sources.is_always_muted(repeats.labels)
    ]
    verdict.missing_templates = list(filterfalse(globs.expand, config.templates))
    verdict.delays = list(_delays(unpaced, paced, rehearsal.rates))
    verdict.escalations = list(pairing.escalations(paced))
    for case in pairing.cases(unpaced):
        _judge_into(verdict, case, pairing, paced)
    verdict.findings += pairing.across_edits.values()
    verdict.longest_interval_ns = pairing.longest_interval_ns
    between_polls = Judgement(NewsOutcome.NOT_KNOWN, "the alert came and went between two polls")
    for (whom, hashed, at_ns), group_labels in observed.unseen.items():
        if not observed.was_seen_firing(hashed, at_ns):
            labels = observed.latest[hashed].labels if hashed in observed.latest else group_labels
            verdict.findings.append(NewsFinding(whom, Told.FIRING, labels, at_ns, None, between_polls))
            verdict.pages.add(
                Page(whom, labels.get("alertname", ""), at_ns, by_cluster=True, by_amfast=False)
            )
    return verdict


def _probes(cases: Sequence[NewsCase]) -> Iterator[Probe]:
    """The probes of all cases, in the order of their times. A wrong file has millions, so they are made as needed."""
    coming: list[tuple[int, int, NewsCase]] = []
    for number, case in enumerate(sorted(cases, key=attrgetter("nearby"))):
        while coming and coming[0][0] < case.nearby.since_ns:
            at_ns, _, due = heappop(coming)
            yield Probe(at_ns, due.firing, due.receiver)
        for at_ns in case.probes_ns():
            heappush(coming, (at_ns, number, case))
    for at_ns, _, due in sorted(coming):
        yield Probe(at_ns, due.firing, due.receiver)


def _agrees(case: NewsCase, flush_within_ns: int = 0) -> bool:
    """Whether both sides have told the news, with the first flush that they had."""
    change = case.firing.ended if case.what is Told.RESOLVED else case.firing.arrived
    # The arrival of an alert from before the run does not matter, as both sides begin with it.
    unsure_ns = min(change.until_ns - change.since_ns, case.flush_within_ns)
    return abs(case.amfast_ns - case.cluster_ns) <= (flush_within_ns or case.flush_within_ns) + unsure_ns


def _judge_into(verdict: ShadowVerdict, case: NewsCase, pairing: _Pairing, paced: Rehearsed) -> None:
    unpaced_ns, agrees_without_rates = case.amfast_ns, _agrees(case)
    case.amfast_ns = paced.told[case.firing].get((case.whom, case.what), NEVER_NS)
    is_held_by_rate = case.amfast_ns > max(unpaced_ns, case.cluster_ns) + case.margin_ns
    judgement = Judgement(NewsOutcome.SAME)
    named_ns = paced.named_ns.get((case.firing, case.whom))
    if named_ns is not None and case.amfast_ns == NEVER_NS != case.cluster_ns:
        case.amfast_ns = named_ns
        pairing.add_circumstances(case)
        judgement = unless_settings_differ(case, NAMED_AS_OVER)
    elif agrees_without_rates and is_held_by_rate:
        pairing.add_circumstances(case)
        judgement = unless_settings_differ(case, _HELD_BY_RATE)
    elif not (agrees_without_rates or _agrees(case)):
        case.amfast_ns = unpaced_ns
        pairing.add_circumstances(case)
        case.mutes = [
            (at_ns, paced.mutes.get(Probe(at_ns, case.firing, case.receiver), ""))
            for at_ns in case.probes_ns()
        ]
        judgement = judge(case)
        if judgement == CLOSED_UNDER_MUTE:
            pairing.closed_under_mute.add((case.firing, case.whom))
        # A new group is held to its group_wait only if nothing is in doubt.
        if judgement.outcome is NewsOutcome.NOT_KNOWN and _agrees(case, case.longest_wait_ns):
            judgement = Judgement(NewsOutcome.SAME)
    if pairing.yields_to_edit(case, judgement):
        return
    if case.what is Told.FIRING:
        verdict.pages.update(_page_in(case, judgement.outcome, pairing, paced))
    if judgement.outcome is NewsOutcome.SAME:
        verdict.same += 1
        verdict.shifted += abs(case.amfast_ns - case.cluster_ns) > case.margin_ns
    else:
        cluster_ns, amfast_ns = (
            None if at_ns == NEVER_NS else at_ns for at_ns in (case.cluster_ns, case.amfast_ns)
        )
        labels = case.firing.labels
        verdict.findings.append(NewsFinding(case.whom, case.what, labels, cluster_ns, amfast_ns, judgement))


def _page_in(case: NewsCase, outcome: NewsOutcome, pairing: _Pairing, paced: Rehearsed) -> Iterator[Page]:
    page = partial(Page, case.whom, case.firing.labels.get("alertname", ""), case.at_ns)
    if outcome is NewsOutcome.SAME:
        yield page(by_cluster=True, by_amfast=True, is_same=True)
    elif outcome is NewsOutcome.NOT_KNOWN and not case.has_other_config:
        by_amfast = case.amfast_ns != NEVER_NS or pairing.is_still_firing_for_amfast(case, paced)
        yield page(by_cluster=case.cluster_ns != NEVER_NS, by_amfast=by_amfast)


def _delays(
    unpaced: Rehearsed, paced: Rehearsed, rates: Mapping[str, str]
) -> Iterator[tuple[str, str, int, int]]:
    waits_ns = defaultdict(list)
    for firing, told in paced.told.items():
        for (whom, what), at_ns in told.items():
            if (
                whom in rates
                and (wait_ns := at_ns - unpaced.told[firing].get((whom, what), at_ns)) > _SLACK_NS
            ):
                waits_ns[whom].append(wait_ns)
    for whom, waits in sorted(waits_ns.items()):
        yield whom, rates[whom], len(waits), max(waits)


class _Pairing:
    """Knows both configurations, and what else has happened in a run."""

    def __init__(self, observed: Observed, config: Config, file: TriedFile, peer_timeout_ns: int) -> None:
        self._observed = observed
        self._file = file
        states, digest = [state for _, state in observed.states], file.digest
        ends_ns = [at_ns for at_ns, _ in observed.states[1:]] + [NEVER_NS]
        self.other_configs = [
            Span(at_ns - observed.spacing_at_ns(at_ns), end_ns)
            for (at_ns, state), end_ns in zip(observed.states, ends_ns, strict=True)
            if state.config_digest != digest
        ]
        self._watched = observed.configs[digest]
        peers = max(max(len(state.members) for state in states) - 1, 0)
        self._peer_waits_ns = peers * peer_timeout_ns
        self._send_resolved = {
            whom: integration.send_resolved
            for receiver in config.receivers
            for whom, _, integration in named(receiver)
        }
        self._resolving_while_muted = {
            whom
            for receiver in config.receivers
            for whom, _, integration in named(receiver)
            if receiver.extra.resolves_while_muted(integration.kind)
        }
        self.closed_under_mute: set[tuple[WatchedFiring, str]] = set()
        """The firings whose incident only amfast has closed, each with its integration, as far as they are judged."""
        self.across_edits = across_edits(observed)
        """What the edits show of news. A case whose own judgement says more takes its finding out."""
        self._escalation_receivers = {
            receiver.name for receiver in config.receivers if receiver.extra.min_age_ns
        }
        self._is_amfast = "+amfast" in states[-1].version
        self._root = build_routes(config.route)
        self._watched_root = file.watched_routes
        self._remembers_one_source = remembers_one_source(states[-1].version)
        self.sources = RememberedSources(
            config.inhibit_rules if self._remembers_one_source else (), observed.firings
        )
        self._reached = routes_by_receiver(config).keys()
        self._still_firing: dict[tuple[WatchedFiring, str], bool] = {}
        self.longest_interval_ns = 0

    def cases(self, rehearsed: Rehearsed) -> Iterator[NewsCase]:
        """All news of the time in which the notification log was read, except for what follows from other news."""
        observed = self._observed
        busy_until_ns: dict[tuple[Route, tuple[str, ...]], int] = {}
        for firing in observed.firings:
            routes = self._root.match(firing.labels)
            last_ends_ns: dict[str, int] = {}
            for route in routes:
                group, receiver = (route, route.group_values(firing.labels)), route.options.receiver
                last_end_ns = busy_until_ns.get(group, observed.begin_ns - _RESOLUTIONS_REPEATED_NS)
                last_ends_ns[receiver] = max(last_end_ns, last_ends_ns.get(receiver, 0))
                busy_until_ns[group] = max(last_end_ns, firing.ended.until_ns)
            if not is_own_alert(firing.labels):
                yield from self._cases_of(firing, rehearsed.told[firing], last_ends_ns)

    def _cases_of(
        self,
        firing: WatchedFiring,
        by_amfast: Mapping[tuple[str, Told], int],
        last_ends_ns: Mapping[str, int],
    ) -> Iterator[NewsCase]:
        """``last_ends_ns`` says by receiver when the last of the earlier alerts of its group has ended."""
        log_since_ns = self._observed.log_since_ns
        routes = self._watched_root.match(firing.labels)
        for whom in sorted({whom for whom, _ in (*firing.told, *by_amfast)}):
            receiver = whom.rpartition("/")[0]
            waits_for_age = receiver in self._escalation_receivers and not self._is_amfast
            if waits_for_age and receiver not in firing.receivers:
                continue  # This is an escalation, which Alertmanager cannot have.
            own = self._send_resolved.get(whom)
            # A node does not print the integrations of amfast.yml among the others.
            watched = self._watched.receivers.get(receiver, {}).get(whom, own if self._is_amfast else None)
            to_receiver = [route for route in routes if route.options.receiver == receiver]
            for what in Told.FIRING, Told.RESOLVED:
                cluster_ns, amfast_ns = (
                    told.get((whom, what), NEVER_NS) for told in (firing.told, by_amfast)
                )
                if what is Told.RESOLVED and not watched:
                    cluster_ns = NEVER_NS  # The log has the resolutions that were not sent, too.
                case = NewsCase(
                    whom,
                    firing,
                    what,
                    cluster_ns,
                    amfast_ns,
                    list(last_ends_ns),
                    (watched, own),
                    waits_for_age,
                )
                self._set_waits(case, to_receiver or routes, last_ends_ns.get(receiver, NEVER_NS))
                if cluster_ns < log_since_ns != NEVER_NS:
                    # An alert such as Watchdog is never news, and must not lose its route unnoticed.
                    if to_receiver and watched is not None and (own is None or receiver not in last_ends_ns):
                        yield replace(case, amfast_ns=NEVER_NS)
                        break
                elif log_since_ns <= case.at_ns < NEVER_NS:
                    yield case
                if cluster_ns == NEVER_NS or (amfast_ns == NEVER_NS and cluster_ns >= log_since_ns):
                    break  # A side that has not paged has nothing to resolve.

    def _set_waits(self, case: NewsCase, routes: Sequence[Route], last_end_ns: int) -> None:
        """The timers are the cluster's, so that a mistake in the file cannot excuse itself."""
        margin_ns = case.margin_ns = (
            self._observed.spacing_at_ns(case.at_ns) + self._peer_waits_ns + _SLACK_NS
        )
        first_wait_ns = max(route.options.group_wait_ns for route in routes) + margin_ns
        interval_ns = max(route.options.group_interval_ns for route in routes) + margin_ns
        self.longest_interval_ns = max(self.longest_interval_ns, interval_ns - margin_ns)
        case.flush_within_ns = case.longest_wait_ns = max(first_wait_ns, interval_ns)
        arrived = case.firing.arrived
        is_new_group = arrived.since_ns - last_end_ns > _RESOLUTIONS_REPEATED_NS + case.longest_wait_ns
        is_first_flush = case.is_amfast_behind and case.cluster_ns < arrived.until_ns + first_wait_ns
        if case.what is Told.FIRING and is_new_group and is_first_flush:
            case.flush_within_ns = first_wait_ns

    def yields_to_edit(self, case: NewsCase, judgement: Judgement) -> bool:
        """Whether the finding of an edit counts in place of the case. No edit excuses a difference."""
        news = case.firing, case.whom, case.what
        if (finding := self.across_edits.get(news)) is None:
            return False
        if judgement.outcome is NewsOutcome.SAME:
            # Both sides resolve the new group, and the finding is of the old one.
            return case.what is Told.FIRING
        if (judgement.outcome, finding.judgement.outcome) == (NewsOutcome.NOT_KNOWN, NewsOutcome.ON_PURPOSE):
            return True
        del self.across_edits[news]
        return False

    def unused(self, rehearsed: Rehearsed) -> list[str]:
        """The integrations of the file to which neither side has sent anything in the run."""
        return sorted(
            self._send_resolved.keys() - rehearsed.flaws.keys() - self.called(self._observed.begin_ns)
        )

    def held_back(self) -> list[str]:
        """See :attr:`ShadowVerdict.held_back`."""
        if self._is_amfast:
            return []
        return sorted(self._escalation_receivers & self._reached & self._watched.receivers.keys())

    def notified(self) -> frozenset[str]:
        """See :attr:`ShadowVerdict.notified`."""
        entries = decode_entries(self._observed.first_log)
        called = self.called(0) | {f"{entry.receiver}/{entry.integration}[{entry.idx}]" for entry in entries}
        return frozenset(
            whom for whom in called & self._send_resolved.keys() if whom.rpartition("/")[0] in self._reached
        )

    def called(self, since_ns: int) -> set[str]:
        """The integrations to which the run has seen a message go since a time."""
        observed = self._observed
        told = (
            whom
            for firing in observed.firings
            for (whom, what), at_ns in firing.told.items()
            if what is Told.FIRING and at_ns >= since_ns
        )
        return {*told, *(whom for _, whom in observed.repeats), *(whom for whom, *_ in observed.unseen)}

    def is_still_firing_for_amfast(self, case: NewsCase, rehearsed: Rehearsed) -> bool:
        """Whether amfast has paged for an alert that flaps, and has had no flush in its gaps since."""
        whom, firing, is_firing = case.whom, case.firing, False
        while (previous := firing.previous) is not None:
            told = rehearsed.told.get(previous, {})
            if (
                previous.next_arrival_ns - previous.ended.until_ns >= case.flush_within_ns
                or (whom, Told.RESOLVED) in told
            ):
                break
            is_standing = previous.told.get((whom, Told.FIRING), NEVER_NS) < self._observed.begin_ns
            if is_standing or (whom, Told.FIRING) in told or (previous, whom) in self._still_firing:
                is_firing = self._still_firing.get((previous, whom), True)
                break
            firing = previous
        self._still_firing[case.firing, whom] = is_firing
        return is_firing

    def add_circumstances(self, case: NewsCase) -> None:
        observed = self._observed
        since_ns, until_ns = case.nearby
        case.has_other_config = any(
            span.since_ns <= until_ns and min(since_ns, case.firing.arrived.since_ns) <= span.until_ns
            for span in self.other_configs
        )
        receivers_now = {route.options.receiver for route in self._watched_root.match(case.firing.labels)}
        case.does_routing_agree = (case.receiver in receivers_now) == case.is_amfast_behind
        case.changed_setting = self._file.changed_for(case.firing.labels, case.receiver)
        case.remembers_one_source = self._remembers_one_source
        case.may_have_lost_source = self.sources.may_mislead(case.firing.labels, case.at_ns)
        case.is_always_muted = self.sources.is_always_muted(case.firing.labels)
        case.resolves_while_muted = case.whom in self._resolving_while_muted
        case.follows_closing = (case.firing.previous, case.whom) in self.closed_under_mute
        near = (
            what
            for span, what in observed.disturbances
            if span.since_ns <= until_ns and since_ns <= span.until_ns
        )
        case.disturbance = next(near, "")
        case.is_near_end_of_run = until_ns > observed.end_ns
        kind = case.whom.rpartition("/")[2].partition("[")[0]
        first = bisect_left(observed.failures, since_ns, key=itemgetter(0))
        last = bisect_right(observed.failures, until_ns + case.flush_within_ns, key=itemgetter(0))
        case.failures = sum(count for _, failed, count in observed.failures[first:last] if failed == kind)

    def escalations(self, rehearsed: Rehearsed) -> Iterator[NewsFinding]:
        called = Judgement(NewsOutcome.SAME)
        for firing, told in rehearsed.told.items():
            for (whom, what), at_ns in told.items():
                if what is Told.FIRING and whom.rpartition("/")[0] in self._escalation_receivers:
                    yield NewsFinding(whom, what, firing.labels, firing.told.get((whom, what)), at_ns, called)

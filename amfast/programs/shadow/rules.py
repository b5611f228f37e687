"""Judges a disagreement between the two sides of a run: the real cluster, and amfast's rehearsal of the same alerts.

The sides are compared by their *news*: that one integration was notified that one firing of an alert has begun, or has
ended. They disagree if only one side has sent that news, or if the other has sent it more than one flush later. The
side that has sent nothing, or has sent later, is *behind*.

Each rule tests one explanation for a disagreement, and returns None if that explanation does not fit. :data:`RULES` at
the end lists the rules, and the first that fits decides. Several explanations come from polling: the shadow reads the
cluster only every few seconds, and so misses what happens between two polls.

For example, the cluster pages for db1 at 10:00, and amfast never does. If amfast routes db1 to another receiver, or has
it silenced all the while, the outcome is ``DIFFERENT``. If db1 fired for only a minute, the outcome is ``NOT_KNOWN``,
because that minute may have fallen between two of amfast's flushes.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from enum import StrEnum
from typing import Final, NamedTuple

from amfast.model.episode import QUIET_S
from amfast.model.span import Span
from amfast.model.timestamp import NS
from amfast.programs.shadow.observed import NEVER_NS, Told, WatchedFiring

_PROBES_PER_FLUSH: Final = 12
"""How many times within ``flush_within_ns`` the rehearsal probes whether amfast mutes a disputed alert.

With fewer probes, a short silence would go unseen and be reported as a difference. More probes slow down the
comparison, which for a wrong configuration has millions of them.
"""


class NewsOutcome(StrEnum):
    """How the two sides compare on one piece of news. The values appear in the JSON report."""

    SAME = "same"
    ON_PURPOSE = "onPurpose"
    DIFFERENT = "different"
    NOT_KNOWN = "notKnown"


class Judgement(NamedTuple):
    """The outcome for one piece of news, with the ``reason`` that the report prints.

    If amfast differs on purpose, ``manual`` has the first words of the line in docs/differences.md that says so.
    """

    outcome: NewsOutcome
    reason: str = ""
    manual: str = ""


_ONE_SOURCE: Final = "An inhibition lasts while any source with the same `equal` labels fires."
ALWAYS_MUTED: Final = Judgement(
    NewsOutcome.ON_PURPOSE,
    "a rule without a source is meant to mute it always, and the cluster has let it through",
    _ONE_SOURCE,
)
CLOSED_UNDER_MUTE: Final = Judgement(
    NewsOutcome.ON_PURPOSE,
    "its group ended while it was muted, and amfast closes the incident at once",
    "An incident is closed as soon as all its alerts have ended, even while they are muted.",
)
OLD_GROUP_RESOLVED: Final = Judgement(
    NewsOutcome.ON_PURPOSE,
    "an earlier route had notified it, and amfast closes that incident",
    "A group still gets its resolution after its route has changed.",
)
_AFTER_AN_EDIT: Final = "After an edit, a new destination gets what fires"
NEW_DESTINATION: Final = Judgement(
    NewsOutcome.ON_PURPOSE,
    "an edit has put a new destination in the place of one that was notified, so the cluster skips it",
    _AFTER_AN_EDIT,
)
TOLD_AGAIN: Final = Judgement(
    NewsOutcome.ON_PURPOSE,
    "an edit has moved the destination or renamed its receiver, so the cluster has told it again",
    _AFTER_AN_EDIT,
)


@dataclass(slots=True)
class NewsCase:
    """One piece of news for one integration, with all that the rules need to judge it."""

    whom: str
    """The integration, such as ``team/slack[0]``."""
    firing: WatchedFiring
    what: Told
    cluster_ns: int
    """When the cluster sent the news; ``NEVER_NS`` if it did not."""
    amfast_ns: int
    """When amfast sent the news in the rehearsal; ``NEVER_NS`` if it did not."""
    receivers: Sequence[str]
    """The receivers to which amfast routes the alert."""
    sends_resolved: tuple[bool | None, bool | None]
    """The integration's ``send_resolved`` in the cluster and in amfast; None for a side that lacks the integration."""
    waits_for_age: bool
    """Whether the receiver has a ``min_age`` in amfast, which the watched cluster cannot have."""
    margin_ns: int = 0
    """By how much the times of the sides may differ for the same flush: one poll, the peer waits and some slack."""
    flush_within_ns: int = 0
    """Each side flushes the alert's group within this time, however the timers of the two are offset."""
    longest_wait_ns: int = 0
    """The longer of ``group_wait`` and ``group_interval``, plus ``margin_ns``.

    ``flush_within_ns`` is the same, except for the first alert of a new group, which has to be sent after
    ``group_wait``.
    """

    # ``compare.py`` fills in the following fields only if the sides disagree.
    disturbance: str = ""
    """What disturbed the run near the time of the news, such as "a reload"; empty if nothing did."""
    has_other_config: bool = False
    """Whether the cluster then ran another configuration than the one with which amfast's file is compared."""
    does_routing_agree: bool = True
    """Whether the cluster's configuration, as amfast has read it, explains what the cluster did with the alert.

    If only the cluster has notified this receiver, that configuration has to route the alert there. If only amfast has,
    it must not.
    """
    changed_setting: str = ""
    """A setting for this alert and receiver in which amfast's file differs from the cluster's, such as ``group_wait``.
    """
    is_near_end_of_run: bool = False
    """Whether the run ended before the side that is behind was sure to have flushed."""
    failures: int = 0
    """How many attempts of this kind of integration failed in the cluster near the time of the news."""
    remembers_one_source: bool = False
    """Whether the watched node is an Alertmanager that remembers only one source of an inhibition."""
    may_have_lost_source: bool = False
    """Whether the cluster may have remembered a source that does not inhibit the alert (``inhibitions.py``)."""
    is_always_muted: bool = False
    """Whether the alert is meant to reach nobody, as ``InfoInhibitor`` is."""
    resolves_while_muted: bool = False
    """Whether ``resolve_while_muted`` holds for the integration in amfast."""
    follows_closing: bool = False
    """Whether amfast has closed the incident of the alert's previous firing under a mute, and the cluster has not."""
    mutes: Sequence[tuple[int, str]] = ()
    """For each time of :meth:`probes_ns`, what mutes the alert in amfast then; an empty text if nothing does."""

    @property
    def receiver(self) -> str:
        return self.whom.rpartition("/")[0]

    @property
    def at_ns(self) -> int:
        """When the earlier of the two sides sent the news."""
        return min(self.cluster_ns, self.amfast_ns)

    @property
    def is_amfast_behind(self) -> bool:
        """Whether amfast sent the news later than the cluster, or never. Otherwise the cluster is behind."""
        return self.cluster_ns < self.amfast_ns

    @property
    def nearby(self) -> Span:
        """The span around the news in which a mute or a disturbance can explain why the other side is behind."""
        since_ns = self.at_ns - self.flush_within_ns
        if self.what is Told.RESOLVED:
            since_ns = min(since_ns, self.firing.ended.since_ns)
        return Span(since_ns, self.at_ns + self.flush_within_ns)

    def probes_ns(self) -> list[int]:
        """The times at which the rehearsal checks whether amfast mutes the alert."""
        since_ns = max(self.at_ns - self.flush_within_ns, self.firing.arrived.until_ns + NS)
        steps = range(since_ns, self.nearby.until_ns, self.flush_within_ns // _PROBES_PER_FLUSH)
        return sorted({*steps, self.at_ns, self.at_ns + self.margin_ns})

    def listed_mute(self, span: Span) -> str:
        """How the cluster listed the alert at some time within a span: "silenced", "inhibited", or "" for neither."""
        kinds = (
            kind
            for kind, muted in self.firing.mutes
            if muted.since_ns <= span.until_ns
            and span.since_ns <= min(muted.until_ns, self.firing.ended.until_ns)
        )
        return next(kinds, "")


def judge(case: NewsCase) -> Judgement:
    """Judge a disagreement by the first of :data:`RULES` that fits."""
    return unless_settings_differ(case, next(filter(None, (rule(case) for rule in RULES))))


def unless_settings_differ(case: NewsCase, judgement: Judgement) -> Judgement:
    """Return the judgement, or ``DIFFERENT`` if amfast's file has other settings for the alert than the cluster's.

    ``ON_PURPOSE`` and ``NOT_KNOWN`` excuse a disagreement, and so could hide a mistake in the file. ``NOT_KNOWN`` stays
    only if the run itself was unreliable then: it was disturbed, was about to end, or saw another configuration.
    """
    is_unsettled = case.has_other_config or case.disturbance or case.is_near_end_of_run
    is_excused = judgement.outcome is NewsOutcome.ON_PURPOSE or (
        judgement.outcome is NewsOutcome.NOT_KNOWN and not is_unsettled
    )
    if is_excused and case.changed_setting:
        return _different(f"the file has other settings for it than the cluster: {case.changed_setting}")
    return judgement


def _not_known(reason: str) -> Judgement:
    return Judgement(NewsOutcome.NOT_KNOWN, reason)


def _different(reason: str) -> Judgement:
    return Judgement(NewsOutcome.DIFFERENT, reason)


def is_explained_by_config(case: NewsCase) -> bool:
    """Whether the two configurations alone explain a disagreement, so that amfast's mutes need not be probed."""
    return bool(_routed_elsewhere(case) or _integration_differs(case))


def _old_group_resolved(case: NewsCase) -> Judgement | None:
    """Only amfast sent a resolution, to a receiver to which it does not route the alert. An earlier route did."""
    if case.what is not Told.RESOLVED or case.cluster_ns != NEVER_NS or case.receiver in case.receivers:
        return None
    return OLD_GROUP_RESOLVED


def _routed_elsewhere(case: NewsCase) -> Judgement | None:
    """The side that is behind does not route the alert to this receiver.

    The rule does not fit if the cluster's routing came from a configuration that is not the compared one.
    """
    behind, receivers = (
        ("amfast", case.receivers) if case.is_amfast_behind else ("the cluster", case.firing.receivers)
    )
    if case.receiver in receivers or (case.has_other_config and not case.does_routing_agree):
        return None
    return _different(f"{behind} routes it to {', '.join(receivers)}")


def _other_config(case: NewsCase) -> Judgement | None:
    """The cluster ran another configuration at the time of the news, so the sides cannot be compared."""
    return _not_known("the cluster had another configuration then") if case.has_other_config else None


def _integration_differs(case: NewsCase) -> Judgement | None:
    """The side that is behind lacks the integration, sends no resolutions there, or waits for a ``min_age``."""
    of_cluster, of_amfast = case.sends_resolved
    behind, send_resolved = ("amfast", of_amfast) if case.is_amfast_behind else ("the cluster", of_cluster)
    if send_resolved is None:
        return _different(f"{behind} has no such integration")
    if case.what is Told.RESOLVED and not send_resolved:
        return _different(f"{behind} has send_resolved: false")
    if case.is_amfast_behind and case.waits_for_age:
        return _different("amfast waits for the min_age of the receiver")
    return None


def _disturbed(case: NewsCase) -> Judgement | None:
    """A restart, a reload or a gap in the run may have moved or hidden the cluster's flushes."""
    return _not_known(f"it came near {case.disturbance}") if case.disturbance else None


def _near_end_of_run(case: NewsCase) -> Judgement | None:
    """The side that is behind might still have sent the news, had the run gone on."""
    return _not_known("the run ended before the other side's next flush") if case.is_near_end_of_run else None


def _muted_in_amfast(case: NewsCase) -> Judgement | None:
    """The cluster paged for an alert that amfast had muted for longer than any flush, retry or poll takes.

    That is on purpose if the cluster has ended an inhibition too early, or has remembered the wrong source for it.
    """
    mutes = [mute for at_ns, mute in case.mutes if at_ns <= case.at_ns + case.margin_ns]
    if not (case.what is Told.FIRING and case.is_amfast_behind and all(mutes)):
        return None
    before = Span(case.nearby.since_ns, case.at_ns)
    if (
        case.remembers_one_source
        and mutes[0].startswith("inhibited")
        and (case.may_have_lost_source or case.listed_mute(before) == "inhibited")
    ):
        if case.is_always_muted:
            return ALWAYS_MUTED
        reason = f"the cluster remembers one source only, and has notified it, although it is {mutes[-1]}"
        return Judgement(NewsOutcome.ON_PURPOSE, reason, _ONE_SOURCE)
    return _different(f"in amfast it is {mutes[-1]}")


def _muted_in_cluster(case: NewsCase) -> Judgement | None:
    """The cluster listed the alert as silenced or inhibited when amfast, which did not mute it, paged for it."""
    if case.what is not Told.FIRING or case.is_amfast_behind or any(mute for _, mute in case.mutes):
        return None
    for kind, muted in case.firing.mutes:
        if muted.since_ns < case.at_ns < min(muted.until_ns, case.firing.ended.since_ns):
            return _different(f"the cluster has it as {kind}")
    return None


def _closed_under_mute(case: NewsCase) -> Judgement | None:
    """Amfast sent a resolution during a mute, or paged for the alert's return, which for the cluster is no news."""
    if case.is_amfast_behind or not case.resolves_while_muted:
        return None
    if case.what is Told.RESOLVED:
        is_muted = dict(case.mutes).get(case.at_ns) or case.listed_mute(case.firing.ended)
        return CLOSED_UNDER_MUTE if is_muted else None
    if case.follows_closing:
        return CLOSED_UNDER_MUTE._replace(
            reason="it came back after amfast had closed its incident under a mute"
        )
    return None


def _resolved_under_mute(case: NewsCase) -> Judgement | None:
    """Only amfast sent the resolution of an alert that ended while it was muted, which Alertmanager does not do."""
    if case.what is not Told.RESOLVED or case.is_amfast_behind:
        return None
    was_held = case.amfast_ns > case.firing.ended.until_ns + case.flush_within_ns
    if was_held or case.listed_mute(case.firing.ended):
        return Judgement(
            NewsOutcome.ON_PURPOSE,
            "it ended while it was muted",
            "If an alert was notified and resolves while it is muted, its resolution is notified",
        )
    return None


def _timed_out(case: NewsCase) -> Judgement | None:
    """Only amfast paged, and after the alert's end. In a rehearsal, it does so only for ``resolve_timeout``."""
    if case.what is not Told.FIRING or case.is_amfast_behind or case.amfast_ns < case.firing.ended.until_ns:
        return None
    return Judgement(
        NewsOutcome.ON_PURPOSE,
        "resolve_timeout ended it between two flushes, and amfast still sends it as firing",
        "An alert that `resolve_timeout` ends between two flushes is still sent as firing.",
    )


def _flapped(case: NewsCase) -> Judgement | None:
    """The alert ended and soon fired again.

    A side with no flush in that gap sends neither the end nor the new start.
    """
    before = case.firing if case.what is Told.RESOLVED else case.firing.previous
    if before is not None and before.next_arrival_ns - before.ended.until_ns < case.flush_within_ns:
        return _not_known("it ended and fired again, perhaps between two flushes")
    return None


def _relapse(case: NewsCase) -> Judgement | None:
    """The alert fires again, and one side may never have sent the end of its earlier firing.

    For that side the alert has fired all along, so the new firing is no news.
    """
    firing, previous = case.firing, case.firing.previous
    if case.what is Told.RESOLVED:
        return None
    gap_ns = 0 if previous is None else previous.next_arrival_ns - previous.ended.until_ns
    is_still_told = not case.is_amfast_behind and (case.whom, Told.BEFORE) in firing.told
    if is_still_told and gap_ns >= QUIET_S * NS:
        return Judgement(
            NewsOutcome.ON_PURPOSE,
            "it fired again as a new episode, while the cluster's last message still had it as firing",
            "An alert that fires again after five minutes or more is always notified again.",
        )
    if is_still_told or (previous is not None and not all(case.sends_resolved)):
        return _not_known("the last message may still have had its earlier firing")
    return None


def _cluster_failed(case: NewsCase) -> Judgement | None:
    """The cluster is behind while its attempts failed. The notification log shows only deliveries that succeeded."""
    if case.failures and not case.is_amfast_behind:
        return _not_known("the cluster's delivery may have failed")
    return None


def _near_mute(case: NewsCase) -> Judgement | None:
    """The alert was muted for a part of the time.

    One side may have flushed during the mute, and the other outside it.
    """
    if any(mute for _, mute in case.mutes) or case.listed_mute(case.nearby):
        return _not_known("a mute began or ended between two flushes")
    return None


def _fired_briefly(case: NewsCase) -> Judgement | None:
    """The alert fired so briefly that the side that is behind may have had no flush meanwhile."""
    if case.what is Told.FIRING and case.firing.ended.since_ns < case.nearby.until_ns:
        return _not_known("it ended soon, and may have fallen between two flushes")
    return None


def _resolution_overwritten(case: NewsCase) -> Judgement | None:
    """The cluster's resolution was not seen, but a later message may have replaced it before the next poll.

    The notification log keeps only the last message of each group.
    """
    if case.what is Told.RESOLVED and not case.is_amfast_behind:
        return _not_known("the cluster's resolution may have come between two polls")
    return None


def _unexplained(case: NewsCase) -> Judgement:
    """No other rule explains the disagreement, so it counts as a real difference."""
    side = "amfast" if case.is_amfast_behind else "the cluster"
    return _different(f"nothing mutes it, and {side} waits longer than the cluster's timers allow")


RULES: Final[Sequence[Callable[[NewsCase], Judgement | None]]] = (
    _old_group_resolved,
    _routed_elsewhere,
    _other_config,
    _integration_differs,
    _disturbed,
    _near_end_of_run,
    _muted_in_amfast,
    _muted_in_cluster,
    _closed_under_mute,
    _resolved_under_mute,
    _timed_out,
    _flapped,
    _relapse,
    _cluster_failed,
    _near_mute,
    _fired_briefly,
    _resolution_overwritten,
    _unexplained,
)
"""The rules in the order in which they are tried. The last one always fits."""

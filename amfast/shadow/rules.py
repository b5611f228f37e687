"""Says what it means that one side has told some news and the other has not, or much later.

:data:`RULES` at the end is the table. Its first row that applies decides.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from enum import StrEnum
from typing import Final

from amfast.model.dataclass import dataclass
from amfast.model.incident import QUIET_S
from amfast.model.named_tuple import NamedTuple
from amfast.model.span import Span
from amfast.model.timestamp import NS
from amfast.shadow.observed import Told, WatchedFiring

_PROBES: Final = 12
"""amfast's mutes are looked up this often within the longest wait for a flush."""


class NewsOutcome(StrEnum):
    """The values are those of the JSON."""

    SAME = "same"
    ON_PURPOSE = "onPurpose"
    DIFFERENT = "different"
    NOT_KNOWN = "notKnown"


class Judgement(NamedTuple):
    """For a difference on purpose, ``manual`` has the words with which its line of docs/differences.md begins."""

    outcome: NewsOutcome
    reason: str = ""
    manual: str = ""


@dataclass(slots=True)
class NewsCase:
    """One piece of news for one integration. A side that has not told it has ``NEVER_NS``."""

    whom: str
    firing: WatchedFiring
    what: Told
    cluster_ns: int
    amfast_ns: int
    receivers: Sequence[str]
    """Where amfast routes the alert."""
    sends_resolved: tuple[bool | None, bool | None]
    """For the cluster and for amfast; None if that side lacks the integration."""
    waits_for_age: bool
    """Whether the receiver has a ``min_age`` that the cluster cannot have."""
    margin_ns: int = 0
    """A look and the peer waits take this long."""
    patience_ns: int = 0
    """Either side has flushed the group within this time, whatever its phase."""
    longest_wait_ns: int = 0
    """This is longer than ``patience_ns`` only for the first alert of a new group, which waits for ``group_wait``."""

    # The rest is filled in only if the sides disagree.
    disturbance: str = ""
    has_other_config: bool = False
    is_routed_as_now: bool = True
    """Whether the configuration that the file is held against is on the cluster's side as to this receiver."""
    changed_setting: str = ""
    """What the file says otherwise than the cluster's about this alert and receiver, such as ``group_wait``."""
    is_at_end: bool = False
    failures: int = 0
    mutes: Sequence[tuple[int, str]] = ()
    """What mutes the alert in amfast at each of :meth:`probes_ns`."""

    @property
    def receiver(self) -> str:
        return self.whom.rpartition("/")[0]

    @property
    def at_ns(self) -> int:
        """When the first side has told it."""
        return min(self.cluster_ns, self.amfast_ns)

    @property
    def is_withheld(self) -> bool:
        """Whether it is amfast that is silent or late."""
        return self.cluster_ns < self.amfast_ns

    @property
    def around(self) -> Span:
        """The time in which something may have kept the other side from telling it."""
        since_ns = self.at_ns - self.patience_ns
        if self.what is Told.RESOLVED:
            since_ns = min(since_ns, self.firing.ended.since_ns)
        return Span(since_ns, self.at_ns + self.patience_ns)

    def probes_ns(self) -> list[int]:
        since_ns = max(self.at_ns - self.patience_ns, self.firing.arrived.until_ns + NS)
        steps = range(since_ns, self.around.until_ns, self.patience_ns // _PROBES)
        return sorted({*steps, self.at_ns, self.at_ns + self.margin_ns})

    def listed_mute(self, span: Span) -> str:
        """How the cluster has listed the alert as muted at some time within a span; empty if it has not."""
        kinds = (
            kind
            for kind, muted in self.firing.mutes
            if muted.since_ns <= span.until_ns
            and span.since_ns <= min(muted.until_ns, self.firing.ended.until_ns)
        )
        return next(kinds, "")


def judge(case: NewsCase) -> Judgement:
    return unless_by_file(case, next(filter(None, (rule(case) for rule in RULES))))


def unless_by_file(case: NewsCase, judgement: Judgement) -> Judgement:
    """Doubt and purpose excuse only what could happen with the cluster's own file."""
    is_unsettled = case.has_other_config or case.disturbance or case.is_at_end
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


def is_plain(case: NewsCase) -> bool:
    """Whether the configurations alone explain it, so that it needs no probes."""
    return bool(_routed_elsewhere(case) or _set_up_otherwise(case))


def _routed_elsewhere(case: NewsCase) -> Judgement | None:
    silent, receivers = (
        ("amfast", case.receivers) if case.is_withheld else ("the cluster", case.firing.receivers)
    )
    if case.receiver in receivers or (case.has_other_config and not case.is_routed_as_now):
        return None
    return _different(f"{silent} routes it to {', '.join(receivers)}")


def _other_config(case: NewsCase) -> Judgement | None:
    return _not_known("the cluster had another configuration then") if case.has_other_config else None


def _set_up_otherwise(case: NewsCase) -> Judgement | None:
    of_cluster, of_amfast = case.sends_resolved
    silent, send_resolved = ("amfast", of_amfast) if case.is_withheld else ("the cluster", of_cluster)
    if send_resolved is None:
        return _different(f"{silent} has no such integration")
    if case.what is Told.RESOLVED and not send_resolved:
        return _different(f"{silent} has send_resolved: false")
    if case.is_withheld and case.waits_for_age:
        return _different("amfast waits for the min_age of the receiver")
    return None


def _disturbed(case: NewsCase) -> Judgement | None:
    return _not_known(f"it came near {case.disturbance}") if case.disturbance else None


def _at_end(case: NewsCase) -> Judgement | None:
    return _not_known("the watch ended before the other side's next flush") if case.is_at_end else None


def _muted_in_amfast(case: NewsCase) -> Judgement | None:
    """The mute has held for longer than any flush, retry or look takes."""
    mutes = [mute for at_ns, mute in case.mutes if at_ns <= case.at_ns + case.margin_ns]
    if not (case.what is Told.FIRING and case.is_withheld and all(mutes)):
        return None
    before = Span(case.around.since_ns, case.at_ns)
    if mutes[0].startswith("inhibited") and case.listed_mute(before) == "inhibited":
        reason = f"the cluster had it as inhibited, and then notified it, although it is {mutes[-1]}"
        return Judgement(
            NewsOutcome.ON_PURPOSE,
            reason,
            "An inhibition lasts while any source with the same `equal` labels fires.",
        )
    return _different(f"in amfast it is {mutes[-1]}")


def _muted_in_cluster(case: NewsCase) -> Judgement | None:
    if case.what is not Told.FIRING or case.is_withheld or any(mute for _, mute in case.mutes):
        return None
    for kind, muted in case.firing.mutes:
        if muted.since_ns < case.at_ns < min(muted.until_ns, case.firing.ended.since_ns):
            return _different(f"the cluster has it as {kind}")
    return None


def _resolved_under_mute(case: NewsCase) -> Judgement | None:
    if case.what is not Told.RESOLVED or case.is_withheld:
        return None
    was_held = case.amfast_ns > case.firing.ended.until_ns + case.patience_ns
    if was_held or case.listed_mute(case.firing.ended):
        return Judgement(
            NewsOutcome.ON_PURPOSE,
            "it ended while it was muted",
            "If an alert was notified and resolves while it is muted, its resolution is notified",
        )
    return None


def _flapped(case: NewsCase) -> Judgement | None:
    """A side that has had no flush in a gap between two firings tells neither the end nor the new begin."""
    before = case.firing if case.what is Told.RESOLVED else case.firing.previous
    if before is not None and before.next_arrival_ns - before.ended.until_ns < case.patience_ns:
        return _not_known("it ended and fired again, perhaps between two flushes")
    return None


def _relapse(case: NewsCase) -> Judgement | None:
    """A side that has not told the end of the last firing has no news in this one."""
    firing, previous = case.firing, case.firing.previous
    if case.what is Told.RESOLVED:
        return None
    gap_ns = 0 if previous is None else previous.next_arrival_ns - previous.ended.until_ns
    is_still_told = not case.is_withheld and (case.whom, Told.BEFORE) in firing.told
    if is_still_told and previous is not None and previous.mute_now and gap_ns >= QUIET_S * NS:
        return Judgement(
            NewsOutcome.ON_PURPOSE,
            "it came back after it had ended under a mute",
            "An alert that comes back after five minutes or more is notified again",
        )
    if is_still_told or (previous is not None and not all(case.sends_resolved)):
        return _not_known("the last message may still have had its earlier firing")
    return None


def _failed(case: NewsCase) -> Judgement | None:
    if case.failures and not case.is_withheld:
        return _not_known("the cluster's delivery may have failed")
    return None


def _near_mute(case: NewsCase) -> Judgement | None:
    if any(mute for _, mute in case.mutes) or case.listed_mute(case.around):
        return _not_known("a mute began or ended between two flushes")
    return None


def _brief(case: NewsCase) -> Judgement | None:
    if case.what is Told.FIRING and case.firing.ended.since_ns < case.around.until_ns:
        return _not_known("it ended soon, and may have fallen between two flushes")
    return None


def _overwritten(case: NewsCase) -> Judgement | None:
    """The log has only the last message of a group."""
    if case.what is Told.RESOLVED and not case.is_withheld:
        return _not_known("the cluster's resolution may have come between two looks")
    return None


def _unexplained(case: NewsCase) -> Judgement:
    side = "amfast" if case.is_withheld else "the cluster"
    return _different(f"nothing mutes it, and {side} waits longer than the cluster's timers allow")


RULES: Final[Sequence[Callable[[NewsCase], Judgement | None]]] = (
    _routed_elsewhere,
    _other_config,
    _set_up_otherwise,
    _disturbed,
    _at_end,
    _muted_in_amfast,
    _muted_in_cluster,
    _resolved_under_mute,
    _flapped,
    _relapse,
    _failed,
    _near_mute,
    _brief,
    _overwritten,
    _unexplained,
)

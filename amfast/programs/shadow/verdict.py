"""What a comparison has found, and which outcome that is."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from amfast.config.receivers.common import is_audience_key
from amfast.model.labels import Labels
from amfast.programs.shadow.files import TriedFile
from amfast.programs.shadow.observed import NEVER_NS, Observed, Told
from amfast.programs.shadow.rehearsal import MessageFlaw
from amfast.programs.shadow.repeats import Repeats
from amfast.programs.shadow.rules import ALWAYS_MUTED, TOLD_AGAIN, Judgement, NewsOutcome

NAMED_AS_OVER: Final = Judgement(
    NewsOutcome.ON_PURPOSE,
    "it was over while it waited for the rate limit, and a notice names it in place of its own messages",
    "Queued messages about alerts that ended long ago may be replaced",
)


class NewsFinding(NamedTuple):
    """News that is not the same on both sides. A side that has not told it has None."""

    whom: str
    what: Told
    labels: Labels
    cluster_ns: int | None
    amfast_ns: int | None
    judgement: Judgement

    @property
    def is_doubtful_page(self) -> bool:
        """Whether the cluster has paged and amfast would not, or later, for a reason that the run cannot settle."""
        return self._is_first_from_cluster and self.judgement.outcome is NewsOutcome.NOT_KNOWN

    @property
    def is_withheld_page(self) -> bool:
        """Whether the cluster has paged somebody whom amfast would page later, or not at all."""
        is_no_loss = self.judgement in (NAMED_AS_OVER, ALWAYS_MUTED, TOLD_AGAIN)
        return self._is_first_from_cluster and not (self.is_doubtful_page or is_no_loss)

    @property
    def _is_first_from_cluster(self) -> bool:
        return self.what is Told.FIRING and (self.cluster_ns or NEVER_NS) < (self.amfast_ns or NEVER_NS)


class Page(NamedTuple):
    """The alerts of one name in one message. They count once, as one flush has caught or missed them all."""

    whom: str
    name: str
    at_ns: int
    by_cluster: bool
    by_amfast: bool
    is_same: bool = False


@dataclass(slots=True)
class ShadowVerdict:
    """All that a report shows."""

    observed: Observed
    file: TriedFile
    same: int = 0
    shifted: int = 0
    """So many of the same news have come with another flush of their group."""
    findings: list[NewsFinding] = field(default_factory=list)
    pages: set[Page] = field(default_factory=set)
    """Those that are the same, and those that are not known."""
    repeats: Sequence[Repeats] = ()
    notified: frozenset[str] = frozenset()
    """The integrations of the file that the cluster has notified, in the run or as far back as its log goes."""
    called: frozenset[str] = frozenset()
    """The integrations that the cluster has notified within the run."""
    held_back: Sequence[str] = ()
    """The receivers that would wait for a ``min_age``, while Alertmanager notifies them at once."""
    longest_interval_ns: int = 0
    """The longest ``group_interval`` of the cluster for any news."""
    escalations: list[NewsFinding] = field(default_factory=list)
    messages: int = 0
    flaws: Sequence[MessageFlaw] = ()
    unused: Sequence[str] = ()
    missing_templates: Sequence[str] = ()
    """The patterns of ``templates`` that match no file here. The cluster may have files that replace default texts."""
    delays: list[tuple[str, str, int, int]] = field(default_factory=list)
    """For each integration whose rate holds news back: that rate, how much news, and the longest wait."""

    @property
    def is_compared(self) -> bool:
        return self.observed.log_since_ns != NEVER_NS

    @property
    def standing(self) -> int:
        """So many alerts had been notified before the run, and have only their routes and their ends compared."""
        since_ns = self.observed.log_since_ns
        return sum(
            any(what is Told.FIRING and at_ns < since_ns for (_, what), at_ns in firing.told.items())
            for firing in self.observed.firings
        )

    @property
    def counts(self) -> Counter[NewsOutcome]:
        counts = Counter(finding.judgement.outcome for finding in self.findings)
        counts[NewsOutcome.SAME] = self.same
        return counts

    @property
    def outcome(self) -> str:
        """One of the outcomes of a replay. A page that is withheld counts as a change even if that is on purpose.

        The outcome is the exit status, and says only what was observed. What else the file changes is for the advice.
        """
        counts = self.counts
        has_failures = any(flaw.is_failure for flaw in self.flaws)
        has_other_recipients = any(
            place in self.called and is_audience_key(setting.key) for place, setting in self.file.own_changes
        )
        if (
            counts[NewsOutcome.DIFFERENT]
            or has_failures
            or has_other_recipients
            or any(repeats.are_missing for repeats in self.repeats)
            or any(each.is_withheld_page for each in self.findings)
        ):
            return "changes"
        is_open = counts[NewsOutcome.NOT_KNOWN] or self.observed.gaps_ns or not self.same
        return "unknown" if is_open else "unchanged"

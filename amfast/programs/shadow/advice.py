"""Says what a run lacks before anybody should replace a member on its word."""

from collections.abc import Iterator, Sequence
from itertools import groupby
from operator import attrgetter
from typing import Final

from amfast.model.duration import format_duration
from amfast.model.timestamp import NS
from amfast.programs.shadow.files import TriedFile
from amfast.programs.shadow.rules import NewsOutcome
from amfast.programs.shadow.verdict import Page, ShadowVerdict

_FLUSHES_NEEDED: Final = 10
"""A run has to last for so many of the longest ``group_interval`` of its alerts, within these bounds."""
_NEEDED_MIN_NS: Final = 60 * NS
_NEEDED_MAX_NS: Final = 86_400 * NS


def lacking(verdict: ShadowVerdict) -> Iterator[str]:
    """One line for each thing that is missing. Only a run without any, and without a difference, advises the move."""
    yield from _of_file(verdict.file)
    for receiver in verdict.held_back:
        yield f"an amfast.yml without min_age for {receiver}, which the cluster notifies at once. Add it after the move"
    if not verdict.is_compared:
        yield "the notification log"
        return
    yield from _of_run(verdict)
    yield from _patterns(verdict)
    proved = {page.whom for page in verdict.pages if page.is_same}
    proved |= {repeats.whom for repeats in verdict.repeats if repeats.amfast and not repeats.are_missing}
    for whom in sorted(verdict.notified - proved):
        yield f"a page or a repeat to {whom} from both sides, as the cluster notifies it. Send it an alert, or wait"
    if not (proved or verdict.notified):
        yield "a page from both sides. Wait for an alert, or send one"


def _of_file(file: TriedFile) -> Iterator[str]:
    if file.changes or file.was_reloaded:
        yield "the cluster's present file, which a new member needs too. Report on it with --duration=0"
    elif not file.is_the_clusters:
        yield "the very file that the node has loaded, as this one cannot be compared with it in full"
    for setting in file.unsupported:
        yield f"a file that amfast takes: {setting}"


def _of_run(verdict: ShadowVerdict) -> Iterator[str]:
    observed = verdict.observed
    tried_ns = max(observed.end_ns, observed.tried_ns) - observed.begin_ns
    watched_ns = max(tried_ns - observed.gaps_ns, 0)
    needed_ns = min(max(_FLUSHES_NEEDED * verdict.longest_interval_ns, _NEEDED_MIN_NS), _NEEDED_MAX_NS)
    if watched_ns < needed_ns:
        watched, needed = (format_duration(time_ns // NS * NS) for time_ns in (watched_ns, needed_ns))
        yield f"time: it has compared for {watched}. These timers need at least {needed}, and some days are better"
    elif 2 * watched_ns < tried_ns:
        yield "time: for more than half of the run it could compare nothing"
    if verdict.counts[NewsOutcome.NOT_KNOWN] > verdict.same:
        yield "more news that is the same than news that is not known"


def _patterns(verdict: ShadowVerdict) -> Iterator[str]:
    """A short alert that amfast misses is made up for by one that only amfast catches.

    Doubt excuses one page of an integration, or a third of many, as members that are out of step catch more short
    alerts than one node does. Among dozens of names, some fall short by chance. So a name counts only if it is two
    standard deviations short, which takes four pages that are all missing.
    """
    for whom, to_whom in groupby(sorted(verdict.pages), attrgetter("whom")):
        pages = list(to_whom)
        by_name = {name: list(named) for name, named in groupby(pages, attrgetter("name"))}
        patterns = [
            _in_words(named, f"{name or 'alerts without a name'} to {whom}")
            for name, named in by_name.items()
            if _falls_short(named)
            and _shortfall(named) ** 2 >= 4 * sum(page.by_cluster != page.by_amfast for page in named)
        ]
        yield from patterns
        if not patterns and _falls_short(pages):
            yield _in_words(pages, f"all alerts to {whom}")


def _shortfall(pages: Sequence[Page]) -> int:
    return sum(page.by_cluster - page.by_amfast for page in pages)


def _falls_short(pages: Sequence[Page]) -> bool:
    return _shortfall(pages) > max(1, sum(page.by_cluster for page in pages) // 3)


def _in_words(pages: Sequence[Page], what: str) -> str:
    by_cluster, by_amfast = sum(page.by_cluster for page in pages), sum(page.by_amfast for page in pages)
    return f"pages of {what}: the cluster has sent {by_cluster}, and amfast would have sent {by_amfast}"

"""Says what a watch lacks before anybody should replace a member on its word."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from typing import Final

from amfast.model.duration import format_duration
from amfast.model.timestamp import NS
from amfast.shadow.rules import NewsOutcome
from amfast.shadow.verdict import Pages, ShadowVerdict

_FLUSHES_NEEDED: Final = 10
"""A watch has to last for so many of the longest ``group_interval`` of its alerts, within these bounds."""
_NEEDED_MIN_NS: Final = 60 * NS
_NEEDED_MAX_NS: Final = 86_400 * NS


def lacking(verdict: ShadowVerdict) -> Iterator[str]:
    """One line for each thing that is missing. Only a watch without any, and without a difference, advises the move."""
    yield from _of_file(verdict)
    if not verdict.is_compared:
        yield "the notification log"
        return
    yield from _of_watch(verdict)
    yield from _patterns(verdict)
    proved = {whom for (whom, _), pages in verdict.pages.items() if pages.same}
    proved |= {repeats.whom for repeats in verdict.repeats if repeats.amfast and not repeats.are_missing}
    for whom in sorted(verdict.notified - proved):
        yield f"a page or a repeat to {whom} from both sides, as the cluster notifies it. Send it an alert, or wait"
    if not (proved or verdict.notified):
        yield "a page from both sides. Wait for an alert, or send one"


def _of_file(verdict: ShadowVerdict) -> Iterator[str]:
    if verdict.file.changes is None:
        yield "the very file that the node has loaded, as this one cannot be compared with it"
    elif verdict.file.changes:
        yield "the cluster's present file, which a new member needs too. Report on it with --duration=0"


def _of_watch(verdict: ShadowVerdict) -> Iterator[str]:
    observed = verdict.observed
    tried_ns = max(observed.end_ns, observed.tried_ns) - observed.begin_ns
    watched_ns = max(tried_ns - observed.gaps_ns, 0)
    needed_ns = min(max(_FLUSHES_NEEDED * verdict.longest_interval_ns, _NEEDED_MIN_NS), _NEEDED_MAX_NS)
    if watched_ns < needed_ns:
        watched, needed = (format_duration(time_ns // NS * NS) for time_ns in (watched_ns, needed_ns))
        yield f"time: it has compared for {watched}. These timers need at least {needed}, and some days are better"
    elif 2 * watched_ns < tried_ns:
        yield "time: for more than half of the watch it could compare nothing"
    if verdict.counts[NewsOutcome.NOT_KNOWN] > verdict.same:
        yield "more news that is the same than news that is not known"


def _patterns(verdict: ShadowVerdict) -> Iterator[str]:
    """Chance favours neither side, so a short alert that amfast misses is made up for by one that only it catches."""
    by_whom: dict[str, Pages] = defaultdict(Pages)
    for (whom, name), pages in sorted(verdict.pages.items()):
        by_whom[whom].add(pages)
        if _is_pattern(pages):
            yield _in_words(pages, f"{name or 'alerts without a name'} to {whom}")
    named = {whom for (whom, _), pages in verdict.pages.items() if _is_pattern(pages)}
    for whom, pages in by_whom.items():
        if whom not in named and _is_pattern(pages):
            yield _in_words(pages, f"all alerts to {whom}")


def _is_pattern(pages: Pages) -> bool:
    """Doubt excuses one page, or a third of many, as members that are out of step catch more than one node does."""
    return pages.by_cluster - pages.by_amfast > max(1, pages.by_cluster // 3)


def _in_words(pages: Pages, what: str) -> str:
    return f"pages of {what}: the cluster has sent {pages.by_cluster}, and amfast would have sent {pages.by_amfast}"

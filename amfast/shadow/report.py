"""Puts the verdict of a shadow into words, and into JSON."""

from __future__ import annotations

import time
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from amfast.model.duration import format_duration
from amfast.model.labels import Labels
from amfast.model.timestamp import NS, Time, format_ms
from amfast.shadow.compare import NewsFinding, ShadowVerdict
from amfast.shadow.observed import Observed, Told
from amfast.shadow.rules import NewsOutcome

DIFFERENCES: Final = "docs/differences.md"
WITHOUT_LOG: Final = (
    "Without it, messages are rendered but nothing is compared. It comes from the gossip port, which is 9094 by "
    "default: open or forward that too (kubectl port-forward POD 9093 9094), or name it with --gossip.address. Give "
    "--cluster.label and --cluster.tls-config as the nodes have them."
)
NOT_PROVED: Final = (
    "that the credentials and addresses of your receivers work with amfast, as nothing was sent",
    "that the texts are equal, as the notification log has none, or that groups and repeats are the same",
    "how a cluster of amfast nodes behaves, as one node was played",
)
_NAMES_SHOWN: Final = 5
_NEXT: Final = {
    "changes": "look at each difference above. If the file is at fault, mend it and report again with --duration=0.",
    "nothing": "watch again. Too few notifications were compared to go on.",
    "canary": "try each receiver with amfast-tool receivers test, and then replace one member (docs/migrate.md).",
}


def in_words(verdict: ShadowVerdict) -> Iterator[str]:
    """The lines of the report. They have other people's texts, which the caller has to make printable."""
    yield from _summary(verdict)
    withheld = [finding for finding in verdict.findings if finding.is_withheld_page]
    others = defaultdict(list)
    for finding in verdict.findings:
        if not finding.is_withheld_page:
            others[finding.judgement.outcome].append(finding)
    yield from _section("The cluster has paged, and amfast would not, or later:", _by_reason(withheld))
    yield from _section("Different:", _by_reason(others[NewsOutcome.DIFFERENT]))
    yield from _section("Messages:", _messages(verdict))
    yield from _section("Different on purpose:", _by_reason(others[NewsOutcome.ON_PURPOSE]))
    yield from _section("Not known:", _not_known(others[NewsOutcome.NOT_KNOWN], verdict.observed))
    yield from _section("Escalation would have called:", _escalations(verdict.escalations))
    yield from _section("This does not prove:", (f"  - {text}" for text in _not_proved(verdict)))
    yield ""
    yield f"Next: {_next_step(verdict)}"


def _not_proved(verdict: ShadowVerdict) -> Iterator[str]:
    if unused := verdict.unused:
        more = f" and {len(unused) - _NAMES_SHOWN} more" if len(unused) > _NAMES_SHOWN else ""
        yield f"the routes and templates of {', '.join(unused[:_NAMES_SHOWN])}{more}, as no alert went there"
    yield from NOT_PROVED


def _next_step(verdict: ShadowVerdict) -> str:
    if verdict.outcome == "changes":
        return _NEXT["changes"]
    observed = verdict.observed
    is_mostly_blind = 2 * observed.gaps_ns > max(observed.end_ns, observed.tried_ns) - observed.begin_ns
    has_evidence = verdict.same > verdict.counts[NewsOutcome.NOT_KNOWN] and not is_mostly_blind
    return _NEXT["canary" if has_evidence else "nothing"]


def _summary(verdict: ShadowVerdict) -> Iterator[str]:
    observed, counts = verdict.observed, verdict.counts
    if not verdict.is_compared:
        yield f"Nothing was compared, as the notification log could not be read. {WITHOUT_LOG}"
    elif not counts.total():
        yield "Nothing was compared, as no alert was notified during the watch."
    else:
        yield (
            f"{counts[NewsOutcome.SAME]} the same, {counts[NewsOutcome.ON_PURPOSE]} different on purpose, "
            f"{counts[NewsOutcome.DIFFERENT]} different, {counts[NewsOutcome.NOT_KNOWN]} not known."
        )
        yield "Each is one alert that began or ended, for one integration."
    if verdict.shifted:
        yield f"Of the same, {verdict.shifted} came with another flush, up to one group_interval apart."
    yield ""
    yield (
        f"Watched {observed.url} ({observed.states[-1][1].version}) from {_time(observed.begin_ns)} "
        f"to {_time(observed.end_ns)}. {_many(len(observed.firings), 'alert')} fired."
    )
    yield (
        f"The node has answered {_many(observed.looks, 'look')} in {observed.answered_ns / NS:.1f} s, "
        f"which is {_load(observed):.1%} of that time."
    )
    for what, count in Counter(what for _, what in observed.disturbances).items():
        yield f"The watch has met {what}{f', {count} times' if count > 1 else ''}."
    if observed.gaps_ns:
        yield f"For {format_duration(observed.gaps_ns // NS * NS)} it could compare nothing."
    if standing := verdict.standing:
        yield f"Of {_many(standing, 'alert')} notified before the watch, only the routes and the ends are compared."
    if not verdict.is_same_file:
        yield "The node has not loaded this very file, or does not say so. A difference may come from the file."


def _load(observed: Observed) -> float:
    return observed.answered_ns / max(observed.end_ns - observed.begin_ns, observed.spacing_at_ns(), 1)


def _section(title: str, lines: Iterable[str]) -> Iterator[str]:
    if shown := list(lines):
        yield from ("", title, *shown)


def _by_reason(findings: Sequence[NewsFinding]) -> Iterator[str]:
    alike = defaultdict(list)
    for finding in findings:
        # An alert that inhibits is named in the reason, and there may be thousands.
        alike[finding.whom, _what(finding), finding.judgement.reason.partition(" {")[0]].append(finding)
    for (whom, what, _), same in sorted(alike.items(), key=lambda item: (-len(item[1]), item[0])):
        judgement = same[0].judgement
        yield f"  {whom}: {len(same)} {what}. Why: {judgement.reason}."
        if judgement.manual:
            yield f'    On purpose, see {DIFFERENCES}: "{judgement.manual}"'
        yield from _by_name(same)


def _what(finding: NewsFinding) -> str:
    if finding.amfast_ns is None:
        return f"{finding.what} only from the cluster"
    if finding.cluster_ns is None:
        return f"{finding.what} only from amfast"
    return f"{finding.what} {'later' if finding.cluster_ns < finding.amfast_ns else 'earlier'} from amfast"


def _by_name(findings: Sequence[NewsFinding]) -> Iterator[str]:
    """One line for each of the most frequent alertnames, with its first alert as the example."""
    by_name = defaultdict(list)
    for finding in findings:
        by_name[finding.labels.get("alertname", "without a name")].append(finding)
    for name, alike in sorted(by_name.items(), key=lambda item: (-len(item[1]), item[0]))[:_NAMES_SHOWN]:
        first = alike[0]
        sides = {"the cluster": first.cluster_ns, "amfast": first.amfast_ns}
        times = ", ".join(f"{side} at {_time(at_ns)}" for side, at_ns in sides.items() if at_ns)
        yield f"    {len(alike)} {name}, such as {_labels(first.labels)}: {times}"
    if len(by_name) > _NAMES_SHOWN:
        yield f"    and {_many(len(by_name) - _NAMES_SHOWN, 'more name')}, which --json lists"


def _not_known(findings: Sequence[NewsFinding], observed: Observed) -> Iterator[str]:
    for reason, count in Counter(finding.judgement.reason for finding in findings).most_common():
        pages = sum(
            finding.what is Told.FIRING and finding.amfast_ns is None and finding.judgement.reason == reason
            for finding in findings
        )
        yield f"  {count}, as {reason}{f' ({pages} paged only by the cluster)' if pages else ''}"
    if findings:
        for kind, count in _failures(observed).items():
            yield f"  The node has counted {_many(count, 'failed attempt')} of the kind {kind}."


def _failures(observed: Observed) -> Counter[str]:
    failures: Counter[str] = Counter()
    for _, kind, count in observed.failures:
        failures[kind] += count
    return failures


def _messages(verdict: ShadowVerdict) -> Iterator[str]:
    if not (verdict.flaws or verdict.delays):
        yield f"  {verdict.messages} rendered. None fails, is cut or waits for a rate limit."
        return
    yield f"  {verdict.messages} rendered."
    for flaw in verdict.flaws:
        yield f"  {flaw.whom}: {flaw.count} {flaw.text}"
        yield f"    first at {_time(flaw.at_ns)}, with {flaw.labels.get('alertname', '')} {_labels(flaw.labels)}"
    for whom, rate, count, longest_ns in verdict.delays:
        longest = format_duration(longest_ns // NS * NS)
        yield f"  {whom}: {_many(count, 'alert')} would wait up to {longest}, as the service takes {rate}"


def _escalations(escalations: Sequence[NewsFinding]) -> Iterator[str]:
    by_whom = defaultdict(list)
    for escalation in escalations:
        by_whom[escalation.whom].append(escalation)
    for whom, calls in sorted(by_whom.items()):
        yield f"  {whom}, for {_many(len(calls), 'alert')} that nobody has acknowledged or silenced in time"
        yield from _by_name(calls)


def _labels(labels: Labels) -> str:
    return "{" + ", ".join(f"{name}={value}" for name, value in labels.items() if name != "alertname") + "}"


def _many(count: int, noun: str) -> str:
    return f"{count} {noun}{'' if count == 1 else 's'}"


def _time(at_ns: int) -> str:
    return time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(at_ns / NS))


def _moment(at_ns: int | None) -> str | None:
    return None if at_ns is None else format_ms(Time(at_ns))


def as_json(verdict: ShadowVerdict) -> object:
    observed, counts = verdict.observed, verdict.counts
    findings = sorted(verdict.findings, key=lambda finding: not finding.is_withheld_page)
    return {
        "outcome": verdict.outcome,
        "url": observed.url,
        "since": _moment(observed.begin_ns),
        "until": _moment(observed.end_ns),
        "compared": verdict.is_compared,
        "sameFile": verdict.is_same_file,
        "alerts": len(observed.firings),
        "counts": {outcome: counts[outcome] for outcome in NewsOutcome}
        | {"sameWithAnotherFlush": verdict.shifted},
        "news": [
            _news_json(finding) | finding.judgement._asdict() | {"withheldPage": finding.is_withheld_page}
            for finding in findings
        ],
        "messages": verdict.messages,
        "flaws": [
            {
                "integration": flaw.whom,
                "text": flaw.text,
                "isFailure": flaw.is_failure,
                "messages": flaw.count,
            }
            | {"first": _moment(flaw.at_ns), "labels": flaw.labels}
            for flaw in verdict.flaws
        ],
        "delays": [
            {"integration": whom, "rate": rate, "alerts": count, "longestSeconds": longest_ns // NS}
            for whom, rate, count, longest_ns in verdict.delays
        ],
        "escalations": list(map(_news_json, verdict.escalations)),
        "disturbances": [
            {"what": what, "since": _moment(span.since_ns), "until": _moment(span.until_ns)}
            for span, what in observed.disturbances
        ],
        "gapSeconds": observed.gaps_ns // NS,
        "notifiedBefore": verdict.standing,
        "failedAttempts": _failures(observed),
        "load": {"looks": observed.looks, "partOfTime": round(_load(observed), 4)},
        "unused": verdict.unused,
        "notProved": list(_not_proved(verdict)),
        "next": _next_step(verdict),
    }


def _news_json(finding: NewsFinding) -> dict[str, object]:
    return {
        "integration": finding.whom,
        "status": finding.what,
        "labels": finding.labels,
        "cluster": _moment(finding.cluster_ns),
        "amfast": _moment(finding.amfast_ns),
    }

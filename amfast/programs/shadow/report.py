"""Puts the verdict of a shadow into words, and into JSON."""

import time
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from operator import itemgetter
from typing import Final

from amfast.model.duration import format_duration
from amfast.model.labels import Labels
from amfast.model.timestamp import NS, Time, format_ms
from amfast.programs.shadow.advice import lacking
from amfast.programs.shadow.files import TriedFile
from amfast.programs.shadow.observed import WITHOUT_GOSSIP, Observed
from amfast.programs.shadow.repeats import EVERY_FLUSH, Repeats
from amfast.programs.shadow.rules import NewsOutcome
from amfast.programs.shadow.verdict import NewsFinding, ShadowVerdict

DIFFERENCES: Final = "docs/differences.md"
_TO_REACH_GOSSIP: Final = (
    "It comes from the gossip port, which is 9094 by default: open that too, or name it with --gossip.address. Give "
    "--cluster.label and --cluster.tls-config as the nodes have them. Beside pods, run the shadow as a Job "
    "(docs/kubernetes.md)."
)
_TO_TURN_ON_GOSSIP: Final = (
    "It comes by gossip, and the node runs without gossip, as its --cluster.listen-address is empty. Give it an "
    "address. With one replica under prometheus-operator, set forceEnableClusterMode: true (docs/kubernetes.md)."
)
NOT_PROVED: Final = (
    "that the credentials and addresses of your receivers work with amfast, as nothing was sent",
    "that the texts are equal, as the notification log has none, or that the groups are the same",
    "how a cluster of amfast nodes behaves, as one node was played",
)
_NAMES_SHOWN: Final = 5
_NEXT: Final = {
    "changes": "look at each difference above. If the file is at fault, fix it and report again with --duration=0.",
    "nothing": "run the shadow for longer, or see to what is lacking above. Do not move yet.",
    "canary": "try each receiver with amfast-tool receivers test, and then replace one member (docs/migrate.md).",
}


def in_words(verdict: ShadowVerdict) -> Iterator[str]:
    """The lines of the report. They have other people's texts, which the caller has to make printable."""
    yield from _counts(verdict)  # Scripts read the first line.
    yield ""
    yield from _file(verdict.file)
    yield ""
    yield from _circumstances(verdict)
    withheld = [finding for finding in verdict.findings if finding.is_withheld_page]
    others = defaultdict(list)
    for finding in verdict.findings:
        if not finding.is_withheld_page:
            others[finding.judgement.outcome].append(finding)
    doubtful = [finding for finding in verdict.findings if finding.is_doubtful_page]
    yield from _section(
        "The cluster has paged, and amfast would page later or never:", _by_reason(withheld, None)
    )
    yield from _section(
        "The cluster has repeated, and amfast would not, or less often:", _repeats(verdict.repeats)
    )
    yield from _section(
        "The cluster has paged, and it is not known whether amfast would:", _by_reason(doubtful, None)
    )
    yield from _section("Different:", _by_reason(others[NewsOutcome.DIFFERENT]))
    yield from _section("Messages:", _messages(verdict))
    yield from _section("Different on purpose:", _by_reason(others[NewsOutcome.ON_PURPOSE]))
    yield from _section("Not known:", _not_known(others[NewsOutcome.NOT_KNOWN], verdict.observed))
    yield from _section("Escalation would have called:", _escalations(verdict.escalations))
    yield from _section("This does not prove:", (f"  - {text}" for text in _not_proved(verdict)))
    if verdict.outcome != "changes":
        yield from _section("The advice to move lacks:", (f"  - {text}" for text in lacking(verdict)))
    yield ""
    yield f"Next: {_next_step(verdict)}"


def without_log(*, has_gossip: bool) -> str:
    """What it means that the notification log cannot be read, and what to do."""
    remedy = _TO_REACH_GOSSIP if has_gossip else _TO_TURN_ON_GOSSIP
    return f"Without it, messages are rendered but nothing is compared. {remedy}"


def _file(file: TriedFile) -> Iterator[str]:
    if file.is_loaded:
        yield "The file is the one that the node has loaded."
        return
    if file.changes is None:
        yield "The node has not loaded this very file, and the shadow cannot say how it differs from the cluster's."
    elif not file.changes:
        other = "has since loaded another file" if file.was_reloaded else "has not loaded this very file"
        yield f"No setting that the node prints differs from the file, but it {other}."
    else:
        since = ", which was reloaded during the run" if file.was_reloaded else ""
        yield f"The file differs from the cluster's{since}. It changes these settings:"
        yield from (f"  {place}: {setting.in_words()}" for place, setting in file.changes)
    yield "Secrets, such as webhook URLs, cannot be compared. Nor can template files and empty lists."


def _repeats(all_repeats: Iterable[Repeats]) -> Iterator[str]:
    alike = defaultdict(list)
    for repeats in all_repeats:
        if repeats.are_missing:
            alike[repeats.whom, _name(repeats.labels)].append(repeats)
    for (whom, name), missing in sorted(alike.items(), key=itemgetter(0)):
        by_cluster, by_amfast = sum(each.cluster for each in missing), sum(each.amfast for each in missing)
        yield (
            f"  {whom}: {_many(by_cluster, 'repeat')} from the cluster and {by_amfast} from amfast, "
            f"of {name} {_labels(missing[0].labels)}{' and others' if missing[1:] else ''}"
        )


def _not_proved(verdict: ShadowVerdict) -> Iterator[str]:
    if unused := verdict.unused:
        more = f" and {len(unused) - _NAMES_SHOWN} more" if len(unused) > _NAMES_SHOWN else ""
        yield f"the routes and templates of {', '.join(unused[:_NAMES_SHOWN])}{more}, as no alert went there"
    for pattern in verdict.missing_templates:
        yield f"any templates that the cluster has in {pattern}, as there are none here"
    yield from NOT_PROVED


def _next_step(verdict: ShadowVerdict) -> str:
    if verdict.outcome == "changes":
        return _NEXT["changes"]
    if any(lacking(verdict)):
        return _NEXT["nothing"]
    return _NEXT["canary"] + ("" if verdict.file.is_loaded else " Give it the cluster's own file.")


def _counts(verdict: ShadowVerdict) -> Iterator[str]:
    observed, counts = verdict.observed, verdict.counts
    if not verdict.is_compared:
        has_gossip = all(what != WITHOUT_GOSSIP for _, what in observed.disturbances[-1:])
        yield f"Nothing was compared, as the notification log could not be read. {without_log(has_gossip=has_gossip)}"
    elif not counts.total():
        repeated = "Only repeats were compared, as no alert began or ended for any integration."
        yield (
            repeated if verdict.repeats else "Nothing was compared, as no alert was notified during the run."
        )
    else:
        yield (
            f"{counts[NewsOutcome.SAME]} the same, {counts[NewsOutcome.ON_PURPOSE]} different on purpose, "
            f"{counts[NewsOutcome.DIFFERENT]} different, {counts[NewsOutcome.NOT_KNOWN]} not known."
        )
        yield "Each is one alert that began or ended, for one integration."
    if verdict.shifted:
        yield f"Of the same, {verdict.shifted} came with another flush, up to one group_interval apart."
    if repeats := verdict.repeats:
        by_cluster, by_amfast = sum(each.cluster for each in repeats), sum(each.amfast for each in repeats)
        yield f"The cluster has sent {_many(by_cluster, 'repeat')}, and amfast {by_amfast} for the same alerts."
        if any(each.is_at_every_flush and each.amfast > each.cluster + 1 for each in repeats):
            yield f'    On purpose, see {DIFFERENCES}: "{EVERY_FLUSH}"'


def _circumstances(verdict: ShadowVerdict) -> Iterator[str]:
    observed = verdict.observed
    yield (
        f"Watched {observed.url} ({observed.states[-1][1].version}) from {_time(observed.begin_ns)} "
        f"to {_time(observed.end_ns)}. {_many(len(observed.firings), 'alert')} fired."
    )
    yield (
        f"The node has answered {_many(observed.polls, 'poll')} in {observed.answered_ns / NS:.1f} s, "
        f"which is {_load(observed):.1%} of that time."
    )
    for what, count in Counter(what for _, what in observed.disturbances).items():
        yield f"The run has met {what}{f', {count} times' if count > 1 else ''}."
    if observed.gaps_ns:
        yield f"For {format_duration(observed.gaps_ns // NS * NS)} it could compare nothing."
    if standing := verdict.standing:
        yield f"The first page of {_many(standing, 'alert')} came before the run began, and is not compared."


def _load(observed: Observed) -> float:
    return observed.answered_ns / max(observed.end_ns - observed.begin_ns, observed.spacing_at_ns(), 1)


def _section(title: str, lines: Iterable[str]) -> Iterator[str]:
    if shown := list(lines):
        yield from ("", title, *shown)


def _by_reason(findings: Sequence[NewsFinding], names_max: int | None = _NAMES_SHOWN) -> Iterator[str]:
    """With None for ``names_max``, every alertname is shown."""
    alike = defaultdict(list)
    for finding in findings:
        # An alert that inhibits is named in the reason, and there may be thousands.
        alike[finding.whom, _what(finding), finding.judgement.reason.partition(" {")[0]].append(finding)
    for (whom, what, _), same in sorted(alike.items(), key=lambda item: (-len(item[1]), item[0])):
        judgement = same[0].judgement
        yield f"  {whom}: {len(same)} {what}. Why: {judgement.reason}."
        if judgement.manual:
            yield f'    On purpose, see {DIFFERENCES}: "{judgement.manual}"'
        yield from _by_name(same, names_max)


def _what(finding: NewsFinding) -> str:
    if finding.amfast_ns is None:
        return f"{finding.what}, notified only by the cluster"
    if finding.cluster_ns is None:
        return f"{finding.what}, notified only by amfast"
    when = "later" if finding.cluster_ns < finding.amfast_ns else "earlier"
    return f"{finding.what}, notified {when} by amfast"


def _by_name(findings: Sequence[NewsFinding], names_max: int | None = _NAMES_SHOWN) -> Iterator[str]:
    """One line for each of the most frequent alertnames, with its first alert as the example."""
    by_name = defaultdict(list)
    for finding in findings:
        by_name[_name(finding.labels)].append(finding)
    for name, alike in sorted(by_name.items(), key=lambda item: (-len(item[1]), item[0]))[:names_max]:
        first = alike[0]
        sides = {"the cluster": first.cluster_ns, "amfast": first.amfast_ns}
        times = ", ".join(f"{side} at {_time(at_ns)}" for side, at_ns in sides.items() if at_ns)
        yield f"    {len(alike)} {name}, such as {_labels(first.labels)}: {times}"
    if names_max is not None and len(by_name) > names_max:
        yield f"    and {_many(len(by_name) - names_max, 'more name')}, which --json lists"


def _not_known(findings: Sequence[NewsFinding], observed: Observed) -> Iterator[str]:
    for reason, count in Counter(finding.judgement.reason for finding in findings).most_common():
        yield f"  {count}, as {reason}"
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


def _name(labels: Labels) -> str:
    return labels.get("alertname", "without a name")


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
        "sameFile": verdict.file.was_loaded,
        "settings": None
        if verdict.file.changes is None
        else [{"place": place} | setting._asdict() for place, setting in verdict.file.changes],
        "alerts": len(observed.firings),
        "counts": {outcome: counts[outcome] for outcome in NewsOutcome}
        | {"sameWithAnotherFlush": verdict.shifted},
        "news": [
            _news_json(finding) | finding.judgement._asdict() | {"withheldPage": finding.is_withheld_page}
            for finding in findings
        ],
        "repeats": [
            {
                "integration": whom,
                "labels": labels,
                "cluster": cluster,
                "amfast": amfast,
                "missing": are_missing,
            }
            for whom, labels, cluster, amfast, are_missing, _ in verdict.repeats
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
        "load": {"looks": observed.polls, "partOfTime": round(_load(observed), 4)},
        "unused": verdict.unused,
        "notProved": list(_not_proved(verdict)),
        "lacking": list(lacking(verdict)),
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

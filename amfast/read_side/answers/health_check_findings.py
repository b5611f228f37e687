"""Draws conclusions from the reports of the members (docs/reference/api.md, The health check)."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from copy import replace
from operator import attrgetter
from typing import Final

from amfast.model.duplication import DuplicateCause, Duplication
from amfast.model.health_check import (
    CONFIG_FILES,
    NO_SHARING_FLAG,
    SHARING_IS_OFF,
    AbsentPeer,
    FailingIntegration,
    Finding,
    HealthCheckResult,
    MemberHealth,
    Report,
)
from amfast.model.stranded import Stranded
from amfast.model.timestamp import Time, format_ms

_LISTED_MAX: Final = 5
_TOGETHER_MS: Final = 60_000
"""Integrations that begin to fail within this time are named with one time."""


def conclude(name: str, now_ns: int, members: Sequence[MemberHealth]) -> HealthCheckResult:
    """Check the health of a cluster whose live members are ``members``, as the node ``name`` sees them."""
    reports = {member.name: member.report for member in members if member.report is not None}
    absent = _absent(members, reports)
    long_backlog, backlog = _backlogs(reports)
    problems = [
        *_shared("address", {member: report.wrong_addresses for member, report in reports.items()}),
        *(_lost(peer, now_ns) for peer in absent if peer.is_missing),
        *(
            Finding(
                "noAnswer",
                (member.name,),
                f"{member.name} ({member.address}) did not answer: {member.reason}",
            )
            for member in members
            if member.answer == "noAnswer"
        ),
        *_views(name, {member.name for member in members}, reports),
        *_differing_configurations(reports),
        *_differing("version", {member: report.version for member, report in reports.items()}),
        *(finding for member in members for finding in _failures(member)),
        *_outages(reports, now_ns),
        *_sharing(reports),
        *long_backlog,
        *_shared(
            "flood",
            {
                member: [flood.sentence for flood in report.floods if flood.goes_on]
                for member, report in reports.items()
            },
        ),
        *_shared("refused", {member: report.locked_out for member, report in reports.items()}),
        *_shared("safetyNet", {member: report.holes for member, report in reports.items()}),
        *_shared("file", {member: report.missing_files for member, report in reports.items()}),
    ]
    unknown = [
        *(_in_doubt(peer) for peer in absent if not (peer.is_missing or peer.name)),
        *(
            Finding("cannotSay", (member.name,), f"{member.name} cannot say how it is: {member.reason}")
            for member in members
            if member.answer == "cannotSay"
        ),
        *(
            Finding("settling", (member,), f"{member or 'the node'} has just started and does not notify yet")
            for member, report in reports.items()
            if not report.is_settled
        ),
    ]
    said = {problem.text for problem in problems}
    warnings = [
        *backlog,
        *_stranded(reports),
        *_duplicates(reports),
        *_shared("partly", {member: report.flaws for member, report in reports.items()}),
        *_differing("template", {member: report.templates_digest for member, report in reports.items()}),
        *_differing_tokens(reports),
        *_apart_on_purpose(reports),
        *_shared("setting", {member: report.warnings for member, report in reports.items()}),
    ]
    return HealthCheckResult(
        name,
        now_ns,
        tuple(members),
        tuple(absent),
        tuple(_with_members_named(problem, len(reports)) for problem in problems),
        tuple(unknown),
        tuple(_with_members_named(warning, len(reports)) for warning in warnings if warning.text not in said),
    )


def _with_members_named(finding: Finding, reports: int) -> Finding:
    """Name the members if only some have a setting, lack a file or refuse, or people would look at the wrong one."""
    if finding.kind not in ("setting", "file", "refused", "flood") or len(finding.members) == reports:
        return finding
    return finding._replace(text=f"at {_listed(finding.members)}: {finding.text}")


def _absent(members: Sequence[MemberHealth], reports: Mapping[str, Report]) -> list[AbsentPeer]:
    """Join what all members know of absent peers, because a node that started later has never seen them."""
    names = {member.name for member in members}
    addresses = {member.address for member in members}
    # A node may not reach itself by the address of its host, or not know a name that the others know.
    reached = {peer for report in reports.values() for peer in report.reached}
    by_address: dict[str, AbsentPeer] = {}
    for peer in (peer for report in reports.values() for peer in report.absent):
        if (
            peer.name not in names
            and peer.address not in addresses
            and (peer.name or peer.address not in reached)
        ):
            earlier = by_address.get(peer.address, peer)
            best = max(peer, earlier, key=lambda record: (bool(record.name), record.for_ms))
            by_address[peer.address] = replace(best, is_missing=peer.is_missing or earlier.is_missing)
    return sorted(by_address.values())


def _lost(peer: AbsentPeer, now_ns: int) -> Finding:
    time = peer.since(now_ns)
    if not peer.name:
        return Finding("lost", (), f"the peer {peer.address} cannot be joined since {time}")
    fate = f"left at {time} and has not come back" if peer.has_left else f"has been lost since {time}"
    return Finding("lost", (peer.name,), f"{peer.name} ({peer.address}) {fate}")


def _in_doubt(peer: AbsentPeer) -> Finding:
    text = (
        f"{peer.address} cannot be joined, so a node may be missing; "
        "if it is only a second address of a member, give --cluster.peer the first instead of the host name"
    )
    return Finding("silentAddress", (), text)


def _views(own_name: str, names: set[str], reports: Mapping[str, Report]) -> Iterator[Finding]:
    """Find members that see another cluster than this node does, which makes their peer waits collide."""
    for name, report in reports.items():
        if unseen := sorted(names.difference(report.members)):
            yield Finding("members", (name,), f"{name} does not see {', '.join(unseen)}")
        if more := sorted(set(report.members) - names):
            yield Finding("members", (name,), f"{name} sees {', '.join(more)}, and {own_name} does not")


def _differing(kind: str, values: Mapping[str, str]) -> Iterator[Finding]:
    by_value: dict[str, list[str]] = {}
    for name, value in values.items():
        by_value.setdefault(value, []).append(name)
    if len(by_value) > 1:
        listed = "; ".join(f"{value} at {', '.join(names)}" for value, names in by_value.items())
        yield Finding(kind, tuple(values), f"the {kind}s differ: {listed}")


def _differing_configurations(reports: Mapping[str, Report]) -> Iterator[Finding]:
    """Yield one finding for each file. A member knows nothing from before its start, hence "at least"."""
    for index, file in enumerate(CONFIG_FILES):
        by_digest: dict[str, list[str]] = defaultdict(list)
        for member, report in reports.items():
            by_digest[report.contents[index]].append(member)
        if len(by_digest) > 1:
            since_ns, latest = max(
                min((reports[member].contents_since_ns[index], member) for member in members)
                for members in by_digest.values()
            )
            without = by_digest.pop("", None)
            first, *others = map(", ".join, by_digest.values())
            sides = [f"one version is at {first}", *(f"another at {members}" for members in others)]
            sides += [f"none at {', '.join(without)}"] if without else []
            text = (
                f"the configurations differ in {file}, at least since {latest} loaded its files at "
                f"{format_ms(Time(since_ns))}: {'; '.join(sides)}"
            )
            yield Finding("configuration", tuple(reports), text)


def _differing_tokens(reports: Mapping[str, Report]) -> Iterator[Finding]:
    members_by_user: dict[str, dict[str, list[str]]] = {}
    for member, report in reports.items():
        for user, _, checksum in (text.rpartition(" ") for text in report.token_checksums):
            members_by_user.setdefault(user, {}).setdefault(checksum, []).append(member)
    for user, members_by_checksum in members_by_user.items():
        if len(members_by_checksum) > 1:
            sides = " and ".join(map(", ".join, members_by_checksum.values()))
            text = f"the token of {user} differs between {sides}, so some still take the old one"
            yield Finding("setting", tuple(reports), text)


def _shared(kind: str, texts_by_member: Mapping[str, Sequence[str]]) -> Iterator[Finding]:
    """Yield one finding for each text, however many members report it."""
    members_by_text: dict[str, dict[str, None]] = {}
    for member, texts in texts_by_member.items():
        for text in texts:
            members_by_text.setdefault(text, {})[member] = None
    for text, members in members_by_text.items():
        yield Finding(kind, tuple(members), text)


def _stranded(reports: Mapping[str, Report]) -> Iterator[Finding]:
    """Yield one finding for each kind of service of a receiver, although the members may count differently."""
    by_service: dict[tuple[str, str], dict[str, Stranded]] = defaultdict(dict)
    for member, report in reports.items():
        for stranded in report.stranded:
            by_service[stranded.receiver, stranded.kind][member] = stranded
    for by_member in by_service.values():
        most = max(by_member.values(), key=attrgetter("count"))
        group_keys, count = most.group_keys, most.count
        incidents, their, them = f"{count} incidents", "their", "them"
        if count == 1:
            incidents, their, them = "1 incident", "its", "it"
        groups = ", ".join(group_keys)
        if count > len(group_keys):
            groups += f" and {count - len(group_keys)} more"
        text = (
            f"{incidents} at {most.receiver}/{most.kind} may stay open, since the configuration no longer has {their} "
            f"destination: {groups}; check at the service, and close {them} there "
            "or put the integration back until the alerts have ended"
        )
        yield Finding("stranded", tuple(by_member), text)


def _duplicates(reports: Mapping[str, Report]) -> Iterator[Finding]:
    """Yield one finding for each cause, however many members have had their notifications sent again."""
    by_cause: dict[str, dict[str, Duplication]] = defaultdict(dict)
    for member, report in reports.items():
        for duplication in report.duplications:
            by_cause[duplication.cause][member] = duplication
    for cause, by_member in by_cause.items():
        integrations = _listed(sorted({each.integration for each in by_member.values()}))
        advice = max(by_member.values(), key=attrgetter("took_ms")).advice
        if cause == DuplicateCause.UNANSWERED:
            text = f"{integrations} may get the same notifications several times: {advice}"
        else:
            text = f"several members send the same notifications, lately to {integrations}. The likely cause: {advice}"
        yield Finding("duplicates", tuple(by_member), text)


def _outages(reports: Mapping[str, Report], now_ns: int) -> Iterator[Finding]:
    """Yield one finding for each service, however many of its integrations fail at however many members."""
    by_service: dict[str, list[tuple[str, FailingIntegration]]] = defaultdict(list)
    for member, report in reports.items():
        for failing in report.failing_integrations:
            by_service[failing.service].append((member, failing))
    for outage in by_service.values():
        clauses = _clauses([failing for _, failing in outage], now_ns)
        text = f"notifications have been failing{_listed(clauses, ';')}"
        yield Finding("receiver", tuple(dict.fromkeys(member for member, _ in outage)), text)


def _clauses(outage: Sequence[FailingIntegration], now_ns: int) -> list[str]:
    """Since when which integrations fail with which error, the latest first. A dead channel may be weeks older."""
    longest: dict[str, FailingIntegration] = {}
    for failing in outage:
        name = f"{failing.receiver}/{failing.integration}"
        longest[name] = max(longest.get(name, failing), failing, key=attrgetter("for_ms"))
    begun: list[tuple[FailingIntegration, set[str]]] = []
    for name, failing in sorted(longest.items(), key=lambda pair: -pair[1].for_ms):
        for first, names in begun:
            if first.error == failing.error and first.for_ms - failing.for_ms <= _TOGETHER_MS:
                names.add(name)
                break
        else:
            begun.append((failing, {name}))
    clauses = []
    for first, names in reversed(begun):
        since = ""
        if first.for_ms:
            since = f" since {format_ms(Time(max(now_ns - first.for_ms * 1_000_000, 0)))}"
        clauses.append(f"{since} at {_listed([name for name in longest if name in names])}: {first.error}")
    return clauses


def _sharing(reports: Mapping[str, Report]) -> Iterator[Finding]:
    """Find the members that should have the same alerts, and do not. Other findings cover those without a report."""
    settled = {name: report for name, report in reports.items() if report.is_settled}
    reasons = {
        (name, peer): reason
        for name, report in settled.items()
        for peer, reason in report.not_sharing_with.items()
        if peer in settled and settled[peer].contents == report.contents
    }
    apart = sorted({name for (name, _), reason in reasons.items() if reason == SHARING_IS_OFF})
    unintended = [name for name in apart if not settled[name].has_no_sharing_flag]
    if unintended and len(apart) < len(settled):
        text = f"sharing alerts is off at {_listed(unintended)}, and on at the other members"
        yield Finding("sharing", tuple(unintended), text)
    for (name, peer), reason in reasons.items():
        if name not in apart and peer not in apart:
            yield Finding("sharing", (name, peer), f"{name} gets no alerts from {peer}: {reason}")
    pairs = [
        (name, peer) for name, report in settled.items() for peer in report.differs_from if peer in settled
    ]
    if differing := sorted(set[str]().union(*pairs)):
        text = f"the firing alerts of {_listed(differing)} stay different, although they share them"
        yield Finding("alerts", tuple(differing), text)


def _apart_on_purpose(reports: Mapping[str, Report]) -> Iterator[Finding]:
    apart = sorted(name for name, report in reports.items() if report.has_no_sharing_flag)
    if apart and len(apart) < len(reports):
        text = f"sharing alerts is off at {_listed(apart)} by {NO_SHARING_FLAG}, so every sender has to send there too"
        yield Finding("sharing", tuple(apart), text)


def _listed(texts: Sequence[str], separator: str = ", ") -> str:
    more = ""
    if len(texts) > _LISTED_MAX:
        more = f" and {len(texts) - _LISTED_MAX} more"
    return separator.join(texts[:_LISTED_MAX]) + more


def _backlogs(reports: Mapping[str, Report]) -> tuple[Iterator[Finding], Iterator[Finding]]:
    """The problem of alerts that have waited long, and the warning of the others. An outage explains both."""
    failing = {
        f"{failure.receiver}/{failure.integration}"
        for report in reports.values()
        for failure in report.failing_integrations
    }
    backlogs = {member: report.backlogs for member, report in reports.items()}
    queued = {member: report.queued for member, report in reports.items()}
    return _backlog(backlogs, failing), _backlog(queued, failing.union(*backlogs.values()))


def _backlog(by_member: Mapping[str, Sequence[str]], worse: set[str]) -> Iterator[Finding]:
    """Yield one finding for all integrations at which alerts wait, except those of which ``worse`` is said."""
    waiting = [(member, name) for member, names in by_member.items() for name in names if name not in worse]
    if names := list(dict.fromkeys(name for _, name in waiting)):
        which = "is at its" if len(names) == 1 else "are at their"
        text = f"notifications wait for their turn at {_listed(names)}, which {which} rate limit or slow"
        yield Finding("backlog", tuple(dict.fromkeys(member for member, _ in waiting)), text)


def _failures(member: MemberHealth) -> Iterator[Finding]:
    name, report = member.name, member.report
    if report is None:
        return
    called = name or "the node"
    if report.reload_failed:
        text = f"{called} failed to reload and runs an earlier configuration; its own health check says why"
        if (failed := member.failed_reload) is not None:
            at = format_ms(Time(failed.at_ns))
            text = f"{called} failed to reload at {at} and runs an earlier configuration: {failed.error}"
        yield Finding("reload", (name,), text)
    if report.failing_files:
        yield Finding(
            "disk", (name,), f"{called} cannot write to its disk: {', '.join(report.failing_files)}"
        )

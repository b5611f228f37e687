"""The command ``history``: lists past alerts, notifications, failures and mutes."""

import re
import time
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from copy import replace
from dataclasses import dataclass
from sys import intern
from typing import Any, Final

from amfast.cli.declare import INTEGER, argument, option
from amfast.model.coverage import sentence_of_gap
from amfast.model.duration import format_duration
from amfast.model.entry_kinds import BY_ALERT, CHANGES, KINDS, TEST_REASON
from amfast.model.errors import AmfastError
from amfast.model.json_text import encode_for_html
from amfast.model.timestamp import NS, ZERO, Time, format_nano
from amfast.model.typed_times import Tense
from amfast.programs.tool import folding, formats, times
from amfast.programs.tool.api import ApiError
from amfast.programs.tool.call import Call
from amfast.programs.tool.commands import command
from amfast.programs.tool.coverage import CoverageWatch
from amfast.programs.tool.explain import in_local_time

_PAGE: Final = 1000
ALERTS_MAX: Final = 10_000
_VALUE_MAX: Final = 100
_NAMES_SHOWN: Final = 3
_ALERTS_READ: Final = 200
"""The names in a line come from this many alerts of its entry."""
_BAD_REQUEST: Final = 400
_NOT_FOUND: Final = 404
_ARRIVAL_NS: Final = 90 * NS
"""The start of an alert is shown if it was recorded later than this."""
_DAY: Final = "24h"
_WORDS_OF_ENDS: Final = {"sender": "resolved", "expiry": "expired"}
_OTHER_WORDS: Final = {
    "ack": "silence",
    "acked": "silenced",
    "FAILED": "reloaded",
    **dict.fromkeys(_WORDS_OF_ENDS.values(), "ended"),
}
"""Some entries of these kinds are printed with another word than their kind."""
_ENDS: Final = {"sender": " (resolved by the sender)", "expiry": " (expired: nobody sent it again)"}
_ABOUT: Final = """\
List what fired, was notified, failed and was muted. The list is of the whole cluster, and has the latest first.

Matchers choose it by the labels of alerts; a first word without an operator is the alertname.
A terminal gets retries and repeats as one line, and a pipe gets each.

  amfast-tool history HostDown instance=web1
  amfast-tool history --receiver=team-web --event=failed --since=7d
  amfast-tool history --since=24h --limit=0 --output=json > day.json     for amfast-tool replay"""


class NoHistoryError(AmfastError):
    """The node keeps no history."""


@dataclass(frozen=True, slots=True, kw_only=True)
class HistoryOptions:
    """The flags of ``history``."""

    since: str = option(
        "--since", default=_DAY, help="From when on, as 2h, 03:00, 'yesterday 22:00' or 2026-12-18."
    )
    until: str = option(
        "--until", help="Up to when, in the same way. If that is over a day ago, --since is a day before."
    )
    receiver: str = option("--receiver", help="Only what is about this receiver; a regular expression.")
    group: str = option("--group", help="Only what is about this group, by its ID.")
    events: tuple[str, ...] = option(
        "--event",
        multiple=True,
        help=f"Only {', '.join(KINDS)}, ack, acked, resolved or expired. May be given several times.",
    )
    limit: int = option("--limit", type=INTEGER, default="50", help="How many entries to show; 0 for all.")
    matchers: tuple[str, ...] = argument("[MATCHER]...", help="What the labels of alerts must fulfil.")


def run(options: HistoryOptions, call: Call) -> None:
    """Print what happened. Raises AmfastError."""
    coverage = CoverageWatch(call)
    options = _with_time_of_day(options, call)
    if call.common.output == "json":
        _export(options, coverage, call)
        return
    count = _print_entries(options, coverage, call)
    is_cut = 0 < count == options.limit
    if not count:
        call.write(f"{_nothing(options, coverage)}\n")
    elif is_cut:
        call.write(f"There may be more: --limit={options.limit * 10} shows it.\n")
    stated = coverage.of_history
    if stated:
        lacks_something = stated.attempts_missing_after(0) or not stated.is_complete
        if lacks_something and (stated.gaps or not is_cut):
            call.write(f"{formats.printable(stated.sentence())}\n")
    if not count:
        if stated and _goes_further_back(stated.since_ns, options):
            call.write("The history goes further back: --since=30d asks for more.\n")
        _help_with_nothing(options, call)


def _print_entries(options: HistoryOptions, coverage: CoverageWatch, call: Call) -> int:
    """Return the number of entries. For a terminal, the node joins those that people read as one event."""
    day = ""
    count = 0
    groups: dict[str, str] = {}
    filtered_by = {matcher.name for matcher in call.words.matchers(options.matchers)}
    with formats.expected():
        for entry in entries(options, call, _ALERTS_READ, coverage, is_joined=call.is_for_people):
            count += 1
            local_time = time.localtime(times.order(entry["at"]) / 1e9)
            if (entry_day := time.strftime("%A, %d %B %Y (%Z)", local_time)) != day:
                call.write(f"{entry_day}\n")
                day = entry_day
            text = describe(entry, filtered_by, folds=call.is_for_people)
            text += _route(entry, groups) + _node(entry, coverage)
            call.write(f"{time.strftime('%H:%M:%S', local_time)}  {formats.printable(text)}\n")
    return count


def _goes_further_back(recorded_since_ns: int, options: HistoryOptions) -> bool:
    """Whether the history begins more than a minute before the period that was asked for."""
    if not options.since:
        return False
    return recorded_since_ns < times.given(_since(options), Tense.SINCE).ns - 60 * NS


def _with_time_of_day(options: HistoryOptions, call: Call) -> HistoryOptions:
    """A date alone could mean either end of its day. Scripts rely on its beginning."""
    if not re.fullmatch(r"\d{4}-\d\d-\d\d", options.until):
        return options
    call.warning(f"--until={options.until} leaves that day out: add 24:00 to include it")
    return replace(options, until=f"{options.until} 00:00")


def _nothing(options: HistoryOptions, coverage: CoverageWatch) -> str:
    """That nothing has happened is said only of a time that the history covers."""
    if not coverage.is_complete:
        return "The nodes that could be asked remember nothing of that kind."
    is_default_period = options.since == _DAY and not options.until
    when = "in the last day" if is_default_period else "in that time"
    if coverage.of_history and not coverage.of_history.is_complete:
        return f"Nothing of that kind is recorded {when}, but the record is not whole."
    who = "the cluster" if coverage.has_others else "this node"
    return f"Nothing of that kind has happened {when}, as far as {who} remembers."


def _help_with_nothing(options: HistoryOptions, call: Call) -> None:
    """Say what else than a quiet time may have left the answer empty."""
    from amfast.programs.tool.uncovered import why_no_alert, why_no_receiver  # noqa: PLC0415 - slow to load

    reasons = why_no_receiver(options.receiver, call)
    if options.group and not re.fullmatch("[0-9a-f]{16}", options.group):
        reasons.append("Warning: --group takes the ID of a group. To ask by labels, give them as matchers.")
    if options.receiver or options.group:
        call.write(
            "An alert counts for the groups that it began in, and those that notified it after a reload.\n"
        )
    if options.matchers:
        call.write("Matchers go by the alerts that have fired at amfast, and find nothing about others.\n")
        reasons += why_no_alert(call.words.matchers(options.matchers), call, needs_near=True)
    call.warn(formats.lines(reasons))


def _export(options: HistoryOptions, coverage: CoverageWatch, call: Call) -> None:
    """Print entries as they come, because all of them together may not fit into memory."""
    since = times.given(options.since, Tense.SINCE) if options.since else ZERO
    count = 0
    for count, entry in enumerate(entries(options, call, ALERTS_MAX, coverage), 1):
        opening = '{"entries":[' if count == 1 else ","
        call.write(opening + encode_for_html(entry))
    stated = ""
    if coverage.of_history:
        stated = f',"coverage":{encode_for_html(coverage.of_history.as_json())}'
    # Only an export without filters and without a limit can be replayed in full.
    if options == HistoryOptions(since=options.since, limit=0):
        try:
            stated += f',"snapshot":{encode_for_html(snapshot(since, call) | _templates(call))}'
        except AmfastError as error:
            call.warn(f"Warning: the alerts that fire now are left out: {error}\n")
    closing = "]" if count else '{"entries":[]'
    call.write(f"{closing}{stated}}}\n")


def _templates(call: Call) -> dict[str, str]:
    """The digest of the node's template files. A proxy may refuse it."""
    digest = {}
    with formats.optional():
        digest["templates"] = str(call.api.get("/status/digests")["templates"])
    return digest


def snapshot(since: Time, call: Call) -> dict[str, Any]:
    """What a replay needs beside the entries, which lack alerts and silences that began earlier. Raises AmfastError."""
    call.api.restart_timeout()
    alerts: list[object] = []

    def keep(alert: Mapping[str, Any]) -> None:
        labels = {intern(name): intern(value) for name, value in alert["labels"].items()}
        alerts.append({"labels": labels, "startsAt": intern(alert["startsAt"])})

    with formats.expected():
        call.api.read_items("/alerts", keep)
    period = {"since": format_nano(since), "at": format_nano(times.now())}
    silences = call.api.items("/silences")
    return period | {
        "alerts": alerts,
        "silences": silences,
        "earlierSilences": _earlier_silences(since, call),
    }


def _earlier_silences(since: Time, call: Call) -> list[Any]:
    """The silences that were made before a time and held beyond it. The node forgets each some days after its end."""
    last_versions: dict[str, Any] = {}
    with formats.expected():
        query = HistoryOptions(since="", until=format_nano(since), events=("silence",), limit=0)
        for entry in entries_if_kept(query, call, CoverageWatch(call, is_quiet=True)):
            last_versions.setdefault(entry["silence"]["id"], entry["silence"])
    return [silence for silence in last_versions.values() if times.order(silence["endsAt"]) > since.ns]


def entries_if_kept(options: HistoryOptions, call: Call, coverage: CoverageWatch) -> Iterator[Any]:
    """Entries with one alert each; none if the node has no history or lacks their kind. Raises AmfastError."""
    try:
        yield from entries(options, call, 1, coverage)
    except NoHistoryError:
        return
    except ApiError as error:
        if error.status != _BAD_REQUEST:
            raise


def entries(
    options: HistoryOptions,
    call: Call,
    alerts: int,
    coverage: CoverageWatch | None = None,
    *,
    is_joined: bool = False,
) -> Iterator[Any]:
    """The entries of the cluster's history, each with at most ``alerts`` alerts. Raises AmfastError."""
    coverage = coverage or CoverageWatch(call)
    parameters = {
        **times.period(_since(options), options.until),
        "receiver": options.receiver,
        "group": options.group,
        "alerts": str(alerts),
        "join": "true" if is_joined else "",
    }
    query = [(name, value) for name, value in parameters.items() if value]
    query += [("event", kind) for kind in _kinds_for(options.events)] + call.filters(options.matchers)
    remaining = options.limit
    after = ""
    # The node filters by kinds only, so words such as "acked" are filtered here.
    is_sifted = not _OTHER_WORDS.keys().isdisjoint(options.events)
    is_limited_at_node = options.limit > 0 and not is_sifted
    while True:
        limit = min(remaining, _PAGE) if is_limited_at_node else _PAGE
        call.api.restart_timeout()
        try:
            page = call.api.get("/history", [*query, ("limit", str(limit)), ("after", after)])
        except ApiError as error:
            if error.status != _NOT_FOUND:
                raise
            raise NoHistoryError(f"this node keeps no history: {error}") from None
        with formats.expected():
            coverage.take(page)
            chosen = [
                entry for entry in page["entries"] if not is_sifted or _is_chosen(entry, options.events)
            ]
            yield from chosen[:remaining] if options.limit > 0 else chosen
            remaining -= len(chosen)
            after = page["next"]
        if after is None or (options.limit > 0 and remaining <= 0):
            return


def _since(options: HistoryOptions) -> str:
    """The default is the last day, or the day before ``--until`` if that lies further back."""
    if options.until and options.since == _DAY:
        until_ns, day_ns = times.given(options.until, Tense.PAST).ns, 24 * 3600 * NS
        if until_ns <= times.now().ns - day_ns:
            return format_nano(Time(until_ns - day_ns))
    return options.since


def _kinds_for(events: Sequence[str]) -> list[str]:
    """The kinds of the entries that words may stand for. The node refuses one that it does not know."""
    kinds = []
    for word in events:
        if word.lower() in KINDS:
            kinds.append(word.lower())
        else:
            kinds.append(_OTHER_WORDS.get(word, word))
    return list(dict.fromkeys(kinds + [_OTHER_WORDS[word] for word in events if word in _OTHER_WORDS]))


def _is_chosen(entry: Mapping[str, Any], events: Sequence[str]) -> bool:
    """Whether the kind of an entry, or the word with which it is printed, is among those asked for."""
    return (
        entry["event"] in map(str.lower, events)
        or describe(entry).partition(" ")[0] in events
        or _WORDS_OF_ENDS.get(entry.get("endedBy", "")) in events
    )


# The text of an entry


def describe(entry: Mapping[str, Any], filtered_by: Collection[str] = (), *, folds: bool = False) -> str:
    """Describe an entry of the history in a sentence. Matchers on the labels ``filtered_by`` have chosen its alerts."""
    kind = entry["event"]
    if kind == "notified":
        is_whole = all(name in entry["group"]["labels"] for name in filtered_by)
        qualifier = "" if is_whole else " of those asked for"
        return _notified(entry, qualifier)
    if kind in CHANGES:
        return f"{kind:9}  {_alerts(entry)}{_ENDS.get(entry.get('endedBy', ''), '')}{_older_start(entry)}"
    over = " (over by then)" if entry.get("over") else ""
    if kind == "silence":
        return _silence(entry, folds=folds) + over
    if kind not in _SENTENCES:
        return str(kind)
    return _SENTENCES[kind](entry) + over


def _older_start(entry: Mapping[str, Any]) -> str:
    """A new node records the alerts that fire already, which must not read as if its start had set them off."""
    starts = [
        alert["startsAt"] for alert in entry["alerts"] if "startsAt" in alert and entry["event"] == "fired"
    ]
    latest = max(starts, key=times.order, default=entry["at"])
    if times.order(entry["at"]) - times.order(latest) < _ARRIVAL_NS:
        return ""
    qualifier = "" if len(starts) == entry["total"] else "some "
    return f" ({qualifier}had begun by {_clock(latest, entry)})"


def _node(entry: Mapping[str, Any], coverage: CoverageWatch) -> str:
    """Name the node that acted, unless there is only one. Every node sees alerts begin, end and be muted."""
    if nodes := entry.get("run", {}).get("nodes"):
        return f"  [{', '.join(nodes)}]" if coverage.has_others else ""
    if entry.get("fromLog"):
        return f"  [{entry['node'] or 'another node'}, from the notification log]"
    is_seen_by_all = entry["event"] in BY_ALERT
    if coverage.has_others and entry.get("node") and not is_seen_by_all:
        return f"  [{entry['node']}]"
    return ""


def _route(entry: Mapping[str, Any], groups: dict[str, str]) -> str:
    """Name the route of a group that would read like one that was printed before. ``groups`` has the ids of those."""
    group = entry.get("group")
    if group is None:
        return ""
    first_id = groups.setdefault(repr((group["receiver"], group["labels"])), group["id"])
    if first_id == group["id"]:
        return ""
    return f" (group {group['id']}, key {group['key']})"


def _notified(entry: Mapping[str, Any], qualifier: str) -> str:
    counts = ", ".join(f"{entry[state]} {state}" for state in ("firing", "resolved") if entry[state])
    notes = [] if entry.get("fromLog") else [entry["reason"]]
    if "run" in entry:
        notes.append(f"sent {entry['run']['count']} times since {_clock(entry['run']['since'], entry)}")
    if "attempts" in entry:
        notes.append(f"at attempt {entry['attempts']}")
    if "waitedSeconds" in entry:
        notes.append(f"after {format_duration(entry['waitedSeconds'] * NS)} in line")
    if entry.get("onlyChanges"):
        notes.append("it listed only those that had changed")
    if "warning" in entry:
        notes.append(f"not all of it worked: {entry['warning']}")
    why = f" ({', '.join(notes)})" if notes else ""
    return f"notified   {_whom(entry)}: {counts}{qualifier}{why}: {_alerts(entry)}"


def _failed(entry: Mapping[str, Any]) -> str:
    doubt = ""
    if entry.get("mayHaveArrived"):
        doubt = " (an attempt without an answer may have arrived)"
    if not (entry["triesAgain"] or entry["attempts"]):
        return f"FAILED     {_whom(entry)}: {entry['error']}{doubt}: {_alerts(entry)}"
    outlook = "tries again" if entry["triesAgain"] else "gave up until the group is next due"
    attempts = "1 attempt" if entry["attempts"] == 1 else f"{entry['attempts']} attempts"
    attempts = _attempts_of_run(entry) or attempts
    return f"FAILED     {_whom(entry)}: {entry['error']}{doubt}; {outlook} after {attempts}: {_alerts(entry)}"


def _attempts_of_run(entry: Mapping[str, Any]) -> str:
    """How often and since when the entries that the node has joined have failed; empty if it has joined none."""
    if (run := entry.get("run")) is None:
        return ""
    # A node may have retried since its latest entry, even if another one has given up.
    least = "at least " if entry.get("triesAgain") or len(run["nodes"]) > 1 or run["mayBeOlder"] else ""
    earlier = " or earlier" if run["mayBeOlder"] else ""
    return f"{least}{run['count']} attempts since {_clock(run['since'], entry)}{earlier}"


def _notice(entry: Mapping[str, Any]) -> str:
    notice, integration = entry["notice"], entry["integration"]
    whom = f"{entry['receiver']['name']} by {integration['name']}[{integration['index']}]"
    lines = notice["lines"][:_NAMES_SHOWN]
    if more := notice["more"] + len(notice["lines"]) - len(lines):
        lines.append(f"and {more} more")
    text = "; ".join([notice["headline"], *lines])
    if "error" not in entry:
        return f"notice     to {whom}: {text}"
    doubt = " (it may have arrived)" if entry.get("mayHaveArrived") else ""
    attempts = f" ({_attempts_of_run(entry)})" if "run" in entry else ""
    return f"notice     FAILED to {whom}: {entry['error']}{doubt}{attempts}: {text}"


def _reloaded(entry: Mapping[str, Any]) -> str:
    by_whom = f", by {entry['user']}" if "user" in entry else ""
    if "error" in entry:
        return f"FAILED     to reload{by_whom}, the configuration stays as it was: {entry['error']}"
    configuration = "another configuration" if entry["changed"] else "the same configuration"
    return f"reloaded   {configuration}{by_whom}"


def _damaged(entry: Mapping[str, Any]) -> str:
    return f"DAMAGED    {in_local_time(sentence_of_gap(entry), entry['at'])}"


def _muted(entry: Mapping[str, Any]) -> str:
    group = entry["group"]
    intervals = ", ".join(entry["by"]["timeIntervals"])
    muted = _alerts(entry) if entry.get("alerts") else _labels(group["labels"])
    return f"muted      for {group['receiver']['name']} by time interval {intervals}: {muted}"


def _unannounced(entry: Mapping[str, Any]) -> str:
    receiver = entry["group"]["receiver"]["name"]
    if entry["cause"] == "named_as_over":
        channel = f"{receiver}/{entry['integration']['name']}[{entry['integration']['index']}]"
        return f"named      as over in a notice to {channel}: {_alerts(entry)}"
    return f"not sent   to {receiver} ({entry['cause']}, {entry['setting']}): {_alerts(entry)}"


def _silenced(entry: Mapping[str, Any]) -> str:
    silence = entry["by"]
    word = "acked" if "acknowledgedAt" in silence else "silenced"
    return f"{word:9}  {_period(silence, entry)} by {_who(silence)}: {_alerts(entry)}"


def _period(silence: Mapping[str, Any], entry: Mapping[str, Any]) -> str:
    """From when until when a silence or an acknowledgement holds."""
    until = f"until {_clock(silence['endsAt'], entry)}"
    if silence.get("state") == "pending":
        return f"from {_clock(silence['startsAt'], entry)} {until}"
    if "acknowledgedAt" in silence:
        return f"since {_clock(silence['acknowledgedAt'], entry)} {until} at most"
    return until


def _inhibited(entry: Mapping[str, Any]) -> str:
    inhibitor = entry["by"]
    labels = inhibitor["labels"]
    source = _single_alert(labels) if labels else f"the alert {inhibitor['fingerprint']}"
    rule = f' (rule "{inhibitor["rule"]}")' if inhibitor["rule"] else ""
    return f"inhibited  by {source}{rule}: {_alerts(entry)}"


def _silence(entry: Mapping[str, Any], *, folds: bool) -> str:
    silence = entry["silence"]
    user = entry.get("user", "")
    is_ack = "acknowledgedAt" in silence
    word = "ack" if is_ack else "silence"
    heading = f"{word:9}  of {_subject(silence, folds=folds)}"
    if silence["state"] == "expired":
        if entry.get("automatic"):
            cause = "alerts are" if is_ack else "recurring silence is"
            how = f"ended by the node, as its {cause} over"
        elif user:
            how = f"taken back by {user}" if is_ack else f"ended by {user}"
        else:
            how = "ended"
        return f"{heading} was {how}; it was made by {_who(silence)}"
    if entry.get("automatic"):
        return f"{heading} {_period(silence, entry)}, which the node made for the recurring silence of {_who(silence)}"
    set_by = f", set by {user}" if user not in ("", silence["createdBy"]) else ""
    return f"{heading} {_period(silence, entry)} by {_who(silence)}{set_by}"


def _subject(silence: Mapping[str, Any], *, folds: bool) -> str:
    """What a silence is for: its matchers, or the alerts of an acknowledgement whose matchers are long."""
    matchers = " or ".join(silence["matchers"])
    folded = folding.folded(matchers) if folds else matchers
    count = len(folding.named_alerts(silence, has_ended=silence["state"] == "expired"))
    if folded == matchers or not count:
        return folded
    labels = folding.shared_labels(silence["matchers"])
    alerts = folding.alerts_of(count, silence["matchers"])
    return f"{alerts} {{{labels}}}" if labels else alerts


_SENTENCES: Final[Mapping[str, Callable[[Mapping[str, Any]], str]]] = {
    "failed": _failed,
    "notice": _notice,
    "muted": _muted,
    "unannounced": _unannounced,
    "silenced": _silenced,
    "inhibited": _inhibited,
    "started": lambda entry: f"started    amfast {entry['version']}",
    "stopped": lambda _entry: "stopped",
    "reloaded": _reloaded,
    "lost": lambda entry: f"lost       the member {entry['member']}",
    "joined": lambda entry: f"joined     the member {entry['member']}",
    "damaged": _damaged,
}


def _whom(entry: Mapping[str, Any]) -> str:
    group, integration = entry["group"], entry["integration"]
    of_group = f" of {{{_labels(group['labels'])}}}" if group["labels"] else ""
    role = f", as the fallback of {entry['fallbackFor']}" if "fallbackFor" in entry else ""
    return f"{group['receiver']['name']} by {integration['name']}[{integration['index']}]{of_group}{role}"


def _who(silence: Mapping[str, Any]) -> str:
    comment = f" ({silence['comment']})" if silence["comment"] else ""
    return f"{silence['createdBy'] or 'nobody'}{comment}"


def _clock(text: str, entry: Mapping[str, Any]) -> str:
    """A time of day, with as much of its date as differs from the day under which the entry stands."""
    moment, heading = (time.localtime(times.order(stamp) // NS) for stamp in (text, entry["at"]))
    if moment.tm_year != heading.tm_year:
        return time.strftime("%d %B %Y %H:%M", moment)
    layout = "%H:%M" if moment.tm_yday == heading.tm_yday else "%d %B %H:%M"
    return time.strftime(layout, moment)


def _alerts(entry: Mapping[str, Any]) -> str:
    """One alert with its labels, or the number of alerts and their names."""
    shown: Sequence[Any] = entry.get("alerts", ())
    total = entry.get("total", entry.get("firing", 0) + entry.get("resolved", 0))
    if entry.get("reason") == TEST_REASON:
        return "a made-up alert"
    if not shown:
        return "alerts of which no more is known"
    if total == 1:
        return _single_alert(shown[0]["labels"])
    names = Counter(alert["labels"].get("alertname", "without a name") for alert in shown)
    listed = ", ".join(name for name, _ in names.most_common(_NAMES_SHOWN))
    if len(names) > _NAMES_SHOWN:
        listed += " and others"
    elif len(shown) < total and "alertname" not in entry.get("group", {}).get("labels", ()):
        listed += " and perhaps others"
    return f"{total} alerts, {listed}"


def _single_alert(labels: Mapping[str, str]) -> str:
    others = {name: value for name, value in labels.items() if name != "alertname"}
    return f"{labels.get('alertname', '')} {_labels(others)}".strip()


def _labels(labels: Mapping[str, str]) -> str:
    return " ".join(f"{name}={_short(value)}" for name, value in labels.items())


def _short(value: str) -> str:
    return value if len(value) <= _VALUE_MAX else f"{value[:_VALUE_MAX]}…"


COMMAND: Final = command("history", _ABOUT, HistoryOptions, run)

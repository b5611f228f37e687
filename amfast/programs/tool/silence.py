"""The command ``silence``: lists, adds, updates, expires and imports silences, and changes single windows."""

import re
from collections.abc import Sequence
from contextlib import suppress
from copy import replace
from dataclasses import dataclass
from http import HTTPStatus
from typing import Any, Final
from urllib.parse import quote

from amfast.cli.declare import INTEGER, argument, option, switch
from amfast.cli.values import parse_duration_ns
from amfast.model.errors import AmfastError
from amfast.model.timestamp import Time, parse_rfc3339
from amfast.model.typed_times import Tense, parse_length
from amfast.programs.tool import formats, recurring, silence_import, times
from amfast.programs.tool.api import ApiError
from amfast.programs.tool.call import AMTOOL, Call
from amfast.programs.tool.commands import command, group
from amfast.programs.tool.post_silence import author, naming_missing, naming_refused, post
from amfast.programs.tool.silence_tables import tables
from amfast.programs.tool.silence_update import UpdateOptions, move_window, update_named

_PREFIX: Final = re.compile(r"[0-9a-fA-F-]{4,35}")
"""A whole ID has 36 characters. Fewer than four would too easily name a silence by accident."""
_IDS_SHOWN: Final = 3
_DURATION: Final = "1h"

_QUERY: Final = """\
List silences that have not ended.

Matchers choose them by labels; a first word without an operator is the alertname.

  amfast-tool silence query HighLatency --created-by=ops
  amfast-tool silence query --within=8h              those that end in the next 8 hours
  amfast-tool silence query --within=2h --expired    those that ended in the last 2 hours"""
_ADD: Final = """\
Silence alerts, and print the ID of the silence.

They have to fulfil all matchers; a first word without an operator is the alertname.

  amfast-tool silence add HighLatency 'instance=~"web.*"' --duration=2h --comment='New disks'
  amfast-tool silence add job=backup --repeat='tue 02:00-04:00 Europe/Berlin' --until=2027-06-30 -c Backups"""
_IMPORT: Final = """\
Add silences from a file, and print their IDs.

  amfast-tool silence query --output=json > silences.json
  amfast-tool silence import silences.json"""


@dataclass(frozen=True, slots=True, kw_only=True)
class SilenceQueryOptions:
    """The flags of ``silence query``."""

    expired: bool = switch("--expired", help="List silences that have ended instead.")
    quiet: bool = switch("--quiet", "-q", help="Print IDs only.")
    created_by: str = option("--created-by", help="List silences of this author.")
    id: str = option("--id", help="List the silence or the recurring silence with this ID.")
    within: str = option(
        "--within", default="0", help="List silences that end this soon, or with --expired ended this lately."
    )
    matchers: tuple[str, ...] = argument("[MATCHER]...", help="What the matchers of the silence must fulfil.")


def query(options: SilenceQueryOptions, call: Call) -> None:
    """List silences. Raises AmfastError."""
    within_ns = _within_ns(options.within)
    silences = call.api.items("/silences", call.filters(options.matchers))
    now_ns = times.now().ns
    with formats.expected():
        if options.id and _is_prefix(options.id, call):
            options = replace(options, id=_completed(options.id, _with_recurring_ids(silences)))
        if options.id and not options.expired and call.program != AMTOOL:
            options = replace(options, id=recurring.current_id(options.id, silences, call))
        shown = [silence for silence in silences if _is_asked_for(silence, options, now_ns, within_ns)]
        notes = ""
        if not (options.quiet or options.expired or call.is_for_scripts):
            shown, notes = recurring.each_once(shown, call)
    _show(shown, call, quiet=options.quiet, is_whole=bool(options.id))
    call.write(notes)


def _within_ns(text: str) -> int:
    """The flag takes Go's durations, as in amtool, and those of the other flags. Raises AmfastError."""
    with suppress(AmfastError):
        return parse_duration_ns(text)
    return parse_length(text)


def _is_asked_for(silence: Any, options: SilenceQueryOptions, now_ns: int, within_ns: int) -> bool:  # noqa: ANN401 - JSON
    left_ns = times.order(silence["endsAt"]) - now_ns
    if options.expired:
        left_ns = -left_ns
    return (
        left_ns >= 0
        and (within_ns <= 0 or left_ns <= within_ns)
        and options.created_by in ("", silence["createdBy"])
        and options.id in ("", silence["id"])
    )


def _show(silences: list[Any], call: Call, *, quiet: bool, is_whole: bool = False) -> None:
    with formats.expected():
        if quiet:
            call.write("".join(f"{call.shown(silence['id'])}\n" for silence in silences))
        elif call.common.output == "json":
            formats.write_json_list(silences, call.write)
        else:
            call.write(tables(silences, call, is_whole=is_whole or not call.is_for_people))


@dataclass(frozen=True, slots=True, kw_only=True)
class SilenceAddOptions:
    """The flags of ``silence add``."""

    author: str = option("--author", "-a", help="Who silences; the user's name by default.")
    needs_comment: bool = switch(
        "--require-comment", default=True, help="Refuse without a comment.", hidden=True
    )
    duration: str = option(
        "--duration", "-d", help=f"How long it lasts, such as 30m or 1d12h; {_DURATION} by default."
    )
    start: str = option("--start", help=times.START_HELP)
    end: str = option("--end", help=times.END_HELP)
    comment: str = option("--comment", "-c", help="Why.")
    repeat: str = option(
        "--repeat",
        help="Makes the silence recur: days (daily, mon-fri, '2nd tue', 'day 15', last), times and zone.",
    )
    until: str = option("--until", help="The last day on which it recurs, as 2027-06-30.")
    annotations: tuple[str, ...] = option(
        "--annotation",
        multiple=True,
        help="An annotation of the silence, as name=value. May be given several times.",
    )
    matchers: tuple[str, ...] = argument("[MATCHER]...", help="What the labels of alerts must fulfil.")


def add(options: SilenceAddOptions, call: Call) -> None:
    """Add a silence, and print its ID. Raises AmfastError."""
    api = call.api
    from amfast.programs.tool.arguments import in_json  # noqa: PLC0415 - slow to load
    from amfast.programs.tool.uncovered import warn_if_uncovered  # noqa: PLC0415

    matchers = call.words.matchers(options.matchers)
    if not matchers:
        raise AmfastError("no matchers specified: name the alerts, as HostDown instance=web1")
    start, end, annotations = _times(options, call)
    if options.needs_comment and not options.comment:
        raise AmfastError("comment required by config: say why with --comment")
    silence: dict[str, Any] = {
        "matchers": [in_json(matcher) for matcher in matchers],
        "startsAt": times.written(start),
        "endsAt": times.written(end),
        "createdBy": author(call, options.author),
        "comment": options.comment,
    }
    if annotations := {**call.words.pairs(options.annotations, "annotations"), **annotations}:
        silence["annotations"] = annotations
    known_recurring = recurring.planned(call) if options.repeat else []
    silence_id = post(api, silence)
    call.write(formats.lines([silence_id]))
    if call.is_for_scripts:
        return
    recurring.say_if_known(silence_id, known_recurring, call)
    if options.repeat and all(existing["id"] != silence_id for existing in known_recurring):
        _say_first_window(start, end, call)
    if options.start or options.end:
        _say_times(start, end, call=call)
    warn_if_uncovered(matchers, call, begins_later=start.ns > times.now().ns)


def _say_times(start: Time, end: Time, *, call: Call) -> None:
    call.hint(f"It lasts from {times.in_local_zone(start)} to {times.in_local_zone(end)}.\n")


def _say_first_window(start: Time, end: Time, call: Call) -> None:
    call.hint(f"Its first window is from {times.in_local_zone(start)} to {times.in_local_zone(end)}.\n")


def _times(options: SilenceAddOptions, call: Call) -> tuple[Time, Time, dict[str, str]]:
    """The start and the end of a new silence, and the annotations of a recurring silence. Raises AmfastError."""
    if options.repeat or options.until:
        if options.start or options.end or options.duration not in ("", _DURATION):
            raise AmfastError(
                "--repeat gives the times of the silence: leave out --start, --end and --duration"
            )
        if options.duration:
            # Scripts and files of defaults spell out the default, and must go on working.
            call.caution(formats.lines(["--duration has no effect beside --repeat, which gives the times."]))
        return recurring.first_window(options.repeat, options.until)
    start = times.given(options.start, Tense.FUTURE) if options.start else times.now()
    duration = options.duration or _DURATION
    end = times.end_after(options.end, start) if options.end else times.later(start, duration)
    times.check_order(start, end)
    return start, end, {}


@dataclass(frozen=True, slots=True, kw_only=True)
class ExpireOptions:
    """The flags of ``silence expire``."""

    ids: tuple[str, ...] = argument(
        "[ID]...", help="Silences to end, by their IDs or the beginnings of those."
    )


def expire(options: ExpireOptions, call: Call) -> None:
    """Expire silences, in order. Raises AmfastError."""
    api = call.api
    running_by_recurring: dict[str, str] = {}
    refused_count = 0
    for name in _whole_ids(options.ids, call):
        try:
            with naming_missing(name):
                answer = api.delete(f"/silence/{quote(name, safe='')}")
        except ApiError as error:
            if error.status != HTTPStatus.FORBIDDEN:
                raise
            # The silence of another team must not keep the user's own from ending.
            call.warn(formats.lines([f"{name}: {error}"]))
            refused_count += 1
            continue
        if isinstance(answer, dict) and answer.get("seriesID"):
            running_by_recurring[str(answer["seriesID"])] = answer.get("runningID", "")
    for recurring_id, running_id in running_by_recurring.items():
        rest = f"but its running window {running_id} goes on" if running_id else "with all its windows"
        say = call.warn if running_id else call.hint
        say(formats.lines([f"The recurring silence {recurring_id} has ended, {rest}."]))
    if refused_count:
        raise AmfastError(f"access was refused for {refused_count} of the silences, which stay as they were")


@dataclass(frozen=True, slots=True, kw_only=True)
class WindowOptions:
    """The flags of ``silence finish``."""

    ids: tuple[str, ...] = argument(
        "[ID]...", help="Recurring silences, each by any of its IDs or the beginning of one."
    )


def finish(options: WindowOptions, call: Call) -> None:
    """End the running window of each recurring silence. Raises AmfastError."""
    for name in _whole_ids(options.ids, call):
        call.write(recurring.finish(name, call))


@dataclass(frozen=True, slots=True, kw_only=True)
class SkipOptions(WindowOptions):
    """The flags of ``silence skip`` and ``silence unskip``."""

    window: str = option("--window", help=recurring.WINDOW_HELP)


def skip(options: SkipOptions, call: Call) -> None:
    """Leave out a window of each recurring silence. Raises AmfastError."""
    for name in _whole_ids(options.ids, call):
        with formats.expected():
            call.write(recurring.skip(name, options.window, call))


def unskip(options: SkipOptions, call: Call) -> None:
    """Bring a skipped window of each recurring silence back. Raises AmfastError."""
    for name in _whole_ids(options.ids, call):
        with formats.expected():
            call.write(recurring.unskip(name, options.window, call))


def _whole_ids(ids: Sequence[str], call: Call) -> Sequence[str]:
    """The whole IDs. All are completed first, so that nothing is changed if one is ambiguous. Raises AmfastError."""
    if not ids:
        raise AmfastError("no silence IDs specified")
    if not any(_is_prefix(name, call) for name in ids):
        return ids
    silences = call.api.items("/silences")
    with formats.expected():
        silences = _with_recurring_ids(silences)
        whole_ids = [_completed(name, silences) if _is_prefix(name, call) else name for name in ids]
        known_ids = {silence["id"] for silence in silences}
    for name in whole_ids:
        if name not in known_ids and _is_prefix(name, call):
            raise AmfastError(f"there is no silence whose ID begins with {name}")
    return whole_ids


def _with_recurring_ids(silences: Sequence[Any]) -> list[Any]:
    """The ID of a recurring silence outlives its first window."""
    return [
        *silences,
        *({"id": recurring.origin(window)} for window in filter(recurring.is_window, silences)),
    ]


def _is_prefix(name: str, call: Call) -> bool:
    return call.program != AMTOOL and _PREFIX.fullmatch(name) is not None


def _completed(prefix: str, silences: Sequence[Any]) -> str:
    """The ID that begins with a prefix, or the prefix if none does. Raises AmfastError if several do."""
    ids = sorted({silence["id"] for silence in silences if silence["id"].startswith(prefix.lower())})
    if len(ids) > 1 and prefix not in ids:
        listed = formats.printable(", ".join(ids[:_IDS_SHOWN]))
        raise AmfastError(
            f"the IDs of {len(ids)} silences begin with {prefix}, such as {listed}: type more of it"
        )
    return ids[0] if ids else prefix


def update(options: UpdateOptions, call: Call) -> None:
    """Change silences, in order, and print them. Raises AmfastError."""
    if options.repeat and (options.start or options.end or options.duration):
        raise AmfastError("--repeat gives the times of the silence: leave out --start, --end and --duration")
    if options.window:
        for name in _whole_ids(options.ids, call):
            with formats.expected():
                call.write(move_window(name, options, call))
        return
    updated = []
    for name in _whole_ids(options.ids, call):
        with formats.expected(), naming_refused(name):
            changed = update_named(name, options, call)
            if (options.start or options.end) and not call.is_for_scripts:
                timed = next((silence for silence in changed if silence["id"] == name), changed[0])
                _say_times(parse_rfc3339(timed["startsAt"]), parse_rfc3339(timed["endsAt"]), call=call)
            elif options.repeat and not call.is_for_scripts:
                _say_first_window(
                    parse_rfc3339(changed[-1]["startsAt"]), parse_rfc3339(changed[-1]["endsAt"]), call
                )
        updated += changed
    _show(updated, call, quiet=options.quiet)


@dataclass(frozen=True, slots=True, kw_only=True)
class ImportOptions:
    """The flags of ``silence import``."""

    force: bool = switch("--force", "-f", help="Add new silences, also for those that are there.")
    workers: int = option("--worker", "-w", type=INTEGER, default="8", help="How many are sent at a time.")
    path: str | None = argument(
        "[FILE]", nargs=1, help="JSON as silence query prints it; what comes in by default."
    )


def add_all(options: ImportOptions, call: Call) -> None:
    """Add the silences of a file. Raises AmfastError."""
    silence_import.run(call, options.path or "", options.workers, is_forced=options.force)


COMMAND: Final = group(
    "silence",
    "Add, change, end or list silences.",
    command("add", _ADD, SilenceAddOptions, add),
    command(
        "expire",
        "End silences at once. Any ID of a recurring one ends all its windows.",
        ExpireOptions,
        expire,
    ),
    command("finish", "End the running window of a recurring silence.", WindowOptions, finish),
    command("import", _IMPORT, ImportOptions, add_all),
    command("query", _QUERY, SilenceQueryOptions, query),
    command("skip", "Leave out a window of a recurring silence, by default the next.", SkipOptions, skip),
    command("unskip", "Bring a skipped window back, by default the first.", SkipOptions, unskip),
    command("update", "Change silences, and print what became of them.", UpdateOptions, update),
    default="query",
)

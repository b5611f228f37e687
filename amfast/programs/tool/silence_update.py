"""The command ``silence update``: finds and changes the silence, window or recurring silence that a person means."""

from copy import replace
from dataclasses import dataclass
from typing import Any, Final
from urllib.parse import quote

from amfast.cli.declare import argument, option, switch
from amfast.model.errors import AmfastError
from amfast.model.silence import ACKNOWLEDGED, NAMED
from amfast.model.timestamp import NS, Time, parse_rfc3339
from amfast.programs.tool import formats, recurring, times
from amfast.programs.tool.api import ApiError
from amfast.programs.tool.call import Call
from amfast.programs.tool.moved_times import TypedTimes, is_stretched, moved
from amfast.programs.tool.post_silence import naming_missing, post_edit

_NOT_FOUND: Final = 404
_OVERRUN_NS: Final = 3 * 3600 * NS
"""For so long after a window, a later end for its recurring silence is taken to mean that the work goes on."""


@dataclass(frozen=True, slots=True, kw_only=True)
class UpdateOptions:
    """The flags of ``silence update``."""

    quiet: bool = switch("--quiet", "-q", help="Print IDs only.")
    duration: str = option("--duration", "-d", help="How long it lasts from its start on.")
    start: str = option("--start", help=times.START_HELP)
    end: str = option("--end", help=times.END_HELP)
    comment: str = option("--comment", "-c", help="Why.")
    repeat: str = option(
        "--repeat", help="Other days, times and zone for a recurring silence, as in silence add."
    )
    until: str = option("--until", help="Another last day for a recurring silence, as 2027-06-30.")
    window: str = option("--window", help=f"{recurring.WINDOW_HELP} Only that one gets the new times.")
    ids: tuple[str, ...] = argument(
        "[ID]...", help="Silences to change, by their IDs or the beginnings of those."
    )


def move_window(name: str, options: UpdateOptions, call: Call) -> str:
    """Give the window of ``--window`` other times, and say what became of it. Raises AmfastError."""
    typed = TypedTimes(options.start, options.end, options.duration)
    if options.comment or options.repeat or options.until or not any(typed):
        raise AmfastError("--window moves one window: give it with --start, --end or --duration, and no more")
    return recurring.move(name, options.window, typed, call)


def update_named(name: str, options: UpdateOptions, call: Call) -> list[Any]:
    """Change the silence or the recurring silence that an ID names. Raises AmfastError."""
    with naming_missing(name):
        try:
            silence = call.api.get(f"/silence/{quote(name, safe='')}")
        except ApiError as error:
            if error.status != _NOT_FOUND or not (windows := recurring.stored(name, call)):
                raise
            return _update_recurring(windows, name, options, call)
    if recurring.is_window(silence) and (windows := recurring.stored(name, call)):
        return _update_recurring(windows, name, options, call)
    if options.repeat or options.until:
        raise _no_recurring_silence(name)
    if recurring.is_window(silence):
        return [_update_ended(silence, options, call)]
    parts = _rests_of(silence, call) or [silence]
    changed = [part | _changes(part, options) for part in parts]
    return [{**part, "id": post_edit(call.api, part)} for part in changed]


def _update_ended(window: dict[str, Any], options: UpdateOptions, call: Call) -> Any:  # noqa: ANN401 - JSON
    """Change a window whose recurring silence is over, or whose node knows of none. Raises AmfastError."""
    if window["id"] == recurring.origin(window) and window["status"]["state"] == "expired":
        window = recurring.last_run(window, call)
    updated = recurring.update(window | _changes(window, options), call)
    with formats.optional():
        _warn_of_revival(updated["id"], call)
    return updated


def _warn_of_revival(window_id: str, call: Call) -> None:
    """Say so if an ended recurring silence goes on because of a changed window. Raises AmfastError."""
    for revived in recurring.planned(call, window_id):
        if len(revived["windows"]) > 1:
            message = (
                f"Warning: these are the usual times, so the recurring silence {revived['id']} repeats again until "
                f"{revived['until']}. To keep only this window, update it with an earlier --until."
            )
            call.warn(formats.lines([message]))


def _no_recurring_silence(name: str) -> AmfastError:
    return AmfastError(
        f"{name} names no recurring silence that goes on at this node: plan one with silence add --repeat"
    )


def _rests_of(ended: dict[str, Any], call: Call) -> list[Any]:
    """The silences in which an acknowledgement goes on, after somebody has taken alerts out of it. Raises AmfastError.

    Posting the ended one again would acknowledge those alerts too.
    """
    act, alerts = _act_of(ended)
    if not alerts or ended["status"]["state"] != "expired":
        return []
    active = [silence for silence in call.api.items("/silences") if silence["status"]["state"] == "active"]
    return [rest for rest in active if _act_of(rest)[0] == act and _act_of(rest)[1] <= alerts]


def _act_of(silence: dict[str, Any]) -> tuple[tuple[str, str], set[str]]:
    """Who has acknowledged and when, and the fingerprints of the alerts."""
    annotations = silence.get("annotations") or {}
    return (silence["createdBy"], annotations.get(ACKNOWLEDGED, "")), set(annotations.get(NAMED, "").split())


def _update_recurring(windows: list[Any], name: str, options: UpdateOptions, call: Call) -> list[Any]:
    """Change a recurring silence that still mutes, given all its stored windows. Raises AmfastError."""
    if (options.repeat or options.until) and not recurring.goes_on(name, call):
        raise _no_recurring_silence(name)
    coming = [window for window in windows if window["status"]["state"] != "expired"]
    overrun = _overrun(windows, name, options)
    if overrun is None:
        return _update_coming(coming, name, options, call)
    prolonged = recurring.update({**overrun, **_changes(overrun, options)}, call)
    _warn_of_slips(overrun, options, call)
    message = f"The window that ended at {overrun['endsAt']} mutes again."
    with formats.optional():
        later = [window for window in recurring.stored(name, call) if window["status"]["state"] == "pending"]
        if later:
            message += f" To change the next one, name {later[0]['id']}."
    call.caution(formats.lines([message]))
    return [prolonged]


def _overrun(windows: list[dict[str, Any]], name: str, options: UpdateOptions) -> dict[str, Any] | None:
    """The window that has ended and is to last longer; None if the change is for a running or later one.

    Say a window was 02:00-04:00, and the work goes on. At 04:10 both ``--duration=3h`` and ``--end=05:00`` mute until
    05:00, as they would for an ordinary silence. At noon both are for the next window.
    """
    if options.start or options.until or not (options.end or options.duration):
        return None
    next_window = next(window for window in windows if window["status"]["state"] != "expired")
    if next_window["status"]["state"] == "active" or next_window["id"] == name:
        return None
    last = max(
        filter(recurring.has_run, windows), key=lambda window: times.order(window["endsAt"]), default=None
    )
    if last is None:
        return None
    now_ns = times.now().ns
    is_named = name == last["id"] != recurring.origin(last)
    is_recent = now_ns - times.order(last["endsAt"]) <= _OVERRUN_NS
    # The ID of the recurring silence names no window. Whoever has finished one early hardly wants a longer duration.
    if not (is_named or (is_recent and (options.end or not recurring.was_finished(last)))):
        return None
    ends_ns = times.order(_changes(last, options)["endsAt"])
    is_for_next = options.end and ends_ns > times.order(next_window["startsAt"])
    if ends_ns <= now_ns or is_for_next:
        return None
    return last


def _update_coming(windows: list[Any], name: str, options: UpdateOptions, call: Call) -> list[Any]:
    """Times are for the named window, or else the earliest. All else is for every window. Raises AmfastError."""
    timed = next((window for window in windows if window["id"] == name), windows[0])
    if timed["id"] != name and timed["status"]["state"] == "pending" and (options.end or options.duration):
        message = (
            f"The times are for the next window, which begins at {timed['startsAt']}. "
            "To mute now, use silence add."
        )
        call.caution(formats.lines([message]))
    without_times = replace(options, start="", end="", duration="")
    changed = []
    for window in windows:
        window_options = options if window is timed else without_times
        edited = {**window, **_changes(window, window_options)}
        if options.repeat or options.until:
            edited = recurring.rescheduled(
                edited, options.repeat, options.until, is_last=window is windows[-1]
            )
        if window is timed or options.comment or options.repeat or options.until:
            changed.append(edited)
    # The latest goes first, because another start for the running window gives its successor a new ID.
    updated = [recurring.update(window, call) for window in reversed(changed)][::-1]
    _warn_of_slips(timed, options, call)
    if options.until and updated[-1]["status"]["state"] == "expired":
        is_running = updated[0]["status"]["state"] == "active"
        how = "ends with its running window" if is_running else "has ended"
        origin = recurring.origin(windows[0])
        message = f"The recurring silence {origin} {how}, as its next window came after {options.until}."
        call.caution(formats.lines([message]))
    return updated


def _warn_of_slips(window: dict[str, Any], options: UpdateOptions, call: Call) -> None:
    """Say what new times do that the person may not have meant. They are no error, as scripts may mean them."""
    start_ns, end_ns = (times.order(window[edge]) for edge in ("startsAt", "endsAt"))
    changes = _changes(window, options)
    new_start_ns, new_end_ns = (times.order(changes[edge]) for edge in ("startsAt", "endsAt"))
    if new_start_ns >= end_ns:
        begins = times.in_local_zone(Time(start_ns))
        call.caution(
            f"The window of {begins} has moved. To keep it too, use silence add for its old times.\n"
        )
    typed = TypedTimes(options.start, options.end, options.duration)
    if is_stretched(typed, end_ns - start_ns, new_end_ns - new_start_ns):
        hours = round((new_end_ns - new_start_ns) / (3600 * NS))
        call.warn(f"Warning: the window now mutes for {hours} hours. If you meant less, update its end.\n")


def _changes(silence: dict[str, Any], options: UpdateOptions) -> dict[str, str]:
    start, end = parse_rfc3339(silence["startsAt"]), parse_rfc3339(silence["endsAt"])
    typed = TypedTimes(options.start, options.end, options.duration)
    start, end = moved(start, end, typed, is_window=recurring.is_window(silence))
    times.check_order(start, end)
    comment = {"comment": options.comment} if options.comment else {}
    return {"startsAt": times.written(start), "endsAt": times.written(end), **comment}

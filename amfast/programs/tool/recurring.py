"""What the command ``silence`` does for maintenance windows that repeat."""

from collections.abc import Iterator, Sequence
from datetime import UTC, date, datetime
from itertools import islice
from typing import TYPE_CHECKING, Any, Final
from urllib.parse import quote

from amfast.model.error_code import ErrorCode
from amfast.model.errors import AmfastError
from amfast.model.silence import CHAIN, EXCEPTIONS, MOVED_FROM, ORIGIN, REPEAT, UNTIL
from amfast.model.timestamp import NS, Time, parse_rfc3339
from amfast.model.typed_times import Tense
from amfast.programs.tool import formats, times
from amfast.programs.tool.api import ApiError
from amfast.programs.tool.call import Call
from amfast.programs.tool.moved_times import TypedTimes, moved
from amfast.programs.tool.post_silence import post_edit

if TYPE_CHECKING:
    from amfast.model.schedule import Schedule

WINDOW_HELP: Final = "Which window: its day in the zone of its schedule, as 2027-01-26, or a time within it."
_NOT_FOUND: Final = 404
_WINDOWS_MAX: Final = 62
_ARRIVAL_NS: Final = 2 * NS
"""A node refuses an end that has passed when the request arrives."""


def first_window(repeat: str, until: str) -> tuple[Time, Time, dict[str, str]]:
    """The start, the end and the annotations of the first window of a recurring silence. Raises AmfastError."""
    window = next(_schedule(repeat, until).windows(times.now().ns), None)
    if window is None:
        raise AmfastError(f"no window of {repeat!r} is left until {until}")
    return Time(window.starts_at_ns), Time(window.ends_at_ns), {REPEAT: repeat, UNTIL: until}


def _schedule(repeat: str, until: str) -> Schedule:
    from amfast.model.schedule import ScheduleError, parse_schedule  # noqa: PLC0415 - slow to load

    if not (repeat and until):
        raise AmfastError(
            "--repeat and --until go together: a recurring silence always has a last day, such as 2027-06-30"
        )
    try:
        return parse_schedule(repeat, until)
    except ScheduleError as error:
        raise AmfastError(str(error)) from None


def is_window(silence: dict[str, Any]) -> bool:
    """Whether a silence of the API, or of a file, belongs to a recurring silence."""
    annotations = silence.get("annotations")
    return isinstance(annotations, dict) and REPEAT in annotations


def origin(window: dict[str, Any]) -> str:
    """The ID of the recurring silence of a window."""
    return str(
        window["annotations"].get(ORIGIN) or window["annotations"].get(CHAIN) or window.get("id") or ""
    )


def planned(call: Call, any_id: str = "", windows: int = 0) -> list[Any]:
    """The recurring silences that go on, or the one that an ID names. Alertmanager has none. Raises AmfastError."""
    query = [("id", any_id)] if any_id else []
    if windows:
        query.append(("windows", str(windows)))
    try:
        listed = call.api.get("/series", query)
    except ApiError as error:
        if error.status != _NOT_FOUND:
            raise
        return []
    with formats.expected():
        return [
            recurring
            for recurring in listed
            if not any_id or any_id in (recurring["id"], recurring.get("foundBy"))
        ]


def goes_on(any_id: str, call: Call) -> bool:
    """Whether an ID names a recurring silence that nobody has ended. Raises AmfastError."""
    return any(not recurring.get("hasEnded") for recurring in planned(call, any_id))


def stored(any_id: str, call: Call) -> list[Any]:
    """All windows of the recurring silence with an ID, in order; none unless it still mutes. Raises AmfastError."""
    windows = [
        window
        for recurring in planned(call, any_id)
        for window in call.api.items("/silences")
        if is_window(window) and origin(window) == recurring["id"]
    ]
    if all(window["status"]["state"] == "expired" for window in windows):
        return []
    return sorted(windows, key=lambda window: times.order(window["startsAt"]))


def has_run(window: dict[str, Any]) -> bool:
    """Whether a window has begun and ended. One that was expired before its start has no length."""
    has_length = times.order(window["startsAt"]) < times.order(window["endsAt"])
    return window["status"]["state"] == "expired" and has_length


def last_run(first: dict[str, Any], call: Call) -> Any:  # noqa: ANN401 - JSON
    """The window of a recurring silence that has ended last, given its first window. Raises AmfastError."""
    windows = filter(has_run, filter(is_window, call.api.items("/silences")))
    of_recurring = (window for window in windows if origin(window) == origin(first))
    return max(of_recurring, key=lambda window: times.order(window["endsAt"]), default=first)


def was_finished(window: dict[str, Any]) -> bool:
    """Whether somebody has ended a window before its time, which leaves it two seconds."""
    return times.order(window["endsAt"]) <= times.order(window["updatedAt"]) + _ARRIVAL_NS


def current_id(any_id: str, silences: Sequence[Any], call: Call) -> str:
    """Replace the ID of a past window by that of the running or next one. Other IDs stay. Raises AmfastError."""
    coming_ids = {
        window["id"] for window in filter(is_window, silences) if window["status"]["state"] != "expired"
    }
    if not coming_ids or any_id in coming_ids:
        return any_id
    if any(silence["id"] == any_id and not is_window(silence) for silence in silences):
        return any_id
    return next((str(recurring["silenceID"]) for recurring in planned(call, any_id)), any_id)


def rescheduled(window: dict[str, Any], repeat: str, until: str, *, is_last: bool) -> dict[str, Any]:
    """A window with another repetition or last day. Only the last one passes a repetition on. Raises AmfastError."""
    old = window["annotations"]
    today = datetime.fromtimestamp(times.now().ns // NS, UTC).astimezone().date()
    # A last day may leave no window, and so end the recurring silence. One in the past is likelier a wrong year.
    if until and not repeat and _schedule(old[REPEAT], until).until >= today:
        return {**window, "annotations": {**old, UNTIL: until}}
    start, end, schedule = first_window(repeat or old[REPEAT], until or old.get(UNTIL, ""))
    if not is_last:
        schedule[REPEAT] = old[REPEAT]
    changed = {**window, "annotations": {**old, **schedule}}
    if schedule[REPEAT] != old[REPEAT] and window["status"]["state"] == "pending":
        # By these times the node sees that nobody has chosen any, and keeps what was finished, skipped or moved.
        changed.update(startsAt=times.written(start), endsAt=times.written(end))
    return changed


def say_if_known(recurring_id: str, known_recurring: Sequence[Any], call: Call) -> None:
    """Tell the user if ``silence add`` has returned a recurring silence that existed already."""
    with formats.optional():
        if not any(recurring["id"] == recurring_id for recurring in known_recurring):
            return
        for recurring in planned(call, recurring_id):
            call.hint(
                formats.lines(
                    [f"This recurring silence exists already. It now repeats until {recurring['until']}."]
                )
            )


def update(window: dict[str, Any], call: Call) -> Any:  # noqa: ANN401 - JSON
    """Post a changed window, and give the silence that the node has made of it. Raises AmfastError."""
    now_ns = times.now().ns
    if window["status"]["state"] == "active" and times.order(window["endsAt"]) <= now_ns + _ARRIVAL_NS:
        window = {**window, "endsAt": times.written(Time(now_ns + _ARRIVAL_NS))}
    stored = {**window, "id": post_edit(call.api, window)}
    with formats.optional():
        stored = call.api.get(f"/silence/{quote(stored['id'], safe='')}")
    if not is_window(stored):
        if window["status"]["state"] == "expired":
            call.caution(
                "That window has ended, so this is a silence of its own, which stays if you end the recurring one.\n"
            )
        else:
            call.caution(
                "The moved window is a silence of its own now, which stays if you end the recurring one.\n"
            )
    elif EXCEPTIONS in stored["annotations"]:
        with formats.optional():
            _name_singles(origin(stored), call)
    return stored


def _name_singles(recurring_id: str, call: Call) -> None:
    """Name the moved windows that have left a recurring silence, as another schedule may have made them do."""
    for silence in call.api.items("/silences"):
        of_id, _, day = (silence.get("annotations") or {}).get(MOVED_FROM, "").partition(" ")
        if of_id == recurring_id and silence["status"]["state"] != "expired":
            words = f"The moved window of {day} is a silence of its own, {silence['id']}"
            call.caution(formats.lines([f"{words}, which stays if you end the recurring one."]))


def finish(any_id: str, call: Call) -> str:
    """End the running window of a recurring silence, and say what became of it. Raises AmfastError."""
    return _take_away("finish", "Finished", {"id": any_id}, call)


def skip(any_id: str, which: str, call: Call) -> str:
    """Leave out a window of a recurring silence, by default the next, and say what became of it. Raises AmfastError."""
    day = {"day": _chosen(any_id, which, call)["day"]} if which else {}
    return _take_away("skip", "Skipped", {"id": any_id, **day}, call)


def unskip(any_id: str, which: str, call: Call) -> str:
    """Bring a skipped window back, by default the first, and say so. Raises AmfastError."""
    window = _chosen(any_id, which, call) if which else next(iter(_plan(any_id, call)["skipped"]), None)
    if window is None:
        raise AmfastError(f"no coming window of {any_id} is skipped")
    answer = _change("unskip", {"id": any_id, "day": window["day"]}, call)
    if call.common.output == "json":
        return formats.json_line(answer)
    return formats.lines([f"The window {_span(window, call)} is planned again."])


def move(any_id: str, which: str, typed: TypedTimes, call: Call) -> str:
    """Give a window that has not begun other times, and say what became of it. Raises AmfastError."""
    window = _chosen(any_id, which, call)
    old_start, old_end = parse_rfc3339(window["startsAt"]), parse_rfc3339(window["endsAt"])
    start, end = moved(old_start, old_end, typed, is_window=True)
    if not (typed.end or typed.duration):
        end = Time(start.ns + old_end.ns - old_start.ns)
    times.check_order(start, end)
    span = {"startsAt": times.written(start), "endsAt": times.written(end)}
    answer = _change("move", {"id": any_id, "day": window["day"], **span}, call)
    if "singleID" in answer:
        call.caution(
            f"The moved window is a silence of its own now, {answer['singleID']}, "
            "which stays if you end the recurring one.\n"
        )
    if call.common.output == "json":
        return formats.json_line(answer)
    return formats.lines([f"Moved the window {_span(window, call)}. It is now {_span(span, call)}."])


def _plan(any_id: str, call: Call) -> Any:  # noqa: ANN401 - JSON
    """A recurring silence with as many windows as a node lists. Raises AmfastError."""
    for recurring in planned(call, any_id, _WINDOWS_MAX):
        # A node that lists no skipped windows would pass over the day, and skip the next one.
        if "skipped" in recurring:
            return recurring
    raise AmfastError(f"{any_id} names no recurring silence whose windows this node can choose among")


def _chosen(any_id: str, which: str, call: Call) -> Any:  # noqa: ANN401 - JSON
    """The window that begins on a day or covers a time, even if it is skipped. Raises AmfastError."""
    recurring = _plan(any_id, call)
    schedule = _schedule(recurring["repeat"], recurring["until"])
    windows = [*recurring["windows"], *recurring["skipped"]]
    try:
        day = date.fromisoformat(which.strip())
    except ValueError:
        at_ns = times.given(which, Tense.FUTURE).ns
        usual = next(
            (each for each in islice(schedule.windows(at_ns), 1) if each.starts_at_ns <= at_ns), None
        )
        meant = [
            each for each in windows if times.order(each["startsAt"]) <= at_ns < times.order(each["endsAt"])
        ]
    else:
        usual = schedule.on(day)
        meant = [
            each
            for each in windows
            if datetime.fromtimestamp(times.order(each["startsAt"]) // NS, schedule.zone).date() == day
        ]
    if len(meant) > 1:
        spans = " and ".join(_span(window, call) for window in meant)
        raise AmfastError(f"--window={which} fits the windows {spans}: give a time that lies in only one")
    if meant:
        return meant[0]
    if usual is None:
        raise AmfastError(
            f"{any_id} has no window at {which}: it repeats {recurring['repeat']} until {recurring['until']}"
        )
    # The window is moved away from its day, or comes after those that are listed.
    span = {
        "startsAt": times.written(Time(usual.starts_at_ns)),
        "endsAt": times.written(Time(usual.ends_at_ns)),
    }
    day_text = usual.day.isoformat()
    return next((each for each in windows if each["day"] == day_text), {"day": day_text, **span})


def _change(action: str, body: dict[str, str], call: Call) -> Any:  # noqa: ANN401 - JSON
    try:
        return call.api.post(f"/series/{action}", body)
    except ApiError as error:
        # Alertmanager answers 404 for the path.
        if error.status == _NOT_FOUND and error.code != ErrorCode.UNKNOWN_RECURRING_SILENCE:
            raise AmfastError(f"this node cannot {action} a window: ask an amfast node") from None
        raise AmfastError(f"cannot {action} {body['id']}: {error}") from None


def _take_away(action: str, done: str, body: dict[str, str], call: Call) -> str:
    answer = _change(action, body, call)
    with formats.optional():
        _warn_of_like_recurring(answer["seriesID"], answer["window"], call)
    if call.common.output == "json":
        return formats.json_line(answer)
    with formats.expected():
        rest = "It was the last one."
        if "next" in answer:
            rest = f"The next is {_span(answer['next'], call)}."
        return formats.lines([f"{done} the window {_span(answer['window'], call)}. {rest}"])


def _warn_of_like_recurring(recurring_id: str, span: dict[str, str], call: Call) -> None:
    """Name other recurring silences with the same matchers that mute when a finished or skipped window would have."""
    windows = list(filter(is_window, call.api.items("/silences")))
    own = [window for window in windows if origin(window) == recurring_id]
    matchers = [_matcher_set(window) for window in own]
    authors = {
        origin(window): window["createdBy"]
        for window in windows
        if window not in own
        and window["status"]["state"] != "expired"
        and not was_finished(window)
        and times.order(window["startsAt"]) < times.order(span["endsAt"])
        and times.order(span["startsAt"]) < times.order(window["endsAt"])
        and _matcher_set(window) in matchers
    }
    for like_id, author in authors.items():
        call.warning(
            f"the recurring silence {like_id} of {author} still mutes the same alerts in that window"
        )


def _matcher_set(window: dict[str, Any]) -> set[frozenset[tuple[str, object]]]:
    return {frozenset(matcher.items()) for matcher in window["matchers"]}


def _span(window: dict[str, str], call: Call) -> str:
    layout = call.common.date_format
    return f"{times.shown(window['startsAt'], layout)} to {times.shown(window['endsAt'], layout)}"


def each_once(silences: Sequence[Any], call: Call) -> tuple[list[Any], str]:
    """Leave one window of each recurring silence among silences of the API, and describe each. Raises AmfastError."""
    if not any(map(is_window, silences)):
        return list(silences), ""
    try:
        by_id = {recurring["id"]: recurring for recurring in call.api.get("/series")}
    except ApiError as error:
        if error.status != _NOT_FOUND:
            raise
        return list(
            silences
        ), "\nThis node does not continue recurring silences. Only amfast nodes of its cluster do.\n"
    by_window = {recurring["silenceID"]: recurring for recurring in by_id.values()}
    ids = {silence["id"] for silence in silences}

    def is_later_window(silence: Any) -> bool:  # noqa: ANN401 - JSON
        recurring = by_id.get(origin(silence)) if is_window(silence) else None
        return recurring is not None and silence["id"] not in by_window and recurring["silenceID"] in ids

    listed = [silence for silence in silences if not is_later_window(silence)]
    described = {
        recurring["id"]: recurring
        for window in filter(is_window, listed)
        if (recurring := by_window.get(window["id"]) or by_id.get(origin(window)))
    }
    lines = [line for recurring in described.values() for line in _lines(recurring, call)]
    return listed, "".join(f"{formats.printable(line)}\n" for line in lines)


def _lines(recurring: Any, call: Call) -> Iterator[str]:  # noqa: ANN401 - JSON
    yield ""
    of_recurring = ""
    if recurring["silenceID"] != recurring["id"]:
        of_recurring = f" of the series {recurring['id']}"
    yield f"{recurring['silenceID']}{of_recurring} repeats {recurring['repeat']} until {recurring['until']}:"
    skipped = [(window, " (skipped)") for window in recurring.get("skipped", ())]
    listed = [(window, " (moved)" if window.get("isMoved") else "") for window in recurring["windows"]]
    for window, note in sorted([*listed, *skipped], key=lambda pair: times.order(pair[0]["startsAt"])):
        yield f"  {_span(window, call)}{note}"
    later = recurring.get("later", recurring)
    if (later["matchers"], later["comment"]) != (recurring["matchers"], recurring["comment"]):
        yield f"  The later windows are {later['silenceID']}, for {' '.join(later['matchers'])}: {later['comment']}"

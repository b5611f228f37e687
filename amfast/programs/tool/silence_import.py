"""The command ``silence import``: creates the silences of a file, several at a time."""

import json
import sys
from collections import defaultdict
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from threading import Lock, Thread
from typing import Any, Final
from urllib.parse import quote
from uuid import uuid4

from amfast.model.errors import AmfastError
from amfast.model.silence import ORIGIN
from amfast.model.timestamp import parse_rfc3339
from amfast.programs.tool import recurring, times
from amfast.programs.tool.api import Api, ApiError
from amfast.programs.tool.call import Call
from amfast.programs.tool.formats import lines
from amfast.programs.tool.post_silence import is_scoped, post, warn_of_other_authors

_NOT_FOUND: Final = 404


def run(call: Call, path: str, workers: int, *, is_forced: bool) -> None:
    """Add the silences and print their IDs. ``is_forced`` adds them as new ones. Raises AmfastError."""
    api = call.api
    silences = list(map(_with_times_for_api, _read(path)))
    _warn_of_rules(silences, call)
    turns = iter(_in_turns(silences))
    lock = Lock()
    failed: list[str] = []

    def work() -> None:
        for turn in _shared(turns, lock):
            added_id = ""
            for silence in turn:
                try:
                    if is_forced:
                        _make_new(silence, added_id, api)
                    elif _is_of_ended_recurring(silence, call):
                        # Under its ID, a window with times of its own would count as an edit, and not repeat.
                        del silence["id"]
                    added_id = _add(api, silence)
                    call.write(lines([added_id]))
                except AmfastError as error:
                    failed.append(str(error))
                    call.warn(lines([f"Error adding silence id='{silence.get('id', '')}': {error}"]))

    threads = [Thread(target=work, daemon=True) for _ in range(max(1, min(workers, len(silences))))]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    if failed:
        raise AmfastError(f"couldn't import {len(failed)} out of {len(silences)} silences")


def _with_times_for_api(silence: dict[str, Any]) -> dict[str, Any]:
    """A time that cannot be read stays as it is. The node then refuses that silence alone, and names the time."""
    for name in ("startsAt", "endsAt"):
        if isinstance(text := silence.get(name), str):
            with suppress(AmfastError):
                silence[name] = times.for_api(text)
    return silence


def _warn_of_rules(silences: list[dict[str, Any]], call: Call) -> None:
    warn_of_other_authors(call, {str(silence.get("createdBy") or "") for silence in silences})
    if any(map(recurring.is_window, silences)) and is_scoped(call):
        call.warning(
            "as you may silence only some alerts, a recurring silence that is not here gets a new ID, "
            "and its skipped windows can come back: check them afterwards"
        )


def _make_new(silence: dict[str, Any], earlier_id: str, api: Api) -> None:
    """Take a silence's ID away. A later window joins the earlier one, wherever that has gone. Raises AmfastError."""
    silence.pop("id", None)
    if earlier_id:
        earlier = api.get(f"/silence/{quote(earlier_id, safe='')}")
        if isinstance(earlier, dict) and recurring.is_window(earlier):
            # Without any ID, a window with other matchers than the earlier one would begin another recurring silence.
            silence["id"] = str(uuid4())
            silence["annotations"][ORIGIN] = recurring.origin(earlier)


def _is_of_ended_recurring(window: dict[str, Any], call: Call) -> bool:
    """Whether somebody has ended a window here with its recurring silence, since the export. Raises AmfastError."""
    try:
        if not (recurring.is_window(window) and window["endsAt"] and window["status"]["state"] != "expired"):
            return False
        stored = call.api.get(f"/silence/{quote(window['id'], safe='')}")
        return stored["status"]["state"] == "expired" and not recurring.goes_on(window["id"], call)
    except ApiError, KeyError, TypeError:
        return False


def _in_turns(silences: list[dict[str, Any]]) -> list[list[dict[str, Any]]]:
    """What one thread posts in a row: an ordinary silence, or the windows of a recurring one, the earliest first."""
    turns = [[silence] for silence in silences if not recurring.is_window(silence)]
    by_recurring: dict[str, list[dict[str, Any]]] = defaultdict(list)
    for window in sorted(
        filter(recurring.is_window, silences), key=lambda window: str(window.get("startsAt"))
    ):
        if origin := recurring.origin(window):
            window["annotations"][ORIGIN] = origin
            by_recurring[origin].append(window)
        else:
            turns.append([window])
        if _has_passed_since(window):
            # Without times, the node takes the window that is next by now.
            window.update(startsAt=None, endsAt=None)
    for *earlier, last in by_recurring.values():
        # The last window says how its recurring silence goes on, and one that has passed would bring its own schedule.
        turns.append([*(window for window in earlier if window.get("endsAt") is not None), last])
    return turns


def _has_passed_since(window: dict[str, Any]) -> bool:
    """Whether a window was running or pending when it was exported, and has ended since."""
    try:
        has_passed = parse_rfc3339(window["endsAt"]).ns <= times.now().ns
        return has_passed and window["status"]["state"] != "expired"
    except KeyError, TypeError, ValueError:
        return False


def _shared(turns: Iterator[list[dict[str, Any]]], lock: Lock) -> Iterator[list[dict[str, Any]]]:
    """The turns that are left. All threads take from here."""
    while True:
        with lock:
            turn = next(turns, None)
        if turn is None:
            return
        yield turn


def _add(api: Api, silence: dict[str, Any]) -> str:
    try:
        return post(api, silence)
    except ApiError as error:
        if error.status != _NOT_FOUND or not silence.get("id"):
            raise
        # The silence no longer exists, so it is added as a new one.
        return post(api, {name: value for name, value in silence.items() if name != "id"})


def _read(path: str) -> list[dict[str, Any]]:
    try:
        text = Path(path).read_bytes() if path else sys.stdin.buffer.read()
        silences = json.loads(text)
    except OSError as error:
        raise AmfastError(f"cannot read {path}: {error.strerror or error}") from None
    except (ValueError, RecursionError) as error:
        raise AmfastError(f"couldn't unmarshal input data, is it JSON?: {error}") from None
    if not isinstance(silences, list) or not all(isinstance(silence, dict) for silence in silences):
        raise AmfastError("the input is no list of silences")
    return silences

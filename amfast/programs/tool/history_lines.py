"""Joins the entries of the history that people would read as one event, for a terminal.

Unlike the web UI, this keeps a line for each round of failed attempts, because its readers want the times.
"""

from collections.abc import Iterator, Sequence
from itertools import islice
from typing import Any, Final

from amfast.model.timestamp import NS
from amfast.programs.tool import times

_BATCH: Final = 1000
"""Entries are joined within batches of this size, so that a long history needs little memory."""
_ROUND_NS: Final = 120 * NS
"""Entries of different nodes that are further apart are not taken for one event."""
_ALIKE: Final = (
    "event",
    "group",
    "receiver",
    "integration",
    "error",
    "triesAgain",
    "mayHaveArrived",
    "alerts",
    "notice",
    "changed",
    "user",
)
"""Entries of one line agree in these fields."""


def joined(entries: Iterator[Any]) -> Iterator[Any]:
    """Yield the latest entry of each event, whose ``node`` then lists all its nodes. The newest entry is first."""
    while batch := list(islice(entries, _BATCH)):
        yield from _across_nodes(_without_found_acknowledgements(batch))


def _without_found_acknowledgements(entries: Sequence[Any]) -> list[Any]:
    """That a flush has found an acknowledgement adds nothing to the entry in which it was made."""
    acknowledgement_ids = {
        silence["id"]
        for entry in entries
        if "acknowledgedAt" in (silence := entry.get("silence", ())) and silence["state"] != "expired"
    }
    return [
        entry
        for entry in entries
        if entry["event"] != "silenced" or entry["by"]["silence"] not in acknowledgement_ids
    ]


def _across_nodes(entries: Sequence[Any]) -> list[Any]:
    lines: list[list[Any]] = []
    latest_lines: dict[str, list[Any]] = {}
    for entry in entries:
        is_of_each_node = entry["event"] in ("failed", "reloaded") or ("notice" in entry and "error" in entry)
        if not (is_of_each_node and entry.get("node")):
            lines.append([entry])
            continue
        key = repr([entry.get(name) for name in _ALIKE])
        if key not in latest_lines or not _continues(latest_lines[key], entry):
            latest_lines[key] = []
            lines.append(latest_lines[key])
        latest_lines[key].append(entry)
    return [_with_all_nodes(line) if len(line) > 1 else line[0] for line in lines]


def _continues(line: Sequence[Any], entry: Any) -> bool:  # noqa: ANN401 - JSON
    is_near = times.order(line[-1]["at"]) - times.order(entry["at"]) <= _ROUND_NS
    return is_near and all(later["node"] != entry["node"] for later in line)


def _with_all_nodes(line: Sequence[Any]) -> Any:  # noqa: ANN401 - JSON
    entry = line[0] | {"node": ", ".join(sorted(each["node"] for each in line))}
    if "attempts" in entry:
        entry["attempts"] = sum(each["attempts"] for each in line)
    return entry

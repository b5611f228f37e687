"""Prints silences as amtool does. On a terminal, acknowledgements stand apart, and long matchers are folded."""

from collections.abc import Iterator, Mapping, Sequence
from operator import itemgetter
from typing import Any, Final

from amfast.model.silence import ACKNOWLEDGED, CHANGED_BY, KARMA_PREFIX
from amfast.programs.tool import folding, formats, times
from amfast.programs.tool.call import Call

_Silence = Mapping[str, Any]
_Row = dict[str, str]
"""The cells by the titles of their columns."""

_TIMES: Final = {"Starts At": "startsAt", "Ends At": "endsAt", "Updated At": "updatedAt"}


def tables(silences: Sequence[_Silence], call: Call, *, is_whole: bool) -> str:
    """The silences in the order of their ends. With ``is_whole``, all are in one table with all their matchers."""
    silences = sorted(silences, key=lambda silence: times.order(silence["endsAt"]))
    if is_whole:
        return _table("Matchers", [_row(silence, call) for silence in silences], call)
    rows = [_row(silence, call) for silence in silences if not _is_acknowledgement(silence)]
    folded_rows = [row | {"Matchers": folding.folded(row["Matchers"])} for row in rows]
    acknowledgements = _acknowledgements(silences)
    paragraphs = []
    if rows or not acknowledgements:
        paragraphs.append(_table("Matchers", folded_rows, call))
    if folded_rows != rows:
        paragraphs.append(f"Long matchers are folded: {call.program} silence --id=ID shows them whole.\n")
    if acknowledgements:
        rows = [row for parts in acknowledgements for row in _rows_of_acknowledgement(parts, call)]
        paragraphs.append(_table("Acknowledged", rows, call))
    if any(len(parts) > 1 and not _has_ended(parts[0]) for parts in acknowledgements):
        paragraphs.append("To expire or update a whole acknowledgement, give all its IDs.\n")
    return "\n".join(paragraphs)


def _table(subject: str, rows: Sequence[_Row], call: Call) -> str:
    titles = ["ID", subject, *_time_titles(call), "Created By", "Comment"]
    return formats.table({title: itemgetter(title) for title in titles}, rows, call.shown)


def _time_titles(call: Call) -> list[str]:
    return ["Ends At"] if call.common.output == "simple" else list(_TIMES)


def _row(silence: _Silence, call: Call) -> _Row:
    matchers = formats.matchers(silence["matchers"])
    editor = _annotations(silence).get(CHANGED_BY) if call.is_for_people else ""
    changed_by = f", changed by {editor}" if editor else ""
    listed = " ".join(matchers) if call.common.output == "simple" else "{" + ",".join(matchers) + "}"
    return {
        "ID": silence["id"],
        "Matchers": listed,
        **{
            title: times.shown(silence[_TIMES[title]], call.common.date_format)
            for title in _time_titles(call)
        },
        "Created By": silence["createdBy"] + changed_by,
        "Comment": silence["comment"],
    }


def _acknowledgements(silences: Sequence[_Silence]) -> list[list[_Silence]]:
    """The silences of each acknowledgement. A part that somebody has changed by itself stands alone."""
    parts: dict[object, list[_Silence]] = {}
    for silence in filter(_is_acknowledgement, silences):
        annotations = _annotations(silence)
        key = silence["id"]
        if _named_alerts(silence):
            deadline = "" if _has_ended(silence) else silence["endsAt"]
            people = silence["createdBy"], annotations.get(CHANGED_BY)
            key = annotations[ACKNOWLEDGED], people, silence["comment"], deadline
        parts.setdefault(key, []).append(silence)
    return list(parts.values())


def _rows_of_acknowledgement(parts: Sequence[_Silence], call: Call) -> Iterator[_Row]:
    rows = [_row(part, call) for part in reversed(parts)]
    matcher_sets = [row["Matchers"] for row in rows]
    if count := len({fingerprint for part in parts for fingerprint in _named_alerts(part)}):
        subject = folding.alerts_of(count, matcher_sets)
        if labels := folding.shared_labels(matcher_sets):
            subject += f": {labels}"
    else:
        subject = f"all with {folding.folded(matcher_sets[0])}"
    yield rows[0] | {"Acknowledged": subject}
    for row in rows[1:]:
        yield dict.fromkeys(row, "") | {"ID": row["ID"], "Acknowledged": "  (part of the above)"}


def _is_acknowledgement(silence: _Silence) -> bool:
    return ACKNOWLEDGED in _annotations(silence) or silence["comment"].startswith(KARMA_PREFIX)


def _named_alerts(silence: _Silence) -> set[str]:
    return folding.named_alerts(silence, has_ended=_has_ended(silence))


def _has_ended(silence: _Silence) -> bool:
    return times.order(silence["endsAt"]) <= times.now().ns


def _annotations(silence: _Silence) -> Mapping[str, str]:
    return silence.get("annotations") or {}

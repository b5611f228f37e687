"""Says which times an answer from the history has a record of. "Nobody" and "nothing" are true only of those times."""

from collections.abc import Iterator, Mapping
from copy import replace
from typing import Any, Final

from msgspec import Struct

from amfast.model.timestamp import NS, Time, format_ms, format_nano, parse_rfc3339
from amfast.model.wire import Natural

NOT_RUNNING: Final = "the node was not running"
"""This is the reason of a gap between an orderly stop and the next start."""


class Gap(Struct, frozen=True, order=True):
    """There is no record of this time. It holds its beginning and not its end."""

    since_ns: Natural
    until_ns: Natural
    reason: str


class Coverage(Struct, frozen=True):
    """The field ``coverage`` of an answer. It says nothing of times outside the period that was asked for."""

    since_ns: int
    """From this time on the asked nodes together have a record."""
    gaps: tuple[Gap, ...] = ()
    """The later times of which none of these nodes has a record, the earliest first."""
    unasked: tuple[str, ...] = ()
    is_complete: bool = False
    """Whether the whole asked period is covered and every member was asked."""
    newcomers: tuple[tuple[str, int], ...] = ()
    """The members whose own record begins later, each with that time. Failed attempts of a predecessor are missing."""
    departed: tuple[tuple[str, int], ...] = ()
    """The members that have gone with their records, each with that time. Their failed attempts are missing."""

    @classmethod
    def from_json(cls, fields: Any) -> Coverage | None:  # noqa: ANN401 - JSON
        """Read ``answer.get("coverage")``. None means "not known". Raises ``NONSENSE``."""
        if fields is None:
            return None
        gaps = [Gap(_ns(gap["from"]), _ns(gap["to"]), str(gap["reason"])) for gap in fields["gaps"]]
        unasked = tuple(map(str, fields["unasked"]))
        newcomers, departed = (
            tuple((str(node), _ns(time)) for node, time in fields.get(name, {}).items())
            for name in ("newcomers", "departed")
        )
        return cls(_ns(fields["since"]), tuple(gaps), unasked, bool(fields["complete"]), newcomers, departed)

    def as_json(self) -> dict[str, object]:
        gaps = [
            {"from": format_ms(Time(gap.since_ns)), "to": format_ms(Time(gap.until_ns)), "reason": gap.reason}
            for gap in self.gaps
        ]
        since = format_ms(Time(self.since_ns))
        shown = {"since": since, "gaps": gaps, "unasked": list(self.unasked), "complete": self.is_complete}
        times_of_members = {
            name: {node: format_ms(Time(at_ns)) for node, at_ns in times}
            for name, times in (("newcomers", self.newcomers), ("departed", self.departed))
            if times
        }
        return {**shown, **times_of_members}

    def gaps_within(self, since_ns: int, until_ns: int) -> list[Gap]:
        """Return the gaps that touch a time."""
        return [gap for gap in self.gaps if gap.since_ns < until_ns and since_ns < gap.until_ns]

    def has_record(self, since_ns: int, until_ns: int) -> bool:
        """Return whether the asked nodes have a record of all this time, whoever else was not asked."""
        return self.since_ns <= since_ns and not self.gaps_within(since_ns, until_ns)

    def covers(self, since_ns: int, until_ns: int) -> bool:
        """Return whether there is a record of all this time, and every member was asked."""
        return not self.unasked and self.has_record(since_ns, until_ns)

    def shared_with(self, other: Coverage) -> Coverage:
        """Return what both cover, as two pages of one answer do."""
        gaps: list[Gap] = []
        for gap in sorted((*self.gaps, *other.gaps)):
            if gaps and gap.since_ns < gaps[-1].until_ns:
                gaps[-1] = replace(gaps[-1], until_ns=max(gap.until_ns, gaps[-1].until_ns))
            elif gap not in gaps[-1:]:
                gaps.append(gap)
        unasked = tuple(sorted({*self.unasked, *other.unasked}))
        is_complete = self.is_complete and other.is_complete
        newcomers = tuple(dict(self.newcomers + other.newcomers).items())
        departed = tuple(dict(self.departed + other.departed).items())
        since_ns = max(self.since_ns, other.since_ns)
        return Coverage(since_ns, tuple(gaps), unasked, is_complete, newcomers, departed)

    def attempts_missing_after(self, since_ns: int) -> str:
        """Say whose attempts are missing from a time on, as a member was replaced or has gone; empty if none are."""
        return next((words for until_ns, words in self._missing_attempts() if since_ns < until_ns), "")

    def _missing_attempts(self) -> Iterator[tuple[int, str]]:
        """Yield each time before which a member's attempts are missing, with the words for that."""
        for node, began_ns in self.newcomers:
            began = _shown(began_ns)
            yield (
                began_ns,
                f"{node} has a record only from {began}, and lacks the attempts of any predecessor",
            )
        for node, gone_ns in self.departed:
            yield gone_ns, f"{node} has been gone since {_shown(gone_ns)}, with the record of its attempts"

    def lacks(self, since_ns: int) -> list[dict[str, object]]:
        """The field ``lacks`` of an answer that was asked for from a time on: what is missing when, in sentences."""
        lacks = [
            _lack("gap", gap.since_ns, gap.until_ns, f"The history has a gap {_period(gap)}.")
            for gap in self.gaps
        ]
        lacks += [
            _lack("failures", None, until_ns, f"Earlier failures may be missing: {words}.")
            for until_ns, words in self._missing_attempts()
        ]
        if since_ns < self.since_ns:
            sentence = f"The history begins at {_shown(self.since_ns)}."
            lacks.append(_lack("beginning", None, self.since_ns, sentence))
        return lacks

    def sentence(self) -> str:
        """Say for people what the history has, and what it lacks."""
        clauses = [f"The history begins at {_shown(self.since_ns)}"]
        if self.gaps:
            latest = _period(self.gaps[-1])
            if len(self.gaps) == 1:
                clauses.append(f"it has a gap {latest}")
            else:
                clauses.append(f"it has {len(self.gaps)} gaps, the last {latest}")
        if self.unasked:
            clauses.append(f"{', '.join(self.unasked)} could not be asked")
        clauses += [words for _, words in self._missing_attempts()]
        return f"{'; '.join(clauses)}."


def sentence_of_gap(entry: Mapping[str, Any]) -> str:
    """Say what one node lacks by its entry ``damaged``. A kill or a full disk leaves such an entry too."""
    history = f"The history of {entry['node']}" if entry.get("node") else "The history"
    if (missing := entry["missing"]) is None:
        return f"{history} may lack the labels of some alerts ({entry['error']})."
    until_ns = _ns(missing["to"])
    if not missing["from"]:
        return f"{history} has a gap up to {_shown(until_ns)} ({entry['error']})."
    return f"{history} has a gap {_period(Gap(_ns(missing['from']), until_ns, entry['error']))}."


def _period(gap: Gap) -> str:
    return f"from {_shown(gap.since_ns)} to {_shown(gap.until_ns)} ({gap.reason})"


def _lack(kind: str, since_ns: int | None, until_ns: int, sentence: str) -> dict[str, object]:
    since = None if since_ns is None else format_ms(Time(since_ns))
    return {"kind": kind, "from": since, "to": format_ms(Time(until_ns)), "sentence": sentence}


def _ns(text: str) -> int:
    return parse_rfc3339(text).ns


def _shown(time_ns: int) -> str:
    return format_nano(Time(time_ns // NS * NS))

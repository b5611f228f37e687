"""Names the silences that only exclude, such as ``instance!="db1"``, in the log and in the health check.

Alertmanager takes them, and they mute nearly every alert. Some clients post them where they mean ``=``.
Every node has all silences, so each judges them itself, and the reports of the members say nothing of them.
"""

import heapq
import logging
from collections.abc import Iterator, Sequence
from functools import partial
from operator import attrgetter
from typing import Final

from amfast._ext.codec.silence_records import SilenceRecord
from amfast.matching.matcher import Matcher, MatchType, written
from amfast.model.health_check import Finding
from amfast.model.silence import ANY_VALUES, Silence
from amfast.mute.large_silences import is_large, read
from amfast.mute.silences import Silences
from amfast.mute.stored_silences import decoded, sized_batches
from amfast.runtime.clock import Clock
from amfast.runtime.rounds import UNTIL_WOKEN, Rounds
from amfast.runtime.slices import RunInThread
from amfast.runtime.tasks import Tasks

NAMED_MAX: Final = 5
"""The health check names this many, and counts the others."""
LOGGED_MAX: Final = 10
"""The log names this many in a minute, and counts the others at its end."""
_MINUTE_US: Final = 60_000_000
_INTERVAL_S: Final = 1.0
_ID_CHARS_MAX: Final = 60
_MATCHERS_CHARS_MAX: Final = 150
_USUAL_LABELS: Final = ("alertname", "instance", "job")
"""Nearly every alert has these, so to ask for any value of them narrows nothing."""


class ExcludingSilences:
    """Follows the silences that only exclude, and are active or pending."""

    def __init__(self, silences: Silences, clock: Clock, run: RunInThread, log: logging.Logger) -> None:
        self._silences = silences
        self._clock = clock
        self._run = run
        self._log = log
        self._judged: dict[str, SilenceRecord] = {}
        self._excluding: dict[str, SilenceRecord] = {}
        self._minute_ends_us = 0
        self._found_in_minute = 0

    def begin(self, tasks: Tasks) -> None:
        """Look at the silences that are here, and again after each change."""
        tasks.watch(Rounds(self._clock, _INTERVAL_S, self._silences.changed), self._poll)

    def warnings(self) -> Iterator[Finding]:
        """Yield a finding for each of those that start first, and one for all others."""
        now_ns = self._clock.now_ns()
        latest = filter(None, map(self._silences.kinds.maybe_negative.get, self._excluding))
        current = [record for record in latest if record.state(now_ns) != "expired"]
        for record in heapq.nsmallest(NAMED_MAX, current, key=attrgetter("starts_at_ns", "id")):
            mutes = "mutes" if record.state(now_ns) == "active" else "will mute"
            matchers = _shown_matchers(decoded(self._excluding[record.id]))
            # The web UI finds the id by the words before it.
            text = (
                f"the silence {record.id[:_ID_CHARS_MAX]} only excludes, so it {mutes} every alert that it does not "
                f"rule out: {matchers}. Expire it unless that is meant"
            )
            yield Finding("silence", (), text)
        if len(current) > NAMED_MAX:
            yield Finding("silence", (), f"further silences that only exclude: {len(current) - NAMED_MAX}")

    async def _poll(self) -> float:
        self._end_minute()
        judged, excluding = {}, {}
        for batch in sized_batches(list(self._silences.kinds.maybe_negative.values())):
            now_ns = self._clock.now_ns()
            for record in batch:
                if record.state(now_ns) != "expired":
                    judged[record.id] = record
                    if await self._is_excluding(record):
                        excluding[record.id] = record
                        if record.id not in self._excluding:
                            self._log_found(record)
            await self._clock.pause()
        self._judged, self._excluding = judged, excluding
        if self._found_in_minute > LOGGED_MAX:
            return (self._minute_ends_us - self._clock.monotonic_us()) / 1e6
        return UNTIL_WOKEN

    async def _is_excluding(self, record: SilenceRecord) -> bool:
        if self._judged.get(record.id) is record:
            return record.id in self._excluding
        if is_large(record):
            return await self._run(partial(_only_excludes, decoded(record)))
        await self._clock.pause()  # Even a small expression may take a millisecond to compile.
        return _only_excludes(decoded(record))

    def _log_found(self, record: SilenceRecord) -> None:
        if not self._found_in_minute:
            self._minute_ends_us = self._clock.monotonic_us() + _MINUTE_US
        self._found_in_minute += 1
        if self._found_in_minute <= LOGGED_MAX:
            attrs = {"silence_id": record.id[:_ID_CHARS_MAX], "matchers": _shown_matchers(decoded(record))}
            self._log.warning(
                "A silence only excludes, and may mute nearly all alerts", extra={"attrs": attrs}
            )

    def _end_minute(self) -> None:
        if self._clock.monotonic_us() >= self._minute_ends_us:
            if (unnamed := self._found_in_minute - LOGGED_MAX) > 0:
                self._log.warning("Further silences only exclude", extra={"attrs": {"count": unnamed}})
            self._found_in_minute = 0


def _only_excludes(silence: Silence) -> bool:
    """Whether one of its sets of matchers rules out some alerts, and takes all others."""
    may_be_wide = any(
        not any(spec.type == MatchType.EQUAL and spec.pattern for spec in specs)
        for specs in silence.matcher_sets
    )
    # Most silences spell out a value, and their expressions need not be compiled for this.
    if not may_be_wide or silence.named_alerts is not None or isinstance(sets := read(silence), Exception):
        return False
    return any(map(_is_only_exclusions, sets))


def _is_only_exclusions(matchers: Sequence[Matcher]) -> bool:
    return any(map(_is_exclusion, matchers)) and all(
        _is_exclusion(matcher) or _narrows_nothing(matcher) for matcher in matchers
    )


def _is_exclusion(matcher: Matcher) -> bool:
    """``team!=""`` is none, as many alerts lack that label. Neither is ``team!~".*"``, which leaves no alert."""
    asks_for_label = not matcher.value and matcher.name not in _USUAL_LABELS
    return matcher.negative and not asks_for_label and any(map(matcher.matches, ANY_VALUES))


def _narrows_nothing(matcher: Matcher) -> bool:
    return any(map(matcher.matches, ANY_VALUES)) if matcher.name in _USUAL_LABELS else matcher.matches("")


def _shown_matchers(silence: Silence) -> str:
    text = " or ".join(
        "{" + ", ".join(written(MatchType(spec.type), spec.name, spec.pattern) for spec in specs) + "}"
        for specs in silence.matcher_sets
    )
    return text if len(text) <= _MATCHERS_CHARS_MAX else f"{text[:_MATCHERS_CHARS_MAX]}…"

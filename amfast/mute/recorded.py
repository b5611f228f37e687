"""Answers a flush's questions about inhibition rules and silences, and records what mutes each alert."""

from array import array
from collections import defaultdict
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, Sequence
from functools import partial
from typing import Final

from amfast._ext.alerts.fingerprint import alert_hash, label_fingerprint
from amfast._ext.containers.large import LargeDict
from amfast.events import Inhibited, InhibitionMuted, Recording, Silenced, SilenceMuted
from amfast.matching.budget import Budget, OverBudgetError
from amfast.matching.search_thread import FLUSH_WAIT_US
from amfast.model.alert import NEVER_NS
from amfast.model.flush_alerts import Alerts, Cohort
from amfast.model.labels import Labels
from amfast.model.mutes_found import NO_MUTES, MutesFound
from amfast.model.silence import Silence
from amfast.model.span import Span
from amfast.mute.inhibition import Inhibitor, Verdict
from amfast.mute.silences import Silences
from amfast.runtime.clock import Clock
from amfast.runtime.slices import STEP_ITEMS

REMEMBERED_MAX: Final = 100_000
"""For this many alerts the node remembers what muted them last."""
PASSES_MAX: Final = 5
"""If silences keep changing during a flush, its alerts are checked at most this often."""
_CACHED_SIZES: Final = range(3, STEP_ITEMS + 1)
"""A group of this size caches its mutes, unless the event recorder needs each mute of each flush.

To ask about fewer alerts costs no more than to check that they are still the same. For more, that check needs pauses.
"""
_CACHED_SILENCES_MAX: Final = 20
"""For the same reason, each alert of such a group may match only so many silences."""

Marks = Callable[[], int]
"""Gives the marks of which an alert has one if it may be muted. The other alerts are not checked."""
_Match = tuple[int, int, tuple[str, ...], bool]
"""The position of an alert, its key, the silences that match it, and whether these are all."""
_Verdict = tuple[int, int, tuple[str, ...]]
"""The position of an alert, its key, and the silences that mute it now."""


class LastMutes:
    """Remembers what muted each alert last, so that the history records it once and not with each flush."""

    def __init__(self) -> None:
        self._last: LargeDict[int, int] = LargeDict()
        """By the key of an alert, the cause XOR the alert's start. The mute of another firing is news."""
        self._latest = 0
        """The last value. Alerts that began together share this object, which saves a third of the memory."""

    def news(self, cohort: Cohort, cause: int) -> Cohort:
        """Remember the cause for some alerts, and give those for which it is new.

        A cause is the fingerprint of the inhibiting alert, or a hash of the ids of the silences.
        """
        if len(self._last) >= REMEMBERED_MAX:
            self._last = LargeDict()
        last = self._last
        news = []
        for position, key, starts_ns in cohort:
            if self._latest != cause ^ starts_ns:
                self._latest = cause ^ starts_ns
            if last.get(key) != self._latest:
                last[key] = self._latest
                news.append((position, key, starts_ns))
        return news

    def forget_alerts(self, keys: Iterable[int]) -> None:
        """Forget what muted the alerts with these keys."""
        for key in keys:
            self._last.pop(key)


def _hashes_of(alerts: Alerts, cohort: Cohort) -> list[int]:
    if not alerts.has_texts:
        return [alert_hash(alerts.labels_at(position)) for position, _, _ in cohort]
    hashes = alerts.hashes
    return [hashes[position] for position, _, _ in cohort]


class _Searches:
    """Waits for long searches on behalf of flushes, until one deadline for each alert.

    A flush may run out of time while it waits. If the next one began to wait anew, the page would never go out.
    """

    def __init__(self, clock: Clock, *, may_block: bool) -> None:
        self._clock = clock
        self._may_block = may_block
        self.deadlines: dict[int, int] = {}
        """By the key of an alert whose verdict is unknown, the monotonic time until which flushes wait for it."""

    def deadline_us(self) -> int:
        return self._clock.monotonic_us() + FLUSH_WAIT_US

    async def answer[T](
        self,
        match: Callable[..., T],
        search: Callable[[Labels, int, int], Awaitable[tuple[T, bool]]],
        labels: Labels,
        key: int,
        deadline_us: int,
    ) -> tuple[T, bool]:
        """Match within a budget, or else search until a deadline. Also gives whether the answer is complete."""
        try:
            budget = None if self._may_block else Budget()
            answer = match(labels, key, budget=budget)
            is_known = True
        except OverBudgetError:
            if len(self.deadlines) >= REMEMBERED_MAX:
                self.deadlines.clear()
            answer, is_known = await search(labels, key, self.deadlines.setdefault(key, deadline_us))
        if is_known:
            self.deadlines.pop(key, None)
        await self._clock.pause()
        return answer, is_known


class RecordingInhibitor:
    """See :class:`amfast.notify.stages.stage.Muter`."""

    def __init__(
        self,
        inhibitor: Inhibitor,
        marks: Marks,
        clock: Clock,
        recording: Recording,
        last: LastMutes | None = None,
        *,
        may_block: bool = False,
        rules_since_ns: int = 0,
    ) -> None:
        """With ``may_block`` a search holds the event loop to its end, which suits virtual time.

        ``rules_since_ns`` is explained in :mod:`amfast.mute.in_force`.
        """
        self._searches = _Searches(clock, may_block=may_block)
        self._inhibitor = inhibitor
        self._rules_since_ns = rules_since_ns
        self._marks = marks
        self._clock = clock
        self._recording = recording
        self._last = last or LastMutes()

    def may_mute(self, alerts: Alerts) -> bool:
        if not self._inhibitor.rules:
            return False
        return len(alerts) > STEP_ITEMS or bool(alerts.marked(0, STEP_ITEMS, self._marks()))

    def _are_unchanged(self, sources: Sequence[tuple[int, int | None]], now_ns: int) -> bool:
        """Whether each cohort is inhibited by the same alert as before, or still by none."""
        for key, fingerprint in sources:
            verdict, is_known = self._inhibitor.known(key, now_ns)
            if not is_known or fingerprint != (None if verdict is None else verdict[1].fingerprint):
                return False
        return True

    async def muted(
        self, alerts: Alerts, now_ns: int, before: MutesFound, *, is_recorded: bool
    ) -> MutesFound:
        """The alerts that are inhibited. The first alert of a cohort is asked about for all."""
        if not self._inhibitor.rules:
            return NO_MUTES
        if (
            before.digest
            and self._recording.to_recorder is None
            and before.digest == alerts.digest
            and self._are_unchanged(before.sources, now_ns)
        ):
            return before
        return await self._search(alerts, now_ns, is_recorded=is_recorded)

    async def _search(self, alerts: Alerts, now_ns: int, *, is_recorded: bool) -> MutesFound:
        inhibitor, deadlines = self._inhibitor, self._searches.deadlines
        muted = []
        sources = []
        deadline_us = 0
        for start in range(0, len(alerts), STEP_ITEMS):
            if start:
                await self._clock.pause()
            for key, cohort in inhibitor.cohorts(alerts, start, STEP_ITEMS, self._marks()):
                first, _, _ = cohort[0]
                verdict, is_known = inhibitor.known(key, now_ns)
                if not is_known:
                    deadline_us = deadline_us or self._searches.deadline_us()
                    verdict, is_known = await self._searches.answer(
                        partial(inhibitor.verdict, now_ns=now_ns),
                        partial(inhibitor.search, now_ns=now_ns),
                        alerts.labels_at(first),
                        key,
                        deadline_us,
                    )
                elif deadlines:
                    deadlines.pop(key, None)
                sources.append((key, None if verdict is None else verdict[1].fingerprint))
                if verdict is not None:
                    muted += [position for position, _, _ in cohort]
                if is_recorded and (verdict is not None or is_known):
                    self._record(alerts, key, cohort, verdict)
        muted.sort()
        if sources and len(alerts) in _CACHED_SIZES and not deadlines:
            return MutesFound(muted, alerts.digest, tuple(sources))
        return MutesFound(muted) if muted else NO_MUTES

    async def muted_spans(self, alerts: Alerts, _since_ns: int, _now_ns: int) -> dict[int, Sequence[Span]]:
        """By the positions of alerts, when they were inhibited."""
        by_position: dict[int, Sequence[Span]] = {}
        if not self._inhibitor.has_spans:
            return by_position
        deadline_us = self._searches.deadline_us()
        for start in range(0, len(alerts), STEP_ITEMS):
            for key, cohort in self._inhibitor.cohorts(alerts, start, STEP_ITEMS, self._marks()):
                first, _, _ = cohort[0]
                if not self._inhibitor.known(key, alerts.now_ns)[1]:
                    # While no source fires, nobody else asks which rules have the alert as a target.
                    await self._inhibitor.search(alerts.labels_at(first), key, deadline_us, alerts.now_ns)
                spans = self._inhibitor.spans(key, alerts.now_ns)
                by_position |= {position: spans for position, _, _ in cohort}
            await self._clock.pause()
        return by_position

    def _record(self, alerts: Alerts, asked_key: int, cohort: Cohort, verdict: Verdict | None) -> None:
        """Tell the event recorder each time, and the history only what is new."""
        if verdict is None:
            self._last.forget_alerts([key for _, key, _ in cohort])
            return
        to_recorder, to_history = self._recording.to_recorder, self._recording.to_history
        rule = verdict[0]
        source = verdict[1].fingerprint
        if to_recorder is not None:
            for position, _, _ in cohort:
                labels = alerts.labels_at(position)
                target = label_fingerprint(labels)
                to_recorder(
                    InhibitionMuted(rule.name, rule.source, rule.target, rule.equal, labels, target, source)
                )
        if to_history is None or not (news := self._last.news(cohort, source)):
            return
        _, _, starts_ns = news[0]
        since_ns = self._inhibited_since_ns(asked_key, starts_ns, alerts.now_ns)
        hashes = _hashes_of(alerts, news)
        if not (alerts.has_texts and alerts.resolved):
            to_history(Inhibited(rule.name, source, hashes, since_ns, is_over=False))
            return
        for is_over in (False, True):
            ends = (alerts.has_ended(position) for position, _, _ in news)
            if chosen := [
                hashed for hashed, has_ended in zip(hashes, ends, strict=True) if has_ended is is_over
            ]:
                to_history(Inhibited(rule.name, source, chosen, since_ns, is_over=is_over))

    def _inhibited_since_ns(self, key: int, starts_ns: int, now_ns: int) -> int:
        spans = self._inhibitor.spans(key, now_ns)
        since_ns = min((span.since_ns for span in spans if span.until_ns > now_ns), default=now_ns)
        # If the former rules had inhibited an alert that fired then, a flush would have recorded that.
        if starts_ns < self._rules_since_ns:
            return max(since_ns, self._rules_since_ns)
        return since_ns


class RecordingSilences:
    """See :class:`amfast.notify.stages.stage.Silencer`."""

    def __init__(
        self,
        silences: Silences,
        marks: Marks,
        clock: Clock,
        recording: Recording,
        last: LastMutes | None = None,
        *,
        may_block: bool = False,
    ) -> None:
        """With ``may_block`` a search holds the event loop to its end, which suits virtual time."""
        self._searches = _Searches(clock, may_block=may_block)
        self._silences = silences
        self._marks = marks
        self._clock = clock
        self._recording = recording
        self._last = last or LastMutes()
        self._stored_for: tuple[tuple[str, ...], int] = (), 0
        self._stored: Iterable[Silence] = ()
        self._hashed_ids: tuple[str, ...] = ()
        self._cause = 0
        """The hash of those ids. Thousands of silences may mute each alert of a group."""

    def may_mute(self, alerts: Alerts) -> bool:
        if len(alerts) > STEP_ITEMS or not self._silences.are_indexed:
            return True
        return bool(alerts.marked(0, STEP_ITEMS, self._marks()))

    async def muted(
        self, alerts: Alerts, now_ns: int, before: MutesFound, *, is_recorded: bool
    ) -> MutesFound:
        """The alerts that are silenced."""
        silences = self._silences
        is_unchanged = before.digest and before.version == silences.version and before.digest == alerts.digest
        is_valid = is_unchanged and before.since_ns <= now_ns < before.until_ns and silences.are_indexed
        if is_valid and self._recording.to_recorder is None:
            silences.count_known(before.asked)
            return before
        if not self.may_mute(alerts):
            return NO_MUTES
        deadline_us = self._searches.deadline_us()
        for _ in range(PASSES_MAX):
            # A silence that has arrived mutes nothing until its matchers are indexed.
            await silences.wait_indexed()
            version = silences.version
            muted, matching_ids = await self._check(alerts, now_ns, deadline_us, is_recorded=is_recorded)
            if silences.version == version:
                break  # Otherwise an alert that was checked early may be silenced by now, or no longer.
        if matching_ids is None:
            return MutesFound(muted)
        # A silence that begins or ends at this very moment is a change too.
        until_ns = silences.next_change_ns(set().union(*matching_ids), now_ns - 1)
        return MutesFound(muted, alerts.digest, (), version, now_ns, until_ns or NEVER_NS, len(matching_ids))

    async def _check(
        self, alerts: Alerts, now_ns: int, deadline_us: int, *, is_recorded: bool
    ) -> tuple[list[int], list[tuple[str, ...]] | None]:
        """The positions of the silenced alerts, and the silences of each alert if the answer is to be cached."""
        muted = []
        matching_ids: list[tuple[str, ...]] | None = [] if len(alerts) in _CACHED_SIZES else None
        async for matches in self._matching(alerts, deadline_us):
            verdicts = []
            for position, key, matching, is_known in matches:
                ids = self._silences.active(matching, now_ns) if matching else ()
                if ids:
                    muted.append(position)
                if is_recorded and (ids or is_known):
                    verdicts.append((position, key, ids))
                if not is_known or len(matching) > _CACHED_SILENCES_MAX:
                    matching_ids = None
                    await self._clock.pause()
                elif matching_ids is not None:
                    matching_ids.append(matching)
            self._record(alerts, verdicts)
        return muted, matching_ids

    @property
    def has_acknowledgements(self) -> bool:
        """Whether any stored silence is an acknowledgement."""
        return bool(self._silences.kinds.acknowledgements)

    async def acknowledged(
        self, alerts: Alerts, now_ns: int
    ) -> tuple[dict[int, tuple[str, ...]], dict[int, int]]:
        """See :meth:`amfast.notify.stages.stage.Silencer.acknowledged`."""
        silences = self._silences
        acknowledged_by = {}
        ends_ns = {}
        await silences.wait_indexed()
        # The alerts of a storm share their silences, and those of several days may have gathered.
        by_silences: dict[tuple[str, ...], tuple[tuple[str, ...], int]] = {}
        async for matches in self._matching(alerts, self._searches.deadline_us()):
            for position, _, matching, _ in matches:
                if matching not in by_silences:
                    by_silences[matching] = self._acknowledging(matching, now_ns)
                active, end_ns = by_silences[matching]
                if active:
                    acknowledged_by[position] = active
                elif end_ns:
                    ends_ns[position] = end_ns
        return acknowledged_by, ends_ns

    def _acknowledging(self, matching: tuple[str, ...], now_ns: int) -> tuple[tuple[str, ...], int]:
        """The active silences if all are acknowledgements. If none is active, when the last of those ended."""
        silences = self._silences
        if not (acknowledgement_ids := list(filter(silences.kinds.acknowledgements.__contains__, matching))):
            return (), 0
        if active := silences.active(matching, now_ns):
            if silences.kinds.are_acknowledgements(active):
                return active, 0
            return (), 0
        return (), _last_end_ns(silences.stored(acknowledgement_ids), now_ns) or 0

    async def next_change_ns(self, alerts: Alerts, since_ns: int) -> int | None:
        """The first time after ``since_ns`` at which a silence of one of the alerts begins or ends."""
        id_lists = {
            matching
            async for matches in self._matching(alerts, self._searches.deadline_us())
            for _, _, matching, _ in matches
        }
        times = (self._silences.next_change_ns(matching, since_ns) for matching in id_lists)
        return min((time for time in times if time is not None), default=None)

    async def muted_spans(self, alerts: Alerts, since_ns: int, _now_ns: int) -> dict[int, Sequence[Span]]:
        """By the positions of alerts, the times of their silences that end after ``since_ns``."""
        by_position: dict[int, Sequence[Span]] = {}
        by_silences: dict[tuple[str, ...], Sequence[Span]] = {}
        async for matches in self._matching(alerts, self._searches.deadline_us()):
            for position, _, matching, _ in matches:
                if matching not in by_silences:
                    by_silences[matching] = self._silences.spans(matching, since_ns)
                by_position[position] = by_silences[matching]
        return by_position

    async def _matching(self, alerts: Alerts, deadline_us: int) -> AsyncIterator[list[_Match]]:
        """The alerts that a silence may match, a step at a time. Those of a whole flood would take megabytes."""
        silences = self._silences
        deadlines = self._searches.deadlines
        for start in range(0, len(alerts), STEP_ITEMS):
            if start:
                await self._clock.pause()
            matches = []
            cached = 0
            for position, key in alerts.marked(start, STEP_ITEMS, self._marks()):
                if (matching := silences.known(key)) is not None:
                    cached += 1
                    deadlines.pop(key, None)
                    matches.append((position, key, matching, True))
                    continue
                labels = alerts.labels_at(position)
                ids, is_known = await self._searches.answer(
                    silences.matching, silences.search, labels, key, deadline_us
                )
                matches.append((position, key, ids, is_known))
            if cached:
                silences.count_known(cached)
            yield matches

    def _record(self, alerts: Alerts, verdicts: Iterable[_Verdict]) -> None:
        """Tell the event recorder each time, and the history only what is new."""
        to_recorder, to_history = self._recording.to_recorder, self._recording.to_history
        news: dict[tuple[tuple[str, ...], bool], array[int]] = defaultdict(partial(array, "Q"))
        for position, key, ids in verdicts:
            if not ids:
                self._last.forget_alerts([key])
                continue
            if to_recorder is not None:
                labels = alerts.labels_at(position)
                fingerprint = label_fingerprint(labels)
                for silence in self._stored_silences(ids):
                    to_recorder(SilenceMuted(silence, labels, fingerprint))
            if to_history is None:
                continue
            if ids is not self._hashed_ids:
                self._hashed_ids = ids
                self._cause = hash(ids)
            (starts_ns,) = alerts.starts_ns(position, 1)
            if cohort := self._last.news([(position, key, starts_ns)], self._cause):
                news[ids, alerts.has_texts and alerts.has_ended(position)].extend(_hashes_of(alerts, cohort))
        if to_history is not None:
            for (ids, is_over), hashes in news.items():
                to_history(Silenced(self._stored_silences(ids), hashes, is_over=is_over))

    def _stored_silences(self, ids: tuple[str, ...]) -> Iterable[Silence]:
        """The same silences mute many alerts of a group, so the last ones are kept."""
        if (ids, self._silences.version) != self._stored_for:
            self._stored = self._silences.stored(ids)
            self._stored_for = (ids, self._silences.version)
        return self._stored


def _last_end_ns(acknowledgements: Iterable[Silence], now_ns: int) -> int:
    """When the last one ended, or 0. One that was undone does not count."""
    ends_ns = (silence.ends_at_ns for silence in acknowledgements if not silence.is_undone)
    return max((end_ns for end_ns in ends_ns if end_ns <= now_ns), default=0)

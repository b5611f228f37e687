"""Answers a flush's questions about inhibition rules and silences, and records what mutes each alert."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from functools import partial
from typing import Final

from amfast._ext.alerts.fingerprint import label_fingerprint
from amfast._ext.containers.large import LargeDict
from amfast.events import InhibitionMuted, Recording, Silenced, SilenceMuted
from amfast.matching.regex_threads import WAIT_MAX_S, searches
from amfast.model.flush_alerts import Alerts
from amfast.model.silence import Silence
from amfast.mute.inhibition import Inhibitor, Verdict
from amfast.mute.silences import Silences
from amfast.runtime.clock import Clock
from amfast.runtime.slices import STEP_ITEMS

REMEMBERED_MAX: Final = 100_000
"""For this many alerts the node remembers what muted them last."""
PASSES_MAX: Final = 5
"""If silences keep changing during a flush, its alerts are checked at most this often."""
Marks = Callable[[], int]
"""Gives the marks of which an alert has one if it may be muted. The other alerts are not checked."""


class LastMutes:
    """Remembers what muted each alert last, so that the history records it once and not with each flush."""

    def __init__(self) -> None:
        self._last: LargeDict[int, object] = LargeDict()

    def has_changed(self, key: int, muted_by: object) -> bool:
        """Whether something else mutes the alert than last time. False if nothing does."""
        if muted_by is None:
            self._last.pop(key)
            return False
        if self._last.get(key) == muted_by:
            return False
        if len(self._last) >= REMEMBERED_MAX:
            self._last = LargeDict()
        self._last[key] = muted_by
        return True

    def forget_alerts(self, keys: Iterable[int]) -> None:
        """Forget what muted the alerts with these keys."""
        for key in keys:
            self._last.pop(key)


class RecordingInhibitor:
    """See :class:`amfast.notify.stages.Muter`."""

    def __init__(
        self,
        inhibitor: Inhibitor,
        marks: Marks,
        clock: Clock,
        recording: Recording,
        last: LastMutes | None = None,
    ) -> None:
        self._inhibitor = inhibitor
        self._marks = marks
        self._clock = clock
        self._recording = recording
        self._last = last or LastMutes()

    async def muted(self, alerts: Alerts, now_ns: int, *, is_recorded: bool) -> list[int]:
        """The positions of the alerts that are inhibited."""
        muted = []
        for start in range(0, len(alerts), STEP_ITEMS):
            if start:
                await self._clock.pause()
            asked = alerts.marked(start, STEP_ITEMS, self._marks())
            if not asked:
                continue
            ask = partial(self._inhibitor.verdicts, alerts.labels_at, asked, now_ns)
            for (position, key), verdict in zip(
                asked, await searches.patiently(ask, self._clock), strict=True
            ):
                if verdict is not None:
                    muted.append(position)
                if is_recorded:
                    self._record(alerts, position, key, verdict)
        return muted

    def _record(self, alerts: Alerts, position: int, key: int, verdict: Verdict | None) -> None:
        record, keep = self._recording.record, self._recording.keep
        if keep is not None and not self._last.has_changed(key, verdict and verdict[1].fingerprint):
            keep = None
        if verdict is None or (record is None and keep is None):
            return
        rule, source = verdict
        labels = alerts.labels_at(position)
        event = InhibitionMuted(
            rule.name,
            rule.source,
            rule.target,
            rule.equal,
            labels,
            label_fingerprint(labels),
            source.fingerprint,
        )
        if record is not None:
            record(event)
        if keep is not None:
            keep(event)


class RecordingSilences:
    """See :class:`amfast.notify.stages.Silencer`."""

    def __init__(
        self,
        silences: Silences,
        marks: Marks,
        clock: Clock,
        recording: Recording,
        last: LastMutes | None = None,
    ) -> None:
        self._silences = silences
        self._marks = marks
        self._clock = clock
        self._recording = recording
        self._last = last or LastMutes()
        self._stored_for: tuple[tuple[str, ...], int] = (), 0
        self._stored: Iterable[Silence] = ()

    async def muted(self, alerts: Alerts, now_ns: int, *, is_recorded: bool) -> list[int]:
        """The positions of the alerts that are silenced."""
        silences = self._silences
        muted: list[int] = []
        for _ in range(PASSES_MAX):
            while (wait := silences.settled_matchers()) is not None:
                await wait()  # A silence that has arrived mutes nothing until its matchers are indexed.
            version, unanswered = silences.version, searches.unanswered
            muted = []
            for count, (position, key, matching) in enumerate(await self._matching(alerts), 1):
                ids = silences.active(matching, now_ns) if matching else ()
                if ids:
                    muted.append(position)
                if is_recorded:
                    self._record(alerts, position, key, ids)
                if len(matching) > STEP_ITEMS or count % STEP_ITEMS == 0:
                    await self._clock.pause()
            if searches.unanswered != unanswered:
                await searches.settled(self._clock, WAIT_MAX_S)
            if silences.version == version:
                break  # Otherwise an alert that was checked early may be silenced by now, or no longer.
        return muted

    async def next_change_ns(self, alerts: Alerts, since_ns: int) -> int | None:
        """The first time after ``since_ns`` at which a silence of one of the alerts begins or ends."""
        found = {matching for _, _, matching in await self._matching(alerts)}
        times = (self._silences.next_change_ns(matching, since_ns) for matching in found)
        return min((time for time in times if time is not None), default=None)

    async def _matching(self, alerts: Alerts) -> list[tuple[int, int, tuple[str, ...]]]:
        """The position, the key and the matching silences of each alert that a silence may match."""
        silences, found = self._silences, []
        cached = 0
        for start in range(0, len(alerts), STEP_ITEMS):
            if start:
                await self._clock.pause()
            for position, key in alerts.marked(start, STEP_ITEMS, self._marks()):
                matching = silences.known(key)
                if matching is None:
                    ask = partial(silences.matching, alerts.labels_at(position), key)
                    matching = await searches.patiently(ask, self._clock)
                    await self._clock.pause()
                else:
                    cached += 1
                found.append((position, key, matching))
        if cached:
            silences.count_known(cached)
        return found

    def _record(self, alerts: Alerts, position: int, key: int, ids: tuple[str, ...]) -> None:
        record, keep = self._recording.record, self._recording.keep
        if keep is not None and not self._last.has_changed(key, ids or None):
            keep = None
        if not ids or (record is None and keep is None):
            return
        labels = alerts.labels_at(position)
        if (
            ids,
            self._silences.version,
        ) != self._stored_for:  # The same silences mute many alerts of a group.
            self._stored, self._stored_for = self._silences.stored(ids), (ids, self._silences.version)
        if record is not None:
            fingerprint = label_fingerprint(labels)
            for silence in self._stored:
                record(SilenceMuted(silence, labels, fingerprint))
        if keep is not None:
            keep(Silenced(self._stored, labels))

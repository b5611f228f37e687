"""Asks rules and silences for flushes, and records what mutes an alert."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Final

from amfast._ext.alerts.fingerprint import label_fingerprint
from amfast._ext.containers.large import LargeDict
from amfast.events import InhibitionMuted, Recording, Silenced, SilenceMuted
from amfast.model.flush import CachedVerdicts
from amfast.model.flush_alerts import Alerts, Asked
from amfast.model.labels import Labels
from amfast.model.silence import Silence
from amfast.mute.cached_verdicts import InhibitionVerdicts, SilenceVerdicts
from amfast.mute.inhibition import Inhibitor
from amfast.mute.silences import Silences

REMEMBERED_MAX: Final = 100_000
"""Of so many muted alerts is known what muted them last."""


class LastMutes:
    """Knows what was last told to mute each alert, so that the history hears of it once and not with each flush."""

    def __init__(self) -> None:
        self._last: LargeDict[int, object] = LargeDict()

    def is_news(self, key: int, muted_by: object) -> bool:
        """Whether something else mutes the alert than last time. It is no news if nothing does."""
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

    def told(self, keys: Sequence[int]) -> list[object]:
        """What mutes each alert as far as the history knows."""
        return list(map(self._last.get, keys))


class RecordingInhibitor:
    """Asked by flushes, not by listings, of which nothing is recorded."""

    def __init__(self, inhibitor: Inhibitor, recording: Recording, known: LastMutes | None = None) -> None:
        self._inhibitor = inhibitor
        self._recording = recording
        self._known = known or LastMutes()

    def muting(self, alerts: Alerts, asked: Asked) -> list[int]:
        """Give the places of the alerts that are inhibited."""
        verdicts = self._inhibitor.verdicts(alerts.labels_at, asked)
        recording, muted = self._recording, []
        for (place, key), found in zip(asked, verdicts, strict=True):
            is_kept = recording.keep is not None and self._known.is_news(key, found and found[1].fingerprint)
            if found is None:
                continue
            muted.append(place)
            if is_kept or recording.record is not None:
                rule, source, labels = found[0], found[1].fingerprint, alerts.labels_at(place)
                sides = rule.name, rule.source, rule.target, rule.equal
                event = InhibitionMuted(*sides, labels, label_fingerprint(labels), source)
                recording.tell(event, is_kept=is_kept)
        return muted

    def verdicts(self, asked: Asked) -> CachedVerdicts | None:
        """What the answers about these alerts depend on; None if too many were asked about to remember."""
        keys = tuple([key for _, key in asked])
        targets = self._inhibitor.targets_of(keys)
        return (
            None
            if targets is None
            else InhibitionVerdicts(self._inhibitor, tuple(targets), keys, self._known.told)
        )


class RecordingSilences:
    """Asked by flushes, not by listings, of which nothing is recorded."""

    def __init__(self, silences: Silences, recording: Recording, known: LastMutes | None = None) -> None:
        self._silences = silences
        self._recording = recording
        self._known = known or LastMutes()
        self._found_for: tuple[tuple[str, ...], int] = (), 0
        self._found: Iterable[Silence] = ()

    def muting(self, alerts: Alerts, asked: Asked) -> list[int]:
        """Give the places of the alerts that are silenced. Raises LongSearchError, before anything is recorded."""
        silences, recording, muted, known = self._silences, self._recording, [], 0
        found = []
        for place, key in asked:
            matching = silences.known(key)
            if matching is None:
                matching = silences.matching(alerts.labels_at(place), key)
            else:
                known += 1
            found.append(matching)
        for (place, key), matching in zip(asked, found, strict=True):
            ids = silences.active(matching) if matching else ()
            is_kept = recording.keep is not None and self._known.is_news(key, ids or None)
            if not ids:
                continue
            muted.append(place)
            if is_kept or recording.record is not None:
                self._record(alerts.labels_at(place), ids, is_kept=is_kept)
        silences.count_known(known)
        return muted

    def _record(self, labels: Labels, silence_ids: tuple[str, ...], *, is_kept: bool) -> None:
        silences, recording = self._by_ids(silence_ids), self._recording
        if recording.record is not None:
            fingerprint = label_fingerprint(labels)
            for silence in silences:
                recording.record(SilenceMuted(silence, labels, fingerprint))
        if is_kept and recording.keep is not None:
            recording.keep(Silenced(silences, labels))

    def _by_ids(self, silence_ids: tuple[str, ...]) -> Iterable[Silence]:
        """The silences. Many alerts of a group are muted by the same."""
        wanted = silence_ids, self._silences.version
        if wanted != self._found_for:
            self._found = self._silences.stored(silence_ids)
            self._found_for = wanted
        return self._found

    def verdicts(self, asked: Asked) -> CachedVerdicts | None:
        """What the answers about these alerts depend on; None if too many were asked about to remember."""
        keys = tuple([key for _, key in asked])
        matching = {self._silences.known(key) for key in keys}
        if None in matching:
            return None
        some = tuple([ids for ids in matching if ids])
        return SilenceVerdicts(self._silences, some, keys, self._known.told)

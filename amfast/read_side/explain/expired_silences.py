"""Finds the expired silences that match an alert. The index of the node has only those that may still mute."""

from functools import partial

from amfast.matching.matcher import MatchType
from amfast.matching.matcher_index import fulfils_any
from amfast.matching.search_thread import SearchThread
from amfast.model.labels import Labels
from amfast.model.silence import Silence
from amfast.model.span import Span
from amfast.mute.large_silences import read
from amfast.mute.silences import Silences
from amfast.runtime.clock import Clock
from amfast.runtime.slices import batches


class ExpiredSilences:
    """Serves one request. It reads the silences when they are first needed."""

    def __init__(self, silences: Silences, thread: SearchThread, clock: Clock) -> None:
        self._silences = silences
        self._thread = thread
        self._clock = clock
        self._expired: list[Silence] | None = None

    async def matching(self, labels: Labels, firing: Span) -> list[Silence]:
        """Return the expired silences that match the labels and have held at some time of a firing."""
        candidates = []
        for batch in batches(await self._all()):
            candidates += [
                silence
                for silence in batch
                if silence.starts_at_ns < firing.until_ns
                and firing.since_ns < silence.ends_at_ns
                and _may_match(silence, labels)
            ]
            await self._clock.pause()
        if not candidates:
            return []
        return await self._thread.run(partial(_matching, candidates, labels))

    async def _all(self) -> list[Silence]:
        if self._expired is None:
            self._expired = []
            now_ns = self._clock.now_ns()
            for batch in batches(self._silences.list()):
                self._expired += [
                    silence for silence in batch if silence.starts_at_ns < silence.ends_at_ns <= now_ns
                ]
                await self._clock.pause()
        return self._expired


def _may_match(silence: Silence, labels: Labels) -> bool:
    """Rule most silences out without compiling their expressions."""
    return any(
        all(labels.get(spec.name, "") == spec.pattern for spec in specs if spec.type == MatchType.EQUAL)
        for specs in silence.matcher_sets
    )


def _matching(silences: list[Silence], labels: Labels) -> list[Silence]:
    compiled = ((silence, read(silence)) for silence in silences)
    return [
        silence for silence, sets in compiled if not isinstance(sets, Exception) and fulfils_any(sets, labels)
    ]

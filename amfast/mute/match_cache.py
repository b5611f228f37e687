"""Remembers which silences match which label sets.

What a label set matches does not depend on the time. So it is worked out once which silences match one that is known by
a number. Later only those that came since are tried. Listing alerts again and again then costs a look-up for each.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Sequence
from functools import partial
from threading import get_ident
from typing import Final

from amfast._ext.containers.large import LargeDict
from amfast.matching.matcher_index import MatcherIndex, MatcherSets, Needs
from amfast.matching.regex_threads import searches
from amfast.matching.unfinished import Steps, Unfinished, matching, matching_of_few
from amfast.model.labels import Labels, label_key
from amfast.runtime.slices import emptying

REMEMBERED_MAX: Final = 1_000_000
"""So many label sets are remembered. Beyond it everything is worked out anew, which is slow but bounded."""
SHARED_MAX: Final = 1000
"""So many answers are kept to be given again to other alerts."""
_FEW: Final = 8
"""So many silences are tried one by one. If more might match, it is worth while to work out a number for the label set.
If more are new, the index knows sooner which might match."""


class MatchCache:
    """Gives the ids of silences by the labels they match, in the order the silences came."""

    def __init__(
        self,
        load: Callable[[str], MatcherSets],
        in_order: Callable[[list[str]], tuple[str, ...]],
    ) -> None:
        """Both are asked about silences that are here. ``in_order`` gives each once, in the order they came."""
        self._index: MatcherIndex[str] = MatcherIndex(load)
        self._sorted = in_order
        self._order: list[str] = []
        self._added = 0
        """The number of silences that ever came. With each verdict is kept how many it has seen."""
        self._known: LargeDict[int, tuple[int, tuple[str, ...]]] = LargeDict()
        self._old: LargeDict[int, tuple[int, tuple[str, ...]]] = LargeDict()
        """What was known at the last :meth:`age`, and was not asked about since."""
        self._leaving: list[LargeDict[int, tuple[int, tuple[str, ...]]]] = []
        """What is no longer needed, until the next :meth:`age`."""
        self._unfinished: Unfinished[list[str]] = Unfinished()
        self._unanswered = 0
        """How many searches had gone without an answer before the present question."""
        self._shared: dict[tuple[str, ...], tuple[str, ...]] = {}
        self.spared = 0
        """Counts silences that were not tried, as it was known whether they match. :attr:`tried` has the others."""

    @property
    def tried(self) -> int:
        return self._index.tried

    def __len__(self) -> int:
        """The number of silences with matchers that compile."""
        return len(self._order)

    def add(self, silence_id: str, sets: MatcherSets) -> None:
        """Add a silence that has these sets of conditions; without any it matches nothing."""
        if not sets:
            return
        self._order.append(silence_id)
        self._added += 1
        for some in sets:
            self._index.add(silence_id, some)

    def file(self, silence_ids: list[str], needs: list[Needs]) -> None:
        """Add the first silences, one after the other, by what their sets of matchers need.

        One with several sets comes as many times. Conditions are made later.
        """
        self._order += silence_ids
        self._added += len(silence_ids)
        for silence_id, some in zip(silence_ids, needs, strict=True):
            self._index.file(silence_id, some)

    def remove(self, silence_ids: Collection[str]) -> None:
        """Take out silences, while they are still here to be asked about.

        All verdicts are forgotten: it happens at garbage collection.
        """
        if not silence_ids:
            return
        for silence_id in silence_ids:
            self._index.remove(silence_id)
        gone = set(silence_ids)
        self._order = [silence_id for silence_id in self._order if silence_id not in gone]
        self._leaving += self._known, self._old
        self._known, self._old = LargeDict(), LargeDict()
        self._unfinished.forget_all()

    def forget_alerts(self, keys: Sequence[int]) -> None:
        """Forget which silences match the label sets with these keys."""
        for key in keys:
            self._known.pop(key)
            self._old.pop(key)

    def age(self) -> Iterator[None]:
        """Forget the label sets that nobody has asked about since the last call: alerts come and go.

        Memory is given back a slice at each step.
        """
        leaving = [*self._leaving, self._old]
        self._leaving, self._old, self._known = [], self._known, LargeDict()
        self._shared.clear()
        self._unfinished.forget_all()
        for some in leaving:
            yield from emptying(some)

    @property
    def index(self) -> MatcherIndex[str]:
        """What the silences need."""
        return self._index

    def matching(self, labels: Labels, key: int | None = None) -> tuple[str, ...]:
        """Ids of all silences that match, active or not. ``key`` is a number that no other labels have, if known.

        Raises UnfinishedError where more are to be tried than the event loop has time for.
        """
        self._unanswered = searches.unanswered
        searches.hasty = get_ident()
        try:
            return self._matching(labels, key)
        finally:
            searches.hasty = None

    def _matching(self, labels: Labels, key: int | None) -> tuple[str, ...]:
        known = None if key is None else self._recall(key)
        if known is None and key not in self._unfinished:
            few = matching_of_few(self._index, labels, _FEW)
            if few is not None:
                found = self._in_order(few) if few else ()
                if key is not None:  # to work out a key takes as long as to try a few silences
                    self._remember(key, found)
                return found
        if key is None:
            key = label_key(labels)
            known = self._recall(key)
        seen, found = known or (-1, ())
        self.spared += max(seen, 0)
        unseen = self._added - seen
        if not unseen:
            return found
        if seen >= 0 and unseen <= _FEW:
            new = self._index.select(self._order[-unseen:], labels)
            found = self._in_order([*found, *new]) if new else found
        else:
            found = self._in_order(self._unfinished.answer(key, partial(self._try_all, labels)))
        self._remember(key, found)
        return found

    def _try_all(self, labels: Labels) -> Steps[list[str]]:
        added, candidates = self._added, self._index.candidates(labels)
        found: list[str] = []
        while True:
            steps = matching(self._index, candidates, labels)
            while True:
                try:
                    has_to_wait = next(steps)
                except StopIteration as end:
                    found += end.value
                    break
                if searches.unanswered == self._unanswered:
                    yield has_to_wait  # else what is found later is told only to who has an answer by then
            if added == self._added:
                return found
            candidates, added = self._order[added - self._added :], self._added

    def known(self, key: int) -> tuple[str, ...] | None:
        """What :meth:`matching` would say of the labels with this key; None if it would have to look."""
        seen, found = self._recall(key) or (-1, ())
        return found if seen == self._added else None

    def count_known(self, questions: int) -> None:
        """Count as many questions about labels that are :meth:`known`."""
        self.spared += questions * self._added

    def _recall(self, key: int) -> tuple[int, tuple[str, ...]] | None:
        known = self._known.get(key)
        if known is None and (known := self._old.pop(key)) is not None:
            self._known[key] = known
        return known

    def _remember(self, key: int, found: tuple[str, ...]) -> None:
        if searches.unanswered != self._unanswered:
            return  # more may match
        if len(self._known) >= REMEMBERED_MAX:
            self._leaving = [self._known]  # only the last, or there would be no bound
            self._known = LargeDict()
        self._known[key] = (self._added, found)

    def _in_order(self, silence_ids: list[str]) -> tuple[str, ...]:
        """Each of them once, in the order they came. All alerts that the same silences mute get the same tuple."""
        found = self._sorted(silence_ids)
        if len(self._shared) >= SHARED_MAX:
            self._shared.clear()
        return self._shared.setdefault(found, found)

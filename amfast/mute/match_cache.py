"""Remembers which silences match which label sets.

What a label set matches does not depend on the time. So the silences that match it are found once, and kept under its
key. Later only the silences that came since are tried. Listing alerts again and again then costs a look-up for each.
"""

from collections.abc import Callable, Collection, Iterator, Sequence
from functools import partial
from typing import Final

from amfast._ext.containers.large import LargeDict
from amfast.matching.budget import Budget
from amfast.matching.matcher_index import MatcherIndex, MatcherSets, Needs
from amfast.matching.search_thread import SearchThread
from amfast.model.labels import Labels, label_key
from amfast.runtime.clock import Clock
from amfast.runtime.slices import emptying

REMEMBERED_MAX: Final = 1_000_000
"""So many label sets are remembered. Beyond it everything is worked out anew, which is slow but bounded."""
SHARED_MAX: Final = 1000
"""So many answers are kept to be given again to other alerts."""
_FEW: Final = 8
"""Up to this many new silences are tried one by one. For more, the index is quicker."""

_Verdict = tuple[int, int, tuple[str, ...]]
"""How many removals and how many silences there had been, and the ids of those that match."""
_UNKNOWN: Final[_Verdict] = (-1, -1, ())


class MatchCache:
    """Gives the ids of silences by the labels they match, in the order the silences came."""

    def __init__(
        self,
        clock: Clock,
        load: Callable[[str], MatcherSets],
        in_order: Callable[[list[str]], tuple[str, ...]],
        covering: Callable[[Labels, list[str]], list[str]],
    ) -> None:
        """``load`` gives the matchers of a silence. ``in_order`` gives each id once, in the order they came.

        ``covering`` leaves out the silences that do not mute an alert although it fulfils their matchers.
        """
        self._covering = covering
        self._clock = clock
        self._thread = SearchThread(clock)
        self._index: MatcherIndex[str] = MatcherIndex(load)
        self._sorted = in_order
        self._order: list[str] = []
        self._added = 0
        """The number of silences that ever came. With each verdict is kept how many it has seen."""
        self._verdicts: LargeDict[int, _Verdict] = LargeDict()
        self._old_verdicts: LargeDict[int, _Verdict] = LargeDict()
        """What was known at the last :meth:`age`, and was not asked about since."""
        self._leaving: list[LargeDict[int, _Verdict]] = []
        """What is no longer needed, until the next :meth:`age`."""
        self._removals = 0
        """Verdicts and searches from before a removal are of no use after it."""
        self._is_answer_owed = False
        self.late_answers = 0
        """Counts the searches that ended after a caller had gone on with an incomplete answer."""
        self._shared: dict[tuple[str, ...], _Verdict] = {}
        """The last verdict with these ids. All alerts that the same silences match share its objects."""
        self.spared = 0
        """Counts silences that were not tried, as it was known whether they match. :attr:`tried` has the others."""

    @property
    def tried(self) -> int:
        return self._index.tried

    def __len__(self) -> int:
        """The number of silences with matchers that compile."""
        return len(self._order)

    def add(self, silence_id: str, sets: MatcherSets) -> None:
        """Add a silence that has these sets of matchers. Without any it matches nothing."""
        if not sets:
            return
        self._order.append(silence_id)
        self._added += 1
        for matchers in sets:
            self._index.add(silence_id, matchers)

    def file(self, silence_ids: list[str], needs: list[Needs]) -> None:
        """Add the first silences, one after the other, by what their sets of matchers need.

        One with several sets comes as many times. The matchers are loaded later.
        """
        self._order += silence_ids
        self._added += len(silence_ids)
        for silence_id, needs_of_set in zip(silence_ids, needs, strict=True):
            self._index.file(silence_id, needs_of_set)

    def remove(self, silence_ids: Collection[str]) -> None:
        """Take out silences, while they are still here to be asked about.

        All verdicts are forgotten: it happens at garbage collection.
        """
        if not silence_ids:
            return
        for silence_id in silence_ids:
            self._index.remove(silence_id)
        self._index.forget_changes()
        gone = set(silence_ids)
        self._order = [silence_id for silence_id in self._order if silence_id not in gone]
        self.forget_verdicts()

    def forget_verdicts(self) -> None:
        """Work out anew for every label set which silences match it. Each new verdict takes the old one's place."""
        self._removals += 1

    def forget_alerts(self, keys: Sequence[int]) -> None:
        """Forget which silences match the label sets with these keys."""
        for key in keys:
            self._verdicts.pop(key)
            self._old_verdicts.pop(key)

    def age(self) -> Iterator[None]:
        """Forget the label sets that were not asked about since the last call: alerts come and go.

        Memory is given back in steps.
        """
        leaving = [*self._leaving, self._old_verdicts]
        self._leaving, self._old_verdicts, self._verdicts = [], self._verdicts, LargeDict()
        self._shared.clear()
        for cache in leaving:
            yield from emptying(cache)

    @property
    def index(self) -> MatcherIndex[str]:
        """What the silences need."""
        return self._index

    def matching(self, labels: Labels, key: int | None, budget: Budget | None) -> tuple[str, ...]:
        """Ids of all silences that match, active or not. ``key`` is a number that no other labels have, if known."""
        if key is None:
            key = label_key(labels)
        _, seen, matching_ids = self._recall(key)
        self.spared += max(seen, 0)
        unseen = self._added - seen
        if not unseen:
            return matching_ids
        if seen >= 0 and unseen <= _FEW:
            new_ids = self._index.select(self._order[-unseen:], labels, budget)
        else:
            new_ids = self._index.matching(labels, budget)
        if new_ids:
            return self._remember(labels, key, self._added, [*matching_ids, *new_ids])
        return self._keep(key, self._added, matching_ids)

    async def search(self, labels: Labels, key: int, deadline_us: int | None) -> tuple[tuple[str, ...], bool]:
        """Do as :meth:`matching` does, with pauses and with a thread for long searches.

        The second result is False if a search is not over by the monotonic deadline. More silences may match then.
        """
        while True:
            _, seen, matching_ids = self._recall(key)
            added = self._added
            removals = self._removals
            if seen == added:
                return matching_ids, True
            is_first_search = seen < 0
            untried = self._index.candidates(labels) if is_first_search else self._order[seen - added :]
            selection = await self._index.select_in_steps(untried, labels, self._clock.pause)
            selection.matched.extend(matching_ids)
            keep = partial(self._remember_unless_removed, labels, key, added, removals)
            if not selection.undecided:
                keep(selection.matched)
            elif not await self._thread.run_until(deadline_us, key, selection.finish, keep):
                self._is_answer_owed = True
                indexed = [silence_id for silence_id in selection.matched if silence_id in self._index]
                return self._sorted(self._covering(labels, indexed)), False

    def _remember_unless_removed(
        self, labels: Labels, key: int, added: int, removals: int, silence_ids: list[str]
    ) -> None:
        self.late_answers += self._is_answer_owed
        self._is_answer_owed = False
        if removals == self._removals:
            self._remember(labels, key, added, silence_ids)

    def known(self, key: int) -> tuple[str, ...] | None:
        """The cached answer of :meth:`matching` for a key, or None if there is no current one."""
        _, seen, matching_ids = self._recall(key)
        return matching_ids if seen == self._added else None

    def count_known(self, questions: int) -> None:
        """Count as many questions about labels that are :meth:`known`."""
        self.spared += questions * self._added

    def _recall(self, key: int) -> _Verdict:
        cached = self._verdicts.get(key)
        if cached is None and (cached := self._old_verdicts.pop(key)) is not None:
            self._verdicts[key] = cached
        return _UNKNOWN if cached is None or cached[0] != self._removals else cached

    def _remember(self, labels: Labels, key: int, added: int, silence_ids: list[str]) -> tuple[str, ...]:
        """Keep the ids, each once and in order."""
        return self._keep(key, added, self._sorted(self._covering(labels, silence_ids)))

    def _keep(self, key: int, added: int, matching_ids: tuple[str, ...]) -> tuple[str, ...]:
        if len(self._verdicts) >= REMEMBERED_MAX:
            self._leaving = [self._verdicts]  # Only the last one is kept, or there would be no bound.
            self._verdicts = LargeDict()
        verdict = self._shared.get(matching_ids)
        if verdict is None or verdict[0] != self._removals or verdict[1] != added:
            if len(self._shared) >= SHARED_MAX:
                self._shared.clear()
            shared_ids = matching_ids if verdict is None else verdict[2]
            verdict = self._shared[shared_ids] = self._removals, added, shared_ids
        self._verdicts[key] = verdict
        return verdict[2]

"""Finds what mutes each alert of a list, and marks in the table of alerts the label pairs that matter for that."""

import string
from collections.abc import Callable, Iterable
from functools import lru_cache, partial
from typing import Any, Final

from amfast._ext.alerts.table import ALL_MARKS, SILENCE_ANCHOR, SOURCE_ANCHOR, TARGET_ANCHOR, Table
from amfast._ext.listing.listing import ask_rules_again
from amfast._ext.matching.pair_cache import CandidatePairs, Prefilter
from amfast.matching.budget import Budget
from amfast.matching.matcher_index import MatcherIndex, Pair, may_match
from amfast.model.alert import NEVER_NS
from amfast.model.json_text import encode_for_html, receivers_json
from amfast.model.labels import Labels, label_key
from amfast.mute.inhibition import Inhibitor
from amfast.mute.silences import Silences
from amfast.runtime.clock import Clock

STATUSES_REMEMBERED: Final = 4096
"""How many statuses of alerts are kept as JSON. Each takes some hundred bytes."""
_SEARCH_US: Final = 1_000_000
_UNESCAPED: Final = (string.ascii_letters + string.digits + "-").encode()


class Mutes:
    """What mutes an alert, for lists of alerts.

    The table of alerts marks the label pairs that a silence or an inhibition rule asks for. Alerts without such a pair
    are not looked at.
    """

    def __init__(self, table: Table, silences: Silences, clock: Clock) -> None:
        self._table = table
        self.silences = silences
        self._clock = clock
        self.inhibitor = Inhibitor((), clock)
        self._watched_for = self.inhibitor
        self._silences_seen = 0
        self._silences_everywhere: bool | CandidatePairs = False
        self._in_force: dict[str, int] = {}
        self._in_force_for = -1
        self._in_force_between_ns = 0, 0
        self._silences_index_seen = 0
        """How many changes of what the silences need the table knows of."""
        self._rules_seen: tuple[Inhibitor, int] = (self.inhibitor, -1)
        self._rules_version = 0
        self._watched: dict[int, set[Pair]] = {}
        self._answers: dict[int, tuple[str]] = {}
        """The status of inhibited alerts, by the alert that inhibits them."""
        self._rules_everywhere: bool | CandidatePairs = False

    def search_deadline_us(self) -> int:
        """The monotonic time until which a question about some alerts may wait for long searches."""
        return self._clock.monotonic_us() + _SEARCH_US

    async def is_muted(self, labels: Labels, deadline_us: int) -> bool:
        """Whether an alert is silenced or inhibited now. A search that is not over by the deadline finds no mute."""
        key = label_key(labels)
        matching, _ = await self.silences.search(labels, key, deadline_us)
        if self.silences.active(matching):
            return True
        inhibition, _ = await self.inhibitor.search(labels, key, deadline_us)
        return inhibition is not None

    def refresh_silences(self) -> int:
        """Bring the table's marks up to date, and return a version that changes with any silence."""
        self._update_silence_marks()
        return self._silences_seen

    def _update_silence_marks(self) -> None:
        """Have the table mark the pairs that the silences ask for now."""
        version = self.silences.version + 1
        if version == self._silences_seen:
            return
        self._silences_seen = version
        index = self.silences.index
        changes = index.changed_since(self._silences_index_seen)
        if changes is None:
            self._watch(SILENCE_ANCHOR, index)
        else:
            self._watch_more(SILENCE_ANCHOR, *changes)
        came = [] if changes is None else changes[0]
        tests: list[tuple[str, Callable[[str], bool]]] = [
            (name, partial(may_match, pattern)) for name, pattern in came if not isinstance(pattern, str)
        ]
        # New patterns are added to the candidate pairs where that is possible. Otherwise those are made anew.
        candidates = self._silences_everywhere
        can_extend = changes is not None and not index.tries_always and bool(index.patterns)
        is_extended = can_extend and isinstance(candidates, CandidatePairs) and candidates.add(tests)
        if not is_extended:
            self._silences_everywhere = unmarked = _unmarked(index)
            self._table.silence_pairs = unmarked if isinstance(unmarked, CandidatePairs) else None
        self._silences_index_seen = index.changes

    @property
    def silences_everywhere(self) -> bool | CandidatePairs:
        """Whether a silence may match any alert, or any with a candidate pair, beside those with a marked pair."""
        return self._silences_everywhere

    def silences_steady_until_ns(self) -> int:
        """When the next silence begins or ends by itself."""
        return self.silences.steady_until_ns()

    def silence_marks(self) -> int:
        """The marks of which an alert has one if a silence may mute it now."""
        self._update_silence_marks()
        return ALL_MARKS if self._silences_everywhere is True else SILENCE_ANCHOR

    def inhibition_marks(self, inhibitor: Inhibitor) -> int:
        """The marks of which an alert has one if one of these rules may mute it."""
        # The table marks only what the rules in force ask for.
        everything = self._rules_everywhere is True or inhibitor is not self._watched_for
        return ALL_MARKS if everything else TARGET_ANCHOR

    def matching(self, labels: Labels, key: int) -> tuple[str, ...]:
        """The silences that match, however long that takes."""
        return self.silences.matching(labels, key)

    @property
    def silences_in_force(self) -> dict[str, int]:
        """What summaries have cached about each silence. It is emptied when that may have changed."""
        version = self.silences.version
        now_ns = self._clock.now_ns()
        since_ns, until_ns = self._in_force_between_ns
        if version != self._in_force_for or not since_ns <= now_ns < until_ns:
            self._in_force = {}
            self._in_force_for = version
            self._in_force_between_ns = now_ns, self.silences.steady_until_ns()
        return self._in_force

    def active(self, silence_ids: tuple[str, ...]) -> tuple[str, ...]:
        return self.silences.active(silence_ids)

    def are_acknowledgements(self, silence_ids: tuple[str, ...]) -> bool:
        return self.silences.kinds.are_acknowledgements(silence_ids)

    def watch_for(self, inhibitor: Inhibitor) -> None:
        """Have the table report every alert that could inhibit others by these rules."""
        self._watched_for = inhibitor
        self._watch(SOURCE_ANCHOR, inhibitor.sources)
        unmarked = _unmarked(inhibitor.sources)
        self._table.all_are_sources = unmarked is not False
        self._table.source_pairs = unmarked if isinstance(unmarked, CandidatePairs) else None
        self._watch(TARGET_ANCHOR, inhibitor.targets)
        self._table.watch(TARGET_ANCHOR, (), ())  # Other rules may ask for the same pairs.
        self._rules_everywhere = unmarked = _unmarked(inhibitor.targets)
        self._table.target_pairs = unmarked if isinstance(unmarked, CandidatePairs) else None

    def refresh_rules(self) -> int:
        """Expire inhibitions, and return a version that changes when all alerts have to be asked about again.

        Changes of single alerts are noted in their rows.
        """
        is_up_to_date = self.inhibitor.expire()
        seen = (self.inhibitor, self.inhibitor.forgotten)
        if seen != self._rules_seen or not is_up_to_date:
            self._rules_seen = seen
            self._rules_version += 1
            self.inhibitor.on_changed = partial(ask_rules_again, self._table)
        return self._rules_version

    @property
    def inhibitions(self) -> tuple[int, int]:
        """Changes when an alert may be inhibited that was not, or the other way round."""
        return self.refresh_rules(), self.inhibitor.version

    @property
    def rules_everywhere(self) -> bool | CandidatePairs:
        """Whether a rule may mute any alert, or any with a candidate pair. Otherwise only those with a marked pair."""
        return self._rules_everywhere

    def can_be_inhibited(self, labels: Labels) -> bool:
        return self.inhibitor.can_inhibit(labels)

    def is_target(self, labels: Labels) -> bool:
        """Whether a rule may mute such an alert. The answer holds until :meth:`watch_for` gets other rules."""
        return self.inhibitor is not self._watched_for or self.inhibitor.can_inhibit(labels)

    def inhibiting(
        self,
        labels: Labels,
        key: int,
        row: int | None = None,
        began_ns: int = NEVER_NS,
        budget: Budget | None = None,
    ) -> tuple[str, ...]:
        """The alert that inhibits this one, as the API names it; empty if none does.

        All alerts that the same one inhibits get the same object, so that a list writes their status once. If there is
        a ``row``, the row is marked when the answer may change. For ``began_ns`` see :meth:`Inhibitor.key_for`.
        """
        verdict = self.inhibitor.verdict(
            labels, self.inhibitor.key_for(key, began_ns), row=row, budget=budget
        )
        if verdict is None:
            return ()
        source = verdict[1].fingerprint
        answer = self._answers.get(source)
        if answer is None:
            if len(self._answers) >= STATUSES_REMEMBERED:
                self._answers.clear()
            answer = self._answers[source] = (f"{source:016x}",)
        return answer

    def _watch(self, mark: int, index: MatcherIndex[Any]) -> None:
        """Have the table mark the pairs that an index needs, instead of those before."""
        pairs = index.needed_pairs()
        before = self._watched.get(mark, set())
        if pairs != before:
            self._table.watch(mark, pairs - before, before - pairs)
            self._watched[mark] = set(pairs)

    def _watch_more(
        self, mark: int, came: Iterable[tuple[str, object]], gone: Iterable[tuple[str, object]]
    ) -> None:
        """Have the table mark some more pairs, and some no longer. Patterns among them do not count."""
        before = self._watched.setdefault(mark, set())
        added = {(name, value) for name, value in came if isinstance(value, str)} - before
        removed = {(name, value) for name, value in gone if isinstance(value, str)} & before
        if added or removed:
            self._table.watch(mark, added, removed)
            before |= added
            before -= removed

    def status_json(
        self,
        silenced_by: tuple[str, ...],
        inhibited_by: tuple[str, ...],
        muted_by: tuple[str, ...],
        is_known: bool = True,
    ) -> bytes:
        return _status_json(silenced_by, inhibited_by, muted_by, is_known)

    def receivers_json(self, names: tuple[str, ...]) -> bytes:
        return receivers_json(names)


def _unmarked(index: MatcherIndex[Any]) -> bool | CandidatePairs:
    """Which alerts without a marked pair a silence or rule may match: all, none, or those with a candidate pair."""
    if index.tries_always or not index.patterns:
        return index.tries_always
    return CandidatePairs(index.may_match, Prefilter(index.patterns))


@lru_cache(STATUSES_REMEMBERED)
def _status_json(
    silenced_by: tuple[str, ...], inhibited_by: tuple[str, ...], muted_by: tuple[str, ...], is_known: bool
) -> bytes:
    """The status of an alert as JSON. Whatever mutes an alert makes it suppressed."""
    if silenced_by or inhibited_by or muted_by:
        state = "suppressed"
    elif is_known:
        state = "active"
    else:
        state = "unprocessed"
    return (
        f'{{"inhibitedBy":{_list_json(inhibited_by)},"mutedBy":{_list_json(muted_by)},'
        f'"silencedBy":{_list_json(silenced_by)},"state":"{state}"}}'
    ).encode("utf-8", "replace")


def _list_json(texts: tuple[str, ...]) -> str:
    """A list of texts as JSON. Ids need no escapes, which is quicker."""
    if not texts:
        return "[]"
    letters = "".join(texts)
    if letters.isascii() and not letters.encode().translate(None, _UNESCAPED):
        return '["' + '","'.join(texts) + '"]'
    return encode_for_html(texts)

"""Tells whether an alert may have been muted at a time while this node was down."""

from functools import cached_property

from amfast.matching.matcher_index import MatcherSets
from amfast.model.labels import Labels
from amfast.mute.inhibition import Inhibitor
from amfast.mute.large_silences import read
from amfast.mute.silences import Silences


class PastMutes:
    """Answers for times between ``since_ns`` and ``now_ns``."""

    def __init__(self, silences: Silences, inhibitor: Inhibitor, since_ns: int, now_ns: int) -> None:
        self._silences = silences
        self._inhibitor = inhibitor
        self._since_ns = since_ns
        self._now_ns = now_ns

    def may_have_muted(self, labels: Labels, at_ns: int) -> bool:
        """Whether a silence matched then, or a rule could have inhibited the alert, of which there is no record."""
        return self._inhibitor.can_inhibit(labels) or self.was_silenced(labels, at_ns)

    def was_silenced(self, labels: Labels, at_ns: int) -> bool:
        """Whether a silence matched then."""
        return bool(self._silences.active(self._silences.matching(labels), at_ns)) or any(
            all(matcher.matches_labels(labels) for matcher in matchers)
            for starts_ns, ends_ns, matcher_sets in self._ended
            if starts_ns <= at_ns <= ends_ns
            for matchers in matcher_sets
        )

    @cached_property
    def _ended(self) -> list[tuple[int, int, MatcherSets]]:
        """The silences that have ended meanwhile, which the index of silences need not have."""
        return [
            (silence.starts_at_ns, silence.ends_at_ns, matcher_sets)
            for silence in self._silences.list()
            if self._since_ns <= silence.ends_at_ns <= self._now_ns
            and not isinstance(matcher_sets := read(silence), Exception)
        ]

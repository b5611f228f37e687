"""Folds the many rows of a storm into a few: one for each ``alertname`` and ``severity``.

A fold is exactly the alerts that pass the request's filter and have its two labels. So two matchers open, acknowledge
or silence it on any node, and it cannot hide a worse severity.

An example. ``PodCrashLooping`` fires as a warning in 250 namespaces, each a group, and is critical in two of them as
well. The warnings become one fold of 250 groups. The two groups with a critical alert stay rows of their own above it.
"""

import hashlib
from collections import Counter
from collections.abc import Generator, Iterable, Mapping, Sequence
from functools import cached_property
from operator import attrgetter
from typing import Final, NamedTuple

from msgspec import Struct, field

from amfast._ext.listing.name_counts import NameCounts
from amfast.dispatch.group import Group
from amfast.read_side.queries.fold_delivery import FoldDelivery
from amfast.read_side.queries.problem_rows import ProblemRow
from amfast.read_side.queries.problem_stories import ProblemStage, Stories
from amfast.runtime.slices import batches

FOLDED_FROM: Final = 5
"""Fewer rows of one name are quicker to read than a fold that has to be opened."""
_DIFFERING_SHOWN: Final = 5
_VALUE_CHARS_MAX: Final = 200


class _AlikeRows(NamedTuple):
    """Rows whose alerts are of the same kinds (see :class:`NameCounts`), as most rows of a storm are."""

    firing: set[int]
    """The kinds of which each row has an active or acknowledged alert."""
    quiet: set[int]
    """The kinds of which each row has only muted alerts."""
    own: set[int]
    """The kinds that have to fold for these rows to go. There are none if a row has several names.

    Such a row, as of a whole namespace, is a summary already, and would turn into many folds.
    """
    rows: list[ProblemRow]


class Fold(Struct, eq=False, dict=True):
    """The alerts of one name and severity, and the rows that have some of them."""

    kind: int
    """Its number in :class:`NameCounts`."""
    name: str
    severity: str
    firing: list[ProblemRow] = field(default_factory=list)
    """The rows with an active or acknowledged alert of the fold."""
    quiet: list[ProblemRow] = field(default_factory=list)
    """The rows whose alerts of the fold are all muted."""
    stage: ProblemStage = ProblemStage.QUIET
    numbers: dict[str, object] = field(default_factory=dict)
    """Its groups, counted by how far their notifications are (web/openapi.yml, Fold)."""
    acknowledgements: tuple[str, ...] = ()
    """The silences, active or not, that match its acknowledged alerts."""
    silences: tuple[str, ...] = ()
    """The silences, active or not, that match its silenced alerts."""
    values_by_name: dict[str, tuple[int, list[tuple[str, int]]]] = field(default_factory=dict)
    """For each label, how many values it has, and the most frequent ones with their numbers of alerts."""

    @property
    def id(self) -> str:
        """Sixteen hexadecimal digits, as the id of a group has, so that a cursor can name a fold too."""
        return hashlib.sha256(repr((self.name, self.severity)).encode()).hexdigest()[:16]

    @cached_property
    def example(self) -> ProblemRow:
        """One of the fold's rows, which is the same on all nodes."""
        return min(self.firing or self.quiet, key=attrgetter("group.id"))


def may_fold(groups: Iterable[Group]) -> Generator[None, None, bool]:
    """False if the labels of the rows' groups show that nothing folds, which saves counting all alerts by name."""
    by_name: Counter[str] = Counter()
    for batch in batches(groups):
        names = [group.labels.get("alertname", "") for group in batch]
        by_name.update(names)
        # A group without that label may have alerts of any name.
        if max(by_name[name] for name in names) + by_name[""] >= FOLDED_FROM:
            return True
        yield
    return by_name[""] + max(by_name.values(), default=0) >= FOLDED_FROM


def folded(
    rows: Iterable[ProblemRow], counts: NameCounts, stories: Stories
) -> Generator[None, None, tuple[list[Fold], set[Group]]]:
    """Find the folds among some rows, in steps. Also gives the groups whose rows these folds replace."""
    while not counts.sort():
        yield
    alike_rows = yield from _alike_rows(rows, counts)
    own_rows: Counter[tuple[int, bool]] = Counter()
    firing_kinds: set[int] = set()
    for batch in batches(alike_rows):
        for alike in batch:
            firing_kinds |= alike.firing
            for kind in alike.own:
                own_rows[kind, bool(alike.firing)] += len(alike.rows)
        yield
    folds = {
        kind: Fold(kind, *counts.kinds[kind])
        for (kind, is_firing), count in own_rows.items()
        if count >= FOLDED_FROM and is_firing == (kind in firing_kinds) and counts.kinds[kind][0]
    }
    replaced: set[Group] = set()
    for batch in batches(alike_rows if folds else ()):
        for alike in batch:
            _add_to_folds(alike, folds, replaced)
        yield
    for fold in folds.values():
        yield from _read(fold, counts, stories)
    return list(folds.values()), replaced


def _alike_rows(rows: Iterable[ProblemRow], counts: NameCounts) -> Generator[None, None, list[_AlikeRows]]:
    by_parts: dict[tuple[tuple[int, bool], ...], _AlikeRows] = {}
    for batch in batches(rows):
        for row in batch:
            parts: tuple[tuple[int, bool], ...] = ()
            for spot in row.spots:
                parts += counts.parts_by_spot.get(spot, ())
            if (alike := by_parts.get(parts)) is None:
                firing = {kind for kind, is_firing in parts if is_firing}
                quiet = {kind for kind, _ in parts} - firing
                has_one_name = (
                    len(parts) == 1 or len({counts.kinds[kind][0] for kind in firing or quiet}) == 1
                )
                alike = by_parts[parts] = _AlikeRows(
                    firing, quiet, (firing or quiet) if has_one_name else set(), []
                )
            alike.rows.append(row)
        yield
    return list(by_parts.values())


def _add_to_folds(alike: _AlikeRows, folds: Mapping[int, Fold], replaced: set[Group]) -> None:
    for kind in alike.firing:
        if kind in folds:
            folds[kind].firing += alike.rows
    for kind in alike.quiet:
        if kind in folds:
            folds[kind].quiet += alike.rows
    if alike.own and all(map(folds.__contains__, alike.own)):
        replaced.update([row.group for row in alike.rows])


def _read(fold: Fold, counts: NameCounts, stories: Stories) -> Generator[None]:
    """Go through the alerts of a fold, for their labels and for who has got them."""
    while (alerts := counts.read(fold.kind, bool(fold.firing))) is None:
        yield
    fold.values_by_name, by_spot = alerts
    fold.acknowledgements = tuple(counts.acknowledgements)
    fold.silences = tuple(counts.silences_by_kind.get(fold.kind, ()))
    delivery = FoldDelivery(stories)
    yield from delivery.add(fold.firing, by_spot)
    fold.stage = delivery.stage
    fold.numbers = {
        "groups": len(fold.firing) or len(fold.quiet),
        **delivery.fields(),
        "quiet": len(fold.quiet),
    }


def labels_of(fold: Fold, locating: Sequence[str]) -> tuple[dict[str, str], list[dict[str, object]]]:
    """The labels that all alerts of a fold share, and those in which they differ, with their frequent values.

    The labels that make the groups come first, then the ``locating`` ones, and then those with the fewest values.
    """
    by_name = fold.values_by_name
    # Some alerts may have ended since they were counted, so the number of those that were read is that of their name.
    alerts = by_name["alertname"][1][0][1] if "alertname" in by_name else 0
    common = {name: values[0][0] for name, (_, values) in by_name.items() if values[0][1] >= alerts}
    common |= {
        name: value for name, value in (("alertname", fold.name), ("severity", fold.severity)) if value
    }
    grouping = fold.example.group.labels
    names = sorted(
        by_name.keys() - common.keys(),
        key=lambda name: (name not in grouping, name not in locating, by_name[name][0], name),
    )
    differing: list[dict[str, object]] = [
        {
            "name": name,
            "distinct": by_name[name][0],
            "values": [
                {"value": value[:_VALUE_CHARS_MAX], "alerts": count} for value, count in by_name[name][1]
            ],
        }
        for name in names[:_DIFFERING_SHOWN]
    ]
    return dict(sorted(common.items())), differing

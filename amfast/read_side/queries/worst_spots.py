"""Chooses the alerts that get rows when a flood has more groups than the node can afford to make rows of.

A few spots (see ``problem_rows.py``) of each name come first, so that the flood becomes a fold and hides no other
alert. The worst follow. Among equals it takes those from before the flood, and the latest, which came in spite of it.
"""

from collections.abc import Generator, Sequence
from heapq import heappush, heappushpop

from amfast._ext.alerts.group_labels import any_labels
from amfast._ext.containers.hash_table import HashTable
from amfast._ext.listing.summary import SummaryWriter
from amfast.model.severity import rank_of
from amfast.read_side.queries.folds import FOLDED_FROM
from amfast.runtime.slices import batches


def keep_worst_spots(
    summary: SummaryWriter, severities: Sequence[str], spots_max: int
) -> Generator[None, None, int]:
    """Have a summary omit all but so many spots, in steps. Returns the number of the omitted alerts."""
    if summary.spots_size <= spots_max:
        return 0
    seen = HashTable()

    def how_many_before(kind: object) -> int:
        before = seen.number_of(hash(kind))
        seen.put(hash(kind), before + 1)
        return before

    kept: list[tuple[bool, bool, int, int, int, int]] = []
    for numbers in batches(range(summary.spots_size)):
        for number in numbers:
            if (spot := summary.of_spot(number)) is None:
                continue
            groups, ((active, _, _, _, acknowledged), severity, _, _) = spot
            rows = min(groups, key=len)
            name = any_labels(rows).get("alertname")
            is_firing = bool(active or acknowledged)
            of_name = how_many_before((rows.receiver, name, severity, is_firing))
            from_ends = min(how_many_before(rows.receiver), summary.spots_size - number)
            merit = of_name < FOLDED_FROM, is_firing, rank_of(severities[severity]), -of_name, -from_ends
            (heappush if len(kept) < spots_max else heappushpop)(kept, (*merit, number))
        yield
    is_kept = bytearray(summary.spots_size)
    for *_, number in kept:
        is_kept[number] = True
    return summary.keep_spots(bytes(is_kept))

"""Chooses the groups that stand for problems, so that alerts which several receivers get are listed once.

An alert is in one group for each of its routes. The alerts that are in the same groups are a *spot*, and each spot
chooses one of these groups as its row. A row is thus a real group, which can be opened and acknowledged by its id.

An example. Critical alerts go to their team's pager and to an escalation receiver for all teams, and every alert goes
to its team's channel. ``DiskFull`` is critical on a host of team db and on one of team web. Each spot chooses its
pager's group, so each team has a row, and acknowledges only its own alert. Then ``DiskFull`` fires as a warning for db,
which only the channel gets. That group becomes a row, and takes over that of db's pager, as their routes differ only in
the severity. A channel for all teams would not. Its row would be only the *part* of its group that no other row has.
"""

from collections.abc import Callable, Generator, Mapping, Sequence
from functools import cache
from typing import NamedTuple

from amfast._ext.alerts.grouping import GroupRows
from amfast._ext.listing.summary import SummaryWriter
from amfast.dispatch.group import Group
from amfast.dispatch.route import Route
from amfast.notify.reading.readers import ReceiverReader
from amfast.runtime.slices import STEP_ITEMS


class ProblemRow(NamedTuple):
    group: Group
    spots: dict[tuple[GroupRows, ...], Sequence[Group]]
    """All groups of each spot that the row stands for, in the order of the routes."""
    without: set[Route]
    """Alerts of the group that also take one of these routes are in other rows."""


def problem_rows(
    summary: SummaryWriter,
    groups: Mapping[GroupRows, Group],
    receiver_of: Callable[[Route], ReceiverReader | None],
) -> Generator[None, None, dict[Group, ProblemRow]]:
    """Give each spot a row, in steps."""

    @cache
    def size(group: Group) -> int:
        tally = summary.of_group(group.rows)
        return sum(tally[0]) if tally else 0

    @cache
    def drawbacks(route: Route) -> tuple[bool, ...]:
        """What speaks against a route's group as a row, the weightiest first.

        A log of everything may have a group for each alert or one for all, and an escalation may serve many teams.
        """
        receiver = receiver_of(route)
        options = route.options
        escalates = receiver is not None and receiver.min_age_ns > 0
        return receiver is None, escalates, options.group_by_all, "alertname" not in options.group_by

    def choose(candidates: Sequence[Group]) -> Group:
        ranks = [(bool(group.rows.muted_by), drawbacks(group.route)) for group in candidates]
        best_rank = min(ranks)
        best = [group for group, rank in zip(candidates, ranks, strict=True) if rank == best_rank]
        return min((group for group in best if group.labels == best[0].labels), key=size)

    rows: dict[Group, ProblemRow] = {}
    while (spots := summary.find_spots()) is None:
        yield
        summary.begin()
    for looked_at, spot in enumerate(spots, 1):
        if looked_at % STEP_ITEMS == 0:
            yield
        of_spot = [groups[group_rows] for group_rows in spot if group_rows in groups]
        candidates = of_spot if len(of_spot) == 1 else list(filter(size, of_spot))
        if candidates:
            chosen = candidates[0] if len(candidates) == 1 else choose(candidates)
            rows.setdefault(chosen, ProblemRow(chosen, {}, set())).spots[spot] = of_spot
    yield from _merge_into_wider_rows(rows)
    yield from _mark_parts(rows)
    return rows


def _merge_into_wider_rows(rows: dict[Group, ProblemRow]) -> Generator[None]:
    for looked_at, row in enumerate(list(rows.values()), 1):
        if looked_at % STEP_ITEMS == 0:
            yield
        if (wider := _wider_row(row, rows)) is not None:
            wider.spots.update(rows.pop(row.group).spots)


def _mark_parts(rows: Mapping[Group, ProblemRow]) -> Generator[None]:
    all_spots = ((row.group, of_spot) for row in rows.values() for of_spot in row.spots.values())
    for looked_at, (chosen, of_spot) in enumerate(all_spots, 1):
        if looked_at % STEP_ITEMS == 0:
            yield
        for group in of_spot:
            if group is not chosen and group in rows:
                rows[group].without.add(chosen.route)


def _wider_row(row: ProblemRow, rows: Mapping[Group, ProblemRow]) -> ProblemRow | None:
    """Find another row that shows all alerts of this one under the same labels, and not as muted if they are not."""
    for candidate in next(iter(row.spots.values())):
        if candidate is row.group or candidate not in rows or candidate.labels != row.group.labels:
            continue
        if row.group.route.asked_labels - candidate.route.asked_labels - {"severity", *candidate.labels}:
            continue  # The wider group may have the alerts of other teams, which one tap would then acknowledge.
        would_mute = candidate.rows.muted_by and not row.group.rows.muted_by
        if not would_mute and all(candidate in of_spot for of_spot in row.spots.values()):
            return rows[candidate]
    return None

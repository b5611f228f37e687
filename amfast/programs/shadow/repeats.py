"""Compares how often each side has called an integration without news, which is all that a dead man's switch gets.

**Phases need room.** With ``repeat_interval: 4m`` and ``group_interval: 1m``, members whose flushes are out of step
repeat every four minutes between them, while one node may take five. So amfast has to make four of five repeats, less
one at the end of the run. The timers are the cluster's, so that a mistake in the file cannot excuse itself.
"""

from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from amfast.dispatch.route import Route
from amfast.model.labels import Labels
from amfast.model.own_alerts import is_own_alert
from amfast.model.span import Span
from amfast.programs.shadow.observed import Observed, Told
from amfast.programs.shadow.rehearsal import Rehearsed

EVERY_FLUSH: Final = "Every flush repeats if `repeat_interval` equals `group_interval`."
"""The line of docs/differences.md that explains additional repeats."""


class Repeats(NamedTuple):
    """How often each side has repeated one firing to one integration."""

    whom: str
    labels: Labels
    cluster: int
    amfast: int
    are_missing: bool
    is_at_every_flush: bool
    """Whether ``repeat_interval`` equals ``group_interval``, with which Alertmanager repeats half as often."""


def compare_repeats(
    observed: Observed, rehearsed: Rehearsed, watched_routes: Route, other_configs: Sequence[Span]
) -> Iterator[Repeats]:
    """What the cluster has repeated under another configuration does not count."""
    members = max(len(state.members) for _, state in observed.states) or 1
    for (firing, whom), times_ns in observed.repeats.items():
        receiver = whom.rpartition("/")[0]
        timers = [
            route.options
            for route in watched_routes.match(firing.labels)
            if route.options.receiver == receiver
        ]
        if not timers or is_own_alert(firing.labels):
            continue
        repeat_ns = min(options.repeat_interval_ns for options in timers)
        interval_ns = max(options.group_interval_ns for options in timers)
        first_ns = last_ns = firing.told[whom, Told.FIRING]
        by_cluster = 0
        for at_ns in times_ns:
            # A message that comes sooner is a copy from another member.
            if at_ns - last_ns >= repeat_ns and not any(
                since <= at_ns <= until for since, until in other_configs
            ):
                by_cluster, last_ns = by_cluster + 1, at_ns
        by_amfast = max(rehearsed.mentions[firing, whom] - (first_ns >= observed.begin_ns), 0)
        shortest_ns, longest_ns = max(repeat_ns, interval_ns // members), repeat_ns + interval_ns
        if by_cluster:
            are_missing = (by_amfast + 1) * longest_ns < by_cluster * shortest_ns
            yield Repeats(whom, firing.labels, by_cluster, by_amfast, are_missing, repeat_ns == interval_ns)

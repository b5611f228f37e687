"""Shows the groups of twin routes as one, such as those of a route for the day and one for the night."""

from collections import defaultdict
from collections.abc import Sequence
from copy import replace

from amfast.model.alert import NEVER_NS
from amfast.read_side.explain.explanation import ExplainedGroup, ExplainedIntegration


def with_twins_joined(groups: Sequence[ExplainedGroup]) -> tuple[ExplainedGroup, ...]:
    """Of each set of twins keep the one on duty, with the first coming notification of any."""
    by_key: dict[tuple[str, str], list[ExplainedGroup]] = defaultdict(list)
    for group in groups:
        by_key[group.key or group.id, group.receiver].append(group)
    return tuple(map(_joined, by_key.values()))


def _joined(twins: Sequence[ExplainedGroup]) -> ExplainedGroup:
    if len(twins) == 1:
        return twins[0]
    on_duty, *off_duty = sorted(twins, key=_order_of_duty)
    integrations = zip(on_duty.integrations, *[group.integrations for group in off_duty], strict=True)
    return replace(
        on_duty,
        integrations=tuple(min(alike, key=_next_ns) for alike in integrations),
        would_notify_ns=min(filter(None, (group.would_notify_ns for group in twins)), default=None),
    )


def _order_of_duty(group: ExplainedGroup) -> tuple[int, int]:
    """The twin comes first that is on duty, or will be next. Of several, it is the one that waits least."""
    muted_until_ns = max((interval.until_ns or NEVER_NS for interval in group.intervals), default=0)
    return muted_until_ns, group.group_wait_ns


def _next_ns(integration: ExplainedIntegration) -> int:
    return NEVER_NS if integration.next is None else integration.next.at_ns

"""What the on-call features ask of the escalation receivers."""

from amfast.dispatch.dispatcher import Dispatcher
from amfast.model.labels import Labels
from amfast.notify.escalation.group import EscalationGroup
from amfast.notify.pipeline import min_age_of
from amfast.runtime.clock import Clock
from amfast.runtime.slices import batches


def can_escalate(dispatcher: Dispatcher, labels: Labels) -> bool:
    """Whether an alert is routed to a receiver with a ``min_age``."""
    if not any(map(min_age_of, dispatcher.pipelines().values())):
        return False
    return any(min_age_of(dispatcher.pipeline_of(route)) for route in dispatcher.root.match(labels))


async def reschedule_escalations(dispatcher: Dispatcher, clock: Clock) -> None:
    """Have the groups follow episodes that peers know to be older."""
    for groups in batches(list(dispatcher.groups())):
        for group in groups:
            if isinstance(group, EscalationGroup):
                group.on_older_episodes()
        await clock.pause()

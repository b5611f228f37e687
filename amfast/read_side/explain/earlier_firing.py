"""Explains a firing of an alert that has fired again since.

Only the history up to the next start counts. The notification log, the attempts and the mutes of the present are those
of a later firing: with them, a page that was missed at 02:00 would read as sent, because that of 03:00 was.
"""

from collections.abc import Callable
from copy import replace

from amfast.model.timestamp import NS
from amfast.read_side.explain.alert_facts import may_have_moved
from amfast.read_side.explain.evidence import Inquiry
from amfast.read_side.explain.explanation import (
    ExplainedGroup,
    ExplainedIntegration,
    Explanation,
    LastFiring,
)
from amfast.read_side.explain.wording import MOVED, UNANSWERED


async def of_firing(
    latest: Explanation, inquiry: Inquiry, at_ns: int, is_routed: Callable[[str], bool]
) -> Explanation:
    """The explanation of the firing that had begun last at a time. That is ``latest`` unless another has followed."""
    if latest.unknown is not None:
        return latest
    later_ns = at_ns + NS // 1000  # The times of entries are cut to the millisecond.
    again_ns = await inquiry.next_start_ns(latest.labels, latest.fingerprint, later_ns)
    if again_ns is None:
        # The history may have missed a start, or have failed to answer.
        again_ns = latest.firing_ns[0] if latest.firing_ns else 0
        if latest.state == "firing":
            again_ns = latest.starts_at_ns or 0
        if not later_ns <= again_ns <= latest.now_ns:
            return latest
    evidence = await inquiry.of_earlier_firing(latest.labels, at_ns, again_ns)
    _, past = evidence.alerts.get(latest.fingerprint, (latest.labels, LastFiring()))
    doubt = evidence.doubt(past.since_ns or 0, past.ends_at_ns or again_ns)
    return Explanation(
        now_ns=latest.now_ns,
        labels=latest.labels,
        fingerprint=latest.fingerprint,
        state="resolved",
        starts_at_ns=past.starts_at_ns,
        ends_at_ns=past.ends_at_ns,
        silences=(),
        inhibited=None,
        groups=tuple(_group(group, past, doubt, is_routed) for group in latest.groups),
        turn=None,
        past=past,
        ended_by=past.ended_by,
        coverage=evidence.coverage,
        doubt=doubt,
        fired_again_ns=again_ns,
    )


def _group(
    group: ExplainedGroup, past: LastFiring, doubt: str, is_routed: Callable[[str], bool]
) -> ExplainedGroup:
    def recorded(integration: ExplainedIntegration) -> ExplainedIntegration:
        name = group.receiver, integration.name
        is_unrecorded = name not in past.notified and name not in past.named_ns
        own_doubt = doubt
        if name in past.unanswered:
            own_doubt = own_doubt or UNANSWERED
        if may_have_moved(name, past, integration.changed_ns, is_routed):
            own_doubt = own_doubt or MOVED
        return ExplainedIntegration(
            integration.kind,
            integration.index,
            integration.send_resolved,
            last=None,
            next=None,
            attempt=None,
            is_refusing=False,
            has_missed=is_unrecorded and not own_doubt,
            doubt=own_doubt if is_unrecorded else "",
            changed_ns=integration.changed_ns,
        )

    integrations = tuple(map(recorded, group.integrations))
    return replace(group, integrations=integrations, has_alert=False, intervals=(), fallback=None)

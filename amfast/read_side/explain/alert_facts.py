"""What the explainer has gathered about one alert, and how the stored alert, the log and the history fit together."""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from amfast._ext.alerts.table import StoredAlert
from amfast.model.alert import NEVER_NS
from amfast.model.labels import Labels
from amfast.model.silence import Silence
from amfast.model.timestamp import NS
from amfast.read_side.explain import explanation as ex
from amfast.read_side.explain.evidence import Evidence
from amfast.read_side.explain.roles import is_fallback
from amfast.read_side.explain.wording import ON_TIME_NS


class AlertFacts(NamedTuple):
    """The alert that is explained."""

    labels: Labels
    hash: int
    """Its hash in the notification log."""
    is_there: bool
    now_ns: int
    silences: tuple[ex.ExplainedSilence, ...]
    stored: Sequence[Silence]
    """The silences that match and have not expired."""
    is_over: bool = False
    past: ex.LastFiring | None = None
    firing_ns: tuple[int, int] | None = None
    """The start and the end of an alert that is over, if both are known."""
    since_ns: int | None = None
    """From when it may have been notified."""
    evidence: Evidence | None = None
    doubt: str = "the history was not asked"
    """Why the history may lack a notification of it; empty if it cannot."""


def may_have_moved(
    name: tuple[str, str], past: ex.LastFiring, changed_ns: int, is_routed: Callable[[str], bool]
) -> bool:
    """Whether the history may have a page of an integration under another index, or a former name of its receiver."""
    return any(
        (receiver == name[0] or not (is_routed(receiver) or is_fallback((receiver, integration))))
        and integration.partition("[")[0] == name[1].partition("[")[0]
        and (page.at_ns or 0) < changed_ns
        for (receiver, integration), page in past.notified.items()
    )


def is_of_earlier_firing(about: AlertFacts, last: ex.LastNotification | None) -> bool:
    """Whether the last notification was a page from before the last firing arrived."""
    return last is not None and last.fires and (last.at_ns or 0) < last_arrival_ns(about)


def is_of_earlier_episode(about: AlertFacts, name: tuple[str, str], last: ex.LastNotification) -> bool:
    """Whether the log has an alert that is over as firing only because an old resolution was not delivered."""
    if not about.is_over or about.past is None or name in about.past.notified_earlier:
        return False
    return (last.at_ns or 0) < (about.since_ns or 0)


def has_unasked(about: AlertFacts) -> bool:
    """Whether some member could not be asked for its history."""
    return bool(about.evidence and about.evidence.coverage and about.evidence.coverage.unasked)


def would_be_recorded(about: AlertFacts, resolution: ex.LastNotification) -> bool:
    """Whether the history has the end of an alert, and a whole record of the time of a message."""
    if about.evidence is None or about.past is None or about.past.ends_at_ns is None:
        return False
    sent_ns = resolution.at_ns or 0
    coverage = about.evidence.coverage
    is_read = not about.evidence.is_too_short(sent_ns)
    return about.is_over and is_read and coverage is not None and coverage.covers(sent_ns, sent_ns + NS)


def was_only_attempted(past: ex.LastFiring, name: tuple[str, str]) -> bool:
    """Whether a resolution is owed only because an attempt without an answer may have arrived."""
    episodes = list(filter(None, (past, past.previous)))
    was_paged = any(name in episode.notified_first for episode in episodes)
    return not was_paged and any(name in episode.unanswered for episode in episodes)


def last_arrival_ns(about: AlertFacts) -> int:
    """When the last firing of an alert that is over began here. After an expiry, its sender names an earlier start."""
    starts_ns = 0 if about.firing_ns is None else about.firing_ns[0]
    arrived_ns = 0 if about.past is None else about.past.arrived_ns
    return max(starts_ns, arrived_ns)


def is_resolved_late(alert: StoredAlert, past: ex.LastFiring | None) -> bool:
    """Whether a resolution was reported after the recorded end. What a peer hands to a returning node is older."""
    _, _, _, _, (reported_ns, _), _, _ = alert.fields()
    return is_resolved_by_sender(alert) and past is not None and (past.ends_at_ns or NEVER_NS) < reported_ns


def is_resolved_by_sender(alert: StoredAlert) -> bool:
    """Whether the alert's end had already come when it was last reported."""
    _, _, _, _, (reported_ns, _), _, _ = alert.fields()
    return alert.ends_at_ns <= reported_ns


def may_have_been_late(group: ex.ExplainedGroup, starts_ns: int) -> bool:
    """Whether the last notification of an integration came later than a new group would have sent its first."""
    due_ns = starts_ns + max(group.group_wait_ns, group.min_age_ns)
    notifications = filter(None, (integration.last for integration in group.integrations))
    return any((last.at_ns or 0) > due_ns + ON_TIME_NS for last in notifications)


def known_end_ns(alert: StoredAlert | None, past: ex.LastFiring | None) -> int | None:
    """The end of an alert that is over. A node that was away at that time only knows that it has ended since."""
    if alert is None:
        return None
    recorded_ns = None if past is None else past.ends_at_ns
    is_earlier = recorded_ns is not None and alert.starts_at_ns < recorded_ns < alert.ends_at_ns - NS
    has_missed_repeats = alert.is_restored and (recorded_ns or 0) > alert.ends_at_ns
    has_fired_since = past is not None and alert.ends_at_ns + NS < past.arrived_ns <= (recorded_ns or 0)
    is_resolved_later = (
        past is not None and past.ended_by == "sender" and alert.ends_at_ns + NS < (recorded_ns or 0)
    )
    if is_earlier or has_missed_repeats or has_fired_since or is_resolved_later:
        return recorded_ns
    return alert.ends_at_ns

"""Writes explanations as the JSON of the API."""

from amfast.model.duration import format_duration
from amfast.model.timestamp import Time, format_ms
from amfast.notify.reading.forecast import NextNotification
from amfast.notify.reading.health import SeenAttempt
from amfast.read_side.explain import explanation as ex
from amfast.read_side.explain.sentences import sentence, sentences


def as_json(about: ex.Explanation) -> dict[str, object]:
    """The JSON of one alert's explanation."""
    fired_again = {} if about.fired_again_ns is None else {"firedAgainAt": _time(about.fired_again_ns)}
    return {
        "coverage": about.coverage.as_json() if about.coverage else None,
        "endedBy": about.ended_by,
        "endsAt": _time(about.ends_at_ns),
        "fingerprint": about.fingerprint,
        **fired_again,
        "groups": [_group(about, group) for group in about.groups],
        "incidentBeganAt": _time(about.episode_began_ns),
        "inhibitedBy": _inhibited(about.inhibited) if about.inhibited else None,
        "labels": dict(about.labels),
        "lastFiring": _last_firing(about.past) if about.past else None,
        "sentences": sentences(about),
        "silencedBy": [_silence(silence) for silence in about.silences],
        "startsAt": _time(about.starts_at_ns),
        "state": about.state,
        "turn": _turn(about.turn) if about.turn else None,
    }


def _last_firing(past: ex.LastFiring) -> dict[str, object]:
    return {"endsAt": _time(past.ends_at_ns), "startsAt": _time(past.starts_at_ns)}


def _silence(silence: ex.ExplainedSilence) -> dict[str, object]:
    return {
        "acknowledgedAt": _time(silence.acknowledged_at_ns),
        "comment": silence.comment,
        "createdBy": silence.created_by,
        "endsAt": _time(silence.ends_at_ns),
        "id": silence.id,
        "startsAt": _time(silence.starts_at_ns),
    }


def _inhibited(inhibited: ex.ExplainedInhibition) -> dict[str, object]:
    return {
        "equal": list(inhibited.equal),
        "fingerprint": inhibited.fingerprint,
        "labels": dict(inhibited.labels),
        "name": inhibited.rule,
        "sourceMatchers": [str(matcher) for matcher in inhibited.source],
        "targetMatchers": [str(matcher) for matcher in inhibited.target],
    }


def _turn(turn: ex.Turn) -> dict[str, object]:
    return {
        "after": [{"address": member.address, "name": member.name} for member in turn.before],
        "node": turn.node.name,
        "settled": turn.is_settled,
        "wait": format_duration(turn.wait_ns),
    }


def _group(about: ex.Explanation, group: ex.ExplainedGroup) -> dict[str, object]:
    fields: dict[str, object] = {
        "fallback": _fallback(group.fallback) if group.fallback else None,
        "flushing": group.is_flushing,
        "foreseenUntil": _time(group.foreseen_until_ns),
        "groupInterval": format_duration(group.group_interval_ns),
        "groupWait": format_duration(group.group_wait_ns),
        "id": group.id if group.is_there else None,
        "integrations": [_integration(about, group, integration) for integration in group.integrations],
        "labels": dict(group.labels),
        "lastFlush": _time(group.flushed_at_ns),
        "matchers": [str(matcher) for matcher in group.matchers],
        "minAge": format_duration(group.min_age_ns) if group.min_age_ns else None,
        "mutedBy": [
            {"active": interval.is_active, "endsAt": _time(interval.until_ns), "name": interval.name}
            for interval in group.intervals
        ],
        "nextFlush": _time(group.due_at_ns),
        "receiver": {"name": group.receiver},
        "refusedBy": [
            {
                "matchers": [str(matcher) for matcher in refusal.matchers],
                "mismatch": str(refusal.mismatch),
                "receiver": {"name": refusal.receiver},
            }
            for refusal in group.refusals
        ],
        "repeatInterval": format_duration(group.repeat_interval_ns),
    }
    if about.is_other_time:
        fields["wouldNotifyAt"] = _time(group.would_notify_ns)
    return fields


def _fallback(fallback: ex.ExplainedFallback) -> dict[str, object]:
    return {
        "after": format_duration(fallback.after_ns),
        "dueAt": _time(fallback.due_at_ns),
        "failingSince": _time(fallback.failing_since_ns),
        "receiver": {"name": fallback.receiver},
    }


def _integration(
    about: ex.Explanation, group: ex.ExplainedGroup, integration: ex.ExplainedIntegration
) -> dict[str, object]:
    return {
        "attempt": _attempt(integration.attempt) if integration.attempt else None,
        "index": integration.index,
        "lastTold": _last_notification(integration.last) if integration.last else None,
        "name": integration.kind,
        "nextTold": _next_notification(integration.next) if integration.next else None,
        "notKnown": integration.doubt or None,
        "sendResolved": integration.send_resolved,
        "sentence": sentence(about, group, integration),
    }


def _attempt(attempt: SeenAttempt) -> dict[str, object]:
    return {
        "error": attempt.error,
        "next": _time(attempt.next_at_ns),
        "startedAt": _time(attempt.began_at_ns),
        "underWay": attempt.is_in_flight,
    }


def _last_notification(last: ex.LastNotification) -> dict[str, object]:
    fields: dict[str, object] = {"at": _time(last.at_ns), "state": _state(fires=last.fires)}
    if last.node:
        fields["node"] = last.node
    if last.is_cut:
        fields["cut"] = True
    if last.warning:
        fields["warning"] = last.warning
    return fields


def _next_notification(coming: NextNotification) -> dict[str, object]:
    return {
        "at": _time(coming.at_ns),
        "earliest": _time(coming.earliest_ns or coming.at_ns),
        "reason": coming.reason,
        "state": _state(fires=coming.fires),
    }


def _state(*, fires: bool) -> str:
    return "firing" if fires else "resolved"


def _time(time_ns: int | None) -> str | None:
    return None if time_ns is None else format_ms(Time(time_ns))

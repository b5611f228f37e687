"""Writes explanations as the JSON of the API."""

from __future__ import annotations

from amfast.explain import explanation as ex
from amfast.explain.sentences import sentence, sentences
from amfast.model.duration import format_duration
from amfast.model.timestamp import Time, format_ms


def as_json(about: ex.Explanation) -> dict[str, object]:
    """The JSON of one alert's explanation."""
    return {
        "coverage": about.coverage and about.coverage.as_json(),
        "endedBy": about.ended_by,
        "endsAt": _time(about.ends_at_ns),
        "fingerprint": about.fingerprint,
        "groups": [_group(about, group) for group in about.groups],
        "incidentBeganAt": _time(about.incident_began_ns),
        "inhibitedBy": about.inhibited and _inhibited(about.inhibited),
        "labels": dict(about.labels),
        "lastFiring": about.past
        and {"endsAt": _time(about.past.ends_at_ns), "startsAt": _time(about.past.starts_at_ns)},
        "sentences": sentences(about),
        "silencedBy": [_silence(silence) for silence in about.silences],
        "startsAt": _time(about.starts_at_ns),
        "state": about.state,
        "turn": about.turn and _turn(about.turn),
    }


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
        "node": turn.name,
        "settled": turn.is_settled,
        "wait": format_duration(turn.wait_ns),
    }


def _group(about: ex.Explanation, group: ex.ExplainedGroup) -> dict[str, object]:
    return {
        "fallback": group.fallback and _fallback(group.fallback),
        "flushing": group.is_flushing,
        "foreseenUntil": _time(group.foreseen_until_ns),
        "groupInterval": format_duration(group.group_interval_ns),
        "groupWait": format_duration(group.group_wait_ns),
        "id": group.id if group.is_there else None,
        "integrations": [_integration(about, group, one) for one in group.integrations],
        "labels": dict(group.labels),
        "lastFlush": _time(group.flushed_at_ns),
        "matchers": [str(matcher) for matcher in group.matchers],
        "minAge": format_duration(group.min_age_ns) if group.min_age_ns else None,
        "mutedBy": [
            {"active": one.is_active, "endsAt": _time(one.until_ns), "name": one.name}
            for one in group.intervals
        ],
        "nextFlush": _time(group.due_at_ns),
        "receiver": {"name": group.receiver},
        "refusedBy": [
            {
                "matchers": [str(matcher) for matcher in one.matchers],
                "mismatch": str(one.mismatch),
                "receiver": {"name": one.receiver},
            }
            for one in group.refusals
        ],
        "repeatInterval": format_duration(group.repeat_interval_ns),
        **({"wouldNotifyAt": _time(group.would_notify_ns)} if about.is_other_time else {}),
    }


def _fallback(fallback: ex.ExplainedFallback) -> dict[str, object]:
    return {
        "after": format_duration(fallback.after_ns),
        "dueAt": _time(fallback.due_at_ns),
        "failingSince": _time(fallback.failing_since_ns),
        "receiver": {"name": fallback.receiver},
    }


def _integration(
    about: ex.Explanation, group: ex.ExplainedGroup, one: ex.ExplainedIntegration
) -> dict[str, object]:
    last, coming, attempt = one.last, one.next, one.attempt
    return {
        "attempt": attempt
        and {
            "error": attempt.error,
            "next": _time(attempt.next_at_ns),
            "startedAt": _time(attempt.began_at_ns),
            "underWay": attempt.is_under_way,
        },
        "index": one.index,
        "lastTold": last
        and {"at": _time(last.at_ns), "state": _state(fires=last.fires)}
        | ({"node": last.node} if last.node else {})
        | ({"cut": True} if last.is_cut else {})
        | ({"warning": last.warning} if last.warning else {}),
        "name": one.kind,
        "nextTold": coming
        and {
            "at": _time(coming.at_ns),
            "earliest": _time(coming.earliest_ns or coming.at_ns),
            "reason": coming.reason,
            "state": _state(fires=coming.fires),
        },
        "notKnown": one.doubt or None,
        "sendResolved": one.send_resolved,
        "sentence": sentence(about, group, one),
    }


def _state(*, fires: bool) -> str:
    return "firing" if fires else "resolved"


def _time(time_ns: int | None) -> str | None:
    return None if time_ns is None else format_ms(Time(time_ns))

"""Fills the messages of recorded events (docs/development/alertmanager/storage.md, Events)."""

import hashlib
from collections.abc import Callable, Iterable
from functools import lru_cache
from itertools import chain
from typing import Any, Final

from amfast._ext.alerts.fingerprint import alert_hash
from amfast.events import (
    AlertCreated,
    AlertGrouped,
    AlertResolved,
    Event,
    GroupInfo,
    InhibitionMuted,
    Notified,
    SilenceCreated,
    SilenceMuted,
    SilenceUpdated,
    Started,
    Stopped,
)
from amfast.matching.matcher import Matcher, MatcherError, MatchType
from amfast.model.alert import Alert
from amfast.model.silence import MatcherSpec, Silence
from amfast.telemetry.recorder.event_forms import EventForm, Tree, present
from amfast.telemetry.recorder.event_schema import MATCH_TYPES, REASONS


def kind_of(event: Event) -> str:
    """Return the kind of an event, as metrics name it: ``alert_created`` and so on."""
    return _KINDS[type(event)][0]


def written(event: Event, at_ns: int, instance: str, position: int, form: EventForm) -> bytes:
    """Return an event with its time, its host and the node's position in the cluster. Raises ValueError."""
    _, name, build = _KINDS[type(event)]
    envelope = {
        form.time_field: form.time(at_ns),
        "instance": instance,
        "data": {name: present(build(event, at_ns, form))},
        "clusterPosition": form.int64(position) if position and form.is_v2 else position,
    }
    return form.write(present(envelope))


def _started(event: Started, _at_ns: int, _form: EventForm) -> Tree:
    return {"version": event.version, "buildContext": event.build_context}


def _stopped(_event: Stopped, _at_ns: int, _form: EventForm) -> Tree:
    return {}


def _created(event: AlertCreated, at_ns: int, form: EventForm) -> Tree:
    return {"alert": _alert(event.alert, at_ns, form)}


def _of_group(event: AlertGrouped | AlertResolved, at_ns: int, form: EventForm) -> Tree:
    return {"alert": _grouped(event.alert, at_ns, form), "groupInfo": _group(event.group, form)}


def _notified(event: Notified, at_ns: int, form: EventForm) -> Tree:
    alerts, (firing, resolved, muted) = _as_in_v2(event) if form.is_v2 else _as_in_v1(event)
    return {
        "alerts": [_grouped(alert, at_ns, form) for alert in alerts],
        "firingAlerts": [_alert_id(number, form) for number in firing],
        "resolvedAlerts": [_alert_id(number, form) for number in resolved],
        "mutedAlerts": [_alert_id(number, form) for number in muted],
        "groupInfo": _group(event.group, form),
        "repeatInterval": form.duration(event.repeat_interval_ns),
        "reason": REASONS.get(event.reason),
        "flushId": event.flush_id and form.int64(event.flush_id),
        "integration": present({"name": event.integration, "index": event.index and form.int64(event.index)}),
    }


def _as_in_v1(event: Notified) -> tuple[Iterable[Alert], list[Iterable[int]]]:
    """Return the notified alerts, and the hashes of the firing, the resolved and the muted ones."""
    return event.alerts, [event.firing, event.resolved, event.muted]


def _as_in_v2(event: Notified) -> tuple[Iterable[Alert], list[Iterable[int]]]:
    """Return the flush's alerts, the muted ones last, and the fingerprints of the firing, resolved and muted ones."""
    # The notified alerts win, because one that has ended unnotified is sent as firing.
    passed = {alert_hash(alert.labels): alert for alert in chain(event.passed, event.alerts)}
    among = {alert_hash(alert.labels): alert for alert in event.muted_among}
    muted = {label_hash: among[label_hash] for label_hash in event.muted if label_hash in among}
    return (passed | muted).values(), [
        [alerts[label_hash].fingerprint for label_hash in hashes if label_hash in alerts]
        for hashes, alerts in ((event.firing, passed), (event.resolved, passed), (muted, muted))
    ]


def _of_silence(event: SilenceCreated | SilenceUpdated, _at_ns: int, form: EventForm) -> Tree:
    return {"silence": _silence(event.silence, form)}


def _silence_muted(event: SilenceMuted, _at_ns: int, form: EventForm) -> Tree:
    return {"silence": _silence(event.silence, form), "mutedAlert": _muted(event, form)}


def _inhibition_muted(event: InhibitionMuted, _at_ns: int, form: EventForm) -> Tree:
    rule = {
        "sourceMatchers": _matchers(event.source_matchers),
        "targetMatchers": _matchers(event.target_matchers),
        "equalLabels": sorted(event.equal),
        "name": event.rule,
    }
    return {
        "inhibitRules": [present(rule)],
        "mutedAlert": _muted(event, form),
        "inhibitingFingerprints": [form.int64(event.source)],
    }


_KINDS: Final[dict[type[Event], tuple[str, str, Callable[[Any, int, EventForm], Tree]]]] = {
    Started: ("alertmanager_startup_event", "alertmanagerStartupEvent", _started),
    Stopped: ("alertmanager_shutdown_event", "alertmanagerShutdownEvent", _stopped),
    AlertCreated: ("alert_created", "alertCreated", _created),
    AlertGrouped: ("alert_grouped", "alertGrouped", _of_group),
    AlertResolved: ("alert_resolved", "alertResolved", _of_group),
    Notified: ("notification", "notification", _notified),
    SilenceCreated: ("silence_created", "silenceCreated", _of_silence),
    SilenceUpdated: ("silence_updated", "silenceUpdated", _of_silence),
    SilenceMuted: ("silence_muted_alert", "silenceMutedAlert", _silence_muted),
    InhibitionMuted: ("inhibition_muted_alert", "inhibitionMutedAlert", _inhibition_muted),
}


def _alert(alert: Alert, at_ns: int, form: EventForm) -> Tree:
    fields = {
        "fingerprint": alert.fingerprint and form.int64(alert.fingerprint),
        "name": alert.name,
        "labels": form.labels(alert.labels),
        "annotations": form.labels(alert.annotations),
        "startsAt": form.time(alert.starts_at.ns),
        "endsAt": form.time(alert.ends_at.ns),
        "resolved": alert.resolved_at(at_ns),
    }
    return present(fields)


def _grouped(alert: Alert, at_ns: int, form: EventForm) -> Tree:
    number = alert.fingerprint if form.is_v2 else alert_hash(alert.labels)
    return _alert_id(number, form) | {"details": _alert(alert, at_ns, form)}


def _alert_id(number: int, form: EventForm) -> Tree:
    return {"fingerprint" if form.is_v2 else "hash": form.int64(number)} if number else {}


def _group(group: GroupInfo, form: EventForm) -> Tree:
    fields = {
        "groupKey": group.key,
        "groupLabels": form.labels(dict(sorted(group.labels.items()))),
        "groupId": hashlib.sha256(group.key.encode()).hexdigest(),
        "receiverName": group.receiver,
        "matchers": _matchers(group.matchers),
        "groupUuid": group.uuid,
    }
    return present(fields)


def _muted(event: SilenceMuted | InhibitionMuted, form: EventForm) -> Tree:
    return present(
        {
            "labels": form.labels(event.labels),
            "fingerprint": event.fingerprint and form.int64(event.fingerprint),
        }
    )


def _silence(silence: Silence, form: EventForm) -> Tree:
    sets = [[_spec(spec) for spec in specs] for specs in silence.matcher_sets]
    fields = {
        "id": silence.id,
        "matchers": sets[0] if sets else [],
        "annotations": form.labels(silence.annotations) if form.is_v2 else None,
        "startsAt": form.time(silence.starts_at_ns),
        "endsAt": form.time(silence.ends_at_ns),
        "updatedAt": form.time(silence.updated_at_ns),
        "createdBy": silence.created_by,
        "comment": silence.comment,
        "matcherSets": [present({"matchers": matchers}) for matchers in sets],
    }
    return present(fields)


def _matchers(matchers: Iterable[Matcher]) -> list[Tree]:
    return [_matcher(matcher) for matcher in matchers]


def _matcher(matcher: Matcher) -> Tree:
    kind = MATCH_TYPES[matcher.type]
    return present({"type": kind, "name": matcher.name, "pattern": matcher.value, "rendered": str(matcher)})


@lru_cache(1024)
def _spec(spec: MatcherSpec) -> Tree:
    """Return the message for a matcher of a silence. A silence from a peer may have an invalid matcher."""
    try:
        return _matcher(Matcher(MatchType(spec.type), spec.name, spec.pattern))
    except MatcherError, ValueError:
        return present({"type": MATCH_TYPES.get(spec.type), "name": spec.name, "pattern": spec.pattern})

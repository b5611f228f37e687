"""Defines the messages of recorded events, and fills them (docs/development/alertmanager/storage.md, Events)."""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Iterable, Mapping
from functools import lru_cache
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
from amfast.model.labels import Labels
from amfast.model.silence import MatcherSpec, Silence
from amfast.telemetry.recorder.protobuf_json import (
    BOOL,
    DURATION,
    INT64,
    LABELS,
    MAP,
    TEXT,
    TIME,
    UINT32,
    Enumeration,
    ProtoField,
    ProtoKind,
    ProtoMessage,
    Tree,
)

_MATCHER_TYPES: Final = {
    MatchType.EQUAL: "TYPE_EQUAL",
    MatchType.REGEXP: "TYPE_REGEXP",
    MatchType.NOT_EQUAL: "TYPE_NOT_EQUAL",
    MatchType.NOT_REGEXP: "TYPE_NOT_REGEXP",
}
_NO_TYPE: Final = "TYPE_UNSPECIFIED"
_REASONS: Final = {
    "first notification": "NOTIFY_REASON_FIRST_NOTIFICATION",
    "new alerts added": "NOTIFY_REASON_NEW_ALERTS_IN_GROUP",
    "some alerts resolved": "NOTIFY_REASON_NEW_RESOLVED_ALERTS",
    "all alerts resolved": "NOTIFY_REASON_ALL_ALERTS_RESOLVED",
    "repeat interval elapsed": "NOTIFY_REASON_REPEAT_INTERVAL_ELAPSED",
}
"""The entries are in the order of their protobuf numbers, because the enumeration is built from them."""
_NO_REASON: Final = "NOTIFY_REASON_UNSPECIFIED"

_MATCHER: Final = ProtoMessage(
    ProtoField(1, "type", Enumeration(_NO_TYPE, *_MATCHER_TYPES.values())),
    ProtoField(2, "name", TEXT),
    ProtoField(3, "pattern", TEXT),
    ProtoField(4, "rendered", TEXT),
)
_MATCHER_SET: Final = ProtoMessage(ProtoField(1, "matchers", _MATCHER, is_list=True))
_RULE: Final = ProtoMessage(
    ProtoField(1, "sourceMatchers", _MATCHER, is_list=True),
    ProtoField(2, "targetMatchers", _MATCHER, is_list=True),
    ProtoField(3, "equalLabels", TEXT, is_list=True),
    ProtoField(4, "name", TEXT),
)


def _silence_message(*annotations: ProtoField) -> ProtoMessage:
    return ProtoMessage(
        ProtoField(1, "id", TEXT),
        ProtoField(2, "matchers", _MATCHER, is_list=True),
        *annotations,
        ProtoField(4, "startsAt", TIME),
        ProtoField(5, "endsAt", TIME),
        ProtoField(6, "updatedAt", TIME),
        ProtoField(7, "createdBy", TEXT),
        ProtoField(8, "comment", TEXT),
        ProtoField(9, "matcherSets", _MATCHER_SET, is_list=True),
    )


def _envelope(labels: ProtoKind, alert_id: str, silence: ProtoMessage, position: ProtoKind) -> ProtoMessage:
    """Return the message that holds an event with its time, its host and the node's position in the cluster."""
    alert = ProtoMessage(
        ProtoField(1, "fingerprint", INT64),
        ProtoField(2, "name", TEXT),
        ProtoField(3, "labels", labels),
        ProtoField(4, "annotations", labels),
        ProtoField(5, "startsAt", TIME),
        ProtoField(6, "endsAt", TIME),
        ProtoField(7, "resolved", BOOL),
    )
    grouped = ProtoMessage(ProtoField(1, alert_id, INT64), ProtoField(2, "details", alert))
    group = ProtoMessage(
        ProtoField(1, "groupKey", TEXT),
        ProtoField(2, "groupLabels", labels),
        ProtoField(3, "groupId", TEXT),
        ProtoField(4, "receiverName", TEXT),
        ProtoField(5, "matchers", _MATCHER, is_list=True),
        ProtoField(6, "groupUuid", TEXT),
    )
    of_group = ProtoMessage(ProtoField(1, "alert", grouped), ProtoField(2, "groupInfo", group))
    notification = ProtoMessage(
        ProtoField(1, "alerts", grouped, is_list=True),
        ProtoField(2, "firingAlerts", grouped, is_list=True),
        ProtoField(3, "resolvedAlerts", grouped, is_list=True),
        ProtoField(4, "mutedAlerts", grouped, is_list=True),
        ProtoField(5, "groupInfo", group),
        ProtoField(6, "repeatInterval", DURATION),
        ProtoField(7, "reason", Enumeration(_NO_REASON, *_REASONS.values())),
        ProtoField(8, "flushId", INT64),
        ProtoField(
            9, "integration", ProtoMessage(ProtoField(1, "name", TEXT), ProtoField(2, "index", INT64))
        ),
    )
    of_silence = ProtoField(1, "silence", silence)
    muted = ProtoField(
        2, "mutedAlert", ProtoMessage(ProtoField(1, "labels", labels), ProtoField(2, "fingerprint", INT64))
    )
    inhibited = ProtoMessage(
        ProtoField(1, "inhibitRules", _RULE, is_list=True),
        muted,
        ProtoField(3, "inhibitingFingerprints", INT64, is_list=True),
    )
    data = ProtoMessage(
        ProtoField(
            1,
            "alertmanagerStartupEvent",
            ProtoMessage(ProtoField(1, "version", TEXT), ProtoField(2, "buildContext", TEXT)),
        ),
        ProtoField(2, "alertmanagerShutdownEvent", ProtoMessage()),
        ProtoField(3, "alertCreated", ProtoMessage(ProtoField(1, "alert", alert))),
        ProtoField(4, "alertResolved", of_group),
        ProtoField(5, "alertGrouped", of_group),
        ProtoField(6, "notification", notification),
        ProtoField(7, "silenceCreated", ProtoMessage(of_silence)),
        ProtoField(8, "silenceUpdated", ProtoMessage(of_silence)),
        ProtoField(9, "silenceMutedAlert", ProtoMessage(of_silence, muted)),
        ProtoField(10, "inhibitionMutedAlert", inhibited),
    )
    return ProtoMessage(
        ProtoField(1, "@timestamp", TIME),
        ProtoField(2, "instance", TEXT),
        ProtoField(3, "data", data),
        ProtoField(4, "clusterPosition", position),
    )


V1: Final = _envelope(LABELS, "hash", _silence_message(), UINT32)
"""Outputs without a name write this schema, which is that of Alertmanager 0.34."""
V2: Final = _envelope(MAP, "fingerprint", _silence_message(ProtoField(3, "annotations", MAP)), INT64)
"""Outputs with a name write ``events/v2`` of Alertmanager 0.35."""


def kind_of(event: Event) -> str:
    """Return the kind of an event, as metrics name it: ``alert_created`` and so on."""
    return _KINDS[type(event)][0]


def data_of(event: Event, at_ns: int, schema: ProtoMessage) -> Tree:
    """Return the field ``data`` for an event that was recorded at ``at_ns``."""
    _, name, build = _KINDS[type(event)]
    if schema is V2 and isinstance(event, Notified):
        build = _notified_v2
    return {name: build(event, at_ns)}


def _started(event: Started, _at_ns: int) -> Tree:
    return {"version": event.version, "buildContext": event.build_context}


def _stopped(_event: Stopped, _at_ns: int) -> Tree:
    return {}


def _created(event: AlertCreated, at_ns: int) -> Tree:
    return {"alert": _alert(event.alert, at_ns)}


def _of_group(event: AlertGrouped | AlertResolved, at_ns: int) -> Tree:
    return {"alert": _grouped(event.alert, at_ns), "groupInfo": _group(event.group)}


def _notified(event: Notified, at_ns: int) -> Tree:
    return {
        "alerts": [_grouped(alert, at_ns) for alert in event.alerts],
        "firingAlerts": _hashes(event.firing),
        "resolvedAlerts": _hashes(event.resolved),
        "mutedAlerts": _hashes(event.muted),
        "groupInfo": _group(event.group),
        "repeatInterval": event.repeat_interval_ns,
        "reason": _REASONS.get(event.reason, _NO_REASON),
        "flushId": event.flush_id,
        "integration": {"name": event.integration, "index": event.index},
    }


def _notified_v2(event: Notified, at_ns: int) -> Tree:
    """List the notified and the muted alerts with their details, and say by fingerprint which are which."""
    tree = _notified(event, at_ns)
    notified = {entry["hash"]: entry for entry in tree["alerts"]}
    hashes = frozenset(event.muted)
    muted = {
        label_hash: _grouped(alert, at_ns)
        for alert in event.muted_among
        if (label_hash := alert_hash(alert.labels)) in hashes
    }
    muted = dict(sorted(muted.items()))
    return {
        **tree,
        "alerts": list((notified | muted).values()),
        "firingAlerts": _fingerprints(event.firing, notified),
        "resolvedAlerts": _fingerprints(event.resolved, notified),
        "mutedAlerts": _fingerprints(muted, muted),
    }


def _fingerprints(hashes: Iterable[int], alerts: Mapping[int, Tree]) -> list[Tree]:
    return [
        {"fingerprint": alerts[label_hash]["fingerprint"]} for label_hash in hashes if label_hash in alerts
    ]


def _of_silence(event: SilenceCreated | SilenceUpdated, _at_ns: int) -> Tree:
    return {"silence": _silence(event.silence)}


def _silence_muted(event: SilenceMuted, _at_ns: int) -> Tree:
    return {"silence": _silence(event.silence), "mutedAlert": _muted(event.labels, event.fingerprint)}


def _inhibition_muted(event: InhibitionMuted, _at_ns: int) -> Tree:
    rule = {
        "sourceMatchers": _matchers(event.source_matchers),
        "targetMatchers": _matchers(event.target_matchers),
        "equalLabels": sorted(event.equal),
        "name": event.rule,
    }
    return {
        "inhibitRules": [rule],
        "mutedAlert": _muted(event.labels, event.fingerprint),
        "inhibitingFingerprints": [event.source],
    }


_KINDS: Final[dict[type[Event], tuple[str, str, Callable[[Any, int], Tree]]]] = {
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


def _alert(alert: Alert, at_ns: int) -> Tree:
    return {
        "fingerprint": alert.fingerprint,
        "name": alert.name,
        "labels": alert.labels,
        "annotations": alert.annotations,
        "startsAt": alert.starts_at.ns,
        "endsAt": alert.ends_at.ns,
        "resolved": alert.resolved_at(at_ns),
    }


def _grouped(alert: Alert, at_ns: int) -> Tree:
    return {
        "hash": alert_hash(alert.labels),
        "fingerprint": alert.fingerprint,
        "details": _alert(alert, at_ns),
    }


def _hashes(hashes: Iterable[int]) -> list[Tree]:
    return [{"hash": label_hash} for label_hash in hashes]


def _group(group: GroupInfo) -> Tree:
    return {
        "groupKey": group.key,
        "groupLabels": dict(sorted(group.labels.items())),
        "groupId": hashlib.sha256(group.key.encode()).hexdigest(),
        "receiverName": group.receiver,
        "matchers": _matchers(group.matchers),
        "groupUuid": group.uuid,
    }


def _muted(labels: Labels, fingerprint: int) -> Tree:
    return {"labels": labels, "fingerprint": fingerprint}


def _silence(silence: Silence) -> Tree:
    sets = [[_spec(spec) for spec in specs] for specs in silence.matcher_sets]
    return {
        "id": silence.id,
        "matchers": sets[0] if sets else [],
        "annotations": silence.annotations,
        "startsAt": silence.starts_at_ns,
        "endsAt": silence.ends_at_ns,
        "updatedAt": silence.updated_at_ns,
        "createdBy": silence.created_by,
        "comment": silence.comment,
        "matcherSets": [{"matchers": matchers} for matchers in sets],
    }


def _matchers(matchers: Iterable[Matcher]) -> list[Tree]:
    return [_matcher(matcher) for matcher in matchers]


def _matcher(matcher: Matcher) -> Tree:
    return {
        "type": _MATCHER_TYPES[matcher.type],
        "name": matcher.name,
        "pattern": matcher.value,
        "rendered": str(matcher),
    }


@lru_cache(1024)
def _spec(spec: MatcherSpec) -> Tree:
    """Return the message for a matcher of a silence. A silence from a peer may have an invalid matcher."""
    try:
        return _matcher(Matcher(MatchType(spec.type), spec.name, spec.pattern))
    except MatcherError, ValueError:
        type_name = _MATCHER_TYPES.get(spec.type, _NO_TYPE)  # type: ignore[call-overload]
        return {"type": type_name, "name": spec.name, "pattern": spec.pattern}

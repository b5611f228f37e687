"""Joins this node's explanations with those of the other members, which are the JSON of the API."""

import json
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Final, Literal

from msgspec import Struct, convert

from amfast.matching.matcher import Matcher
from amfast.model.timestamp import NS, parse_rfc3339
from amfast.model.wire import Natural
from amfast.notify.reading.health import SeenAttempt
from amfast.read_side.explain.sentences import attempt_elsewhere
from amfast.read_side.explain.wording import UNANSWERED, denial_of, doubt_of, doubts_last, listed, moment

_EARLIER_NS: Final = 60 * NS
"""Another node's time of a notification is named if it is earlier by more than this."""
_ESCALATION_EARLIER_NS: Final = 15 * NS
"""People take the time of an escalation for their deadline, so a smaller difference matters there."""


class MemberView(Struct, frozen=True):
    """What one node answers by itself: how many alerts match, and the explanations of some."""

    total: Natural
    alerts: list[Any]
    """These are passed on to the client as they are."""


def for_members(view: MemberView) -> MemberView:
    """Leave out the explanations of labels that no alert has, which a member makes itself."""
    return MemberView(view.total, [alert for alert in view.alerts if alert["state"] != "absent"])


class _Joinable(Struct, frozen=True):
    """The fields by which a member's explanation is joined with others."""

    fingerprint: str
    state: Literal["firing", "resolved"]
    labels: dict[str, str]
    sentences: list[str]


def check(view: MemberView) -> None:
    """Raise for a member's view the errors of :data:`amfast.model.members.NONSENSE` that joining it would."""
    convert(view.alerts, list[_Joinable])
    for alert, copy in zip(view.alerts, json.loads(json.dumps(view.alerts, allow_nan=False)), strict=True):
        list(_differences(copy, "", alert))


def ended_elsewhere(own_view: MemberView, peer_views: Mapping[str, MemberView]) -> list[dict[str, str]]:
    """Return the labels of the ended alerts that other nodes explain, and that this one is known to lack."""
    if len(own_view.alerts) < own_view.total:
        return []
    explained = {alert["fingerprint"] for alert in own_view.alerts}
    ended = {
        alert["fingerprint"]: alert["labels"]
        for view in peer_views.values()
        for alert in view.alerts
        if alert["state"] == "resolved" and alert["fingerprint"] not in explained
    }
    return [labels for _, labels in sorted(ended.items())]


def merged(
    name: str,
    own_view: MemberView,
    peer_views: Mapping[str, MemberView],
    matchers: Sequence[Matcher],
    limit: int,
) -> tuple[int, list[Any]]:
    """Return how many alerts match in the cluster, as far as that can be known, and the explanations of some."""
    by_fingerprint = {
        alert["fingerprint"]: alert | {"node": name}
        for alert in own_view.alerts
        if alert["state"] != "absent"
    }
    remembered = {alert["fingerprint"]: alert for alert in own_view.alerts if alert["lastFiring"]}
    has_all = len(by_fingerprint) >= own_view.total
    total = own_view.total
    for node, view in sorted(peer_views.items()):
        for peer_alert in view.alerts:
            if (alert := by_fingerprint.get(peer_alert["fingerprint"])) is not None:
                differences = list(_differences(alert, node, peer_alert))
                alert["sentences"] = doubts_last(dict.fromkeys([*alert["sentences"], *differences]))
            elif has_all and peer_alert["state"] == "resolved" and peer_alert["fingerprint"] in remembered:
                # This node has read the history of the whole cluster, and the other has not.
                total += 1
                alert = by_fingerprint[peer_alert["fingerprint"]] = remembered[peer_alert["fingerprint"]] | {
                    "node": name
                }
                attempts = list(_attempts(alert, node, peer_alert))
                alert["sentences"] = doubts_last([*alert["sentences"], *attempts])
            elif has_all:
                total += 1
                source = f"This is the answer of {node}, as {name} does not have this alert."
                by_fingerprint[peer_alert["fingerprint"]] = peer_alert | {
                    "node": node,
                    "sentences": doubts_last([*peer_alert["sentences"], source]),
                }
    if not by_fingerprint:
        return own_view.total, [alert | {"node": name} for alert in own_view.alerts]
    labels = {matcher.name: matcher.value for matcher in matchers if matcher.value}
    are_equalities = all(not matcher.negative and matcher.pattern is None for matcher in matchers)
    if are_equalities and (
        exact := [alert for alert in by_fingerprint.values() if alert["labels"] == labels]
    ):
        return 1, exact[:1]
    in_order = sorted(
        by_fingerprint.values(), key=lambda alert: (alert["state"] != "firing", alert["fingerprint"])
    )
    return max([total, *(view.total for view in peer_views.values())]), in_order[:limit]


def _differences(alert: Any, node: str, peer_alert: Any) -> Iterator[str]:  # noqa: ANN401 - JSON
    """Yield sentences on what another node knows of an alert."""
    if (peer_alert["state"] == "firing") != (alert["state"] == "firing"):
        state = "still fires" if peer_alert["state"] == "firing" else "has ended"
        yield f"At {node} it {state}."
    yield from _attempts(alert, node, peer_alert)
    yield from _earlier_notifications(alert, node, peer_alert)


def _earlier_notifications(alert: Any, node: str, peer_alert: Any) -> Iterator[str]:  # noqa: ANN401 - JSON
    """Yield a sentence where another node's group flushes first, as it may after one of the nodes was replaced."""
    escalation_receivers = {group["receiver"]["name"] for group in alert["groups"] if group.get("minAge")}
    integrations = dict(_integrations(alert))
    for key, peer_integration in _integrations(peer_alert):
        integration = integrations.get(key)
        if not (integration and integration["nextTold"] and peer_integration["nextTold"]):
            continue
        if bool(integration["lastTold"]) != bool(peer_integration["lastTold"]):
            continue  # One of the two means a first notification, and the other a repeat.
        own_ns = parse_rfc3339(integration["nextTold"]["at"]).ns
        peer_ns = parse_rfc3339(peer_integration["nextTold"]["at"]).ns
        is_escalation = key[0] in escalation_receivers and not integration["lastTold"]
        margin_ns = _ESCALATION_EARLIER_NS if is_escalation else _EARLIER_NS
        if peer_ns < own_ns - margin_ns:
            yield f"{node} expects to notify {key[0]} earlier, at {moment(peer_ns)}."


def _attempts(alert: Any, node: str, peer_alert: Any) -> Iterator[str]:  # noqa: ANN401 - JSON
    """Yield sentences on the attempts of another node, and add those to the integrations."""
    integrations = dict(_integrations(alert))
    for key, integration in _integrations(peer_alert):
        if (attempt := integration["attempt"]) is None:
            continue
        full_name = f"{key[0]}/{integration['name']}[{integration['index']}]"
        earlier_attempts = list(integrations.get(key, {}).get("otherAttempts", ()))
        if key in integrations:
            integrations[key].setdefault("otherAttempts", []).append(attempt | {"node": node})
            if attempt["underWay"] and alert["state"] == "firing":
                _doubt(alert, integrations[key], full_name)
            elif attempt["underWay"]:
                _doubt_past(alert, integrations[key], full_name)
        alike = [other for other in earlier_attempts if _fail_alike(other, attempt)]
        if alike:
            replaced = _attempts_in_words(full_name, alike)
            alert["sentences"] = [text for text in alert["sentences"] if text != replaced]
        yield _attempts_in_words(full_name, [*alike, attempt | {"node": node}])


def _fail_alike(first: Any, second: Any) -> bool:  # noqa: ANN401 - JSON
    return first["error"] == second["error"] and not (first["underWay"] or second["underWay"])


def _attempts_in_words(name: str, attempts: Sequence[Any]) -> str:
    """One sentence for the attempts of nodes that fail alike, with the earliest of their next attempts."""
    first = attempts[0]
    next_ns = min((parse_rfc3339(each["next"]).ns for each in attempts if each["next"]), default=None)
    # A time that is null stays None.
    began_ns = first["startedAt"] and parse_rfc3339(first["startedAt"]).ns
    nodes = listed(list(dict.fromkeys(attempt["node"] for attempt in attempts)))
    return attempt_elsewhere(nodes, name, SeenAttempt(began_ns, first["underWay"], first["error"], next_ns))


def _doubt(alert: Any, integration: Any, name: str) -> None:  # noqa: ANN401 - JSON
    """Take back that an integration has not been notified, as another node waits for its answer."""
    denial, attempt = integration["sentence"], integration["attempt"]
    # An attempt of this node may be of a message that was made before the alert came.
    is_denied = not attempt or (attempt["underWay"] and "been notified yet" in denial)
    if integration["lastTold"] or integration.get("notKnown") or not is_denied:
        return
    integration["notKnown"] = UNANSWERED
    integration["sentence"] = f"It is not known whether {name} has been notified: {UNANSWERED}."
    alert["sentences"] = [integration["sentence"] if text == denial else text for text in alert["sentences"]]


def _doubt_past(alert: Any, integration: Any, name: str) -> None:  # noqa: ANN401 - JSON
    """Take back the denial of an alert that is over. The history may not have the other node's attempt yet."""
    for index, text in enumerate(alert["sentences"]):
        for whom in (None, name):
            if text.startswith(denial_of(whom)):
                alert["sentences"][index] = f"{doubt_of(whom)}: {UNANSWERED}."
                integration["notKnown"] = UNANSWERED


def _integrations(alert: Any) -> Iterator[tuple[tuple[str, ...], Any]]:  # noqa: ANN401 - JSON
    for group in alert["groups"]:
        for integration in group["integrations"]:
            names = (
                group["receiver"]["name"],
                group["matchers"],
                group["labels"],
                integration["name"],
                integration["index"],
            )
            yield tuple(map(str, names)), integration

"""Joins this node's explanations with those of the other members, which are the JSON of the API."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Final, NamedTuple

from amfast.explain.explanation import ExplainedAttempt
from amfast.explain.sentences import attempt_elsewhere
from amfast.explain.wording import UNANSWERED, denial_of, doubt_of, moment
from amfast.matching.matcher import Matcher
from amfast.model.timestamp import NS, parse_rfc3339

_EARLIER_NS: Final = 60 * NS
"""Another node's time of a notification is named if it is earlier by more than this."""
_ESCALATION_EARLIER_NS: Final = 15 * NS
"""People take the time of an escalation for their deadline, so a smaller difference matters there."""


class View(NamedTuple):
    """What one node answers by itself: how many alerts match, and the explanations of some."""

    total: int
    alerts: list[Any]


def view_in(reply: bytes) -> View:
    """Read a member's reply. It raises the errors of :data:`amfast.model.members.NONSENSE` that joining would."""
    total, alerts = json.loads(reply)
    view = View(int(total), [alert for alert in alerts if alert["state"] in ("firing", "resolved")])
    for alert in view.alerts:
        alert["fingerprint"], alert["sentences"] = str(alert["fingerprint"]), list(alert["sentences"])
        alert["labels"] = {str(name): str(value) for name, value in dict(alert["labels"]).items()}
        list(_differences(json.loads(json.dumps(alert)), "", alert))
    return view


def ended_elsewhere(own: View, others: Mapping[str, View]) -> list[dict[str, str]]:
    """Return the labels of the ended alerts that other nodes explain, and that this one is known to lack."""
    if len(own.alerts) < own.total:
        return []
    explained = {alert["fingerprint"] for alert in own.alerts}
    ended = {
        alert["fingerprint"]: alert["labels"]
        for view in others.values()
        for alert in view.alerts
        if alert["state"] == "resolved" and alert["fingerprint"] not in explained
    }
    return [labels for _, labels in sorted(ended.items())]


def merged(
    name: str, own: View, others: Mapping[str, View], matchers: Sequence[Matcher], limit: int
) -> tuple[int, list[Any]]:
    """Return how many alerts match in the cluster, as far as that can be known, and the explanations of some."""
    known = {
        alert["fingerprint"]: alert | {"node": name} for alert in own.alerts if alert["state"] != "absent"
    }
    remembered = {alert["fingerprint"]: alert for alert in own.alerts if alert["lastFiring"]}
    has_all, total = len(known) >= own.total, own.total
    for node, view in sorted(others.items()):
        for theirs in view.alerts:
            if (alert := known.get(theirs["fingerprint"])) is not None:
                differences = list(_differences(alert, node, theirs))
                alert["sentences"] = list(dict.fromkeys([*alert["sentences"], *differences]))
            elif has_all and theirs["state"] == "resolved" and theirs["fingerprint"] in remembered:
                # This node has read the history of the whole cluster, and the other has not.
                total += 1
                alert = known[theirs["fingerprint"]] = remembered[theirs["fingerprint"]] | {"node": name}
                attempts = list(_attempts(alert, node, theirs))
                alert["sentences"] = [*alert["sentences"], *attempts]
            elif has_all:
                total += 1
                sentences = [
                    f"{name} does not have this alert. {node} has it, and answers:",
                    *theirs["sentences"],
                ]
                known[theirs["fingerprint"]] = theirs | {"node": node, "sentences": sentences}
    if not known:
        return own.total, [alert | {"node": name} for alert in own.alerts]
    labels = {one.name: one.value for one in matchers if one.value}
    if all(not one.negative and one.pattern is None for one in matchers) and (
        exact := [alert for alert in known.values() if alert["labels"] == labels]
    ):
        return 1, exact[:1]
    in_order = sorted(known.values(), key=lambda alert: (alert["state"] != "firing", alert["fingerprint"]))
    return max([total, *(view.total for view in others.values())]), in_order[:limit]


def _differences(alert: Any, node: str, theirs: Any) -> Iterator[str]:  # noqa: ANN401 - JSON
    """Yield sentences on what another node knows of an alert."""
    if (theirs["state"] == "firing") != (alert["state"] == "firing"):
        yield f"At {node} it {'still fires' if theirs['state'] == 'firing' else 'has ended'}."
    yield from _attempts(alert, node, theirs)
    yield from _earlier_notifications(alert, node, theirs)


def _earlier_notifications(alert: Any, node: str, theirs: Any) -> Iterator[str]:  # noqa: ANN401 - JSON
    """Another node's group may flush first, as after one of the two was replaced."""
    leads = {group["receiver"]["name"] for group in alert["groups"] if group.get("minAge")}
    integrations = dict(_integrations(alert))
    for key, their_integration in _integrations(theirs):
        integration = integrations.get(key)
        if not (integration and integration["nextTold"] and their_integration["nextTold"]):
            continue
        if bool(integration["lastTold"]) != bool(their_integration["lastTold"]):
            continue  # One of the two means a first notification, and the other a repeat.
        own_ns = parse_rfc3339(integration["nextTold"]["at"]).ns
        their_ns = parse_rfc3339(their_integration["nextTold"]["at"]).ns
        is_escalation = key[0] in leads and not integration["lastTold"]
        if their_ns < own_ns - (_ESCALATION_EARLIER_NS if is_escalation else _EARLIER_NS):
            yield f"{node} expects to notify {key[0]} earlier, at {moment(their_ns)}."


def _attempts(alert: Any, node: str, theirs: Any) -> Iterator[str]:  # noqa: ANN401 - JSON
    """Yield sentences on the attempts of another node, and add those to the integrations."""
    integrations = dict(_integrations(alert))
    for key, one in _integrations(theirs):
        if (attempt := one["attempt"]) is None:
            continue
        its_name = f"{key[0]}/{one['name']}[{one['index']}]"
        if key in integrations:
            integrations[key].setdefault("otherAttempts", []).append(attempt | {"node": node})
            if attempt["underWay"] and alert["state"] == "firing":
                _doubt(alert, integrations[key], its_name)
            elif attempt["underWay"]:
                _doubt_past(alert, integrations[key], its_name)
        began_ns, next_ns = (
            text and parse_rfc3339(text).ns for text in (attempt["startedAt"], attempt["next"])
        )
        yield attempt_elsewhere(
            node, its_name, ExplainedAttempt(began_ns, attempt["underWay"], attempt["error"], next_ns)
        )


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
    for place, text in enumerate(alert["sentences"]):
        for whom in (None, name):
            if text.startswith(denial_of(whom)):
                alert["sentences"][place], integration["notKnown"] = (
                    f"{doubt_of(whom)}: {UNANSWERED}.",
                    UNANSWERED,
                )


def _integrations(alert: Any) -> Iterator[tuple[tuple[str, ...], Any]]:  # noqa: ANN401 - JSON
    for group in alert["groups"]:
        for one in group["integrations"]:
            names = group["receiver"]["name"], group["matchers"], group["labels"], one["name"], one["index"]
            yield tuple(map(str, names)), one

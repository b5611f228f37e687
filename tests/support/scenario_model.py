"""What Alertmanager and amfast should notify in a scenario, to say exactly where they differ on purpose.

Both share all of this model but the places that ask for ``is_amfast``. They concern resolved alerts that are muted,
posted again or were never notified, and the alerts that ``max_alerts`` keeps (docs/reference/differences.md).
amfast also resolves the groups that a reload has left behind ("After an edit" in docs/reference/delivery.md).
"""

import json
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final, NamedTuple

from tests.support.scenarios import (
    Change,
    Labels,
    Post,
    Reload,
    Route,
    Scenario,
    State,
    Webhook,
    identity,
    stored,
)

GENERATOR_URL: Final = "http://prometheus.example/graph?a=1&b=2"


class Attempt(NamedTuple):
    """A request to a webhook, and how it was answered."""

    path: str
    body: str
    status: int


class _Listed(NamedTuple):
    """What ``max_alerts`` leaves of a message."""

    posts: list[Post]
    truncated: int
    is_firing: bool
    common_of: list[Post]


@dataclass
class _Entry:
    """What the notification log has for one group and one webhook."""

    firing: frozenset = frozenset()
    resolved: frozenset = frozenset()
    pending: frozenset = frozenset()
    """Alerts that were notified as firing and were muted afterwards."""
    recovered: frozenset = frozenset()
    """Alerts that any entry has had as resolved, and none as firing since."""
    unannounced: frozenset = frozenset()
    """New alerts whose message the webhook refuses."""
    refused: frozenset = frozenset()
    """Those of them that have ended meanwhile. amfast leaves their resolutions out of later messages."""


def predicted(
    scenario: Scenario, *, is_amfast: bool, collects: bool, sent: Sequence[list[Attempt]] = ()
) -> list[list[Attempt]]:
    """The attempts that each step causes, without those that an outage refuses.

    ``collects`` says that resolved alerts are collected before a reload, which otherwise puts them into groups again.
    A group that was left behind resolves by a timer, some steps later or after the last. So the model takes the step
    from what amfast has ``sent``, if that is the very message which the group owes then.
    """
    node, rounds = _ModelledNode(is_amfast, collects), []
    for number, (change, first_status, _) in enumerate(scenario.steps):
        attempts, statuses = sent[number] if sent else [], {first_status, 200}
        # The timer may run out just before the change.
        before = node.close_former_groups(attempts)
        due = [Attempt(*one, status) for one in node.settle(change) for status in statuses]
        after = node.close_former_groups([one for one in attempts if one not in before + due])
        rounds.append(before + due + after)
    return rounds


class _ModelledNode:
    def __init__(self, is_amfast: bool, collects: bool) -> None:
        self._is_amfast, self._collects = is_amfast, collects
        self._state = State()
        self._groups: dict[tuple[Route, tuple], set[frozenset]] = defaultdict(set)
        self._log: dict[tuple[str, str], _Entry] = defaultdict(_Entry)
        self._flushed: dict[tuple[str, str], tuple[Route, tuple, Webhook]] = {}
        """The route, the group and the webhook of each entry."""

    def settle(self, change: Change) -> list[tuple[str, str]]:
        """Make the change and flush all groups; returns the path and the body of each notification."""
        self._state = state = self._state.after(change)
        joining = {identity(change.labels)} if isinstance(change, Post) else set()
        if isinstance(change, Reload):
            kept = map(identity, state.firing()) if self._collects else state.alerts
            joining = set(kept).union(*self._groups.values())
            self._groups.clear()
        for alert in joining:
            for route in state.routes:
                if (group := route.group_of(dict(alert))) is not None:
                    self._groups[route, group].add(alert)
        return [
            one
            for (route, group), alerts in self._groups.items()
            for one in self._flush(route, group, alerts)
        ]

    def close_former_groups(self, attempts: list[Attempt]) -> list[Attempt]:
        """Those of the attempts that resolve a group which was left behind. One that arrives settles the debt."""
        closing = []
        for attempt in attempts:
            key = attempt.path, json.loads(attempt.body)["groupKey"]
            resolved = self._owed_by_former_group(key)
            if not resolved:
                continue
            entry, (route, group, webhook) = self._log[key], self._flushed[key]
            listed = self._listed(entry, webhook, [self._state.alerts[one] for one in resolved])
            if attempt.body == _body(route, group, listed, "all alerts resolved"):
                closing.append(attempt)
                if attempt.status == 200:
                    entry.pending = (entry.pending | entry.firing) - resolved
                    entry.firing, entry.resolved = frozenset(), resolved
                    entry.recovered |= resolved
        return closing

    def _owed_by_former_group(self, key: tuple[str, str]) -> frozenset:
        """The alerts that an entry has as firing, if all have ended and no route leads one to it any more."""
        if key not in self._flushed or not self._flushed[key][2].send_resolved:
            return frozenset()
        state, told = self._state, self._log[key].firing | self._log[key].pending
        present_keys = {
            (path, _group_key(route, group))
            for route in state.routes
            for alert in told
            if (group := route.group_of(dict(alert))) is not None
            for path in route.paths()
        }
        if key in present_keys or not all(state.alerts[one].is_resolved for one in told):
            return frozenset()
        return told

    def _flush(self, route: Route, group: tuple, alerts: set[frozenset]) -> list[tuple[str, str]]:
        state, notifications, has_failed = self._state, [], False
        muted = frozenset(one for one in alerts if route.is_muted or state.is_muted(dict(one)))
        over = frozenset(one for one in alerts if state.alerts[one].is_resolved)
        firing = frozenset(alerts - over - muted)
        pending: set[frozenset] = set()
        for path, webhook in zip(route.paths(), route.webhooks, strict=True):
            key = path, _group_key(route, group)
            entry, self._flushed[key] = self._log[key], (route, group, webhook)
            if self._is_amfast and webhook.send_resolved:
                # An alert that was notified and ends while it is muted stays until its resolution is notified.
                entry.pending = (entry.pending & alerts) | (entry.firing & muted)
            resolved = over - muted
            if self._is_amfast and webhook.send_resolved and over == alerts and not route.is_muted:
                # A silence or an inhibition does not keep the incident of a webhook open.
                resolved |= over & (entry.firing | entry.pending)
            if self._is_amfast:
                if ended := entry.unannounced & resolved:
                    entry.refused = ended | (entry.refused & resolved)
                resolved -= entry.refused - entry.firing - entry.pending
                entry.unannounced = firing - entry.firing if path == state.outage else frozenset()
            # Without send_resolved, a muted resolution clears the entry too, so that the alert can page again.
            is_cleared = self._is_amfast and not webhook.send_resolved and over & entry.firing
            counted = over if is_cleared else resolved
            if reason := self._reason(entry, webhook, firing, counted):
                sent = [state.alerts[one] for one in (firing | resolved if webhook.send_resolved else firing)]
                if sent and path == state.outage:
                    has_failed = True
                    continue
                if sent:
                    notifications.append(
                        (path, _body(route, group, self._listed(entry, webhook, sent), reason))
                    )
                entry.firing, entry.resolved = firing, resolved
                entry.pending -= firing | resolved
                entry.recovered = (entry.recovered | resolved) - firing
            pending |= entry.pending
        if not has_failed:
            alerts -= over - pending
        return notifications

    def _listed(self, entry: _Entry, webhook: Webhook, posts: list[Post]) -> _Listed:
        most = webhook.max_alerts or len(posts)
        ranked = sorted(posts, key=_order)
        if self._is_amfast:
            ranked = _as_amfast_keeps(ranked, entry, most)
        kept = sorted(ranked[:most], key=_order)
        firing = [post for post in (ranked if self._is_amfast else kept) if not post.is_resolved]
        worse = [post for post in firing if _is_critical(post) and not any(map(_is_critical, firing[:most]))]
        return _Listed(kept, len(posts) - len(kept), bool(firing), kept + worse[:1])

    def _reason(self, entry: _Entry, webhook: Webhook, firing: frozenset, resolved: frozenset) -> str | None:
        if not firing <= entry.firing:
            return "new alerts added" if entry.firing else "first notification"
        if firing:
            known = entry.recovered if self._is_amfast else entry.resolved
            return "some alerts resolved" if webhook.send_resolved and not resolved <= known else None
        if self._is_amfast and webhook.send_resolved:
            # A group is notified as resolved only if one of its resolved alerts was notified as firing.
            return "all alerts resolved" if resolved & (entry.firing | entry.pending) else None
        return "all alerts resolved" if resolved and entry.firing else None


def _is_critical(post: Post) -> bool:
    """The other severities of the scenarios are all as urgent as a warning."""
    return dict(post.labels).get("severity") == "page"


def _as_amfast_keeps(posts: list[Post], entry: _Entry, most: int) -> list[Post]:
    """All alerts, beginning with those that ``max_alerts`` keeps (docs/reference/services.md)."""
    posts = sorted(posts, key=lambda post: not _is_critical(post))
    new = [post for post in posts if not post.is_resolved and identity(post.labels) not in entry.firing]
    still = [post for post in posts if not post.is_resolved and post not in new]
    ended = [post for post in posts if post.is_resolved and identity(post.labels) not in entry.resolved]
    if entry.firing or entry.resolved:
        # The ends of the scenarios lie before every notification, as those of resolutions that are sent again do.
        ended = [post for post in ended if identity(post.labels) in entry.firing | entry.pending]
    if still and (not new or _is_critical(still[0]) > _is_critical(new[0])):
        new.insert(1 if len(new) > most else len(new), still.pop(0))
    room = max(0, most - len(new))
    shared = still[: room // 2] if len(ended) > room else []
    chosen = new + shared + ended + still[len(shared) :]
    return chosen + [post for post in posts if post not in chosen]


def _group_key(route: Route, group: tuple) -> str:
    labels = ", ".join(f"{name}={json.dumps(value, ensure_ascii=False)}" for name, value in group)
    return f"{{}}/{{{','.join(map(repr, sorted(route.matchers)))}}}:{{{labels}}}"


def _body(route: Route, group: tuple, listed: _Listed, reason: str) -> str:
    alerts = [_alert(post) for post in listed.posts]
    common_of = [_alert(post) for post in sorted(listed.common_of, key=_order)]
    message = {
        "receiver": route.receiver,
        "status": "firing" if listed.is_firing else "resolved",
        "alerts": alerts,
        "notification_reason": reason,
        "groupLabels": dict(group),
        "commonLabels": _common([alert["labels"] for alert in common_of]),
        "commonAnnotations": _common([alert["annotations"] for alert in common_of]),
        "routeLabels": {},
        "externalURL": "http://am.example/base",
        "version": "4",
        "groupKey": _group_key(route, group),
        "truncatedAlerts": listed.truncated,
    }
    text = json.dumps(message, ensure_ascii=False, separators=(",", ":"))
    return text.translate({ord(one): f"\\u{ord(one):04x}" for one in "<>&\u2028"}) + "\n"


def _alert(post: Post) -> dict:
    return {
        "status": "resolved" if post.is_resolved else "firing",
        "labels": stored(post.labels),
        "annotations": dict(sorted(post.annotations.items())),
        "startsAt": post.starts_at,
        "endsAt": post.ends_at if post.is_resolved else "0001-01-01T00:00:00Z",
        "generatorURL": GENERATOR_URL,
        "fingerprint": _fingerprint(stored(post.labels)),
    }


def _order(post: Post) -> tuple:
    """Alerts are sorted by their job, then by the number of their labels, then by the labels."""
    labels = stored(post.labels)
    return (
        "job" not in labels,
        labels.get("job"),
        len(labels),
        [labels.get(name, "") for name in sorted(post.labels)],
    )


def _common(all_pairs: list[Labels]) -> Labels:
    first = all_pairs[0]
    return {
        name: value for name, value in first.items() if all(one.get(name, "") == value for one in all_pairs)
    }


def _fingerprint(labels: Labels) -> str:
    value = 0xCBF29CE484222325  # FNV-1a
    for byte in b"".join(text.encode() + b"\xff" for pair in labels.items() for text in pair):
        value = (value ^ byte) * 0x100000001B3 % 2**64
    return f"{value:016x}"

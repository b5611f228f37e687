"""Says what has become of the alerts of a group, for somebody who follows a link after the group is gone.

They may fire in other groups, as after a reload. They count as ended only if the history has their end. Alerts are
followed by their fingerprints, because those of another team may have all labels of the group.
"""

import json
from collections.abc import Callable, Collection, Sequence
from copy import replace
from itertools import pairwise
from typing import Any, Final

from msgspec import Struct, field

from amfast._ext.alerts.table import StoredAlert
from amfast.history.query import HistoryQuery, NoHistory, TooMuch
from amfast.matching.matcher import Matcher, MatchType
from amfast.model.entry_kinds import CHANGES
from amfast.model.episode import QUIET_S
from amfast.model.timestamp import NS, parse_rfc3339
from amfast.runtime.clock import Clock
from amfast.web.ports import HistoryReader

LabelsByFingerprint = dict[str, dict[str, str]]

_ENTRIES: Final = 20
_ALERTS: Final = 100
_SEARCHED_ALERTS: Final = 1000
"""The alert of a link may be anywhere in the record of a large notification."""
_SEARCHED_ENTRIES: Final = 1000
"""An alert that flaps fills the latest entries, and the end of another one may lie before them."""
_OUTAGE_NS: Final = 3600 * NS
"""Alerts that were last notified so long before the group's last notification belong to an earlier outage."""


class Fates(Struct, frozen=True):
    """See :class:`amfast.web.ports.GroupFates`. ``stored`` finds an alert of this node by its fingerprint."""

    history: HistoryReader | None
    stored: Callable[[int], StoredAlert | None]
    clock: Clock

    async def __call__(
        self, group: HistoryQuery, named: Collection[str], *, only_named: bool
    ) -> dict[str, object]:
        return await _Inquiry(self.history, self.stored, self.clock).follow(
            group, named, only_named=only_named
        )


class _Inquiry(Struct, frozen=True):
    """The searches for one request, and the members that any of them has not reached."""

    history: HistoryReader | None
    stored: Callable[[int], StoredAlert | None]
    clock: Clock
    _unasked: set[str] = field(default_factory=set)

    async def follow(
        self, group: HistoryQuery, named: Collection[str], *, only_named: bool
    ) -> dict[str, object]:
        alerts = {name: alert.labels for name in named if (alert := self.stored(int(name, 16))) is not None}
        changes: list[Any] = []
        unread = None
        try:
            if only_named:
                if len(alerts) < len(named):
                    alerts |= await self._search(group, named)
                changes = await self._changes_of(alerts)
            else:
                changes = await self._entries(group, CHANGES)
                alerts |= _of_last_outage(await self._entries(group, ["notified"]) or changes)
                unseen = alerts.keys() - _labels_in(changes).keys()
                is_cut = len(alerts) >= _ALERTS
                if (unseen or is_cut) and len(changes) == _ENTRIES and _end_in(changes, ()):
                    more = await self._entries(group, CHANGES, limit=_SEARCHED_ENTRIES)
                    # Only the numbers since the outage began show an alert that no entry lists.
                    changes = _since_last_calm(more) if is_cut else changes + _only_of(unseen, more)
        except NoHistory as error:
            changes, unread = [], str(error)
        except TooMuch:
            changes, unread = [], "the search takes too long"
        return self._answer(alerts, changes) | {"unread": unread, "unasked": sorted(self._unasked)}

    async def _entries(
        self, group: HistoryQuery, kinds: Sequence[str], alerts: int = _ALERTS, limit: int = _ENTRIES
    ) -> list[Any]:
        if self.history is None:
            raise NoHistory("the history is switched off")
        page = json.loads(await self.history.answer(replace(group, kinds=kinds, limit=limit, alerts=alerts)))
        if page.get("isCut"):
            raise NoHistory("the node is short of memory")
        self._unasked.update(page["coverage"]["unasked"])
        return list(page["entries"])

    async def _search(self, group: HistoryQuery, named: Collection[str]) -> LabelsByFingerprint:
        recorded = _labels_in(await self._entries(group, ["notified"], _SEARCHED_ALERTS))
        if not recorded.keys() >= set(named):
            recorded |= _labels_in(await self._entries(group, CHANGES, _SEARCHED_ALERTS))
        return {name: recorded[name] for name in named if name in recorded}

    async def _changes_of(self, alerts: LabelsByFingerprint) -> list[Any]:
        """The starts and ends of just these alerts, in whichever group. Others may have all their labels, and more."""
        if not alerts:
            return []
        common = set.intersection(*[set(labels.items()) for labels in alerts.values()])
        matchers = [Matcher(MatchType.EQUAL, *label) for label in sorted(common)]
        return _only_of(alerts, await self._entries(HistoryQuery(matchers), CHANGES))

    def _answer(self, alerts: LabelsByFingerprint, changes: Sequence[Any]) -> dict[str, object]:
        now_ns = self.clock.now_ns()
        quiet_ns = now_ns - QUIET_S * NS
        recent = [entry for entry in changes if entry["event"] == "ended" and _time_ns(entry) > quiet_ns]
        states = dict.fromkeys(alerts, "gone") | dict.fromkeys(_labels_in(recent), "gap")
        for name in alerts:
            alert = self.stored(int(name, 16))
            if alert is not None and alert.ends_at_ns > quiet_ns:
                states[name] = "firing" if alert.ends_at_ns > now_ns else "gap"
        return {
            "alerts": [
                {"fingerprint": name, "labels": labels, "state": states[name]}
                for name, labels in alerts.items()
            ],
            "isCut": len(alerts) >= _ALERTS,
            "isInGap": "gap" in states.values(),
            "end": None if "firing" in states.values() else _end_in(changes, alerts),
        }


def _of_last_outage(entries: Sequence[Any]) -> LabelsByFingerprint:
    return _labels_in([entry for entry in entries if _time_ns(entries[0]) - _time_ns(entry) < _OUTAGE_NS])


def _since_last_calm(changes: list[Any]) -> list[Any]:
    """Leave out earlier outages: those before a long pause, after which as many alerts have fired as have ended."""
    unmatched = 0
    for count, (entry, earlier) in enumerate(pairwise(changes), 1):
        unmatched += entry["total"] if entry["event"] == "ended" else -entry["total"]
        if not unmatched and earlier["event"] == "ended" and _time_ns(entry) - _time_ns(earlier) > _OUTAGE_NS:
            return changes[:count]
    return changes


def _only_of(fingerprints: Collection[str], changes: Sequence[Any]) -> list[Any]:
    return [
        entry | {"alerts": listed, "total": len(listed)}
        for entry in changes
        if (listed := [alert for alert in entry["alerts"] if alert["fingerprint"] in fingerprints])
    ]


def _end_in(changes: Sequence[Any], fingerprints: Collection[str]) -> dict[str, str] | None:
    """When the last alert ended and how, if these alerts and all that fired have ended. The newest change is first.

    Where an entry lists only some of its alerts, the numbers decide. If the last end of any alert is an expiry, the
    whole group counts as expired.
    """
    ended: set[str] = set()
    causes = set()
    count = 0
    is_any_cut = False
    for entry in changes:
        listed = {alert["fingerprint"] for alert in entry["alerts"]}
        is_cut = len(listed) < entry["total"]
        is_any_cut |= is_cut
        if entry["event"] == "ended":
            count += entry["total"]
            if is_cut or not listed <= ended:
                causes.add(entry.get("endedBy", "unknown"))
            ended |= listed
        else:
            count -= entry["total"]
            lacks_end = count < 0 if is_any_cut else not listed <= ended
            if lacks_end:
                return None
    if not (is_any_cut or ended.issuperset(fingerprints)):
        return None
    worst = next((cause for cause in ("expiry", "unknown", "sender") if cause in causes), None)
    return None if worst is None else {"at": changes[0]["at"], "by": worst}


def _labels_in(entries: Sequence[Any]) -> LabelsByFingerprint:
    return {alert["fingerprint"]: alert["labels"] for entry in entries for alert in entry["alerts"]}


def _time_ns(entry: Any) -> int:  # noqa: ANN401 - JSON
    return parse_rfc3339(entry["at"]).ns

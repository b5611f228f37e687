"""Reads from the history how the last firing of alerts went."""

from __future__ import annotations

import json
from collections import defaultdict
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, field
from typing import Any, Final

from amfast.explain.explanation import LastNotification, Past
from amfast.history.query import HistoryQuery, NoHistory, TooMuch
from amfast.matching.matcher import Matcher
from amfast.model.incident import QUIET_S
from amfast.model.labels import Labels, make_labels
from amfast.model.members import NONSENSE
from amfast.model.timestamp import NS, parse_rfc3339
from amfast.notify.missed import AS_FALLBACK, ENDED_IN_LINE, NEVER_ARRIVED

AskHistory = Callable[[HistoryQuery], Awaitable[bytes]]

_KINDS: Final = ("fired", "ended", "notified", "failed", "silenced", "inhibited", "damaged")
_ENTRIES: Final = 100
_ALERTS: Final = 100
"""One page with so many entries, each with so many alerts, is read. What lies beyond it counts as unknown."""


@dataclass(frozen=True, slots=True)
class Remembered:
    """The alerts of the history by their fingerprints, the latest first."""

    alerts: dict[str, tuple[Labels, Past]] = field(default_factory=dict)
    was_asked: bool = False
    error: str = ""
    """Why the history could not be asked."""


async def remembered(ask: AskHistory | None, matchers: Sequence[Matcher]) -> Remembered:
    """Ask the history, if there is one, for the alerts that fulfil the matchers."""
    if ask is None:
        return Remembered()
    try:
        page = json.loads(await ask(HistoryQuery(matchers, kinds=_KINDS, limit=_ENTRIES, alerts=_ALERTS)))
        return Remembered(_last_firings(page["entries"]), was_asked=True)
    except NoHistory as error:
        return Remembered(error=str(error))
    except TooMuch:
        return Remembered(error="the search takes too long")
    except NONSENSE:
        return Remembered(error="an entry cannot be read")


def _last_firings(entries: Sequence[Any]) -> dict[str, tuple[Labels, Past]]:
    found: dict[str, tuple[Labels, Past]] = {}
    began_ns: dict[str, int] = {}
    """How far back the last incident of each alert is known to reach. It is dropped at a gap that ends one."""
    mutes: dict[str, list[Any]] = defaultdict(list)
    """The entries of the mutes of each alert's last firing."""
    is_whole = True
    for entry in entries:
        kind = entry["event"]
        count = entry.get("total", entry.get("firing", 0) + entry.get("resolved", 0))
        is_whole &= kind != "damaged" and (kind in ("fired", "ended") or count <= len(entry["alerts"]))
        for alert in entry["alerts"]:
            if (fingerprint := alert["fingerprint"]) not in found:
                found[fingerprint] = make_labels(alert["labels"]), Past()
            past = found[fingerprint][1]
            if past.starts_at_ns is not None:
                past.was_muted_earlier |= kind in ("silenced", "inhibited")
                if fingerprint in began_ns:
                    _note_earlier(past, entry, alert, began_ns)
            elif kind == "fired":
                past.starts_at_ns = began_ns[fingerprint] = min(_ns(alert["startsAt"]), _ns(entry["at"]))
                past.is_complete = is_whole
            elif kind in ("silenced", "inhibited"):
                mutes[fingerprint].append(entry)
            else:
                _note(past, entry, alert)
    for fingerprint, its_mutes in mutes.items():
        past = found[fingerprint][1]
        past.mutes = _mutes_before(past.ends_at_ns, its_mutes)
    return found


def _mutes_before(ends_at_ns: int | None, entries: Sequence[Any]) -> list[str]:
    """The mutes that began before an alert's end, the earliest first. A flush also records those of its resolution."""
    words = (
        _mute(entry["event"], entry["by"])
        for entry in reversed(entries)
        # Earlier versions have not recorded when a mute began.
        if ends_at_ns is None or "startsAt" not in entry["by"] or _ns(entry["by"]["startsAt"]) < ends_at_ns
    )
    return list(dict.fromkeys(words))


def _note(past: Past, entry: Any, alert: Any) -> None:  # noqa: ANN401 - JSON
    """Add an entry to a firing. Entries come the latest first."""
    kind = entry["event"]
    if kind == "ended":
        past.ends_at_ns = past.ends_at_ns or _ns(alert["endsAt"])
    elif alert["state"] != "firing":
        if entry.get("reason", "").endswith(ENDED_IN_LINE):
            past.ended_in_line.add(_integration(entry))
        elif kind == "notified" and AS_FALLBACK in entry.get("reason", ""):
            past.told_of_end.setdefault(
                _integration(entry), LastNotification(fires=False, at_ns=_ns(entry["at"]))
            )
    elif kind == "failed":
        past.errors.setdefault(_integration(entry), entry["error"].removeprefix(f"{NEVER_ARRIVED}: "))
    else:
        past.notified[_integration(entry)] = LastNotification(fires=True, at_ns=_ns(entry["at"]))


def _note_earlier(past: Past, entry: Any, alert: Any, began_ns: dict[str, int]) -> None:  # noqa: ANN401 - JSON
    """Add an entry from before the last firing, as long as it is of the same incident."""
    kind, fingerprint = entry["event"], alert["fingerprint"]
    if kind == "fired":
        began_ns[fingerprint] = _ns(entry["at"])
    elif kind == "ended" and began_ns[fingerprint] - _ns(alert["endsAt"]) >= QUIET_S * NS:
        del began_ns[fingerprint]
    elif kind == "silenced" and "acknowledgedAt" in entry["by"]:
        past.acknowledged_earlier = past.acknowledged_earlier or [_mute(kind, entry["by"])]
    elif kind == "notified" and alert["state"] == "firing":
        past.notified_earlier[_integration(entry)] = LastNotification(fires=True, at_ns=_ns(entry["at"]))


def _integration(entry: Any) -> tuple[str, str]:  # noqa: ANN401 - JSON
    integration = entry["integration"]
    return entry["group"]["receiver"]["name"], f"{integration['name']}[{integration['index']}]"


def _mute(kind: str, by: Any) -> str:  # noqa: ANN401 - JSON
    if kind == "inhibited":
        return f"inhibited by {by['labels'].get('alertname') or 'the alert ' + by['fingerprint']}"
    who = f" by {by['createdBy']}" if by["createdBy"] else ""
    why = f" ({by['comment']})" if by["comment"] else ""
    return f"{'acknowledged' if 'acknowledgedAt' in by else 'silenced'}{who}{why}"


def _ns(text: str) -> int:
    return parse_rfc3339(text).ns

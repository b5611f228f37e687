"""Follows an alert through entries of the history, by its fingerprint, back to the beginning of its last episode."""

from collections.abc import Iterable, Sequence
from copy import replace
from itertools import chain
from typing import Any, Final, NamedTuple

from amfast.model.alert import NEVER_NS
from amfast.model.duration import parse_duration
from amfast.model.entry_kinds import MUTED_GROUPS, MUTES, NOTIFICATIONS, OF_FLUSHES
from amfast.model.episode import QUIET_S
from amfast.model.outcome_words import CUT, ENDED_IN_QUEUE, NEVER_ARRIVED, NEVER_CONFIRMED
from amfast.model.silence import Silence
from amfast.model.timestamp import NS, parse_rfc3339
from amfast.model.unannounced import Hindrance, WhyUnannounced
from amfast.read_side.explain.explanation import (
    LastFiring,
    LastNotification,
    PastMessage,
    PastMute,
    PastRoute,
    UnansweredAttempt,
)
from amfast.read_side.explain.roles import is_fallback

_QUIET_NS: Final = QUIET_S * NS
_EPISODES_MAX: Final = 20
"""So many earlier episodes are searched for one that was more than a blip."""
_ECHO_NS: Final = 90 * NS
"""A sender repeats an alert within this time."""
_BATCH_NS: Final = 6 * NS
"""The mutes of one write share an entry, whose time is that of the first and may be this much too early for others."""


class Mention(NamedTuple):
    """An entry of the history, and one alert as the entry has it."""

    at_ns: int
    entry: Any
    alert: Any
    silence: Silence | None = None
    """The silence of the entry as it is now, unless the node has forgotten it. Its end may have changed since."""
    ended_ns: int | None = None
    """The end of the alert, if this is a page or an attempt that came after it."""
    receiver: str = ""
    """The receiver of a notification or an attempt, with its role (``roles.py``)."""

    @property
    def kind(self) -> str:
        return str(self.entry["event"])


def may_have_fired_ns(starts_ns: int, arrived_ns: int) -> int:
    """From when a record is needed of an alert that has arrived with an older start.

    A node that is new gets alerts that its predecessor has notified. One that has gone without an alert for as long as
    ends an episode takes it for new, whatever start the sender names.
    """
    return min(max(starts_ns, arrived_ns - _QUIET_NS), arrived_ns)


def past_of(mentions: Sequence[Mention]) -> LastFiring:
    """Read the mentions of one alert, which come the latest first. Raises the errors of ``NONSENSE``."""
    course = [mention for mention in mentions if mention.kind != "unannounced"]
    corrected = _with_late_pages(_without_echoes(_with_own_ends(course)))
    past, older = _last_episode(corrected)
    _note_causes(past, [mention for mention in mentions if mention.kind == "unannounced"])
    for _ in range(_EPISODES_MAX):
        if not older or past.was_notified:
            break
        previous, older = _last_episode(older)
        if previous.was_notified or previous.errors or previous.errors_earlier:
            past.previous = previous
            break
        was_muted = previous.mutes or previous.mutes_earlier or previous.first_muted
        if was_muted and (previous.ends_at_ns or NEVER_NS) - (previous.since_ns or 0) >= _QUIET_NS:
            past.previous = previous
            break
    else:
        past.has_unread_episodes = bool(older)
    return past


def _with_own_ends(mentions: Sequence[Mention]) -> list[Mention]:
    """Give a firing whose end lies before its arrival the time at which that end was recorded.

    Of two senders, one repeats its resolution of 03:00 while the other still reports the alert. Each repeat ends a
    firing, and names 03:00.
    """
    corrected = []
    arrived_ns = 0
    for mention in reversed(mentions):
        if mention.kind == "fired":
            arrived_ns = mention.at_ns
        is_stale = mention.kind == "ended" and _ns(mention.alert["endsAt"]) < arrived_ns - NS
        if is_stale:
            corrected.append(mention._replace(alert=mention.alert | {"endsAt": mention.entry["at"]}))
        else:
            corrected.append(mention)
    return corrected[::-1]


def _without_echoes(mentions: Sequence[Mention]) -> list[Mention]:
    """Leave out an end that a second sender has at once taken back, unless a message has come in between.

    Of two Prometheus servers, one resolves an alert at 03:00:00. The other lags, repeats it at 03:00:10 with its old
    start, and resolves it at 03:00:20. That is one firing.
    """
    corrected: list[Mention] = []
    for mention in mentions:
        later = corrected[-1] if corrected else mention
        is_taken_back = (
            mention.kind == "ended" and later.kind == "fired" and later.at_ns - mention.at_ns < _ECHO_NS
        )
        is_resolution = is_taken_back and mention.alert.get("endedBy") == "sender"
        if is_resolution and _ns(later.alert["startsAt"]) < _ns(mention.alert["endsAt"]):
            corrected.pop()
        else:
            corrected.append(mention)
    return corrected


def _with_late_pages(mentions: Sequence[Mention]) -> list[Mention]:
    """Mark the pages and attempts that came after the alert's end. They are no sign that it fired at their time."""
    corrected = []
    ended_ns = None
    for mention in reversed(mentions):
        if mention.kind in ("fired", "ended"):
            ended_ns = _ns(mention.alert["endsAt"]) if mention.kind == "ended" else None
        reason = mention.entry.get("reason", "")
        is_to_fallback = mention.kind == "notified" and is_fallback(_integration(mention))
        may_be_late = mention.kind == "failed" or ENDED_IN_QUEUE in reason or is_to_fallback
        is_late = may_be_late and mention.alert["state"] == "firing"
        corrected.append(mention._replace(ended_ns=ended_ns) if is_late else mention)
    return corrected[::-1]


def _last_episode(mentions: Sequence[Mention]) -> tuple[LastFiring, Sequence[Mention]]:
    """What the mentions have of the last episode, and those of the ones before it."""
    past = LastFiring()
    events = [mention for mention in mentions if mention.kind not in OF_FLUSHES]
    last, *earlier = firings = _firings(events)
    for mention in last:
        _note(past, mention)
    _note_earlier(past, earlier)
    for mention in filter(_is_page, chain.from_iterable(firings)):
        _note_notified(past.notified_first, mention)
    for mention in chain.from_iterable(firings):
        if mention.kind == "failed" and mention.alert["state"] == "firing":
            first = past.notified_first.get(_integration(mention))
            if first is not None and mention.at_ns < (first.at_ns or 0):
                past.errors_before_page.setdefault(_integration(mention), _error(mention))
    past.messages = [
        _message(mention)
        for mention in chain.from_iterable(firings)
        if "checksum" in mention.entry and "node" in mention.entry
    ][::-1]
    past.unanswered_attempts = [
        _unanswered_attempt(mention)
        for mention in chain.from_iterable(firings)
        if mention.entry.get("mayHaveArrived")
        and not mention.entry["error"].startswith((NEVER_ARRIVED, NEVER_CONFIRMED))
    ]
    past.lacks_start = not any(mention.kind == "fired" for mention in firings[-1])
    past.episode_began_ns = _episode_began_ns(events[: sum(map(len, firings))])
    _note_mutes(past, [mention for mention in reversed(mentions) if mention.kind in MUTES])
    for mention in mentions:
        is_in_episode = (past.since_ns or 0) <= mention.at_ns < (past.ends_at_ns or NEVER_NS)
        if mention.kind in MUTED_GROUPS and is_in_episode:
            group_id = mention.entry["group"]["id"]
            intervals = tuple(mention.entry["by"]["timeIntervals"])
            past.first_muted[group_id] = mention.at_ns, intervals
            if past.arrived_ns <= mention.at_ns:
                past.muted_groups[group_id] = intervals
    if not (older := events[sum(map(len, firings)) :]):
        return past, ()
    return past, [mention for mention in mentions if mention.at_ns <= older[0].at_ns]


def _firings(mentions: Sequence[Mention]) -> list[list[Mention]]:
    """Split mentions into the firings of the last episode. Each reaches from a start to just before the next."""
    firings: list[list[Mention]] = [[]]
    began_ns: int | None = None
    """This is set from a firing's start until the firing before it is reached."""
    starts_ns = 0
    for mention in mentions:
        if began_ns is not None and firings[-1] and _is_inherited(mention, firings[-1][-1]):
            firings[-1].insert(-1, mention)
            continue
        # Several nodes, or several lives of one, may each have recorded the start of one firing.
        if began_ns is not None and (mention.kind == "ended" or mention.ended_ns or mention.at_ns < began_ns):
            fired_until_ns = mention.ended_ns or mention.at_ns
            if mention.kind == "ended":
                fired_until_ns = _ns(mention.alert["endsAt"])
            # After a long gap it is still the same alert to its sender, if that names a start from before the gap.
            if began_ns - fired_until_ns >= _QUIET_NS and fired_until_ns <= starts_ns:
                break
            is_over = mention.kind == "ended" or mention.ended_ns is not None
            if is_over or mention.kind == "fired":
                began_ns = None
            if is_over:
                firings.append(_take_resolutions(firings[-1]))
            elif not firings[-1] or firings[-1][-1].kind == "fired":
                firings.append([])
        firings[-1].append(mention)
        if mention.kind == "fired":
            starts_ns = _ns(mention.alert["startsAt"])
            began_ns = may_have_fired_ns(starts_ns, mention.at_ns)
    return firings


def _take_resolutions(firing: list[Mention]) -> list[Mention]:
    """Remove the resolutions from before a firing has arrived, which are those of the firing before it."""
    taken: list[Mention] = []
    while firing and firing[-1].kind in NOTIFICATIONS and firing[-1].alert["state"] != "firing":
        taken.insert(0, firing.pop())
    return taken


def _episode_began_ns(mentions: Sequence[Mention]) -> int | None:
    """For escalations, a long gap begins a new episode whatever start the sender names."""
    began_ns = None
    for mention in mentions:
        if mention.kind == "fired":
            began_ns = mention.at_ns
        elif mention.kind == "ended" and began_ns and began_ns - _ns(mention.alert["endsAt"]) >= _QUIET_NS:
            break
    return began_ns


def _is_page(mention: Mention) -> bool:
    return mention.kind == "notified" and bool(mention.alert["state"] == "firing")


def _is_inherited(mention: Mention, later: Mention) -> bool:
    """Whether this is a notification of the very firing whose start a node has recorded later, as a new node does."""
    is_live_page = _is_page(mention) and mention.ended_ns is None
    return is_live_page and later.kind == "fired" and _ns(later.alert["startsAt"]) <= mention.at_ns


def _note(past: LastFiring, mention: Mention) -> None:
    """Add an entry of the last firing."""
    entry, alert = mention.entry, mention.alert
    if mention.kind == "fired":
        past.starts_at_ns = min(_ns(alert["startsAt"]), mention.at_ns)
        past.arrived_ns = mention.at_ns
        past.routes = tuple(map(_route, alert.get("routes", ()))) or past.routes
        _note_start(past, mention)
    elif mention.kind == "ended":
        # The end that was recorded first is noted last, and counts. A later one is from a node that was away.
        past.ends_at_ns = _ns(alert["endsAt"])
        past.ended_by = alert.get("endedBy")
    elif alert["state"] != "firing":
        _note_resolution(past, mention)
    elif mention.kind == "failed":
        past.errors.setdefault(_integration(mention), _error(mention))
        if entry["error"].startswith((NEVER_ARRIVED, NEVER_CONFIRMED)):
            past.given_up.add(_integration(mention))
        if entry.get("partly"):
            past.partly_notified.setdefault(_integration(mention), _error(mention))
        if entry.get("mayHaveArrived"):
            past.unanswered.add(_integration(mention))
    else:
        _note_notified(past.notified, mention)
        later = past.notified_last.get(_integration(mention))
        if later is None or later.has_only_changes:
            past.notified_last[_integration(mention)] = _notification(mention)


def _note_resolution(past: LastFiring, mention: Mention) -> None:
    if mention.kind == "notified":
        resolution = replace(_notification(mention), node=mention.entry.get("node") or "")
        past.first_resolutions[_integration(mention)] = resolution
    if mention.kind == "notified" and _integration(mention) not in past.notified:
        past.resolved[_integration(mention)] = _notification(mention)
    elif mention.kind == "failed":
        past.resolution_errors.setdefault(_integration(mention), _error(mention))
    if mention.kind == "notified" and is_fallback(_integration(mention)):
        past.told_of_end.setdefault(_integration(mention), _notification(mention))


def _note_earlier(past: LastFiring, firings: Sequence[Sequence[Mention]]) -> None:
    """Add the firings of the episode before the last one, which come the latest first."""
    was_told_of_end, unanswered = set(), set()
    for firing in firings:
        notified: dict[tuple[str, str], LastNotification] = {}
        for mention in firing:
            if mention.kind == "fired":
                _note_start(past, mention)
            elif mention.kind == "ended" and mention.alert.get("endedBy") == "expiry":
                past.expired_ns = past.expired_ns or _ns(mention.alert["endsAt"])
            elif mention.kind == "notified" and mention.alert["state"] != "firing":
                was_told_of_end.add(_integration(mention))
            elif mention.kind == "notified":
                _note_notified(notified, mention)
                if _integration(mention) not in was_told_of_end:
                    past.still_open.add(_integration(mention))
            elif mention.kind == "failed" and mention.alert["state"] == "firing":
                past.errors_earlier.setdefault(_integration(mention), _error(mention))
                if mention.entry.get("mayHaveArrived"):
                    unanswered.add(_integration(mention))
        past.notified_earlier = notified | past.notified_earlier
    past.unanswered |= unanswered - past.notified_earlier.keys()


def _note_start(past: LastFiring, fired: Mention) -> None:
    past.first_starts_ns = min(_ns(fired.alert["startsAt"]), fired.at_ns)
    past.since_ns = may_have_fired_ns(_ns(fired.alert["startsAt"]), fired.at_ns)


def _note_notified(notified: dict[tuple[str, str], LastNotification], mention: Mention) -> None:
    """Keep the first notification that has listed the alert for certain, or else the first."""
    earlier = _notification(mention)
    later = notified.get(_integration(mention))
    if later is None or earlier.has_listed or not later.has_listed:
        notified[_integration(mention)] = earlier


def _note_mutes(past: LastFiring, mutes: Sequence[Mention]) -> None:
    """Add the mutes that a flush found while the alert fired, or that held from its start. The earliest is first."""
    if past.since_ns is None:
        return
    for mention in mutes:
        by = mention.entry["by"]
        # The start of an inhibition may be that of its source, which can be older than the rule.
        starts_ns = _ns(by["startsAt"]) if "startsAt" in by else None
        began_ns = max(mention.at_ns, starts_ns or 0)
        has_held_throughout = "silence" in by and starts_ns is not None and starts_ns <= past.arrived_ns
        is_too_late = past.ends_at_ns is not None and began_ns >= past.ends_at_ns and not has_held_throughout
        ends_ns = _ns(by["endsAt"]) if "endsAt" in by else None
        if mention.silence is not None:
            ends_ns = mention.silence.ends_at_ns
        was_over = ends_ns is not None and ends_ns <= past.arrived_ns
        if mention.at_ns < past.since_ns - _BATCH_NS or is_too_late:
            continue
        mute = _mute(mention.kind, by)
        start = by.get("acknowledgedAt") or by.get("startsAt")
        if "silence" in by:
            mute = past.words_by_silence.setdefault(by["silence"], mute)
        start_ns = _ns(start) if start else None
        if start_ns and mention.kind == "inhibited":
            # Before the episode, an alert of another name may have been the source.
            start_ns = max(start_ns, past.since_ns)
        times = PastMute(mention.at_ns, start_ns, ends_ns, mention.silence is not None)
        is_of_last_firing = mention.at_ns >= past.arrived_ns - _BATCH_NS
        if not (is_of_last_firing and was_over):
            key = mute, times.began_ns
            of_firing = past.mutes if is_of_last_firing else past.mutes_earlier
            past.every_mute[key] = _joined(past.every_mute.get(key, times), times)
            of_firing[mute] = _joined(of_firing.get(mute, times), times)


def _note_causes(past: LastFiring, departures: Sequence[Mention]) -> None:
    """Add what the groups have recorded since the last end. The earliest record is noted last, and counts."""
    for mention in departures:
        # A member of a later version may know more causes.
        if mention.at_ns < (past.ends_at_ns or NEVER_NS) or mention.entry["cause"] not in tuple(Hindrance):
            continue
        why = WhyUnannounced(Hindrance(mention.entry["cause"]), parse_duration(mention.entry["setting"]))
        receiver = mention.entry["group"]["receiver"]["name"]
        if why.cause is Hindrance.NO_NEWS:
            past.no_news.add(receiver)
        elif why.cause is Hindrance.NAMED_AS_OVER:
            past.named_ns[_integration(mention)] = mention.at_ns
        else:
            past.unannounced[receiver] = why


def add_unrecorded_silences(past: LastFiring, fingerprint: int, silences: Iterable[Silence]) -> None:
    """Add the silences that have mattered to the last firing although no flush has recorded them.

    A flush records only one cause, and may not have come at all. So a silence counts if it held from the start beside
    another mute, or has taken over from one. It also counts if it has kept the episode from growing old enough to
    escalate, and an acknowledgement counts in any case.
    """
    ends_ns = past.ends_at_ns or 0
    since_ns = past.since_ns or past.arrived_ns
    could_escalate = any(0 < route.min_age_ns <= ends_ns - since_ns for route in past.routes)
    for silence in sorted(silences, key=lambda silence: silence.starts_at_ns):
        is_acknowledgement = silence.is_acknowledgement
        began_ns = silence.acknowledged_at_ns if is_acknowledgement else silence.starts_at_ns
        is_of_other_episode = is_acknowledgement and (
            began_ns < since_ns or not silence.has_named(fingerprint)
        )
        if is_of_other_episode or silence.starts_at_ns >= ends_ns or silence.ends_at_ns <= past.arrived_ns:
            continue
        muted_until_ns = max((mute.known_end_ns for mute in past.mutes.values()), default=0)
        times = PastMute(max(began_ns, past.arrived_ns), began_ns, silence.ends_at_ns, is_end_known=True)
        words = _silenced(silence.created_by, silence.comment, is_acknowledged=is_acknowledgement)
        words = past.words_by_silence.get(silence.id, words)
        if silence.starts_at_ns <= muted_until_ns < min(silence.ends_at_ns, ends_ns):
            past.mutes[words] = _joined(past.mutes.get(words, times), times)
        elif is_acknowledgement or could_escalate or (past.mutes and began_ns - NS <= past.arrived_ns):
            past.mutes.setdefault(words, times)


def _joined(first: PastMute, second: PastMute) -> PastMute:
    """Two mutes with the same words, such as a silence and its copy, last until the later end."""
    last = max(first, second, key=lambda mute: mute.ends_ns or NEVER_NS)
    has_pauses = first.has_pauses or second.has_pauses or first.known_end_ns + NS < (second.began_ns or 0)
    return first._replace(ends_ns=last.ends_ns, is_end_known=last.is_end_known, has_pauses=has_pauses)


def _notification(mention: Mention) -> LastNotification:
    is_cut = mention.entry.get("reason", "").endswith(CUT)
    return LastNotification(
        mention.alert["state"] == "firing",
        mention.at_ns,
        is_cut=is_cut,
        warning=mention.entry.get("warning", ""),
        has_only_changes="onlyChanges" in mention.entry,
        waited_ns=int(mention.entry.get("waitedSeconds", 0)) * NS,
    )


def _message(mention: Mention) -> PastMessage:
    entry = mention.entry
    fires = mention.alert["state"] == "firing"
    name = _integration(mention)
    destination = entry.get("destination", name[1])
    return PastMessage(
        name, entry["group"]["id"], fires, entry["checksum"], entry["node"], mention.at_ns, destination
    )


def _unanswered_attempt(mention: Mention) -> UnansweredAttempt:
    entry = mention.entry
    fires = mention.alert["state"] == "firing"
    return UnansweredAttempt(_integration(mention), fires, entry.get("node") or "", entry["triesAgain"])


def _error(mention: Mention) -> str:
    return str(mention.entry["error"]).removeprefix(f"{NEVER_ARRIVED}: ").removeprefix(f"{NEVER_CONFIRMED}: ")


def _route(route: Any) -> PastRoute:  # noqa: ANN401 - JSON
    return PastRoute(
        route["group"],
        route["receiver"],
        parse_duration(route["groupWait"]),
        parse_duration(route.get("minAge", "0")),
        route.get("hasIntegrations", True),
    )


def _integration(mention: Mention) -> tuple[str, str]:
    integration = mention.entry["integration"]
    return mention.receiver, f"{integration['name']}[{integration['index']}]"


def _mute(kind: str, by: Any) -> str:  # noqa: ANN401 - JSON
    if kind == "inhibited":
        return f"inhibited by {by['labels'].get('alertname') or 'the alert ' + by['fingerprint']}"
    return _silenced(by["createdBy"], by["comment"], is_acknowledged="acknowledgedAt" in by)


def _silenced(created_by: str, comment: str, *, is_acknowledged: bool) -> str:
    verb = "acknowledged" if is_acknowledged else "silenced"
    who = f" by {created_by}" if created_by else ""
    why = f" ({comment})" if comment else ""
    return f"{verb}{who}{why}"


def _ns(text: str) -> int:
    return parse_rfc3339(text).ns

"""Reads the history for one request of explain, and says what a missing entry proves.

An entry proves that somebody was notified. That nobody was is proved only by a record without holes, from the beginning
of the alert's episode until its last notification can have been answered. :meth:`Evidence.doubt` names the first hole.
"""

import json
from collections import defaultdict
from collections.abc import Awaitable, Callable, Generator, Iterable, Sequence
from copy import replace
from typing import Any, Final

from msgspec import Struct, field

from amfast.history.query import LAST_NS, HistoryQuery, NoHistory, Position, TooMuch
from amfast.matching.matcher import Matcher, MatchType
from amfast.model.coverage import Coverage, Gap
from amfast.model.entry_kinds import CHANGES, OF_FLUSHES, TEST_REASON
from amfast.model.episode import QUIET_S
from amfast.model.labels import Labels, make_labels
from amfast.model.members import NONSENSE
from amfast.model.silence import Silence
from amfast.model.timestamp import NS, Time, format_nano, parse_rfc3339
from amfast.read_side.explain.explanation import LastFiring
from amfast.read_side.explain.past import Mention, past_of
from amfast.read_side.explain.roles import receiver_of
from amfast.runtime.slices import in_steps

AskHistory = Callable[[HistoryQuery], Awaitable[bytes]]
FindSilence = Callable[[str], Silence | None]

_INTERRUPTIONS: Final = ("started", "stopped", "lost")
_KINDS: Final = ("fired", "ended", "notified", "failed", "unannounced", *OF_FLUSHES, *_INTERRUPTIONS)
_SHARED_SIZE: Final = 100
"""The page that all alerts of a request share has so many entries, each with so many alerts."""
_OWN_SIZE: Final = 1000
"""The same for the page of one alert, which is read if others have filled the shared one."""
_OWN_PAGES_MAX: Final = 10
_PAGE_ALERTS: Final = 1500
"""A page has at most so many alerts in all its entries, since each takes 4 kB while the page is read."""
_ANSWER_NS: Final = 60 * NS
"""A notification may be answered this long after its alert's end, and a member be missed as long after its death."""


class Evidence(Struct):
    """One page of the history, or why there is none."""

    alerts: dict[str, tuple[Labels, LastFiring]] = field(default_factory=dict)
    """The alerts by their fingerprints, the latest first."""
    coverage: Coverage | None = None
    """This is None if the history was not read."""
    lack: str = ""
    """Why the history was not read."""
    has_failed: bool = False
    unread_ns: int = 0
    """Of the entries up to this time, or of their alerts, some are not on the page."""
    interruptions: list[tuple[int, str]] = field(default_factory=list)
    """When a node has ended or begun, with words for that."""
    retests: list[tuple[int, str]] = field(default_factory=list)
    """When a made-up alert with the labels was sent as firing, and to which receiver. The latest is first."""
    starts_ns: dict[str, list[int]] = field(default_factory=dict)
    """When the starts of each alert were recorded."""
    following: Position | None = None
    """Where the next page begins; None if there is none."""

    def is_too_short(self, since_ns: int) -> bool:
        """Whether the page may lack entries of an episode that is known back to a time."""
        return self.unread_ns > max(since_ns - QUIET_S * NS, 0)

    def doubt(self, since_ns: int, ends_ns: int) -> str:
        """Why a notification of an alert that fired between two times may be missing here; empty if none can."""
        if self.coverage is None:
            return self.lack
        if self.is_too_short(since_ns):
            return "the history has more entries for these labels than explain reads"
        until_ns = ends_ns + _ANSWER_NS
        if hole := hole_in(self.coverage, since_ns, until_ns):
            return hole
        # The other nodes go on recording, but they learn of a notification only after its answer.
        for at_ns, words in reversed(self.interruptions):
            if since_ns < at_ns <= until_ns:
                return f"{words} at {_time(at_ns)}, and a notification under way may have left no record"
        return self.coverage.attempts_missing_after(since_ns)


def hole_in(coverage: Coverage, since_ns: int, until_ns: int) -> str:
    """The first thing that a coverage lacks of a period, in words; empty if it lacks nothing."""
    if since_ns < coverage.since_ns:
        return f"the history begins only at {_time(coverage.since_ns)}"
    for gap in coverage.gaps_within(since_ns, until_ns):
        return f"the history has no record {period_of(gap)}"
    if not coverage.unasked:
        return ""
    return f"{', '.join(coverage.unasked)} could not be asked"


def period_of(gap: Gap) -> str:
    """The time of a gap and its reason, as they follow the words "no record"."""
    since, until = _time(gap.since_ns), _time(gap.until_ns)
    period = f"of a moment at {since}" if since == until else f"from {since} to {until}"
    return f"{period} ({gap.reason})"


class Inquiry:
    """Asks the history when that is first needed. Without ``ask``, ``lack`` says why there is no history."""

    def __init__(
        self,
        ask: AskHistory | None,
        lack: str,
        matchers: Sequence[Matcher],
        find_silence: FindSilence,
        pause: Callable[[], Awaitable[None]],
    ) -> None:
        self._pause = pause
        self._find_silence = find_silence
        self._ask = ask
        self._lack = lack
        self._matchers = matchers
        self._shared: Evidence | None = None
        self._own_pages = 0

    async def of_all(self) -> Evidence:
        """The page of the alerts that fulfil the matchers."""
        if self._shared is None:
            self._shared = await self._read(_query(self._matchers, _SHARED_SIZE))
        return self._shared

    async def of_alert(self, labels: Labels, fingerprint: str, since_ns: int | None) -> Evidence:
        """A page that reaches back to the beginning of an alert's last episode and to ``since_ns``, if one can."""
        shared = await self.of_all()
        _, past = shared.alerts.get(fingerprint, (labels, LastFiring()))
        needed_ns = min(past.since_ns or 0, since_ns or past.since_ns or 0)
        if past.ends_at_ns is not None and not past.was_notified and past.previous is None:
            needed_ns = 0  # An earlier episode may have been notified.
        if not shared.is_too_short(needed_ns) or self._own_pages >= _OWN_PAGES_MAX:
            return shared
        self._own_pages += 1
        own_page = await self._read(_query(_equal_to(labels), _OWN_SIZE))
        return shared if own_page.has_failed else own_page

    async def of_any(self) -> Evidence:
        """The alerts that have last begun or ended, whatever their labels."""
        return await self._read(_query((), _SHARED_SIZE, CHANGES))

    async def next_start_ns(self, labels: Labels, fingerprint: str, since_ns: int) -> int | None:
        """The first start of an alert that is recorded from a time on; None if none is found.

        Pages come the latest first, so this goes back through them. An alert that flaps may fill all that are read.
        """
        query = replace(_query(_equal_to(labels), _OWN_SIZE, ("fired",)), since_ns=since_ns)
        start_ns = None
        for _ in range(_OWN_PAGES_MAX):
            page = await self._read(query)
            start_ns = min(page.starts_ns.get(fingerprint, ()), default=start_ns)
            if page.following is None:
                break
            query = replace(query, before=page.following)
        return start_ns

    async def of_earlier_firing(self, labels: Labels, at_ns: int, next_start_ns: int) -> Evidence:
        """A page in which the last firing of each alert is the one that had begun last at a time."""
        query = replace(_query(_equal_to(labels), _OWN_SIZE), until_ns=next_start_ns)
        return await self._read(query, at_ns)

    async def _read(self, query: HistoryQuery, begun_by_ns: int = LAST_NS) -> Evidence:
        if self._ask is None:
            return Evidence(lack=self._lack)
        try:
            page = json.loads(await self._ask(query))
            return await in_steps(_evidence_in(page, self._find_silence, begun_by_ns), self._pause)
        except NoHistory as error:
            why = str(error)
        except TooMuch:
            why = "the search takes too long"
        except NONSENSE:
            why = "an entry cannot be read"
        return Evidence(lack=f"the history cannot be asked: {why}", has_failed=True)


def _query(matchers: Sequence[Matcher], size: int, kinds: Iterable[str] = _KINDS) -> HistoryQuery:
    return HistoryQuery(matchers, kinds=tuple(kinds), limit=size, alerts=size, page_alerts=_PAGE_ALERTS)


def _equal_to(labels: Labels) -> list[Matcher]:
    return [Matcher(MatchType.EQUAL, *label) for label in labels.items()]


def _evidence_in(
    page: Any,  # noqa: ANN401 - JSON
    find_silence: FindSilence,
    begun_by_ns: int,
) -> Generator[None, None, Evidence]:
    evidence = Evidence(coverage=Coverage.from_json(page["coverage"]))
    mentions: dict[str, list[Mention]] = defaultdict(list)
    at_ns = 0
    for entry in page["entries"]:
        at_ns = parse_rfc3339(entry["at"]).ns
        if entry["event"] in _INTERRUPTIONS:
            evidence.interruptions.append((at_ns, _interruption(entry)))
            continue
        if entry.get("reason") == TEST_REASON and entry["firing"]:
            evidence.retests.append((at_ns, entry["group"]["receiver"]["name"]))
        if entry.get("total", entry.get("firing", 0) + entry.get("resolved", 0)) > len(entry["alerts"]):
            evidence.unread_ns = max(evidence.unread_ns, at_ns)
        is_silenced = entry["event"] == "silenced"
        silence = find_silence(entry["by"]["silence"]) if is_silenced else None
        receiver = receiver_of(entry)
        for alert in entry["alerts"]:
            mentions[alert["fingerprint"]].append(Mention(at_ns, entry, alert, silence, receiver=receiver))
        yield
    if page["next"]:
        evidence.unread_ns = max(evidence.unread_ns, at_ns or LAST_NS)
        evidence.following = Position.of(page["next"])
    for fingerprint, of_alert in mentions.items():
        starts_ns = [mention.at_ns for mention in of_alert if mention.kind == "fired"]
        evidence.starts_ns[fingerprint] = starts_ns
        next_start_ns = min((start_ns for start_ns in starts_ns if start_ns > begun_by_ns), default=LAST_NS)
        past = past_of([mention for mention in of_alert if mention.at_ns < next_start_ns])
        if past.lacks_start and past.since_ns is not None and evidence.unread_ns:
            # The episode reaches into the entries that were not read.
            past.since_ns = min(past.since_ns, evidence.unread_ns)
        evidence.alerts[fingerprint] = make_labels(of_alert[0].alert["labels"]), past
        yield
    return evidence


def _interruption(entry: Any) -> str:  # noqa: ANN401 - JSON
    if entry["event"] == "lost":
        return f"{entry['member']} was lost"
    verb = "stopped" if entry["event"] == "stopped" else "started again"
    return f"{entry.get('node') or 'the node'} {verb}"


def _time(time_ns: int) -> str:
    return format_nano(Time(time_ns // NS * NS))

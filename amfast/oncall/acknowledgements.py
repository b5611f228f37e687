"""Makes acknowledgements and takes them back (docs/on-call.md).

An acknowledgement is a silence that *names* its alerts by their fingerprints. It mutes no other alert that fulfils its
matchers, which are there for Go members and karma. ``episode_ends.py`` releases each alert when its episode is over.
"""

import asyncio
from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import suppress
from copy import replace
from itertools import chain
from typing import Final, NamedTuple

from amfast._ext.alerts.fingerprint import label_fingerprint
from amfast.matching.matcher import Matcher
from amfast.model.episode import QUIET_S
from amfast.model.labels import Labels, label_key
from amfast.model.own_alerts import reminded_of
from amfast.model.permission import Grants
from amfast.model.silence import ACKNOWLEDGED, UNDO_NS, Silence, SilenceRefused
from amfast.model.timestamp import NS, Time, format_ms
from amfast.mute.large_silences import compile_sets
from amfast.mute.silences import Silences
from amfast.oncall.announcements import Announcement, Covered, is_renewal
from amfast.oncall.coverage import coverages
from amfast.runtime.clock import Clock

LINGER_S: Final = QUIET_S
"""An acknowledgement covers an alert for this long after it has last fired."""
AT_MOST_NS: Final = 4 * 3600 * NS
"""This is the deadline unless somebody gives another, or the rules for silences allow less."""
ALERTS_MAX: Final = 10_000
"""One request acknowledges at most this many alerts."""
TEXT_CHARS_MAX: Final = 32_000_000
"""Each alert may need a silence with the author and the comment, so their length times the alerts is limited."""
_CLOCK_AHEAD_NS: Final = 60 * NS

Matching = Callable[[Sequence[Matcher]], Awaitable[Sequence[Labels]]]
"""Gives the labels of the firing alerts that fulfil matchers, up to :data:`ALERTS_MAX`."""


class OnlyMuted(SilenceRefused):
    """All alerts that were asked for are muted by something else, so nobody has seen them."""


class NotConfirmed(SilenceRefused):
    """Only heartbeats would be acknowledged, and the person has not confirmed that."""


class CancelledNotifications(NamedTuple):
    """The first notifications that a whole request has cancelled. The person may not have meant that."""

    alerts: Sequence[Labels]
    """No receiver has got these, as when they wait for their group's next flush."""
    receivers: Sequence[str]
    """These lack an alert that others have got. Receivers with a ``min_age`` are not among them."""


class NewAcknowledgement(NamedTuple):
    """A new acknowledgement."""

    silence: Silence
    left_out: Mapping[str, int]
    """How many alerts the whole request has left out, by what mutes them."""
    not_notified: CancelledNotifications
    replaces: Sequence[str]
    """The other people whose acknowledgements the whole request has replaced."""
    not_allowed: int
    """How many alerts the whole request has left out because they are beyond the scopes of its user."""
    recovered: int
    """How many alerts the whole request has taken that do not fire at the moment."""
    heartbeats: Sequence[str]
    """The names of the heartbeats that the whole request has left out."""
    still_ringing: Sequence[str]
    """The services, such as PagerDuty, that go on ringing for alerts of the whole request."""


class TakenBack(NamedTuple):
    """An acknowledgement that somebody has ended."""

    silence: Silence
    restores: Sequence[str]
    """The other people whose acknowledgements hold again because of the whole request."""
    not_allowed: int = 0
    """How many of the selected alerts stay acknowledged because they are beyond the scopes of the user."""


class Acknowledgements:
    """Acknowledgements are silences, so nothing here is replicated, and no node leads.

    ``check_allowed`` raises SilenceRefused while nobody may acknowledge. What goes on of an acknowledgement after a
    part was taken back is exempt.
    """

    def __init__(
        self,
        silences: Silences,
        matching: Matching,
        clock: Clock,
        announce: Callable[[Announcement], None] = lambda _announcement: None,
        check_allowed: Callable[[], None] = lambda: None,
    ) -> None:
        self._announce = announce
        self._check_allowed = check_allowed
        self._silences = silences
        self._matching = matching
        self._clock = clock
        self._changing = asyncio.Lock()
        """Of two people who acknowledge at the same moment, the second has to see what the first has made."""

    async def make(
        self, alerts: Sequence[Labels], author: str, comment: str, at_most_ns: int, user: str, grants: Grants
    ) -> tuple[list[Silence], list[Silence]]:
        """Acknowledge alerts. Returns the new acknowledgements, and those they replace. Raises SilenceRefused."""
        if (len(author) + len(comment)) * len(alerts) > TEXT_CHARS_MAX:
            raise SilenceRefused(
                f"for {len(alerts)} alerts, author and comment have at most {TEXT_CHARS_MAX // len(alerts)} "
                "characters: shorten the comment"
            )
        async with self._changing:
            self._check_allowed()
            earlier = [pair for pair in await self._acknowledging(alerts) if _may_divide(pair[0], grants)]
            now_ns = self._clock.now_ns()
            annotations = {ACKNOWLEDGED: format_ms(Time(now_ns))}
            wish = Silence("", (), now_ns, now_ns + at_most_ns, now_ns, author, comment, annotations)
            wishes = []
            for alerts_of_team in await self._by_owners(alerts, grants):
                wishes += await self._covering(wish, alerts_of_team, ())
            created = await self._store(earlier, wishes, user)
            for silence, _ in earlier:
                self._silences.expire(silence.id, user, is_replaced=True)
            renewed = {
                id(labels) for silence, covered in earlier if is_renewal(silence, wish) for labels in covered
            }
            if news := [labels for labels in alerts if id(labels) not in renewed]:
                self._announce(Announcement([Covered(wish, news)]))
        return created, [silence for silence, _ in earlier]

    def on_posted(self, before: Silence | None, silence: Silence) -> None:
        """Announce a silence that a client has made or edited, if that is news of an acknowledgement."""
        now_ns = self._clock.now_ns()
        if not (silence.is_acknowledgement and _holds(silence, now_ns)):
            return
        silences = self._silences
        others = (silences.get(other) for other in silences.kinds.acknowledgements if other != silence.id)
        is_shortened = before is not None and silence.ends_at_ns < before.ends_at_ns
        # A robot either edits its silence, or posts another before that has run out.
        if is_shortened or not any(
            is_renewal(earlier, silence)
            and _holds(earlier, now_ns)
            and list(map(set, earlier.matcher_sets)) == list(map(set, silence.matcher_sets))
            for earlier in filter(None, chain([before], others))
        ):
            self._announce(Announcement([Covered(silence)]))

    async def alerts_of(
        self, labels_of: Callable[[int], Labels | None], silence: Silence
    ) -> Sequence[Labels]:
        """The alerts that an acknowledgement covers. ``labels_of`` finds an alert by its fingerprint."""
        if (named := silence.named_alerts) is not None:
            return list(filter(None, map(labels_of, named)))
        return [labels for matchers in compile_sets(silence) for labels in await self._matching(matchers)]

    async def _by_owners(self, alerts: Sequence[Labels], grants: Grants) -> Sequence[Sequence[Labels]]:
        """Divide alerts, so that each team can later change the silences for its own part."""
        if not grants.scopes_of_all:
            return [alerts]
        parts: dict[tuple[int, ...], list[Labels]] = {}
        for labels in alerts:
            parts.setdefault(grants.owners_of(labels), []).append(labels)
            await self._clock.pause()
        return list(parts.values())

    async def take_back(self, alerts: Sequence[Labels], user: str, grants: Grants) -> list[TakenBack]:
        """End the acknowledgements of alerts, and return them. Their other alerts stay acknowledged.

        Raises SilenceRefused if a limit forbids the silences for those others.
        """
        async with self._changing:
            acknowledging = await self._acknowledging(alerts)
            earlier = [pair for pair in acknowledging if _may_divide(pair[0], grants)]
            if acknowledging and not earlier:
                raise grants.refusal("this acknowledgement also mutes the alerts of others")
            try:
                await self._store(earlier, [], user)
            except SilenceRefused as refusal:
                raise SilenceRefused(
                    f"{refusal}: the alerts that stay acknowledged need a new silence. Take back the whole "
                    "acknowledgement, which needs none"
                ) from None
            restores = await self._end(earlier, user)
        return [TakenBack(silence, restores) for silence, _ in earlier]

    def is_allowed(self, labels: Labels, grants: Grants) -> bool:
        """Whether a client may acknowledge an alert. A reminder belongs to whoever may change its silence."""
        if grants.covers_alert(labels):
            return True
        silence = self._silences.get(reminded_of(labels) or "")
        return silence is not None and grants.covers(silence)

    async def count_out_of_reach(self, alerts: Sequence[Labels], grants: Grants) -> int:
        """Count the alerts that have an acknowledgement which a client may not take back."""
        if not grants.is_scoped:
            return 0
        fingerprints = set()
        for silence, covered in await self._acknowledging(alerts):
            may_divide = _may_divide(silence, grants)
            for labels in covered:
                if not (may_divide and self.is_allowed(labels, grants)):
                    fingerprints.add(label_fingerprint(labels))
        return len(fingerprints)

    async def end(
        self, silence_id: str, labels_of: Callable[[int], Labels | None], user: str, grants: Grants
    ) -> None:
        """End an acknowledgement with all that is left of it. ``labels_of`` finds an alert by its fingerprint."""
        async with self._changing:
            first = self._silences.get(silence_id)
            parts = self._rests_of(silence_id)
            if not parts and first is not None:
                parts = [first]
            ending = [(part, list(filter(None, map(labels_of, part.named_alerts or ())))) for part in parts]
            if grants.is_scoped:
                for part, alerts in ending:
                    # An acknowledgement for two teams has an expression, and somebody who is in both may end it.
                    are_all_known = bool(alerts) and len(alerts) == len(part.named_alerts or ())
                    if not (are_all_known and all(self.is_allowed(labels, grants) for labels in alerts)):
                        grants.check(part)
            await self._end(ending, user)

    async def _end(self, ending: Sequence[tuple[Silence, list[Labels]]], user: str) -> list[str]:
        """End acknowledgements, of which some alerts are taken back. Returns whose acknowledgements hold again.

        Those are stored first, so that no flush finds their alerts unacknowledged. If one is refused, its alerts
        page, because nothing may keep a person from taking an acknowledgement back.
        """
        restores = []
        now_ns = self._clock.now_ns()
        taken_back = [
            Covered(silence, alerts or None) for silence, alerts in ending if _holds(silence, now_ns)
        ]
        ending_acts = {_act_of(silence) for silence, _ in ending}
        for silence, alerts in ending:
            for replaced, covered in await self._replaced_by(silence, alerts):
                if _act_of(replaced) in ending_acts:
                    continue  # The same request takes back what was left of it.
                with suppress(SilenceRefused):
                    self._check_allowed()
                    await self._store([], await self._covering(_going_on(replaced), covered, ()), user)
                    restores.append((replaced.created_by, covered))
        for silence, _ in ending:
            self._silences.expire(silence.id, user)
        if taken_back:
            self._announce(Announcement(taken_back, user, restores))
        return sorted({author for author, _ in restores})

    async def _replaced_by(
        self, slip: Silence, alerts: Sequence[Labels]
    ) -> list[tuple[Silence, list[Labels]]]:
        """The acknowledgements of other people that hold again when ``slip``, which replaced them, is undone in time.

        Each comes with its old deadline, and with those of the alerts that it covered.
        """
        now_ns = self._clock.now_ns()
        slip_ns = slip.acknowledged_at_ns
        if slip.state(now_ns) != "active" or now_ns - slip_ns >= UNDO_NS:
            return []
        return [
            (replaced, covered)
            for ended, covered in await self._acknowledging(alerts, with_ended=True)
            if ended.state(now_ns) == "expired"
            and ended.acknowledged_at_ns <= slip_ns <= ended.ends_at_ns
            and ended.created_by != slip.created_by
            and (replaced := ended.before_replacement()) is not None
            and replaced.ends_at_ns > now_ns
        ]

    def _rests_of(self, silence_id: str) -> list[Silence]:
        """The silences in which an acknowledgement goes on, after some of its alerts were taken out of it."""
        silences = self._silences
        first = self._silences.get(silence_id)
        if first is None or not first.is_acknowledgement or first.state(self._clock.now_ns()) != "expired":
            return []
        named = first.named_alerts
        active_ids = silences.active(tuple(silences.kinds.acknowledgements))
        return [
            rest
            for rest in filter(None, map(silences.get, active_ids))
            if _act_of(rest) == _act_of(first)
            and (rest_named := rest.named_alerts) is not None
            and (named is None or rest_named <= named)
        ]

    async def _acknowledging(
        self, alerts: Sequence[Labels], *, with_ended: bool = False
    ) -> list[tuple[Silence, list[Labels]]]:
        """The active acknowledgements of some alerts, each with those of the alerts that it covers."""
        silences = self._silences
        if not silences.kinds.acknowledgements:
            return []
        covered: dict[str, list[Labels]] = {}
        for labels in alerts:
            matching, _ = await silences.search(labels, label_key(labels))
            silence_ids = matching if with_ended else silences.active(matching)
            for silence_id in filter(silences.kinds.acknowledgements.__contains__, silence_ids):
                covered.setdefault(silence_id, []).append(labels)
            await self._clock.pause()
        return [(silence, covered[silence.id]) for silence in filter(None, map(silences.get, covered))]

    async def _store(
        self, earlier: Sequence[tuple[Silence, list[Labels]]], wishes: Sequence[Silence], user: str
    ) -> list[Silence]:
        """Store new acknowledgements, and what goes on of earlier ones that are to end. A refusal changes nothing.

        The matchers of a silence cannot change, so the alerts that are not released from it get a new one.
        """
        rests = [rest for silence, released in earlier for rest in await self._rest_of(silence, released)]
        # Silences that are made and expired again would count against the limit for days.
        self._silences.check_room(len(wishes) + len(rests))
        stored: list[Silence] = []
        try:
            for wish in (*wishes, *rests):
                stored.append(replace(wish, id=self._silences.set(wish, user, is_exempt=True)))
                await self._clock.pause()
        except SilenceRefused:
            for silence in stored:
                self._silences.expire(silence.id, user)
            raise
        return stored[: len(wishes)]

    async def _rest_of(self, silence: Silence, released: Sequence[Labels]) -> list[Silence]:
        """Silences like one that is about to end, for the alerts that it covers besides the released ones."""
        named = silence.named_alerts
        gone = set(map(label_fingerprint, released))
        if named is not None and named <= gone:
            return []
        firing = {
            fingerprint: labels
            for matchers in compile_sets(silence)
            for labels in await self._matching(matchers)
            if (fingerprint := label_fingerprint(labels)) not in gone
            and (named is None or fingerprint in named)
        }
        wish = _going_on(silence)
        rests = await self._covering(wish, list(firing.values()), released)
        # The labels of an alert in a gap of its episode are not at hand, so it keeps the old matchers.
        if in_gap := (named or frozenset()).difference(gone, firing):
            rests.append(wish.naming(in_gap))
        return rests

    async def _covering(
        self, wish: Silence, alerts: Sequence[Labels], avoided: Sequence[Labels]
    ) -> list[Silence]:
        """Silences like ``wish`` for some alerts, each small enough to be stored. Raises SilenceRefused."""
        silences = []
        for coverage in coverages(alerts, avoided):
            covered = coverage.alerts
            silence = replace(wish, matcher_sets=(coverage.matchers(),)).naming(
                map(label_fingerprint, covered)
            )
            if not self._silences.is_too_large(silence):
                silences.append(silence)
            elif half := len(covered) // 2:
                # The matchers of a half take no more than those of the whole, so they avoid the same alerts.
                silences += await self._covering(wish, covered[:half], ())
                silences += await self._covering(wish, covered[half:], ())
            else:
                raise SilenceRefused(
                    "an acknowledgement is a silence with all labels of its alert, and this one would be too large: "
                    "shorten the comment, silence the alert by fewer labels, or raise --silences.max-silence-size-bytes"
                )
            await self._clock.pause()
        return silences


def _may_divide(silence: Silence, grants: Grants) -> bool:
    """Whether a client may take some alerts out of an acknowledgement.

    One of karma names no alerts, so what is left of it would no longer mute the later alerts of other teams.
    """
    return silence.named_alerts is not None or grants.covers(silence)


def _holds(silence: Silence, now_ns: int) -> bool:
    """Whether an acknowledgement is in force. One from a browser whose clock is ahead begins a moment later."""
    return silence.state(now_ns) != "expired" and silence.state(now_ns + _CLOCK_AHEAD_NS) != "pending"


def _going_on(silence: Silence) -> Silence:
    """The wish for a new silence that continues an acknowledgement."""
    since = {ACKNOWLEDGED: format_ms(Time(silence.acknowledged_at_ns))}
    return replace(silence, id="", annotations={**silence.annotations, **since})


def _act_of(silence: Silence) -> tuple[str, str]:
    """Who has acknowledged, and when. The silences that go on with an acknowledgement keep both."""
    return silence.created_by, format_ms(Time(silence.acknowledged_at_ns))

"""Raises ``HeartbeatMissing`` when no member of the cluster has had an expected alert for a while (docs/monitoring.md).

``heartbeat_listener.py`` finds the reports, and ``last_report.py`` keeps the latest one over restarts. This module
judges. Take ``within: 5m`` and a last report at 10:00. At 10:05 the node asks the other members, and raises the alert
unless one of them knows better. If all nodes were down from 10:01 to 10:30, it waits until 10:32, because a living
Prometheus needs two minutes to repeat. Nodes that restart in turn tell each other that somebody has listened all the
while, and keep to 10:05. ``repeat_wait.py`` adds up the wait of nodes that never live for two minutes.

All times are monotonic, and members exchange only ages, so that wrong clocks do not matter.
"""

import hashlib
from collections.abc import Awaitable, Callable, Mapping, Sequence
from typing import Final, NamedTuple

from msgspec import Struct

from amfast.config.extra import Expectation
from amfast.matching.matcher import format_matchers
from amfast.model.duration import format_duration
from amfast.model.labels import Labels
from amfast.model.own_alerts import EXPECT_LABEL, HEARTBEAT_MISSING
from amfast.model.wire import Natural
from amfast.oncall.heartbeat_listener import Beat, HeartbeatListener
from amfast.oncall.last_report import NEVER_US, LastReport, OpenLoggedTime
from amfast.oncall.own_alerts import AlertKeeper, OwnAlert, OwnAlerts
from amfast.oncall.repeat_wait import RepeatWait
from amfast.runtime.clock import Clock
from amfast.runtime.rounds import UNTIL_WOKEN, Signal

PATIENCE_US: Final = 30_000_000
"""The alert waits this long for a live member that does not answer. A dead one has left the cluster by then."""
_LATE_REPEAT_US: Final = 30_000_000
"""A repeat may be this late before a ``within`` that is shorter than the sender's interval takes effect."""
_LOG_BEHIND_US: Final = 120_000_000
"""A member's report may be this much later than the log says: a minute of lag, and a minute between two clocks."""
_LOG_RENEWED_US: Final = 3_600_000_000
"""However long ``within`` is, a judgement this often keeps the entries of the log from expiring."""
_IN_TRANSIT_US: Final = 10_000_000
"""A job that reports the present time as its end is heard within this time."""


class HeartbeatSighting(Struct, frozen=True):
    """What one member knows of a heartbeat."""

    age_us: Natural | None
    """How long ago it was last reported; None if the member knows of no report."""
    is_missing: bool
    listened_us: Natural
    """For how long some node has listened for it without a gap."""
    matchers_digest: str
    """Tells apart heartbeats of one name."""
    fires_for_us: Natural
    """How far ahead the end of the last report lies that was posted to the member."""


class HeartbeatAnswers(NamedTuple):
    """What the other members say."""

    sightings: Sequence[Mapping[str, HeartbeatSighting]] = ()
    """For each member that has answered, what it knows by the name of the heartbeat."""
    unasked: Sequence[str] = ()
    """The names of the members that have not answered, or cannot."""
    may_answer_later: bool = False
    is_any_withheld: bool = False
    """Whether some member may not answer this node, so that its reports are known only from the log."""
    strangers: Sequence[str] = ()
    """The names of the members of another installation, whose answers are set aside."""

    def of(self, expectation: Expectation) -> list[HeartbeatSighting]:
        """Return what the members that watch a heartbeat know of it. Other matchers make another heartbeat."""
        digest = _matchers_digest(expectation)
        return [sighting for sighting in self._named(expectation.name) if sighting.matchers_digest == digest]

    def is_missed(self, name: str) -> bool:
        """Return whether some member misses a heartbeat of this name."""
        return any(sighting.is_missing for sighting in self._named(name))

    def _named(self, name: str) -> list[HeartbeatSighting]:
        return [by_name[name] for by_name in self.sightings if name in by_name]


class _HeartbeatWatch(Struct):
    """What this process knows of one heartbeat."""

    expectation: Expectation
    report: LastReport
    wait: RepeatWait
    listening_since_us: int
    """Since then, this node or a member before it would have received a report at any moment."""
    repeat_due_us: int = NEVER_US
    """Until then the sender is taken to live, however short ``within`` is, because it has given an end."""
    ends_us: int = NEVER_US
    """The end of the last report that was posted to this process."""
    doubted_us: int | None = None
    """Since when only the answer of a member is lacking."""
    has_asked: bool = False
    passed_end_us: int = NEVER_US
    """The end of the latest report, if that had passed on arrival and belongs to a firing that was reported before."""

    @property
    def within_us(self) -> int:
        return self.expectation.within_ns // 1000

    @property
    def due_us(self) -> int:
        """The heartbeat cannot be missing before this time."""
        since_us = self.report.awaited_since_us if self.report.known_us == NEVER_US else self.report.known_us
        return max(since_us + self.within_us, self.repeat_due_us)

    def is_alive(self, now_us: int) -> bool:
        return now_us < max(self.report.known_us + self.within_us, self.repeat_due_us)

    def accept(self, beat: Beat, now_us: int) -> bool:
        """Note how late a report is, and return whether it counts.

        All alerts of a Prometheus whose clock is minutes behind arrive as ended, so nobody is paged for them. Its
        heartbeat is one firing that ends again and again, and only the first such end can be a true resolution. A job
        that reports long after each run is different, because it has begun anew since its last report.
        """
        if beat.starts_us >= self.report.known_us or now_us - beat.at_us <= _IN_TRANSIT_US:
            self.passed_end_us = NEVER_US
            return True
        is_first = self.passed_end_us == NEVER_US
        self.passed_end_us = beat.at_us
        return is_first and self.is_alive(now_us)


class Heartbeats:
    """Watches the heartbeats of ``expect``. A living Prometheus repeats its alerts within ``repeated_us``."""

    def __init__(
        self,
        store: AlertKeeper,
        *,
        ask: Callable[[], Awaitable[HeartbeatAnswers]],
        open_time: OpenLoggedTime,
        clock: Clock,
        url: str,
        repeated_us: int,
        assumes_repeats: bool,
    ) -> None:
        self._ask = ask
        self._open_time = open_time
        self._clock = clock
        self._url = url
        self._repeated_us = repeated_us
        self._watches: dict[str, _HeartbeatWatch] = {}
        self.listener = HeartbeatListener(store.table, clock, self._note, assumes_repeats=assumes_repeats)
        self.alerts = OwnAlerts(HEARTBEAT_MISSING, EXPECT_LABEL, store, clock)
        self.has_stranger: Callable[[], bool] = bool
        """Says whether some member is of another installation."""
        self.revived = Signal()
        """This is sent at the report of a heartbeat that was not known to be alive."""
        self.are_assumed_alive = False
        """A replay sets this once it has no more reports. Only the alerts that fire already then go on."""

    def expect(self, expected: Sequence[Expectation]) -> None:
        """Watch these heartbeats from now on."""
        self._watches = {expectation.name: self._watch_of(expectation) for expectation in expected}
        self.listener.listen_for({expectation.name: expectation.matchers for expectation in expected})

    def would_raise(self, labels: Labels) -> bool:
        """Return whether an entry of ``expect`` raises an alert with exactly these labels."""
        watch = self._watches.get(labels.get(EXPECT_LABEL, ""))
        return watch is not None and labels == watch.expectation.missing_labels()

    def sightings(self) -> dict[str, HeartbeatSighting]:
        """Return what this node answers to the others."""
        now_us = self._clock.monotonic_us()
        sightings = {}
        for name, watch in self._watches.items():
            self._read_log(watch)
            # The one who asks adds ``within`` to this time, and so waits for a repeat as long as this node does.
            seen_us = max(watch.report.witnessed_us, watch.repeat_due_us - watch.within_us)
            sightings[name] = HeartbeatSighting(
                age_us=None if seen_us == NEVER_US else max(now_us - seen_us, 0),
                is_missing=name in self.alerts.firing and not watch.is_alive(now_us),
                listened_us=now_us - watch.listening_since_us,
                matchers_digest=_matchers_digest(watch.expectation),
                fires_for_us=max(watch.ends_us - now_us, 0),
            )
        return sightings

    async def judge(self) -> None:
        """Raise and resolve the alerts. While all heartbeats are known to be alive, no member is asked."""
        watches = self._watches
        asked_us = self._clock.monotonic_us()
        for watch in watches.values():
            self._read_log(watch)
        is_all_well = all(watch.has_asked and watch.is_alive(asked_us) for watch in watches.values())
        must_ask = not is_all_well or self.alerts.firing
        answers = await self._ask() if must_ask else HeartbeatAnswers()
        # A resolution reaches all nodes, so it would end the alert of a member that still misses the heartbeat.
        firing = {name: alert for name, alert in self.alerts.firing.items() if answers.is_missed(name)}
        for name, watch in watches.items():
            _learn(watch, answers.of(watch.expectation), asked_us)
            watch.report.write_log(watch.expectation.within_ns)
            if self._is_missing(watch, answers, asked_us):
                firing[name] = self._alert(watch, answers)
        await self.alerts.set(firing)

    def rest_s(self, *, has_members: bool) -> float:
        """For how long a judgement stays as it is, unless the log changes or :attr:`revived` is sent."""
        now_us = self._clock.monotonic_us()
        overdue = [name for name, watch in self._watches.items() if not watch.is_alive(now_us)]
        if has_members and (overdue or self.alerts.firing):
            return 0.0  # Members say what they know only when they are asked.
        due_us = [self.alerts.renew_us] if self.alerts.firing else []
        for name, watch in self._watches.items():
            if name not in self.alerts.firing and not self.are_assumed_alive:
                due_us.append(min(watch.due_us, now_us + _LOG_RENEWED_US))
        return (min(due_us) - now_us) / 1e6 if due_us else UNTIL_WOKEN

    def _read_log(self, watch: _HeartbeatWatch) -> None:
        """Another installation writes the same entry. Beside one, the log counts only at a start, and ends no alarm."""
        is_starting_well = not watch.has_asked and watch.expectation.name not in self.alerts.firing
        watch.report.read_log(is_trusted=is_starting_well or not self.has_stranger())

    def _watch_of(self, expectation: Expectation) -> _HeartbeatWatch:
        watch = self._watches.get(expectation.name)
        if watch is None or watch.expectation.matchers != expectation.matchers:
            report = LastReport(expectation, self._open_time, self._clock)
            wait = RepeatWait(self._open_time(expectation, "listened"), self._clock)
            return _HeartbeatWatch(expectation, report, wait, self._clock.monotonic_us())
        watch.expectation = expectation
        return watch

    def _note(self, beat: Beat) -> None:
        watch = self._watches.get(beat.name)
        if watch is not None and not watch.is_alive(self._clock.monotonic_us()):
            self.revived.send()
        if watch is None or not watch.accept(beat, self._clock.monotonic_us()):
            return
        watch.ends_us = beat.ends_us
        # Prometheus repeats a resolved alert for a while. One that ended before the watch began starts no clock.
        if watch.report.known_us != NEVER_US or beat.at_us >= watch.report.awaited_since_us:
            watch.report.note_posted(beat.at_us, watch.expectation.within_ns)
        if beat.at_us >= watch.listening_since_us:
            watch.wait.reset()
            due_us = min(beat.ends_us, beat.at_us + self._repeated_us + _LATE_REPEAT_US)
            watch.repeat_due_us = max(watch.repeat_due_us, due_us)

    def _is_missing(self, watch: _HeartbeatWatch, answers: HeartbeatAnswers, asked_us: int) -> bool:
        name = watch.expectation.name
        now_us = self._clock.monotonic_us()
        if watch.is_alive(asked_us):
            watch.doubted_us = None
            watch.wait.reset()
            return False
        # A node that cannot know yet must not resolve what it or a peer has raised.
        if name in self.alerts.firing or any(
            sighting.is_missing for sighting in answers.of(watch.expectation)
        ):
            return True
        # A heartbeat that was never reported has the whole of ``within`` for its first report.
        is_first_awaited = (
            watch.report.known_us == NEVER_US and now_us < watch.report.awaited_since_us + watch.within_us
        )
        logged_due_us = watch.report.known_us + max(watch.within_us, self._repeated_us + _LATE_REPEAT_US)
        may_live_elsewhere = answers.is_any_withheld and now_us < logged_due_us + _LOG_BEHIND_US
        if is_first_awaited or may_live_elsewhere or self.are_assumed_alive:
            return False
        # Reports may have been lost while no node listened, so the sender gets the time to repeat.
        has_gap = watch.report.known_us < watch.listening_since_us
        is_gap_recent = has_gap and now_us < watch.listening_since_us + self._repeated_us
        if is_gap_recent and watch.wait.go_on() < self._repeated_us:
            return False
        if watch.doubted_us is None:
            watch.doubted_us = now_us
        return not answers.may_answer_later or now_us - watch.doubted_us >= PATIENCE_US

    def _alert(self, watch: _HeartbeatWatch, answers: HeartbeatAnswers) -> OwnAlert:
        expectation = watch.expectation
        description = (
            f"No alert that matches {format_matchers(expectation.matchers)} has been reported for "
            f"{format_duration(expectation.within_ns)}. Its sender may be down, and other alerts may be missing too."
        )
        if watch.passed_end_us > watch.report.known_us + _IN_TRANSIT_US:
            description += " Reports have arrived whose end had passed already, so check the sender's clock."
        fires_at_member = any(sighting.fires_for_us for sighting in answers.of(expectation))
        if fires_at_member or watch.ends_us > self._clock.monotonic_us():
            description += (
                " The heartbeat still fires by its endsAt, but within counts from the last report."
                " If the sender is well, have it report more often, or make within longer than its pauses."
            )
        if unasked := answers.unasked:
            description += f" These members could not be asked whether they have one: {', '.join(unasked)}."
        if strangers := answers.strangers:
            description += (
                " These members have another configuration and are taken for another installation,"
                f" so their heartbeats do not count: {', '.join(strangers)}."
            )
        annotations = {"description": description, "summary": f"The heartbeat {expectation.name} is missing"}
        return OwnAlert(expectation.missing_labels(), annotations, self._url)


def _matchers_digest(expectation: Expectation) -> str:
    texts = sorted({format_matchers((matcher,)) for matcher in expectation.matchers})
    return hashlib.sha256(ascii(texts).encode()).hexdigest()[:16]


def _learn(watch: _HeartbeatWatch, sightings: Sequence[HeartbeatSighting], asked_us: int) -> None:
    """Take what the members have answered. Only the first answer counts for ``listening_since_us``.

    A later one would count the time for which the answer was under way again and again.
    """
    for sighting in sightings:
        if sighting.age_us is not None:
            watch.report.note_answered(asked_us - sighting.age_us)
        if not watch.has_asked:
            watch.listening_since_us = min(watch.listening_since_us, asked_us - sighting.listened_us)
    watch.has_asked = True

"""Raises ``HeartbeatMissing`` when no member of the cluster has had an expected alert for a while (docs/heartbeats.md).

All times are monotonic, and members exchange only ages, so that wrong clocks do not matter.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Final, NamedTuple

from amfast._ext.alerts.table import StoredAlert
from amfast.config.extra import Expectation
from amfast.matching.budget import Budget
from amfast.matching.matcher import Matcher, MatchType, format_matchers
from amfast.matching.search_thread import SearchThread
from amfast.model.duration import format_duration
from amfast.model.labels import Labels, make_labels
from amfast.model.own_alerts import EXPECT_LABEL, HEARTBEAT_MISSING, SILENCE_ENDS_SOON
from amfast.oncall.own_alerts import OwnAlert, OwnAlerts, Store, alerts_having
from amfast.runtime.clock import Clock

PATIENCE_US: Final = 30_000_000
"""The alert waits this long for a live member that does not answer. A dead one has left the cluster by then."""
_NEVER_US: Final = -(1 << 62)


class Sighting(NamedTuple):
    """What one member knows of a heartbeat."""

    age_us: int | None
    """How long ago a matching alert last fired there; None if none has since its start."""
    is_missing: bool


class Answers(NamedTuple):
    """What the other members say."""

    sightings: Sequence[Mapping[str, Sighting]] = ()
    """For each member that has answered, what it knows by the name of the heartbeat."""
    unasked: Sequence[str] = ()
    """The names of the members that have not answered, or cannot."""
    may_answer_later: bool = False


@dataclass(slots=True)
class _Watch:
    """What this process knows of one heartbeat."""

    expectation: Expectation
    since_us: int
    seen_us: int = _NEVER_US
    """When a matching alert last fired at this node."""
    seen_elsewhere_us: int = _NEVER_US
    doubted_us: int | None = None
    """Since when only the answer of a member is lacking."""
    alert: StoredAlert | None = None
    """The matching alert with the latest end. While it fires, no other has to be looked for."""
    others: set[int] = field(default_factory=set)
    """The keys of the alerts that have the labels which the matchers name, and do not match."""

    def is_alive(self, now_us: int) -> bool:
        return now_us - max(self.seen_us, self.seen_elsewhere_us) < self.expectation.within_ns // 1000


class Heartbeats:
    """Watches the heartbeats of ``expect``. Every sender has repeated its alerts by the monotonic time ``warm_us``."""

    def __init__(
        self, store: Store, ask: Callable[[], Awaitable[Answers]], clock: Clock, url: str, warm_us: int
    ) -> None:
        self._table = store.table
        self._ask = ask
        self._clock = clock
        self._url = url
        self._warm_us = warm_us
        self._thread = SearchThread(clock)
        self._watches: dict[str, _Watch] = {}
        self.alerts = OwnAlerts(HEARTBEAT_MISSING, EXPECT_LABEL, store, clock)

    def sightings(self) -> dict[str, Sighting]:
        """What this node answers to the others. It passes on nothing that they have said, or that would never age."""
        found = {}
        for name, watch in self._watches.items():
            self._note(watch)
            age_us = None if watch.seen_us == _NEVER_US else self._clock.monotonic_us() - watch.seen_us
            found[name] = Sighting(age_us, name in self.alerts.firing)
        return found

    async def look(self, expected: Sequence[Expectation]) -> None:
        """Note the heartbeats that this node has."""
        self._watches = {one.name: self._watch_of(one) for one in expected}
        for watch in self._watches.values():
            if not self._note(watch):
                await self._search(watch)
                self._note(watch)

    async def judge(self) -> None:
        """Raise and resolve the alerts. The other members are asked only about what is not known to be alive."""
        asked_us = self._clock.monotonic_us()
        lacking = [watch for watch in self._watches.values() if not watch.is_alive(asked_us)]
        answers = await self._ask() if lacking else Answers()
        await self.alerts.set(
            {
                watch.expectation.name: self._alert(watch.expectation, answers.unasked)
                for watch in lacking
                if self._is_missing(watch, answers, asked_us)
            }
        )

    def _watch_of(self, expectation: Expectation) -> _Watch:
        watch = self._watches.get(expectation.name)
        if watch is None or watch.expectation.matchers != expectation.matchers:
            return _Watch(expectation, self._clock.monotonic_us())
        watch.expectation = expectation
        return watch

    def _note(self, watch: _Watch) -> bool:
        """Note when the alert of a heartbeat last fired, and return whether it fires now."""
        if watch.alert is None:
            return False
        over_ns = self._clock.now_ns() - watch.alert.ends_at_ns
        watch.seen_us = max(watch.seen_us, self._clock.monotonic_us() - max(over_ns, 0) // 1000)
        if watch.is_alive(self._clock.monotonic_us()):
            watch.doubted_us = None
        return over_ns < 0

    async def _search(self, watch: _Watch) -> None:
        """Find the matching alert with the latest end. One from disk says nothing about the sender today."""
        matchers = watch.expectation.matchers
        pairs = [(one.name, one.value) for one in matchers if one.type is MatchType.EQUAL and one.value]
        latest, others = None, set()
        async for stored in alerts_having(self._table, pairs, self._clock):
            if stored.is_restored or (latest is not None and stored.ends_at_ns <= latest.ends_at_ns):
                continue
            if stored.key not in watch.others and await self._thread.within_budget_or_apart(
                partial(_is_heartbeat, matchers, stored.labels)
            ):
                latest = stored
            else:
                others.add(stored.key)
        watch.alert, watch.others = latest, others

    def _is_missing(self, watch: _Watch, answers: Answers, asked_us: int) -> bool:
        name, now_us = watch.expectation.name, self._clock.monotonic_us()
        sightings = [one[name] for one in answers.sightings if name in one]
        for age_us, _ in sightings:
            if age_us is not None:
                watch.seen_elsewhere_us = max(watch.seen_elsewhere_us, asked_us - age_us)
        if watch.is_alive(asked_us):
            watch.doubted_us = None
            return False
        # A node that cannot know yet must not resolve what it or a peer has raised.
        if name in self.alerts.firing or any(one.is_missing for one in sightings):
            return True
        known_us = max(watch.since_us + watch.expectation.within_ns // 1000, self._warm_us)
        if watch.seen_us < watch.since_us and now_us < known_us:
            return False
        if watch.doubted_us is None:
            watch.doubted_us = now_us
        return not answers.may_answer_later or now_us - watch.doubted_us >= PATIENCE_US

    def _alert(self, expectation: Expectation, unasked: Sequence[str]) -> OwnAlert:
        labels = {**dict(expectation.labels), "alertname": HEARTBEAT_MISSING, EXPECT_LABEL: expectation.name}
        description = (
            f"No alert that matches {format_matchers(expectation.matchers)} has fired for "
            f"{format_duration(expectation.within_ns)}. Its sender may be down, and other alerts may be missing too."
        )
        if unasked:
            description += f" These members could not be asked whether they have one: {', '.join(unasked)}."
        annotations = {"description": description, "summary": f"The heartbeat {expectation.name} is missing"}
        return OwnAlert(make_labels(labels), annotations, self._url)


def _is_heartbeat(matchers: Sequence[Matcher], labels: Labels, budget: Budget | None) -> bool:
    """The node's own alerts never count, or ``HeartbeatMissing`` could resolve itself."""
    return labels.get("alertname") not in (HEARTBEAT_MISSING, SILENCE_ENDS_SOON) and all(
        matcher.matches_labels(labels, budget) for matcher in matchers
    )

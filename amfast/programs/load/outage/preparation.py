"""Finds out before the outage whether its result would mean anything, and sets the silences."""

import asyncio
import http.client
import re
import time
from collections import Counter
from collections.abc import Sequence
from email.utils import mktime_tz, parsedate_tz
from functools import partial
from typing import Any, Final

import yaml

from amfast.model.duration import DurationError, parse_go_duration
from amfast.model.errors import AmfastError
from amfast.programs.load.api import ask, request
from amfast.programs.load.batch import stamp
from amfast.programs.load.outage.alerts import NumberedAlerts, silenced
from amfast.programs.load.outage.receiver import Inbox
from amfast.programs.load.outage.scenario import GROUP_BY, PHASES, REPEAT_INTERVAL_S, OutageScenario, duration
from amfast.programs.load.target import Target

_GOSSIP_S: Final = 90.0
"""A cluster settles within a minute, and what gossip has lost comes with the full exchange of each minute."""
_POLL_S: Final = 0.2
_SKEW_S: Final = 2.0
_BEHIND_MAX_S: Final = _SKEW_S + 2
"""A node's ``Date`` may be this far behind: the header has whole seconds, and servers keep it for one more."""
_SPARE_S: Final = 600.0
_FLUSHES: Final = re.compile(rb'^amfast_flushes_total\{way="(\w+)"\} (\S+)$', re.MULTILINE)
_FAILED: Final = re.compile(
    rb'^alertmanager_notifications_failed_total\{integration="(\w+)".*\} (\S+)$', re.MULTILINE
)
_QUEUED: Final = re.compile(rb"^alertmanager_cluster_messages_queued [1-9]", re.MULTILINE)


def stamp_in(seconds: float) -> str:
    return stamp(time.time_ns() + int(seconds * 1e9))


def past_end(starts_at: str) -> str:
    """An end that has passed also for a node whose clock is behind. Of two future ends, a node keeps the later."""
    return max(starts_at, stamp_in(-_BEHIND_MAX_S))


def after_the_run(scenario: OutageScenario) -> str:
    """An end for alerts and silences that outlasts the run, and frees a target of them if the run is stopped."""
    return stamp_in((len(PHASES) + 1) * scenario.phase_s + _SPARE_S)


class Preparation:
    """Each step raises AmfastError, with what the user can do."""

    def __init__(self, scenario: OutageScenario, alerts: NumberedAlerts) -> None:
        self.members = 1
        """The size of the cluster, which may have more nodes than get alerts."""
        self._scenario = scenario
        self._alerts = alerts

    async def check_nodes(self, targets: Sequence[Target], config: str | None) -> None:
        """Wait until the nodes are one cluster, with the tool's ``config`` unless that is None. This only reads."""
        began_s = time.monotonic()
        for target in targets:
            while True:
                status = await self._ask(target, "status")
                try:
                    difference = config and _difference(
                        yaml.safe_load(status["config"]["original"]), self._scenario
                    )
                    members = len(status["cluster"].get("peers") or [target])
                    is_settling = status["cluster"]["status"] == "settling"
                except LookupError, TypeError, AttributeError, yaml.YAMLError:
                    raise AmfastError(f"{target} does not show the status of an Alertmanager") from None
                if difference:
                    raise AmfastError(f"{target} {difference}. It needs this configuration:\n\n{config}")
                if members >= len(targets) and not is_settling:
                    break
                patience_s = _GOSSIP_S if is_settling else self._scenario.timeout_s
                if time.monotonic() - began_s > patience_s:
                    raise AmfastError(
                        f"the targets are not one settled cluster: {target} sees {members} node(s)"
                    )
                await asyncio.sleep(_POLL_S)
            self.members = max(self.members, members)

    async def check_receiver(self, targets: Sequence[Target], inbox: Inbox, url: str) -> None:
        """Have one alert notified. It is older than ``group_wait``, so nodes notify it at once."""
        scenario = self._scenario
        title = self._alerts.title
        alert = {
            "labels": {"alertname": title},
            "startsAt": stamp_in(-scenario.group_wait_s - _BEHIND_MAX_S),
            "endsAt": after_the_run(scenario),
        }
        for target in targets:
            await self._ask(target, "alerts", [alert])
        within_s = scenario.first_within_s + scenario.followers_s(self.members - len(targets) + 1)
        until_s = time.monotonic() + within_s
        matches: set[bool] = set()
        while not any(matches):
            if time.monotonic() > until_s:
                raise AmfastError(
                    f"a first alert was not notified within {within_s:g} s: the target's webhook must be {url}, "
                    "and the target must reach it. For one on another host, give --receiver an address of this one"
                )
            await asyncio.sleep(_POLL_S)
            await inbox.read_all(lambda body, _: matches.add(title.encode() in body))

    async def set_silences(self, target: Target) -> None:
        for number in silenced(self._scenario.silences):
            silence = self._alerts.silence(number, stamp_in(-_BEHIND_MAX_S), after_the_run(self._scenario))
            await self._ask(target, "silences", silence)

    async def wait_for_silences(self, targets: Sequence[Target]) -> None:
        until_s = time.monotonic() + _GOSSIP_S
        for target in targets:
            while (count := await self._silences_at(target)) < self._scenario.silences:
                if time.monotonic() > until_s:
                    raise AmfastError(f"only {count} silences have reached {target} in {_GOSSIP_S:g} s")
                await asyncio.sleep(_POLL_S)

    async def wait_for_gossip(self, targets: Sequence[Target]) -> bool:
        """Whether the queues were seen empty. Silences in them hold up the notification log, and cause duplicates."""
        if self.members <= 1:
            return True
        until_s = time.monotonic() + _GOSSIP_S
        timeout_s = self._scenario.timeout_s
        try:
            for target in targets:
                while _QUEUED.search(await asyncio.to_thread(request, target, "/metrics", None, timeout_s)):
                    if time.monotonic() > until_s:
                        return False
                    await asyncio.sleep(_POLL_S)
        except AmfastError, OSError, http.client.HTTPException:  # A proxy may hide the metrics.
            return False
        return True

    async def counters(self, targets: Sequence[Target]) -> tuple[float | None, dict[str, int]]:
        """The part of the nodes' flushes that ended without waiting, if they say, and their failed notifications."""
        flushes, failed = Counter[str](), Counter[str]()
        try:
            for target in targets:
                metrics = await asyncio.to_thread(request, target, "/metrics", None, self._scenario.timeout_s)
                for counter, series in ((flushes, _FLUSHES), (failed, _FAILED)):
                    for name, count in series.findall(metrics):
                        counter[name.decode()] += int(float(count))
        except AmfastError, OSError, http.client.HTTPException:
            return None, {}
        return flushes["short"] / flushes.total() if flushes.total() else None, dict(+failed)

    async def _silences_at(self, target: Target) -> int:
        return sum(
            silence["comment"] == self._alerts.title for silence in await self._ask(target, "silences")
        )

    async def _ask(self, target: Target, name: str, posted: object = None) -> Any:  # noqa: ANN401 - JSON
        check_clock = partial(_check_clock, target, time.time())
        return await ask(target, name, self._scenario.timeout_s, posted, check_clock)


def _check_clock(target: Target, asked_s: float, date_header: str) -> None:
    date = parsedate_tz(date_header)
    if date and not asked_s - _BEHIND_MAX_S <= mktime_tz(date) <= time.time() + _SKEW_S:
        raise AmfastError(
            f"the clock of {target} is {mktime_tz(date) - asked_s:+.0f} s from ours: synchronise them"
        )


def _difference(config: dict[str, Any], scenario: OutageScenario) -> str:
    """What a configuration lacks. Versions print matchers in different ways, so the outage itself tests those."""
    route = config["route"]
    timers_s = {
        "group_wait": scenario.group_wait_s,
        "group_interval": scenario.group_interval_s,
        "repeat_interval": REPEAT_INTERVAL_S,
    }
    for name, seconds in timers_s.items():
        try:
            is_same = parse_go_duration(str(route.get(name))) == parse_go_duration(duration(seconds))
        except DurationError:
            is_same = False
        if not is_same:
            return f"has {name}: {route.get(name, 'the default')}, not {duration(seconds)}"
    if set(route.get("group_by", ())) != set(GROUP_BY):
        return "has another group_by"
    if len(route.get("routes", ())) != 1:
        return "has other routes"
    return "" if config.get("inhibit_rules") else "has no inhibition rule"

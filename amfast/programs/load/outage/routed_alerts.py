"""The alerts of an outage on the user's files, with the groups that each joins and the alerts that inhibit it."""

import re
from collections.abc import Hashable, Sequence
from itertools import groupby
from typing import Any, Final

import msgspec

from amfast.config.types import InhibitRule
from amfast.model.errors import AmfastError
from amfast.programs.load.outage.alerts import NumberedAlerts, silenced
from amfast.programs.load.outage.fitting_alerts import fitting_alerts
from amfast.programs.load.outage.routes import TWIN_LABEL, Branch, fulfils
from amfast.programs.load.outage.safe_config import SafeConfig
from amfast.programs.load.outage.saved_alerts import AlertPattern
from amfast.programs.load.outage.scenario import OutageScenario

NUMBER_LABEL: Final = "load_test"
_MARK: Final = re.compile(rf'{TWIN_LABEL}!="(\d+)"')
type Group = tuple[Branch, frozenset[tuple[str, str]]]


class RoutedAlerts(NumberedAlerts):
    """The ``saved`` alerts, repeated until there are enough, or else made-up ones. Raises AmfastError."""

    def __init__(self, config: SafeConfig, saved: Sequence[AlertPattern], scenario: OutageScenario) -> None:
        root = config.root
        self._patterns = saved or fitting_alerts(root, config.inhibit_rules, scenario.all_alerts)
        self._groups: list[list[Group]] = []
        self._members: dict[Hashable, list[int]] = {}
        self._sources: list[set[int]] = [set() for _ in range(scenario.all_alerts)]
        all_labels = list(map(self.labels, range(scenario.all_alerts)))
        matched = sorted({matcher.name for branch in root.all() for matcher in branch.matchers})
        takers: dict[tuple[str | None, ...], list[Branch]] = {}
        for number, labels in enumerate(all_labels):
            if (values := tuple(map(labels.get, matched))) not in takers:
                takers[values] = root.taking(labels)
            watched = [branch for branch in takers[values] if branch.receiver in config.watched]
            self._groups.append([(branch, branch.group_labels(labels)) for branch in watched])
            for group in self._groups[-1]:
                self._members.setdefault(group, []).append(number)
        for rule in config.inhibit_rules:
            self._add_sources(rule, all_labels, scenario)
        self.groups_max = max(map(len, self._groups))
        self.routes = sum(1 for _ in root.all())
        reached = {branch for branches in takers.values() for branch in branches}
        self.reached_routes = sum(not reached.isdisjoint(branch.all()) for branch in root.all())
        muted = silenced(scenario.silences)
        if not any(
            self._groups[n] and not self._sources[n] and n not in muted for n in range(scenario.alerts)
        ):
            raise AmfastError(
                "nobody would be notified: each alert is muted, or goes to a receiver without integrations"
            )

    def _add_sources(
        self, rule: InhibitRule, all_labels: list[dict[str, str]], scenario: OutageScenario
    ) -> None:
        targets = {number for number, labels in enumerate(all_labels) if fulfils(labels, rule.target)}
        sources: dict[tuple[Hashable, ...], list[int]] = {}
        for number, labels in enumerate(all_labels):
            if fulfils(labels, rule.source):
                sources.setdefault((number in targets, *map(labels.get, rule.equal)), []).append(number)
        for key, numbers in sources.items():
            # Of thousands that begin and end together, the first and the last tell when a target is inhibited.
            waves = [list(wave) for _, wave in groupby(numbers, scenario.wave_of)]
            sources[key] = [number for wave in waves for number in (wave[0], wave[-1])]
        for number in targets:
            values = tuple(map(all_labels[number].get, rule.equal))
            self._sources[number].update(sources.get((False, *values), ()))
            # An alert that is on both sides of a rule is not inhibited by another such alert.
            if not fulfils(all_labels[number], rule.source):
                self._sources[number].update(sources.get((True, *values), ()))

    @property
    def title(self) -> str:
        return "LoadTest"

    def _pattern(self, number: int) -> AlertPattern:
        return self._patterns[number % len(self._patterns)]

    def labels(self, number: int) -> dict[str, str]:
        return dict(sorted((self._pattern(number).labels | {NUMBER_LABEL: f"{number:06d}-x"}).items()))

    def annotations(self, number: int) -> dict[str, str]:
        return self._pattern(number).annotations or {}

    def number(self, labels: dict[str, str]) -> int:
        return int(labels[NUMBER_LABEL].partition("-")[0])

    def name(self, number: int) -> str:
        return f"{self.labels(number).get('alertname', 'alert')} number {number}"

    def json(self, number: int, starts_at: str, ends_at: str) -> bytes:
        alert = {
            "annotations": self.annotations(number),
            "endsAt": ends_at,
            "startsAt": starts_at,
            "generatorURL": self._pattern(number).generator_url,
            "labels": self.labels(number),
        }
        return msgspec.json.encode({key: value for key, value in alert.items() if value})

    def silence_matcher(self, number: int) -> tuple[str, str]:
        return NUMBER_LABEL, f"{number:06d}-.*"

    def groups(self, number: int) -> Sequence[Group]:
        return self._groups[number]

    def places(self, number: int, message: dict[str, Any]) -> list[int]:
        # A webhook gets the name of its receiver as a regular expression.
        receiver = message["receiver"].replace("\\", "")
        labels = frozenset(message["groupLabels"].items())
        marks = tuple(_MARK.findall(message["groupKey"]))
        return [
            place
            for place, (branch, group_labels) in enumerate(self._groups[number])
            if group_labels == labels
            and branch.marks == marks
            and branch.receiver.replace("\\", "") == receiver
        ]

    def members(self, group: Hashable, alerts: int) -> Sequence[int]:  # noqa: ARG002
        return self._members[group]

    def sources(self, number: int, alerts: int) -> Sequence[int]:  # noqa: ARG002
        return sorted(self._sources[number])

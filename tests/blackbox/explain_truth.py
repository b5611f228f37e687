"""Holds what explain and the history say of every alert to what the mock services got.

The checker's scenarios are played with histories, and with nodes that are stopped, killed and replaced. At the end one
node is asked about each alert. ``python -m tests.blackbox.explain_truth FIRST_SEED SEEDS`` prints what was false, and
how often the answer was that something is not known.
"""

import re
import sys
from collections import Counter
from collections.abc import Iterator
from copy import replace
from dataclasses import dataclass, field
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from typing import Any, Final
from urllib.parse import urlencode

from amfast.model.coverage import Coverage
from amfast.model.episode import QUIET_S
from amfast.model.timestamp import NS, parse_rfc3339
from amfast.programs.virtual.defects import listening
from amfast.programs.virtual.loop import START_NS
from tests.blackbox.draws import BEGIN_S, add_restarts
from tests.blackbox.plan import Alert, Downtime, Outlet, Plan, Setup
from tests.blackbox.play import _Stage
from tests.blackbox.record import Record, Request
from tests.blackbox.report import SCENARIOS
from tests.sim.contract.node import ContractNode
from tests.sim.contract.run import without_collector
from tests.support.api_calls import get

NAMES: Final = ("calm", "outages", "restarts", "oncall")
"""Alerts flap in these scenarios."""
_PARAMETERS: Final = {"explain": "", "history": "&event=notified&event=failed&limit=1000"}
_ASKING_S: Final = 300
"""The questions may take so long, as a node waits for members that do not answer."""
_NEAR_S: Final = 3.0
"""A notification has the time of its answer, and a sentence only whole seconds."""
_NAME: Final = r"(?P<name>\w+/\w+\[\d+\])"
_WAS_NOTIFIED: Final = re.compile(rf"{_NAME} was notified (?:at (?P<at>\S+Z)|before)(?P<rest>.*)")
_WAS_NOT: Final = re.compile(rf"(?:Nobody was|{_NAME} was not) notified that it fired")
_NOT_THIS_TIME: Final = (
    re.compile(rf"(?:Nobody has|{_NAME} has not) been notified (?:of this firing )?yet"),
    re.compile(rf"{_NAME} was notified .*(?:but not of its last firing|no resolution before it fired again)"),
)
_NOT_KNOWN: Final = re.compile(r"(?:not known whether .*?|is not known): (?P<why>.*)")


@dataclass
class Verdict:
    """What was false, and how many answers and assertions there were of each kind."""

    falsehoods: list[str] = field(default_factory=list)
    counts: Counter[str] = field(default_factory=Counter)


def judged(scenario: str, seed: int, folder: Path, *, has_faults: bool = True) -> Verdict:
    """Play a scenario, ask about each alert, and compare. Without ``has_faults`` all nodes run throughout."""
    random = Random(f"{scenario}/{seed}")
    plan = SCENARIOS[scenario](random)
    if not has_faults:
        plan.downtimes, plan.partitions = [], []
    elif not plan.downtimes:
        add_restarts(plan, random, random.uniform(BEGIN_S, 400), random.randint(1, 2))
    plan.downtimes = [
        replace(downtime, is_replaced=random.random() < 0.3)
        for downtime in plan.downtimes
        if downtime.span.begin_s < plan.end_s
    ]
    plan.end_s += _ASKING_S
    with without_collector(), listening() as defects:
        stage = _QuestionedStage(plan, seed, folder)
        defects.lines = stage.record.defects
        try:
            stage.run()
        finally:
            stage.close()
    assert not stage.record.defects, stage.record.defects[0]
    verdict = Verdict()
    for alert in dict.fromkeys(
        post.alert for post in stage.record.posts if post.at_s < stage.asked_s[post.alert]
    ):
        witness = _Witness(stage.record, alert, stage.asked_s[alert], verdict.counts)
        falsehoods = [
            *witness.against_explain(stage.answers[alert, "explain"]),
            *witness.against_history(stage.answers[alert, "history"]),
        ]
        verdict.falsehoods += [f"{scenario} {seed}, {alert.name}: {text}" for text in falsehoods]
    return verdict


class _QuestionedStage(_Stage):
    """Its nodes keep histories, and are asked about every alert shortly before the end."""

    def __init__(self, plan: Plan, seed: int, folder: Path) -> None:
        super().__init__(plan, seed)
        self.asked_s: dict[Alert, float] = {}
        self._questions = list(
            dict.fromkeys((source.alert, path) for source in plan.sources for path in _PARAMETERS)
        )
        self.answers: dict[tuple[Alert, str], Any] = {}
        self._folder = folder
        for node in self._nodes:
            self._give_empty_history(node.index)
        self._at(plan.end_s - _ASKING_S, self._ask)

    def _give_empty_history(self, index: int) -> None:
        """A node finds the new folder at its next start."""
        node = self._nodes[index]
        node.history_folder = self._folder / f"{index}-{node.lives}"
        node.history_folder.mkdir()

    def _end(self, downtime: Downtime) -> None:
        if downtime.is_replaced and self._nodes[downtime.node].serving:
            self._give_empty_history(downtime.node)
        super()._end(downtime)

    def _ask(self) -> None:
        """Ask the next question. They go one after the other, as a node takes only a few at a time."""
        if not self._questions:
            self._loop.stop()
        elif nodes := self._serving(len(self.asked_s)):
            alert, path = self._questions.pop()
            self.asked_s.setdefault(alert, self._loop.time())
            nodes[0].process.spawn(self._fetch(nodes[0], alert, path))
        else:
            self._at(self._loop.time() + 1, self._ask)

    async def _fetch(self, node: ContractNode, alert: Alert, path: str) -> None:
        filters = urlencode([("filter", f'{name}="{value}"') for name, value in alert.labels.items()])
        self.answers[alert, path] = await get(node.app, f"{path}?{filters}{_PARAMETERS[path]}")
        self._at(self._loop.time(), self._ask)


class _Witness:
    """Knows what was posted of one alert, and what the services have accepted of it."""

    def __init__(self, record: Record, alert: Alert, asked_s: float, counts: Counter[str]) -> None:
        self._record = record
        self._alert = alert
        self._asked_s = asked_s
        self._counts = counts
        self._outlets = _outlets_by_name(record.setup)
        self._accepted = [
            request
            for request in record.requests
            if request.outcome == "accepted" and alert in (*request.firing, *request.resolved)
        ]

    def against_explain(self, answer: Any) -> Iterator[str]:
        """Yield the sentences that are false."""
        explained = answer["alerts"][0]
        self._counts["alerts"] += 1
        self._counts["alerts of which something is not known"] += any(
            map(_NOT_KNOWN.search, explained["sentences"])
        )
        firing_s, episode_s = self._beginnings_s()
        coverage = Coverage.from_json(explained["coverage"])
        if coverage is None or not coverage.has_record(_ns(episode_s), _ns(firing_s)):
            episode_s = firing_s  # No node can know of a firing that was over before its record.
        for sentence in explained["sentences"]:
            if said := _NOT_KNOWN.search(sentence):
                why = re.sub(r"\S+\dZ|node\d|the node(?= st)", "…", said["why"].split(". ")[0].rstrip("."))
                self._counts[f"not known: {why}"] += 1
            if said := _WAS_NOTIFIED.search(sentence):
                self._counts["was notified"] += 1
                is_of_end = sentence.startswith(("Resolved", "Expired", "Ended")) or any(
                    words in said["rest"] for words in ("has ended", "of the resolution")
                )
                if not self._has_got(said["name"], said["at"], is_firing=not is_of_end):
                    yield sentence
            denials = (_WAS_NOT, episode_s), *((pattern, firing_s) for pattern in _NOT_THIS_TIME)
            for pattern, since_s in denials:
                if said := pattern.search(sentence):
                    self._counts["was not notified"] += 1
                    if requests := self._firing_since(said["name"], since_s):
                        yield f"{sentence} But {requests[0].outlet} got it at {requests[0].at_s:.1f} s."

    def against_history(self, page: Any) -> Iterator[str]:
        """Yield the entries that no service got, and the messages that are missing although their time is covered."""
        recorded = []
        unanswered = [
            (self._outlets[_name_in(entry)], _seconds(entry["at"]))
            for entry in page["entries"]
            if entry.get("mayHaveArrived")
        ]
        for entry in [entry for entry in page["entries"] if entry["event"] == "notified"]:
            name = _name_in(entry)
            for state in (
                alert["state"] for alert in entry["alerts"] if alert["labels"] == self._alert.labels
            ):
                self._counts["history: was notified"] += 1
                recorded.append((self._outlets[name], _seconds(entry["at"])))
                if not self._has_got(name, entry["at"], is_firing=state == "firing"):
                    yield f"the history says that {name} got it as {state} at {entry['at']}"
        coverage = Coverage.from_json(page["coverage"])
        for request in self._accepted:
            if request.ended_s > self._asked_s - _NEAR_S or any(
                outlet == request.outlet and abs(at_s - request.ended_s) < _NEAR_S
                for outlet, at_s in recorded
            ):
                continue
            if not coverage.covers(_ns(request.at_s), _ns(request.ended_s)):
                self._counts["history: a message is missing, and its time is not covered"] += 1
            elif any(
                outlet == request.outlet and abs(at_s - request.ended_s) < _NEAR_S
                for outlet, at_s in unanswered
            ):
                self._counts["history: an attempt that may have arrived has arrived"] += 1
            elif self._has_died_with(request):
                self._counts["history: a message is missing that only a dead process knew of"] += 1
            else:
                yield f"the history lacks the message to {request.outlet} at {request.at_s:.1f} s"

    def _has_died_with(self, request: Request) -> bool:
        """Whether the sender ended before it could tell its peers. Their records cover the time all the same."""
        return self._record.setup.nodes > 1 and any(
            downtime.node == request.node
            and request.at_s <= downtime.span.begin_s < request.ended_s + _NEAR_S
            for downtime in self._record.downtimes
        )

    def _has_got(self, name: str, at: str | None, *, is_firing: bool) -> bool:
        return any(
            request.outlet == self._outlets[name]
            and self._alert in (request.firing if is_firing else request.resolved)
            and (at is None or abs(request.ended_s - _seconds(at)) < _NEAR_S)
            for request in self._accepted
        )

    def _firing_since(self, name: str | None, since_s: float) -> list[Request]:
        """The messages with the alert as firing that one integration, or any, had accepted before the question."""
        return [
            request
            for request in self._accepted
            if self._alert in request.firing
            and (name is None or request.outlet == self._outlets[name])
            and since_s <= request.at_s
            and request.ended_s < self._asked_s - _NEAR_S
        ]

    def _beginnings_s(self) -> tuple[float, float]:
        """When the last firing was first posted, and the first firing of its episode."""
        firing_s = episode_s = 0.0
        starts_s, ends_s = None, -QUIET_S
        for post in self._record.posts:
            if post.alert != self._alert or post.at_s > self._asked_s:
                continue
            if post.is_firing and post.starts_s != starts_s:
                firing_s, starts_s = post.at_s, post.starts_s
                if firing_s - ends_s > QUIET_S - _NEAR_S:
                    episode_s = firing_s
            ends_s = post.ends_s
        return firing_s, episode_s


def _outlets_by_name(setup: Setup) -> dict[str, Outlet]:
    outlets = {}
    for receiver in setup.receivers:
        indexes: Counter[str] = Counter()
        for outlet in receiver.outlets:
            kind = outlet.server.kind
            outlets[f"{receiver.name}/{kind}[{indexes[kind]}]"] = outlet
            indexes[kind] += 1
    return outlets


def _name_in(entry: Any) -> str:
    return "{}/{name}[{index}]".format(entry["group"]["receiver"]["name"], **entry["integration"])


def _ns(at_s: float) -> int:
    return START_NS + round(at_s * NS)


def _seconds(time: str) -> float:
    return (parse_rfc3339(time).ns - START_NS) / NS


def main(first: int, seeds: int) -> int:
    """Judge so many seeds of each scenario, with faults and without."""
    falsehoods = []
    for has_faults in (True, False):
        counts: Counter[str] = Counter()
        for scenario in NAMES:
            for seed in range(first, first + seeds):
                with TemporaryDirectory() as folder:
                    verdict = judged(scenario, seed, Path(folder), has_faults=has_faults)
                counts += verdict.counts
                falsehoods += verdict.falsehoods
        sys.stdout.write("With faults of nodes:\n" if has_faults else "Without:\n")
        sys.stdout.writelines(f"{count:7}  {what}\n" for what, count in sorted(counts.items()))
    sys.stdout.writelines(f"{text}\n" for text in falsehoods or ["Nothing was false."])
    return int(bool(falsehoods))


if __name__ == "__main__":
    sys.exit(main(*map(int, sys.argv[1:])))

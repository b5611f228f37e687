"""Plays a test on a new node, and asks explain why it has failed."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from copy import replace
from dataclasses import dataclass, field
from functools import partial
from itertools import islice
from operator import attrgetter, itemgetter
from typing import Any, Final, NamedTuple

from amfast.config.types import Config, IntegrationConfig, RouteConfig
from amfast.dispatch.route import build_routes
from amfast.matching.matcher import Matcher, MatchType
from amfast.model.errors import AmfastError
from amfast.model.labels import Labels, make_labels
from amfast.model.notification import Notification, NotifyError
from amfast.model.schedule import schedule_of
from amfast.model.silence import REPEAT, UNTIL, MatcherSpec, Silence, SilenceRefused
from amfast.model.timestamp import NS
from amfast.oncall.acknowledgements import AT_MOST_NS
from amfast.programs.configtest import file, pace
from amfast.programs.configtest.messages import Messages
from amfast.programs.configtest.verdict import (
    SLACK_NS,
    Problem,
    SentNotification,
    after,
    counted_times_ns,
    held_back,
    loose_entries,
    problems,
)
from amfast.programs.replay.node import DryNode, RecordedNotice, longest_wait_ns
from amfast.programs.replay.past import AlertChange, Past, with_repeats
from amfast.receivers.fallback_texts import FAILED
from amfast.web.ports import AlertFilter

EXPLAINED_MAX: Final = 10
"""A failure explains at most this many alerts."""
NOTIFICATIONS_MAX: Final = 10_000
FLAPS_MAX: Final = 10_000
_Step = tuple[int, Callable[[], None]]


class Explained(NamedTuple):
    """What explain says of an alert at a time of the test."""

    at_ns: int
    labels: Labels
    sentences: Sequence[str]
    is_before_end: bool = False


@dataclass(slots=True)
class ConfigTestResult:
    """The result of a test, which has passed if there are no problems."""

    test: file.Test
    problems: list[Problem] = field(default_factory=list)
    sent: list[SentNotification] = field(default_factory=list)
    notices: list[RecordedNotice] = field(default_factory=list)
    """Their times count from the start of the test. They meet no expectation, and count for none."""
    named: list[tuple[int, str, Labels]] = field(default_factory=list)
    """When, and to which integration, a notice has named an alert as over."""
    warnings: dict[str, None] = field(default_factory=dict)
    explained: list[Explained] = field(default_factory=list)
    """What explain says of each alert up to the time of the first problem, in order."""


def run_test(test: file.Test, config: Config, messages: Messages) -> ConfigTestResult:
    """Run one test. Raises AmfastError only for a defect of amfast."""
    config = _narrowed(config, test)
    end_ns = test.duration_ns or _default_duration_ns(test, config)
    played = partial(_played, test, config, messages)
    play = played(end_ns)
    unpaced = list[SentNotification]()
    if play.paces.kept() and not play.result.problems:
        unpaced = played(end_ns, pace.without_rates).result.sent
        if not test.duration_ns and (backlog_ns := play.paces.backlog_ns(play.result.sent, unpaced)):
            end_ns = min(end_ns + backlog_ns, 2 * file.DURATION_MAX_NS)
            play = played(end_ns)
            unpaced = played(end_ns, pace.without_rates).result.sent
    result = play.result
    if not result.problems:
        result.problems = _verdict(play, unpaced, end_ns)
    if result.problems:
        again = _Play(test, config, messages, end_ns, skips=False)
        with again.node:
            result.explained = again.explain_until(result.problems[0].at_ns)
    elif exceeded := play.paces.exceeded(result.sent):
        refused = played(end_ns, pace.after_a_refusal).result.sent
        for whom, rate in exceeded.items():
            if any(held_back(test, whom, refused, result.sent, end_ns)):
                text = f"passes only if the service of {whom} takes more than its pace of {pace.in_words([rate])}"
                result.warnings[f"{test.name!r} {text}, which a node keeps after a refusal"] = None
    if not result.problems:
        result.warnings |= dict.fromkeys(loose_entries(test, result.sent))
        for cut_short in _counts_cut_short, _waits_cut_short:
            result.warnings |= dict.fromkeys(cut_short(test, config, messages, end_ns))
    return result


def _counts_cut_short(test: file.Test, config: Config, messages: Messages, end_ns: int) -> Iterator[str]:
    """Warn of each ``count`` that holds only because the test ends by default before a repeat is due."""
    if test.duration_ns or not (open_ended := _open_ended(test)):
        return
    repeat_ns = max(route.options.repeat_interval_ns for route in build_routes(config.route).walk())
    acknowledged_ns = max(
        (acknowledgement.at_most_ns for acknowledgement in test.acknowledgements), default=0
    )
    later_ns = end_ns + min(repeat_ns + acknowledged_ns + longest_wait_ns(config), file.DURATION_MAX_NS)
    sent = _played(test, config, messages, later_ns).result.sent
    for expectation in open_ended:
        if times_ns := [at_ns for at_ns in counted_times_ns(expectation, sent) if at_ns > end_ns + SLACK_NS]:
            yield (
                f"the count in line {expectation.line} holds only until {test.name!r} ends at {after(end_ns)}, "
                f"as a further notification would come at {after(times_ns[0])}: give by, or a duration"
            )


def _waits_cut_short(test: file.Test, config: Config, messages: Messages, end_ns: int) -> Iterator[str]:
    """Warn of each receiver that is spared only because the test ends while its first notification waits.

    A duration leaves later repeats out on purpose, so those get no warning.
    """
    if _ends_before_any_wait(test, config):
        yield f"{test.name!r} ends before the group_wait or min_age of its alerts, so nobody can be notified"
        return
    if (later_ns := _end_of_waits_ns(test, config)) <= end_ns:
        return
    sent = _played(test, config, messages, later_ns).result.sent
    named = {expectation.receiver for expectation in test.notified or ()}
    first_ns: dict[str, int] = {}
    for notification in sent:
        if named.isdisjoint((notification.receiver, notification.whom)):
            first_ns.setdefault(notification.receiver, notification.at_ns)
    if test.duration_ns:
        for expectation in _open_ended(test):
            if times_ns := counted_times_ns(expectation, sent):
                first_ns[expectation.receiver] = times_ns[0]
    for receiver, at_ns in first_ns.items():
        if at_ns > end_ns + SLACK_NS:
            yield (
                f"{test.name!r} ends at {after(end_ns)}, and passes only because {receiver} would be notified later, "
                f"at {after(at_ns)}: make it longer, or expect count: 0 with by"
            )


def _end_of_waits_ns(test: file.Test, config: Config) -> int:
    """By when all is sent that the steps of a test hold back. An ``at_most`` that it gives counts as a step."""
    # No notification waits for a heartbeat that is not overdue yet.
    config = replace(config, extra=replace(config.extra, expect=()))
    ends_ns = [
        acknowledgement.at_ns + acknowledgement.at_most_ns + longest_wait_ns(config)
        for acknowledgement in test.acknowledgements
        if acknowledgement.at_most_ns != AT_MOST_NS and acknowledgement.undone_at_ns is None
    ]
    return min(
        max([_default_duration_ns(replace(test, notified=[]), config), *ends_ns]), 2 * file.DURATION_MAX_NS
    )


def _open_ended(test: file.Test) -> list[file.ExpectationBlock]:
    """The entries whose ``count`` holds until the end of the test."""
    return [
        expectation
        for expectation in test.notified or ()
        if expectation.count is not None and expectation.by_ns is None
    ]


def _ends_before_any_wait(test: file.Test, config: Config) -> bool:
    if not (test.alerts and test.duration_ns):
        return False
    root = build_routes(config.route)
    ages_ns = {receiver.name: receiver.extra.min_age_ns for receiver in config.receivers}
    return all(
        test.duration_ns < alert.from_ns + max(route.options.group_wait_ns, ages_ns[route.options.receiver])
        for alert in test.alerts
        for route in root.match(dict(alert.labels))
    )


def _played(
    test: file.Test, config: Config, messages: Messages, end_ns: int, pacing: pace.Pacing = pace.as_on_a_node
) -> _Play:
    play = _Play(test, config, messages, end_ns, pacing)
    with play.node:
        play.until(end_ns + SLACK_NS)
    play.result.sent = list(play.sent())
    record, begin_ns = play.node.record, test.begin.ns
    play.result.notices = [notice._replace(at_ns=notice.at_ns - begin_ns) for notice in record.notices]
    play.result.named = [
        (at_ns - begin_ns, whom, record.labels[alert]) for at_ns, whom, alert in record.named
    ]
    return play


def _verdict(play: _Play, unpaced: Sequence[SentNotification], end_ns: int) -> list[Problem]:
    """What is not as expected. Where a pace is the cause, that is said in place of the plain problem."""
    test, sent = play.result.test, play.result.sent
    by_pace = [
        problem._replace(details=[f"The node keeps a pace of {pace.in_words(rates)} for {whom}."])
        for whom, rates in play.paces.kept().items()
        for problem in held_back(test, whom, sent, unpaced, end_ns)
    ]
    reported = {(problem.line, problem.at_ns) for problem in by_pace}
    return by_pace + [
        problem for problem in problems(test, sent, end_ns) if (problem.line, problem.at_ns) not in reported
    ]


def _default_duration_ns(test: file.Test, config: Config) -> int:
    """Long enough that each alert which still flaps after the last named time fires once more, and is notified."""
    last_ns = test.last_ns
    flapped_ns = max((alert.next_episode_end_ns(last_ns) for alert in test.alerts), default=last_ns)
    return flapped_ns + min(longest_wait_ns(config), 2 * file.DURATION_MAX_NS - last_ns)


def _narrowed(config: Config, test: file.Test) -> Config:
    """The configuration without the heartbeats, routes and receivers that no alert of the test concerns.

    Every test would otherwise have to send all heartbeats, and building the routes would take most of its time.
    """

    def narrowed(route: RouteConfig, alerts: Sequence[Labels]) -> RouteConfig:
        children = (
            narrowed(child, taken)
            for child in route.routes
            if (taken := [labels for labels in alerts if file.fulfils(labels, child.matchers)])
        )
        return replace(route, routes=tuple(children))

    alerts = [dict(alert.labels) for alert in test.alerts]
    expect = test.heartbeats(config)
    raises_alerts = expect or (test.silences and config.extra.silences.remind_before)
    route = config.route if raises_alerts else narrowed(config.route, alerts)
    used = {
        reached.options.receiver for reached in build_routes(route).walk()
    } | config.notified_without_route
    receivers = tuple(receiver for receiver in config.receivers if receiver.name in used)
    return replace(config, route=route, receivers=receivers, extra=replace(config.extra, expect=expect))


class _Play:
    """One run of a test. Times count from its start."""

    def __init__(
        self,
        test: file.Test,
        config: Config,
        messages: Messages,
        end_ns: int,
        pacing: pace.Pacing = pace.as_on_a_node,
        *,
        skips: bool = True,
    ) -> None:
        self.result = ConfigTestResult(test)
        self.paces = pace.Paces(messages.templates, pacing)
        self._broken: set[str] = set()
        """The integrations that could not be notified by a fault of their configuration."""
        self._test = test
        self._messages = messages
        self._begin_ns = test.begin.ns
        self._end_ns = end_ns
        self._remind_before_ns = config.extra.silences.remind_before
        alerts = sorted(test.alerts, key=attrgetter("from_ns"))
        self._changes = sorted(
            (change for alert in alerts for change in self._changes_of(alert)), key=attrgetter("at_ns")
        )
        self._reports = with_repeats(self._changes)
        self.node = DryNode(
            config,
            self._begin_ns,
            deliver=self._deliver,
            find_destination=self.paces.find_destination,
            templates=messages.templates,
            skips=skips,
            records_listed=True,
            has_disk=bool(test.restarts_ns),
        )

    def until(self, end_ns: int, more_steps: Sequence[_Step] = ()) -> None:
        """Play the test up to a time."""
        test, node, begin_ns = self._test, self.node, self._begin_ns
        for silence in test.silences:
            self._refusing(silence, 0, self._silence(silence))
        self._play_alerts(0, end_ns)
        for at_ns, step in sorted([*self._steps(end_ns), *more_steps], key=itemgetter(0)):
            if at_ns <= end_ns:
                node.run_until(begin_ns + at_ns)
                step()
        node.run_until(begin_ns + end_ns)

    def _steps(self, end_ns: int) -> Iterator[_Step]:
        """What people do, each with its time."""
        for at_ns in dict.fromkeys(self._test.restarts_ns):
            yield at_ns, partial(self._restart, at_ns, end_ns)
        for acknowledgement in self._test.acknowledgements:
            yield acknowledgement.at_ns, partial(self._acknowledge, acknowledgement)
            if acknowledgement.undone_at_ns is not None:
                yield (
                    acknowledgement.undone_at_ns,
                    partial(self._undo, acknowledgement, acknowledgement.undone_at_ns),
                )

    def _restart(self, at_ns: int, end_ns: int) -> None:
        self.node.restart()
        # The new process doubts the alerts from its disk until their sender repeats them.
        latest = {
            tuple(change.labels.items()): change
            for change in self._changes
            if change.at_ns <= self._begin_ns + at_ns
        }
        repeats = [
            replace(change, at_ns=self._begin_ns + at_ns)
            for change in latest.values()
            if change.ends_ns is None
        ]
        self._play_alerts(at_ns + 1, end_ns, repeats)
        self.node.run_until(self._begin_ns + at_ns)

    def _play_alerts(self, from_ns: int, end_ns: int, repeats: Sequence[AlertChange] = ()) -> None:
        """Have the changes of alerts arrive at their times, from a time until the next restart."""
        begin_ns = self._begin_ns
        until_ns = min((at_ns for at_ns in self._test.restarts_ns if at_ns >= from_ns), default=end_ns)
        changes = [change for change in self._reports if from_ns <= change.at_ns - begin_ns <= until_ns]
        self.node.play(Past(begin_ns, begin_ns + end_ns, [*repeats, *changes]))

    def _changes_of(self, alert: file.AlertBlock) -> Iterator[AlertChange]:
        spans_ns = list(islice(alert.spans_ns(self._end_ns), FLAPS_MAX + 1))
        if len(spans_ns) > FLAPS_MAX:
            text = f"the alert fires more than {FLAPS_MAX} times: make the test shorter, or every longer"
            self.result.problems.append(Problem(alert.line, text, 0))
            return
        for from_ns, to_ns in spans_ns:
            starts_ns = self._begin_ns + from_ns
            fires = AlertChange(starts_ns, dict(alert.labels), starts_ns, None, dict(alert.annotations))
            yield fires
            if to_ns is not None:
                ends_ns = self._begin_ns + to_ns
                yield replace(fires, at_ns=ends_ns, ends_ns=ends_ns, is_resolution=True)

    def _refusing(self, step: file.SilenceBlock | file.Acknowledgement, at_ns: int, work: Any) -> None:  # noqa: ANN401
        """Do what a person does. The test fails if the node refuses it."""
        try:
            self.node.call(work)
        except SilenceRefused as error:
            self.result.problems.append(Problem(step.line, f"the node refuses this: {error}", at_ns))

    async def _silence(self, block: file.SilenceBlock) -> None:
        starts_ns = self._begin_ns + block.from_ns
        # A silence without an end outlasts the test, by so much that no reminder of its end comes.
        ends_ns = self._begin_ns + (block.to_ns or self._end_ns + self._remind_before_ns + 2 * SLACK_NS)
        annotations = make_labels({REPEAT: block.repeat, UNTIL: file.LAST_DAY} if block.repeat else {})
        if block.repeat:
            window = next(schedule_of(annotations).windows(starts_ns))
            starts_ns = max(window.starts_at_ns, starts_ns)
            ends_ns = window.ends_at_ns
        specs = tuple(
            MatcherSpec(matcher.type.value, matcher.name, matcher.value) for matcher in block.matchers
        )
        comment = f"line {block.line}"
        self.node.app.silences.set(
            Silence("", (specs,), starts_ns, ends_ns, 0, file.AUTHOR, comment, annotations)
        )

    def _acknowledge(self, acknowledgement: file.Acknowledgement) -> None:
        async def acknowledge() -> None:
            on_call = self.node.app.on_call
            comment = f"line {acknowledgement.line}"
            if not await on_call.acknowledge(
                AlertFilter(acknowledgement.matchers), file.AUTHOR, comment, acknowledgement.at_most_ns
            ):
                raise SilenceRefused("no such alert fires at that time")

        self._refusing(acknowledgement, acknowledgement.at_ns, acknowledge())

    def _undo(self, acknowledgement: file.Acknowledgement, at_ns: int) -> None:
        async def undo() -> None:
            if not await self.node.app.on_call.unacknowledge(AlertFilter(acknowledgement.matchers)):
                raise SilenceRefused("no such alert is acknowledged at undone_at")

        self._refusing(acknowledgement, at_ns, undo())

    def _deliver(self, whom: str, config: IntegrationConfig, notification: Notification) -> str:
        """See :data:`amfast.programs.replay.node.Deliver`."""
        at_ns = self.node.now_ns - self._begin_ns
        result = self.result
        for failure in self._test.failing:
            if failure.receiver in (notification.receiver, whom) and failure.holds(at_ns):
                status = 400 if failure.refuses else 503
                text = f"unexpected status code {status}, as line {failure.line} says"
                raise NotifyError(text, retry=not failure.refuses)
        if notification.notice is not None:
            return ""
        if len(self.node.record.notifications) >= NOTIFICATIONS_MAX:
            if not result.problems:
                text = f"the test has more than {NOTIFICATIONS_MAX} notifications: make it shorter"
                result.problems.append(Problem(self._test.line, text, 0))
            self.node.leave_out_repeats()
            return ""
        try:
            message = self._messages.render(whom, config, notification)
        except NotifyError as error:
            if whom not in self._broken:
                self._broken.add(whom)
                text = f"{whom} cannot be notified at {after(at_ns)}: {error}"
                result.problems.append(Problem(self._test.line, text, at_ns))
            raise
        except AmfastError as error:
            result.warnings[f"the messages of {whom} are not known: {error}"] = None
            if not result.problems and any(
                expectation.contains and expectation.receiver in (notification.receiver, whom)
                for expectation in self._test.notified or ()
            ):
                text = f"contains cannot be judged, as the messages of {whom} are not known"
                result.problems.append(Problem(self._test.line, text, at_ns))
            return ""
        result.warnings |= dict.fromkeys(_flaws(whom, notification, message))
        return message

    def sent(self) -> Iterator[SentNotification]:
        record = self.node.record
        for notification in record.notifications:
            firing, resolved = (
                [record.labels[hashed] for hashed in hashes]
                for hashes in (notification.firing, notification.resolved)
            )
            yield SentNotification(
                notification.at_ns - self._begin_ns, notification.whom, firing, resolved, notification.message
            )

    def explain_until(self, problem_ns: int) -> list[Explained]:
        """Play the test, and explain the alerts at the time of a problem.

        This node has no history. So an alert that is over by then is explained in the last second that it fires.
        """
        explained: list[Explained] = []

        def before_end(at_ns: int, labels: Mapping[str, str]) -> None:
            answer = self.node.call(self._explanation(labels))
            explained.append(Explained(at_ns, answer["labels"], answer["sentences"], is_before_end=True))

        until_ns = problem_ns + SLACK_NS
        last_changes = {
            tuple(change.labels.items()): change
            for change in self._changes
            if change.at_ns - self._begin_ns <= until_ns
        }
        steps: list[_Step] = []
        for change in islice(last_changes.values(), EXPLAINED_MAX):
            if change.ends_ns is not None:
                at_ns = max(change.ends_ns - NS, (change.starts_ns + change.ends_ns) // 2) - self._begin_ns
                steps.append((at_ns, partial(before_end, at_ns, change.labels)))
        self.until(until_ns, steps)
        for labels in list(self.node.record.labels.values())[:EXPLAINED_MAX]:
            answer = self.node.call(self._explanation(labels))
            if answer["state"] == "firing":
                explained.append(Explained(problem_ns, labels, answer["sentences"]))
            elif answer["state"] == "resolved":
                integrations = [
                    integration for group in answer["groups"] for integration in group["integrations"]
                ]
                sentences = dict.fromkeys(integration["sentence"] for integration in integrations)
                explained.append(Explained(problem_ns, labels, list(filter(None, sentences))))
        return [explanation for explanation in explained if explanation.sentences]

    async def _explanation(self, labels: Mapping[str, str]) -> Any:  # noqa: ANN401 - JSON
        matchers = [Matcher(MatchType.EQUAL, name, value) for name, value in labels.items()]
        _, answers = await self.node.app.explain(matchers, 1)
        return answers[0]


def _flaws(whom: str, notification: Notification, message: str) -> Iterator[str]:
    """The warnings about a message that goes out."""
    trouble = notification.trouble
    if not trouble and FAILED in message:
        trouble = "a template has failed"
    if trouble:
        yield f"{whom} is notified, but not all of it works: {trouble}"
    if notification.is_cut:
        yield f"a message to {whom} is cut, and only counts some of its alerts"

"""Declares and reads a file of tests. Times within a test are nanoseconds after its start."""

import posixpath
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final, Self

from amfast.config import unknown_keys
from amfast.config.containers import MATCHERS, TEXT_MAP, TEXTS, BlockOf, ListOf, Pairs, items
from amfast.config.extra import Expectation as Heartbeat
from amfast.config.files import read_bytes
from amfast.config.json_schema import schema_of
from amfast.config.kinds import BOOL, DURATION, DURATION_OR_UNSET, FILE_BESIDE, TEXT, UINT, Text, Word
from amfast.config.lines import document, lines_of
from amfast.config.load import load
from amfast.config.nodes import Scalar
from amfast.config.schema import (
    Block,
    BlockShape,
    ConfigWalk,
    JsonSchema,
    Kind,
    YamlCursor,
    key,
    read_block,
    shape_of,
)
from amfast.config.types import Config, named
from amfast.matching.matcher import Matcher, MatcherMode, format_matchers
from amfast.model.alert import NEVER_NS
from amfast.model.duration import format_duration
from amfast.model.errors import ConfigError
from amfast.model.labels import Labels
from amfast.model.own_alerts import SILENCE_ENDS_SOON, SILENCE_LABEL
from amfast.model.schedule import ScheduleError, parse_schedule
from amfast.model.timestamp import NS, Time, parse_rfc3339
from amfast.oncall.acknowledgements import AT_MOST_NS
from amfast.template.rendering import problem

START: Final = "2027-01-06T12:00:00Z"
"""A test without a start begins at this noon of a Wednesday, so that its result does not depend on the day."""
DURATION_MAX_NS: Final = 35 * 24 * 3600 * NS
AUTHOR: Final = "the test"
LAST_DAY: Final = "2200-12-31"
_STARTS_NS: Final = range(parse_rfc3339("2000-01-01T00:00:00Z").ns, parse_rfc3339("2200-01-01T00:00:00Z").ns)
_TO_CHECK: Final = "receivers and integrations that the configuration must have"
_KEYS_FOR_FLAGS: Final = {"--config.file": "config", "--config.extra": "extra"}
_LOOSE_TIME: Final = re.compile(r"^([\d-]{10})[T ]([\d:.]+) ?(?:Z|([+-]\d\d):?(\d\d))$")
"""Libraries for YAML write a blank in place of the T, and ``date`` writes an offset without its colon."""


def _as_rfc3339(match: re.Match[str]) -> str:
    day, time, hours, minutes = match.groups()
    zone = f"{hours}:{minutes}" if hours else "Z"
    return f"{day}T{time}{zone}"


class _Start(Text):
    is_text = False

    def read(self, cursor: YamlCursor) -> str:
        text = _LOOSE_TIME.sub(_as_rfc3339, super().read(cursor))
        try:
            if parse_rfc3339(text).ns not in _STARTS_NS:
                cursor.refuse("must be between the years 2000 and 2200")
        except ValueError:
            cursor.refuse(
                "expected a time with its zone, such as 2027-01-09T03:00:00Z or 2027-01-09T03:00:00+01:00"
            )
        return text

    def json_schema(self) -> JsonSchema:
        return {"type": "string", "format": "date-time"}


class _Receiver(Text):
    """The name of a receiver, or of one of its integrations. It is looked up once the configuration is read."""

    is_text = False

    def read(self, cursor: YamlCursor) -> str:
        if name := super().read(cursor):
            cursor.walk.notes.setdefault(_TO_CHECK, []).append((cursor, name))
        return name


class _TextOrTexts(Kind[tuple[str, ...]]):
    """One text, or a list of them."""

    def read(self, cursor: YamlCursor) -> tuple[str, ...]:
        texts = (TEXT.read(cursor),) if isinstance(cursor.node, Scalar) else TEXTS.read(cursor)
        if not all(texts):
            cursor.refuse("an empty text is in every message")
        return texts

    def json_schema(self) -> JsonSchema:
        return {"anyOf": [TEXT.json_schema(), TEXTS.json_schema()]}


class _Count(Kind["int | None"]):
    def read(self, cursor: YamlCursor) -> int:
        return UINT.read(cursor)

    def json_schema(self) -> JsonSchema:
        return {"type": "integer", "minimum": 0}


_RECEIVER: Final = _Receiver()
_WHOM: Final = "The name of a receiver, or one of its integrations, such as `team/slack[0]`."


@dataclass(frozen=True, slots=True)
class _WithLine(Block):
    line: int = 0

    def times_ns(self) -> tuple[int | None, ...]:
        """The times that the block names, in the order that they must have."""
        return ()

    def checked(self, cursor: YamlCursor) -> Self:
        if max(filter(None, self.times_ns()), default=0) > DURATION_MAX_NS:
            cursor.refuse(f"a test lasts at most {format_duration(DURATION_MAX_NS)}")
        return replace(self, line=cursor.node.line)


@dataclass(frozen=True, slots=True)
class _Span(_WithLine):
    from_ns: int = key(DURATION, 0, "When it begins, after the start of the test.", name="from")
    to_ns: int | None = key(DURATION_OR_UNSET, None, "When it ends; never by default.", name="to")

    def times_ns(self) -> tuple[int | None, ...]:
        return self.from_ns, self.to_ns

    def holds(self, at_ns: int) -> bool:
        return self.from_ns <= at_ns and (self.to_ns is None or at_ns < self.to_ns)

    def checked(self, cursor: YamlCursor) -> Self:
        if self.to_ns is not None and self.to_ns <= self.from_ns:
            cursor.refuse("must be later than from, as both count from the start of the test", "to")
        return _WithLine.checked(self, cursor)


@dataclass(frozen=True, slots=True)
class AlertBlock(_Span):
    """An alert that fires for some time. With `fires` and `every` it flaps for that time."""

    labels: Pairs = key(TEXT_MAP, (), "Its labels.", required=True)
    annotations: Pairs = key(TEXT_MAP, (), "Its annotations, for messages.")
    fires_ns: int | None = key(
        DURATION_OR_UNSET, None, "How long it fires each time, if it flaps.", name="fires"
    )
    every_ns: int | None = key(
        DURATION_OR_UNSET, None, "How often it begins to fire, if it flaps.", name="every"
    )

    def spans_ns(self, end_ns: int) -> Iterator[tuple[int, int | None]]:
        """When it begins to fire and when that ends, each time up to the end of the test."""
        if self.fires_ns is None or self.every_ns is None:
            yield self.from_ns, self.to_ns
            return
        for begin_ns in range(self.from_ns, self.to_ns or end_ns, self.every_ns):
            yield begin_ns, min(begin_ns + self.fires_ns, self.to_ns or end_ns + self.fires_ns)

    @property
    def first_end_ns(self) -> int | None:
        """When it is resolved for the first time; None for never."""
        return next(self.spans_ns(self.from_ns + 1))[1]

    def last_end_ns(self, begun_by_ns: int | None) -> int:
        """The end of the last episode that has begun by a time, or of the last of all. It may be ``NEVER_NS``."""
        end_ns = NEVER_NS if self.to_ns is None else self.to_ns
        if self.fires_ns is None or self.every_ns is None or begun_by_ns is None:
            return end_ns
        return min(begun_by_ns - (begun_by_ns - self.from_ns) % self.every_ns + self.fires_ns, end_ns)

    def next_episode_end_ns(self, after_ns: int) -> int:
        """If it flaps for ever, the end of the first episode that begins after a time; otherwise that time."""
        if self.fires_ns is None or self.every_ns is None or self.to_ns is not None:
            return after_ns
        episodes_begun = (after_ns - self.from_ns) // self.every_ns + 1
        return self.from_ns + episodes_begun * self.every_ns + self.fires_ns

    def checked(self, cursor: YamlCursor) -> AlertBlock:
        labels = tuple(sorted(pair for pair in self.labels if pair[1]))
        if not labels:
            cursor.refuse("needs a label with a value", "labels")
        if (self.fires_ns is None) != (self.every_ns is None):
            cursor.refuse("an alert that flaps needs both fires and every, such as fires: 9m, every: 10m")
        elif self.fires_ns is not None and not 0 < self.fires_ns < (self.every_ns or 0):
            cursor.refuse("must be more than 0s, and less than every", "fires")
        elif (self.every_ns or 0) > DURATION_MAX_NS:
            cursor.refuse(f"a test lasts at most {format_duration(DURATION_MAX_NS)}", "every")
        return _Span.checked(replace(self, labels=labels), cursor)


@dataclass(frozen=True, slots=True)
class SilenceBlock(_Span):
    """A silence, or with `repeat` a recurring one that is made at `from`."""

    matchers: tuple[Matcher, ...] = key(MATCHERS, (), "What it mutes.", required=True)
    repeat: str = key(TEXT, "", "The windows, such as `tue 02:00-04:00 Europe/Berlin`.", excludes=("to",))

    def checked(self, cursor: YamlCursor) -> SilenceBlock:
        if all(matcher.matches_labels({}) for matcher in self.matchers):
            cursor.refuse("one matcher must not match the empty text, as the API demands", "matchers")
        try:
            if self.repeat:
                parse_schedule(self.repeat, LAST_DAY)
        except ScheduleError as error:
            cursor.refuse(str(error), "repeat")
        return _Span.checked(self, cursor)


@dataclass(frozen=True, slots=True)
class Acknowledgement(_WithLine):
    """Somebody acknowledges alerts that fire."""

    at_ns: int = key(DURATION, 0, "When, after the start of the test.", name="at")
    matchers: tuple[Matcher, ...] = key(MATCHERS, (), "Which alerts; all that fire by default.")
    at_most_ns: int = key(DURATION, AT_MOST_NS, "After this time the alerts page again.", name="at_most")
    undone_at_ns: int | None = key(
        DURATION_OR_UNSET, None, "When it is taken back, as by `unack`.", name="undone_at"
    )

    def times_ns(self) -> tuple[int | None, ...]:
        return self.at_ns, self.undone_at_ns

    def checked(self, cursor: YamlCursor) -> Acknowledgement:
        if not 0 < self.at_most_ns <= DURATION_MAX_NS:
            cursor.refuse(f"must be more than 0s, and at most {format_duration(DURATION_MAX_NS)}", "at_most")
        if self.undone_at_ns is not None and self.undone_at_ns <= self.at_ns:
            cursor.refuse("must be later than at, as both count from the start of the test", "undone_at")
        return _WithLine.checked(self, cursor)


@dataclass(frozen=True, slots=True)
class FailureBlock(_Span):
    """A receiver that cannot be notified for some time."""

    receiver: str = key(_RECEIVER, "", _WHOM, required=True)
    refuses: bool = key(BOOL, False, "Whether it answers 400, which is not retried, instead of 503.")


@dataclass(frozen=True, slots=True)
class ExpectationBlock(_WithLine):
    """A notification that must come. None of its kind may come earlier, unless another entry expects that one."""

    receiver: str = key(_RECEIVER, "", _WHOM, required=True)
    after_ns: int = key(DURATION, 0, "It comes no earlier than this.", name="after")
    by_ns: int | None = key(DURATION_OR_UNSET, None, "It comes no later than this.", name="by")
    status: str = key(Word(("firing", "resolved"), "firing"), "firing", "It has an alert in this state.")
    matchers: tuple[Matcher, ...] = key(MATCHERS, (), "That alert fulfils these matchers.")
    contains: tuple[str, ...] = key(_TextOrTexts(()), (), "Its message has this text, or all of these.")
    count: int | None = key(_Count(None), None, "Exactly so many come between `after` and `by`; 0 for none.")

    def times_ns(self) -> tuple[int | None, ...]:
        return self.after_ns, self.by_ns

    def checked(self, cursor: YamlCursor) -> ExpectationBlock:
        if self.by_ns is not None and self.by_ns < self.after_ns:
            cursor.refuse("must not be earlier than after, as both count from the start of the test", "by")
        cursor.walk.notes.setdefault(ExpectationBlock.__name__, []).append(cursor)
        return _WithLine.checked(self, cursor)


class _ExpectationList(Kind["list[ExpectationBlock] | None"]):
    """The value is a list, because an empty tuple would count as a missing key."""

    _ITEM: Final = BlockOf(lambda: ExpectationBlock)

    def read(self, cursor: YamlCursor) -> list[ExpectationBlock]:
        return [expectation for _, expectation in items(cursor, self._ITEM)]

    def json_schema(self) -> JsonSchema:
        return ListOf(self._ITEM).json_schema()

    def shapes(self) -> tuple[BlockShape, ...]:
        return tuple(self._ITEM.shapes())


@dataclass(frozen=True, slots=True)
class Test(_WithLine):
    """Some alerts, what people do about them, and who must be notified. Each test has a new node."""

    name: str = key(TEXT, "", "What the test shows.", required=True)
    start: str = key(_Start(zero=START), START, "The time at which it begins, for time intervals.")
    duration_ns: int | None = key(
        DURATION_OR_UNSET,
        None,
        "How long it runs. By default until the last time that it names, through one more episode of each alert "
        "that still flaps, and then as long as an alert can wait.",
        name="duration",
    )
    alerts: tuple[AlertBlock, ...] = key(ListOf(BlockOf(lambda: AlertBlock)), (), "What fires.")
    silences: tuple[SilenceBlock, ...] = key(ListOf(BlockOf(lambda: SilenceBlock)), (), "What is silenced.")
    acknowledgements: tuple[Acknowledgement, ...] = key(
        ListOf(BlockOf(lambda: Acknowledgement)), (), "What is acknowledged."
    )
    failing: tuple[FailureBlock, ...] = key(
        ListOf(BlockOf(lambda: FailureBlock)), (), "Which receivers fail."
    )
    restarts_ns: tuple[int, ...] = key(ListOf(DURATION), (), "When the node is restarted.", name="restarts")
    notified: list[ExpectationBlock] | None = key(
        _ExpectationList(None), None, "Who is notified, and nobody else; `[]` for nobody.", required=True
    )

    @property
    def begin(self) -> Time:
        return parse_rfc3339(self.start)

    @property
    def last_ns(self) -> int:
        """The last time that a part of the test names."""
        parts = (*self.alerts, *self.silences, *self.acknowledgements, *self.failing, *(self.notified or ()))
        named_ns = [at_ns or 0 for part in parts for at_ns in part.times_ns()]
        return max((*named_ns, *self.restarts_ns), default=0)

    def heartbeats(self, config: Config) -> tuple[Heartbeat, ...]:
        """The entries of ``expect`` that an alert of the test reports. The others count as alive."""
        return tuple(
            heartbeat
            for heartbeat in config.extra.expect
            if any(fulfils(dict(alert.labels), heartbeat.matchers) for alert in self.alerts)
        )

    def times_ns(self) -> tuple[int | None, ...]:
        return self.duration_ns, *self.restarts_ns

    def checked(self, cursor: YamlCursor) -> Test:
        if self.duration_ns is not None and self.duration_ns < max(self.last_ns, 1):
            cursor.refuse(
                f"must be more than 0s, and not end before {format_duration(self.last_ns)}",
                "duration",
            )
        last: dict[Pairs, AlertBlock] = {}
        for alert in sorted(self.alerts, key=lambda alert: alert.from_ns):
            if (earlier := last.get(alert.labels)) is not None and earlier.holds(alert.from_ns):
                cursor.refuse(
                    f"the alert of line {alert.line} fires already, by line {earlier.line}", "alerts"
                )
            last[alert.labels] = alert
        cursor.walk.notes.setdefault(Test.__name__, []).append(cursor)
        return _WithLine.checked(self, cursor)


@dataclass(frozen=True, slots=True)
class Tests(Block):
    """A file of tests for `amfast-tool test`."""

    config: str = key(FILE_BESIDE, "", "The configuration, relative to this file.", required=True)
    extra: str = key(FILE_BESIDE, "", "Its `amfast.yml`, relative to this file.")
    tests: tuple[Test, ...] = key(ListOf(BlockOf(lambda: Test)), (), "The tests.", required=True)


def json_schema() -> JsonSchema:
    """A JSON Schema of a file of tests."""
    return schema_of("amfast tests", shape_of(Tests))


def read_tests(path: str, mode: MatcherMode = MatcherMode.FALLBACK) -> tuple[Config, tuple[Test, ...]]:
    """Read a file of tests and its configuration. Raises ConfigError with one line for each problem."""
    walk = ConfigWalk(mode, posixpath.dirname(path) or ".")
    file = read_block(Tests, YamlCursor(walk, document(read_bytes(path, "the file of tests"), path)))
    if not walk.problems:
        config = _read_config(file, mode)
        _check_against(config, file, walk)
    if walk.problems:
        raise ConfigError("\n".join(lines_of(path, walk.problems)))
    return config, file.tests


def _read_config(file: Tests, mode: MatcherMode) -> Config:
    """Raises ConfigError if a node would not start with it. Errors name the keys of this file in place of flags."""
    try:
        config = load(file.config, mode, problem, file.extra, keeps_variables=True)
    except ConfigError as error:
        text = str(error)
        for flag, name in _KEYS_FOR_FLAGS.items():
            text = text.replace(flag, f"the key {name} of the tests")
        raise ConfigError(text) from None
    if config.unsupported:
        raise ConfigError("\n".join(config.unsupported))
    return config


def _check_against(config: Config, file: Tests, walk: ConfigWalk) -> None:
    """Refuse unknown receivers, and tests that no configuration could fail."""
    can_notify = {receiver.name: bool(receiver.integrations) for receiver in config.receivers}
    can_notify |= {whom: True for receiver in config.receivers for whom, _, _ in named(receiver)}
    for cursor, name in walk.notes.get(_TO_CHECK, ()):
        if name not in can_notify:
            cursor.refuse(
                f"the configuration has no {name!r}{unknown_keys.meant_name(cursor, name, can_notify)}"
            )
        elif not can_notify[name]:
            cursor.refuse(f"{name!r} has no integrations, so it is never notified and never fails")
    expectation_cursors = iter(walk.notes.get(ExpectationBlock.__name__, ()))
    for cursor, test in zip(walk.notes[Test.__name__], file.tests, strict=True):
        for expectation in test.notified or ():
            entry = next(expectation_cursors)
            if reason := _why_never_met(expectation, test, config):
                entry.refuse(f"no alert of the test can meet this, because {reason}")
        if not (test.alerts or test.notified):
            cursor.refuse("the test says nothing: it has no alerts, and expects no notification")


def _why_never_met(expectation: ExpectationBlock, test: Test, config: Config) -> str:
    """Why no routing could give such a notification; empty if one could. With ``count: 0`` it would pass for ever."""
    if _may_mean_own_alert(expectation.matchers, test, config):
        return ""
    alerts = [alert for alert in test.alerts if fulfils(dict(alert.labels), expectation.matchers)]
    if not alerts:
        return "it has none" if not test.alerts else f"none fulfils {format_matchers(expectation.matchers)}"
    if expectation.status == "firing":
        verb = "fires"
        times_ns = [alert.from_ns for alert in alerts]
    else:
        verb = "ends"
        times_ns = [alert.first_end_ns for alert in alerts if alert.first_end_ns is not None]
    such = "none that fulfils the matchers" if expectation.matchers else "none"
    if not times_ns:
        return f"{such} ends"
    last_ns = test.duration_ns if expectation.by_ns is None else expectation.by_ns
    if last_ns is not None and last_ns < min(times_ns):
        return f"{such} {verb} before {format_duration(min(times_ns))}"
    begun = [alert for alert in alerts if last_ns is None or alert.from_ns <= last_ns]
    end_ns = max(alert.last_end_ns(last_ns) for alert in begun)
    is_too_late = expectation.status == "firing" and end_ns < expectation.after_ns
    # An alert that has waited for a failing receiver, or behind others for a rate, is announced after its end.
    may_wait = test.failing or len({alert.labels for alert in test.alerts}) > 1
    if not is_too_late or (may_wait and expectation.count != 0):
        return ""
    fires_later = any(alert.last_end_ns(None) > end_ns for alert in alerts)
    until = ""
    if fires_later:
        until = f" and by {format_duration(last_ns or 0)}"
    return f"{such} fires after {format_duration(end_ns)}{until}"


def _may_mean_own_alert(matchers: Sequence[Matcher], test: Test, config: Config) -> bool:
    """Whether the matchers fit an alert that the node may raise: for a heartbeat of the test, or for a silence."""
    if any(fulfils(heartbeat.missing_labels(), matchers) for heartbeat in test.heartbeats(config)):
        return True
    reminder = {"alertname": SILENCE_ENDS_SOON, "created_by": AUTHOR}
    without_id = [matcher for matcher in matchers if matcher.name != SILENCE_LABEL]
    return bool(test.silences and config.extra.silences.remind_before) and fulfils(reminder, without_id)


def fulfils(labels: Labels, matchers: Sequence[Matcher]) -> bool:
    """Whether labels fulfil all matchers."""
    return all(matcher.matches_labels(labels) for matcher in matchers)

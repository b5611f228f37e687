"""Writes the results of tests for people, and as JUnit XML."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import groupby
from operator import attrgetter, itemgetter
from typing import Final
from xml.etree.ElementTree import Element, SubElement, indent, tostring

from amfast.model.labels import Labels, format_labels
from amfast.model.timestamp import NS, Time, format_nano, parse_rfc3339
from amfast.programs.configtest.run import ConfigTestResult
from amfast.programs.configtest.verdict import SentNotification, after
from amfast.programs.tool.formats import printable

_TIME: Final = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z")
_SENT_SHOWN: Final = 20
_ALERTS_SHOWN: Final = 3


@dataclass(slots=True)
class Suite:
    """The results of one file, with the seconds that each test took, or the errors that kept it from being run."""

    path: str
    results: list[tuple[ConfigTestResult, float]] = field(default_factory=list)
    error: str = ""

    @property
    def failed(self) -> int:
        return sum(bool(result.problems) for result, _ in self.results)


def failure(path: str, result: ConfigTestResult) -> str:
    """Why a test has failed, what was notified, and what explain says."""
    return "".join(f"{printable(line)}\n" for line in _failure(path, result))


def _failure(path: str, result: ConfigTestResult) -> Iterator[str]:
    for problem in result.problems:
        yield f"{path}:{problem.line}: {problem.text}"
        yield from (f"  {line}" for line in problem.details)
    yield "Notified:" if result.sent else "Nobody was notified."
    yield from (f"  {_sent(notification)}" for notification in result.sent[:_SENT_SHOWN])
    if len(result.sent) > _SENT_SHOWN:
        yield f"  and {len(result.sent) - _SENT_SHOWN} more"
    yield from _notices(result)
    begin = result.test.begin

    def in_test(match: re.Match[str]) -> str:
        return _moment(parse_rfc3339(match[0]).ns, begin)

    for (at_ns, is_before_end), explained in groupby(result.explained, attrgetter("at_ns", "is_before_end")):
        just_before = ", just before the alert ends" if is_before_end else ""
        yield f"At {_moment(begin.ns + at_ns, begin)}{just_before}, explain says:"
        for _, labels, sentences, _ in explained:
            yield f"  {format_labels(labels)}"
            yield from (f"    {_TIME.sub(in_test, sentence)}" for sentence in sentences)


def _notices(result: ConfigTestResult) -> Iterator[str]:
    if result.notices:
        yield "Notices, which count as no notification:"
    for at_ns, whom, notice in result.notices[:_SENT_SHOWN]:
        yield f"  {after(at_ns):>8}  {whom}: {notice.headline}"
    if len(result.notices) > _SENT_SHOWN:
        yield f"  and {len(result.notices) - _SENT_SHOWN} more"
    if result.named:
        yield "Over while they waited for the rate, and named by a notice in place of their own messages:"
    for (at_ns, whom), named in groupby(result.named, itemgetter(0, 1)):
        yield f"  {after(at_ns):>8}  {whom}: {_alerts([labels for _, _, labels in named])}"


def _moment(ns: int, begin: Time) -> str:
    """A time in the zone of the test's start, and how long after the start that is."""
    text, first = (format_nano(Time(time_ns // NS * NS, begin.offset_s)) for time_ns in (ns, begin.ns))
    day = "" if text[:10] == first[:10] else f"{text[:10]} "
    return f"{day}{text[11:19]} ({after(max(ns - begin.ns, 0))})"


def _sent(notification: SentNotification) -> str:
    states = ("firing", notification.firing), ("resolved", notification.resolved)
    parts = [f"{state} {_alerts(alerts)}" for state, alerts in states if alerts]
    return f"{after(notification.at_ns):>8}  {notification.whom}: {'; '.join(parts)}"


def _alerts(alerts: Sequence[Labels]) -> str:
    more = ""
    if len(alerts) > _ALERTS_SHOWN:
        more = f" and {len(alerts) - _ALERTS_SHOWN} more"
    return ", ".join(map(format_labels, alerts[:_ALERTS_SHOWN])) + more


def junit(suites: Sequence[Suite]) -> bytes:
    """The results in the XML that servers for continuous integration read. A wrong file is one test with an error."""
    root = Element("testsuites", _counts(suites), name="amfast-tool test")
    for suite in suites:
        path = printable(suite.path)
        element = SubElement(root, "testsuite", _counts([suite]), name=path)
        for result, took_s in suite.results:
            name, line = printable(result.test.name), str(result.test.line)
            case = SubElement(
                element, "testcase", name=name, classname=path, file=path, line=line, time=f"{took_s:.3f}"
            )
            if result.problems:
                message = printable(result.problems[0].text)
                SubElement(case, "failure", message=message).text = failure(suite.path, result)
            if result.warnings:
                SubElement(case, "system-err").text = "\n".join(map(printable, result.warnings))
        if suite.error:
            lines = list(map(printable, suite.error.split("\n")))
            case = SubElement(element, "testcase", name="the file can be run", classname=path, file=path)
            SubElement(case, "error", message=lines[0]).text = "\n".join(lines)
    indent(root)
    xml: bytes = tostring(root, "utf-8", xml_declaration=True)
    return xml + b"\n"


def _counts(suites: Sequence[Suite]) -> dict[str, str]:
    errors = sum(bool(suite.error) for suite in suites)
    return {
        "tests": str(sum(len(suite.results) for suite in suites) + errors),
        "failures": str(sum(suite.failed for suite in suites)),
        "errors": str(errors),
        "time": f"{sum(took_s for suite in suites for _, took_s in suite.results):.3f}",
    }

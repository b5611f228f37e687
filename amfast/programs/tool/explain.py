"""The command ``explain``: shows why a receiver was notified of an alert, or was not."""

import re
import time
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from ipaddress import ip_address
from typing import Any, Final
from urllib.parse import urlsplit

from amfast.cli.declare import INTEGER, argument, option, switch
from amfast.model.coverage import Coverage as HistoryCoverage
from amfast.model.errors import AmfastError
from amfast.model.timestamp import NS, Time, format_nano, parse_rfc3339
from amfast.model.typed_times import Tense
from amfast.programs.tool import formats, times
from amfast.programs.tool.api import Api, ApiError
from amfast.programs.tool.call import Call
from amfast.programs.tool.commands import command
from amfast.programs.tool.coverage import CoverageWatch

_ABOUT: Final = """\
Say why somebody was notified of an alert, or was not. The answer has the last and the next notification of each
receiver, and what holds that back.

Labels choose the alert; a first word without = is the alertname. An alert that is over is looked up in the history.

  amfast-tool explain HostDown instance=a
  amfast-tool explain HostDown --at='sun 03:00'     would this page then?
  amfast-tool explain HostDown --all-nodes          as each node of the cluster sees it
  amfast-tool explain HostDown --output=extended    also routes and groups"""
_TIME: Final = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z")
_NOT_FOUND: Final = 404
_DAY: Final = slice(0, 10)
_MINUTE: Final = slice(11, 16)
_SECOND: Final = slice(11, 19)


@dataclass(frozen=True, slots=True, kw_only=True)
class ExplainOptions:
    """The flags of ``explain``."""

    all_nodes: bool = switch(
        "--all-nodes",
        help="Ask each node of the cluster: at its address there, with the port of --alertmanager.url and no password.",
    )
    nodes: tuple[str, ...] = option(
        "--node", multiple=True, help="Another node to ask, too, by its URL. May be given several times."
    )
    at: str = option("--at", help="Say what would happen if it began to fire then, as 'sunday 03:00'.")
    limit: int = option(
        "--limit", type=INTEGER, default="10", help="How many alerts to explain, where several fit."
    )
    matchers: tuple[str, ...] = argument("[LABEL]...", help="The labels of the alert, as name=value.")


def run(options: ExplainOptions, call: Call) -> int:
    """Explain an alert; the status is 1 if one of several nodes does not answer or is lost. Raises AmfastError."""
    if not options.matchers:
        raise AmfastError("which alert? Give its labels, such as HostDown instance=a")
    query = [*call.filters(options.matchers), ("limit", str(options.limit))]
    if options.at:
        query.append(("at", times.written(times.given(options.at, Tense.FUTURE))))
    nodes = [(_without_user(call.common.alertmanager_url), call.api), *_others(options, call)]
    coverage = CoverageWatch(call)
    if len(nodes) == 1:
        answer = coverage.take(_ask(call.api, query))
        _show(answer, options.limit, call)
        if coverage.is_complete and not options.at and call.common.output != "json":
            _mention_firing_alerts(answer, options, call)
            _mention_ended_alerts(answer, options, call)
        _warn_of_refusals(call)
        return int(options.all_nodes and coverage.has_lost)
    answers = {}
    has_failed = False
    for name, api in nodes:
        try:
            answers[name] = coverage.take(_ask(api, query))
        except AmfastError as error:
            has_failed = True
            call.warn(formats.lines([f"{name}: {error}"]))
    has_failed |= options.all_nodes and coverage.has_lost
    if call.common.output == "json":
        call.write(formats.json_line(answers))
        return int(has_failed)
    for name, answer in answers.items():
        call.write(formats.lines([name, ""]))
        _show(answer, options.limit, call)
    return int(has_failed)


def _ask(api: Api, query: Sequence[tuple[str, str]]) -> Any:  # noqa: ANN401 - JSON
    try:
        return api.get("/explain", query)
    except ApiError as error:
        if error.status == _NOT_FOUND:
            raise AmfastError("only amfast can explain, and this node is another Alertmanager") from None
        raise


def _others(options: ExplainOptions, call: Call) -> Iterator[tuple[str, Api]]:
    """The other nodes to ask, by the names that are printed. Raises AmfastError."""
    for url in options.nodes:
        yield _without_user(url), call.api_at(url, is_foreign=False)
    if not options.all_nodes:
        return
    with formats.expected():
        cluster = call.api.status["cluster"]
        peers = [
            (peer["name"], peer["address"]) for peer in cluster["peers"] if peer["name"] != cluster["name"]
        ]
        urls = [(name, url_of(call.common.alertmanager_url, address)) for name, address in peers]
    for name, url in urls:
        yield f"{url} ({name})", call.api_at(url, is_foreign=True)


def _without_user(url: str) -> str:
    """A URL without its name and password."""
    return re.sub(r"//[^/]*@", "//", url)


def url_of(url: str, address: str) -> str:
    """The URL of a peer, from its gossip address and the URL of this node. Raises ValueError."""
    parts = urlsplit(url if "//" in url else f"//{url}", scheme="http")
    host = address.rpartition(":")[0]
    ip_address(host.strip("[]"))  # a node gives only IP addresses
    netloc = host if parts.port is None else f"{host}:{parts.port}"
    return parts._replace(netloc=netloc).geturl()


def _show(answer: Any, limit: int, call: Call) -> None:  # noqa: ANN401 - JSON
    if call.common.output == "json":
        call.write(formats.json_line(answer))
        return
    with formats.expected():
        layout = call.common.date_format
        lines = list(_lines(answer, call.common.output))
        if not answer["alerts"]:
            lines += ["No alert matches.", _what_was_searched(call)]
        elif answer["total"] > len(answer["alerts"]):
            other_way = ", or use --limit" if len(answer["alerts"]) >= limit else ""
            lines.append(
                f"{answer['total'] - len(answer['alerts'])} more match; name more labels{other_way}."
            )
        call.write(in_local_time(formats.lines(lines), answer["time"], layout))


def _warn_of_refusals(call: Call) -> None:
    """An alert that the access rules have refused is in no explanation."""
    with formats.optional():
        if call.common.version_check and "access:" in call.api.status["config"].get("extra", ""):
            for problem in call.api.get("/cluster", [("recent", "true")])["problems"]:
                if problem["kind"] == "refused":
                    call.warning(problem["text"])


def _mention_firing_alerts(answer: Any, options: ExplainOptions, call: Call) -> None:  # noqa: ANN401 - JSON
    """An alert with exactly the given labels is explained alone, even if it is over and one with more labels fires."""
    with formats.optional():
        if [alert["state"] for alert in answer["alerts"]] != ["resolved"]:
            return
        # With an expression among the matchers, no alert counts as the exact one.
        query = [*call.filters(options.matchers), ("filter", 'alertname=~".*"'), ("limit", "1")]
        for alert in call.api.get("/explain", query)["alerts"]:
            if alert["state"] == "firing":
                call.write(
                    formats.lines([f"Another alert that fits is firing: {formats.labels(alert['labels'])}."])
                )


def _mention_ended_alerts(answer: Any, options: ExplainOptions, call: Call) -> None:  # noqa: ANN401 - JSON
    """While the node has an alert that fits, it looks for no others in the history, and it counts none of those."""
    with formats.optional():
        if not answer["alerts"] or answer["total"] > len(answer["alerts"]):
            return
        query = [*call.filters(options.matchers), ("event", "ended"), ("limit", "1000")]
        query.append(("alerts", str(options.limit + 1)))
        ended = [alert for entry in call.api.get("/history", query)["entries"] for alert in entry["alerts"]]
        shown = {alert["fingerprint"] for alert in answer["alerts"]}
        if others := [alert["labels"] for alert in ended if alert["fingerprint"] not in shown]:
            message = f"Other alerts that fit have ended, such as {formats.labels(others[0])}."
            call.write(formats.lines([f"{message} Name more labels, or see amfast-tool history."]))


def _what_was_searched(call: Call) -> str:
    """An answer without alerts has no coverage, so the history is asked for it."""
    covered = None
    with formats.optional():
        covered = HistoryCoverage.from_json(call.api.get("/history", [("limit", "1")]).get("coverage"))
    if not covered:
        return "It is not known whether one has fired before."
    return covered.sentence()


def _lines(answer: Any, output: str) -> Iterator[str]:  # noqa: ANN401 - JSON
    """Alerts with the same explanation share it, and a sentence that holds for all of them stands once at the end.

    A first sentence is the answer, so it stays with its alert.
    """
    alike: dict[tuple[str, ...], list[str]] = {}
    for alert in answer["alerts"]:
        lines = [f"  {sentence}" for sentence in alert["sentences"]]
        if output == "extended":
            lines += [line for group in alert["groups"] for line in _details(group)]
        alike.setdefault(tuple(lines), []).append(f"{formats.labels(alert['labels'])}{_state(alert, answer)}")
    common = []
    if len(alike) > 1:
        common = [line for line in next(iter(alike)) if all(line in explanation[1:] for explanation in alike)]
    for explanation, headings in alike.items():
        yield from (*headings, *(line for line in explanation if line not in common), "")
    if common:
        yield from (f"For each of these {len(answer['alerts'])} alerts:", *common, "")


def _state(alert: Any, answer: Any) -> str:  # noqa: ANN401 - JSON
    if "at" in answer or alert["state"] == "absent":
        return ""
    if alert["state"] != "firing":
        return " is over"
    has_begun = times.order(alert["startsAt"]) <= times.order(answer["time"])
    return f" fires since {alert['startsAt']}" if has_begun else " fires"


def _details(group: Any) -> Iterator[str]:  # noqa: ANN401 - JSON
    """The route and the group through which an alert reaches a receiver."""
    for route in group["refusedBy"]:
        yield f"  Not to {route['receiver']['name']}, as it wants {route['mismatch']}."
    by = f", by {_listed(group['matchers'])}" if group["matchers"] else ""
    yield f"  To {group['receiver']['name']}{by}, in the group {formats.labels(group['labels']) or 'of all'}."
    if group["nextFlush"]:
        last = ""
        if group["lastFlush"]:
            last = f"was last due at {group['lastFlush']} and "
        yield f"  This group {last}is due at {group['nextFlush']}."


def _listed(matchers: Sequence[str]) -> str:
    return "{" + ",".join(matchers) + "}"


def in_local_time(text: str, now: str, layout: str = times.DATE_FORMAT) -> str:
    """A text with local times, in a layout of Go if one is given.

    Without it, times of today have no date, unless they would seem to share that of an earlier time in their line.
    """
    today = _local(now)[_DAY]

    def shown(match: re.Match[str]) -> str:
        try:
            local = _local(match[0])
        except ValueError:  # A comment may have something that only looks like a time.
            return match[0]
        if layout != times.DATE_FORMAT:
            return times.shown(local, layout)
        clock = local[_MINUTE] if local[_SECOND].endswith(":00") else local[_SECOND]
        earlier = _TIME.findall(text, text.rfind("\n", 0, match.start()) + 1, match.start())
        is_clear = local[_DAY] == today and not any(day != today for day in _days(earlier))
        return clock if is_clear else f"{local[_DAY]} {clock}"

    return _TIME.sub(shown, text)


def _days(texts: Sequence[str]) -> Iterator[str]:
    for text in texts:
        with suppress(ValueError):
            yield _local(text)[_DAY]


def _local(text: str) -> str:
    """A time of the API in the zone of this machine."""
    ns = parse_rfc3339(text).ns // NS * NS
    return format_nano(Time(ns, time.localtime(ns // NS).tm_gmtoff))


COMMAND: Final = command("explain", _ABOUT, ExplainOptions, run)

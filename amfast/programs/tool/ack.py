"""The command ``ack``: says that somebody is working on alerts."""

import shlex
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any, Final
from urllib.parse import urlencode

from amfast.cli.declare import argument, option, switch
from amfast.matching.matcher import MatchType, written
from amfast.model.duration import format_duration
from amfast.model.error_code import ErrorCode
from amfast.model.errors import AmfastError
from amfast.model.silence import UNDO_NS
from amfast.model.timestamp import NS
from amfast.model.typed_times import Tense, parse_time
from amfast.programs.tool import folding, formats, times
from amfast.programs.tool.api import ApiError
from amfast.programs.tool.call import Call
from amfast.programs.tool.commands import command
from amfast.programs.tool.post_silence import author

_ABOUT: Final = """\
Acknowledge the alerts that fire now: repeats and escalation stop, and the resolution is still notified.

No other alert is covered, nor a later outage of the same one. Muted alerts and heartbeats are left out.
While an Alertmanager is a member of the cluster, this is refused: add a silence instead.
A first word without an operator is the alertname.

  amfast-tool ack HostDown instance=db1 --at-most=2h --comment='On my way'"""
RECEIVER_HELP: Final = "Only alerts of receivers that match this regular expression."
_NOT_FOUND: Final = 404
_NOT_CONFIRMED: Final = 409


@dataclass(frozen=True, slots=True, kw_only=True)
class AckOptions:
    """The flags of ``ack``."""

    author: str = option("--author", "-a", help="Who acknowledges; the user's name by default.")
    at_most: str = option(
        "--at-most", default="4h", help="When it ends at the latest, as 2h or 'until 09:00'."
    )
    comment: str = option("--comment", "-c", help="What is being done.")
    confirm: bool = switch("--confirm", help="Acknowledge heartbeats too, although their repeats then stop.")
    receiver: str = option("--receiver", "-r", help=RECEIVER_HELP)
    matchers: tuple[str, ...] = argument("[MATCHER]...", help="What the labels of the alerts must fulfil.")


def run(options: AckOptions, call: Call) -> None:
    """Acknowledge, and say what is covered. Raises AmfastError."""
    path = path_for(options.matchers, options.receiver, call)
    if options.confirm:
        path += "&confirm=true"
    request = {
        "createdBy": author(call, options.author),
        "comment": options.comment,
        "atMost": _at_most(options.at_most),
    }
    with explained(options.matchers, options.receiver, call):
        silences = call.api.post(path, request)
    if call.common.output == "json":
        call.write(formats.json_line(silences))
        return
    with formats.expected():
        call.write("".join(f"{formats.printable(line)}\n" for line in _lines(silences, call)))


def _at_most(text: str) -> str:
    """The duration for the API, from a duration or from the time at which it ends. Raises AmfastError."""
    now = times.now()
    length_ns = parse_time(text, Tense.LENGTH, now.ns).ns - now.ns
    if length_ns <= 0:
        raise AmfastError("--at-most must end in the future: write it like 2h or 'until 09:00'")
    return format_duration(length_ns)


def path_for(matchers: Sequence[str], receiver: str, call: Call) -> str:
    """The path of the API for the acknowledgements of some alerts. Raises AmfastError."""
    if not (matchers or receiver):
        raise AmfastError("no matchers specified: name the alerts, as HostDown instance=web1")
    of_receiver = [("receiver", receiver)] if receiver else []
    return "/acknowledgements?" + urlencode([*call.filters(matchers), *of_receiver])


@contextmanager
def explained(matchers: Sequence[str], receiver: str, call: Call) -> Iterator[None]:
    """Say what to do if the node does not know acknowledgements, or has no such alert."""
    try:
        yield
    except ApiError as error:
        if error.status == _NOT_CONFIRMED:
            raise AmfastError(str(error).replace("confirm=true", "--confirm")) from None
        if error.code == ErrorCode.ALERTMANAGER_MEMBER:
            raise AmfastError(f"{error}:\n{_silence_instead(matchers, receiver, call)}") from None
        if str(error).startswith("createdBy"):  # In a pod, the user often has a number and no name.
            raise AmfastError("your user has no name here, so say who you are with --author") from None
        # A node answers 404 for muted alerts, for no alerts, and, if it is Alertmanager, for the path itself.
        if error.status != _NOT_FOUND or error.code == ErrorCode.ONLY_MUTED:
            raise
        if error.code == ErrorCode.UNKNOWN_PATH:
            raise AmfastError(
                f"this node has no acknowledgements: ask an amfast node, or use {call.program} silence add"
            ) from None
        from amfast.programs.tool.uncovered import why_no_alert, why_no_receiver  # noqa: PLC0415 - slow to load

        reasons = why_no_receiver(receiver, call) or why_no_alert(call.words.matchers(matchers), call)
        raise AmfastError("\n".join([str(error), *reasons])) from None


def _silence_instead(matchers: Sequence[str], receiver: str, call: Call) -> str:
    """The command for a short silence, which unlike an acknowledgement does not end with its alerts."""
    selected = shlex.join(matchers) or "NAME=VALUE"
    line = f"  {call.program} silence add {selected} --duration=1h --comment='I am on it'"
    return (
        f"{line}\nA silence mutes all receivers, so choose the alerts by their labels." if receiver else line
    )


def _lines(silences: Any, call: Call) -> Iterator[str]:  # noqa: ANN401 - JSON
    if not silences:
        return
    count = sum(silence["alerts"] for silence in silences)
    matcher_sets = [
        " ".join(matcher for matcher in silence["matchers"] if not matcher.endswith('=""'))
        for silence in silences
    ]
    is_short = len(silences) == 1 and folding.folded(matcher_sets[0]) == matcher_sets[0]
    if call.is_for_people and not is_short:
        subjects = [(folding.alerts_of(count, matcher_sets), folding.shared_labels(matcher_sets))]
    else:
        subjects = [
            (_alerts(silence["alerts"]), matchers)
            for silence, matchers in zip(silences, matcher_sets, strict=True)
        ]
    until = times.shown(silences[0]["endsAt"], call.common.date_format)
    for alerts, labels in subjects:
        headline = f"Acknowledged {alerts}, at most until {until}"
        yield f"{headline}: {labels}" if labels else headline
    yield from _remarks(silences[0])


def _remarks(answer: Any) -> Iterator[str]:  # noqa: ANN401 - JSON
    """What the person may not expect of the whole request."""
    for service in answer.get("stillRinging", ()):
        yield f"{service} goes on ringing until you acknowledge there too."
    for state, count in answer["leftOut"].items():
        if count:
            verb = "is" if count == 1 else "are"
            yield f"Left out {_alerts(count)} that {verb} {state}, and may page after that."
    if count := answer.get("notAllowed"):
        yield f"Left out {_alerts(count)} that you may not silence."
    if heartbeats := answer.get("heartbeats"):
        yield f"Left out as heartbeats, whose repeats go on: {', '.join(heartbeats)}."
    if authors := answer["replaces"]:
        yield (
            f"This replaces the acknowledgement of {', '.join(authors)}, "
            f"which holds again if you run unack within {UNDO_NS // NS} seconds."
        )
    not_notified = answer["notNotified"]
    if receivers := not_notified["receivers"]:
        yield f"Not notified so far, and not while this lasts: {', '.join(receivers)}."
    if not_notified["alerts"]:
        yield f"Nobody has been notified of {_alerts(not_notified['alerts'])} among these, which unack would let page:"
        for labels in not_notified["examples"]:
            matchers = " ".join(written(MatchType.EQUAL, name, value) for name, value in labels.items())
            yield f"  {folding.folded(matchers)}"


def _alerts(count: int) -> str:
    return "1 alert" if count == 1 else f"{count} alerts"


COMMAND: Final = command("ack", _ABOUT, AckOptions, run)

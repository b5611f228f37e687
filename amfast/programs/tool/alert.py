"""The command ``alert``: lists alerts, and adds one."""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from typing import Any, Final

from amfast.cli.declare import argument, option, switch
from amfast.model.silence import ACKNOWLEDGED, KARMA_PREFIX
from amfast.model.timestamp import ZERO
from amfast.model.typed_times import Tense
from amfast.programs.tool import formats, times
from amfast.programs.tool.call import Call, Common
from amfast.programs.tool.commands import command, group

_QUERY: Final = """\
List alerts: those that are active or acknowledged, unless flags say otherwise.

Matchers choose them by labels; a first word without an operator is the alertname.

  amfast-tool alert query HighLatency 'instance=~"web.*"'"""
_ADD: Final = """\
Post an alert, as Prometheus would. A first word without = is the alertname.

  amfast-tool alert add HighLatency instance=web1 --annotation=summary='Slow answers'"""


@dataclass(frozen=True, slots=True, kw_only=True)
class AlertQueryOptions:
    """The flags of ``alert query``."""

    inhibited: bool = switch("--inhibited", "-i", help="List alerts that others inhibit.")
    silenced: bool = switch("--silenced", "-s", help="List silenced alerts.")
    active: bool = switch("--active", "-a", help="List active alerts.")
    unprocessed: bool = switch("--unprocessed", "-u", help="List alerts whose state is not known yet.")
    receiver: str = option(
        "--receiver", "-r", help="List alerts of receivers that match this regular expression."
    )
    matchers: tuple[str, ...] = argument("[MATCHER]...", help="What the labels must fulfil.")


def query(options: AlertQueryOptions, call: Call) -> None:
    """List alerts. Raises AmfastError."""
    api = call.api
    states = {
        "active": options.active,
        "inhibited": options.inhibited,
        "silenced": options.silenced,
        "unprocessed": options.unprocessed,
    }
    if not any(states.values()):
        states["active"] = True
    parameters = [(name, str(value).lower()) for name, value in states.items()]
    if states["active"] and not call.is_for_scripts:
        parameters.append(("acknowledged", "true"))
    if options.receiver:
        parameters.append(("receiver", options.receiver))
    alerts = api.items("/alerts", parameters + call.filters(options.matchers))
    if call.common.output == "json":
        formats.write_json_list(alerts, call.write)
        return
    with formats.expected():
        alerts.sort(key=lambda alert: times.order(alert["startsAt"]))
        if not call.is_for_scripts:
            _mark_acknowledged(alerts, call)
        call.write(formats.table(_columns(call.common), alerts, call.shown))


def _mark_acknowledged(alerts: list[Any], call: Call) -> None:
    """Give the alerts that only acknowledgements silence a state that says by whom. Raises AmfastError."""
    silenced = [alert["status"] for alert in alerts if alert["status"].get("silencedBy")]
    if not silenced:
        return
    states = {}
    for silence in call.api.items("/silences"):
        since = (silence.get("annotations") or {}).get(ACKNOWLEDGED)
        if since is not None or silence["comment"].startswith(KARMA_PREFIX):
            with suppress(ValueError):
                shown = times.shown(since or silence["startsAt"], call.common.date_format)
                states[silence["id"]] = formats.printable(
                    f"acknowledged by {silence['createdBy']} since {shown}"
                )
    for status in silenced:
        if all(silence_id in states for silence_id in status["silencedBy"]):
            status["state"] = states[status["silencedBy"][-1]]


def _columns(common: Common) -> formats.Columns:
    def time(name: str) -> Callable[[Any], str]:
        return lambda alert: times.shown(alert[name], common.date_format)

    state = {"State": lambda alert: alert["status"]["state"]}
    if common.output == "simple":
        return {
            "Alertname": lambda alert: alert["labels"].get("alertname", ""),
            "Starts At": time("startsAt"),
            "Summary": lambda alert: alert["annotations"].get("summary", ""),
            **state,
        }
    return {
        "Labels": lambda alert: formats.labels(alert["labels"]),
        "Annotations": lambda alert: formats.labels(alert["annotations"]),
        "Starts At": time("startsAt"),
        "Ends At": time("endsAt"),
        "Generator URL": lambda alert: alert.get("generatorURL", ""),
        **state,
    }


@dataclass(frozen=True, slots=True, kw_only=True)
class AlertAddOptions:
    """The flags of ``alert add``."""

    generator_url: str = option("--generator-url", help="Where the alert comes from.")
    start: str = option("--start", help="When it began, as 03:00, '10m ago' or 2026-12-18T22:00:00Z.")
    end: str = option("--end", help="When it ends, as 05:00, 'in 1h' or now.")
    annotations: tuple[str, ...] = option(
        "--annotation", multiple=True, help="An annotation, as name=value. May be given several times."
    )
    labels: tuple[str, ...] = argument("[LABEL]...", help="The labels, as name=value.")


def add(options: AlertAddOptions, call: Call) -> None:
    """Post an alert. Raises AmfastError."""
    api = call.api
    start = times.given(options.start, Tense.PAST) if options.start else None
    end = times.given(options.end, Tense.FUTURE, start) if options.end else None
    alert = {
        "labels": call.words.labels(call.words.matchers(options.labels), "labels"),
        "startsAt": times.written(start or ZERO),
        "endsAt": times.written(end or ZERO),
    }
    if options.annotations:
        alert["annotations"] = call.words.pairs(options.annotations, "annotations")
    if options.generator_url:
        alert["generatorURL"] = options.generator_url
    api.post("/alerts", [alert])


COMMAND: Final = group(
    "alert",
    "See which alerts there are, or add one.",
    command("query", _QUERY, AlertQueryOptions, query),
    command("add", _ADD, AlertAddOptions, add),
    default="query",
)

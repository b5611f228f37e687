"""The command ``receivers``: tests whether notifications arrive."""

import sys
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Final
from urllib.parse import urlencode

from amfast.cli.declare import DURATION, FILE, argument, option, switch
from amfast.model.errors import AmfastError
from amfast.programs.tool import formats
from amfast.programs.tool.call import Call
from amfast.programs.tool.commands import EXPAND_ENV, command, group


@dataclass(frozen=True, slots=True, kw_only=True)
class ReceiversTestOptions:
    """The flags of ``receivers test``."""

    names: tuple[str, ...] = argument("[RECEIVER]...", help="Receivers to try; all by default.")
    config_file: str = option(
        "--config.file", default="alertmanager.yml", help="The configuration of the node."
    )
    config_extra: str = option("--config.extra", type=FILE, help="The amfast.yml of the node.")
    config_expand_env: bool = switch("--config.expand-env", help=EXPAND_ENV)
    shows: bool = switch("--dry-run", help="Print what would be sent, secrets hidden, and send nothing.")
    alert_file: str = option(
        "--alert.file",
        type=FILE,
        help="File with the alerts, as JSON: as Prometheus posts or lists them, as a webhook gets them, or a single "
        "one.",
    )
    labels: tuple[str, ...] = option(
        "--label",
        multiple=True,
        help="Label of the made-up alert, as name=value. May be given several times.",
    )
    annotations: tuple[str, ...] = option(
        "--annotation", multiple=True, help="Annotation of the made-up alert, in the same way."
    )
    resolved: bool = switch("--resolved", help="Send the alerts as resolved, as after a first test.")
    external_url: str = option(
        "--web.external-url", default="http://localhost:9093", help="Where links lead."
    )
    timeout_s: float = option("--timeout", type=DURATION, default="10s", help="How long to wait for answers.")


def test(options: ReceiversTestOptions, call: Call) -> None:
    """Try receivers. Raises AmfastError."""
    from amfast.daemon import sample_alerts  # noqa: PLC0415
    from amfast.daemon.external_url import external_url  # noqa: PLC0415
    from amfast.programs.tool import receivers_test, render  # noqa: PLC0415
    from amfast.telemetry import logs  # noqa: PLC0415 - slow to load

    logs.setup("warn", "logfmt", sys.stderr)
    if options.alert_file and (options.labels or options.annotations):
        raise AmfastError("--label and --annotation are for the made-up alert, not for those of --alert.file")
    now_ns = time.time_ns()
    if options.alert_file:
        body = sample_alerts.listed(render.read_data(options.alert_file))
    else:
        body = sample_alerts.body_of(
            _pairs("label", options.labels), _pairs("annotation", options.annotations)
        )
    if options.resolved:
        body = sample_alerts.resolved(body, now_ns)
    trial = receivers_test.Trial(
        options.config_file,
        options.names,
        sample_alerts.alerts_of(body, now_ns),
        external_url(options.external_url, "", 0),
        options.timeout_s,
        not options.shows,
        options.config_extra,
        options.config_expand_env,
        options.resolved,
    )
    receivers_test.run(trial, call)


def _pairs(name: str, texts: Sequence[str]) -> dict[str, str]:
    """The names and values of a flag."""
    for text in texts:
        if "=" not in text:
            raise AmfastError(f"--{name} {text}: expected name=value")
    return {text.partition("=")[0]: text.partition("=")[2] for text in texts}


@dataclass(frozen=True, slots=True, kw_only=True)
class RetestOptions:
    """The arguments of ``receivers retest``."""

    names: tuple[str, ...] = argument(
        "[RECEIVER]...", help="Receivers to try. People are notified, so there is no default."
    )
    is_for_all: bool = switch(
        "--all", help="Try every receiver that is failing, or has a warning of a failure."
    )
    labels: tuple[str, ...] = option(
        "--label",
        multiple=True,
        help="Label of the made-up alert, as name=value. May be given several times.",
    )


def retest(options: RetestOptions, call: Call) -> int:
    """Have a node try failing integrations; the status is 1 if one still fails. Raises AmfastError."""
    if bool(options.names) == options.is_for_all:
        raise AmfastError(
            "name the receivers, or give --all. amfast-tool cluster shows those that are failing"
        )
    labels = [("label", f"{name}={value}") for name, value in _pairs("label", options.labels).items()]
    results: dict[str, Any] = {}
    for name in _to_retest(options, call):
        call.api.restart_timeout()
        answer = call.api.post(f"/receivers/retest?{urlencode([('receiver', name), *labels])}", {})
        with formats.expected():
            if options.is_for_all and not answer["integrations"]:
                continue
            results[name] = answer["integrations"]
            lines = [
                f"{name}/{integration['name']}[{integration['index']}]: {_outcome(integration)}"
                for integration in results[name]
            ]
        if call.common.output != "json":
            call.write(
                formats.lines(
                    lines or [f"{name}: no integration is known to be failing, so nothing was sent"]
                )
            )
    if call.common.output == "json":
        call.write(formats.json_line(results))
    elif not results:
        call.write("No integration is known to be failing, so nothing was sent.\n")
    return int(any(integration["error"] for integrations in results.values() for integration in integrations))


def _to_retest(options: RetestOptions, call: Call) -> list[str]:
    """The names of the receivers, of which the node tries those that need it.

    All are checked before anybody is paged. Raises AmfastError.
    """
    with formats.expected():
        receivers = dict.fromkeys(receiver["name"] for receiver in call.api.get("/receivers"))
    names = []
    for name in options.names:
        if name in receivers:
            names.append(name)
        else:
            # People copy the name of an integration from the cluster's health check, as in pager/webhook[0].
            names.append(name.rpartition("/")[0] or name)
    if unknown := [name for name in names if name not in receivers]:
        raise AmfastError(f"there is no receiver {', '.join(map(repr, unknown))}")
    return list(dict.fromkeys(names) or receivers)


def _outcome(integration: Mapping[str, str]) -> str:
    if integration["error"]:
        return f"still failing: {integration['error']}"
    if integration["warning"]:
        return f"delivered, but {integration['warning']}"
    return "delivered"


COMMAND: Final = group(
    "receivers",
    "Try whether receivers can be reached.",
    command("test", "Send an alert through receivers, and say what came of it.", ReceiversTestOptions, test),
    command(
        "retest",
        "Have the node send a test alert to its failing integrations.",
        RetestOptions,
        retest,
    ),
)

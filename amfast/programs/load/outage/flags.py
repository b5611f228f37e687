"""The command line of ``amfast-load outage``."""

import argparse
import re
import shlex
import shutil
from collections.abc import Sequence
from copy import replace
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from amfast.config.client_token import client_token
from amfast.model.errors import AmfastError
from amfast.programs.load.flag_values import BIG, Parser, Row, seconds, whole
from amfast.programs.load.outage.scenario import REPEAT_INTERVAL_S, OutageScenario
from amfast.programs.load.paging import MAY_PAGE_HELP
from amfast.programs.load.process import free_port
from amfast.programs.load.target import Target, parse_target

ALERTS_MIN: Final = 10
_PROGRAMS_MAX: Final = 2
_PHASE_MAX_S: Final = REPEAT_INTERVAL_S / 4
"""A longer run would see repeats, and take them for copies."""
_EPILOG: Final = """\
examples:
  amfast-load outage --program=amfast --program=prometheus-alertmanager --report=out
  amfast-load outage --program=amfast --search
  amfast-load outage --print-config >alertmanager.yml     then start your nodes with it, and:
  amfast-load outage --target=127.0.0.1:9093 --target=127.0.0.2:9093

The exit status is 0 if all have passed, 1 if not, 2 if a run could not begin, and 130 after a signal.
"""


@dataclass(frozen=True, slots=True)
class OutageSettings:
    """The values of the flags."""

    scenario: OutageScenario
    programs: dict[str, str | None]
    """The command for each name in the report. None stands for the running ``targets``."""
    targets: tuple[Target, ...]
    nodes: int
    receiver: Target
    receiver_url: str
    search: bool
    count_copies: bool
    trials: int
    max_alerts: int
    print_config: bool
    may_page: bool
    report: Path | None
    quiet: bool

    @property
    def config(self) -> str:
        return self.scenario.config(self.receiver_url)


def parse_outage(args: Sequence[str]) -> OutageSettings:
    """Read the flags. Raises AmfastError with one line for an error, and SystemExit after ``--help``."""
    flags = _parser().parse_args(args)
    if flags.program and (flags.target or flags.token_file):
        raise AmfastError("--program starts its own nodes: leave out --target and --token-file")
    for flag, needed in (
        ("nodes", "program"),
        ("trials", "search"),
        ("max_alerts", "search"),
        ("count_copies", "search"),
    ):
        if getattr(flags, flag) and not getattr(flags, needed):
            raise AmfastError(f"--{flag.replace('_', '-')} needs --{needed}")
    receiver_address = flags.receiver
    if not receiver_address:
        port = free_port() if flags.program else 9099
        receiver_address = f"127.0.0.1:{port}"
    receiver = parse_target(receiver_address, "--receiver")
    if not receiver.host.strip("0.:") and not flags.receiver_url:
        raise AmfastError(f"no target can send to --receiver={receiver}: add --receiver-url")
    if flags.receiver_url and not re.fullmatch(r"https?://\S+", flags.receiver_url):
        raise AmfastError(f"--receiver-url must be like http://host:port/, not {flags.receiver_url!r}")
    token = client_token(flags.token_file)
    addresses = flags.target or ["127.0.0.1:9093"]
    return OutageSettings(
        scenario=_scenario(flags),
        programs=_programs(flags.program or [], flags.name or []),
        targets=tuple(replace(parse_target(text), token=token) for text in addresses),
        nodes=flags.nodes or 3,
        receiver=receiver,
        receiver_url=flags.receiver_url or f"http://{receiver}/",
        search=flags.search,
        count_copies=flags.count_copies,
        trials=flags.trials or 7,
        max_alerts=flags.max_alerts or 1_000_000,
        print_config=flags.print_config,
        may_page=flags.may_page,
        report=flags.report,
        quiet=flags.quiet,
    )


def check_programs(settings: OutageSettings) -> None:
    """Raises AmfastError for a program that is not there, so that this does not show after the run of another."""
    for command in filter(None, settings.programs.values()):
        program = shlex.split(command)[0]
        if shutil.which(program) is None:
            raise AmfastError(f"cannot start {program!r}: there is no such program")


def _scenario(flags: argparse.Namespace) -> OutageScenario:
    scenario = OutageScenario(
        alerts=flags.alerts,
        silences=flags.silences,
        group_wait_s=flags.group_wait,
        group_interval_s=flags.group_interval,
        phase_s=flags.phase,
        tolerance_s=flags.tolerance,
        peer_timeout_s=flags.peer_timeout,
        timeout_s=flags.timeout,
        probe_interval_s=flags.probe_interval,
        allow_copies=flags.allow_copies or flags.count_copies,
    )
    if not flags.search and not scenario.change_within_s <= scenario.phase_s <= _PHASE_MAX_S:
        raise AmfastError(
            f"--phase must be from {scenario.change_within_s:g}s, the time that a notification may take, "
            f"to {_PHASE_MAX_S:g}s"
        )
    return scenario


def _programs(commands: list[str], names: list[str]) -> dict[str, str | None]:
    if len(commands) > _PROGRAMS_MAX:
        raise AmfastError("--program can be given twice at most")
    try:
        defaults = [Path(shlex.split(command)[0]).name for command in commands] or ["target"]
    except ValueError, IndexError:
        raise AmfastError("--program is empty, or has a quote that is not closed") from None
    if names and not len(names) == len(set(names)) == len(defaults):
        raise AmfastError("give each --program a --name of its own, or none")
    if not names:
        are_distinct = len(set(defaults)) == len(defaults)
        names = defaults if are_distinct else ["first", "second"]
    if not commands:
        return {names[0]: None}
    return dict(zip(names, commands, strict=True))


def _parser() -> Parser:
    parser = Parser(
        prog="amfast-load outage",
        description="Play an outage against any Alertmanager, and say whether all was notified, once and in time.",
        epilog=_EPILOG,
        formatter_class=argparse.RawDescriptionHelpFormatter,
        allow_abbrev=False,
    )
    add = parser.add_argument
    add(
        "--program",
        action="append",
        metavar="COMMAND",
        help="start a cluster of it; give two to compare them",
    )
    add("--name", action="append", help="of each program in the report (default: that of its file)")
    add("--target", action="append", metavar="ADDRESS", help="each running node (default 127.0.0.1:9093)")
    add("--print-config", action="store_true", help="print the configuration that the targets need, and end")
    add("--may-page", action="store_true", help=MAY_PAGE_HELP)
    add("--search", action="store_true", help="find the largest outage that passes, beginning with --alerts")
    add("--allow-copies", action="store_true", help="count copies, but pass in spite of them")
    add(
        "--count-copies",
        action="store_true",
        help="allow copies in a search, but wait for them and list them",
    )
    add("--quiet", action="store_true", help="no progress")
    for name, read, default, metavar, text in _flags():
        unit = "s" if metavar == "TIME" else ""
        suffix = f" (default {default:g}{unit})" if default else ""
        add(f"--{name}", type=read, default=default, metavar=metavar, help=text + suffix)
    return parser


def _flags() -> list[Row]:
    defaults = OutageScenario()
    size = whole(ALERTS_MIN, 10_000_000)
    time = seconds(0.001)
    return [
        ("report", Path, None, "DIR", "write report.md, report.json and charts there"),
        ("nodes", whole(1, 50), None, "N", "of each program (default 3)"),
        ("alerts", size, defaults.alerts, "N", "that fire"),
        ("silences", whole(0, BIG), defaults.silences, "N", "with regular expressions"),
        ("phase", time, defaults.phase_s, "TIME", "of each of the three phases"),
        ("group-wait", time, defaults.group_wait_s, "TIME", "of the route"),
        ("group-interval", time, defaults.group_interval_s, "TIME", "of the route"),
        ("peer-timeout", time, defaults.peer_timeout_s, "TIME", "the --cluster.peer-timeout of the nodes"),
        (
            "tolerance",
            time,
            defaults.tolerance_s,
            "TIME",
            "that a notification may take beyond the route's timers",
        ),
        ("timeout", seconds(0.1), defaults.timeout_s, "TIME", "for an answer"),
        ("probe-interval", time, defaults.probe_interval_s, "TIME", "between requests for /-/healthy"),
        (
            "receiver",
            str,
            None,
            "ADDRESS",
            "of the webhook (default 127.0.0.1:9099; a free port with --program)",
        ),
        ("receiver-url", str, None, "URL", "at which the nodes reach the webhook, if not at that address"),
        ("token-file", str, "", "FILE", "has a bearer token for the targets (default: AMFAST_TOKEN)"),
        ("trials", whole(1, 100), None, "N", "of a search, at most (default 7)"),
        ("max-alerts", size, None, "N", "of a trial (default 1000000)"),
    ]

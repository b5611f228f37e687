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
from amfast.programs.load.outage.scenario import REPEAT_INTERVAL_S, OutageScenario, duration
from amfast.programs.load.paging import MAY_PAGE_HELP
from amfast.programs.load.process import free_port
from amfast.programs.load.target import Target, parse_target

ALERTS_MIN: Final = 10
_PROGRAMS_MAX: Final = 2
_PHASE_MAX_S: Final = REPEAT_INTERVAL_S / 4
"""A longer run would see repeats, and take them for duplicates."""
_COMPARED: Final = OutageScenario(alerts=10_000, silences=30, phase_s=40.0)
"""Two programs get through this in five minutes. Alertmanager takes a minute to gossip 300 silences."""
_REPORT: Final = Path("amfast-load-report")
_EPILOG: Final = """\
examples:
  amfast-load outage --compare                            amfast and your Alertmanager, in five minutes
  amfast-load outage --compare --config.file=alertmanager.yml --alerts-file=alerts.json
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
    names_are_given: bool
    compare: str | None
    """Unless None, the programs are still to be found. This is the file of Alertmanager, or empty."""
    config_file: Path | None
    alerts_file: Path | None
    size_is_given: bool
    targets: tuple[Target, ...]
    nodes: int
    receiver: Target
    receiver_url: str
    search: bool
    count_duplicates: bool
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
    if (flags.config_file or flags.alerts_file) and not flags.program:
        flags.compare = flags.compare or ""
    starts_nodes = bool(flags.program) or flags.compare is not None
    _check_together(flags, starts_nodes=starts_nodes)
    receiver_address = flags.receiver
    if not receiver_address:
        port = free_port() if starts_nodes else 9099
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
        names_are_given=bool(flags.name),
        compare=flags.compare,
        config_file=flags.config_file,
        alerts_file=flags.alerts_file,
        size_is_given=flags.alerts is not None,
        targets=tuple(replace(parse_target(text), token=token) for text in addresses),
        nodes=flags.nodes or 3,
        receiver=receiver,
        receiver_url=flags.receiver_url or f"http://{receiver}/",
        search=flags.search,
        count_duplicates=flags.count_duplicates,
        trials=flags.trials or 7,
        max_alerts=flags.max_alerts or 1_000_000,
        print_config=flags.print_config,
        may_page=flags.may_page,
        report=flags.report or (None if flags.compare is None else _REPORT),
        quiet=flags.quiet,
    )


def _check_together(flags: argparse.Namespace, *, starts_nodes: bool) -> None:
    has_files = bool(flags.config_file or flags.alerts_file)
    if flags.compare is not None and (flags.program or flags.name):
        raise AmfastError("--compare finds the programs itself: leave out --program and --name")
    if has_files and (flags.target or flags.receiver or flags.receiver_url or flags.may_page):
        raise AmfastError(
            "--config.file and --alerts-file are for nodes on this machine that notify only the tool: "
            "leave out --target, --receiver, --receiver-url and --may-page"
        )
    if starts_nodes and (flags.target or flags.token_file):
        raise AmfastError(
            "--program and --compare start their own nodes: leave out --target and --token-file"
        )
    if flags.nodes and not starts_nodes:
        raise AmfastError("--nodes needs --program or --compare")
    for flag in ("trials", "max_alerts", "count_duplicates"):
        if getattr(flags, flag) and not flags.search:
            raise AmfastError(f"--{flag.replace('_', '-')} needs --search")


def check_programs(settings: OutageSettings) -> None:
    """Raises AmfastError for a program that is not there, so that this does not show after the run of another."""
    for command in filter(None, settings.programs.values()):
        program = shlex.split(command)[0]
        if shutil.which(program) is None:
            raise AmfastError(f"cannot start {program!r}: there is no such program")


def _scenario(flags: argparse.Namespace) -> OutageScenario:
    defaults = OutageScenario() if flags.compare is None else _COMPARED
    scenario = OutageScenario(
        alerts=flags.alerts or defaults.alerts,
        silences=defaults.silences if flags.silences is None else flags.silences,
        group_wait_s=flags.group_wait,
        group_interval_s=flags.group_interval,
        phase_s=flags.phase or defaults.phase_s,
        tolerance_s=flags.tolerance,
        peer_timeout_s=flags.peer_timeout,
        timeout_s=flags.timeout,
        probe_interval_s=flags.probe_interval,
        allow_copies=flags.allow_duplicates or flags.count_duplicates,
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
        "--compare",
        nargs="?",
        const="",
        metavar="ALERTMANAGER",
        help=f"compare the installed amfast with this Alertmanager (default: that on the PATH), report to {_REPORT}",
    )
    add(
        "--config.file",
        dest="config_file",
        type=Path,
        metavar="FILE",
        help="use the routes, inhibition rules and templates of this alertmanager.yml; nobody is notified",
    )
    add("--alerts-file", type=Path, metavar="FILE", help="use the alerts of this saved /api/v2/alerts")
    add(
        "--program",
        action="append",
        metavar="COMMAND",
        help="start a cluster of it; give two to compare them",
    )
    add("--name", action="append", help="of each program in the report (default: its name and version)")
    add("--target", action="append", metavar="ADDRESS", help="each running node (default 127.0.0.1:9093)")
    add("--print-config", action="store_true", help="print the configuration that the targets need, and end")
    add("--may-page", action="store_true", help=MAY_PAGE_HELP)
    add("--search", action="store_true", help="find the largest outage that passes, beginning with --alerts")
    add(
        "--allow-duplicates",
        "--allow-copies",
        action="store_true",
        help="let amfast pass in spite of duplicates, as Alertmanager always does",
    )
    add(
        "--count-duplicates",
        "--count-copies",
        action="store_true",
        help="allow duplicates in a search, but wait for them and list them",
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
    both = "(default {}; {} with --compare)"
    return [
        ("report", Path, None, "DIR", "write report.md, report.json and charts there"),
        ("nodes", whole(1, 50), None, "N", "of each program (default 3)"),
        ("alerts", size, None, "N", f"that fire {both.format(defaults.alerts, _COMPARED.alerts)}"),
        (
            "silences",
            whole(0, BIG),
            None,
            "N",
            f"with regular expressions {both.format(defaults.silences, _COMPARED.silences)}",
        ),
        (
            "phase",
            time,
            None,
            "TIME",
            f"of each of the three phases {both.format(duration(defaults.phase_s), duration(_COMPARED.phase_s))}",
        ),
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

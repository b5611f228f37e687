"""The command line of ``amfast-load``."""

import argparse
from collections.abc import Sequence
from copy import replace
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from amfast import __version__
from amfast.config.client_token import client_token
from amfast.model.errors import AmfastError
from amfast.programs.load.flag_values import BIG, Parser, Row, number, seconds, whole
from amfast.programs.load.outage.flags import OutageSettings, parse_outage
from amfast.programs.load.paging import MAY_PAGE_HELP
from amfast.programs.load.plan import Plan
from amfast.programs.load.shape import LABELS_MIN
from amfast.programs.load.target import parse_target

PROGRAM: Final = "amfast-load"
_ALERTS_MAX: Final = 10_000_000
_DURATION_DEFAULT_S: Final = 10.0
_EPILOG: Final = """\
examples:
  amfast-load outage --compare                                   amfast and your Alertmanager, in five minutes
  amfast-load outage --help                                      is everybody notified, once and in time?
  amfast-load --alerts=10000 --duration=30s                      as fast as 127.0.0.1:9093 takes it
  amfast-load --target=am1:9093 --target=am2:9093 --senders=2 --alerts=50000 --interval=1m --churn=20 \\
    --pollers=25 --duration=10m --report=out                     like two Prometheus servers and 25 dashboards
  amfast-load --server='amfast --config.file=am.yml --web.listen-address=127.0.0.1:{port}
      --storage.path={folder} --cluster.listen-address=' \\
    --against='prometheus-alertmanager ...the same...' --rounds=5 --pairs=5     two servers in turns
"""


@dataclass(frozen=True, slots=True)
class ServerComparison:
    """Two servers that get the same load in turns. Each is a command, or the address of a running server."""

    server: str
    against: str
    pairs: int
    cores: tuple[int, int] | None
    """The cores for the servers, and for this process."""
    pause_s: float
    """The value of ``--settle``: how long a server is left alone before its memory is read."""


@dataclass(frozen=True, slots=True)
class LoadOptions:
    """The values of the flags."""

    plan: Plan
    versus: ServerComparison | None
    report: Path | None
    quiet: bool


def parse(args: Sequence[str]) -> LoadOptions | OutageSettings:
    """Read the flags. Raises AmfastError with one line for an error, and SystemExit after ``--help``."""
    if args and args[0] == "outage":
        return parse_outage(args[1:])
    flags = _parser().parse_args(args)
    duration_s: float | None = flags.duration
    if duration_s is None and flags.rounds is None:
        duration_s = _DURATION_DEFAULT_S
    token = client_token(flags.token_file)
    addresses = flags.target or ["127.0.0.1:9093"]
    plan = Plan(
        targets=tuple(replace(parse_target(text), token=token) for text in addresses),
        alerts=flags.alerts,
        labels=flags.labels,
        annotations=flags.annotations,
        senders=flags.senders,
        batch=flags.batch,
        interval_s=flags.interval,
        churn=flags.churn,
        duration_s=duration_s,
        rounds=flags.rounds,
        connections=flags.connections,
        pollers=flags.pollers,
        poll_rate=flags.poll_rate,
        poll_path=flags.poll_path,
        pages=flags.pages,
        silences=flags.silences,
        seed=flags.seed,
        timeout_s=flags.timeout,
        may_page=flags.may_page,
    )
    _check(plan)
    return LoadOptions(plan, _versus(flags), flags.report, flags.quiet)


def _check(plan: Plan) -> None:
    if plan.alerts == 0 and plan.pollers == 0 and plan.pages == 0:
        raise AmfastError("nothing to do: --alerts, --pollers or --pages must be above 0")
    if plan.silences > plan.alerts:
        raise AmfastError(
            f"--silences={plan.silences} are more than the {plan.alerts} of --alerts to silence"
        )
    if plan.alerts == 0 and plan.duration_s is None:
        raise AmfastError("--rounds counts rounds of alerts: with --alerts=0 give --duration instead")
    if plan.churn > plan.alerts:
        raise AmfastError(
            f"--churn={plan.churn:g} ends more alerts each second than the {plan.alerts} of --alerts"
        )
    if not plan.poll_path.startswith("/") or not plan.poll_path.isascii() or not plan.poll_path.isprintable():
        raise AmfastError(f"--poll-path must begin with / and be an encoded URL path, not {plan.poll_path!r}")
    if " " in plan.poll_path:
        raise AmfastError("--poll-path must not have spaces: write %20")


def _versus(flags: argparse.Namespace) -> ServerComparison | None:
    if flags.against is None:
        for name in ("server", "cores", "pairs"):
            if getattr(flags, name) is not None:
                raise AmfastError(f"--{name} is for comparing two servers: name the other one with --against")
        return None
    if len(flags.target or []) > 1 or (flags.server is not None and flags.target):
        raise AmfastError(
            "--against compares one server with another: name the first by one --target or --server"
        )
    first = flags.server or (flags.target or ["127.0.0.1:9093"])[0]
    first_flag = "--server" if flags.server else "--target"
    for flag, command_or_address in ((first_flag, first), ("--against", flags.against)):
        if "{port}" in command_or_address:
            continue
        try:
            parse_target(command_or_address, flag)
        except AmfastError as error:
            if flag == "--target":
                raise
            raise AmfastError(f"{error}; or a command, with {{port}} where the port goes") from None
    return ServerComparison(first, flags.against, flags.pairs or 3, flags.cores, flags.settle)


def _parser() -> Parser:
    parser = Parser(
        prog=PROGRAM,
        description="Send alerts as Prometheus servers do, to any Alertmanager, and measure what comes back. "
        "Nothing is sent beyond this machine unless --target names another one.",
        epilog=_EPILOG,
        formatter_class=argparse.RawDescriptionHelpFormatter,
        allow_abbrev=False,
    )
    add = parser.add_argument
    add("--version", action="version", version=f"{PROGRAM} {__version__}")
    add("--target", action="append", metavar="ADDRESS", help=_TARGET_HELP)
    for name, read, default, metavar, text in _flags():
        add(f"--{name}", type=read, default=default, metavar=metavar, help=text)
    add("--report", type=Path, metavar="DIR", help="write report.md, report.json and plots there")
    add("--may-page", action="store_true", help=MAY_PAGE_HELP)
    add("--quiet", action="store_true", help="no progress on the terminal")
    versus = parser.add_argument_group("two servers in turns")
    for name, read, default, metavar, text in _versus_flags():
        versus.add_argument(f"--{name}", type=read, default=default, metavar=metavar, help=text)
    return parser


_TARGET_HELP: Final = (
    "host:port of an Alertmanager, may be repeated: every sender sends to all (default 127.0.0.1:9093)"
)


def _flags() -> list[Row]:
    count = whole(1, 1000)
    rate = number(0.001)
    return [
        ("alerts", whole(0, _ALERTS_MAX), 1000, "N", "alerts that fire (default 1000)"),
        ("labels", whole(LABELS_MIN, 1000), 10, "N", "labels of each (default 10)"),
        ("annotations", whole(0, 1000), 3, "N", "annotations of each (default 3)"),
        ("senders", count, 1, "N", "Prometheus servers, which all send the same alerts (default 1)"),
        ("connections", count, 1, "N", "from each sender to each target, one request at a time (default 1)"),
        ("batch", whole(1, BIG), 64, "N", "alerts of a request, at most (default 64)"),
        (
            "interval",
            seconds(0),
            0.0,
            "TIME",
            "until an alert is sent again; 0: as fast as can be (default 0)",
        ),
        ("churn", number(0), 0.0, "N", "alerts resolved each second, and as many new ones (default 0)"),
        ("duration", seconds(0.001), None, "TIME", "when to end (default 10s, none with --rounds)"),
        ("rounds", whole(1, 1 << 31), None, "N", "end when each alert was sent so often"),
        ("pollers", whole(0, 10_000), 0, "N", "clients that read (default 0)"),
        ("poll-rate", rate, 1.0, "N", "requests a second of each (default 1)"),
        ("poll-path", str, "/api/v2/alerts/groups", "PATH", "what they read (default /api/v2/alerts/groups)"),
        (
            "pages",
            whole(0, 10_000),
            0,
            "N",
            "open pages of amfast, which ask when there is news (default 0)",
        ),
        ("silences", whole(0, BIG), 0, "N", "silences with regular expressions to set before (default 0)"),
        ("timeout", seconds(0.1), 10.0, "TIME", "for an answer (default 10s)"),
        (
            "token-file",
            str,
            "",
            "FILE",
            "has a bearer token for all servers (default: the token in AMFAST_TOKEN)",
        ),
        ("seed", whole(0, 1 << 62), 1, "N", "for the texts of the alerts (default 1)"),
    ]


def _versus_flags() -> list[Row]:
    server = "start the first server so, instead of --target; {port} and {folder} are filled in"
    return [
        ("server", str, None, "COMMAND", server),
        ("against", str, None, "COMMAND|ADDRESS", "the server to compare with"),
        ("pairs", whole(1, 1000), None, "N", "how often both have a turn (default 3)"),
        ("cores", _cores, None, "A,B", "run servers that we start on processor A and send from B"),
        ("settle", seconds(0), 1.0, "TIME", "wait so long before memory is read (default 1s)"),
    ]


def _cores(text: str) -> tuple[int, int]:
    first, _, second = text.partition(",")
    if not (first.isascii() and first.isdigit() and second.isascii() and second.isdigit()):
        raise argparse.ArgumentTypeError(f"must be two numbers of processors such as 0,1, not {text!r}")
    return int(first), int(second)

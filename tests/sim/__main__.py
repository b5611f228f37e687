"""``python -m tests.sim``: runs a scenario, makes the report, or tests the promises of whole nodes."""

import argparse
import dataclasses
import json
import sys
from collections.abc import Sequence
from copy import replace
from pathlib import Path
from typing import NoReturn

from amfast.model.errors import AmfastError
from tests.sim.clock import MILLION
from tests.sim.contract.command import contract, parser
from tests.sim.faults import LinkConditions
from tests.sim.network import LinkQuality
from tests.sim.report import as_json, report, tables, write
from tests.sim.run import run
from tests.sim.scenarios import SCENARIOS, Scenario, scenario
from tests.sim.table import summary
from tests.sim.world import GossipWorld

_NODES_MIN, _NODES_MAX = 2, 16_384
_SECONDS_MAX = 1_000_000
_INTERRUPTED = 130


class _BriefArgumentParser(argparse.ArgumentParser):
    """Prints errors in one line."""

    def error(self, message: str) -> NoReturn:
        raise AmfastError(message)


def main(argv: Sequence[str] | None = None) -> int:
    """Run with ``argv`` (default: the process's); the exit status is 1 on violations, 2 on errors."""
    args = list(sys.argv[1:] if argv is None else argv)
    try:
        if args[:1] == ["contract"]:
            return _contract(args[1:])
        if args[:1] == ["report"]:
            return _report(args[1:])
        return _run(args)
    except (AmfastError, OSError) as error:
        print(f"tests.sim: error: {error}", file=sys.stderr)  # noqa: T201 - a command line's answer
        return 2
    except KeyboardInterrupt:
        return _INTERRUPTED


def _run(args: list[str]) -> int:
    names = "".join(f"  {name:18} {make.__doc__}\n" for name, make in SCENARIOS.items())
    parser = _BriefArgumentParser(
        prog="python -m tests.sim",
        description="Run a whole cluster of the real membership core on a virtual clock and network.",
        epilog=f"scenarios (any loss-N works):\n{names}\n'python -m tests.sim report --help' for the curves,"
        "\n'python -m tests.sim contract --help' for whole nodes and what they notify",
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("scenario", nargs="?", default="swarm", help="one of the list below, or 'list'")
    parser.add_argument("--nodes", type=int, default=30, metavar="N", help="size of the cluster (default 30)")
    parser.add_argument(
        "--seed", type=int, default=1, metavar="S", help="where all chance comes from (default 1)"
    )
    parser.add_argument(
        "--seconds", type=float, default=120.0, metavar="T", help="virtual seconds with faults"
    )
    parser.add_argument("--loss", type=float, metavar="P", help="share of packets lost meanwhile, 0 to 1")
    parser.add_argument("--json", action="store_true", help="print the result as JSON")
    parser.add_argument("--progress", action="store_true", help="keep a line on standard error up to date")
    flags = parser.parse_args(args)
    if flags.scenario == "list":
        print(names, end="")  # noqa: T201 - a command line's answer
        return 0
    plan = _plan(flags)
    progress = _Progress(plan) if flags.progress else None
    result = run(plan, flags.seed, progress)
    command = f"python -m tests.sim {flags.scenario} --nodes {flags.nodes} --seed {flags.seed}"
    command += f" --seconds {flags.seconds:g}"
    if flags.loss is not None:
        command += f" --loss {flags.loss:g}"
    if flags.progress:
        print(file=sys.stderr)  # noqa: T201 - ends the progress line
    if flags.json:
        text = json.dumps({**dataclasses.asdict(result), "command": command}, indent=2)
    else:
        text = f"{summary(result)}\n\nagain: {command}"
    print(text)  # noqa: T201 - a command line's answer
    return 1 if result.violations else 0


def _plan(flags: argparse.Namespace) -> Scenario:
    if not _NODES_MIN <= flags.nodes <= _NODES_MAX:
        raise AmfastError(f"--nodes must be from {_NODES_MIN} to {_NODES_MAX}, not {flags.nodes}")
    if not 1 <= flags.seconds <= _SECONDS_MAX:
        raise AmfastError(f"--seconds must be from 1 to {_SECONDS_MAX:,}, not {flags.seconds:g}")
    plan = scenario(flags.scenario, flags.nodes, flags.seconds, flags.seed)
    if flags.loss is None:
        return plan
    if not 0 <= flags.loss < 1:
        raise AmfastError(f"--loss must be a share from 0 to less than 1, not {flags.loss:g}")
    weather = LinkConditions(0.0, flags.seconds, LinkQuality(loss=flags.loss))
    return replace(plan, faults=(*plan.faults, weather))


class _Progress:
    """Shows the progress in one line on standard error, rewritten each virtual second."""

    def __init__(self, plan: Scenario) -> None:
        self._plan = plan

    def __call__(self, world: GossipWorld) -> None:
        has_faults = world.now_us < self._plan.duration_s * MILLION
        phase = "faults" if has_faults else "settling"
        text = f"{world.now_us / MILLION:.0f} s of {self._plan.duration_s:.0f} s, {phase}"
        text += f", {len(world.running())} running, {world.network.packets} packets"
        print(f"\r{text}  ", end="", file=sys.stderr, flush=True)  # noqa: T201 - asked for


def _report(args: list[str]) -> int:
    parser = _BriefArgumentParser(
        prog="python -m tests.sim report", description="Run clusters of many sizes and print the curves."
    )
    parser.add_argument("--sizes", default="10,20,50,100,200,500,1000", help="numbers of nodes, with commas")
    parser.add_argument("--seeds", type=int, default=3, help="runs per point (default 3)")
    parser.add_argument(
        "--nodes", type=int, default=100, help="cluster for loss and slow nodes (default 100)"
    )
    parser.add_argument("--plots", type=Path, metavar="DIR", help="write SVG files there")
    parser.add_argument("--json", action="store_true", help="print the data as JSON")
    parser.add_argument("--progress", action="store_true", help="name each run on standard error")
    flags = parser.parse_args(args)
    sizes = _sizes(flags.sizes)
    if flags.seeds < 1 or not _NODES_MIN <= flags.nodes <= _NODES_MAX:
        raise AmfastError(f"--seeds must be at least 1 and --nodes from {_NODES_MIN} to {_NODES_MAX}")
    if flags.plots is not None:
        flags.plots.mkdir(parents=True, exist_ok=True)
    progress = _print_progress if flags.progress else lambda _: None
    curves = report(sizes, flags.seeds, flags.nodes, progress)
    text = json.dumps(as_json(curves), indent=2) if flags.json else tables(curves)
    print(text)  # noqa: T201 - a command line's answer
    if flags.plots is not None:
        write(curves, flags.plots)
    return 1 if curves.violations else 0


def _contract(args: list[str]) -> int:
    printed, are_promises_kept = contract(parser(_BriefArgumentParser).parse_args(args))
    print(printed)  # noqa: T201 - a command line's answer
    return 0 if are_promises_kept else 1


def _print_progress(text: str) -> None:
    print(text, file=sys.stderr)  # noqa: T201 - asked for


def _sizes(text: str) -> list[int]:
    parts = text.split(",")
    if not all(part.isascii() and part.isdigit() and _NODES_MIN < int(part) <= _NODES_MAX for part in parts):
        raise AmfastError(
            f"--sizes must be numbers from {_NODES_MIN + 1} to {_NODES_MAX} with commas, not {text!r}"
        )
    return [int(part) for part in parts]


if __name__ == "__main__":
    sys.exit(main())

"""Plays plans against Alertmanager and amfast side by side, and prints where amfast pages less or later."""

import argparse
import shlex
import shutil
import sys
import tempfile
import time
from collections import Counter
from concurrent.futures import ProcessPoolExecutor
from multiprocessing import get_context
from pathlib import Path

import pytest

from tests.dropin.judge import ACCEPTED, judge
from tests.dropin.plan import END_S, SHORT_PLANS, draw
from tests.dropin.play import go_command, play, ports_for, report
from tests.support.programs import alertmanager_command


def _program(name: str) -> str:
    path = shutil.which(name)
    if path is None:
        raise argparse.ArgumentTypeError(f"{name} is no program")
    return str(Path(path).absolute())


def _seed(text: str) -> int | str:
    return text if text in SHORT_PLANS else int(text)


def _command(program: str | None) -> list[str]:
    """A program that is named must not find the modules of this checkout."""
    return ["env", "-u", "PYTHONPATH", program] if program else []


def _compare(
    seed: int | str, ports: list[int], commands: list[list[str]], args: argparse.Namespace
) -> list[str]:
    """Play a plan and print its result. Returns the rule of each violation."""
    plan = draw(seed)
    plan.teams = [team for team in plan.teams if args.team in (None, team.name)]
    folder = Path(tempfile.mkdtemp(prefix=f"dropin-{seed}-"))
    try:
        assert plan.teams, f"it has no team {args.team}"
        record = play(plan, *commands, folder, ports)
        assert not record.is_disturbed, "the machine is too busy, or a node hangs; try fewer --jobs"
    except (AssertionError, OSError, RuntimeError) as error:
        print(f"{plan} is not judged: {error}\nThe logs are in {folder}", flush=True)
        return ["not judged"]
    violations = judge(record)
    accepted = [
        sum(sent.outcome == ACCEPTED for sent in side) for side in (record.reference, record.candidate)
    ]
    text = (
        f"{plan}: {len(violations)} violations among {len(record.firings)} alerts; "
        f"{accepted[0]} messages of the reference, {accepted[1]} of the candidate; "
        f"the machine was busy for up to {record.longest_hitch_s:.1f} s"
    )
    if violations:
        programs = {"reference": args.reference, "candidate": args.candidate}
        options = [f"--{side}={shlex.quote(program)}" for side, program in programs.items() if program]
        text += f"\nThe logs are in {folder}\n{report(plan, record, violations, options)}\n"
    else:
        shutil.rmtree(folder)
    print(text, flush=True)
    return [violation.rule for violation in violations]


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.dropin", description=__doc__)
    about_seeds = f"ten numbers in a row have every setting; short plans are {', '.join(SHORT_PLANS)}"
    parser.add_argument("seeds", nargs="+", type=_seed, metavar="SEED", help=about_seeds)
    parser.add_argument("--jobs", type=int, default=8, help="plans at a time (default: 8)")
    parser.add_argument("--team", help="play only this team of a plan")
    parser.add_argument("--reference", type=_program, metavar="PROGRAM", help="default: $AMFAST_ALERTMANAGER")
    parser.add_argument("--candidate", type=_program, metavar="PROGRAM", help="default: this checkout")
    args = parser.parse_args()
    try:
        commands = [
            _command(args.reference) or go_command(),
            _command(args.candidate) or alertmanager_command("amfast"),
        ]
    except pytest.skip.Exception as missing:
        parser.error(str(missing))
    # Only a forked process finds the functions of a package's ``__main__``.
    pool, results = ProcessPoolExecutor(args.jobs, get_context("fork")), []
    try:
        for seed in args.seeds:
            # Starts take most of the processor's time, so they are spread.
            if 0 < len(results) < args.jobs:
                time.sleep(END_S / args.jobs / 2)
            results.append(pool.submit(_compare, seed, ports_for(draw(seed)), commands, args))
        broken = [result.result() for result in results]
    finally:
        pool.shutdown(cancel_futures=True)
    counts = Counter(rule for rules in broken for rule in rules)
    print(
        f"{sum(map(bool, broken))} of {len(broken)} plans failed",
        *(f"{count} {rule}" for rule, count in counts.items()),
        sep="; ",
    )
    return 1 if counts else 0


if __name__ == "__main__":
    sys.exit(main())

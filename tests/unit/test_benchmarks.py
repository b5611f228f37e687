"""The benchmarks run rarely, so a change elsewhere would break them unnoticed."""

import importlib
import os
import re
import subprocess
import sys
from collections.abc import Iterator

import click

from amfast.programs.tool.commands import program
from amfast.template import functions, gotime
from amfast.template.builtin import BUILTINS
from tests.support.manual import ROOT
from tests.support.nodes import Nodes


def test_every_benchmark_can_be_imported() -> None:
    names = sorted(path.stem for path in (ROOT / "bench").glob("*.py"))
    done = subprocess.run(
        [sys.executable, "-c", f"import {', '.join(names)}"],
        cwd=ROOT / "bench",
        env=os.environ | {"PYTHONPATH": str(ROOT)},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr


def test_several_runs_become_medians_with_their_range_and_the_ratio_of_the_medians(monkeypatch) -> None:
    monkeypatch.syspath_prepend(ROOT / "bench")
    runs = [("2.0 s", "9.0 s", "4.5"), ("1.0 s", "8.0 s", "8.0"), ("3.0 s", "30.0 s", "10.0")]
    texts = [f"| nodes | 3 | 3 |  |\n| CPU | {' | '.join(run)} |\n\n- passed\n" for run in runs]
    assert importlib.import_module("medians").of_runs(texts) == (
        "| nodes | 3 | 3 |  |\n| CPU | 2.0 s (1.0 to 3.0) | 9.0 s (8.0 to 30.0) | 4.5 |\n\n- passed\n\n"
        "Each figure is the median of 3 runs, with their range.\n"
    )


def test_the_wide_benchmark_times_every_route(monkeypatch) -> None:
    monkeypatch.syspath_prepend(ROOT / "bench")
    with Nodes("route: {receiver: a}\nreceivers: [{name: a}]") as nodes:
        served = {f"{route.method} {route.path}" for route in nodes.nodes[0].app._site.routes}
    assert {request.route for request in importlib.import_module("wide_routes").REQUESTS} == served


def commands_of(group: click.Group) -> Iterator[str]:
    context = click.Context(group)
    for name in group.list_commands(context):
        command = group.get_command(context, name)
        if isinstance(command, click.Group):
            yield from (f"{name} {inner}" for inner in commands_of(command))
        else:
            yield name


def test_the_wide_benchmark_times_every_command(monkeypatch) -> None:
    monkeypatch.syspath_prepend(ROOT / "bench")
    timed = {command.name for command in importlib.import_module("wide_commands").COMMANDS}
    assert timed == {"--version", *commands_of(program("amfast-tool"))}


def test_the_wide_benchmark_times_every_function_of_templates(monkeypatch) -> None:
    monkeypatch.syspath_prepend(ROOT / "bench")
    wide = importlib.import_module("wide_functions")
    timed = {re.split(r"\W", call.action)[0] for call in wide.CALLS} - {""}
    known = {*BUILTINS, *functions.FUNCTIONS, *functions.timed(lambda: gotime.ZERO), "routeLabels"}
    assert timed == known - set(wide.NOT_CALLABLE)

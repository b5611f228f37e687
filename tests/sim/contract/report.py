"""Sums up many runs in one table."""

from collections.abc import Iterable, Sequence
from dataclasses import asdict

from tests.sim.contract.run import ContractResult
from tests.sim.table import aligned, number

HEAD = (
    "faults",
    "runs",
    "hours",
    "notified",
    "reasons",
    "copies",
    "most of one",
    "latest",
    "equal after",
    "violations",
)


def rows(results: Iterable[ContractResult]) -> list[tuple[str, ...]]:
    """Return a row for each class of faults, and one for all together.

    ``latest`` is the longest delay of a correct notification, as a part of the promised time. ``equal after`` is the
    longest time in seconds from the last fault until all nodes had the same silences and log.
    """
    by_class: dict[str, list[ContractResult]] = {}
    for result in results:
        by_class.setdefault(result.faults, []).append(result)
    table = [_row(name, runs) for name, runs in by_class.items()]
    if len(by_class) > 1:
        table.append(_row("all", [result for runs in by_class.values() for result in runs]))
    return table


def _row(name: str, runs: Sequence[ContractResult]) -> tuple[str, ...]:
    equal = [run.equal_s for run in runs if run.equal_s is not None]
    return (
        name,
        str(len(runs)),
        number(sum(run.nodes * run.virtual_s for run in runs) / 3600, 0),
        str(sum(run.notified for run in runs)),
        str(sum(run.reasons for run in runs)),
        str(sum(run.copies for run in runs)),
        str(max(run.worst for run in runs)),
        f"{100 * max(run.late_s / run.late_s_promised for run in runs):.0f} %",
        number(max(equal, default=None), 0),
        str(sum(run.violations for run in runs)),
    )


def text(results: Sequence[ContractResult]) -> str:
    """Return the table for a terminal, and the violations."""
    return "\n".join([aligned([HEAD, *rows(results)]), *violations(results)])


def markdown(results: Sequence[ContractResult]) -> str:
    """Return the results of all classes of faults as a table in Markdown."""
    lines = ["| " + " | ".join(row) + " |" for row in (HEAD, ("---",) * len(HEAD), *rows(results))]
    return "\n".join([*lines, *violations(results)])


def violations(results: Iterable[ContractResult]) -> list[str]:
    """Return the violations, each with the command that repeats it."""
    return [
        f"VIOLATION at {violation}\n  again: {again(result)}"
        for result in results
        for violation in result.violation_texts
    ]


def again(result: ContractResult) -> str:
    """Return the command that repeats a run."""
    history = " --history" if result.has_history else ""
    return f"python -m tests.sim contract {result.faults} --first {result.seed} --seeds 1{history}"


def as_json(results: Iterable[ContractResult]) -> list[dict[str, object]]:
    """Return all results as values for JSON."""
    return [{**asdict(result), "command": again(result)} for result in results]

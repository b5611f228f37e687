"""``python -m tests.sim contract``: tests whether notifications keep what docs/reference/delivery.md promises."""

import argparse
import json
import sys
import tempfile
from pathlib import Path

from amfast.model.errors import AmfastError
from tests.sim.contract.faults import FAULTS, NAMES
from tests.sim.contract.report import as_json, markdown, text
from tests.sim.contract.run import ContractResult, run


def parser(parser_class: type[argparse.ArgumentParser]) -> argparse.ArgumentParser:
    """Return the parser of the command's arguments."""
    classes = "".join(f"  {name:12} {faults[0].__doc__}\n" for name, faults in FAULTS.items() if faults)
    contract_parser = parser_class(
        prog="python -m tests.sim contract",
        description="Run clusters of 2 to 9 whole nodes under faults, and check what they notify.",
        epilog=f"faults:\n{classes}  calm         None.\n  chaos        All but fallbacks, balancer and oncall.\n",
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    contract_parser.add_argument(
        "faults", nargs="?", default="all", help="a class of the list below, or 'all' of them"
    )
    contract_parser.add_argument(
        "--seeds", type=int, default=1, metavar="N", help="runs of each class (default 1)"
    )
    contract_parser.add_argument(
        "--first", type=int, default=1, metavar="S", help="the first seed (default 1)"
    )
    contract_parser.add_argument(
        "--history", action="store_true", help="also check the history against what was received"
    )
    contract_parser.add_argument("--json", action="store_true", help="print every run as JSON")
    contract_parser.add_argument("--markdown", action="store_true", help="print the table as Markdown")
    contract_parser.add_argument("--progress", action="store_true", help="name each run on standard error")
    return contract_parser


def contract(flags: argparse.Namespace) -> tuple[str, bool]:
    """Run the chosen classes. Return the text to print, and whether all promises were kept. Raises AmfastError."""
    if flags.seeds < 1:
        raise AmfastError(f"--seeds must be at least 1, not {flags.seeds}")
    results = []
    fault_classes = NAMES if flags.faults == "all" else (flags.faults,)
    for faults in fault_classes:
        for seed in range(flags.first, flags.first + flags.seeds):
            with tempfile.TemporaryDirectory(prefix="amfast-") as folder:
                history_folder = Path(folder) if flags.history else None
                results.append(run(faults, seed, history_folder=history_folder))
            if flags.progress:
                _print_progress(results[-1])
    if flags.json:
        printed = json.dumps(as_json(results), indent=2)
    else:
        printed = markdown(results) if flags.markdown else text(results)
    return printed, not any(result.violations for result in results)


def _print_progress(result: ContractResult) -> None:
    line = f"{result.faults} {result.seed}: {result.nodes} nodes, {result.virtual_s:.0f} s, {result.notified} notified"
    line += f", {result.copies} copies, {result.violations} violations"
    print(line, file=sys.stderr, flush=True)  # noqa: T201 - asked for

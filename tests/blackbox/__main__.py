"""``python -m tests.blackbox SCENARIO --first N --seeds K`` runs scenarios, and ends with 1 if a rule is broken."""

import argparse
import sys
from collections import Counter
from pathlib import Path

from tests.blackbox.edit_rules import EDIT_RULES
from tests.blackbox.report import SCENARIOS, report, run
from tests.blackbox.rules import RULES, violations
from tests.support.attempts.recorder import recorded


def main() -> int:
    epilog = [
        line
        for title, functions in (("scenarios", SCENARIOS), ("rules", RULES), ("rules for edits", EDIT_RULES))
        for line in (
            f"{title}:",
            *(f"  {name:12} {function.__doc__}" for name, function in functions.items()),
        )
    ]
    parser = argparse.ArgumentParser(
        prog="python -m tests.blackbox",
        description="Run whole nodes against mocks of services, and judge them by what the services got.",
        epilog="\n".join(epilog),
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("scenario", nargs="?", default="all", choices=["all", *SCENARIOS], metavar="SCENARIO")
    parser.add_argument("--first", type=int, default=1, metavar="N", help="the first seed (default 1)")
    parser.add_argument("--seeds", type=int, default=1, metavar="K", help="runs of each scenario (default 1)")
    parser.add_argument("--record-attempts", type=Path, metavar="FOLDER", help="record what the nodes send")
    arguments = parser.parse_args()
    has_failed = False
    for scenario in SCENARIOS if arguments.scenario == "all" else [arguments.scenario]:
        failures, by_rule = 0, Counter[str]()
        for seed in range(arguments.first, arguments.first + arguments.seeds):
            with recorded(f"blackbox {scenario} {seed}", arguments.record_attempts) as test:
                record = run(scenario, seed)
                broken = violations(record)
                test.has_failed = bool(broken)
            if broken:
                print(report(scenario, seed, record, broken), flush=True)
                failures += 1
                by_rule.update({violation.rule for violation in broken})
        counts = "".join(f", {rule} in {count}" for rule, count in sorted(by_rule.items()))
        print(f"{scenario}: {failures} of {arguments.seeds} runs fail{counts}", flush=True)
        has_failed |= failures > 0
    return int(has_failed)


if __name__ == "__main__":
    sys.exit(main())

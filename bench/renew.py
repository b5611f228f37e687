"""Runs each script that docs/reference/measurements.md names in a comment, and puts what it prints below that comment.

The figures in the READMEs follow from them.
"""

import argparse
import subprocess
import sys
import time

from blocks import PAGE, ROOT, blocks, fill
from medians import of_runs
from processes import say
from summary import write_summaries

ONLY_BY_NAME = ("default_timers", "storm")
"""These take too long for every run."""
REPEATED = ("outage", "small_outage", "default_timers", "capacity", "notify_path", "start")
"""These vary much and do not repeat their work themselves, so they run several times."""


def measure(name: str, runs: int) -> str | None:
    """What a script prints, or None if it fails."""
    texts = []
    for _ in range(runs if name in REPEATED else 1):
        command = [sys.executable, f"bench/{name}.py"]
        process = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False, cwd=ROOT)
        print(process.stdout, flush=True)
        if process.returncode:
            return None
        texts.append(process.stdout)
    return of_runs(texts) if name in REPEATED else texts[0]


def main() -> int:
    """A script that fails leaves a line that says so, in place of figures of another run."""
    known = list(blocks())
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAME", help=f"renew only these of: {', '.join(known)}")
    parser.add_argument("--runs", type=int, default=3, help=f"how often to run {', '.join(REPEATED)}")
    flags = parser.parse_args()
    names = flags.names or [name for name in known if name not in ONLY_BY_NAME]
    if unknown := [name for name in names if name not in known]:
        parser.error(f"no block is named {', '.join(unknown)}; there are {', '.join(known)}")
    failed: list[str] = []
    total_s = 0.0
    for name in names:
        say(name)
        began_s = time.monotonic()
        printed = measure(name, flags.runs)
        took_s = time.monotonic() - began_s
        total_s += took_s
        if printed is None:
            failed.append(name)
        fill(PAGE, name, printed or "This could not be measured.\n")
        say(f"{name} took {took_s:.0f} s; {total_s / 60:.1f} minutes so far")
    if not failed:
        write_summaries()
    say(f"failed: {', '.join(failed)}" if failed else f"{PAGE.relative_to(ROOT)} has the new figures")
    return bool(failed)


if __name__ == "__main__":
    sys.exit(main())

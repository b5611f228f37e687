"""Runs each script that docs/performance.md names in a comment, and puts what it prints below that comment."""

from __future__ import annotations

import argparse
import re
import subprocess
import sys
from pathlib import Path

from processes import say

ROOT = Path(__file__).parents[1]
PAGE = ROOT / "docs" / "performance.md"
BLOCK = re.compile(r"^<!-- (bench/\w+\.py) -->\n.*?^<!-- end -->$", re.DOTALL | re.MULTILINE)


def fill(script: str, printed: str) -> None:
    """The page is read anew, so that what somebody has written during the measurement stays."""
    renewed = f"<!-- {script} -->\n\n{printed}\n<!-- end -->"
    PAGE.write_text(BLOCK.sub(lambda block: renewed if block[1] == script else block[0], PAGE.read_text()))


def main() -> int:
    """A script that fails leaves a line that says so, in place of figures of another run."""
    scripts = {Path(script).stem: script for script in BLOCK.findall(PAGE.read_text())}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAME", help=f"renew only these of: {', '.join(scripts)}")
    names = parser.parse_args().names or list(scripts)
    if unknown := [name for name in names if name not in scripts]:
        parser.error(f"no block is named {', '.join(unknown)}; there are {', '.join(scripts)}")
    failed: list[str] = []
    for script in (scripts[name] for name in names):
        say(script)
        process = subprocess.run(
            [sys.executable, script], stdout=subprocess.PIPE, text=True, check=False, cwd=ROOT
        )
        if process.returncode:
            failed.append(script)
        printed = "This could not be measured.\n" if process.returncode else process.stdout
        print(printed, flush=True)
        fill(script, printed)
    say(f"failed: {', '.join(failed)}" if failed else f"{PAGE.relative_to(ROOT)} has the new figures")
    return bool(failed)


if __name__ == "__main__":
    sys.exit(main())

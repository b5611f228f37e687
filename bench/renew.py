"""Runs each script that docs/performance.md names in a comment, and puts what it prints below that comment."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

from processes import say

ROOT = Path(__file__).parents[1]
PAGE = ROOT / "docs" / "performance.md"
BLOCK = re.compile(r"^<!-- (bench/\w+\.py) -->\n.*?^<!-- end -->$", re.DOTALL | re.MULTILINE)


def main() -> int:
    """A script that fails leaves a line that says so, in place of figures of another run."""
    failed: list[str] = []

    def measure(block: re.Match[str]) -> str:
        script = block[1]
        say(script)
        done = subprocess.run(
            [sys.executable, script], stdout=subprocess.PIPE, text=True, check=False, cwd=ROOT
        )
        if done.returncode:
            failed.append(script)
        printed = "This could not be measured.\n" if done.returncode else done.stdout
        print(printed, flush=True)
        return f"<!-- {script} -->\n\n{printed}\n<!-- end -->"

    PAGE.write_text(BLOCK.sub(measure, PAGE.read_text()))
    say(f"failed: {', '.join(failed)}" if failed else f"{PAGE.relative_to(ROOT)} has the new figures")
    return bool(failed)


if __name__ == "__main__":
    sys.exit(main())

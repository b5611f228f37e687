"""Asks Alertmanager which of the files in tests/vectors/web_config.txt it takes, and notes that there.

``python -m tests.conformance.web_config.make /path/to/alertmanager``, from the root of the repository.
"""

import sys
import tempfile
import time
from contextlib import closing
from pathlib import Path

from tests.support.node_process import NodeProcess
from tests.support.waiting import wait_until
from tests.support.web_configs import FILE, Case, cases, folder_of, write

LAST_WORDS_S = 0.5
"""What is wrong with HTTP/2 is noticed only after the server has said that it serves."""


def is_taken(program: str, folder: Path, case: Case) -> bool:
    """Whether Alertmanager begins to serve with this file."""
    flag = f"--web.config.file={write(folder, case)}"
    with closing(NodeProcess(folder, flag, command=[program], cwd=None)) as node:
        wait_until(lambda: "TLS is " in node.log or not node.is_running)
        time.sleep(LAST_WORDS_S)
        return node.is_running


def main(program: str) -> None:
    """Write the file anew, with a verdict in each heading."""
    with tempfile.TemporaryDirectory() as name:
        folder = folder_of(Path(name))
        lines = []
        for case in cases():
            verdict = "taken" if is_taken(program, folder, case) else "refused"
            lines.append(f"=== {verdict}: {case.name}\n{case.text}")
    FILE.write_text("".join(lines))


if __name__ == "__main__":
    main(sys.argv[1])

"""Notes what Alertmanager's amtool makes of the calls in ``calls.txt``, in tests/vectors/amtool.json.

``python -m tests.conformance.amtool.make /path/to/amtool``, from the root of the repository.
"""

import json
import sys
import tempfile
from pathlib import Path

from tests.support.amtool import VECTORS, CannedNode, calls, prepare, run


def main(program: str) -> None:
    """Write the file anew, a line for each call."""
    with tempfile.TemporaryDirectory() as name, CannedNode() as node:
        prepare(Path(name))
        lines = [
            json.dumps([*call, *run(program, call, node, Path(name))], ensure_ascii=False) for call in calls()
        ]
    VECTORS.write_text("[\n" + ",\n".join(lines) + "\n]\n")


if __name__ == "__main__":
    main(sys.argv[1])

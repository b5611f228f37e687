"""The command ``amfast-tool``, also under the name ``amtool``."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from pathlib import PurePath

from amfast.tool import program
from amfast.tool.call import AMTOOL


def main(argv: Sequence[str] | None = None) -> int:
    """Run with ``argv`` (without the program's name, default: the process's); the status is 0, or 1 after an error."""
    is_amtool = PurePath(sys.argv[0]).stem == AMTOOL
    name = AMTOOL if is_amtool else "amfast-tool"
    if argv is None:
        argv = sys.argv[1:]
    return program.run(name, argv)


if __name__ == "__main__":
    sys.exit(main())

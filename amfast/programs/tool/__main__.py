"""The command ``amfast-tool``, also under the name ``amtool``."""

import gc
import sys
from collections.abc import Sequence
from pathlib import PurePath
from typing import Final

from amfast.memory.limit import KernelMemory
from amfast.programs.tool import program
from amfast.programs.tool.call import AMTOOL
from amfast.programs.tool.memory_watch import watch_memory

_YOUNG_OBJECTS: Final = 20_000
"""Python looks for cycles among this many new objects. By default it would look through loaded code again and again."""


def main(argv: Sequence[str] | None = None) -> int:
    """Run with ``argv`` (without the program's name, default: the process's); the status is 0, or 1 after an error."""
    is_amtool = PurePath(sys.argv[0]).stem == AMTOOL
    name = AMTOOL if is_amtool else "amfast-tool"
    if argv is not None:
        return program.run(name, argv)
    gc.set_threshold(_YOUNG_OBJECTS)
    watch_memory(KernelMemory(), name)
    status = program.run(name, sys.argv[1:])
    gc.freeze()  # Python would take all modules apart before it exits, which the system does faster.
    return status


if __name__ == "__main__":
    sys.exit(main())

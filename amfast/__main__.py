"""Starts the daemon."""

from __future__ import annotations

import gc
import os
import signal
import sys

from amfast.daemon.own_modules import OwnModules


def main() -> int:
    """Run the program and return the exit status."""
    # Process 1, as in a container, gets only signals for which it has a handler.
    signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
    signal.signal(signal.SIGHUP, signal.SIG_IGN)  # No reload is needed before the configuration is read.
    gc.disable()  # Loaded code stays, so Python need not look through it for cycles again and again.
    sys.meta_path.insert(0, OwnModules)
    from amfast import program  # noqa: PLC0415 - a signal may arrive while the modules load

    gc.freeze()
    gc.enable()
    return program.main()


if __name__ == "__main__":
    sys.exit(main())

"""Starts the daemon."""

import gc
import sys

from amfast.daemon.signals import prepare_process


def main() -> int:
    """Run the program and return the exit status."""
    prepare_process()
    gc.disable()  # Loaded code stays, so Python need not look through it for cycles again and again.
    from amfast import program  # noqa: PLC0415 - a signal may arrive while the modules load
    from amfast.daemon.error_stream import STANDARD_ERROR  # noqa: PLC0415

    STANDARD_ERROR.install()
    gc.freeze()
    gc.enable()
    return program.main()


if __name__ == "__main__":
    sys.exit(main())

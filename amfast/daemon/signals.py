"""Gives the process what Go's runtime gives every program: its three streams, and its reactions to signals."""

import faulthandler
import os
import signal
from typing import Final

_STANDARD_ERROR: Final = 2
_QUIT_STATUS: Final = 2

_HARMLESS: Final = "SIGUSR1 SIGUSR2 SIGALRM SIGVTALRM SIGPROF SIGXCPU SIGIO SIGPWR"
"""These end a Python program and no Go program. Scripts that rotate logs send the first two."""


def prepare_process() -> None:
    """Call this first, before any file is opened or thread is started."""
    # Process 1, as in a container, gets only signals for which it has a handler.
    signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
    signal.signal(signal.SIGHUP, signal.SIG_IGN)  # No reload is needed before the configuration is read.
    _open_closed_streams()
    harmless = [getattr(signal, name) for name in _HARMLESS.split() if hasattr(signal, name)]
    if hasattr(signal, "SIGRTMIN"):
        harmless += range(signal.SIGRTMIN, signal.SIGRTMAX + 1)
    for number in harmless:
        if signal.getsignal(number) is signal.SIG_DFL:  # A profiler may have its own handler.
            signal.signal(number, signal.SIG_IGN)
    # A crash, systemd's watchdog (SIGABRT) and SIGQUIT show where each thread was.
    faulthandler.enable(_STANDARD_ERROR)
    signal.signal(signal.SIGQUIT, lambda *_: os._exit(_QUIT_STATUS))
    faulthandler.register(signal.SIGQUIT, _STANDARD_ERROR, chain=True)
    # A process inherits which signals its parent has blocked.
    signal.pthread_sigmask(signal.SIG_UNBLOCK, (signal.SIGTERM, signal.SIGINT, signal.SIGHUP, signal.SIGQUIT))


def _open_closed_streams() -> None:
    """Otherwise the next file or socket would get the number of standard error, and with it the log."""
    while (descriptor := os.open(os.devnull, os.O_RDWR)) <= _STANDARD_ERROR:
        os.set_inheritable(descriptor, True)
    os.close(descriptor)

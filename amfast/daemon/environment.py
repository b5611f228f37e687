"""Lists what a node reaches beyond its own process. The simulator replaces all of it."""

import asyncio
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Final, Protocol

from msgspec import Struct

from amfast.client.http import HttpClient
from amfast.cluster.network import Network
from amfast.config.cursor import TemplateProblem
from amfast.config.load import load
from amfast.config.types import Config
from amfast.history.worker import Worker
from amfast.matching.matcher import MatcherMode
from amfast.memory.limit import KernelMemory
from amfast.receivers.mail.client import MailClient
from amfast.runtime.disk_threads import IN_THREAD
from amfast.runtime.slices import RunInThread
from amfast.storage.atomic_files import take_folder
from amfast.storage.disk import Disk

ReadConfig = Callable[[str | Path, MatcherMode, TemplateProblem, str | Path, bool, Config | None], Config]
"""This is the signature of :func:`amfast.config.load.load`."""


class Http(HttpClient, Protocol):
    """An HTTP client that can be closed."""

    async def close(self) -> None:
        """Close all connections."""
        ...


class Environment(Struct, frozen=True):
    """The node's access to the outside. None stands for the machine's own sockets, clients or disk."""

    network: Network | None = None
    http: Http | None = None
    mail: MailClient | None = None
    read_config: ReadConfig = load
    take_folder: Callable[[Path], int | None] = take_folder
    """This function locks the folder of ``--storage.path`` for the process.

    It returns a file descriptor to close at the end, a negative number if there is none to close, or None while another
    process has the folder.
    """
    disk: Disk | None = None
    """The disk with the data folder."""
    run: RunInThread = asyncio.to_thread
    """This function runs work that waits for the disk."""
    history: Callable[[], RunInThread] | None = None
    """This function starts the thread for the history's database, which needs real files. None disables the history."""
    may_block: bool = False
    """Whether a flush holds the event loop for a long search. Virtual time would not wait for a thread."""
    memory: KernelMemory | None = None
    """The node keeps within the limit of this. With None it knows no limit, so that a replay is the same anywhere."""
    protect_loop: Callable[[], None] = lambda: None
    """The node calls this once it has read the files without which it cannot start (``runtime/named_files.py``)."""


MACHINE: Final = Environment(run=IN_THREAD, history=partial(Worker, "history"))

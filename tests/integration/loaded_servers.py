"""Servers for ``amfast-load``, and what they have counted."""

import io
import re
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager, redirect_stderr, redirect_stdout
from pathlib import Path
from urllib.request import ProxyHandler, build_opener

from amfast.programs.load.__main__ import main
from tests.support.node_process import NodeProcess
from tests.support.partners import go_program
from tests.support.programs import AMFAST

ROOT = Path(__file__).parents[2]
CONFIG = "route: {receiver: nobody, group_by: [alertname]}\nreceivers: [{name: nobody}]\n"
LOAD = (sys.executable, "-m", "amfast.programs.load")
OPENER = build_opener(ProxyHandler({}))


def load_here(*flags: str) -> subprocess.CompletedProcess[str]:
    """Run ``amfast-load`` in this process. Not for runs that start servers, or raise the limit of open files."""
    streams = [io.TextIOWrapper(io.BytesIO(), write_through=True) for _ in range(2)]
    with redirect_stdout(streams[0]), redirect_stderr(streams[1]):
        status = main(flags)
    return subprocess.CompletedProcess(flags, status, *(one.buffer.getvalue().decode() for one in streams))


def program(kind: str) -> list[str]:
    """Where the server does not matter, take ``go``, which starts in a fraction of the time."""
    return list(AMFAST) if kind == "amfast" else [go_program(is_stable=True)]


@contextmanager
def server(kind: str, folder: Path, config: str = CONFIG) -> Iterator[int]:
    """A server on its own; gives its port."""
    with NodeProcess(folder, config=config, command=program(kind)) as node:
        yield node.port


def page(port: int, path: str) -> str:
    with OPENER.open(f"http://127.0.0.1:{port}{path}", timeout=10) as answer:
        return answer.read().decode()


def counted(port: int, **labels: str) -> float:
    """What the server counts as received, over all series with these labels."""
    lines = re.findall(
        r"^alertmanager_alerts_received_total\{(.*)\} (\S+)$", page(port, "/metrics"), re.MULTILINE
    )
    return sum(
        float(value)
        for text, value in lines
        if all(f'{name}="{is_}"' in text for name, is_ in labels.items())
    )

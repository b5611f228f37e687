"""Runs ``amfast-load`` beside a measurement."""

import asyncio
import contextlib
import json
import os
import signal
import sys
import tempfile
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

from alert_feed import RefusedError
from processes import READY_TIMEOUT_S, MeasuredNode, wait_for

_BEGIN_S = 1.0
_STOP_S = 120.0


@asynccontextmanager
async def load(nodes: Sequence[MeasuredNode], *flags: str) -> AsyncIterator[dict[str, Any]]:
    """Put load on nodes while the block runs. It is given the report, which is filled at its end.

    Raises RefusedError if a request has failed.
    """
    report: dict[str, Any] = {}
    with tempfile.TemporaryDirectory() as folder:
        process = await asyncio.create_subprocess_exec(
            *(sys.executable, "-m", "amfast.programs.load", "--duration=1h", "--quiet", "--timeout=100s"),
            *(f"--target=127.0.0.1:{node.http_port}" for node in nodes),
            *(f"--report={folder}/report", *flags),
            stdout=asyncio.subprocess.DEVNULL,
            env=os.environ | {"PYTHONPATH": str(Path(__file__).parents[1])},
        )
        try:
            # The tool makes this folder when it has loaded its modules, which takes long on a slow machine.
            await asyncio.to_thread(wait_for, Path(folder, "report").exists, READY_TIMEOUT_S)
            await asyncio.sleep(_BEGIN_S)
            yield report
        finally:
            with contextlib.suppress(ProcessLookupError):
                process.send_signal(signal.SIGINT)
            try:
                await asyncio.wait_for(process.wait(), _STOP_S)
            except TimeoutError:
                process.kill()
                await process.wait()
        report.update(json.loads(Path(folder, "report", "report.json").read_bytes()))  # noqa: ASYNC240
    if report["problems"]:
        raise RefusedError(f"{report['problems']} requests to {nodes[0].kind} have failed")

"""Finds the Go programs that tests compare with: those of Debian 12, and newer ones that variables name."""

import os
import re
import shutil
import subprocess
from functools import cache

import pytest

_VARIABLES = {"prometheus-alertmanager": "AMFAST_ALERTMANAGER", "amtool": "AMFAST_AMTOOL"}


def go_program(name: str = "prometheus-alertmanager", *, is_stable: bool = False) -> str:
    """The path of the newer program if one is named, or else of the installed one. Skips the test without any."""
    named = None if is_stable else os.environ.get(_VARIABLES[name])
    return (
        named or shutil.which(name) or pytest.skip(f"needs {name} (Debian package prometheus-alertmanager)")
    )


@cache
def _printed_version(program: str) -> str:
    shown = subprocess.run([program, "--version"], capture_output=True, text=True, check=False)
    return shown.stdout + shown.stderr


def versions_of(program: str) -> list[tuple[int, ...]]:
    """The first two numbers of the version of an Alertmanager, and of the Go that has built it."""
    numbers = re.findall(r"(?:, version | go)(\d+)\.(\d+)", _printed_version(program))
    return [tuple(map(int, pair)) for pair in numbers]

"""Builds the small C libraries that change what the system does for one node."""

import shutil
import subprocess
from pathlib import Path


def library_of(source: Path, folder: Path) -> Path:
    """The file for ``LD_PRELOAD``, which is built once in a folder."""
    library = folder / f"{source.stem}.so"
    if not library.exists():
        compiler = shutil.which("cc") or "gcc"
        command = [compiler, "-std=gnu23", "-O2", "-shared", "-fPIC", "-o", str(library), str(source), "-ldl"]
        subprocess.run(command, check=True)
    return library

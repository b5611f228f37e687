"""Finds the amfast and the Alertmanager of this machine."""

import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Final

from amfast.model.errors import AmfastError
from amfast.programs.load.identity import ALERTMANAGER, AMFAST, Identity, version_order

_NAMES: Final = ("alertmanager", "prometheus-alertmanager")
_VERSION: Final = re.compile(r"^(?:prometheus-)?alertmanager, version (\S*)", re.MULTILINE)


def installed(alertmanager: str) -> dict[str, str | None]:
    """The commands of both. ``alertmanager`` is the file that the user has named, if any. Raises AmfastError."""
    beside = [str(Path(file).parent) for file in (sys.argv[0], sys.executable)]
    amfast = shutil.which("amfast", path=os.pathsep.join([*beside, *os.get_exec_path()]))
    if amfast is None:
        raise AmfastError("amfast is neither beside amfast-load nor on the PATH: name both with --program")
    named = Path(alertmanager).expanduser()
    names = [str(named.absolute() if named.is_file() else named)] if alertmanager else _NAMES
    # After a switch to amfast, a file of that name may be a link to it.
    versions = {
        file: printed[1] for file in filter(None, map(shutil.which, names)) if (printed := _version(file))
    }
    if not versions:
        problem = f"{alertmanager} is no Alertmanager" if alertmanager else "no Alertmanager is on the PATH"
        raise AmfastError(f"{problem}: name its program, as in --compare=/opt/alertmanager/alertmanager")
    newest = max(versions, key=lambda file: version_order(versions[file]))
    return {AMFAST: shlex.quote(amfast), ALERTMANAGER: shlex.quote(newest)}


def advice_for(command: str) -> str:
    """What to do about a program that does not start with the user's file."""
    printed = _version(shlex.split(command)[0])
    if printed and (identity := Identity(ALERTMANAGER, printed[1])).age_warning:
        return f"{identity} is old, and may not know a key of your file: name a newer one with --compare=FILE"
    return "--print-config shows the file that it got"


def _version(file: str) -> re.Match[str] | None:
    try:
        done = subprocess.run(  # noqa: S603 - the user's
            [file, "--version"], capture_output=True, text=True, errors="replace", timeout=30, check=False
        )
    except OSError, subprocess.TimeoutExpired:
        return None
    return _VERSION.search(done.stdout + done.stderr)

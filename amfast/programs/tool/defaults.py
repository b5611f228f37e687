"""Reads defaults for flags from amtool's configuration files, which amfast-tool shares.

See docs/development/alertmanager/amtool.md, Defaults from files.
"""

import os
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from amfast.model.errors import AmfastError

NAMES: Final = ("amtool/config.yml", "prometheus/amtool.yml")
"""The file of upstream's amtool and that of Debian's. The Debian package swaps them (packaging/debian/paths.sed)."""
SYSTEM_DIRECTORY: Final = "/etc"

_OLD_NAMES: Final = {"comment_required": "require-comment"}


def read() -> dict[str, str]:
    """The values that the files give, by the names of the flags. Raises AmfastError."""
    defaults: dict[str, str] = {}
    for path in _existing_files():
        try:
            content = path.read_bytes()
        except OSError as error:
            raise AmfastError(f"could not load config file: {path}: {error.strerror or error}") from None
        defaults = {**_pairs(path, content), **defaults}
    return defaults


def _existing_files() -> Iterator[Path]:
    """The user's file, and then the system's. Of each only one counts, as two may be meant for different nodes.

    As in amtool, a file in a directory that the user may not search counts as absent.
    """
    of_user = os.environ.get("XDG_CONFIG_HOME", ""), Path(os.environ.get("HOME", ""), ".config")
    of_system = os.environ.get("XDG_CONFIG_DIRS", "").partition(":")[0], SYSTEM_DIRECTORY
    for directories in (of_user, of_system):
        paths = (Path(directory, name) for directory in directories for name in NAMES)
        yield from [path for path in paths if path.is_absolute() and path.exists()][:1]


def _pairs(path: Path, content: bytes) -> dict[str, str]:
    import yaml  # noqa: PLC0415 - slow to load

    try:
        document = yaml.load(content, getattr(yaml, "CBaseLoader", yaml.BaseLoader))  # noqa: S506 - makes texts only
    except yaml.YAMLError as error:
        raise AmfastError(f"could not load config file: {path}: {' '.join(str(error).split())}") from None
    if document in (None, ""):
        return {}
    if not isinstance(document, dict) or not all(isinstance(text, str) for text in document.values()):
        raise AmfastError(f"could not load config file: {path}: write one line for each flag, as name: value")
    for old, name in _OLD_NAMES.items():
        if old in document:
            document.setdefault(name, document.pop(old))
    return document

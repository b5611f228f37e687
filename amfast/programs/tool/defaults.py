"""Reads defaults for flags from amtool's configuration files, which amfast-tool shares.

See docs/development/alertmanager/amtool.md, Defaults from files.
"""

import os
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from amfast.model.errors import AmfastError

FILES: Final = (
    "$XDG_CONFIG_HOME/amtool/config.yml",
    "$HOME/.config/amtool/config.yml",
    "$HOME/.config/prometheus/amtool.yml",
    "$XDG_CONFIG_DIRS/amtool/config.yml",
    "/etc/amtool/config.yml",
    "/etc/prometheus/amtool.yml",
)
"""The first file that names a flag counts. Those in ``prometheus`` are the files of Debian's amtool."""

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
    """As in amtool, a file in a directory that the user may not search counts as absent."""
    directories = {name: os.environ.get(name) for name in ("HOME", "XDG_CONFIG_HOME")}
    directories["XDG_CONFIG_DIRS"] = os.environ.get("XDG_CONFIG_DIRS", "").partition(":")[0]
    for name in FILES:
        start, _, rest = name.partition("/")
        directory = directories[start.removeprefix("$")] if start else "/"
        if directory and (path := Path(directory, rest)).is_absolute() and path.exists():
            yield path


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

"""Reads defaults for flags from amtool's configuration files, which amfast-tool shares.

See docs/development/alertmanager/amtool.md, Defaults from files.
"""

import os
from pathlib import Path
from typing import Final

from amfast.model.errors import AmfastError

FILES: Final = ("$HOME/.config/amtool/config.yml", "/etc/amtool/config.yml")
"""The files. The first one that names a flag counts."""

_OLD_NAMES: Final = {"comment_required": "require-comment"}


def read() -> dict[str, str]:
    """The values that the files give, by the names of the flags. Raises AmfastError."""
    defaults: dict[str, str] = {}
    for name in FILES:
        path = Path(os.path.expandvars(name))
        try:
            content = path.read_bytes()
        except FileNotFoundError, NotADirectoryError:
            continue
        except OSError as error:
            raise AmfastError(f"could not load config file: {path}: {error.strerror or error}") from None
        defaults = {**_pairs(path, content), **defaults}
    return defaults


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

"""The command ``template render``: renders a text as a node would."""

import time
from collections.abc import Sequence
from pathlib import Path
from typing import Final

from amfast.model.errors import AmfastError, ConfigError
from amfast.programs.tool.decode import decode
from amfast.programs.tool.sample_data import sample
from amfast.template import gotime
from amfast.template.data import Data
from amfast.template.loading import load_templates
from amfast.template.zones import LOCAL

_DATA_BYTES_MAX: Final = 64 << 20


def render(globs: Sequence[str], text: str, data_file: str, *, is_html: bool) -> str:
    """The text with the built-in templates and those of the files. Raises AmfastError."""
    try:
        templates = load_templates(globs, now)
    except ConfigError as error:
        if error.__cause__ is not None:  # amtool's error, which does not mention a configuration
            raise AmfastError(str(error.__cause__)) from None
        raise
    data = _data(data_file)
    return templates.html(text, data) if is_html else templates.text(text, data)


def _data(file: str) -> Data:
    if not file:
        return sample(now())

    return decode(read_data(file))


def now() -> gotime.GoTime:
    """The time of this machine, in its zone."""
    return gotime.GoTime(time.time_ns(), LOCAL)


def read_data(path: str) -> bytes:
    """The content of a file of a reasonable size. Raises AmfastError."""
    try:
        with Path(path).open("rb") as file:
            content = file.read(_DATA_BYTES_MAX + 1)
    except OSError as error:
        raise AmfastError(f"cannot read {path}: {error.strerror or error}") from None
    if len(content) > _DATA_BYTES_MAX:
        raise AmfastError(f"{path} is larger than {_DATA_BYTES_MAX >> 20} MiB")
    return content

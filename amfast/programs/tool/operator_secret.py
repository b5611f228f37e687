"""Reads a configuration from the Secret that prometheus-operator generates, as the operator's sidecar does."""

import gzip
import io
import os
import re
import zlib
from typing import Final

from amfast.config.files import BYTES_MAX
from amfast.model.errors import ConfigError

_GZIP_BEGINNING: Final = b"\x1f\x8b"


def unpacked(data: bytes, name: str) -> bytes:
    """Unpack gzip, and replace each ``$(NAME)`` in it that the environment has. Other data stay as they are.

    Raises ConfigError.
    """
    if not data.startswith(_GZIP_BEGINNING):
        return data
    try:
        with gzip.open(io.BytesIO(data)) as file:
            text = file.read(BYTES_MAX + 1)
    except OSError, EOFError, zlib.error:
        raise ConfigError(f"cannot read the configuration file {name}: its gzip data are damaged") from None
    if len(text) > BYTES_MAX:
        return text  # The loader refuses it by its length, which a replacement might shorten.
    return re.sub(rb"\$\((\w+)\)", lambda match: os.environb.get(match[1], match[0]), text)

"""Reads configuration files and secrets."""

import os
import select
import stat
from pathlib import Path
from typing import Final

from amfast.model.errors import ConfigError
from amfast.runtime.named_files import NAMED_FILES

BYTES_MAX: Final = 64 << 20
NOT_UTF8: Final = "is not UTF-8, save it as UTF-8"
"""This follows the name of a file that :func:`read_secret` cannot decode."""
_SECRET_BYTES_MAX: Final = 64 << 10
_SIGNS_OF_CONTENT: Final = ("\n", "-----BEGIN", "LS0tLS1CRUdJT")
"""The last is the beginning of PEM in base64, as a Secret of Kubernetes has it."""
_PIPE_WAIT_S: Final = 10
_PIPE_BYTES: Final = 64 << 10
_PIPED: Final[dict[str, bytes]] = {}
"""The last content of each pipe that was read."""


def shown_name(path: str | Path) -> str:
    """The name of a PEM file for an error, unless somebody has written the key itself in its place."""
    is_content = any(sign in str(path) for sign in _SIGNS_OF_CONTENT)
    if is_content:
        return "a file whose name looks like its content"
    return str(path)


def read_bytes(path: str | Path, description: str) -> bytes:
    """The first bytes of a file, at most one more than :data:`BYTES_MAX`.

    ``description`` names the file in errors. Raises ConfigError.
    """
    try:
        # Reading a pipe would stop the whole node until somebody writes to it.
        if not stat.S_ISREG(Path(path).stat().st_mode):
            raise ConfigError(f"cannot read {description} {path}: it is not a regular file")
        with Path(path).open("rb") as file:
            return file.read(BYTES_MAX + 1)
    except OSError as error:
        raise ConfigError(f"cannot read {description} {path}: {error.strerror or error}") from None


def read_file_or_pipe(path: str | Path, description: str, *, is_reload: bool = False) -> bytes:
    """Do what :func:`read_bytes` does, also for a pipe such as ``/dev/stdin``. Raises ConfigError.

    The first read waits for the pipe's writer, and later ones return the same content. Only a reload reads again.
    """
    name = str(path)
    try:
        if not stat.S_ISFIFO(Path(path).stat().st_mode):
            return read_bytes(path, description)
        if is_reload:
            if data := _read_pipe_again(name):
                _PIPED[name] = data
            elif not is_anonymous_pipe(path):
                _PIPED.pop(name, None)
        elif name not in _PIPED:
            with Path(path).open("rb") as pipe:
                _PIPED[name] = pipe.read(BYTES_MAX + 1)
    except OSError as error:
        raise ConfigError(f"cannot read {description} {path}: {error.strerror or error}") from None
    if name not in _PIPED:
        raise ConfigError(f"cannot read {description} {path}: nothing was written to the pipe")
    return _PIPED[name]


def is_anonymous_pipe(path: str | Path) -> bool:
    """Whether a path such as ``/dev/stdin`` leads to a pipe that has no name, and so gets no further writer."""
    return Path(path).is_fifo() and not Path(path).resolve().exists()


def _read_pipe_again(path: str) -> bytes:
    """All that the next writer writes. Raises OSError if it is late, as a part may also be valid YAML."""
    data = bytearray()
    with os.fdopen(os.open(path, os.O_RDONLY | os.O_NONBLOCK), "rb", buffering=0) as pipe:
        poll = select.poll()
        poll.register(pipe, select.POLLIN)
        while poll.poll(_PIPE_WAIT_S * 1000):
            while (chunk := pipe.read(_PIPE_BYTES)) is not None:
                data += chunk
                if not chunk or len(data) > BYTES_MAX:
                    return bytes(data)
    raise TimeoutError(f"no writer of the pipe has finished, and nothing came for {_PIPE_WAIT_S}s")


def read_secret(path: str | Path, *, may_wait: bool = False) -> str:
    """The text in a secret's file, without the byte order mark, blanks and line ends that editors put around it.

    Raises OSError and UnicodeDecodeError.
    """
    data = NAMED_FILES.read(str(path), may_wait=may_wait)[:_SECRET_BYTES_MAX]
    return data.decode().removeprefix("\ufeff").strip()


def flaw_of(path: str, *, may_be_empty: bool = False) -> str:
    """Why a file gives no secret; empty if it may. Docker mounts a folder for a file that the host lacks."""
    file = Path(path)
    try:
        status = file.stat()
        if stat.S_ISDIR(status.st_mode):
            return "is a folder"
        if not stat.S_ISREG(status.st_mode):
            return ""  # A pipe gives its content only once.
        with file.open("rb") as opened:
            data = opened.read(_SECRET_BYTES_MAX)
        if b"-----BEGIN" not in data:  # Around its blocks, a PEM file may have any bytes.
            data.decode()
    except UnicodeDecodeError:
        return NOT_UTF8
    except OSError, ValueError:
        return "is missing or cannot be read"
    return "" if may_be_empty or data.strip() else "is empty"

"""The file of a run: its events as lines of JSON, compressed with gzip, so that ``zcat`` shows them."""

import fcntl
import json
import os
import zlib
from collections import deque
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import BinaryIO, Final

from amfast.model.errors import AmfastError
from amfast.programs.shadow.observed import ShadowEvent

_HEADER: Final = b'["amfast shadow", 2]'
_OLDER_HEADER: Final = b'["amfast shadow", 1]'
"""Such a file has no repeats, and only the routes of a configuration. Its events are still valid."""
_GZIP: Final = 16 + zlib.MAX_WBITS
_READ_BYTES: Final = 1 << 14


class ShadowJournal:
    """Appends events. They are in the file after :meth:`flush`."""

    def __init__(self, file: BinaryIO) -> None:
        self._file = file
        self._compressor = zlib.compressobj(wbits=_GZIP)

    def add(self, event: ShadowEvent) -> None:
        self.add_line(json.dumps(event, separators=(",", ":")).encode())

    def add_line(self, line: bytes) -> None:
        self._file.write(self._compressor.compress(line + b"\n"))

    def flush(self, mode: int = zlib.Z_SYNC_FLUSH) -> None:
        self._file.write(self._compressor.flush(mode))
        self._file.flush()


def read_journal(path: Path, take: Callable[[ShadowEvent], None]) -> None:
    """Give the events of a file to ``take``, if it exists. A shadow may be writing it. Raises AmfastError."""
    try:
        with suppress(FileNotFoundError), path.open("rb") as file:
            deque(_taken_lines(path, file, take), maxlen=0)
    except OSError as error:
        raise AmfastError(f"{path}: {error.strerror}") from None


@contextmanager
def continued(path: Path, take: Callable[[ShadowEvent], None]) -> Iterator[ShadowJournal]:
    """Give the events of a file to ``take``, and go on writing it. Raises AmfastError.

    Nothing can be appended to a stream that a kill has cut off, so its lines are copied into a new file.
    """
    new_path = path.with_name(f"{path.name}.new")
    try:
        with ExitStack() as stack:
            old = stack.enter_context(_locked(path))
            new = stack.enter_context(_locked(new_path))
            stack.callback(new_path.unlink, missing_ok=True)
            new.truncate(0)
            journal = ShadowJournal(new)
            journal.add_line(_HEADER)
            for line in _taken_lines(path, old, take):
                journal.add_line(line)
            journal.flush()
            os.fsync(new.fileno())
            new_path.replace(path)
            old.close()
            stack.callback(journal.flush, zlib.Z_FINISH)
            yield journal
    except OSError as error:
        raise AmfastError(f"{path}: {error.strerror}") from None


@contextmanager
def _locked(path: Path) -> Iterator[BinaryIO]:
    """Only its owner may read the file, as it has the texts of all alerts."""
    with open(os.open(path, os.O_RDWR | os.O_CREAT, 0o600), "r+b") as file:  # noqa: PTH123 - it opens a descriptor
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise AmfastError(f"another shadow writes {path}. --duration=0 reports on its run") from None
        yield file


def _taken_lines(path: Path, file: BinaryIO, take: Callable[[ShadowEvent], None]) -> Iterator[bytes]:
    for number, line in enumerate(_lines(path, file), 2):
        try:
            take(_in_present_form(json.loads(line)))
        except ValueError, KeyError, TypeError, AttributeError:
            raise AmfastError(f"{path}: line {number} is damaged. Name another --file") from None
        yield line


def _in_present_form(event: ShadowEvent) -> ShadowEvent:
    """A run that began with the older header has not noted the labels of the group of an unseen alert."""
    match event:
        case ["unseen", _, _, _]:
            return [*event, {}]
    return event


def _lines(path: Path, file: BinaryIO) -> Iterator[bytes]:
    """The whole lines behind the header, as far as the file can be read."""
    decompressor = zlib.decompressobj(_GZIP)
    rest = b""
    has_header = False
    with suppress(zlib.error):  # A power failure can leave any bytes at the end.
        while chunk := file.read(_READ_BYTES):
            *lines, rest = (rest + decompressor.decompress(chunk)).split(b"\n")
            if lines and not has_header:
                if lines.pop(0) not in (_HEADER, _OLDER_HEADER):
                    break
                has_header = True
            yield from lines
    if file.tell() and not has_header:
        raise AmfastError(f"{path} is not the file of a shadow. Name another --file")

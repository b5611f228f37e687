"""Small files of the data folder with one fact on each line. A node works without them, so no error stops anything."""

import logging
import re
from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import Final

from amfast.model.errors import AmfastError
from amfast.runtime.slices import RunInThread
from amfast.storage.atomic_files import open_if_there, remove_leftovers, write_atomically
from amfast.storage.disk import Disk

_BYTES_MAX: Final = 4 << 20


class LinesFile:
    """A file whose lines match the expression ``line``. Others are damaged, and are passed over."""

    def __init__(self, path: Path, line: bytes, disk: Disk, run: RunInThread, log: logging.Logger) -> None:
        self._path = path
        self._line = re.compile(rb"^(?:%b)$" % line, re.MULTILINE)
        self._disk = disk
        self._run = run
        self._log = log
        self._saved: Sequence[str] = []
        self._is_failing = False

    def lines_in(self, content: bytes) -> list[str]:
        """Return the lines that are whole."""
        return [line.decode() for line in self._line.findall(content)]

    def read(self) -> Sequence[str]:
        """Return the lines that the last process saved."""
        try:
            with open_if_there(self._path, self._disk) as file:
                self._saved = self.lines_in(file.read(_BYTES_MAX)) if file else []
        except AmfastError as error:
            attrs = {"file": str(self._path), "err": str(error)}
            self._log.warning("Cannot read the notes on earlier configurations", extra={"attrs": attrs})
        return self._saved

    async def save(self, lines: Sequence[str]) -> None:
        """Write the lines, unless the file has them."""
        if lines == self._saved:
            return
        try:
            await self._run(partial(self._write, "".join(f"{line}\n" for line in lines).encode()))
        except OSError as error:
            if not self._is_failing:
                attrs = {"file": str(self._path), "err": error.strerror}
                self._log.warning("Cannot save the notes on the configuration", extra={"attrs": attrs})
            self._is_failing = True
        else:
            self._saved = lines
            self._is_failing = False

    def _write(self, data: bytes) -> None:
        remove_leftovers(self._path, self._disk)
        write_atomically(self._path, [data], self._disk)

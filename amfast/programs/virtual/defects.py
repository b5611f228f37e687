"""Finds defects in the log lines of nodes that run on virtual time."""

import logging
import re
from collections.abc import Iterator
from contextlib import contextmanager


class Defects(logging.Handler):
    """Collects the log lines of nodes that show a defect, such as unexpected exceptions.

    Failing receivers are expected.
    """

    def __init__(self) -> None:
        super().__init__(logging.ERROR)
        self.lines: list[str] = []

    def emit(self, record: logging.LogRecord) -> None:
        error = str(getattr(record, "attrs", {}).get("err", ""))
        if record.exc_info or _UNEXPECTED.match(error) or "damaged" in record.getMessage():
            self.lines.append(f"{record.name}: {record.getMessage()}: {error or record.exc_info}")


_UNEXPECTED = re.compile(r"\w+(Error|Exception): ")


@contextmanager
def listening() -> Iterator[Defects]:
    """Collect the log lines of nodes, and print none of them."""
    defects = Defects()
    logger = logging.getLogger("amfast")
    level, propagate = logger.level, logger.propagate
    logger.addHandler(defects)
    logger.setLevel(logging.ERROR)
    logger.propagate = False
    try:
        yield defects
    finally:
        logger.removeHandler(defects)
        logger.setLevel(level)
        logger.propagate = propagate

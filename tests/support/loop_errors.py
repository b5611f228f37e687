"""Fails a test after errors in callbacks or in tasks that nobody awaits, which event loops only log."""

import logging
from collections.abc import Iterator

import pytest


class _Errors(logging.Handler):
    def __init__(self) -> None:
        super().__init__(logging.ERROR)
        self.found: list[str] = []

    def emit(self, record: logging.LogRecord) -> None:
        self.found.append(self.format(record))


@pytest.fixture(autouse=True)
def no_loop_hides_an_error() -> Iterator[None]:
    """Fail where an event loop has logged an error."""
    errors, logger = _Errors(), logging.getLogger("asyncio")
    logger.addHandler(errors)
    yield
    logger.removeHandler(errors)
    assert not errors.found, "\n".join(errors.found)

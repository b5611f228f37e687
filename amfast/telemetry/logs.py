"""Writes log lines as Alertmanager does, in logfmt or JSON (docs/development/alertmanager/process.md, Log lines).

Callers give attributes as ``extra={"attrs": {...}}``. The component stands before them; it is the part of the logger's
name after the dot (``amfast.cluster``).
"""

import json
import logging
import re
import time
import traceback
from collections.abc import Mapping
from pathlib import PurePath
from typing import TextIO

from amfast.model.goquote import quote
from amfast.model.timestamp import Time, format_ms, format_nano

_LEVELS = {"debug": logging.DEBUG, "info": logging.INFO, "warn": logging.WARNING, "error": logging.ERROR}
_LEVEL_NAMES = {logging.DEBUG: "DEBUG", logging.INFO: "INFO", logging.WARNING: "WARN"}
_DELETE = "\x7f"
_NEEDS_QUOTES = re.compile('[ ="\ufffd]')


def setup(level: str, form: str, stream: TextIO) -> None:
    """Write all log lines of ``amfast`` from ``level`` on, and warnings of libraries, to ``stream``.

    ``level`` is ``debug``, ``info``, ``warn`` or ``error``, ``form`` is ``logfmt`` or ``json``. Another call replaces
    these settings.
    """
    handler = logging.StreamHandler(stream)
    handler.setFormatter(JsonFormatter() if form == "json" else LogfmtFormatter())
    root = logging.getLogger()
    root.handlers[:] = [handler]
    root.setLevel(max(_LEVELS[level], logging.WARNING))
    logging.getLogger("amfast").setLevel(_LEVELS[level])
    for part in "cluster", "background":  # Strangers can cause these lines.
        logging.getLogger(f"amfast.{part}").filters[:] = [RateLimitFilter()]
    logging.captureWarnings(capture=True)
    # An error while logging, as from a closed standard error, must not end the daemon.
    logging.raiseExceptions = False


def log_unhandled(_loop: object, context: Mapping[str, object]) -> None:
    """Log the errors that no code catches: those of tasks, timers and callbacks of an event loop."""
    attrs: dict[str, object] = {"what": str(context.get("message")).partition("\n")[0]}
    error = context.get("exception")
    if not isinstance(error, BaseException):
        error = None
    elif frames := list(traceback.walk_tb(error.__traceback__)):  # Unlike extract_tb, this reads no file.
        frame, line = frames[-1]
        attrs["at"] = f"{PurePath(frame.f_code.co_filename).name}:{line}"
    logging.getLogger("amfast.background").error(
        "Something failed in the background, all else goes on", exc_info=error, extra={"attrs": attrs}
    )


class RateLimitFilter(logging.Filter):
    """Limits how often a message is logged in a minute. The next line reports how many were dropped."""

    LINES_MAX = 20
    PERIOD_S = 60.0

    def __init__(self) -> None:
        super().__init__()
        self._since: dict[str, tuple[float, int]] = {}
        """For each message, when its minute began and how often it came since."""

    def filter(self, record: logging.LogRecord) -> bool:
        began_s, count = self._since.get(record.msg, (record.created, 0))
        if record.created - began_s >= self.PERIOD_S:
            held_back = count - self.LINES_MAX
            if held_back > 0:
                vars(record)["attrs"] = {**getattr(record, "attrs", {}), "held_back": held_back}
            began_s, count = record.created, 0
        self._since[record.msg] = (began_s, count + 1)
        return count < self.LINES_MAX


class _Formatter(logging.Formatter):
    """The keys of a log line and their order, for both formats."""

    def _time(self, record: logging.LogRecord) -> Time:
        return Time(int(record.created * 1000) * 1_000_000, time.localtime(record.created).tm_gmtoff)

    def _fields(self, record: logging.LogRecord) -> dict[str, object]:
        fields: dict[str, object] = {
            "level": _LEVEL_NAMES.get(record.levelno, "ERROR"),
            "source": f"{record.filename}:{record.lineno}",
            "msg": record.getMessage(),
        }
        attrs: Mapping[str, object] = getattr(record, "attrs", {})
        program, _, component = record.name.partition(".")
        if program == "amfast" and component:
            fields["component"] = component
        fields.update(attrs)
        error = record.exc_info[1] if record.exc_info else None
        if error is not None:
            fields["err"] = f"{type(error).__name__}: {error}"
            if logging.getLogger(record.name).isEnabledFor(logging.DEBUG):
                fields["traceback"] = self.formatException((type(error), error, error.__traceback__))
        return fields


class LogfmtFormatter(_Formatter):
    """``time=… level=… source=… msg=…`` and the attributes, quoted where needed."""

    def format(self, record: logging.LogRecord) -> str:
        pairs = " ".join(f"{_word(key)}={_word(_text(value))}" for key, value in self._fields(record).items())
        return f"time={format_ms(self._time(record))} {pairs}"


class JsonFormatter(_Formatter):
    """Formats a record as one JSON object."""

    def format(self, record: logging.LogRecord) -> str:
        fields = {"time": format_nano(self._time(record)), **self._fields(record)}
        text = json.dumps(fields, ensure_ascii=False, separators=(",", ":"), default=str)
        return _valid(text)


def _text(value: object) -> str:
    if value is None:
        return "<nil>"
    if isinstance(value, bool):
        return "true" if value else "false"
    return str(value)


def _word(text: str) -> str:
    """``text``, in quotes if it is empty or contains characters that would end it or hide where it ends."""
    text = _valid(text)
    is_plain = text.isprintable() or text.replace(_DELETE, "").isprintable()
    if text and is_plain and not _NEEDS_QUOTES.search(text):
        return text
    return quote(text)


def _valid(text: str) -> str:
    """Replace bytes that are no UTF-8, which file names may contain."""
    if text.isascii():
        return text
    return text.encode("utf-8", "surrogatepass").decode("utf-8", "replace")

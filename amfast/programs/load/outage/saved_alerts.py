"""Reads alerts that somebody has saved from ``/api/v2/alerts``, or from where people take them by mistake."""

import json
from pathlib import Path
from typing import Final

import msgspec
from msgspec import Struct

from amfast.model.errors import AmfastError

_ADVICE: Final = "save it with: curl -o alerts.json http://HOST:9093/api/v2/alerts"


class AlertPattern(Struct, frozen=True):
    """An alert without its times, which the outage sets. So one that has ended fires again."""

    labels: dict[str, str]
    annotations: dict[str, str] | None = None
    generator_url: str | None = msgspec.field(default=None, name="generatorURL")


def saved_alerts(path: Path) -> list[AlertPattern]:
    """Each different alert of the file. Raises AmfastError."""
    try:
        saved = json.loads(path.read_bytes())
        msgspec.json.encode(saved)  # Half of a surrogate pair can be read, and not be sent.
    except OSError as error:
        raise AmfastError(f"cannot read --alerts-file={path}: {error.strerror}") from None
    except json.JSONDecodeError as error:
        raise AmfastError(f"{path}:{error.lineno}:{error.colno}: this is no JSON: {_ADVICE}") from None
    except UnicodeError:
        raise AmfastError(f"{path} is no text in UTF-8: {_ADVICE}") from None
    try:
        patterns = msgspec.convert(_alerts_in(saved), list[AlertPattern])
    except msgspec.ValidationError as error:
        raise AmfastError(f"{path} is no list of alerts ({error}): {_ADVICE}") from None
    different: dict[frozenset[tuple[str, str]], AlertPattern] = {}
    for pattern in patterns:
        # A node drops a label without a value.
        if labels := {name: value for name, value in pattern.labels.items() if value}:
            different[frozenset(labels.items())] = AlertPattern(
                labels, pattern.annotations, pattern.generator_url
            )
    if not different:
        raise AmfastError(f"{path} has no alerts: save it while some fire, or leave out --alerts-file")
    return list(different.values())


def _alerts_in(saved: object) -> list[object]:
    """Groups and a webhook's message have their alerts under ``alerts``, and the APIs v1 under ``data``."""
    if isinstance(saved, list):
        return [alert for item in saved for alert in _alerts_in(item)]
    if isinstance(saved, dict):
        for key in ("alerts", "data"):
            if key in saved:
                return _alerts_in(saved[key])
    return [] if saved is None else [saved]

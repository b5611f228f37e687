"""Keeps the annotations of a message, where they differ from those with which its alerts began to fire.

Say an alert begins with "9 % left", and Prometheus has made that "3 % left" when it is notified. The file has the alert
once, with the first text. The entry of the notification has the second in a field of its own, under the alert's hash.
"""

import json
from collections.abc import Iterable, Mapping
from typing import Any, Final

from amfast.model.json_text import encode

SENT: Final = "annotationsSent"
"""The name of that field. Answers do not show it."""
ENTRY_BYTES_MAX: Final = 256 << 10
"""One entry keeps at most this much of annotations."""
WAITING_BYTES_MAX: Final = 16 << 20
"""At most this much of annotations waits for the disk."""
_OTHERS: Final = "others"
"""The field has this key if there was no room for all. The alerts that it lacks are shown without annotations."""


def details_of(revised: bytes) -> bytes:
    """Return the details of an entry, given what the scanner of changes has found."""
    return b',"%b":{%b}' % (SENT.encode(), revised)


def only_of(sent: Mapping[str, Any], alerts: Iterable[int]) -> dict[str, Any]:
    """Return the part of the field that describes these alerts."""
    return {key: sent[key] for key in (*map(_key_of, alerts), _OTHERS) if key in sent}


def as_sent(alert_json: str, alert: int, sent: Mapping[str, Any]) -> str:
    """Return the JSON of an alert with the annotations that a message had."""
    if _key_of(alert) not in sent and _OTHERS not in sent:
        return alert_json
    return encode(json.loads(alert_json) | {"annotations": sent.get(_key_of(alert), {})})


def _key_of(alert: int) -> str:
    return f"{alert % (1 << 64):016x}"

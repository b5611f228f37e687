"""Decodes the data of a template from JSON, as Go's ``encoding/json`` does for ``template.Data``.

Unknown keys are ignored, a null changes nothing, and a key may be written in other case.
"""

import json
from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Any, Final, NoReturn

from amfast.model.errors import AmfastError
from amfast.model.labels import make_labels
from amfast.model.typed_times import parse_written_time
from amfast.template import gotime
from amfast.template.alert_lists import TemplateAlert, TemplateAlerts
from amfast.template.data import Data, DataItself
from amfast.template.labels import KeyValues
from amfast.template.timeparsing import parse
from amfast.template.values import FunctionError

_RFC3339: Final = "2006-01-02T15:04:05Z07:00"

_FOLDED: Final = {ord("\u017f"): "s"}
"""Letters outside ASCII that count as another case of one in ASCII."""

Read = Callable[[Any, str], Any]
"""Takes a value of the JSON, and its path for errors."""


def decode(content: bytes) -> Data:
    """The data of a template. Raises AmfastError."""
    try:
        value = json.loads(content.decode("utf-8", "replace"), parse_constant=_refuse_constant)
    except json.JSONDecodeError as error:
        raise AmfastError(
            f"the data is not JSON: line {error.lineno}, column {error.colno}: {error.msg}"
        ) from None
    except (RecursionError, ValueError) as error:
        why = "it is nested too deeply" if isinstance(error, RecursionError) else str(error)
        raise AmfastError(f"the data is not JSON: {why}") from None
    return DataItself(**_fields(value, "", _DATA))


def _refuse_constant(text: str) -> NoReturn:
    raise ValueError(f"{text} is no value")


def _fields(value: object, path: str, readers: Mapping[str, tuple[str, Read]]) -> dict[str, Any]:
    """The values for the fields of a struct that the JSON has, by attribute."""
    if value is None:
        return {}
    if not isinstance(value, dict):
        raise _wrong(value, path, "an object")
    attributes: dict[str, Any] = {}
    for key, field in value.items():
        reader = readers.get(key) or readers.get(key.lower().translate(_FOLDED))
        if reader is not None and field is not None:
            attribute, read = reader
            field_path = f"{path}.{key}" if path else key
            attributes[attribute] = read(field, field_path)
    return attributes


def _wrong(value: object, path: str, expected: str) -> AmfastError:
    words = {
        bool: "true or false",
        int: "a number",
        float: "a number",
        str: "text",
        list: "a list",
        dict: "an object",
    }
    where = f"{path}: " if path else ""
    return AmfastError(
        f"the data does not fit: {where}expected {expected}, found {words.get(type(value), 'null')}"
    )


def _text(value: object, path: str) -> str:
    if isinstance(value, str):
        return value
    raise _wrong(value, path, "text")


def _labels(value: object, path: str) -> Any:  # noqa: ANN401 - as Read
    if not isinstance(value, dict):
        raise _wrong(value, path, "an object")
    texts = {name: "" if text is None else _text(text, f"{path}.{name}") for name, text in value.items()}
    return KeyValues(make_labels(texts))


def _time(value: object, path: str) -> gotime.GoTime:
    text = _text(value, path)
    try:
        return parse(_RFC3339, text)
    except FunctionError as error:
        with suppress(AmfastError):
            moment = parse_written_time(text)
            return gotime.GoTime.of(moment.ns, moment.offset_s)
        raise AmfastError(f"the data does not fit: {path}: {error}") from None


def _alerts(value: object, path: str) -> TemplateAlerts:
    if not isinstance(value, list):
        raise _wrong(value, path, "a list")
    return TemplateAlerts(_alert(alert, f"{path}[{index}]") for index, alert in enumerate(value))


def _alert(value: object, path: str) -> TemplateAlert:
    empty: dict[str, Any] = {
        "status": "",
        "labels": KeyValues({}),
        "annotations": KeyValues({}),
        "starts_at": gotime.ZERO,
        "ends_at": gotime.ZERO,
        "generator_url": "",
        "fingerprint": "",
    }
    return TemplateAlert(**(empty | _fields(value, path, _ALERT)))


def _both_cases(readers: dict[str, tuple[str, Read]]) -> dict[str, tuple[str, Read]]:
    return readers | {name.lower(): row for name, row in readers.items()}


_DATA: Final = _both_cases(
    {
        "receiver": ("receiver", _text),
        "status": ("status", _text),
        "alerts": ("alerts", _alerts),
        "notification_reason": ("notification_reason", _text),
        "groupLabels": ("group_labels", _labels),
        "commonLabels": ("common_labels", _labels),
        "commonAnnotations": ("common_annotations", _labels),
        "routeLabels": ("route_labels", _labels),
        "externalURL": ("external_url", _text),
        "groupKey": ("group_key", _text),
        "aggregation": ("aggregation", _text),
    }
)
_ALERT: Final = _both_cases(
    {
        "status": ("status", _text),
        "labels": ("labels", _labels),
        "annotations": ("annotations", _labels),
        "startsAt": ("starts_at", _time),
        "endsAt": ("ends_at", _time),
        "generatorURL": ("generator_url", _text),
        "fingerprint": ("fingerprint", _text),
    }
)

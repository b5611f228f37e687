"""JSON text as Alertmanager writes it: no blanks, and nothing escaped that need not be."""

import json
from functools import lru_cache
from typing import Any, Final

from amfast.model.text_parts import parts_of

RECEIVERS_REMEMBERED: Final = 256
"""The JSON of this many sets of receivers is cached. A configuration seldom has more."""

_encoder = json.JSONEncoder(ensure_ascii=False, separators=(",", ":"), check_circular=False)


def encode(value: Any) -> str:  # noqa: ANN401 - any JSON value
    """JSON text, with U+2028 and U+2029 escaped as by Go. They occur only within strings, so replacing is safe."""
    text = _encoder.encode(value)
    if "\u2028" in text or "\u2029" in text:
        text = text.replace("\u2028", "\\u2028").replace("\u2029", "\\u2029")
    return text


def encode_in_parts(value: Any) -> str:  # noqa: ANN401 - any JSON value
    """JSON text like that of :func:`encode`. Long texts are encoded in parts, so that other threads can run between."""
    if isinstance(value, str):
        return f'"{"".join([encode(part)[1:-1] for part in parts_of(value)])}"'
    if isinstance(value, dict):
        fields = [f"{encode(name)}:{encode_in_parts(field)}" for name, field in value.items()]
        return f"{{{','.join(fields)}}}"
    if isinstance(value, list):
        return f"[{','.join([encode_in_parts(element) for element in value])}]"
    return encode(value)


def encode_for_html(value: Any) -> str:  # noqa: ANN401 - any JSON value
    """JSON text that also escapes what HTML would read, as alerts, silences and the framework's errors do."""
    text = encode(value)
    return text.replace("<", "\\u003c").replace(">", "\\u003e").replace("&", "\\u0026")


@lru_cache(RECEIVERS_REMEMBERED)
def receivers_json(names: tuple[str, ...]) -> bytes:
    """The receivers of an alert as the listings show them."""
    return encode_for_html([{"name": name} for name in names]).encode("utf-8", "replace")

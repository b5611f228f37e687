"""Helps integrations to build requests: URLs, forms, JSON and truncated texts."""

from collections.abc import Callable, Mapping
from functools import lru_cache
from typing import Any, Final, NamedTuple
from urllib.parse import parse_qsl, urlencode, urlsplit, urlunsplit

from amfast._ext.messages.json_value import json_value
from amfast._ext.template.escape import query_escaped
from amfast.client.http import Sign
from amfast.config.http import HttpConfig
from amfast.config.url import Url
from amfast.model.notification import NotifyError
from amfast.receivers.payload import JSON_HEADERS
from amfast.template import gojson
from amfast.template.quoting import bytes_of

_ELLIPSIS: Final = "…"
_WITH_EXPONENT: Final = 1e21
"""Go writes numbers from this one on with an exponent."""
_URLS_REMEMBERED: Final = 100
_SHORT: Final = 3
"""A text that is cut to this length or less gets no ellipsis."""


class Request(NamedTuple):
    """One request of an integration. ``config``, if given, replaces the integration's ``http_config``.

    ``once`` means that the request must not be repeated if it may have arrived.
    """

    url: str
    body: bytes | None = None
    method: str = "POST"
    headers: Mapping[str, str] = JSON_HEADERS
    config: HttpConfig | None = None
    sign: Sign | None = None
    once: bool = False


def address(url: Url | None) -> str:
    """Return a configured URL as text. It is never missing in a configuration that has passed its checks."""
    return "" if url is None else url.reveal()


def below(url: Url | None, path: str, **query: str) -> str:
    """Append a path and query parameters to a configured URL, which keeps its own query."""
    return _below(address(url), path, **query)


@lru_cache(_URLS_REMEMBERED)
def _below(url: str, path: str, **query: str) -> str:
    parts = urlsplit(url)
    if query:
        configured = dict(parse_qsl(parts.query, keep_blank_values=True))
        parts = parts._replace(query=urlencode(sorted((configured | query).items())))
    return urlunsplit(parts._replace(path=f"{parts.path.rstrip('/')}/{path}", fragment=""))


def form_of(fields: Mapping[str, str], encode: Callable[[str], bytes]) -> str:
    """Encode fields as a query or a form, sorted by name. The names must not need escaping.

    ``encode`` gives the bytes of a value that is not ASCII.
    """
    pairs = []
    for name in sorted(fields):
        value = fields[name]
        pairs.append(f"{name}={query_escaped(value.encode() if value.isascii() else encode(value))}")
    return "&".join(pairs)


def json_body(value: Any) -> bytes:  # noqa: ANN401 - any JSON value
    """Encode a value as Go's JSON encoder does, with a newline. The fields of objects keep their order.

    Raises NotifyError for NaN, infinity, and a value that is nested too deeply.
    """
    try:
        return json_value(value, _quoted) + b"\n"
    except (ValueError, RecursionError) as error:
        raise NotifyError(str(error), retry=False) from None


def _quoted(text: str) -> bytes:
    return gojson.quote(text).encode()


def in_order(value: Any) -> Any:  # noqa: ANN401 - any JSON value
    """Return the value with the fields of all objects sorted by name, as Go writes maps."""
    if isinstance(value, (str, int, bytes)):
        return value
    if isinstance(value, (list, tuple)):
        return [in_order(child) for child in value]
    if isinstance(value, (dict, Mapping)):  # The test for dict comes first, because it is faster.
        is_ascii = "".join(value).isascii()
        names = sorted(value) if is_ascii else sorted(value, key=bytes_of)
        # Most values are strings, which are spared the call.
        return {name: child if type(child := value[name]) is str else in_order(child) for name in names}
    if isinstance(value, float) and value.is_integer() and abs(value) < _WITH_EXPONENT:
        return int(value)
    return value


def filled(**fields: Any) -> dict[str, Any]:  # noqa: ANN401 - any JSON value
    """Return the fields that are neither empty nor false."""
    return {name: value for name, value in fields.items() if value}


def cut_to_chars(text: str, most: int) -> str:
    """Cut a text to at most ``most`` characters, of which the last is then an ellipsis."""
    if len(text) <= most:
        return text
    return text[:most] if most <= _SHORT else text[: most - 1] + _ELLIPSIS

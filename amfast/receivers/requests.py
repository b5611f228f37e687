"""A request to the outside, and the JSON in it."""

from __future__ import annotations

from collections.abc import Mapping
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
"""The first number that Go writes with one."""
_URLS_REMEMBERED: Final = 100
_SHORT: Final = 3
"""Where there is no room for an ellipsis."""


class Request(NamedTuple):
    """One request. ``config`` is how it is sent, if not as the integration's ``http_config`` says.

    ``once``: it must not be made again when it may have arrived.
    """

    url: str
    body: bytes | None = None
    method: str = "POST"
    headers: Mapping[str, str] = JSON_HEADERS
    config: HttpConfig | None = None
    sign: Sign | None = None
    once: bool = False


def address(url: Url | None) -> str:
    """A URL of the configuration as it is asked; a configuration that was checked has it."""
    return "" if url is None else url.reveal()


def below(url: Url | None, path: str, **query: str) -> str:
    """What is asked for a path below a URL of the configuration; its own query stays."""
    return _below(address(url), path, **query)


@lru_cache(_URLS_REMEMBERED)
def _below(url: str, path: str, **query: str) -> str:
    parts = urlsplit(url)
    if query:
        own = dict(parse_qsl(parts.query, keep_blank_values=True))
        parts = parts._replace(query=urlencode(sorted((own | query).items())))
    return urlunsplit(parts._replace(path=f"{parts.path.rstrip('/')}/{path}", fragment=""))


def form_of(fields: Mapping[str, bytes]) -> str:
    """The fields as a query or a form has them, in the order of their names, which need no escapes."""
    return "&".join([f"{name}={query_escaped(value)}" for name, value in sorted(fields.items())])


def json_body(value: Any) -> bytes:  # noqa: ANN401 - whatever JSON can say
    """JSON as Go writes it, and a newline. The members of objects stay in their order.

    Raises NotifyError for a number that JSON does not know, and for what is nested too deeply.
    """
    try:
        return json_value(value, lambda text: gojson.quote(text).encode()) + b"\n"
    except (ValueError, RecursionError) as error:
        raise NotifyError(str(error), retry=False) from None


def in_order(value: Any) -> Any:  # noqa: ANN401 - see above
    """The value with the members of all objects in the order of their names, as Go writes its maps."""
    if isinstance(value, str):
        return value
    if isinstance(value, dict | Mapping):  # a dict is told at once, and nearly all are
        names = sorted(value) if "".join(value).isascii() else sorted(value, key=bytes_of)
        return {name: one if type(one := value[name]) is str else in_order(one) for name in names}
    if isinstance(value, float) and value.is_integer() and abs(value) < _WITH_EXPONENT:
        return int(value)
    return [in_order(one) for one in value] if isinstance(value, list | tuple) else value


def filled(**members: Any) -> dict[str, Any]:  # noqa: ANN401 - see above
    """The members that are neither empty nor false."""
    return {name: value for name, value in members.items() if value}


def cut_to_chars(text: str, most: int) -> str:
    """The text, or its beginning and an ellipsis, in at most so many characters."""
    if len(text) <= most:
        return text
    return text[:most] if most <= _SHORT else text[: most - 1] + _ELLIPSIS


def cut_to_bytes(text: str, most: int) -> str:
    """The text, or its beginning and an ellipsis, in at most so many bytes of UTF-8."""
    encoded = bytes_of(text)
    if len(encoded) <= most:
        return text
    room = most if most <= _SHORT else most - len(_ELLIPSIS.encode())
    return encoded[:room].decode("utf-8", "ignore") + (_ELLIPSIS if most > _SHORT else "")

"""Media types of requests and responses (docs/development/alertmanager/api.md, Headers)."""

import re
from typing import Final

from amfast.web.errors import media_type_unreadable, media_type_unsupported, not_acceptable
from amfast.web.message import WebRequest

_NAME: Final = r"[!#$%&'*+\-.^_`|~0-9A-Za-z]+"
_MEDIA_TYPE = re.compile(rf"\s*({_NAME})/({_NAME})\s*")
_PARAMETER = re.compile(rf';\s*({_NAME})=({_NAME}|"(?:[^"\\]|\\.)*")\s*')
_TRAILING = re.compile(r";?\s*")
_ACCEPT_ITEM = re.compile(r'(?:[^",]|"(?:[^"\\]|\\.)*(?:"|\Z))+')


def check_media_types(request: WebRequest) -> None:
    """Raise RequestRefused if the body is not JSON, or the client accepts no JSON."""
    if request.body:
        header = request.header(b"content-type") or "application/octet-stream"
        try:
            media_type, _ = parse_media_type(header)
        except ValueError as error:
            raise media_type_unreadable(header, str(error)) from None
        if media_type != "application/json":
            raise media_type_unsupported(media_type)
        return  # A request with a JSON body gets JSON, whatever it accepts.
    accepts = request.header_values(b"accept")
    if accepts and not accepts_json(",".join(accepts)):
        raise not_acceptable()


def parse_media_type(header: str) -> tuple[str, dict[str, str]]:
    """The media type in lower case, and its parameters (RFC 9110, section 8.3.1). Raises ValueError."""
    match = _MEDIA_TYPE.match(header)
    if match is None:
        raise ValueError("it is no type/subtype")
    position = match.end()
    parameters: dict[str, str] = {}
    while parameter := _PARAMETER.match(header, position):
        name = parameter[1].lower()
        if name in parameters:
            raise ValueError("mime: duplicate parameter name")
        parameters[name] = parameter[2].strip('"')
        position = parameter.end()
    if _TRAILING.fullmatch(header, position) is None:
        if header[position : position + 1] == ";":
            raise ValueError("mime: invalid media parameter")
        raise ValueError("mime: unexpected content after media subtype")
    return f"{match[1]}/{match[2]}".lower(), parameters


def accepts_json(header: str) -> bool:
    """Return whether an ``Accept`` header allows JSON."""
    return any(
        media_range in ("application/json", "application/*", "*/*") for media_range, _ in accepted(header)
    )


def accepted(header: str) -> list[tuple[str, dict[str, str]]]:
    """Return the readable media types of an ``Accept`` header (RFC 9110, section 12.5.1), the preferred first."""
    media_ranges = []
    for entry in _ACCEPT_ITEM.findall(header):
        try:
            media_range, parameters = parse_media_type(entry.strip())
        except ValueError:
            continue
        if _weight(parameters) > 0:
            media_ranges.append((media_range, parameters))
    return sorted(media_ranges, key=lambda pair: -_weight(pair[1]))


def _weight(parameters: dict[str, str]) -> float:
    """The weight ``q``, 1 when it is missing or no number."""
    try:
        return float(parameters.get("q", "1"))
    except ValueError:
        return 1

"""Serves the OpenAPI document, ``openapi.yml``, as JSON."""

from functools import cache
from importlib import resources
from typing import Final

import yaml

from amfast.web.json_out import JSON_HEADERS, json_response
from amfast.web.message import Response, WebRequest

_SOURCE: Final = (resources.files("amfast") / "web" / "openapi.yml").read_bytes()
"""The file is read at the start, because an upgrade replaces it, but parsed only when somebody asks."""


def get_document(_request: WebRequest) -> Response:
    return Response(200, _body(), JSON_HEADERS)


@cache
def _body() -> bytes:
    return json_response(200, yaml.load(_SOURCE, yaml.CSafeLoader)).body
